"""Stages with real agents, each from one job that is the same on every host."""

import json
import pathlib
import subprocess
from typing import Any

import harness
import marks
from harness import equal, free_port, unique, wait_for
from prometheus import tool
from test_client_agent import Agent, job, nodes
from test_client_agent_firings import record, stop
from test_client_agent_rolling import trigger, wait_declared


def new_directory() -> pathlib.Path:
    path = pathlib.Path(harness.ROOT, unique("stages"))
    path.mkdir()
    return path


def start_agents(spec: dict[str, Any], hosts: dict[str, dict[str, str]]) -> list[Agent]:
    """`hosts` has the variables of each."""
    agents = [Agent([spec], holder=host, env=variables, listen="off") for host, variables in hosts.items()]
    wait_declared(*(f"{spec['schedule']}@{host}" for host in hosts))
    return agents


def lines_of(path: pathlib.Path) -> list[str]:
    return path.read_text().splitlines() if path.exists() else []


def wait_lines(path: pathlib.Path, count: int) -> list[str]:
    wait_for(lambda: len(lines_of(path)) >= count, f"{count} lines are in {path}")
    return lines_of(path)


def wait_all(name: str, hosts: list[str], firing: str, key: str, value: str) -> None:
    wait_for(lambda: all(record(f"{name}@{host}", firing).get(key) == value for host in hosts), f"{hosts} have {key} {value}", pause=0.1)


# ---- the leader last ----


class Etcd:
    """A cluster of three. Its election timeout is long, so that a busy machine moves no leader."""

    def __init__(self, home: pathlib.Path) -> None:
        self.urls = {unique("db"): f"http://127.0.0.1:{free_port()}" for _ in range(3)}
        peers = {name: f"http://127.0.0.1:{free_port()}" for name in self.urls}
        cluster = ",".join(f"{name}={url}" for name, url in peers.items())
        self.processes = []
        for name, url in self.urls.items():
            command = [tool("etcd"), "--name", name, "--initial-cluster", cluster, "--election-timeout", "4000"]
            command += ["--listen-client-urls", url, "--advertise-client-urls", url]
            command += ["--listen-peer-urls", peers[name], "--initial-advertise-peer-urls", peers[name]]
            with (home / f"{name}.log").open("wb") as log:
                self.processes.append(subprocess.Popen(command, cwd=home, stdout=log, stderr=log, start_new_session=True))
        harness.PROCESSES.extend(self.processes)
        wait_for(self.leader, "etcd has a leader", pause=0.5)

    def ask(self, name: str, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([tool("etcdctl"), "--endpoints", self.urls[name], *words], capture_output=True, text=True, check=False)

    def status(self, name: str) -> dict[str, Any]:
        result = self.ask(name, "endpoint", "status", "--write-out", "json")
        return dict(json.loads(result.stdout)[0]["Status"]) if result.returncode == 0 else {"header": {"member_id": 0}}

    def leader(self) -> str | None:
        statuses = {name: self.status(name) for name in self.urls}
        return next((name for name, status in statuses.items() if status.get("leader") == status["header"]["member_id"]), None)

    def move_leader(self, old: str, new: str) -> None:
        result = self.ask(old, "move-leader", f"{self.status(new)['header']['member_id']:x}")
        equal(result.returncode, 0, result.stderr)
        wait_for(lambda: self.leader() == new, f"{new} leads")

    def kill(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()


IS_LEADER = "etcdctl endpoint status | cut -d, -f5 | tr -d ' '"


@marks.takes(15)
@marks.unsanitized
@marks.other_programs
def test_etcd_is_defragmented_with_the_leader_last() -> None:
    name, home = unique("defrag"), new_directory()
    starts, gate = home / "starts", home / "gate"
    script = f"echo $BATON_HOLDER $({IS_LEADER}) >>{starts}; until test -e {gate}; do sleep 0.05; done; etcdctl defrag --command-timeout 1m"
    spec = job(name, script, cron="@manual", hosts="each", stage=f"case $({IS_LEADER}) in false) echo 1;; true) echo 2;; esac")
    etcd = Etcd(home)
    try:
        hosts = list(etcd.urls)
        agents = start_agents(spec, {host: {"ETCDCTL_ENDPOINTS": url} for host, url in etcd.urls.items()})
        leader = str(etcd.leader())
        for moves in (False, True):
            starts.unlink(missing_ok=True)
            gate.unlink(missing_ok=True)
            firing = trigger(name)
            first = wait_lines(starts, 1)[0].split()[0]
            second = next(host for host in hosts if host not in (first, leader))
            if moves:
                etcd.move_leader(leader, second)
                leader, second = second, leader
            gate.touch()
            wait_all(name, hosts, firing, "state", "succeeded")
            equal(lines_of(starts), [f"{first} false", f"{second} false", f"{leader} true"], "who started, and whether it led")
        stop(*agents)
        equal([agent.log.count("Finished defragmenting") for agent in agents], [2, 2, 2], "the defragmentations")
    finally:
        etcd.kill()


# ---- a canary and zones ----


@marks.takes(10)
def test_a_failed_canary_stops_everything_and_a_zone_goes_together() -> None:
    name, home, canary = unique("deploy"), new_directory(), unique("canary")
    east, west = [unique("east") for _ in range(6)], [unique("west") for _ in range(5)]
    journal = home / "journal"
    script = (
        f"echo start $ZONE >>{journal}; until test -e {home}/$ZONE.go; do sleep 0.05; done; "
        f"echo end $ZONE >>{journal}; test ! -e {home}/broken"
    )
    spec = job(name, script, cron="@manual", hosts="each", parallel="all", stage="echo $ZONE")
    zones = {canary: "0"} | dict.fromkeys(east, "1") | dict.fromkeys(west, "2")
    agents = start_agents(spec, {host: {"ZONE": zone} for host, zone in zones.items()})

    (home / "broken").touch()
    (home / "0.go").touch()
    firing = trigger(name)
    wait_all(name, [canary], firing, "state", "failed")
    wait_all(name, east + west, firing, "pending_reason", "halted")
    equal(lines_of(journal), ["start 0", "end 0"], "after the canary has failed")

    (home / "broken").unlink()
    journal.unlink()
    trigger(f"{name}@{canary}")
    expected = ["start 0", "end 0"]
    for zone, hosts in (("1", east), ("2", west)):
        expected += [f"start {zone}"] * len(hosts)
        equal(wait_lines(journal, len(expected)), expected, f"while zone {zone} runs")
        (home / f"{zone}.go").touch()
        expected += [f"end {zone}"] * len(hosts)
    wait_all(name, east + west, firing, "state", "succeeded")
    equal(lines_of(journal), expected, "the whole round")
    equal(nodes()[0].request("GET", f"/status/{name}").json["state"], "ok", "the job's state")
    stop(*agents)
