"""What guard.sh does beyond Guard.java: it waits out an outage, waits after a failure, and stops work under su."""

import contextlib
import functools
import os
import pathlib
import shlex
import shutil
import signal
import time
from collections.abc import Iterator

import marks
from harness import check, equal, wait_for
from runs import is_alive
from test_examples import NOT_GRANTED, RUN, WAIT_IN_BACKGROUND, Guard, Scene, last_run
from test_tls import Authority
from test_tokens import Guarded, TokenFile

MARKS = (marks.unsanitized, marks.other_programs)
STILL_TRYING = "lock service unavailable, still trying: "
# A wrapper of curl. Its requests take effect, but time out until the file `repaired` exists.
LOSES_RESPONSES = f"""#!/bin/sh
[ ! -e "$HERE/repaired" ] || exec {shutil.which("curl")} "$@"
{shutil.which("curl")} "$@" >/dev/null
exit 28
"""
FAILS_ONCE = f"""#!/bin/sh
mkdir "$HERE/failed" 2>/dev/null || exec {shutil.which("curl")} "$@"
exit 7
"""


def replace_curl(guard: Guard, script: str) -> None:
    curl = pathlib.Path(guard.path("curl"))
    curl.write_text(script, "ascii")
    curl.chmod(0o755)
    guard.environment["PATH"] = f"{guard.directory}:{os.environ['PATH']}"


@contextlib.contextmanager
def one_node_for_guard_sh() -> Iterator[Scene]:
    tokens, authority = TokenFile(), Authority()
    secret = tokens.add("jobs", "lock", "example-*")
    with Guarded(tokens, size=1) as cluster:
        authority.guard(cluster)
        yield Scene(cluster.start(), secret, authority, ["sh"])


@marks.takes(10)
def test_a_signal_or_a_lost_lock_ends_the_wait_of_guard_sh_after_a_failure() -> None:
    """The limit of the wait is raised, so that nothing else can end it."""
    with one_node_for_guard_sh() as scene:
        told, revoked = (scene.guards(f"{WAIT_IN_BACKGROUND} exit 3")[0] for _ in range(2))
        for guard in (told, revoked):
            guard.change_script("AFTER_FAILURE_MS=10000", "AFTER_FAILURE_MS=600000").start()
        for guard in (told, revoked):
            wait_for(functools.partial(guard.read, "ran"), "the background work runs")
        told.process.send_signal(signal.SIGTERM)
        equal(scene.node.request("POST", f"/locks/{revoked.schedule}/revoke", {"actor": "alice", "reason": "wanted"}).status, 200, "revoke")
        for guard in (told, revoked):
            equal((guard.end(3), guard.read("ended")), ("", "TERM\n"), "the output, and how the work has ended")
        equal(last_run(scene.node, told)["exit_code"], 3, "the recorded exit code")


@marks.takes(25)
def test_guard_sh_rides_out_an_outage() -> None:
    """The outage lasts until the deadline that the first request would give the command."""
    with one_node_for_guard_sh() as scene:
        late, early, closed, told, unknown, impatient, blocked, named, past = (scene.guards('date +%s >"$HERE/ran"; sleep 0.5')[0] for _ in range(9))
        equal(scene.node.request("PUT", f"/schedules/{blocked.schedule}", {"safety_margin_ms": 0}).status // 100, 2, "the policy")
        earlier = {"holder": "gone", "ttl_ms": 7000, "occurrence": "earlier"}
        equal(scene.node.request("POST", f"/locks/{blocked.schedule}", earlier).status, 201, "the lock that the outage keeps alive")
        scene.node.kill()
        now_s = int(time.time())
        for guard in (late, told, unknown, impatient, blocked):
            guard.plan(now_s)
        early.plan(now_s + 20)
        closed.plan(now_s, "--window", "5s")
        for guard, at_s in ((named, now_s), (past, now_s - 3600)):
            guard.plan(at_s, "--window", "11s").environment["BATON_OCCURRENCE"] = time.strftime("%FT%TZ", time.gmtime(at_s))
        pathlib.Path(unknown.path("token")).write_text(f"{scene.secret[::-1]}\n", "ascii")
        impatient.change_script("OUTAGE_MS=600000", "OUTAGE_MS=0")
        waiting = [guard.start() for guard in (late, early, closed, told, unknown, blocked, named, past)]
        check("skipped — lock service unavailable: " in impatient.start().end(NOT_GRANTED), "the wait has a limit")
        wait_for(lambda: all(STILL_TRYING in guard.read("error") for guard in waiting), "the guards say that they wait", pause=0.1)
        told.process.send_signal(signal.SIGTERM)
        told.end(128 + signal.SIGTERM)
        wait_for(lambda: time.time() > now_s + 13, "the deadline has passed", pause=0.1)
        scene.node.start()
        for guard in (late, early, blocked, past):
            equal([STILL_TRYING in line for line in guard.end(0).splitlines()], [True], "the lines that the guard has printed")
        check(int(early.read("ran")) >= now_s + 20, "no firing starts early")
        for guard in (closed, named):
            check("the window closed" in guard.end(NOT_GRANTED), "the window limits the delay")
        check("status 401" in unknown.end(NOT_GRANTED), "a refusal ends the wait")
        equal([guard.read("ran") for guard in (closed, named, told, unknown, impatient)], [None] * 5, "what else ran")


@marks.takes(20)
def test_guard_sh_starts_nothing_with_a_grant_that_an_outage_has_outlasted() -> None:
    with one_node_for_guard_sh() as scene:
        revoked, closed = guards = [scene.guards(RUN)[0] for _ in range(2)]
        planned_s = int(time.time()) + 12
        for guard in guards:
            replace_curl(guard, LOSES_RESPONSES)
            guard.environment["BATON_TTL_MS"] = "120000"
            guard.plan(planned_s, "--window", "3s").start()
        wait_for(lambda: all(scene.node.status(guard.schedule).json["held"] for guard in guards), "the locks are granted", pause=0.1)
        equal(scene.node.request("POST", f"/locks/{revoked.schedule}/revoke", {"actor": "alice", "reason": "wanted"}).status, 200, "revoke")
        wait_for(lambda: time.time() > planned_s + 5, "the window has closed", pause=0.1)
        for guard in guards:
            pathlib.Path(guard.path("repaired")).touch()
        for guard, cause in ((revoked, "the lock ended"), (closed, "the window closed")):
            check(cause in guard.end(NOT_GRANTED), cause)
            equal(guard.read("ran"), None, "what ran")
        equal(last_run(scene.node, closed)["outcome"], "abandoned", "the run after the window")


def test_for_guard_sh_one_failure_of_its_only_endpoint_is_an_outage() -> None:
    with one_node_for_guard_sh() as scene:
        guard = scene.guards(RUN)[0]
        replace_curl(guard, FAILS_ONCE)
        guard.plan(int(time.time()) - 60, "--window", "3s").start()
        check("the window closed during an outage" in guard.end(NOT_GRANTED), "a lost firing is no silent skip")


@marks.root
def test_guard_sh_stops_work_under_su_but_no_daemon() -> None:
    """Each wrapper starts a session. The work ignores SIGTERM, so it outlives the wrappers."""
    script = """setsid sleep 100 & echo $! >"$HERE/daemon"; sh -c 'trap "" TERM; echo $$ >"$HERE/work"; exec sleep 100' | cat"""
    for wrapper in ("setsid -fw sh -c", "/sbin/runuser root -s /bin/sh -c", "su root -s /bin/sh -c"):
        script = f"{wrapper} {shlex.quote(script)}; exit"
    with one_node_for_guard_sh() as scene:
        guard = scene.guards(script)[0].start()
        work = int(wait_for(lambda: guard.read("work"), "the work runs"))
        daemon = int(guard.read("daemon"))
        wait_for(lambda: os.getsid(daemon) == daemon, "the daemon has its session")
        guard.process.send_signal(signal.SIGTERM)
        guard.end(128 + signal.SIGTERM)
        wait_for(lambda: not is_alive(work), "the work has ended")
        check(is_alive(daemon), "the daemon survives")
        os.kill(daemon, signal.SIGKILL)
