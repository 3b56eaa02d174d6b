"""Runs the go command without a network. GOFLAGS=-race in the environment turns on the race detector."""

import os
import pathlib
import subprocess

import suite
from harness import equal

OFFLINE = {"GOPROXY": "off", "GOSUMDB": "off", "GOTOOLCHAIN": "local", "GOWORK": "off", "GIT_ALLOW_PROTOCOL": "file"}


def shell(directory: pathlib.Path, script: str, **env: str) -> str:
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("BATON_")}
    done = subprocess.run(["sh", "-ec", script], cwd=directory, env={**inherited, "BATON_CLIENT_CONFIG": "/dev/null", **OFFLINE, **env}, capture_output=True, text=True)
    equal(done.returncode, 0, f"the exit code of {script}: {done.stdout[-4000:]} {done.stderr[-4000:]}")
    return done.stdout


def build(module: pathlib.Path, name: str) -> str:
    program = str(suite.REPOSITORY / "build/go" / name)
    with suite.exclusive("go"):
        shell(module, 'go build -buildvcs=false -o "$PROGRAM" .', PROGRAM=program)
    return program
