"""The systems that are measured: three nodes of each on loopback, with their data on one disk and their default settings."""

import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import time
import urllib.request

import harness
from harness import check, free_port, wait_for

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
BUILD = REPOSITORY / "build/release"
HOME = REPOSITORY / "build/bench"
ZOOKEEPER_JAR = "/usr/share/java/zookeeper.jar"


def output(*command):
    return subprocess.run([str(word) for word in command], check=True, stdout=subprocess.PIPE, text=True).stdout


def new_directory(name):
    path = pathlib.Path(harness.ROOT, harness.unique(name))
    path.mkdir()
    return path


class Server:
    """A process, and the port that it has for clients."""

    def __init__(self, process, port):
        self.process, self.port = process, port

    @classmethod
    def start(cls, directory, port, *command):
        with open(directory / "log", "wb") as log:
            process = subprocess.Popen([str(word) for word in command], cwd=directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       start_new_session=True)  # fmt: skip
        harness.PROCESSES.append(process)
        return cls(process, port)

    def cpu_s(self):
        """Of all its threads, in the kernel too; the clock's number is what clock_getcpuclockid(3) gives."""
        return time.clock_gettime(~self.process.pid << 3 | 2)

    def says(self, question):
        """The beginning of its answer; nothing while it doesn't listen."""
        try:
            with socket.create_connection(("127.0.0.1", self.port), timeout=10) as connection:
                connection.sendall(question)
                return connection.recv(65536).decode()
        except OSError:
            return ""


class System:
    """`protocols` maps the name of each row of the results to what bench_load speaks for it."""

    roles = ("leader", "follower")  # which take requests
    warm_up_s = 2

    def __init__(self, servers, protocols):
        self.servers, self.protocols = servers, protocols

    def leads(self, server):
        raise NotImplementedError

    def tidy(self):
        """What an operator has to do now and then; it isn't measured."""

    def recovers(self):
        """After a load that has failed: whether that is excused, and it may be measured once more."""
        return False

    def by_role(self):
        leader = wait_for(lambda: next(filter(self.leads, self.servers), None), f"{min(self.protocols)} has a leader", 60, pause=0.1)
        return dict(zip(("leader", "follower"), sorted(self.servers, key=lambda server: server is not leader)))


class Baton(System):
    def __init__(self, name="baton", program=None):
        cluster = harness.Cluster(binary=program).start()
        self.nodes = {Server(node.process, node.http_port): node for node in cluster.nodes}
        super().__init__(list(self.nodes), {name: "baton"})

    def leads(self, server):
        return self.nodes[server].health()["role"] == "leader"


class Empty(System):
    roles = ("leader",)

    def __init__(self):
        port = free_port()
        super().__init__([Server.start(new_directory("empty"), port, BUILD / "tests/bench/bench_empty", port)], {"empty answer": "empty"})

    def leads(self, server):
        return server.says(b"GET / HTTP/1.0\r\n\r\n")


class Etcd(System):
    def __init__(self, version, program, tls_files=None):
        """With a certificate and its key, each node also serves HTTPS, on one of `tls_ports`."""
        self.tls_ports = []
        peers = {f"n{i}": f"http://127.0.0.1:{free_port()}" for i in range(3)}
        servers = []
        for name, peer in peers.items():
            port = free_port()
            url = f"http://127.0.0.1:{port}"
            listen = ["--listen-client-urls", url]
            if tls_files is not None:
                self.tls_ports.append(free_port())
                listen[1] += f",https://127.0.0.1:{self.tls_ports[-1]}"
                listen += ["--cert-file", tls_files[0], "--key-file", tls_files[1]]
            servers.append(Server.start(
                new_directory("etcd"), port, program, "--name", name, *listen, "--advertise-client-urls", url,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--logger", "zap", "--log-level", "error",
                "--initial-cluster", ",".join(map("=".join, peers.items()))))  # fmt: skip
        super().__init__(servers, {f"etcd {version} JSON": "etcd-json", f"etcd {version} gRPC": "etcd-grpc"})
        self.post(self.by_role()["leader"], "lease/grant", ID=1, TTL=86400)  # ETCD_LEASE of load.h

    @staticmethod
    def post(server, path, **body):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://127.0.0.1:{server.port}/v3/{path}", json.dumps(body).encode(), timeout=120) as answer:
            return json.load(answer)

    def leads(self, server):
        try:
            status = self.post(server, "maintenance/status")
        except OSError:
            return False
        return status.get("leader") == status["header"]["member_id"]

    def tidy(self):
        """It keeps every revision of a key until it is told not to, and would be slower and larger in each round."""
        leader = self.by_role()["leader"]
        self.post(leader, "kv/compaction", revision=self.post(leader, "maintenance/status")["header"]["revision"], physical=True)


class ZooKeeper(System):
    warm_up_s = 15  # until most of it is compiled

    def __init__(self):
        members = "".join(f"server.{i}=127.0.0.1:{free_port()}:{free_port()}\n" for i in (1, 2, 3))
        servers = []
        for i in (1, 2, 3):
            directory, port = new_directory("zookeeper"), free_port()
            (directory / "myid").write_text(str(i))
            (directory / "zoo.cfg").write_text(
                f"tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={directory}\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
                f"maxClientCnxns=0\nadmin.enableServer=false\n{members}")  # fmt: skip
            servers.append(Server.start(directory, port, "java", "-cp", ZOOKEEPER_JAR, "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                                        directory / "zoo.cfg"))  # fmt: skip
        wait_for(lambda: all("Mode: " in server.says(b"srvr") for server in servers), "ZooKeeper serves", 60, pause=0.2)
        super().__init__(servers, {f"ZooKeeper {version_in(servers[0].says(b'srvr'))}": "zookeeper"})

    def leads(self, server):
        return "Mode: leader" in server.says(b"srvr")

    def recovers(self):
        """3.8.0 now and then misses a commit until the next request comes (ZOOKEEPER-4537), and in a closed loop none does."""
        print("ZooKeeper's load has failed: it is repeated when its sessions have expired", flush=True)
        time.sleep(40)
        return True


class Redis(System):
    roles = ("leader",)

    def __init__(self):
        servers = []
        for _ in range(3):
            port = free_port()
            follow = ["--replicaof", "127.0.0.1", servers[0].port] if servers else []
            servers.append(Server.start(new_directory("redis"), port, "redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "",
                                        "--appendonly", "yes", "--appendfsync", "always", *follow))  # fmt: skip
        super().__init__(servers, {f"Redis {version_in(output('redis-server', '--version'))}": "redis"})

    def leads(self, server):
        return server.says(b"INFO replication\r\n").count("state=online") == 2


def version_in(text):
    return re.search(r"\d+\.\d+\.\d+", text)[0]


def start_etcds():
    peers = []
    for suite in ("bookworm", "trixie"):
        program = HOME / f"etcd-{suite}/usr/bin/etcd"
        try:
            output(REPOSITORY / "tests/bench/etcd.sh", suite, program.parents[2])
            peers.append(Etcd(version_in(output(program, "--version")), program))
        except subprocess.CalledProcessError:
            print(f"without the etcd of Debian {suite}, which can't be unpacked or run here")
    return peers


def start_peers():
    """All that this machine has; says which it hasn't."""
    peers = start_etcds()
    for system, is_there, package in ((ZooKeeper, os.path.exists(ZOOKEEPER_JAR), "zookeeper"), (Redis, shutil.which("redis-server"), "redis-server")):
        if is_there:
            peers.append(system())
        else:
            print(f"without {system.__name__}: apt-get install {package}")
    return peers


def load(protocol, port, connections, seconds, rate=0, tls=False, counters=dict):
    """What bench_load measured, and for each of `counters()` by how much it grew for a request."""
    command = [BUILD / "tests/bench/bench_load", protocol, port, connections, int(seconds * 1000), rate, *(["tls"] if tls else [])]
    with subprocess.Popen([str(word) for word in command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as process:
        seen = []
        for word in (b"begin\n", b"end\n"):
            check(process.stdout.readline() == word, f"the load of {protocol} has failed")
            seen.append(counters())
            process.stdin.write(b"\n")
        text = process.stdout.read()
    check(process.returncode == 0, f"the load of {protocol} has failed")
    result = json.loads(text)
    return result | {name: (seen[1][name] - before) / result["count"] for name, before in seen[0].items()}
