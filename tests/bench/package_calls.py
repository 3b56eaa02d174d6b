"""An empty function under a lock in each language package, beside a lock and unlock with python3-etcd3. Three nodes of each share a disk.

The programs in calls/ read lines `PREFIX CALLS AT_ONCE`. For each, they guard the jobs PREFIX.0, PREFIX.1 and so on, AT_ONCE at a time,
and print how many ran. With CRON in the environment, the jobs have that timetable."""

import base64
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass

import systems
from harness import NO_CLIENT_FILE, STARTED, Cluster, equal, unique
from test_tls import Authority

CALLS = pathlib.Path("tests/bench/calls")
PYTHON = "/usr/bin/python3"
ETCD = "python3-etcd3"
TURN = 20  # calls in a row, before the next program has its turn
HELD = 100  # locks of another host

Figures = dict[str, float]
Commands = dict[str, list[str]]


@dataclass(frozen=True)
class Scene:
    calls: int  # 1 includes the start and the end of the process
    at_once: int = 1
    is_secured: bool = False  # TLS, and a timetable
    idle_s: float = 0  # before each round of turns, so that the packages close their connections


SCENES = {
    "100 in a row": Scene(100),
    "1,000 in a row": Scene(1000),
    "10 at once": Scene(100, 10),
    "100 at once": Scene(300, 100),
    "a process with one call": Scene(1),
    "100 in a row, TLS and cron": Scene(100, is_secured=True),
    "100 at once, TLS and cron": Scene(300, 100, is_secured=True),
    "100 at once, TLS and cron, after 3 idle seconds": Scene(300, 100, is_secured=True, idle_s=3),
    "a process with one call, TLS and cron": Scene(1, is_secured=True),
}


class Program:
    def __init__(self, command: list[str], environment: dict[str, str]) -> None:
        self.process = subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.wall_s = self.cpu_s = 0.0

    def ask(self, is_granted: bool, calls: int, at_once: int) -> None:
        self.process.stdin.write(f"{unique('free') if is_granted else 'held'} {calls} {at_once}\n".encode())
        equal(self.process.stdout.readline(), b"%d\n" % (calls * is_granted), f"the calls that ran in {self.process.args}")

    def take_turn(self, is_granted: bool, calls: int, at_once: int) -> None:
        cpu_s = systems.Server(self.process, 0).cpu_s
        cpu_before_s, began_s = cpu_s(), time.perf_counter()
        self.ask(is_granted, calls, at_once)
        self.wall_s += time.perf_counter() - began_s
        self.cpu_s += cpu_s() - cpu_before_s

    def peak_mib(self) -> float:
        return int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{self.process.pid}/status").read_text())[0]) / 1024

    def end(self) -> float:
        """Returns the CPU time of its whole life."""
        self.process.stdin.close()
        self.process.stdout.close()
        _, self.process.returncode, usage = os.wait4(self.process.pid, 0)
        return usage.ru_utime + usage.ru_stime


def time_one_call(command: list[str], environment: dict[str, str], is_granted: bool) -> Figures:
    began_s, program = time.perf_counter(), Program(command, environment)
    program.ask(is_granted, 1, 1)
    peak_mib, cpu_s = program.peak_mib(), program.end()
    return {"wall_ms": (time.perf_counter() - began_s) * 1000, "cpu_ms": cpu_s * 1000, "peak_mib": peak_mib}


def time_scene(scene: Scene, commands: Commands, environment: dict[str, str], is_granted: bool) -> dict[str, Figures]:
    """The means of one call. New processes take turns, after a turn that is not counted."""
    if scene.calls == 1:
        return {name: time_one_call(command, environment, is_granted) for name, command in commands.items()}
    turn = (is_granted, max(TURN, scene.at_once), scene.at_once)
    with contextlib.ExitStack() as stack:
        programs = {name: Program(command, environment) for name, command in commands.items()}
        for program in programs.values():
            stack.callback(program.end)
            program.ask(*turn)
        for _ in range(scene.calls // turn[1]):
            time.sleep(scene.idle_s)
            for program in programs.values():
                program.take_turn(*turn)
        return {name: {"wall_ms": one.wall_s * 1000 / scene.calls, "cpu_ms": one.cpu_s * 1000 / scene.calls, "peak_mib": one.peak_mib()}
                for name, one in programs.items()}  # fmt: skip


def stage(checkout: pathlib.Path) -> Commands:
    """Copies a checkout's packages beside this one's programs, so that nothing is written into it."""
    home = systems.new_directory("packages")
    for language in ("python", "node", "go"):
        shutil.copytree(checkout / "client" / language, home / "client" / language)
    calls = shutil.copytree(systems.REPOSITORY / CALLS, home / CALLS)
    (calls / "baton_client").symlink_to(home / "client/python/baton_client")
    systems.output(PYTHON, "-m", "compileall", "-q", home / "client/python")  # as pip does
    subprocess.run(["go", "build", "-buildvcs=false"], cwd=calls / "go", check=True)
    return {
        "Python": [PYTHON, f"{calls}/guarded.py", "sync"],
        "Python, asyncio": [PYTHON, f"{calls}/guarded.py", "asyncio"],
        "Node.js": [shutil.which("node"), f"{calls}/guarded.cjs"],
        "Go": [f"{calls}/go/guarded"],
    }


@contextlib.contextmanager
def services() -> Iterator[dict[bool, dict[str, str]]]:
    """The programs' environments, by `Scene.is_secured`. They name the leaders."""
    authority, program = Authority(), systems.HOME / "etcd-trixie/usr/bin/etcd"
    systems.output(systems.REPOSITORY / "tests/bench/etcd.sh", "trixie", program.parents[2])
    STARTED.clear()  # whose logs a failure shows
    with Cluster() as plain, Cluster() as secured, contextlib.ExitStack() as stack:
        authority.guard(secured)
        leaders = plain.start().leader(), secured.start().leader()
        etcd = systems.Etcd("", program, (authority.file("n1.pem"), authority.file("n1.key")))
        for server in etcd.servers:
            stack.callback(server.process.kill)
        etcd_leader = etcd.by_role()["leader"]
        for number in range(HELD):
            etcd.post(etcd_leader, "kv/put", key=base64.b64encode(b"/locks/held.%d" % number).decode())
            for leader in leaders:
                equal(leader.request("POST", f"/locks/held.{number}", {"holder": "peer", "ttl_ms": 7200000}).status, 201, "another host's lock")
        yield {
            False: {**NO_CLIENT_FILE, "BATON_ENDPOINT": f"http://127.0.0.1:{leaders[0].http_port}", "ETCD_ADDRESS": f"127.0.0.1:{etcd_leader.port}"},
            True: {**NO_CLIENT_FILE, "BATON_ENDPOINT": f"https://127.0.0.1:{leaders[1].http_port}", "BATON_CA_FILE": authority.file("ca.pem"),
                   "ETCD_ADDRESS": f"127.0.0.1:{etcd.tls_ports[etcd.servers.index(etcd_leader)]}", "CRON": "@yearly"},
        }  # fmt: skip


def measure(rounds: int, others: list[str]) -> dict[str, dict[str, dict[str, list[float]]]]:
    """`others` are checkouts whose packages take part."""
    systems.output(systems.REPOSITORY / "tests/deps.sh", "node")
    systems.output(systems.REPOSITORY / "deploy/deps.sh", "python3-etcd3", *([] if shutil.which("go") else ["golang-go"]))
    commands = {ETCD: [PYTHON, str(systems.REPOSITORY / CALLS / "guarded.py"), "etcd"], **stage(systems.REPOSITORY)}
    commands["libbaton"] = [str(systems.BUILD / "tests/bench/bench_guarded")]
    for other in map(pathlib.Path, others):
        commands |= {f"{name} of {other.name}": command for name, command in stage(other).items()}
    results: dict[str, dict[str, dict[str, list[float]]]] = {}
    with services() as environments:
        for title, scene in SCENES.items():
            for result in ("granted", "skipped") * rounds:
                seen = time_scene(scene, commands, environments[scene.is_secured], result == "granted")
                for name, figures in seen.items():
                    row = results.setdefault(f"{result}, {title}", {}).setdefault(name, {})
                    for figure, value in {"ratio": figures["wall_ms"] / seen[ETCD]["wall_ms"], **figures}.items():
                        row.setdefault(figure, []).append(value)
    return results
