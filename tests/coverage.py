#!/usr/bin/env python3
"""What a build for coverage (cmake --preset coverage) has run, from gcov's counts.

    tests/coverage.py BUILD clear                  forgets what has run
    tests/coverage.py BUILD lines                  lines by module; fails below the floors of FLOORS
    tests/coverage.py BUILD branches FILE…         reports the branches of these files that were never taken

A FILE may be a folder. The branch on which a CHECK aborts isn't counted, since what takes it is a bug.
"""

import itertools
import json
import pathlib
import subprocess
import sys

TOP = pathlib.Path(__file__).resolve().parents[1]
FLOORS = {"server/core": 95, "server/codec": 95, "server/storage": 95}
FLOOR = 85


def measured(build, paths):
    """{file: {number of the line: (how often it ran, [how often each of its branches was taken])}}"""
    files = {}
    for notes in sorted(build.rglob("*.gcno")):
        # build/server/core/CMakeFiles/baton_core.dir/view.c.gcno
        folder = notes.relative_to(build).as_posix().split("/CMakeFiles/")[0]
        name = f"{folder}/{notes.as_posix().rsplit('.dir/', 1)[-1].removesuffix('.gcno')}"
        if not any(name == path or name.startswith(path.rstrip("/") + "/") for path in paths):
            continue
        if not (TOP / name).is_file():
            continue  # generated, or from elsewhere
        counts = notes.with_suffix(".gcda")
        if counts.exists() and counts.stat().st_size == 0:
            counts.unlink()  # nothing ran since `clear`, and gcov rejects an empty file
        command = ["gcov", "--json-format", "--branch-probabilities", "--stdout", notes]
        report = json.loads(subprocess.run(command, check=True, capture_output=True).stdout)
        lines = files.setdefault(name, {})
        for file in report["files"]:
            if (build / file["file"]).resolve() != TOP / name:  # ccache may have made it relative
                continue
            for line in file["lines"]:
                ran, taken = lines.get(line["line_number"], (0, []))
                branches = [branch["count"] for branch in line["branches"]]
                # A file that is built into several programs counts once.
                both = [sum(counts) for counts in itertools.zip_longest(taken, branches, fillvalue=0)]
                lines[line["line_number"]] = (ran + line["count"], both)
    if not any(files.values()):
        sys.exit(f"{build} has nothing of {' '.join(paths)}: cmake --preset coverage, and build it")
    return files


def lines_by_module(build):
    # A module that wasn't built has run nothing, too.
    files = [*TOP.glob("server/*/CMakeLists.txt"), *TOP.glob("client/*/**/CMakeLists.txt")]
    modules = {file.parent.relative_to(TOP).as_posix(): [0, 0] for file in files if any(file.parent.glob("*.c"))}
    for name, lines in measured(build, ["server", "client"]).items():
        module = modules[max((module for module in modules if name.startswith(f"{module}/")), key=len)]
        module[0] += sum(ran > 0 for ran, _ in lines.values())
        module[1] += len(lines)
    low = 0
    for module, (ran, lines) in sorted(modules.items()):
        percent = 100 * ran / max(lines, 1)
        floor = FLOORS.get(module, FLOOR)
        low += percent < floor
        verdict = f"  TOO FEW, at least {floor} %" if percent < floor else ""
        print(f"{module:22} {ran:6} of {lines:6} lines  {percent:5.1f} %{verdict}")
    return low


def report_branches(build, paths):
    total = never = 0
    for name, lines in measured(build, paths).items():
        source = (TOP / name).read_text().splitlines()
        for number, (_, taken) in sorted(lines.items()):
            code = source[number - 1].strip()
            if "CHECK(" in code:
                continue
            total += len(taken)
            never += taken.count(0)
            if 0 in taken:
                print(f"{name}:{number}: {taken.count(0)} of {len(taken)} branches never taken: {code}")
    print(f"note: {never} of {total} branches were never taken; the log lists them")


def main(arguments):
    if len(arguments) < 2:
        sys.exit(__doc__)
    build = pathlib.Path(arguments[0]).resolve()
    if arguments[1:] == ["clear"]:
        # Some tests run programs as other users. libgcov complains on stderr if those cannot write the counts.
        for notes in build.rglob("*.gcno"):
            notes.with_suffix(".gcda").write_bytes(b"")
            notes.with_suffix(".gcda").chmod(0o666)
        return 0
    if arguments[1:] == ["lines"]:
        return 1 if lines_by_module(build) else 0
    if arguments[1] != "branches" or len(arguments) < 3:
        sys.exit(__doc__)
    report_branches(build, arguments[2:])
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
