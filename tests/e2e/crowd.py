"""Many connections to one node on one thread: crowds that idle, requests that pile up, and load that http.client is too
slow for."""

import collections
import re
import resource
import selectors
import socket
import time

import marks
from harness import Failure, check, equal

IP_BIND_ADDRESS_NO_PORT = 24
_STATUS_LINE = re.compile(rb"HTTP/1\.1 (\d\d\d) ")


def allow_files(count):
    """Lets this process, and what it starts, open `count` files."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft < count:
        if hard < count and not marks.has_root():
            raise marks.Skip(f"needs root, or a hard limit of {count} open files")
        resource.setrlimit(resource.RLIMIT_NOFILE, (count, max(count, hard)))


class _Client:
    def __init__(self, port, source, tls):
        self.socket = socket.socket()
        self.socket.settimeout(60)
        if source is not None:
            self.socket.setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)  # bind's search for a free port is slow
            self.socket.bind((source, 0))
        self.socket.connect(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self.waits = 0  # answers that haven't come
        self.tail = b""


class Crowd:
    """`size` keep-alive connections. `source`: another address of loopback for each crowd, so that the ports of those
    that were closed a moment ago don't run out. `tls`: a context. `first`: a request that each sends as soon as it is connected."""

    def __init__(self, port, size, source=None, tls=None, first=None):
        self.statuses = collections.Counter()
        self.closed = 0  # connections that the node has ended
        self.selector = selectors.DefaultSelector()
        self.clients = []
        self.port, self.source, self.tls = port, source, tls
        self.grow(size, first)

    def grow(self, count, first=None):
        for _ in range(count):
            client = _Client(self.port, self.source, self.tls)
            self.clients.append(client)
            self.selector.register(client.socket, selectors.EVENT_READ, client)
            if first:
                self._give(client, [first])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self, count=None):
        """All of them, or the first `count`."""
        for client in self.clients[:count]:
            self._drop(client)
        del self.clients[:count]

    def _drop(self, client):
        if client.socket.fileno() >= 0:
            self.selector.unregister(client.socket)
            client.socket.close()

    def _give(self, client, requests):
        client.waits += len(requests)
        try:
            client.socket.sendall(b"".join(requests))
        except ConnectionError:
            pass  # its end is read, too

    def send(self, requests):
        """One to each connection that isn't closed; waits for nothing."""
        for client, request in zip(self.clients, requests):
            if client.socket.fileno() >= 0:
                self._give(client, [request])

    def send_on(self, index, request):
        """To one connection; waits for nothing."""
        self._give(self.clients[index], [request])

    def _read(self, client):
        """True when all its answers are there."""
        try:
            data = client.socket.recv(1 << 18)
        except ConnectionError:
            data = b""
        if not data:
            self._drop(client)
            self.closed += 1
            return False
        data = client.tail + data
        end = max(0, len(data) - 12)
        for found in _STATUS_LINE.finditer(data):
            self.statuses[int(found[1])] += 1
            client.waits -= 1
            end = max(end, found.end())
        client.tail = data[end:]
        return client.waits == 0

    def read(self, seconds=0):
        """What came within `seconds`; the clients that have all their answers."""
        return [key.data for key, _ in self.selector.select(seconds) if self._read(key.data)]

    def read_until(self, condition, what, seconds=60):
        deadline = time.monotonic() + seconds
        while not condition():
            self.read(0.05)
            if time.monotonic() > deadline:
                raise Failure(f"after {seconds} s still not so: {what}; {dict(self.statuses)}, {self.closed} closed")

    def await_responses(self):
        self.read_until(lambda: not any(client.waits for client in self.clients), "each request has a response")

    def answers(self):
        return sum(self.statuses.values())

    def ask(self, requests, depth=1, seconds=60):
        """Sends all of `requests`, `depth` at a time on a connection, as fast as answers come; returns how often each
        status came. `seconds` without any answer are a failure."""
        before = collections.Counter(self.statuses)
        todo = iter(requests)

        def feed(client):
            batch = [request for _, request in zip(range(depth), todo)]
            if batch:
                self._give(client, batch)
            return bool(batch)

        busy = sum(feed(client) for client in self.clients)
        while busy > 0:
            events = self.selector.select(seconds)
            check(events, f"no answer for {seconds} s: {dict(self.statuses)}")
            for key, _ in events:
                if self._read(key.data):
                    busy -= not feed(key.data)
            check(self.closed == 0, "a connection was closed in the middle")
        return dict(self.statuses - before)


def connect_and_use(crowds, total, request):
    """Opens `total` connections, round robin over the empty `crowds`, and sends `request` on each. All handshakes together can take
    longer than a connection may be idle, so each one is followed by requests on a few earlier connections."""
    stride = max(1, total // 4)
    for index in range(total):
        crowds[index % len(crowds)].grow(1, request)
        for earlier in range(index % stride, index, stride):
            crowds[earlier % len(crowds)].send_on(earlier // len(crowds), request)
    for crowd in crowds:
        crowd.await_responses()
        equal(crowd.closed, 0, "connections that the node has closed")
