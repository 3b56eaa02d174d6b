"""`verify` and a reboot with real processes and files. tests/fleet/scenarios/turns.c has the rules."""

import signal

import harness
import marks
from harness import check, equal, unique, wait_for
from machine import Machine
from runs import is_alive
from test_client_agent import Agent, fresh, job
from test_client_agent_firings import new_path, stop, wait_state
from test_client_agent_rolling import trigger, wait_declared
from test_client_firings import YEARLY
from test_client_rolling import finish, newest_firing, start


def test_a_hanging_verify_fails_with_its_masked_last_lines() -> None:
    schedule, pid = unique("verify"), new_path("pid")
    line = f"trap '' TERM; echo no login with $DB_PASSWORD >&2; sleep 1000 & echo $! >{pid}; wait"
    options = ["--verify", line, "--verify-timeout", "3s", "--report-output", "--only-if", "echo primary", "--log-level", "info"]
    run = start(schedule, "echo restarted", *YEARLY, *options, DB_PASSWORD="hunter2")
    code, out, error = finish(run)
    equal((code, out, run.status["outcome"]), (123, "restarted\n", "unverified"), error)
    check("only_if printed: primary" in error and "verify printed: no login with hunter2" in error, error)
    equal(newest_firing(schedule)["message"], "verify did not succeed within 3s: the last check timed out\nno login with ***", "the message")
    check(not is_alive(int(pid.read_text())), "the check's child is gone")


@marks.root
def test_a_turn_goes_on_after_a_reboot() -> None:
    machine = Machine(str(harness.BATON))
    secrets = new_path("env")
    secrets.write_text("FROM_FILE=hunter2-old\n")
    keys = {
        "only_if": "echo in service",
        "reboot_if": "true",
        "reboot_command": 'echo reboot >>"$JOURNAL"; sleep 1000',
        "verify": 'echo "verify $DB_PASSWORD $FROM_FILE" >>"$JOURNAL"',
        "environment": {"DB_PASSWORD": "hunter2"},
        "environment_file": str(secrets),
    }
    patch, holder = fresh(), unique("host")
    jobs = [job(patch, 'echo patch >>"$JOURNAL"', cron="@manual", hosts="each", **keys)]
    agent = Agent(jobs, holder=holder, binary=str(machine.program), env=machine.env)
    wait_declared(f"{patch}@{holder}")
    occurrence = trigger(f"{patch}@{holder}")
    agent.wait_lines(2)
    agent.signal(signal.SIGTERM)
    equal(agent.process.wait(20), 0, "the shutdown")
    (record,) = (machine.state / "locks").iterdir()
    check("hunter2" not in record.read_text(), "variables are not stored")

    machine.boot(str(harness.BATON))
    secrets.write_text("FROM_FILE=new\n")
    agent.start()
    wait_state(f"{patch}@{holder}", "succeeded", occurrence)
    equal(agent.lines, ["patch", "reboot", "verify hunter2 new"], "what has run")
    wait_for(lambda: not record.exists(), "the turn is removed")
    stop(agent)
    check('check=only_if output="in service"' in agent.log and "level=warning" not in agent.log, agent.log)
