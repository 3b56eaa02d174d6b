"""Every call that changes the data directory fails once, in a real process (tests/faults/disk_faults.c). It ends with the
place and the cause before anybody hears of anything, and the next start has all that was acknowledged."""

import errno
import os
import re

import marks
from disks import big_entries, faulty, memory, single, snapshots, specimen_node
from harness import ROOT, Failure, check, equal, unique, wait_for

MARKS = (marks.together, marks.takes(15))
ALL = os.environ.get("BATON_FAULTS") == "all"  # every call, and both errors; else the first of each kind


def acquire_some(node, granted):
    for _ in range(3):
        name = unique("life")
        answer = node.try_request("POST", f"/locks/{name}", {"holder": "h", "ttl_ms": 3600000})
        if answer is not None and answer.status == 201:
            granted[name] = answer.json["token"]


def grow(node):
    """Over the end of a file of the log, which takes the one that waits to be recycled, to the next snapshot."""
    before = snapshots(node)
    try:
        big_entries(node, 70)
    except (Failure, OSError):
        return

    def is_over():
        return (snapshots(node) != before and len(snapshots(node)) == 1) or "no disk space for a snapshot" in node.log

    wait_for(lambda: not node.running or is_over(), "another snapshot", 60)


def live(node, much, **faults):
    """From start to stop, or to wherever it ends; returns what was granted, and the exit code."""
    granted = {}
    node.start(env=faulty(node, **faults))
    wait_for(lambda: not node.running or node.ready, "it has decided", 60)
    acquire_some(node, granted)
    if much and node.running:
        grow(node)
    acquire_some(node, granted)
    if node.running:
        node.process.terminate()
    return granted, node.wait_exit(60)


def fresh_node(*flags):
    node = single(os.path.join(memory(), "fresh"), "--disk-io", "pool", *flags)
    node.wipe()
    with open(node.log_path, "wb"):
        pass
    return node, {}


def grown_node():
    return specimen_node("--disk-io", "pool")


def calls_of(make, much):
    """The names of the calls of such a life, in order. Of the many that write to the log, and fill a new file of it, all are
    alike: the first ones will do, and each tenth."""
    node, _ = make()
    trace = f"{node.directory}.trace"
    _, code = live(node, much, trace=trace)
    equal(code, 0, "exit code of a life without faults")
    with open(trace, encoding="utf-8") as file:
        calls = [line.strip() for line in file if "(deleted)" not in line]  # a probe of the disk, which may fail
    os.unlink(trace)
    # Two of the 70 big entries may share a write, so only the first 35 writes to the log happen in every run.
    calls = [call for call in calls if not (call.startswith("log log/") and int(call.split()[-1]) > 35)]
    return [call for call in calls if not re.fullmatch(r"(write log/segment.tmp|log log/#.segment) (\d*[4-9]|\d+[1-3])", call)]


def check_fault(make, much, at, error):
    what = f"{errno.errorcode[error]} at {at}"
    node, held = make()
    trace = f"{node.directory}.trace"
    granted, code = live(node, much, at=at, error=error, trace=trace)
    with open(trace, encoding="utf-8") as file:
        reached = f"! {at}\n" in file
    os.unlink(trace)
    check(reached, f"{what}: the call was never made")
    file = at.split(" ")[1]
    can_wait = error == errno.ENOSPC and file in ("log/segment.tmp", "snapshot/taking.tmp")
    if code != 0 or not can_wait:  # else the disk was full for a moment: it is made later
        # A directory that can't be read at a start counts as unusable, unless it is only full.
        unusable = held and "msg=started" not in node.log and error != errno.ENOSPC
        equal(code, 65 if unusable else 1, f"exit code after {what}")
        last = re.sub(r"\d+", "#", node.log.splitlines()[-1])
        check(file in last and os.strerror(error) in last, f"{what}: it says so: {last}")
    node.start().wait_ready()
    locks = {lock["schedule_id"]: lock["token"] for lock in node.request("GET", "/locks?limit=500").json["locks"]}
    lost = {name: token for name, token in {**held, **granted}.items() if locks.get(name) != token}
    equal(lost, {}, f"lost after {what}")
    check(node.acquire("next").json["token"] > max(locks.values(), default=0), f"tokens grow after {what}")
    equal(node.stop(), 0, f"exit after {what}")


def check_all(make, much, known=()):
    """Returns the calls that it let fail."""
    calls = [call for call in calls_of(make, much) if ALL or (call.endswith(" 1") and call not in known)]
    for number, at in enumerate(calls):
        for error in (errno.EIO, errno.ENOSPC) if ALL else ((errno.EIO, errno.ENOSPC)[number % 2],):
            check_fault(make, much, at, error)
    return calls


_seen = []


@marks.unsanitized
def test_each_call_of_a_first_start_fails():
    _seen.extend(check_all(fresh_node, False))
    return f"{len(_seen)} calls"


@marks.unsanitized
def test_each_call_of_a_life_with_snapshots_fails():
    return f"{len(check_all(grown_node, True, _seen))} calls"


def test_completions_of_kernel_aio_fail():
    """What io_getevents says of the first, and of a later write to the log: an error, or that it was short."""
    for at in ("log log/#.segment 1", "log log/#.segment 4"):
        for error in (errno.EIO, errno.ENOSPC, 0):
            node = single(os.path.join(ROOT, unique("aio")), "--disk-io", "aio")
            granted, code = live(node, False, at=at, error=error)
            equal(code, 1, f"exit code after {at}, {error}")
            check(os.strerror(error or errno.EIO) in node.log.splitlines()[-1], f"it says so: {node.log[-300:]}")
            node.start().wait_ready()
            locks = {lock["schedule_id"]: lock["token"] for lock in node.request("GET", "/locks").json["locks"]}
            check(granted.items() <= locks.items(), f"{granted} became {locks}")
            equal(node.stop(), 0, "exit")
            node.wipe()
