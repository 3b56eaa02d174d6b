"""An operator's morning with 3 nodes, 4 agents, 25 jobs and 2 notifiers, in real time. Most of it is spent waiting for time-outs."""

import collections
import pathlib
import signal
import subprocess
import time

import harness
import marks
from harness import Cluster, check, equal, unique, wait_for
from program import OK, REFUSED, Client, columns_of
from receivers import Notifier, Webhook
from test_client_agent import FIRED, Agent, job

HOSTS = ("web-1", "web-2", "web-3", "web-4")
HEALTHY = [f"chore-{number:02}" for number in range(21)]
ERROR = "pg_dump: no space left on device"
PATIENCE_S = 240


class Site:
    def __init__(self, cluster):
        self.cluster = cluster
        self.baton = Client(*cluster.nodes)
        self.home = pathlib.Path(harness.ROOT, unique("site"))
        self.home.mkdir()
        self.baton.done("freeze", "report", "--for", "1h", "--reason", "audit")
        endpoints = [f"http://127.0.0.1:{node.http_port}" for node in cluster.nodes]
        jobs = self.jobs()
        self.agents = {host: Agent(jobs, holder=host, endpoints=endpoints, log_level="info") for host in HOSTS}

    def jobs(self):
        """All are due once, shortly after the agents have started."""
        common = {"cron": time.strftime("%S %M %H * * *", time.gmtime(time.time() + 15)), "timezone": "UTC", "window": "30m",
                  "misfire": "run", "report_output": True}  # fmt: skip
        chore = f"while [ -e {self.home}/busy ]; do sleep 0.2; done; {FIRED}"
        return [
            job("backup", f"[ -e {self.home}/space ] || {{ echo '{ERROR}' >&2; exit 1; }}", **common),
            job("reindex", f"until [ -e {self.home}/unblocked ]; do sleep 0.5; done", estimate="1s", margin="1m", **common),
            job("rotate", command=[f"{self.home}/rotate"], **common),
            job("report", **common),
            *(job(name, chore, **common) for name in HEALTHY),
        ]

    def status(self):
        """(the summary of jobs and hosts, {name: its line's columns}). A busy machine may degrade the cluster at any time."""
        code, out, _ = self.baton.run("status")
        summary, *lines = columns_of(out) or [[""]]
        fleet, _, cluster = summary[0].rpartition("; cluster ")
        if cluster:
            is_well = cluster == "ok" and not any(word in fleet for word in ("failing", "stuck", "no_host", "down"))
            equal(code, OK if is_well else REFUSED, f"the exit code with {summary}")
        return fleet, {line[1]: line for line in lines}

    def wait_summary(self, wanted):
        """Returns the lines."""
        seen = []

        def is_shown():
            seen[:] = self.status()
            return seen[0] == wanted

        try:
            wait_for(is_shown, f"baton status says {wanted!r}", PATIENCE_S, pause=0.3)
        except harness.Failure as failure:
            raise harness.Failure(f"{failure}: {seen}") from None
        return seen[1]

    def running(self):
        """{job: host}"""
        return {run["schedule_id"]: host["name"] for host in self.baton.json("hosts")["hosts"] for run in host["running"]}

    def chores_done(self):
        return sum(len(agent.lines) for agent in self.agents.values())

    def trigger_chores(self):
        for name in HEALTHY:
            self.baton.done("trigger", name)

    def wait_chores(self, rounds):
        wait_for(lambda: self.chores_done() >= rounds * len(HEALTHY) and not set(self.running()) & set(HEALTHY),
                 f"each chore has run {rounds} times", PATIENCE_S, pause=0.2)  # fmt: skip


def four_things_break(site):
    """Returns the host that died."""
    site.wait_chores(1)
    hung_on = wait_for(lambda: site.running().get("reindex"), "reindex runs")
    wait_for(lambda: "failing" in site.status()[1].get("backup", ()), "backup has failed", pause=0.2)
    dead = next(host for host in HOSTS if host != hung_on and host not in site.running().values())
    site.agents[dead].signal(signal.SIGKILL)
    site.agents[dead].process.wait()

    lines = site.wait_summary("25 jobs: 2 failing, 1 stuck, 1 paused, 21 ok; 1 host down")
    equal(list(lines)[:4], ["backup", "reindex", "rotate", dead], "the first lines")
    for name, state, cause in (("backup", "failing", ERROR), ("reindex", "stuck", hung_on), ("rotate", "failing", f"{site.home}/rotate"),
                               (dead, "down", "heartbeat"), ("report", "paused", "freeze of report")):  # fmt: skip
        check(lines[name][2] == state and cause in " ".join(lines[name][4:6]), f"{name} is {state} because of {cause}: {lines[name]}")
    return dead


def all_is_repaired(site, dead):
    (site.home / "space").touch()
    (site.home / "unblocked").touch()
    (site.home / "rotate").symlink_to("/bin/true")
    site.agents[dead].start()
    for name in ("backup", "rotate"):
        site.baton.done("trigger", name)
    site.wait_summary("25 jobs: 1 paused, 24 ok")
    host = site.cluster.leader().request("GET", f"/hosts/{dead}").json
    check(host["state"] == "up" and host["last_down_at"] < host["since"], f"{dead} has been down: {host}")


def a_busy_host_is_drained_and_stopped(site):
    (site.home / "busy").touch()
    site.trigger_chores()
    wait_for(lambda: set(HEALTHY) <= set(site.running()), "all chores run", PATIENCE_S, pause=0.2)
    host = site.running()[HEALTHY[0]]
    drain = site.baton.start("drain", host, "--wait", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    wait_for(lambda: site.cluster.leader().request("GET", f"/hosts/{host}").json["drained"], f"{host} is drained")
    check(drain.poll() is None, "drain waits for the running jobs")
    (site.home / "busy").unlink()
    equal(drain.wait(PATIENCE_S), OK, "the exit code of drain")
    site.wait_chores(2)
    done_there = len(site.agents[host].lines)
    site.trigger_chores()
    equal(site.agents[host].stop(), 0, "the exit code of the agent")
    site.wait_chores(3)

    equal((len(site.agents[host].lines), site.chores_done()), (done_there, 3 * len(HEALTHY)), "runs on the drained host, and in all")
    for name in HEALTHY:
        firings = site.cluster.leader().request("GET", f"/schedules/{name}/firings").json["firings"]
        equal([(firing["state"], firing["attempts"]) for firing in firings], [("succeeded", 1)] * 3, f"the firings of {name}")
    equal({one["name"]: one["state"] for one in site.baton.json("hosts")["hosts"]}, dict.fromkeys(HOSTS, "up") | {host: "stopped"}, "the hosts")
    site.wait_summary("25 jobs: 1 paused, 24 ok; 1 host drained")


@marks.takes(180)
def test_four_problems_are_shown_sent_and_repaired():
    with Cluster() as cluster, Webhook() as webhook:
        arguments = (cluster.start().nodes, "--webhook-file", webhook.url_file, "--settle", "5s")
        with Notifier(*arguments, BATON_HOLDER="n1") as first:
            first.wait_log("msg=active")
            with Notifier(*arguments, BATON_HOLDER="n2") as second:
                site = Site(cluster)
                dead = four_things_break(site)
                problems = [("backup", "failing"), ("reindex", "stuck"), ("rotate", "failing"), (dead, "down")]
                messages = [webhook.wait(*problem, PATIENCE_S) for problem in problems]
                check(f"> {ERROR}" in messages[0]["text"], f"the error is quoted: {messages[0]}")

                # A notifier that dies before it has recorded a message may repeat it.
                wait_for(lambda: (first.log + second.log).count("msg=sent") == len(webhook.messages), "each message is recorded")
                first.kill()
                leader = cluster.leader()
                leader.kill()
                cluster.wait_ready(cluster.running())
                leader.start()
                cluster.wait_ready()

                all_is_repaired(site, dead)
                a_busy_host_is_drained_and_stopped(site)
                recoveries = [("backup", "ok"), ("reindex", "ok"), ("rotate", "ok"), (dead, "up")]
                for recovery in recoveries:
                    webhook.wait(*recovery, PATIENCE_S)
                second.stop()
        for agent in site.agents.values():
            equal(agent.process.poll() if agent.process.poll() is not None else agent.stop(), 0, "the exit code of an agent")
        # A busy machine may degrade a node, and that is rightly reported.
        sent = [(one["name"], one["state"]) for message in webhook.messages for one in message["changes"] if one["type"] != "cluster"]
        equal(collections.Counter(sent), collections.Counter(problems + recoveries), "all changes that were sent")
