"""Requests made by chance out of openapi/baton.yaml (generate.py), at three real nodes. What the file allows isn't
refused as malformed, what it doesn't allow is refused with a problem that it describes, and every answer is as it says: the
harness holds each exchange against the file (openapi.py).

BATON_SEED=N gives the same requests again; tests/full.sh takes fresh ones."""

import http.client
import os
import random
import re
import secrets

import marks
import openapi
from generate import allowed, probes, spoil
from harness import Cluster, Failure, check, unique
from test_bounds import LIMIT

SEED = os.environ.get("BATON_SEED", "1")
ROUNDS = int(os.environ.get("BATON_ROUNDS", "4"))
# Values that requests share, so that they meet one another: locks that are held, occurrences that have run, keys that repeat.
SHARED = {
    "schedule_id": ("a", "b", "nightly-backup", "c.d:e@f~g-h_i"),
    "holder": ("host-a", "host-b"),
    "host": ("host-b", "host-c"),
    "occurrence": ("2026-03-01T02:00:00Z", "2026-03-01T03:00:00+01:00", "first", "@firing"),
    "name": ("db", "disk"),
    "group": ("db", "disk", None),
    "Idempotency-Key": ("one", "two"),
}
DAY_MS = 86400000
WEEK_MS = 604800000
# Most values at random are too short or too long for one another, and no schedule could be locked any more.
USUAL = {
    "acquireLock": {"ttl_ms": 600000, "estimated_duration_ms": 0},
    "putSchedule": {"estimated_duration_ms": 0, "safety_margin_ms": 30000, "max_ttl_ms": WEEK_MS},
}
OFTEN = {"acquireLock": 5, "releaseLock": 2}
RARELY = {"addMember", "removeMember", "transferLeadership", "getBackup"}


class Players:
    """What makes requests of one another's answers, and keeps the rules that only the file's prose has."""

    def __init__(self, cluster, seed):
        self.nodes, self.chance = cluster.nodes, random.Random(seed)
        self.tokens = {}  # the last of each schedule
        self.notifiers = set()  # schedules that have been registered as one
        self.sent, self.statuses = 0, set()

    def allowed(self, operation):
        request = allowed(self.chance, operation)
        for fields in (request.names, request.headers, request.body if isinstance(request.body, dict) else {}):
            for name in sorted(fields.keys() & SHARED.keys()):
                if self.chance.random() < 0.8:
                    fields[name] = self.chance.choice(SHARED[name])
        token = self.tokens.get(request.names.get("schedule_id"))
        if token is not None and self.chance.random() < 0.7:
            request.query = [(name, str(token) if name == "token" else text) for name, text in request.query]
            if operation.body is not None and "token" in request.body:
                request.body["token"] = token
        if operation.name in USUAL and self.chance.random() < 0.8:
            request.body.update(USUAL[operation.name])
        return self.mended(request, operation)

    def mended(self, request, operation):
        mend = getattr(self, f"mend_{operation.name}", None)
        if mend is not None:
            mend(request)
        return request

    def mend_acquireLock(self, request):  # noqa: N802: named like the operation
        if not request.body.get("estimated_duration_ms") or request.names["schedule_id"] in self.notifiers:
            if request.body.get("ttl_ms") is None:
                request.body["ttl_ms"] = 600000
        if " " in (request.body.get("occurrence") or ""):  # the pattern doesn't know the calendar
            request.body["occurrence"] = "2026-03-01 03:00:00 +0100"
        if request.body.get("occurrence"):  # nor the placeholders, which a stored occurrence may have
            request.body["occurrence"] = re.sub("[$`{%]", "_", request.body["occurrence"])
        if isinstance(request.body.get("timetable"), dict) and self.chance.random() < 0.5:
            self.mend_timetable(request.body["timetable"])
        if request.body.get("wait_ms"):  # it must not have to wait
            request.names["schedule_id"] = unique("alone")
        if request.body.get("message") and not request.body.get("decline"):
            request.body["decline"] = "declined"
        for fields in (request.body, request.body.get("constraints") or {}):  # a stage needs a firing; putTimetable keeps it
            if fields.get("stage") == "reported" or 0 <= (fields.get("stage") or 0) <= LIMIT["STAGE"]:
                fields.pop("stage", None)
        self.mend_constraints(request)
        if request.body.get("release") is False:  # it excludes constraints, provisional grants and retries, also stored ones
            if any(request.body.get(name) is not None for name in ("constraints", "provisional", "timetable")):
                request.body["release"] = True
            else:
                request.names["schedule_id"] = unique("unreleased")

    def mend_renewLock(self, request):  # noqa: N802
        if request.body.get("phase") == "rebooting":  # only for a member of a rolling job
            request.body["phase"] = "verifying"
        request.body.update(sequence=None, reboot_ttl_ms=None, inhibitor=None)  # these go only with that phase

    def mend_acquireLocks(self, request):  # noqa: N802
        items = request.body["locks"]
        for item in items:
            if item.get("constraints") and len(item["schedule_id"]) < 3:  # later requests could draw the same id
                item["schedule_id"] = unique("constrained")
        while len(request.bytes) > LIMIT["BATCH_BODY_BYTES"]:
            del items[-100:]

    def mend_constraints(self, request):
        """Each request gets its own schedule, job and group, because stored constraints bind later requests."""
        constraints = request.body.get("constraints")
        if not constraints or any(len(text or "") > 256 for text in (
            request.names["schedule_id"], request.body.get("holder"), constraints.get("job"), constraints.get("group"),
        )):  # fmt: skip
            return
        name = request.names["schedule_id"] = unique("constrained")
        if constraints.get("group"):
            constraints["group"] = name.ljust(len(constraints["group"]), "g")
        if constraints.get("after"):
            constraints["after"] = list(dict.fromkeys(constraints["after"]))
        if constraints.get("max_failures") and constraints.get("on_error") == "continue":
            constraints["on_error"] = "stop"
        if any(value is not None for field, value in constraints.items() if field not in ("group", "after")):
            constraints["job"], request.body["holder"], request.names["schedule_id"] = name, "host-a", f"{name}@host-a"

    def mend_triggerFiring(self, request):  # noqa: N802
        if 0 < len(request.body.get("rerun_of") or "") <= 128:
            request.body.update(rerun_of="2026-03-01T02:00:00Z", remaining=None)

    def mend_putFreeze(self, request):  # noqa: N802
        if 0 < len(request.body.get("starts_at") or "") <= 128:
            request.body["starts_at"] = "2099-12-24T00:00:00Z"

    def mend_deleteFreeze(self, request):  # noqa: N802
        request.query = [(name, "2099-12-24T00:00:00Z" if name == "starts_at" and 0 < len(text) <= 128 else text)
                         for name, text in request.query]  # fmt: skip

    def mend_putSchedule(self, request):  # noqa: N802
        body = {name: value for name, value in request.body.items() if value is not None}
        estimate, margin = body.get("estimated_duration_ms", 0), body.get("safety_margin_ms", 30000)
        longest = body.get("max_ttl_ms", WEEK_MS)
        if estimate + margin > longest and max(estimate, margin, longest) <= WEEK_MS:
            request.body.update(safety_margin_ms=0, estimated_duration_ms=estimate if estimate <= longest else 0)

    def mend_timetable(self, fields):
        """The file doesn't know the grammar of cron, nor the time zones. Values beyond its bounds stay."""
        cron, every_ms, zone = (fields.get(name) for name in ("cron", "every_ms", "timezone"))
        if every_ms is not None and 1000 <= every_ms <= 3660 * DAY_MS:
            fields["every_ms"] = min(every_ms // 1000 * 1000, 366 * DAY_MS)
        if cron is None or len(cron) <= 512:
            fields["cron"] = self.chance.choice(("0 3 * * *", "@hourly", "*/5 * * * * *")) if every_ms is None else None
        if zone is not None and len(zone) <= 128:
            fields["timezone"] = self.chance.choice(("UTC", "America/Sao_Paulo"))

    def mend_putTimetable(self, request):  # noqa: N802
        self.mend_timetable(request.body)
        self.mend_constraints(request)

    def mend_releaseLock(self, request):  # noqa: N802
        if "outcome" not in dict(request.query):  # needed where there is an occurrence
            request.query.append(("outcome", "succeeded"))
        if "reason" in dict(request.query):
            outcome = "abandoned" if dict(request.query)["reason"] in ("declined", "skipped", "hosts_busy", "returned") else "failed"
            request.query = [(name, outcome if name == "outcome" else text) for name, text in request.query]

    def mend_renewLocks(self, request):  # noqa: N802
        request.body["locks"] = list({(lock["schedule_id"], lock["token"]): lock for lock in request.body["locks"]}.values())

    def mend_deleteTimetable(self, request):  # noqa: N802
        if "agent" in dict(request.query) and "holder" not in dict(request.query):
            request.query.append(("holder", "host-a"))

    def mend_listFreezes(self, request):  # noqa: N802
        """`after` is a previous page's `next`: a scope, and for planned pauses also a start."""
        start = "!1" if dict(request.query).get("planned") == "true" else ""
        request.query = [(name, text.split("!")[0][:256] + start if name == "after" and 0 < len(text) <= 273 else text)
                         for name, text in request.query]  # fmt: skip

    def mend_listHosts(self, request):  # noqa: N802
        request.query = [(name, "2026-03-01T02:00:00Z" if name == "changed_since" and len(text) <= 64 else text)
                         for name, text in request.query]  # fmt: skip

    def mend_listJobs(self, request):  # noqa: N802
        self.mend_listHosts(request)

    def mend_sendHeartbeat(self, request):  # noqa: N802
        body = request.body
        body["definitions"] = None  # it depends on the jobs
        if body.get("revision") is not None:
            body.update(rejected=None, instance=None, displaced=None, clock_error_ms=None, boot_id=None, warnings=None)
        if body.get("revision") is not None and not any(body.get(name) for name in ("cannot_start", "version", "forget_after_ms")):
            body.update(jobs=None, cannot_start=None, version=None)
            return
        body["revision"] = None
        body["jobs"] = (body.get("jobs") or [])[:1000] + [item["id"] for item in (body.get("cannot_start") or []) + (body.get("warnings") or [])]

    def mend_putNotifier(self, request):  # noqa: N802
        if request.body.get("token") is None and request.body.get("state") is not None:
            request.body["token"] = 1
        if request.body.get("token") is not None and request.body.get("state") is None:
            request.body["state"] = ""

    def mend_addMember(self, request):  # noqa: N802
        request.body.update(name="extra", http="127.0.0.1:1", raft="127.0.0.1:2")  # nobody is asked for an address

    def mend_removeMember(self, request):  # noqa: N802
        request.names["member"] = self.chance.choice(("extra", "nobody"))

    def send(self, request, operation):
        node = self.chance.choice(self.nodes)
        self.sent += 1
        try:
            answer = node.request(request.method, request.target, request.bytes, request.headers)
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{request.method} {request.target[:900]} {(request.bytes or b'')[:300]!r} wasn't answered: {error!r}") from None
        self.statuses.add((operation.name, answer.status, answer.code))
        if answer.status == 201 and "schedule_id" in answer.json:
            self.tokens[answer.json["schedule_id"]] = answer.json["token"]
        if operation.name == "putNotifier" and answer.status == 200:
            self.notifiers.add(request.names["schedule_id"])
        return answer

    def judge(self, request, operation):
        """What the file allows isn't refused as malformed; that the rest is refused is looked at by the harness."""
        answer = self.send(request, operation)
        if openapi.objection(operation, request.target, request.headers, request.bytes) is None:
            sent = f"{request.method} {request.target[:900]} {(request.bytes or b'')[:300]!r}"
            check(answer.status not in (400, 413), f"the file allows {sent}: {answer!r}")

    def omit_required(self, operation):
        """Each required field several times, because the server may refuse a request for another reason."""
        for name in (operation.body or {}).get("required", []) * 8:
            request = self.allowed(operation)
            del request.body[name]
            if request.names.get("schedule_id") in SHARED["schedule_id"]:
                request.names["schedule_id"] = unique("alone")
            self.send(request, operation)

    def probe(self, operation):
        self.omit_required(operation)
        for request in probes(operation, self.allowed):
            self.judge(self.mended(request, operation), operation)

    def play(self, operation):
        """One request that the file allows, and some with something wrong."""
        self.judge(self.allowed(operation), operation)
        for _ in range(2):
            request = self.allowed(operation)
            spoil(self.chance, request, operation)
            may_wait = isinstance(request.body, dict) and request.body.get("wait_ms")
            if may_wait and request.names.get("schedule_id") in SHARED["schedule_id"]:  # the server may accept it
                request.names["schedule_id"] = unique("alone")
            self.send(request, operation)

    def thaw(self):
        for freeze in self.nodes[0].request("GET", "/freezes").json.get("freezes", []):
            self.nodes[0].request("DELETE", f"/freezes/{freeze['scope']}")
        self.nodes[0].request("DELETE", "/hosts/host-b/drain")


def run(cluster, seed, rounds, operations):
    players = Players(cluster, seed)
    try:
        for operation in operations:
            players.probe(operation)
        for number in range(rounds):
            for operation in players.chance.sample(operations, len(operations)):
                if operation.name not in RARELY or number % 8 == 0:
                    for _ in range(OFTEN.get(operation.name, 1)):
                        players.play(operation)
            players.thaw()
    except Failure as failure:
        raise Failure(f"BATON_SEED={seed}, request {players.sent}: {failure}") from None
    return players


@marks.takes(15)
def test_requests_made_by_chance():
    seed = secrets.randbits(32) if SEED == "fresh" else int(SEED)
    with Cluster(flags=["--fleetlock"]) as cluster:
        players = run(cluster.start(), seed, ROUNDS, openapi.CONTRACT.operations)
        codes = {code for _, _, code in players.statuses if code is not None}
        return f"seed {seed}: {players.sent} requests, {len(players.statuses)} kinds of answers, {len(codes)} codes"


# Differences between file and server, one at a time: (which operation shows it, what stands there, what instead).
PLANTED = (
    ("acquireLock", "maximum: 3600000\n", "maximum: 7200000\n"),  # refused, though allowed
    ("acquireLock", "maximum: 3600000\n", "maximum: 1800000\n"),  # taken, though not allowed
    ("acquireLock", "    AcquireRequest:\n", "    AcquireRequest:\n      required: [occurrence]\n"),
    ("acquireLock", "        wait_ms:\n", "        waits_ms:\n"),
    ("listLocks", "maximum: 1000\n        default: 1000", "maximum: 1001\n        default: 1000"),
    ("putGroup", "required: [name, slots, held, schedules]", "required: [name, slots, held, schedules, free]"),
    ("getLock", "        waiting:\n", "        waiters:\n"),
    ("deleteGroup", '"404": {$ref: "#/components/responses/NoGroup"}', '"410": {$ref: "#/components/responses/NoGroup"}'),
    ("putFreeze", "[actor, reason, ttl_ms]", "[actor, ttl_ms]"),
)


@marks.unsanitized
@marks.takes(10)
def test_planted_differences_are_found():
    right, kept = openapi.CONTRACT, []
    with Cluster() as cluster:
        cluster.start()
        try:
            for name, text, instead in PLANTED:
                check(text in right.text, f"{text!r} stands in the file")
                openapi.CONTRACT = type(right)(right.text.replace(text, instead))
                kept.append(openapi.CONTRACT)  # its validators are known by its schemas' addresses
                operations = [operation for operation in openapi.CONTRACT.operations if operation.name == name]
                try:
                    players = run(cluster, 1, 200, operations)
                except Failure as failure:
                    check("the file" in str(failure) or "openapi/baton.yaml" in str(failure), f"it is what was noticed: {failure}")
                    openapi.MISMATCHES.clear()
                else:
                    raise Failure(f"{instead!r} instead of {text!r} wasn't noticed by {players.sent} requests of {name}")
        finally:
            openapi.CONTRACT = right
