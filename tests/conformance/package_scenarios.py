"""What the language packages decide alike, and libbaton leaves to its caller."""

import pathlib
import re
import threading
import time

import ledger
import marks
from call import Driver
from certificates import Issuer
from client_setups import Balancer
from clients import wait_waiting
from fixtures import FaultyProxy, closed_url, outcomes, runs, shared_node, url, without_margin
from harness import Cluster, check, equal, unique, wait_for
from scenarios import holders, rejected, unreachable, write
from strangers import RESPONSES, WebServer
from test_client_tls import https_node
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


def test_a_period_counts_from_its_start(driver: Driver) -> None:
    planned = int(time.time()) - ledger.DAY_S
    cron = time.strftime("@every 2w from %Y-%m-%d %H:%M:%S", time.gmtime(planned))
    call = driver.start(url(shared_node()), unique("job"), None, cron=cron, timezone="UTC")
    call.finish()
    equal(call.wait("started")["occurrence"], ledger.name(planned), "the occurrence")


def test_a_standby_skips_after_a_success(driver: Driver) -> None:
    node, name = shared_node(), unique("job")
    timetable = {"cron": ledger.daily()[0], "timezone": "UTC", "attempts": 2}
    first = driver.start(url(node), name, None, **timetable)
    first.wait("started")
    second = driver.start(url(node), name, None, holder="node-b", **timetable)
    wait_waiting(node, name, 1)
    first.finish()
    second.finish("skipped", code="occurrence_done")


@marks.takes(2)
def test_a_blocked_firing_waits_while_it_is_on_time(driver: Driver) -> None:
    node, name, planned = shared_node(), unique("job"), int(time.time())
    cron = time.strftime("%S %M %H * * *", time.gmtime(planned))
    previous = ledger.granted(node.acquire(name, holder="dead", occurrence=ledger.name(planned - ledger.DAY_S)))
    for options in ({"attempts": 1}, {"attempts": 2, "standby": False}):
        driver.start(url(node), name, None, cron=cron, timezone="UTC", **options).finish("skipped", code="lock_held")
    call = driver.start(url(node), name, None, cron=cron, timezone="UTC", attempts=2)
    wait_waiting(node, name, 1)
    ledger.release(node, previous, outcome="failed")
    call.finish()
    equal(call.wait("started")["occurrence"], ledger.name(planned), "the occurrence")

    late = unique("job")
    ledger.granted(node.acquire(late, holder="dead", occurrence=ledger.name(planned - ledger.DAY_S)))
    driver.start(url(node), late, None, cron=ledger.daily()[0], timezone="UTC", attempts=2).finish("skipped", code="lock_held")


@marks.takes(8)
def test_asking_ends_with_the_window(driver: Driver) -> None:
    """Otherwise each call outlasts the suite's patience. The margin lets each call begin inside its window."""
    node, now, margin_s = shared_node(), int(time.time()), 8
    hourly = {"cron": "@hourly", "timezone": "UTC", "window_ms": ledger.HOUR_MS}
    closing = {**hourly, "occurrence": ledger.name(now - 3600 + margin_s)}
    frequent = {"cron": f"@every {margin_s}s"}
    outage, waiters = driver.start(closed_url(), "job", None, **closing), []
    for held_for, options in (
        (closing["occurrence"], closing),  # a standby
        (ledger.name(now), {**frequent, "occurrence": ledger.name(now)}),  # a standby whose window ends with the next firing
        (ledger.name(now - 60), {"cron": "@yearly", "timezone": "UTC", "window_ms": margin_s * 1000, "occurrence": ledger.name(now)}),  # blocked
    ):
        name = unique("job")
        ledger.granted(node.acquire(name, holder="other", occurrence=held_for))
        waiters.append(driver.start(url(node), name, None, attempts=2, **options))
    for waiter in waiters:
        waiter.finish("skipped")
    outage.ends("unavailable")


@marks.takes(5)
def test_a_call_that_begins_after_its_window_is_a_backfill(driver: Driver) -> None:
    node = shared_node()
    for window_ms in (1000, None):
        name, occurrence = unique("job"), ledger.name(time.time() - 5)
        options = {"cron": "* * * * * *", "timezone": "UTC", "window_ms": window_ms, "occurrence": occurrence, "attempts": 2}
        earlier = ledger.granted(node.acquire(name, holder="other"))
        driver.start(url(node), name, None, **options).finish("skipped", code="lock_held")
        ledger.release(node, earlier)
        first = driver.start(url(node), name, None, **options)
        first.wait("started")
        second = driver.start(url(node), name, None, holder="node-b", wait_ms=window_ms and 60000, **options)
        wait_waiting(node, name, 1)
        time.sleep(1.5)  # past the next firing
        first.send(do="fail", message="disk full")
        second.finish()
        first.ends("failed")


@marks.takes(8)
def test_each_host_waits_for_its_turn_until_the_window_ends(driver: Driver) -> None:
    """The margin lets the first call begin inside its window."""
    node, name, (cron, planned), margin_s = shared_node(), unique("job"), ledger.daily(), 8
    options = {"cron": cron, "timezone": "UTC", "each_host": {}}
    held = ledger.granted(node.acquire(f"{name}@other", holder="other", constraints={"job": name}))
    closing = driver.start(url(node), name, None, holder="closing", window_ms=int(time.time() - planned + margin_s) * 1000, wait_ms=100000, **options)
    wait_waiting(node, f"{name}@closing", 1)
    waiters = []
    for holder, occurrence in (("unnamed", None), ("named", ledger.name(planned))):
        waiters.append(driver.start(url(node), name, None, holder=holder, occurrence=occurrence, **options))
        waiters[-1].send(do="return")
        wait_waiting(node, f"{name}@{holder}", 1)
    backfill = driver.start(url(node), name, None, holder="closing", occurrence=ledger.name(planned - ledger.DAY_S), **options)
    for call in (backfill, closing):
        call.finish("skipped", code="group_full", blocked_by="parallel")
    ledger.release(node, held)
    for waiter in waiters:
        waiter.ends("ran")
        equal(waiter.wait("started")["occurrence"], ledger.name(planned), "the occurrence")


def test_each_host_without_cron_waits_for_its_turn(driver: Driver) -> None:
    node, name = shared_node(), unique("job")
    held = ledger.granted(node.acquire(f"{name}@other", holder="other", constraints={"job": name}))
    waiters = []
    for holder, occurrence in (("unnamed", None), ("named", ledger.name(time.time()))):
        waiters.append(driver.start(url(node), name, None, holder=holder, occurrence=occurrence, each_host={}))
        waiters[-1].send(do="return")
        wait_waiting(node, f"{name}@{holder}", 1)
    driver.start(url(node), name, None, holder="impatient", wait_ms=200, each_host={}).finish("skipped", code="group_full")
    ledger.release(node, held)
    for waiter in waiters:
        waiter.ends("ran")


def test_the_text_of_an_error_stays_on_the_host(driver: Driver) -> None:
    """No mask would recognize this password."""
    node, name, message = shared_node(), unique("job"), "mysql -phunter2 has failed"
    with FaultyProxy(node) as proxy:
        call = driver.start(proxy.url, name)
        call.send(do="fail", message=message)
        call.ends("failed", message=message)
    check(b"hunter2" not in proxy.requests, f"the text was sent: {proxy.requests}")
    (run,) = runs(node, name)
    check(run["outcome"] == "failed" and re.fullmatch(r"[\w.]+|the function returned an error", run["message"]), f"the run: {run}")


def test_report_output_sends_the_last_lines_masked(driver: Driver) -> None:
    node, secret = shared_node(), "first half\nsecond half"

    def reported(message: str) -> str:
        name = unique("job")
        call = driver.start(url(node), name, {"DB_PASSWORD": secret, "USE_KEY": "1"}, report_output=True)
        call.send(do="fail", message=message)
        call.ends("failed", message=message)
        return runs(node, name)[0]["message"]

    rows = "".join(f"row {number:03} €\n" for number in range(200))
    text = reported(f"{rows}\x1b[31mpostgres://app:p@ss@db/x\x1b[0m\x00\x07\r\nlogin {secret} API_TOKEN=abc\nexit 1")
    check(text.endswith("row 199 €\npostgres://app:***@db/x  \nlogin *** API_TOKEN=***\nexit 1"), f"the end of {text!r}")
    check(text.startswith("row 1") and 1024 - 12 < len(text.encode()) <= 1024, f"whole lines fill {text!r}")
    text = reported('10%\r> second half\ns3://id:a/b@h http://h:80/a@b\n--key-id=a&b secret = "c \\" d" Get "/?token=e": refused')
    check(text.endswith('10%\n> ***\ns3://id:***@h http://h:80/a@b\n--key-id=*** secret = *** Get "/?token=*** refused'), f"the end of {text!r}")
    text = reported('\n{"password": "a b"} DB_PWD=c OLDPWD=/srv token: d Bearer e KeyError: id')
    check(text.endswith('{"password": *** DB_PWD=*** OLDPWD=/srv token: *** Bearer *** KeyError: id'), f"the end of {text!r}")
    text = reported('\n{"secret": {"password": "a b"}} bearer token: password: c key=pass="d e" UID=sa;PWD=f "PWD": "g" "PWD": "/srv"')
    check(text.endswith('{"secret": *** *** bearer *** *** *** key=*** UID=sa;PWD=*** "PWD": *** "PWD": "/srv"'), f"the end of {text!r}")
    text = reported('\n{User:a Password:b} Key:"c d" PKey::Error u:p:@/s@tcp(db:3306)/app u:pkey=q@/app u:p@tcp/app app:1@sha256:2')
    check(text.endswith("{User:a Password:*** Key:*** PKey::Error u:***@tcp(db:3306)/app u:***@/app u:***@tcp/app app:1@sha256:2"), f"the end of {text!r}")
    equal(reported("€" * 400 + secret + "€" * 338 + "!"), "€€***" + "€" * 338 + "!", "a line that is cut where the secret was")
    check(reported("full: 9% & a+b?").endswith("full: 9% & a+b?"), "characters that a URL reserves are changed")
    equal(reported("x" * 2000 + "\nexit 1"), "x" * 1017 + "\nexit 1", "a long line before a short one")


def test_the_minimum_ttl_is_a_second(driver: Driver) -> None:
    rejected(driver.start(url(shared_node()), without_margin(shared_node(), "job"), ttl_ms=999), about="ttl")
    driver.start(closed_url(), "job", ttl_ms=1000, timeout_ms=100).finish("unavailable")


def test_variables_may_come_from_a_windows_env_file(driver: Driver) -> None:
    node, name = shared_node(), unique("job")
    env = {"BATON_ENDPOINT": f"\ufeff{url(node)}\r", "BATON_HOLDER": "host-a \r", "BATON_TIMEOUT": "100s\r", "BATON_TOKEN_FILE": "\r"}
    call = driver.start(None, name, env, holder=None, timeout_ms=None)
    token = call.wait("started")["token"]
    equal(holders(node, name), [("host-a", token)], "holders")
    call.finish()


def test_no_proxy_may_name_a_network(driver: Driver) -> None:
    """No client uses a proxy for 127.0.0.1, so the test's node is addressed as 0.0.0.0. The proxy responds with a skip."""
    node = shared_node()
    with FaultyProxy(node) as proxy:
        proxy.intercept = lambda _: RESPONSES["frozen"]
        for networks, result in (("10.0.0.0/8, fd00::/8, 0.0.0.0/8", "ran"), ("10.0.0.0/8,0.0.1.0/24", "skipped")):
            env = {"http_proxy": proxy.url, "HTTP_PROXY": proxy.url, "no_proxy": networks, "NO_PROXY": networks}
            driver.start(f"http://0.0.0.0:{node.http_port}", unique("job"), env).finish(result)


def test_other_refusals_are_not_skips(driver: Driver) -> None:
    with WebServer() as server:
        rejected(driver.start(f"{server.url}/unheard-of", "job"), about="unheard_of")
        driver.start(f"{server.url}/capacity", "job").finish("unavailable")


def test_a_grant_to_another_holder_is_not_used(driver: Driver) -> None:
    with WebServer() as server:
        unreachable(driver.start(f"{server.url}/foreign-grant", "job"), "not_baton", "not a grant")


def revoke_before_confirmation(proxy: FaultyProxy, name: str, count: int) -> None:
    """Revokes the first `count` grants, each when its confirmation reaches the proxy."""
    node, mutex = shared_node(), threading.Lock()
    revoked: set[int] = set()

    def intercept(part: bytes) -> None:
        with mutex:
            for _, token in holders(node, name) if b"/renew " in part and len(revoked) < count else []:
                node.request("POST", f"/locks/{name}/revoke", {"reason": "test", "actor": "ops", "token": token})
                revoked.add(token)

    proxy.intercept = intercept


def test_a_grant_that_is_revoked_before_its_confirmation_is_replaced(driver: Driver) -> None:
    """Three grants are tried, and none of them uses the firing's only attempt."""
    node = shared_node()
    for count, result, expected in ((2, "ran", ["succeeded", "revoked", "revoked"]), (3, "unavailable", ["revoked"] * 3)):
        name = unique("job")
        with FaultyProxy(node) as proxy:
            revoke_before_confirmation(proxy, name, count)
            driver.start(proxy.url, name, cron=ledger.daily()[0], timezone="UTC", wait_ms=60000).finish(result)
        check(b"outcome=abandoned" in proxy.requests, "no grant was given back")
        wait_for(lambda name=name: not holders(node, name), "the lock is free")
        equal(outcomes(node, name), expected, "runs")


def test_the_outcome_is_sent_alone_if_a_proxy_limits_urls(driver: Driver) -> None:
    node, name = shared_node(), unique("job")
    with FaultyProxy(node) as proxy:
        proxy.intercept = lambda part: RESPONSES["414"] if b"message=" in part else None
        call = driver.start(proxy.url, name)
        call.send(do="fail", message="disk full")
        call.ends("failed")
    equal(outcomes(node, name), ["failed"], "runs")


@marks.long
@marks.takes(12)
def test_a_success_is_reported_after_the_lock_has_expired(driver: Driver) -> None:
    """Otherwise another host would use the second attempt."""
    node = shared_node()
    name, timetable = without_margin(node, "job"), {"cron": ledger.daily()[0], "timezone": "UTC", "attempts": 2}
    with FaultyProxy(node) as proxy:
        call = driver.start(proxy.url, name, None, ttl_ms=5000, timeout_ms=3000, **timetable)
        call.wait("started")
        proxy.fault = "reset"
        call.send(do="return")
        wait_for(lambda: not holders(node, name), "the lock expires", pause=0.1)
        time.sleep(3.5)  # the outage outlasts the lock by more than the timeout of a call
        proxy.fault = None
        call.ends("ran")
    driver.start(url(node), name, None, holder="node-b", **timetable).finish("skipped", code="occurrence_done")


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


@marks.takes(2)
def test_a_call_survives_the_failure_of_a_kept_connection(driver: Driver) -> None:
    for fault in ("reset", "hang"):
        node, name = shared_node(), unique("job")
        with FaultyProxy(node) as proxy:
            call = driver.start(proxy.url, name, batch=1)
            call.wait("batch")
            proxy.fault = fault
            call.send(do="continue")
            wait_for(lambda proxy=proxy: b"POST " in proxy.discarded, "the acquire")
            proxy.fault = None
            call.finish()
        equal(outcomes(node, name), ["succeeded"], f"the runs after a {fault}")


def test_a_changed_ca_file_gets_a_new_connection(driver: Driver) -> None:
    issuer = Issuer("cluster CA")
    node = https_node(issuer.issue()).start().wait_ready()
    with Balancer([node.http_port]) as proxy:
        call = driver.start(f"https://127.0.0.1:{proxy.port}", "job", ca_file=str(issuer.certificate), batch=1)
        equal(call.wait("batch")["ran"], 1, f"the jobs that ran in {call}")
        connections = proxy.connections
        issuer.certificate.write_bytes(issuer.certificate.read_bytes() + Issuer("next CA").certificate.read_bytes())
        call.send(do="continue")
        call.wait("started")
        check(proxy.connections > connections, "the call used a connection that was verified with the old file")
        call.finish()
    node.kill()
