"""What every client library must do. suite.py turns each function test_* into one test per language."""

import pathlib
import re
import signal
import socket
import time

import harness
import ledger
import marks
from certificates import Issuer
from client_setups import Balancer
from clients import wait_waiting
from fixtures import FaultyProxy, closed_url, outcomes, revoke, runs, shared_node, url, without_margin
from harness import Cluster, check, equal, unique, wait_for
from strangers import RESPONSES, WebServer
from test_client_tls import https_node
from test_tokens import TokenFile

ESCAPES = {
    "Az09._:@-": "Az09._:@-",
    "nightly backup/é~%?#😀": "nightly~20backup~2F~C3~A9~7E~25~3F~23~F0~9F~98~80",
    "_tmp": "x~~_tmp",
    "é" + "a" * 247: "x~~~C3~A9" + "a" * 247,  # 256 bytes
}


def write(text, encoding="utf-8"):
    path = pathlib.Path(harness.ROOT, unique("file"))
    path.write_text(text, encoding=encoding)
    return str(path)


def holders(node, schedule):
    return [(held["holder"], held["token"]) for held in node.status(schedule).json["holders"]]


def rejected(call, result="invalid", about=""):
    """A mistake is neither a skip nor an outage, in the result or in the log."""
    message = call.finish(result)["message"]
    check(re.search(about, message, re.IGNORECASE), f"the error does not mention {about!r}: {message}")
    for line in [message, *call.logged("debug", "info", "warning", "error")]:
        check("skipped" not in line and "unavailable" not in line, f"misleading: {line}")


def unreachable(call, cause, about):
    """No endpoint leads to the service. That is logged as an error, since a scheduler may discard the result."""
    message = call.finish("endpoint", endpoint_error=cause)["message"]
    for text in (message, "".join(call.logged("error"))):
        check(re.search(about, text, re.IGNORECASE), f"the error or the log does not mention {about!r}: {call}")


def test_one_runs_and_the_others_skip(driver):
    node, name = shared_node(), unique("job")
    winner = driver.start(url(node), name)
    token = winner.wait("started")["token"]
    equal(holders(node, name), [("node-a", token)], "holders")
    for holder in ("node-b", "node-a"):
        loser = driver.start(url(node), name, holder=holder)
        loser.finish("skipped", code="lock_held", holder="node-a")
        equal(loser.logged("debug"), [f"schedule {name} skipped — lock held by peer node-a"], "DEBUG lines")
        equal(loser.logged("info", "warning", "error"), [], "other lines")
    winner.finish()
    equal((holders(node, name), outcomes(node, name)), ([], ["succeeded"]), "holders and runs")
    equal(winner.seen("cancelled") + winner.logged("warning", "error"), [], "cancellations and warnings")


def test_names_are_escaped_alike(driver):
    node = shared_node()
    for name, schedule in ESCAPES.items():
        call = driver.start(url(node), name, holder=None)
        token = call.wait("started")["token"]
        equal(holders(node, schedule), [(socket.gethostname(), token)], f"holders of {name!r}")
        call.finish()


def test_a_freeze_is_a_skip(driver):
    node, name = shared_node(), unique("frozen")
    response = node.request("PUT", f"/freezes/{name}", {"reason": "test", "actor": "ops", "ttl_ms": 600000})
    equal(response.status // 100, 2, repr(response))
    call = driver.start(url(node), name)
    call.finish("skipped", code="frozen")
    (line,) = call.logged("debug", "info", "warning", "error")
    check(line.startswith(f"schedule {name} skipped — ") and "held by peer" not in line, line)


def test_a_drain_is_a_skip(driver):
    node, holder = shared_node(), unique("drained")
    response = node.request("PUT", f"/hosts/{holder}/drain", {})
    equal(response.status // 100, 2, repr(response))
    driver.start(url(node), unique("job"), holder=holder).finish("skipped", code="frozen")


def test_a_waiter_runs_after_the_holder(driver):
    node, name = shared_node(), unique("job")
    first = ledger.granted(node.acquire(name))
    call = driver.start(url(node), name, wait_ms=60000)
    wait_waiting(node, name, 1)
    node.release(name, first["token"])
    call.finish()
    check(call.wait("started")["token"] > first["token"], "the fencing token grows")


def test_cron_names_the_firing(driver):
    node, name = shared_node(), unique("job")
    _, planned = ledger.daily()
    cron = time.strftime("%M %H * * *", time.gmtime(planned + 9 * 3600))
    timetable = {"cron": cron, "timezone": "Asia/Tokyo", "attempts": 2}
    first = driver.start(url(node), name, **timetable)
    first.send(do="fail", message="first attempt")
    first.ends("failed")
    second = driver.start(url(node), name, holder="node-b", **timetable)
    second.finish()
    equal([call.wait("started")["occurrence"] for call in (first, second)], [ledger.name(planned)] * 2, "occurrences")
    driver.start(url(node), name, holder="late", **timetable).finish("skipped", code="occurrence_done")
    firing = ledger.firing(node, name, ledger.name(planned))
    equal((firing["state"], firing["attempts"], firing["holder"]), ("succeeded", 2, "node-b"), "the ledger")


def test_another_hosts_timetable_is_no_warning(driver):
    node, name = shared_node(), unique("job")
    cron, _ = ledger.daily()
    ledger.declare(node, name, cron=cron, timezone="UTC", holder="node-a")
    ledger.declare(node, name, cron=cron, timezone="UTC", holder="node-b", max_attempts=2)
    call = driver.start(url(node), name, cron=cron, timezone="UTC")
    call.finish()
    equal(ledger.timetable(node, name).json["conflicts"], ["node-b"], "conflicts")
    equal(call.logged("warning", "error"), [], "warnings")


def test_a_list_of_expressions_names_the_firing(driver):
    node, name = shared_node(), unique("job")
    _, planned = ledger.daily()
    cron = time.strftime("0 0 29 2 *; %M %H * * *", time.gmtime(planned))
    call = driver.start(url(node), name, cron=cron, timezone="UTC")
    call.finish()
    equal(call.wait("started")["occurrence"], ledger.name(planned), "the occurrence")
    driver.start(url(node), name, holder="late", cron=cron, timezone="UTC").finish("skipped", code="occurrence_done")


def test_an_occurrence_runs_once(driver):
    node, name = shared_node(), unique("job")
    occurrence = ledger.name(time.time())
    driver.start(url(node), name, occurrence=occurrence).finish()
    driver.start(url(node), name, occurrence=occurrence, holder="late").finish("skipped", code="occurrence_done")


@marks.takes(6)
def test_the_lock_is_renewed(driver):
    node = shared_node()
    name = without_margin(node, "long")
    call = driver.start(url(node), name, ttl_ms=5000)
    started = call.wait("started")
    while time.monotonic() < started["at"] + 5.5:  # past the TTL, and past the life of an unconfirmed grant
        equal(holders(node, name), [("node-a", started["token"])], "holders")
        time.sleep(0.5)
    call.finish()
    equal((call.seen("cancelled"), outcomes(node, name)), ([], ["succeeded"]), "cancellations and runs")


@marks.takes(8)
def test_a_paused_follower_and_a_killed_leader(driver):
    with Cluster().start() as cluster:
        leader, (paused, other) = cluster.leader(), cluster.followers()
        paused.signal(signal.SIGSTOP)
        began = time.monotonic()
        direct = driver.start(url(paused, other, leader), "direct")
        with Balancer([paused.http_port, other.http_port, leader.http_port]) as balancer:
            driver.start(balancer.url, "balanced").finish()
        cost = direct.wait("started")["at"] - began
        direct.finish()
        paused.signal(signal.SIGCONT)
        cluster.wait_ready()

        leader, followers = cluster.leader(), cluster.followers()
        running = driver.start(url(leader, *followers), "running")
        running.wait("started")
        leader.kill()
        during_election = driver.start(url(leader, *followers), "election")
        running.finish()
        during_election.finish()
        cluster.wait_ready(followers)
        for name in ("direct", "balanced", "running", "election"):
            equal(outcomes(followers[0], name).count("succeeded"), 1, f"successes of {name}")
    return f"started after {cost:.1f} s with a paused node"


def test_lost_responses(driver):
    node = shared_node()
    for request in ("POST /locks/{} ", "POST /locks/{}/renew ", "DELETE /locks/{}?"):
        name = unique("job")
        with FaultyProxy(node) as proxy:
            proxy.lose_response_to = request.format(name).encode()
            driver.start(proxy.url, name, cron=ledger.daily()[0], timezone="UTC").finish()
        equal(proxy.lost_responses, 1, f"lost responses to {request}")
        equal((holders(node, name), outcomes(node, name)), ([], ["succeeded"]), f"holders and runs after {request}")


@marks.takes(3)
def test_revocation_cancels_the_function(driver):
    """The TTL is so long that no regular renewal would find out in time."""
    node, delays = shared_node(), []
    for force in (False, True):
        name = unique("job")
        call = driver.start(url(node), name, ttl_ms=3600000)
        call.wait("started")
        began = time.monotonic()
        revoke(node, name, force=force)
        delays.append(call.wait("cancelled")["at"] - began)
        equal(len(holders(node, name)), int(not force), "holders while the function is stopping")
        call.finish("lost")
        equal(holders(node, name), [], "holders afterwards")
    return f"cancelled after {max(delays):.2f} s"


@marks.takes(7)
def test_the_deadline_holds_while_requests_hang(driver):
    node = shared_node()
    name = without_margin(node, "job")
    with FaultyProxy(node) as proxy:
        call = driver.start(proxy.url, name, ttl_ms=5000)
        call.wait("started")
        proxy.fault = "hang"
        (held,) = node.status(name).json["holders"]
        expiry = time.monotonic() + held["remaining_ms"] / 1000
        margin = expiry - call.wait("cancelled")["at"]
        check(margin > -1, f"cancelled {-margin:.1f} s after the lock expired")  # a second for the event to get here
        wait_for(lambda: not holders(node, name), "the lock expires", pause=0.1)
        proxy.fault = None
        call.finish("lost")
    return f"cancelled {margin:.2f} s before the lock expired"


@marks.takes(4)
def test_the_outcome_is_reported_after_an_outage(driver):
    node, name, failing_name = shared_node(), unique("job"), unique("job")
    with FaultyProxy(node) as proxy, FaultyProxy(node) as without_route:
        call = driver.start(proxy.url, name, timeout_ms=3000)
        call.wait("started")
        failing = driver.start(without_route.url, failing_name, timeout_ms=3000, report_output=True)
        failing.wait("started")
        proxy.fault, without_route.intercept = "reset", lambda _: RESPONSES["404"]
        call.send(do="return")
        failing.send(do="fail", message="disk full")
        wait_for(lambda: b"DELETE " in proxy.discarded and b"DELETE " in without_route.discarded, "the first reports")
        time.sleep(3.2)  # the outage is longer than the timeout of a call
        proxy.fault, without_route.intercept = None, lambda _: None
        call.ends("ran")
        failing.ends("failed")
    equal(outcomes(node, name), ["succeeded"], "runs")
    check("disk full" in str(runs(node, failing_name)), f"the message is lost: {runs(node, failing_name)}")


def test_an_outage_is_an_error(driver):
    driver.start(f"{closed_url()},{closed_url()}", "job", timeout_ms=300).finish("unavailable")


def test_invalid_arguments(driver):
    node = shared_node()
    with FaultyProxy(node) as proxy:
        address = f"127.0.0.1:{proxy.port}"
        for endpoints in (f"ftp://{address}", f"http://{address}x", f"http://127.0.0.1:{proxy.port + 65536}",
                          f"http://me:hunter2@{address}"):  # fmt: skip
            call = driver.start(f"{proxy.url},{endpoints}", "job")
            rejected(call, about="endpoint")
            check("hunter2" not in str(call), f"the password is shown: {call}")
        for name in ("", "a" * 254 + " "):
            rejected(driver.start(proxy.url, name), about="name|schedule")
        rejected(driver.start(proxy.url, "job", holder="two words"), about="holder")
        rejected(driver.start(proxy.url, "job", token_file=f"{harness.ROOT}/absent"), about="token")
        for text in ("hunter2\nX-Second: line\n", "hunter2 more", ""):
            call = driver.start(proxy.url, "job", token_file=write(text))
            rejected(call, about="token")
            check("hunter2" not in str(call), f"the token is shown: {call}")
        rejected(driver.start(proxy.url, "job", token_file=write("hunter2\r\n", "utf-16")), about="save the file as UTF-8")
        equal(proxy.connections, 0, "connections")


def test_what_the_service_rejects_is_invalid(driver):
    endpoint = url(shared_node())
    rejected(driver.start(endpoint, unique("job"), ttl_ms=30 * 86400000), about="ttl")
    rejected(driver.start(endpoint, unique("job"), cron="61 * * * *", timezone="UTC"), about="cron|minute")
    rejected(driver.start(endpoint, unique("job"), cron="0 3 * * *", timezone="Mars/Olympus"), about="zone")


def test_an_unknown_field_is_named_and_not_dropped(driver):
    with WebServer() as server:
        rejected(driver.start(f"{server.url}/unknown-field", "job"), about='"provisional".*may need an upgrade')
        equal(len(server.paths), 1, "requests")


@marks.takes(3)
def test_tls_and_tokens(driver):
    issuer, tokens = Issuer("cluster CA"), TokenFile()
    secret, wrong = tokens.add("app", "lock", "app-*"), "wrong-" * 7
    node = https_node(issuer.issue("IP:127.0.0.1"), "--tokens", tokens.path)
    node.secret = tokens.secrets["root"]
    node.start().wait_ready()
    good = {"ca_file": write(f"\ufeff{issuer.certificate.read_text()}"), "token_file": write(f"\ufeff{secret}\r\n")}
    calls = [driver.start(node.url, "app-job", **good)]
    calls[0].finish()
    equal(outcomes(node, "app-job"), ["succeeded"], "runs")
    driver.start(node.url.replace("https://", ""), "app-bare", **good).finish()  # the CA file implies https
    for name, change in (("app-job", {"token_file": write(wrong)}), ("other-job", {})):
        calls.append(driver.start(node.url, name, **{**good, **change}))
        rejected(calls[-1], "denied", "token")
    check(not any(secret in str(call) or wrong in str(call) for call in calls), "a token is shown")
    node.kill()
