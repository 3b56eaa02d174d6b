"""APScheduler, and the guide's recipes for Celery and Django, each with two contending processes."""

import os
import pathlib
import signal
import time

import harness
import ledger
import marks
from call import Process
from fixtures import outcomes, runs, shared_node, url
from harness import check, equal, unique, wait_for
from python_setup import PACKAGE, PYTHON, directory, recipe

# Makes beat send the task at once, as if it had just become due, and adds one that retries twice.
OVERDUE = """
import datetime
app.conf.beat_schedule["report"]["last_run_at"] = datetime.datetime(2020, 1, 1, tzinfo=datetime.timezone.utc)

@app.task(bind=True, ignore_result=True)
@baton_client.Client().lock(NAME, **timetable(app, schedule))
def flaky(self):
    if self.request.retries < 2:
        raise self.retry(countdown=0)

app.conf.beat_schedule["flaky"] = {**app.conf.beat_schedule["report"], "task": "tasks.flaky"}
"""


def host(node, holder, arguments, home="", **env):
    path = f"{PACKAGE}:{home}" if home else str(PACKAGE)
    return Process([*PYTHON, *arguments], {"PYTHONPATH": path, "BATON_ENDPOINT": url(node), "BATON_HOLDER": holder, "TZ": "UTC", **env})


def save_recipe(home, file, name, schedule, more=""):
    """Moves the firing away from the present, so that both hosts see the same one at any time of day."""
    hour = (time.gmtime().tm_hour - 6) % 24
    source = recipe(file).replace('"0 3 ', f'"0 {hour} ').replace("hour=3", f"hour={hour}").replace(f'lock("{name}"', f'lock("{schedule}"')
    (home / file).parent.mkdir(parents=True, exist_ok=True)
    (home / file).write_text(source + more, encoding="utf-8")


@marks.takes(5)
def test_apscheduler_runs_each_firing_once():
    node, prefix = shared_node(), unique("aps") + "."
    script = str(pathlib.Path(__file__).with_name("scheduler_host.py"))
    hosts = [host(node, kind, [script, kind, prefix, lag]) for kind, lag in (("threads", "0.5"), ("asyncio", "0"))]

    def seen(event, **fields):
        return [found["value"] for process in hosts for found in process.seen(event, **fields)]

    def contended(job):
        check(not seen("error") and not any(process.has_ended for process in hosts), f"{hosts[0]} {hosts[1]}")
        return len(seen("ran", job=job)) >= 2 and len(seen("skipped", job=job, value="occurrence_done")) >= 2

    wait_for(lambda: contended("cron") and contended("interval"), "both jobs have run, and a late host has skipped them")
    for process in hosts:
        process.process.stdin.close()
        process.wait_exit()
    for job, declared in (("cron", ("* * * * * *", None)), ("interval", (None, 1000))):
        ran = seen("ran", job=job)
        equal(len(set(ran)), len(ran), f"distinct firings in {ran}")
        equal(ran, [ledger.name(ledger.seconds(name)) for name in ran], "names in whole seconds")
        timetable = ledger.timetable(node, prefix + job).json
        equal((timetable["cron"], timetable["every_ms"]), declared, "the timetable")
        equal((timetable["conflicts"], timetable["last_unplanned"]), ([], None), "disagreements")


@marks.takes(8)
def test_celery_with_beat_on_two_hosts():
    node, home, name, port = shared_node(), directory(), unique("report"), harness.free_port()
    save_recipe(home, "tasks.py", "report", name, OVERDUE.replace("NAME", repr(f"{name}-flaky")))
    broker = Process(["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", "--dir", str(home)])
    wait_for(lambda: "Ready to accept" in str(broker), "Redis listens")
    options = "--beat --pool prefork --concurrency 1 --loglevel debug --without-mingle --without-gossip --without-heartbeat".split()
    hosts = [
        host(node, holder, ["-m", "celery", "-A", "tasks", "worker", "-n", holder, "-s", str(home / holder), *options], home,
             CELERY_BROKER_URL=f"redis://127.0.0.1:{port}")
        for holder in ("host-a", "host-b")
    ]  # fmt: skip

    def count(text):
        return sum(process.errors.read_text().count(text) for process in hosts)

    try:
        wait_for(lambda: count("] succeeded in ") + count("raised unexpected") >= 4, "all messages are handled", seconds=120, pause=0.05)
        equal((count("] report sent"), count(f"] schedule {name} skipped — ")), (1, 1), f"runs and skips in {hosts[0]} {hosts[1]}")
        equal(outcomes(node, name), ["succeeded"], "runs")
        retried = [outcome for outcome in outcomes(node, f"{name}-flaky") if outcome != "abandoned"]
        equal((sorted(retried), count("raised unexpected")), (["failed", "failed", "succeeded"], 0), "attempts of the task that retries")
    finally:
        for process in (*hosts, broker):
            os.killpg(process.process.pid, signal.SIGKILL)
            process.process.wait()


@marks.takes(2)
def test_a_django_command_on_two_hosts():
    node, home, name = shared_node(), directory(), unique("invoices")
    save_recipe(home, "shop/management/commands/invoices.py", "invoices", name)
    (home / "settings.py").write_text('INSTALLED_APPS = ["shop"]\nTIME_ZONE = "UTC"\n', encoding="utf-8")
    hosts = {holder: host(node, holder, ["-m", "django", "invoices", "--settings", "settings"], home) for holder in ("host-a", "host-b")}
    for process in hosts.values():
        process.wait_exit()
    (run,) = runs(node, name)
    printed = {holder: [event["line"] for event in process.events] for holder, process in hosts.items()}
    equal(printed, {"host-a": [], "host-b": [], run["holder"]: [b"invoices sent\n"]}, "the output")
    equal(run["outcome"], "succeeded", "the outcome")
