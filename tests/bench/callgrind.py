"""What real nodes do for a request, counted by callgrind: the same on a busy machine as on a quiet one."""

import collections
import http.client
import json
import pathlib
import re
import signal
import subprocess
import time

from harness import ROOT, check, wait_for

# Nobody is taken for dead, and no request is suspended, because callgrind, or the machine, is slow.
PATIENT = ["--election-timeout", "4000", "--heartbeat", "400", "--commit-timeout", "60000", "--request-timeout", "600000"]
ALLOCATORS = ("malloc", "calloc", "realloc")
FLUSHES = ("io_submit", "pwritev2", "pwritev64v2", "fdatasync", "fsync")  # the log's writes are durable by themselves
PIPES = f"--vgdb-prefix={ROOT}/vgdb"
CLOCKS = ("clock_gettime", "time_syscall")  # system calls only under valgrind
# It counts each byte that `rep stosb` writes as an instruction: the 48 KiB that libmicrohttpd clears would hide all the rest.
NO_REP = {"GLIBC_TUNABLES": "glibc.cpu.x86_rep_stosb_threshold=0x40000000:glibc.cpu.x86_rep_movsb_threshold=0x40000000"}


def start(node, counting=True):
    node.start(wrapper=["valgrind", "--tool=callgrind", "--collect-systime=yes", "--compress-strings=no", PIPES,
                        f"--instr-atstart={'yes' if counting else 'no'}", f"--callgrind-out-file={node.directory}.calls"], env=NO_REP)  # fmt: skip


def tell(node, *words):
    subprocess.run(["vgdb", PIPES, f"--pid={node.process.pid}", "--max-invoke-ms=1", *words], check=True, capture_output=True, timeout=300)


def take(node):
    """What it has done since it was asked last; `ticks` are those of its timer, which come with time and not with requests."""
    tell(node, "dump")
    directory = pathlib.Path(node.directory)
    text = max(directory.parent.glob(f"{directory.name}.calls.*"), key=lambda path: int(path.suffix[1:])).read_text()
    calls = collections.Counter()
    for caller, body in re.findall(r"^fn=(.*)\n((?:.+\n)*)", text, re.MULTILINE):
        for callee, count in re.findall(r"^cfn=(.*)\ncalls=(\d+)", body, re.MULTILINE):
            calls[callee.split("@")[0]] += 0 if caller in ALLOCATORS else int(count)
    # Callgrind omits trailing zeros: the dump of an idle node has "totals: 0".
    instructions, system_calls = map(int, re.search(r"^totals: (\d+)(?: (\d+))?", text, re.MULTILINE).groups("0"))
    system_calls -= sum(count for name, count in calls.items() if name.startswith(CLOCKS))
    return {"instructions": instructions, "system calls": system_calls, "allocations": sum(calls[name] for name in ALLOCATORS),
            "flushes": sum(calls[name] for name in FLUSHES), "ticks": calls["replica_tick"]}  # fmt: skip


class Meter:
    """Counts what a node does beyond its ticks."""

    def __init__(self, node):
        self.node = node
        take(node)
        time.sleep(1.2)  # what is measured: three heartbeats in which nothing is asked
        self.idle = wait_for(lambda: (counts := take(node))["ticks"] and counts, f"{node.name} ticks")
        self.idle["flushes"] = 0  # the log's marker, which a log that is busy doesn't get

    def begin(self):
        take(self.node)

    def end(self, requests):
        counts = take(self.node)
        share = counts.pop("ticks") / self.idle["ticks"]
        return {name: round((count - share * self.idle[name]) / requests, 3) for name, count in counts.items()}


class Burst:
    """Connections whose requests a node finds all at once, because it is stopped while they are sent: how many share an entry of
    the log is else a matter of chance."""

    def __init__(self, node, size):
        self.node = node
        self.connections = [http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=60) for _ in range(size)]
        self.ask([("GET", "/health/live", None)] * size)

    def ask(self, requests, statuses=(200, 201)):
        self.node.signal(signal.SIGSTOP)
        state = pathlib.Path(f"/proc/{self.node.process.pid}/stat")
        wait_for(lambda: ") T " in state.read_text(), "it is stopped", pause=0.0005)
        for connection, request in zip(self.connections, requests):
            connection.request(*request)
        self.node.signal(signal.SIGCONT)
        answers = [connection.getresponse() for connection in self.connections]
        check(all(answer.status in statuses for answer in answers), f"statuses: {[answer.status for answer in answers]}")
        return [json.load(answer) for answer in answers]

    def acquire(self, names):
        return self.ask([("POST", f"/locks/{name}", json.dumps({"holder": name, "ttl_ms": 3600000})) for name in names])

    def release(self, locks):
        self.ask([("DELETE", f"/locks/{lock['schedule_id']}?token={lock['token']}", None) for lock in locks])
