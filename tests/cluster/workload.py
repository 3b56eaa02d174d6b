"""Clients that want the same few locks, and write down what they asked and what they were answered, as checker.py has it."""

import collections
import datetime
import http.client
import json
import os
import pathlib
import random
import threading
import time

from checker import check_history
from harness import Failure, check, unique, wait_for

HISTORIES = pathlib.Path(__file__).resolve().parents[2] / "build/tests/cluster"
SCHEDULES = [f"{kind}-{number}" for kind in ("free", "job") for number in range(5)]  # a job has occurrences
TTL_MS = 1000  # at most
RESULTS = {
    "lock_held": "held", "lock_lost": "over", "grant_ended": "over", "occurrence_done": "occurrence", "attempts_exhausted": "occurrence",
    "outcome_unknown": "unknown", "no_leader": "none", "not_ready": "none", "overloaded": "none", "capacity": "none",
}  # fmt: skip
DONE = {"acquire": "granted", "renew": "renewed", "release": "released"}


def read_answer(op, answer):
    """(result, the grant that it names)"""
    body = answer.json
    if answer.status >= 300:
        return RESULTS.get(body["code"]), body["holders"][0] if body["code"] == "lock_held" else body.get("run")
    if op == "get":
        check(len(body["holders"]) < 2, f"a lock with one slot has two holders: {body}")
        return ("held", body["holders"][0]) if body["holders"] else ("free", None)
    return DONE[op], body


class Client(threading.Thread):
    """Wants one lock after the other, through any node: gets it or not, renews it, looks at it, and releases it or lets it end. What
    got no answer is asked again, mostly."""

    def __init__(self, workload, number):
        super().__init__(daemon=True)
        self.workload, self.name = workload, f"c{number}"
        self.random = random.Random(f"{workload.seed} {number}")
        self.start()

    def run(self):
        try:
            while not self.workload.ending.is_set():
                self.want(self.random.choice(self.workload.schedules))
        except Exception as error:  # noqa: BLE001: shown when the workload ends
            self.workload.errors.append(error)

    def pause(self, seconds):
        self.workload.ending.wait(self.random.uniform(0, seconds))

    def ask(self, op, schedule, **fields):
        """The result of one request, which is in the history then."""
        node = self.random.choice(tuple(self.workload.nodes))
        path, body, headers = f"/locks/{schedule}", None, {}
        if op == "acquire":
            body = {name: fields[name] for name in ("holder", "ttl_ms", "occurrence") if name in fields}
            headers = {"Idempotency-Key": fields["holder"]}
        elif op == "renew":
            path, body = f"{path}/renew", {"token": fields["token"], "ttl_ms": fields["ttl_ms"]}
        elif op == "release":
            path = f"{path}?token={fields['token']}&outcome={fields['outcome']}"
        method = {"get": "GET", "release": "DELETE"}.get(op, "POST")
        line = {"op": op, "schedule": schedule, "client": self.name, "node": node.name, "sent_ns": time.monotonic_ns(), **fields}
        seen = None
        try:
            answer = node.request(method, path, body, headers, timeout=self.random.uniform(0.3, 2))
            line["result"], seen = read_answer(op, answer)
            check(line["result"], f"{op} {schedule} was answered {answer!r}")
        except ConnectionRefusedError:
            line["result"] = "none"
        except (OSError, http.client.HTTPException):
            line["result"] = "unknown"
        line["answered_ns"] = time.monotonic_ns()
        if seen:
            line["seen_token"], line["seen_holder"] = seen["token"], seen["holder"]
        if line["result"] in ("granted", "renewed"):
            line["remaining_ms"] = seen["remaining_ms"]
        self.workload.note(line)
        return line

    def insist(self, op, schedule, **fields):
        """Asks until there is an answer that says what became of it, or for so long that others should have the lock."""
        for _ in range(self.random.choice((1, 20, 20, 20))):
            line = self.ask(op, schedule, **fields)
            if line["result"] not in ("none", "unknown") or self.workload.ending.is_set():
                break
            self.pause(0.1)
        return line

    def want(self, schedule):
        wanted = {"holder": unique(f"{self.workload.name}-{self.name}"), "ttl_ms": self.random.randint(200, TTL_MS)}
        firing = self.workload.firings[schedule]
        if "job" in schedule:
            wanted["occurrence"] = f"{(self.workload.first + datetime.timedelta(milliseconds=firing)).isoformat(timespec='milliseconds')}Z"
        line = self.insist("acquire", schedule, **wanted)
        if line["result"] == "occurrence":
            self.workload.firings[schedule] = max(self.workload.firings[schedule], firing + 1)
        if line["result"] != "granted":
            self.ask("get", schedule)
            self.pause(0.1)
            return
        token = line["seen_token"]
        while (what := self.random.choice(("renew", "get", "release", "release", "leave"))) in ("renew", "get"):
            self.pause(0.2)
            if what == "get":
                self.ask("get", schedule)
            elif self.insist("renew", schedule, token=token, ttl_ms=self.random.randint(200, TTL_MS))["result"] == "over":
                return
        if what == "release":
            self.insist("release", schedule, token=token, outcome=self.random.choice(("succeeded", "succeeded", "failed", "abandoned")))


class Workload:
    """Clients of `nodes` (a list that may change) until the `with` ends. Then their history is written and checked. `name` is its
    own, or that of one whose locks and requests are over: the checker takes each schedule for one that nobody holds."""

    def __init__(self, name, nodes, seed, clients=8):
        self.name, self.nodes, self.seed = name, nodes, seed
        self.lines, self.errors, self.random = [], [], random.Random(seed)
        self.results = collections.Counter()
        self.schedules = [f"{name}.{schedule}" for schedule in SCHEDULES]
        self.span = f"{name}.span"  # the nemesis's own, see its wait_lock_over
        for schedule in (*self.schedules, self.span):
            self.allow_short(schedule)
        self.firings = collections.Counter()  # which occurrence is due, by schedule; each a millisecond after the one before
        self.first = datetime.datetime(2026, 1, 1) + datetime.timedelta(seconds=time.monotonic())  # after those of an earlier workload
        self.ending = threading.Event()
        self.clients = [Client(self, number) for number in range(clients)]

    def allow_short(self, schedule):
        """Without a policy a TTL is 30 s at least."""

        def allowed():
            answer = self.random.choice(self.nodes).try_request("PUT", f"/schedules/{schedule}", {"safety_margin_ms": 0}, timeout=3)
            return answer and answer.status in (200, 201)

        wait_for(allowed, f"a policy for {schedule}")

    def note(self, line):
        self.lines.append(line)
        self.results[line["result"]] += 1

    def tell(self, what):
        """What the nemesis does, for whoever reads the history."""
        self.lines.append({"op": "nemesis", "what": what, "sent_ns": time.monotonic_ns()})

    def wait_grants(self, n=10, seconds=60):
        """Until so many more locks were granted, and ended by themselves or not."""
        wanted = self.results["granted"] + n

        def are_granted():
            check(not self.errors, f"{self.name}: {self.errors[:1]}")
            return self.results["granted"] >= wanted

        wait_for(are_granted, f"{self.name}: {n} more grants", seconds)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        self.ending.set()
        for client in self.clients:
            client.join(30)
        os.makedirs(HISTORIES, exist_ok=True)
        self.path = HISTORIES / f"{self.name}.jsonl"
        with open(self.path, "w", encoding="utf-8") as file:
            file.writelines(json.dumps(line) + "\n" for line in self.lines)
        if kind is None:
            check(not self.errors, f"{self.name}: {self.errors[:1]}")
            try:
                check_history(self.lines)
            except Exception as error:
                raise Failure(f"{self.path} (seed {self.seed}): {error}") from error
