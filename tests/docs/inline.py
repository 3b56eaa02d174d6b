"""`baton …` in the text of a page: the program has to understand it. Nothing is done by that, for there is no service where it asks."""

import functools
import os
import pathlib
import re
import shlex
import socket
import subprocess
import tempfile

BATON = pathlib.Path(__file__).resolve().parents[2] / "build/release/bin/baton"
COMMAND = re.compile(r"`baton ([^`]+)`")
STANDS_FOR = {"[options] ": "", "COMMAND…": "true", " COMMAND ": " run ", " …": " -- true", "TOKEN": "1"}
USAGE = 64


def run(*words):
    with socket.socket() as held, tempfile.TemporaryDirectory() as home:  # one of the commands writes a file
        held.bind(("127.0.0.1", 0))  # bound but not listening: connections are refused, and no other program can take the port
        nowhere = {
            "PATH": os.environ["PATH"],
            "BATON_ENDPOINT": f"http://127.0.0.1:{held.getsockname()[1]}",
            "BATON_TIMEOUT": "100ms",
            "BATON_CLIENT_CONFIG": "/dev/null",
        }
        if words[0] in ("setup", "service"):  # these would use the real /etc/baton
            words = (*words, "--root", home)
        if words[0] == "adopt":  # it would change the real crontabs; the options before --help are still parsed
            words = (*words, "--help")
        return subprocess.run([BATON, *words], env=nowhere, cwd=home, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=20, check=False)


@functools.cache
def complaint(text):
    """What the program has against it; None: nothing. The name of a command alone is no mistake, though it may want more."""
    words = f" {text}"
    for name, value in STANDS_FOR.items():
        words = words.replace(name, value)
    told = run(*shlex.split(words))
    is_name = told.returncode == USAGE and run(*shlex.split(words), "--help").stdout.startswith(f"usage: baton {text} [options]")
    return told.stderr if told.returncode == USAGE and not is_name else None


def wrong_commands(page: pathlib.Path):
    """Each with the number of its line, and why."""
    fenced = re.compile(r"^ *```.*?^ *```$", re.DOTALL | re.MULTILINE)
    text = fenced.sub(lambda block: "\n" * block[0].count("\n"), page.read_text())  # lines keep their numbers
    for found in COMMAND.finditer(text):
        if why := complaint(found[1]):
            yield text.count("\n", 0, found.start()) + 1, f"baton {found[1]}: {why}"
