"""Rolling jobs, dependencies, declines, stops and reruns over HTTP, through a follower. tests/unit/server/core has the rules themselves."""

import os
from typing import Any

import marks
from clients import Reader
from harness import ROOT, Answer, Node, check, equal, unique, wait_for
from ledger import DAY_S, daily, declare, firing, granted, name, put_timetable, release, seconds, timetable, verdict, withdraw
from test_backup import new_node, restore, save
from test_bounds import LIMIT
from test_contract import both, problem
from test_host_api import beat, done
from test_rolling_upgrade import grow_until_snapshot
from test_tokens import Guarded, TokenFile, bearer

CRON, PLANNED_S = daily()
TODAY = name(PLANNED_S)


def join(node: Node, job: str, *hosts: str, **constraints: object) -> None:
    for host in hosts:
        declare(node, f"{job}@{host}", cron=CRON, holder=host, constraints={"job": job, **constraints})


def ask(node: Node, job: str, host: str, occurrence: str = TODAY, **fields: object) -> Answer:
    return node.acquire(f"{job}@{host}", holder=host, occurrence=occurrence, **fields)


def blocked(answer: Answer, code: str, cause: str) -> Any:
    body = problem(answer, 409, code)
    equal(body.get("blocked_by"), cause, repr(answer))
    return body


@marks.quick
def test_a_rolling_job_says_what_blocks_a_host() -> None:
    node, job = both()[1], unique("compact")
    with Reader(node, f"schedule={job}") as reader:
        granted(node.acquire(f"{job}@no-member"))
        join(node, job, "db-1", "db-2", pause_ms=6e5, group=job)
        lock = granted(ask(node, job, "db-1"))
        full = blocked(ask(node, job, "db-2"), "group_full", "parallel")
        equal((full["group"], [one["holder"] for one in full["holders"]]), (job, ["db-1"]), "who has the slot")

        done(release(node, lock, outcome="failed"))
        answer = ask(node, job, "db-2", wait_ms=600000, constraints={"job": job, "pause_ms": 600000, "group": job})
        halt = blocked(answer, "frozen", "halt")
        equal((halt["scope"], halt["actor"], answer.headers["retry-after"]), (job, "db-1", "1"), "the halt")
        check(f"host db-1 of job {job}" in halt["detail"], halt["detail"])

        for resumed in (1, 0):
            equal(done(node.request("DELETE", f"/schedules/{job}/halt")), {"resumed": resumed}, "the response")
        check(0 < blocked(ask(node, job, "db-2"), "cooling_down", "pause")["remaining_ms"] <= 600000, "the rest of the pause")
        events = reader.wait_kind("timetable", "granted", "released", "failed", "refused", "halt", "halt")
    equal({event.data.get("job") for event in events if event.kind not in ("refused", "leader")}, {job}, "only members' events")
    halts = [[event.data[key] for key in ("holder", "group", "reason", "ended")] for event in events if event.kind == "halt"]
    equal(halts, [["db-1", job, "exit_code", ended] for ended in (False, True)], "halt events")


def test_a_timetable_shows_its_constraints_with_their_defaults() -> None:
    node, job = both()[1], unique("shown")
    defaults = {"job": job, "parallel": 1, "pause_ms": 0, "on_error": "stop", "group": None, "after": []}
    most = {"parallel": LIMIT["JOB_HOSTS"], "group": job, "after": [str(i) * 256 for i in range(LIMIT["PARENTS"])]}
    for given, implied in (({}, {}), ({"parallel": "all"}, {"on_error": "continue"}), ({"parallel": "all", "on_error": "stop"}, {}),
                           ({"on_error": None, "after": []}, {"on_error": "stop"}),
                           ({"parallel": "all", "stage": 0}, {}), ({"parallel": "all", "reboots": True}, {}),
                           ({"parallel": "all", "max_failures": "100%"}, {}), ({"parallel": "1%", "stage": "reported"}, {}),
                           ({"max_failures": LIMIT["JOB_HOSTS"], "stage": LIMIT["STAGE"]}, {}), (most, {})):  # fmt: skip
        join(node, job, "h", **given)
        equal(done(timetable(node, f"{job}@h"))["constraints"], {**defaults, **given, **implied}, repr(given))
    equal(done(withdraw(node, f"{job}@h", "h"))["constraints"], {**defaults, **most}, "in a withdrawal")

    plain = unique("plain")
    for fields in ({"constraints": {"group": plain}}, {}):
        equal(declare(node, plain, cron=CRON, holder="h", **fields)["constraints"], {"group": plain, "after": []}, repr(fields))
    check("constraints" not in declare(node, plain, cron=CRON, holder="h", constraints={}), "{} clears them")


def test_invalid_constraints_are_refused_and_change_nothing() -> None:
    node, job = both()[1], unique("invalid")
    member = f"{job}@h"
    wrong: dict[str, list[object]] = {
        "job": ["", "other", member, 1],
        "parallel": [0, -1, LIMIT["JOB_HOSTS"] + 1, 2**32 - 1, "1", "ALL", 1.5, True, "%", "0%", "101%", "05%", "2.5%", "25 %"],
        "max_failures": [-1, LIMIT["JOB_HOSTS"] + 1, "1", "all", "-1%", "00%", "101%", True],
        "stage": [-1, LIMIT["STAGE"] + 1, "1", "cat /etc/stage", 1.5],
        "reboots": [1, "true"],
        "pause_ms": [-1, LIMIT["TTL_MS"] + 1, "2m"],
        "on_error": ["halt", False],
        "group": ["", "a b"],
        "after": ["a", [1], ["a\nb"], ["a", "a"], [job], [member], [str(i) for i in range(LIMIT["PARENTS"] + 1)]],
    }
    cases = [(field, {"job": job, field: value}) for field, values in wrong.items() for value in values]
    cases += [("parallel", {"parallel": 1}), ("pause_ms", {"pause_ms": 0}), ("on_error", {"on_error": "continue"})]
    cases += [("max_failures", {"max_failures": 0}), ("stage", {"stage": 0}), ("reboots", {"reboots": True})]
    cases += [("max_failures", {"job": job, "on_error": "continue", "max_failures": 1})]
    for field, constraints in cases:
        for answer in (ask(node, job, "h", constraints=constraints),
                       put_timetable(node, member, cron=CRON, holder="h", constraints=constraints)):  # fmt: skip
            equal(problem(answer, 400, "invalid_field")["field"], f"constraints.{field}", repr(constraints))
    check("pause_ms" in problem(ask(node, job, "h", constraints={"pause": 1}), 400, "unknown_field")["detail"], "a suggestion")
    for field, answer in (
        ("constraints.job", node.acquire(member, holder="another", constraints={"job": job})),
        ("holder", put_timetable(node, member, cron=CRON, constraints={"job": job})),
        ("decline", ask(node, job, "h", decline="halted")),
        ("message", ask(node, job, "h", message="without a decline")),
        ("stage", ask(node, job, "h", stage=1, constraints={"job": job, "stage": 1})),
        ("stage", ask(node, job, "h", stage=LIMIT["STAGE"] + 1, constraints={"job": job, "stage": "reported"})),
        *(("reason", node.request("DELETE", f"/locks/{member}?token=1&outcome={outcome}&reason={reason}"))
          for outcome, reason in (("failed", "skipped"), ("failed", "stopped"), ("abandoned", "exit_code"),
                                  ("failed", "returned"), ("abandoned", "nobody_asked"), ("abandoned", "unverified"),
                                  ("failed", "stage"))),
    ):  # fmt: skip
        equal(problem(answer, 400, "invalid_field")["field"], field, repr(answer))
    for method, verb in (("POST", "stop"), ("DELETE", "halt")):
        problem(node.request(method, f"/schedules/{member}/{verb}"), 404, "not_found")


def test_constraints_that_contradict_the_state_are_explained() -> None:
    node, job = both()[1], unique("contradicted")
    join(node, job, "h", group=f"{job}.declared")
    refusal = problem(put_timetable(node, f"{job}@h", cron=CRON, holder="h", constraints={"group": job}), 400, "invalid_field")
    check("another job" in refusal["detail"], refusal["detail"])
    done(node.request("PUT", f"/groups/{job}", {"slots": 1}))
    done(node.request("PUT", f"/schedules/{job}", {"group": job}))
    refusal = problem(ask(node, job, "h"), 400, "invalid_field")
    check(refusal["field"] == "group" and "different groups" in refusal["detail"], repr(refusal))


def test_a_batch_keeps_constraints_when_repeated_and_with_an_invalid_timetable() -> None:
    node, job = both()[1], unique("batch")
    items = [{"schedule_id": f"{job}@{host}", "holder": host, "idempotency_key": "key", "ttl_ms": 600000,
              "occurrence": "one", "timetable": {"cron": "never"}, "constraints": {"job": job, "parallel": parallel}}
             for host, parallel in (("a", 1.0), ("b", 0), ("c", 1))]  # fmt: skip
    tokens = set()
    for _ in range(2):
        first, second, third = done(node.request("POST", "/acquisitions", {"locks": items}))["results"]
        equal((first["timetable"]["status"], second["field"], third["blocked_by"]), ("invalid", "constraints.parallel", "parallel"), "results")
        tokens.add(first["token"])
    equal(len(tokens), 1, "the number of grants")


def test_a_decline_is_recorded_and_reaches_the_dependent_job() -> None:
    node, parent, child = both()[1], unique("backup"), unique("vacuum")
    declare(node, parent, cron=CRON)
    declare(node, child, cron=CRON, constraints={"after": [parent]})
    waiting = blocked(node.acquire(child, occurrence=TODAY), "frozen", "dependency")
    check(waiting["scope"] == parent and parent in waiting["detail"], repr(waiting))

    blocked(node.acquire(parent, occurrence=TODAY, decline="skipped", message="a holiday"), "frozen", "declined")
    record = firing(node, parent, TODAY) or {}
    equal((record["pending_reason"], record["message"]), ("skipped", "a holiday"), "the record")
    blocked(node.acquire(child, occurrence=TODAY), "frozen", "parent_skipped")

    done(release(node, granted(node.acquire(parent, occurrence=TODAY)), outcome="abandoned", reason="returned"))
    equal((firing(node, parent, TODAY) or {})["pending_reason"], "skipped", "after a returned grant")

    lock = granted(node.acquire(parent, occurrence=TODAY))
    problem(node.acquire(parent, holder="other", occurrence=TODAY, decline="hosts_busy", wait_ms=600000), 409, "lock_held")
    done(release(node, lock, outcome="abandoned", reason="declined"))
    equal((firing(node, parent, TODAY) or {})["pending_reason"], "declined", "after the release")


def test_a_forced_rerun_opens_on_every_host_and_can_be_stopped() -> None:
    node, job, yesterday_s = both()[1], unique("rerun"), PLANNED_S - DAY_S
    path, rerun = f"/schedules/{job}/trigger", {"force": True, "rerun_of": name(yesterday_s)}
    first, second = unique("host"), unique("host")
    join(node, job, first, second)
    for instant in ("tuesday", "1970-01-01T00:00:00Z", "2026-01-01T00:00:00.5Z", name(PLANNED_S + DAY_S)):
        equal(problem(node.request("POST", path, {"rerun_of": instant}), 400, "invalid_field")["field"], "rerun_of", instant)
    with Reader(node, f"schedule={job}&types=triggered,revoked,missed") as reader:
        trigger = done(node.request("POST", path, rerun))
        equal(trigger["hosts"], 2, "hosts")
        problem(node.request("POST", path, rerun), 409, "firing_open")
        listed = wait_for(lambda: done(beat(node, first, jobs=[f"{job}@{first}"]))["triggers"], "the heartbeat lists it")
        done(beat(node, first, jobs=[f"{job}@{first}"], stopping=True))

        occurrence = trigger["occurrence"]
        blocked(ask(node, job, first, occurrence), "frozen", "rerun")
        lock = granted(ask(node, job, first, occurrence, reruns=True))
        equal([seconds(lock[key]) for key in ("planned_at", "rerun_of")], [yesterday_s] * 2, "the grant")

        stop = done(node.request("POST", f"/schedules/{job}/stop"))
        equal(([(run["token"], run["actor"]) for run in stop["runs"]], stop["stopped"]), ([(lock["token"], "anonymous")], 2), "the stop")
        events = reader.wait_kind("triggered", "triggered", "revoked", "missed")
    recent = next(one for one in done(node.request("GET", f"/status/{job}@{first}"))["recent"] if one["occurrence"] == occurrence)
    for record in (trigger, recent, *listed, *(event.data for event in events if event.kind != "revoked")):
        equal((record["forced"], seconds(record["rerun_of"])), (True, yesterday_s), repr(record))
    done(release(node, lock, outcome="failed"))
    equal([verdict(node, f"{job}@{host}", occurrence) for host in (first, second)], [("failed", "stopped"), ("missed", "cancelled")], "ledger")
    problem(ask(node, job, second, occurrence, reruns=True), 409, "attempts_exhausted")


def test_a_token_neither_names_nor_sees_the_jobs_of_another_team() -> None:
    tokens = TokenFile()
    web, narrow = bearer(tokens.add("web", "lock", "web.*,shared.*", "w1")), bearer(tokens.add("narrow", "lock", "web.job@*"))
    own = {"job": "web.job", "group": "shared.ring"}
    with Guarded(tokens) as cluster:
        node = cluster.start().followers()[0]
        for token, host, more in ((narrow, "w1", {"group": None}), (web, "w2", {}), (web, "w1", {"group": "db.ring"}),
                                  (web, "w1", {"after": ["web.a", "db.a"]})):  # fmt: skip
            member, body = f"web.job@{host}", {"holder": host, "constraints": {**own, **more}}
            problem(node.request("POST", f"/locks/{member}", body, token), 403, "forbidden")
            problem(node.request("PUT", f"/schedules/{member}/timetable", {**body, "cron": CRON}, token), 403, "forbidden")
            batch = {"locks": [{**body, "schedule_id": member, "idempotency_key": "key"}]}
            equal(done(node.request("POST", "/acquisitions", batch, token))["results"][0]["status"], 403, "in a batch")

        join(node, "db.hidden", "hidden-host", group="shared.ring")
        acquire = {"holder": "w1", "ttl_ms": 60000, "occurrence": TODAY, "timetable": {"cron": CRON}, "constraints": own}
        with Reader(node, "prefix=web.") as reader:
            lock = granted(ask(node, "db.hidden", "hidden-host"))
            seen = [problem(node.request("POST", "/locks/web.job@w1", acquire, web), 409, "group_full")]
            done(release(node, lock, outcome="failed"))
            seen.append(blocked(node.request("POST", "/locks/web.job@w1", acquire, web), "frozen", "halt"))
            equal(blocked(ask(node, "web.job", "w1"), "frozen", "halt")["actor"], "hidden-host", "for an admin")
            seen += [event.data for event in reader.wait_kind("refused", "refused", "refused")]
        seen += [done(node.request("GET", path, None, web)) for path in ("/schedules/web.job@w1/firings", "/timetables", "/status")]
        check("hidden" not in repr(seen), repr(seen))


def test_a_halt_survives_a_restart_a_snapshot_and_a_restore() -> None:
    node, restored, path = new_node("saved"), new_node("restored"), os.path.join(ROOT, unique("backup"))
    node.start().wait_ready()
    join(node, "compact", "a", "b", "c")
    done(release(node, granted(ask(node, "compact", "a")), outcome="failed"))
    wait_for(lambda: 'msg="job halted" schedule=compact@a' in node.log, "the leader logs the halt")
    for has_snapshot in (False, True):
        if has_snapshot:
            grow_until_snapshot(node)
        node.kill()
        node.start().wait_ready()
        equal(blocked(ask(node, "compact", "b"), "frozen", "halt")["actor"], "a", "after a restart")
    save(node, path)
    equal(node.stop(), 0, "stop")

    restore(path, restored)
    restored.start().wait_ready()
    done(restored.request("DELETE", "/freezes/*"))
    problem(ask(restored, "compact", "b"), 409, "attempts_exhausted")  # The old cluster may have run this turn.
    trigger = granted(restored.request("POST", "/schedules/compact/trigger"))["occurrence"]
    equal(blocked(ask(restored, "compact", "b", occurrence=trigger), "frozen", "halt")["actor"], "a", "after a restore")
    done(restored.request("DELETE", "/schedules/compact@a/halt"))
    granted(ask(restored, "compact", "b", occurrence=trigger))
    blocked(ask(restored, "compact", "c", occurrence=trigger), "group_full", "parallel")
    equal(restored.stop(), 0, "stop")
