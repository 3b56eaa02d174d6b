"""A web server that a client reaches instead of a node, as after a typo in the URL or a change in a load balancer."""

import contextlib
import http.server
import threading
from collections.abc import Iterator

from harness import Node


@contextlib.contextmanager
def impostor(status: int, node: Node) -> Iterator[int]:
    """Yields its port. With status 200 it responds with a number, as a grant does. Any other status is a redirect to `node`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            body = b"201\n" if status == 200 else b""
            self.send_response(status)
            if status != 200:
                self.send_header("Location", f"http://127.0.0.1:{node.http_port}{self.path}")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()
