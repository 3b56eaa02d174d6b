"""A worker process of the runner: worker.py DESCRIPTOR BATOND DIRECTORY...

It receives one test at a time on DESCRIPTOR and sends back a Result. After None it sends a Summary and exits. Each worker
has its own temporary directory and its own shared cluster.
"""

import contextlib
import importlib
import os
import pathlib
import signal
import sys
import time
import traceback
from multiprocessing.connection import Connection

import harness
import marks
from results import Result, Summary, Verdict
from selection import Test

import openapi

# Longer than batond's defaults, so that a busy machine neither changes the leader in the middle of a test nor closes a crowd's
# first connections before its last ones are open.
TIMEOUTS = {"--election-timeout": "1000", "--request-timeout": "60000"}


def cpu_seconds() -> float:
    """User and system time of this process, of the children it has waited for, and of those that still run."""
    ticks = 0
    for process in list(harness.PROCESSES):
        if process.returncode is None:
            with contextlib.suppress(OSError):
                fields = pathlib.Path(f"/proc/{process.pid}/stat").read_bytes().rpartition(b")")[2].split()
                ticks += sum(map(int, fields[11:15]))
    return sum(os.times()[:4]) + ticks / os.sysconf("SC_CLK_TCK")


def call(test: Test) -> tuple[Verdict, str]:
    marks.is_ordinary_running = test.is_ordinary
    try:
        if test.marks.root:
            marks.require_root()
        note = getattr(importlib.import_module(test.module), test.function)()
    except marks.Skip as skip:
        return Verdict.SKIPPED, str(skip)
    except harness.Failure as failure:
        return Verdict.FAILED, f"{failure}\n{failure.report}"
    except Exception:
        return Verdict.FAILED, f"{traceback.format_exc()}{harness.report()}"
    if openapi.MISMATCHES:
        return Verdict.FAILED, f"{openapi.MISMATCHES[0]} (and {len(openapi.MISMATCHES) - 1} more)\n{harness.report()}"
    return Verdict.PASSED, str(note or "")


def run(test: Test) -> Result:
    harness.STARTED.clear()
    openapi.MISMATCHES.clear()
    began, cpu_before = time.monotonic(), cpu_seconds()
    verdict, note = call(test)
    harness.wipe_ended_clusters()
    return Result(verdict, note, time.monotonic() - began, cpu_seconds() - cpu_before)


def finish() -> Summary:
    codes = harness.end_shared_cluster()
    harness.kill_everything()
    problems = [f"a node of the shared cluster exited with {code}" for code in codes if code]
    problems += [f"left behind: {line}" for line in harness.left_behind()]
    return Summary(problems, set(openapi.unseen()))


def interrupt(*_: object) -> None:
    """Kills the test's processes, so that nothing waits for them while the stack unwinds. The harness cleans up at exit."""
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: None)
    for process in list(harness.PROCESSES):
        if process.returncode is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
    sys.exit(1)


def main() -> None:
    descriptor, batond, *directories = sys.argv[1:]
    sys.path += directories
    harness.use_build_of(batond)
    harness.TIMEOUTS = TIMEOUTS
    # A shell's `&` and nohup leave signals ignored, and the programs under test would inherit that.
    signal.signal(signal.SIGQUIT, signal.SIG_DFL)
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, interrupt)
    os.set_inheritable(int(descriptor), False)
    with Connection(int(descriptor)) as runner:
        while (test := runner.recv()) is not None:
            runner.send(run(test))
        runner.send(finish())


if __name__ == "__main__":
    main()
