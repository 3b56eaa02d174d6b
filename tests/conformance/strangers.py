"""Servers that a client may meet in place of a node, or on its way to one."""

import contextlib
import http.server
import json
import pathlib
import socket
import socketserver
import ssl
import struct
import threading
import time

import harness
import marks
from client_setups import with_mount


def response(status: int, content_type: str, body: str, headers: str = "") -> bytes:
    headers += f"Content-Type: {content_type}\r\nContent-Length: {len(body)}\r\nConnection: close\r\n"
    return f"HTTP/1.1 {status} X\r\n{headers}\r\n{body}".encode()


def problem(status: int, code: str, **fields: object) -> bytes:
    return response(status, "application/problem+json", json.dumps({"code": code, "detail": f"It is {code}.", **fields}))


RESPONSES = {
    **{str(status): response(status, "text/html", "<p>hello") for status in (200, 301, 401, 404, 414, 501, 502)},
    **{f"retry-after-{seconds}": response(503, "text/html", "<p>busy", f"Retry-After: {seconds}\r\n") for seconds in (1, 3600)},
    "foreign-grant": response(201, "application/json", '{"schedule_id": "job", "holder": "other", "token": 1, "ttl_ms": 60000}'),
    "json": response(200, "application/json", '{"ok": true}'),
    "ssh": b"SSH-2.0-Example 1\r\n",
    "close": b"",
    "continue": b"HTTP/1.1 100 Continue\r\n\r\n",
    "unknown-field": problem(400, "unknown_field", field="provisional"),
    "grant-expired": problem(409, "grant_ended", run={"outcome": "expired"}),
    "no-leader": problem(503, "no_leader"),
    "frozen": problem(409, "frozen"),
    "unheard-of": problem(409, "unheard_of"),
    "capacity": problem(507, "capacity"),
}


class WebHandler(http.server.BaseHTTPRequestHandler):
    server: "WebServer"

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        names, count = self.path.split("/")[1].split("+"), self.server.paths.count(self.path)
        self.server.paths.append(self.path)
        with contextlib.suppress(OSError):
            self.wfile.write(RESPONSES[names[min(count, len(names) - 1)]])

    do_GET = do_DELETE = do_POST

    def log_message(self, *_: object, **__: object) -> None:
        pass


class WebServer(http.server.ThreadingHTTPServer):
    """The path lists the RESPONSES, as in /502+frozen/. The last one repeats. With a certificate and its key, it serves HTTPS."""

    def __init__(self, certificate: tuple[bytes, bytes] | None = None) -> None:
        super().__init__(("127.0.0.1", 0), WebHandler)
        self.paths: list[str] = []
        self.url = f"http://127.0.0.1:{self.server_port}"
        if certificate:
            file, context = pathlib.Path(harness.ROOT, harness.unique("pem")), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            file.write_bytes(b"".join(certificate))
            context.load_cert_chain(file)
            self.socket, self.url = context.wrap_socket(self.socket, server_side=True), self.url.replace("http:", "https:")
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class NameHandler(socketserver.DatagramRequestHandler):
    server: "NameServer"

    def handle(self) -> None:
        header, labels = self.rfile.read(12), []
        while length := self.rfile.read(1)[0]:
            labels.append(self.rfile.read(length).decode())
        wants_ipv4 = self.rfile.read(4)[:2] == b"\0\1"
        name, question = ".".join(labels), self.packet[12 : self.rfile.tell()]
        time.sleep(self.server.delay_s)
        if name in self.server.silent:
            self.server.resumed.wait()
        code = 2 if name in self.server.failing else 0 if name in self.server.known else 3  # SERVFAIL, NOERROR, NXDOMAIN
        addresses = self.server.addresses if code == 0 and wants_ipv4 else []
        records = b"".join(struct.pack("!HHHIH4s", 0xC00C, 1, 1, 0, 4, socket.inet_aton(address)) for address in addresses)
        self.wfile.write(header[:2] + struct.pack("!5H", 0x8180 | code, 1, len(addresses), 0, 0) + question + records)
        self.server.asked.add(name)

    def finish(self) -> None:
        with contextlib.suppress(OSError):  # a late answer finds the server closed
            super().finish()


class NameServer(socketserver.ThreadingUDPServer):
    """The only DNS server of a command that starts with `prefix`.

    The `known` names have the `addresses`, the `failing` ones fail temporarily, and the `silent` ones get no answer until `resume`.
    The command's resolver waits longer for an answer than any test does."""

    def __init__(self) -> None:
        marks.require_root()
        address = "127.53.{}.{}".format(*divmod(harness.free_port(), 256))  # the port is fixed, so the address is unique
        super().__init__((address, 53), NameHandler)
        self.addresses = ["127.0.0.1"]
        self.delay_s = 0.0  # before each answer
        self.known: set[str] = set()
        self.failing: set[str] = set()
        self.silent: set[str] = set()
        self.resumed = threading.Event()
        self.asked: set[str] = set()
        self.prefix: list[str] = []
        resolv_conf = f"nameserver {address}\nsearch .\noptions timeout:30 attempts:5\n"
        for target, text in (("/etc/resolv.conf", resolv_conf), ("/etc/nsswitch.conf", "hosts: files dns\n")):
            source = pathlib.Path(harness.ROOT, harness.unique("etc"))
            source.write_text(text, encoding="ascii")
            self.prefix += with_mount(str(source), target)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def resume(self) -> None:
        """Answers the queries for silent names. A lookup in progress may keep a program from exiting."""
        self.resumed.set()

    def __exit__(self, *_: object) -> None:
        self.resume()
        self.shutdown()
        self.server_close()
