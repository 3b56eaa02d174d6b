"""The crontab lines and scripts of docs/guides/curl.md, taken from the page and run on two hosts.

Only the node's address, the job's name and command, the times and the TTL are replaced. tests/docs runs the page's other examples.
"""

import concurrent.futures
import json
import pathlib
import re
import socket
import ssl
import subprocess

import harness
import marks
from adopt_host import create_host, inside
from harness import Cluster, Node, check, equal, shared_cluster, unique, wait_for
from impostor import impostor
from ledger import daily
from runs import environment
from test_adopt_crons import cron_on, require_cron
from test_bundles import entry, init
from test_setup import Host

MARKS = (marks.unsanitized,)
REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
GUIDE = "docs/guides/curl.md"
LINE, SCRIPT = "nightly.cron", "/usr/local/bin/nightly"
SECURED_LINE, SECURED_SCRIPT, WRAPPER = "secured.cron", "nightly-secured", "/usr/local/bin/baton-curl"
RENEWAL, ACCESS_CHECK, PYTHON = "renewal.sh", "check-access.sh", "export.py"


def sample(name, page=GUIDE):
    (text,) = re.findall(rf"^<!-- saved as {re.escape(name)} -->\n```\w+\n(.*?)^```$", (REPOSITORY / page).read_text(), re.MULTILINE | re.DOTALL)
    return text


def executable(text):
    path = pathlib.Path(harness.ROOT, unique("script"))
    path.write_text(text)
    path.chmod(0o755)
    return str(path)


class Job:
    """A schedule that one of the samples guards. Its command writes the host's name to a journal, and then runs `ending`."""

    def __init__(self, node, sample_name, cron=None, ending="true", expires_soon=True, page=GUIDE):
        self.id, self.cron, self.ending = unique("nightly"), cron or daily()[0], ending
        self.text = sample(sample_name, page)
        self.journal = pathlib.Path(harness.ROOT, f"{self.id}.journal")
        self.journal.touch()
        if expires_soon and "release=no" in self.text:
            self.text = self.text.replace("ttl=1h", "ttl=1s")
            equal(node.request("PUT", f"/schedules/{self.id}", {"safety_margin_ms": 0}).status, 200, "a policy that allows the short TTL")

    def command(self, host_name, port):
        """What follows the five time fields in that host's crontab."""
        text = self.text
        for old, new in {
            "localhost:7420": f"localhost:{port}",
            '"localhost", 7420': f'"localhost", {port}',
            "10.0.0.1:7420": f"127.0.0.1:{port}",
            "/locks/nightly": f"/locks/{self.id}",
            "cron='0 3 * * *'": f"cron='{self.cron}'",
            "/usr/local/bin/backup": executable(f"#!/bin/sh\necho {host_name} >>{self.journal}\n{self.ending}\n"),
            WRAPPER: executable(sample(WRAPPER)),
        }.items():
            text = text.replace(old, new)
        return executable(text) if text.startswith("#!") else text.removeprefix("0 3 * * * ").strip()

    def runs(self):
        return self.journal.read_text().split()

    def status(self, node):
        return wait_for(lambda: harness.served(node.try_request("GET", f"/status/{self.id}")), f"{node.name} responds").json


def run(command, host=None):
    """The exit code, and everything that cron would mail."""
    words = ["sh", "-c", command]
    done = subprocess.run(inside(host, *words) if host else words, env=environment(), capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, done.stdout + done.stderr


def install_crontab(host, commands):
    crontab = host / "var/spool/cron/crontabs/root"
    crontab.parent.mkdir(parents=True)
    crontab.write_text("".join(f"* * * * * {command}\n" for command in commands))
    crontab.chmod(0o600)


def wait_for_cron(host):
    """Until cron has started its lines twice more."""
    minutes = host / "run/minutes"
    before = len(minutes.read_text())
    wait_for(lambda: len(minutes.read_text()) >= before + 2, "two of cron's minutes pass")


def check_ran_once(winners, node, port, host=None):
    """`winners` maps each job to the host that has run it. Once its lock is gone, the job is green, and the second host skips it silently."""
    for job, winner in winners.items():
        wait_for(lambda job=job: job.runs() and not job.status(node)["running"], f"{job.id} has run, and its lock is gone")
        equal(run(job.command("second", port), host)[1], "", "the output of a host that skips")
        equal((job.runs(), job.status(node)["state"]), ([winner], "ok"), job.text)


def test_the_readme_has_the_line_of_the_guide():
    equal(sample(LINE, "README.md"), sample(LINE), LINE)


def test_one_of_two_simultaneous_hosts_runs_the_job():
    nodes = shared_cluster().nodes[:2]
    for name in (LINE, SCRIPT):
        job = Job(nodes[0], name)
        commands = [job.command(node.name, node.http_port) for node in nodes]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            equal([output for _, output in pool.map(run, commands)], ["", ""], "the hosts' output")
        equal(len(job.runs()), 1, f"the runs of {name}")


def test_the_script_reports_a_failed_job():
    node = shared_cluster().nodes[0]
    job = Job(node, SCRIPT, ending="exit 3")
    equal(run(job.command("first", node.http_port)), (3, ""), "the host that runs the job")
    equal(run(job.command("second", node.http_port)), (0, ""), "the host that skips it")
    equal((job.runs(), job.status(node)["state"]), (["first"], "failing"), "the job")


def test_without_a_grant_nothing_runs_and_each_sample_says_why():
    node = shared_cluster().nodes[0]
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        for port, cron, reason in ((closed.getsockname()[1], None, "Failed to connect"), (node.http_port, "0 25 * * *", "cron is invalid")):
            for name, wanted_code in ((LINE, 0), (SCRIPT, 1)):
                job = Job(node, name, cron)
                code, output = run(job.command("first", port))
                check(code == wanted_code and reason in output, f"{name} ended with {code}: {output}")
                equal(job.runs(), [], f"the runs of {name}")


def test_the_python_sample_takes_no_other_response_for_a_grant():
    node = shared_cluster().nodes[0]
    job = Job(node, PYTHON)
    job.text = f"#!/usr/bin/python3\n{job.text}"
    for status in (301, 200):
        with impostor(status, node) as port:
            code, output = run(job.command("first", port))
        equal((code, output.split()[0], job.runs()), (1, str(status), []), "the exit code, the printed status and the runs")


def test_the_renewal_stops_the_script_once_the_lock_is_lost():
    node = shared_cluster().nodes[0]
    job = Job(node, SCRIPT)
    step = "/usr/local/bin/backup\n"
    revoke = """curl -fsS -o /dev/null $lock/revoke -d '{"actor": "alice", "reason": "test"}'\n"""
    job.text = job.text.replace("\ntimeout ", f"\n{sample(RENEWAL)}{step}{revoke}{sample(RENEWAL)}timeout ")
    code, output = run(job.command("first", node.http_port))
    check(code == 1 and output.startswith("not renewed: "), f"the script ended with {code}: {output}")
    equal(job.runs(), ["first"], "the steps that ran")


def test_a_firing_that_nobody_asks_for_turns_status_red():
    node = shared_cluster().nodes[0]
    jobs = [Job(node, name, cron="*/2 * * * * *") for name in (LINE, SCRIPT)]
    for job in jobs:
        equal(run(job.command("first", node.http_port)), (0, ""), "the only run")

    def is_missed(job):
        status = job.status(node)
        return status["state"] == "failing" and "nobody_asked" in json.dumps(status)

    wait_for(lambda: all(map(is_missed, jobs)), "both jobs are failing because nobody asked", pause=0.1)


@marks.root
@marks.takes(20)
def test_cron_and_a_second_host_run_each_sample_once():
    require_cron()
    with Cluster().start() as cluster:
        node = cluster.followers()[0]
        winners = {Job(node, name): winner for name in (LINE, SCRIPT) for winner in ("cron", "second")}
        for job in (job for job, winner in winners.items() if winner == "second"):
            equal(run(job.command("second", node.http_port)), (0, ""), "the host that comes before cron")
        host = create_host({})
        install_crontab(host, [job.command("cron", node.http_port) for job in winners])
        with cron_on(host):
            check_ran_once(winners, node, node.http_port)
            cluster.leader().kill()
            survivors = cluster.running()
            cluster.wait_ready(survivors)
            wait_for_cron(host)
            check_ran_once(winners, survivors[0], survivors[1].http_port)


def start_secured_cluster(machines):
    """Runs `baton init`, and a node on each machine. Returns the bundles' directory, and an admin's client for each node."""
    entries = [entry(f"n{number}") for number in (1, 2, 3)]
    bundles = init(*entries)
    nodes = []
    for machine, text in zip(machines, entries, strict=True):
        name, _, http_port, raft_port = re.split("[=:]", text)
        machine.node(bundles / f"{name}.bundle")
        machine.start(harness.BATOND)
        node = Node(name, str(machine.root), [], int(http_port), int(raft_port))
        node.process = machine.processes[-1]
        node.tls = ssl.create_default_context(cafile=bundles / "ca.pem")
        node.secret = json.loads((bundles / "admin.bundle").read_text())["token"]
        nodes.append(node)
    for node in nodes:
        node.wait_ready()
        wait_for(lambda node=node: f"\nbaton_rules_version {harness.RULES}\n" in node.request("GET", "/metrics").body.decode(), "the feature version")
    return bundles, nodes


@marks.root
@marks.takes(20)
def test_the_secured_samples_run_once_against_a_cluster_from_baton_init():
    require_cron()
    with Host() as machine_1, Host() as machine_2, Host() as machine_3:
        bundles, (n1, n2, n3) = start_secured_cluster([machine_1, machine_2, machine_3])
        cron_host, second_host = create_host({}), create_host({})
        for host in (cron_host, second_host):
            subprocess.run([harness.BATON, "setup", "--root", host, bundles / "hosts.bundle"], env=environment(), capture_output=True, check=True)
        code, output = run(Job(n2, ACCESS_CHECK).command("second", n2.http_port), second_host)
        equal((code, json.loads(output)["held"]), (0, False), "the check of the access")
        winners = {Job(n2, name): "cron" for name in (SECURED_LINE, SECURED_SCRIPT)}
        install_crontab(cron_host, [job.command("cron", n2.http_port) for job in winners])
        with cron_on(cron_host):
            check_ran_once(winners, n2, n3.http_port, second_host)

        def n1_leads():
            n1.try_request("POST", "/cluster/transfer", {"to": "n1"})
            return n1.health()["role"] == "leader"

        wait_for(n1_leads, "the node that baton-curl tries first leads", pause=0.1)
        n1.process.kill()
        for node in (n2, n3):
            wait_for(lambda node=node: node.ready and node.health()["leader"] in ("n2", "n3"), f"{node.name} knows the new leader")
        for name in (SECURED_LINE, SECURED_SCRIPT):
            job = Job(n2, name)
            equal(run(job.command("second", n3.http_port), second_host), (0, ""), "a new firing after the leader was killed")
            winners[job] = "second"
        check_ran_once(winners, n2, n3.http_port, second_host)
