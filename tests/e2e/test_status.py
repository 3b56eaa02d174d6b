"""GET /status over HTTP. The rules and their timing are tested in tests/unit/server/core/test_core_status*.c."""

import datetime
from typing import Any

import marks
from harness import Cluster, Node, check, equal, unique, wait_for
from test_bounds import LIMIT
from test_contract import both, problem
from test_host_api import beat, declare, done
from test_metrics import Scrape
from test_tls import Authority
from test_tokens import Guarded, TokenFile, bearer

NONE = dict.fromkeys(("paused", "no_host", "stuck", "failing", "new", "ok"), 0)


def run(node: Node, job: str, report: str, **fields: object) -> None:
    token = done(node.acquire(job, holder="h1", **fields))["token"]
    done(node.request("DELETE", f"/locks/{job}?token={token}&{report}"))


def ids_of(page: Any) -> list[str]:
    return [job["id"] for job in page["jobs"]]


@marks.quick
def test_status_names_each_job_with_its_cause() -> None:
    node, other = both()
    prefix, host = unique("status") + ".", unique("host")
    backup, lock, paused, report = (prefix + name for name in ("backup", "lock", "paused", "report"))
    done(beat(node, host, jobs=[backup]))
    declare(node, backup, cron="@monthly", holder=host, description="Nightly", source="jobs.yaml:3", estimated_duration_ms=5000)
    declare(node, backup, holder="h2", replace=False)
    occurrence = done(node.request("POST", f"/schedules/{backup}/trigger"))["occurrence"]
    run(node, backup, "outcome=failed&exit_code=3&message=disk%20full", occurrence=occurrence)
    done(node.acquire(lock, holder="h2"))
    declare(node, paused, holder="h1")
    done(node.request("PUT", f"/freezes/{paused}", {"actor": "ops", "reason": "migration", "ttl_ms": 600000}))
    run(node, report, "outcome=succeeded")
    done(node.request("PUT", f"/notifiers/{prefix}notify"))
    done(node.acquire(f"{prefix}notify"))

    page = done(other.request("GET", f"/status?prefix={prefix}&detail=true"))
    equal(page["counts"], NONE | {"failing": 1, "new": 1, "paused": 1, "ok": 1}, "counts")
    equal([(job["id"], job["state"], job["running"]) for job in page["jobs"]],
          [(backup, "failing", False), (lock, "new", True), (paused, "paused", False), (report, "ok", False)], "jobs")  # fmt: skip
    alone = [done(node.request("GET", f"/status/{job}")) for job in ids_of(page)]
    for job in (alone[2], page["jobs"][2]):
        del job["freeze"]["expires_at"]  # it is computed from the newest entry's clocks, which are rounded
    equal(alone, page["jobs"], "each job, on another node")
    failing = page["jobs"][0]
    equal(failing["cause"], {"code": "exit_code", "holder": "h1", "text": "The last firing failed on h1 with exit code 3."}, "cause")
    equal((failing["last_problem"]["message"], failing["last_problem"]["at"]), ("disk full", failing["since"]), "the problem")
    equal([job["conflicts"] for job in page["jobs"]], [1, 0, 0, 0], "conflicts")
    equal((failing["description"], failing["source"], failing["estimated_duration_ms"]), ("Nightly", "jobs.yaml:3", 5000), "its info")
    equal((len(failing["upcoming"]), failing["upcoming"][0], failing["hosts"][0]["name"]), (20, failing["next_at"], host), "detail")
    equal((page["jobs"][2]["freeze"]["reason"], page["jobs"][3]["recent"][0]["state"]), ("migration", "succeeded"), "the others")

    for query, ids, more in (
        ("state=ok,paused&limit=1", [paused], paused),
        (f"state=ok,paused&limit=1&after={paused}", [report], None),
        ("search=.REP", [report], None),
        ("timetabled=true", [backup, paused], None),
        ("changed_since=2020-01-01T00:00:00Z", [backup], None),
        (f"changed_since={failing['since']}", [], None),
    ):
        page = done(node.request("GET", f"/status?prefix={prefix}&{query}"))
        equal((ids_of(page), page["next"]), (ids, more), query)
    check("no_host" in problem(node.request("GET", "/status?state=broken"), 400, "invalid_field")["detail"], "the states are named")
    problem(node.request("GET", f"/status/{prefix}notify"), 404, "not_found")
    done(node.request("PUT", f"/schedules/{report}", {"expected_every_ms": 1}))
    cause = wait_for(lambda: done(node.request("GET", f"/status/{report}"))["cause"], "it is overdue")
    equal(cause, {"code": "overdue", "holder": None, "text": "No run has succeeded within 1ms."}, "cause")


def test_the_detail_marks_unusual_firings() -> None:
    node, _ = both()
    job, group = unique("job"), unique("group")
    done(node.request("PUT", f"/groups/{group}", {"slots": 1}))
    done(node.request("PUT", f"/schedules/{job}", {"group": group}))
    done(beat(node, unique("host"), jobs=[job], cannot_start=[{"id": job, "message": "not found"}]))
    declare(node, job, cron=None, every_ms=86400000)
    run(node, job, "outcome=succeeded", occurrence="2020-06-01T00:00:01Z")
    done(node.acquire(job, occurrence="2999-01-01T00:00:00Z"))
    done(node.request("POST", f"/schedules/{job}/trigger"))
    shown = done(node.request("GET", f"/status/{job}"))
    equal((shown["group"], shown["every_ms"], shown["hosts"][0]["cannot_start"]), (group, 86400000, "not found"), "the job")
    equal(shown["holders"][0]["occurrence"], "2999-01-01T00:00:00Z", "what runs")
    marked = [(one.get("ahead"), one.get("pending_reason"), one.get("unplanned")) for one in shown["recent"]
              if one["holder"] or "trigger" in one]  # fmt: skip
    equal(marked, [(True, None, None), (None, "nobody_asked", None), (None, None, True)], "the firings")


@marks.quick
def test_status_and_its_metrics_show_only_a_tokens_jobs() -> None:
    tokens = TokenFile()
    web = bearer(tokens.add("web", "read", "web.*,www.*"))
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        for job in ("db.a", "web.a", "www.a"):
            done(beat(node, f"host-{job}", jobs=[job], stopping=job == "www.a"))
            declare(node, job)
        for query, ids in (("", ["web.a", "www.a"]), ("prefix=ww", ["www.a"]), ("prefix=db.", []), ("after=web.a", ["www.a"])):
            equal(ids_of(done(node.request("GET", f"/status?{query}", headers=web))), ids, query)
        equal(done(node.request("GET", "/status", headers=web))["counts"], NONE | {"new": 2}, "counts")
        problem(node.request("GET", "/status/db.a", headers=web), 403, "forbidden")
        equal(Scrape(node).get("baton_jobs", state="new"), 3, "all jobs")
        node.secret = tokens.secrets["web"]
        scrape = Scrape(node)
        equal([scrape.get("baton_jobs", state="new"), scrape.get("baton_job_state", schedule="web.a", state="new")], [2, 1], "its jobs")
        equal([scrape.get("baton_hosts", state=state) for state in ("up", "stopped", "down")], [1, 1, 0], "its hosts")


def join(node: Node, job: str, host: str, **constraints: object) -> None:
    declare(node, f"{job}@{host}", cron="@manual", holder=host, max_attempts=1, constraints={"job": job, **constraints})


def run_member(node: Node, job: str, host: str, occurrence: str, report: str) -> None:
    token = done(node.acquire(f"{job}@{host}", holder=host, occurrence=occurrence, reruns=True))["token"]
    done(node.request("DELETE", f"/locks/{job}@{host}?token={token}&{report}"))


def test_a_round_says_that_a_host_waits_for_a_pause() -> None:
    node, _ = both()
    job, host = unique("paused"), unique("host")
    join(node, job, host)
    occurrence = done(node.request("POST", f"/schedules/{job}/trigger"))["occurrence"]
    check("paused" not in done(node.request("GET", f"/status/{job}"))["round"], "before the pause")
    done(node.request("PUT", f"/freezes/{job}", {"actor": "ops", "reason": "migration", "ttl_ms": 600000}))
    equal(node.acquire(f"{job}@{host}", holder=host, occurrence=occurrence).json["code"], "frozen", "the refusal")
    equal(done(node.request("GET", f"/status/{job}"))["round"].get("paused"), True, "during the pause")
    done(node.request("DELETE", f"/freezes/{job}"))


def test_a_round_counts_the_hosts_that_got_the_job_too_late() -> None:
    node, _ = both()
    job, hosts = unique("late"), [unique("host") + letter for letter in "abcde"]
    join(node, job, hosts[0])
    done(node.request("POST", f"/schedules/{job}/trigger"))
    for host in hosts[1:]:
        join(node, job, host)
    done(node.request("POST", f"/schedules/{job}@{hosts[0]}/trigger"))
    retry, whole = done(node.request("GET", f"/schedules/{job}/rounds"))["rounds"]
    equal((retry.get("late"), whole["late"]), (None, 4), "the counts")
    equal(whole["text"], f"0 of 1; {', '.join(sorted(hosts[1:])[:3])} and 1 more got the job too late", "the text")


def test_a_rolling_job_is_one_job_with_rounds() -> None:
    tokens = TokenFile()
    web = bearer(tokens.add("web", "read", "web.*"))
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        for host in ("h1", "h2", "h3", "h4"):
            join(node, "db", host, group="ring")
        join(node, "web.logs", "h1", parallel="all", group="ring", after=["db.dump"])
        for job in ("db.dump", "db@not-a-member"):
            declare(node, job)
        first = done(node.request("POST", "/schedules/db/trigger"))["occurrence"]
        run_member(node, "db", "h1", first, "outcome=succeeded")
        problem(node.acquire("db@h4", holder="h4", occurrence=first, decline="skipped"), 409, "frozen")
        run_member(node, "db", "h2", first, "outcome=failed&exit_code=3&message=disk%20full")
        problem(node.acquire("db@h3", holder="h3", occurrence=first), 409, "frozen")

        page = done(node.request("GET", "/status?detail=true"))
        equal((ids_of(page), page["counts"]), (["db", "db.dump", "db@not-a-member", "web.logs"], NONE | {"failing": 1, "new": 3}), "jobs")
        for query, ids in (("limit=1", ["db"]), ("limit=1&after=db", ["db.dump"]), ("search=LOG", ["web.logs"]), ("prefix=db.", ["db.dump"]),
                           ("changed_since=2020-01-01T00:00:00Z", ["db"]), ("timetabled=true&limit=2", ["db", "db.dump"])):  # fmt: skip
            equal(ids_of(done(node.request("GET", f"/status?{query}"))), ids, query)
        later = done(node.request("GET", "/status?limit=1&after=db"))
        equal((later["counts"], later["next"]), (page["counts"], "db.dump"), "a later page counts all jobs")
        shown, text = page["jobs"][0], "1 of 4; h2 failed: exit code 3; h3 waiting: halted; h4 skipped"
        equal(shown["cause"]["text"], "The job is halted because a run failed on h2 with exit code 3.", "cause")
        equal(shown["halt"], {"host": "h2", "job": "db", "group": "ring", "reason": "exit_code", "since": shown["since"]}, "halt")
        equal(shown["constraints"], {"hosts": "each", "parallel": 1, "pause_ms": 0, "on_error": "stop", "group": "ring", "after": []}, "keys")
        equal((shown["round"]["text"], shown["last_problem"]["round"], shown["last_problem"]["message"]), (text, text, "disk full"), "texts")
        equal(done(node.request("GET", "/status/db@h1"))["state"], "ok", "one member")
        equal([done(node.request("GET", f"/status/db@{host}")).get("host_failed") for host in ("h1", "h2")], [None, True], "failed hosts")
        equal(page["jobs"][3]["halt"], shown["halt"], "the group's halt")
        hidden = shown["halt"] | {"host": "another-host", "job": "*"}
        equal([job["halt"] for job in done(node.request("GET", "/status", headers=web))["jobs"]], [hidden], "for another team")
        problem(node.request("GET", "/schedules/db/rounds", headers=web), 403, "forbidden")
        scrape = Scrape(node)
        equal([scrape.get("baton_jobs", state="new"), scrape.get("baton_job_state", schedule="db", state="failing")], [3, 1], "metrics")

        rerun = {"rerun_of": "2020-01-01T00:00:00Z", "force": True}
        second = done(node.request("POST", "/schedules/db@h2/trigger", rerun))["occurrence"]
        run_member(node, "db", "h2", second, "outcome=succeeded")
        newer, older = done(node.request("GET", "/schedules/db/rounds"))["rounds"]
        equal((newer["state"], newer["text"], newer["rerun_of"]), ("succeeded", "1 of 1", "2020-01-01T00:00:00.000Z"), "the rerun")
        equal(older, shown["round"] | {"hosts": shown["recent"]}, "the first round")
        for path, rounds, more in (("db/rounds?limit=1", [newer], True), (f"db/rounds?occurrence={first}", [older], False),
                                   ("db/rounds?occurrence=other", [], False), ("db.dump/rounds", [], False)):  # fmt: skip
            equal(done(node.request("GET", f"/schedules/{path}")), {"rounds": rounds, "more": more}, path)
        problem(node.request("GET", "/schedules/db/rounds?occurrence="), 400, "invalid_field")


def test_status_shows_stages_a_reboot_and_a_host_that_is_gone() -> None:
    node, _ = both()
    job, canary, other = unique("patch"), unique("canary"), unique("other")
    for stage, host in enumerate((canary, other)):
        done(beat(node, host, jobs=[f"{job}@{host}"]))
        join(node, job, host, stage=stage, max_failures="10%", parallel="100%", reboots=True)
    occurrence = done(node.request("POST", f"/schedules/{job}/trigger"))["occurrence"]
    token = done(node.acquire(f"{job}@{canary}", holder=canary, occurrence=occurrence, ttl_ms=600000))["token"]
    for phase in ("verifying", "rebooting"):
        since = done(node.request("POST", f"/locks/{job}@{canary}/renew", {"token": token, "phase": phase}))["phase_since"]
        shown = done(node.request("GET", f"/status/{job}"))
        equal(shown["round"]["text"], f"0 of 2; {canary} {phase} since {since[11:16]} UTC; {other} waits for stage 0", "the round")
        equal((shown["holders"][0]["phase"], shown["holders"][0]["phase_since"]), (phase, since), "the lock")
    equal((shown["constraints"]["max_failures"], shown["constraints"]["reboots"], shown["hosts"][0]["rebooting"]), ("10%", True, True), "the job")
    equal(done(node.request("GET", f"/status/{job}@{other}"))["constraints"]["stage"], 1, "one member")
    turn = done(node.request("GET", f"/schedules/{job}/rounds"))["rounds"][0]["hosts"][1]
    equal((turn["stage"], turn["progress"]), (1, "waits for stage 0"), "one turn")
    done(beat(node, canary, jobs=[f"{job}@{canary}"], stopping=True))
    host = done(node.request("GET", f"/hosts/{canary}"))
    equal((host["state"], host["phase"], host["phase_since"], host["running"][0]["phase"]), ("stopped", "rebooting", since, "rebooting"), "the host")

    done(node.request("DELETE", f"/locks/{job}@{canary}?token={token}&outcome=failed&reason=unverified"))
    shown = done(node.request("GET", f"/status/{job}"))
    text = f"The job is halted because a run was not verified on {canary}. Start that host and its agent first."
    equal((shown["cause"], shown["halt"]["agent"]), ({"code": "unverified", "holder": canary, "text": text, "agent": "stopped"}, "stopped"), "the cause")


def test_status_names_the_parent_that_a_child_has_missed() -> None:
    node, _ = both()
    parent, child = unique("parent"), unique("child")
    declare(node, parent, cron="@manual")
    declare(node, child, cron="@manual", window_ms=2000, constraints={"after": [parent]})

    def cause_of_a_miss() -> Any:
        occurrence = done(node.request("POST", f"/schedules/{child}/trigger"))["occurrence"]
        node.acquire(child, occurrence=occurrence)
        cause = wait_for(lambda: done(node.request("GET", f"/status/{child}"))["cause"], "the firing is missed")
        return cause if cause["code"] == "dependency" else None  # else the window closed before the request

    equal(wait_for(cause_of_a_miss, "a miss for the parent")["parent"], {"id": parent, "rolling": False}, "the job to trigger")


def test_health_has_the_certificates_expiry_also_without_a_leader() -> None:
    with Cluster() as cluster:
        Authority().guard(cluster)
        health = wait_for(cluster.nodes[0].start().health, "the node responds")
        days = (datetime.datetime.fromisoformat(health["certificate_expires_at"]) - datetime.datetime.now(datetime.UTC)).days
        equal((health["http_status"], days), (503, 364), "status, and whole days left")


@marks.takes(10)
def test_a_page_of_jobs_is_bounded() -> None:
    with Cluster(size=1) as cluster:
        node = cluster.start().nodes[0]
        for number in range(LIMIT["LIST_JOB_DETAILS"] + 1):
            declare(node, f"plain-{number:03}")
        page = done(node.request("GET", "/status?detail=true&limit=1000"))
        equal((len(page["jobs"]), page["next"]), (LIMIT["LIST_JOB_DETAILS"], ids_of(page)[-1]), "a page with detail")

        message = "%01" * LIMIT["REASON_BYTES"]  # six bytes each in JSON
        for number in range(25):
            for _ in range(LIMIT["RUNS_PER_SCHEDULE"]):
                run(node, f"wordy-{number:03}", f"outcome=failed&message={message}")
        page = done(node.request("GET", "/status?detail=true&prefix=wordy"))
        rest = done(node.request("GET", f"/status?detail=true&prefix=wordy&after={page['next']}"))
        equal((ids_of(page) + ids_of(rest), rest["next"]), ([f"wordy-{number:03}" for number in range(25)], None), "two pages")


@marks.takes(10)
def test_the_rounds_of_a_job_are_bounded() -> None:
    with Cluster(size=1) as cluster:
        node = cluster.start().nodes[0]
        hosts = [f"h{number:03}" for number in range(LIMIT["JOB_PAGE_BYTES"] // (6 * LIMIT["REASON_BYTES"]))]
        for host in hosts:
            join(node, "job", host, on_error="continue")
        _, newer = (done(node.request("POST", "/schedules/job/trigger"))["occurrence"] for _ in range(2))
        for host in hosts:
            node.acquire(f"job@{host}", holder=host, occurrence=newer, decline="declined", message="\x01" * LIMIT["REASON_BYTES"])
        page = done(node.request("GET", "/schedules/job/rounds"))
        records = page["rounds"][0]["hosts"]
        equal((len(page["rounds"]), page["more"], [record["host"] for record in records]), (1, True, hosts), "one whole round")
        equal((records[0]["message"] is None, records[-1]["message"] is None), (False, True), "which messages are left out")


@marks.takes(35)
@marks.unsanitized
def test_quiet_since_follows_the_last_failure_and_the_last_host_that_went_down() -> None:
    with Cluster(1).start() as cluster:
        (node,) = cluster.nodes
        wait_for(lambda: node.request("GET", "/status").status == 200, "the cluster has a status", nodes=[node])
        equal(done(node.request("GET", "/status"))["quiet_since"], {"jobs": None, "hosts": None}, "at first")
        done(beat(node, "h2", jobs=["other"]))
        run(node, "backup", "outcome=failed")
        down_at = wait_for(lambda: done(node.request("GET", "/hosts/h2"))["last_down_at"], "the host goes down", 120, pause=0.5)
        quiet = done(node.request("GET", "/status"))["quiet_since"]
        equal(quiet["hosts"], down_at, "of the hosts")
        failed_at = done(node.request("GET", "/status/backup"))["last_problem"]["at"]
        check(failed_at <= quiet["jobs"], f"the job failed at {failed_at}: {quiet}")
        equal(done(node.request("GET", "/status?prefix=other"))["quiet_since"]["jobs"], None, "of other jobs")
