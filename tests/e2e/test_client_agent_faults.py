"""`baton agent` and `baton run` beside a broken or dead host, a freeze, an outage, a rename and an update of tzdata."""

import datetime
import os
import pathlib
import re
import signal
import struct
import time

import marks
from client_setups import Balancer
from fleet import process_tree, send
from harness import equal, free_port, wait_for
from runs import Run, is_alive
from test_client_agent import FIRED, YEAR, Agent, clock, fresh, job, known, nodes
from test_client_agent_firings import ON_TIME, THREE, children, gated, new_path, nightly, record, reload, stop, timetable, wait_state

ONLY_ON_B = f'{FIRED}; [ "$BATON_HOLDER" = node-b ] || no-such-program'


def runs_of(schedule):
    """Its attempts, oldest first."""
    return [run for run in nodes()[0].request("GET", f"/schedules/{schedule}/runs").json["runs"][::-1] if run["outcome"] != "abandoned"]


def declare(schedule, holder):
    body = {"cron": "0 3 * * *", "max_attempts": 3, "holder": holder}
    equal(nodes()[0].request("PUT", f"/schedules/{schedule}/timetable", body).status, 200, "declared")


# ---- a broken host ----


def test_after_a_failure_the_agent_waits_for_a_host_that_has_not_asked_yet_also_after_a_restart_and_a_reload():
    schedule = fresh()
    declare(schedule, "node-b")
    jobs = [nightly(schedule, ONLY_ON_B, attempts=3)]
    with Balancer([nodes()[0].http_port]) as proxy:
        broken = Agent(jobs, endpoints=[proxy.url], at=f"{YEAR}-03-01 02:00:00")
        wait_for(lambda: len(timetable(schedule)["declarers"]) == 2, "both have declared")
        name = nodes()[0].request("POST", f"/schedules/{schedule}/trigger", {}).json["occurrence"]
        broken.wait_log("exit_code=127")
        for event in ("failure", "restart", "reload"):
            if event == "restart":
                stop(broken)
                broken.start()
            elif event == "reload":
                reload(broken, [*jobs, nightly(fresh(), "true")])
            asked = proxy.requests.count(b"/runs ")
            wait_for(lambda asked=asked: proxy.requests.count(b"/runs ") >= asked + 3, f"it waits for its peer after the {event}")
        healthy = Agent(jobs, holder="node-b", at=f"{YEAR}-03-01 02:00:00")
        wait_state(schedule, "succeeded", name)
        stop(broken, healthy)
    equal([run["holder"] for run in runs_of(schedule)], ["node-a", "node-b"], "the attempts")


def test_after_a_failure_baton_run_lets_the_other_host_go_first():
    schedule = fresh()
    declare(schedule, "node-b")
    options = ["--cron", "0 3 * * *", "--timezone", "UTC", "--attempts", "3", "--occurrence", "by-hand"]
    broken = Run(nodes()[0], schedule, "false", options=options)
    wait_for(lambda: [run["outcome"] for run in runs_of(schedule)] == ["failed"], "the first attempt has failed")
    equal((Run(nodes()[0], schedule, "true", options=options, holder="node-b").wait(), broken.wait()), (0, 1), "exit codes")
    equal([run["holder"] for run in runs_of(schedule)], ["a", "node-b"], "the attempts")


def test_on_failure_and_the_log_name_the_signal():
    agent = Agent([nightly(fresh(), "kill -9 $$", on_failure='echo "$BATON_EXIT_CODE $BATON_MESSAGE" >>"$JOURNAL"')], at=ON_TIME)
    equal(agent.wait_lines(), ["137 ended by signal 9"], "what on_failure got")
    agent.wait_log("exit_code=137")
    stop(agent)


# ---- a dead host ----


def test_with_attempts_an_earlier_firings_lock_does_not_cost_this_one():
    schedule = fresh()
    token = nodes()[0].acquire(schedule, occurrence=f"{datetime.date(YEAR, 3, 1) - datetime.timedelta(days=1)}T03:00:00Z").json["token"]
    agent = Agent([nightly(schedule, attempts=2)], at=ON_TIME)
    wait_for(lambda: nodes()[0].status(schedule).json["waiting"] == 1, "it waits")
    nodes()[0].release(schedule, token, "failed")
    wait_state(schedule, "succeeded")
    stop(agent)


@marks.takes(10)
def test_a_restart_releases_only_the_locks_of_jobs_that_are_gone():
    gone, running, escaped, rebooted = (fresh() for _ in range(4))
    state = new_path("state")
    state.mkdir()
    script = 'sleep 1000 & echo "$BATON_SCHEDULE $!" >>"$JOURNAL"; wait'
    agent = Agent([nightly(name, script, ttl="1h") for name in (gone, running, escaped, rebooted)], at=ON_TIME, env={"STATE_DIRECTORY": str(state)})
    sleeps = {line.split()[0]: int(line.split()[1]) for line in agent.wait_lines(4)}
    trees = {name: next(tree for tree in map(process_tree, children(agent)) if pid in tree) for name, pid in sleeps.items()}
    tokens = {name: nodes()[0].status(name).json["holders"][0]["token"] for name in sleeps}
    try:
        killed = [agent.process.pid, *trees[gone], *trees[escaped][:-1], *trees[rebooted][:-1]]
        send(killed, signal.SIGSTOP)
        send(killed, signal.SIGKILL)
        wait_for(lambda: not any(map(is_alive, killed)), "they are dead")
        path, boot_id = state / "locks" / str(tokens[rebooted]), pathlib.Path("/proc/sys/kernel/random/boot_id").read_text(encoding="ascii")
        path.write_text(path.read_text(encoding="ascii").replace(boot_id.strip(), "another-boot"), encoding="ascii")
        agent.start()
        equal([wait_state(name, "failed")["reason"] for name in (gone, rebooted)], ["holder_lost"] * 2, "the reasons")
        wait_for(lambda: len(list((state / "locks").iterdir())) == 2, "their records are removed")
        equal([record(name)["state"] for name in (running, escaped)], ["running"] * 2, "the others")
        os.kill(sleeps[escaped], signal.SIGKILL)
        wait_state(escaped, "failed")
        name = nodes()[0].request("POST", f"/schedules/{gone}/trigger", {}).json["occurrence"]
        agent.wait_lines(5)
        os.kill(children(agent)[0], signal.SIGKILL)
        equal(wait_state(gone, "failed", name)["reason"], "holder_lost", "after its baton run was killed")
    finally:
        send(sleeps.values(), signal.SIGKILL)
    wait_state(running, "succeeded")
    stop(agent)


# ---- freezes and outages ----


def check_backlog_order(restarts):
    schedule = fresh()
    equal(nodes()[0].request("PUT", f"/freezes/{schedule}", {"ttl_ms": 600000, "reason": "test", "actor": "test"}).status // 100, 2, "the freeze")
    agents = [Agent([job(schedule, every="1s", window="10m", ttl="30s")], holder=holder) for holder in ("node-a", "node-b")]
    for agent in agents:
        agent.wait_log("reason=frozen", 6)
    if restarts:
        stop(*agents)
    nodes()[0].request("DELETE", f"/freezes/{schedule}")
    if restarts:
        agents = agents[:1]
        agents[0].start()
    wait_for(lambda: len(runs_of(schedule)) > 6, "the backlog runs", 60)
    order = [run["occurrence"] for run in runs_of(schedule) if run["outcome"] == "succeeded"]
    stop(*agents)
    equal(order, sorted(order), "the order of the runs")


@marks.takes(15)
def test_a_backlog_behind_a_freeze_runs_oldest_first():
    check_backlog_order(restarts=False)


@marks.takes(10)
def test_a_backlog_runs_oldest_first_after_a_restart():
    check_backlog_order(restarts=True)


@marks.takes(15)
def test_a_new_firing_that_finds_the_lock_free_does_not_overtake_the_backlog():
    schedule, gate = fresh(), new_path("gate")
    token = nodes()[0].acquire(schedule).json["token"]

    def requested():
        return sorted(set(re.findall(r'"occurrence": ?"([^"]+)"', proxy.requests.decode())))

    def given_back():
        runs = nodes()[0].request("GET", f"/schedules/{schedule}/runs").json["runs"]
        return [run["occurrence"] for run in runs if run["outcome"] == "abandoned"]

    with Balancer([nodes()[0].http_port]) as proxy:
        proxy.delayed = b'"wait_ms"'
        agent = Agent([job(schedule, gated(gate), every="2s", window="10m", attempts=2)], endpoints=[proxy.url])
        wait_for(lambda: proxy.delayed in proxy.requests and len(requested()) > 2, "the oldest firing of a backlog tries to queue")
        equal(nodes()[0].release(schedule, token).status, 200, "the release")
        wait_for(given_back, "a newer firing gets the lock and gives it back")
        proxy.delay_ended.set()
        # Without a refusal, its reason in the ledger would stay could_not_start.
        agent.wait_log(f"occurrence={given_back()[-1]} reason=lock_held")
        gate.touch()
        wait_for(lambda: len(runs_of(schedule)) > 5, "the backlog runs", 60)
        order = [run["occurrence"] for run in runs_of(schedule) if run["occurrence"]]
        stop(agent)
    equal(order, requested()[: len(order)], "the order of the runs")


@marks.takes(10)
def test_nothing_is_requested_after_its_window():
    """One call would otherwise go on for its whole timeout."""
    schedule, port = fresh(), free_port()
    agent = Agent([job(schedule, every="2s")], endpoints=[f"http://127.0.0.1:{port}"], env={"BATON_TIMEOUT": "1h"})
    agent.wait_log(f"schedule {schedule} skipped — lock service unavailable", 2)
    stop(agent)
    equal(Run(nodes()[0], schedule, "true", options=["--every", "2s", "--timeout", "1h"], port=port).wait(), 125, "baton run")


# ---- a rename ----


def test_a_renamed_job_starts_with_its_next_firing_on_every_host():
    old, new, other = known(fresh()), fresh(), known(fresh())
    fields = {"cron": f"0 {time.gmtime(time.time() - 6 * 3600).tm_hour} * * *", "window": "12h", "ttl": "1m", "misfire": "run"}
    first = Agent([job(old, **fields)])
    first.wait_log("outcome=succeeded")
    reload(first, [job(new, **fields)])
    wait_for(lambda: timetable(new), "the new id is declared")
    equal(Run(nodes()[0], new, "true", options=["--ttl", "1m"]).wait(), 0, "a try by hand")
    second = Agent([job(new, **fields), job(other, **fields)], holder="node-b")
    second.wait_log("outcome=succeeded")  # declared after the new id
    wait_for(lambda: [agent.health(new)["state"] for agent in (first, second)] == ["idle"] * 2, "nothing is pending")
    stop(first, second)
    equal([line.split()[0] for line in first.lines + second.lines], [old, other], "what ran")


# ---- tzdata ----


def install_zone(directory, east_s):
    """Etc/GMT-5, which the service knows too, with one fixed offset. Like a package manager, it renames."""
    block = b"TZif2" + bytes(15) + struct.pack(">6l", 0, 0, 0, 0, 1, 4) + struct.pack(">lBB", east_s, 0, 0) + b"TST\0"
    (directory / "Etc").mkdir(parents=True, exist_ok=True)
    (directory / "new").write_bytes(block * 2 + b"\nTST-%d\n" % (east_s // 3600))
    (directory / "new").replace(directory / "Etc/GMT-5")


def test_a_running_agent_follows_new_zone_rules():
    schedule, zones = fresh(), new_path("zones")
    install_zone(zones, 4 * 3600)
    agent = Agent([job(schedule, cron="0 8 * * *", timezone="Etc/GMT-5")], at=f"{YEAR}-03-01 03:30:00", env={"TZDIR": str(zones)})
    agent.wait_log("msg=started")
    equal(agent.health(schedule)["next_at"], f"{YEAR}-03-01T04:00:00Z", "the plan")
    install_zone(zones, 5 * 3600)
    wait_for(lambda: agent.health(schedule)["last_outcome"] == "succeeded", "08:00 has passed by the new rules, so it runs now")
    equal((agent.lines, agent.health(schedule)["next_at"]), ([f"{schedule} {THREE} node-a"], f"{YEAR}-03-02T03:00:00Z"), "run and plan")
    stop(agent)


def run_at(schedule, zones, day_and_time):
    """A `baton run` for 08:00 and 08:30 local time, started in March at that time in UTC."""
    options = ["--cron", "0,30 8 * * *", "--timezone", "Etc/GMT-5"]
    run = Run(nodes()[0], schedule, "echo", "ran", options=options, env=clock(FAKETIME=f"@{YEAR}-03-{day_and_time}:05", TZ="UTC", TZDIR=str(zones), NO_FAKE_STAT="1"))
    equal(run.wait(), 0, run.err)
    return "shifted" if "under other time zone rules" in run.err else run.out.strip()


@marks.unsanitized
def test_a_local_time_that_has_run_does_not_run_again_under_other_rules():
    schedule, zones = fresh(), new_path("zones")
    install_zone(zones, 5 * 3600)
    equal([run_at(schedule, zones, at) for at in ("01 03:00", "01 03:30")], ["ran"] * 2, "under the first rules")
    install_zone(zones, 4 * 3600)
    equal([run_at(schedule, zones, at) for at in ("01 04:00", "01 04:30", "02 04:00")], ["shifted", "shifted", "ran"], "after the update")


@marks.unsanitized
def test_a_run_by_hand_is_not_taken_for_other_zone_rules():
    schedule, zones = fresh(), new_path("zones")
    install_zone(zones, 5 * 3600)
    equal(run_at(schedule, zones, "01 03:30"), "ran", "the day before")
    nodes()[0].release(schedule, nodes()[0].acquire(schedule, occurrence=f"{YEAR}-03-02T02:00:00Z").json["token"], "succeeded")
    equal(run_at(schedule, zones, "02 03:00"), "ran", "an hour after the run by hand")
