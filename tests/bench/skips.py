"""A `baton run` that is refused, beside a `flock -n` that is."""

import fcntl
import os
import subprocess
import time

import systems
from harness import STARTED, Cluster, Node, equal, unique
from test_tls import Authority

DYNAMIC = systems.BUILD / "bin/baton"
STATIC = systems.REPOSITORY / "build/static/baton"
RUNS = 200  # of each command in a round
SKIPPED = 1  # the exit code of flock -n


def build_static() -> None:
    with open(systems.HOME / "static.log", "wb") as log:
        subprocess.run([systems.REPOSITORY / "deploy/static.sh"], check=True, stdout=log, stderr=log)


def skipped_run(program: os.PathLike[str] | str, node: Node, ca_file: str | None = None) -> list[str]:
    schedule = unique("held")
    equal(node.acquire(schedule).status, 201, "another host's lock")
    service = ["--endpoint", f"{'https' if ca_file else 'http'}://127.0.0.1:{node.http_port}", *(["--ca-file", ca_file] if ca_file else [])]
    return [str(program), "run", schedule, *service, "--ttl", "1m", "-E", str(SKIPPED), "--", "true"]


def cost(command: list[str], runs: int) -> dict[str, float]:
    """The means of one run."""
    cpu_s, began_s = 0.0, time.perf_counter()
    for _ in range(runs):
        _, status, usage = os.wait4(os.posix_spawn(command[0], command, {}), 0)
        equal(os.waitstatus_to_exitcode(status), SKIPPED, f"the exit code of {command[0]}")
        cpu_s += usage.ru_utime + usage.ru_stime
    return {"wall_us": (time.perf_counter() - began_s) * 1e6 / runs, "cpu_us": cpu_s * 1e6 / runs}


def measure(rounds: int, against: str | None) -> dict[str, dict[str, list[float]]]:
    build_static()
    authority = Authority()
    STARTED.clear()  # whose logs a failure shows
    with Cluster() as cluster, Cluster() as guarded, open(systems.new_directory("flock") / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        leader = cluster.start().leader()
        authority.guard(guarded)
        tls = guarded.start().leader(), authority.file("ca.pem")
        commands = {
            "flock -n": ["/usr/bin/flock", "-n", lock.name, "true"],
            "static": skipped_run(STATIC, leader),
            "dynamic": skipped_run(DYNAMIC, leader),
            "static, TLS": skipped_run(STATIC, *tls),
            "dynamic, TLS": skipped_run(DYNAMIC, *tls),
            **({"baton before, TLS": skipped_run(against, *tls)} if against else {}),
        }
        seen = [{name: cost(command, RUNS) for name, command in commands.items()} for _ in range(rounds)]
    return {name: {figure: [one[name][figure] for one in seen] for figure in ("wall_us", "cpu_us")} for name in commands}
