"""How long a single request holds the event loop of any node: every route, with the costliest input and state within the limits."""

import http.client
import itertools
import json
import random
import re
import zoneinfo
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import openapi
from callgrind import PATIENT
from crowd import Crowd
from harness import STARTED, Node, check, equal, unique, wait_for
from stalls import TELLING
from test_quotas import set_quota
from test_tokens import Guarded, TokenFile, operations

Body = dict[str, Any]
Request = tuple[str, str, Body | None]

BATCH = 1000
BATCH_BYTES = 512 * 1024
SLOTS = 256
SCHEDULES = 100000
DAY_MS = 86400000
TEXT = "\x01" * 1024  # six times as long in JSON
METADATA = {"m": "x" * 1016}
RARE = "* * * 30W,31W 2 tue#5"
ZONES = sorted(zoneinfo.available_timezones())
FULL = [f"a.full-{number}" for number in range(4)]  # every slot is held, with the longest holder and metadata
LEDGER = "a.ledger"  # a full ledger, with the longest messages
AGENTS = 20000
HOST_AGENTS = 64
AGENT_JOBS = 10000
CROWDED = "a-crowded"  # a host with every agent that it may have, each with a list of its own


def longest(name: str) -> str:
    return name.rjust(256, "x")


def acquire(schedule: str, **fields: object) -> Body:
    return {"schedule_id": schedule, "idempotency_key": unique("k"), "holder": "h", "ttl_ms": DAY_MS, **fields}


def batch(item: Callable[[int], Body]) -> Request:
    """As many items as fit."""
    items = [item(number) for number in range(BATCH)]
    fitting = sum(size < BATCH_BYTES - 16 for size in itertools.accumulate(len(json.dumps(one)) + 2 for one in items))
    return "POST", "/acquisitions", {"locks": items[:fitting]}


def declaring(cron: Callable[[int], str], zone: Callable[[int], str], schedule: str | None = None) -> Request:
    return batch(lambda i: acquire(schedule or unique("a.new"), occurrence="@firing", timetable={"cron": cron(i), "timezone": zone(i)}))


def heartbeat(host: str, agent: str, jobs: list[str], **fields: object) -> Request:
    return "POST", "/heartbeats", {"host": host, "agent": agent, "jobs": jobs, **fields}


def cannot_start(jobs: list[str]) -> list[Body]:
    return [{"id": job, "message": '"' * 256} for job in jobs[:16]]


def respelled(zone: str) -> str:
    return "".join(random.choice((letter.lower(), letter.upper())) for letter in zone)


class Scene:
    def __init__(self, cluster: Guarded) -> None:
        self.cluster, self.leader = cluster, cluster.leader()
        self.tokens: dict[str, list[int]] = {}

    def send(self, node: Node, request: Request, token: str = "root") -> tuple[int, bytes]:
        """Unlike Node.request, it doesn't compare megabytes with the OpenAPI file."""
        method, path, body = request
        connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=60)
        headers = {"Authorization": f"Bearer {self.cluster.tokens.secrets[token]}", "fleet-lock-protocol": "true"}
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read(1 << 20 if path.startswith("/events?") else 0 if path == "/events" else None)
        connection.close()
        return response.status, text

    def call(self, method: str, path: str, body: Body | None = None) -> Any:
        status, text = self.send(self.leader, (method, path, body))
        check(status < 300, f"{method} {path}: {status} {text[:300]!r}")
        return json.loads(text or "null")

    def put_all(self, requests: Iterable[tuple[str, Body | None]], method: str = "PUT") -> None:
        head = method + " {} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + str(self.leader.secret) + "\r\nContent-Length: {}\r\n\r\n{}"
        encoded = [head.format(path, len(text := json.dumps(body)), text).encode() for path, body in requests]
        with Crowd(self.leader.http_port, 64) as crowd:
            equal(crowd.ask(encoded, depth=16, seconds=600), {200: len(encoded)}, "responses")

    def fill(self, schedule: str) -> None:
        self.call("PUT", f"/schedules/{schedule}", {"slots": SLOTS})
        items = [acquire(schedule, holder=longest(str(slot)), metadata=METADATA) for slot in range(SLOTS)]
        self.tokens[schedule] = [grant["token"] for grant in self.call("POST", "/acquisitions", {"locks": items})["results"]]

    def prepare(self) -> None:
        self.put_all((f"/schedules/a.policy-{i:06}", {"description": TEXT if i < BATCH else "-"}) for i in range(SCHEDULES))
        self.put_all((f"/schedules/a.policy-{i:06}/timetable", {"cron": RARE, "timezone": ZONES[i % len(ZONES)]}) for i in range(10 * BATCH))
        self.put_all((f"/groups/{longest(str(i))}", {"slots": 1}) for i in range(BATCH))
        self.put_all((f"/freezes/{'f' * (i % 252)}{i}*", {"actor": "ops", "reason": TEXT, "ttl_ms": DAY_MS}) for i in range(BATCH - 1))
        for schedule in FULL:
            self.fill(schedule)
        self.call("PUT", f"/schedules/{LEDGER}/timetable", {"cron": "0 3 * * *"})
        for _ in range(256):
            occurrence = self.call("POST", f"/schedules/{LEDGER}/trigger", {"actor": longest("ops"), "reason": TEXT})["occurrence"]
            token = self.call("POST", f"/locks/{LEDGER}", {"holder": longest("h"), "ttl_ms": DAY_MS, "occurrence": occurrence})["token"]
            self.call("DELETE", f"/locks/{LEDGER}?token={token}&outcome=failed&message={'m' * 1024}")
        self.prepare_hosts()

    def crowd(self) -> None:
        for agent in range(HOST_AGENTS):
            jobs = [f"a.{i * HOST_AGENTS + agent:037}" for i in range(AGENT_JOBS)]
            self.call(*heartbeat(CROWDED, f"agent-{agent}", jobs, cannot_start=cannot_start(jobs), stopping=True))

    def prepare_hosts(self) -> None:
        """The agents are stopped, so that none goes down during another request."""
        self.crowd()
        long_ids = ["p." + longest(str(i))[2:] for i in range(100)]
        lists = (long_ids if i < 100 else [f"z.{i}"] for i in range(AGENTS - 1000))
        self.put_all((heartbeat(f"h-{i:05}", "main", jobs, stopping=True)[1:] for i, jobs in enumerate(lists)), "POST")
        self.put_all((f"/hosts/h-{i:05}/drain", {"reason": TEXT}) for i in range(BATCH))

    def removal_cases(self, declared: list[str]) -> Iterator[tuple[str, Request]]:
        yield "every agent, each with a list of its own", ("DELETE", f"/hosts/{CROWDED}", None)
        self.crowd()
        host = unique("host")
        for agent in range(HOST_AGENTS):
            self.call(*heartbeat(host, f"agent-{agent}", declared, stopping=True))
        yield "every agent, with the same timetables", ("DELETE", f"/hosts/{host}", None)
        jobs = [f"r.{i}" for i in range(AGENT_JOBS)]
        for holder in ("stays", host):
            body = {"cron": RARE, "holder": holder}
            self.put_all((f"/schedules/{job}@{holder}/timetable", {**body, "constraints": {"job": job, "parallel": 1}}) for job in jobs)
        for agent in range(HOST_AGENTS):
            self.call(*heartbeat(host, f"agent-{agent}", [f"{job}@{host}" for job in jobs], stopping=True))
        yield "every agent, with the same rolling jobs", ("DELETE", f"/hosts/{host}", None)
        self.call(*heartbeat("stays", "main", [f"{job}@stays" for job in jobs], stopping=True))
        yield "last host of its rolling jobs", ("DELETE", "/hosts/stays", None)

    def host_cases(self) -> Iterator[tuple[str, Request]]:
        host, prefix = unique("host"), unique("a.listed")
        jobs = [f"{prefix}.{i}".ljust(39, "x") for i in random.sample(range(AGENT_JOBS), AGENT_JOBS)]
        yield "team, longest new list", heartbeat(host, "main", jobs, cannot_start=cannot_start(sorted(jobs, reverse=True)))
        yield "team, longest list again", heartbeat(host, "main", jobs, cannot_start=cannot_start(sorted(jobs, reverse=True)))
        yield "team, longest list replaced", heartbeat(host, "main", jobs[1:], stopping=True)
        self.call("DELETE", f"/hosts/{host}")
        declared = [f"a.policy-{i:06}" for i in range(AGENT_JOBS)]
        yield "team, jobs with timetables", heartbeat(host, "main", declared)
        self.put_all((f"/schedules/{job}/timetable", {"cron": RARE, "timezone": ZONES[i % len(ZONES)], "holder": host}) for i, job in enumerate(declared))
        yield "declarer of the longest list", ("PUT", f"/hosts/{host}/drain", None)
        yield "team, declarer of the longest list stops", heartbeat(host, "main", declared, stopping=True)
        yield "declarer of the longest list", ("DELETE", f"/hosts/{host}", None)
        yield "every agent", ("GET", f"/hosts/{CROWDED}", None)
        for path in ("/hosts?limit=1000", "/hosts?state=down"):
            yield path, ("GET", path, None)
            yield f"team, {path}", ("GET", path, None)
        yield from self.removal_cases(declared)
        self.call("PUT", f"/notifiers/{(name := unique('a.notify'))}")
        token = self.call("POST", f"/locks/{name}", {"holder": "h", "ttl_ms": DAY_MS})["token"]
        self.call("PUT", f"/notifiers/{name}", {"token": token, "state": "-"})
        self.call("PUT", f"/schedules/{name}", {"safety_margin_ms": DAY_MS, "slots": 2})  # or a lock would last for 9 s
        token = self.call("POST", f"/locks/{name}", {"holder": "other", "ttl_ms": DAY_MS})["token"]
        yield "longest state", ("PUT", f"/notifiers/{name}", {"token": token, "state": '"' * 128 * 1024})
        yield "longest state", ("GET", f"/notifiers/{name}", None)

    def cases(self) -> Iterator[tuple[str, Request]]:
        """Those that need more than the example of the OpenAPI file."""
        yield "new schedules, longest ids", batch(lambda _: acquire("f." + longest(unique("id"))[2:]))
        yield "rare expression", declaring(lambda _: RARE, lambda _: "Africa/Casablanca")
        yield "expression that never fires", declaring(lambda _: "0 0 30 2 *", lambda _: "Africa/Casablanca")
        yield "long, different expressions", declaring(lambda i: f"{i % 60} {i // 60} {'1-31,' * 45}L * *", lambda _: "UTC")
        yield "rare expression with offsets", declaring(lambda _: RARE + "+6,tue#5-6", lambda _: "Africa/Casablanca")
        yield "every time zone", declaring(lambda _: RARE, lambda i: respelled(ZONES[i % len(ZONES)]))
        yield "unknown time zones", declaring(lambda _: RARE, lambda _: unique("america/argentina/nowhere"))
        yield "one ledger, changing timetables", declaring(lambda i: f"{i % 60} 3 * * *", lambda _: "UTC", LEDGER)
        yield "refused by full schedules", batch(lambda i: acquire(FULL[i % len(FULL)]))
        yield "full schedules, changing timetables", batch(lambda i: acquire(FULL[i % len(FULL)], timetable={"cron": f"{i // 4 % 60} 3 * * *"}))
        yield "many floats", batch(lambda _: acquire(unique("a.values"), metadata={"m": [1e-300] * 23 + [0.1 + 0.2]}))
        self.call("PUT", f"/schedules/{(filled := unique('a.filled'))}", {"slots": SLOTS})
        yield "filling every slot", batch(lambda i: acquire(filled, holder=longest(str(i)), metadata=METADATA))
        held = [{"schedule_id": schedule, "token": token} for schedule in FULL for token in self.tokens[schedule]]
        yield "full schedules", ("POST", "/renew", {"locks": held[:BATCH]})
        yield "stale tokens", ("POST", "/renew", {"locks": [{"schedule_id": LEDGER, "token": i + 1} for i in range(BATCH)]})
        yield "full schedule", ("POST", f"/locks/{FULL[0]}", {"holder": "h", "ttl_ms": DAY_MS})
        yield "full schedule", ("GET", f"/locks/{FULL[0]}", None)
        self.fill(revoked := unique("a.revoked"))
        yield "every slot", ("POST", f"/locks/{revoked}/revoke", {"actor": longest("ops"), "reason": TEXT, "force": True})
        yield "256 runs", ("GET", f"/schedules/{revoked}/runs", None)
        yield "full ledger", ("GET", f"/schedules/{LEDGER}/firings?limit=1000", None)
        for path in ("/locks?prefix=a.full", "/schedules", "/schedules?overdue=true", "/timetables", "/timetables?triggered=true", "/groups", "/freezes"):
            yield path, ("GET", path, None)
        yield "all retained events", ("GET", "/events?recent=1000", None)
        yield from self.host_cases()

    def await_applied(self) -> None:
        """A linearizable read waits until the node has applied all that came before."""
        for one in self.cluster.nodes:
            wait_for(lambda one=one: self.send(one, ("GET", "/locks/none", None))[0] == 200, "a read")

    def longest_turn_ms(self, node: Node, request: Request, token: str) -> float:
        """CPU time, on any node. Nodes log turns from 5 ms on."""
        self.await_applied()
        logged = [len(one.log) for one in self.cluster.nodes]
        status, text = self.send(node, request, token)
        check(status < 500, f"{request[0]} {request[1]}: {status} {text[:300]!r}")
        self.await_applied()
        log = "".join(one.log[start:] for one, start in zip(self.cluster.nodes, logged, strict=True))
        return max([5, *(int(cpu_us) / 1000 for cpu_us in re.findall(r"event loop stalled.* cpu_us=(\d+)", log))])


def route_of(request: Request) -> str:
    operation, _ = openapi.CONTRACT.find(request[0], request[1].partition("?")[0])
    return f"{operation.method} {operation.path}"


def measure(rounds: int) -> dict[str, list[float]]:
    """{case: [milliseconds of each round]}. Rounds alternate between the leader and a follower."""
    STARTED.clear()  # whose logs a failure shows
    tokens = TokenFile()
    tokens.add("team", "lock", ",".join(f"{letter}.*" for letter in "abcdefghijklmnop"))
    set_quota(tokens, "team", "max_schedules=999999 max_agents=19500 max_listed_jobs=1000000")
    results: dict[str, list[float]] = {}
    with Guarded(tokens, flags=[*TELLING, *PATIENT, "--fleetlock"]) as cluster:
        scene = Scene(cluster.start())
        scene.prepare()
        for node in itertools.islice(itertools.cycle([scene.leader, cluster.followers()[0]]), rounds):
            for name, request in scene.cases():
                token = "team" if request[1] == "/acquisitions" or name.startswith("team, ") else "root"
                results.setdefault(f"{route_of(request)}: {name}", []).append(scene.longest_turn_ms(node, request, token))
            for operation, path, body in operations():
                if operation.method == "GET" or not path.startswith("/cluster"):  # those change the membership
                    request = (operation.method, path, body)
                    results.setdefault(route_of(request), []).append(scene.longest_turn_ms(node, request, "root"))
    return results
