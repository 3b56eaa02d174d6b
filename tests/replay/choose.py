#!/usr/bin/env python3
"""Records a feature version that is about to fall below the floor, as tests/replay/VERSION.tar.xz.

    tests/replay/choose.py BUILD VERSION...

A gate is a place in server/core that compares the feature version with a name of feature_version.h. The script builds a `replay` in
which gates can be moved by one version. It then tries runs of the reference model, short ones first, and keeps the
beginning of each run that fails for a gate that no earlier run has caught. It prints the gates that no run catches.
"""

import io
import itertools
import pathlib
import re
import struct
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from typing import NamedTuple

HERE = pathlib.Path(__file__).resolve().parent
SERVER = HERE.parents[1] / "server"
VERSIONS = SERVER / "core/model/feature_version.h"
DEFINITION = re.compile(r"^#define (RULES_VERSION_\w+) +(\d+)u$", re.MULTILINE)
COMPARISON = re.compile(r"(?:[<>]=?|[=!]=|\?|:) (RULES_VERSION_\w+)")
HEADER = struct.Struct("<cI")  # of a record; see recording.h
STEPS = {"plain": (1000, 4000, 20000), "rolling": (1000, 4000, 10000)}
SEEDS = range(1, 11)


class Move(NamedTuple):
    """A gate, and the wrong version that it gets."""

    file: pathlib.Path
    line: int
    version: int
    wrong: int


def moves(version: int) -> list[Move]:
    """Each move by one version that changes what a gate decides under `version`."""
    values = {name: int(value) for name, value in DEFINITION.findall(VERSIONS.read_text())}
    wrong = {version: version + 1, version + 1: version}
    found = set()
    for file in set(SERVER.glob("core/**/*.c")) - set(SERVER.glob("core/status/*.c")):  # status only reads
        for line, text in enumerate(file.read_text().splitlines(), 1):
            found |= {Move(file, line, values[name], wrong[values[name]]) for name in COMPARISON.findall(text) if values[name] in wrong}
    return sorted(found)


def build_movable_replay(build: pathlib.Path, folder: pathlib.Path) -> pathlib.Path:
    """Compiles the files that have gates again, with each version's name as a call of moved.c."""
    header = folder / VERSIONS.name
    calls = DEFINITION.sub(r"#define \1 moved_version(__FILE__, __LINE__, \2)", VERSIONS.read_text())
    header.write_text(f'#include "{HERE}/moved.h"\n{calls}')
    compiler = re.findall(r"^CMAKE_C_COMPILER:\w+=(.+)$", (build / "CMakeCache.txt").read_text(), re.MULTILINE)[0]
    cc = [compiler, "-std=gnu23", "-D_GNU_SOURCE", "-fzero-init-padding-bits=unions", "-O1", f"-I{SERVER}", "-include", header]
    sources = [HERE / "replay.c", HERE / "moved.c"]
    sources += [file for file in SERVER.glob("core/**/*.c") if "RULES_VERSION_" in file.read_text()]
    libraries = [build / f"server/{name}/libbaton_{name}.a" for name in ("codec", "core", "base")]
    subprocess.run([*cc, *sources, *libraries, "-lprotobuf-c", "-lxxhash", "-o", folder / "replay"], check=True)
    return folder / "replay"


def failing_entry(replay: pathlib.Path, run: pathlib.Path, moved: list[Move]) -> int:
    """The entry at which the replay fails. 0 if it passes, and sys.maxsize if it aborts."""
    gates = "".join(f"{move.file} {move.line} {move.version} {move.wrong}\n" for move in moved)
    result = subprocess.run([replay, run], input=gates, capture_output=True, text=True, check=False)
    entry = re.search(r": entry (\d+):", result.stdout)
    if entry is None:
        return sys.maxsize
    return int(entry[1]) if result.returncode != 0 else 0


def beginning(recording: bytes, last_entry: int) -> bytes:
    """The records up to the first digest from that entry on."""
    end = entries = 0
    while end < len(recording):
        kind, length = HEADER.unpack_from(recording, end)
        end += HEADER.size + length
        entries += kind == b"E"
        if kind == b"D" and entries >= last_entry:
            break
    return recording[:end]


def runs(build: pathlib.Path, folder: pathlib.Path, version: int) -> Iterator[pathlib.Path]:
    """Records one run after the other, and checks that the product replays it."""
    for length, seed, profile in itertools.product(range(3), SEEDS, STEPS):
        steps = STEPS[profile][length]
        run = folder / f"{version}-{profile}-seed-{seed}-of-{steps}"
        with run.open("wb") as output:
            subprocess.run([build / "tests/replay/record", str(version), profile, str(seed), str(steps)], stdout=output, check=True)
        subprocess.run([build / "tests/replay/replay", run], stdout=subprocess.DEVNULL, check=True)
        yield run


def record(build: pathlib.Path, replay: pathlib.Path, version: int) -> None:
    uncaught = moves(version)
    with tarfile.open(HERE / f"{version}.tar.xz", "x:xz") as archive:  # never replaces a recording
        for run in runs(build, replay.parent, version):
            if failing_entry(replay, run, uncaught) == 0:  # most runs catch nothing new, and one replay shows that
                continue
            entries = [failing_entry(replay, run, [move]) for move in uncaught]
            if any(entries):
                kept = beginning(run.read_bytes(), max(entries))
                member = tarfile.TarInfo(run.name)
                member.size = len(kept)
                archive.addfile(member, io.BytesIO(kept))
            uncaught = [move for move, entry in zip(uncaught, entries, strict=True) if entry == 0]
            if not uncaught:
                break
    for move in uncaught:
        print(f"version {version}: no run fails if {move.file.relative_to(SERVER)}:{move.line} has {move.wrong} for {move.version}")


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    build = pathlib.Path(sys.argv[1]).resolve()
    subprocess.run(["ninja", "-C", build, "record", "replay"], check=True)
    folder = build / "tests/replay/tried"
    folder.mkdir(exist_ok=True)
    replay = build_movable_replay(build, folder)
    for version in sys.argv[2:]:
        record(build, replay, int(version))


if __name__ == "__main__":
    main()
