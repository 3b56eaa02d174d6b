"""Disturbs the hosts of test_rounds.py, each time while a job runs, and notes it in the journal."""

import contextlib
import os
import pathlib
import random
import time
from collections.abc import Iterator

from fleet import Member
from fleet_journal import Fault
from fleet_ledger import recent_grants, seconds_of
from fleet_service import request
from harness import Cluster, equal, wait_for
from rounds_journal import Journal, Run
from rounds_plan import JOB_OF, PERIOD_S

HOST_FAULTS = ("kill", "power_cut", "pause", "reset", "black_hole")
PATIENCE_S = 300
DOWN_AFTER_S = 30


class Faults:
    def __init__(self, cluster: Cluster, hosts: dict[str, Member], journal: Journal, since_s: int) -> None:
        self.cluster, self.hosts, self.journal = cluster, hosts, journal
        self.since_s = since_s  # the records of earlier rounds are not audited
        self.random = random.Random(os.environ.get("BATON_SEED", "1"))

    def inject_each_kind(self) -> None:
        """Most of them while the service takes its 30 s to notice a dead host."""
        self.fail_job()
        self.disturb("leader")
        with self.dead_host():
            for kind in HOST_FAULTS:
                self.disturb(kind, outlasts_lock=kind in ("pause", "black_hole"))

    def inject_at_random(self, until_s: float) -> None:
        while time.time() < until_s:
            time.sleep(self.random.uniform(0, PERIOD_S))
            draw = self.random.random()
            if draw < 0.02:
                with self.dead_host():
                    self.fail_job()
            elif draw < 0.2:
                self.fail_job()
            elif draw < 0.35:
                self.disturb("leader")
            else:
                self.disturb(self.random.choice(HOST_FAULTS), outlasts_lock=self.random.random() < 0.4)

    def hold_run(self) -> Run:
        while seconds_of((run := self.bait_run()).occurrence) < self.since_s:
            self.end_run(run, 0)
        return run

    def bait_run(self) -> Run:
        """The next run that starts. The bait is renewed, since a run can lose its lock between taking it and saying so."""
        known = {run.token for run in self.journal.update() if run.is_held}
        renew_at = 0.0

        def held() -> Run | None:
            nonlocal renew_at
            run = next((run for run in self.journal.update() if run.is_held and run.token not in known), None)
            if run is None and time.time() > renew_at:
                pathlib.Path(f"{self.journal.path}.bait").touch()
                renew_at = time.time() + PATIENCE_S / 3
            return run

        return wait_for(held, "a job starts", PATIENCE_S)

    def end_run(self, run: Run, code: int) -> None:
        pathlib.Path(f"{self.journal.path}.{run.token}").write_text(f"{code}\n", encoding="ascii")

    def wait_lock_ended(self, run: Run) -> None:
        def has_ended() -> bool:
            return recent_grants(self.cluster, run.schedule)[run.token].outcome != "running"

        wait_for(has_ended, f"the lock of {run} ends", PATIENCE_S, pause=0.1)

    def state_of(self, host: str) -> str | None:
        return request(self.cluster, "GET", f"/hosts/{host}").json.get("state")

    def wait_up(self, host: str) -> None:
        wait_for(lambda: self.state_of(host) == "up", f"{host} is up", PATIENCE_S, pause=0.1)

    def becomes_down(self, host: str) -> bool:
        """Each stall of the service restarts the time-out, so it may never end on an overloaded machine."""
        due = time.time() + DOWN_AFTER_S

        def still_stalls() -> bool:
            return any(fault.kind == "stall" and fault.ended > due for fault in self.journal.faults)

        wait_for(lambda: self.state_of(host) == "down" or still_stalls(), f"{host} is down", PATIENCE_S, pause=0.1)
        return self.state_of(host) == "down"

    def resume(self, job: str) -> None:
        began = time.time()
        equal(request(self.cluster, "DELETE", f"/schedules/{job}/halt").status, 200, f"resuming {job}")
        self.journal.resumes[job].append((began, time.time()))

    @contextlib.contextmanager
    def noted(self, kind: str, host: str | None) -> Iterator[None]:
        began = time.time()
        yield
        self.journal.faults.append(Fault(kind, host, began, time.time()))

    def fail_job(self) -> None:
        """Until one has failed that halts the others."""
        while True:
            run = self.hold_run()
            self.end_run(run, 3)
            if JOB_OF[run.schedule].halts:
                return

    def disturb(self, kind: str, *, outlasts_lock: bool = False) -> None:
        run = self.hold_run()
        with self.noted(kind, None if kind == "leader" else run.host), self.fault(kind, self.hosts[run.host]):
            if self.random.random() < 0.3:
                self.end_run(run, 0)  # a success that cannot be reported yet
            if outlasts_lock:
                self.wait_lock_ended(run)
                if self.random.random() < 0.5:
                    self.resume(JOB_OF[run.schedule].name)
            time.sleep(self.random.uniform(0.5, 2))
        self.end_run(run, 0)

    @contextlib.contextmanager
    def fault(self, kind: str, host: Member) -> Iterator[None]:
        with contextlib.ExitStack() as repairs:
            if kind in ("kill", "power_cut"):
                repairs.callback(lambda: host.start().wait_started())
                if kind == "power_cut":
                    repairs.enter_context(host.link.silent())
                host.kill()
            elif kind == "pause":
                host.pause()
                repairs.callback(host.resume)
            elif kind == "leader":
                node = self.cluster.leader(PATIENCE_S)
                node.kill()
                repairs.callback(self.cluster.wait_ready)
                repairs.callback(node.start)
            else:
                repairs.enter_context(host.link.resetting() if kind == "reset" else host.link.silent())
            yield

    @contextlib.contextmanager
    def dead_host(self) -> Iterator[None]:
        """Kills a host, and starts it again once it has been `down` for a while."""
        host = self.random.choice(list(self.hosts.values()))
        self.wait_up(host.name)
        with self.noted("dead", host.name):
            with self.fault("kill", host):
                yield
                if self.becomes_down(host.name):
                    with self.noted("down", host.name):
                        time.sleep(PERIOD_S / 2)
            self.wait_up(host.name)
