"""Jobs that block their process: calls into C under gevent and eventlet, and calls that hold the GIL."""

import marks
from call import PATIENCE_S, Process
from certificates import Issuer
from fixtures import outcomes, revoke, runs, shared_node, url, without_margin
from harness import check, equal, wait_for
from python_setup import PACKAGE, PYTHON, directory
from test_client_tls import https_node

GEVENT = "import gevent.monkey; gevent.monkey.patch_all()"
EVENTLET = "import eventlet; eventlet.monkey_patch()"
HELPERS = """
import ctypes, json, os, threading, time
import baton_client

client, name = baton_client.Client(), os.environ["JOB"]

def emit(event):
    os.write(1, json.dumps({"event": event}).encode() + b"\\n")

def block(library=ctypes.CDLL):
    '''Stays in C until the test sends a line. PyDLL keeps the GIL.'''
    emit("blocked")
    library(None).read(0, ctypes.create_string_buffer(64), 64)
"""
CELERY_TASKS = """
import celery.signals

app = celery.Celery("tasks", broker="memory://")

@app.task(ignore_result=True)
@client.lock(name, ttl=4, kill=True)
def query():
    baton_client.current().on_lost(lambda: emit("told"))
    block()

@celery.signals.worker_ready.connect
def send(**_):
    query.delay()
    query.delay()
"""
# The callback and the log handler use the job's event loop, and the interruption ends a wait in that loop.
WAITS_IN_THE_LOOP = """
import logging

threads = []
handler = logging.Handler()
handler.emit = lambda record: threads.append(threading.get_native_id())
logging.getLogger("baton").addHandler(handler)
try:
    with client.lock(name, interrupt=True) as lock:
        lock.on_lost(lambda: threads.append(threading.get_native_id()))
        emit("waiting")
        time.sleep(600)
except baton_client.LockLost as error:
    assert set(threads) == {threading.get_native_id()}, threads
    emit(error.code)
"""
SWALLOWS_AN_INTERRUPT = """
import contextlib

with contextlib.suppress(baton_client.LockLost), client.lock(name):
    with contextlib.suppress(Exception):
        emit("waiting")
        time.sleep(600)
    while True:
        with contextlib.suppress(Exception):
            while True:
                pass  # the event loop gets no turn
emit("stopped")
"""


def start(node, name, *arguments, **env):
    return Process([*PYTHON, *arguments], {"PYTHONPATH": str(PACKAGE), "BATON_ENDPOINT": url(node), "JOB": name, **env})


def wait_for_renewal(node, name):
    """Only a renewal makes the remaining time grow."""
    seen = []

    def has_grown():
        holders = node.request("GET", f"/locks/{name}").json["holders"]
        check(bool(holders), "the lock expired while the job was blocked")
        seen.append(holders[0]["remaining_ms"])
        return seen[-1] > min(seen) + 500

    wait_for(has_grown, "the lock is renewed", pause=0.1)


@marks.takes(5)
def test_a_gevent_worker_of_celery_renews_and_kills_while_a_task_blocks():
    node, home = shared_node(), directory()
    name = without_margin(node, "gevent")
    (home / "tasks.py").write_text(HELPERS + CELERY_TASKS, encoding="utf-8")
    options = ["--pool", "gevent", "--concurrency", "1", "--without-mingle", "--without-gossip", "--without-heartbeat"]
    worker = start(node, name, "-m", "celery", "-A", "tasks", "worker", *options, PYTHONPATH=f"{PACKAGE}:{home}")
    worker.wait("blocked")
    wait_for_renewal(node, name)
    worker.send()
    worker.wait("blocked", 2)
    equal(outcomes(node, name), ["running", "succeeded"], "runs")
    revoke(node, name)
    worker.wait("told")
    equal(worker.process.wait(PATIENCE_S), 76, f"the exit code after {worker}")


@marks.takes(3)
def test_gevent_may_patch_after_a_client_with_tls_was_created():
    issuer = Issuer("cluster CA")
    node = https_node(issuer.issue("DNS:localhost")).start().wait_ready()
    name = without_margin(node, "late")
    program = f"{HELPERS}\n{GEVENT}\nwith client.lock(name, ttl=4): block()"
    host = start(node, name, "-c", program, BATON_ENDPOINT=f"https://localhost:{node.http_port}", BATON_CA_FILE=str(issuer.certificate))
    host.wait("blocked")
    wait_for_renewal(node, name)
    host.send()
    host.wait_exit()
    equal(outcomes(node, name), ["succeeded"], "runs")
    node.kill()


def test_a_waiting_greenlet_is_interrupted():
    node = shared_node()
    name = without_margin(node, "interrupt")
    host = start(node, name, "-c", GEVENT + HELPERS + WAITS_IN_THE_LOOP)
    host.wait("waiting")
    revoke(node, name)
    host.wait("revoked")
    host.wait_exit()


def test_under_gevent_the_default_interrupt_is_repeated() -> None:
    node = shared_node()
    name = without_margin(node, "repeated")
    host = start(node, name, "-c", GEVENT + HELPERS + SWALLOWS_AN_INTERRUPT)
    host.wait("waiting")
    revoke(node, name, force=True)
    host.wait("stopped")
    host.wait_exit()


def test_an_exit_from_a_signal_handler_of_gevent_fails_the_run() -> None:
    node = shared_node()
    name = without_margin(node, "terminated")
    program = "import sys; gevent.signal_handler(15, sys.exit)\nwith client.lock(name): os.kill(os.getpid(), 15); time.sleep(600)"
    start(node, name, "-c", GEVENT + HELPERS + program).wait_exit()
    equal(outcomes(node, name), ["failed"], "runs")


def test_gevent_may_patch_sockets_without_threads():
    node = shared_node()
    name = without_margin(node, "sockets")
    start(node, name, "-c", GEVENT.replace("()", "(thread=False)") + HELPERS + "with client.lock(name): pass").wait_exit()
    equal(outcomes(node, name), ["succeeded"], "runs")


@marks.takes(3)
def test_kill_works_while_no_python_code_can_run():
    node = shared_node()
    programs = {
        "gil": HELPERS + "with client.lock(name, ttl=3, kill=True): block(ctypes.PyDLL)",
        "eventlet": EVENTLET + HELPERS + "with client.lock(name, ttl=3, kill=True): block()",
    }
    hosts = {kind: start(node, without_margin(node, kind), "-c", program) for kind, program in programs.items()}
    for host in hosts.values():
        equal(host.process.wait(PATIENCE_S), 76, f"the exit code after {host}")
    check("under eventlet, a lock is not renewed" in str(hosts["eventlet"]), f"no warning in {hosts['eventlet']}")


@marks.takes(3)
def test_after_max_runtime_a_job_keeps_its_lock_until_it_returns() -> None:
    node = shared_node()
    name = without_margin(node, "slow")
    host = start(node, name, "-c", HELPERS + "threading.Thread(target=client.lock(name, ttl=4, max_runtime=0.1)(block)).start()")
    host.wait("blocked")
    wait_for_renewal(node, name)
    host.send()
    host.wait_exit()
    equal(outcomes(node, name), ["failed"], "runs")


@marks.takes(3)
def test_after_max_runtime_a_hung_job_is_killed_and_its_lock_expires():
    node = shared_node()
    name = without_margin(node, "hung")
    host = start(node, name, "-c", HELPERS + "with client.lock(name, ttl=3, max_runtime=0.1, kill=True): block()")
    equal(host.process.wait(PATIENCE_S), 76, f"the exit code after {host}")
    wait_for(lambda: runs(node, name)[0]["outcome"] != "running", "the lock ends")
    equal(outcomes(node, name), ["expired"], "runs")
