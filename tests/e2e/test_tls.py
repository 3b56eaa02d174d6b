"""HTTPS for clients, and mutual TLS between nodes: who is let in, by which certificate, and what happens when that changes."""

import contextlib
import itertools
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import time

import cpu
import harness
import marks
from fake_clock import fake_clock
from harness import ROOT, Cluster, Node, check, check_held, end_load, equal, free_port, raw_exchange, run_load, unique, wait_for
from peerwire import hello_body, seal
from test_backup import inspect, tool
from test_members import ask_until_decided, wait_voters
from test_metrics import Scrape
from test_tokens import TokenFile

MAKE_CERTS = pathlib.Path(__file__).resolve().parents[2] / "deploy" / "make-certs.sh"


class Authority:
    """Certificates of one authority, made as users make them."""

    def __init__(self):
        self.path = os.path.join(ROOT, unique("authority"))

    def make(self, *nodes, days=365, days_ago=0):
        clock = fake_clock(FAKETIME=f"-{days_ago}d") if days_ago else {}
        subprocess.run([MAKE_CERTS, self.path, *nodes], env={**os.environ, **clock, "DAYS": str(days)}, check=True, capture_output=True)

    def file(self, name):
        return os.path.join(self.path, name)

    def give(self, name, to):
        """The certificate and key of `name` take the place of those of `to`."""
        for ending in ("pem", "key"):
            shutil.copy(self.file(f"{name}.{ending}"), self.file(f"{to}.{ending}.new"))
            os.replace(self.file(f"{to}.{ending}.new"), self.file(f"{to}.{ending}"))

    def guard(self, cluster):
        """Mutual TLS: each node gets a certificate of its own."""
        self.make(*(f"{node.name},127.0.0.1" for node in cluster.nodes))
        for node in cluster.nodes:
            node.tls = self.context()
            node.flags += ["--tls-ca", self.file("ca.pem"), "--tls-cert", self.file(f"{node.name}.pem"),
                           "--tls-key", self.file(f"{node.name}.key")]  # fmt: skip

    def context(self):
        return ssl.create_default_context(cafile=self.file("ca.pem"))


def single(authority, *flags, name="n1"):
    http, raft = free_port(), free_port()
    flags = ["--http", f"127.0.0.1:{http}", "--raft", f"127.0.0.1:{raft}", "--tls-cert", authority.file(f"{name}.pem"),
             "--tls-key", authority.file(f"{name}.key"), *flags]  # fmt: skip
    node = Node("n1", os.path.join(ROOT, unique("tls")), flags, http, raft)
    node.tls = authority.context()
    return node


def certificate_of(node):
    """What it shows to a new client (DER)."""
    with socket.create_connection(("127.0.0.1", node.http_port), timeout=20) as plain:
        with node.tls.wrap_socket(plain, server_hostname="127.0.0.1") as connection:
            return connection.getpeercert(binary_form=True)


@marks.quick
def test_clients_come_by_https():
    authority = Authority()
    authority.make("n1,127.0.0.1,localhost")
    node = single(authority).start().wait_ready()
    token = node.acquire("a", ttl_ms=60000).json["token"]
    equal(node.renew("a", token).status, 200, "renew")
    equal(node.request("POST", "/locks/a", b" " * 70000).status, 413, "a body that is too large")
    equal(node.acquire("a", holder="x", wait_ms=100).code, "lock_held", "a request that waits")
    equal(node.release("a", token).status, 200, "release")
    plain = raw_exchange(node.http_port, b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n")
    check(b"HTTP" not in (plain or b""), f"plain text gets no answer: {plain!r}")
    old = node.tls
    node.tls = authority.context()
    node.tls.minimum_version, node.tls.maximum_version = ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1
    node.tls.set_ciphers("ALL:@SECLEVEL=0")
    try:
        node.request("GET", "/health")
        check(False, "TLS 1.1 was taken")
    except (ssl.SSLError, OSError):
        node.tls = old
    equal(json.loads(tool("health", *node.flags))["node"], "n1", "what the health check of its container hears")
    node.signal(signal.SIGTERM)
    equal(node.wait_exit(), 0, "it stops")
    check("no response from" in tool("health", *node.flags, code=1), "and when it has stopped")


def test_a_certificate_is_renewed_without_dropping_anyone():
    authority = Authority()
    authority.make("n1,127.0.0.1", "newer,127.0.0.1")
    node = single(authority).start().wait_ready()
    before = certificate_of(node)
    shown = subprocess.run(["openssl", "x509", "-noout", "-enddate", "-in", authority.file("n1.pem")], capture_output=True, text=True, check=True)
    ends = ssl.cert_time_to_seconds(shown.stdout.strip().removeprefix("notAfter="))
    equal(Scrape(node).get("baton_tls_certificate_expiry_timestamp_seconds"), ends, "when it expires, in the metrics")
    with socket.create_connection(("127.0.0.1", node.http_port), timeout=20) as plain:
        with node.tls.wrap_socket(plain, server_hostname="127.0.0.1") as reader:
            reader.sendall(b"GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n")
            check(b" 200 " in reader.recv(4096), "the stream begins")
            key = pathlib.Path(authority.file("n1.key"))
            kept = key.read_bytes()
            key.write_bytes(pathlib.Path(authority.file("newer.key")).read_bytes())
            node.signal(signal.SIGHUP)
            wait_for(lambda: "certificates not reloaded" in node.log, "a key of another one is refused", nodes=[node])
            equal(certificate_of(node), before, "the certificate")
            key.write_bytes(kept)
            authority.give("newer", "n1")
            node.signal(signal.SIGHUP)
            wait_for(lambda: certificate_of(node) != before, "the new certificate is shown", nodes=[node])
            node.acquire("told")
            told = b""
            while b"granted" not in told:
                told += reader.recv(4096) or b"granted: no, closed"
            check(b"closed" not in told, "who was connected stays so")


def test_files_that_are_wrong_end_the_start():
    authority = Authority()
    authority.make("n1", "n2")
    shutil.copy(authority.file("n2.key"), authority.file("n1.key"))
    with open(authority.file("huge.pem"), "wb") as huge:
        huge.truncate(8 * 1024 * 1024 + 1)
    os.mkfifo(authority.file("pipe.pem"))
    for name, wanted in (
        ("n1", "n1.key can't be used for TLS"),
        ("none", "none.pem: No such file"),
        ("huge", "huge.pem: it is longer than"),
        ("pipe", "pipe.pem: it is not a file"),
    ):
        node = single(authority, name=name)
        equal(node.start().wait_exit(), 64, f"exit code with {name}.pem")
        check(wanted in node.log, f"the file is named: {node.log}")
    half = Node("n1", os.path.join(ROOT, unique("tls")), ["--tls-cert", authority.file("n2.pem")], 1, 2)
    equal(half.start().wait_exit(), 64, "exit code without a key")


def test_the_nightly_backup_is_whole_or_not_there():
    authority, tokens = Authority(), TokenFile()
    authority.make("n1,127.0.0.1")
    node = single(authority, "--tokens", tokens.path)
    node.secret = tokens.secrets["root"]
    node.start().wait_ready()
    home = pathlib.Path(ROOT, unique("nightly"))
    (home / "bin").mkdir(parents=True)
    secret = home / "secret"
    kept = ["baton-2026-01-02.backup", "baton-2026-01-03.backup"]
    for name in ["baton-2026-01-01.backup", *kept]:
        (home / name).touch()
    environment = {"PATH": f"{home}/bin:{os.environ['PATH']}", "BATON_CA_FILE": authority.file("ca.pem"), "BATON_TOKEN_FILE": str(secret),
                   "BATON_ENDPOINT": f"https://127.0.0.1:{free_port()},https://127.0.0.1:{node.http_port}"}  # fmt: skip

    def run(code, token, baton="/bin/false", batond="/bin/false"):
        for name, program in (("baton", baton), ("batond", batond)):
            (home / "bin" / name).unlink(missing_ok=True)
            (home / "bin" / name).symlink_to(program)
        secret.write_text(token, encoding="ascii")
        done = subprocess.run([MAKE_CERTS.with_name("backup.sh"), home, "3"], env=environment, capture_output=True, text=True, check=False)
        equal(done.returncode, code, f"exit code: {done.stderr}")
        return sorted(path.name for path in home.glob("baton-*"))

    for program in ({"baton": harness.BATON}, {"batond": harness.BATOND}):
        (home / "baton-2026-01-01.backup").touch()
        equal(run(1, "of nobody", **program), ["baton-2026-01-01.backup", *kept], "with a wrong token")
        equal(run(1, node.secret), ["baton-2026-01-01.backup", *kept], "when inspect finds damage")
        *older, newest = run(0, node.secret, **program)
        equal(older, kept, "the oldest has gone")
        equal(inspect(str(home / newest))["kind"], "backup", newest)
        (home / newest).unlink()


# ---- between nodes ----


class Guarded(Cluster):
    """Three nodes behind mutual TLS."""

    def __init__(self, authority):
        super().__init__()
        authority.guard(self)


@marks.takes(10)
def test_a_cluster_behind_tls():
    authority = Authority()
    with Guarded(authority) as cluster:
        cluster.start()
        loads = run_load(cluster.nodes, threads=2)
        wait_for(lambda: all(len(load.granted) > 5 for load in loads), "locks are granted through every node", nodes=cluster.nodes)
        authority.make("newer,127.0.0.1")
        for node in cluster.nodes:
            authority.give("newer", node.name)
            node.signal(signal.SIGHUP)
            wait_for(lambda node=node: "certificates reloaded" in node.log, "new certificates", nodes=[node])
        leader = cluster.leader()
        leader.kill()
        cluster.wait_ready(cluster.running())
        leader.start()
        cluster.wait_ready()
        granted = end_load(loads)
        for node in cluster.nodes:
            check_held(node, granted)
        return f"{len(granted)} grants, renewed certificates and another leader meanwhile"


def first_word(context):
    """What a client of HTTPS says first."""
    heard, said = ssl.MemoryBIO(), ssl.MemoryBIO()
    try:
        context.wrap_bio(heard, said, server_hostname="127.0.0.1").do_handshake()
    except ssl.SSLWantReadError:
        return said.read()


class StepwiseClient:
    """A client of HTTPS that has connected, and sends only when it is told to."""

    def __init__(self, node):
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = node.tls.wrap_bio(self.incoming, self.outgoing, server_hostname="127.0.0.1")
        self.socket = socket.create_connection(("127.0.0.1", node.http_port), timeout=60)
        with contextlib.suppress(ssl.SSLWantReadError):
            self.tls.do_handshake()

    def close(self):
        self.socket.close()

    def send(self, length=-1):
        self.socket.sendall(self.outgoing.read(length))

    def receiving(self, call):
        while True:
            try:
                return call()
            except ssl.SSLWantReadError:
                received = self.socket.recv(65536)
                check(received, "the node keeps the connection")
                self.incoming.write(received)

    def prepare_request(self):
        """The rest of the handshake and a request are then ready to be sent."""
        self.receiving(self.tls.do_handshake)
        self.tls.write(b"GET /health/live HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")

    def status(self):
        return int(self.receiving(self.tls.read).split()[1])


@marks.unsanitized
def test_a_pending_handshake_costs_no_cpu_and_does_not_delay_a_stop():
    authority = Authority()
    authority.make("n1,127.0.0.1")
    mutual = ["--tls-ca", authority.file("ca.pem"), "--request-timeout", "60000"]
    nodes = [single(authority, *mutual, *mode).start().wait_ready() for mode in ([], ["--http-compat"])]
    with contextlib.ExitStack() as stack:
        halfway = []
        for node in nodes:
            for port, length in itertools.product((node.http_port, node.raft_port), (None, 10)):
                stack.enter_context(socket.create_connection(("127.0.0.1", port), timeout=60)).sendall(first_word(node.tls)[:length])
            for is_in_request in (False, True):  # half a record of the handshake's end, or of the request
                halfway.append(client := stack.enter_context(contextlib.closing(StepwiseClient(node))))
                client.send()
                client.prepare_request()
                client.send(client.outgoing.pending - 10 if is_in_request else 20)
            equal(node.acquire("served").status, 201, "another client's request")
        before = [cpu.used_seconds(node) for node in nodes]
        time.sleep(2)
        for node, seconds in zip(nodes, before):
            used = cpu.used_seconds(node) - seconds
            check(used < 0.2, f"the node with {node.flags} used {used:.2f} s of CPU time in 2 s")
        for client in halfway:
            client.send()
            equal(client.status(), 200, "the response after the rest of the record")
        for node in nodes:
            equal(node.stop(), 0, "the exit code")


@marks.takes(10)
def test_pending_handshakes_outlast_a_crowd_and_a_new_certificate():
    authority = Authority()
    authority.make("n1,127.0.0.1", "next,n1,127.0.0.1")
    node = single(authority, "--request-timeout", "120000").start().wait_ready()
    with contextlib.ExitStack() as stack:
        first = certificate_of(node)
        crowd = [stack.enter_context(contextlib.closing(StepwiseClient(node))) for _ in range(300)]
        crowd[0].send(10)
        for client in crowd[1:]:
            client.send()
        for client in crowd[1:]:
            client.prepare_request()
        authority.give("next", "n1")
        node.signal(signal.SIGHUP)
        wait_for(lambda: certificate_of(node) != first, "new connections get the new certificate", nodes=[node])
        crowd[0].send()
        crowd[0].prepare_request()
        node.signal(signal.SIGSTOP)  # so that it finds them all ready at once
        for client in crowd:
            client.send()
        node.signal(signal.SIGCONT)
        equal([client.status() for client in crowd], [200] * len(crowd), "the responses")


@marks.unsanitized
@marks.takes(10)
def test_hundreds_of_handshakes_at_once_dont_cost_leadership():
    authority, longest = Authority(), []
    for mode in ([], ["--http-compat"]):
        with Guarded(authority) as cluster:
            leader = cluster.start(extra=["--log-level", "debug", *mode]).leader()
            crowd = []
            for word in [first_word(leader.tls) for _ in range(600)]:
                crowd.append(socket.create_connection(("127.0.0.1", leader.http_port), timeout=60))
                crowd[-1].sendall(word)  # at once: in compatibility mode, who is silent for a second gives way to the next
            for client in crowd:
                check(client.recv(1), "each is answered")
                client.close()
            check("leadership ended" not in leader.log, "it leads still")
            longest.append(cpu.longest_turn_ms(leader.log))
    check(max(longest) < 150, f"a turn of the loop took {max(longest):.0f} ms of CPU time, half of the default election timeout")
    return f"the longest turn took {max(longest):.0f} ms of CPU time"


@marks.takes(10)
def test_a_node_joins_and_another_leaves_behind_tls_with_tokens():
    authority, tokens = Authority(), TokenFile()
    with Guarded(authority) as cluster:
        authority.make("n4,127.0.0.1")
        for node in cluster.nodes:
            node.flags += ["--tokens", tokens.path]
            node.secret = tokens.secrets["root"]
        n1, n2, n3 = cluster.start().nodes
        token = n1.acquire("kept").json["token"]
        http, raft = free_port(), free_port()
        flags = ["--http", f"127.0.0.1:{http}", "--raft", f"127.0.0.1:{raft}", "--tls-ca", authority.file("ca.pem"),
                 "--tls-cert", authority.file("n4.pem"), "--tls-key", authority.file("n4.key"), "--tokens", tokens.path]  # fmt: skip
        n4 = Node("n4", os.path.join(cluster.home, "n4"), flags, http, raft)
        n4.tls, n4.secret = authority.context(), tokens.secrets["root"]
        cluster.nodes.append(n4)
        secret = os.path.join(cluster.home, "secret")
        join = ["--join", f"https://127.0.0.1:{n1.http_port},https://127.0.0.1:{n2.http_port}", "--join-token-file", secret]
        n4.start(extra=join)
        equal(n4.wait_exit(), 64, "without the file")
        check(f"can't read {secret}" in n4.log, "it says what is missing")
        with open(secret, "w", encoding="utf-8") as file:
            file.write("wrong\n")
        n4.start(extra=join)
        wait_for(lambda: "not joined yet" in n4.log, "a wrong token is refused", nodes=[n4])
        with open(secret, "w", encoding="utf-8") as file:
            file.write(f"{n4.secret}\n")
        wait_voters(["n1", "n2", "n3", "n4"], cluster.nodes)
        equal(n4.status("kept").json["holders"][0]["token"], token, "the lock")
        equal(ask_until_decided(n4, "DELETE", "/cluster/members/n3").status, 202, "n3 is to go")
        equal(n3.wait_exit(), 65, "it ends")
        n3.start()  # and asks the others again
        equal(n3.wait_exit(), 65, "it ends once more")
        wait_voters(["n1", "n2", "n4"], [n1, n2, n4])
        for node in cluster.nodes:
            check(n4.secret not in node.log, "the secret isn't logged")


@marks.takes(10)
def test_who_shows_no_right_certificate_stays_outside():
    authority, foreign = Authority(), Authority()
    foreign.make("n3,127.0.0.1")
    with Guarded(authority) as cluster:
        n1, n2, n3 = cluster.start().nodes
        n3.signal(signal.SIGTERM)
        equal(n3.wait_exit(), 0, "n3 stops")
        for ending in ("pem", "key"):
            shutil.copy(authority.file(f"n3.{ending}"), authority.file(f"right.{ending}"))
        authority.make("old,127.0.0.1", days=1, days_ago=2)
        authority.make("other")  # neither n3 nor its host
        for ending in ("pem", "key"):
            shutil.copy(foreign.file(f"n3.{ending}"), authority.file(f"foreign.{ending}"))
        n3.tls.check_hostname, n3.tls.verify_mode = False, ssl.CERT_NONE
        reasons = {"foreign": "was rejected", "old": "expired", "other": "its certificate is neither for n3 nor for 127.0.0.1"}
        for wrong, why in reasons.items():
            authority.give(wrong, "n3")
            said = {node: node.log.count(why) for node in (n1, n2)}
            n3.start()
            wait_for(lambda: any(node.log.count(why) > said[node] for node in said), f"{wrong}: {why!r}", nodes=cluster.nodes)  # noqa: B023
            check(not n3.ready, f"n3 isn't let in with {wrong}")
            if wrong != "other":
                n3.kill()
        authority.give("right", "n3")
        n3.signal(signal.SIGHUP)
        cluster.wait_ready()  # without another start
        equal(n1.acquire("still").status, 201, "the others have served all the time")


def test_plain_text_and_strangers_are_closed_at_the_raft_port():
    authority = Authority()
    with Guarded(authority) as cluster:
        n1 = cluster.start().nodes[0]
        answer = raw_exchange(n1.raft_port, seal(1, hello_body("n2", "n1", bytes(16), bytes(16))))
        check(answer is not None and b"n1" not in answer, f"plain text is closed: {answer!r}")
        wait_for(lambda: "it doesn't use TLS, and this node does" in n1.log, "the log tells of it", nodes=[n1])
        context = authority.context()
        with socket.create_connection(("127.0.0.1", n1.raft_port), timeout=20) as plain:
            try:
                with context.wrap_socket(plain, server_hostname="127.0.0.1") as connection:
                    connection.sendall(seal(1, hello_body("n2", "n1", bytes(16), bytes(16))))
                    equal(connection.recv(100), b"", "without a certificate")
            except OSError:
                pass  # an alert, or a reset
        cluster.wait_ready()


def test_make_certs_refuses_what_no_node_could_use():
    authority = Authority()
    authority.make("n1,127.0.0.1")
    before = {path.name: path.read_bytes() for path in pathlib.Path(authority.path).iterdir()}
    for node, days, cause in (("ca", "1", "authority"), ("n 1", "1", "NODE"), ("n1", "0", "DAYS"), ("n1,127.0.0.1:7420", "1", "HOST")):
        done = subprocess.run([MAKE_CERTS, authority.path, node], env={**os.environ, "DAYS": days}, capture_output=True, text=True)
        check(done.returncode != 0 and cause in done.stderr, f"{node}: {done}")
    equal({path.name: path.read_bytes() for path in pathlib.Path(authority.path).iterdir()}, before, "the files")
