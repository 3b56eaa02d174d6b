"""Types commands into a terminal, inside of a sandbox: session.py [--pasted] <COMMANDS >RESULTS, both JSON by lines.

A command is {"text", "printed"}, as the page has it; a result is {"printed", "status"}.
With --pasted, each command follows the previous one at once, as when a reader pastes them all.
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
        self.shell = os.fork()
        if self.shell == 0:
            os.dup2(commands, 3)
            os.login_tty(inner)
            signal.signal(signal.SIGINT, signal.SIG_DFL)  # what a script starts in the background has it ignored
            os.execvp(TYPIST[0], TYPIST)
        os.close(inner)
        os.close(commands)

    def interrupt(self):
        """What the shell began last, which is what it waits for."""
        children = pathlib.Path(f"/proc/{self.shell}/task/{self.shell}/children").read_text().split()
        os.kill(max(map(int, children)), signal.SIGINT)

    def run(self, text, printed):
        """Until the command ends. One that the page ends with ^C is interrupted when it has printed what the page says, or no more."""
        awaited = printed.rstrip().removesuffix("^C") if printed.rstrip().endswith("^C") else None
        os.write(self.commands, text.encode() + b"\0")
        output = b""
        while not output.endswith(b"\036") or output.count(b"\036") < 2:
            is_quiet = not select.select([self.terminal], [], [], None if awaited is None else QUIET_SECONDS)[0]
            if not is_quiet:
                output += os.read(self.terminal, 65536)
            if awaited is not None and (is_quiet or compare.agrees(output.decode(errors="replace"), awaited)):
                self.interrupt()
                output += b"^C"
                awaited = None
        text, status, _ = re.sub(r"\x1b\[[\d;]*m", "", output.decode(errors="replace")).rsplit("\036", 2)
        return {"printed": text, "status": int(status)}


def processes():
    return set(pathlib.Path("/proc").glob("[0-9]*"))


def words_of(process):
    return (process / "cmdline").read_text().split("\0")[:-1]


def is_node(words):
    return os.path.basename(words[0]) == "batond" and all(word.startswith("-") for word in words[1:2])


def health_of(process):
    """None, unless it is a node that serves."""
    try:
        words = words_of(process)
        if not words or not is_node(words):
            return None
        told = subprocess.run([words[0], "health", *words[1:]], cwd=os.readlink(process / "cwd"), capture_output=True, check=False)
    except OSError:
        return None  # it has ended
    return json.loads(told.stdout) if told.returncode == 0 else None


def has_started(process):
    """A process is what it will be; a node serves; a `baton run` has its command running."""
    try:
        words = words_of(process)
        status = (process / "status").read_text()
        if not words:
            return "State:\tZ" in status
        if words == TYPIST:
            return f"PPid:\t{os.getpid()}\n" in status
        if is_node(words):
            return health_of(process) is not None
        if os.path.basename(words[0]) == "baton" and words[1:2] == ["run"]:
            return (process / "task" / process.name / "children").read_text() != ""
    except OSError:
        pass  # it has ended
    return True


def members_change():
    """As the first node tells anybody; no page changes members behind tokens or TLS."""
    told = subprocess.run(["curl", "-sf", "--max-time", "5", "http://127.0.0.1:7420/cluster"], capture_output=True, check=False)
    return told.returncode == 0 and json.loads(told.stdout)["change"] is not None


def nodes_agree(index):
    """Those that serve have heard the same, reach each other, and are members, once each. A follower hears of a commit a moment
    after the client, and a change of members goes on after its answer. Each must have applied `index`; their newest indexes need
    not be equal, since a leader writes every second while a lock is held."""
    healths = [health for health in map(health_of, processes()) if health]
    names = {health["node"] for health in healths}
    missed = {reason.split()[1] for health in healths for reason in health["reasons"] if reason.startswith("member_unreachable")}
    return (
        len({health["leader"] for health in healths}) <= 1
        and all(health["applied_index"] >= index for health in healths)
        and all(health["members"].count(health["node"]) == 1 for health in healths)
        and not names & missed
        and not (len(healths) > 1 and members_change())
    )


def settle(known):
    """A reader's next command comes later than ours. So what was started in the background is given time, once, and the nodes are
    after each command."""
    end = time.monotonic() + SETTLING_SECONDS
    for process in processes() - known:
        while time.monotonic() < end and not has_started(process):
            time.sleep(0.1)
        known.add(process)
    end = time.monotonic() + SETTLING_SECONDS
    index = max((health["applied_index"] for health in map(health_of, processes()) if health), default=0)
    while not nodes_agree(index):
        if time.monotonic() > end:
            sys.exit(f"the nodes don't come to agree: {[health for health in map(health_of, processes()) if health]}")
        time.sleep(0.05)


def main():
    terminal = Terminal()
    known = processes()
    for line in sys.stdin:
        command = json.loads(line)
        print(json.dumps(terminal.run(command["text"], command["printed"])), flush=True)
        if "--pasted" not in sys.argv:
            settle(known)


main()
