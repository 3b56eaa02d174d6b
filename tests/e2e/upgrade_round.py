"""A round that two released agents and two of this version share during an upgrade.

Each turn writes its start to a journal, and lasts until the test lets it end.
"""

import pathlib

import harness
from harness import Cluster, check, equal, unique, wait_for
from program import Client
from test_client_agent import Agent, job
from upgrade_jobs import script, upgrade_agent

RELEASED_HOSTS = ("old-1", "old-2")
HOSTS = (*RELEASED_HOSTS, "new-1", "new-2")
TURN = script('while [ -e "$JOURNAL.$BATON_HOLDER" ]; do sleep 0.2; done')


class Round:
    """Begins with all four hosts asking for their turn."""

    def __init__(self, cluster: Cluster, released_program: str) -> None:
        self.node, self.client = cluster.nodes[0], Client(*cluster.nodes)
        self.journal = pathlib.Path(harness.ROOT, unique("journal"))
        self.journal.touch()
        self.finished: list[str] = []
        self.agents: dict[str, Agent] = {}
        endpoints, env = self.client.environment["BATON_ENDPOINT"].split(","), {"JOURNAL": str(self.journal)}
        entry = job("round", TURN, cron="@manual", hosts="each", window="4h", ttl="30s")
        for host in HOSTS:
            self.hold(host).touch()
            self.agents[host] = Agent([entry], host, endpoints, env, binary=released_program if host in RELEASED_HOSTS else None)
        for host in HOSTS:
            wait_for(lambda host=host: self.node.request("GET", f"/schedules/round@{host}/timetable").status == 200, f"{host} has the job")
        self.client.done("trigger", "round")

    def close(self) -> None:
        for host, agent in self.agents.items():
            self.hold(host).unlink(missing_ok=True)
            agent.process.terminate()

    def hold(self, host: str) -> pathlib.Path:
        return pathlib.Path(f"{self.journal}.{host}")

    def records(self) -> list[list[str]]:
        """Host, and `start` or `end`."""
        return [line.split()[2:] for line in self.journal.read_text(encoding="utf-8").splitlines()]

    def finished_records(self) -> list[list[str]]:
        return [[host, event] for host in self.finished for event in ("start", "end")]

    def running_host(self) -> str:
        """Waits for a turn. All earlier turns must have run to their end, one after the other."""
        earlier = self.finished_records()
        wait_for(lambda: len(self.records()) > len(earlier), f"a turn begins after those of {self.finished}", 60)
        records = self.records()
        host = records[-1][0]
        equal(records, [*earlier, [host, "start"]], "the journal")
        check(host not in self.finished, f"{host} has a second turn")
        return host

    def finish_turn(self) -> None:
        host = self.running_host()
        self.hold(host).unlink()
        wait_for(lambda: [host, "end"] in self.records(), f"the turn of {host} ends")
        self.finished.append(host)

    def upgrade_idle_agent(self) -> None:
        """Its host must neither repeat a turn that it has had, nor lose one that it waits for."""
        running = self.running_host()
        host = next(host for host in RELEASED_HOSTS if host != running)
        upgrade_agent(self.client, self.agents[host], host)

    def audit(self) -> str:
        """Every host ran the same firing once, and the service has recorded each success."""
        equal(sorted(self.finished), sorted(HOSTS), "the hosts that had a turn")
        firings = {line.split()[1] for line in self.journal.read_text(encoding="utf-8").splitlines()}
        equal(len(firings), 1, f"the number of firings among {firings}")
        for host in HOSTS:
            wait_for(lambda host=host: self.recorded(host, firings) == [("succeeded", host)], f"the success of {host} is its only run")
        states = {each["id"]: each["state"] for each in self.client.json("status", "--prefix", "round")["jobs"]}
        equal(set(states.values()), {"ok"}, f"the states of {states}")
        equal(self.records(), self.finished_records(), "the journal")
        return ", ".join(self.finished)

    def recorded(self, host: str, firings: set[str]) -> list[tuple[str, str]]:
        runs = self.client.json("runs", f"round@{host}")["runs"]
        return [(run["outcome"], run["holder"]) for run in runs if run["occurrence"] in firings]
