"""Types commands into a terminal, inside of a sandbox: session.py <COMMANDS >RESULTS, both JSON by lines.

A command is {"text", "printed"}, as the page has it; a result is {"printed", "status"}.
"""

import fcntl
import json
import os
import pathlib
import pty
import re
import select
import signal
import struct
import subprocess
import sys
import termios
import time

import compare

# Each command is evaluated by one shell, so that variables, folders and background processes last. The end of each is told on the
# terminal itself, behind all that the command has written there.
SHELL = r"""
while IFS= read -r -d '' -u 3 command; do
    eval "$command" 3<&-
    printf '\036%d\036' $?
done
"""
TYPIST = ["bash", "--norc", "--noprofile", "-c", SHELL]
SETTLING_SECONDS = 20
QUIET_SECONDS = 5


class Terminal:
    def __init__(self):
        self.terminal, inner = pty.openpty()
        fcntl.ioctl(inner, termios.TIOCSWINSZ, struct.pack("HHHH", 50, 200, 0, 0))
        mode = termios.tcgetattr(inner)
        mode[1] &= ~termios.ONLCR
        termios.tcsetattr(inner, termios.TCSANOW, mode)
        commands, self.commands = os.pipe()
        if os.fork() == 0:
            os.dup2(commands, 3)
            os.login_tty(inner)
            signal.signal(signal.SIGINT, signal.SIG_DFL)  # what a script starts in the background has it ignored
            os.execvp(TYPIST[0], TYPIST)
        os.close(inner)
        os.close(commands)

    def run(self, text, printed, known):
        """Until the command ends. One that the page ends with ^C is interrupted when it has printed what the page says, or no more."""
        awaited = printed.rstrip().removesuffix("^C") if printed.rstrip().endswith("^C") else None
        os.write(self.commands, text.encode() + b"\0")
        output = b""
        while not output.endswith(b"\036") or output.count(b"\036") < 2:
            is_quiet = not select.select([self.terminal], [], [], None if awaited is None else QUIET_SECONDS)[0]
            if not is_quiet:
                output += os.read(self.terminal, 65536)
            if awaited is not None and (is_quiet or compare.agrees(output.decode(errors="replace"), awaited)):
                for process in processes() - known:
                    os.kill(int(process.name), signal.SIGINT)
                output += b"^C"
                awaited = None
        text, status, _ = re.sub(r"\x1b\[[\d;]*m", "", output.decode(errors="replace")).rsplit("\036", 2)
        return {"printed": text, "status": int(status)}


def processes():
    return set(pathlib.Path("/proc").glob("[0-9]*"))


def is_settled(process):
    """A process is what it will be; a node serves and is a member; a `baton run` has its command running."""
    try:
        name, *arguments = (process / "cmdline").read_text().split("\0")
        status = (process / "status").read_text()
        if name == "":
            return "State:\tZ" in status
        arguments.pop()
        if [name, *arguments] == TYPIST:
            return f"PPid:\t{os.getpid()}\n" in status
        if os.path.basename(name) == "batond" and all(argument.startswith("-") for argument in arguments[:1]):
            folder = os.readlink(process / "cwd")
            told = subprocess.run([name, "health", *arguments], cwd=folder, capture_output=True, check=False)
            health = json.loads(told.stdout) if told.returncode == 0 else {"node": "", "members": []}
            return health["members"].count(health["node"]) == 1  # twice: its old self is still there
        if os.path.basename(name) == "baton" and arguments[:1] == ["run"]:
            return (process / "task" / process.name / "children").read_text() != ""
    except OSError:
        pass  # it has ended
    return True


def settle(known):
    """What was started in the background is given time, once, since a reader's next command comes later than ours."""
    end = time.monotonic() + SETTLING_SECONDS
    for process in processes() - known:
        while time.monotonic() < end and not is_settled(process):
            time.sleep(0.1)
        known.add(process)


def main():
    terminal = Terminal()
    known = processes()
    for line in sys.stdin:
        command = json.loads(line)
        print(json.dumps(terminal.run(command["text"], command["printed"], known)), flush=True)
        settle(known)


main()
