"""A host of another distribution, for programs that carry their own C library: a mount namespace with its own /etc and /run.

BATON_ARCHIVE names an unpacked archive whose programs are tested. Without it, the build's programs are started through the loader,
which makes them look up names and CAs in the same way."""

import contextlib
import os
import pathlib
import re
import shutil
import socket
import socketserver
import subprocess
import threading
from collections.abc import Iterator

import harness
import marks

ARCHIVE = os.environ.get("BATON_ARCHIVE")
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"


def carried(program: str) -> list[str]:
    """The command of `baton` or `batond`."""
    if ARCHIVE:
        return [os.path.abspath(f"{ARCHIVE}/{program}")]
    batond = pathlib.Path(str(harness.BATOND)).resolve()
    loader = re.findall(r"/\S*/ld-\S+", pathlib.Path("/proc/self/maps").read_text(encoding="utf-8"))[0]
    return [loader, str(batond if program == "batond" else harness.built("tests/client/baton_carried"))]


class NoSuchName(socketserver.BaseRequestHandler):
    def handle(self) -> None:
        query, sender = self.request
        sender.sendto(query[:2] + b"\x81\x83" + query[4:], self.client_address)


class Host:
    """Its files have root, and `local` in the group `staff`. Its DNS knows no name."""

    def __init__(self, name_server: str, module: str) -> None:
        self.home = pathlib.Path(harness.ROOT, harness.unique("host"))
        self.mounts = {"/run": self.home / "run", "/etc": self.home / "etc"}
        (self.home / "run").mkdir(parents=True)
        self.write("etc/passwd", "root:x:0:0::/:/bin/sh\nlocal:x:4000:4000::/:/bin/sh\n")
        self.write("etc/group", "root:x:0:\nlocal:x:4000:\nstaff:x:4001:local\n")
        self.write("etc/hosts", "127.0.0.1 localhost\n")
        self.write("etc/resolv.conf", f"nameserver {name_server}\nsearch .\n")
        self.write("etc/nsswitch.conf", "".join(f"{name}: files {module}\n" for name in ("passwd", "group", "shadow")) + f"hosts: files dns {module}\n")
        shutil.copy("/etc/ld.so.cache", self.home / "etc")

    def write(self, name: str, text: str) -> pathlib.Path:
        path = self.home / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        return path

    def set_getent(self, script: str, mode: int = 0o755) -> None:
        self.mounts["/usr/bin/getent"] = self.write("getent", f'#!/bin/sh\necho "$*" >>{self.home}/asked\n{script}\n')
        self.mounts["/usr/bin/getent"].chmod(mode)

    def asked(self) -> list[str]:
        """The arguments of set_getent's script since the last call."""
        path = self.home / "asked"
        lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
        path.unlink(missing_ok=True)
        return lines

    def command(self, *words: object) -> list[str]:
        mounts = "".join(f"mount -n --bind {source} {target} && " for target, source in self.mounts.items())
        return ["unshare", "--mount", "sh", "-c", f'{mounts}exec "$@"', "sh", *map(str, words)]

    def baton(self, *arguments: object, **variables: str) -> subprocess.CompletedProcess[str]:
        command = self.command(*carried("baton"), *arguments)
        return subprocess.run(command, env={"PATH": PATH, **variables}, cwd="/", capture_output=True, text=True, timeout=120, check=False)

    def start(self, *words: object) -> subprocess.Popen[bytes]:
        """The process ends with the test. It writes to the file `log`."""
        with open(self.home / "log", "ab") as log:
            process = subprocess.Popen(self.command(*words), env={"PATH": PATH}, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        harness.PROCESSES.append(process)
        return process

    def log(self) -> str:
        return (self.home / "log").read_text(encoding="utf-8")

    def start_ldap(self, packages: pathlib.Path, entries: str) -> subprocess.Popen[bytes]:
        """Starts slapd with the LDIF `entries` below dc=test, and nslcd, from unpacked `packages`. Returns slapd."""
        libraries = [str(path.parent) for name in ("libnss_ldap.so.2", "libltdl.so.7") for path in packages.rglob(name)]
        subprocess.run(["/sbin/ldconfig", "-X", "-i", "-C", self.home / "etc/ld.so.cache", *libraries], check=True)
        schemas = "".join(f"include {packages}/etc/ldap/schema/{name}.schema\n" for name in ("core", "cosine", "nis"))
        (self.home / "ldap").mkdir()
        config = self.write("slapd.conf", f"{schemas}database ldif\nsuffix dc=test\ndirectory {self.home}/ldap\n")
        ldif = self.write("entries.ldif", f"dn: dc=test\nobjectClass: domain\ndc: test\n\n{entries}")
        program, port = packages / "usr/sbin/slapd", harness.free_port()
        subprocess.run(self.command(program, "-T", "add", "-f", config, "-l", ldif), check=True)
        slapd = self.start(program, "-d", "0", "-f", config, "-h", f"ldap://127.0.0.1:{port}")

        def listens() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        harness.wait_for(listens, "slapd listens")
        self.write("etc/nslcd.conf", f"uri ldap://127.0.0.1:{port}\nbase dc=test\n").chmod(0o600)
        self.start(packages / "usr/sbin/nslcd", "--debug")
        harness.wait_for((self.home / "run/nslcd/socket").exists, "nslcd listens")
        return slapd


@contextlib.contextmanager
def host(module: str = "sss") -> Iterator[Host]:
    """`module` follows the files in nsswitch.conf."""
    marks.require_root()
    address = "127.53.{}.{}".format(*divmod(harness.free_port(), 256))  # the port is fixed, so the address is unique
    with socketserver.UDPServer((address, 53), NoSuchName) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield Host(address, module)
        finally:
            server.shutdown()
