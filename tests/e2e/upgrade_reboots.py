"""The state that feature version 7 added: how a release is filled with it, and what a later version must make of it.

As in upgrade_fleet.py, each name begins with a part's name, and nothing changes by itself for 20 hours once no agent is up.
upgrade_fleet.state_of and upgrade_stages.state_of also list this module's hosts, timetables, firings, pauses and actions.
"""

import pathlib
import time
from typing import Any

import harness
import ledger
import upgrade
from client_setups import with_mount
from fake_clock import fake_clock
from harness import Answer, Node, check, equal, wait_for
from ledger import DAY_S, declare, granted, release
from upgrade_fleet import BY_OPS, PARTS, WEEK_MS, beat, done, join, refused
from upgrade_stages import enter, open_round, take_turn

DAY_MS = DAY_S * 1000
ON_TIME_MS = 60000  # with this `last_request_within_ms`, a pause skips a turn at once
HOLIDAY = "2099-12-24T00:00:00.000Z"


def ask_to_reboot(node: Node, lock: dict[str, Any], sequence: int, **fields: object) -> Answer:
    return node.renew(lock["schedule_id"], lock["token"], phase="rebooting", sequence=sequence, reboot_ttl_ms=WEEK_MS, **fields)


def begin_turn(node: Node, job: str, host: str) -> dict[str, Any]:
    open_round(node, job, host, reboots=True)
    return granted(take_turn(node, job, host))


def lock_of(node: Node, schedule: str) -> Any:
    return done(node.status(schedule))["holders"][0]


def report_of(node: Node, job: str) -> Any:
    return done(node.request("GET", f"/report?schedule={job}"))["rows"]


def miss_a_firing(node: Node, job: str, host: str, reason: str, **fields: object) -> None:
    """Gives the member a firing each second, until one is missed for that reason."""
    member = f"{job}@{host}"
    declare(node, member, every_ms=1000, holder=host, constraints={"job": job}, **fields)
    wait_for(lambda: any((each["state"], each["reason"]) == ("missed", reason) for each in ledger.firings(node, member)), f"{member} misses a firing")
    declare(node, member, cron="@manual", holder=host, constraints={"job": job})


def fill_causes(node: Node, part: str) -> None:
    job = f"{part}.failing"
    open_round(node, job, "a", "b")
    done(release(node, granted(take_turn(node, job, "a", start_within_ms=WEEK_MS)), outcome="failed"))
    refused(take_turn(node, job, "b"), "frozen", blocked_by="halt", actor="a")

    job = f"{part}.stageless"
    open_round(node, job, "a", stage="reported")
    refused(take_turn(node, job, "a", decline="stage_failed", message="exit code 3"), "frozen", blocked_by="declined")

    job = f"{part}.continuing"  # The first host fails while a failure still halts the job.
    open_round(node, job, "a", "b")
    done(release(node, granted(take_turn(node, job, "a")), outcome="failed"))
    join(node, job, "@manual", "a", "b", on_error="continue")


def fill_agents(node: Node, part: str) -> None:
    """Leaves the agent of PART.restarted up."""
    job = f"{part}.warned"
    facts = {"boot_id": f"{part}-boot", "clock_error_ms": 33000, "warnings": [{"id": job, "message": "verify: größer is missing"}]}
    for kind in ("file", "over_limit", "cron_changed"):
        beat(node, f"{part}.{kind}", job, rejected="agent.yaml:3", rejected_kind=kind, stopping=True, **facts)
    beat(node, f"{part}.restarted", job)
    done(node.request("POST", "/heartbeats", {"host": f"{part}.restarted", "agent": "main", "rejected": "agent.yaml:5", "stopping": True}))

    job, host = f"{part}.removed", f"{part}.remover"
    beat(node, host, job)
    declare(node, job, cron="@manual", holder=host)
    beat(node, host, stopping=True)
    done(node.request("DELETE", f"/schedules/{job}/timetable?holder={host}&agent=main"))


def fill_reboots(node: Node, part: str) -> None:
    """Each job is named after the state of its only host, which has the same name."""
    name = f"{part}.inhibited"
    done(ask_to_reboot(node, begin_turn(node, name, name), 5, inhibitor="a backup"))

    name = f"{part}.busy"
    lock = begin_turn(node, name, name)
    granted(node.acquire(f"{part}.earlier", name, WEEK_MS))
    done(ask_to_reboot(node, lock, 1))
    granted(node.acquire(f"{part}.later", name, WEEK_MS))

    name = f"{part}.away"
    done(ask_to_reboot(node, begin_turn(node, name, name), 1))
    miss_a_firing(node, f"{part}.excused", name, "rebooting")

    name = f"{part}.rebooted"
    lock = begin_turn(node, name, name)
    done(ask_to_reboot(node, lock, 1))
    enter(node, lock, "verifying")
    done(release(node, lock, outcome="succeeded"))


def fill_pauses(node: Node, part: str) -> None:
    def plan(scope: str, starts_at: str) -> None:
        done(node.request("PUT", f"/freezes/{scope}", {**BY_OPS, "ttl_ms": WEEK_MS, "starts_at": starts_at}))

    for name in ("holiday", "cancelled", "begun", "lifted"):
        declare(node, f"{part}.{name}", cron="@manual")
    plan(f"{part}.holiday", HOLIDAY)
    plan(f"{part}.cancelled", HOLIDAY)
    done(node.request("DELETE", f"/freezes/{part}.cancelled?starts_at={HOLIDAY}"))
    for name in ("begun", "lifted"):
        plan(f"{part}.{name}", ledger.name(ledger.daily()[1]))
    done(node.request("DELETE", f"/freezes/{part}.lifted"))

    done(node.request("PUT", f"/freezes/{part}.skipping", {**BY_OPS, "ttl_ms": WEEK_MS}))
    miss_a_firing(node, f"{part}.skipping", "a", "frozen", last_request_within_ms=ON_TIME_MS)


def fill_calendar(node: Node, part: str) -> None:
    now_s = int(time.time())
    month = time.gmtime(now_s + 180 * DAY_S).tm_mon
    declare(node, f"{part}.offset", cron=f"0 1 * {month} tue#2+2", calendar=True)

    # This period has a firing in a moment, which a pause will skip tomorrow, and the next one in two days.
    job, start_s = f"{part}.waiting", (now_s - 2 * DAY_S) // 60 * 60
    done(node.request("PUT", f"/freezes/{job}", {**BY_OPS, "ttl_ms": WEEK_MS}))
    planned_s = 0
    while time.time() >= planned_s:  # A firing that was due before its declaration gets no record.
        planned_s = int(time.time()) + 2
        cron = f"@every {planned_s - start_s}s from " + time.strftime("%Y-%m-%d %H:%M", time.gmtime(start_s))
        declare(node, f"{job}@a", cron=cron, calendar=True, holder="a", constraints={"job": job}, last_request_within_ms=DAY_MS)
    wait_for(lambda: ledger.firing(node, f"{job}@a", ledger.name(planned_s)), "the firing is open")


def fill_purge(node: Node, part: str) -> None:
    job = f"{part}.purged"
    open_round(node, job, "a", "b")
    done(release(node, granted(take_turn(node, job, "a")), outcome="failed"))
    for host in ("a", "b"):
        done(ledger.withdraw(node, f"{job}@{host}"))
    done(node.request("DELETE", f"/schedules/{job}?purge=true"))


def fill(node: Node, part: str) -> None:
    fill_causes(node, part)
    fill_agents(node, part)
    fill_reboots(node, part)
    fill_pauses(node, part)
    fill_calendar(node, part)
    fill_purge(node, part)


def stop_agents_yesterday(node: Node) -> None:
    """Prepares `forget_agent`, since only a host that was absent for a day counts as vanished. The node is stopped before and after."""
    node.start(env=fake_clock(thread_safe=True, FAKETIME=f"-{DAY_S + 3600}", NO_FAKE_STAT="1")).wait_ready()
    for part in PARTS:
        job = host = f"{part}.vanished"
        open_round(node, job, host, "a")
        beat(node, host, f"{job}@{host}")
        done(release(node, granted(take_turn(node, job, host)), outcome="succeeded"))
        beat(node, host, f"{job}@{host}", stopping=True, forget_after_ms=WEEK_MS)
    equal(node.stop(), 0, "exit")


def forget_agent(node: Node, part: str) -> None:
    job = host = f"{part}.vanished"
    beat(node, host, f"{job}@{host}", stopping=True, forget_after_ms=DAY_MS)
    wait_for(lambda: node.request("GET", f"/hosts/{host}").status == 404, "the host is forgotten")


def match_node(node: Node, part: str) -> None:
    """Restarts the node with the boot id of the host PART.node. Needs root."""
    host, boot_id = f"{part}.node", pathlib.Path(harness.ROOT, harness.unique("boot_id"))
    boot_id.write_text(f"{host}\n", encoding="ascii")
    equal(node.stop(), 0, "exit")
    node.start(wrapper=with_mount(str(boot_id), "/proc/sys/kernel/random/boot_id")).wait_ready()
    beat(node, host, boot_id=host, stopping=True)
    wait_for(lambda: done(node.request("GET", "/cluster"))["nodes"][0].get("host") == host, "the node is matched to its host")


def state_of(node: Node) -> Any:
    """What a client can ask about, beyond the other modules' state_of."""
    state = {}
    for part in PARTS:
        rows = report_of(node, f"{part}.rebooted") + report_of(node, f"{part}.vanished")
        state[part] = {
            "report": [{name: row[name] for name in ("job", "host", "agent", "last_success_at", "last_reboot_at")} for row in rows],
            "planned_pauses": {name: done(node.request("GET", f"/status/{part}.{name}")).get("planned_pauses") for name in ("holiday", "cancelled")},
        }
    return upgrade.steady(state)


def check_in_force(node: Node, part: str) -> None:
    """What `fill` left still decides who may start and reboot, and what status reports."""

    def phase_after_request(name: str, sequence: int) -> str:
        schedule = f"{part}.{name}@{part}.{name}"
        done(ask_to_reboot(node, lock_of(node, schedule), sequence))
        return str(lock_of(node, schedule)["phase"])

    equal(phase_after_request("inhibited", 4), "waiting_to_reboot", "the phase after a delayed request")
    equal(phase_after_request("inhibited", 6), "rebooting", "the phase without the inhibitor")
    equal(phase_after_request("busy", 2), "waiting_to_reboot", "the phase while the earlier job runs")
    done(release(node, lock_of(node, f"{part}.earlier"), outcome="succeeded"))
    equal(phase_after_request("busy", 3), "rebooting", "the phase while only the later job runs")
    refused(node.acquire(f"{part}.another", f"{part}.away"), "frozen", blocked_by="reboot")

    refused(take_turn(node, f"{part}.failing", "b"), "frozen", blocked_by="halt", actor="a")
    granted(take_turn(node, f"{part}.continuing", "b"))
    open_round(node, f"{part}.purged", "b")
    granted(take_turn(node, f"{part}.purged", "b"))
    refused(node.acquire(f"{part}.begun"), "frozen", **BY_OPS)
    for name in ("holiday", "lifted"):
        granted(node.acquire(f"{part}.{name}"))

    notes = done(node.request("GET", "/status"))["notes"]
    check(any(note["code"] == "job_removed" and f"{part}.removed" in str(note) for note in notes), f"the removed job in {notes}")
