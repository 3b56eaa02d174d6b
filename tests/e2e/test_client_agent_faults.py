"""`baton agent` when a command, a `baton run` or the agent itself is killed or frozen."""

import os
import pathlib
import signal
import subprocess

import harness
import marks
from fleet import process_tree, send
from harness import equal, wait_for
from runs import is_alive
from test_client_agent import Agent, fresh, nodes
from test_client_agent_firings import ON_TIME, children, gated, new_path, nightly, record, stop, wait_state

# ---- a broken host ----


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
    script = 'env -i sleep 1000 & echo "$BATON_SCHEDULE $!" >>"$JOURNAL"; wait'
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


# ---- a pod that is replaced ----


def hook(*words):
    return subprocess.Popen([harness.BATON, "agent", *map(str, words)])


def awaits_lock(process):
    return any("->" in line and f" {process.pid} " in line for line in pathlib.Path("/proc/locks").read_text(encoding="ascii").splitlines())


def test_the_hooks_of_a_pod_wait_for_a_running_command():
    schedule, gate, state = fresh(), new_path("gate"), new_path("state")
    equal(hook("--stop", state).wait(30), 74, "no such directory")
    state.mkdir()
    equal([hook(option, state).wait(30) for option in ("--stop", "--wait-idle")], [0, 0], "no agent")
    equal(hook("--stop", state, "--wait-idle", state).wait(30), 64, "both")
    agent = Agent([nightly(schedule, gated(gate), drain="1h")], at=ON_TIME, env={"STATE_DIRECTORY": str(state)})
    agent.wait_lines()
    hooks = [hook("--wait-idle", state), hook("--stop", state)]
    agent.wait_log("signal=SIGTERM")
    hooks.append(hook("--stop", state))
    wait_for(lambda: all(map(awaits_lock, hooks)), "the hooks wait")
    gate.touch()
    equal([process.wait(30) for process in (*hooks, agent.process)], [0] * 4, "exit codes")
    wait_state(schedule, "succeeded")


# ---- a frozen agent ----


def test_a_job_keeps_its_lock_while_the_agent_is_frozen():
    schedule, gate = fresh(), new_path("gate")
    agent = Agent([nightly(schedule, gated(gate), ttl="8s", kill_after="100ms")], at=ON_TIME)
    agent.wait_lines()
    agent.signal(signal.SIGSTOP)
    deadlines = set()
    wait_for(lambda: deadlines.add(nodes()[0].status(schedule).json["holders"][0]["expires_at"]) or len(deadlines) > 1, "it is renewed")
    gate.touch()
    wait_state(schedule, "succeeded")
    agent.signal(signal.SIGCONT)
    agent.wait_log("outcome=succeeded")
    stop(agent)
