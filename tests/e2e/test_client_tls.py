"""A CA file is the only trust, errors name their cause, and running clients follow replaced CA and token files."""

import contextlib
import os
import pathlib
import signal
import socket
import ssl
import struct
import subprocess
import threading

import harness
import marks
from certificates import Issuer
from client_setups import recent_libcurl, with_mount, with_system_ca
from harness import ROOT, Node, check, equal, free_port, unique, wait_for
from program import OK, UNAVAILABLE, Client
from test_tokens import TokenFile

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]


def bare_node(name, *flags):
    http, raft = free_port(), free_port()
    addresses = ["--http", f"127.0.0.1:{http}", "--raft", f"127.0.0.1:{raft}"]
    return Node(name, os.path.join(ROOT, unique("tls")), [*addresses, *map(str, flags)], http, raft)


def https_node(pair, *flags):
    """A single node with this certificate and key, in the files `node.certificate` and `node.key`. Not yet started."""
    home = pathlib.Path(ROOT, unique("secret"))
    home.mkdir()
    node = bare_node("n1", "--tls-cert", home / "tls.crt", "--tls-key", home / "tls.key", *flags)
    node.certificate, node.key = home / "tls.crt", home / "tls.key"
    node.certificate.write_bytes(pair[0])
    node.key.write_bytes(pair[1])
    node.url = f"https://127.0.0.1:{node.http_port}"
    node.tls = ssl.create_default_context()
    node.tls.check_hostname, node.tls.verify_mode = False, ssl.CERT_NONE
    return node


@marks.takes(15)
@marks.root
def test_a_ca_file_replaces_the_systems_cas():
    public, ours = Issuer("public CA"), Issuer("cluster CA")
    system = with_system_ca(public.certificate)
    impostor = https_node(public.issue()).start().wait_ready()
    backups = pathlib.Path(ROOT, unique("backups"))
    backups.mkdir()
    path = f"{os.path.dirname(harness.BATON)}:{os.environ['PATH']}"
    guard = [REPOSITORY / "openapi/examples/guard.sh", "guarded", "--cron", "@daily", "--", "true"]
    for command in ([harness.BATON, "health"], [REPOSITORY / "deploy/backup.sh", backups, "1"], guard):
        for ca_file, is_trusted in (({}, True), ({"BATON_CA_FILE": str(ours.certificate)}, False)):
            environment = {"PATH": path, "BATON_ENDPOINT": impostor.url, **ca_file}
            done = subprocess.run([*system, *command], env=environment, capture_output=True, timeout=60, check=False)
            equal(done.returncode == 0, is_trusted, f"whether {command[0]} with {ca_file} trusts it ({done.stderr})")
    bare = {"PATH": path, "BATON_ENDPOINT": impostor.url.replace("https://", ""), "BATON_CA_FILE": str(public.certificate)}
    for command in ([harness.BATON, "health"], [guard[0], "bare", *guard[2:]]):
        done = subprocess.run(command, env=bare, capture_output=True, timeout=60, check=False)
        equal(done.returncode, 0, f"{command[0]} with a CA file and no scheme ({done.stderr})")
    joiner = bare_node("n2", "--join", impostor.url, "--join-ca", ours.certificate).start(wrapper=system)
    wait_for(lambda: "unknown CA" in joiner.log, "--join-ca rejects it", nodes=[joiner])
    equal(len(impostor.request("GET", "/cluster").json["nodes"]), 1, "members")
    joiner.kill()
    impostor.kill()


@marks.root
def test_batond_health_does_not_load_the_systems_cas():
    """It verifies nothing, and parsing them would be most of its CPU time. The one here is a FIFO, so opening it blocks."""
    store = pathlib.Path(ROOT, unique("certs"))
    store.mkdir()
    os.mkfifo(store / "fifo")
    (store / "ca-certificates.crt").symlink_to("fifo")
    system = with_mount(str(store), "/etc/ssl/certs")
    node = https_node(Issuer("cluster CA").issue()).start().wait_ready()
    done = subprocess.run([*system, harness.BATOND, "health", *node.flags], capture_output=True, timeout=20, check=False)
    equal((done.returncode, done.stderr), (0, b""), "batond health")
    node.kill()


def errors_name_their_cause(**variables):
    root, foreign = Issuer("cluster CA"), Issuer("foreign CA")
    intermediate = Issuer("intermediate CA", root)
    leaf, key = intermediate.issue()
    stranger, strangers_key = foreign.issue()
    cases = [
        ((stranger + foreign.certificate.read_bytes(), strangers_key), "unknown CA"),
        ((leaf, key), "incomplete chain"),
        (root.issue("DNS:elsewhere"), "wrong name"),
        (root.issue(starts_in_days=-40), "has expired"),
        (root.issue(starts_in_days=2), "not yet valid"),
        ((leaf + intermediate.certificate.read_bytes(), key), None),
    ]
    for pair, cause in cases:
        node = https_node(pair).start().wait_ready()
        client = Client(BATON_ENDPOINT=node.url, BATON_CA_FILE=str(root.certificate), **variables)
        if cause is None:
            client.done("health")
        else:
            said = client.refused("health", "--timeout", "20s", code=UNAVAILABLE)
            check(cause in said, f"the error says {cause!r}: {said}")
        node.kill()


@marks.takes(10)
def test_errors_name_their_cause():
    errors_name_their_cause()


@marks.other_programs
def test_errors_name_their_cause_with_a_recent_libcurl():
    errors_name_their_cause(**recent_libcurl())


def test_a_reset_during_the_handshake_is_a_failed_handshake():
    with socket.create_server(("127.0.0.1", 0)) as server:
        url = f"https://127.0.0.1:{server.getsockname()[1]}"
        client = Client(BATON_ENDPOINT=url, BATON_CA_FILE=str(Issuer("cluster CA").certificate))
        threading.Thread(target=reset_connections, args=(server,), daemon=True).start()
        said = client.refused("health", "--timeout", "20s", code=UNAVAILABLE)
        server.shutdown(socket.SHUT_RDWR)
    check("the handshake failed" in said, said)


def reset_connections(server):
    """Resets each connection after its first bytes, until `server` is shut down."""
    with contextlib.suppress(OSError):
        while True:
            with server.accept()[0] as connection:
                connection.recv(1)
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


def replaced_files_are_followed(**variables):
    old, new, tokens = Issuer("old CA"), Issuer("new CA"), TokenFile()
    ca_file, secret = pathlib.Path(ROOT, unique("ca")), pathlib.Path(ROOT, unique("secret"))
    ca_file.write_bytes(old.certificate.read_bytes())
    secret.write_text(tokens.add("old", "lock"), encoding="ascii")
    node = https_node(old.issue(), "--tokens", tokens.path)
    node.secret = tokens.secrets["root"]
    node.start().wait_ready()
    client = Client(BATON_ENDPOINT=node.url, BATON_CA_FILE=str(ca_file), BATON_TOKEN_FILE=str(secret), **variables)
    equal(node.request("PUT", "/schedules/long", {"safety_margin_ms": 0}).status, 200, "policy")
    watch = client.start("watch", "--renewals", "--only", "renewed", stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)
    job = client.start("run", "long", "--ttl", "12s", "--kill-after", "1s", "--", "cat", stdin=subprocess.PIPE)
    check(harness.readable(watch.stdout, 30) and watch.stdout.readline(), "a renewal is seen")
    secret.write_text(tokens.add("new", "lock"), encoding="ascii")
    del tokens.lines["old"]
    tokens.write()
    ca_file.write_bytes(new.certificate.read_bytes())
    node.kill()
    for file, text in zip((node.certificate, node.key), new.issue(), strict=True):
        file.write_bytes(text)
    node.start().wait_ready()
    check(harness.readable(watch.stdout, 30) and watch.stdout.readline(), "a renewal is seen with the new CA and token")
    job.communicate(timeout=30)
    equal(job.returncode, OK, "baton run")
    watch.send_signal(signal.SIGTERM)
    node.kill()


@marks.takes(10)
def test_running_clients_follow_replaced_files():
    replaced_files_are_followed()


@marks.takes(10)
@marks.other_programs
def test_running_clients_follow_replaced_files_with_a_recent_libcurl():
    replaced_files_are_followed(**recent_libcurl())
