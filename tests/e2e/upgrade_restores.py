"""The state that feature version 10 added: how a release is filled with it, and what a later version must make of it.

That version stores the period of which a restore has lost the record, and gives other reasons to some missed firings.
As in upgrade_fleet.py, each name begins with a part's name, and nothing changes by itself for 20 hours.
"""

import os
import shutil
import subprocess
import time
from typing import Any

import harness
import ledger
from fake_clock import fake_clock
from harness import Node, check, equal, wait_for
from ledger import DAY_S, declare, granted
from test_backup import save
from upgrade_fleet import BY_OPS, PARTS, WEEK_MS, done, join, refused
from upgrade_misses import end_timetables, reasons_of, trigger
from upgrade_reboots import ask_to_reboot, begin_turn

RESTORED = "across-restore"
DOUBTED = "open-at-restore"


def pause(node: Node, scope: str) -> Any:
    return done(node.request("PUT", f"/freezes/{scope}", {**BY_OPS, "ttl_ms": WEEK_MS}))


def unknown_results(node: Node) -> list[str]:
    missed = [each for each in ledger.firings(node, RESTORED) if each["state"] == "missed"]
    return [each["occurrence"] for each in missed if "result unknown" in (each.get("message") or "")]


def restore_yesterday(node: Node) -> None:
    """Begins the directory with a restore, so only the snapshot has the lost period. The node is stopped before and after."""
    clock = fake_clock(thread_safe=True, FAKETIME=f"-{DAY_S + 7200}", NO_FAKE_STAT="1")
    node.start(env=clock).wait_ready()
    declare(node, RESTORED, every_ms=1000)
    wait_for(lambda: ledger.firings(node, RESTORED), "the job has a firing")
    declare(node, DOUBTED, cron="@manual")
    doubted = trigger(node, DOUBTED)
    backup = save(node, f"{node.directory}.backup")
    saved = len(ledger.firings(node, RESTORED))
    wait_for(lambda: len(ledger.firings(node, RESTORED)) > saved + 1, "the backup lacks a firing", pause=0.1)
    equal(node.stop(), 0, "exit")
    shutil.rmtree(node.directory)
    member = ["--node", node.name, "--cluster", f"{node.name}=127.0.0.1:{node.http_port}:{node.raft_port}"]
    subprocess.run([harness.BATOND, "restore", "--from", backup, "--data-dir", node.directory, *member], env=os.environ | clock, check=True)
    node.start(env=clock).wait_ready()
    wait_for(lambda: unknown_results(node), "a firing's result is unknown", pause=0.1)
    end_timetables(node, {RESTORED: {}})
    check(pause(node, "*")["actor"] != BY_OPS["actor"], "a longer pause keeps the restore's actor")
    done(node.request("DELETE", "/freezes/*"))
    check("result unknown" in ledger.wait_closed(node, DOUBTED, doubted)["message"], "a trigger from the backup is in doubt, since feature version 11")
    equal(node.stop(), 0, "exit")


def fill_note(node: Node, part: str) -> None:
    """A firing is refused for its parent's pause, and then for its own, which takes the message away."""
    parent, child = f"{part}.noted", f"{part}.noted.child"
    cron, at_s = ledger.daily()
    today = ledger.name(at_s)
    declare(node, parent, cron=cron)
    declare(node, child, cron=cron, constraints={"after": [parent]})
    pause(node, parent)
    for job in (parent, child):
        refused(node.acquire(job, occurrence=today), "frozen")
    equal(ledger.firings(node, child)[0]["message"], f"{parent} was paused", "the message for the parent's pause")
    pause(node, child)
    refused(node.acquire(child, occurrence=today), "frozen", **BY_OPS)
    equal(ledger.firings(node, child)[0].get("message"), None, "the message for the job's own pause")


def fill_drain(node: Node, part: str) -> None:
    """A trigger waits out a pause, and is then refused for a drain."""
    job = host = f"{part}.drained-after-pause"
    declare(node, job, cron="@manual")
    occurrence = trigger(node, job)
    pause(node, job)
    done(node.request("PUT", f"/hosts/{host}/drain", BY_OPS))
    refused(node.acquire(job, host, occurrence=occurrence), "frozen", **BY_OPS)
    done(node.request("DELETE", f"/freezes/{job}"))
    refused(node.acquire(job, host, occurrence=occurrence), "frozen", drained=True)
    equal(ledger.firings(node, job)[0]["pending_reason"], "drained", "the reason so far")


def fill_late_pause(node: Node, part: str) -> None:
    """A pause begins after the hosts have stopped requesting a firing, so the pause does not become the reason."""
    job, start_s, planned_s = f"{part}.paused-late", (int(time.time()) - 2 * DAY_S) // 60 * 60, 0
    while time.time() >= planned_s:  # A firing that was due before its declaration gets no record.
        planned_s = int(time.time()) + 2
        cron = f"@every {planned_s - start_s}s from " + time.strftime("%Y-%m-%d %H:%M", time.gmtime(start_s))
        declare(node, job, cron=cron, calendar=True, holder="a", first_request_within_ms=1000)
    wait_for(lambda: time.time() > planned_s + 3, "the hosts stop requesting the firing", pause=0.1)
    pause(node, job)
    refused(node.acquire(job, "a", occurrence=ledger.name(planned_s)), "frozen", **BY_OPS)
    equal(ledger.firings(node, job)[0]["pending_reason"], "nobody_asked", "the reason so far")


def fill_blocking_run(node: Node, part: str) -> None:
    """A run blocks the next firing on one host of a rolling job. The later reboot of the job's other host does not excuse that miss."""
    job, peer = f"{part}.blocked", f"{part}.blocked-peer"
    member, fields = f"{job}@a", {"holder": "a", "constraints": {"job": job}}
    join(node, job, "@manual", "a", peer)
    granted(node.acquire(member, "a", WEEK_MS))
    done(ask_to_reboot(node, begin_turn(node, peer, peer), 1))
    declare(node, member, every_ms=1000, **fields)

    def has_missed() -> bool:
        equal(node.acquire(member, "a", occurrence="@firing").status, 409, "a request during the run")
        return "previous_running" in reasons_of(node, member)

    wait_for(has_missed, f"{member} misses a firing", pause=0.1)
    end_timetables(node, {member: fields})


def fill(node: Node, part: str) -> None:
    fill_note(node, part)
    fill_drain(node, part)
    fill_late_pause(node, part)
    fill_blocking_run(node, part)


def state_of(node: Node) -> Any:
    """What feature version 10 has decided so far. upgrade_fleet.state_of lists the firings and their messages."""
    return {"unknown_results": unknown_results(node), "blocked": {part: reasons_of(node, f"{part}.blocked@a") for part in PARTS}}


def check_after_a_week(node: Node, part: str) -> None:
    """The windows have ended, and each firing is missed for the reason that it had."""
    for name, reason in (("noted.child", "frozen"), ("drained-after-pause", "drained"), ("paused-late", "nobody_asked")):
        job = f"{part}.{name}"
        oldest = ledger.firings(node, job)[-1]["occurrence"]
        equal(ledger.wait_closed(node, job, oldest)["reason"], reason, f"the reason of {job}")
