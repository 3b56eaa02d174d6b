"""baton firings, trigger, schedule, release and watch with timetables, and against a server that has none."""

import shlex
import subprocess

import marks
from harness import Cluster, blast, check, equal, leader_and_follower, unique, wait_for
from ledger import daily, declare, declare_daily, firings, name, seconds, timetable
from program import OK, USAGE, Client, columns_of, without_colour
from test_backup import new_node
from test_client_watch import readers
from test_occurrence_spellings import wall_clock_at


def run_once(client, schedule, occurrence, *result, warning=""):
    code, out, error = client.run("acquire", schedule, "--ttl", "10m", "--occurrence", occurrence)
    check(code == OK and (warning in error if warning else not error), f"acquire {occurrence}: {code} {error}")
    token = out.strip()
    client.done("release", schedule, token, *result)
    return token


@marks.quick
def test_a_failed_firing_is_shown_with_its_reason():
    leader, follower = leader_and_follower()
    client, schedule = Client(follower, BATON_HOLDER="host-a"), unique("firings")
    equal(client.done("firings", schedule), "", "no ledger")
    current = declare_daily(leader, schedule)
    token = run_once(client, schedule, current, "--exit-code", "3", "--message", "disk\tfull")
    record = firings(leader, schedule)[0]
    wanted = [record["planned_at"], "failed", "exit_code", "1", "host-a", "3", current, "1", "-", "-", "-", token]
    equal(columns_of(client.done("firings", schedule)), [[*wanted, record["started_at"], record["ended_at"], "disk\\tfull"]], "a pipe")
    equal(client.json("firings", schedule), {"firings": [record]}, "JSON")
    title, row = without_colour(client.on_terminal("firings", schedule)).splitlines()
    equal(title.split(), ["PLANNED", "STATE", "REASON", "ATTEMPTS", "HOLDER", "EXIT", "MESSAGE"], "the titles")
    equal(row.split()[2:], ["failed", "exit_code", "1", "host-a", "3", "disk\\tfull"], "a terminal")
    equal(columns_of(client.done("runs", schedule))[0][10:], ["3", "disk\\tfull"], "baton runs")
    check("exit code 3, message: disk" in client.done("show", schedule), "baton show")
    problem = f"failed, exit_code, {record['planned_at']}, on host-a"
    equal(dict(columns_of(client.done("schedule", "get", schedule)))["last problem"], problem, "schedule get")
    equal(columns_of(client.done("schedule", "list", schedule))[0][12], problem, "schedule list")


def test_release_reports_results():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader), unique("results")
    results = (["--exit-code", "0"], ["--outcome", "ended"], ["--outcome", "succeeded", "--exit-code", "24"])
    for number, result in enumerate(results):
        run_once(client, schedule, f"run-{number}", *result)
    got = [(row[2], row[10:]) for row in columns_of(client.done("runs", schedule))]
    equal(got, [("succeeded", ["24", "-"]), ("ended", []), ("succeeded", ["0", "-"])], "outcomes, and the extra columns")
    token = client.done("acquire", schedule, "--ttl", "1m").strip()
    check("message" in client.refused("release", schedule, token, "--message", "x" * 1025, code=USAGE), "too long")
    equal(leader.status(schedule).json["held"], True, "nothing has changed")


def test_marks_and_the_limit():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader, BATON_HOLDER="host-a"), unique("marks")
    at_s = seconds(declare_daily(leader, schedule))
    run_once(client, schedule, name(at_s + 7), "--exit-code", "0", warning="isn't a firing")
    run_once(client, schedule, name(at_s + 365 * 86400), "--exit-code", "0", warning="ahead")
    opened = dict(columns_of(client.done("trigger", schedule, "--reason", "a rerun")))["occurrence"]
    got = [(row[1], row[6], row[9], row[10]) for row in columns_of(client.done("firings", schedule))]
    wanted = [("succeeded", name(at_s + 365 * 86400), "ahead", "-"), ("open", opened, "trigger", "nobody_asked")]
    equal(got, [*wanted, ("succeeded", name(at_s + 7), "unplanned", "-")], "the marks")
    equal(len(columns_of(client.done("firings", schedule, "--limit", "2"))), 2, "--limit")
    check("trigger, so far nobody_asked" in client.on_terminal("firings", schedule, columns=120), "a terminal")
    shown = dict(columns_of(client.done("schedule", "get", schedule)))
    equal((shown["open triggers"], shown["last unplanned"]), (opened, f"{name(at_s + 7)}, by host-a"), "schedule get")
    check("no timetable" in client.refused("trigger", unique("marks")), "nothing to trigger")


@marks.unsanitized
def test_a_gap_is_one_row_with_its_count():
    node = new_node("n1")
    try:
        node.start(env=wall_clock_at("2027-03-01 10:10:00")).wait_ready()
        client = Client(node)
        client.done("schedule", "set", "often", "--cron", "30-59 10-12 * * *", "--window", "1s")
        equal(node.stop(), 0, "exit")
        node.start(env=wall_clock_at("2027-03-01 13:20:00")).wait_ready()
        wanted = [["missed", "service_down", "90", "2027-03-01T10:30:00.000Z"]]
        wait_for(lambda: [row[1:3] + row[7:9] for row in columns_of(client.done("firings", "often"))] == wanted, "the gap", pause=0.05)
        check("90 firings" in client.on_terminal("firings", "often"), "the count fits a terminal of 80 columns")
        check("90 firings" in client.done("schedule", "list"), "schedule list")
    finally:
        node.stop()


@marks.quick
def test_policy_and_timetable_are_set_independently():
    leader, follower = leader_and_follower()
    client, schedule = Client(follower), unique("set")
    options = ["--cron", "0 3 1 1 *", "--timezone", "Europe/Berlin", "--window", "2h", "--attempts", "3", "--retry-delay", "90s"]
    shown = dict(columns_of(client.done("schedule", "set", schedule, *options, "--enforced")))
    stored = timetable(leader, schedule).json
    keys = ("cron", "timezone", "window_ms", "max_attempts", "retry_delay_ms", "enforced")
    equal([stored[key] for key in keys], ["0 3 1 1 *", "Europe/Berlin", 7200000, 3, 90000, True], "the timetable")
    equal((shown["schedule"], shown["timetable"], shown["next firing"]), (schedule, "0 3 1 1 *", stored["next_at"]), "the output")
    equal(leader.request("GET", f"/schedules/{schedule}").status, 404, "no policy is created")
    equal(client.json("schedule", "get", schedule), {"schedule_id": schedule, "timetable": stored}, "only a timetable")

    client.done("schedule", "set", schedule, "--slots", "2")
    equal(timetable(leader, schedule).json, stored, "a policy leaves the timetable alone")
    client.done("schedule", "set", schedule, "--window", "3h")
    equal(client.json("schedule", "get", schedule)["slots"], 2, "and the reverse")


def test_schedule_set_changes_only_what_it_names():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader), unique("keep")
    hour = 3600000
    policy = {"safety_margin_ms": 30000, "slots": 1, "max_attempts": 1, "expected_every_ms": None, "description": None}
    times = {"cron": "0 3 1 1 *", "every_ms": None, "timezone": "UTC", "window_ms": None, "max_attempts": 1, "enforced": False}
    client.done("schedule", "set", schedule, "--slots", "1", "--cron", times["cron"])
    for command, in_policy, in_times in (
        ("--expected-every 1h --description 0 --margin 0", {"expected_every_ms": hour, "description": "0", "safety_margin_ms": 0}, {}),
        ("--max-attempts 3 --slots 2", {"max_attempts": 3, "slots": 2}, {}),
        ("--timezone Europe/Berlin --window 2h", {}, {"timezone": "Europe/Berlin", "window_ms": 2 * hour}),
        ("--enforced", {}, {"enforced": True, "max_attempts": 3}),
        ("--cron '0 4 1 1 *'", {}, {"cron": "0 4 1 1 *"}),
        ("--max-attempts 2", {"max_attempts": 2}, {"max_attempts": 2}),
        ("--cron 'CRON_TZ=Asia/Tokyo 0 5 1 1 *'", {}, {"cron": "0 5 1 1 *", "timezone": "Asia/Tokyo"}),
        ("--every 365d", {}, {"cron": None, "every_ms": 365 * 24 * hour, "timezone": "UTC"}),
        ("--window 0 --attempts ''", {}, {"window_ms": None, "max_attempts": 1}),
        ("--cron '0 3 1 1 *' --timezone Asia/Tokyo", {}, {"cron": "0 3 1 1 *", "every_ms": None, "timezone": "Asia/Tokyo"}),
        ("--timezone '' --description '' --margin ''", {"description": None, "safety_margin_ms": 30000}, {"timezone": "UTC"}),
        ("--slots 0 --expected-every 0", {"slots": 1, "expected_every_ms": None}, {}),
    ):
        equal(client.run("schedule", "set", schedule, *shlex.split(command))[::2], (0, ""), command)
        policy, times = policy | in_policy, times | in_times
        got = client.json("schedule", "get", schedule)
        equal(({key: got[key] for key in policy}, {key: got["timetable"][key] for key in times}), (policy, times), command)
    check("give a setting" in client.refused("schedule", "set", schedule, code=USAGE), "no option")
    client.done("schedule", "set", schedule, "--max-attempts", "3", "--window", "2h")
    code, _, error = client.run("schedule", "rm", schedule)
    check(code == 0 and "no longer enforced" in error, error)
    got = client.json("schedule", "get", schedule)
    equal(("slots" in got, {key: got["timetable"][key] for key in times}), (False, times | {"enforced": False}), "after rm")


def test_schedule_rm_keeps_the_settings_that_a_host_has_declared():
    leader, _ = leader_and_follower()
    client, job = Client(leader), unique("own")
    declare(leader, job, cron="0 3 1 1 *", timezone="UTC", holder="a", window_ms=3600000, max_attempts=2)
    client.done("schedule", "set", job, "--enforced")
    equal(client.run("schedule", "rm", job)[0], 0, "rm")
    stored = timetable(leader, job).json
    equal([stored[key] for key in ("enforced", "window_ms", "max_attempts", "conflicts")], [False, 3600000, 2, []], "after rm")


def test_schedule_rm_keeps_the_settings_if_a_host_disagrees_with_the_admin():
    leader, _ = leader_and_follower()
    client, job = Client(leader), unique("disputed")
    own = {"cron": "0 3 1 1 *", "timezone": "UTC", "holder": "a", "window_ms": 3600000, "max_attempts": 2}
    declare(leader, job, **own)
    client.done("schedule", "set", job, "--cron", "0 4 1 1 *", "--enforced")
    leader.request("POST", f"/locks/{job}", {"holder": own.pop("holder"), "ttl_ms": 60000, "timetable": own})
    equal(timetable(leader, job).json["conflicts"], ["a"], "the host that disagrees")
    equal(client.run("schedule", "rm", job)[0], 0, "rm")
    stored = timetable(leader, job).json
    equal([stored[key] for key in ("enforced", "window_ms", "max_attempts")], [False, 3600000, 2], "after rm")


def test_schedule_rm_resets_what_schedule_set_gave_without_enforced():
    leader, _ = leader_and_follower()
    client, job = Client(leader), unique("given")
    client.done("schedule", "set", job, "--cron", "0 3 1 1 *", "--timezone", "UTC", "--window", "2h", "--attempts", "3")
    equal(client.done("schedule", "rm", job), "", "rm without a policy")
    stored = timetable(leader, job).json
    equal([stored[key] for key in ("cron", "window_ms", "max_attempts")], ["0 3 1 1 *", None, 1], "after rm")
    hint = "to remove its timetable, add --timetable, or --purge to remove its history too"
    equal(client.refused("schedule", "rm", job), f"there is no policy for schedule {job}: {hint}", "nothing is left to reset")


def test_a_rolling_job_is_enforced_with_the_timetable_of_its_hosts():
    leader, _ = leader_and_follower()
    client, job = Client(leader), unique("enforce")
    declare(leader, f"{job}@a", cron="0 3 1 1 *", timezone="Asia/Tokyo", holder="a", constraints={"job": job})
    client.done("schedule", "set", job, "--cron", "0 4 1 1 *", "--enforced")
    copy = timetable(leader, f"{job}@a").json
    equal((copy["cron"], copy["timezone"], copy["enforced"]), ("0 4 1 1 *", "Asia/Tokyo", True), "the host's copy")
    equal(client.run("schedule", "rm", job)[0], 0, "rm without a policy")
    equal((timetable(leader, job).status, timetable(leader, f"{job}@a").json["enforced"]), (404, False), "after rm")


@marks.takes(3)
def test_schedule_set_and_rm_reach_every_page_of_a_rolling_jobs_hosts():
    leader, _ = leader_and_follower()
    client, job = Client(leader), unique("many")
    hosts = [f"h{number:03}" for number in range(205)]  # a page has at most 200
    for host in hosts:
        declare(leader, f"{job}@{host}", cron="0 3 1 1 *", timezone="Asia/Tokyo", holder=host, constraints={"job": job})
    shown = client.json("schedule", "set", job, "--cron", "0 4 1 1 *")
    equal((shown["schedule_id"], shown["timetable"]["schedule_id"]), (job, job), "the name")
    moved = [timetable(leader, f"{job}@{host}").json for host in hosts]
    equal({(each["cron"], each["timezone"]) for each in moved}, {("0 4 1 1 *", "Asia/Tokyo")}, "the hosts' timetables")
    client.done("schedule", "rm", job, "--timetable")
    equal(leader.request("GET", f"/timetables?prefix={job}").json["timetables"], [], "after rm")


def test_an_invalid_timetable_changes_nothing():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader), unique("invalid")
    for options, wanted in (
        (["--cron", "0 0 30 2 *"], "never fires"),
        (["--cron", "61 * * * *"], "--cron: "),
        (["--cron", "@daily", "--timezone", "Mars/Olympus"], "--timezone: "),
        (["--cron", "CRON_TZ=Asia/Tokyo @daily", "--timezone", "UTC"], "omit --timezone"),
        (["--every", "1500ms"], "--every: "),
        (["--every", "1h", "--timezone", "Asia/Tokyo"], "requires --cron"),
        (["--every", "1h", "--cron", "@daily"], "either --cron or --every"),
        (["--enforced"], "either --cron or --every"),
        (["--cron", ""], "schedule rm JOB --timetable"),
        (["--every", "1h", "--window", "10m", "--estimate", "10m"], "--window 10m30s or more"),
        (["--every", "1h", "--max-ttl", "8d"], "max_ttl_ms"),
    ):
        said = client.refused("schedule", "set", schedule, "--slots", "2", *options, code=USAGE)
        check(wanted in said, f"{options}: {said}")
    equal(client.done("schedule", "list", schedule), "", "neither a policy nor a timetable")


def test_the_list_merges_policies_and_timetables():
    leader, _ = leader_and_follower()
    client, prefix = Client(leader), unique("merged") + "."
    client.done("schedule", "set", prefix + "a", "--description", "policy")
    stored = declare(leader, prefix + "b", cron="0 3 1 1 *", holder="host-b")
    declare(leader, prefix + "b", cron="0 4 1 1 *", holder="host-a", replace=False)
    client.done("schedule", "set", prefix + "c", "--max-attempts", "2", "--every", "365d", "--attempts", "5")
    rows = columns_of(client.done("schedule", "list", prefix))
    equal(rows[0], [prefix + "a", "0s", "30s", "1", "-", "1", "-", "policy"], "a line without a timetable has its 8 columns")
    equal(rows[1], [prefix + "b", *"----1--", "0 3 1 1 *", "UTC", stored["next_at"], "host-a", "-"], "only a timetable")
    equal((len(rows), rows[2][3], rows[2][5], rows[2][8]), (3, "1", "5", "@every 365d"), "both")
    listed = client.json("schedule", "list", prefix)
    got = [[each["schedule_id"][-1] for each in listed[key]] for key in ("schedules", "timetables")]
    equal(got, [["a", "c"], ["b", "c"]], "JSON")


def test_the_list_spans_pages():
    node = new_node("n1")
    try:
        node.start().wait_ready()
        declare(node, "s0000", cron="0 3 1 1 *")
        names = [f"s{number:04}" for number in range(2400)]
        requests = []
        for number, schedule in enumerate(names):
            route, body = ("", "{}") if number % 2 else ("/timetable", '{"cron":"0 3 1 1 *"}')
            requests.append(f"PUT /schedules/{schedule}{route} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        equal(blast(node.http_port, requests), {200: len(names)}, "the requests")
        equal([row[0] for row in columns_of(Client(node).done("schedule", "list"))], names, "each once, in order")
        listed = Client(node).json("schedule", "list")
        equal((len(listed["schedules"]), len(listed["timetables"])), (1200, 1200), "JSON")
    finally:
        node.stop()


def test_each_part_of_a_schedule_can_be_removed():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader), unique("remove")
    cron, at_s = daily()
    client.done("schedule", "set", schedule, "--slots", "1", "--cron", cron)
    run_once(client, schedule, name(at_s), "--exit-code", "0")
    client.refused("acquire", schedule, "--ttl", "1m", "--occurrence", name(at_s))
    client.done("schedule", "rm", schedule, "--occurrences")
    token = client.done("acquire", schedule, "--ttl", "1m", "--occurrence", name(at_s)).strip()
    check("held" in client.refused("schedule", "delete", schedule, "--purge"), "not while it is held")
    client.done("release", schedule, token, "--exit-code", "0")
    client.refused("schedule", "rm", schedule, "--timetable", "--purge", code=USAGE)
    client.done("schedule", "rm", schedule, "--timetable")
    check("timetable" not in client.json("schedule", "get", schedule), "the policy remains")
    equal(client.refused("schedule", "rm", schedule, "--timetable"), f"there is no timetable for schedule {schedule}", "twice")
    client.done("schedule", "delete", schedule, "--purge")
    equal([client.done(*command.split(), schedule) for command in ("firings", "runs", "schedule list")], [""] * 3, "nothing is left")


def test_watch_shows_the_events_of_firings():
    with Cluster(1).start() as cluster:
        watch_firings(cluster.leader())


def watch_firings(leader):
    client, schedule = Client(leader, BATON_HOLDER="host-a"), unique("watch")
    kinds = "missed,failed,triggered,timetable,mismatch"
    watcher = client.start("watch", "--schedule", schedule, "--only", kinds, stdout=subprocess.PIPE, text=True)
    wait_for(lambda: readers(leader) == 1, "it is connected")
    cron, at_s = daily()
    declare(leader, schedule, cron=cron)
    run_once(client, schedule, name(at_s), "--exit-code", "3")
    run_once(client, schedule, name(at_s + 7), "--exit-code", "0", warning="isn't a firing")
    opened = client.json("trigger", schedule)["occurrence"]
    declare(leader, schedule, every_ms=1000)
    seen = {}
    while "missed" not in seen:
        _, kind, subject, rest = watcher.stdout.readline().rstrip("\n").split("\t")
        equal(subject, schedule, "the subject")
        seen.setdefault(kind, rest)
    watcher.terminate()
    watcher.communicate()
    check(seen.pop("missed").startswith("nobody_asked, occurrence "), "the reason of the miss")
    check(seen.pop("mismatch").startswith("unplanned, by host-a"), "the mismatch")
    failed = f"exit_code, occurrence {name(at_s)}, on host-a, exit code 3"
    equal(seen, {"timetable": f"{cron}, UTC", "failed": failed, "triggered": f"occurrence {opened}"}, "the other lines")
