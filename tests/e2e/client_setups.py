"""What a client may find around it: a load balancer, a recent libcurl, its own /etc/hosts and system CA store."""

import contextlib
import itertools
import os
import pathlib
import socket
import subprocess
import threading
from collections.abc import Iterator, Sequence

import harness
import marks


def preload(library: pathlib.Path) -> dict[str, str]:
    sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
    return {"LD_PRELOAD": harness.plain_path(library), "ASAN_OPTIONS": sanitizer}


def fault_library(name: str) -> dict[str, str]:
    """The environment that preloads a library of tests/faults."""
    library = pathlib.Path(harness.built(f"tests/faults/lib{name}.so"))
    harness.check(library.exists(), f"{library}: build the tests first")
    return preload(library)


def recent_libcurl() -> dict[str, str]:
    """The environment that replaces the system's libcurl (GnuTLS) by that of libcurl.sh (OpenSSL)."""
    library = pathlib.Path(__file__).resolve().parents[2] / "build/tools/libcurl/lib/libcurl.so.4"
    if not library.exists():
        raise marks.Skip("needs tests/e2e/libcurl.sh")
    return preload(library)


def with_mount(source: str, target: str) -> list[str]:
    """A command prefix: the command alone sees `source` in place of `target`."""
    marks.require_root()
    return ["unshare", "--mount", "sh", "-c", 'mount --bind "$1" "$2" && shift 2 && exec "$@"', "sh", source, target]


def with_hosts(name: str, addresses: Sequence[str]) -> list[str]:
    """A command prefix: `name` resolves to `addresses`."""
    hosts = pathlib.Path(harness.ROOT, harness.unique("hosts"))
    hosts.write_text("".join(f"{address} {name}\n" for address in addresses), encoding="ascii")
    return with_mount(str(hosts), "/etc/hosts")


def with_system_ca(ca_file: str) -> list[str]:
    """A command prefix: the system's CA store, bundle and directory, holds this CA."""
    store = pathlib.Path(harness.ROOT, harness.unique("certs"))
    store.mkdir()
    for name in ("ca-certificates.crt", "public.pem"):
        (store / name).write_bytes(pathlib.Path(ca_file).read_bytes())
    subprocess.run(["openssl", "rehash", store], check=True, capture_output=True)
    return with_mount(str(store), "/etc/ssl/certs")


@contextlib.contextmanager
def black_hole(host: str, port: int) -> Iterator[None]:
    """An address that ignores SYNs: its accept queue is full."""
    with socket.create_server((host, port), backlog=0), socket.create_connection((host, port)):
        yield


class Balancer:
    """A round-robin TCP proxy without health checks. It accepts a connection for a dead node, and closes it."""

    def __init__(self, ports: Sequence[int], host: str = "127.0.0.1", port: int = 0) -> None:
        self.listener = socket.create_server((host, port or harness.free_port()))
        self.port = self.listener.getsockname()[1]
        self.url = f"http://{host}:{self.port}"
        self.connections = 0
        self.requests = bytearray()  # everything that clients sent
        self.route(ports)
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self) -> "Balancer":
        return self

    def __exit__(self, *_: object) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def route(self, ports: Sequence[int]) -> None:
        """New connections go to these ports, beginning with the first."""
        self.ports = itertools.cycle(ports)

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                self.connections += 1
                threading.Thread(target=self._serve, args=(client, next(self.ports)), daemon=True).start()

    def _serve(self, client: socket.socket, port: int) -> None:
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as node:
            back = threading.Thread(target=self._copy, args=(node, client, bytearray()), daemon=True)
            back.start()
            self._copy(client, node, self.requests)
            back.join()

    def _copy(self, source: socket.socket, sink: socket.socket, record: bytearray) -> None:
        with contextlib.suppress(OSError):
            while part := source.recv(65536):
                record += part
                sink.sendall(part)
        for end in (source, sink):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
