"""`baton logs` with `keep_output`, and checks of a job file for CI."""

import json
import pathlib
import resource
import signal
import stat
import subprocess

import harness
import ledger
from harness import check, equal, unique, wait_for
from runs import environment
from test_client_agent import Agent, fresh, nodes
from test_client_agent_firings import new_path, stop, timetable, yearly
from test_client_status import heartbeat

MIB = 1 << 20


def start(state: pathlib.Path, *arguments: str) -> subprocess.Popen[str]:
    variables = {"BATON_ENDPOINT": f"http://127.0.0.1:{nodes()[0].http_port}", "STATE_DIRECTORY": str(state)}
    return subprocess.Popen([harness.BATON, *arguments], env=environment(variables), text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE)  # fmt: skip


def baton(state: pathlib.Path, *arguments: str) -> tuple[int, str, str]:
    process = start(state, *arguments)
    output, errors = process.communicate(timeout=60)
    return process.returncode, output, errors


def keeping_agent(schedule: str, script: str, **keys: object) -> tuple[Agent, pathlib.Path, str]:
    state, host = new_path("state"), unique("host")
    state.mkdir()
    agent = Agent([yearly(schedule, script, keep_output=2, **keys)], holder=host, env={"STATE_DIRECTORY": str(state)})
    wait_for(lambda: timetable(schedule) or timetable(f"{schedule}@{host}"), "it is declared")
    return agent, state, host


def test_the_last_runs_are_kept_private_and_found_from_elsewhere() -> None:
    schedule = fresh()
    agent, state, host = keeping_agent(schedule, 'echo >>"$JOURNAL"; wc -l <"$JOURNAL" >&2', verify="echo healthy")
    for _ in range(3):
        equal(baton(state, "trigger", schedule, "--wait")[0], 0, "the trigger")
    equal(baton(state, "logs", schedule), (0, "3\nhealthy\n", ""), "the last run")
    files = list(state.glob("output/*/*"))
    equal([stat.S_IMODE(path.stat().st_mode) for path in (state / "output", *files)], [0o700, 0o600, 0o600], "modes")
    code, output, errors = baton(new_path("elsewhere"), "logs", schedule)
    equal((code, output), (1, ""), "on another host")
    arguments = errors.partition(f"ssh {host} ")[2].partition("baton ")[2].splitlines()[0].split()
    equal(baton(state, *arguments)[1], "3\nhealthy\n", f"the command in {errors}")
    equal(arguments[-1], json.loads(baton(state, "firings", schedule, "--json")[1])["firings"][0]["started_at"], "a time that no other run has")
    check("keep_output" in baton(state, "logs", schedule, "--firing", "2001-01-01")[2], "nothing is kept of that day")
    other = state / "output" / f"{schedule}@eu.d"
    other.mkdir()
    (other / f"1-0-{1 << 50}.log").write_text("another job\n")
    equal(baton(state, "logs", schedule)[1], "3\nhealthy\n", "beside a job with a similar name")
    agent.configure([yearly(schedule, "true", keep_output=0)])
    agent.signal(signal.SIGHUP)
    wait_for(lambda: list(state.glob("output/*")) == [other], "keep_output: 0 deletes the output")
    equal(baton(state, "logs", schedule)[:2], (1, ""), "without output of its own")
    stop(agent)


def test_each_start_in_the_history_selects_its_attempt() -> None:
    schedule = fresh()
    agent, state, _ = keeping_agent(schedule, 'echo "$BATON_ATTEMPT"; [ "$BATON_ATTEMPT" = 2 ]', attempts=2, retry_delay="1s")
    equal(baton(state, "trigger", schedule, "--wait")[0], 0, "the trigger")
    rows = json.loads(baton(state, "history", schedule, "--json")[1])["history"]
    second, first = (row for row in rows if row["kind"] != "action")
    listed = baton(state, "logs", schedule, "--firing", "2001-01-01")[2]
    for row, output in (first, "1\n"), (second, "2\n"):
        equal(baton(state, "logs", schedule, "--firing", row["at"]), (0, output, ""), "as in a pipe")
        local = listed.partition(f"--firing {row['at']}  (")[2].partition(" here")[0]
        equal(baton(state, "logs", schedule, "--firing", local)[1], output, f"as on a terminal, from {listed}")
    equal(baton(state, "logs", schedule, "--firing", second["occurrence"]), (0, "2\n", ""), "the name in an alert")
    equal(baton(state, "logs", schedule, "--firing", "trigger-0")[:2], (1, ""), "the name of another trigger")
    equal(baton(state, "logs", schedule, "--firing", second["planned_at"].replace(".000", ""))[1], "2\n", "the planned time")
    stop(agent)


def test_a_turn_of_a_rolling_job_is_followed_to_its_end() -> None:
    schedule, gate = fresh(), new_path("gate")
    agent, state, host = keeping_agent(schedule, f"echo first; until [ -e {gate} ]; do sleep 0.1; done; echo last", hosts="each")
    baton(state, "trigger", schedule)
    wait_for(lambda: baton(state, "logs", schedule)[1] == "first\n", "it has begun")
    follower = start(state, "logs", schedule, "-f")
    assert follower.stdout is not None
    equal(follower.stdout.readline(), "first\n", "the output so far")
    gate.touch()
    equal((follower.stdout.read(), follower.wait(30)), ("last\n", 0), "the rest")
    check(f"ssh {host} " in baton(new_path("elsewhere"), "logs", schedule)[2], "another host names this one")
    stop(agent)


def test_a_long_output_keeps_its_beginning_and_its_end() -> None:
    schedule = fresh()
    agent, state, _ = keeping_agent(schedule, f"echo first; yes {'x' * 1023} | head -c {18 * MIB}; echo last")
    equal(baton(state, "trigger", schedule, "--wait")[0], 0, "the trigger")
    output = baton(state, "logs", schedule)[1]
    marker = f"\n[baton: {2 * MIB + len('first last ') - 65536} bytes left out]\n"
    equal((output[:6], output.find(marker), output[-5:]), ("first\n", 16 * MIB, "last\n"), "the output")
    equal(len(output), 16 * MIB + len(marker) + 65536, "its size")
    stop(agent)


def test_output_that_could_not_be_written_is_reported() -> None:
    schedule = fresh()
    agent, state, _ = keeping_agent(schedule, "true", verify=f"head -c {2 * MIB} /dev/zero")
    resource.prlimit(agent.process.pid, resource.RLIMIT_FSIZE, (MIB, MIB))
    equal(baton(state, "trigger", schedule, "--wait")[0], 0, "the trigger")
    code, output, errors = baton(state, "logs", schedule)
    equal((code, len(output), "incomplete" in errors), (0, MIB, True), errors)
    stop(agent)


def test_a_portable_check_skips_this_machine_and_a_strict_one_fails_on_warnings() -> None:
    path = new_path("jobs")
    text = """token_file: /no/token
jobs:
- {job: a, cron: "@daily", command: [/no/program], user: no-user, directory: /no/directory, hosts: each, reboot_if: "true"}
"""

    def code(*options: str) -> int:
        return baton(path, "agent", *options)[0]

    path.write_text(text, encoding="ascii")
    file = ("--config", str(path))
    equal([code(*file, "--check"), code(*file, "--check", "--portable", "--strict"), code(*file, "--strict")], [78, 0, 64], "codes")
    path.write_text(text + '- {job: b, cron: "@daily", after: elsewhere, shell: "true"}', encoding="ascii")
    equal([code(*file, "--check", "--portable"), code(*file, "--check", "--portable", "--strict")], [0, 78], "with a warning")
    path.write_text("SHELL=/no/shell\nMAILTO=ops\n0 3 * * * no-user backup\n", encoding="ascii")
    crontab = ("--crontab", str(path), "--system", "--check")
    equal([code(*crontab), code(*crontab, "--portable", "--strict")], [78, 0], "a crontab")


def test_the_output_of_a_pod_is_read_with_kubectl() -> None:
    node = nodes()[0]
    cases = [
        ("", "my-baton-agent.ops", "kubectl -n ops exec $(kubectl -n ops get pods -o name --field-selector spec.nodeName={} | grep /my-baton-agent-)"),
        ("", "sidecar", "kubectl exec {} -c baton -- sh -c 'PATH=/baton:$PATH baton logs "),
        ("", "sidecar.db", "kubectl -n db exec {} -c baton "),
        (".0b1e4c52-7d1a-4f0e-9a55-3c2f6e8d9b10", None, "kubectl logs job/{}\n"),
        ("", "baton-agent.yaml-5f0c21d7", "ssh {} "),
    ]
    for suffix, agent, command in cases:
        job, host = fresh(), unique("host")
        occurrence = ledger.declare_daily(node, job)
        ledger.release(node, ledger.granted(node.acquire(job, holder=host + suffix, occurrence=occurrence)), outcome="succeeded")
        if agent:
            heartbeat(node, host, [job], agent=agent)
        errors = baton(new_path("elsewhere"), "logs", job)[2]
        check(f"\n  {command.format(host)}" in errors and errors.count("\n  ") == 1, errors)
