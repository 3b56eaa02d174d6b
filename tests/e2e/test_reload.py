"""Token, certificate, key and CA files are reloaded without a signal, and what would lock somebody out is refused."""

import os
import pathlib
import signal
import ssl

import marks
from certificates import Issuer
from client_setups import fault_library
from harness import ROOT, Cluster, check, equal, unique, wait_for
from test_client_tls import https_node
from test_health import wait_gone, wait_reason
from test_tls import certificate_of
from test_tokens import TokenFile, bearer

REFUSED = "certificates not reloaded"


def shows(node, pair):
    leaf = pair[0].decode().partition("-----END CERTIFICATE-----")
    return certificate_of(node) == ssl.PEM_cert_to_DER_cert(leaf[0] + leaf[1])


def wait_shown(node, pair):
    wait_for(lambda: shows(node, pair), "the new certificate is shown", pause=0.1, nodes=[node])


def write_pair(node, pair):
    node.certificate.write_bytes(pair[0])
    node.key.write_bytes(pair[1])


def refuses(node, change, reason, kept):
    """After `change()` the log gives `reason`, and the certificate `kept` stays."""
    before = len(node.log)
    change()
    wait_for(lambda: any(REFUSED in line and reason in line for line in node.log[before:].splitlines()),
             f"it is refused: {reason}", nodes=[node])  # fmt: skip
    check(shows(node, kept), f"the certificate stays: {reason}")


def let_polls_pass(node, tokens, changes):
    """A change takes two polls."""
    for _ in range(changes):
        name = unique("clock")
        secret = tokens.add(name, "read")
        before = node.log.count("tokens reloaded")
        wait_for(lambda before=before: node.log.count("tokens reloaded") > before, "the tokens are reloaded", nodes=[node])
        equal(node.request("GET", "/locks", headers=bearer(secret)).status, 200, "a new token")


def publish(volume, files):
    """Updates a Secret's volume as the kubelet does: a new directory, and one symlink that is swapped."""
    directory = volume / unique("..version")
    directory.mkdir(parents=True)
    for name, text in files.items():
        (directory / name).write_bytes(text)
    (volume / "..data_tmp").symlink_to(directory.name)
    (volume / "..data_tmp").replace(volume / "..data")
    for name in files:
        if not (volume / name).is_symlink():
            (volume / name).unlink(missing_ok=True)
            (volume / name).symlink_to(f"..data/{name}")


@marks.takes(10)
def test_files_are_reloaded_however_they_are_replaced():
    ca, tokens = Issuer("CA"), TokenFile()
    node = https_node(ca.issue(), "--tokens", tokens.path)
    node.secret = tokens.secrets["root"]
    node.start().wait_ready()
    write_pair(node, pair := ca.issue())
    wait_shown(node, pair)
    for file, text in zip((node.certificate, node.key), pair := ca.issue(), strict=True):
        file.with_suffix(".new").write_bytes(text)
        file.with_suffix(".new").replace(file)
    wait_shown(node, pair)
    for _ in range(2):
        pair = ca.issue()
        publish(node.key.parent, {"tls.crt": pair[0], "tls.key": pair[1]})
        wait_shown(node, pair)
    del tokens.lines["root"]
    let_polls_pass(node, tokens, 1)
    equal(node.request("GET", "/locks").status, 401, "a removed token")
    equal(node.stop(), 0, "exit code")


@marks.takes(20)
def test_a_change_in_progress_keeps_the_old_files_and_is_logged_once():
    root, tokens = Issuer("root"), TokenFile()
    ca = Issuer("intermediate", root)
    intermediate = ca.certificate.read_bytes()
    old, new = [(leaf + intermediate, key) for leaf, key in (ca.issue(), ca.issue())]
    node = https_node(old, "--tokens", tokens.path)
    node.secret = tokens.secrets["root"]
    node.start().wait_ready()
    refuses(node, lambda: node.key.write_bytes(new[1]), "do not match", old)
    let_polls_pass(node, tokens, 3)
    equal(node.log.count(REFUSED), 1, "complaints about one state of the files")
    refuses(node, lambda: node.certificate.write_bytes(new[0][:-100]), "truncated", old)
    refuses(node, lambda: node.certificate.write_bytes(new[0].removesuffix(intermediate)), "incomplete chain", old)
    refuses(node, node.certificate.unlink, "No such file", old)
    check("No such file" in wait_reason(node, "certificates_not_reloaded", 200, "degraded"), "/health has the cause")
    node.certificate.write_bytes(new[0])
    wait_shown(node, new)
    wait_gone(node, "certificates_not_reloaded")
    os.truncate(tokens.path, os.path.getsize(tokens.path) - 20)
    wait_for(lambda: "tokens not reloaded" in node.log, "half a token is refused", nodes=[node])
    equal(node.request("GET", "/locks").status, 200, "the old tokens")
    check(": line " in wait_reason(node, "tokens_not_reloaded", 200, "degraded"), "/health names the line")
    tokens.write()
    node.signal(signal.SIGHUP)
    wait_gone(node, "tokens_not_reloaded")
    node.kill()


@marks.root
def test_a_mount_that_hides_a_new_tokens_file_is_reported() -> None:
    tokens = TokenFile()
    mounted = pathlib.Path(ROOT, unique("mounted"))
    mounted.touch()
    with Cluster(size=1, flags=["--tokens", str(mounted)]) as cluster:
        (node,) = cluster.nodes
        node.start(wrapper=["unshare", "--mount", "sh", "-c", 'mount --bind "$1" "$2" && shift 2 && exec "$@"', "sh", tokens.path, str(mounted)])
        node.wait_ready()
        tokens.add("new", "read")
        check("mount its directory" in wait_reason(node, "tokens_not_reloaded", 200, "degraded"), "/health has the cause")


def hang_up_with(node, pair):
    write_pair(node, pair)
    node.signal(signal.SIGHUP)


@marks.takes(10)
def test_a_wrong_name_or_validity_period_is_refused():
    ca = Issuer("CA")
    node = https_node(old := ca.issue("DNS:n1,IP:127.0.0.1,DNS:balancer")).start().wait_ready()
    for pair, reason in (
        (ca.issue("DNS:elsewhere"), "wrong name"),
        (ca.issue("DNS:n1"), "wrong name"),
        (ca.issue(starts_in_days=-40), "has expired"),
        (ca.issue(starts_in_days=2), "not yet valid"),
    ):
        refuses(node, lambda pair=pair: hang_up_with(node, pair), reason, old)
    narrower = ca.issue("DNS:balancer")
    refuses(node, lambda: write_pair(node, narrower), "no longer for 127.0.0.1", old)
    node.signal(signal.SIGHUP)
    wait_shown(node, narrower)
    write_pair(node, pair := ca.issue("DNS:balancer", starts_in_days=4 / 86400))
    wait_shown(node, pair)  # once it is valid, without another change
    node.kill()


def test_a_certificate_for_a_load_balancer_alone_is_renewed():
    ca = Issuer("CA")
    node = https_node(ca.issue("DNS:locks.example.org"), "--tls-ca", ca.certificate).start().wait_ready()
    for names in ("DNS:locks.example.org", "DNS:*.example.org", "DNS:*.example.org", "DNS:locks.example.org"):
        hang_up_with(node, pair := ca.issue(names))
        wait_shown(node, pair)
    refuses(node, lambda: hang_up_with(node, ca.issue("DNS:other.example.org")), "wrong name", pair)
    node.kill()


@marks.takes(15)
def test_a_cluster_changes_its_ca_without_a_signal():
    old, new = Issuer("old CA"), Issuer("new CA")
    with Cluster() as cluster:
        volumes = {node: pathlib.Path(cluster.home, f"{node.name}-tls") for node in cluster.nodes}

        def give(node, pair, *trusted):
            cas = b"".join(ca.certificate.read_bytes() for ca in trusted)
            publish(volumes[node], {"tls.crt": pair[0], "tls.key": pair[1], "ca.crt": cas})

        pairs = {}
        for node, volume in volumes.items():
            pairs[node] = old.issue(f"DNS:{node.name},DNS:balancer")
            give(node, pairs[node], old)
            node.flags += [f"--tls-cert={volume}/tls.crt", f"--tls-key={volume}/tls.key", f"--tls-ca={volume}/ca.crt"]
            node.tls = ssl.create_default_context()
            node.tls.check_hostname, node.tls.verify_mode = False, ssl.CERT_NONE
        n1 = cluster.start().nodes[0]
        for pair, reason in (
            (old.issue("DNS:n2,DNS:balancer"), "the other nodes expect n1"),
            (Issuer("intermediate", old).issue("DNS:n1,DNS:balancer"), "incomplete chain: the issuer CN=intermediate"),
        ):
            refuses(n1, lambda pair=pair: give(n1, pair, old), reason, pairs[n1])
        for node in cluster.nodes:
            pairs[node] = new.issue(f"DNS:{node.name},DNS:balancer")
            give(node, pairs[node], new)
        for node in cluster.nodes:
            wait_shown(node, pairs[node])
        n1.kill()
        n1.start()
        cluster.wait_ready()


def test_a_file_that_hangs_stalls_nothing():
    tokens, gate = TokenFile(), pathlib.Path(ROOT, unique("gate"))
    with Cluster(size=1, flags=["--tokens", tokens.path]) as cluster:
        node = cluster.nodes[0]
        node.secret = tokens.secrets["root"]
        cluster.start(env={**fault_library("open_faults"), "OPEN_FAULTS_PATH": tokens.path, "OPEN_FAULTS_GATE": str(gate)})
        gate.touch()
        wait_for(gate.read_bytes, "a read of the token file hangs", nodes=[node])
        equal(node.acquire("meanwhile").status, 201, "an acquire")
        node.signal(signal.SIGTERM)
        wait_for(lambda: "stopping" in node.log, "it begins to stop")
        gate.unlink()
        equal(node.wait_exit(), 0, "exit code")
