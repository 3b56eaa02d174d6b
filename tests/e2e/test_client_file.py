"""The client file: where it is found, to which endpoints it applies, and token rotation under running clients."""

import contextlib
import grp
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator

import harness
import marks
from certificates import Issuer
from client_setups import with_mount
from clients import Reader, Waiter, wait_waiting
from harness import Node, check, equal, short_period, wait_for
from program import DENIED, UNAVAILABLE, USAGE, Client
from receivers import Notifier, Webhook
from runs import Run
from test_client_agent import Agent
from test_client_tls import https_node
from test_token_removal import reload_tokens
from test_tokens import Guarded, TokenFile, bearer

NOBODY = 65534


class Home:
    """A home directory with a client file and its token."""

    def __init__(self, path: str, url: str, secret: str) -> None:
        self.path = pathlib.Path(path)
        self.url = url
        self.file = self.path / ".config/baton/client.env"
        self.token = self.path / "the token"
        self.file.parent.mkdir(parents=True)
        self.token.write_text(secret)
        self.text = f'# a comment\nBATON_ENDPOINT={url}\nBATON_TOKEN_FILE="{self.token}"\nBATON_HOLDER=from-file\n'
        self.file.write_text(self.text)
        self.variables = {"BATON_CLIENT_CONFIG": str(self.file)}
        self.client = Client(**self.variables)


@contextlib.contextmanager
def served() -> Iterator[tuple[Guarded, Node, Home]]:
    tokens = TokenFile()
    secret = tokens.add("hosts", "lock")
    with Guarded(tokens, size=1) as cluster, tempfile.TemporaryDirectory() as path:
        node = cluster.start().nodes[0]
        yield cluster, node, Home(path, f"http://127.0.0.1:{node.http_port}", secret)


def holder_of(client: Client, *options: str) -> str:
    return client.done("run", *options, "--ttl", "1m", harness.unique("job"), "--", "printenv", "BATON_HOLDER").strip()


class FileAgent(Agent):
    """An agent whose YAML names no service, and has no jobs yet."""

    def configure(self, jobs: str) -> None:
        pathlib.Path(self.path).write_text(f"watch: true\nlisten: off\njobs:\n{jobs}")


@marks.quick
def test_the_file_is_found_and_flags_and_variables_win() -> None:
    with served() as (_, _, home):
        cron = Client()
        for cron.environment in ({"HOME": str(home.path)}, {"XDG_CONFIG_HOME": str(home.path / ".config")}, home.variables):
            equal(holder_of(cron), "from-file", str(cron.environment))
        equal(holder_of(home.client, "--holder", "flag"), "flag", "a flag")
        equal(holder_of(Client(BATON_HOLDER="variable", **home.variables)), "variable", "a variable")
        equal(home.client.json("cluster")["nodes"][0]["endpoint"], home.url, "baton cluster")
        check(f"using the client file {home.file}" in home.client.run("list", "-v")[2], "-v names the file")
        Client(HOME=str(home.path), BATON_CLIENT_CONFIG="/dev/null").refused("list", "--endpoint", home.url, code=DENIED)
        home.file.write_text("\ufeff" + home.text.replace("\nB", "\r\n export B").replace('"', "'"))
        equal(holder_of(home.client), "from-file", "BOM, CRLF, export and single quotes")


@marks.quick
def test_the_token_goes_only_to_the_files_endpoints() -> None:
    with served() as (_, node, home):
        other = f"http://localhost:{node.http_port}"
        for same in (home.url.upper() + "/", home.url.removeprefix("http://")):
            home.client.done("list", "--endpoint", same)
        nested = ("run", "--ttl", "1m", "outer", "--", harness.BATON)
        home.client.done(*nested, "list")
        for before, endpoints in (((), other), ((), f"{home.url},{other}"), (nested, other)):
            said = home.client.refused(*before, "list", "--endpoint", endpoints, code=DENIED)
            check("Send a token: give --token-file" in said and f"{other} is not one of its endpoints" in said, said)
        home.client.done(*nested, "acquire", "inner", "--ttl", "1m", "--endpoint", other, "--token-file", home.token)
        equal(node.status("inner").json["holders"][0]["holder"], os.uname().nodename, "the holder at another endpoint")
        home.file.write_text(home.text.replace("http:", "https:"))
        check("Send a token" in home.client.refused("list", "--endpoint", home.url, code=DENIED), "http for https")


def test_the_ca_is_trusted_only_for_the_files_endpoints() -> None:
    issuer = Issuer("cluster CA")
    node = https_node(issuer.issue("DNS:localhost,IP:127.0.0.1")).start().wait_ready()
    with tempfile.TemporaryDirectory() as path:
        home = Home(path, node.url, "unused")
        home.file.write_text(f"{home.text}BATON_CA_FILE={issuer.certificate}\n")
        home.client.done("list")
        other = f"https://localhost:{node.http_port}"
        said = home.client.refused("list", "--endpoint", other, code=UNAVAILABLE)
        check("certificate" in said and f"{other} is not one of its endpoints" in said, said)
    node.kill()


@marks.quick
def test_a_bad_file_names_its_line_and_spares_what_does_not_need_it() -> None:
    with served() as (_, _, home):
        for line, cause in (
            ("BATON_TOKEN=hunter2", "a line must be"),
            ("BATON_CA_FILE=ca.pem", "absolute path"),
            ("BATON_CA_FILE=$HOME/ca.pem", "not expanded"),
            ('BATON_HOLDER="a', "closing quote"),
            ("BATON_HOLDER=a b", "in quotes"),
            ("BATON_ENDPOINT=ftp://a", "only http"),
        ):
            home.file.write_text(home.text + line)
            said = home.client.refused("list", code=USAGE)
            check(f"{home.file}:5: " in said and cause in said and "hunter2" not in said, said)
        home.client.done("list", "--help")
        home.client.done("fence-check", home.path / "fence", 1)
        home.client.done("list", "--endpoint", home.url, "--token-file", home.token)
        check(f"{home.file}:5: " in home.client.refused("list", "--endpoint", home.url, code=DENIED), "the hint")
        home.file.write_text("")
        check("BATON_ENDPOINT= is missing" in home.client.refused("cluster", code=USAGE), "an empty file")
        home.file.chmod(0o666)
        check("world-writable" in home.client.refused("list", code=USAGE), "its mode")


@marks.root
def test_the_system_file_and_other_users() -> None:
    with served() as (_, _, home):
        home.path.chmod(0o755)
        program = shutil.copy(harness.BATON, home.path)
        etc = home.path / "etc"
        (etc / "baton").mkdir(parents=True)
        (etc / "baton/client.env").write_text(home.text.replace("from-file", "system"))
        for name in ("passwd", "group"):
            shutil.copy(f"/etc/{name}", etc)
        os.chown(home.token, 0, 1)
        home.token.chmod(0o640)

        def run(*before: str) -> str:
            mounted = [*with_mount(str(etc), "/etc"), "env", "-i"]
            line = [*mounted, *before, program, "run", "--ttl", "1m", "job", "--", "printenv", "BATON_HOLDER"]
            return subprocess.run(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60).stdout.strip()

        nobody = ("setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}")
        equal(run(*nobody, "--groups=1"), "system", "a member of the group")
        said = run(*nobody, "--clear-groups")
        check(f"usermod -aG {grp.getgrgid(1).gr_name} nobody" in said, said)
        home.file.write_text(home.text.replace("BATON_HOLDER", "#"))
        equal(run(f"HOME={home.path}"), os.uname().nodename, "the user's file, and nothing of the system's")
        os.chown(home.file, NOBODY, NOBODY)
        equal(run(f"HOME={home.path}"), "system", "root with another user's HOME")
        check("another user" in run(f"BATON_CLIENT_CONFIG={home.file}"), "root with another user's variable")


@marks.takes(10)
def test_an_agent_starts_without_jobs_and_follows_the_file() -> None:
    with served() as (_, _, home), served() as (_, second, moved):
        agent = FileAgent("", endpoints=[home.url], env=home.variables)
        wait_for(lambda: "from-file" in home.client.done("hosts"), "a heartbeat")
        home.file.write_text("nonsense")
        agent.process.send_signal(signal.SIGHUP)
        agent.wait_log(f"{home.file}:1: ")
        home.file.write_text(moved.text)
        wait_for(lambda: "from-file" in moved.client.done("hosts"), "a heartbeat at the new endpoint, without a signal")
        foreign = f"{harness.BATON} list --endpoint localhost:{second.http_port}"
        agent.configure(f"- schedule: a\n  every: {short_period()}\n  ttl: 1m\n  shell: {harness.BATON} list; own=$?; {foreign}; echo $own $? >>$JOURNAL\n")
        agent.process.send_signal(signal.SIGHUP)
        equal(agent.wait_lines()[0], f"0 {DENIED}", "nested calls")
        agent.configure("")
        agent.process.send_signal(signal.SIGHUP)
        agent.wait_log("write jobs: []")
        agent.process.terminate()
        equal(agent.process.wait(30), 0, "the agent's exit code")


def expire(cluster: Guarded, name: str, in_s: int) -> None:
    cluster.tokens.lines[name] += time.strftime(" expires=%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + in_s))
    reload_tokens(cluster, cluster.tokens)


@marks.takes(10)
def test_running_clients_outlive_their_first_token() -> None:
    with served() as (cluster, node, home):
        done = home.path / "done"
        script = f"echo started; until [ -e {done} ]; do sleep 0.1; done"
        holding = Run(node, "a", "sh", "-c", script, options=["--ttl", "1m"], env=home.variables)
        holding.wait_out("started")
        waiting = Run(node, "a", "true", options=["--ttl", "1m", "--wait", "2m"], holder="b", env=home.variables)
        agent = FileAgent(f"- schedule: b\n  every: {short_period()}\n  ttl: 1m\n  shell: echo >>$JOURNAL; {script}\n", endpoints=[home.url], env=home.variables)
        agent.wait_lines()
        with Waiter(node, "a", "stale", secret=cluster.tokens.secrets["hosts"]) as stale:
            wait_waiting(node, "a", 2)
            newer = cluster.tokens.add("newer", "lock")
            reload_tokens(cluster, cluster.tokens)
            home.token.write_text(newer)
            expire(cluster, "hosts", 2)
            check("expired while" in stale.answer().json["detail"], "a waiter that keeps the old token")
        done.touch()
        for run in (holding, waiting):
            equal((run.process.wait(30), run.err), (0, ""), "baton run")
        agent.wait_log("outcome=succeeded", 2)
        agent.process.terminate()
        equal(agent.process.wait(30), 0, "the agent's exit code")


@marks.takes(10)
def test_a_notifier_outlives_its_first_token() -> None:
    with (
        served() as (cluster, node, home),
        Webhook() as webhook,
        Notifier([node], "--token-file", str(home.token), "--webhook-file", webhook.url_file, "--settle", "0") as notifier,
    ):
        held = wait_for(lambda: node.request("GET", "/locks").json["locks"], "the notifier's lock")[0]["token"]
        newer = cluster.tokens.add("newer", "lock")
        reload_tokens(cluster, cluster.tokens)
        home.token.write_text(newer)
        expire(cluster, "hosts", -1)
        node.release("a", node.acquire("a").json["token"], "failed")
        webhook.wait("a", "failing")
        equal([lock["token"] for lock in node.request("GET", "/locks").json["locks"]], [held], "its lock")
        notifier.stop()


def test_an_expiry_is_logged_once_and_ends_the_token() -> None:
    with served() as (cluster, node, home):
        due = cluster.tokens.add("due", "read")
        expire(cluster, "due", 3600)
        with Reader(node, secret=cluster.tokens.secrets["hosts"]) as stream:
            expire(cluster, "hosts", -1)
            wait_for(lambda: stream.over, "the end of the stream")
        for _ in range(3):
            equal(node.request("GET", "/cluster", headers=bearer(due)).status, 200, "before the expiry")
        check("token expired at 2" in home.client.refused("list", code=DENIED), "after it")
        wait_for(lambda: '"expired token rejected" token=hosts' in node.log, "the log line", nodes=[node])
        warnings = [line for line in node.log.splitlines() if '"token in use expires soon" token=due' in line]
        equal([line.split()[-1] for line in warnings], ["client=127.0.0.1"], "warnings")
