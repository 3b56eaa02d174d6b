#!/usr/bin/env python3
"""Writes occurrences-0.3.0.tar.xz with that release's program: tests/upgrade/write_occurrences.py BATOND.

The archive has a data directory and a backup in which ISO 8601 instants are stored as strings: under "snapshot.*" in the
snapshot, and under "log.*" in the log behind it. tests/e2e/test_occurrence_spellings.py reads it.
"""

import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "../e2e"))

import harness  # noqa: E402
from disks import big_entries  # noqa: E402
from harness import Node, equal, free_port, unique, wait_for  # noqa: E402

RUNS = {
    "done": [("2026-12-25T04:00:00+0100", "succeeded")],
    "twice": [("2026-12-25T03:00:00Z", "failed"), ("20261225T030000Z", "succeeded"), ("2026-12-25T03:00Z", "failed")],
    "failed": [("2026-12-25T03:00Z", "failed"), ("2026-12-25T04:00:00+01:00[Europe/Berlin]", "failed")],
}


def fill(node: Node, prefix: str) -> None:
    for name, runs in RUNS.items():
        schedule = f"{prefix}.{name}"
        equal(node.request("PUT", f"/schedules/{schedule}", {"max_attempts": 3}).status, 200, schedule)
        for occurrence, outcome in runs:
            lock = node.acquire(schedule, occurrence=occurrence).json
            equal(lock["attempt"], 1, f"{occurrence} is an occurrence of its own")
            equal(node.release(schedule, lock["token"], outcome).status, 200, "release")


def main() -> None:
    harness.BATOND = os.path.abspath(sys.argv[1])
    home = os.path.join(harness.ROOT, unique("fixture"))
    os.makedirs(home)
    ports = free_port(), free_port()
    flags = ["--http", f"127.0.0.1:{ports[0]}", "--raft", f"127.0.0.1:{ports[1]}"]
    node = Node("n1", os.path.join(home, "data"), flags, *ports).start()
    node.wait_ready()
    fill(node, "snapshot")
    big_entries(node, 70)
    wait_for(lambda: "snapshot taken" in node.log, "a snapshot", nodes=[node])
    fill(node, "log")
    with open(os.path.join(home, "backup"), "wb") as file:
        file.write(node.request("GET", "/cluster/backup").body)
    equal(node.stop(), 0, "exit")
    archive = os.path.join(HERE, "occurrences-0.3.0.tar.xz")
    subprocess.run(["tar", "--sort=name", "--owner=0", "--group=0", "--mtime=@0", "-ScJf", archive, "-C", home, "data", "backup"],
                   check=True)  # fmt: skip
    print(f"{archive}: {os.path.getsize(archive)} bytes")


if __name__ == "__main__":
    main()
