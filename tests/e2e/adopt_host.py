"""A host for `baton adopt`: a directory whose etc, run and var replace the machine's, in a mount namespace for each process."""

import contextlib
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator

import harness
import marks
from fleet import skewed_clock
from harness import equal, shared_cluster, unique, wait_for
from runs import environment

ENTER = """for part in etc run var; do mount -n --bind "$0/$part" /$part || exit; done
[ ! -d "$0/sbin" ] || mount -n --bind "$0/sbin" /usr/sbin || exit
PATH=$0/bin:$PATH exec "$@"
"""
Path = pathlib.Path


def endpoint() -> str:
    return f"http://127.0.0.1:{shared_cluster().nodes[0].http_port}"


def create_host(files: dict[str, str]) -> Path:
    host = Path(harness.ROOT, unique("host"))
    for name in ("run", "var", "etc/baton/adopted"):
        (host / name).mkdir(parents=True)
    for name, text in files.items():
        (host / name).parent.mkdir(parents=True, exist_ok=True)
        (host / name).write_bytes(text.encode())
        (host / name).chmod(0o600)
    for name in ("passwd", "group"):
        shutil.copy(f"/etc/{name}", host / "etc")
    return host


def inside(host: Path, *command: str | Path) -> list[str | Path]:
    as_root = [] if marks.has_root() else ["--map-root-user"]
    return ["unshare", "--mount", *as_root, "sh", "-c", ENTER, host, *command]


@contextlib.contextmanager
def running(host: Path, name: str, command: list[str | Path], env: dict[str, str]) -> Iterator[subprocess.Popen[bytes]]:
    with open(host / f"run/{name}.log", "wb") as log, subprocess.Popen(inside(host, *command), stderr=log, env=environment(env)) as process:
        try:
            yield process
        finally:
            process.terminate()


@contextlib.contextmanager
def agent_on(host: Path, **env: str) -> Iterator[subprocess.Popen[bytes]]:
    """Its holder and prefix are unknown to `baton adopt`."""
    command: list[str | Path] = [harness.BATON, "agent", "--crontab", "/etc/baton/adopted", "--system", "--set", "listen=off"]
    with running(host, "agent", command, {"BATON_ENDPOINT": endpoint(), "BATON_HOLDER": host.name, "BATON_PREFIX": f"{host.name}.", **env}) as agent:
        wait_for(lambda: "started" in (host / "run/agent.log").read_text(), "the agent starts")
        yield agent


@contextlib.contextmanager
def adopting(host: Path, *arguments: str, stdin: int = subprocess.DEVNULL, second: int = 10) -> Iterator[subprocess.Popen[str]]:
    env = {"BATON_ENDPOINT": endpoint(), **skewed_clock(60 + second - int(time.time()) % 60)}
    if (host / "etc/baton/client.env").exists():
        env |= {"BATON_ENDPOINT": "", "BATON_CLIENT_CONFIG": "/etc/named.env" if (host / "etc/named.env").exists() else ""}
    with subprocess.Popen(inside(host, harness.BATON, "adopt", *arguments),
                          stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=environment(env)) as process:
        try:
            yield process
        finally:
            process.kill()


def adopt(host: Path, *arguments: str, code: int = 0, second: int = 10) -> str:
    with adopting(host, *arguments, second=second) as process:
        output = process.communicate(timeout=90)[0]
    equal(process.returncode, code, f"the exit code of {arguments}: {output}")
    return output


def rows(output: str) -> dict[str, str]:
    """The listing by FILE:LINE."""
    return {line.split()[1]: line for line in output.splitlines() if line.startswith(("share", "stays", "moved", "stale", "lost"))}


def places(output: str, state: str) -> list[str]:
    return [place for place, row in rows(output).items() if row.startswith(state)]


def agent_files(host: Path) -> list[Path]:
    return sorted(host.glob("etc/baton/adopted/*"))
