"""baton backup: FILE is a complete backup, or stays as it was."""

import contextlib
import http.server
import os
import pathlib
import signal
import threading
from collections.abc import Iterator

import harness
import marks
from disks import single
from harness import ROOT, Cluster, Node, check, equal, free_port, leader_and_follower, unique, wait_for
from program import DENIED, OK, OUTPUT, UNAVAILABLE, USAGE, Client
from test_backup import inspect
from test_tokens import TokenFile

OLD = b"the previous backup"


def previous_backup(directory: str = ROOT) -> pathlib.Path:
    path = pathlib.Path(directory, unique("backups"), "baton.backup")
    path.parent.mkdir()
    path.write_bytes(OLD)
    return path


def check_untouched(path: pathlib.Path) -> None:
    equal((path.read_bytes(), os.listdir(path.parent)), (OLD, [path.name]), "the directory after a failure")


def check_saved(path: pathlib.Path) -> None:
    equal((inspect(str(path))["damage"], path.stat().st_mode & 0o777), (None, 0o600), "damage and mode")
    equal(os.listdir(path.parent), [path.name], "the directory")


def url_of(node: Node) -> str:
    return f"http://127.0.0.1:{node.http_port}"


@contextlib.contextmanager
def serving(body: bytes, release: threading.Event | None = None) -> Iterator[str]:
    """The URL of a server that sends `body` without a length, as a proxy may, and closes once `release` is set."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + body)
            if release is not None:
                release.wait(60)

    with http.server.HTTPServer(("127.0.0.1", free_port()), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def test_a_bad_download_is_discarded_and_the_next_endpoint_is_asked() -> None:
    node, _ = leader_and_follower()
    good = node.request("GET", "/cluster/backup").body
    flipped = [good[:at] + bytes([good[at] ^ 1]) + good[at + 1 :] for at in (20, 60, 90, len(good) - 1)]
    for bad in (b"", good[:56], good[:100], good[:-32], good[:-1], good + b"x", b"<html>" * 20, *flipped):
        path = previous_backup()
        with serving(bad) as url:
            code, _, error = Client().run("backup", path, "--endpoint", url)
            check(code == UNAVAILABLE and "at offset" in error, f"exit code {code}: {error}")
            check_untouched(path)
            endpoints = f"http://127.0.0.1:{free_port()},{url},{url_of(node)}"
            equal(Client().run("backup", path, "--endpoint", endpoints)[0], OK, "with a good endpoint")
        check_saved(path)


def test_an_interrupted_backup_leaves_nothing() -> None:
    path, release = previous_backup(), threading.Event()
    with serving(b"BATONBAK", release) as url:
        process = Client().start("backup", path, "--endpoint", url)
        wait_for(lambda: len(os.listdir(path.parent)) == 2, "the temporary file")
        process.terminate()
        equal(process.wait(60), -signal.SIGTERM, "its end")
        release.set()
    check_untouched(path)


def test_a_backup_needs_the_role_admin() -> None:
    tokens, path = TokenFile(), previous_backup()
    refused = tokens.add("reader", "read"), tokens.add("locker", "lock"), "unknown"
    node = single(os.path.join(ROOT, unique("n1")), "--tokens", tokens.path)
    node.secret = tokens.secrets["root"]
    node.start().wait_ready()
    secret = pathlib.Path(ROOT, unique("secret"))
    for text in refused:
        secret.write_text(text, encoding="ascii")
        Client(node).refused("backup", path, "--token-file", secret, code=DENIED)
    Client(node).refused("backup", path, code=DENIED)
    check_untouched(path)
    secret.write_text(node.secret, encoding="ascii")
    equal(Client(node).json("backup", path, "--token-file", secret), {"file": str(path), "bytes": path.stat().st_size}, "--json")
    check_saved(path)
    node.kill()


def test_only_a_regular_file_is_replaced() -> None:
    client, path = Client(leader_and_follower()[0]), previous_backup()
    pipe, link = pathlib.Path(ROOT, unique("pipe")), pathlib.Path(ROOT, unique("link"))
    os.mkfifo(pipe)
    link.symlink_to(path)
    for name in (pipe, path.parent, "-", f"{path.parent}/new/"):
        client.refused("backup", name, code=USAGE)
    client.refused("backup", path.parent / "missing/file", code=OUTPUT)
    equal(client.done("backup", link), "", "the output")
    check(link.is_symlink(), "the link was replaced")
    check_saved(path)


@marks.root
def test_a_backup_to_a_full_disk_keeps_the_previous_one() -> None:
    disk = harness.mount_tmpfs("4k")
    path = previous_backup(disk)
    error = Client(leader_and_follower()[0]).refused("backup", path, code=OUTPUT)
    check("No space left" in error, error)
    check_untouched(path)
    harness.unmount(disk)


def test_a_stale_backup_needs_no_leader_but_a_replayed_log() -> None:
    with Cluster().start() as cluster:
        leader, (survivor, other) = cluster.leader(), cluster.followers()
        leader.kill()
        other.kill()
        path = previous_backup()
        Client(survivor).refused("backup", path, "--timeout", "1s", code=UNAVAILABLE)
        check_untouched(path)
        Client(survivor).done("backup", path, "--stale")
        check_saved(path)
        survivor.kill()
        survivor.start()
        wait_for(lambda: survivor.log.count("replica started") == 2, "it runs again", nodes=[survivor])
        path = previous_backup()
        error = Client(survivor).refused("backup", path, "--stale", "--timeout", "1s", code=UNAVAILABLE)
        check("copy its data directory" in error, error)
        check_untouched(path)
