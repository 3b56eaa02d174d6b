"""`baton run` with a real cluster: what it tells, what its command gets, and that no command outlives its lock."""

import concurrent.futures
import contextlib
import http.server
import os
import re
import signal
import threading

import harness
import marks
import runs
from harness import Failure, check, equal, shared_cluster, unique, wait_for
from runs import Gate, Run, Terminal

# Each process of the job writes its token over and over, deaf to what can be ignored: one is the command, one a grandchild
# in a session of its own. Since they append, the order in the file is the order in time.
WRITER = """trap '' TERM HUP INT
(setsid sh -c 'while :; do echo "$BATON_TOKEN" >>"$JOURNAL"; sleep 0.03; done' &)
while [ "$LINES_LEFT" -gt 0 ]; do
    echo "$BATON_TOKEN" >>"$JOURNAL"
    LINES_LEFT=$((LINES_LEFT - 1))
    sleep 0.03
done"""


def node():
    return shared_cluster().nodes[0]


def fresh(margin_ms=0):
    """A schedule whose lock may be short."""
    schedule = unique("run")
    answer = node().request("PUT", f"/schedules/{schedule}", {"safety_margin_ms": margin_ms})
    equal(answer.status // 100, 2, f"policy: {answer!r}")
    return schedule


def last_run(schedule):
    return node().status(schedule).json["last_run"]


# ---- what it tells ----


@marks.quick
def test_exit_codes():
    cases = [
        (["true"], (), 0, "succeeded"),
        (["sh", "-c", "exit 9"], (), 9, "failed"),
        (["sh", "-c", "kill -KILL $$"], (), 137, "failed"),
        (["sleep", "1000"], ["--max-runtime", "200ms"], 124, "max_runtime"),
        (["/etc/passwd"], (), 126, "abandoned"),
        (["no-such-program"], (), 127, "abandoned"),
        (["true"], ["--endpoint", "http://127.0.0.1:1", "--timeout", "300ms"], 125, "unavailable"),
    ]
    for command, options, code, outcome in cases:
        schedule = fresh()
        # A directory in PATH that may not be searched would make 126 of 127.
        run = Run(node(), schedule, *command, options=["--ttl", "20s", *options], env={"PATH": os.defpath})
        equal(run.wait(), code, f"exit code of {command} {options}: {run.err}")
        equal(run.status["outcome"], outcome, f"outcome of {command}")
        if outcome != "unavailable":
            told = {"max_runtime": "failed"}.get(outcome, outcome)
            equal(last_run(schedule)["outcome"], told, f"what the service knows of {command}")
            equal(node().status(schedule).json["held"], False, "the lock is free")


def test_a_script_with_crlf_is_not_called_missing():
    script = os.path.join(harness.ROOT, unique("crlf"))
    with open(script, "wb") as file:
        file.write(b"#!/bin/sh\r\ntrue\r\n")
    os.chmod(script, 0o755)
    run = Run(node(), fresh(), script, options=["--ttl", "20s"])
    equal((run.wait(), "its interpreter is missing" in run.err), (127, True), run.err)


def test_wrong_usage():
    schedule = fresh()
    for options in (["--ttl", "soon"], ["--signal", "NOSUCH"], ["--ttl", "10s", "--kill-after", "5s"], ["--ttl", "1s"], ["-E", "256"],
                    ["--occurrence", "@year"], ["--json"], ["--unknown"]):  # fmt: skip
        run = Run(node(), schedule, "true", options=options)
        equal(run.wait(), 64, f"{options}: {run.err}")
        check(run.err.startswith("baton: ") and run.err.count("\n") == 1, f"{options}: one line, not {run.err!r}")
    run = Run(node(), fresh(30000), "true", options=["--ttl", "10s"])
    equal((run.wait(), run.status["outcome"], run.status["code"]), (64, "invalid", "ttl_too_short"), run.err)
    check("give --ttl 30s or more" in run.err, run.err)
    again = Run(node(), schedule, "true", options=["--group", "a b", "--status-file", run.status_path])
    equal((again.wait(), os.path.exists(run.status_path)), (64, False), "the previous status file is removed")
    equal(last_run(schedule), None, "nothing ran")


class Refuser(http.server.BaseHTTPRequestHandler):
    """Answers as a service that wants another token."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        body = b'{"code": "forbidden", "status": 403, "title": "no", "detail": "The token is too weak."}'
        self.send_response(403)
        self.send_header("Content-Type", "application/problem+json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def test_denied():
    server = http.server.HTTPServer(("127.0.0.1", 0), Refuser)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    run = Run(None, "any", "true", port=server.server_port, options=["--ttl", "60s"])
    equal((run.wait(), run.status["outcome"]), (77, "denied"), run.err)
    check("The token is too weak." in run.err, run.err)
    server.shutdown()


def test_a_refused_lock_is_nothing_special():
    schedule = fresh()
    token = node().acquire(schedule, holder="peer").json["token"]
    run = Run(node(), schedule, "echo", "ran")
    equal((run.wait(), run.out, run.err), (64, "", run.err), "without a TTL or an estimate there is no lock")
    run = Run(node(), schedule, "echo", "ran", options=["--ttl", "20s"])
    equal((run.wait(), run.out, run.err), (0, "", ""), "a skip")
    run = Run(node(), schedule, "echo", "ran", options=["--ttl", "20s", "-v", "-E", "75"])
    equal((run.wait(), run.out), (75, ""), run.err)
    check(f"schedule {schedule} skipped — lock held by peer peer" in run.err, run.err)
    status = run.status
    equal((status["outcome"], status["code"], status["exit_code"], status["attempts"]), ("skipped", "lock_held", 75, 0), "status")
    waiting = Run(node(), schedule, "echo", "ran", options=["--ttl", "20s", "--wait", "60s"])
    wait_for(lambda: node().status(schedule).json["waiting"] == 1, "it waits")
    node().release(schedule, token)
    equal((waiting.wait(), waiting.out), (0, "ran\n"), waiting.err)


def test_what_the_command_gets():
    schedule = fresh()
    env = {"BATON_TTL": "20s", "BATON_OCCURRENCE": "@hour", "BATON_RETRY": "0", "BATON_MAX_RUNTIME": "1h", "KEPT": "yes"}
    run = Run(node(), schedule, "sh", "-c", "env; exit 0", env=env)
    equal(run.wait(), 0, run.err)
    got = dict(line.split("=", 1) for line in run.out.splitlines() if line.startswith(("BATON_", "KEPT=")))
    status = run.status
    equal((got["BATON_SCHEDULE"], got["BATON_HOLDER"], got["KEPT"], got["BATON_ATTEMPT"]), (schedule, "a", "yes", "1"), "environment")
    equal((got["BATON_TOKEN"], got["BATON_OCCURRENCE"]), (str(status["token"]), status["occurrence"]), "environment")
    equal(status["occurrence"][13:], ":00:00.000Z", "the hour")
    check(status["acquired_at"] < got["BATON_DEADLINE"], f"{got}")
    equal(sorted(set(got) & set(env)), ["BATON_OCCURRENCE", "KEPT"], "options of the outer run aren't handed on")
    again = Run(node(), schedule, "echo", "ran", env=env)
    equal(again.wait(), 0, again.err)
    if again.status["occurrence"] == status["occurrence"]:  # or the next hour has begun
        equal((again.out, again.status["code"]), ("", "occurrence_done"), "it ran")


def test_the_command_gets_no_files_of_batons():
    run = Run(node(), fresh(), "sh", "-c", "ls /proc/$$/fd; true", options=["--ttl", "60s"])
    equal((run.wait(), run.out.split()), (0, ["0", "1", "2"]), run.err)


# ---- the lock while it runs ----


def test_it_is_renewed_and_revoked():
    schedule = fresh()
    run = Run(node(), schedule, "sh", "-c", "echo up; exec sleep 1000", options=["--ttl", "6s"]).wait_out("up")
    first = node().status(schedule).json["holders"][0]
    wait_for(lambda: node().status(schedule).json["holders"][0]["expires_at"] > first["expires_at"], "it is renewed")
    answer = node().request("POST", f"/locks/{schedule}/revoke", {"reason": "test", "actor": "test"})
    equal(answer.status, 200, f"{answer!r}")
    equal((run.wait(), run.status["outcome"]), (76, "revoked"), run.err)
    equal(node().status(schedule).json["held"], False, "it was released")
    equal(last_run(schedule)["outcome"], "revoked", "the run")


def test_signals_are_passed_on():
    schedule = fresh()
    script = "trap 'echo got' USR1; trap 'sleep 0.3; exit 5' TERM; echo up; while :; do sleep 0.05; done"
    run = Run(node(), schedule, "bash", "-c", script, options=["--ttl", "30s", "--retry", "3"]).wait_out("up")
    run.signal(signal.SIGUSR1)
    run.wait_out("got")
    run.signal(signal.SIGTERM)
    run.signal(signal.SIGTERM)  # as `timeout` does: that isn't impatience
    equal((run.wait(), run.status["attempts"]), (5, 1), run.err)
    equal(last_run(schedule)["outcome"], "failed", "the run")


def test_a_stopped_command_that_exits_with_0_has_failed():
    schedule = fresh()
    script = "trap 'exit 0' TERM; echo up; while :; do sleep 0.05; done"
    run = Run(node(), schedule, "bash", "-c", script, options=["--ttl", "30s"]).wait_out("up")
    run.signal(signal.SIGTERM)
    equal((run.wait(), run.status["command_exit_code"], last_run(schedule)["outcome"]), (143, 0, "failed"), run.err)


# ---- nothing outlives the lock ----


class Relay:
    """Two holders of one schedule, one after the other, whose jobs write into one journal."""

    def __init__(self, port=None):
        self.schedule = fresh()
        self.journal = os.path.join(harness.ROOT, unique("journal"))
        self.first = self._run("first", 1000000, port, ["--ttl", "4s"])

    def _run(self, holder, lines, port, options):
        env = {"JOURNAL": self.journal, "LINES_LEFT": str(lines)}
        options = ["--kill-after", "100ms", *options]
        return Run(node(), self.schedule, "sh", "-c", WRITER, holder=holder, port=port, options=options, env=env)

    def tokens(self):
        if not os.path.exists(self.journal):
            return []
        with open(self.journal, encoding="ascii") as file:
            return [int(line) for line in file.read().split()]

    @staticmethod
    def running(port=None):
        """One whose first job writes, and the processes of that. On a busy machine a lock of 4 s may be lost before."""
        for _ in range(10):
            relay = Relay(port)
            wait_for(lambda: len(relay.tokens()) > 3 or relay.first.process.poll() is not None, "the first job writes", 60)
            family = relay.first.family()
            if family:
                return relay, family
            equal(relay.first.wait(), 76, f"it ended early: {relay.first.err}")
        raise Failure("this machine is too busy for locks of 4 s")

    def hand_over(self):
        """The second holder waits for the lock, runs its job and ends: the first one's may not have written meanwhile."""
        second = self._run("second", 10, None, ["--ttl", "60s", "--wait", "60s", "--children", "stop"])
        equal(second.wait(60), 0, second.err)
        tokens = self.tokens()
        equal(tokens, sorted(tokens), f"{self.schedule}: tokens in the journal, in the order of writing")
        equal(len(set(tokens)), 2, f"{self.schedule}: holders in the journal")


def test_killed_processes():
    def kill(which):
        relay, family = Relay.running()
        os.kill([relay.first.process.pid, *family][which], signal.SIGKILL)
        code = relay.first.wait()
        relay.hand_over()
        return code

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        codes = list(pool.map(kill, range(4)))
    equal(codes, [-9, 137, 137, 137], "exit codes when baton run, the outer guard, the inner guard, the command is killed")


@marks.takes(10)
def test_a_partition_ends_the_job_in_time():
    gate = Gate(node())
    relay, _ = Relay.running(gate.port)
    gate.cut()
    relay.hand_over()
    equal((relay.first.wait(), relay.first.status["outcome"]), (76, "lost"), relay.first.err)
    gate.close()


@marks.takes(10)
def test_frozen_processes_do_not_let_the_job_go_on():
    """`baton run` and its guards are stopped in turns, one or two of the three, until the next holder has run. Where
    `baton run` isn't, it would go on renewing, so it is cut off."""

    def freeze(number):
        gate = Gate(node())
        relay, (outer, inner, _) = Relay.running(gate.port)
        caller = relay.first.process.pid
        frozen = [[caller], [caller, inner], [caller, outer], [outer, inner], [inner], [outer]][number % 6]
        for pid in frozen:
            os.kill(pid, signal.SIGSTOP)
        if caller not in frozen:
            gate.cut()
        try:
            relay.hand_over()
        finally:
            for pid in frozen:
                with contextlib.suppress(ProcessLookupError):  # one that goes on ends the others
                    os.kill(pid, signal.SIGCONT)
        equal(relay.first.wait(), 76, f"frozen: {frozen}, {caller} {outer} {inner}: {relay.first.err}")
        gate.close()

    rounds = int(os.environ.get("BATON_FROZEN_ROUNDS", "6"))
    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        list(pool.map(freeze, range(rounds)))
    return f"{rounds} rounds"


# ---- on a terminal ----


def terminal(*options):
    line = [harness.BATON, "run", "--ttl", "60s", *options, fresh()]
    return Terminal({"BATON_ENDPOINT": f"http://127.0.0.1:{node().http_port}", "RUN": " ".join(line)})


COUNTS_INTERRUPTS = """
import signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])
print("up", flush=True)
signal.sigwait([signal.SIGINT])
print("INT", flush=True)
while signal.sigtimedwait([signal.SIGINT], 0.3):
    print("INT", flush=True)
sys.exit(4)
"""


def test_a_terminal_is_the_commands():
    shell = terminal()
    shell.type("$RUN -- sh -c 'echo u\"\"p; read x; echo got $x'; echo code $?\n")
    shell.wait_text("up\r\n")
    shell.type("hello\n")
    shell.wait_text("got hello\r\ncode 0\r\n")
    # No shell: dash loses a signal that comes just before it waits.
    script = os.path.join(harness.ROOT, unique("counts"))
    with open(script, "w", encoding="ascii") as file:
        file.write(COUNTS_INTERRUPTS)
    shell.type(f"$RUN -- python3 {script}; echo code $?\n")
    shell.wait_text("up\r\n")
    shell.type("\x03")
    equal(shell.wait_text("code 4\r\n").count("INT"), 1, "how often ^C came")
    shell.type("while :; do $RUN -- sh -c 'echo u\"\"p; exec sleep 1000'; done; echo o\"\"ver\n")
    shell.wait_text("up\r\n")
    shell.type("\x03")
    shell.wait_text("> ")
    shell.type("echo code $?\n")
    shell.wait_text("code 130\r\n")
    shell.close()


def test_a_connection_that_breaks_is_told_to_the_command():
    schedule, said = fresh(), os.path.join(harness.ROOT, unique("said"))
    script = f"trap 'echo hup >>{said}; exit 0' HUP; echo u\"\"p; while :; do sleep 0.05; done"
    line = [harness.BATON, "run", "--ttl", "60s", schedule, "--", "sh", "-c", script]
    shell = Terminal({"BATON_ENDPOINT": f"http://127.0.0.1:{node().http_port}"}, line)
    shell.wait_text("up\r\n")
    os.close(shell.file)
    equal(os.waitstatus_to_exitcode(os.waitpid(shell.pid, 0)[1]), 0, "exit code")
    with open(said, encoding="ascii") as file:
        equal(file.read(), "hup\n", "what the command heard")
    equal(node().status(schedule).json["held"], False, "the lock")


def test_job_control():
    shell = terminal()
    shell.type("$RUN -- sh -c 'echo $$ u\"\"p; read x; echo got $x'\n")
    command = int(re.findall(r"\d+", shell.wait_text(" up\r\n"))[-1])
    shell.type("\x1a")
    shell.wait_text("Stopped")
    # The shell sees only baton run stop. Until the command has stopped too, its read can still take what is typed.
    wait_for(lambda: runs.is_stopped(command), "the command is stopped")
    shell.type("fg\n")
    shell.wait_text("fg\r\n")
    shell.type("hello\n")
    shell.wait_text("got hello\r\n> ")  # the lock was released
    shell.type("$RUN -- sh -c 'read x; echo got $x' | cat &\n")

    def is_stopped():
        shell.type("jobs; echo lis\"\"ted\n")
        return "Stopped" in shell.wait_text("listed\r\n")

    wait_for(is_stopped, "what reads in the background is stopped")
    shell.type("fg\n")
    shell.wait_text("| cat\r\n")
    shell.type("again\n")
    shell.wait_text("got again\r\n")
    shell.close()
