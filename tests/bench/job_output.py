"""A job that prints 1 GB: through `cat`, and through the pipes of `baton run`."""

import pathlib
import re
import subprocess
import time

import runs
import systems
from harness import Cluster, Node, equal, unique

BATON = systems.BUILD / "bin/baton"
FLOOD = f"yes {'x' * 79} | head -c 1000000000"
WAYS = {
    "cat": ([], f"{FLOOD} | cat"),
    "--report-output": (["--report-output"], FLOOD),
    "with --output labelled": (["--report-output", "--output", "labelled"], FLOOD),
}


def memory_mb(pid: int) -> float:
    """The proportional set size of baton's processes from `pid` down."""
    if not pathlib.Path(f"/proc/{pid}/comm").read_text(encoding="utf-8").startswith("baton"):
        return 0
    own_kib = int(re.findall(r"^Pss:\s*(\d+)", pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text(encoding="utf-8"), re.MULTILINE)[0])
    return own_kib * 1024 / 1e6 + sum(map(memory_mb, runs.children(pid)))


def cost(node: Node, options: list[str], line: str) -> dict[str, float]:
    """The job stays after its flood, so that the memory can be read. None of it has been freed by then."""
    command = [str(BATON), "run", unique("flood"), "--endpoint", f"http://127.0.0.1:{node.http_port}", "--ttl", "1m", *options]
    done = systems.new_directory("flood") / "done"
    began_s = time.perf_counter()
    with subprocess.Popen([*command, "-c", f"{line}; : >'{done}'; read _"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as process:  # fmt: skip
        while not done.exists() and process.poll() is None:
            time.sleep(0.005)
        memory = memory_mb(process.pid)
        process.communicate(b"\n")
    equal(process.returncode, 0, "the exit code of baton run")
    return {"wall_s": time.perf_counter() - began_s, "memory_mb": memory}


def measure(rounds: int) -> dict[str, dict[str, list[float]]]:
    with Cluster() as cluster:
        leader = cluster.start().leader()
        seen = [{name: cost(leader, *way) for name, way in WAYS.items()} for _ in range(rounds)]
    return {name: {figure: [one[name][figure] for one in seen] for figure in ("wall_s", "memory_mb")} for name in WAYS}
