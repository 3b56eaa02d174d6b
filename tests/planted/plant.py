#!/usr/bin/env python3
"""Known mistakes, each a small edit of the sources, for builds that the tests must find faulty.

    tests/planted/plant.py NAME FOLDER            writes the files that NAME.edit changes below FOLDER
    tests/planted/plant.py --check COMPILER…      fails when one no longer applies, or doesn't compile

An edit says in a sentence what is wrong. Then come `--- FILE` and lines as in a diff: "-" goes, "+" comes, " " stays. What
goes and stays has to be in the file exactly once; there are no numbers of lines, so that other changes don't matter.
"""

import pathlib
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[1]


def hunks(name):
    """[(path, what is there, what comes in its place)]"""
    found = []
    for line in (HERE / f"{name}.edit").read_text().splitlines(keepends=True):
        if line.startswith("--- "):
            found.append([line.removeprefix("--- ").strip(), "", ""])
        elif found:
            found[-1][1] += line[1:] if line[0] in " -" else ""
            found[-1][2] += line[1:] if line[0] in " +" else ""
    return found


def planted(name):
    """{path: its text with the mistake}"""
    files = {}
    for path, before, after in hunks(name):
        text = files.get(path) or (TOP / path).read_text()
        if before == after or text.count(before) != 1:
            sys.exit(f"{name}.edit no longer applies: its lines are {text.count(before)} times in {path}")
        files[path] = text.replace(before, after)
    return files or sys.exit(f"{name}.edit changes nothing")


def write(name, folder):
    for path, text in planted(name).items():
        file = folder / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        yield file


def check(compiler):
    names = sorted(edit.stem for edit in HERE.glob("*.edit"))
    with tempfile.TemporaryDirectory() as folder:
        for name in names:
            files = list(write(name, pathlib.Path(folder) / name))
            subprocess.run([*compiler, "-fsyntax-only", f"-I{TOP / 'server'}", *files], check=True)
    print(f"{len(names)} mistakes can be planted")


if len(sys.argv) > 2 and sys.argv[1] == "--check":
    check(sys.argv[2:])
elif len(sys.argv) == 3:
    list(write(sys.argv[1], pathlib.Path(sys.argv[2])))
else:
    sys.exit(__doc__)
