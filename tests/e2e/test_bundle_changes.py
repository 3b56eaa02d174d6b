"""`baton bundle replace-ca` and `move-node` on real nodes, with data and a running job."""

import contextlib
import json
import pathlib
import shutil
import socket
import ssl
import subprocess
from collections.abc import Iterator

import harness
import marks
from fake_clock import fake_clock
from harness import check, equal, free_port, unique
from runs import environment
from test_bundles import baton, contents, entry, init
from test_setup import Host

JOB = '  - {job: backup, cron: "0 3 * * *", shell: "true"}\n'


class Site:
    """Running nodes, and a job host that holds the lock `kept`."""

    def __init__(self, stack: contextlib.ExitStack, count: int, *options: str) -> None:
        self.entries = {f"n{i + 1}": entry(f"n{i + 1}") for i in range(count)}
        self.ca = init(*self.entries.values(), *options)
        self.nodes = {name: stack.enter_context(Host()) for name in self.entries}
        for name, node in self.nodes.items():
            node.node(self.ca / f"{name}.bundle")
            node.start(harness.BATOND)
        self.set_up(*self.nodes)
        self.host = Host()
        self.host.client(self.ca / "hosts.bundle")
        self.host.write("agent.yaml", JOB, "a")
        self.token = self.host.run(harness.BATON, "acquire", "kept", "--ttl", "30m").strip()

    def set_up(self, *names: str, says: str = "is up") -> None:
        for name in names:
            self.nodes[name].node(self.ca / f"{name}.bundle", "--wait", "60s", says=says)

    def restart(self, *names: str) -> None:
        for name in names:
            self.nodes[name].stop()
        for name in names:
            self.nodes[name].start(harness.BATOND)
        self.set_up(*names)
        self.set_up(names[0], says="the cluster is ready")

    def check_data(self) -> None:
        self.host.run(harness.BATON, "renew", "kept", self.token)
        check(JOB in (self.host.etc / "agent.yaml").read_text(), "the host has its jobs")

    def move(self, name: str, host: str) -> None:
        self.entries[name] = f"{name}={host}:{free_port()}:{free_port()}"
        baton("bundle", "move-node", self.ca, self.entries[name], says=f"Set up {name} first")

    @contextlib.contextmanager
    def job(self) -> Iterator[None]:
        """A job that runs throughout, and must keep its lock."""
        variables = environment({"BATON_CLIENT_CONFIG": str(self.host.etc / "client.env")})
        command = [str(harness.BATON), "run", "long", "--ttl", "30s", "--", "sh", "-c", "echo started; read line"]
        with subprocess.Popen(command, env=variables, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as job:
            assert job.stdout is not None
            equal(job.stdout.readline(), "started\n", "the job's output")
            yield
            job.communicate("\n", timeout=60)
        equal(job.returncode, 0, "the job's exit code")
        check("long" not in self.host.run(harness.BATON, "list"), "the job has released its lock")


def connect(address: str, ca: str, name: str) -> None:
    context = ssl.create_default_context(cadata=ca)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    with socket.create_connection(("127.0.0.1", int(address.split(":")[1]))) as connection:
        context.wrap_socket(connection, server_hostname=name).close()


def bundle(path: pathlib.Path) -> dict[str, str]:
    return dict(json.loads(path.read_text()))


@marks.takes(20)
def test_the_old_ca_vouches_for_its_replacement() -> None:
    with contextlib.ExitStack() as stack:
        site = Site(stack, 3)
        old = shutil.copytree(site.ca, pathlib.Path(harness.ROOT, unique("old")))
        with site.job():
            baton("bundle", "replace-ca", site.ca, says="Jobs keep their locks")
            site.host.client(site.ca / "hosts.bundle", code=1, says="set up a node first")
            site.nodes["n1"].client(site.ca / "hosts.bundle", code=1, says="first run batond setup n1.bundle")
            site.set_up("n1", says="waiting for n2 (it does not use the bundle's CA yet)")
            for name in ("n2", "n3"):
                site.check_data()
                site.set_up(name, says="serves the new certificate")
            site.check_data()
            site.host.client(site.ca / "hosts.bundle", says="the cluster is ready")
        for directory in (old, site.ca):
            connect(site.entries["n1"], contents(directory)["ca.pem"], "n1")
        for host in (site.host, *site.nodes.values()):
            equal((host.etc / "ca.pem").read_text(), contents(site.ca)["ca.pem"], "the trusted CAs")
        baton("bundle", "renew", old)
        site.nodes["n1"].refuses(old / "n1.bundle", says="a CA that was replaced")
        site.nodes["n1"].client(old / "hosts.bundle", code=1, says="a CA that was replaced")
        baton("bundle", "replace-ca", site.ca, says="was also replaced at")
        site.set_up(*site.nodes, says="serves the new certificate")
        baton("bundle", "renew", site.ca)
        site.restart(*site.nodes)
        site.check_data()


@marks.takes(30)
def test_nodes_restart_during_a_replacement() -> None:
    with contextlib.ExitStack() as stack:
        site = Site(stack, 3)
        baton("bundle", "replace-ca", site.ca)
        with site.job():
            for name, restarted in (("n1", "n1"), ("n2", "n3")):  # each time the one that is alone with its CA
                site.set_up(name)
                site.nodes[restarted].stop()
                site.nodes[restarted].start(harness.BATOND)
                site.check_data()
            site.set_up("n3", says="the cluster is ready")
            site.host.client(site.ca / "hosts.bundle", says="the cluster is ready")


@marks.takes(10)
def test_the_old_ca_no_longer_counts_after_its_replacement() -> None:
    ca = pathlib.Path(harness.ROOT, unique("cluster"))
    entries = {name: entry(name) for name in ("n1", "n2")}
    with Host() as n1, Host() as n2:
        for offset, words in (("-3651d", ["init", ca, *entries.values()]), ("-2d", ["bundle", "replace-ca", ca])):
            n1.run("env", *(f"{name}={value}" for name, value in fake_clock(FAKETIME=offset).items()), harness.BATON, *words)
        equal(bundle(ca / "n1.bundle")["certificate"].count("BEGIN"), 2, "certificates, of which the expired CA signed one")
        n1.start_node(ca / "n1.bundle", says="waiting for n2")
        n2.start_node(ca / "n2.bundle")
        url = f"https://127.0.0.1:{entries['n1'].split(':')[1]}/health"
        reasons = json.loads(n1.run("curl", "-s", "--cacert", ca / "ca.pem", url))["reasons"]
        equal([reason for reason in reasons if "certificate" in reason], [], "warnings about certificates")


@marks.takes(25)
def test_a_lost_directory_is_rebuilt_from_a_node() -> None:
    with contextlib.ExitStack() as stack:
        site = Site(stack, 2, "--san", "lb.example", "--notify-command", 'logger -t "a b"')
        baton("bundle", "add-host", site.ca, "web", "--prefixes", "web.*")
        baton("bundle", "add-reader", site.ca, "viewer")
        baton("bundle", "add-node", site.ca, entry("n3"))
        site.nodes["n3"] = stack.enter_context(Host())
        site.nodes["n3"].start_node(site.ca / "n3.bundle", says="has joined")
        site.set_up("n1")
        site.nodes["n1"].write("tokens", f"mine read * {'0' * 64}\n", "a")
        web = Host()
        web.client(site.ca / "web.bundle", "--wait", "0", code=77)
        shutil.rmtree(site.ca)
        baton("bundle", "replace-ca", site.ca, code=74, says="--from /etc/baton")
        with site.job():
            baton("bundle", "replace-ca", site.ca, "--from", site.nodes["n1"].etc, says="Set up one node, then all job hosts")
            files = contents(site.ca)
            baton("bundle", "replace-ca", site.ca, "--from", site.nodes["n1"].etc, says="already has this cluster")
            equal(contents(site.ca), files, "the files after a repeat")
            site.set_up("n1", says="set them up next")
            site.check_data()
            site.host.client(site.ca / "hosts.bundle", says="the cluster is ready")
            site.check_data()
            site.set_up("n2", "n3")
        web.client(site.ca / "web.bundle")
        web.run(harness.BATON, "acquire", "web.own", "--ttl", "1m")
        web.run(harness.BATON, "acquire", "foreign", "--ttl", "1m", code=77)
        web.run(harness.BATON, "list", "--token-file", site.ca / "viewer.token", says="kept")
        check("mine" not in files["state.json"], "the operator's token stays out of the bundles")
        equal(bundle(site.ca / "n2.bundle")["notify_command"], 'logger -t "a b"', "the receiver")
        equal({name for name, text in files.items() if "join_token" in text}, {"n3.bundle"}, "bundles that join")
        connect(site.entries["n2"], files["ca.pem"], "lb.example")
        site.restart(*site.nodes)
        site.check_data()


@marks.takes(10)
def test_a_single_node_replaces_a_lost_key_and_moves() -> None:
    with contextlib.ExitStack() as stack:
        site = Site(stack, 1)
        (site.ca / "ca.key").unlink()
        baton("bundle", "renew", site.ca, code=74, says="baton bundle replace-ca")
        with site.job():
            baton("bundle", "replace-ca", site.ca, says="each job host right after it")
            site.set_up("n1")
            site.host.client(site.ca / "hosts.bundle")
        site.move("n1", "127.0.0.2")
        site.nodes["n1"].node(site.ca / "n1.bundle", says="stop a batond that runs at an earlier address")
        site.nodes["n1"].stop()
        machine = stack.enter_context(Host())
        shutil.copytree(site.nodes["n1"].root / "var", machine.root / "var")
        machine.start_node(site.ca / "n1.bundle")
        site.host.client(site.ca / "hosts.bundle")
        site.check_data()
        baton("bundle", "add-node", site.ca, entry("n2"))
        check("join_token" in bundle(site.ca / "n1.bundle"), "the moved founder can't found a second cluster")
        stack.enter_context(Host()).start_node(site.ca / "n2.bundle", says="has joined as a voter")


@marks.takes(10)
def test_an_expired_ca_is_replaced() -> None:
    ca = pathlib.Path(harness.ROOT, unique("cluster"))
    past = [f"{name}={value}" for name, value in fake_clock(FAKETIME="-3651d").items()]
    with Host() as n1, Host() as n2:
        nodes = {"n1": n1, "n2": n2}
        n1.run("env", *past, harness.BATON, "init", ca, *map(entry, nodes))
        for name, node in nodes.items():
            node.run("env", *past, harness.BATOND, "setup", "--root", node.root, ca / f"{name}.bundle")
            node.start(harness.BATOND)
        baton("bundle", "renew", ca, code=1, says="baton bundle replace-ca")
        baton("bundle", "replace-ca", ca, says="can't vouch")
        n1.node(ca / "n1.bundle", "--wait", "60s", says="waiting for n2")
        n2.node(ca / "n2.bundle", "--wait", "60s", says="the cluster is ready")


@marks.takes(20)
def test_nodes_move_one_by_one_and_all_at_once() -> None:
    with contextlib.ExitStack() as stack:
        site = Site(stack, 3)
        with site.job():
            for name in ("n1", "n2"):
                site.move(name, "127.0.0.2")
                site.nodes[name].stop()
                site.nodes[name].start_node(site.ca / f"{name}.bundle")
        site.host.client(site.ca / "hosts.bundle")
        site.nodes["n3"].stop()  # the two that moved are a majority
        site.check_data()
        for name, node in site.nodes.items():
            node.stop()
            site.move(name, "127.0.0.3")
        for name, node in site.nodes.items():
            node.node(site.ca / f"{name}.bundle")
        site.restart(*site.nodes)
        site.host.client(site.ca / "hosts.bundle")
        site.check_data()
        equal((site.host.etc / "client.env").read_text().count("127.0.0.3"), 3, "new endpoints")


@marks.takes(10)
def test_a_move_is_checked() -> None:
    first, second = entry("n1"), entry("n2")
    ca, node = init(first, second), Host()
    node.node(ca / "n1.bundle")
    files = contents(ca)
    baton("bundle", "move-node", ca, "n3=a", code=1, says="there is no node n3")
    baton("bundle", "move-node", ca, "n1", code=64, says="is not NAME=HOST")
    baton("bundle", "move-node", ca, second.replace("n2", "n1"), code=64, says="same address")
    baton("bundle", "add-node", ca, "n1=a", code=64, says="move-node")
    baton("bundle", "move-node", ca, first, says="already have")
    equal(contents(ca), files, "the files")
    baton("bundle", "move-node", ca, "n1=192.0.2.1")
    node.refuses(ca / "n1.bundle", says="Give this host the address first")
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        for ports in (f"{port}:{free_port()}", f"{free_port()}:{port}"):
            baton("bundle", "move-node", ca, f"n1=127.0.0.1:{ports}")
            node.refuses(ca / "n1.bundle", says=f"port {port} is already in use")
    with socket.create_server(("127.0.0.1", int(first.split(":")[2]))):  # as the running node does, until its restart
        baton("bundle", "move-node", ca, f"n1=127.0.0.1:{free_port()}:{first.split(':')[2]}")
        node.node(ca / "n1.bundle", says="node.env")
    baton("bundle", "move-node", ca, entry("n1"))
    Host().node(ca / "n1.bundle", says="has no data")


def test_steps_are_printed_in_the_order_to_follow() -> None:
    ca = init("n1=a", "n2=b", "n3=c")
    for verb, node, steps in (
        ("move-node", "n2=d", ["mask batond", "setup n2.", "setup n1.", "setup n3.", "setup hosts.", "--uninstall", "baton-notify"]),
        ("add-node", "n4=e", ["setup n4.", "setup n1.", "setup n2.", "setup n3.", "setup hosts."]),
    ):
        output = baton("bundle", verb, ca, node)
        check(all(output.count(step) == 1 for step in steps) and sorted(steps, key=output.index) == steps, output)


def test_the_old_machine_of_a_moved_node_can_stay_a_job_host() -> None:
    ca, old = init(entry("n1"), "--notify-command", "cat"), Host()
    old.node(ca / "n1.bundle")
    old.client(ca / "hosts.bundle", "--wait", "0", code=125)
    advice = baton("bundle", "move-node", ca, entry("n1"))
    for name in advice.split("rm -f ")[1].splitlines()[0].split():
        (old.etc / name).unlink(missing_ok=True)
    baton("bundle", "replace-ca", ca)
    old.client(ca / "hosts.bundle", "--wait", "0", code=125, says="wrote ca.pem")
    files = {path.name for path in old.etc.iterdir() if path.is_file()}
    equal(files, {"agent.yaml", "ca.pem", "client-token", "client.env", "setup.state"}, "the files")


def test_removing_one_of_three_nodes_asks_for_a_replacement_first() -> None:
    ca = init("n1=a", "n2=b", "n3=c", "n4=d")
    check("warning" not in baton("bundle", "remove-node", ca, "n4"), "four nodes can shrink")
    output = Host().run("sh", "-c", '"$@" 2>&1', "sh", harness.BATON, "bundle", "remove-node", ca, "n3")
    preface = output.partition("Copy ")[0]
    check("will refuse" in preface and f"baton bundle add-node {ca} NAME=HOST" in preface, output)


def test_a_new_init_is_refused_with_advice_that_keeps_the_jobs() -> None:
    address, host = entry("n1"), Host()
    old, new = init(address), init(address)
    host.client(old / "hosts.bundle", "--wait", "0", code=125)
    host.write("agent.yaml", JOB, "a")
    baton("bundle", "replace-ca", new)
    advice = host.client(new / "hosts.bundle", code=1, says="replace-ca NEW_DIR --from /etc/baton")
    for name in advice.split("move away only:")[1].split():
        (host.etc / name).unlink()
    host.client(new / "hosts.bundle", "--wait", "0", code=125, says="wrote ca.pem")
    check(JOB in (host.etc / "agent.yaml").read_text(), "the host has its jobs")
    baton("bundle", "replace-ca", old, "--from", host.etc, code=74, says="wrote on a node")


@marks.takes(10)
def test_an_older_setup_does_not_name_added_nodes() -> None:
    ca, node, added = init(entry("n1")), Host(), entry("n2")
    baton("bundle", "add-node", ca, added)
    node.node(ca / "n1.bundle")
    record = json.loads((node.etc / "setup.state").read_text())
    del record["entries"]
    node.write("setup.state", json.dumps(record))
    baton("bundle", "replace-ca", ca, "--from", node.etc, code=1, says="already has a CA")
    shutil.rmtree(ca)
    baton("bundle", "replace-ca", ca, "--from", node.etc, code=64, says="don't name the member at https://127.0.0.1")
    check(not ca.exists(), "a refusal leaves no directory")
    baton("bundle", "replace-ca", ca, "--from", node.etc, added, says="n2.bundle")
    node.node(ca / "n1.bundle", says="wrote ca.pem")


def test_an_interrupted_replacement_is_completed() -> None:
    ca = init("n1=a")
    old = contents(ca)
    baton("bundle", "replace-ca", ca)
    new = contents(ca)
    for state in (old, new):  # before and after the state was saved
        for name, text in (old | {"state.json": state["state.json"], "ca.key.new": new["ca.key"]}).items():
            (ca / name).write_text(text)
        baton("bundle", "list", ca)
        equal(contents(ca), state, "the files")


def test_a_repeat_after_a_failed_write_keeps_the_chain_to_the_old_ca() -> None:
    ca = init("n1=a", "n2=b")
    (ca / "n2.bundle").unlink()
    (ca / "n2.bundle").mkdir()
    baton("bundle", "replace-ca", ca, code=74, says="n2.bundle")
    (ca / "n2.bundle").rmdir()
    first = bundle(ca / "n1.bundle")
    baton("bundle", "replace-ca", ca, says="Jobs keep their locks")
    equal((bundle(ca / "n1.bundle"), bundle(ca / "n2.bundle")["ca"]), (first, first["ca"]), "the bundles")
    baton("bundle", "replace-ca", ca, says="was also replaced at")
