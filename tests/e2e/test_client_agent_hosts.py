"""`baton agent` and its heartbeats: presence, declarers, jobs that cannot start, drains and triggers."""

import contextlib
import json
import pathlib
import socket
import subprocess
from typing import Any

import marks
from client_setups import Balancer
from harness import Cluster, Node, check, equal, unique, wait_for
from program import Client
from runs import Gate
from test_client_agent import Agent, fresh, job, last_outcome, nodes
from test_client_agent_firings import (
    ON_TIME,
    THREE,
    gated,
    new_path,
    nightly,
    reload,
    stop,
    timetable,
    wait_standby,
    wait_state,
    warnings,
    yearly,
)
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


# ---- presence ----


def test_an_agent_without_jobs_is_up_until_it_stops() -> None:
    """Its other endpoint never responds."""
    name, silent = unique("host"), Gate(nodes()[0])
    silent.cut()
    agent = Agent([], holder=name, endpoints=[f"http://127.0.0.1:{port}" for port in (silent.port, nodes()[0].http_port)])
    names = [entry["name"] for entry in wait_host(name, "up")["agents"]]
    stop(agent)
    wait_host(name, "stopped")
    agent.start()
    equal([entry["name"] for entry in wait_host(name, "up")["agents"]], names, "the agents after a restart")
    stop(agent)
    silent.close()
    equal(warnings(agent), [], "warnings")


def test_a_reload_stops_the_former_identity() -> None:
    old, new, schedule = unique("host"), unique("host"), fresh()
    agent = Agent([yearly(schedule)], holder=old, name="first")
    wait_timetable(schedule, "declarers", [old])
    agent.top["name"] = "second"
    reload(agent, [yearly(schedule)])
    wanted = {"first": "stopped", "second": "up"}
    wait_for(lambda: {entry["name"]: entry["state"] for entry in host(old)["agents"]} == wanted, "the agent is renamed")
    agent.top["holder"] = new
    reload(agent, [yearly(schedule)])
    wait_host(old, "stopped")
    equal(wait_host(new, "up")["jobs"], [schedule], "the jobs of the new host")
    wait_timetable(schedule, "declarers", [new])
    stop(agent)


@marks.takes(35)
def test_namesakes_with_other_jobs_are_warned_of() -> None:
    name = unique("host")
    agents = [Agent([yearly(fresh())], holder=name, name="twin") for _ in range(2)]
    wait_for(lambda: any("another agent has the same holder and name" in agent.log for agent in agents), "a warning", 120, 0.2)
    stop(*agents)


# ---- declarations ----


def test_a_declaration_has_details_but_no_command() -> None:
    schedule = fresh()
    with Balancer([nodes()[0].http_port]) as proxy:
        agent = Agent([yearly(schedule, "echo hunter2", description="Backup\n", estimate="5s")], holder=unique("host"), endpoints=[proxy.url])
        wait_timetable(schedule, "description", "Backup")
        line = pathlib.Path(agent.path).read_text(encoding="utf-8").splitlines().index("  {") + 1
        equal((timetable(schedule)["source"], timetable(schedule)["estimated_duration_ms"]), (f"{agent.path}:{line}", 5000), "the details")
        reload(agent, [yearly(schedule)])
        wait_timetable(schedule, "description", None)
        stop(agent)
        check(b"hunter2" not in proxy.requests, "the command stays on the host")


@marks.takes(10)
def test_the_timetable_of_a_withdrawn_canary_gives_way() -> None:
    schedule, stable, canary = fresh(), unique("host"), unique("host")
    remaining = Agent([yearly(schedule)], holder=stable)
    wait_timetable(schedule, "declarers", [stable])
    trial = Agent([yearly(schedule, cron="0 1 29 2 *")], holder=canary)
    wait_timetable(schedule, "cron", "0 1 29 2 *")
    stop(trial)
    check(nodes()[0].request("DELETE", f"/schedules/{schedule}/timetable?holder={canary}").status < 300, "it is withdrawn")
    wait_timetable(schedule, "cron", "0 0 29 2 *")
    stop(remaining)


def test_a_replaced_container_keeps_no_removed_job() -> None:
    schedule, names = fresh(), [unique("host"), unique("host")]
    replaced, present = (Agent([yearly(schedule)], holder=name) for name in names)
    wait_for(lambda: len((timetable(schedule) or {}).get("declarers", [])) == 2, "both have declared")
    stop(replaced)
    wait_host(names[0], "stopped")
    reload(present, [])
    wait_for(lambda: timetable(schedule) is None, "the timetable is gone")
    stop(present)


@marks.takes(10)
def test_the_timetable_of_a_forgotten_canary_gives_way() -> None:
    schedule, stable = fresh(), unique("host")
    remaining = Agent([yearly(schedule)], holder=stable)
    wait_timetable(schedule, "declarers", [stable])
    canary = unique("host")
    trial = Agent([yearly(schedule, cron="0 1 29 2 *")], holder=canary, forget_after="1s")
    wait_timetable(schedule, "conflicts", [stable])
    stop(trial)
    wait_timetable(schedule, "cron", "0 0 29 2 *")
    equal((host(canary), timetable(schedule)["declarers"], timetable(schedule)["conflicts"]), ({}, [stable], []), "what is left")
    stop(remaining)


@marks.unsanitized
def test_a_timetable_stays_for_hosts_beyond_its_list_of_declarers() -> None:
    schedule, last = fresh(), fresh()
    agents = {name: Agent([yearly(schedule), yearly(f"{last}.{name}")], holder=name) for name in (unique("host") for _ in range(18))}
    wait_for(lambda: all(timetable(f"{last}.{name}") for name in agents), "all have declared")
    listed = timetable(schedule)["declarers"]
    equal(len(listed), 16, "the listed declarers")
    for name in [*listed, *agents.keys() - listed]:
        check(timetable(schedule), f"the timetable is gone, but {name} has the job")
        reload(agents[name], [])
        wait_for(lambda name=name: timetable(f"{last}.{name}") is None, "it has withdrawn both")
    equal(timetable(schedule), None, "the timetable without a host")
    stop(*agents.values())


def test_another_agent_of_the_host_keeps_the_timetable() -> None:
    shared, own, name = fresh(), fresh(), unique("host")
    leaving, staying = Agent([yearly(shared), yearly(own)], holder=name), Agent([yearly(shared)], holder=name)
    wait_for(lambda: len(host(name).get("agents", [])) == 2 and timetable(own), "both are up")
    reload(leaving, [])
    wait_for(lambda: timetable(own) is None, "the last one is withdrawn")
    check(timetable(shared), "the shared one stays")
    stop(leaving, staying)


@marks.unsanitized
@marks.takes(100)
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


# ---- jobs that cannot start ----


@marks.takes(12)
def test_a_missing_program_or_directory_is_reported_until_it_is_there() -> None:
    name, lacks_program, lacks_directory = unique("host"), fresh(), fresh()
    program, directory = new_path("program"), new_path("directory")
    jobs = [nightly(lacks_program, command=[str(program)]), yearly(lacks_directory, directory=str(directory))]
    agent = Agent(jobs, holder=name, at=ON_TIME)
    wait_for(lambda: set(cannot_start(name)) == {lacks_program, lacks_directory}, "both are reported")
    check(str(program) in cannot_start(name)[lacks_program], f"the message: {cannot_start(name)}")
    wait_for(lambda: last_outcome(lacks_program), "the start has failed")
    run = nodes()[0].status(lacks_program).json["last_run"]
    equal((run["outcome"], str(program) in run["message"]), ("abandoned", True), f"the run {run}")
    program.symlink_to("/bin/true")
    directory.mkdir()
    wait_for(lambda: not cannot_start(name), "both are cleared")
    stop(agent)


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


# ---- drains and triggers ----


def test_a_drained_host_skips_quietly_and_takes_an_open_firing_afterwards() -> None:
    name, skipped, waiting = unique("host"), fresh(), fresh()
    equal(nodes()[0].request("PUT", f"/hosts/{name}/drain", {}).status, 200, "the drain")
    agent = Agent([nightly(skipped), nightly(waiting, window="4h")], holder=name, at=ON_TIME)
    agent.wait_log("host drained")
    wait_standby(agent, waiting)
    wait_for(lambda: f'skips_total{{schedule="{skipped}",reason="frozen"}} 1' in agent.page("/metrics"), "it is skipped")
    equal(nodes()[0].request("DELETE", f"/hosts/{name}/drain").status, 200, "the end of the drain")
    wait_state(waiting, "succeeded")
    stop(agent)
    equal((agent.lines, warnings(agent)), ([f"{waiting} {THREE} {name}"], []), "runs and warnings")


def test_a_host_is_drained_and_stopped_without_losing_a_firing() -> None:
    old, new, schedule, gate = unique("host"), unique("host"), fresh(), new_path("gate")
    client, jobs = Client(*nodes()), [yearly(schedule, gated(gate))]
    leaving = Agent(jobs, holder=old)
    wait_timetable(schedule, "declarers", [old])
    first = client.json("trigger", schedule)["occurrence"]
    leaving.wait_lines()
    drain = client.start("drain", old, "--wait", stdout=subprocess.DEVNULL)
    wait_for(lambda: host(old)["drained"], "the host is drained")
    code, out, advice = client.run("trigger", schedule, "--json")
    check(code == 0 and "the trigger waits" in advice, f"{code}: {advice}")
    second = json.loads(out)["occurrence"]
    equal(drain.poll(), None, "the exit code of drain while the job runs")
    gate.touch()
    equal(drain.wait(60), 0, "the exit code of drain")
    stop(leaving)
    staying = Agent(jobs, holder=new)
    equal([wait_state(schedule, "succeeded", firing)["holder"] for firing in (first, second)], [old, new], "the holders")
    stop(staying)


class StreamRefuser(Balancer):
    """Refuses event streams as a node does that has no room for them."""

    def _copy(self, source: Any, sink: Any, record: bytearray) -> None:  # type: ignore[override]
        body = b'{"type":"urn:baton:problem:overloaded","status":503,"code":"overloaded"}'
        with contextlib.suppress(OSError):
            while part := source.recv(65536):
                record += part
                if part.startswith(b"GET /events?types"):
                    source.sendall(b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
                else:
                    sink.sendall(part)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


@marks.takes(12)
def test_without_a_stream_heartbeats_bring_the_triggers() -> None:
    name, schedule = unique("host"), fresh()
    with StreamRefuser([nodes()[0].http_port]) as proxy:
        agent = Agent([yearly(schedule)], holder=name, endpoints=[proxy.url])
        wait_for(lambda: b"GET /events?types" in proxy.requests and b'"revision"' in proxy.requests, "the agent is idle")
        lists = proxy.requests.count(b"triggered=true")
        wait_state(schedule, "succeeded", nodes()[0].request("POST", f"/schedules/{schedule}/trigger", {}).json["occurrence"])
        stop(agent)
        equal(proxy.requests.count(b"triggered=true"), lists, "polls")
