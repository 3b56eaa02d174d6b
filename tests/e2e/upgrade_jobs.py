"""Jobs that a released `baton` runs on two hosts during an upgrade, and their audit.

Each command writes its start and its end to one journal. A killed job has no end, a repeated one has two starts, and a lost one
leaves a gap.
"""

import collections
import concurrent.futures
import json
import pathlib
import threading
import time

import harness
import ledger
from harness import Cluster, check, equal, unique, wait_for
from program import OK, REFUSED, Client
from runs import Run
from test_client_agent import Agent, job, known

HOSTS = ("host-a", "host-b")
TTL_S = 12
# An agent skips a firing while the previous one runs. Several slow jobs fire often together, and tolerate a busy machine.
PERIODS_S = {f"every-{period}": period for period in (8, 9, 10, 11, 12, 13)}
SPANNING = ("long-agent", "long-run")
CHAIN_START_S = 1700000000


def script(work: str) -> str:
    record = 'echo "$BATON_SCHEDULE $BATON_OCCURRENCE $BATON_HOLDER {}" >>"$JOURNAL"'
    return f"{record.format('start')}; {work}; {record.format('end')}"


SHORT = script("sleep 0.2")
LONG = script('while [ -e "$JOURNAL.hold" ]; do sleep 0.2; done')


def host_states(client: Client) -> dict[str, str]:
    return {each["name"]: each["state"] for each in client.json("hosts")["hosts"]}


def upgrade_agent(client: Client, agent: Agent, host: str) -> None:
    """As docs/operations/upgrade.md says."""
    code, _, error = client.run("drain", host, "--wait")
    equal(code, 0, f"the exit code of baton drain, which said {error!r}")
    equal(agent.stop(), 0, "the old agent's exit code")
    agent.binary = harness.BATON
    agent.start()
    client.done("undrain", host)
    wait_for(lambda: host_states(client).get(host) == "up", f"{host} is up")


class Jobs:
    """The agents run PERIODS_S and `long-agent`. `baton run` runs `long-run`, which has a waiter, and `chain`."""

    def __init__(self, cluster: Cluster, baton: str) -> None:
        self.cluster, self.baton = cluster, baton
        self.client = Client(*cluster.nodes)
        self.endpoints = self.client.environment["BATON_ENDPOINT"]
        self.journal = pathlib.Path(harness.ROOT, unique("journal"))
        self.env = {"JOURNAL": str(self.journal)}
        self.hold = pathlib.Path(f"{self.journal}.hold")
        self.journal.touch()
        self.hold.touch()
        for schedule in (*PERIODS_S, *SPANNING, "chain"):
            equal(cluster.nodes[0].request("PUT", f"/schedules/{schedule}", {"safety_margin_ms": 0}).status, 200, "the policy")
        self.file = [job(schedule, SHORT, every=f"{period}s", ttl=f"{TTL_S}s") for schedule, period in PERIODS_S.items()]
        known("long-agent", cluster.nodes[0])
        self.file.append(job("long-agent", LONG, cron=ledger.daily()[0], window="4h", misfire="run", ttl=f"{TTL_S}s"))
        self.agents = {host: Agent(self.file, host, self.endpoints.split(","), self.env, binary=baton) for host in HOSTS}
        self.spanning = [self.run("long-run", number, host, LONG) for number, host in enumerate(HOSTS)]
        self.ending = threading.Event()
        self.pool = concurrent.futures.ThreadPoolExecutor(1)
        self.chain = self.pool.submit(self.run_chain)

    def close(self) -> None:
        self.ending.set()
        self.hold.unlink(missing_ok=True)
        for process in (each.process for each in (*self.agents.values(), *self.spanning)):
            process.terminate()
        self.pool.shutdown()

    def run(self, schedule: str, number: int, host: str, command: str) -> Run:
        occurrence = ledger.name(CHAIN_START_S + number)
        options = ["--endpoint", self.endpoints, "--ttl", f"{TTL_S}s", "--wait", "10m", "--occurrence", occurrence]
        return Run(self.cluster.nodes[0], schedule, "sh", "-c", command, options=options, holder=host, env=self.env, binary=self.baton)

    def run_chain(self) -> int:
        """Both hosts ask for one occurrence after another, so every restart meets a holder and a waiter. Returns their count."""
        count = 0
        while not self.ending.is_set():
            for run in [self.run("chain", count, host, SHORT) for host in HOSTS]:
                equal(run.wait(60), 0, f"the exit code of baton run, which said {run.err!r}")
            count += 1
        return count

    def records(self, schedule: str) -> list[list[str]]:
        """Occurrence, host, and `start` or `end`."""
        return [line.split()[1:] for line in self.journal.read_text(encoding="utf-8").splitlines() if line.startswith(f"{schedule} ")]

    def wait_progress(self) -> None:
        """Until both `baton run` and an agent have run more jobs."""

        def counts() -> list[int]:
            if self.chain.done():
                self.chain.result()
            return [len(self.records("chain")), sum(len(self.records(schedule)) for schedule in PERIODS_S)]

        before = counts()
        wait_for(lambda: all(now >= was + 2 for now, was in zip(counts(), before, strict=True)), "more jobs run")

    def wait_firings_after(self, instant_s: float) -> None:
        def has_run(schedule: str) -> bool:
            return any(event == "end" and ledger.seconds(name) > instant_s for name, _, event in self.records(schedule))

        wait_for(lambda: all(map(has_run, PERIODS_S)), "each periodic job runs again")

    def finish_spanning(self) -> None:
        """Lets the long jobs end after one more TTL, which they survive only by renewals."""
        until = time.monotonic() + TTL_S
        while time.monotonic() < until:
            self.check_no_alarm()
            self.wait_progress()
        equal([len(self.records(schedule)) for schedule in SPANNING], [1, 1], "the records of the long jobs while they run")
        self.hold.unlink()
        for run in self.spanning:
            equal(run.wait(), 0, f"the exit code of baton run, which said {run.err!r}")

    def check_no_alarm(self) -> None:
        """A busy machine may degrade a node, which `baton status` rightly reports."""
        code, out, error = self.client.run("status", "--json")
        equal(error, "", "the errors of baton status")
        status = json.loads(out)
        reasons = [reason for node in status["cluster"]["nodes"] for reason in (node.get("health") or {}).get("reasons", [])]
        equal([reason for reason in reasons if not reason.startswith(("stalled_loop:", "disk_slow:"))], [], "problems of the cluster")
        jobs = status["jobs"]
        check({each["id"] for each in jobs} >= {*SPANNING, "chain"}, f"jobs are absent from the status: {jobs}")
        equal([each for each in jobs if each["state"] not in ("ok", "new")], [], "jobs with a problem")
        equal((code, status["hosts_down"]), (REFUSED if reasons else OK, []), "the exit code, and hosts that are down")

    def completed(self, schedule: str, until_s: float = float("inf")) -> list[tuple[int, str]]:
        """The instant and host of each run, sorted. Each must have ended before the next began."""
        records = [record for record in self.records(schedule) if ledger.seconds(record[0]) <= until_s]
        equal(records, [[name, host, event] for name, host, _ in records[::2] for event in ("start", "end")], f"the journal of {schedule}")
        return sorted((int(ledger.seconds(name)), host) for name, host, _ in records[::2])

    def audit_firings(self, schedule: str, planned: list[int]) -> None:
        def recorded() -> dict[float, tuple[str, str | None]]:
            firings = self.client.json("firings", schedule)["firings"]
            return {ledger.seconds(each["planned_at"]): (each["state"], each.get("holder")) for each in firings}

        ran = [(at, host) for at, host in self.completed(schedule, planned[-1]) if at >= planned[0]]
        equal([at for at, _ in ran], planned, f"the firings of {schedule}")
        wait_for(lambda: recorded()[planned[-1]][0] != "running", "the last result is reported")
        found = recorded()
        for at, host in ran:
            equal(found.get(at), ("succeeded", host), f"the ledger of {schedule} at {ledger.name(at)}")

    def audit(self, from_s: float, until_s: float) -> str:
        """Every firing in that time, and the next one, ran once and to its end, and the service has recorded the same."""
        self.ending.set()
        for schedule, count in {"chain": self.chain.result(), "long-run": len(HOSTS)}.items():
            equal([at - CHAIN_START_S for at, _ in self.completed(schedule)], list(range(count)), f"the occurrences of {schedule}")
        equal(len(self.completed("long-agent")), 1, "the runs of long-agent")
        for schedule, period in PERIODS_S.items():
            self.audit_firings(schedule, [at for at in range(int(from_s) + 1, int(until_s) + period + 1) if at % period == 0])
        for schedule in SPANNING:
            outcomes = collections.Counter(run["outcome"] for run in self.client.json("runs", schedule)["runs"])
            earlier = 1 if schedule == "long-agent" else 0  # the run that made it known
            equal(outcomes, {"succeeded": earlier + len(self.completed(schedule))}, f"the outcomes of {schedule}")
        return f"{self.journal.read_text(encoding='utf-8').count(' end')} runs"
