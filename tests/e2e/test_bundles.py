"""`baton init` and `baton bundle`, and their bundles on real nodes."""

import concurrent.futures
import json
import pathlib
import re
import socket
import ssl
import subprocess
import time

import harness
import marks
from harness import check, equal, free_port, unique
from receivers import Webhook
from test_setup import Host, Issuer


def baton(*words: object, code: int = 0, says: str = "") -> str:
    return Host().run(harness.BATON, *words, code=code, says=says)


def entry(name: str) -> str:
    return f"{name}=127.0.0.1:{free_port()}:{free_port()}"


def init(*words: str) -> pathlib.Path:
    directory = pathlib.Path(harness.ROOT, unique("cluster"))
    baton("init", directory, *words, says="batond setup n1.bundle")
    return directory


def contents(directory: pathlib.Path) -> dict[str, str]:
    return {path.name: path.read_text() for path in directory.iterdir()}


def test_init_keeps_secrets_apart_and_never_overwrites() -> None:
    nodes = ["n1=10.0.0.1", "n2=[fd00::2]:8000", "n3=db3.example:1:9"]
    ca = init(*nodes)
    files = contents(ca)
    equal([path for path in [ca, *ca.iterdir()] if path.stat().st_mode & 0o077], [], "files that others can read")
    equal({name for name, text in files.items() if files["ca.key"].split("\n")[2] in text}, {"ca.key"}, "the CA's key")
    for bundle in ("hosts.bundle", "admin.bundle"):
        secret = json.loads(files[bundle])["token"]
        equal({name for name, text in files.items() if secret in text}, {bundle, "state.json"}, "files with the token")
    (ca / "n2.bundle").unlink()
    baton("init", ca, *nodes, says="unchanged")
    baton("init", ca, "n1=10.0.0.9", code=1, says="already has a cluster")
    equal(contents(ca), files, "the files after repeats")
    (ca / "ca.key").write_text(contents(init("n1=a"))["ca.key"])
    baton("bundle", "renew", ca, code=1, says="ca.key is not the file")
    (ca / "state.json").write_text(files["state.json"].replace("10.0.0.1", "10.0.0.9"))
    baton("bundle", "list", ca, code=1, says="damaged")
    (ca / "state.json").unlink()
    baton("init", ca, *nodes, code=1, says="already has a CA")


def test_init_warns_if_nobody_will_be_notified() -> None:
    def run(*options: str) -> tuple[str, str]:
        directory = str(pathlib.Path(harness.ROOT, unique("cluster")))
        done = subprocess.run([harness.BATON, "init", directory, "n1=a", *options], capture_output=True, text=True, timeout=60, check=True)
        return re.sub(r"expire at \S+", "expire", done.stdout.replace(directory, "DIR")), done.stderr.replace(directory, "DIR")

    webhook = pathlib.Path(harness.ROOT, unique("webhook"))
    webhook.write_text("https://hooks.example/1\n")
    out, warning = run()
    check("nobody will be notified" in warning and "baton bundle set-receiver DIR --webhook-file FILE" in warning, warning)
    equal(run("--notify-command", "logger"), (out, ""), "with a command")
    equal(run("--webhook-file", str(webhook)), (out, ""), "with a webhook")


def test_the_heartbeat_reaches_the_notifier_and_outlasts_other_changes() -> None:
    def with_url(directory: pathlib.Path, switch: Webhook) -> set[str]:
        return {name for name, text in contents(directory).items() if switch.secret in text}

    def pings_of_a_test(switch: Webhook) -> int:
        before = switch.pings
        node.run(harness.BATON, "service", "notify", "--root", node.root, "--test")
        return switch.pings - before

    with Webhook() as first, Webhook() as second, Host() as node:
        ca = init(entry("n1"), "--notify-command", "cat", "--heartbeat-file", first.url_file)
        equal(with_url(ca, first), {"n1.bundle", "state.json"}, "files with the URL")
        node.start_node(ca / "n1.bundle")
        equal((node.etc / "heartbeat").stat().st_mode & 0o077, 0, "the access of others")
        equal(pings_of_a_test(first), 1, "requests after the setup")
        baton("bundle", "set-receiver", ca, "--notify-command", "tac")
        node.node(ca / "n1.bundle")
        equal(pings_of_a_test(first), 1, "requests with another receiver")
        baton("bundle", "set-receiver", ca, "--heartbeat-file", second.url_file)
        node.node(ca / "n1.bundle")
        equal(pings_of_a_test(second), 1, "requests to a new URL")
        check("tac" in (node.etc / "notify.env").read_text(), "a new URL keeps the receiver")
        node.client(ca / "hosts.bundle", "--notify-command", "cat")
        equal(pings_of_a_test(second), 1, "requests after the setup of a job host with its own receiver")
        rebuilt = pathlib.Path(harness.ROOT, unique("cluster"))
        baton("bundle", "replace-ca", rebuilt, "--from", node.etc)
        equal(with_url(rebuilt, second), {"n1.bundle", "state.json"}, "rebuilt files with the URL")
        baton("bundle", "set-receiver", ca, "--heartbeat-file", "/dev/null")
        node.node(ca / "n1.bundle")
        equal(pings_of_a_test(second), 0, "requests after the removal")


def test_bad_arguments_leave_nothing() -> None:
    ca = pathlib.Path(harness.ROOT, unique("cluster"))
    cases = {
        "is not NAME=HOST": ["n1", "n1=", "n1=::1", "n1=[::1", "n1=0.0.0.0", "n1=10.0.0.256", "n1=a:65535", "n1=a:1:1", "n1=a,"],
        "already the name": ["hosts=a", "Admin=a", "n1=a n1=b"],
        "same address": ["n1=a n2=A:7421"],
        "must be": ["../n1=a", "n1=a --san a,b"],
        "URL is a secret": ["n1=a --webhook-file https://hooks.example/1"],
        "name to --heartbeat-file": ["n1=a --notify-command cat --heartbeat-file https://hooks.example/1"],
        "needs a receiver": ["n1=a --heartbeat-file /dev/null"],
        "--days": ["n1=a --days 0"],
    }
    for message, lines in cases.items():
        for line in lines:
            baton("init", ca, *line.split(), code=64, says=message)
            check(not ca.exists(), f"{line} leaves no directory")


def test_simultaneous_changes_are_all_kept() -> None:
    ca = init("n1=a")
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(lambda i: baton("bundle", "add-host", ca, f"web-{i}"), range(6)))
    equal(baton("bundle", "list", ca).count("bound"), 6, "bound tokens")


def test_a_token_keeps_its_prefixes_until_others_are_given() -> None:
    ca = init("n1=a")

    def prefixes_of(name: str) -> list[str]:
        lines = json.loads((ca / "n1.bundle").read_text())["tokens"].splitlines()
        return [line.split()[2] for line in lines if line.startswith(name)]

    for verb, name in (("add-host", "web"), ("add-reader", "viewer")):
        for wrong in ("", "web", "web.*,", "web.* db.*", ",".join(["a*"] * 17)):
            baton("bundle", verb, ca, name, "--prefixes", wrong, code=64, says="--prefixes")
        baton("bundle", verb, ca, name, "--prefixes", "web.*,cache.*")
        baton("bundle", verb, ca, name, says="already has a token")
        baton("bundle", "rotate", ca, name)
        equal(prefixes_of(name), ["web.*,cache.*"] * 2, "the new and the retired secret")
        baton("bundle", "list", ca, says="prefixes web.*,cache.*")
        baton("bundle", verb, ca, name, "--prefixes", "*", says="new prefixes")
        equal(prefixes_of(name), ["*"] * 2, "after a change")


def test_bundle_from_the_future_is_refused() -> None:
    Host().refuses(Issuer("n1").bundle("n1", valid_from_s=int(time.time()) + 3600), says="not yet valid")


def test_only_a_replaced_founder_of_three_joins() -> None:
    ca = init("n1=a", "n2=b", "n3=c")
    baton("bundle", "replace-node", ca, "n2")
    equal({name for name, text in contents(ca).items() if "join_token" in text}, {"n2.bundle"}, "bundles that join")


@marks.takes(10)
def test_an_edit_hides_no_revocation() -> None:
    ca = init(entry("n1"))
    node = Host()
    tokens = node.etc / "tokens"
    baton("bundle", "add-host", ca, "web")
    node.node(ca / "n1.bundle")
    tokens.write_text(tokens.read_text().rstrip() + " max_schedules=50\n")
    baton("bundle", "revoke", ca, "web")
    node.node(ca / "n1.bundle", code=1, says="still accepts revoked")
    (node.etc / "tokens.new").unlink()
    node.node(ca / "n1.bundle", code=1, says="still accepts revoked")
    (node.etc / "tokens.new").rename(tokens)
    node.node(ca / "n1.bundle")


def test_a_bound_token_must_fit_the_agents_holder() -> None:
    ca = init(entry("n1"))
    baton("bundle", "add-host", ca, "web")
    host = Host()
    host.etc.mkdir(parents=True, exist_ok=True)
    (host.etc / "agent.yaml").write_text("holder: 'mine' # by hand\n")
    host.client(ca / "web.bundle", code=1, says="--holder mine")
    check(not (host.etc / "client-token").exists(), "no token is installed")
    host.client(ca / "hosts.bundle", "--wait", "0", code=125, says="agent.yaml is invalid")
    (host.etc / "agent.yaml").write_text("jobs: [\n")
    host.client(ca / "web.bundle", code=1, says="correct that file first")
    (host.etc / "agent.yaml").unlink()
    host.client(ca / "web.bundle", "--wait", "0", code=125)
    host.client(ca / "hosts.bundle", "--wait", "0", code=125, says="replaced the one bound to web")


@marks.takes(10)
def test_an_edited_tokens_file_must_let_a_rotated_token_expire() -> None:
    ca, node = init(entry("n1")), Host()
    node.node(ca / "n1.bundle")
    node.write("tokens", "# mine\n" + (node.etc / "tokens").read_text())
    baton("bundle", "rotate", ca, "hosts")
    node.node(ca / "n1.bundle", code=1, says="tokens.new")
    offered = (node.etc / "tokens.new").read_text()
    for merged, code, says in ((re.sub(r" expires=\S+", "", offered), 1, "rotated tokens"), (offered, 0, "kept")):
        node.write("tokens", "# mine\n" + merged)
        (node.etc / "tokens.new").unlink()
        node.node(ca / "n1.bundle", code=code, says=says)


def test_a_bound_token_needs_its_holder_in_an_edited_client_file() -> None:
    ca, host, holder = init(entry("n1")), Host(), unique("web")
    baton("bundle", "add-host", ca, "web", "--holder", holder)
    host.client(ca / "hosts.bundle", "--wait", "0", code=125)
    host.write("client.env", "# mine\n" + (host.etc / "client.env").read_text())
    before = host.files()
    host.client(ca / "web.bundle", "--wait", "0", code=1, says=f"set BATON_HOLDER={holder}")
    equal(host.files(), before, "the files after the refusal")
    host.write("client.env", f"BATON_HOLDER={holder}\n", "a")
    output = host.client(ca / "web.bundle", "--wait", "0", code=125, says="wrote client-token")
    check("is now" not in output, f"the agent already has that name: {output}")


@marks.takes(10)
def test_a_node_accepts_the_rotated_token_of_another_before_its_own_setup() -> None:
    ca = init(entry("n1"), entry("n2"))
    with Host() as n1, Host() as n2:
        n1.start_node(ca / "n1.bundle", says="waiting")
        n2.start_node(ca / "n2.bundle")
        for _ in range(2):
            baton("bundle", "rotate", ca, "nodes")
            n2.node(ca / "n2.bundle", "--wait", "60s", says="client-token")
            n2.run(harness.BATON, "list")  # asks n1 first
            n1.node(ca / "n1.bundle", "--wait", "60s")


def test_a_node_refuses_a_rotated_host_bundle() -> None:
    ca = init(entry("n1"))
    old = (ca / "hosts.bundle").rename(ca / "old")
    baton("bundle", "rotate", ca, "hosts")
    node = Host()
    node.node(ca / "n1.bundle")
    node.client(old, code=1, says="has been rotated")


@marks.takes(20)
def test_certificates_and_tokens_change_while_a_lock_is_held() -> None:
    address = entry("n1")
    ca = init(address)
    with Host() as node, Host() as host, Host() as web:

        def change(verb: str, *words: str, says: str = "") -> None:
            baton("bundle", verb, ca, *words, says=says)
            node.node(ca / "n1.bundle", "--wait", "60s")

        node.start_node(ca / "n1.bundle")
        host.client(ca / "hosts.bundle")
        token = host.run(harness.BATON, "acquire", "backup", "--ttl", "10m").strip()
        change("renew", "--san", "lb.example", "--days", "3650", says="together with the CA")
        context = ssl.create_default_context(cafile=ca / "ca.pem")
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        with socket.create_connection(("127.0.0.1", int(address.split(":")[1]))) as connection:
            context.wrap_socket(connection, server_hostname="lb.example").close()
        baton("bundle", "rotate", ca, "hosts")
        change("rotate", "hosts")
        host.run(harness.BATON, "renew", "backup", token)
        change("add-host", "web", "--holder", "n1", "--prefixes", "o*")
        web.client(ca / "web.bundle")
        web.run(harness.BATON, "acquire", "own", "--ttl", "1m")
        web.run(harness.BATON, "acquire", "other", "--ttl", "1m", "--holder", "db", code=77)
        web.run(harness.BATON, "acquire", "foreign", "--ttl", "1m", code=77)
        baton("bundle", "revoke", ca, "web")
        baton("bundle", "add-reader", ca, "viewer")
        baton("bundle", "set-receiver", ca, "--notify-command", "logger")
        baton("bundle", "rotate", ca, "hosts", "--grace", "0")
        change("rotate", "nodes", "--grace", "0")  # setup waits until the node accepts this new token, and so has read the file
        check("logger" in (node.etc / "notify.env").read_text(), "the receiver is installed")
        web.run(harness.BATON, "list", code=77)
        host.run(harness.BATON, "list", code=77)
        host.run(harness.BATON, "list", "--token-file", ca / "viewer.token", says="backup")
        host.run(harness.BATON, "acquire", "other", "--ttl", "1m", "--token-file", ca / "viewer.token", code=77)
        host.client(ca / "hosts.bundle")
        host.run(harness.BATON, "renew", "backup", token)


@marks.takes(25)
def test_membership_changes_while_a_lock_is_held() -> None:
    ca = init(entry("n1"))
    with Host() as n1, Host() as n2, Host() as n3, Host() as n4, Host() as new_n1, Host() as host:
        n1.start_node(ca / "n1.bundle")
        token = n1.run(harness.BATON, "acquire", "backup", "--ttl", "10m").strip()
        baton("bundle", "remove-node", ca, "n1", code=1, says="the only node")
        for name, node in {"n2": n2, "n3": n3, "n4": n4}.items():
            baton("bundle", "add-node", ca, entry(name))
            node.start_node(ca / f"{name}.bundle", says="has joined as a voter")
        n1.stop()
        baton("bundle", "remove-node", ca, "n4", says="baton member rm n4")
        new_n1.start_node(ca / "n1.bundle", says="has joined as a voter")  # the founder must not start a second cluster
        host.client(ca / "hosts.bundle")
        equal((host.etc / "client.env").read_text().count("https://"), 3, "endpoints")
        (host.root / "admin-token").write_text(json.loads(contents(ca)["admin.bundle"])["token"])
        (host.root / "admin-token").chmod(0o600)
        host.run(harness.BATON, "member", "rm", "n4", "--token-file", host.root / "admin-token")
        host.run(harness.BATON, "renew", "backup", token)
