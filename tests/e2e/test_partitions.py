"""Nodes in network namespaces of their own, with a switch between them, while some of them don't hear others.

The namespaces have no names: each lasts as long as a process sleeps in it, and nothing of them is left behind.
"""

import ctypes
import itertools
import os
import subprocess
import threading

import harness
import marks
from harness import Cluster, Failure, Node, check, check_held, end_load, equal, run_load, unique, wait_for

MARKS = (marks.unsanitized, marks.takes(15))
CLONE_NEWNET = 0x40000000
HTTP_PORT, RAFT_PORT = 7420, 7421
NETWORK_SECONDS = 1200  # how long a network lasts at most, should nobody end it
LIBC = ctypes.CDLL(None, use_errno=True)
OWN_NETWORK = os.open("/proc/self/ns/net", os.O_RDONLY | os.O_CLOEXEC)


def enter(network):
    """From now on this thread's sockets are made in that network."""
    if LIBC.setns(network, CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "setns")


class Network:
    """A network namespace, in which nothing but the loopback interface is up."""

    def __init__(self):
        marks.require_root()
        self.keeper = subprocess.Popen(["unshare", "--net", "sleep", str(NETWORK_SECONDS)], start_new_session=True)
        harness.PROCESSES.append(self.keeper)
        self.path = f"/proc/{self.keeper.pid}/ns/net"
        own = os.readlink("/proc/self/ns/net")
        wait_for(lambda: os.readlink(self.path) != own, "a network namespace")
        self.file = os.open(self.path, os.O_RDONLY | os.O_CLOEXEC)
        self.run("ip", "link", "set", "lo", "up")

    def run(self, *command):
        done = subprocess.run(["nsenter", f"--net={self.path}", *command], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Failure(f"{' '.join(command)}: {done.stderr}")

    def end(self):
        os.close(self.file)
        self.keeper.kill()
        self.keeper.wait(20)


class PlacedNode(Node):
    """Lives in a network of its own, as its clients do: what is between the nodes doesn't touch these."""

    def __init__(self, name, directory, flags, number):
        super().__init__(name, directory, flags, HTTP_PORT, RAFT_PORT)
        self.network = Network()
        self.address = f"10.77.0.{number}"

    def start(self, **named):
        return super().start(wrapper=["nsenter", f"--net={self.network.path}"], **named)

    def request(self, *arguments, **named):
        enter(self.network.file)
        try:
            return super().request(*arguments, **named)
        finally:
            enter(OWN_NETWORK)

    def grants(self):
        answer = self.try_request("POST", f"/locks/{unique('cut')}", {"holder": "h", "ttl_ms": 60000}, timeout=5)
        return answer is not None and answer.status == 201

    def ignore(self, others, chain="INPUT"):
        """Hears nothing of them any more; with OUTPUT, they hear nothing of it."""
        way = "-s" if chain == "INPUT" else "-d"
        for other in others:
            self.network.run("iptables", "-w", "-A", chain, way, other.address, "-j", "DROP")

    def heal(self):
        self.network.run("iptables", "-w", "-F")


class Switched(Cluster):
    """Nodes on one switch: n1 … n`size`, and whoever is placed there later."""

    def __init__(self, size=3, directories=None):
        self.home = os.path.join(harness.ROOT, unique("cluster"))
        os.makedirs(self.home)
        self.directories = directories or {}
        self.switch = Network()
        self.switch.run("ip", "link", "add", "switch", "type", "bridge")
        self.switch.run("ip", "link", "set", "switch", "up")
        self.nodes, self.placed = [], []
        spec = ",".join(f"n{i}=10.77.0.{i}" for i in range(1, size + 1))
        for _ in range(size):
            self.place(spec)

    def place(self, spec=None):
        """The next node, which isn't started yet. Without `spec` it is one that has to join."""
        number = len(self.placed) + 1
        name, port = f"n{number}", f"port{number}"
        directory = self.directories.get(name, os.path.join(self.home, name))
        node = PlacedNode(name, directory, ["--cluster", spec or f"{name}=10.77.0.{number}", "--insecure"], number)
        self.switch.run("ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", str(node.network.keeper.pid))
        self.switch.run("ip", "link", "set", port, "master", "switch", "up")
        node.network.run("ip", "address", "add", f"{node.address}/24", "dev", "eth0")
        node.network.run("ip", "link", "set", "eth0", "up")
        self.nodes.append(node)
        self.placed.append(node)
        return node

    def __exit__(self, *failure):
        super().__exit__(*failure)
        for network in (*(node.network for node in self.placed), self.switch):
            network.end()


class Rivals:
    """One client at each node, who all want the same locks: schedule after schedule, as long as it lasts."""

    def __init__(self, nodes):
        self.nodes, self.ending = nodes, threading.Event()
        self.granted = [{} for _ in nodes]
        self.threads = [threading.Thread(target=self.want, args=(i,), daemon=True) for i in range(len(nodes))]
        for thread in self.threads:
            thread.start()

    def want(self, number):
        for turn in itertools.count():
            if self.ending.wait(0.02):
                return
            answer = self.nodes[number].try_request("POST", f"/locks/rival-{turn}", {"holder": f"rival-{number}", "ttl_ms": 600000}, timeout=3)
            if answer is not None and answer.status == 201:
                self.granted[number][f"rival-{turn}"] = answer.json["token"]

    def end(self):
        """What each was granted; nothing twice."""
        self.ending.set()
        for thread in self.threads:
            thread.join(30)
        all_granted = {}
        for granted in self.granted:
            equal(sorted(set(granted) & set(all_granted)), [], "locks that two have")
            all_granted.update(granted)
        return all_granted


def cut_leader_off(leader, others):
    leader.ignore(others)
    leader.ignore(others, "OUTPUT")
    return others


def cut_follower_off(leader, others):
    others[0].ignore([leader, others[1]])
    others[0].ignore([leader, others[1]], "OUTPUT")
    return [leader, others[1]]


def deafen_leader(leader, others):
    leader.ignore(others)
    return others


def silence_leader(leader, others):
    leader.ignore(others, "OUTPUT")
    return others


def cut_leader_from_one(leader, others):
    leader.ignore(others[:1])
    leader.ignore(others[:1], "OUTPUT")
    return [others[1]]  # it hears both: whoever of these leads, there is a majority


def cut_all(leader, others):
    for node in (leader, *others):
        node.ignore([other for other in (leader, *others) if other is not node])
    return []


@marks.root
def test_what_is_cut_off_grants_nothing_and_the_others_go_on():
    cuts = [cut_leader_off, cut_follower_off, deafen_leader, silence_leader, cut_leader_from_one, cut_all]
    with Switched() as cluster:
        cluster.start()
        rivals, loads = Rivals(cluster.nodes), run_load(cluster.nodes, 3)
        for cut in cuts:
            leader = cluster.leader()
            others = [node for node in cluster.nodes if node is not leader]
            serving = cut(leader, others)
            away = [node for node in cluster.nodes if node not in serving]
            for node in serving:
                wait_for(node.grants, f"{cut.__name__}: {node.name} serves", 30, nodes=[node])
            if cut is not cut_leader_from_one:
                for node in away:
                    wait_for(lambda node=node: not node.ready, f"{cut.__name__}: {node.name} says that it can't serve")
            for node in cluster.nodes:
                node.heal()
            cluster.wait_ready()
        wait_for(lambda: sum(len(load.granted) for load in loads) > 100, "they were granted some")
        granted = {**end_load(loads), **rivals.end()}
        for node in cluster.nodes:
            check_held(node, granted)
        return f"{len(granted)} grants in {len(cuts)} partitions"


def wait_reported(node: PlacedNode, names: list[str]) -> None:
    def matches() -> bool:
        response = node.request("GET", "/status")
        problems = response.json["problems"] if response.status == 200 else None
        return problems is not None and sorted(one["name"] for one in problems if one["code"] == "member_unreachable") == names

    wait_for(matches, f"{node.name} reports {names} as unreachable", 30, nodes=[node])


@marks.root
def test_every_node_reports_a_partition() -> None:
    """Dropped packets close no connection, so only the silence shows."""
    with Switched() as cluster:
        cluster.start()
        leader = cluster.leader()
        cut, witness = (node for node in cluster.nodes if node is not leader)

        cut.ignore([witness])  # the leader still reaches both, but the cluster would not survive its failure
        wait_reported(witness, [cut.name])
        wait_reported(cut, [witness.name])
        wait_reported(leader, sorted([cut.name, witness.name]))

        cut.ignore([leader])
        wait_reported(leader, [cut.name])
        wait_reported(witness, [cut.name])
        wait_for(lambda: [one["name"] for one in cut.request("GET", "/cluster").json["nodes"] if one["reachable"]] == [cut.name], "it is alone")

        cut.heal()
        for node in cluster.nodes:
            wait_reported(node, [])
