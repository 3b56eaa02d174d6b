"""Runs the tests of some directories in parallel worker processes. run.sh describes the arguments."""

import argparse
import collections
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
from multiprocessing import connection

import selection
from results import Result, Summary, Verdict
from selection import Test

CLEAN_UP_SECONDS = 30
LIBRARY_SUITES = ("conformance", "python", "node", "go", "themisdb")  # the folders of tests/conformance/run.sh


class Worker:
    """A process of worker.py, and the tests it still has to report, of which it runs the first."""

    def __init__(self, directories: list[pathlib.Path], batond: str, capture: bool) -> None:
        self.tests: list[Test] = []
        self.channel, theirs = connection.Pipe()
        self.output = tempfile.TemporaryFile("a+b", buffering=0)
        program = pathlib.Path(__file__).with_name("worker.py")
        with theirs:
            self.process = subprocess.Popen(
                [sys.executable, "-Bu", program, str(theirs.fileno()), batond, *directories],
                stdin=subprocess.DEVNULL,
                stdout=self.output if capture else None,
                stderr=self.output if capture else None,
                pass_fds=[theirs.fileno()],
            )

    def send(self, test: Test | None) -> None:
        with contextlib.suppress(OSError):  # a dead worker is noticed by whoever waits for its response
            self.channel.send(test)

    def take_output(self) -> str:
        self.output.seek(0)
        text = self.output.read().decode(errors="replace")
        self.output.truncate(0)
        return text

    def result(self) -> Result:
        try:
            result: Result = self.channel.recv()
        except (EOFError, OSError):
            return Result(Verdict.FAILED, f"its worker exited with {self.process.wait()}")
        return result

    def finish(self) -> Summary | None:
        self.send(None)
        try:
            summary: Summary = self.channel.recv()
        except (EOFError, OSError):
            return None
        finally:
            self.process.wait()
        return summary


class Run:
    def __init__(self, directories: list[pathlib.Path], batond: str) -> None:
        self.directories = directories
        self.batond = batond
        self.workers: list[Worker] = []
        self.summaries: list[Summary | None] = []
        self.counts: collections.Counter[Verdict] = collections.Counter()
        self.cpu_seconds = 0.0
        self.has_e2e_gaps = False  # a test of tests/e2e was skipped or has failed

    def report(self, verdict: Verdict, text: str) -> None:
        self.counts[verdict] += 1
        print(f"{verdict.value:6} {text}", flush=True)

    def execute(self, tests: list[Test], jobs: int) -> None:
        """Runs them in at most `jobs` workers, and ends those."""
        queue = collections.deque(selection.batches(tests))
        while True:
            if self.counts[Verdict.FAILED] and os.environ.get("BATON_E2E_FAIL_FAST"):
                queue.clear()
            while queue and len(self.workers) < jobs and all(worker.tests for worker in self.workers):
                self.workers.append(Worker(self.directories, self.batond, capture=jobs > 1))
            idle = next((worker for worker in self.workers if not worker.tests), None)
            if idle is not None and queue:
                idle.tests = queue.popleft()
                idle.send(idle.tests[0])
            elif idle is not None:
                self.retire(idle)
            elif self.workers:
                ready = connection.wait([worker.channel for worker in self.workers])
                self.collect(next(worker for worker in self.workers if worker.channel in ready), queue)
            else:
                return

    def collect(self, worker: Worker, queue: collections.deque[list[Test]]) -> None:
        test, result = worker.tests.pop(0), worker.result()
        self.cpu_seconds += result.cpu_seconds
        self.has_e2e_gaps |= test.is_e2e and result.verdict is not Verdict.PASSED
        times = "" if result.verdict is Verdict.SKIPPED else f" ({result.seconds:.1f} s, {result.cpu_seconds:.1f} s CPU)"
        note = f": {result.note}" if result.note else ""
        output = "".join(f"\n    | {line}" for line in worker.take_output().splitlines())
        self.report(result.verdict, f"{test.title}{times}{note}{output}")
        if result.verdict is Verdict.FAILED:  # it may have left nodes running, or the shared cluster in any state
            if worker.tests:
                queue.appendleft(worker.tests)
            self.retire(worker)
        elif worker.tests:
            worker.send(worker.tests[0])

    def retire(self, worker: Worker) -> None:
        self.summaries.append(worker.finish())
        self.workers.remove(worker)
        print(worker.take_output(), end="", flush=True)

    def abort(self) -> None:
        """Lets every worker kill its processes and remove its files."""
        for worker in self.workers:
            worker.process.terminate()
        for worker in self.workers:
            try:
                worker.process.wait(CLEAN_UP_SECONDS)
            except subprocess.TimeoutExpired:
                worker.process.kill()

    def check(self, claim: str, problems: list[str]) -> None:
        lines = "".join(f"\n    not so: {problem}" for problem in problems)
        self.report(Verdict.FAILED if problems else Verdict.PASSED, f"end: {claim}{lines}")

    def check_processes(self) -> None:
        problems = [line for summary in self.summaries for line in (summary.problems if summary else ["a worker died"])]
        self.check("every node stopped with 0, and no process was left behind", problems)

    def unseen(self) -> list[str]:
        """What openapi/baton.yaml describes and no test of this run saw."""
        sets = [summary.unseen for summary in self.summaries if summary]
        return sorted(set.intersection(*sets)) if sets else ["no worker reported"]

    def check_openapi(self, unseen: list[str]) -> None:
        claim = "everything that openapi/baton.yaml describes was seen"
        if unseen and self.has_e2e_gaps:
            self.report(Verdict.SKIPPED, f"end: {claim}: {len(unseen)} items may depend on skipped or failed tests")
        else:
            self.check(claim, unseen)

    def save_unseen(self, file: pathlib.Path) -> None:
        file.write_text(json.dumps({"unseen": self.unseen(), "has_gaps": self.has_e2e_gaps}))

    def check_openapi_after(self, file: pathlib.Path) -> None:
        """For this run together with the one that saved `file`. If there was none, its tests count as skipped."""
        unseen = self.unseen()
        earlier = json.loads(file.read_text()) if file.exists() else {"unseen": unseen, "has_gaps": True}
        self.has_e2e_gaps |= earlier["has_gaps"]
        self.check_openapi([item for item in unseen if item in earlier["unseen"]])


def part_of(text: str) -> tuple[int, int]:
    match = re.fullmatch(r"(\d+)/(\d+)", text)
    if match is None or not 1 <= int(match[1]) <= int(match[2]):
        raise argparse.ArgumentTypeError(f"{text!r} is not K/N with K from 1 to N, such as 2/3")
    return int(match[1]), int(match[2])


def parse(arguments: list[str], jobs_per_cpu: int) -> tuple[argparse.Namespace, list[str]]:
    """The options, and the words NAME and -NAME."""
    parser = argparse.ArgumentParser(prog="run.sh", allow_abbrev=False, add_help=False)
    jobs = os.environ.get("BATON_E2E_JOBS") or min(jobs_per_cpu * len(os.sched_getaffinity(0)), 16)
    parser.add_argument("--jobs", type=int, default=jobs)
    parser.add_argument("--part", type=part_of, default=(1, 1))
    parser.add_argument("--unseen", type=pathlib.Path)
    parser.add_argument("--list", action="store_true")
    subsets = parser.add_mutually_exclusive_group()
    for subset in selection.SUBSETS:
        subsets.add_argument(f"--{subset}", dest="subset", action="store_const", const=subset)
    options, names = parser.parse_known_args(arguments)
    if unknown := [name for name in names if name.startswith("--")]:
        parser.error(f"unknown option {unknown[0]}")
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    return options, names


def interrupt(number: int, _: object) -> None:
    for other in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(other, signal.SIG_IGN)
    sys.exit(128 + number)


def main(directories: list[pathlib.Path], jobs_per_cpu: int, covers_openapi: bool) -> int:
    """`covers_openapi`: a run of all tests has to see everything that openapi/baton.yaml describes."""
    options, names = parse(sys.argv[2:], jobs_per_cpu)
    tests = selection.select([test for path in directories for test in selection.discover(path)], names, options.subset)
    part, parts = options.part
    tests = tests[part - 1 :: parts]
    if not tests:
        sys.exit(f"no test matches {' '.join(sys.argv[2:])}")
    if options.list:
        print(*(test.name for test in tests), sep="\n")
        return 0
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:  # nohup
            signal.signal(number, interrupt)
    run, began = Run(directories, os.path.abspath(sys.argv[1])), time.monotonic()
    try:
        run.execute([test for test in tests if not test.marks.alone], options.jobs)
        run.execute([test for test in tests if test.marks.alone], 1)
    finally:
        run.abort()
    run.check_processes()
    if options.unseen and options.subset == "ordinary":
        run.save_unseen(options.unseen)
    elif options.unseen:
        run.check_openapi_after(options.unseen)
    elif covers_openapi and not names and options.subset is None and parts == 1:
        run.check_openapi(run.unseen())
    passed, failed, skipped = (run.counts[verdict] for verdict in Verdict)
    print(f"{time.monotonic() - began:.0f} s, {run.cpu_seconds:.0f} s CPU")
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))
    return 1 if failed else 0
