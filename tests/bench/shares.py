"""Where the time goes, by perf: of the machine, by process; of the leader, by library."""

import collections
import os
import re
import signal
import subprocess
import time

import harness
import systems
from compare import OPEN, OPEN_RATE
from growth import Renewer
from witness import Witness

# The first that is in a sample's symbol or file. Nearly all of memset is libmicrohttpd's.
PARTS = {"kernel": "kernel", "memset": "memset", "libc.so": "rest of libc", "libmicrohttpd": "libmicrohttpd", "libjansson": "jansson",
         "libprotobuf": "protobuf-c", "libraft": "libraft", "batond": "baton", "": "other"}  # fmt: skip
PROCESSES = ("leader", "followers", "client", "idle", "other")
DATA = os.path.join(harness.ROOT, "perf.data")
RECORD = ["perf", "record", "--quiet", "--no-buildid", "--all-cpus", "--event=cpu-clock", "--freq=2000", f"--output={DATA}"]


def percent(counts, names):
    return {name: round(100 * counts[name] / counts.total()) for name in names}


def pauses_during(work):
    """Of the processor that had most. In a run of their own, so that the witness isn't in the profile."""
    witness, start = Witness(), time.monotonic()
    work()
    pauses_ms = [round((ended - began) * 1000, 1) for began, ended in max(witness.end(), key=len, default=[])]
    return {"pauses_per_s": len(pauses_ms) / (time.monotonic() - start), "pauses_ms": pauses_ms} if witness.is_there else {}


def sample(cluster, work):
    roles = {node.process.pid: "followers" for node in cluster.nodes} | {cluster.leader().process.pid: "leader", os.getpid(): "client", 0: "idle"}
    with subprocess.Popen(RECORD) as perf:
        try:
            work()
        finally:
            perf.send_signal(signal.SIGINT)
    machine, leader = collections.Counter(), collections.Counter()
    samples = systems.output("perf", "script", f"--input={DATA}", "--fields=comm,pid,ip,sym,dso")
    for program, pid, place in re.findall(r"^ *(.*?) +(\d+) +[0-9a-f]+ (.*)", samples, re.MULTILINE):
        role = roles.get(int(pid), "client" if program == "bench_load" else "other")
        machine[role] += 1
        if role == "leader":
            leader[next(part for word, part in PARTS.items() if word in place)] += 1
    return {"machine": percent(machine, PROCESSES), "leader": percent(leader, PARTS.values())} | pauses_during(work)


def measure():
    if subprocess.run(["env", *RECORD, "true"], capture_output=True).returncode != 0:
        print("without a profile, which needs root and the package linux-perf")
        return {}
    with harness.Cluster() as cluster:
        leader = cluster.start().leader()
        results = {f"acquire and release at {n}": sample(cluster, lambda n=n: systems.load("baton", leader.http_port, n, 5)) for n in (1, 16, 64, 256)}
        results[f"… open loop, {OPEN}"] = sample(cluster, lambda: systems.load("baton", leader.http_port, 64, 5, OPEN_RATE))
        renewer = Renewer(leader)
        return results | {"1,000 renewals in a batch": sample(cluster, lambda: renewer.median_ms(1000, times=600))}
