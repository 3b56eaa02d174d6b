"""The `baton` program against real nodes: what each subcommand does, prints and ends with."""

import json
import re
import signal
import subprocess
import time

import harness
import marks
from harness import blast, check, equal, leader_and_follower, post_bytes, unique, wait_for
from program import LOST, OK, OUTPUT, REFUSED, USAGE, Client, columns_of, without_colour


# ---- locks ----


@marks.quick
def test_a_lock_from_acquire_to_release():
    leader, follower = leader_and_follower()
    client, schedule = Client(follower, BATON_HOLDER="host-a"), unique("command")
    token = client.done("acquire", schedule, "--ttl", "10m", "--metadata", '{"pid": 1}').strip()
    held = leader.status(schedule).json["holders"][0]
    got = [held[name] for name in ("token", "holder", "ttl_ms", "metadata")]
    equal(got, [int(token), "host-a", 600000, {"pid": 1}], "the lock")
    equal(client.refused("acquire", schedule, "--ttl", "10m", "--holder", "host-b"),
          f"schedule {schedule} skipped — lock held by peer host-a", "who comes second")  # fmt: skip
    equal(client.done("renew", schedule, token, "--ttl", "20m"), "", "renew prints")
    equal(leader.status(schedule).json["holders"][0]["ttl_ms"], 1200000, "the TTL after renew")
    row = columns_of(client.done("list", schedule))[0]
    equal((row[0], row[1], row[2]), (schedule, "host-a", token), "the list")
    check(re.fullmatch(r"19m\d\ds|20m", row[3]), f"what is left: {row}")
    equal(client.done("list", schedule, "--held-by", "host-b"), "", "the list of another holder")
    listed = client.json("list", schedule)
    equal((len(listed["locks"]), listed["next"]), (1, None), "the list as JSON")
    shown = dict(columns_of(client.done("show", schedule)))
    equal((shown["schedule"], shown["lock"], shown["waiting"], shown["frozen"]), (schedule, "held", "0", "no"), "show")
    equal(shown["slots"], "1", "the slots without a policy")
    check(shown["holder"].startswith(f"host-a, token {token}, "), f"the holder: {shown}")
    equal(client.done("release", schedule, token, "--exit-code", "0"), "", "release prints")
    equal(dict(columns_of(client.done("show", schedule)))["lock"], "free", "the lock after release")
    runs = columns_of(client.done("runs", schedule))
    equal((len(runs), runs[0][:3]), (1, [token, "host-a", "succeeded"]), "the runs")
    equal(client.json("runs", schedule), leader.request("GET", f"/schedules/{schedule}/runs").json, "the runs as JSON")
    for command in ("renew", "release"):
        check("no longer held" in client.refused(command, schedule, int(token) + 10**9, code=LOST), "a lost lock")


def test_acquire_in_a_shell_script():
    leader, _ = leader_and_follower()
    schedule = unique("command")
    script = f"""
        token=$('{harness.BATON}' acquire {schedule} --ttl 1m --occurrence 2026-03-01T02:00:00Z) || exit 9
        again=$('{harness.BATON}' acquire {schedule} --ttl 1m) && exit 8
        '{harness.BATON}' release {schedule} "$token" --outcome succeeded || exit 7
        echo "$token.$again"
    """
    done = Client(leader).shell(script)
    run = leader.request("GET", f"/schedules/{schedule}/runs").json["runs"][0]
    equal((done.returncode, done.stdout), (0, f"{run['token']}.\n"), f"the script, {done.stderr}")
    equal(run["outcome"], "succeeded", "the run")
    said = Client(leader).refused("acquire", schedule, "--ttl", "1m", "--occurrence", "2026-03-01T03:00:00+01:00")
    check("already succeeded" in said, said)


def test_a_script_that_outlives_the_lock_of_acquire_gets_its_real_duration():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader), unique("command")
    token = client.done("acquire", schedule, "--ttl", "1m").strip()
    client.done("revoke", schedule, token, "--force", "--reason", "test")
    client.run("release", schedule, token, "--exit-code", "0")
    run = leader.request("GET", f"/schedules/{schedule}/runs").json["runs"][0]
    equal(run.get("outlived_lock"), True, f"the run {run}")


def test_waiting_for_a_lock():
    leader, follower = leader_and_follower()
    client, schedule = Client(follower), unique("command")
    token = client.done("acquire", schedule, "--ttl", "1m", "--holder", "a").strip()
    waiter = client.start("acquire", schedule, "--ttl", "1m", "--wait", "1m", "--holder", "b", stdout=subprocess.PIPE)
    wait_for(lambda: leader.status(schedule).json["waiting"] == 1, "it waits")
    client.done("release", schedule, token)
    out, _ = waiter.communicate(timeout=20)
    equal(leader.status(schedule).json["holders"][0]["token"], int(out), "the token that was waited for")


def test_a_lock_whose_token_nobody_gets_is_given_back():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader), unique("command")
    with open("/dev/full", "w", encoding="ascii") as full:
        process = client.start("acquire", schedule, "--ttl", "1m", stdout=full, stderr=subprocess.PIPE)
        error = process.communicate(timeout=20)[1].decode()
    said = "baton: can't write the output: No space left on device\n"
    equal((process.returncode, error), (OUTPUT, said), "a full disk")
    status = leader.status(schedule).json
    equal((status["held"], status["last_run"]["outcome"]), (False, "abandoned"), "the lock")


def test_options_leave_out_the_timetable_and_a_runs_details():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader), unique("command")
    client.done("schedule", "set", schedule, "--cron", "0 3 1 1 *")
    check("timetable" in client.done("schedule", "get", schedule), "a timetable alone is shown")
    check("no policy" in client.refused("schedule", "get", schedule, "--policy"), "but it is no policy")
    client.done("schedule", "set", schedule, "--estimate", "1s")
    shown = client.done("schedule", "get", schedule, "--policy")
    check("estimate" in shown and "timetable" not in shown, shown)
    client.run("run", schedule, "--ttl", "1m", "--", "false")
    equal([client.done("runs", schedule, *options).count("\t") + 1 for options in ([], ["--brief"])], [12, 10], "columns")


def test_refusals_say_what_to_do():
    leader, _ = leader_and_follower()
    client, schedule, group = Client(leader), unique("command"), unique("group")
    said = client.refused("acquire", schedule, "--ttl", "1m", "--estimate", "40s")
    equal(said, "the TTL must cover the estimate and its margin: give --ttl 70s or more", "a short TTL")
    check("--ttl 7d or less" in client.refused("acquire", schedule, "--ttl", "8d"), "a long TTL")
    check("give --ttl" in client.refused("acquire", schedule, code=USAGE), "no TTL")
    check("1 to 256" in client.refused("acquire", "a b", "--ttl", "1m", code=USAGE), "a wrong name")
    client.done("freeze", schedule, "--for", "2h", "--reason", "moving\x1b[2J", "--actor", "alice")
    said = client.refused("acquire", schedule, "--ttl", "1m")
    pattern = rf"{schedule} is frozen, by alice, for another (119m|2h), because: moving\\x1b\[2J; .*unfreeze.*"
    check(re.fullmatch(pattern, said), said)
    client.done("unfreeze", schedule)
    client.done("group", "set", group, "--slots", "0")
    client.done("schedule", "set", schedule, "--group", group)
    check(group in client.refused("acquire", schedule, "--ttl", "1m"), "a full group")
    client.done("schedule", "set", schedule, "--min-hold", "1h", "--group", "")
    token = client.done("acquire", schedule, "--ttl", "1m", "--occurrence", "1").strip()
    client.done("release", schedule, token, "--outcome", "failed")
    check("try again in 59m" in client.refused("acquire", schedule, "--ttl", "1m"), "it cools down")
    code, out, _ = client.run("acquire", schedule, "--ttl", "1m", "--json")
    equal((code, json.loads(out)["code"]), (REFUSED, "cooling_down"), "the problem as JSON")


def test_revoke():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader), unique("command")
    token = client.done("acquire", schedule, "--ttl", "1m").strip()
    row = columns_of(client.done("revoke", schedule, token, "--reason", "because"))[0]
    equal((row[0], row[2]), (token, "revoked"), "what was revoked")
    run = leader.request("GET", f"/schedules/{schedule}/runs").json["runs"][0]
    check(re.fullmatch(r"[!-~]+@[!-~]+", run["actor"]) and run["reason"] == "because", f"who and why: {run}")
    client.refused("renew", schedule, token, code=LOST)
    equal(leader.status(schedule).json["held"], True, "it stays taken")
    equal(len(client.json("revoke", schedule, "--reason", "dead", "--force")["revoked"]), 1, "by force")
    equal(leader.status(schedule).json["held"], False, "it is free")
    said = "baton: the lock was not held: nothing was revoked\n"
    equal(client.run("revoke", schedule, "--reason", "again"), (OK, "", said), "nothing to revoke")


# ---- policies, groups, freezes ----


def test_schedules():
    leader, follower = leader_and_follower()
    client, schedule, group = Client(follower), unique("command"), unique("group")
    out = client.done("group", "set", group, "--slots", "2")
    equal(out, f"group\t{group}\nslots\t2\nheld\t0\nschedules\t0\n", "group set")
    set_to = ["--estimate", "45m", "--margin", "5m", "--max-ttl", "4h", "--min-hold", "90s", "--slots", "3"]
    set_to += ["--group", group, "--max-attempts", "2", "--expected-every", "1d"]
    set_to += ["--description", "dumps\tall \x1b[31m"]
    out = client.done("schedule", "set", schedule, *set_to)
    wanted = f"schedule\t{schedule}\nestimate\t45m\nmargin\t5m\nlongest ttl\t4h\nleast gap\t90s\nslots\t3\n"
    wanted += f"group\t{group}\nattempts\t2\nexpected every\t1d\ndescription\tdumps\\tall \\x1b[31m\n"
    equal(out, wanted, "schedule set")
    equal(dict(columns_of(client.done("show", schedule)))["slots"], "3", "the slots that show prints")
    got = client.json("schedule", "get", schedule)
    equal(got, leader.request("GET", f"/schedules/{schedule}").json, "schedule get")
    equal((got["estimated_duration_ms"], got["description"]), (2700000, "dumps\tall \x1b[31m"), "what was set")
    check("overdue\tno\n" in client.done("schedule", "get", schedule), "schedule get for people")
    wanted = f"{schedule}\t45m\t5m\t3\t{group}\t2\t1d\tdumps\\tall \\x1b[31m\n"
    equal(client.done("schedule", "list", schedule), wanted, "schedule list")
    equal(client.done("group", "list", group), f"{group}\t2\t0\t1\n", "group list")
    equal(client.json("group", "get", group), {"name": group, "slots": 2, "held": 0, "schedules": 1}, "group get")
    check("in use" in client.refused("group", "rm", group), "a group in use")
    equal(client.done("schedule", "rm", schedule), "", "schedule rm")
    equal(client.refused("schedule", "get", schedule), f"there is no policy for schedule {schedule}", "it is gone")
    equal(client.done("group", "rm", group), "", "group rm")
    equal(client.refused("group", "rm", group), f"there is no group {group}", "it is gone")


def test_freezes():
    leader, _ = leader_and_follower()
    client, scope = Client(leader), unique("command") + "*"
    out = dict(columns_of(client.done("freeze", scope, "--for", "90s", "--reason", "für euch")))
    equal((out["scope"], out["reason"]), (scope, "für euch"), "freeze")
    check(re.fullmatch(r"[!-~]+@[!-~]+", out["by"]), f"who: {out}")
    equal(columns_of(client.done("freezes", scope[:-1]))[0][4], "für euch", "freezes")
    equal(client.json("freezes", scope[:-1])["freezes"][0]["ttl_ms"], 90000, "freezes as JSON")
    equal(client.done("unfreeze", scope), "", "unfreeze")
    equal(client.refused("unfreeze", scope), f"there is no freeze {scope}", "it is lifted")


# ---- lists, pipes, terminals ----


def test_members():
    leader, follower = leader_and_follower()
    client = Client(follower)
    equal(client.refused("member", "rm", "nobody"), "there is no member nobody", "one that isn't there")
    check("fewer than" in client.refused("member", "rm", leader.name), "one that is needed")


def test_lists_are_whole_and_head_is_quiet():
    leader, _ = leader_and_follower()
    client, prefix = Client(leader), unique("many") + "."
    names = [f"{prefix}{i:04}" for i in range(2100)]
    requests = [post_bytes(f"/locks/{name}", {"holder": "h", "ttl_ms": 600000}) for name in names]
    equal(blast(leader.http_port, requests), {201: 2100}, "the locks")
    equal([row[0] for row in columns_of(client.done("list", prefix))], names, "the list")
    listed = client.json("list", prefix)
    equal(([lock["schedule_id"] for lock in listed["locks"]], listed["next"]), (names, None), "the list as JSON")
    process = client.start("list", prefix, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    process.stdout.readline()
    process.stdout.close()  # as `head` does
    equal((process.stderr.read(), process.wait(20)), (b"", -signal.SIGPIPE), "baton list | head")


def test_a_terminal():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader, BATON_HOLDER="host-a"), unique("command")
    token = client.done("acquire", schedule, "--ttl", "10m", "--occurrence", "x" * 100).strip()
    out = client.on_terminal("list", schedule)
    title, row = without_colour(out).splitlines()
    equal(title.split(), ["SCHEDULE", "HOLDER", "TOKEN", "LEFT", "SINCE", "OCCURRENCE"], "the titles")
    equal((len(row), row[-2:]), (80, "x…"), f"the width of {row!r}")
    equal(row.find("host-a"), title.find("HOLDER"), "texts begin together")
    equal(row.find(token, row.find("host-a")) + len(token), title.find("TOKEN") + 5, "numbers end together")
    acquired = leader.status(schedule).json["holders"][0]["acquired_at"]
    local = time.strptime(acquired[:19], "%Y-%m-%dT%H:%M:%S")
    hour = (local.tm_hour + 9) % 24  # in Tokyo
    check(f" {hour:02}:{acquired[14:19]} " in row, f"{acquired} as local time in {row!r}")
    check("x" * 100 in without_colour(client.on_terminal("list", schedule, columns=300)), "a wide one gets it whole")
    check("\x1b[" in out, f"colour: {out!r}")
    client.environment["NO_COLOR"] = "1"
    check("\x1b" not in client.on_terminal("list", schedule), "NO_COLOR")
    del client.environment["NO_COLOR"]
    client.environment["TERM"] = "dumb"
    check("\x1b" not in client.on_terminal("list", schedule), "a dumb terminal")
    equal(client.on_terminal("list", "nothing-"), "no lock is held\n", "nothing")


def test_texts_of_others_cannot_touch_a_terminal():
    leader, _ = leader_and_follower()
    client, schedule = Client(leader, NO_COLOR="1"), unique("command")
    bad = "a\x1b]0;x\x07\x9b2J\u202eb\nc"
    client.done("schedule", "set", schedule, "--description", bad)
    client.done("freeze", schedule, "--for", "1h", "--reason", bad)
    client.done("acquire", schedule + "-a", "--ttl", "1m", "--metadata", json.dumps({"k": bad}))
    client.done("revoke", schedule + "-a", "--reason", bad)
    for command in ("schedule get", "schedule list", "freezes", "runs -a", "show -a", "list"):
        words = command.removesuffix(" -a").split()
        arguments = [*words, schedule + ("-a" if command.endswith("-a") else "")]
        for more in ([], ["--json"]):
            out = client.on_terminal(*arguments, *more, columns=400)
            check(not re.search("[\x00-\x09\x0b-\x1f\x7f-\x9f\u202e]", out), f"{arguments} {more}: {out!r}")
    out = client.on_terminal("schedule", "get", schedule, "--json")
    equal(json.loads(out)["description"], bad, "as JSON it is still the same")
    client.done("unfreeze", schedule)
