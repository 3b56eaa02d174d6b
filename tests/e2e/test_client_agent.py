"""`baton agent` with a real cluster: signals, files, ports and metrics. tests/fleet/scenarios has its rules."""

import calendar
import json
import os
import re
import shutil
import signal
import subprocess
import time
import urllib.request

import harness
import marks
import metrics_page
from fake_clock import fake_clock
from harness import check, equal, free_port, shared_cluster, short_period, unique, wait_for
from runs import environment
from test_metrics import Exposition

FIRED = 'echo "$BATON_SCHEDULE $BATON_OCCURRENCE $BATON_HOLDER" >>"$JOURNAL"'
YEAR = time.gmtime().tm_year + 2  # of the agents' fake clocks; the service's real clock must not have passed their firings


def nodes():
    return shared_cluster().nodes


def fresh(margin_ms=0):
    """A schedule whose lock may be short."""
    schedule = unique("job")
    answer = nodes()[0].request("PUT", f"/schedules/{schedule}", {"safety_margin_ms": margin_ms})
    equal(answer.status // 100, 2, f"policy: {answer!r}")
    return schedule


def last_outcome(schedule):
    run = nodes()[0].status(schedule).json["last_run"]
    return run and run["outcome"]


def clock(**variables):
    """The environment of an agent whose wall clock, and no other, is somebody else's. Its `baton run` processes share it."""
    return fake_clock(**variables)


class Agent:
    """One `baton agent`, whose jobs write what they did to `journal`."""

    def __init__(self, jobs, holder="node-a", endpoints=None, env=None, at=None, binary=None, **top):
        """`at`: what its clock shows when it starts, in UTC."""
        self.binary = binary or harness.BATON
        self.home = os.path.join(harness.ROOT, unique("agent"))
        os.makedirs(self.home)
        self.path = os.path.join(self.home, "agent.yaml")
        self.journal = os.path.join(self.home, "journal")
        self.log_path = os.path.join(self.home, "log")
        self.port = free_port()
        self.endpoints = endpoints or [f"http://127.0.0.1:{node.http_port}" for node in nodes()]
        self.top = {"holder": holder, "endpoints": self.endpoints, "listen": f"127.0.0.1:{self.port}", "log_level": "debug", **top}
        ahead_s = calendar.timegm(time.strptime(at, "%Y-%m-%d %H:%M:%S")) - time.time() if at else 0
        skewed = clock(FAKETIME=f"{ahead_s:+.3f}", TZ="UTC") if at else {}
        self.env = environment({"JOURNAL": self.journal, "RUNTIME_DIRECTORY": self.home, **skewed, **(env or {})})
        self.configure(jobs)
        self.start()

    def configure(self, jobs):
        """JSON is YAML."""
        with open(self.path, "w", encoding="utf-8") as file:
            json.dump({name: value for name, value in self.top.items() if value is not None} | {"jobs": jobs}, file, indent=1)

    def start(self):
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                [self.binary, "agent", "--config", self.path], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env=self.env, start_new_session=True,
            )  # fmt: skip
        harness.PROCESSES.append(self.process)

    @property
    def log(self):
        with open(self.log_path, encoding="utf-8", errors="replace") as file:
            return file.read()

    @property
    def lines(self):
        if not os.path.exists(self.journal):
            return []
        with open(self.journal, encoding="utf-8") as file:
            return file.read().splitlines()

    def wait_log(self, text, times=1, seconds=30):
        def there():
            check(self.process.poll() is None or self.log.count(text) >= times, f"it ended with {self.process.returncode}: {self.log}")
            return self.log.count(text) >= times

        try:
            wait_for(there, f"the log says {text!r} ({times})", seconds)
        except harness.Failure as failure:
            raise harness.Failure(f"{failure}: {self.log[-3000:]}") from None

    def wait_lines(self, n=1, seconds=30):
        try:
            wait_for(lambda: len(self.lines) >= n, f"jobs have written {n} lines", seconds)
        except harness.Failure as failure:
            raise harness.Failure(f"{failure}: {self.log[-3000:]}") from None
        return self.lines

    def page(self, path):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}{path}", timeout=10) as answer:
            return answer.read().decode()

    def health(self, schedule):
        """Of one job."""
        return next(job for job in json.loads(self.page("/health"))["jobs"] if job["schedule"] == schedule)

    def signal(self, number):
        os.kill(self.process.pid, number)

    def stop(self, seconds=20):
        self.signal(signal.SIGTERM)
        code = self.process.wait(seconds)
        finding = harness.sanitizer_report(self.log)
        check(code == 0 or not finding, f"the agent exited with {code} after a sanitizer's report:\n{finding}")
        return code


def job(schedule, script=FIRED, **fields):
    base = {"schedule": schedule, "margin": "0", "command": ["/bin/bash", "-c", script], "environment": {"LD_PRELOAD": ""}}
    if not {"window", "ttl"} & set(fields):
        base["ttl"] = "30s"
    return {**base, **fields}


def known(schedule, node=None):
    """Gives the schedule an earlier run, without which `misfire: run` catches up on nothing."""
    node = node or nodes()[0]
    node.release(schedule, node.acquire(schedule, ttl_ms=60000, occurrence="2020-01-01T00:00:00Z").json["token"], "succeeded")
    return schedule


def at_once(schedule, script=FIRED, **fields):
    """Runs as soon as the agent starts, and then not for long."""
    due = time.gmtime(time.time() - 600)
    return job(known(schedule), script, cron=f"{due.tm_min} {due.tm_hour} * * *", timezone="UTC", window="50m", misfire="run", **fields)


# ---- what befalls agents ----


def test_a_killed_agent_leaves_its_job_under_the_lock():
    schedule = fresh()
    go_on = os.path.join(harness.ROOT, unique("go-on"))
    script = f'{FIRED}; while [ ! -e "{go_on}" ]; do sleep 0.05; done; echo done >>"$JOURNAL"'
    agent = Agent([at_once(schedule, script)])
    agent.wait_lines()
    agent.signal(signal.SIGKILL)
    agent.process.wait(10)
    equal(nodes()[0].status(schedule).json["held"], True, "the lock is held")
    agent.start()
    agent.wait_log(f"schedule {schedule} skipped — lock held by peer node-a")
    with open(go_on, "w", encoding="ascii"):
        pass
    agent.wait_lines(2)
    wait_for(lambda: last_outcome(schedule) == "succeeded", "the service knows how it ended")
    equal(len(agent.lines), 2, "lines: one start, one end")
    equal(agent.stop(), 0, "exit code")


def test_a_stop_gives_jobs_their_grace():
    schedule = fresh()
    script = f"trap 'sleep 0.3; echo ended >>\"$JOURNAL\"; exit 0' TERM; {FIRED}; while :; do sleep 0.05; done"
    agent = Agent([at_once(schedule, script)])
    agent.wait_lines()
    equal(agent.stop(), 0, "exit code")
    equal(agent.lines[1:], ["ended"], "what the job did when it was asked to stop")
    equal(nodes()[0].status(schedule).json["held"], False, "the lock is free")
    check(agent.log.rstrip().endswith("msg=stopped"), f"the last line: {agent.log[-300:]}")


def test_a_second_signal_ends_what_is_deaf():
    schedule = fresh()
    agent = Agent([at_once(schedule, f"trap '' TERM; {FIRED}; while :; do sleep 0.05; done", kill_after="5m")])
    agent.wait_lines()
    agent.signal(signal.SIGTERM)
    agent.wait_log("msg=stopping")
    # Signals close together count as one, so it is asked until it obeys.
    wait_for(lambda: agent.process.poll() is not None or agent.signal(signal.SIGTERM), "it ends", 60, pause=0.3)
    equal(agent.process.returncode, 0, "exit code")
    equal(nodes()[0].status(schedule).json["held"], False, "the lock is free")


def test_a_wrong_file_or_port_is_no_start():
    agent = Agent([job("a", every="1s", windw="1m")])
    equal(agent.process.wait(10), 78, "exit code")
    check(re.search(r"^baton: .*agent\.yaml:\d+: there is no \"windw\" here: is \"window\" meant\?$", agent.log, re.M), agent.log)
    taken = Agent([job("a", every="1s")], listen=f"127.0.0.1:{nodes()[0].http_port}")
    equal(taken.process.wait(10), 74, "exit code")
    check("can't listen on" in taken.log and "Address already in use" in taken.log, taken.log)


def test_it_waits_for_a_token_file_that_is_absent_or_empty():
    secret, schedule = os.path.join(harness.ROOT, unique("secret")), fresh()
    agent = Agent([job(schedule, every=short_period())], token_file=secret)
    agent.wait_log("waiting for a file")
    agent.wait_log("started")
    check("No such file" in agent.page("/health") and "degraded" in agent.page("/health"), agent.page("/health"))
    with open(secret, "w", encoding="ascii") as file:
        checked = subprocess.run([harness.BATON, "agent", "--config", agent.path, "--check"], env=agent.env, capture_output=True, text=True)
        equal((checked.returncode, "is empty" in checked.stderr), (78, True), f"--check: {checked.stderr}")
        agent.signal(signal.SIGHUP)
        agent.wait_log("configuration reloaded")
        agent.wait_log("is empty: write the secret into it", times=2)  # the second time as the reason of a firing
        equal(agent.lines, [], "runs without a secret")
        file.write("secret\n")
    agent.wait_lines()
    agent.top["token_file"] = f"{secret}.typo"
    agent.configure([job(schedule, every=short_period())])
    agent.signal(signal.SIGHUP)
    agent.wait_log("configuration rejected")
    equal(agent.stop(), 0, "exit code")


# ---- ports ----


def test_several_agents_on_one_host_need_no_ports():
    schedule = fresh()
    agents = [Agent([job(schedule, every=short_period())], holder=holder, listen=None) for holder in ("node-a", "node-b")]
    for agent in agents:
        agent.wait_log("msg=started")
    check(any("monitoring endpoint not started" in agent.log for agent in agents), "the second one has no page, and says so")
    wait_for(lambda: sum(len(agent.lines) for agent in agents) >= 2, "they work")
    for agent in agents:
        equal(agent.stop(), 0, "exit code")


# ---- monitoring ----


def test_the_manual_lists_the_metrics_of_agents() -> None:
    agent = Agent([job(fresh(), every=short_period())])
    agent.wait_log("outcome=succeeded")
    metrics = Exposition(agent.page("/metrics"))
    equal(agent.stop(), 0, "exit code")
    equal(set(metrics.types.items()) ^ metrics_page.types(metrics_page.AGENT), set(), f"differences from {metrics_page.PAGE}")
    equal(metrics.labels() ^ metrics_page.labels(metrics_page.AGENT), set(), f"labels that differ from {metrics_page.PAGE}")


@marks.other_programs
def test_metrics_pass_promtool():
    good, bad = fresh(), fresh()
    agent = Agent([job(good, every=short_period()), job(bad, "exit 3", every=short_period(), retry=1)])
    agent.wait_log("outcome=succeeded")
    agent.wait_log("outcome=failed")
    text = agent.page("/metrics")
    promtool = shutil.which("promtool")
    check(promtool, "promtool is needed: tests/deps.sh installs it")
    found = subprocess.run([promtool, "check", "metrics"], input=text, capture_output=True, text=True, check=False)
    equal((found.returncode, found.stdout + found.stderr), (0, ""), "what promtool says")
    for line in (f'last_outcome{{schedule="{good}",outcome="succeeded"}} 1', f'last_outcome{{schedule="{bad}",outcome="failed"}} 1'):
        check(f"\nbaton_agent_{line}\n" in text, f"{line} in {text}")
    for name in ("last_success_timestamp_seconds", "next_firing_timestamp_seconds"):
        check(re.search(rf'^baton_agent_{name}{{schedule="{good}"}} [1-9][0-9]{{9}}$', text, re.M), f"{name} in {text}")
    answer = harness.raw_exchange(agent.port, b"DELETE /metrics HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
    check(answer.startswith(b"HTTP/1.1 405 "), f"GET only: {answer!r}")
    equal(agent.stop(), 0, "exit code")
