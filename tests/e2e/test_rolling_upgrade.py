"""A cluster goes from the last release to this one, node by node and under load: both run side by side, either leads, and
the way back is open until the rules are raised. tests/upgrade/build.sh makes the released program from its commit."""

import contextlib
import os
import signal
import subprocess
import time

import harness
import marks
import upgrade_fleet
import upgrade_misses
import upgrade_moves
import upgrade_reboots
import upgrade_restores
import upgrade_scripts
import upgrade_sides
import upgrade_stages
from disks import big_entries
from harness import RULES, Cluster, check, check_listed, end_load, equal, run_load, unique, wait_for
from program import Client
from test_client_agent import Agent
from test_client_agent import job as agent_job
from test_forms import line as form_line
from test_forms import send_form
from test_rules import common_hashes, rules_of
from test_snapshot import snapshots
from test_upgrade import FIXTURES, releases
from upgrade_curl import CurlHosts
from upgrade_jobs import HOSTS, SHORT, SPANNING, Jobs, host_states, upgrade_agent

MARKS = (marks.unsanitized, marks.takes(30), marks.old_release)
LAST_RELEASE = releases()[-1]


def released(version=LAST_RELEASE):
    """The program of that release. It shares nothing with this build but its source's history."""
    marks.refuse_if_ordinary("old_release")
    online = {**os.environ, **harness.USER_PROXY}
    made = subprocess.run([os.path.join(FIXTURES, "build.sh"), version], env=online, capture_output=True, text=True)
    check(made.returncode == 0, f"build.sh {version}: {(made.stdout + made.stderr)[-2000:]}")
    return harness.plain_path(made.stdout.strip())


def versions_of(program):
    """What it calls itself, and what it knows: {"rules": 1, …}."""
    said = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout.splitlines()
    return said[0], {name: int(number) for name, number in (part.rsplit(" ", 1) for part in said[-1].split(", "))}


def change(cluster, node, binary):
    equal(node.stop(30), 0, f"{node.name}'s exit code")
    node.binary = binary
    node.start()
    cluster.wait_ready()


def led_by(cluster, binary):
    """Restarts whoever leads until it is such a program."""
    for _ in range(10):
        leader = cluster.leader()
        if leader.binary == binary:
            return
        change(cluster, leader, leader.binary)
    check(False, f"{binary or 'this version'} never leads")


def under_load(cluster, action):
    """Does it while clients acquire through every node; returns what was acknowledged before, meanwhile and after."""
    loads = run_load(cluster.nodes, 3)
    wait_for(lambda: all(len(load.granted) > 5 for load in loads), "load runs", nodes=cluster.nodes)
    action()
    before = [len(load.granted) for load in loads]
    wait_for(lambda: all(len(load.granted) > n + 5 for load, n in zip(loads, before)), "load goes on", 60)
    return end_load(loads)


def grow_until_snapshot(node):
    """What it writes under the old rules the old program must read."""
    before = snapshots(node)
    equal(big_entries(node, 70), {200: 70}, "answers")
    wait_for(lambda: any(name.endswith(".snapshot") for name, _ in snapshots(node) - before), f"{node.name} takes a snapshot", 60)


def fill(node):
    """Both programs apply every kind of state that the release knows, so that their hashes can be compared."""
    part = unique("mixed")
    for module in (upgrade_fleet, upgrade_stages, upgrade_reboots, upgrade_scripts, upgrade_misses, upgrade_restores, upgrade_moves, upgrade_sides):
        module.fill(node, part)


def test_the_last_release_and_this_version_share_a_cluster_and_the_way_back_is_open():
    old = released()
    (old_name, was), (_, now) = versions_of(old), versions_of(harness.BATOND)
    equal(old_name, f"batond {LAST_RELEASE}", "the released program")
    check(was["rules"] < now["rules"] and was["protocol"] <= now["protocol"], f"versions differ: {was}, {now}")
    with Cluster(flags=["--state-hash-every", "5"], key=True, binary=old) as cluster:
        cluster.start()
        leader = cluster.leader()
        first, second = cluster.followers()
        granted = {}

        # An old one leads one of each.
        granted.update(under_load(cluster, lambda: (change(cluster, first, None), led_by(cluster, old))))
        equal([rules_of(node) for node in cluster.nodes], [was["rules"]] * 3, "rules in force")
        fill(first)
        upgrade_sides.fill_refused_time(first, unique("mixed"))

        # A new one leads one of each.
        granted.update(under_load(cluster, lambda: (change(cluster, second, None), led_by(cluster, None))))
        equal([rules_of(node) for node in cluster.nodes], [was["rules"]] * 3, "rules in force")
        upgrade_sides.fill(leader, unique("mixed"))  # the old node checks the feature version that each entry names
        grow_until_snapshot(first)

        # Back to the old program, with a snapshot and a log that the new one wrote.
        granted.update(under_load(cluster, lambda: change(cluster, first, old)))
        for node in cluster.nodes:
            check_listed(node, granted)
        compared = common_hashes(cluster.nodes)
        check(compared >= 10, f"hashes were compared at {compared} indexes only")

        # All are new: the rules are raised, and there is no way back.
        change(cluster, first, None)
        granted.update(under_load(cluster, lambda: change(cluster, leader, None)))
        for node in cluster.nodes:
            wait_for(lambda node=node: rules_of(node) == RULES, f"{node.name} has rules {RULES}", nodes=cluster.nodes)
        equal(first.stop(), 0, "exit")
        first.binary = old
        first.start()
        equal(first.wait_exit(30), 65, "exit code of the old program on data of newer rules")
        last = first.log.splitlines()[-1]
        check("feature version" in last and "newer" in last, last)
        first.binary = None
        first.start()
        cluster.wait_ready()
        for node in cluster.nodes:
            check_listed(node, granted)
        return f"{len(granted)} grants, {common_hashes(cluster.nodes)} hashes compared"


def released_client() -> str:
    return os.path.join(os.path.dirname(released()), "baton")


def start_released(cluster: Cluster) -> int:
    """Starts the nodes with the last release, and returns its feature version once that is in force."""
    old = released()
    for node in cluster.nodes:
        node.binary = old
    cluster.start()
    rules = versions_of(old)[1]["rules"]
    wait_for(lambda: all(rules_of(node) == rules for node in cluster.nodes), "the release's feature version is in force")
    return rules


def next_to_upgrade(cluster: Cluster, old: list[harness.Node], leader_first: bool) -> harness.Node:
    leader = cluster.leader()
    return next((node for node in old if (node is leader) == leader_first), old[0])


def upgrade_nodes(cluster: Cluster, jobs: Jobs, leader_first: bool) -> None:
    while old := [node for node in cluster.nodes if node.binary]:
        change(cluster, next_to_upgrade(cluster, old, leader_first), None)
        jobs.wait_progress()
    cluster.wait_rules()


def run_rolling_job(jobs: Jobs) -> None:
    for agent in jobs.agents.values():
        agent.configure([*jobs.file, agent_job("rolling", SHORT, cron="@manual", hosts="each", window="10m")])
        agent.signal(signal.SIGHUP)
    node = jobs.cluster.nodes[0]
    wait_for(lambda: all(node.request("GET", f"/schedules/rolling@{host}/timetable").status == 200 for host in HOSTS), "both declare it")
    earlier = len(jobs.journal.read_text(encoding="utf-8").splitlines())
    code, out, error = jobs.client.run("trigger", "rolling", "--wait")
    equal(code, 0, f"the exit code of baton trigger, which said {out + error!r}")
    turns = [line.split()[2:] for line in jobs.journal.read_text(encoding="utf-8").splitlines()[earlier:] if line.startswith("rolling")]
    equal(sorted([turns[:2], turns[2:]]), [[[host, "start"], [host, "end"]] for host in HOSTS], "the turns")


def upgrade_with_jobs(leader_first: bool) -> str:
    """Upgrades the nodes and then the agents, while the release's own `baton` runs jobs."""
    with Cluster(key=True, default_timing=True) as cluster:
        start_released(cluster)
        with contextlib.closing(Jobs(cluster, released_client())) as jobs:
            wait_for(lambda: all(map(jobs.records, SPANNING)), "the long jobs run")
            jobs.wait_firings_after(time.time())  # An agent begins with a late firing, which may block the next one.
            began_s = time.time()
            upgrade_nodes(cluster, jobs, leader_first)
            jobs.finish_spanning()
            for host in HOSTS:
                run_rolling_job(jobs)  # with two old agents, then with one of each
                upgrade_agent(jobs.client, jobs.agents[host], host)
                jobs.wait_progress()
                jobs.check_no_alarm()
            upgraded_s = time.time()
            run_rolling_job(jobs)
            jobs.wait_firings_after(upgraded_s)
            jobs.check_no_alarm()
            equal(host_states(jobs.client), dict.fromkeys(HOSTS, "up"), "the hosts")
            return jobs.audit(began_s, upgraded_s)


def test_jobs_run_once_with_the_leader_last() -> str:
    return upgrade_with_jobs(leader_first=False)


@marks.long
def test_jobs_run_once_with_the_leader_first() -> str:
    return upgrade_with_jobs(leader_first=True)


def test_a_list_of_expressions_waits_for_the_last_node_while_its_job_runs() -> None:
    with Cluster(key=True) as cluster:
        rules = start_released(cluster)
        old, *upgraded = cluster.nodes
        for node in upgraded:
            change(cluster, node, None)
        new, cron = upgraded[0], "0 0 1 1 *; * * * * *"
        refusal = f"{old.name} only supports feature version {rules}"
        wait_for(lambda: refusal in new.request("PUT", "/schedules/set/timetable", {"cron": cron}).json["detail"], "a PUT names the old node")
        check(refusal in form_line(send_form(new, "/locks/form", f"ttl=1h&cron={cron}"), 400), "a form names the old node")
        for node in (old, new):
            code, out, error = Client(node).run("run", f"by-{node.name}", "--cron", cron, "--", "echo", "ran")
            equal((code, out, "the timetable wasn't declared" in error), (0, "ran\n", True), f"baton run through {node.name} said {error!r}")
            jobs = [agent_job(f"list-{node.name}", cron=cron), agent_job(f"plain-{node.name}", cron="* * * * *")]
            agent = Agent(jobs, holder=f"at-{node.name}", endpoints=[f"http://127.0.0.1:{node.http_port}"], at=time.strftime("%Y-%m-%d %H:%M:59", time.gmtime()))
            wait_for(lambda agent=agent: len({run.split()[0] for run in agent.lines}) == 2, f"both jobs run through {node.name}")
            equal(agent.stop(), 0, "the agent's exit code")
        equal(old.request("GET", f"/schedules/list-{new.name}/timetable").status, 404, "the list, on the old node")

        change(cluster, old, None)
        cluster.wait_rules()
        form_line(send_form(new, "/locks/form", f"ttl=1h&cron={cron}"), 201)
        equal(new.request("GET", "/schedules/form/timetable").json["cron"], cron, "the list after the upgrade")


def upgrade_with_curl(leader_first: bool) -> str:
    """Upgrades the nodes while hosts run the crontab line of 1.0.0's README. A firing comes due while each node is down, and another after its return."""
    with Cluster(key=True, default_timing=True) as cluster:
        rules = start_released(cluster)
        with contextlib.closing(CurlHosts(cluster)) as hosts:
            equal(hosts.next_firing(), [], "hosts with errors before the upgrade")
            while old := [node for node in cluster.nodes if node.binary]:
                equal({rules_of(node) for node in cluster.nodes}, {rules}, "the feature version while an old node remains")
                node = next_to_upgrade(cluster, old, leader_first)
                equal(node.stop(30), 0, f"{node.name}'s exit code")
                equal(hosts.next_firing(), [node.name], f"hosts with errors while {node.name} is down")
                node.binary = None
                node.start()
                cluster.wait_ready()
                equal(hosts.next_firing(), [], f"hosts with errors after the upgrade of {node.name}")
            cluster.wait_rules()
            equal(hosts.next_firing(), [], "hosts with errors under the new feature version")
            return hosts.audit(cluster.nodes[0])


@marks.long
def test_the_curl_line_runs_each_firing_once_with_the_leader_first() -> str:
    return upgrade_with_curl(leader_first=True)


@marks.long
def test_the_curl_line_runs_each_firing_once_with_the_leader_last() -> str:
    return upgrade_with_curl(leader_first=False)
