"""`baton agent` with a restored service, and what its commands and on_failure get."""

import pathlib
import pwd
import signal
import time

import harness
import marks
from client_setups import Balancer
from fake_clock import fake_clock
from harness import Cluster, check, equal, short_period, unique, wait_for
from test_backup import restore, save
from test_client_agent import FIRED, YEAR, Agent, fresh, job, known, nodes

THREE = f"{YEAR}-03-01T03:00:00Z"
ON_TIME = f"{YEAR}-03-01 03:00:01"


def nightly(schedule, script=FIRED, **fields):
    return job(schedule, script, **{"cron": "0 3 * * *", **fields})


def gated(gate, then=""):
    """A script that runs until the file `gate` exists."""
    return f'{FIRED}; until [ -e "{gate}" ]; do sleep 0.05; done; {then}'


def new_path(name):
    return pathlib.Path(harness.ROOT, unique(name))


def timetable(schedule, node=None):
    answer = (node or nodes()[0]).request("GET", f"/schedules/{schedule}/timetable")
    return answer.json if answer.status == 200 else None


def record(schedule, occurrence=THREE):
    firings = nodes()[0].request("GET", f"/schedules/{schedule}/firings").json["firings"]
    return next((firing for firing in firings if firing["occurrence"] == occurrence), {})


def wait_state(schedule, state, occurrence=THREE):
    wait_for(lambda: record(schedule, occurrence).get("state") == state, f"{occurrence} is {state}", 30)
    return record(schedule, occurrence)


def reload(agent, jobs):
    reloads = agent.log.count("configuration reloaded")
    agent.configure(jobs)
    agent.signal(signal.SIGHUP)
    agent.wait_log("configuration reloaded", reloads + 1)


def children(agent):
    pid = agent.process.pid
    return [int(child) for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text(encoding="ascii").split()]


def warnings(agent):
    return [line for line in agent.log.splitlines() if " level=warning " in line and "ahead" not in line]


def stop(*agents):
    equal([agent.stop() for agent in agents], [0] * len(agents), "exit codes")


# ---- restored services ----


def yearly(schedule, script=FIRED, **fields):
    """Not due while the test runs."""
    return job(schedule, script, **{"cron": "0 0 29 2 *", **fields})


def test_a_restored_service_gets_the_timetables_again():
    with Cluster(size=1) as cluster:
        node = cluster.start().nodes[0]
        backup = save(node, str(new_path("backup")))
        agent = Agent([yearly("restored")], endpoints=[f"http://127.0.0.1:{node.http_port}"])
        wait_for(lambda: timetable("restored", node), "it is declared")
        node.request("POST", "/schedules/restored/trigger", {})
        agent.wait_lines()
        wait_for(lambda: "\nbaton_event_readers 1\n" in node.request("GET", "/metrics").body.decode(), "it follows the events")
        node.stop()
        node.wipe()
        restore(backup, node)
        node.start().wait_ready()
        wait_for(lambda: timetable("restored", node), "it is declared again")
        stop(agent)


@marks.unsanitized
@marks.takes(4)
def test_a_firing_is_caught_up_if_the_leader_responds_before_it_has_opened_it() -> None:
    """After a power cut, that state lasts for a moment. Here two nodes whose clocks disagree keep it up until the third one starts."""

    def ahead(hours: int) -> dict[str, str]:
        return fake_clock(thread_safe=True, FAKETIME=f"+{hours}h")

    with Cluster() as cluster, Balancer([cluster.nodes[0].http_port]) as balancer:
        first, wrong, last = cluster.start().nodes
        due = time.gmtime(time.time() + 3600)
        agent = Agent([job("backup", FIRED, cron=f"{due.tm_min} {due.tm_hour} * * *", timezone="UTC")], endpoints=[balancer.url])
        wait_for(lambda: timetable("backup", first), "it is declared")
        stop(agent)
        cluster.kill()
        balancer.requests.clear()
        agent.env |= ahead(2)
        agent.start()
        first.start(env=ahead(2))
        wrong.start(env=ahead(3))
        wait_for(lambda: b"PUT /schedules/backup/timetable" in balancer.requests, "the agent has read the ledger", 60)
        equal(first.request("GET", "/schedules/backup/firings").json["firings"], [], "the ledger")
        last.start(env=ahead(2))
        equal(agent.wait_lines(seconds=60), [time.strftime("backup %Y-%m-%dT%H:%M:00Z node-a", due)], "what ran")
        stop(agent)


# ---- what runs ----

FACTS = (
    'echo "hook $BATON_SCHEDULE $BATON_OCCURRENCE $BATON_HOLDER $BATON_ATTEMPT $BATON_ATTEMPTS_LEFT $BATON_OUTCOME $BATON_REASON '
    '[$BATON_EXIT_CODE] $PWD $OWN [$BATON_MESSAGE]" >>"$JOURNAL"'
)


def test_on_failure_gets_the_facts_of_each_failed_attempt():
    failing, missing, good = fresh(), fresh(), fresh()
    jobs = [
        nightly(failing, "exit 3", attempts=2),
        nightly(missing, command=["/no/such"], on_failure=["sh", "-c", f"{FACTS}; exit 9"]),
        nightly(good, "true"),
    ]
    agent = Agent(jobs, at=ON_TIME, defaults={"on_failure": FACTS, "directory": "/usr", "environment": {"OWN": "own"}})
    agent.wait_lines(3)
    agent.wait_log(f'msg="on_failure failed" schedule={missing} occurrence={THREE} reason="exit code 9"')
    wait_state(good, "succeeded")
    stop(agent)
    wanted = [
        f"hook {failing} {THREE} node-a 1 1 failed exit_code [3] /usr own []",
        f"hook {failing} {THREE} node-a 2 0 failed exit_code [3] /usr own []",
        f"hook {missing} {THREE} node-a 1 1 abandoned could_not_start [] /usr own [/no/such can't be run: No such file or directory]",
    ]
    equal(sorted(agent.lines), sorted(wanted), "what the hooks got")


@marks.root
def test_on_failure_runs_as_the_jobs_user():
    hook = 'echo "hook as $(id -un) $HOME"'
    agent = Agent([job(fresh(), "exit 1", every=short_period(), user="nobody", on_failure=hook)])
    agent.wait_log(f"hook as nobody {pwd.getpwnam('nobody').pw_dir}\n")
    stop(agent)


def test_the_environment_reaches_the_command_only():
    """Loopback is exempt from proxies, so it looks at the process instead."""
    schedule, gate = fresh(), new_path("gate")
    url = f"http://127.0.0.1:{harness.free_port()}"
    line = f'echo "$http_proxy $PWD" >>"$JOURNAL"; until [ -e "{gate}" ]; do sleep 0.05; done'
    agent = Agent([{"schedule": known(schedule), "every": "1h", "window": "2h", "misfire": "run", "shell": line, "directory": "/usr",
                    "environment": {"http_proxy": url}}])  # fmt: skip
    equal(agent.wait_lines(), [f"{url} /usr"], "what the command got")
    variables = pathlib.Path(f"/proc/{children(agent)[0]}/environ").read_bytes().split(b"\0")
    check(f"http_proxy={url}".encode() not in variables, "baton run doesn't have it")
    gate.touch()
    stop(agent)
