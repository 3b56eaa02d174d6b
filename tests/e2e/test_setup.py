"""`batond setup` and `baton setup` below --root. tests/deploy/packages runs them with accounts and systemd."""

import hashlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import time

import harness
import marks
from harness import check, equal, free_port, short_period, unique, wait_for
from receivers import Webhook
from runs import environment

MAKE_CERTS = pathlib.Path(__file__).resolve().parents[2] / "deploy/make-certs.sh"


def sha256(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


class Issuer:
    """Writes bundles, including some that `baton init` never would."""

    def __init__(self, *names: str) -> None:
        self.directory = pathlib.Path(harness.ROOT, unique("ca"))
        self.ports = {name: (free_port(), free_port()) for name in names}
        self.secrets = {name: os.urandom(16).hex() for name in ("node", "host", "admin")}
        self.serial = 0
        self.renew()

    def renew(self) -> None:
        self.serial += 1
        subprocess.run([MAKE_CERTS, self.directory, *(f"{n},127.0.0.1" for n in self.ports)], check=True, capture_output=True)

    def rotate(self) -> None:
        self.serial += 1
        self.secrets |= {f"old-{self.serial}": self.secrets["host"], "host": os.urandom(16).hex()}

    def bundle(self, name: str, **changes: object) -> pathlib.Path:
        kind = "node" if name in self.ports else "admin" if name == "admin" else "host"
        content: dict[str, object] = {
            "baton_bundle": 1,
            "kind": kind,
            "name": name,
            "serial": self.serial,
            "expires_s": int(time.time()) + 86400,
            "ca": (self.directory / "ca.pem").read_text(),
            "nodes": [{"name": n, "host": "127.0.0.1", "http_port": h, "raft_port": r} for n, (h, r) in self.ports.items()],
            "token": self.secrets[kind],
        }
        if kind == "node":
            content |= {
                "cluster": ",".join(f"{n}=127.0.0.1:{h}:{r}" for n, (h, r) in self.ports.items()),
                "certificate": (self.directory / f"{name}.pem").read_text(),
                "key": (self.directory / f"{name}.key").read_text(),
                "cluster_key": sha256(self.secrets["admin"] + "key"),
                "tokens": "".join(f"{n} {'admin' if n == 'admin' else 'lock'} * {sha256(s)}\n" for n, s in self.secrets.items()),
            }
        content |= changes
        content["checksum"] = sha256(json.dumps(content, sort_keys=True, separators=(",", ":")))
        path = self.directory / f"{unique(name)}.bundle"
        path.write_text(json.dumps(content, indent=1))
        return path


class Host:
    def __init__(self) -> None:
        self.root = pathlib.Path(harness.ROOT, unique("a host"))
        self.etc = self.root / "etc/baton"
        self.processes: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> "Host":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        while self.processes:
            process = self.processes.pop()
            process.terminate()
            process.wait(60)

    def run(self, program: str, *words: object, code: int = 0, says: str = "") -> str:
        variables = environment({"BATON_CLIENT_CONFIG": str(self.etc / "client.env")})
        done = subprocess.run([program, *map(str, words)], env=variables, capture_output=True, text=True, timeout=120, check=False)
        output = done.stdout + done.stderr
        check(done.returncode == code and says in output, f"{words}: wanted {code} and {says!r}, got {done.returncode}: {output}")
        return output

    def node(self, *words: object, code: int = 0, says: str = "") -> str:
        return self.run(harness.BATOND, "setup", "--root", self.root, *words, code=code, says=says)

    def client(self, *words: object, code: int = 0, says: str = "") -> str:
        return self.run(harness.BATON, "setup", "--root", self.root, *words, code=code, says=says)

    def start(self, program: str, *name: str) -> None:
        with pathlib.Path(harness.ROOT, unique("service") + ".log").open("wb") as log:
            process = subprocess.Popen([program, "service", *name, "--root", self.root], env=environment(), stdout=log, stderr=log)
        self.processes.append(process)

    def start_node(self, bundle: pathlib.Path, says: str = "the cluster is ready") -> None:
        self.node(bundle, says="Start it with: batond service --root")
        self.start(harness.BATOND)
        self.node(bundle, "--wait", "60s", says=says)

    def write(self, name: str, text: str, mode: str = "w") -> None:
        (self.etc / name).parent.mkdir(parents=True, exist_ok=True)
        with (self.etc / name).open(mode) as file:
            file.write(text)

    def files(self) -> dict[str, tuple[int, bytes]]:
        return {path.name: (path.stat().st_ctime_ns, path.read_bytes()) for path in self.etc.glob("*")}

    def refuses(self, *words: object, says: str, code: int = 1) -> None:
        before = self.files(), self.etc.exists()
        self.node(*words, code=code, says=says)
        equal((self.files(), self.etc.exists()), before, "the files after a refusal")


@marks.takes(10)
def test_nodes_form_a_cluster_and_another_joins() -> None:
    issuer = Issuer("n1", "n2")
    with Host() as n1, Host() as n2, Host() as n3:
        n1.start_node(issuer.bundle("n1"), says="n1 is up; waiting for n2\n")
        n1.client(issuer.bundle("hosts"), says="waiting for the nodes to form the cluster")
        n2.start_node(issuer.bundle("n2"))
        issuer.ports["n3"] = free_port(), free_port()
        issuer.renew()
        joiner = issuer.bundle("n3", join_token=issuer.secrets["admin"])
        n3.start_node(joiner, says="has joined as a voter")
        n3.stop()
        n3.start(harness.BATOND)
        n3.node(joiner, "--wait", "60s", says="unchanged")
        check("join-token" not in n3.files(), "the join token is deleted")
        n3.run(harness.BATON, "list")
        n3.stop()
        shutil.rmtree(n3.root / "var/lib/baton")
        n3.run(harness.BATOND, "service", "--root", n3.root, code=64, says="join-token")
        n3.node(joiner, says="wrote join-token")


@marks.takes(10)
def test_one_host_has_every_role() -> None:
    issuer = Issuer("n1")
    command = """printf '%s\\n' "$BATON_SUBJECT" >>subjects # `x`"""
    with Webhook() as webhook, Host() as host:
        host.client(issuer.bundle("db", holder="db"), "--wait", "0", code=125, says="unreachable: Connection refused")
        host.start_node(issuer.bundle("n1"))
        host.node(issuer.bundle("n1"), "--webhook-file", webhook.url_file, "--notify-command", command, says="baton service notify")
        host.client(issuer.bundle("admin"), says="accepts the token")
        host.start(harness.BATON, "agent")
        host.start(harness.BATON, "notify")
        before = host.files()
        host.client(issuer.bundle("db", holder="db"), "--wait", "60s", says="the agent of db is up")
        host.node(issuer.bundle("n1"))
        equal(host.files(), before, "the files after repeats")
        public = {name for name in before if (host.etc / name).stat().st_mode & 0o077}
        equal(public, {"ca.pem", "node.env", "client.env", "agent.yaml"}, "files that others can read")
        host.write("agent.yaml", f"  - schedule: hello\n    every: {short_period()}\n    shell: exit 1\n", "a")
        webhook.wait("hello", "failing")
        subjects = host.root / "var/lib/baton-notify/subjects"
        wait_for(lambda: subjects.exists() and "[baton]" in subjects.read_text(), "the command gets the message")
        for ending in ("yaml", "yml"):
            host.write(f"jobs.d/backup.{ending}", f"jobs: [{{job: from-{ending}, every: 1d, shell: 'true'}}]\n")
            (host.etc / f"jobs.d/backup.{ending}").chmod(0o644)
            host.run(harness.BATON, "agent", "--config", host.etc / "agent.yaml", "--check", "--strict", says=f"from-{ending}  ")


@marks.takes(10)
def test_renewal_and_rotation() -> None:
    issuer = Issuer("n1")
    first = issuer.bundle("n1")
    with Host() as node, Host() as host:
        node.start_node(first)
        host.client(issuer.bundle("hosts"))
        own_token = f"prometheus read * {sha256('own')}\n"
        node.write("tokens", own_token, "a")
        issuer.renew()
        issuer.rotate()
        before = host.files()
        host.client(issuer.bundle("hosts"), code=1, says="set up the nodes first")
        equal(host.files(), before, "the job host's files")
        node.node(issuer.bundle("n1"), says="serves the new certificate")
        check((node.etc / "tokens").read_text().endswith(own_token), "the operator's token stays")
        host.client(issuer.bundle("hosts"), says="wrote client-token\n")
        node.refuses(first, says="older than the installed bundle")
        host.run(harness.BATON, "acquire", "backup", "--ttl", "10m")
        host.client(issuer.bundle("db", holder=unique("db"), token=issuer.secrets["node"]), code=1, says="backup is running here")
        host.write("client-token", "edited\n")
        host.client(issuer.bundle("hosts"), "--wait", "0", code=77, says="(401). That token is from the edited file")


def test_check_notices_another_certificate() -> None:
    issuer = Issuer("n1")
    bundle = issuer.bundle("n1")
    issuer.renew()
    with Host() as node:
        node.node(bundle)
        node.write("batond.env", f"BATON_TLS_CERT={issuer.directory}/n1.pem\nBATON_TLS_KEY={issuer.directory}/n1.key\n")
        node.start(harness.BATOND)
        wait_for(lambda: "not serve the bundle's certificate" in node.node(bundle, "--wait", "0", code=125), "the cause", pause=0.2)


def test_repairs_and_edits() -> None:
    issuer = Issuer("n1")
    with Host() as node:
        node.start_node(issuer.bundle("n1"))
        (node.etc / "client-token").unlink()
        (node.etc / "node.key").chmod(0o644)
        edited = "# mine\n" + (node.etc / "tokens").read_text()
        node.write("tokens", edited)
        node.node(issuer.bundle("n1"), says="wrote client-token\nkept")
        equal((node.etc / "node.key").stat().st_mode & 0o777, 0o600, "the key's mode")
        issuer.renew()
        issuer.rotate()
        node.node(issuer.bundle("n1"), code=1, says="serves the new certificate")
        node.node(issuer.bundle("n1"), code=1, says="tokens.new")
        (node.etc / "tokens.new").unlink()
        node.node(issuer.bundle("n1"), says="kept")
        equal((node.etc / "tokens").read_text(), edited, "the edited file")


def test_a_settled_edit_restarts_the_notifier_once() -> None:
    bundle, host = Issuer("n1").bundle("hosts"), Host()

    def action_after_setup(command: str) -> str | None:
        """No unit carries the actions out here, so this takes them from the record."""
        host.client(bundle, "--wait", "0", "--notify-command", command, code=125)
        record = json.loads((host.etc / "setup.state").read_text())
        actions = record.pop("actions", {})
        host.write("setup.state", json.dumps(record))
        return actions.get("baton-notify")

    action_after_setup("first")
    for command, own_lines in (("moved", ""), ("merged", "# mine\n")):
        host.write("notify.env", "# mine\n" + (host.etc / "notify.env").read_text())
        equal(action_after_setup(command), None, "during the conflict")
        host.write("notify.env", own_lines + (host.etc / "notify.env.new").read_text())
        (host.etc / "notify.env.new").unlink()
        equal([action_after_setup(command) for _ in range(2)], ["restart", None], f"once the file is {command}")


def test_interrupted_setup_is_no_edit() -> None:
    issuer = Issuer("n1")
    large = issuer.bundle("n1", tokens="#\n" * 8192)
    limited = 'trap "" XFSZ; exec prlimit --fsize=8192 "$@"'
    node = Host()
    node.run("sh", "-c", limited, "sh", harness.BATOND, "setup", large, "--root", node.root, code=74, says="tokens")
    issuer.renew()
    node.node(issuer.bundle("n1"), says="wrote node.key node.pem tokens node.env")


def test_unfit_bundles_are_refused() -> None:
    issuer = Issuer("n1", "n2")
    host = Host()
    host.refuses(issuer.bundle("hosts"), code=64, says="run baton setup")
    host.client(issuer.bundle("n1"), code=64, says="run batond setup")
    host.refuses(issuer.bundle("n1", expires_s=1), says="expired")
    damaged = issuer.bundle("n1")
    for text in (damaged.read_text().replace("lock", "read"), damaged.read_text()[:-9]):
        damaged.write_text(text)
        host.refuses(damaged, says="damaged")
    host.refuses(issuer.bundle("n1"), "--webhook-file", "http://127.0.0.1/x", code=64, says="the URL is a secret")
    with socket.create_server(("127.0.0.1", issuer.ports["n1"][1])):
        host.refuses(issuer.bundle("n1"), says="already in use")
    http, raft = issuer.ports["n1"]
    elsewhere = issuer.bundle("n1", nodes=[{"name": "n1", "host": "203.0.113.77", "http_port": http, "raft_port": raft}])
    host.refuses(elsewhere, says="not an address of this host")
    host.node(elsewhere, "--nat")
    host.refuses(issuer.bundle("n2"), says="this host is node n1")
    host.refuses(Issuer("n1").bundle("n1"), says="belongs to another cluster")


def test_other_installations_are_refused() -> None:
    issuer = Issuer("n1", "n2")
    for name, text in {
        "batond.env": "BATON_CLUSTER=a=127.0.0.1\n",
        "cluster-key": "\0key",
        "client.env": "BATON_ENDPOINT=http://127.0.0.1:1\n",
    }.items():
        host = Host()
        host.write(name, text)
        host.refuses(issuer.bundle("n1"), says=name)
    with Host() as host:
        settings = f"# it's mine\r\nBATON_DATA_DIR = '{host.root}/data'\r\n"
        host.write("batond.env", settings)
        host.start_node(issuer.bundle("n1"), says="waiting")
    shutil.rmtree(host.etc)
    host.write("batond.env", settings)
    host.refuses(Issuer("n1").bundle("n1"), says="data of another cluster")
    host.refuses(issuer.bundle("n2"), says="data of another node, n1")
    (host.root / "data/setup.state").rename(host.root / "mark")
    host.refuses(issuer.bundle("n1"), says="data of another cluster")
    (host.root / "mark").rename(host.root / "data/setup.state")
    host.node(issuer.bundle("n1"))
