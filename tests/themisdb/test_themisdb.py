"""baton/themisdb.hpp with the orchestrator of orchestrator.hpp: one process per database node, and a real batond."""

import datetime
import pathlib
import re
import shutil
import threading
import time

import harness
import ledger
import marks
from call import Process
from clients import wait_waiting
from fixtures import FaultyProxy, closed_url, outcomes, revoke, runs, shared_node, url
from harness import check, equal, unique, wait_for
from strangers import NameServer, WebServer

CRON, PLANNED = ledger.daily()
ZONEINFO = pathlib.Path("/usr/share/zoneinfo")


class Database(Process):
    """A node with one schedule at first. The timeout is raised, so that a busy machine causes no skip."""

    def __init__(self, name, node="db-a", zone="UTC", zoneinfo=ZONEINFO, prefix=(), **config):
        program = pathlib.Path(harness.built("tests/themisdb/themisdb_node"))
        super().__init__([*prefix, str(program)], {"TZ": str(zone), "TZDIR": str(zoneinfo)})
        self.jobs = 0
        defaults = {"endpoints": url(shared_node()), "tenant": "acme", "cron": CRON, "ttl_ms": 60000, "timeout_ms": 20000}
        self.config = {**defaults, "name": name, "node": node, **config}
        self.send(**self.config)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        self.process.stdin.close()
        if kind is None:
            self.wait_exit()

    def create(self, **changes: object) -> None:
        """Adds a schedule like the first. A job chooses it by its number, as `schedule`."""
        self.send(**{**self.config, **changes}, do="create")

    def fire(self, at=PLANNED, tasks=1, **job):
        """Starts a job when the node's clock shows `at`. Each task waits for a line."""
        self.jobs += 1
        self.send(started_at_ms=int(at * 1000), tasks=tasks, **job)

    def set_due(self, schedule: int = 0, at: float = PLANNED) -> None:
        """With `tick_ms`, the scheduler starts a job without tasks on every tick. An `at` of 0 ends that minute."""
        self.send(do="due", schedule=schedule, started_at_ms=int(at * 1000))

    def ends(self, state):
        job = self.wait("job", self.jobs)
        equal(job["state"], state, f"the job's state in {self}")
        return job

    def run(self, state, at=PLANNED, **job):
        self.fire(at, tasks=0, **job)
        return self.ends(state)

    def peers(self):
        """Whom the skip lines name. Each has to be the orchestrator's own, with its ID of the schedule."""
        return [re.fullmatch(r"schedule \d+-\d+ skipped — lock held by peer (.+)", line)[1] for line in self.logged("debug")]


def new_schedule(**policy):
    """Its name in ThemisDB, and in baton."""
    name = unique("vacuum")
    if policy:
        equal(shared_node().request("PUT", f"/schedules/themisdb:acme:{name}", policy).status // 100, 2, "the policy")
    return name, f"themisdb:acme:{name}"


def test_three_nodes_run_a_firing_once():
    name, schedule = new_schedule()
    with Database(name, "db-a") as a, Database(name, "db-b") as b, Database(name, "db-c") as c:
        for database in (a, b, c):
            database.fire()
        wait_for(lambda: all(database.seen("task") or database.seen("job") for database in (a, b, c)), "all have asked")
        (winner,) = (database for database in (a, b, c) if database.seen("task"))
        (held,) = shared_node().status(schedule).json["holders"]
        equal((held["token"], held["occurrence"]), (winner.wait("task")["token"], ledger.name(PLANNED)), "the lock")
        winner.send()
        winner.ends("succeeded")
        for loser in {a, b, c} - {winner}:
            loser.ends("skipped")
            equal((loser.peers(), len(loser.seen("log"))), ([held["holder"]], 1), "a skip is logged once")
        for database, second in ((a, 1), (b, 59.9), (c, 60.1)):  # the scheduler tries again throughout the minute
            database.run("skipped", PLANNED + second)
            equal(database.peers()[-1], "(none: occurrence_done)", "the reason")
    equal(ledger.verdict(shared_node(), schedule, ledger.name(PLANNED)), ("succeeded", None), "the ledger")


@marks.takes(4)
def test_each_host_runs_in_turn_and_waits_through_a_halt() -> None:
    node, (name, job) = shared_node(), new_schedule()
    config = {"each_host": name, "group": f"ring {name}", "ttl_ms": 0}
    with Database(name, "db-a", **config) as a, Database(name, "db-b", **config) as b, Database(name, "db-c", **config) as c:
        a.fire()
        token = a.wait("task")["token"]
        (held,) = node.status(f"{job}@db-a").json["holders"]
        equal((held["token"], held["ttl_ms"]), (token, 60000), "the lock")
        equal(node.request("GET", f"/schedules/{job}@db-a/timetable").json["constraints"]["group"], f"themisdb:ring~20{name}", "the group")
        b.fire(tasks=0, next_line_cancels=True)
        wait_waiting(node, f"{job}@db-b", 1)
        b.send()
        b.ends("skipped")
        b.fire(tasks=0)
        wait_waiting(node, f"{job}@db-b", 1)
        a.send(error="disk full")
        a.ends("failed")
        c.run("skipped", PLANNED + ledger.DAY_S - 2.5)  # its window ends
        equal(c.peers(), ["(none: blocked by halt)"], "the reasons")
        equal(len(b.seen("job")), 1, "jobs that have ended during the halt")
        equal(node.request("DELETE", f"/schedules/{job}/halt").status, 200, "the end of the halt")
        b.ends("succeeded")
        c.run("succeeded")
        c.run("skipped")
    equal([outcomes(node, f"{job}@db-{host}") for host in "abc"], [["failed"], ["succeeded"], ["succeeded"]], "runs")


def test_a_job_without_a_firing_waits_for_its_turn() -> None:
    node, (name, job) = shared_node(), new_schedule()
    with Database(name, "db-a", each_host=name) as a, Database(name, "db-b", each_host=name) as b, Database(name, "db-c", each_host=name, disabled=True) as c:
        a.fire(forced=True)
        a.wait("task")
        b.fire(tasks=0, forced=True)
        c.fire(tasks=0)
        for host in "bc":
            wait_waiting(node, f"{job}@db-{host}", 1)
        a.send()
        for database in (a, b, c):
            database.ends("succeeded")


def await_turn(database: Database, number: int, job: str) -> None:
    """Lets the scheduler start a job that has to wait, and ends its minute once the service has heard of it."""
    database.set_due(number)
    wait_for(lambda: ledger.timetable(shared_node(), f"{job}@{database.config['node']}").status == 200, f"a request for {job}")
    database.set_due(number, at=0)


@marks.takes(3)
def test_a_shutdown_ends_the_wait_for_a_turn() -> str:
    """ThemisDB waits for the job. The request to a silent service would outlast the test's patience."""
    node, (name, job) = shared_node(), new_schedule()
    config = {"each_host": name, "tick_ms": 50, "timeout_ms": 3_600_000}
    with Database(name, "db-a", **config) as a, FaultyProxy(node) as proxy:
        a.fire()
        a.wait("task")
        b, c, d = Database(name, "db-b", **config), Database(name, "db-c", **config), Database(name, "db-d", endpoints=proxy.url, **config)
        for database in (b, c, d):
            await_turn(database, 0, job)
        proxy.fault = "hang"
        wait_for(lambda: proxy.discarded, "a request without a response")
        began, seconds = time.monotonic(), []
        for database in (b, c, d):
            database.send(do="stop", scheduler_first=database is c)
        for database in (b, c, d):
            seconds.append(database.wait("stopped")["at"] - began)
            equal([ended["state"] for ended in database.seen("job")], ["skipped"], f"the jobs of {database}")
        d.process.kill()
        a.send()
        a.ends("succeeded")
        for database in (b, c):
            with database:
                database.fire(tasks=0)  # as from a tick just before the stop
                equal(database.wait("job", 2)["state"], "skipped", "a job that starts after the stop")
    equal([outcomes(node, f"{job}@db-{host}") for host in "bcd"], [[], [], []], "runs")
    return f"stopped within {max(seconds):.2f} s"


@marks.takes(5)
def test_waiting_jobs_leave_the_scheduler_a_slot() -> None:
    """Schedules 0 to 3 are halted, the round of 4 advances, and 5 runs on one node."""
    node, (name, job) = shared_node(), new_schedule()
    with Database(f"{name}-0", "db-a", each_host=name) as a, Database(f"{name}-0", "db-b", each_host=name, tick_ms=50) as b:
        for database in (a, b):
            for other in (*(f"{name}-{number}" for number in range(1, 5)), unique("plain")):
                database.create(name=other)
        for number in range(4):
            a.fire(schedule=number)
            a.send(error="disk full")
            a.ends("failed")
            await_turn(b, number, f"{job}-{number}")
        b.set_due(5)
        b.wait("job", schedule=5, state="succeeded")
        b.set_due(5, at=0)
        b.wait("job", schedule=3, state="skipped")
        check(any(f"{name}-3" in line and "Options::maxWaiting" in line for line in b.logged("warning")), str(b))

        a.fire(schedule=4)
        a.wait("task", 5)
        await_turn(b, 4, f"{job}-4")
        b.wait("job", schedule=2, state="skipped")  # the youngest of the halted ones gives way
        a.send()
        a.ends("succeeded")
        for number in (0, 1):
            equal(node.request("DELETE", f"/schedules/{job}-{number}/halt").status, 200, "the end of the halt")
        for number in (0, 1, 4):
            equal(b.wait("job", schedule=number)["state"], "succeeded", f"the first job of schedule {number}")


def test_each_host_needs_a_node_id_that_fits() -> None:
    name = unique("vacuum")
    with Database(name, "db/1", each_host=name) as database:
        database.run("skipped")
    check(any("db/1" in line for line in database.logged("error")), str(database))


def test_locks_are_named_by_tenant_and_name():
    name = unique("n")
    for tenant, own_name, schedule in (
        ("", f"nightly {name}", f"themisdb::nightly~20{name}"),
        ("a", f"b:{name}", f"themisdb:a:b:{name}"),
        ("a:b", name, f"themisdb:a~253Ab:{name}"),
    ):
        with Database(own_name, tenant=tenant) as database:
            database.run("succeeded")
        equal(outcomes(shared_node(), schedule), ["succeeded"], f"runs of {schedule}")


def test_a_name_that_is_too_long_is_shortened() -> None:
    name = unique("n") + "ü" * 50
    with Database(name + "1", "db-a") as a, Database(name + "1", "db-b") as b, Database(name + "2", "db-c") as c:
        a.run("succeeded")
        b.run("skipped")
        c.run("succeeded")
    equal(b.peers(), ["(none: occurrence_done)"], "the reason")


def own_locks(schedule: str) -> list[str]:
    """The locks with a timetable that schedules of this name have for themselves."""
    return [found["schedule_id"] for found in shared_node().request("GET", f"/timetables?prefix={schedule}@").json["timetables"]]


def test_schedules_with_one_name_each_run_once() -> None:
    """The nodes create them in different orders, and two are identical."""
    name, schedule = new_schedule()
    with Database(name, "db-a", cron="* * * * *") as a, Database(name, "db-b", cron="* * * * *", task_type=1) as b:
        for database, task_type in ((a, 0), (a, 1), (b, 0), (b, 0)):
            database.create(task_type=task_type)
        a.fire(schedule=2)
        a.wait("task")
        b.run("skipped", schedule=0)
        b.run("succeeded", schedule=1)
        b.run("succeeded", schedule=2)
        a.send()
        a.ends("succeeded")
        for database in (a, b):
            for number in range(3):
                database.run("skipped", schedule=number)
    names = [f"{schedule}@{end}" for end in ("84326aa0", "b6eb5ebf", "b6eb5ebf-2")]
    equal(own_locks(schedule), names, "the locks, whose names no release may change")
    check(all("3 schedules have this name" in line for line in a.logged("warning")) and a.logged("warning"), str(a))


def test_a_namesake_that_is_added_runs_and_repeats_nothing() -> None:
    for first, second in ((0, 1), (1, 0), (0, 0)):
        with Database(unique("vacuum"), task_type=first) as database:
            database.run("succeeded")
            database.create(task_type=second)
            database.run("succeeded", schedule=1)
            database.run("skipped")


def test_a_disabled_namesake_changes_no_lock() -> None:
    name, schedule = new_schedule()
    with Database(name) as database:
        database.create(disabled=True)
        database.run("succeeded")
    equal((occurrences(schedule), own_locks(schedule)), ([ledger.name(PLANNED)], []), "occurrences and other locks")


def test_namesakes_exclude_nodes_that_use_the_plain_name() -> None:
    """Those are nodes that have only one of the schedules."""
    name, _ = new_schedule()
    later_cron, later = ledger.daily(3600)
    with Database(name, "both") as both, Database(name, "early") as early, Database(name, "late", cron=later_cron) as late:
        both.create(cron=later_cron)
        early.run("succeeded", PLANNED - 86400)
        both.run("skipped", PLANNED - 86400)
        both.run("succeeded", later - 86400, schedule=1)
        late.run("skipped", later - 86400)
        early.fire()
        early.wait("task")
        both.run("skipped")
        both.run("succeeded", later, schedule=1)  # although its namesake is still running
        early.send()
        early.ends("succeeded")
        both.run("skipped", later, schedule=1)


def test_a_namesake_has_all_attempts() -> None:
    with Database(unique("vacuum"), attempts=2) as database:
        database.create(task_type=1)
        fail(database, PLANNED)
        database.run("succeeded", PLANNED + 30)


def test_the_result_is_recorded():
    for tasks, task, state, outcome, message in (
        (1, {"error": "disk full"}, "failed", "failed", "a task returned an error"),
        (2, {"cancel": True}, "cancelled", "failed", "the job was cancelled"),  # last_run_state is that of the run before
        (1, {"cancel": True}, "cancelled", "failed", "the job was cancelled"),  # last_run_state is "success"
        (1, {"throw": "exception"}, "running", "failed", "std::runtime_error"),
        (1, {"throw": "number"}, "running", "failed", "int"),
        (1, {"delete": True}, "succeeded", "succeeded", None),
    ):
        name, schedule = new_schedule()
        with Database(name) as database:
            database.run("succeeded", forced=True)
            database.fire(tasks=tasks)
            database.send(**task)
            database.ends(state)
        run = runs(shared_node(), schedule)[0]
        equal((run["outcome"], run.get("message")), (outcome, message), f"the run after {task}")


def test_an_exception_whose_type_is_out_of_reach_says_what_to_do() -> None:
    name, schedule = new_schedule()
    with Database(name, registers_directly=True) as database:
        database.fire()
        database.send(throw="exception")
        database.ends("running")
    (run,) = runs(shared_node(), schedule)
    check(run["outcome"] == "failed" and "baton::themisdb::registerTaskHandler" in run["message"], str(run))


def test_a_job_outside_its_window_leaves_the_firing_open():
    name, schedule = new_schedule()
    with Database(name, "db-a") as a, Database(name, "db-b") as b:
        a.run("skipped", outside_window=True)
        b.run("succeeded")
    equal(outcomes(shared_node(), schedule), ["succeeded", "abandoned"], "runs")


def test_a_job_with_an_unhandled_task_runs_once_and_is_no_success() -> None:
    name, schedule = new_schedule()
    with Database(name, "db-a") as a, Database(name, "db-b") as b:
        a.fire(has_unhandled_task=True)
        a.send()
        a.ends("skipped")
        for database in (a, b):
            database.run("skipped", PLANNED + 10)
            equal(database.peers(), ["(none: occurrence_done)"], "the reason")
    equal([(run["outcome"], run["message"]) for run in runs(shared_node(), schedule)], [("ended", "a task has no handler")], "runs")


def test_a_shutdown_during_the_request_leaves_the_firing_open() -> None:
    name, schedule = new_schedule()
    has_asked, may_answer = threading.Event(), threading.Event()

    def delay(_: bytes) -> None:
        has_asked.set()
        may_answer.wait()

    with FaultyProxy(shared_node()) as proxy, Database(name, "db-a", endpoints=proxy.url, tick_ms=50) as a, Database(name, "db-b") as b:
        proxy.intercept = delay
        a.set_due()
        wait_for(has_asked.is_set, "the request")
        a.set_due(at=0)
        a.send(do="stop")
        a.wait("cancelled")
        may_answer.set()
        a.wait("stopped")
        b.run("succeeded")
    equal(outcomes(shared_node(), schedule), ["succeeded", "abandoned"], "runs")


def fail(database, at):
    database.fire(at)
    database.send(error="disk full")
    database.ends("failed")


def test_a_node_that_failed_lets_another_go_first():
    name, schedule = new_schedule()
    with Database(name, "broken", attempts=3) as broken, Database(name, "healthy", attempts=3) as healthy:
        fail(broken, PLANNED)
        for second in (1, 14):
            broken.run("skipped", PLANNED + second)
        equal(broken.peers(), ["(none: another node goes first)"] * 2, "the reasons")
        healthy.run("succeeded", PLANNED + 14)
    equal(outcomes(shared_node(), schedule), ["succeeded", "failed"], "runs")


def test_a_lone_node_uses_all_attempts():
    name, schedule = new_schedule()
    with Database(name, attempts=3) as database:
        for second in (0, 30, 59):
            fail(database, PLANNED + second)
    equal(ledger.verdict(shared_node(), schedule, ledger.name(PLANNED)), ("failed", "exit_code"), "the ledger")


def occurrences(schedule):
    """Oldest first."""
    return [run["occurrence"] for run in reversed(runs(shared_node(), schedule))]


def test_a_late_job_belongs_to_its_firing():
    name, schedule = new_schedule()
    with Database(name, "db-a") as a, Database(name, "db-b") as b:
        a.run("succeeded", PLANNED + 600)
        for delay in (0, 91, 3600, 86399):
            b.run("skipped", PLANNED + delay)
        (line,) = b.logged("warning", "error")
        check(ledger.name(PLANNED) in line and "force" in line, line)
    equal(occurrences(schedule), [ledger.name(PLANNED)], "occurrences")


def test_manual_jobs_take_a_plain_lock():
    name, schedule = new_schedule()
    with Database(name, "db-a", late_ms=60000) as a, Database(name, "db-b", disabled=True) as b:
        b.run("succeeded")
        equal(ledger.timetable(shared_node(), schedule).status, 404, "the timetable of a disabled schedule")
        a.run("succeeded", PLANNED + 119)
        a.run("succeeded", forced=True)
        a.fire(PLANNED + 120)
        a.wait("task")
        b.run("skipped")
        a.send()
        a.ends("succeeded")
    equal(occurrences(schedule), [None, ledger.name(PLANNED), None, None], "occurrences")


def test_a_job_that_threw_does_not_name_later_ones():
    for forced, first in ((False, ledger.name(PLANNED - 86400)), (True, None)):
        name, schedule = new_schedule()
        with Database(name) as database:
            database.fire(PLANNED - 86400, forced=forced)
            database.send(throw="exception")
            database.ends("running")
            database.run("succeeded")
            database.run("skipped")
        equal(occurrences(schedule), [first, ledger.name(PLANNED)], "occurrences")


def test_cron_is_read_as_themisdb_reads_it():
    def tokyo(*fields):
        return datetime.datetime(*fields, tzinfo=datetime.timezone(datetime.timedelta(hours=9))).timestamp()

    saturday = tokyo(2026, 1, 10, 4, 0)
    for cron, declared, fires, does_not in (
        ("0 4 * * *", "0 4 * * *", saturday, saturday + 9 * 3600),
        ("@weekly", "0 0 * * 0", tokyo(2026, 1, 11), tokyo(2026, 1, 12)),
        ("0 4 * * * 2026", "0 4 * * *", saturday, tokyo(2025, 1, 10, 4, 0)),
        ("0 4 */10 * SAT", "0 4 1,11,21,31 * SAT", saturday, saturday + 2 * 86400),
        ("0 4 1-31 jan 6", "0 4 * jan 6", saturday, saturday + 86400),
        ("5/20,7 1-9/3 * * *", "5/20,7 1-9/3 * * *", saturday + 45 * 60, saturday + 65 * 60),
        ("*/90 4/30 * */13 *", "0 4 * 1 *", saturday, saturday + 90 * 60),
        ("000, */4h * * *", "0 0,4,8,12,16,20 * * *", saturday, saturday + 3600),
        ("0," * 300 + "5 4 * * *", "0,5 4 * * *", saturday, saturday + 120),
    ):
        name, schedule = new_schedule()
        with Database(name, zone="Asia/Tokyo", cron=cron, late_ms=1) as database:
            database.run("succeeded", fires + 20)
            database.run("succeeded", does_not)
        equal([run["occurrence"] for run in runs(shared_node(), schedule)], [None, ledger.name(fires)], f"firings of {cron}")
        timetable = ledger.timetable(shared_node(), schedule).json
        equal((timetable["cron"], timetable["timezone"], timetable["last_unplanned"]), (declared, "Asia/Tokyo", None), cron)
    with Database(unique("odd"), cron="0 4 L * *") as database:
        database.run("succeeded")
        check("cannot name the firings" in database.logged("warning")[0], str(database))


def test_a_repeated_time_runs_once_unless_all_hours_match() -> None:
    first = datetime.datetime(2025, 10, 26, 0, 30, tzinfo=datetime.UTC).timestamp()  # 02:30 in Berlin, as is an hour later
    for cron, second, firings in (("30 2 * * *", "skipped", [first]), ("30 0-23 * * *", "succeeded", [first, first + 3600])):
        name, schedule = new_schedule()
        with Database(name, zone="Europe/Berlin", cron=cron, ttl_ms=0 if second == "skipped" else 60000) as database:
            database.run("succeeded", first)
            database.run(second, first + 3600)
        equal((sorted(occurrences(schedule)), database.logged("warning")), ([ledger.name(at) for at in firings], []), cron)


def image(name, rules):
    """A zone database whose only zone has the rules of another, and a `localtime` beside it that links to that zone."""
    root = pathlib.Path(harness.ROOT, unique("image"))
    (root / "zoneinfo" / name).parent.mkdir(parents=True)
    shutil.copy(ZONEINFO / rules, root / "zoneinfo" / name)
    (root / "localtime").symlink_to(f"zoneinfo/{name}")
    return {"zone": root / "localtime", "zoneinfo": root / "zoneinfo"}


def declared_zone(**setup):
    """None if there is no timetable, in which case the log has to say why."""
    name, schedule = new_schedule()
    with Database(name, cron="* * * * *", **setup) as database:
        database.run("succeeded")
    equal(occurrences(schedule), [ledger.name(PLANNED)], "occurrences")
    zone = ledger.timetable(shared_node(), schedule).json.get("timezone")
    equal(sum("Options::timezone" in line for line in database.logged("warning")), int(zone is None), f"warnings in {database}")
    return zone


def test_the_zone_is_declared_only_if_its_rules_apply():
    tokyo = image("Asia/Tokyo", "Asia/Tokyo")
    for setup, zone in (
        (tokyo, "Asia/Tokyo"),
        (image("Etc/UTC", "Asia/Tokyo"), None),  # after cp ZONE /etc/localtime, which writes through the link
        (image("Asia/Tokyo", "Etc/UTC"), "UTC"),
        ({**tokyo, "zone": image("Asia/Tokyo", "Europe/Berlin")["zone"]}, None),
        ({**tokyo, "zone": "Europe/Berlin"}, "UTC"),  # without the zone's file, the C library uses UTC
        ({"zone": "XYZ-3:17"}, None),
        ({"zone": f":{ZONEINFO}/Europe/Berlin"}, "Europe/Berlin"),
    ):
        equal(declared_zone(**setup), zone, f"the zone for {setup}")


def test_a_zone_that_is_mounted_over_another_does_not_get_its_name():
    marks.require_root()
    setup = image("Asia/Tokyo", "Asia/Tokyo")
    mount = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$TZ" && exec "$1"', str(ZONEINFO / "Europe/Berlin")]
    equal(declared_zone(prefix=mount, **setup), None, "the zone")


def granted_ttl_ms(database: Database, schedule: str) -> int:
    database.fire()
    database.wait("task")
    (held,) = shared_node().status(schedule).json["holders"]
    database.send()
    database.ends("succeeded")
    return held["ttl_ms"]


def test_the_ttl_covers_the_estimate() -> None:
    """Only an estimate shortens ThemisDB's default, and nothing but the service's limit shortens a TTL that was set."""
    for asked, estimate, policy, used, warnings in (
        (0, 0, {}, 4 * ledger.HOUR_MS + 30000, 0),
        (0, 600000, {}, 630000, 0),
        (0, 5 * ledger.HOUR_MS, {}, 5 * ledger.HOUR_MS + 30000, 0),
        (60000, 600000, {"safety_margin_ms": 0}, 630000, 1),
        (900000, 600000, {}, 900000, 0),
        (0, 600000, {"safety_margin_ms": 60000}, 660000, 0),
        (0, 2**62, {}, 604800000, 1),
    ):
        name, schedule = new_schedule(**policy)
        with Database(name, ttl_ms=asked, **{f"estimate_ms of acme {name}": estimate}) as database:
            equal(granted_ttl_ms(database, schedule), used, f"the TTL for {asked} and an estimate of {estimate}")
        equal(len(database.logged("warning", "error")), warnings, f"warnings in {database}")


def test_any_ttl_is_accepted():
    for asked, policy, used in (
        (1, {}, 30000),
        (5000, {"estimated_duration_ms": 60000}, 90000),
        (1, {"safety_margin_ms": 0}, 30000),
        (2**62, {}, 604800000),
    ):
        name, schedule = new_schedule(**policy)
        with Database(name, ttl_ms=asked) as database:
            equal(granted_ttl_ms(database, schedule), used, f"the TTL for {asked}")
        (line,) = database.logged("warning", "error")
        check(f"asked for a TTL of {30000 if policy else used} ms" in line, line)


def test_a_default_ttl_that_outlasts_the_next_firing_is_reported():
    hourly = f"{CRON.split()[0]} * * * *"
    for cron, ttl_ms, warnings in ((hourly, 0, 1), (hourly, 4 * ledger.HOUR_MS, 0), (CRON, 0, 0)):
        with Database(unique("vacuum"), cron=cron, ttl_ms=ttl_ms) as database:
            database.run("succeeded")
        equal(["set lock_ttl_ms" in line for line in database.logged("warning")], [True] * warnings, f"warnings in {database}")


def test_a_freeze_is_named():
    name, schedule = new_schedule()
    freeze = shared_node().request("PUT", f"/freezes/{schedule}", {"reason": "test", "actor": "ops", "ttl_ms": 600000})
    equal(freeze.status // 100, 2, repr(freeze))
    with Database(name) as database:
        database.run("skipped")
    equal((database.peers(), len(database.seen("log"))), (["(none: frozen)"], 1), "the log")


@marks.takes(3)
def test_a_skip_is_quick_while_the_service_is_down():
    """It takes one timeout of 0.7 s, and no second request. The bound here is half of libbaton's default timeout."""
    seconds = []
    with FaultyProxy(shared_node()) as proxy:
        proxy.fault = "hang"
        for endpoints in (proxy.url, ",".join(closed_url() for _ in range(3))):
            with Database(unique("vacuum"), endpoints=endpoints, timeout_ms=0) as database:
                seconds.append(database.run("skipped")["seconds"])
            equal(database.peers(), ["(none: lock service unavailable)"], "the skip line")
            check("unavailable" in database.logged("warning")[0], str(database))
        check(b"GET " not in proxy.discarded, "getHolderNodeId asked the service")
    check(max(seconds) < 5, f"skips took {seconds} s")
    return f"{seconds[0]:.2f} s with a hanging node, {seconds[1]:.2f} s with stopped ones"


def test_a_revoked_lock_cancels_the_job():
    name, schedule = new_schedule()
    with Database(name) as database:
        database.fire(tasks=2)
        database.wait("task")
        revoke(shared_node(), schedule, force=True)
        database.wait("cancelled")
        database.send()
        database.ends("cancelled")
        equal(len(database.seen("task")), 1, "tasks that started")


@marks.takes(9)
def test_a_lock_is_renewed_until_an_outage_cancels_the_job():
    name, schedule = new_schedule(safety_margin_ms=0)
    with FaultyProxy(shared_node()) as proxy, Database(name, endpoints=proxy.url, ttl_ms=1, min_ttl_ms=5000) as database:
        database.fire(tasks=2)
        database.wait("task")
        wait_for(lambda: proxy.requests.count(b"/renew ") >= 2, "a renewal after the confirmation")
        equal(database.seen("cancelled"), [], "cancellations")
        proxy.fault = "hang"
        database.wait("cancelled")
        proxy.fault = None
        database.send()
        database.ends("cancelled")
    check("succeeded" not in outcomes(shared_node(), schedule), "a cancelled job is recorded as a success")


@marks.takes(4)
def test_neither_release_nor_a_forked_child_waits_for_the_end_of_an_outage():
    name, schedule = new_schedule()
    with FaultyProxy(shared_node()) as proxy, Database(name, endpoints=proxy.url, timeout_ms=3000) as database:
        database.fire()
        database.wait("task")
        proxy.fault = "reset"
        database.send()
        database.ends("succeeded")
        database.send(do="fork")  # the child destroys its orchestrator
        equal(database.wait("child")["status"], 0, "the child's exit status")
        proxy.fault = None
        wait_for(lambda: outcomes(shared_node(), schedule) == ["succeeded"], "the report")


def stop_in_an_outage(**config):
    """Two nodes stop with a result unsent: one waits for the end of the outage, and the other gives up."""
    (name, schedule), (other_name, _) = new_schedule(), new_schedule()
    with FaultyProxy(shared_node()) as proxy:
        config = {"endpoints": proxy.url, "timeout_ms": 3000, **config}
        patient, hasty = Database(name, shutdown_ms=600000, **config), Database(other_name, shutdown_ms=1, **config)
        for database in (patient, hasty):
            database.fire()
            database.wait("task")
        proxy.fault = "reset"
        for database in (patient, hasty):
            database.send()
            database.process.stdin.close()
        patient.wait("stopping")
        hasty.wait_exit()
        proxy.fault = None
        patient.wait_exit()
    equal((outcomes(shared_node(), schedule), patient.logged("error")), (["succeeded"], []), "the result")
    check(any("the result wasn't recorded" in line for line in hasty.logged("error")), str(hasty))


@marks.takes(7)
def test_the_destructor_waits_for_an_unsent_result():
    stop_in_an_outage()


@marks.takes(7)
def test_exit_waits_for_an_unsent_result():
    stop_in_an_outage(calls_exit=True)


def test_mistakes_are_reported_as_what_they_are():
    with Database("vacuum", endpoints=closed_url().replace("http", "ftp")) as database:
        check("endpoint" in database.wait("invalid")["message"], str(database))
    token_file = pathlib.Path(harness.ROOT, unique("token"))
    token_file.touch()
    with Database(unique("vacuum"), token_file=str(token_file)) as database:
        database.run("skipped")
        database.run("skipped")
    (line,) = database.logged("warning", "error")
    check(str(token_file) in line and "unavailable" not in str(database), str(database))


def check_wrong_endpoint(endpoint, cause, **setup):
    with Database(unique("vacuum"), endpoints=endpoint, **setup) as database:
        database.run("skipped")
    (line,) = database.logged("warning", "error")
    check(cause in line and cause in database.peers()[0] and "unavailable" not in str(database), str(database))


def test_a_wrong_endpoint_is_not_an_outage():
    check_wrong_endpoint(url(shared_node()).replace("http:", "https:"), "use http://")
    with WebServer() as server:
        check_wrong_endpoint(f"{server.url}/501", "at this address")


@marks.takes(3)
def test_an_unknown_host_is_not_an_outage():
    with NameServer() as names:
        check_wrong_endpoint("typo.invalid", "does not resolve", prefix=names.prefix, timeout_ms=2500)
