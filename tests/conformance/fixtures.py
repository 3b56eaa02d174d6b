"""Nodes and a faulty network for tests of client libraries."""

import contextlib
import functools
import socket
import threading
from collections.abc import Callable

import harness
from client_setups import Balancer
from harness import Cluster, Node, equal, unique


def url(*nodes: Node) -> str:
    return ",".join(f"http://127.0.0.1:{node.http_port}" for node in nodes)


def closed_url() -> str:
    """A port that this test has reserved and does not listen on."""
    return f"http://127.0.0.1:{harness.free_port()}"


@functools.cache
def _shared_node() -> Node:
    return Cluster(size=1).start().nodes[0]


def shared_node() -> Node:
    """One node per worker process. Tests use names of their own and do not stop it."""
    node = _shared_node()
    if node not in harness.STARTED:
        harness.STARTED.append(node)
    return node


def without_margin(node: Node, prefix: str) -> str:
    """A new schedule that allows short TTLs."""
    name = unique(prefix)
    equal(node.request("PUT", f"/schedules/{name}", {"safety_margin_ms": 0}).status // 100, 2, "the policy")
    return name


def runs(node: Node, schedule: str) -> list[dict]:
    """Newest first."""
    return node.request("GET", f"/schedules/{schedule}/runs").json["runs"]


def outcomes(node: Node, schedule: str) -> list[str]:
    return [run["outcome"] for run in runs(node, schedule)]


def revoke(node: Node, schedule: str, **fields: object) -> None:
    response = node.request("POST", f"/locks/{schedule}/revoke", {"reason": "test", "actor": "ops", **fields})
    equal(response.status, 200, repr(response))


class FaultyProxy(Balancer):
    """A TCP proxy for one node. `fault` is None, "hang" (discards all data) or "reset" (closes every connection that sends)."""

    def __init__(self, node: Node) -> None:
        self.fault: str | None = None
        self.discarded = bytearray()  # what clients sent during a fault
        self.lose_response_to: bytes | None = None  # once, for the next request that contains this
        self.lost_responses = 0
        self.intercept: Callable[[bytes], bytes | None] = lambda _: None  # sees what clients send, and may respond in the node's place
        super().__init__([node.http_port])

    def _serve(self, client: socket.socket, port: int) -> None:
        loses = threading.Event()
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as node:
            threading.Thread(target=self._responses, args=(node, client, loses), daemon=True).start()
            with contextlib.suppress(OSError):
                self._requests(client, node, loses)
            node.shutdown(socket.SHUT_RDWR)

    def _requests(self, client: socket.socket, node: socket.socket, loses: threading.Event) -> None:
        while part := client.recv(65536):
            if fault := self.fault:
                self.discarded += part
                if fault == "reset":
                    return
                continue
            if response := self.intercept(part):
                self.discarded += part
                client.sendall(response)
                return
            if self.lose_response_to and self.lose_response_to in part:
                self.lose_response_to = None
                loses.set()
            self.requests += part
            node.sendall(part)

    def _responses(self, node: socket.socket, client: socket.socket, loses: threading.Event) -> None:
        with contextlib.suppress(OSError):
            while part := node.recv(65536):
                if loses.is_set():
                    self.lost_responses += 1
                    break
                if not self.fault:
                    client.sendall(part)
            client.shutdown(socket.SHUT_RDWR)
