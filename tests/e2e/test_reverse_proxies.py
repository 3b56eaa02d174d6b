"""A node behind real nginx and haproxy, and Node's fetch. tests/web/test_proxies.mjs has the dashboard behind them."""

import os
import re
import signal
import subprocess
import urllib.parse

import harness
import marks
from clients import Reader
from harness import Cluster, check, equal, raw_exchange, shared_cluster, unique, wait_for
from program import LOST, UNAVAILABLE, Client
from reverse_proxy import BUFFERING, HAPROXY_SUB_PATH, NGINX_SUB_PATH, Haproxy, Nginx
from runs import Run

BROWSER = {"User-Agent": "Mozilla/5.0"}
HEALTH = ("/health", "/health/live", "/health/ready")
# /events starts like a stream, with a comment, and then trickles without ever completing an event.
STALLING = r"""
location / { proxy_pass UPSTREAM; }
location /events {
  default_type text/event-stream; add_header Baton-Leader 127.0.0.1:1;
  limit_rate_after 400; limit_rate 1; return 200 ":\n\nPADDING";
}
""".replace("PADDING", "x" * 2000)

FETCH_BY_NAME = """
import dns from "node:dns";
const loopback = { address: "127.0.0.1", family: 4 };
dns.lookup = (_, { all }, done) => (all ? done(null, [loopback]) : done(null, loopback.address, loopback.family));
const granted = await fetch(process.argv[1], { method: "POST", body: JSON.stringify({ holder: "a", ttl_ms: 60000 }) });
console.log(granted.status, (await fetch(process.argv[1])).status);
"""


def leader():
    return shared_cluster().leader()


def revoke_by_force(node, schedule):
    answer = node.request("POST", f"/locks/{schedule}/revoke", {"actor": "test", "reason": "test", "force": True})
    equal(answer.status, 200, f"{answer!r}")


def long_run(proxy, schedule):
    """Its first renewal is 20 minutes away, so only an event or a poll can tell it of a revocation."""
    return Run(proxy, schedule, "sh", "-c", "echo up; exec sleep 1000", options=["--ttl", "1h"]).wait_out("up")


@marks.other_programs
def test_node_fetch_works_under_any_host_name():
    url = f"http://locks.test:{leader().http_port}/locks/{unique('fetch')}"
    done = subprocess.run(["node", "--input-type=module", "-e", FETCH_BY_NAME, url], capture_output=True, text=True, timeout=60)
    equal(done.stdout, "201 200\n", done.stderr)
    for sign in (BROWSER, {"Sec-Fetch-Dest": "empty"}, {"Sec-Fetch-Site": "same-origin"}, {"Origin": "http://locks.test"}):
        answer = leader().request("GET", "/locks", headers={"Host": "locks.test", "Sec-Fetch-Mode": "cors", **sign})
        equal(answer.status, 403, f"a browser with {sign}")


@marks.other_programs
def test_proxies_deliver_events_at_once():
    node = leader()
    for kind in (Nginx, Haproxy):
        schedule = unique("proxied")
        with kind(node) as proxy, proxy.open("GET", f"/events?schedule={schedule}") as stream:
            equal(stream.read(3), b":\n\n", "the first comment")
            equal(proxy.request("POST", f"/locks/{schedule}", {"holder": "a", "ttl_ms": 60000}).status, 201, "acquire")
            check(stream.readline().startswith(b"id: "), "an event follows")
            equal(stream.readline(), b"event: granted\n", kind.__name__)


@marks.other_programs
def test_proxies_pass_backups_whole():
    node = leader()
    equal(node.request("GET", "/cluster/backup").headers["x-accel-buffering"], "no", "nginx is told not to spool it")
    for kind in (Nginx, Haproxy):
        with kind(node) as proxy:
            answer = wait_for(lambda proxy=proxy: (got := proxy.request("GET", "/cluster/backup")).status == 200 and got, "a backup")
            with open(f"{proxy.home}/backup", "wb") as file:
                file.write(answer.body)
            done = subprocess.run([harness.BATOND, "inspect", file.name], capture_output=True, text=True, timeout=60)
            equal(done.returncode, 0, done.stdout + done.stderr)


@marks.other_programs
def test_a_revocation_reaches_a_run_behind_a_proxy():
    node = leader()
    for start in (Nginx, Haproxy, lambda node: Nginx(node, BUFFERING)):
        with start(node) as proxy:
            schedule = unique("proxied")
            run = long_run(proxy, schedule)
            wait_for(lambda: b"\nbaton_event_readers 0\n" not in node.request("GET", "/metrics").body, "it opens a stream")
            revoke_by_force(node, schedule)
            equal(run.wait(), LOST, run.err)


@marks.other_programs
def test_a_run_keeps_polling_while_its_stream_stalls():
    node, schedule = leader(), unique("stalled")
    with Nginx(node, STALLING) as proxy:
        run = long_run(proxy, schedule)
        wait_for(lambda: proxy.count(f"GET /locks/{schedule}") >= 4, "it polls although the stream has begun", seconds=20)
        equal(proxy.count("GET /events"), 0, "streams that have ended")
        revoke_by_force(node, schedule)
        equal(run.wait(), LOST, run.err)


@marks.long
@marks.takes(75)
@marks.other_programs
def test_a_quiet_stream_is_kept_and_a_silent_one_is_not():
    with Cluster(1).start() as cluster, Nginx(cluster["n1"]) as proxy, Reader(cluster["n1"]) as reader:

        def wait_comments(n):
            wait_for(lambda: len(reader.comments) > n, f"{n} keep-alive comments", pause=0.2)

        long_run(proxy, "quiet")
        with open(f"{proxy.home}/watch", "w+", encoding="utf-8") as errors:
            Client(proxy).start("watch", stdout=subprocess.DEVNULL, stderr=errors)
            wait_comments(2)
            polls = proxy.count("GET /locks")
            wait_comments(3)
            equal(proxy.count("GET /events"), 0, "streams that have ended")
            check(proxy.count("GET /locks") - polls < 10, "the run has stopped polling")
            proxy.process.send_signal(signal.SIGSTOP)
            wait_for(lambda: os.path.getsize(errors.name), "baton watch reports the silence", pause=0.2)
            errors.seek(0)
            check("connection lost" in errors.read(), "what baton watch says")


@marks.other_programs
def test_watch_says_that_a_proxy_buffers():
    with Nginx(leader(), BUFFERING) as proxy:
        code, out, error = Client(proxy).run("watch", "--schedule", unique("quiet"), "--timeout", "2s")
        equal((code, out), (UNAVAILABLE, ""), error)
        check("proxy_buffering off" in error, error)


@marks.other_programs
def test_a_wait_outlasts_the_timeout_of_nginx():
    node, schedule = leader(), unique("proxied")
    token = node.acquire(schedule).json["token"]
    with Nginx(node, "location / { proxy_pass UPSTREAM; proxy_read_timeout 2s; }") as proxy:
        run = Run(proxy, schedule, "true", options=["--ttl", "1m", "--wait", "5m"])
        wait_for(lambda: "upstream timed out" in proxy.log, "nginx gives up")
        equal(node.release(schedule, token).status, 200, "release")
        equal(run.wait(), 0, run.err)


@marks.other_programs
def test_options_on_health_has_the_status_of_get():
    def statuses(node):
        return [int(raw_exchange(node.http_port, f"OPTIONS {path} HTTP/1.0\r\n\r\n".encode()).split()[1]) for path in HEALTH]

    equal(statuses(leader()), [200, 200, 200], "a node that serves")
    with Haproxy(leader()) as proxy:
        wait_for(lambda: "Layer7 check passed" in proxy.log, "haproxy's check passes")
    with Cluster() as cluster:
        alone = cluster["n1"].start()
        wait_for(alone.health, "HTTP is open", nodes=[alone])
        equal(statuses(alone), [503, 200, 503], "a node without a quorum")
        with Haproxy(alone) as proxy:
            wait_for(lambda: "code: 503" in proxy.log and "is DOWN" in proxy.log, "haproxy marks it down")


@marks.other_programs
def test_browser_requests_behind_a_bare_nginx():
    with Nginx(leader()) as proxy:
        own, path = f"http://127.0.0.1:{proxy.http_port}", f"/locks/{unique('browser')}"
        body = {"holder": "a", "ttl_ms": 60000}
        equal(proxy.request("GET", "/assets/main.js", headers={**BROWSER, "Origin": own}).status, 200, "a module script")
        refused = proxy.request("POST", path, body, {**BROWSER, "Origin": own})
        equal(refused.status, 403, "a page that may be on another port")
        check(f"Host: 127.0.0.1:{leader().http_port}" in refused.json["detail"], f"{refused!r}")
        preflight = {**BROWSER, "Origin": own, "Access-Control-Request-Headers": "baton-origin"}
        for target in (path, "/health"):
            answer = proxy.request("OPTIONS", target, headers=preflight)
            check(answer.status in (403, 405), f"a preflight: {answer!r}")
        equal(proxy.request("POST", path, body, {**BROWSER, "Origin": own, "Baton-Origin": own}).status, 201, "the dashboard")


def follow(proxy, path):
    """(path, answer) after redirects."""
    answer = proxy.request("GET", path)
    if answer.status in (301, 308):
        return follow(proxy, urllib.parse.urlsplit(urllib.parse.urljoin(path, answer.headers["location"])).path)
    equal(answer.status, 200, path)
    return path, answer


@marks.other_programs
def test_pages_and_clients_work_under_a_sub_path():
    node = leader()
    for kind, rules in ((Nginx, NGINX_SUB_PATH), (Haproxy, HAPROXY_SUB_PATH)):
        with kind(node, rules) as proxy:
            for start in ("/baton/", "/baton/docs", "/baton/docs/"):
                path, page = follow(proxy, start)
                links = set(re.findall(r'(?:src|href)="([^"#:]+)"', page.body.decode()))
                check(len(links) >= 4, f"links of {start}: {links}")
                for link in links:
                    follow(proxy, urllib.parse.urljoin(path, link))
            Client(BATON_ENDPOINT=f"http://127.0.0.1:{proxy.http_port}/baton/").done("acquire", unique("below"), "--ttl", "1m")
    with Nginx(node, "location /baton { proxy_pass UPSTREAM/; }") as proxy:
        check("proxy_pass" in proxy.request("GET", "/baton/").json["detail"], "a location without its slash is explained")
