"""What befalls a cluster while clients work with it. Each fault lasts until a condition is met, and is over, with every node back,
when its function returns."""

import contextlib
import email.utils
import os
import signal
import time

import harness
from disks import big_entries
from harness import equal, unique, wait_for
from slow import Slow
from test_backup import inspect, save
from test_client_agent import clock
from test_disk import fill
from test_members import ask_until_decided, wait_voters
from test_partitions import OWN_NETWORK, cut_all, cut_follower_off, cut_leader_from_one, cut_leader_off, deafen_leader, enter, silence_leader
from workload import TTL_MS


def cut_in_two(leader, others):
    """The leader is in the smaller part."""
    few = [leader, *others[: len(others) // 2 - 1]]
    many = [node for node in others if node not in few]
    for node in few:
        node.ignore(many)
        node.ignore(many, "OUTPUT")
    return many


CUTS = (cut_in_two, cut_leader_off, cut_follower_off, deafen_leader, silence_leader, cut_leader_from_one, cut_all)


class Nemesis:
    """Of one cluster on a switch and its workload. `random` chooses whom it befalls."""

    def __init__(self, cluster, workload, random):
        self.cluster, self.workload, self.random = cluster, workload, random
        self.spared = None  # a node that is never killed

    def told(self, what, *nodes):
        self.workload.tell(f"{what} {' '.join(node.name for node in nodes)}".strip())

    def sides(self):
        """(leader, others), these in any order"""
        leader = self.cluster.leader(60)
        others = [node for node in self.cluster.nodes if node is not leader]
        return leader, self.random.sample(others, len(others))

    def wait_lock_over(self, nodes, ttl_ms=TTL_MS):
        """Until a lock that one of `nodes` granted meanwhile has ended by itself."""
        path = f"/locks/{self.workload.span}"

        def asked(*request):
            answer = self.random.choice(nodes).try_request(*request, timeout=3)
            return answer if answer and answer.status in (200, 201, 409) else None  # 409: the answer before was lost

        def is_over():
            answer = asked("GET", path)
            return answer and not answer.json["holders"]

        wait_for(lambda: asked("POST", path, {"holder": "nemesis", "ttl_ms": ttl_ms}), "a lock is granted", 60)
        wait_for(is_over, f"a lock of {ttl_ms} ms is over", 60)

    def recover(self):
        """Everybody is back, and serves."""
        self.told("over")
        self.cluster.wait_ready()
        self.workload.wait_grants()

    def anything(self):
        """One of those that need no preparation."""
        self.random.choice((self.partition, self.slow, self.kill, self.pause, self.transfer, self.back_up))()

    # ---- networks ----

    def partition(self, cut=None, ttl_ms=TTL_MS):
        cut = cut or self.random.choice(CUTS)
        leader, others = self.sides()
        self.told(cut.__name__, leader, *others)
        if serving := cut(leader, others):
            self.wait_lock_over(serving, ttl_ms)
        else:
            for node in self.cluster.nodes:
                wait_for(lambda node=node: not node.ready, f"{node.name} says that it can't serve", nodes=[node])
        for node in self.cluster.nodes:
            node.heal()
        self.recover()

    @contextlib.contextmanager
    def slowed(self, delay_ms=20, loss=0.02):
        """Everybody is slow to hear. No partition may be made meanwhile, since its end would end this, too."""
        self.told(f"{delay_ms} ms and {loss:.0%} loss for")
        with contextlib.ExitStack() as stack:
            slow = [
                stack.enter_context(Slow(node, [other for other in self.cluster.nodes if other is not node], delay_ms, loss, self.random.random()))
                for node in self.cluster.nodes
            ]
            yield
            wait_for(lambda: all(one.passed for one in slow), "every node heard others through its queue")

    def slow(self, delay_ms=20, loss=0.02):
        with self.slowed(delay_ms, loss):
            self.workload.wait_grants()
            self.wait_lock_over(self.cluster.nodes)
        self.recover()

    # ---- processes ----

    def kill(self, count=1):
        """The leader and others; all of them, when `count` says so."""
        leader, others = self.sides()
        victims = [node for node in (leader, *others) if node is not self.spared][:count]
        self.told("kill", *victims)
        for node in victims:
            node.kill()
        if len(victims) <= len(others) // 2:
            self.workload.wait_grants()
        for node in victims:
            node.start()
        self.recover()

    def pause(self, ttls=3):
        """The leader stands still for longer than any lock lasts, and doesn't know it when it goes on."""
        leader, others = self.sides()
        victims = [leader, *others][: self.random.randint(1, len(others) // 2)]
        self.told("stop", *victims)
        for node in victims:
            node.signal(signal.SIGSTOP)
        try:
            self.wait_lock_over([node for node in others if node not in victims], int(ttls * TTL_MS))
        finally:
            for node in victims:
                node.signal(signal.SIGCONT)
        self.recover()

    # ---- disks and clocks ----

    def fill_disk(self, node):
        """`node` has a file system of its own. It may go on, or end and be started again when there is room."""
        self.told("fill the disk of", node)
        filler = fill(os.path.dirname(node.directory), 0)
        try:
            wait_for(lambda: not node.running or "disk_reserve" in str(node.health()), f"{node.name} has no reserve left", 30)
            wait_for(lambda: self.cluster.leader(60) is not node, f"{node.name} doesn't lead", 60)
            self.fill_log(next(other for other in self.cluster.nodes if other is not node))
            self.workload.wait_grants()
        finally:
            os.unlink(filler)
        if not node.running:
            equal(node.process.poll(), 1, f"exit code of {node.name}")
            node.start()
        self.recover()

    def fill_log(self, via):
        """Two files of it, so that every node needs a new one."""
        enter(via.network.file)
        try:
            big_entries(via, 130)
        finally:
            enter(OWN_NETWORK)

    def move_clocks(self, hours):
        """Each node's wall clock is elsewhere from its next start on, and then jumps while it runs."""
        files = {}
        for node, own in zip(self.cluster.nodes, hours):
            files[node] = os.path.join(harness.ROOT, unique("time"))
            set_clock(files[node], own)
            self.told(f"{own:+} h for", node)
            node.kill()
            node.start(env=clock(FAKETIME_TIMESTAMP_FILE=files[node], FAKETIME_NO_CACHE="1", NO_FAKE_STAT="1"))
            self.cluster.wait_ready()
            check_clock(node, own)
        self.workload.wait_grants()
        for node, own in zip(self.cluster.nodes, reversed(hours)):
            self.told(f"now {own:+} h for", node)
            set_clock(files[node], own)
            check_clock(node, own)
            self.workload.wait_grants()
        self.wait_lock_over(self.cluster.nodes)
        self.recover()

    # ---- what an operator does ----

    def transfer(self):
        leader, others = self.sides()
        self.told("transfer to", others[0])
        leader.try_request("POST", "/cluster/transfer", {"to": others[0].name})
        self.workload.wait_grants(5)

    def back_up(self):
        """While the clients go on; what it holds is whole."""
        node = self.random.choice(self.cluster.nodes)
        self.told("back up from", node)
        path = save(node, os.path.join(harness.ROOT, unique("backup")))
        equal(inspect(path)["damage"], None, f"a backup from {node.name}")
        os.unlink(path)

    def join(self):
        node = self.cluster.place()
        self.told("join", node)
        via = ",".join(f"http://{other.address}:{other.http_port}" for other in self.cluster.nodes if other is not node)
        node.start(extra=["--join", via])
        wait_voters([one.name for one in self.cluster.nodes], self.cluster.nodes)
        self.recover()

    def remove_leader(self):
        leader, others = self.sides()
        self.told("remove", leader)
        equal(ask_until_decided(others[0], "DELETE", f"/cluster/members/{leader.name}").status, 202, f"{leader.name} is to go")
        equal(leader.wait_exit(), 65, "its exit code")
        self.cluster.nodes.remove(leader)
        wait_voters([node.name for node in others], others)
        self.recover()


def set_clock(path, hours):
    with open(f"{path}.new", "w", encoding="ascii") as file:
        file.write(f"{hours:+}h\n")
    os.rename(f"{path}.new", path)


def check_clock(node, hours):
    """What its answers are dated."""
    date = email.utils.parsedate_to_datetime(node.request("GET", "/health/live").headers["date"]).timestamp()
    equal(round((date - time.time()) / 3600), hours, f"hours that {node.name}'s clock is ahead")
