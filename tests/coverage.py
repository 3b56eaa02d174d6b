#!/usr/bin/env python3
"""What a build for coverage (cmake --preset coverage) has run, from gcov's counts.

    tests/coverage.py BUILD clear                  forgets what has run
    tests/coverage.py BUILD lines                  lines by room; fails below the floors of FLOORS
    tests/coverage.py BUILD branches LIST FILE…    branches of these files that were never taken; fails when LIST doesn't say why

A FILE may be a folder. LIST has paragraphs: why, on lines that begin with "#", and then lines `FILE FUNCTION N CODE`: in this
function N branches of the line CODE, written as it stands there, are never taken. The branch on which a CHECK aborts isn't
counted, since what takes it is a bug. With --write before LIST, the list is written anew, and what has no reason yet gets
"# TODO": a reason says why nothing can get there, not that nothing has yet.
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
    """{file: {number of the line: (its function, how often it ran, [how often each of its branches was taken])}}"""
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
                _, ran, taken = lines.get(line["line_number"], ("", 0, []))
                branches = [branch["count"] for branch in line["branches"]]
                function = line.get("function_name", "")
                # A file that is built into several programs counts once.
                both = [sum(counts) for counts in itertools.zip_longest(taken, branches, fillvalue=0)]
                lines[line["line_number"]] = (function, ran + line["count"], both)
    if not any(files.values()):
        sys.exit(f"{build} has nothing of {' '.join(paths)}: cmake --preset coverage, and build it")
    return files


def lines_by_room(build):
    # A room that wasn't built has run nothing, too.
    files = [*TOP.glob("server/*/CMakeLists.txt"), *TOP.glob("client/*/**/CMakeLists.txt")]
    rooms = {file.parent.relative_to(TOP).as_posix(): [0, 0] for file in files if any(file.parent.glob("*.c"))}
    for name, lines in measured(build, ["server", "client"]).items():
        room = rooms[max((room for room in rooms if name.startswith(f"{room}/")), key=len)]
        room[0] += sum(ran > 0 for _, ran, _ in lines.values())
        room[1] += len(lines)
    low = 0
    for room, (ran, lines) in sorted(rooms.items()):
        percent = 100 * ran / max(lines, 1)
        floor = FLOORS.get(room, FLOOR)
        low += percent < floor
        verdict = f"  TOO FEW, at least {floor} %" if percent < floor else ""
        print(f"{room:22} {ran:6} of {lines:6} lines  {percent:5.1f} %{verdict}")
    return low


def explained(path):
    """{(file, function, code): (branches, why)}"""
    found = {}
    why = ""
    before = ""
    for line in path.read_text().splitlines() if path.exists() else []:
        if line.startswith("#"):
            why = line if not before.startswith("#") else f"{why}\n{line}"
        elif line:
            name, function, count, code = line.split(" ", 3)
            if not why:
                sys.exit(f"{path}: no reason stands above {line}")
            found[name, function, code] = (int(count), why)
        else:
            why = ""
        before = line
    return found


def never_taken(build, paths):
    """{(file, function, code): [how many branches, the lines]}, and how many there are in all"""
    found = {}
    total = 0
    for name, lines in measured(build, paths).items():
        source = (TOP / name).read_text().splitlines()
        for number, (function, _, taken) in sorted(lines.items()):
            code = source[number - 1].strip()
            if "CHECK(" in code:
                continue
            total += len(taken)
            missed = taken.count(0)
            if missed:
                entry = found.setdefault((name, function, code), [0, []])
                entry[0] += missed
                entry[1].append(number)
    return found, total


def write_list(path, missed, reasons):
    paragraphs = {}
    for place, (count, _) in missed.items():
        why = reasons.get(place, (0, "# TODO"))[1]
        paragraphs.setdefault(why, []).append("{} {} {} {}".format(*place[:2], count, place[2]))
    path.write_text("\n\n".join("\n".join([why, *entries]) for why, entries in paragraphs.items()) + "\n")


def branches(build, path, paths):
    missed, total = never_taken(build, paths)
    reasons = {place: reason for place, reason in explained(path).items() if not reason[1].startswith("# TODO")}
    unexplained = 0
    for place, (count, numbers) in missed.items():
        name, _, code = place
        known = reasons.get(place, (0, ""))[0]
        if count > known:
            unexplained += 1
            where = ",".join(map(str, numbers))
            print(f"{name}:{where}: {count} branches never taken, {known} of them explained: {code}")
    for place, (count, _) in reasons.items():
        if missed.get(place, [0])[0] < count:
            print(f"taken by now, though {path.name} says never: {' '.join(place)}")
    never = sum(count for count, _ in missed.values())
    print(f"{total - never} of {total} branches taken, {never} not, {unexplained} lines without an explanation")
    return missed, reasons, unexplained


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
        return 1 if lines_by_room(build) else 0
    write = arguments[2:3] == ["--write"]
    rest = arguments[3:] if write else arguments[2:]
    if arguments[1] != "branches" or len(rest) < 2:
        sys.exit(__doc__)
    path = pathlib.Path(rest[0])
    missed, reasons, unexplained = branches(build, path, rest[1:])
    if write:
        write_list(path, missed, reasons)
    return 1 if unexplained else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
