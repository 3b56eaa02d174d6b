"""Runs the tests of the last release with that release's own runners, and judges their reports. run.sh describes the arguments."""

import argparse
import collections
import fcntl
import re
import subprocess
import sys
import tomllib
from collections.abc import Iterable, Iterator
from pathlib import Path

import expectations
import tree

HERE = Path(__file__).resolve().parent
RUNNERS = [tree.TREE / "tests" / suite / "run.sh" for suite in ("e2e", "conformance")]
REPORT = re.compile(r"(ok|FAILED|skip) +(\w+): ([\w ,./]+?)(?: \(\d|: |$)")
TOTAL = re.compile(r"\d+ passed, \d+ failed")


def tests_of(runner: Path) -> list[str]:
    lists = [subprocess.check_output([runner, tree.BATOND, "--list", *subset], text=True) for subset in ([], ["--long"])]
    return "".join(lists).split()


def matching(tests: list[str], names: list[str]) -> list[str]:
    wanted = [name for name in names if not name.startswith("-")] or [""]
    unwanted = [name[1:] for name in names if name.startswith("-")]
    return [test for test in tests if any(part in test for part in wanted) and not any(part in test for part in unwanted)]


def judge(output: Iterable[str], chosen: list[str], listed: dict[str, bool]) -> Iterator[str]:
    """Prints a runner's output with this step's verdicts, and yields those. A test or a total that is missing is a failure."""
    missing, is_shown = {*chosen, "the runner's total"}, True
    for line in output:
        if report := REPORT.match(line):
            name = f"test_{report[2]}.test_{report[3].replace(' ', '_')}"
            missing.discard(name)
            verdict, remark = expectations.judge(name, report[1], listed)
            title = line[report.start(2) : report.end(3)] if report[2] == "end" else name
            line = f"{verdict:6} {title}{': ' + remark if remark else ''}{line[report.end(3) :]}"
            print(line, end="", flush=True)
            is_shown = verdict != "ok"
            yield verdict
        elif TOTAL.match(line):
            missing.discard("the runner's total")
        elif is_shown:
            print(line, end="", flush=True)
    for name in sorted(missing):
        print(f"FAILED {name}: not reported")
        yield "FAILED"


def run(runner: Path, chosen: list[str], options: list[str], listed: dict[str, bool]) -> list[str]:
    with subprocess.Popen([runner, tree.BATOND, *options, *chosen], cwd=tree.TREE, stdout=subprocess.PIPE, text=True) as process:
        return list(judge(process.stdout, chosen, listed))


def parse() -> tuple[argparse.Namespace, list[str]]:
    parser = argparse.ArgumentParser(prog="run.sh", allow_abbrev=False, add_help=False)
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--jobs")
    options, names = parser.parse_known_args()
    if unknown := [name for name in names if name.startswith("--")]:
        parser.error(f"unknown option {unknown[0]}")
    if options.all == bool(names):
        parser.error("give either --all or names of tests")
    if not (tree.REPOSITORY / "build/release/bin/batond").exists():
        parser.error("no batond is built: run tests/run.sh build")
    return options, names


def main() -> int:
    options, names = parse()
    selection, entries = (tomllib.loads((HERE / f"{name}.toml").read_text()) for name in ("selection", "expected_failures"))
    version, commit = tree.last_release()
    print(f"the tests of {version}, in {tree.TREE}", flush=True)
    tree.assemble(commit)
    suites = {runner: tests_of(runner) for runner in RUNNERS}
    every = [test for tests in suites.values() for test in tests]
    known = matching(every, selection["all"])

    changes = expectations.changes_since((tree.REPOSITORY / "CHANGELOG.md").read_text(), version)
    problems = [f"expected_failures.toml: {problem}" for problem in expectations.problems(entries, known, changes)]
    patterns = [*selection["all"], *selection["alone"]]
    problems += [f"selection.toml: no test matches {name}" for name in patterns if not matching(every, [name.removeprefix("-")])]
    for problem in problems:
        print(f"FAILED {problem}")
    counts = collections.Counter(FAILED=len(problems))

    chosen = matching(known, names)
    if not chosen:
        sys.exit(f"no test matches {' '.join(names)}")
    for runner, tests in suites.items():
        own = [test for test in tests if test in chosen]
        alone = [test for test in own if any(name in test for name in selection["alone"])]
        for part in filter(None, [[test for test in own if test not in alone], *([test] for test in alone)]):
            counts.update(run(runner, part, ["--jobs", options.jobs] if options.jobs else [], expectations.listed(entries)))
    print(f"{counts['ok']} passed, {counts['FAILED']} failed" + (f", {counts['skip']} skipped" if counts["skip"] else ""))
    return 1 if counts["FAILED"] else 0


if __name__ == "__main__":
    tree.TREE.mkdir(parents=True, exist_ok=True)
    with open(tree.TREE / "lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        sys.exit(main())
