#!/usr/bin/python3 -B
"""Runs openapi-fetch/job.ts, the example of docs/guides/other-languages.md, against a real node: job.py BATOND COMMAND..."""

import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "e2e"))

import harness
from harness import check, equal


def main(batond, *job):
    harness.use_build_of(batond)
    with harness.Cluster(size=1) as cluster:
        node = cluster.nodes[0].start().wait_ready()
        environment = os.environ | {"BATON_URL": f"http://127.0.0.1:{node.http_port}"}

        def run():
            return subprocess.run([*job, "sh", "-c", "echo started; exit 3"], env=environment, capture_output=True, text=True, timeout=60)

        result = run()
        equal((result.returncode, result.stdout), (3, "started\n"), "the first host")
        equal(node.status("backup").json["last_run"]["exit_code"], 3, "the recorded exit code")

        freeze = {"actor": "test", "reason": "maintenance", "ttl_ms": 600000}
        equal(node.request("PUT", "/freezes/backup", freeze).status, 200, "the freeze")
        result = run()
        check(result.returncode == 0 and not result.stdout + result.stderr, f"a refused host skips the job silently: {result}")
    result = run()
    check(result.returncode != 0 and "started" not in result.stdout, f"without a node, the job fails and does not start: {result}")


if __name__ == "__main__":
    main(*sys.argv[1:])
