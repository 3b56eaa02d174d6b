"""Clients get past a dead or frozen node: behind one endpoint, among the addresses of a name, and on a kept connection."""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import signal
import socket
import subprocess

import harness
import marks
from client_setups import Balancer, black_hole, fault_library, recent_libcurl, with_hosts
from clients import wait_waiting
from harness import ROOT, Cluster, check, equal, free_port, shared_cluster, unique, wait_for
from program import OK, UNAVAILABLE, Client


@contextlib.contextmanager
def paused(node):
    node.signal(signal.SIGSTOP)
    try:
        yield
    finally:
        node.signal(signal.SIGCONT)


def run_many(client, *options, runs=30):
    def run(schedule):
        return client.run("run", schedule, "--ttl", "1m", *options, "--", "echo", "ran")

    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        results = list(pool.map(run, [unique("many") for _ in range(runs)]))
    failed = [result for result in results if result != (OK, "ran\n", "")]
    check(not failed, f"{len(failed)} of {runs} failed: {failed[:2]}")


def start_job(client, schedule, *options):
    """`baton run` of a job that ends when its standard input is closed."""
    return client.start("run", schedule, *options, "--", "cat", stdin=subprocess.PIPE, stderr=subprocess.PIPE)


def end_job(process):
    _, said = process.communicate(timeout=40)
    equal((process.returncode, said), (OK, b""), "baton run")


def thirty_runs(**variables):
    with Cluster() as cluster:
        follower = cluster.start().followers()[0]
        with Balancer([node.http_port for node in cluster.nodes]) as balancer:
            client = Client(BATON_ENDPOINT=balancer.url, **variables)
            with paused(follower):
                run_many(client)
                run_many(client, "--wait", "10m", runs=9)
            follower.kill()
            run_many(client)
            for _ in range(3):
                client.done("health")


@marks.takes(15)
def test_thirty_runs_behind_a_balancer_with_a_paused_or_dead_follower():
    thirty_runs()


@marks.takes(15)
@marks.other_programs
def test_thirty_runs_with_a_recent_libcurl():
    thirty_runs(**recent_libcurl())


def test_dropped_connections_load_no_ca_store():
    """They start a probe for TLS, which verifies nothing. Parsing the store would take CPU time out of the call's timeout."""
    trace = pathlib.Path(ROOT, unique("trace"))
    with Balancer([free_port()]) as balancer:
        client = Client(BATON_ENDPOINT=balancer.url, BATON_TIMEOUT="1h")
        command = ["strace", "-f", "-x", "-o", trace, "-e", "trace=openat,write,sendto,sendmsg", harness.BATON, "list"]
        process = subprocess.Popen(command, env=client.environment, start_new_session=True)
        harness.PROCESSES.append(process)
        wait_for(lambda: trace.exists() and '"\\x16\\x03' in trace.read_text(encoding="ascii"), "it sends a ClientHello")
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
    equal(re.findall(r'"(/etc/ssl/certs[^"]*)', trace.read_text(encoding="ascii"))[:3], [], "the CA files that it opened")


def test_a_node_without_a_leader_is_left():
    with Cluster(flags=["--commit-timeout", "100"]) as lonely:
        outsider = lonely.nodes[0].start()
        wait_for(outsider.health, "it responds", nodes=[outsider])
        with Balancer([outsider.http_port, shared_cluster().leader().http_port]) as balancer:
            Client(BATON_ENDPOINT=balancer.url).done("run", unique("left"), "--ttl", "1m", "--", "true")


@marks.takes(10)
def test_renewals_and_release_leave_a_kept_connection_to_a_frozen_node():
    with Cluster() as cluster:
        follower, leader = cluster.start().followers()[0], cluster.leader()
        with Balancer([follower.http_port]) as balancer:
            leader.request("PUT", "/schedules/kept", {"safety_margin_ms": 0})
            job = start_job(Client(BATON_ENDPOINT=balancer.url), "kept", "--ttl", "9s", "--kill-after", "1s")
            wait_for(lambda: b"/renew" in balancer.requests, "a renewal goes through the follower")
            balancer.route([follower.http_port, leader.http_port])
            with paused(follower):
                ends = set()

                def renewed_twice():
                    ends.update(holder["expires_at"][:19] for holder in leader.status("kept").json["holders"])
                    return len(ends) >= 4

                wait_for(renewed_twice, "it is renewed through the leader", 30)
                end_job(job)
        equal(leader.status("kept").json["last_run"]["outcome"], "succeeded", "the outcome")


@marks.takes(20)
def test_a_waiter_keeps_its_place_but_leaves_a_node_that_freezes():
    with Cluster(flags=["--election-timeout", "400"]) as cluster:
        follower, leader = cluster.start().followers()[0], cluster.leader()
        token = leader.acquire("queue").json["token"]
        with Balancer([follower.http_port]) as balancer:
            job = start_job(Client(BATON_ENDPOINT=balancer.url), "queue", "--ttl", "1m", "--wait", "10m")
            wait_waiting(leader, "queue", 1)
            wait_for(lambda: b"GET /locks/queue" in balancer.requests, "it checks its wait")
            sent = balancer.requests.count(b"POST")
            wait_for(lambda: balancer.requests.count(b"GET /locks/queue") > 1, "it checks again")
            equal(balancer.requests.count(b"POST"), sent, "acquires sent during a healthy wait")
            balancer.route([leader.http_port])
            with paused(follower):
                leader.release("queue", token)
                wait_for(lambda: b"/renew" in balancer.requests, "it gets the lock through another node", 60)
                end_job(job)


@marks.takes(15)
def test_a_cluster_with_slow_disks_is_not_given_up():
    delay = pathlib.Path(ROOT, unique("delay"))
    delay.write_text("0", encoding="ascii")
    with Cluster(flags=["--disk-io", "pool", "--election-timeout", "3000"]) as cluster:
        for node in cluster.nodes:
            node.start(env={**fault_library("disk_faults"), "DISK_FAULTS_DIR": node.directory, "DISK_FAULTS_DELAY": str(delay)})
        cluster.wait_ready()
        cluster.wait_rules()
        delay.write_text("1000", encoding="ascii")
        with Balancer([node.http_port for node in cluster.nodes]) as balancer:
            run_many(Client(BATON_ENDPOINT=balancer.url), runs=10)
            check(balancer.connections > 10, "responses were slow enough for second attempts")
        equal(cluster.leader().request("GET", "/locks").json["locks"], [], "locks that duplicates left behind")


def test_a_delete_is_not_failed_by_its_own_duplicate():
    """The first attempt takes effect, but its response is held back until the second one has got its 404."""
    leader, scope = shared_cluster().leader(), unique("lifted")
    equal(leader.request("PUT", f"/freezes/{scope}", {"ttl_ms": 600000, "reason": "test", "actor": "test"}).status // 100, 2, "the freeze")
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        proxy.settimeout(20)
        client = Client(BATON_ENDPOINT=f"http://127.0.0.1:{proxy.getsockname()[1]}")
        unfreeze = client.start("unfreeze", scope, "--timeout", "60s", stderr=subprocess.PIPE)

        def relay(connection):
            request = connection.recv(65536).replace(b"\r\n", b"\r\nConnection: close\r\n", 1)
            return harness.raw_exchange(leader.http_port, request)

        with proxy.accept()[0] as original:
            held_back = relay(original)
            with proxy.accept()[0] as duplicate:
                overtaking = relay(duplicate)
                check(overtaking.startswith(b"HTTP/1.1 404"), f"the duplicate's response: {overtaking!r}")
                duplicate.sendall(overtaking)
                equal(duplicate.recv(1), b"", "the client has read it")
            original.sendall(held_back)
            _, said = unfreeze.communicate(timeout=40)
    equal((unfreeze.returncode, said), (OK, b""), "baton unfreeze")


def test_watch_gets_past_a_silent_node():
    leader, schedule = shared_cluster().leader(), unique("watched")
    with socket.create_server(("127.0.0.1", 0)) as silent, Balancer([silent.getsockname()[1], leader.http_port]) as balancer:
        watch = Client(BATON_ENDPOINT=balancer.url).start("watch", schedule, stdout=subprocess.PIPE)
        wait_for(lambda: leader.acquire(unique(schedule)) and harness.readable(watch.stdout), "it prints an event")
        check(schedule.encode() in watch.stdout.readline(), "the event")
        watch.terminate()


def every_address(**variables):
    leader, port = shared_cluster().leader(), free_port()
    refusing, ignoring, silent, serving = addresses = [f"127.0.0.{i}" for i in (2, 3, 4, 5)]
    command = [*with_hosts("baton.test", addresses), harness.BATON]
    client = Client(BATON_ENDPOINT=f"http://baton.test:{port}", no_proxy="*", **variables)
    with black_hole(ignoring, port), socket.create_server((silent, port)), Balancer([leader.http_port], serving, port):
        done = subprocess.run([*command, "run", unique("named"), "--ttl", "1m", "--", "true"], env=client.environment,
                              capture_output=True, timeout=60, check=False)  # fmt: skip
    equal((done.returncode, done.stderr), (OK, b""), f"baton run past {refusing}, {ignoring} and {silent}")


@marks.root
def test_every_address_of_a_name_is_tried():
    every_address()


@marks.other_programs
@marks.root
def test_every_address_with_a_recent_libcurl():
    every_address(**recent_libcurl())


def sent_once(**variables):
    """`revoke` without a token would hit the next holder if it were sent twice."""
    leader, schedule, ignoring = shared_cluster().leader(), unique("once"), free_port()
    live = f"http://127.0.0.1:{leader.http_port}"
    leader.acquire(schedule)
    with socket.create_server(("127.0.0.1", 0)) as listener, Balancer([listener.getsockname()[1]]) as silent:
        client = Client(BATON_ENDPOINT=f"{silent.url},{live}", **variables)
        client.refused("revoke", schedule, "--reason", "test", "--timeout", "2s", code=UNAVAILABLE)
        equal(silent.requests.count(b"POST"), 1, "revokes sent to the silent node")
        check(not leader.status(schedule).json["holders"][0].get("revoking"), "it wasn't sent to the next node")
        client.done("health", "--timeout", "20s")
    with black_hole("127.0.0.1", ignoring):
        client = Client(BATON_ENDPOINT=f"http://127.0.0.1:{free_port()},http://127.0.0.1:{ignoring},{live}", **variables)
        client.done("health", "--timeout", "20s")
        equal(len(client.json("revoke", schedule, "--reason", "test")["revoked"]), 1, "revoked past two failed connections")


def test_only_what_was_never_sent_is_sent_elsewhere():
    sent_once()


@marks.other_programs
def test_only_what_was_never_sent_with_a_recent_libcurl():
    sent_once(**recent_libcurl())
