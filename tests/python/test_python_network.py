"""Network paths that the conformance suite leaves to each language."""

import contextlib
import signal
import socket

import marks
import suite
from call import Driver
from certificates import Issuer
from client_setups import Balancer
from clients import wait_waiting
from fixtures import url
from harness import Cluster, check
from python_setup import PYTHON
from test_client_tls import https_node

driver = Driver([*PYTHON, str(suite.HERE / "drivers/python.py"), "sync"])


class Tunnel(Balancer):
    """Answers CONNECT, and connects to its one node whatever the target."""

    head = b""

    def _serve(self, client: socket.socket, port: int) -> None:
        with contextlib.suppress(OSError):
            self.head = client.recv(4096)
            client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
        super()._serve(client, port)


def test_https_through_a_proxy():
    issuer = Issuer("cluster CA")
    node = https_node(issuer.issue("IP:127.0.0.1,DNS:baton.test"))
    node.start().wait_ready()
    with Tunnel([node.http_port]) as proxy:
        env = {"https_proxy": proxy.url.replace("://", "://me:pw@"), "no_proxy": ""}
        driver.start("https://baton.test", "job", env, ca_file=str(issuer.certificate)).finish()
        check(proxy.head.startswith(b"CONNECT baton.test:443 ") and b"Basic bWU6cHc=" in proxy.head, repr(proxy.head))
        connections = proxy.connections
        driver.start(node.url, "job", env, ca_file=str(issuer.certificate)).finish()
        check(proxy.connections == connections, "a loopback endpoint used the proxy")
    node.kill()


@marks.long
@marks.takes(12)
def test_a_waiter_survives_the_pause_of_its_node():
    with Cluster().start() as cluster:
        leader, (paused, other) = cluster.leader(), cluster.followers()
        held = leader.acquire("job").json
        call = driver.start(url(paused, other, leader), "job", wait_ms=600000)
        wait_waiting(leader, "job", 1)
        paused.signal(signal.SIGSTOP)
        leader.release("job", held["token"])
        call.finish()
        paused.signal(signal.SIGCONT)
