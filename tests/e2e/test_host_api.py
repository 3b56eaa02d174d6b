"""Heartbeats, hosts, drains and notifiers over HTTP: through the leader and a follower, with tokens, and after a restore."""

import os
import urllib.parse
from typing import Any

import marks
from clients import Reader
from harness import ROOT, Answer, Cluster, Node, check, equal, unique, wait_for
from test_backup import inspect, new_node, restore, save
from test_bounds import LIMIT
from test_contract import both, problem
from test_quotas import check_refusal, set_quota
from test_tokens import Guarded, TokenFile, bearer


def done(answer: Answer) -> Any:
    check(answer.status in (200, 201), repr(answer))
    return answer.json


def beat(node: Node, host: str, agent: str = "main", secret: str | None = None, **fields: object) -> Answer:
    return node.request("POST", "/heartbeats", {"host": host, "agent": agent, **fields}, bearer(secret) if secret else None)


def path_of(host: str) -> str:
    return "/hosts/" + urllib.parse.quote(host, safe="")


def declare(node: Node, job: str, **fields: object) -> Any:
    return done(node.request("PUT", f"/schedules/{job}/timetable", {"cron": "@yearly", **fields}))


def test_a_deleted_timetable_shows_the_deadlines_that_it_had() -> None:
    node, job = both()[0], unique("job")
    declare(node, job, expected_every_ms=3600000, last_request_within_ms=60000)
    deleted = done(node.request("DELETE", f"/schedules/{job}/timetable"))
    equal((deleted["expected_every_ms"], deleted["last_request_within_ms"]), (3600000, 60000), "the last state")


@marks.quick
def test_a_host_is_listed_from_its_first_heartbeat_until_it_is_removed() -> None:
    for node, other in (both(), reversed(both())):
        host, job = unique("pods/host"), unique("job")
        with Reader(other, f"types=host&prefix={job}") as reader:
            cannot_start = [{"id": job, "message": "no such file"}]
            revision = done(beat(node, host, jobs=[job], version="1.2", cannot_start=cannot_start))["revision"]
            equal(done(beat(other, host, revision=revision))["revision"], revision, "the short form")
            token = done(node.acquire(job, holder=host))["token"]
            shown = done(other.request("GET", path_of(host)))
            equal((shown["state"], shown["version"], shown["jobs"], shown["cannot_start"]), ("up", "1.2", [job], cannot_start), "host")
            equal([lock["token"] for lock in shown["running"]], [token], "what runs there")
            listed = done(node.request("GET", f"/hosts?prefix={job}"))
            equal(([one["name"] for one in listed["hosts"]], listed["counts"]["up"]), ([host], 1), "the list")

            problem(node.request("DELETE", path_of(host)), 409, "host_is_up")
            done(beat(node, host, revision=revision, stopping=True))
            equal(done(other.request("GET", path_of(host)))["state"], "stopped", "after a clean exit")
            equal(done(node.request("DELETE", path_of(host))), {"host": host, "forgotten": 1}, "removal")
            problem(beat(node, host, revision=revision), 409, "unknown_revision")
            for method in ("GET", "DELETE"):
                problem(other.request(method, path_of(host)), 404, "not_found")
            done(node.renew(job, token))
            events = reader.wait_kind("host", "host", "host")
            equal([(event.data["host"], event.data["state"]) for event in events],
                  [(host, state) for state in ("up", "stopped", "forgotten")], "events")  # fmt: skip


@marks.quick
def test_a_drain_refuses_new_grants_to_one_holder() -> None:
    for node, other in (both(), reversed(both())):
        host, job = unique("host"), unique("job")
        token = done(node.acquire(job, holder=host))["token"]
        with Reader(other, "types=drain") as reader:
            drain = done(node.request("PUT", f"/hosts/{host}/drain"))["drain"]
            equal((drain["actor"], drain["expires_at"]), ("anonymous", None), "the defaults")
            drain = done(node.request("PUT", f"/hosts/{host}/drain", {"actor": "ops", "reason": "disk", "ttl_ms": 600000}))["drain"]
            refused = problem(other.acquire(f"{job}.2", holder=host), 409, "frozen")
            equal((refused["drained"], refused["scope"], refused["reason"]), (True, "*", "disk"), "the refusal")
            check(f"baton undrain {host}" in refused["detail"], refused["detail"])
            done(other.acquire(f"{job}.3", holder="another"))
            done(other.renew(job, token))
            shown = done(other.request("GET", f"/hosts/{host}"))
            equal((shown["state"], len(shown["running"])), ("unknown", 1), "a holder without an agent")
            check(shown["drain"].pop("expires_at") and drain.pop("expires_at"), "it has an end, which each entry estimates anew")
            equal(shown["drain"], drain, "the drain")
            equal(done(beat(other, host, jobs=[], stopping=True))["drained"], True, "what an agent is told")

            equal(done(node.request("DELETE", f"/hosts/{host}/drain"))["drained"], False, "the end")
            problem(node.request("DELETE", f"/hosts/{host}/drain"), 404, "not_found")
            done(other.acquire(f"{job}.2", holder=host))
            reader.wait(lambda events, host=host: [e.data["drained"] for e in events if e.data["host"] == host] == [True, True, False], "drains")


@marks.quick
def test_declarers_follow_their_agents() -> None:
    for node in both():
        job, old, canary = unique("job"), unique("old"), unique("canary")
        path = f"/schedules/{job}/timetable"
        epoch = done(beat(node, old, jobs=[job]))["declare_epoch"]
        done(beat(node, old, "second", jobs=[job]))
        done(beat(node, canary, jobs=[job]))
        info = {"estimated_duration_ms": 5000, "description": "Nightly", "source": "/etc/jobs.yaml:3"}
        declare(node, job, holder=old, **info)
        shown = declare(node, job, holder=canary, cron="@monthly")
        equal(({name: shown[name] for name in info}, shown["conflicts"]), (info, [old]), "omitted fields are kept")
        equal(declare(node, job, holder=old, replace=False)["cron"], shown["cron"], "replace: false")

        done(beat(node, canary, jobs=[]))
        equal(done(node.request("DELETE", f"{path}?holder={canary}&agent=main"))["declarers"], [old], "the canary is withdrawn")
        check(done(beat(node, old, jobs=[job]))["declare_epoch"] != epoch, "the others are asked to declare again")
        again = declare(node, job, holder=old, replace=False, description="")
        check(again["cron"] != shown["cron"] and "description" not in again, again)
        done(beat(node, old, jobs=[]))
        equal(done(node.request("DELETE", f"{path}?holder={old}&agent=main"))["deleted"], False, "its other agent has the job")
        done(beat(node, old, "second", jobs=[]))
        equal(done(node.request("DELETE", f"{path}?holder={old}&agent=second"))["deleted"], True, "the last one")


@marks.takes(10)
def test_a_heartbeat_brings_the_triggers_of_its_jobs() -> None:
    with Cluster(size=1) as cluster:
        node = cluster.start().nodes[0]
        jobs = [f"job-{i:03}" for i in range(LIMIT["LIST_TIMETABLES"] + 1)]
        for job in jobs:
            declare(node, job)
            occurrence = done(node.request("POST", f"/schedules/{job}/trigger"))["occurrence"]
        token = done(node.acquire(jobs[-1], occurrence=occurrence))["token"]
        few = done(beat(node, "few", jobs=[jobs[0], jobs[-1], "other"]))
        equal([(one["schedule_id"], one["token"]) for one in few["triggers"]], [(jobs[0], None), (jobs[-1], token)], "triggers")
        declare(node, jobs[-1], max_attempts=2)
        done(node.request("DELETE", f"/locks/{jobs[-1]}?token={token}&outcome=failed&exit_code=3&message=broken"))
        again = done(beat(node, "few", jobs=[jobs[-1]]))["triggers"][0]
        equal([again[name] for name in ("state", "pending_reason", "exit_code", "message")], ["open", "exit_code", 3, "broken"], "after an attempt")
        many = done(beat(node, "many", jobs=jobs))
        equal((len(many["triggers"]), many["more_triggers"], "more_triggers" in few), (len(jobs) - 1, True, False), "the limit")


@marks.quick
def test_only_the_holder_of_a_notifiers_lock_stores_its_state() -> None:
    for node, other in (both(), reversed(both())):
        name, host = unique("notify"), unique("host")
        path = f"/notifiers/{name}"
        problem(node.request("GET", path), 404, "not_found")
        done(node.request("PUT", path, {}))
        equal(done(other.request("GET", path))["state"], None, "nothing is stored")
        done(node.request("PUT", f"/hosts/{host}/drain"))
        token = done(node.acquire(name, holder=host))["token"]
        equal(done(other.request("GET", f"/hosts/{host}"))["running"], [], "a drain doesn't wait for a notifier")
        state = "é" * (LIMIT["NOTIFIER_BYTES"] // 2)
        done(node.request("PUT", path, {"token": token, "state": state}))
        lost = problem(node.request("PUT", path, {"token": token + 1, "state": "late"}), 409, "lock_lost")
        check("not stored" in lost["detail"], lost["detail"])
        check(done(other.request("GET", path))["state"] == state, "the state")
        declare(node, f"{name}.job")
        problem(node.request("PUT", f"/notifiers/{name}.job"), 409, "name_in_use")


def test_a_job_does_not_pass_for_a_notifier() -> None:
    node, prefix = both()[0], unique("team")
    early, late, rolling, working, forged = (f"{prefix}.{name}" for name in ("early", "late", "rolling", "working", "forged"))
    member = {"holder": "h", "constraints": {"job": rolling, "parallel": 1}}
    for name in (late, f"{rolling}@h", working, forged):
        done(node.request("PUT", f"/notifiers/{name}"))
    for name in (working, forged):
        token = done(node.acquire(name))["token"]
        done(node.request("PUT", f"/notifiers/{name}", {"token": token, "state": "told"}))
        done(node.request("DELETE", f"/locks/{name}?token={token}"))
    done(node.request("PUT", f"/schedules/{working}", {"safety_margin_ms": 1000}))
    for name in (early, late, forged):
        done(node.request("PUT", f"/schedules/{name}", {"expected_every_ms": 86400000}))
    equal(done(node.acquire(late, ttl_ms=600000))["ttl_ms"], 600000, "a job's TTL is not cut")
    done(node.request("PUT", f"/freezes/{prefix}*", {"actor": "ops", "reason": "release", "ttl_ms": 600000}))
    problem(node.acquire(f"{rolling}@h", **member), 409, "frozen")
    for name in (early, late, rolling):
        problem(node.request("PUT", f"/notifiers/{name}"), 409, "name_in_use")
        problem(node.acquire(name), 409, "frozen")
        done(node.request("GET", f"/status/{name}"))
    done(node.request("PUT", f"/notifiers/{working}"))
    done(node.request("PUT", f"/notifiers/{working}", {"token": done(node.acquire(working))["token"], "state": "told again"}))
    problem(node.acquire(forged), 409, "frozen")
    done(node.request("GET", f"/status/{forged}"))
    done(node.request("DELETE", f"/freezes/{prefix}*"))
    done(node.request("PUT", f"/notifiers/{forged}", {"token": done(node.acquire(forged))["token"], "state": "still works"}))
    equal(done(node.request("GET", f"/notifiers/{forged}"))["state"], "still works", "the state")


def check_scoped_view(node: Node, web: str) -> None:
    page = done(node.request("GET", "/hosts?limit=1", headers=bearer(web)))
    equal((page["counts"], page["next"]), ({"up": 2, "stopped": 0, "down": 0, "drained": 0}, "h1"), "its hosts")
    (host,) = page["hosts"]
    equal((host["jobs"], [agent["name"] for agent in host["agents"]], host["running"], host["cannot_start"]),
          (["web.a", "www.a"], ["ops", "web"], [], []), "its part of a host")  # fmt: skip
    for path in ("/hosts/h1", "/status"):
        check("about x" in str(done(node.request("GET", path))), f"{path} has the rejection")
        check("about x" not in str(done(node.request("GET", path, headers=bearer(web)))), f"{path} hides that of a shared file")
    for name in ("h3", "idle"):
        problem(node.request("GET", f"/hosts/{name}", headers=bearer(web)), 404, "not_found")
    problem(node.request("GET", "/notifiers/db.notify", headers=bearer(web)), 403, "forbidden")


@marks.quick
def test_prefixes_holders_and_quotas_apply_to_hosts() -> None:
    tokens = TokenFile()
    web, bound, none = tokens.add("web", "lock", "web.*,www.*"), tokens.add("bound", "lock", "db.*", "h1"), tokens.add("none", "lock")
    set_quota(tokens, "web", "max_agents=3 max_schedules=0")
    set_quota(tokens, "none", "max_agents=0")
    with Guarded(tokens) as cluster:
        follower = cluster.start().followers()[0]
        with Reader(follower, "types=host,drain", secret=web) as reader:
            done(beat(follower, "h1", "db", bound, jobs=["db.a"]))
            done(follower.acquire("db.a", holder="h1"))
            done(beat(follower, "h3", jobs=["db.a"]))
            equal(done(follower.request("PUT", "/hosts/idle/drain"))["drain"]["actor"], "root", "the default actor")
            done(beat(follower, "h1", "ops", jobs=["web.a", "www.a", "x"], rejected="about x",
                      cannot_start=[{"id": "x", "message": "m"}]))  # fmt: skip
            equal(done(beat(follower, "h1", "web", web, jobs=["db.b", "web.a"]))["ignored"], 1, "a job outside the prefixes")
            done(beat(follower, "h2", "web", web, jobs=["web.a"]))
            events = reader.wait_kind("host", "host", "host")
            equal([event.data.get("agent") for event in events], ["ops", "web", "web"], "the events that it sees")
        for node in (cluster.leader(), follower):
            problem(beat(node, "h2", "db", bound, jobs=["db.a"]), 403, "forbidden")
            problem(beat(node, "h1", "db", web, jobs=["web.a"], stopping=True), 403, "forbidden")
            check_refusal(beat(node, "h4", "web", web, jobs=["web.a"]), "capacity", "max_agents=3")
            check_refusal(beat(node, "h4", "web", none, jobs=["web.a"]), "capacity", "max_agents=0")
            check_refusal(node.request("PUT", "/notifiers/web.notify", {}, bearer(web)), "capacity", "max_schedules=0")
            check_scoped_view(node, web)
        done(follower.request("PUT", "/notifiers/db.notify", {}, bearer(bound)))
        token = done(follower.acquire("db.notify", holder="h2"))["token"]
        problem(follower.request("PUT", "/notifiers/db.notify", {"token": token, "state": "s"}, bearer(bound)), 403, "forbidden")


def host_problems(node: Node, secret: str) -> list[Any]:
    """On a busy machine, status also lists problems of the cluster, such as stalled_loop."""
    problems = done(node.request("GET", "/status", headers=bearer(secret)))["problems"]
    return [found for found in problems if found["kind"] != "cluster"]


def test_a_rejected_file_without_jobs_is_shown_within_the_prefixes_of_its_token() -> None:
    tokens = TokenFile()
    web, db = tokens.add("web", "lock", "web.*"), tokens.add("db", "read", "db.*")
    with Guarded(tokens) as cluster:
        node = cluster.start().leader()
        done(beat(node, "h1", "main", web, jobs=[], rejected="a.yaml:2: unknown key"))
        done(beat(node, "h2", "main", web, jobs=[], rejected="b.yaml:2: unknown key", rejected_prefix="db."))
        (shown,) = host_problems(node, web)
        check(shown["name"] == "h1" and "a.yaml:2" in shown["text"], shown)
        equal(host_problems(node, db), [], "the problems of another team")


def test_an_event_stream_names_only_hosts_that_its_token_can_read() -> None:
    tokens = TokenFile()
    web = tokens.add("web", "read", "web.*")
    with Guarded(tokens) as cluster:
        node = cluster.start().leader()
        with Reader(node, "types=host,drain,admin", secret=web) as scoped, Reader(node, "types=admin") as whole:
            for host, job in (("hidden", "db.a"), ("shown", "web.a")):
                done(beat(node, host, jobs=[job], stopping=True))
                for method, path in (("PUT", "/drain"), ("DELETE", "/drain"), ("DELETE", "")):
                    done(node.request(method, f"/hosts/{host}{path}"))
            done(node.request("PUT", "/schedules/web.a", {}))
            events = scoped.wait_kind("host", "drain", "drain", "host", "admin")
            equal([event.data.get("host") or event.data["path"] for event in events], ["shown"] * 4 + ["/schedules/web.a"], "its events")
            equal(whole.wait_kind(*["admin"] * 7)[0].data["path"], "/hosts/hidden/drain", "without prefixes")


def test_a_heartbeat_needs_a_token_that_covers_all_jobs_of_the_agent() -> None:
    tokens = TokenFile()
    web = tokens.add("web", "lock", "www.*,cache.*,web.*")
    covered = ["web.a", "web.b", "web.c", "www.a"]
    with Guarded(tokens) as cluster:
        node = cluster.start().followers()[0]
        for other in ("db.a", "wiki.a", "x"):
            revision = done(beat(node, "h1", jobs=[*covered, other]))["revision"]
            problem(beat(node, "h1", "main", web, jobs=["web.a"]), 403, "forbidden")
            problem(beat(node, "h1", "main", web, revision=revision, stopping=True), 403, "forbidden")
            host = done(node.request("GET", "/hosts/h1"))
            equal((host["state"], host["jobs"]), ("up", sorted([*covered, other])), "the agent is unchanged")
        done(beat(node, "h1", jobs=covered))
        done(beat(node, "h1", "main", web, jobs=["web.a"]))


def test_agents_without_jobs_are_counted_separately() -> None:
    tokens = TokenFile()
    web, own = tokens.add("web", "lock", "web.*"), tokens.add("own", "lock", "web.*", "idle")
    set_quota(tokens, "web", "max_agents=1")
    with Guarded(tokens) as cluster:
        node = cluster.start().followers()[0]
        done(beat(node, "idle", jobs=[]))
        equal([node.request("GET", "/hosts/idle", headers=bearer(secret)).status for secret in (own, web)], [200, 404], "who sees it")
        done(beat(node, "h1", "main", web, jobs=["web.a"]))
        done(beat(node, "h1", "main", web, jobs=["web.b"]))
        for host, jobs in (("h2", ["web.a"]), ("h2", []), ("idle", ["web.a"]), ("h1", [])):
            check_refusal(beat(node, host, "main", web, jobs=jobs), "capacity", "max_agents=1")
        done(beat(node, "idle", jobs=["db.a"]))
        done(beat(node, "h1", "main", web, jobs=[]))


def test_a_team_fills_neither_a_host_nor_the_job_lists() -> None:
    tokens = TokenFile()
    web, db = tokens.add("web", "lock", "web.*"), tokens.add("db", "lock", "db.*")
    for name in ("web", "db"):
        set_quota(tokens, name, "max_agents=200 max_listed_jobs=3")
    with Guarded(tokens) as cluster:
        node = cluster.start().followers()[0]
        for jobs in (["web.a"], []):
            for number in range(16):
                done(beat(node, "shared", f"a{len(jobs)}-{number}", web, jobs=jobs))
            check_refusal(beat(node, "shared", "more", web, jobs=jobs), "capacity", "max_host_agents=16")
        check_refusal(beat(node, "shared", "a0-0", web, jobs=["web.a"]), "capacity", "max_host_agents=16")
        revision = done(beat(node, "h1", "main", web, jobs=["web.b", "web.c"]))["revision"]
        for host, jobs in (("h2", ["web.d"]), ("h1", ["web.b", "web.c", "web.d"])):
            check_refusal(beat(node, host, "main", web, jobs=jobs), "capacity", "max_listed_jobs=3")
        done(beat(node, "h1", "main", web, revision=revision))
        done(beat(node, "h1", "main", web, jobs=["web.c", "web.d"]))
        done(beat(node, "h2", "main", web, jobs=["web.c", "web.d"]))
        done(beat(node, "shared", "db", db, jobs=["db.a", "db.b", "db.c"]))


def test_an_agent_over_a_limit_keeps_its_stored_jobs() -> None:
    with Cluster(size=1) as cluster:
        node = cluster.start().leader()
        done(beat(node, "h1", jobs=["a", "b"]))
        done(beat(node, "h1", rejected="over limit: too many jobs"))
        (agent,) = done(node.request("GET", "/hosts/h1"))["agents"]
        equal((agent["state"], agent["job_count"], agent["over_limit"]), ("up", 2, "too many jobs"), "the agent")


def test_a_host_has_a_limited_number_of_agents() -> None:
    leader, follower = both()
    host = unique("host")
    for number in range(LIMIT["HOST_AGENTS"]):
        done(beat(leader, host, f"agent-{number}", jobs=[], stopping=True))
    refused = problem(beat(follower, host, jobs=[]), 507, "capacity")
    check(f"maximum of {LIMIT['HOST_AGENTS']} agents" in refused["detail"], refused["detail"])
    equal(len(done(follower.request("GET", f"/hosts/{host}"))["agents"]), LIMIT["HOST_AGENTS"], "its agents")
    equal(done(follower.request("DELETE", f"/hosts/{host}"))["forgotten"], LIMIT["HOST_AGENTS"], "removal")
    done(beat(follower, host, jobs=[], stopping=True))


def test_a_restore_keeps_hosts_drains_and_notifiers() -> None:
    node, restored, path = new_node("saved"), new_node("restored"), os.path.join(ROOT, unique("backup"))
    node.start().wait_ready()
    revision = wait_for(lambda: beat(node, "h1", jobs=["a", "b"]).json.get("revision"), "the first heartbeat")
    done(beat(node, "h2", jobs=["a"], stopping=True))
    drain = done(node.request("PUT", "/hosts/h1/drain", {"actor": "ops"}))["drain"]
    done(node.request("PUT", "/notifiers/notify"))
    done(node.request("PUT", "/notifiers/notify", {"token": done(node.acquire("notify"))["token"], "state": "watermark"}))
    save(node, path)
    equal(node.stop(), 0, "stop")
    state = inspect(path)["state"]
    equal((state["agents"], state["drains"]), (2, 1), "what inspect counts")

    restore(path, restored)
    restored.start().wait_ready()
    equal(done(beat(restored, "h1", revision=revision))["drained"], True, "a short heartbeat")
    hosts = done(restored.request("GET", "/hosts"))["hosts"]
    equal([(host["name"], host["state"], host["jobs"], host["drain"]) for host in hosts],
          [("h1", "up", ["a", "b"], drain), ("h2", "stopped", ["a"], None)], "hosts")  # fmt: skip
    equal(done(restored.request("GET", "/notifiers/notify"))["state"], "watermark", "the notifier's state")
    equal(restored.stop(), 0, "stop")
