"""The README's script and the crontab line with guard.sh of docs/guides/curl.md, taken from the pages and run on two hosts.

Only the node's address, the job's name and command, and the times are replaced. tests/docs runs the page's other examples.
"""

import concurrent.futures
import json
import pathlib
import re
import shlex
import socket
import ssl
import subprocess
import time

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
GUARD = shlex.quote(str(REPOSITORY / "openapi/examples/guard.sh"))


def sample(name, page=GUIDE):
    (text,) = re.findall(rf"^<!-- saved as {re.escape(name)} -->\n```\w+\n(.*?)^```$", (REPOSITORY / page).read_text(), re.MULTILINE | re.DOTALL)
    return text


SCRIPT, GUARD_LINE = sample("/usr/local/bin/nightly", "README.md"), sample("guard.cron").splitlines()[-1]
PYTHON = "#!/usr/bin/python3\n" + sample("export.py", "openapi/examples/README.md")


def executable(text):
    path = pathlib.Path(harness.ROOT, unique("script"))
    path.write_text(text)
    path.chmod(0o755)
    return str(path)


class Job:
    """A schedule that one of the samples guards. Its command writes the host's name to a journal, and then runs `ending`."""

    def __init__(self, text, cron=None, ending="true"):
        self.id, self.text, self.cron, self.ending = unique("nightly"), text, cron or daily()[0], ending
        self.journal = pathlib.Path(harness.ROOT, f"{self.id}.journal")
        self.journal.touch()

    def command(self, host_name, port=None):
        """What follows the five time fields in that host's crontab. Without a port, guard.sh has to find the cluster itself."""
        text = self.text.removeprefix("0 3 * * * ")
        for old, new in {
            "127.0.0.1:7420": f"127.0.0.1:{port}",
            '"127.0.0.1", 7420': f'"127.0.0.1", {port}',
            "/locks/nightly": f"/locks/{self.id}",
            "/locks/export": f"/locks/{self.id}",
            "guard.sh nightly": f"BATON_ENDPOINT=http://127.0.0.1:{port} {GUARD} {self.id}" if port else f"{GUARD} {self.id}",
            "0 3 * * *": self.cron,
            "/usr/local/bin/backup": executable(f"#!/bin/sh\necho {host_name} >>{self.journal}\n{self.ending}\n"),
        }.items():
            text = text.replace(old, new)
        return executable(text) if text.startswith("#!") else text.strip()

    def timetable(self, node):
        return node.request("GET", f"/schedules/{self.id}/timetable").json

    def runs(self):
        return self.journal.read_text().split()

    def status(self, node):
        return wait_for(lambda: harness.served(node.try_request("GET", f"/status/{self.id}")), f"{node.name} responds").json


def run(command, host=None, **variables):
    """The exit code, and everything that cron would mail."""
    words = ["sh", "-c", command]
    done = subprocess.run(inside(host, *words) if host else words, env=environment(variables), capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, done.stdout + done.stderr


def host_in(zone):
    """A host whose /etc/localtime is a link to that zone."""
    host = create_host({})
    (host / "etc/localtime").symlink_to(f"/usr/share/zoneinfo/{zone}")
    return host


def install_crontab(host, commands, variables=""):
    crontab = host / "var/spool/cron/crontabs/root"
    crontab.parent.mkdir(parents=True)
    crontab.write_text(variables + "".join(f"* * * * * {command}\n" for command in commands))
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
        equal(run(job.command("second", port), host, BATON_CLIENT_CONFIG="")[1], "", "the output of a host that skips")
        equal((job.runs(), job.status(node)["state"]), ([winner], "ok"), job.text)


def test_one_of_two_simultaneous_hosts_runs_the_job():
    nodes = shared_cluster().nodes[:2]
    for text in (SCRIPT, GUARD_LINE):
        job = Job(text)
        commands = [job.command(node.name, node.http_port) for node in nodes]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            equal([output for _, output in pool.map(run, commands)], ["", ""], "the hosts' output")
        equal(len(job.runs()), 1, f"the runs of {text}")


def test_each_sample_reports_a_failed_job_and_its_host():
    node = shared_cluster().nodes[0]
    for text, skipped in ((SCRIPT, 0), (GUARD_LINE, 75), (PYTHON, 0)):
        job = Job(text, ending="exit 3")
        equal(run(job.command("first", node.http_port), http_proxy="http://127.0.0.1:1", no_proxy=""), (3, ""), "the host that runs the job")
        equal(run(job.command("second", node.http_port)), (skipped, ""), "the host that skips it")
        firing = job.timetable(node)["last_firing"]
        equal((job.runs(), job.status(node)["state"], firing["exit_code"], firing["holder"]), (["first"], "failing", 3, socket.gethostname()), text)


def test_guard_uses_a_proxy_unless_the_address_is_loopback():
    job = Job(GUARD_LINE)
    proxy = f"http://127.0.0.1:{shared_cluster().nodes[0].http_port}"  # a node accepts requests in the form that a proxy gets
    with socket.socket() as closed:
        closed.bind(("0.0.0.0", 0))
        endpoint = f"http://0.0.0.0:{closed.getsockname()[1]}"
        equal(run(job.command("first"), BATON_ENDPOINT=endpoint, http_proxy=proxy, no_proxy="", NO_PROXY=""), (0, ""), "the host behind a proxy")
    equal(job.runs(), ["first"], "the runs")


def test_without_a_grant_nothing_runs_and_each_sample_says_why():
    node = shared_cluster().nodes[0]
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        for text, port, cron, wanted_code, reason in (
            (SCRIPT, closed.getsockname()[1], None, 1, "Failed to connect"),
            (SCRIPT, node.http_port, "0 25 * * *", 1, "cron is invalid"),
            (GUARD_LINE, node.http_port, "0 25 * * *", 125, 'request refused: status 400: The field cron is invalid: "25"'),
        ):
            job = Job(text, cron)
            code, output = run(job.command("first", port))
            check(code == wanted_code and reason in output, f"{text} ended with {code}: {output}")
            equal(job.runs(), [], f"the runs of {text}")


def test_the_python_sample_takes_no_other_response_for_a_grant():
    node = shared_cluster().nodes[0]
    job = Job(PYTHON)
    for status in (301, 200):
        with impostor(status, node) as port:
            code, output = run(job.command("first", port))
        equal((code, output.split()[0], job.runs()), (1, str(status), []), "the exit code, the printed status and the runs")


def test_a_firing_that_nobody_asks_for_turns_status_red():
    node = shared_cluster().nodes[0]
    jobs = [Job(text, cron="*/2 * * * * *") for text in (SCRIPT, GUARD_LINE)]
    for job in jobs:
        equal(run(job.command("first", node.http_port)), (0, ""), "the only run")

    def is_missed(job):
        status = job.status(node)
        return status["state"] == "failing" and "nobody_asked" in json.dumps(status)

    wait_for(lambda: all(map(is_missed, jobs)), "both jobs are failing because nobody asked", pause=0.1)


@marks.takes(15)
def test_the_result_is_reported_after_the_cluster_had_no_majority():
    """For longer than five retries of curl and than guard.sh's patience with an acquire."""
    gate = pathlib.Path(harness.ROOT, unique("gate"))
    jobs = [Job(text, ending=f"until [ -e {gate} ]; do sleep 0.1; done") for text in (SCRIPT, GUARD_LINE, PYTHON)]
    with Cluster().start() as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        asked, *others = cluster.nodes
        hosts = [pool.submit(run, job.command("first", asked.http_port)) for job in jobs]
        try:
            wait_for(lambda: all(job.runs() for job in jobs), "the jobs run")
            for node in others:
                node.kill()
        finally:
            gate.touch()
        time.sleep(12)
        for node in others:
            node.start()
        equal([host.result()[0] for host in hosts], [0, 0, 0], "the exit codes")
        equal([job.status(asked)["state"] for job in jobs], ["ok", "ok", "ok"], "the jobs")


@marks.root
def test_each_sample_sends_the_zone_of_its_host_and_never_guesses():
    node = shared_cluster().nodes[0]
    london = pathlib.Path("/usr/share/zoneinfo/Europe/London").read_bytes()
    copied, misnamed = create_host({"etc/timezone": "Europe/London\n"}), create_host({"etc/timezone": "Etc/UTC\n"})
    for host in (copied, misnamed):
        (host / "etc/localtime").write_bytes(london)
    linked = {"Europe/London": host_in("Europe/London"), "Etc/GMT+1": host_in("Etc/GMT+1"), "UTC": host_in("Etc/UTC")}
    for text, zone, host in [(text, *each) for text in (SCRIPT, GUARD_LINE, PYTHON) for each in [*linked.items(), ("Europe/London", copied)]]:
        job = Job(text)
        equal(run(f"unset TZ; {job.command('first', node.http_port)}", host), (0, ""), text)
        equal(job.timetable(node)["timezone"], zone, text)
    for text, advice in ((SCRIPT, "timezone=Europe/Berlin"), (GUARD_LINE, "--timezone Europe/Berlin"), (PYTHON, "Europe/Berlin")):
        job = Job(text)
        code, output = run(f"unset TZ; {job.command('first', node.http_port)}", misnamed)
        check(code != 0 and advice in output and not job.runs(), f"{text} ended with {code}: {output}")


@marks.root
def test_guard_sh_recognizes_utc_without_its_name() -> None:
    node = shared_cluster().nodes[0]
    for stale_name in ("", "Europe/Berlin\n"):
        for localtime in (pathlib.Path("/usr/share/zoneinfo/UTC").read_bytes(), b""):
            host, job = create_host({"etc/timezone": stale_name}), Job(GUARD_LINE)
            (host / "etc/localtime").write_bytes(localtime)
            remove = "" if localtime else "rm /etc/localtime; "
            equal(run(f"unset TZ; {remove}{job.command('first', node.http_port)}", host), (0, ""), f"{remove}{stale_name}")
            equal(job.timetable(node)["timezone"], "UTC", "the zone")


@marks.root
def test_a_host_without_a_zone_name_is_on_utc_only_if_its_offset_is_always_zero():
    node = shared_cluster().nodes[0]
    endpoint = "BATON_ENDPOINT=http://127.0.0.1:7420"
    baton_run = f"#!/bin/sh\n{endpoint} {harness.BATON} run $(basename /locks/nightly) --cron '0 3 * * *' -- /usr/local/bin/backup\n"
    package = f"""#!/bin/sh\n{endpoint} PYTHONPATH={REPOSITORY}/client/python python3 -Bc 'import baton_client, os
with baton_client.Client().lock(os.path.basename("/locks/nightly"), cron="0 3 * * *"): os.system("/usr/local/bin/backup")'\n"""
    for copied in (None, "UTC", "Europe/London"):
        host = create_host({})
        if copied:
            (host / "etc/localtime").write_bytes(pathlib.Path("/usr/share/zoneinfo", copied).read_bytes())
        for text in (SCRIPT, PYTHON, baton_run, package):
            job = Job(text)
            code, output = run(f"unset TZ; {job.command('first', node.http_port)}", host)
            if copied == "Europe/London":
                check(code != 0 and "zone" in output and not job.runs(), f"{text} ended with {code}: {output}")
            else:
                equal((code, job.runs(), job.timetable(node).get("timezone")), (0, ["first"], "UTC"), f"{copied}: {text}: {output}")


@marks.root
def test_guard_sh_sends_the_zone_of_the_cron_daemon():
    require_cron()
    node = shared_cluster().nodes[0]
    host, job = host_in("Asia/Tokyo"), Job(GUARD_LINE)
    install_crontab(host, [job.command("cron", node.http_port)], "TZ=America/New_York\n")
    with cron_on(host, TZ="Europe/Paris"):
        wait_for(job.runs, "cron starts the job")
    equal(job.timetable(node)["timezone"], "Europe/Paris", "the zone")


@marks.root
@marks.takes(20)
def test_cron_and_a_second_host_run_each_sample_once():
    require_cron()
    with Cluster().start() as cluster:
        node = cluster.followers()[0]
        host = host_in("Asia/Tokyo")
        winners = {Job(text): winner for text in (SCRIPT, GUARD_LINE) for winner in ("cron", "second")}
        for job in (job for job, winner in winners.items() if winner == "second"):
            equal(run(job.command("second", node.http_port), host), (0, ""), "the host that comes before cron")
        ignored_by_cron = "TZ=America/New_York\nCRON_TZ=Europe/Paris\n"
        (host / "etc/debian_version").touch()
        install_crontab(host, [job.command("cron", node.http_port) for job in winners], ignored_by_cron)
        with cron_on(host):
            check_ran_once(winners, node, node.http_port, host)
            equal({job.timetable(node)["timezone"] for job in winners}, {"Asia/Tokyo"}, "the zones")
            cluster.leader().kill()
            survivors = cluster.running()
            cluster.wait_ready(survivors)
            wait_for_cron(host)
            check_ran_once(winners, survivors[0], survivors[1].http_port, host)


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
def test_guard_sh_runs_a_job_once_against_a_cluster_from_baton_init():
    require_cron()
    with Host() as machine_1, Host() as machine_2, Host() as machine_3:
        bundles, (n1, n2, n3) = start_secured_cluster([machine_1, machine_2, machine_3])
        cron_host, second_host = host_in("UTC"), host_in("UTC")
        for host in (cron_host, second_host):
            subprocess.run([harness.BATON, "setup", "--root", host, bundles / "hosts.bundle"], env=environment(), capture_output=True, check=True)
        winners = {Job(GUARD_LINE): "cron"}
        install_crontab(cron_host, [job.command("cron") for job in winners])
        with cron_on(cron_host):
            check_ran_once(winners, n2, None, second_host)

        def n1_leads():
            n1.try_request("POST", "/cluster/transfer", {"to": "n1"})
            return n1.health()["role"] == "leader"

        wait_for(n1_leads, "the node that guard.sh tries first leads", pause=0.1)
        n1.process.kill()
        for node in (n2, n3):
            wait_for(lambda node=node: node.ready and node.health()["leader"] in ("n2", "n3"), f"{node.name} knows the new leader")
        job = Job(GUARD_LINE)
        equal(run(job.command("second"), second_host, BATON_CLIENT_CONFIG=""), (0, ""), "a new firing after the leader was killed")
        check_ran_once({**winners, job: "second"}, n2, None, second_host)
