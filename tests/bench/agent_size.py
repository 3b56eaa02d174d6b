"""An agent with 1,000 and with 10,000 jobs, on one node without TLS: its CPU time and memory for --check, a start, reloads and a busy minute.

The jobs differ in timetable and time zone, and some run after others or on each host. None is due, except in the busy minute."""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import time
import zoneinfo
from collections.abc import Callable
from datetime import datetime

import harness
import systems
from agent import daily_at, sleep_until
from crowd import Crowd
from harness import STARTED, Cluster, Node, check, equal, wait_for

SIZES = (1000, 10000)
SHAPES = ("one YAML file", "included files", "crontabs", "included files with lists")
JOBS_PER_FILE = 10
GRANTED_EVERY = 20  # in the busy minute, another host has already run all other jobs
BATCH = 500
ZONES = ("UTC", "Europe/Berlin", "America/New_York", "Asia/Kolkata", "Australia/Sydney", "America/Sao_Paulo", "Asia/Tokyo")
ROUNDS_MAX = 2

Job = dict[str, str]
Figures = dict[str, float]


def idle_job(number: int, began_s: float) -> Job:
    zone = ZONES[number % len(ZONES)]
    hour = datetime.fromtimestamp(began_s + (3 + number % 17) * 3600, zoneinfo.ZoneInfo(zone)).hour
    days = ("* * *", "* * mon-fri", "1,15 * *", "* */2 *")[number % 4]
    job = {"job": f"job-{number}", "shell": f"echo {number}"}
    if number % 10 == 9:
        return job | {"after": f"job-{number - 1}"}
    return job | {"cron": f"{number % 60} {hour} {days}", "timezone": zone} | ({"hosts": "each"} if number % 10 == 3 else {})


def with_list(job: Job) -> Job:
    """Gives the job eight expressions, which differ in their minutes."""
    minute, rest = job["cron"].split(" ", 1)
    return job | {"cron": "; ".join(f"{(int(minute) + 7 * number) % 60} {rest}" for number in range(8))}


def crontab_text(jobs: list[Job]) -> str:
    """Only the jobs that `after` names get a name. The others have ids that an edit changes."""
    lines, cron = [], ""
    for number, job in enumerate(jobs):
        settings = [f"{key}={job[key]}" for key in ("timezone", "hosts", "after", *["job"] * (number % 10 == 8)) if key in job]
        if "cron" in job:
            cron = job["cron"]
        else:
            settings.append(f"timezone={jobs[number - 1]['timezone']}")
        lines += [f"# baton: {' '.join(settings)}", f"{cron} {job['shell']}"]
    return "\n".join([*lines, ""])


class Site:
    """The files of one agent."""

    def __init__(self, shape: str, baton: str, node: Node) -> None:
        self.shape, self.home = shape, systems.new_directory("agent")
        (self.home / "jobs").mkdir()
        self.settings = {"holder": "agent", "listen": "off", "watch": "true"}
        source = ["--crontab", "jobs", "--set", "holder=agent", "--set", "listen=off"] if shape == "crontabs" else ["--config", "agent.yaml"]
        self.command = ["env", f"BATON_ENDPOINT=http://127.0.0.1:{node.http_port}", f"STATE_DIRECTORY={systems.new_directory('state')}",
                        baton, "agent", *source]  # fmt: skip

    def put(self, name: str, text: str) -> None:
        path = self.home / name
        if not path.exists() or path.read_text() != text:
            path.write_text(text)

    def write(self, jobs: list[Job]) -> None:
        if self.shape == "one YAML file":
            self.put("agent.yaml", json.dumps({**self.settings, "jobs": jobs}, indent=1))
            return
        if self.shape == "included files with lists":
            jobs = [with_list(job) if "cron" in job else job for job in jobs]
        self.put("agent.yaml", json.dumps(self.settings | {"include": "jobs/*"}))
        for first in range(0, len(jobs), JOBS_PER_FILE):
            part = jobs[first : first + JOBS_PER_FILE]
            self.put(f"jobs/part-{first}", crontab_text(part) if self.shape == "crontabs" else json.dumps({"jobs": part}, indent=1))

    def check_ms(self) -> float:
        process = subprocess.Popen([*self.command, "--check"], cwd=self.home, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        equal(process.returncode, 0, "the exit code of --check")
        return (usage.ru_utime + usage.ru_stime) * 1000

    def logged(self, message: str) -> int:
        return (self.home / "log").read_text().count(f"msg={message}")


def job_requests(node: Node) -> list[bytes]:
    """The node's counters of requests about jobs."""
    return re.findall(rb'^baton_http_requests_total.*route="/(?:schedules|locks|acquisitions).*', node.request("GET", "/metrics").body, re.M)


def wait_until_quiet(node: Node) -> None:
    def is_quiet() -> bool:
        before = job_requests(node)
        time.sleep(1.5)
        return bool(before) and job_requests(node) == before

    wait_for(is_quiet, "the agent's requests end", 900)


def run_elsewhere(node: Node, names: list[str], due_s: int) -> None:
    """Another host runs the jobs' firing."""
    lock = {"holder": "rival", "idempotency_key": "k", "ttl_ms": 600000, "occurrence": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(due_s))}
    for first in range(0, len(names), BATCH):
        part = names[first : first + BATCH]
        results = node.request("POST", "/acquisitions", {"locks": [lock | {"schedule_id": name} for name in part]}).json["results"]
        equal([result for result in results if "token" not in result][:1], [], "refusals of the other host")
        with Crowd(node.http_port, 50) as crowd:
            releases = (f"DELETE /locks/{name}?token={result['token']}&outcome=succeeded HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()
                        for name, result in zip(part, results, strict=True))  # fmt: skip
            check(max(crowd.ask(releases)) < 300, "the other host releases its locks")


def measure_agent(site: Site, node: Node, size: int) -> Figures:
    began_s = time.time()
    jobs = [idle_job(number, began_s) for number in range(size)]
    site.write(jobs)
    figures = {"check_ms": site.check_ms()}
    agent = systems.Server.start(site.home, 0, *site.command)

    def cpu_ms(action: Callable[[], object], message: str, count: int) -> float:
        """From the action until the log has the message `count` times, and the agent is done."""
        before_s = agent.cpu_s()
        action()
        wait_for(lambda: site.logged(message) >= count, f"the agent logs {message}", 900, pause=0.5)
        wait_until_quiet(node)
        return float(agent.cpu_s() - before_s) * 1000

    def reload(new_jobs: list[Job]) -> None:
        site.write(new_jobs)
        agent.process.send_signal(signal.SIGHUP)

    with contextlib.ExitStack() as stack:
        stack.callback(agent.process.wait, 60)
        stack.callback(agent.process.terminate)
        cpu_ms(lambda: None, "started", 1)
        figures["start_ms"] = agent.cpu_s() * 1000
        reloaded = '"configuration reloaded"'
        began_reload_s = time.time()
        figures["same_ms"] = cpu_ms(lambda: reload(jobs), reloaded, 1)
        reload_s = time.time() - began_reload_s
        figures["one_ms"] = cpu_ms(lambda: site.write([jobs[0] | {"shell": "echo edited"}, *jobs[1:]]), reloaded, 2)
        figures["all_ms"] = cpu_ms(lambda: reload([idle_job(number, began_s + 3600) for number in range(size)]), reloaded, 3)
        status = pathlib.Path(f"/proc/{agent.process.pid}/status").read_text()
        figures["peak_mib"] = int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) / 1024
        if site.shape == SHAPES[0]:
            # The service remembers `after` and `hosts`, so those jobs get new names.
            names = [job["job"] + "-plain" * ("after" in job or "hosts" in job) for job in jobs]
            due_s = int(time.time() + 5 * reload_s + 3 + size / 250)  # the other host and the reload take that long
            run_elsewhere(node, [name for number, name in enumerate(names) if number % GRANTED_EVERY], due_s)
            cpu_ms(lambda: reload([{"job": name, "shell": "true", **daily_at(due_s)} for name in names]), reloaded, 4)
            check(time.time() < due_s - 0.1, "the agent wasn't ready in time: the machine is too busy")
            sleep_until(due_s - 0.1)
            figures["busy_ms"] = cpu_ms(lambda: None, '"job ended"', size // GRANTED_EVERY)
            equal(site.logged('"job ended"'), size // GRANTED_EVERY, "runs")
    return figures


def measure_case(shape: str, size: int, baton: str) -> Figures:
    with Cluster(size=1) as cluster:
        node = cluster.start().leader()
        return measure_agent(Site(shape, baton, node), node, size)


def measure(rounds: int, against_baton: str | None) -> dict[str, dict[str, list[float]]]:
    """The builds take turns in each round."""
    builds = {"": harness.BATON, **({", baton before": against_baton} if against_baton else {})}
    results: dict[str, dict[str, list[float]]] = {}
    for _ in range(min(rounds, ROUNDS_MAX)):
        for shape, size, build in ((shape, size, build) for shape in SHAPES for size in SIZES for build in builds):
            if build and "lists" in shape:  # the other build may not know them
                continue
            STARTED.clear()  # whose logs a failure shows
            for figure, value in measure_case(shape, size, builds[build]).items():
                results.setdefault(f"{size:,} jobs, {shape}{build}", {}).setdefault(figure, []).append(value)
    return results
