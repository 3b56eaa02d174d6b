"""Stages, phases, reboots and tolerated failures over HTTP, through a follower. tests/unit/server/core has the rules themselves."""

from typing import Any

from clients import Reader
from harness import Answer, Node, check, equal, unique
from ledger import firing, granted, release, verdict
from test_constraints_api import TODAY, ask, blocked, join
from test_contract import both, problem
from test_fleetlock import LOCK, error
from test_fleetlock import ask as ask_fleetlock
from test_host_api import beat, declare, done
from test_tokens import Guarded, TokenFile, bearer


def enter(node: Node, lock: dict[str, Any], phase: str) -> Answer:
    return node.renew(lock["schedule_id"], lock["token"], phase=phase)


def open_round(node: Node, job: str) -> Any:
    """Returns its occurrence. Unlike a firing that was planned before the hosts joined, it has a record on each of them."""
    return done(node.request("POST", f"/schedules/{job}/trigger"))["occurrence"]


def test_a_later_stage_waits_for_the_reports_and_for_the_earlier_one() -> None:
    node, job = both()[1], unique("staged")
    reported = {"job": job, "parallel": "all", "stage": "reported"}
    join(node, job, "canary", parallel="all", stage=1)
    join(node, job, "other", parallel="all", stage="reported")
    occurrence = open_round(node, job)
    with Reader(node, f"prefix={job}&types=refused") as reader:
        blocked(ask(node, job, "other", occurrence), "frozen", "stage_report")
        blocked(ask(node, job, "canary", occurrence), "group_full", "stage")
        equal([event.data["blocked_by"] for event in reader.wait_kind("refused", "refused")], ["stage_report", "stage"], "events")

    item = {"schedule_id": f"{job}@other", "idempotency_key": "key", "holder": "other", "ttl_ms": 600000, "occurrence": occurrence}
    items = [{**item, "stage": 2, "constraints": reported}, {**item, "stage": 2}]
    waiting, invalid = done(node.request("POST", "/acquisitions", {"locks": items}))["results"]
    equal((waiting["blocked_by"], waiting["group"], invalid["field"]), ("stage", job, "stage"), "a batch")
    equal((firing(node, f"{job}@other", occurrence) or {})["pending_reason"], "stage", "the ledger")

    done(release(node, granted(ask(node, job, "canary", occurrence)), outcome="succeeded"))
    granted(ask(node, job, "other", occurrence, stage=2, constraints=reported))


def test_a_stage_needs_a_firing() -> None:
    node, job = both()[1], unique("unplanned")
    constraints = {"job": job, "stage": 1}
    without_timetable = ask(node, job, "h", constraints=constraints)
    join(node, job, "h", stage=1)
    for answer in (without_timetable, ask(node, job, "h", "no-firing", constraints=constraints)):
        refusal = problem(answer, 400, "invalid_field")
        check(refusal["field"] == "stage" and "timetable" in refusal["detail"], repr(refusal))


def test_a_slot_is_kept_for_the_host_with_the_oldest_last_start() -> None:
    node, job, recent, idle = both()[1], unique("ordered"), unique("host"), unique("host")
    join(node, job, recent, idle, on_error="continue")
    done(release(node, granted(ask(node, job, recent)), outcome="succeeded"))
    for host in (recent, idle):
        done(beat(node, host, jobs=[f"{job}@{host}"]))
    occurrence = open_round(node, job)
    blocked(ask(node, job, recent, occurrence), "group_full", "order")
    granted(ask(node, job, idle, occurrence))
    for host in (recent, idle):
        done(beat(node, host, jobs=[f"{job}@{host}"], stopping=True))


def test_a_lock_shows_its_phase() -> None:
    node, schedule = both()[1], unique("verified")
    lock = granted(node.acquire(schedule, key="key"))
    for phase in ("running", "rebooting"):
        equal(problem(enter(node, lock, phase), 400, "invalid_field")["field"], "phase", phase)
    with Reader(node, f"schedule={schedule}&types=renewed") as reader:
        first = done(enter(node, lock, "verifying"))
        event = reader.wait_kind("renewed")[0].data
    shown = [
        event,
        done(enter(node, lock, "verifying")),
        done(node.renew(schedule, lock["token"])),
        done(node.request("POST", "/renew", {"locks": [{"schedule_id": schedule, "token": lock["token"]}]}))["results"][0],
        granted(node.acquire(schedule, key="key")),
        done(node.status(schedule))["holders"][0],
        problem(node.acquire(schedule, holder="other"), 409, "lock_held")["holders"][0],
    ]
    equal({(one["phase"], one["phase_since"]) for one in shown}, {("verifying", first["phase_since"])}, "phases")


def test_one_host_reboots_at_a_time_and_gets_no_new_lock() -> None:
    tokens = TokenFile()
    bound, foreign = bearer(tokens.add("b", "lock", "*", "b")), bearer(tokens.add("web", "lock", "web.*"))
    narrow = bearer(tokens.add("patcher", "lock", "patch*"))
    with Guarded(tokens, flags=["--fleetlock"]) as cluster:
        node = cluster.start().followers()[0]
        done(node.request("PUT", "/schedules/reboot.default", {"slots": 1}))
        for job in ("patch", "firmware", "compact"):
            join(node, job, "a", "b", reboots=job != "compact")
        patch, firmware, other = granted(ask(node, "patch", "a")), granted(ask(node, "firmware", "b")), granted(node.acquire("dump", "a"))
        for token in (bound, foreign):
            answer = node.request("POST", "/locks/patch@a/renew", {"token": patch["token"], "phase": "rebooting"}, token)
            problem(answer, 403, "forbidden")
        problem(node.request("DELETE", "/schedules/patch/halt?holder=b", None, bound), 403, "forbidden")

        renew, ordered = "/locks/patch@a/renew", {"token": patch["token"], "phase": "rebooting", "sequence": 1, "reboot_ttl_ms": 1}
        plain = {"sequence": None, "reboot_ttl_ms": None}
        for wrong in ({"phase": "verifying"}, plain | {"inhibitor": "x"}, {"sequence": None}, {"reboot_ttl_ms": None}):
            equal(problem(node.request("POST", renew, ordered | wrong), 400, "invalid_field")["field"], "sequence", str(wrong))
        for token, name in ((narrow, None), (None, "dump")):
            equal(done(node.request("POST", renew, ordered | plain, token))["waits_for"]["name"], name, "the awaited job")
        equal(done(enter(node, patch, "rebooting"))["awaits_locks"], True, "while the host has another lock")
        done(release(node, other))
        check("awaits_locks" not in done(enter(node, patch, "rebooting")), "it may reboot now")

        equal(blocked(enter(node, firmware, "rebooting"), "group_full", "reboot")["group"], "firmware", "a second reboot")
        blocked(ask(node, "compact", "b"), "group_full", "reboot")
        blocked(node.acquire("dump", "a"), "frozen", "reboot")
        check("rebooting" in error(ask_fleetlock(node, LOCK, "default", "a"), 409, "frozen"), "FleetLock gives the cause")

        with Reader(node, "schedule=patch&types=failed,halt") as reader:
            done(release(node, patch, outcome="failed", reason="unverified"))
            equal([event.data["reason"] for event in reader.wait_kind("failed", "halt")], ["unverified"] * 2, "events")
        equal(verdict(node, "patch@a", TODAY), ("failed", "unverified"), "the ledger")
        equal(done(enter(node, firmware, "rebooting"))["phase"], "rebooting", "once the first reboot is over")


def test_an_unbound_token_reboots_no_host_whose_agents_have_only_other_jobs() -> None:
    tokens = TokenFile()
    web, bound = bearer(tokens.add("web", "lock", "web.*")), bearer(tokens.add("own", "lock", "web.*", "own"))
    cases = (("db", ["db.dump"], web, 403), ("both", ["db.dump", "web.sync"], web, 200), ("bare", None, web, 200),
             ("own", ["db.dump"], bound, 200), ("other", ["db.dump"], bound, 403))
    with Guarded(tokens) as cluster:
        node = cluster.start().followers()[0]
        for host, jobs, token, status in cases:
            if jobs is not None:
                done(beat(node, host, jobs=jobs))
            job = f"web.patch-{host}"
            join(node, job, host)
            lock = granted(ask(node, job, host))
            done(node.status(f"{job}@{host}"))  # so that this node has applied the heartbeat
            answer = node.request("POST", f"/locks/{job}@{host}/renew", {"token": lock["token"], "phase": "rebooting"}, token)
            equal(answer.status, status, host)


def test_a_trigger_with_a_seen_token_opens_once_through_any_node() -> None:
    for node in both():
        job = unique("seen")
        join(node, job, "a", "b")
        occurrence = open_round(node, job)
        seen = {"seen_token": int(occurrence.removeprefix("trigger-"))}
        first = node.request("POST", f"/schedules/{job}/trigger", seen)
        equal((first.status, first.json["shares_run_with"]), (201, occurrence), "the first trigger")
        second = node.request("POST", f"/schedules/{job}/trigger", seen)
        equal((second.status, second.json["not_needed"], second.json["hosts"]), (200, "waiting", 2), "the second trigger")


def test_a_shared_run_is_named_wherever_its_trigger_is_shown() -> None:
    node, job = both()[0], unique("shared")
    declare(node, job)
    waiting = open_round(node, job)
    with Reader(node, f"prefix={job}&types=triggered,failed") as reader:
        seen = {"seen_token": int(waiting.removeprefix("trigger-"))}
        shown = [done(node.request("POST", f"/schedules/{job}/trigger", seen))]
        occurrence = shown[0]["occurrence"]
        shown += done(beat(node, unique("host"), jobs=[job]))["triggers"]
        lock = granted(node.acquire(job, occurrence=occurrence))
        done(release(node, lock, exit_code=3))
        shown += [event.data for event in reader.wait_kind("triggered", "failed")]
    shown += done(node.request("GET", f"/status/{job}"))["recent"]
    equal([one["shares_run_with"] for one in shown if one["occurrence"] == occurrence], [waiting] * 5, "the shared run")


def test_a_round_goes_on_without_a_host_and_is_completed_by_a_trigger() -> None:
    node, job = both()[1], unique("tolerant")
    join(node, job, "a", "b", "c", "d", parallel="50%", max_failures=1)
    occurrence = open_round(node, job)
    trigger, remaining = f"/schedules/{job}/trigger", {"remaining": True}
    problem(node.request("POST", trigger, remaining), 409, "none_remaining")
    equal(problem(node.request("POST", trigger, {"remaining": True, "rerun_of": TODAY}), 400, "invalid_field")["field"], "remaining", "both")

    first, second = granted(ask(node, job, "a", occurrence)), granted(ask(node, job, "b", occurrence))
    blocked(ask(node, job, "c", occurrence), "group_full", "parallel")
    done(release(node, first, outcome="failed"))
    third = granted(ask(node, job, "c", occurrence))
    done(release(node, second, outcome="failed"))
    blocked(ask(node, job, "d", occurrence), "frozen", "halt")

    equal(problem(node.request("DELETE", f"/schedules/{job}/halt?holder="), 400, "invalid_field")["field"], "holder", "an empty holder")
    for host, resumed in (("d", 0), ("b", 1), ("c", 1)):
        equal(done(node.request("DELETE", f"/schedules/{job}/halt?holder={host}")), {"resumed": resumed}, host)
    done(release(node, third, outcome="failed"))
    done(release(node, granted(ask(node, job, "d", occurrence)), outcome="succeeded"))
    equal(done(node.request("POST", trigger, remaining))["hosts"], 3, "the hosts that remain")


def test_a_purge_counts_the_hosts_of_a_rolling_job() -> None:
    node, job = both()[1], unique("purged")
    join(node, job, "a", "b")
    equal(done(node.request("DELETE", f"/schedules/{job}?purge=true"))["hosts"], 2, "hosts")
