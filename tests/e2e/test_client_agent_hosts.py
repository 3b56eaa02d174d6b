"""`baton agent` and its heartbeats: an upgrade of the service, and a program that cannot be executed."""

import signal
from typing import Any

import marks
from harness import Cluster, Node, equal, unique, wait_for
from test_client_agent import Agent, fresh, job, nodes
from test_client_agent_firings import new_path, reload, stop, timetable, warnings, yearly
from test_rolling_upgrade import released


def host(name: str, node: Node | None = None) -> dict[str, Any]:
    answer = (node or nodes()[0]).request("GET", f"/hosts/{name}")
    return dict(answer.json) if answer.status == 200 else {}


def wait_host(name: str, state: str, node: Node | None = None) -> dict[str, Any]:
    wait_for(lambda: host(name, node).get("state") == state, f"{name} is {state}")
    return host(name, node)


def wait_timetable(schedule: str, field: str, value: object, node: Node | None = None) -> None:
    wait_for(lambda: (timetable(schedule, node) or {}).get(field) == value, f"{field} of {schedule} is {value}")


def cannot_start(name: str) -> dict[str, str]:
    return {entry["id"]: entry["message"] for entry in host(name).get("cannot_start", [])}


# ---- upgrades ----


@marks.unsanitized
@marks.old_release
def test_heartbeats_begin_after_an_upgrade() -> None:
    with Cluster(size=1) as cluster:
        node = cluster.nodes[0]
        node.binary = released("0.4.0")
        cluster.start()
        kept = yearly("kept", description="Kept")
        agent = Agent([kept, yearly("removed")], endpoints=[f"http://127.0.0.1:{node.http_port}"])
        wait_for(lambda: timetable("removed", node), "the last one is declared")
        reload(agent, [kept])
        wait_for(lambda: timetable("removed", node) is None, "it is withdrawn")
        node.stop()
        node.binary = None
        node.start().wait_ready()
        equal(wait_host("node-a", "up", node)["jobs"], ["kept"], "the host's jobs")
        wait_timetable("kept", "description", "Kept", node)
        stop(agent)
        equal((warnings(agent), agent.log.count("takes no heartbeats")), ([], 1), f"the log: {agent.log}")


@marks.unsanitized
@marks.old_release
@marks.long
def test_a_rejected_file_and_expected_every_are_reported_after_an_upgrade() -> None:
    with Cluster(size=1) as cluster:
        node = cluster.nodes[0]
        node.binary = released("0.5.0")
        cluster.start()
        kept = yearly("kept", description="Kept", expected_every="1h")
        agent = Agent([kept], endpoints=[f"http://127.0.0.1:{node.http_port}"])
        wait_timetable("kept", "description", "Kept", node)
        equal(wait_host("node-a", "up", node)["jobs"], ["kept"], "the host's jobs")
        agent.configure([kept | {"shel": "true"}])
        agent.signal(signal.SIGHUP)
        agent.wait_log("configuration rejected")
        node.stop()
        node.binary = None
        node.start().wait_ready()
        wait_for(lambda: "unknown key" in host("node-a", node)["agents"][0].get("rejected", ""), "it is reported", 60)
        wait_timetable("kept", "expected_every_ms", 3600000, node)
        stop(agent)
        equal(node.request("DELETE", "/schedules/kept/timetable").json["expected_every_ms"], 3600000, "what was deleted")


@marks.unsanitized
@marks.old_release
@marks.long
def test_causes_reach_a_cluster_of_feature_version_6_through_old_and_new_nodes() -> None:
    with Cluster() as cluster:
        cluster.nodes[0].binary = released("0.6.0")
        cluster.start()
        for node in cluster.nodes[:2]:
            check_causes_are_reported(node)


def check_causes_are_reported(node: Node) -> None:
    name, schedule = unique("host"), fresh()
    staged = yearly(schedule, hosts="each", stage="exit 2")
    agent = Agent([staged], holder=name, endpoints=[f"http://127.0.0.1:{node.http_port}"])
    wait_for(lambda: timetable(f"{schedule}@{name}", node), "it is declared")
    equal(node.request("POST", f"/schedules/{schedule}/trigger", {}).json["hosts"], 1, "the hosts of the trigger")
    wait_for(lambda: "its stage command fails" in str(node.request("GET", f"/status/{schedule}").json), "the stage is reported")
    agent.configure([staged | {"shel": "true"}])
    agent.signal(signal.SIGHUP)
    wait_for(lambda: "unknown key" in host(name, node)["agents"][0].get("rejected", ""), "the file is reported")
    stop(agent)


# ---- jobs that cannot start ----


def test_a_failed_start_is_reported_until_one_succeeds() -> None:
    name, schedule, program = unique("host"), fresh(), new_path("program")
    program.write_text("#!/no/such/interpreter\n", encoding="ascii")
    program.chmod(0o755)
    agent = Agent([job(schedule, every="1s", command=[str(program)])], holder=name)
    wait_for(lambda: "can't be run" in cannot_start(name).get(schedule, ""), "it is reported")
    program.unlink()
    program.symlink_to("/bin/true")
    wait_for(lambda: not cannot_start(name), "it is cleared")
    stop(agent)
