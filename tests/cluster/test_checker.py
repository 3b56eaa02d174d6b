"""The checker of histories: takes those that can be, and refuses those that can't, for the right reason."""

import heapq
import itertools
import random
import time

from checker import Contradiction, check_history
from harness import check, equal


def request(op, sent, answered, result, schedule="s", **fields):
    return {"op": op, "schedule": schedule, "sent_ns": int(sent * 1e6), "answered_ns": int(answered * 1e6), "result": result, **fields}


def acquire(holder, sent, answered, token=None, result="granted", ttl_ms=1000, **fields):
    """`token`: of the grant that the answer names, which is this holder's unless another is given."""
    seen = {"seen_token": token, "seen_holder": fields.pop("seen_holder", holder)} if token else {}
    return request("acquire", sent, answered, result, holder=holder, ttl_ms=ttl_ms, **seen, **fields)


def renew(token, sent, answered, result="renewed", ttl_ms=1000, **fields):
    return request("renew", sent, answered, result, token=token, ttl_ms=ttl_ms, **fields)


def release(token, sent, answered, result="released", outcome="succeeded", **fields):
    return request("release", sent, answered, result, token=token, outcome=outcome, **fields)


def get(sent, answered, token=None, holder=None, **fields):
    seen = {"seen_token": token, "seen_holder": holder} if token else {}
    return request("get", sent, answered, "held" if token else "free", **seen, **fields)


def quiet(until, step=100):
    """Signs of a leader, on another schedule."""
    return [get(at, at + 1, schedule="other") for at in range(0, until, step)]


DAY = "2026-01-01T00:00:00Z"

GOOD = {
    "one after the other": [acquire("a", 0, 5, 1), get(6, 8, 1, "a"), release(1, 10, 12), get(13, 14), acquire("b", 15, 20, 2)],
    "refused, then ended by itself": [
        acquire("a", 0, 5, 1), acquire("b", 10, 12, 1, "held", seen_holder="a"), acquire("b", 1004, 1006, 2), release(1, 1010, 1011, "over"),
    ],
    "a read beside a release shows either": [acquire("a", 0, 5, 1), release(1, 10, 30), get(11, 29, 1, "a"), get(12, 28)],
    "nobody learnt of a grant": [acquire("a", 0, 5, result="unknown"), acquire("b", 10, 12, 2)],
    "a lost answer took effect late": [
        acquire("a", 0, 5, result="unknown"), get(10, 11), get(20, 21, 1, "a"), acquire("a", 30, 31, 1), renew(1, 900, 910),
        acquire("b", 1850, 1860, 1, "held", seen_holder="a"), acquire("b", 1901, 1903, 2),
    ],
    "a lost renewal may have counted, or not": [
        acquire("a", 0, 5, 1), renew(1, 500, 600, "unknown"), acquire("b", 1200, 1201, 1, "held", seen_holder="a"), acquire("c", 1510, 1511, 2),
    ],
    "many lost renewals": [
        acquire("a", 0, 5, 1, ttl_ms=5000), *(renew(1, at, at + 1, "unknown") for at in range(10, 40)), renew(1, 50, 60, ttl_ms=5000),
        acquire("b", 5060, 5061, 2),
    ],
    "a short renewal leaves the deadline": [
        *quiet(5000), acquire("a", 0, 5, 1, ttl_ms=5000), renew(1, 10, 11, ttl_ms=200, remaining_ms=4990), get(4500, 4501, 1, "a"),
    ],
    "a lost release, confirmed when another has the lock": [
        acquire("a", 0, 5, 1), release(1, 10, 20, "unknown"), acquire("b", 30, 40, 2), release(1, 50, 60), release(2, 70, 80),
    ],
    "without a leader a lock lasts longer": [*quiet(500), acquire("a", 0, 5, 1), get(9000, 9001, 1, "a")],
    "an abandoned occurrence": [
        acquire("a", 0, 5, 1, occurrence=DAY), release(1, 10, 11, outcome="abandoned"), acquire("b", 12, 13, 2, occurrence=DAY),
        release(2, 20, 21), acquire("c", 22, 23, 2, "occurrence", seen_holder="b", occurrence=DAY),
    ],
    "abandoned after its lock expired": [
        acquire("a", 0, 5, 1, occurrence=DAY), release(1, 1100, 1101, "over", "abandoned"), acquire("b", 1110, 1111, 2, occurrence=DAY),
    ],
    "a repeat after the end": [acquire("a", 0, 5, 1), release(1, 10, 11), acquire("a", 12, 13, 1, "over")],
    "tokens cross when requests do": [acquire("a", 0, 9, 2), acquire("b", 1, 8, 1, schedule="t")],
}  # fmt: skip

BAD = {
    "tokens 1 and 2 hold the lock at the same time": [acquire("a", 0, 5, 1), acquire("b", 500, 505, 2)],
    "tokens 1 and 3 hold the lock at the same time": [acquire("a", 0, 5, 1), renew(1, 900, 905), acquire("b", 1100, 1105, 3)],
    # A lost short renewal was applied after the long one that followed it.
    "tokens 1 and 4 hold the lock at the same time": [
        acquire("a", 0, 5, 1), renew(1, 10, 11, "unknown"), renew(1, 50, 60, ttl_ms=5000), acquire("b", 1100, 1101, 4),
    ],
    "tokens 1 and 5 hold the lock at the same time": [acquire("a", 0, 5, 1, ttl_ms=5000), renew(1, 10, 11), acquire("b", 1100, 1101, 5)],
    # The holder itself no longer counts on it: the lock is over a little early.
    "token 2 is granted while 1 holds the lock": [acquire("a", 0, 5, 1, ttl_ms=100000), acquire("b", 99900, 99920, 2)],
    "token 1 still holds the lock long after": [*quiet(4000), acquire("a", 0, 5, 1), get(3500, 3501, 1, "a")],
    "token 1 is renewed after the end of its time": [*quiet(4000), acquire("a", 0, 5, 1), renew(1, 3500, 3501)],
    "token 1 is renewed when it is over": [acquire("a", 0, 5, 1), release(1, 10, 11), renew(1, 20, 21)],
    "token 1 is shown as the holder's when nobody": [acquire("a", 0, 5, 1), release(1, 10, 11), get(12, 13, 1, "a")],
    "token 1 is shown as the holder's when 2": [acquire("a", 0, 5, 1), release(1, 10, 11), acquire("b", 12, 13, 2), get(14, 15, 1, "a")],
    "shown free while 1 holds": [acquire("a", 0, 5, 1), get(10, 11)],
    # What was right before it is many, and says nothing when its answers aren't known: that has to be found out soon.
    "shown free while 41 holds": [
        *(one for n in range(1, 41) for one in (acquire(f"h{n}", 10 * n, 10 * n + 1, n), release(n, 10 * n + 2, 10 * n + 3))),
        acquire("a", 500, 501, 41), get(510, 511),
    ],
    "token 1 is said to be over while": [acquire("a", 0, 5, 1), renew(1, 10, 11, "over")],
    "token 1 is said to be over when its release": [acquire("a", 0, 5, 1), release(1, 10, 11), release(1, 12, 13, "over")],
    "token 1 is released when it is over": [acquire("a", 0, 5, 1), acquire("b", 1100, 1105, 2), release(1, 1110, 1120)],
    "a was granted twice": [acquire("a", 0, 5, 1), release(1, 10, 11), acquire("a", 12, 13, 2)],
    "token 1 was given to two": [acquire("a", 0, 5, 1), acquire("b", 2, 6, 1, schedule="t")],
    "token 3 was asked for after 4 was seen": [acquire("a", 0, 5, 4), acquire("b", 6, 9, 3, schedule="t")],
    "token 1 is granted after 2, or a second time": [acquire("a", 0, 20, 2), release(2, 21, 22), acquire("b", 1, 30, 1)],
    "nobody had asked for": [acquire("a", 0, 5, 1, "held", seen_holder="x")],
    f"occurrence {DAY} was granted again": [
        acquire("a", 0, 5, 1, occurrence=DAY), release(1, 10, 11, outcome="failed"), acquire("b", 12, 13, 2, occurrence=DAY),
    ],
    # Only `abandoned` gives an expired attempt back.
    f"{DAY} was granted again": [
        acquire("a", 0, 5, 1, occurrence=DAY), release(1, 1100, 1101, "over", "failed"), acquire("b", 1110, 1111, 2, occurrence=DAY),
    ],
    f"occurrence {DAY} is said to have run": [acquire("a", 0, 5, result="occurrence", occurrence=DAY)],
}  # fmt: skip


def test_histories_that_can_be():
    for name, history in GOOD.items():
        for order in (history, history[::-1]):
            try:
                check_history(order)
            except Contradiction as contradiction:
                check(False, f"{name}: {contradiction}")


def refusal(history):
    try:
        check_history(history)
    except Contradiction as contradiction:
        return contradiction
    return None


def test_histories_that_can_not_be():
    for reason, history in BAD.items():
        found = refusal(history)
        check(found is not None, f"taken for possible: {reason}")
        check(reason in found.reason, f"{found.reason!r} instead of {reason!r}")
        check(len(found.ops) <= 4, f"more than contradicts itself: {found}")
    return f"{len(BAD)} contradictions"


class Service:
    """What each request is answered is decided at one moment between its two times, and right, unless `mistake` says otherwise."""

    def __init__(self, seed, requests, mistake=None, schedules=4, clients=8):
        self.random, self.mistake = random.Random(seed), mistake
        self.held, self.token, self.lines, self.runs = {}, 0, [], {}
        turns = [(self.random.random(), client, 0, None) for client in range(clients)]  # by the moment of the decision
        heapq.heapify(turns)
        names = (f"h{n}" for n in itertools.count())
        while len(self.lines) < requests:
            at, client, sent, job = heapq.heappop(turns)
            job = job or {"schedule": f"s{self.random.randrange(schedules)}", "holder": next(names), "token": None}
            answered = at + self.random.expovariate(0.5)
            job = self.ask(sent, at, answered, job)
            sent = answered + 0.01
            heapq.heappush(turns, (sent + self.random.expovariate(0.5), client, sent, job))

    def ask(self, sent, at, answered, job):
        schedule, is_lost = job["schedule"], self.random.random() < 0.1
        holder, token, end = self.held.get(schedule, (None, None, 0))
        if at >= end - 10 * (self.mistake == "early"):
            holder = token = None
        times = {"sent": sent, "answered": answered, "schedule": schedule}
        if job["token"] is None:
            if holder is None and job["holder"] not in self.runs:
                self.token += 1
                token, holder = self.token, job["holder"]
                self.runs[holder] = token
                self.held[schedule] = holder, token, at + 60
            if is_lost:
                self.lines.append(acquire(job["holder"], result="unknown", ttl_ms=60, **times))
                return job
            if job["holder"] in self.runs and holder != job["holder"]:
                self.lines.append(acquire(job["holder"], token=self.runs[job["holder"]], result="over", ttl_ms=60, **times))
                return None
            is_mine = holder == job["holder"]
            self.lines.append(acquire(job["holder"], token=token, result="granted" if is_mine else "held", seen_holder=holder, ttl_ms=60, **times))
            return {**job, "token": token} if is_mine else None
        what = self.random.choice(("renew", "get", "release", "leave"))
        if what == "leave":
            return None
        if what == "get":
            self.lines.append(get(token=token, holder=holder, **times))
            return job
        is_mine = token == job["token"]
        result = "unknown" if is_lost else {"renew": "renewed", "release": "released"}[what] if is_mine else "over"
        times.update({"ttl_ms": 60} if what == "renew" else {})
        self.lines.append((renew if what == "renew" else release)(job["token"], result=result, **times))
        if is_mine and not (self.mistake == "lost" and self.random.random() < 0.3):
            self.held[schedule] = (holder, token, at + 60) if what == "renew" else (None, None, 0)
        return job if what == "renew" else None


def test_mistakes_are_found():
    for mistake in ("early", "lost"):
        found = [refusal(Service(seed, 1000, mistake).lines) for seed in range(10)]
        check(None not in found, f"{mistake}: {found}")
        check(max(len(one.ops) for one in found) < 12, f"{mistake}: {max(found, key=lambda one: len(one.ops))}")


def test_what_a_right_service_answers_is_never_refused():
    began = time.monotonic()
    for seed in range(20):
        lines = Service(seed, 500).lines
        found = refusal(lines)
        check(found is None, f"seed {seed}: {found}")
    lines = Service(4663, 10000).lines  # its first requests contradict each other unless they are decided in the order of time
    equal(refusal(lines), None, "10,000 requests")
    return f"20,000 requests in {time.monotonic() - began:.1f} s"
