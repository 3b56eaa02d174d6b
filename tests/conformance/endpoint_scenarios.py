"""A wrong endpoint is an invalid argument in every client, an outage is not, and neither keeps a client from a good endpoint."""

import time

import marks
from call import Driver
from certificates import Issuer
from fixtures import closed_url, shared_node, url
from harness import Node, equal, unique, wait_for
from scenarios import rejected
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
def test_another_server_is_invalid(driver: Driver) -> None:
    with WebServer() as server:
        ambiguous = driver.start(f"{server.url}/404", "job", timeout_ms=1500)  # libbaton retries it until the timeout
        rejected(driver.start(",".join(f"{server.url}/{name}/" for name in FOREIGN if name != "404"), "job"), about="at this address")
        rejected(ambiguous, about="at this address")
        rejected(driver.start(f"{server.url}/401", "job"), "denied", about="401")
        driver.start(f"{server.url}/502+frozen", "job").finish("skipped", code="frozen")


@marks.takes(2)
def test_an_endpoint_that_has_served_is_retried(driver: Driver) -> None:
    """Some proxies respond with 404 while the service restarts. The first response is a node's, and makes every client ask again."""
    with WebServer() as server:
        driver.start(f"{server.url}/unknown-field+404+404+404+frozen", "job").finish("skipped", code="frozen")


@marks.takes(2)
def test_the_wrong_scheme_is_invalid(driver: Driver) -> None:
    node = tls_node()
    rejected(driver.start(url(node), "job"), about="use https://")
    rejected(driver.start(url(shared_node()).replace("http:", "https:"), "job"), about="use http://")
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
        unknown = driver.start(f"typo.invalid:{port}", "job", timeout_ms=2500)
        failing = driver.start(f"servfail.invalid:{port}", "job", timeout_ms=2500)
        late = driver.start(f"pod.invalid:{port}", unique("job"))
        wait_for(lambda: "pod.invalid" in names.asked, "the first query")
        time.sleep(1)  # the name is absent for several rounds of retries
        names.known.add("pod.invalid")
        late.finish()
        rejected(unknown, about=r"typo\.invalid.*does not resolve")
        failing.finish("unavailable")
