"""Nodes and agents of two architectures work together, and read each other's snapshots and backups."""

import os
import pathlib
import subprocess

import harness
from compaction import push_out_of_the_log
from harness import Cluster, Node, check, check_held, equal, unique, wait_for
from program import Client
from test_backup import check_frozen_until_lifted, new_node, save
from test_client_agent import Agent, job
from test_rules import common_hashes

FOREIGN_BATOND = os.path.join(os.environ["FOREIGN_ARCHIVE"], "sbin/batond")
FOREIGN_BATON = os.path.join(os.environ["FOREIGN_ARCHIVE"], "bin/baton")
HOSTS = {"foreign": FOREIGN_BATON, "native-1": None, "native-2": None}
TEXT = "Größe ☃"  # char is signed on amd64 and unsigned on arm64
STEP = 'echo "$BATON_HOLDER {}" >>"$JOURNAL"'


def mixed_cluster(*flags: str) -> Cluster:
    """n3 is the foreign node."""
    cluster = Cluster(flags=["--commit-timeout", "60000", *flags], key=True)
    cluster["n3"].binary = FOREIGN_BATOND
    return cluster


def lead(cluster: Cluster, node: Node) -> None:
    def leads() -> bool:
        leader = cluster.leader(60)
        if leader is not node:
            leader.try_request("POST", "/cluster/transfer", {"to": node.name})
        return leader is node

    wait_for(leads, f"{node.name} leads", pause=0.2)
    cluster.wait_ready(cluster.running())


def acquire(node: Node) -> dict[str, int]:
    schedule = unique("held")
    response = node.acquire(schedule, metadata={"text": TEXT})
    equal(response.status, 201, repr(response))
    return {schedule: response.json["token"]}


def check_has(node: Node, granted: dict[str, int]) -> None:
    check_held(node, granted)
    for schedule in granted:
        equal(node.status(schedule).json["holders"][0]["metadata"], {"text": TEXT}, f"the metadata on {node.name}")


def test_a_rolling_job_runs_under_either_leader() -> None:
    journal = pathlib.Path(harness.ROOT, unique("journal"))
    rolling = job("patch", f"{STEP.format('start')}; sleep 0.2; {STEP.format('end')}", cron="@manual", hosts="each")
    with mixed_cluster("--state-hash-every", "2") as cluster:
        cluster.start_stable()
        client = Client(*cluster.nodes)
        endpoints = client.environment["BATON_ENDPOINT"].split(",")
        agents = [Agent([rolling], host, endpoints, {"JOURNAL": str(journal)}, binary=baton) for host, baton in HOSTS.items()]
        members = [f"/schedules/patch@{host}/timetable" for host in HOSTS]
        wait_for(lambda: all(cluster["n1"].request("GET", path).status == 200 for path in members), "all hosts have joined")
        for leader in (cluster["n3"], cluster["n1"]):
            lead(cluster, leader)
            acquire(leader)
            journal.write_text("", encoding="utf-8")
            code, out, error = client.run("trigger", "patch", "--wait")
            equal(code, 0, f"the exit code of baton trigger, which said {out + error!r}")
            lines = journal.read_text(encoding="utf-8").splitlines()
            order = [line.split()[0] for line in lines[::2]]
            equal(sorted(order), sorted(HOSTS), f"the hosts of the round under {leader.name}")
            equal(lines, [f"{host} {step}" for host in order for step in ("start", "end")], "one host at a time")
        equal([agent.stop() for agent in agents], [0] * len(agents), "the agents' exit codes")
        check(common_hashes([cluster["n1"], cluster["n3"]]) >= 5, "both architectures have logged state hashes")
        equal(cluster.stop(), [0, 0, 0], "the nodes' exit codes")


def test_a_snapshot_crosses_in_both_directions() -> None:
    with mixed_cluster() as cluster:
        cluster.start_stable()
        granted: dict[str, int] = {}
        for sender, receiver in ((cluster["n1"], cluster["n3"]), (cluster["n3"], cluster["n1"])):
            lead(cluster, sender)
            receiver.kill()
            granted |= acquire(sender)
            push_out_of_the_log(sender)
            receiver.start()
            cluster.wait_ready()
            lead(cluster, receiver)
            check("snapshot announced" in receiver.log, f"{receiver.name} got a snapshot")
            check_has(receiver, granted)


def test_a_backup_crosses_in_both_directions() -> None:
    node = new_node("first").start().wait_ready()
    granted = acquire(node)
    for program in (FOREIGN_BATOND, harness.BATOND):
        backup = save(node, os.path.join(harness.ROOT, unique("backup")))
        equal(node.stop(), 0, "the exit code")
        node = new_node(unique("restored"))
        node.binary = program
        restore = [program, "restore", "--from", backup, "--data-dir", node.directory, "--node", node.name, *node.flags]
        done = subprocess.run(restore, capture_output=True, text=True, timeout=60, check=False)
        equal(done.returncode, 0, f"the exit code of batond restore, which said {done.stderr!r}")
        node.start().wait_ready()
        check_has(node, granted)
        check_frozen_until_lifted(node, max(granted.values()))
        granted |= acquire(node)
    equal(node.stop(), 0, "the exit code")
