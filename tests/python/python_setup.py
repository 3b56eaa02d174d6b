"""What the tests of the Python package share."""

import os
import pathlib
import re
import subprocess
import sys

import harness

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
PACKAGE = REPOSITORY / "client" / "python"
PYTHON = [sys.executable, "-B"]
PIP = [sys.executable, "-m", "pip", "--isolated", "--disable-pip-version-check", "--no-cache-dir"]


def directory() -> pathlib.Path:
    """A new directory outside the checkout."""
    path = pathlib.Path(harness.ROOT, harness.unique("python"))
    path.mkdir()
    return path


def recipe(file: str) -> str:
    """The source of a file in the guide."""
    guide = (REPOSITORY / "docs/guides/python.md").read_text(encoding="utf-8")
    return re.search(rf"<!-- saved as {re.escape(file)} -->\n```python\n(.*?)```", guide, re.DOTALL)[1]


def run(home, *command, **env):
    inherited = {name: value for name, value in os.environ.items() if not name.startswith(("BATON_", "PYTHON", "GIT_"))}
    done = subprocess.run(command, cwd=home, env={**inherited, "BATON_CLIENT_CONFIG": "/dev/null", **env}, capture_output=True, text=True, timeout=120, check=False)
    harness.equal(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")
    return done.stdout
