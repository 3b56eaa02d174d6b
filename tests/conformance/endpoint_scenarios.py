"""Only a malformed endpoint is purely invalid. Any other wrong one may be an outage, and none keeps a client from a good endpoint."""

import time

import marks
from call import Driver
from certificates import Issuer
from fixtures import closed_url, shared_node, url
from harness import Node, equal, unique, wait_for
from scenarios import rejected, unreachable
from strangers import NameServer, WebServer
from test_client_tls import https_node

FOREIGN = ("200", "301", "404", "501", "json", "ssh")


def tls_node() -> Node:
    node: Node = https_node(Issuer("cluster CA").issue("IP:127.0.0.1")).start().wait_ready()
    return node


def test_malformed_endpoints(driver: Driver) -> None:
    with WebServer() as server:
        # A client that accepted one of these would reach only the test's server, as its proxy.
        proxy = {"http_proxy": server.url, "no_proxy": "", "NO_PROXY": "", "HTTP_PROXY": server.url}
        address = server.url.removeprefix("http://")
        for text in (f"http:/{address}", f"http//{address}", "2001:db8::1", "a.invalid:0", "a.invalid;b.invalid", "http://a.invalid/ b"):
            rejected(driver.start(text, "job", proxy, timeout_ms=1000), about="endpoint")
        equal(server.paths, [], "requests")


@marks.takes(2)
def test_another_server(driver: Driver) -> None:
    with WebServer() as server:
        others = ",".join(f"{server.url}/{name}/" for name in FOREIGN if name != "404")
        calls = [driver.start(others, "job"), driver.start(f"{url(shared_node())}/wrong/path", "job")]
        rejected(driver.start(f"{server.url}/401", "job"), "denied", about="401")
        for call in calls:
            unreachable(call, "not_baton", "at this address")


@marks.takes(3)
def test_a_proxy_without_a_route_is_retried_until_the_timeout(driver: Driver) -> None:
    with WebServer() as server:
        lasting = driver.start(f"{server.url}/404", "job", timeout_ms=2500)
        passing = driver.start(f"{server.url}/404+404+404+404+frozen", "job")
        passing.finish("skipped", code="frozen")
        equal([line.partition(":")[0] for line in passing.logged("warning", "error")], ["retrying until the timeout"], "warnings")
        unreachable(lasting, "not_baton", "404")


@marks.takes(2)
def test_bad_certificates(driver: Driver) -> None:
    issuer = Issuer("cluster CA")
    expired, untrusted, misnamed = issuer.issue(starts_in_days=-3, days=1), Issuer("other CA").issue(), issuer.issue("DNS:other")
    with WebServer(expired) as first, WebServer(untrusted) as second, WebServer(misnamed) as third:
        for call in [driver.start(f"{server.url}/frozen", "job", ca_file=str(issuer.certificate)) for server in (first, second, third)]:
            unreachable(call, "certificate", "certificate")


@marks.takes(2)
def test_the_ca_file_may_hold_an_intermediate_ca(driver: Driver) -> None:
    """Another CA below the same root stays untrusted."""
    root = Issuer("company CA")
    own, sibling = Issuer("cluster CA", root), Issuer("other CA", root)

    def chain(issuer: Issuer) -> tuple[bytes, bytes]:
        certificate, key = issuer.issue()
        return certificate + issuer.certificate.read_bytes(), key

    with WebServer(chain(own)) as with_chain, WebServer(own.issue()) as without_chain, WebServer(chain(sibling)) as stranger:
        *trusting, refusing = [driver.start(f"{server.url}/frozen", "job", ca_file=str(own.certificate)) for server in (with_chain, without_chain, stranger)]
        for call in trusting:
            call.finish("skipped", code="frozen")
        unreachable(refusing, "certificate", "certificate")


@marks.takes(2)
def test_an_endpoint_that_seems_wrong_is_retried(driver: Driver) -> None:
    """A maintenance page may follow a node's response, or a proxy's 502. A load balancer may have a bad node, and a waiter has time."""
    with WebServer() as server:
        scripts = ("grant-expired+200+200+200+frozen", "502+200+200+frozen", "501+501+frozen")
        calls = [driver.start(f"{server.url}/{script}", "job") for script in scripts]
        calls.append(driver.start(f"{server.url}/200+200+200+frozen", "job", wait_ms=60000))
        driver.start(f"{server.url}/502+200", "job", timeout_ms=1000).finish("unavailable")
        for call in calls:
            call.finish("skipped", code="frozen")


@marks.takes(2)
def test_the_wrong_scheme(driver: Driver) -> None:
    node = tls_node()
    plain, waiting = driver.start(url(node), "job"), driver.start(url(node), "job", wait_ms=1500, timeout_ms=1500)
    unreachable(driver.start(url(shared_node()).replace("http:", "https:"), "job"), "wrong_scheme", "use http://")
    for call in (plain, waiting):
        unreachable(call, "wrong_scheme", "use https://")
    node.kill()


@marks.takes(2)
def test_wrong_endpoints_beside_a_good_one(driver: Driver) -> None:
    node, secure = shared_node(), tls_node()
    with WebServer() as server:
        wrong = [f"{server.url}/{name}" for name in (*FOREIGN, "401")]
        wrong += [url(secure), f"https://127.0.0.1:{secure.http_port}", url(node).replace("http:", "https:"), f"{url(node)}/wrong/path"]
        driver.start(",".join([*wrong, url(node)]), unique("job")).finish()
        # The second endpoint is down at first, or for good.
        driver.start(f"{server.url}/404,{server.url}/close+close+close+no-leader+frozen", "job").finish("skipped", code="frozen")
        driver.start(f"{server.url}/404,{closed_url()}", "job", timeout_ms=500).finish("unavailable")
    secure.kill()


@marks.takes(4)
def test_an_unknown_host_name(driver: Driver) -> None:
    """A pod's name is unknown while the pod is replaced, so it is tried until the timeout."""
    port = shared_node().http_port
    with NameServer() as names:
        driver = Driver([*names.prefix, *driver.command])
        names.failing.add("servfail.invalid")
        unknown = driver.start(f"typo.invalid:{port}", "job", timeout_ms=2500)
        failing = driver.start(f"servfail.invalid:{port}", "job", timeout_ms=2500)
        late = driver.start(f"pod.invalid:{port}", unique("job"))
        wait_for(lambda: "pod.invalid" in names.asked, "the first query")
        time.sleep(1)  # the name is absent for several rounds of retries
        names.known.add("pod.invalid")
        late.finish()
        unreachable(unknown, "unknown_host", r"typo\.invalid.*does not resolve")
        failing.finish("unavailable")
