"""Network paths that the conformance suite leaves to each language."""

import contextlib
import signal
import socket
import time

import marks
import suite
from call import Driver
from certificates import Issuer
from client_setups import Balancer
from clients import wait_waiting
from fixtures import FaultyProxy, outcomes, shared_node, url
from harness import Cluster, check, equal, unique
from python_setup import PACKAGE, PYTHON, directory, run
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


# No connection is kept, so that each request needs a handshake.
PRINTS_ITS_HANDSHAKES = """
import baton_client
from baton_client import _connection, _idle, _session
call, close = _session._Call.run, _connection.Connection.end
def call_and_close(self, is_queued):
    print(self.message.method, self.message.path.rpartition("/")[2].partition("?")[0])
    response = call(self, is_queued)
    self.session.idle = close(self.session.idle)
    return response
_session._Call.run, _idle.await_handshake = call_and_close, lambda *_: print("turn")
baton_client.Client().lock("job")(int)()
"""


def test_an_acquire_and_a_release_take_turns_for_a_handshake_but_a_renewal_does_not():
    issuer = Issuer("cluster CA")
    node = https_node(issuer.issue("IP:127.0.0.1"))
    node.start().wait_ready()
    steps = run(directory(), *PYTHON, "-c", PRINTS_ITS_HANDSHAKES, PYTHONPATH=str(PACKAGE), BATON_ENDPOINT=node.url, BATON_CA_FILE=str(issuer.certificate))
    equal(steps.splitlines(), ["turn", "POST job", "POST renew", "turn", "DELETE job"], "the steps")
    node.kill()


class Stutterer(FaultyProxy):
    """Stops in the middle of each response, for longer than the caller waits without a thread."""

    def _responses(self, node, client, _loses):
        with contextlib.suppress(OSError):
            while part := node.recv(65536):
                client.sendall(part[:40])
                time.sleep(0.3)
                client.sendall(part[40:])


def test_a_thread_continues_a_response_that_has_begun():
    node, name = shared_node(), unique("job")
    with Stutterer(node) as proxy:
        driver.start(proxy.url, name).finish()
    equal(outcomes(node, name), ["succeeded"], "the runs")


# The certificates come through a pipe, and only once the interpreter has begun to exit. Exit handlers run in reverse order.
EXITS_WHILE_LOADING_CERTIFICATES = """
import atexit, os, socket, threading
atexit.register(lambda: print([thread.name for thread in threading.enumerate() if hasattr(thread, "connection") and thread.connection.is_ending]))
import baton_client
os.mkfifo(os.environ["SSL_CERT_FILE"])
server = socket.create_server(("127.0.0.1", 0))
pipe = None
while pipe is None:
    try:
        baton_client.Client(f"https://127.0.0.1:{server.getsockname()[1]}", timeout=0.05).lock("job", ttl=60)(print)()
    except baton_client.Unavailable:
        try:
            pipe = os.open(os.environ["SSL_CERT_FILE"], os.O_WRONLY | os.O_NONBLOCK)
        except OSError:
            pass  # no reader yet
os.unlink(os.environ["SSL_CERT_FILE"])
exiting = threading.Event()
threading.Thread(target=lambda: (exiting.wait(), os.close(pipe)), daemon=True).start()
atexit.register(exiting.set)
"""


def test_no_aborted_request_is_in_openssl_at_exit():
    home = directory()
    threads = run(home, *PYTHON, "-c", EXITS_WHILE_LOADING_CERTIFICATES, PYTHONPATH=str(PACKAGE), SSL_CERT_FILE=str(home / "ca.pem"))
    equal(threads, "[]\n", "the threads at exit")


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
