"""What the language packages decide alike, and libbaton leaves to its caller."""

import pathlib

import ledger
import marks
from call import Driver
from clients import wait_waiting
from fixtures import closed_url, outcomes, shared_node, url, without_margin
from harness import Cluster, equal, unique
from scenarios import holders, rejected, write
from strangers import WebServer
from test_tokens import TokenFile


@marks.takes(2)
def test_a_refused_host_stands_by_while_attempts_remain(driver: Driver) -> None:
    node, name = shared_node(), unique("job")
    timetable = {"cron": ledger.daily()[0], "timezone": "UTC", "attempts": 2}
    first = driver.start(url(node), name, None, **timetable)
    first.wait("started")
    driver.start(url(node), name, None, holder="impatient", standby=False, **timetable).finish("skipped", code="lock_held")
    second = driver.start(url(node), name, None, holder="node-b", **timetable)
    wait_waiting(node, name, 1)
    first.send(do="fail", message="disk full")
    first.ends("failed")
    second.wait("started")
    driver.start(url(node), name, None, holder="late", **timetable).finish("skipped", code="lock_held", holder="node-b")
    second.finish()
    equal(outcomes(node, name), ["succeeded", "failed"], "runs")


def test_a_standby_skips_after_a_success(driver: Driver) -> None:
    node, name = shared_node(), unique("job")
    timetable = {"cron": ledger.daily()[0], "timezone": "UTC", "attempts": 2}
    first = driver.start(url(node), name, None, **timetable)
    first.wait("started")
    second = driver.start(url(node), name, None, holder="node-b", **timetable)
    wait_waiting(node, name, 1)
    first.finish()
    second.finish("skipped", code="occurrence_done")


def test_the_minimum_ttl_is_a_second(driver: Driver) -> None:
    """Below that, the deadline's allowance for drift does not cover rounding."""
    rejected(driver.start(url(shared_node()), without_margin(shared_node(), "job"), ttl_ms=999), about="ttl")
    driver.start(closed_url(), "job", ttl_ms=1000, timeout_ms=100).finish("unavailable")


def test_variables_may_come_from_a_windows_env_file(driver: Driver) -> None:
    node, name = shared_node(), unique("job")
    env = {"BATON_ENDPOINT": f"\ufeff{url(node)}\r", "BATON_HOLDER": "host-a \r", "BATON_TIMEOUT": "100s\r", "BATON_TOKEN_FILE": "\r"}
    call = driver.start(None, name, env, holder=None, timeout_ms=None)
    token = call.wait("started")["token"]
    equal(holders(node, name), [("host-a", token)], "holders")
    call.finish()


def test_other_refusals_are_not_skips(driver: Driver) -> None:
    with WebServer() as server:
        rejected(driver.start(f"{server.url}/unheard-of", "job"), about="unheard_of")
        driver.start(f"{server.url}/capacity", "job").finish("unavailable")


@marks.takes(2)
def test_a_half_written_token_file_keeps_the_last_token(driver: Driver) -> None:
    tokens = TokenFile()
    token_file = write(tokens.add("app", "lock"))
    with Cluster(size=1) as cluster:
        (node,) = cluster.nodes
        node.flags += ["--tokens", str(tokens.path)]
        node.secret = tokens.secrets["root"]
        cluster.start()
        held = ledger.granted(node.acquire("job"))
        call = driver.start(url(node), "job", token_file=token_file, wait_ms=60000)
        wait_waiting(node, "job", 1)
        pathlib.Path(token_file).write_bytes(b"")
        node.release("job", held["token"])
        call.wait("started")
        pathlib.Path(token_file).unlink()
        call.finish()
        equal((outcomes(node, "job")[0], call.logged("warning", "error")), ("succeeded", []), "the outcome and warnings")
