"""baton schedule rm 'PREFIX*' --purge."""

import contextlib
import http.server
import json
import shlex
import signal
import subprocess
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import ledger
from harness import ROOT, Cluster, Node, check, equal, leader_and_follower, unique
from program import USAGE, Client
from test_client_status import heartbeat
from test_constraints_api import join
from test_tokens import Guarded, TokenFile

KEPT = "with a timetable, a policy, an agent, a held lock or rolling hosts"


def use(node: Node, *ids: str) -> None:
    for schedule in ids:
        equal(node.release(schedule, ledger.granted(node.acquire(schedule))["token"], "failed").status, 200, schedule)


def listed(node: Node, prefix: str) -> list[str]:
    return [job["id"].removeprefix(prefix) for job in node.request("GET", f"/status?prefix={prefix}").json["jobs"]]


@contextlib.contextmanager
def behind_proxy(node: Node, before_purge: Callable[[str], None]) -> Iterator[Client]:
    """A client whose pages have two jobs. `before_purge` gets each id before the node gets the request to purge it."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def forward(self) -> None:
            if self.command == "DELETE":
                before_purge(self.path.removeprefix("/schedules/").removesuffix("?purge=true"))
            response = node.request(self.command, self.path.replace("limit=1000", "limit=2"))
            body = json.dumps(response.json).encode()
            self.send_response(response.status)
            self.send_header("Content-Type", response.headers["content-type"])
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_DELETE = forward

        def log_message(self, *_: object) -> None:
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as proxy:
        threading.Thread(target=proxy.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield Client(BATON_ENDPOINT=f"http://127.0.0.1:{proxy.server_port}")
        finally:
            proxy.shutdown()


def test_only_unused_ids_under_the_prefix_are_purged() -> None:
    with Cluster(size=1) as cluster:
        (node,) = cluster.start().nodes
        client = Client(node)
        use(node, "request", *(f"request-{name}" for name in ("1", "1@host", "agent", "paused", "pol", "policy", "timetable", "was")))
        heartbeat(node, "h1", ["request-agent"])
        ledger.granted(node.acquire("request-held"))
        ledger.declare_daily(node, "request-timetable")
        join(node, "request-rolling", "h1")
        client.done("pause", "request-paused", "--for", "1h")
        for schedule in ("request-policy", "request-was@h1"):
            client.done("schedule", "set", schedule, "--slots", "2")

        for wrong in (["*", "--purge"], ["**", "--purge"], ["request*1", "--purge"], ["request-*"], ["request-*", "--occurrences"]):
            client.refused("schedule", "rm", *wrong, code=USAGE)
        equal(client.done(*shlex.split("baton schedule rm 'request-*' --purge")[1:]), f"purged 4 jobs, kept 7 {KEPT}\n", "the count")
        equal(listed(node, "request"), ["", "-agent", "-held", "-policy", "-rolling", "-timetable", "-was", "-was@h1"], "what is left")
        equal(node.request("GET", "/freezes/request-paused").status, 200, "the pause stays")
        equal(client.json("schedule", "rm", "request-*", "--purge"), {"prefix": "request-", "purged": 0, "kept": 7}, "again")
        equal(client.done("schedule", "rm", "request-rolling@*", "--purge"), "purged 0 jobs\n", "the hosts of a rolling job")

        advice = "baton revoke JOB --force --reason TEXT"
        check(advice in client.refused("schedule", "rm", "request-held", "--purge"), "the refusal names a command")
        client.done(*advice.replace("JOB", "request-held").split()[1:])
        equal(client.done("schedule", "rm", "request-h*", "--purge"), "purged 1 job\n", "after that command")


def test_an_id_that_comes_into_use_after_the_listing_is_kept() -> None:
    leader, _ = leader_and_follower()
    prefix = unique("race") + "."
    use(leader, *(prefix + name for name in "abcdefghi"))
    changes = {
        "a": lambda: leader.request("PUT", f"/schedules/{prefix}b", {"slots": 2}),
        "c": lambda: ledger.declare_daily(leader, prefix + "d"),
        "e": lambda: leader.request("DELETE", f"/schedules/{prefix}f?purge=true"),
        "g": lambda: leader.acquire(prefix + "g"),
    }
    with behind_proxy(leader, lambda schedule: changes.get(schedule.removeprefix(prefix), lambda: None)()) as client:
        equal(client.done("schedule", "rm", prefix + "*", "--purge"), f"purged 5 jobs, kept 3 {KEPT}\n", "the count")
    equal(listed(leader, prefix), ["b", "d", "g"], "what is left")


def test_an_interrupted_purge_reports_its_count() -> None:
    leader, _ = leader_and_follower()
    prefix = unique("interrupted") + "."
    use(leader, *(prefix + name for name in "abcde"))

    def interrupt_at_third(schedule: str) -> None:
        if schedule == prefix + "c":
            process.send_signal(signal.SIGTERM)

    with behind_proxy(leader, interrupt_at_third) as client:
        process = client.start("schedule", "rm", prefix + "*", "--purge", stderr=subprocess.PIPE, text=True)
        _, error = process.communicate(timeout=60)
    equal((process.returncode, error), (-signal.SIGTERM, "baton: stopped after purging 3 jobs: run the command again for the rest\n"), "its end")
    equal(listed(leader, prefix), ["d", "e"], "what is left")


def test_only_an_admin_may_purge() -> None:
    tokens, secret = TokenFile(), Path(ROOT, unique("secret"))
    secret.touch(mode=0o600)
    secret.write_text(tokens.add("worker", "lock", "job.a*"), encoding="utf-8")
    with Guarded(tokens, size=1) as cluster:
        (node,) = cluster.start().nodes
        use(node, "job.a1", "job.a2", "job.b1")
        code, out, error = Client(node, BATON_TOKEN_FILE=str(secret)).run("schedule", "rm", "job.*", "--purge")
        check(code != 0 and out == "" and error.count("\n") == 1 and "admin" in error, f"the first refusal ends the command: {code} {error}")
        equal(listed(node, "job."), ["a1", "a2", "b1"], "what is left")
