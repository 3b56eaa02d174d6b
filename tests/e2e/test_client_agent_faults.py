"""`baton agent` and `baton run` beside a broken or dead host, a freeze, an outage, a rename and an update of tzdata."""

import os
import pathlib
import signal
import struct

import marks
from fleet import process_tree, send
from harness import equal, free_port, wait_for
from runs import Run, is_alive
from test_client_agent import YEAR, Agent, clock, fresh, job, nodes
from test_client_agent_firings import ON_TIME, THREE, children, new_path, nightly, record, stop, wait_state


def runs_of(schedule):
    """Its attempts, oldest first."""
    return [run for run in nodes()[0].request("GET", f"/schedules/{schedule}/runs").json["runs"][::-1] if run["outcome"] != "abandoned"]


def declare(schedule, holder):
    body = {"cron": "0 3 * * *", "max_attempts": 3, "holder": holder}
    equal(nodes()[0].request("PUT", f"/schedules/{schedule}/timetable", body).status, 200, "declared")


# ---- a broken host ----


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


@marks.takes(10)
def test_nothing_is_requested_after_its_window():
    """One call would otherwise go on for its whole timeout."""
    schedule, port = fresh(), free_port()
    agent = Agent([job(schedule, every="2s")], endpoints=[f"http://127.0.0.1:{port}"], env={"BATON_TIMEOUT": "1h"})
    agent.wait_log(f"schedule {schedule} skipped — lock service unavailable", 2)
    stop(agent)
    equal(Run(nodes()[0], schedule, "true", options=["--every", "2s", "--timeout", "1h"], port=port).wait(), 125, "baton run")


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
