"""The curl guide's short script and guard.sh, crossed with what can go wrong at the moment of a firing.

Each event disturbs a cluster of three nodes, lets the hosts ask for both jobs, and repairs the cluster.
"""

import contextlib
import functools
import os
import pathlib
import signal
import subprocess
from collections.abc import Callable, Iterator, Sequence

import harness
import marks
from disks import MIB, Ext4, faulty
from harness import Cluster, Node, check, equal, served, unique, wait_for
from impostor import impostor
from runs import environment
from test_curl_guide import GUARD_LINE, SCRIPT, Job

MARKS = (marks.unsanitized,)
COMMIT_TIMEOUT = ["--commit-timeout", "9000"]  # leaves a busy machine time for an election, and is below the 10 s after which the samples give up


class Host:
    """One run of a sample."""

    def __init__(self, job: Job, port: int) -> None:
        self.job = job
        self.mail = pathlib.Path(harness.ROOT, unique("host"))
        with self.mail.open("wb") as mail:
            command = ["sh", "-c", job.command(self.mail.name, port)]
            self.process = subprocess.Popen(command, stdout=mail, stderr=mail, env=environment(), start_new_session=True)
        harness.PROCESSES.append(self.process)


class Firing:
    """One firing of two jobs: one for each sample. A job that has started runs until `let_jobs_end`."""

    def __init__(self) -> None:
        self.gate = pathlib.Path(harness.ROOT, unique("gate"))
        ending = f"until [ -e {self.gate} ]; do sleep 0.1; done"
        self.guard, self.script = (Job(text, ending=ending) for text in (GUARD_LINE, SCRIPT))
        self.hosts: list[Host] = []

    def start(self, ports: Sequence[int]) -> None:
        """For each port, a host asks there for each job."""
        self.hosts = [Host(job, port) for job in (self.guard, self.script) for port in ports]

    def let_jobs_end(self) -> None:
        self.gate.touch()

    def finish(self) -> None:
        self.let_jobs_end()
        wait_for(lambda: all(host.process.poll() is not None for host in self.hosts), "all hosts are done")

    def run(self, ports: Sequence[int]) -> None:
        self.start(ports)
        self.finish()

    def run_into_outage(self, ports: Sequence[int]) -> None:
        """Returns when each host is done, or is guard.sh and waits for the repair."""
        self.start(ports)
        self.let_jobs_end()
        wait_for(lambda: all(host.process.poll() is not None or "still trying" in host.mail.read_text() for host in self.hosts), "all hosts have asked")

    def mail(self, job: Job) -> str:
        """What the hosts have printed for that job."""
        return "".join(host.mail.read_text() for host in self.hosts if host.job is job)


def ports_of(nodes: Sequence[Node]) -> list[int]:
    return [node.http_port for node in nodes]


def roles(cluster: Cluster) -> tuple[Node, list[Node]]:
    """The leader and the other nodes, from one look: a busy machine can cause an election at any time."""
    leader = cluster.leader()
    return leader, [node for node in cluster.nodes if node is not leader]


def delay_file(node: Node) -> str:
    return f"{node.directory}.delay"


def start(node: Node) -> None:
    node.start(env={**faulty(node), "DISK_FAULTS_DELAY": delay_file(node)})


@contextlib.contextmanager
def hanging_disk(node: Node) -> Iterator[None]:
    """Before each durable write, the fault library reads its delay from a file. If that is a FIFO, the read lasts until we close it."""
    os.mkfifo(delay_file(node))
    with open(delay_file(node), "r+b", buffering=0):
        try:
            yield
        finally:
            os.unlink(delay_file(node))


# ---- events ----


def leader_is_killed(cluster: Cluster, firing: Firing) -> None:
    """The leader is frozen first, so that it dies with requests whose outcome the followers don't know."""
    leader, followers = roles(cluster)

    def has_asked() -> bool:
        is_queued = any(b"\nbaton_operations_queued 0\n" not in node.request("GET", "/metrics").body for node in followers)
        return is_queued or any(host.process.poll() is not None for host in firing.hosts)

    leader.signal(signal.SIGSTOP)
    firing.start(ports_of(followers))
    wait_for(has_asked, "a host has asked")
    leader.kill()
    firing.finish()
    start(leader)


def leader_is_frozen(cluster: Cluster, firing: Firing) -> None:
    leader, followers = roles(cluster)
    leader.signal(signal.SIGSTOP)
    firing.run(ports_of(followers))
    leader.signal(signal.SIGCONT)


def outlast_other_requests(node: Node) -> None:
    """Returns when a request that was sent after the hosts' requests has given up waiting for a leader."""
    wait_for(lambda: b"\nbaton_operations_queued 0\n" not in node.request("GET", "/metrics").body, "a host's request waits")
    equal(node.acquire(unique("json")).code, "no_leader", "the response to an acquire in JSON")


def election_is_slow(cluster: Cluster, firing: Firing) -> None:
    """The election can't end while one of the two remaining nodes is frozen."""
    leader, (asked, voter) = roles(cluster)
    voter.signal(signal.SIGSTOP)
    leader.kill()
    wait_for(lambda: asked.request("GET", "/health").status == 503, "the node has no leader")
    firing.start(ports_of([asked, asked]))
    outlast_other_requests(asked)
    voter.signal(signal.SIGCONT)
    firing.finish()
    start(leader)


def all_nodes_restart(cluster: Cluster, firing: Firing) -> None:
    """The hosts ask the first node that is back, which doesn't know the cluster's feature version yet."""
    asked, *others = cluster.nodes
    for node in cluster.nodes:
        node.kill()
    start(asked)
    wait_for(lambda: getattr(asked.try_request("GET", "/locks"), "code", None) == "no_leader", "the node waits for a leader")
    firing.start(ports_of([asked, asked]))
    outlast_other_requests(asked)
    for node in others:
        start(node)
    firing.finish()


def leaders_disk_hangs(cluster: Cluster, firing: Firing) -> None:
    leader, followers = roles(cluster)
    with hanging_disk(leader):
        firing.run(ports_of(followers))


def leaders_file_system_is_frozen(cluster: Cluster, firing: Firing) -> None:
    leader, followers = roles(cluster)
    mount = os.path.dirname(leader.directory)
    subprocess.run(["fsfreeze", "--freeze", mount], check=True)
    try:
        firing.run(ports_of(followers))
    finally:
        subprocess.run(["fsfreeze", "--unfreeze", mount], check=True)


def all_disks_stall(cluster: Cluster, firing: Firing) -> None:
    with contextlib.ExitStack() as disks:
        for node in cluster.nodes:
            disks.enter_context(hanging_disk(node))
        firing.run_into_outage(ports_of(cluster.nodes))
    firing.finish()


def only_node_asked_is_down(cluster: Cluster, firing: Firing) -> None:
    down = cluster.followers()[0]
    down.kill()
    firing.run_into_outage(ports_of([down, down]))
    start(down)
    firing.finish()


def one_node_asked_is_down(cluster: Cluster, firing: Firing) -> None:
    down, healthy = cluster.followers()
    down.kill()
    firing.run_into_outage(ports_of([down, healthy]))
    start(down)
    firing.finish()


def node_restarts_as_the_job_ends(cluster: Cluster, firing: Firing) -> None:
    node = cluster.followers()[0]
    firing.start(ports_of([node]))
    wait_for(lambda: firing.guard.runs() and firing.script.runs(), "both jobs run")
    equal(node.stop(), 0, "the node's exit code")
    firing.let_jobs_end()
    wait_for(lambda: "Failed to connect" in firing.mail(firing.script), "the script's release is refused")
    start(node)
    firing.finish()


def impostor_responds(status: int, cluster: Cluster, firing: Firing) -> None:
    with impostor(status, cluster.leader()) as port:
        firing.run([port, port])


Events = dict[str, tuple[Callable[[Cluster, Firing], None], int, int]]  # each event, and how often guard.sh and the script run their jobs in it
EVENTS: Events = {
    "the leader is killed": (leader_is_killed, 1, 1),
    "the leader is frozen": (leader_is_frozen, 1, 1),
    "the election is slow": (election_is_slow, 1, 1),
    "all nodes restart": (all_nodes_restart, 1, 1),
    "the leader's disk hangs": (leaders_disk_hangs, 1, 1),
    "all disks stall for longer than the commit timeout": (all_disks_stall, 1, 0),
    "the node that all hosts ask is down": (only_node_asked_is_down, 1, 0),
    "the node that one host asks is down": (one_node_asked_is_down, 1, 1),
    "the node restarts as the job ends": (node_restarts_as_the_job_ends, 1, 1),
    "a proxy redirects": (functools.partial(impostor_responds, 301), 0, 0),
    "another server responds with 200": (functools.partial(impostor_responds, 200), 0, 0),
}


# ---- checks ----


def read(node: Node, path: str) -> harness.Answer:
    response: harness.Answer = wait_for(lambda: served(node.try_request("GET", path)), f"{node.name} responds")
    return response


def has_succeeded(node: Node, job: Job) -> bool:
    return any(firing["state"] == "succeeded" for firing in read(node, f"/schedules/{job.id}/firings").json["firings"])


def check_record(node: Node, event: str, firing: Firing) -> None:
    """The record has a success only for a job that ran."""
    for job in (firing.guard, firing.script):
        equal(has_succeeded(node, job), bool(job.runs()), f"{event}: whether the firing of {job.text} has succeeded")


def check_events(cluster: Cluster, events: Events) -> None:
    firings = {}
    for event, (happen, guard_runs, script_runs) in events.items():
        firing = firings[event] = Firing()
        happen(cluster, firing)
        for name, job, wanted_runs in (("guard.sh", firing.guard, guard_runs), ("the short script", firing.script, script_runs)):
            equal(len(job.runs()), wanted_runs, f"{event}: the runs of {name}, whose hosts printed {firing.mail(job)!r}")
            check(job.runs() or firing.mail(job).strip(), f"{event}: no host of {name} ran the job or printed an error")
        cluster.wait_ready()
    for event, firing in firings.items():  # last, so that a grant that was committed late is seen too
        check_record(cluster.leader(), event, firing)


@marks.takes(25)
def test_only_a_grant_starts_the_job_and_no_firing_is_lost_in_silence() -> None:
    with Cluster(flags=["--disk-io", "pool", *COMMIT_TIMEOUT]) as cluster:
        for node in cluster.nodes:
            start(node)
        cluster.wait_ready()
        cluster.wait_rules()
        check_events(cluster, EVENTS)


@marks.root
def test_a_snapshot_of_the_leaders_machine_does_not_cost_the_firing() -> None:
    """A leader whose writes hang in its thread pool keeps leading. With kernel AIO, a frozen file system causes an election."""
    with contextlib.ExitStack() as stack:
        directories = {name: os.path.join(stack.enter_context(Ext4(600 * MIB)).path, "data") for name in ("n1", "n2", "n3")}
        cluster = stack.enter_context(Cluster(flags=COMMIT_TIMEOUT, directories=directories))
        for node in cluster.nodes:
            node.log_path = os.path.join(cluster.home, f"{node.name}.log")  # not on the disk that freezes
        check_events(cluster.start(), {"the leader's file system is frozen": (leaders_file_system_is_frozen, 1, 1)})
