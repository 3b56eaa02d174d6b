"""Requests that wait in a paused node while their client retries elsewhere and goes on, and are read after their successors."""

import contextlib
import json
import signal
import socket
import time

from harness import Answer, Cluster, check, equal, wait_for, wait_proposed
from test_fleetlock import HEADER, LOCK, UNLOCK, ask

HOUR_MS = 3600000
STALE_AFTER_SECONDS = 0.15  # the server's threshold is 0.1
DROPPED = "stale request dropped"


def send(node, method, path, body=None, headers=None):
    """Sends a request without waiting for the response. Returns the open connection."""
    text = "" if body is None else json.dumps(body)
    lines = "".join(f"{name}: {value}\r\n" for name, value in (headers or {}).items())
    connection = socket.create_connection(("127.0.0.1", node.http_port), timeout=20)
    head = f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{lines}Content-Length: {len(text)}\r\n\r\n"
    connection.sendall((head + text).encode())
    return connection


def response(connection):
    with connection, connection.makefile("rb") as file:
        head, _, body = file.read().partition(b"\r\n\r\n")
    return Answer(int(head.split()[1]), [], body)


def abandon(node, *request):
    """Sends a request and hangs up. Closing only the sending half looks the same to the node, and shows what it decided."""
    connection = send(node, *request)
    connection.shutdown(socket.SHUT_WR)
    return connection


@contextlib.contextmanager
def paused(node):
    node.signal(signal.SIGSTOP)
    try:
        yield
        time.sleep(STALE_AFTER_SECONDS)
    finally:
        node.signal(signal.SIGCONT)


def done(node, method, path, body=None):
    answer = node.request(method, path, body)
    equal(answer.status // 100, 2, f"{method} {path}: {answer!r}")
    return answer.json


def test_late_requests_with_a_token_take_nothing_from_a_lock():
    with Cluster() as cluster:
        leader, follower = cluster.start().leader(), cluster.followers()[0]
        done(leader, "PUT", "/schedules/job", {"safety_margin_ms": 0})
        token = leader.acquire("job").json["token"]
        old = leader.acquire("next").json["token"]
        with paused(follower):
            renewal = abandon(follower, "POST", "/locks/job/renew", {"token": token, "ttl_ms": 1})
            batch = abandon(follower, "POST", "/renew", {"locks": [{"schedule_id": "job", "token": token, "ttl_ms": 1}]})
            release = abandon(follower, "DELETE", f"/locks/next?token={old}")
            revoke = abandon(follower, "POST", "/locks/next/revoke", {"token": old, "force": True, "actor": "ops", "reason": "late"})
            equal(leader.renew("job", token, ttl_ms=HOUR_MS).status, 200, "the later renewal")
            equal(leader.release("next", old).status, 200, "the retried release")
            successor = leader.acquire("next", holder="successor").json["token"]
        for lock in (response(renewal).json, response(batch).json["results"][0]):
            equal(lock["ttl_ms"], HOUR_MS, "the response describes the deadline that stands")
            check(lock["remaining_ms"] > HOUR_MS // 2, f"time was taken from the lock: {lock}")
        equal(response(release).status, 200, "the release is a repeat")
        equal(response(revoke).code, "lock_lost", "the revocation of a released token")
        equal(leader.acquire("job", holder="other").code, "lock_held", "a second holder")
        equal([lock["token"] for lock in leader.status("next").json["holders"]], [successor], "the successor keeps its lock")


def test_abandoned_writes_do_not_undo_their_successors():
    with Cluster(flags=["--fleetlock"]) as cluster:
        leader, follower = cluster.start().leader(), cluster.followers()[0]
        freeze = {"ttl_ms": HOUR_MS, "actor": "ops", "reason": "release"}
        with paused(follower):
            late = [
                abandon(follower, *request)
                for request in (
                    ("PUT", "/schedules/policy", {"slots": 5}),
                    ("DELETE", "/schedules/policy"),
                    ("PUT", "/groups/disks", {"slots": 5}),
                    ("PUT", "/freezes/lifted", freeze),
                    ("DELETE", "/freezes/set"),
                    ("POST", "/locks/held/revoke", {"force": True, "actor": "ops", "reason": "late"}),
                    ("POST", "/locks/free", {"holder": "gone", "ttl_ms": HOUR_MS}, {"Idempotency-Key": "late"}),
                    ("POST", UNLOCK, {"client_params": {"group": "rebooting", "id": "m1"}}, HEADER),
                    ("POST", LOCK, {"client_params": {"group": "steady", "id": "m1"}}, HEADER),
                )
            ]
            connected = send(follower, "POST", "/locks/patient", {"holder": "h", "ttl_ms": HOUR_MS}, {"Idempotency-Key": "patient"})
            done(leader, "PUT", "/schedules/policy", {"slots": 1})
            done(leader, "PUT", "/groups/disks", {"slots": 1})
            done(leader, "PUT", "/freezes/set", freeze)
            equal(leader.acquire("held").status, 201, "a later holder")
            equal(ask(leader, LOCK, "rebooting", "m1").status, 200, "a later reboot")
        equal([response(connection).status for connection in late], [503] * len(late), "nothing was changed")
        equal(response(connected).status, 201, "a client that still waits is served")
        equal(done(leader, "GET", "/schedules/policy")["slots"], 1, "policy")
        equal(done(leader, "GET", "/groups/disks")["slots"], 1, "group")
        equal([each["scope"] for each in done(leader, "GET", "/freezes")["freezes"]], ["set"], "freezes")
        held = [lock["schedule_id"] for lock in done(leader, "GET", "/locks")["locks"]]
        equal(held, ["held", "patient", "reboot.rebooting"], "locks")
        wait_for(lambda: follower.log.count(DROPPED) == len(late), "each is logged")


def test_a_node_without_a_leader_drops_an_abandoned_write():
    with Cluster() as cluster:
        cluster.start().stop()
        alone = cluster.nodes[0].start(["--election-timeout", "30000", "--commit-timeout", "60000"])
        wait_for(alone.health, "the node responds", nodes=[alone])
        wait_for(lambda: alone.health()["role"] == "follower", "the node has loaded its log", nodes=[alone])
        connection = send(alone, "PUT", "/schedules/policy", {"slots": 5})
        wait_proposed(alone)
        connection.shutdown(socket.SHUT_WR)
        equal(response(connection).code, "not_ready", "it is dropped long before it would time out")
        for node in cluster.nodes[1:]:
            node.start()
        cluster.wait_ready()
        equal(alone.request("GET", "/schedules/policy").code, "not_found", "it never reached the leader")
