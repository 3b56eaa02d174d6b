"""The top of the minute: thousands of hosts connect anew, and each asks for one of ten locks. Measures the time to the last response.

nginx with a fixed response is the limit. etcd takes a transaction through its JSON gateway. All systems listen on three ports, and
the rounds are interleaved. With TLS, all handshakes are pending at once, and baton gets a second storm in each round, during which
kept connections renew locks. Its time and CPU time come from the first, since the others serve no renewals."""

import base64
import concurrent.futures
import contextlib
import http.client
import json
import math
import pathlib
import resource
import shutil
import subprocess
import threading
import time
from collections.abc import Iterator, Sequence

import harness
import systems
from harness import Cluster, Node, check, equal, free_port, unique, wait_for
from systems import Server
from test_tls import Authority

# name: (hosts, TLS, the most rounds that fit into two minutes on two cores)
SCENES = {"tls-storm": (1000, True, 10), "tls-storm-10x": (10000, True, 1), "storm": (10000, False, 20), "storm-10x": (100000, False, 2),
          "cron-storm": (10000, False, 20), "mixed-cron-storm": (10000, False, 20)}  # fmt: skip
# The hosts of a job declare these in turns.
CRONS = {"cron-storm": ["0 3 * * *"], "mixed-cron-storm": ["0 3 * * *", "30 3 * * *"]}
SCHEDULES = 10
RENEWERS = 4  # connections to each node
RENEWALS_PER_S = 5  # on each: seldom enough that a renewal within the goal does not delay the next
TTL_MS = 3600000
# nginx's default. On a slow machine, the load generator leaves 10,000 handshakes pending for longer than baton's default of 10 s.
HANDSHAKE_TIMEOUT = ["--request-timeout", "60000"]
REFUSAL = json.dumps({"status": 409, "code": "lock_held", "detail": "x" * 560})  # as long as baton's

Figures = dict[str, float]


def post(path: str, body: dict, headers: str = "") -> str:
    text = json.dumps(body)
    return f"POST {path} HTTP/1.1\r\nHost: 127.0.0.1\r\n{headers}Content-Length: {len(text)}\r\n\r\n{text}"


class Target:
    """A system under the storm. A response that contains `winner` is a grant, and a storm must get `winners` of them."""

    winner, winners = "HTTP/1.1 201", SCHEDULES
    may_reject = False

    def __init__(self, ports: list[int], pids: list[int], is_tls: bool) -> None:
        self.ports, self.pids, self.is_tls = ports, pids, is_tls

    def request(self, schedule: str, host: str) -> str:
        body = {"holder": host, "ttl_ms": TTL_MS, "occurrence": "2026-03-01T02:00:00Z"}
        return post(f"/locks/{schedule}", body, f"Idempotency-Key: {host}.{schedule}\r\n")

    def cpu_s(self) -> float:
        return sum(time.clock_gettime(~pid << 3 | 2) for pid in self.pids)  # the clock of clock_getcpuclockid(3)

    @contextlib.contextmanager
    def watched(self, figures: Figures) -> Iterator[None]:
        """Adds what else is measured during a storm."""
        yield

    def storm(self, hosts: int) -> Figures:
        prefix, path = unique("job"), systems.new_directory("storm") / "requests"
        path.write_text("".join(self.request(f"{prefix}.{i % SCHEDULES}", f"host-{i:06}") + "\0" for i in range(hosts)))
        program, figures = systems.BUILD / "tests/bench/bench_storm", {}
        with self.watched(figures):
            cpu_s = self.cpu_s()
            result = json.loads(systems.output(program, path, self.winner, "tls" if self.is_tls else "plain", *self.ports))
            figures["cpu_us"] = (self.cpu_s() - cpu_s) * 1e6 / hosts
        path.unlink()
        name = type(self).__name__
        equal(result["winners"], self.winners, f"grants of {name}")
        if result["errors"] > 0:
            check(self.may_reject, f"{name} responded with {result['errors']} errors")
            print(f"{name} responded with {result['errors']} errors, which count as responses", flush=True)
        return figures | {"last_ms": result["last_ms"]}

    def round(self, hosts: int) -> Figures:
        return self.storm(hosts)


def renew_until(node: Node, ready: threading.Barrier, done: threading.Event) -> list[float]:
    """Latencies in ms. The loop is open: each renewal counts from when it was due."""
    schedule, latencies = unique("renewed"), []
    body = json.dumps({"token": node.acquire(schedule, ttl_ms=TTL_MS).json["token"]})
    with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", node.http_port, context=node.tls, timeout=60)) as connection:
        connection.connect()
        ready.wait(60)
        due = time.monotonic()
        while not done.wait(max(0, due - time.monotonic())):
            connection.request("POST", f"/locks/{schedule}/renew", body)
            response = connection.getresponse()
            equal(response.status, 200, f"a renewal: {response.read()}")
            latencies.append((time.monotonic() - due) * 1000)
            due += 1 / RENEWALS_PER_S
    return latencies


class Baton(Target):
    def __init__(self, authority: Authority | None, flags: list[str], program: str | None = None, crons: Sequence[str] = ()) -> None:
        self.crons = crons
        self.cluster = Cluster(default_timing=True, flags=flags, binary=program)
        if authority is not None:
            authority.guard(self.cluster)
        nodes = self.cluster.start().nodes
        super().__init__([node.http_port for node in nodes], [node.process.pid for node in nodes], authority is not None)

    def request(self, schedule: str, host: str) -> str:
        if not self.crons:
            return super().request(schedule, host)
        cron = self.crons[int(host.removeprefix("host-")) // SCHEDULES % len(self.crons)]
        body = {"holder": host, "ttl_ms": TTL_MS, "timetable": {"cron": cron, "timezone": "Europe/Berlin"}}
        return post(f"/locks/{schedule}", body, f"Idempotency-Key: {host}.{schedule}\r\n")

    @contextlib.contextmanager
    def renewing(self, figures: Figures) -> Iterator[None]:
        nodes = self.cluster.nodes * RENEWERS
        ready, done = threading.Barrier(len(nodes) + 1), threading.Event()
        with concurrent.futures.ThreadPoolExecutor(len(nodes)) as pool:
            renewers = [pool.submit(renew_until, node, ready, done) for node in nodes]
            try:
                ready.wait(60)
                yield
            finally:
                done.set()
        latencies = sorted(ms for renewer in renewers for ms in renewer.result())
        figures["renewal_p99_ms"] = latencies[math.ceil(len(latencies) * 0.99) - 1]

    @contextlib.contextmanager
    def watched(self, figures: Figures) -> Iterator[None]:
        before = self.cluster.leader().health()
        yield
        after = self.cluster.leader().health()
        figures |= {"elections": after["term"] - before["term"], "entries": after["commit_index"] - before["commit_index"]}

    def round(self, hosts: int) -> Figures:
        figures = self.storm(hosts)
        if self.is_tls:
            with self.renewing(figures):
                figures["elections"] += self.storm(hosts)["elections"]
        return figures


class Etcd(Target):
    winner = '"succeeded":true'
    may_reject = True  # it does under some storms

    def __init__(self, authority: Authority | None, version: str, program: pathlib.Path) -> None:
        files = None if authority is None else (authority.file("peer.pem"), authority.file("peer.key"))
        etcd = systems.Etcd(version, program, files)
        ports = etcd.tls_ports or [server.port for server in etcd.servers]
        super().__init__(ports, [server.process.pid for server in etcd.servers], authority is not None)

    def request(self, schedule: str, host: str) -> str:
        key, value = (base64.b64encode(text.encode()).decode() for text in (schedule, host))
        return post("/v3/kv/txn", {"compare": [{"target": "CREATE", "key": key, "create_revision": 0}],
                                   "success": [{"request_put": {"key": key, "value": value, "lease": 1}}]})  # fmt: skip


class Nginx(Target):
    winners = 0

    def __init__(self, authority: Authority | None) -> None:
        directory, ports = systems.new_directory("nginx"), [free_port() for _ in range(3)]
        listen = "".join(f"listen 127.0.0.1:{port} backlog=4096 {'' if authority is None else 'ssl'};" for port in ports)
        if authority is not None:
            listen += f"ssl_certificate {authority.file('peer.pem')}; ssl_certificate_key {authority.file('peer.key')}; ssl_protocols TLSv1.3;"
        temporary = "".join(f"{kind}_temp_path {directory};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (directory / "nginx.conf").write_text(f"""
            daemon off; pid {directory}/pid; worker_processes auto;
            events {{ worker_connections 16384; multi_accept on; }}
            http {{ access_log off; {temporary} server {{ {listen} location / {{ return 409 '{REFUSAL}'; }} }} }}""")
        server = Server.start(directory, ports[0], "nginx", "-e", "stderr", "-c", directory / "nginx.conf")
        wait_for(lambda: server.says(b"GET / HTTP/1.0\r\n\r\n"), "nginx listens")
        self.master = server.process.pid
        super().__init__(ports, [], authority is not None)

    def cpu_s(self) -> float:
        self.pids = [int(pid) for pid in systems.output("pgrep", "-P", self.master).split()]
        return super().cpu_s()


def start_peers(authority: Authority | None) -> dict[str, Target]:
    peers: dict[str, Target] = {}
    if authority is not None:
        authority.make("peer,127.0.0.1")
    program = systems.HOME / "etcd-trixie/usr/bin/etcd"
    try:
        systems.output(systems.REPOSITORY / "tests/bench/etcd.sh", "trixie", program.parents[2])
        version = systems.version_in(systems.output(program, "--version"))
        peers[f"etcd {version}"] = Etcd(authority, version, program)
    except subprocess.CalledProcessError:
        print("without the etcd of Debian trixie, which can't be unpacked or run here")
    if shutil.which("nginx"):
        peers["nginx"] = Nginx(authority)
    else:
        print("without nginx: apt-get install nginx")
    return peers


def measure(scene: str, rounds: int, with_peers: bool, against: str | None) -> dict:
    """A title, and for each system each figure of each round."""
    hosts, is_tls, most_rounds = SCENES[scene]
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    check(most_files >= 16384, "a storm needs 16,384 open files: raise ulimit -Hn")
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    flags = HANDSHAKE_TIMEOUT if scene == "tls-storm-10x" else []
    crons = CRONS.get(scene, [])
    targets: dict[str, Target] = {"baton": Baton(Authority() if is_tls else None, flags, crons=crons)}
    if against is not None:
        targets["baton before"] = Baton(Authority() if is_tls else None, flags, against, crons)
    if with_peers and not crons:
        targets |= start_peers(Authority() if is_tls else None)
    measured: dict[str, dict[str, list[float]]] = {name: {} for name in targets}
    for target in targets.values():
        target.storm(200 if is_tls else 10000)  # warms it up
    for _ in range(min(rounds, most_rounds)):
        for name, target in targets.items():
            for figure, value in target.round(hosts).items():
                measured[name].setdefault(figure, []).append(value)
    harness.kill_everything()
    declared = f" and declare {' or '.join(crons)}" if crons else ""
    return {"title": f"{hosts:,} hosts connect{' with TLS' * is_tls}{declared}", "systems": measured}
