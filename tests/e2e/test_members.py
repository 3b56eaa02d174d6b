"""Members that come and go while the cluster runs: batond --join, /cluster, and what an operator does to a cluster that lives."""

import os
import signal
import threading

import marks
from clients import Reader
from harness import (
    ROOT, Cluster, Node, check, check_held, end_load, equal, free_port, run_load, served, unique, wait_for,
)  # fmt: skip
from test_backup import restore, save, tool
from test_contract import problem

INCARNATION = "5f0c3b8e92d14c6fa4b7d1e2c3f40516"
REMOVED = "was removed from the cluster"


class Growing(Cluster):
    """A cluster that begins with `size` founders, and to which others come by --join."""

    def join(self, name, via, extra=()):
        ports = free_port(), free_port()
        flags = ["--http", f"127.0.0.1:{ports[0]}", "--raft", f"127.0.0.1:{ports[1]}"]
        node = Node(name, os.path.join(self.home, name), flags, *ports)
        self.nodes.append(node)
        return node.start(extra=["--join", urls(*via), *extra])


def urls(*nodes):
    return ",".join(f"http://127.0.0.1:{node.http_port}" for node in nodes)


def voters(node):
    """The names of the voters as `node` sees them, or None while a change is in progress, or nobody answers."""
    answer = node.try_request("GET", "/cluster")
    if answer is None or answer.json["change"] is not None or answer.json["leader"] is None:
        return None
    return sorted(member["name"] for member in answer.json["nodes"] if member["role"] == "voter")


def wait_voters(names, nodes, seconds=60):
    """Until these are the members, and no change is in progress, as all of `nodes` see it."""
    for node in nodes:
        wait_for(lambda node=node: voters(node) == sorted(names), f"{node.name} sees the voters {names}", seconds, nodes=[node])


def ask_until_decided(node, method, path, body=None):
    return wait_for(lambda: served(node.try_request(method, path, body)), f"{method} {path} is decided", nodes=[node])


class Rival(threading.Thread):
    """Asks for a lock that is held, through all nodes, all the time."""

    def __init__(self, nodes, schedule):
        super().__init__(daemon=True)
        self.nodes, self.schedule = nodes, schedule
        self.refused, self.granted = 0, []
        self.ending = threading.Event()
        self.start()

    def run(self):
        turn = 0
        while not self.ending.wait(0.005):
            turn += 1
            answer = served(self.nodes[turn % len(self.nodes)].try_request(
                "POST", f"/locks/{self.schedule}", {"holder": "rival", "ttl_ms": 600000}))  # fmt: skip
            if answer is not None and answer.status == 201:
                self.granted.append(answer.json)
            self.refused += answer is not None and answer.status == 409

    def end(self):
        self.ending.set()
        self.join(30)
        equal(self.granted, [], "grants of a lock that is held")
        check(self.refused > 0, "the rival was heard")


def test_one_node_grows_to_five_and_a_leader_dies_on_the_way():
    with Growing(1) as cluster:
        cluster.start()
        n1 = cluster["n1"]
        load = run_load([n1], 2)
        with Reader(n1, "prefix=nothing") as reader:  # these concern everybody
            n2 = cluster.join("n2", [n1])
            wait_voters(["n1", "n2"], [n1, n2])
            n3 = cluster.join("n3", [n2])
            wait_voters(["n1", "n2", "n3"], cluster.nodes)
            events = [event.data for event in reader.wait_kind(*["member"] * 4) if event.kind == "member"]
            told = [(event["name"], event["state"]) for event in events]
            equal(told, [(name, state) for name in ("n2", "n3") for state in ("joining", "joined")], "events of the members")
        granted = end_load(load)
        load = run_load([n2, n3], 2)
        leader = cluster.leader()
        n4 = cluster.join("n4", [node for node in cluster.nodes if node is not leader])
        wait_for(lambda: "member=n4" in leader.log, "the leader has begun to add n4")
        leader.kill()
        alive = cluster.running()
        wait_voters(["n1", "n2", "n3", "n4"], alive)
        leader.start()
        n5 = cluster.join("n5", alive)
        wait_voters(["n1", "n2", "n3", "n4", "n5"], cluster.nodes)
        granted |= end_load(load)
        check_held(n5, granted)
        equal(n4.stop(), 0, "a joined node stops")
        n4.start(extra=["--cluster", "n4=127.0.0.1:1:2"])  # without --join
        n4.wait_ready()
        check("it differs from the stored address" in n4.log, "a line of the log says what counts")
        wait_voters(["n1", "n2", "n3", "n4", "n5"], [n4])
        browser = {"Host": "n5", "User-Agent": "Mozilla/5.0"}
        equal(n1.request("GET", "/locks", headers=browser).status, 200, "a browser may use the name of who came later")


@marks.takes(15)
def test_a_founder_that_lost_its_data_does_not_found_again():
    """It began alone, so that its flags name nobody else."""
    with Growing(1) as cluster:
        n1 = cluster["n1"]
        n1.flags += ["--raft", f"0.0.0.0:{n1.raft_port}", "--insecure"]
        cluster.start()
        token = n1.acquire("kept").json["token"]
        n2 = cluster.join("n2", [n1])
        n3 = cluster.join("n3", [n1])
        wait_voters(["n1", "n2", "n3"], cluster.nodes)
        n1.kill()
        n1.wipe()
        n1.start()
        equal(n1.wait_exit(), 65, "its exit code")
        check("baton bundle replace-node" in n1.log and "start n1 with --join URL" in n1.log, "it says what to do")
        n1.wipe()
        n1.start(extra=["--join", urls(n2, n3)])
        wait_voters(["n1", "n2", "n3"], cluster.nodes)
        equal(n1.status("kept").json["holders"][0]["token"], token, "the lock")


def found_again(cluster: Growing, *flags: str) -> tuple[Node, Node]:
    """n1 grows to two nodes, loses its data while n2 hangs, and founds a second cluster."""
    n1 = cluster.start()["n1"]
    n2 = cluster.join("n2", [n1], flags)
    wait_voters(["n1", "n2"], cluster.nodes)
    n2.signal(signal.SIGSTOP)
    n1.kill()
    n1.wipe()
    n1.start(extra=["--rejoin", urls(n2)]).wait_ready()
    return n1, n2


def check_outlives_calls(node: Node, caller: Node) -> None:
    """Wakes `caller`, a hung member of another cluster."""
    refusal = "it belongs to another cluster"
    before = node.log.count(refusal)
    caller.signal(signal.SIGCONT)
    wait_for(lambda: node.log.count(refusal) > before + 1, f"{node.name} rejects {caller.name} twice", nodes=[node])


def test_a_founder_that_has_founded_again_stops_when_its_former_peer_returns() -> None:
    with Growing(1, key=True) as cluster:
        n1, n2 = found_again(cluster, "--cluster-key-file", cluster.key_path)
        granted = {"kept": n1.acquire("kept").json["token"]}
        n2.signal(signal.SIGCONT)
        equal(n1.wait_exit(), 65, "its exit code")

        n2.signal(signal.SIGSTOP)
        equal(n1.start(extra=["--rejoin", urls(n2)]).wait_exit(), 65, "its exit code when nobody calls it")
        advice = n1.log.splitlines()[-1]
        for way_out in ("baton bundle replace-node", "--join URL", "batond recover on this data directory"):
            check(way_out in advice, f"it names {way_out}: {advice}")

        tool("recover", "--data-dir", n1.directory)
        n1.start().wait_ready()
        check_outlives_calls(n1, n2)
        check_held(n1, granted)


def test_a_restored_founder_goes_on_when_its_former_peer_returns() -> None:
    with Growing(1) as cluster:
        n1 = cluster.start()["n1"]
        n2 = cluster.join("n2", [n1])
        wait_voters(["n1", "n2"], cluster.nodes)
        granted = {"kept": n1.acquire("kept").json["token"]}
        backup = save(n1, os.path.join(cluster.home, "backup"))
        n2.signal(signal.SIGSTOP)
        n1.kill()
        n1.wipe()
        restore(backup, n1)
        n1.start().wait_ready()
        check_outlives_calls(n1, n2)
        check_held(n1, granted)


def test_a_founder_that_has_founded_again_goes_on_once_it_has_new_peers() -> None:
    with Growing(1) as cluster:
        n1, n2 = found_again(cluster)
        wait_voters(["n1", "n3"], [n1, cluster.join("n3", [n1])])
        check_outlives_calls(n1, n2)
        equal(n1.acquire("new").status, 201, "n1 serves")


@marks.takes(30)
def test_founders_that_always_have_rejoin_come_back_by_themselves():
    """The same flags found the cluster, start a node again, and bring it back when its disk is lost: what a StatefulSet needs."""
    with Growing(3, key=True) as cluster:
        for node in cluster.nodes:
            node.flags += ["--rejoin", urls(*(other for other in cluster.nodes if other is not node))]
        cluster.start()
        token = cluster.leader().acquire("kept").json["token"]
        for victim in (cluster.leader(), cluster.followers()[0]):
            victim.kill()
            victim.wipe()
            victim.start()
            wait_voters(["n1", "n2", "n3"], cluster.nodes)
            check("restarting to join the cluster" in victim.log, "it says what it does")
            equal(victim.stop(), 0, "the same process stops when asked")
            victim.start()
            cluster.wait_ready()
        last = next(node for node in cluster.nodes if node is not victim)
        last.kill()
        victim.kill()
        victim.wipe()
        for _ in range(2):  # stopped while it waits for a majority that could take it in
            said = victim.log.count("not joined yet")
            victim.start()
            wait_for(lambda said=said: victim.log.count("not joined yet") > said, "it asks")
            victim.kill()
        victim.start()
        last.start()
        wait_voters(["n1", "n2", "n3"], cluster.nodes)
        equal(victim.status("kept").json["holders"][0]["token"], token, "the lock")


def test_who_is_removed_ends_and_says_so_at_each_start():
    with Growing(5, key=True) as cluster:
        cluster.start()
        leader, (away, *others) = cluster.leader(), cluster.followers()
        token = leader.acquire("kept").json["token"]
        equal(ask_until_decided(others[0], "DELETE", f"/cluster/members/{leader.name}").status, 202, "the leader is to go")
        equal(leader.wait_exit(), 65, "its exit code")
        check(REMOVED in leader.log, "it says why")
        wait_voters([node.name for node in [away, *others]], [away, *others])
        away.kill()
        ask_until_decided(others[0], "GET", "/locks/kept")
        equal(ask_until_decided(others[0], "DELETE", f"/cluster/members/{away.name}").status, 202, "one that is away is to go")
        wait_voters([node.name for node in others], others)
        for node in (away, leader):
            for _ in range(2):
                said = node.log.count(REMOVED)
                node.start()
                equal(node.wait_exit(), 65, f"exit code of {node.name}")
                check(node.log.count(REMOVED) > said, f"{node.name} says why")
        check("was removed from its cluster" in tool("inspect", away.directory), "the text that the Helm chart looks for")
        check("removed from its cluster" in tool("recover", "--data-dir", away.directory, code=65), "it is no way to recover")
        refusal = problem(ask_until_decided(others[0], "DELETE", f"/cluster/members/{others[1].name}"), 409, "would_lose_quorum")
        check("Leadership" not in refusal["detail"], refusal["detail"])
        equal(others[1].status("kept").json["holders"][0]["token"], token, "the lock")


@marks.takes(10)
def test_a_wiped_node_is_replaced_under_load():
    with Growing(3) as cluster:
        cluster.start()
        leader, victim = cluster.leader(), cluster.followers()[0]
        token = leader.acquire("precious").json["token"]
        others = [node for node in cluster.nodes if node is not victim]
        rival, load = Rival(others, "precious"), run_load(others, 2)
        victim.kill()
        victim.wipe()
        victim.start()
        equal(victim.wait_exit(), 65, "without --join it doesn't come back")
        victim.wipe()
        victim.start(extra=["--join", urls(*others)])  # and the same --cluster as ever
        wait_voters(["n1", "n2", "n3"], cluster.nodes)
        leader = cluster.leader()
        leader.kill()  # its vote counts
        alive = cluster.running()
        cluster.wait_ready(alive)
        equal(victim.status("precious").json["holders"][0]["token"], token, "the lock")
        rival.end()
        check_held(victim, end_load(load))


def test_what_cannot_be_done_is_refused():
    with Growing(1) as cluster:
        cluster.start()
        node = cluster["n1"]
        equal(node.request("GET", "/cluster").json["nodes"][0]["match_index"] > 0, True, "the leader's own index")
        problem(node.request("DELETE", "/cluster/members/n1"), 409, "last_voter")
        problem(node.request("DELETE", "/cluster/members/n9"), 404, "not_found")
        problem(node.request("POST", "/cluster/transfer", {}), 409, "last_voter")
        problem(node.request("POST", "/cluster/transfer", {"to": "n9"}), 404, "not_found")
        member = {"name": "n9", "incarnation": INCARNATION, "http": "127.0.0.1:1", "raft": "127.0.0.1:2"}
        problem(node.request("POST", "/cluster/members", {**member, "name": "n1"}), 409, "name_in_use")
        for wrong in ("127.0.0.1", "127.0.0.1:0", ":1", "::1:7421", "a b:1", "h:70000"):
            equal(problem(node.request("POST", "/cluster/members", {**member, "raft": wrong}), 400, "invalid_field")["field"], "raft", wrong)
        answer = node.request("POST", "/cluster/members", member)
        equal((answer.status, [other["name"] for other in answer.json["members"][:1]]), (202, ["n1"]), "it may come")
        equal(node.request("POST", "/cluster/members", member).json["id"], answer.json["id"], "asked again")
        equal(node.request("GET", "/cluster").json["change"], {"name": "n9", "state": "joining"}, "the change")
        busy = problem(node.request("POST", "/cluster/members", {**member, "name": "n8"}), 409, "change_in_progress")
        equal(busy["member"], "n9", "whom it is about")
        problem(node.request("DELETE", "/cluster/members/n1"), 409, "change_in_progress")
        equal(node.request("DELETE", "/cluster/members/n9").json["id"], answer.json["id"], "it is given up")
        wait_voters(["n1"], [node])


def test_leadership_goes_where_it_is_wanted():
    with Growing(3) as cluster:
        cluster.start()
        for to in cluster.followers():
            answer = ask_until_decided(cluster.followers()[0], "POST", "/cluster/transfer", {"to": to.name})
            equal((answer.status, answer.json), (202, {"to": to.name}), "the answer")
            wait_for(lambda to=to: (to.health() or {}).get("role") == "leader", f"{to.name} leads")
            cluster.wait_ready()
        before = cluster.leader()
        equal(ask_until_decided(before, "POST", "/cluster/transfer").json, {"to": None}, "the answer")
        wait_for(lambda: (before.health() or {}).get("role") == "follower", "another one leads")
        cluster.followers()[0].kill()
        gone = next(node for node in cluster.nodes if not node.running)
        wait_for(lambda: not next(member for member in cluster.leader().request("GET", "/cluster").json["nodes"]
                                  if member["name"] == gone.name)["reachable"], "its end is noticed")  # fmt: skip
        refusal = problem(ask_until_decided(cluster.leader(), "POST", "/cluster/transfer", {"to": gone.name}), 409, "would_lose_quorum")
        check(refusal["detail"].startswith("Leadership"), refusal["detail"])


def test_a_restored_cluster_gets_its_nodes_back():
    """The day on which all nodes are lost: a backup, one new directory, and the others by --join with empty ones."""
    with Growing(3, key=True) as cluster:
        leader = cluster.start().leader()
        before = {schedule: leader.acquire(schedule).json["token"] for schedule in ("kept-1", "kept-2", "kept-3")}
        backup = save(leader, os.path.join(cluster.home, "backup"))
        cluster.kill()
        for node in cluster.nodes:
            node.wipe()
        n1, n2, n3 = cluster.nodes
        restore(backup, n1)
        n1.start().wait_ready()
        for node in (n2, n3):
            node.start(extra=["--join", urls(n1)])
            wait_voters(["n1", node.name] if node is n2 else ["n1", "n2", "n3"], [n1, node])
        for node in cluster.nodes:
            check_held(node, before)
        equal(n3.acquire("new").code, "frozen", "a new lock")
        equal(n2.request("DELETE", "/freezes/*").status, 200, "lifted")
        n1.kill()
        cluster.wait_ready([n2, n3])
        check(n3.acquire("new").json["token"] > max(before.values()), "tokens have grown")
        check_held(n2, before)


@marks.root
def test_a_member_whose_address_changed_is_found_again():
    """Its name means another address from now on, and nobody is told: the names are in a file of these processes alone."""
    names = {f"n{i}.{unique('host')}": f"127.0.0.{i}" for i in (1, 2, 3)}
    hosts = os.path.join(ROOT, unique("hosts"))

    def write():
        with open(hosts, "w", encoding="ascii") as file:
            file.writelines(f"{address} {name}\n" for name, address in names.items())

    write()
    wrapper = ["unshare", "--mount", "sh", "-c", f'mount --bind {hosts} /etc/hosts && exec "$@"', "sh"]
    with Cluster(3, ["--insecure"]) as cluster:
        spec = ",".join(f"{node.name}={host}:{node.http_port}:{node.raft_port}" for node, host in zip(cluster.nodes, names))
        for node, address in zip(cluster.nodes, names.values()):
            node.flags = ["--insecure", "--cluster", spec, "--http", f"127.0.0.1:{node.http_port}", "--raft", f"{address}:{node.raft_port}"]
            node.start(wrapper=wrapper)
        cluster.wait_ready()
        moved = cluster["n3"]
        equal(moved.stop(), 0, "n3 stops")
        names[list(names)[2]] = "127.0.0.33"
        write()
        moved.flags[-1] = f"127.0.0.33:{moved.raft_port}"
        moved.start(wrapper=wrapper)
        cluster.wait_ready()
        equal(cluster["n1"].acquire("here").status, 201, "a lock")
        for node in cluster.nodes[:2]:
            wait_for(lambda node=node: all(member["reachable"] for member in node.request("GET", "/cluster").json["nodes"]),
                     f"{node.name} is connected with all")  # fmt: skip
