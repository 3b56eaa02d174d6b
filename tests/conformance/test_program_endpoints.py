"""The `baton` program reports a wrong endpoint as an outage with a cause, as the libraries do (endpoint_scenarios.py)."""

import json
import pathlib
import signal
import subprocess

import harness
import ledger
import marks
from client_setups import recent_libcurl
from endpoint_scenarios import tls_node
from fixtures import shared_node, url
from harness import check, equal, unique, wait_for
from program import UNAVAILABLE, Client, at_once
from strangers import NameServer, WebServer

RUN = ("run", "job", "--ttl", "1m", "--", "true")


def check_causes(**variables: str) -> None:
    """The timeout is longer than the test waits."""
    node = tls_node()
    with WebServer() as server:
        causes = {
            url(node): ("wrong_scheme", "use https://"),
            url(shared_node()).replace("http:", "https:"): ("wrong_scheme", "use http://"),
            f"https://127.0.0.1:{node.http_port}": ("certificate", "unknown CA"),
            f"{server.url}/501": ("not_baton", "at this address"),
        }

        def is_named(case: tuple[str, tuple[str, ...]]) -> None:
            endpoint, command = case
            client = Client(BATON_ENDPOINT=endpoint, BATON_TIMEOUT="100s", **variables)
            cause, advice = causes[endpoint]
            status = pathlib.Path(harness.ROOT, unique("status"))
            options = ("--status-file", str(status)) if command == RUN else ()
            said = client.refused(command[0], *options, *command[1:], code=UNAVAILABLE)
            check(advice in said, f"{command}: {said}")
            if options:
                report = json.loads(status.read_text())
                equal((report["outcome"], report["endpoint_error"]), ("unavailable", cause), "the status file")

        cases = [(endpoint, command) for endpoint in causes for command in (RUN, ("list",), ("watch",))]
        at_once(is_named, [*cases, (url(node), ("health",)), (f"{server.url}/501", ("health",))])
    node.kill()


@marks.takes(2)
def test_a_wrong_endpoint_is_an_outage_with_a_cause() -> None:
    check_causes()


@marks.takes(2)
def test_a_wrong_endpoint_with_a_recent_libcurl() -> None:
    check_causes(**recent_libcurl())


@marks.takes(3)
def test_a_proxy_that_responds_with_404_during_a_restart() -> None:
    """An acquire that gives up loses a firing."""
    waits = ("run", "job", "--ttl", "1m", "--wait", "1m", "-E", "9", "--", "true")
    with WebServer() as server:

        def client(responses: str, timeout: str = "100s") -> Client:
            return Client(BATON_ENDPOINT=f"{server.url}/{responses}", BATON_TIMEOUT=timeout)

        def starts_during_it() -> None:
            code, _, said = client("404+404+404+404+frozen").run("run", "job", "--ttl", "1m", "-E", "9", "--", "true")
            equal((code, said.count("retrying until the timeout")), (9, 1), f"the exit code and the warnings: {said}")

        cases = (
            starts_during_it,
            lambda: equal(client("404", "1s").run(*RUN)[0], UNAVAILABLE, "the exit code if it lasts"),
            lambda: client("404+404+404+json").done("renew", "job", "1"),
            lambda: client("404+404+404+json").done("release", "job", "1"),
            lambda: equal(client("continue+404+404+404+frozen").run(*waits)[0], 9, "the exit code of a waiter"),
            lambda: equal(client("501+501+501+501+frozen").run(*waits)[0], 9, "the exit code of a waiter that met another server"),
            lambda: client("502+404", "1s").refused(*RUN, code=UNAVAILABLE),
        )
        at_once(lambda case: case(), cases)


def start(prefix: list[str], endpoint: str, *arguments: str) -> tuple[subprocess.Popen[bytes], pathlib.Path]:
    """Returns the process, and the file with its output."""
    log, environment = pathlib.Path(harness.ROOT, unique("log")), Client(BATON_ENDPOINT=endpoint, BATON_TIMEOUT="2s").environment
    with log.open("wb") as file:
        process = subprocess.Popen([*prefix, harness.BATON, *arguments], env=environment, stdout=file, stderr=file, start_new_session=True)
    harness.PROCESSES.append(process)
    return process, log


@marks.takes(5)
def test_standbys_outlast_an_unknown_host_name() -> None:
    endpoint, name = f"pod.invalid:{shared_node().http_port}", unique("job")
    config, ran = pathlib.Path(harness.ROOT, unique("config")), pathlib.Path(harness.ROOT, unique("ran"))
    config.write_text(f"listen: 127.0.0.1:{harness.free_port()}\njobs:\n  - {{schedule: {name}-agent, every: 3s, command: [touch, {ran}]}}\n", encoding="ascii")
    with NameServer() as names:
        plain, plain_log = start(names.prefix, endpoint, *RUN)
        standby, log = start(names.prefix, endpoint, "run", name, "--cron", ledger.daily()[0], "--timezone", "UTC", "--attempts", "2", "--", "true")
        agent, agent_log = start(names.prefix, endpoint, "agent", "--config", str(config))
        equal(plain.wait(40), UNAVAILABLE, "the exit code without --attempts")
        for file in (plain_log, log, agent_log):
            wait_for(lambda file=file: "the host name does not resolve" in file.read_text(), "the cause is named")
        check("unavailable" not in plain_log.read_text() + log.read_text(), plain_log.read_text() + log.read_text())
        wait_for(lambda: "unknown_host" in agent_log.read_text(), "the agent logs the field")
        names.known.add("pod.invalid")
        equal(standby.wait(40), 0, "the exit code with --attempts")
        wait_for(ran.exists, "the agent runs its job")
        agent.send_signal(signal.SIGTERM)
        agent.wait(40)
