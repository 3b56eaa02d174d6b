"""GET /status and GET /metrics with 100,000 jobs, on three nodes with TLS and tokens.

100 agents declare 1,000 jobs each. Every job has run twice, and one in a hundred failed the second time."""

import contextlib
import json
import threading
import time
from collections.abc import Callable, Iterator

import cpu
import series
from crowd import Crowd
from harness import STARTED, Node, check, equal
from stalls import TELLING, Turns, connect
from test_tls import Authority
from test_tokens import Guarded, TokenFile, bearer

JOBS = [f"job-{number:06}" for number in range(100000)]
AGENTS = 100
CRON = "0 3 29 2 *"
FIRINGS = ("2020-02-29T03:00:00Z", "2024-02-29T03:00:00Z")
PROBLEMS = "/status?state=no_host,stuck,failing&limit=100"

Figures = dict[str, float]


def host_of(number: int) -> str:
    return f"host-{number % AGENTS:03}"


@contextlib.contextmanager
def agents_up(node: Node) -> Iterator[None]:
    def beat(number: int, **fields: object) -> str:
        answer = node.request("POST", "/heartbeats", {"host": host_of(number), "agent": "agent", **fields})
        return str(answer.json["revision"])

    def keep_up() -> None:
        while not done.wait(10):
            for number, revision in enumerate(revisions):
                beat(number, revision=revision)

    revisions = [beat(number, jobs=JOBS[number::AGENTS]) for number in range(AGENTS)]
    done, thread = threading.Event(), threading.Thread(target=keep_up)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


def held_locks(node: Node) -> Iterator[tuple[str, int]]:
    query = ""
    while True:
        page = node.request("GET", f"/locks?limit=1000{query}").json
        yield from ((lock["schedule_id"], lock["token"]) for lock in page["locks"])
        if page["next"] is None:
            return
        query = f"&after={page['next']}"


def send_all(node: Node, requests: Iterator[bytes], status: int) -> None:
    with Crowd(node.http_port, 64, tls=node.tls) as crowd:
        crowd.ask(requests, depth=16)
        crowd.read_until(lambda: crowd.answers() == len(JOBS), "each job has a response")
        equal(dict(crowd.statuses), {status: len(JOBS)}, "responses")


def run_all(node: Node, firing: str) -> None:
    def request(line: str, body: object = None) -> bytes:
        text = "" if body is None else json.dumps(body)
        return f"{line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {node.secret}\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode()

    def outcome(job: str) -> str:
        return "failed&exit_code=1&message=disk%20full" if firing == FIRINGS[-1] and job.endswith("99") else "succeeded"

    fields = {"occurrence": firing, "ttl_ms": 3600000, "timetable": {"cron": CRON, "window_ms": 60000}}
    send_all(node, (request(f"POST /locks/{job}", {"holder": host_of(number), **fields}) for number, job in enumerate(JOBS)), 201)
    locks = list(held_locks(node))
    send_all(node, (request(f"DELETE /locks/{job}?token={token}&outcome={outcome(job)}") for job, token in locks), 200)


def check_problems(body: bytes) -> None:
    page = json.loads(body)
    equal((page["counts"]["failing"], page["counts"]["ok"], len(page["jobs"])), (len(JOBS) // 100, len(JOBS) * 99 // 100, 100), "the page")


def check_metrics(body: bytes) -> None:
    check(f'baton_jobs{{state="failing"}} {len(JOBS) // 100}\n'.encode() in body, "the metric")


def time_request(node: Node, path: str, verify: Callable[[bytes], None], *, after_change: bool) -> Figures:
    """A node caches each job's state until the job or one of its hosts changes. Each figure of the loop includes two scrapes."""
    turns = Turns(node)
    if after_change:
        for method in ("PUT", "DELETE"):
            equal(node.request(method, f"/hosts/{host_of(0)}/drain").status, 200, "a drain")
    with contextlib.closing(connect(node)) as connection:
        connection.connect()
        began, used = time.monotonic(), cpu.used_seconds(node)
        connection.request("GET", path, headers=bearer(node.secret))
        body = connection.getresponse().read()
        figures = {"elapsed_ms": (time.monotonic() - began) * 1000, "cpu_ms": (cpu.used_seconds(node) - used) * 1000}
    verify(body)
    return figures | {"longest_cpu_ms": turns.end()["longest_cpu_ms"]}


@contextlib.contextmanager
def leader_with_jobs(binary: str | None) -> Iterator[Node]:
    with Guarded(TokenFile(), flags=TELLING, binary=binary) as cluster:
        Authority().guard(cluster)
        leader = cluster.start().leader()
        with agents_up(leader):
            for firing in FIRINGS:
                run_all(leader, firing)
            yield leader


def measure(rounds: int, against: str | None) -> dict[str, dict[str, list[float]]]:
    STARTED.clear()  # whose logs a failure shows
    seen: dict[str, list[Figures]] = {}
    with contextlib.ExitStack() as stack:
        leaders = {"": stack.enter_context(leader_with_jobs(None))}
        if against is not None:
            leaders[", baton before"] = stack.enter_context(leader_with_jobs(against))
        for name, path, verify in (("status", PROBLEMS, check_problems), ("metrics", "/metrics", check_metrics)):
            for case, after_change in ((name, False), (f"{name} after a host has changed", True)):
                for _ in range(rounds):
                    for build, leader in leaders.items():
                        seen.setdefault(case + build, []).append(time_request(leader, path, verify, after_change=after_change))
    return series.by_figure(seen)
