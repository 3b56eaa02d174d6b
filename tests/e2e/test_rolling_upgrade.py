"""A cluster goes from a released version to this one, node by node and under load: both run side by side, either leads, and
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
import upgrade_reboots
import upgrade_scripts
import upgrade_stages
from disks import big_entries
from harness import RULES, Cluster, blast, check, check_listed, end_load, equal, post_bytes, run_load, unique, wait_for
from test_client_agent import job as agent_job
from test_fleetlock import LOCK, ask
from test_rules import common_hashes, rules_of
from test_snapshot import snapshots
from test_upgrade import FIXTURES
from upgrade_curl import CurlHosts
from upgrade_jobs import HOSTS, SHORT, SPANNING, Jobs, host_states, upgrade_agent

MARKS = (marks.unsanitized, marks.takes(30), marks.old_release)


def released(version):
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
    node.start(extra=[] if binary else ["--fleetlock"])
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
    if rules_of(node) > 1:
        equal(big_entries(node, 70), {200: 70}, "answers")
    else:  # which has no batches of renewals; the repeats of a granted acquire go through the log
        body = {"holder": "h" * 250, "ttl_ms": 600000, "occurrence": "o" * 120, "metadata": {"a": "m" * 1000}}
        count = 15000
        equal(blast(node.http_port, [post_bytes("/locks/" + "s" * 250, body, "key")] * count), {201: count}, "answers")
    wait_for(lambda: any(name.endswith(".snapshot") for name, _ in snapshots(node) - before), f"{node.name} takes a snapshot", 60)


def is_accepted(answer, version):
    """Whether a request that needs this feature version got 200. Otherwise it has to be refused for that reason."""
    if answer.status != 200:
        check(answer.status == 503 and b'"not_ready"' in answer.body and f"supports version {version}" in answer.body.decode(),
              f"what needs new rules: {answer!r}")  # fmt: skip
    return answer.status == 200


def keeps_dst_marker(node):
    equal(node.request("PUT", "/schedules/job/timetable", {"cron": "DST=cron 0 * 1 1 *"}).status, 200, "the timetable")
    return node.request("GET", "/schedules/job/timetable").json["cron"].startswith("DST=cron ")


def has_hosts(node):
    requests = [("POST", "/heartbeats", {"host": "h", "agent": "a", "jobs": []}), ("GET", "/hosts", None), ("GET", "/status", None),
                ("GET", "/schedules/job/rounds", None),
                ("PUT", "/hosts/idle/drain", None), ("PUT", "/notifiers/notify", None)]  # fmt: skip
    answers = [node.request(*request) for request in requests]
    if answers[0].status == 200:
        equal([answer.status for answer in answers], [200] * len(requests), "statuses")
    else:
        check(all(answer.status == 404 and b"supports version 5" in answer.body for answer in answers), repr(answers))
    return answers[0].status == 200


def enforces_constraints(node):
    """Until it does, it refuses every restriction, and serves the jobs that have none."""
    job = unique("rolling")
    path, restricted = f"/schedules/{job}", {"holder": "h", "constraints": {"group": job}}
    if is_accepted(node.request("PUT", f"{path}/timetable", {"cron": "@yearly", **restricted}), 5):
        return True
    equal(node.request("PUT", f"{path}/timetable", {"cron": "@yearly", "constraints": {}}).status, 200, "empty constraints")
    for answer in (
        node.acquire(job, **restricted, timetable={"cron": "never"}), node.acquire(job, decline="skipped"),
        node.acquire(job, timetable={"cron": "@manual"}), node.request("POST", f"{path}/trigger", {"force": True}),
    ):  # fmt: skip
        check(not is_accepted(answer, 5), repr(answer))
    for answer in (node.request("POST", f"{path}/stop"), node.request("DELETE", f"{path}/halt")):
        check(answer.status == 404 and b"supports version 5" in answer.body, repr(answer))
    item = {"schedule_id": job, "idempotency_key": "key", "ttl_ms": 600000, **restricted}
    refused, lock = node.request("POST", "/acquisitions", {"locks": [item, {**item, "constraints": {}}]}).json["results"]
    equal((refused["status"], lock.get("schedule_id")), (503, job), "a batch")
    equal(node.request("DELETE", f"/locks/{job}?token={lock['token']}&outcome=abandoned&reason=skipped").status, 200, "the release")
    return False


def has_version_5(node):
    found = {keeps_dst_marker(node), has_hosts(node), enforces_constraints(node)}
    equal(len(found), 1, "the number of verdicts")
    return found.pop()


def has_version_6(node):
    """Before it, both programs apply all that version 5 added, and their hashes are compared."""
    check(has_version_5(node), "version 5 is in force throughout")
    if rules_of(node) < 6:
        upgrade_fleet.fill(node, unique("mixed"))
    job = unique("staged")
    staged = {"holder": "h", "cron": "@yearly", "constraints": {"job": job, "stage": 1}}
    return is_accepted(node.request("PUT", f"/schedules/{job}@h/timetable", staged), 6)


def has_version_7(node):
    """Before it, both programs apply all that version 6 added, and their hashes are compared."""
    check(has_version_6(node), "version 6 is in force throughout")
    if rules_of(node) < 7:
        part = unique("mixed")
        upgrade_fleet.fill(node, part)
        upgrade_stages.fill(node, part)
    return rules_of(node) >= 7


def has_version_8(node):
    """Before it, both programs apply all that version 7 added, and their hashes are compared."""
    check(has_version_7(node), "version 7 is in force throughout")
    if rules_of(node) < 8:
        upgrade_reboots.fill(node, unique("mixed"))
    return rules_of(node) >= 8


def has_version_9(node):
    """Before it, both programs apply all that version 8 added, and their hashes are compared."""
    check(has_version_8(node), "version 8 is in force throughout")
    if rules_of(node) < 9:
        upgrade_scripts.fill(node, unique("mixed"))
    return rules_of(node) >= 9


def has_version_10(node):
    """Before it, both programs apply all that version 9 added, and their hashes are compared."""
    check(has_version_9(node), "version 9 is in force throughout")
    if rules_of(node) < 10:
        upgrade_misses.fill(node, unique("mixed"))
    return rules_of(node) >= 10


def upgrade_from(version, has_what_is_new):
    old = released(version)
    (old_name, was), (_, now) = versions_of(old), versions_of(harness.BATOND)
    equal(old_name, f"batond {version}", "the released program")
    check(was["rules"] < now["rules"] and was["protocol"] <= now["protocol"], f"versions differ: {was}, {now}")
    with Cluster(flags=["--state-hash-every", "5"], key=True) as cluster:
        for node in cluster.nodes:
            node.binary = old
        cluster.start()
        leader = cluster.leader()
        first, second = cluster.followers()
        granted = {}

        # An old one leads one of each.
        granted.update(under_load(cluster, lambda: (change(cluster, first, None), led_by(cluster, old))))
        equal([rules_of(node) for node in cluster.nodes], [was["rules"]] * 3, "rules in force")
        equal(has_what_is_new(first), False, "what needs new rules")

        # A new one leads one of each.
        granted.update(under_load(cluster, lambda: (change(cluster, second, None), led_by(cluster, None))))
        equal([rules_of(node) for node in cluster.nodes], [was["rules"]] * 3, "rules in force")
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
        equal(has_what_is_new(first), True, "what needs new rules")
        equal(first.stop(), 0, "exit")
        first.binary = old
        first.start()
        equal(first.wait_exit(30), 65, "exit code of the old program on data of newer rules")
        last = first.log.splitlines()[-1]
        check(("rules" in last or "feature version" in last) and "newer" in last, last)
        first.binary = None
        first.start()
        cluster.wait_ready()
        for node in cluster.nodes:
            check_listed(node, granted)
        return f"{len(granted)} grants, {common_hashes(cluster.nodes)} hashes compared"


def test_0_9_0_and_this_version_share_paused_firings_and_earlier_triggers():
    return upgrade_from("0.9.0", has_version_10)


def test_0_8_0_and_this_version_share_planned_expiries_and_overlap_skips():
    return upgrade_from("0.8.0", has_version_9)


@marks.long
def test_0_7_0_and_this_version_share_waiting_reboots_and_planned_pauses():
    return upgrade_from("0.7.0", has_version_8)


@marks.long
def test_0_6_0_and_this_version_share_stages_reboots_and_actions():
    return upgrade_from("0.6.0", has_version_7)


@marks.long
def test_0_5_0_and_this_version_share_hosts_and_rolling_jobs():
    return upgrade_from("0.5.0", has_version_6)


def test_a_release_and_this_version_share_a_cluster_and_the_way_back_is_open():
    return upgrade_from("0.4.0", has_version_5)


def test_the_releases_after_0_3_0_may_be_left_out():
    return upgrade_from("0.3.0", lambda node: is_accepted(node.request("PUT", "/schedules/job/timetable", {"cron": "@yearly"}), 4))


@marks.long
def test_one_release_may_be_left_out():
    return upgrade_from("0.2.0", lambda node: is_accepted(ask(node, LOCK, "g", "m1"), 3))


@marks.long
def test_a_release_may_be_left_out():
    return upgrade_from("0.1.0", lambda node: is_accepted(node.request("PUT", "/groups/g", {"slots": 1}), 2))


def released_client(version: str) -> str:
    return os.path.join(os.path.dirname(released(version)), "baton")


def start_released(cluster: Cluster, version: str) -> int:
    """Starts the nodes with that release, and returns its feature version once that is in force."""
    old = released(version)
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


def upgrade_with_jobs(version: str, leader_first: bool) -> str:
    """Upgrades the nodes and then the agents, while the release's own `baton` runs jobs."""
    with Cluster(key=True, default_timing=True) as cluster:
        rules = start_released(cluster, version)
        with contextlib.closing(Jobs(cluster, released_client(version))) as jobs:
            wait_for(lambda: all(map(jobs.records, SPANNING)), "the long jobs run")
            jobs.wait_firings_after(time.time())  # An agent begins with a late firing, which may block the next one.
            began_s = time.time()
            upgrade_nodes(cluster, jobs, leader_first)
            jobs.finish_spanning()
            for host in HOSTS:
                if rules >= 5:
                    run_rolling_job(jobs)  # with two old agents, then with one of each
                upgrade_agent(jobs.client, jobs.agents[host], host)
                jobs.wait_progress()
                jobs.check_no_alarm()
            upgraded_s = time.time()
            run_rolling_job(jobs)
            jobs.wait_firings_after(upgraded_s)
            jobs.check_no_alarm()
            equal(host_states(jobs.client), dict.fromkeys(HOSTS, "up"), "the hosts")
            # An agent of 0.3.0 declares no timetable, so its jobs have no ledger.
            return jobs.audit(began_s, upgraded_s, ledger_from_s=upgraded_s if version == "0.3.0" else began_s)


def test_jobs_of_0_9_0_run_once_with_the_leader_last() -> str:
    return upgrade_with_jobs("0.9.0", leader_first=False)


def test_jobs_of_0_4_0_run_once_with_the_leader_first() -> str:
    return upgrade_with_jobs("0.4.0", leader_first=True)


def test_jobs_of_0_3_0_run_once_with_the_leader_last() -> str:
    return upgrade_with_jobs("0.3.0", leader_first=False)


@marks.long
def test_jobs_of_0_9_0_run_once_with_the_leader_first() -> str:
    return upgrade_with_jobs("0.9.0", leader_first=True)


@marks.long
def test_jobs_of_0_8_0_run_once_with_the_leader_last() -> str:
    return upgrade_with_jobs("0.8.0", leader_first=False)


@marks.long
def test_jobs_of_0_8_0_run_once_with_the_leader_first() -> str:
    return upgrade_with_jobs("0.8.0", leader_first=True)


@marks.long
def test_jobs_of_0_7_0_run_once_with_the_leader_last() -> str:
    return upgrade_with_jobs("0.7.0", leader_first=False)


@marks.long
def test_jobs_of_0_7_0_run_once_with_the_leader_first() -> str:
    return upgrade_with_jobs("0.7.0", leader_first=True)


@marks.long
def test_jobs_of_0_6_0_run_once_with_the_leader_first() -> str:
    return upgrade_with_jobs("0.6.0", leader_first=True)


@marks.long
def test_jobs_of_0_6_0_run_once_with_the_leader_last() -> str:
    return upgrade_with_jobs("0.6.0", leader_first=False)


@marks.long
def test_jobs_of_0_5_0_run_once_with_the_leader_first() -> str:
    return upgrade_with_jobs("0.5.0", leader_first=True)


@marks.long
def test_jobs_of_0_5_0_run_once_with_the_leader_last() -> str:
    return upgrade_with_jobs("0.5.0", leader_first=False)


@marks.long
def test_jobs_of_0_4_0_run_once_with_the_leader_last() -> str:
    return upgrade_with_jobs("0.4.0", leader_first=False)


@marks.long
def test_jobs_of_0_3_0_run_once_with_the_leader_first() -> str:
    return upgrade_with_jobs("0.3.0", leader_first=True)


def upgrade_with_curl(version: str, leader_first: bool) -> str:
    """Upgrades the nodes while hosts run the README's crontab line. A firing comes due while each node is down, and another after its return."""
    with Cluster(key=True, default_timing=True) as cluster:
        rules = start_released(cluster, version)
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
def test_the_curl_line_runs_each_firing_once_from_0_9_0_with_the_leader_first() -> str:
    return upgrade_with_curl("0.9.0", leader_first=True)


@marks.long
def test_the_curl_line_runs_each_firing_once_from_0_9_0_with_the_leader_last() -> str:
    return upgrade_with_curl("0.9.0", leader_first=False)


@marks.long
def test_the_curl_line_runs_each_firing_once_from_0_8_0_with_the_leader_first() -> str:
    return upgrade_with_curl("0.8.0", leader_first=True)


@marks.long
def test_the_curl_line_runs_each_firing_once_from_0_8_0_with_the_leader_last() -> str:
    return upgrade_with_curl("0.8.0", leader_first=False)
