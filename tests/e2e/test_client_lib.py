"""libbaton with real nodes: tests/e2e/programs/hold.c keeps locks through what happens to nodes, contend.cpp is the C++ adapter."""

import os
import signal
import socket
import subprocess
import threading
import time

import harness
import marks
from crowd import allow_files
from harness import Cluster, Failure, check, equal, shared_cluster, unique, wait_for
from peerwire import Proxy


def program(name):
    """Beside batond in its build directory, or where BATON_CLIENT_TESTS says."""
    beside = harness.built("tests/client/lib")
    path = os.path.join(os.environ.get("BATON_CLIENT_TESTS") or beside, name)
    check(os.path.exists(path), f"{path} isn't built")
    return path


def endpoints(nodes):
    return ",".join(f"http://127.0.0.1:{node.http_port}" for node in nodes)


def short(node, schedule):
    """Allows TTLs without a margin."""
    equal(node.request("PUT", f"/schedules/{schedule}", {"safety_margin_ms": 0}).status // 100, 2, "policy")
    return schedule


class Hold:
    """A process that holds `schedule` and tells what becomes of it."""

    def __init__(self, nodes, schedule, ttl_ms, holder="node-a", how=""):
        command = [program("hold"), endpoints(nodes), holder, schedule, str(ttl_ms), how]
        self.log_path = os.path.join(harness.ROOT, unique("hold"))
        with open(self.log_path, "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        harness.PROCESSES.append(self.process)
        self.lines = []  # (when, words)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()
        if how != "wait":
            self.wait("granted")

    @property
    def token(self):
        return int(self.wait("granted")[1])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def _read(self):
        for line in self.process.stdout:
            self.lines.append((time.monotonic(), line.split()))

    def seen(self, *kinds):
        return [words for _, words in list(self.lines) if words[0] in kinds]

    def wait(self, kind, n=1, seconds=20):
        """The words of the n-th line of this kind."""
        try:
            return wait_for(lambda: self.seen(kind)[n - 1:], f"{kind} was told {n} times", seconds)[0]
        except Failure as failure:
            with open(self.log_path, encoding="utf-8") as log:
                raise Failure(f"{failure}; it told {self.lines}, and logged:\n{log.read()}") from None

    def time_of(self, kind):
        return next(when for when, words in self.lines if words[0] == kind)

    def release(self):
        self.process.stdin.close()
        words = self.wait("released")
        equal(self.process.wait(20), 0, "exit code")
        return words[1:]


def revoke(node, schedule, **fields):
    """Returns when it was asked for."""
    asked = time.monotonic()
    equal(node.request("POST", f"/locks/{schedule}/revoke", {"reason": "r", "actor": "a", **fields}).status, 200, "revoked")
    return asked


def test_distributed_lock_of_cpp():
    cluster = shared_cluster()
    for schedule in ("expiring", "watched", "counter"):
        short(cluster.nodes[0], schedule)
    done = subprocess.run([program("contend"), endpoints(cluster.nodes)], capture_output=True, text=True, timeout=120, check=False)
    last = done.stdout.splitlines()[-1] if done.stdout else ""
    check(done.returncode == 0, f"exit code {done.returncode}:\n{done.stdout}{done.stderr}")
    return last


@marks.quick
def test_kept_beyond_its_ttl():
    cluster = shared_cluster()
    schedule = short(cluster.nodes[0], unique("keep"))
    with Hold(cluster.nodes, schedule, 3000) as hold:
        hold.wait("renewed", 4)  # more than a TTL
        equal(cluster.nodes[0].status(schedule).json["holders"][0]["token"], hold.token, "the token")
        equal(hold.release(), ["0"], "released")
        equal(hold.seen("lost", "over", "revoked"), [], "bad news")


def test_revocation_is_noticed_within_a_second():
    cluster = shared_cluster()
    took = []
    for _ in range(5):
        schedule = unique("revoke")
        with Hold(cluster.nodes, schedule, 600000) as hold:
            asked = revoke(cluster.nodes[0], schedule)
            check(int(hold.wait("revoked")[1]) > 0, "the job has time to end")
            took.append(hold.time_of("revoked") - asked)
            equal(hold.release(), ["0"], "released")
            check(not cluster.nodes[0].status(schedule).json["held"], "the slot is free")
    check(sorted(took)[2] < 1, f"it took {took} s")
    return f"{min(took) * 1000:.0f} to {max(took) * 1000:.0f} ms, the first moments of a lock included"


def test_a_revoked_holder_beside_others_has_its_time():
    cluster = shared_cluster()
    schedule = unique("slots")
    equal(cluster.nodes[0].request("PUT", f"/schedules/{schedule}", {"safety_margin_ms": 0, "slots": 2}).status // 100, 2, "policy")
    with Hold(cluster.nodes, schedule, 600000) as hold, Hold(cluster.nodes, schedule, 60000, holder="node-b") as other:
        revoke(cluster.nodes[0], schedule, token=hold.token)
        check(int(hold.wait("revoked")[1]) > 0, "the job has time to end")
        equal(hold.release(), ["0"], "released")
        equal(other.release(), ["0"], "the other one's is its own")


def test_revocation_by_force_leaves_no_time():
    cluster = shared_cluster()
    for how in ("", "observe"):
        schedule = unique("force")
        with Hold(cluster.nodes, schedule, 600000, how=how) as hold:
            revoke(cluster.nodes[0], schedule, force=True)
            equal(hold.wait("lost" if how else "revoked")[1], "0", "what is left")
            equal(hold.release(), ["2", "lock_lost"], "released")


def test_observed_without_renewals():
    cluster = shared_cluster()
    schedule = unique("observe")
    with Hold(cluster.nodes, schedule, 600000, how="observe") as hold:
        revoke(cluster.nodes[0], schedule)
        check(int(hold.wait("revoked")[1]) > 0, "the job has time to end")
    schedule = short(cluster.nodes[0], unique("observe"))
    with Hold(cluster.nodes, schedule, 3000, how="observe") as hold:
        hold.wait("near")
        hold.wait("over")
        equal(hold.seen("renewed"), [], "renewals")


def test_a_holder_that_slept_too_long():
    cluster = shared_cluster()
    node = cluster.nodes[0]
    schedule = short(node, unique("sleep"))
    with Hold(cluster.nodes, schedule, 3000) as hold:
        hold.wait("renewed")
        hold.process.send_signal(signal.SIGSTOP)
        wait_for(lambda: node.acquire(schedule, "other").status == 201, "another gets the lock")
        hold.process.send_signal(signal.SIGCONT)
        wait_for(lambda: hold.seen("over", "lost"), "it is told")
        equal(hold.release(), ["2", "lock_lost"], "released")


@marks.takes(10)
def test_kept_while_nodes_die():
    with Cluster(default_timing=True) as cluster:
        cluster.start()
        schedule = short(cluster.nodes[0], "s")
        with Hold(cluster.nodes, schedule, 8000) as hold:
            hold.wait("renewed")
            dead = cluster.leader()
            dead.kill()
            hold.wait("renewed", 2)
            dead.start()
            cluster.wait_ready()
            leader = cluster.leader()
            leader.signal(signal.SIGSTOP)  # it takes connections, and says nothing
            hold.wait("renewed", len(hold.seen("renewed")) + 1)
            leader.signal(signal.SIGCONT)
            cluster.wait_ready()
            equal(hold.seen("lost", "over", "revoked"), [], "bad news")
            equal(cluster.leader().status(schedule).json["holders"][0]["token"], hold.token, "the token")
            for node in cluster.nodes:
                node.kill()
            hold.wait("near")
            check(int(hold.wait("over")[1]) == 0, "nothing is left")


def test_a_wait_outlives_the_leader():
    with Cluster() as cluster:
        cluster.start()
        with Hold(cluster.nodes, "s", 600000) as first, Hold(cluster.nodes, "s", 600000, "node-b", "wait") as second:

            def waits():
                return cluster.leader().status("s").json["waiting"] == 1

            wait_for(waits, "one waits")
            cluster.leader().kill()
            wait_for(waits, "it waits again, at the next leader")
            equal(second.seen("granted"), [], "granted meanwhile")
            equal(first.release(), ["0"], "released")
            check(second.token > first.token, "the other has it")


def test_revocation_is_noticed_when_the_stream_is_deaf():
    """The node that carries the stream of events is cut off from the others, but not from the client."""

    def drop(_proxy, _forward, _frame):
        return []

    proxies = {name: Proxy(harness.free_port(), False) for name in ("n1", "n2", "n3")}
    try:
        with Cluster(proxies=proxies) as cluster:
            for name, proxy in proxies.items():
                proxy.target = cluster[name].raft_port
            cluster.start()
            followers = cluster.followers()
            with Hold(followers, "s", 600000) as hold:
                reads = "\nbaton_event_readers 1\n"
                carrier = wait_for(
                    lambda: next((node for node in followers if reads in node.request("GET", "/metrics").body.decode()), None),
                    "one follower carries the stream",
                )
                proxies[carrier.name].mutate = drop
                wait_for(lambda: carrier.health()["leader"] is None, f"{carrier.name} knows no leader")
                asked = revoke(cluster.leader(), "s")
                hold.wait("revoked")
                return f"{(hold.time_of('revoked') - asked) * 1000:.0f} ms"
    finally:
        for proxy in proxies.values():
            proxy.close()


def test_revocation_is_noticed_without_a_stream():
    """As many read events as a node has room for."""
    readers = []
    allow_files(3000)
    with Cluster(1) as cluster:
        node = cluster.start().nodes[0]
        try:
            for _ in range(1000):
                reader = socket.create_connection(("127.0.0.1", node.http_port), timeout=20)
                readers.append(reader)
                reader.sendall(b"GET /events?schedule=other HTTP/1.1\r\nHost: localhost\r\n\r\n")
            for reader in readers:
                equal(reader.recv(12), b"HTTP/1.1 200", "a reader is let in")
            wait_for(lambda: node.request("GET", "/events").status == 503, "no more may read")
            with Hold([node], "s", 600000) as hold:
                asked = revoke(node, "s")
                hold.wait("revoked")
                return f"{(hold.time_of('revoked') - asked) * 1000:.0f} ms"
        finally:
            for reader in readers:
                reader.close()
