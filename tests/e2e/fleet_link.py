"""One host's way to the nodes: a TCP proxy on loopback that can be cut and restored."""

import contextlib
import os
import select
import socket
import struct
import threading

RESET_ON_CLOSE = struct.pack("ii", 1, 0)


def has_hung_up(connection):
    poll = select.poll()
    poll.register(connection, select.POLLRDHUP)
    return bool(poll.poll(0))


class Link:
    def __init__(self, nodes):
        self.listeners = [socket.create_server(("127.0.0.1", 0), backlog=1024) for _ in nodes]
        self.endpoints = ",".join(f"http://127.0.0.1:{listener.getsockname()[1]}" for listener in self.listeners)
        self.flows = threading.Event()
        self.flows.set()
        self.resets = os.eventfd(0)  # readable while connections are reset
        self.acceptors = [
            threading.Thread(target=self._accept, args=(listener, node.http_port), daemon=True)
            for listener, node in zip(self.listeners, nodes, strict=True)
        ]
        for thread in self.acceptors:
            thread.start()

    @contextlib.contextmanager
    def silent(self):
        """Nothing passes, and nobody is told. What open connections sent meanwhile arrives afterwards, as TCP's retransmissions do."""
        self.flows.clear()
        try:
            yield
        finally:
            self.flows.set()

    @contextlib.contextmanager
    def resetting(self):
        """Resets all connections, and each new one."""
        os.eventfd_write(self.resets, 1)
        try:
            yield
        finally:
            os.eventfd_read(self.resets)

    def close(self):
        for listener, thread in zip(self.listeners, self.acceptors, strict=True):
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()
            listener.close()
        os.close(self.resets)

    def _accept(self, listener, port):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(listener.accept()[0], port), daemon=True).start()

    def _serve(self, client, port):
        with client:
            while not self.flows.is_set():
                self.flows.wait(0.5)
                if has_hung_up(client):
                    return  # in a real network, it would never have connected
            try:
                with socket.create_connection(("127.0.0.1", port)) as node:
                    self._carry(client, node)
            except OSError:
                client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET_ON_CLOSE)

    def _carry(self, client, node):
        directions = {client.fileno(): (client, node), node.fileno(): (node, client)}
        poll = select.poll()
        poll.register(self.resets, select.POLLIN)
        for end in (client, node):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            poll.register(end, select.POLLIN)
        while directions:
            ready = dict(poll.poll())
            self.flows.wait()
            if self.resets in ready:
                raise ConnectionResetError
            for descriptor in ready:
                source, sink = directions[descriptor]
                if part := source.recv(65536):
                    sink.sendall(part)
                else:
                    sink.shutdown(socket.SHUT_WR)
                    poll.unregister(descriptor)
                    del directions[descriptor]
