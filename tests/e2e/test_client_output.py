"""What jobs print: passed on, labelled and reported, whatever the reader of the log does."""

import fcntl
import json
import os
import pathlib
import pwd
import re
import signal
import subprocess
from typing import IO, Any

import harness
import marks
import runs
from harness import check, equal, unique, wait_for
from runs import Run
from test_client_agent import Agent, at_once
from test_client_run import fresh, last_run, node

REPORT = ("--ttl", "1m", "--report-output")


def new_path() -> pathlib.Path:
    return pathlib.Path(harness.ROOT, unique("output"))


def start(schedule: str, script: str, options: tuple[str, ...], stdout: int, stderr: int) -> subprocess.Popen[bytes]:
    line = [harness.BATON, "run", schedule, "--endpoint", f"http://127.0.0.1:{node().http_port}", *options, "-c", script]
    env = runs.environment({"DB_PASSWORD": "long-value"})
    process = subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr, env=env, start_new_session=True)
    harness.PROCESSES.append(process)
    return process


def stalled_log() -> tuple[IO[bytes], int]:
    """The two ends of a pipe that is full of empty lines."""
    reader, writer = os.pipe()
    os.write(writer, b"\n" * fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ))
    return os.fdopen(reader, "rb"), writer


def records(text: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in text.split("\n") if line]


def test_raw_output_is_unchanged_and_a_failure_reports_its_masked_end() -> None:
    schedule, token, out, err = fresh(), new_path(), new_path(), new_path()
    token.write_text("the-api-secret\n")
    script = rf"""seq 100000; printf '\0\377\033c\n'; printf 'fence %s, long-' "$BATON_TOKEN" >&2; echo between
        until grep -q between {out}; do sleep 0.02; done; printf 'value %s' "$(cat {token})" >&2; exit 3"""
    with out.open("wb") as out_file, err.open("wb") as err_file:
        options = (*REPORT, "--token-file", str(token))
        process = start(schedule, script, options, out_file.fileno(), err_file.fileno())
    equal(process.wait(30), 3, err.read_text())
    run = last_run(schedule)
    check(out.read_bytes() == b"".join(b"%d\n" % n for n in range(1, 100001)) + b"\0\xff\x1bc\nbetween\n", "standard output is unchanged")
    equal(err.read_text(), f"fence {run['token']}, long-value the-api-secret", "standard error")
    ending = f"100000\n\\x00\\xff\\x1bc\nbetween\nfence {run['token']}, *** ***"
    check(re.fullmatch(r"(\d{5}\n)+" + re.escape(ending), run["message"]) and 1023 - 6 < len(run["message"]) <= 1023, run["message"])


def test_only_a_failure_with_the_option_reports_output() -> None:
    cases = [
        ("echo a", REPORT, None),
        ("echo a; exit 1", ("--ttl", "1m", "--output", "labelled"), None),
        ("exit 1", REPORT, None),
        ("echo a; echo b >&2; echo c; kill -KILL $$", REPORT, "ended by signal 9\na\nb\nc"),
    ]
    for script, options, message in cases:
        schedule = fresh()
        start(schedule, script, options, subprocess.DEVNULL, subprocess.DEVNULL).wait(30)
        equal(last_run(schedule).get("message"), message, script)


def test_a_meter_longer_than_the_tail_does_not_displace_the_error() -> None:
    schedule, out = fresh(), new_path()
    with out.open("wb") as log:
        process = start(schedule, r"echo disk full; seq 50000 | tr '\n' '\r'; exit 1", REPORT, log.fileno(), subprocess.DEVNULL)
    process.wait(30)
    equal(last_run(schedule)["message"], "disk full\n50000", "the report")
    printed = b"disk full\n" + b"".join(b"%d\r" % n for n in range(1, 50001))
    wait_for(lambda: out.read_bytes() == printed, "the log has every step")


def test_by_default_the_descriptors_are_inherited() -> None:
    run = Run(node(), fresh(), "readlink", "/proc/self/fd/1", "/proc/self/fd/2", options=["--ttl", "1m"])
    equal((run.wait(), run.out), (0, os.path.realpath(f"{run.path}.out") + "\n" + os.path.realpath(f"{run.path}.err") + "\n"), run.err)


def test_labelled_records_of_several_jobs_stay_whole() -> None:
    reader, writer = os.pipe()
    script = r"seq 3000; yes '€' | head -n 30000 | tr -d '\n'; printf '\n\033[1m\r\nlast'; echo error >&2"
    schedules = [fresh() for _ in range(3)]
    processes = [start(schedule, script, ("--ttl", "1m", "--log-format", "json", "-v"), writer, writer) for schedule in schedules]
    os.close(writer)
    with os.fdopen(reader, "rb") as log:
        found = records(log.read().decode())
    equal([process.wait(30) for process in processes], [0] * 3, "exit codes")
    for schedule in schedules:
        own = [record for record in found if record["schedule"] == schedule]
        text = {stream: "".join(record["msg"] + ("" if record.get("partial") else "\n") for record in own if record.get("stream") == stream)
                for stream in ("stdout", "stderr")}  # fmt: skip
        expected = "".join(f"{n}\n" for n in range(1, 3001)) + "€" * 30000 + "\n\\x1b[1m\nlast\n"
        check(text == {"stdout": expected, "stderr": "error\n"}, f"the lines of {schedule}: {own[-5:]}")


def test_a_stalled_log_holds_up_no_renewal_signal_or_report() -> None:
    """With -v, `baton run` has lines of its own for that log. The last line never left the job's pipe."""
    for options, quoted in ((("--report-output",), "\nfirst\nlast"), ((), "")):
        schedule, ready = fresh(), new_path()
        log, writer = stalled_log()
        script = f"exec 2>&-; trap 'echo last; exit' TERM; echo first; : >{ready}; while :; do sleep 0.05; done" if options else f": >{ready}; yes"
        process = start(schedule, script, ("--ttl", "12s", "-k", "4s", "-v", *options), writer, writer)
        os.close(writer)
        wait_for(ready.exists, "the job runs")
        deadlines = set()

        def is_renewed(schedule: str = schedule, deadlines: set[str] = deadlines) -> bool:
            deadlines.add(node().status(schedule).json["holders"][0]["expires_at"])
            return len(deadlines) > 1

        wait_for(is_renewed, "the lock is renewed")
        process.terminate()
        process.wait(30)
        check(last_run(schedule)["message"].endswith(f"received a stop signal{quoted}"), str(last_run(schedule)))
        with log:
            check(quoted.encode() in log.read(), "the output arrives after all")


def test_a_closed_log_does_not_end_the_job() -> None:
    schedule = fresh()
    reader, writer = os.pipe()
    os.close(reader)
    process = start(schedule, "seq 100000 && exit 4", REPORT, writer, writer)
    os.close(writer)
    equal((process.wait(30), last_run(schedule)["message"][-7:]), (4, "\n100000"), "exit code and last line")


def test_a_job_can_print_after_baton_run_was_killed() -> None:
    script = "trap 'seq 50000; echo cleaned up; exit' TERM; echo ready; while :; do sleep 0.05; done"
    run = Run(node(), fresh(), "sh", "-c", script, options=REPORT).wait_out("ready")
    run.signal(signal.SIGKILL)
    wait_for(lambda: run.out.endswith("50000\ncleaned up\n"), "the job's last words")


def test_a_process_that_keeps_the_pipe_neither_dies_nor_delays_the_end() -> None:
    """The test stands for a daemon to which the job has passed its standard output."""
    run = Run(node(), fresh(), "sh", "-c", "echo $$; exec sleep 1000", options=REPORT).wait_out("\n")
    relay = next(pid for pid in runs.children(run.process.pid) if pathlib.Path(f"/proc/{pid}/comm").read_text() == "baton-output\n")
    with open(f"/proc/{int(run.out)}/fd/1", "wb", buffering=0) as pipe:
        run.signal(signal.SIGTERM)
        equal(run.wait(), 128 + signal.SIGTERM, run.err)
        pipe.write(b"later\n")
        wait_for(lambda: run.out.endswith("later\n"), "the line is passed on")
    wait_for(lambda: not runs.is_alive(relay), "the relay ends with its last writer")


@marks.root
def test_another_user_can_open_its_standard_error() -> None:
    run = Run(node(), fresh(), "/bin/sh", "-c", "id -u >/dev/stderr", options=[*REPORT, "--user", "nobody"])
    equal((run.wait(), run.err), (0, f"{pwd.getpwnam('nobody').pw_uid}\n"), "exit code and output")


def test_the_agent_logs_json_and_gives_on_failure_the_output() -> None:
    schedule, deaf, saved = fresh(), fresh(), new_path()
    jobs = [
        at_once(schedule, "seq 20000; exit 2", report_output=True, on_failure=f"cat >{saved}; echo saved"),
        at_once(deaf, "seq 20000; exit 2", report_output="TRUE", on_failure="echo unread >&2"),
        at_once(fresh(), "exec sleep 1000", max_runtime="100ms"),
    ]
    agent = Agent(jobs, log_format="json")
    for text in ('"msg":"saved"', '"msg":"unread"', "longer than --max-runtime"):
        agent.wait_log(text)
    equal(agent.stop(), 0, "exit code")
    check(saved.read_text() == "".join(f"{n}\n" for n in range(1, 20001))[-65536:], "on_failure has the last 64 KiB")
    check(last_run(schedule)["message"].endswith("\n19999\n20000"), str(last_run(schedule)))
    own = {record["msg"]: record for record in records(agent.log) if record.get("schedule") == schedule}
    equal((own["job ended"]["exit_code"], own["20000"]["stream"], own["saved"]["source"]), (2, "stdout", "on_failure"), "fields")


def test_an_invalid_job_is_logged_as_json() -> None:
    path = new_path()
    path.write_text("log_format: json\njobs: [{schedule: a, every: 1h, shell: 'true', output: labeled}]\n")
    done = subprocess.run([harness.BATON, "agent", "--config", path], capture_output=True, text=True, check=False, timeout=30)
    expected = [("error", f'{path}:2: output: "labeled" is neither raw nor labelled')]
    equal((done.returncode, [(record["level"], record["msg"]) for record in records(done.stderr)]), (78, expected), "exit code and log")


def test_the_agent_goes_on_while_its_log_is_stalled() -> None:
    log, writer = stalled_log()

    class Unheard(Agent):
        def start(self) -> None:
            self.process = subprocess.Popen([harness.BATON, "agent", "--config", self.path], stdout=writer, stderr=writer, env=self.env)
            harness.PROCESSES.append(self.process)

    schedule, hooked = fresh(), new_path()
    agent = Unheard([at_once(schedule, "yes", output="labelled", max_runtime="1s", on_failure=f": >{hooked}")])
    os.close(writer)
    wait_for(hooked.exists, "on_failure has run", 30)
    equal(agent.health(schedule)["last_outcome"], "max_runtime", "the agent's page")
    agent.signal(signal.SIGTERM)
    with log:
        lines = log.read().decode().lstrip("\n").splitlines()
    equal(agent.process.wait(30), 0, "exit code")
    check(all(re.match(r"time=\S+ level=\w+ msg=|baton: ", line) for line in lines), "every line is whole")
    for wanted in (" msg=started ", f" msg=y schedule={schedule} ", ' msg="job ended" '):
        check(any(wanted in line for line in lines), f"{wanted} arrives after all")
