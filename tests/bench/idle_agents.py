"""The cost of 10,000 idle agents, on three nodes with TLS and tokens.

One process sends what docs/internals/client.md lists for an idle agent. Each agent has its own connection, and a random phase."""

import contextlib
import json
import random
import ssl
import threading
import time
from collections.abc import Iterator

import cpu
from crowd import Crowd, allow_files, connect_and_use
from harness import STARTED, Node, check, equal
from test_tls import Authority
from test_tokens import Guarded, TokenFile

AGENTS = 10000
JOBS = [f"job-{number:02}" for number in range(25)]
HEARTBEAT_S = 10
STREAM_RETRY_S = 600
STREAM = "GET /events?types=missed,failed,triggered,leader&background=true"
ROUND_S = 20

Figures = dict[str, float]


class Fleet:
    def __init__(self, nodes: list[Node], secret: str) -> None:
        self.nodes, self.secret = nodes, secret
        self.revision = ""
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # without verification, which would slow down 13,000 handshakes
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE
        self.streams = [self.open_streams(node) for node in nodes]
        self.crowds = [Crowd(node.http_port, 0, tls=self.tls) for node in nodes]
        connect_and_use(self.crowds, AGENTS, self.request("GET /health"))  # a node soon closes a connection that has made no request
        equal({status for crowd in self.crowds for status in crowd.statuses}, {200}, "statuses of the health checks")
        self.phases = sorted((random.uniform(0, HEARTBEAT_S), agent) for agent in range(AGENTS))

    def request(self, line: str, body: object = None) -> bytes:
        text = "" if body is None else json.dumps(body)
        headers = f"Host: localhost\r\nAccept: */*\r\nAuthorization: Bearer {self.secret}\r\nContent-Type: application/json\r\n"
        return f"{line} HTTP/1.1\r\n{headers}Content-Length: {len(text)}\r\n\r\n{text}".encode()

    def open_streams(self, node: Node) -> list[Crowd]:
        """As many as the node admits."""
        crowds: list[Crowd] = []
        while not crowds or not crowds[-1].statuses[503]:
            crowd = Crowd(node.http_port, 50, tls=self.tls, first=self.request(STREAM))
            crowd.read_until(lambda crowd=crowd: crowd.answers() == 50, "each stream is open or refused")
            crowds.append(crowd)
        return crowds

    @property
    def n_streams(self) -> int:
        return sum(crowd.statuses[200] for crowds in self.streams for crowd in crowds)

    def register(self) -> None:
        report = {"agent": "agent", "version": "1", "forget_after_ms": 604800000, "jobs": JOBS}
        self.revision = self.nodes[0].request("POST", "/heartbeats", {"host": "host-00000", **report}).json["revision"]
        before = self.count(200)
        for first, crowd in enumerate(self.crowds):
            hosts = range(first, AGENTS, len(self.nodes))
            requests = (self.request("POST /heartbeats", {"host": f"host-{agent:05}", **report}) for agent in hosts)
            crowd.send(requests)
        self.await_responses()
        equal(self.count(200) - before, AGENTS, "accepted registrations")
        for name in JOBS:
            timetable = {"cron": "0 3 29 2 *", "window_ms": 60000, "holder": "host-00000"}
            equal(self.nodes[0].request("PUT", f"/schedules/{name}/timetable", timetable).status // 100, 2, "a declaration")

    def beat(self, seconds: int) -> None:
        """Whole periods, so that each agent keeps its phase from one call to the next."""
        began, before = time.monotonic(), self.count(200)
        for period in range(seconds // HEARTBEAT_S):
            for phase, agent in self.phases:
                time.sleep(max(0, began + period * HEARTBEAT_S + phase - time.monotonic()))
                crowd = self.crowds[agent % len(self.crowds)]
                body = {"host": f"host-{agent:05}", "agent": "agent", "revision": self.revision}
                crowd.send_on(agent // len(self.crowds), self.request("POST /heartbeats", body))
                crowd.read()
        self.await_responses()
        equal(self.count(200) - before, AGENTS * seconds // HEARTBEAT_S, "accepted heartbeats")

    def await_responses(self) -> None:
        for crowd in self.crowds:
            crowd.await_responses()

    def count(self, status: int) -> int:
        return sum(crowd.statuses[status] for crowd in self.crowds)

    @contextlib.contextmanager
    def retrying_streams(self) -> Iterator[None]:
        """The agents without a stream ask again, each on a new connection."""
        done, pause_s = threading.Event(), STREAM_RETRY_S / (AGENTS - self.n_streams)

        def retry() -> None:
            due = time.monotonic()
            while not done.wait(max(0, due - time.monotonic())):
                node = random.choice(self.nodes)
                with Crowd(node.http_port, 1, tls=self.tls, first=self.request(STREAM)) as crowd:
                    crowd.read_until(lambda crowd=crowd: crowd.statuses[503] == 1, "the stream is refused")
                due += pause_s

        thread = threading.Thread(target=retry)
        thread.start()
        try:
            yield
            check(thread.is_alive(), "the retries went on")
        finally:
            done.set()
            thread.join()

    def close(self) -> None:
        for crowd in (*self.crowds, *(crowd for crowds in self.streams for crowd in crowds)):
            crowd.close()


def one_round(fleet: Fleet, leader: Node) -> Figures:
    began, used, index = time.monotonic(), [cpu.used_seconds(node) for node in fleet.nodes], leader.health()["commit_index"]
    fleet.beat(ROUND_S)
    percent = {node: (cpu.used_seconds(node) - before) * 100 / (time.monotonic() - began) for node, before in zip(fleet.nodes, used, strict=True)}
    equal(leader.request("GET", "/hosts?limit=1&consistency=stale").json["counts"]["up"], AGENTS, "hosts that are up")
    return {"leader_percent": percent.pop(leader), "follower_percent": max(percent.values()),
            "entries": leader.health()["commit_index"] - index, "streams": fleet.n_streams}  # fmt: skip


def measure(rounds: int) -> dict[str, list[float]]:
    STARTED.clear()  # whose logs a failure shows
    allow_files(2 * AGENTS)
    tokens = TokenFile()
    secret = tokens.add("agents", "lock")
    with Guarded(tokens, default_timing=True) as cluster:
        Authority().guard(cluster)
        with contextlib.closing(Fleet(cluster.start().nodes, secret)) as fleet:
            fleet.register()
            with fleet.retrying_streams():
                fleet.beat(HEARTBEAT_S)
                seen = [one_round(fleet, cluster.leader()) for _ in range(rounds)]
    return {name: [one[name] for one in seen] for name in seen[0]}
