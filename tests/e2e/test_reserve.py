"""Whatever fills a node's connections, renewals, health checks and revocations get a response. Every test runs a real node with
few descriptors, in both modes of libmicrohttpd."""

import contextlib
import socket
import ssl
from collections.abc import Iterator

import marks
from crowd import Crowd, allow_files
from harness import Cluster, Node, check, equal, post_bytes, wait_for
from test_tls import Authority, first_word

HOUR = 3600000
LIVE = b"GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n"
EVENTS = b"GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n"
COMPAT_LINE = "using documented calls only"
MODES = ([], ["--http-compat"])


def shares(files: int) -> tuple[int, int]:
    """How many connections a node with so few descriptors has: in all, and outside the reserve."""
    connections = files // 2 + 1
    return connections, connections - connections // 4


@contextlib.contextmanager
def small_node(files: int, flags: list[str], authority: Authority | None = None) -> Iterator[Node]:
    """Its request time-out is longer than a test waits, so no connection goes by itself."""
    allow_files(2000)
    with Cluster(size=1, flags=["--request-timeout", "120000", *flags]) as cluster:
        if authority:
            authority.guard(cluster)
        node = cluster.start(wrapper=["sh", "-c", f'ulimit -n {files}; exec "$@"', "sh"]).nodes[0]
        check(not flags or COMPAT_LINE in node.log, "the log names the mode")
        yield node


def wait_body(number: int) -> bytes:
    return post_bytes("/locks/stuck", {"holder": f"w{number}", "ttl_ms": 60000, "wait_ms": HOUR})


def check_operable(node: Node, token: int) -> None:
    equal(node.renew("job", token).status, 200, "a renewal")
    equal(node.request("GET", "/health/live").status, 200, "the liveness probe")
    victim = node.acquire("victim")
    equal(victim.status, 201, "an acquire")
    revoked = node.request("POST", "/locks/victim/revoke", {"actor": "ops", "reason": "stuck", "force": True})
    equal(revoked.status, 200, "a revocation")


@contextlib.contextmanager
def full_of_waiters(node: Node, files: int) -> Iterator[Crowd]:
    room = shares(files)[1]
    node.acquire("stuck")
    with Crowd(node.http_port, room, tls=node.tls) as crowd:
        crowd.send([wait_body(number) for number in range(room)])
        wait_for(lambda: node.status("stuck").json["waiting"] == room, "the waiters are queued", nodes=[node])
        yield crowd
        equal(node.status("stuck").json["waiting"], room, "waiters that were not evicted")


def test_waiters_beyond_the_reserve_get_503():
    for flags in MODES:
        for files in (64, 200):
            with small_node(files, flags) as node:
                token = node.acquire("job").json["token"]
                with full_of_waiters(node, files), Crowd(node.http_port, files, first=wait_body(files)) as more:
                    check_operable(node, token)
                    more.read_until(lambda more=more, files=files: more.answers() == files, "the others are answered")
                    equal(dict(more.statuses), {503: files}, "beyond the reserve")
                    refused = node.acquire("stuck", holder="late", wait_ms=HOUR)
                    equal((refused.code, refused.headers["retry-after"]), ("overloaded", "1"), "one more waiter")
                    equal(node.acquire("free", wait_ms=HOUR).status, 201, "an acquire that need not wait")
                    for path in ("/events", "/cluster/backup"):
                        equal(node.request("GET", path).code, "overloaded", path)
                wait_for(lambda node=node: node.request("GET", "/events").status == 200, "there is room again")


@marks.quick
def test_event_readers_stay_outside_the_reserve():
    for flags in MODES:
        with small_node(100, flags) as node:
            token = node.acquire("job").json["token"]
            with Crowd(node.http_port, 100, first=EVENTS) as crowd:
                crowd.read_until(lambda crowd=crowd: crowd.answers() == 100, "all are answered")
                equal(dict(crowd.statuses), {200: shares(100)[1], 503: 100 - shares(100)[1]}, "streams")
                check_operable(node, token)


def flood(node: Node, token: int, first: bytes, size: int) -> None:
    with Crowd(node.http_port, size, first=first):
        check_operable(node, token)


@marks.takes(10)
def test_idle_silent_and_slow_connections_give_way():
    for flags in MODES:
        with small_node(100, flags) as node:
            token = node.acquire("job").json["token"]
            kinds = (LIVE, b"", b"GET /hea", wait_body(0)[:-5])
            for first in kinds:
                flood(node, token, first, 300)
            with full_of_waiters(node, 100):
                for first in kinds:
                    flood(node, token, first, 300)


@marks.takes(10)
def test_the_reserve_holds_with_tls():
    for flags in MODES:
        with small_node(64, flags, Authority()) as node, contextlib.ExitStack() as stack:
            token = node.acquire("job").json["token"]
            with full_of_waiters(node, 64):
                equal(node.acquire("stuck", holder="late", wait_ms=HOUR).code, "overloaded", "one more waiter")
                flood(node, token, b"\x16", 300)  # the handshake's first byte
                flood(node, token, first_word(node.tls), 16)  # half of the handshake
                for first in (b"", LIVE, b"GET /hea"):
                    for _ in range(9):
                        plain = socket.create_connection(("127.0.0.1", node.http_port), timeout=20)
                        with contextlib.suppress(ssl.SSLError, ConnectionError):  # on a slow machine, evicted already
                            stack.enter_context(node.tls.wrap_socket(plain, server_hostname="127.0.0.1")).sendall(first)
                    check_operable(node, token)
