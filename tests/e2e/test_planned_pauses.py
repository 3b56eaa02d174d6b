"""Planned pauses over HTTP, through a follower, and as an operator types them. The scenarios in planned_pauses.c test the rules."""

import re
import time

from harness import equal, unique, wait_for
from ledger import name
from program import REFUSED, USAGE, Client, columns_of
from test_client_verbs import has, says
from test_constraints_api import join
from test_contract import both
from test_host_api import done

START = "2099-12-24T00:00:00.000Z"


def test_a_pause_of_one_host_is_planned_listed_and_cancelled() -> None:
    node, job = both()[1], unique("holiday")
    join(node, job, "a", "b")
    plan = {"actor": "ops", "reason": "holidays", "ttl_ms": 3600000, "starts_at": START}
    answers = [done(node.request("PUT", f"/freezes/{job}@a", plan)) for _ in range(2)]
    equal([(one["starts_at"], one["changed"]) for one in answers], [(START, True), (START, False)], "a plan and its repeat")

    (listed,) = done(node.request("GET", f"/status/{job}"))["planned_pauses"]
    equal((listed["starts_at"], listed["expires_at"], listed["partial"]), (START, "2099-12-24T01:00:00.000Z", True), "status")

    done(node.request("DELETE", f"/freezes/{job}@a?starts_at={START}"))
    equal(done(node.request("GET", f"/status/{job}")).get("planned_pauses"), None, "status after the cancellation")
    actions = done(node.request("GET", f"/actions?schedule={job}"))["actions"]
    equal([one["action"] for one in actions if one.get("starts_at") == START], ["pause_planned", "pause_cancelled"], "actions")


def test_a_pause_lists_the_plan_that_has_begun_during_it() -> None:
    node, job = both()[1], unique("overlaid")
    done(node.request("PUT", f"/freezes/{job}", {"actor": "ann", "reason": "repair", "ttl_ms": 7200000}))
    plan = {"actor": "bob", "reason": "audit", "ttl_ms": 3600000, "starts_at": name(time.time() + 5)}
    done(node.request("PUT", f"/freezes/{job}", plan))
    (begun,) = wait_for(lambda: done(node.request("GET", f"/freezes/{job}")).get("begun_plans"), "the plan has begun")
    equal((begun["scope"], begun["actor"], begun["reason"]), (job, "bob", "audit"), "the plan")
    done(node.request("DELETE", f"/freezes/{job}"))


def test_the_list_of_plans_has_pages_earliest_first_and_omits_those_that_have_begun() -> None:
    node, prefix = both()[1], unique("plans") + "."
    later = "2099-12-25T00:00:00.000Z"
    plans = [(f"{prefix}a", START), (f"{prefix}b*", START), (f"{prefix}a", later)]
    for scope, start in [*reversed(plans), (f"{prefix}begun", name(time.time() - 60))]:
        done(node.request("PUT", f"/freezes/{scope}", {"actor": "ops", "reason": "r", "ttl_ms": 3600000, "starts_at": start}))
    listed, after = [], ""
    for _ in plans:
        page = done(node.request("GET", f"/freezes?planned=true&prefix={prefix}&limit=1{after}"))
        listed += [(one["scope"], one["starts_at"]) for one in page["freezes"]]
        after = f"&after={page['next']}"
    equal((listed, page["next"]), (plans, None), "the pages")
    for query in ("planned=true&after=a", "after=a!1"):
        equal(node.request("GET", f"/freezes?{query}").code, "invalid_field", "the cursor of the other list")


def job_and_client(zone: str) -> tuple[str, Client]:
    node, job = both()[1], unique("holiday")
    join(node, job, "a", "b")
    return job, Client(node, TZ=zone, NO_COLOR="1")


def test_a_terminal_lists_plans_with_their_zone_and_a_pipe_on_request() -> None:
    job, client = job_and_client("Europe/Berlin")
    start = "2099-12-24 00:00:00 CET"
    has(client.on_terminal("pause", job, "--from", "2099-12-24", "--for", "1d"), start, "2099-12-25 00:00:00 CET")
    for command in ("freezes", "status", "history"):
        has(client.on_terminal(command, job, columns=200), start)
    equal((client.done("freezes", job), client.json("freezes", job)["freezes"]), ("", []), "scripts get the active pauses")
    equal([row[:2] for row in columns_of(client.done("freezes", job, "--planned"))], [[job, "2099-12-23T23:00:00.000Z"]], "--planned")
    client.done("resume", job, "--from", start)
    equal(client.on_terminal("freezes", job).strip(), "nothing is paused", "after the cancellation")


def test_a_misspelt_zone_plans_no_pause_and_other_commands_warn() -> None:
    job, client = job_and_client("Europe/berlin")
    for period in (("--from", "2099-12-24", "--for", "1d"), ("--from", START, "--until", "23:59")):
        has(client.refused("pause", job, *period, code=USAGE), "write TZ=Europe/Berlin")
    equal(client.done("freezes", job, "--planned"), "", "nothing was planned")
    client.done("pause", job, "--from", START, "--for", "1d")
    client.done("history", job, "--since", "1d")
    for *command, option in (("resume", job, "--from"), ("pause", job, "--until"), ("ack", job, "--reason", "r", "--until"),
                             ("drain", job, "--until"), ("history", job, "--since"), ("report", job, "--rebooted-since"),
                             ("logs", job, "--firing"), ("trigger", job + "x", "--firing")):  # fmt: skip
        error = client.run(*command, option, "monday")[2]
        equal(len(re.findall("is read as UTC.*write TZ=Europe/Berlin", error)), 1, f"warnings of {command} in {error!r}")
    client.run("undrain", job)


def test_days_keep_the_time_of_day_but_hours_and_instants_do_not() -> None:
    job, client = job_and_client("Europe/Berlin")
    for start, length, hours in (("2032-03-26", "4d", 95), ("2032-10-29 18:00", "1w", 169), ("2032-03-27", "48h", 48),
                                 ("2032-03-26T00:00:00Z", "4d", 96), ("2032-10-31", "365d", 365 * 24)):  # fmt: skip
        (plan,) = client.json("pause", job, "--from", start, "--for", length)["freezes"]
        equal(plan["ttl_ms"], hours * 3600000, f"{length} from {start}")


def test_pause_refuses_to_shorten_an_active_pause() -> None:
    job, client = job_and_client("UTC")
    until = ("--until", name(time.time() + 86400), "--actor", "alice", "--reason", "schema change")
    for scope, typed in ((job, job), (f"{job}*", f"'{job}*'")):
        client.done("pause", scope, "--for", "1h")
        for _ in range(2):  # the first extends the pause, and the second repeats it
            client.done("pause", scope, *until)
        has(client.refused("pause", scope, "--for", "10m"), "already paused until", "by alice: schema change", f"baton resume {typed} ends")

    code, out, _ = client.run("pause", job, f"{job}@a", "--for", "10m")
    equal((code, [row[0] for row in columns_of(out)]), (REFUSED, [f"{job}@a"]), "the other argument is paused")
    kept = [one["scope"] for one in client.json("freezes", job)["freezes"] if one["actor"] == "alice" and one["remaining_ms"] > 3600000]
    equal(kept, [job, f"{job}*"], "the longer pauses")
    client.done("resume", f"{job}*")
    client.done("resume", job)
    client.done("pause", job, "--for", "10m")


def test_pause_refuses_to_shorten_a_plan_with_the_same_start() -> None:
    job, client = job_and_client("Europe/Berlin")
    client.done("pause", job, "--from", START, "--for", "3d", "--actor", "alice")
    error = client.refused("pause", job, "--from", START, "--for", "1d")
    has(error, "until 2099-12-27T00:00:00.000Z, by alice", f"baton resume {job} --from {START} cancels")
    for other in ((job, "--from", "2099-12-25"), (f"{job}*", "--from", START), (job,)):
        client.done("pause", *other, "--for", "1h")
    client.done("resume", job, "--from", START)
    client.done("pause", job, "--from", START, "--for", "1d")


def test_pause_points_out_likely_mistakes() -> None:
    job, client = job_and_client("Europe/Berlin")
    has(client.refused("pause", job, "--from", "2099-12-24", "--until", "2099-12-24", code=USAGE), "use --for 1d")
    has(client.refused("pause", job, "--from", "tomorrow 08:00", "--until", "tomorrow", code=USAGE), "use --until 00:00")
    has(says(client, "pause", job, "--from", "monday", "--until", "mon"), "following week", "use --for 1d", "--until 'mon 00:00'")
    client.done("pause", job, "--from", "monday", "--until", "mon 00:00")

    twice = ("--from", "2099-12-24", "--from", "2099-12-31")
    has(says(client, "pause", job, *twice, "--for", "1d"), "only the last one counts (2099-12-31)")
    has(says(client, "resume", job, *twice), "only the last one counts (2099-12-31)")

    has(says(client, "pause", f"{job}.*", "--from", START, "--for", "1d"), "matches no job", f"did you mean {job}")
    has(says(client, "pause", f"{job}@c*", "--for", "1s"), "matches no job")
    client.done("pause", f"{job}.*", "--for", "1s", "--allow-empty")
    client.done("pause", f"{job}*", f"{job}@a*", "--for", "1s")
