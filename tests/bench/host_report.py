"""`baton report` on 30 rolling jobs: its CPU time for a row must not grow with the number of hosts."""

import contextlib
import http.client
import json
import resource
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import cpu
import skips
from harness import NO_CLIENT_FILE, Cluster, Node, check, equal

JOBS = 30
HOSTS = (50, 500)


def run_round(node: Node, job: str, hosts: int) -> None:
    """Half of the hosts succeed. The others still wait for their turn, which costs more to describe."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=60)) as connection:

        def call(method: str, path: str, **fields: object) -> dict[str, Any]:
            connection.request(method, path, json.dumps(fields) if fields else None)
            response = connection.getresponse()
            body: dict[str, Any] = json.load(response)
            check(response.status in (200, 201), f"{path}: {body}")
            return body

        names = [f"host-{number:03}" for number in range(hosts)]
        for position, name in enumerate(names):
            constraints = {"job": job, "parallel": "all", "stage": 1 + 2 * position // hosts}
            call("PUT", f"/schedules/{job}@{name}/timetable", cron="@manual", timezone="UTC", holder=name, constraints=constraints)
        occurrence = call("POST", f"/schedules/{job}/trigger")["occurrence"]
        for name in names[: hosts // 2]:
            token = call("POST", f"/locks/{job}@{name}", holder=name, occurrence=occurrence, ttl_ms=60000)["token"]
            call("DELETE", f"/locks/{job}@{name}?token={token}&outcome=succeeded")


def children_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure_fleet(hosts: int, rounds: int) -> dict[str, list[float]]:
    figures: dict[str, list[float]] = {"node_ms": [], "command_ms": [], "row_us": []}
    with Cluster(size=1) as cluster, ThreadPoolExecutor(JOBS) as pool:
        node = cluster.start().leader()
        list(pool.map(lambda number: run_round(node, f"job-{number}", hosts), range(JOBS)))
        for _ in range(rounds):
            node_s, command_s = cpu.used_seconds(node), children_seconds()
            output = subprocess.check_output([skips.DYNAMIC, "report", "--endpoint", f"http://127.0.0.1:{node.http_port}"], env=NO_CLIENT_FILE)
            node_s, command_s = cpu.used_seconds(node) - node_s, children_seconds() - command_s
            equal(output.count(b"\n"), JOBS * hosts, "rows")
            figures["node_ms"].append(node_s * 1000)
            figures["command_ms"].append(command_s * 1000)
            figures["row_us"].append((node_s + command_s) * 1e6 / (JOBS * hosts))
    return figures


def measure(rounds: int) -> dict[str, dict[str, list[float]]]:
    return {f"{hosts} hosts": measure_fleet(hosts, rounds) for hosts in HOSTS}
