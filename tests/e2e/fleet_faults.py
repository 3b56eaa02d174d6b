"""Disturbs a fleet with faults, edits and triggers, and notes each of them in the journal."""

import concurrent.futures
import os
import random
import signal
import threading
import time

from fleet_journal import Edit, Fault
from fleet_service import request
from harness import equal, unique

HOST_FAULTS = ("kill", "power_cut", "pause", "restart", "reset", "black_hole")
SERVICE_FAULTS = ("leader", "quorum")
LONG_SHARE = 0.1  # of the faults of hosts outlast a lock


class Faults:
    """Each kind in turn. At most two hosts and the service are disturbed at a time, each by one thing."""

    def __init__(self, plan, cluster, hosts, journal):
        self.plan, self.cluster, self.hosts, self.journal = plan, cluster, hosts, journal
        self.random = random.Random(os.environ.get("BATON_SEED", "1"))
        self.locks = {target: threading.Lock() for target in (cluster, *hosts)}
        self.kinds = []
        self.begun = 0
        self.triggered = [job for job in plan.jobs() if job.attempts > 1 and job.revision is None]

    def inject(self, since_s, until_s):
        """Goes on beyond `until_s` if a kind has not had its turn. Ends when everything is repaired."""
        fault_at, trigger_at = time.time(), since_s
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            pending = [pool.submit(self.roll_out, 1, since_s)]
            revision = 1
            while time.time() < until_s or self.begun < len(HOST_FAULTS + SERVICE_FAULTS) or revision < self.plan.rounds:
                self.journal.update()
                now = time.time()
                if now >= fault_at and (fault := self.choose()):
                    pending.append(pool.submit(self.apply, *fault))
                    fault_at = now + self.plan.fault_gap_s
                if trigger_at <= now < until_s:
                    pending.append(pool.submit(self.trigger, self.random.choice(self.triggered).schedule))
                    trigger_at = now + self.plan.trigger_gap_s
                if revision < self.plan.rounds and now >= since_s + revision * self.plan.period_s:
                    revision += 1
                    pending.append(pool.submit(self.roll_out, revision, now))
                for future in [future for future in pending if future.done()]:
                    pending.remove(future)
                    future.result()
                time.sleep(0.05)
            for future in pending:
                future.result()

    def choose(self):
        """The next fault, with its target locked; None if it has to wait."""
        self.kinds = self.kinds or self.random.sample(HOST_FAULTS + SERVICE_FAULTS, len(HOST_FAULTS + SERVICE_FAULTS))
        seconds = self.random.uniform(1, 3)
        if self.kinds[-1] in SERVICE_FAULTS:
            targets = [self.cluster]
        elif sum(self.locks[host].locked() for host in self.hosts) < 2:
            targets = [host for host in self.hosts if self.journal.is_busy(host.name)]
            seconds = seconds + self.plan.ttl_s if self.random.random() < LONG_SHARE else 3 * seconds - 2
        else:
            return None
        for target in self.random.sample(targets, len(targets)):
            if self.locks[target].acquire(blocking=False):
                self.begun += 1
                return self.kinds.pop(), target, seconds
        return None

    def apply(self, kind, target, seconds):
        began = time.time()
        try:
            getattr(self, kind)(target, seconds)
            self.journal.faults.append(Fault(kind, None if target is self.cluster else target.name, began, time.time()))
        finally:
            self.locks[target].release()

    def roll_out(self, revision, at_s):
        time.sleep(max(0, at_s - time.time()))
        for host in random.Random(revision).sample(self.hosts, len(self.hosts)):
            with self.locks[host]:
                began = time.time()
                host.configure(self.plan.configuration(revision))
                host.reload()
                self.journal.edits.append(Edit(host.name, revision, began, time.time()))
            time.sleep(self.plan.period_s / 40)

    def trigger(self, schedule):
        response = request(self.cluster, "POST", f"/schedules/{schedule}/trigger", {}, unique("trigger"))
        equal(response.status, 201, f"the trigger of {schedule}: {response}")
        self.journal.triggers.append((schedule, response.json["occurrence"]))

    def kill(self, host, seconds):
        host.kill()
        time.sleep(seconds)
        host.start().wait_started()

    def power_cut(self, host, seconds):
        """The service does not see the host's connections end."""
        with host.link.silent():
            host.kill()
            time.sleep(seconds)
        host.start().wait_started()

    def pause(self, host, seconds):
        host.pause()
        time.sleep(seconds)
        host.resume()

    def restart(self, host, _):
        host.restart()
        host.wait_started()

    def reset(self, host, seconds):
        with host.link.resetting():
            time.sleep(seconds)

    def black_hole(self, host, seconds):
        with host.link.silent():
            time.sleep(seconds)

    def leader(self, cluster, seconds):
        node = cluster.leader()
        node.kill()
        time.sleep(seconds / 2)
        node.start()
        cluster.wait_ready()

    def quorum(self, cluster, seconds):
        killed, paused = self.random.sample(cluster.nodes, 2)
        killed.kill()
        paused.signal(signal.SIGSTOP)
        time.sleep(seconds)
        paused.signal(signal.SIGCONT)
        killed.start()
        cluster.wait_ready()
