"""The operator's verbs, and how commands show a rolling job. The tests play the hosts over HTTP."""

import subprocess
import time

import ledger
from harness import Answer, Cluster, Node, check, equal, leader_and_follower, readable, unique, wait_for
from program import OK, REFUSED, USAGE, Client, columns_of, without_colour
from test_client_watch import readers

HOSTS = ("db-1", "db-2", "db-3")


def says(client: Client, *arguments: object, code: int = OK) -> str:
    """What the command writes to standard error."""
    got, _, error = client.run(*arguments)
    equal(got, code, f"baton {arguments}, which said {error!r}")
    return str(error)


def has(text: str, *parts: str) -> None:
    check(all(part in text for part in parts), f"{parts} in {text!r}")


def rolling(node: Node, name: str, cron: str = "@manual") -> str:
    job = str(unique(name))
    for host in HOSTS:
        ledger.declare(node, f"{job}@{host}", cron=cron, holder=host, constraints={"job": job})
    return job


def ask(node: Node, job: str, host: str, occurrence: str, **fields: object) -> Answer:
    return node.acquire(f"{job}@{host}", holder=host, occurrence=occurrence, ttl_ms=600000, **fields)


def follow(client: Client, job: str, *options: str) -> tuple[subprocess.Popen[bytes], str]:
    """Starts `trigger --wait`, and returns it with the occurrence."""
    process = client.start("trigger", job, "--wait", *options, stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)
    check(readable(process.stdout, 60), "the trigger is not printed")
    return process, process.stdout.readline().decode().split()[1]


def result(process: subprocess.Popen[bytes], code: int) -> str:
    text = b"".join(process.communicate(timeout=60)).decode()
    equal(process.returncode, code, text)
    return text


def test_pause_and_resume() -> None:
    node, _ = leader_and_follower()
    client, prefix = Client(node), unique("pause") + "."
    jobs = [prefix + name for name in ("backup", "a", "b", "c", "d")]
    for job in jobs:
        ledger.declare(node, job, cron="@manual")
    has(client.refused("pause", *jobs, prefix + "bakcup", "--for", "1h"), f"did you mean {jobs[0]}")
    for options in ([], ["--until", "2020-01-01"], ["--until", "soon"], ["--until", "monday", "06:00"], ["--for", "1h", "--until", "6:00"]):
        client.refused("pause", jobs[0], *options, code=USAGE)
    equal(client.done("freezes", prefix), "", "bad input changes nothing")

    until = time.time() // 60 * 60 + 2 * ledger.DAY_S
    rows = columns_of(client.done("pause", *jobs, "--until", time.strftime("%A %H:%M", time.gmtime(until + 9 * 3600))))
    equal([row[0] for row in rows if abs(ledger.seconds(row[1]) - until) < 120], jobs, "the ends, in Tokyo")
    client.done("resume", jobs[1])
    has(says(client, "resume", jobs[1]), "was not paused")
    has(says(client, "freeze", prefix + "*", "--for", "1h", "--reason", "r", "--holder", "web-2"), "all hosts", "baton drain web-2")
    has(says(client, "resume", jobs[0]), "still paused", f"baton resume '{prefix}*'")
    client.refused("resume", jobs[0])
    for scope in (prefix + "*", *jobs[2:]):
        client.done("resume", scope)
    equal(client.done("freezes", prefix), "", "all have ended")


def test_revoke_announces_a_retry_and_stop_prevents_it() -> None:
    node, _ = leader_and_follower()
    client, job = Client(node), unique("stop")
    occurrence = ledger.declare_daily(node, job, max_attempts=3)
    ledger.granted(node.acquire(job, holder="db-1", occurrence=occurrence, ttl_ms=600000))
    has(says(client, "revoke", job, "--reason", "r", "--force"), "another host will start", f"baton stop {job}")
    lock = ledger.granted(node.acquire(job, holder="db-2", occurrence=occurrence, ttl_ms=600000))
    code, output, error = client.run("stop", job)
    equal((code, columns_of(output)[0][:2]), (OK, ["db-2", str(lock["token"])]), "what was stopped")
    has(error, "a script keeps running")
    ledger.release(node, lock, outcome="failed")
    equal(node.acquire(job, holder="db-3", occurrence=occurrence).json["code"], "attempts_exhausted", "a third host")
    has(says(client, "stop", job), "nothing was stopped")


def test_status_retries_only_the_failed_host() -> None:
    node, _ = leader_and_follower()
    client, job = Client(node), unique("retry")
    ledger.declare(node, f"{job}@db-1", cron="@manual", holder="db-1", source="jobs.yaml:1", constraints={"job": job, "on_error": "continue"})
    lock = ledger.granted(ask(node, job, "db-1", client.run("trigger", job)[1].split()[1]))
    ledger.release(node, lock, outcome="failed", exit_code=3, message="disk full")
    for name in (job, f"{job}@db-1"):
        has(client.run("status", name)[1], f"next command\tbaton trigger {job}@db-1 --seen ")


def test_a_round_is_finished_without_one_host() -> None:
    node, _ = leader_and_follower()
    client, job, dead = Client(node), unique("without"), unique("dead")
    for host in (dead, "db-1"):
        ledger.declare(node, f"{job}@{host}", cron="@manual", holder=host, constraints={"job": job})
    occurrence = client.run("trigger", job)[1].split()[1]
    token = ledger.granted(ask(node, job, dead, occurrence))["token"]
    has(client.refused("resume", job, "--without", "db1"), "did you mean db-1")
    has(says(client, "resume", job, "--halt"), f"{dead} still holds the lock", "will halt", f"baton resume {job} --without {dead}")
    has(says(client, "resume", job, "--without", dead), "is drained", "expires at", f"baton revoke {job}@{dead} {token} --force --reason dead")
    says(client, "revoke", f"{job}@{dead}", str(token), "--force", "--reason", "dead")
    has(says(client, "trigger", f"{job}@db-1", "--remaining"), "nothing was triggered")
    ledger.release(node, ledger.granted(ask(node, job, "db-1", occurrence)), outcome="succeeded")
    client.done("undrain", dead)
    client.refused("trigger", job, "--remaining", "--firing", "today", code=USAGE)
    process, occurrence = follow(client, job, "--remaining")
    ledger.release(node, ledger.granted(ask(node, job, dead, occurrence)), outcome="succeeded")
    has(result(process, 0), "1 of 1")
    has(says(client, "trigger", job, "--remaining", "--wait"), "all have succeeded")


def test_a_past_firing_is_rerun() -> None:
    node, _ = leader_and_follower()
    client, job = Client(node), unique("rerun")
    occurrence = ledger.declare_daily(node, job)
    at_s = ledger.seconds(occurrence)

    def local(form: str, shift_s: int = 0) -> str:
        return time.strftime(form, time.gmtime(at_s + shift_s + 9 * 3600))

    lock = ledger.granted(node.acquire(job, occurrence=occurrence, ttl_ms=600000))
    client.refused("trigger", job, "--firing", occurrence)
    ledger.release(node, lock, outcome="failed")
    has(client.refused("trigger", job, "--firing", ledger.name(at_s - 60), code=USAGE), local("'%F %T'"), local("'%F %T'", -ledger.DAY_S))
    client.refused("trigger", job, "--firing", "once", code=USAGE)
    for days, form in enumerate(("%F %T", "%A", "%F")):
        opened = client.json("trigger", job, "--firing", local(form, -days * ledger.DAY_S))
        equal(ledger.seconds(opened["rerun_of"]), at_s - days * ledger.DAY_S, form)
    rerun, original = columns_of(client.done("firings", job))[-2:]
    equal((rerun[15], original[15]), (f"rerun of {original[0]}", f"rerun as {rerun[6]}"), "the links")
    has(client.on_terminal("firings", job), local("rerun of %F %T"))
    ledger.declare(node, job, cron="@hourly")
    has(client.refused("trigger", job, "--firing", "yesterday", code=USAGE), "several firings")


def test_a_rolling_job_is_one_job() -> None:
    with Cluster(1).start() as cluster:
        cluster.wait_rules()
        check_one_job(cluster.leader())


def check_one_job(node: Node) -> None:
    client, job = Client(node), rolling(node, "compact", ledger.daily()[0])
    process, occurrence = follow(client, job)
    ledger.release(node, ledger.granted(ask(node, job, "db-2", occurrence)), outcome="succeeded")
    ledger.release(node, ledger.granted(ask(node, job, "db-1", occurrence)), outcome="failed", exit_code=3, message="disk full")
    text, resume = "1 of 3; db-1 failed: exit code 3", f"baton resume {job} --halt"
    has(result(process, 3), text, "disk full", resume)
    has(client.run("status", "--prefix", job)[1], "1 job: 1 failing", text, resume)
    has(client.run("status", job)[1], "halted by db-1", f"baton trigger {job}@db-1\n", "turn\tdb-2, succeeded", "turn\tdb-3, open", "1 at a time")
    for shown in (client.done("firings", job), client.on_terminal("firings", job)):
        has(shown, text)
    equal([row[1] for row in columns_of(client.done("runs", job))], ["db-1", "db-2"], "the runs, newest first")
    has(client.done("next", "--prefix", job), f"\t{job}\t", "halted by db-1, on each host")
    has(client.done("schedule", "get", job), "declared by\tdb-1,db-2,db-3\n", "conflicts\t-\n")
    has(client.refused("pause", f"{job}@db-4", "--for", "1h"), f"did you mean {job}@db-1")

    client.done("pause", f"{job}@db-3", "--for", "1h")
    has(says(client, "resume", job), "still halted by db-1", resume)
    watcher = client.start("watch", "--schedule", job, "--only", "halt", stdout=subprocess.PIPE, text=True)
    wait_for(lambda: readers(node) == 1, "the watcher is connected")
    client.done("resume", job, "--halt")
    check(readable(watcher.stdout, 60), "no event is printed")
    has(watcher.stdout.readline(), f"halt\t{job}\tover: yes, by db-1")
    watcher.terminate()
    watcher.communicate()
    lock = ledger.granted(ask(node, job, "db-3", occurrence))
    has(client.refused("schedule", "rm", job, "--purge"), "held")
    has(says(client, "stop", job), resume)
    ledger.release(node, lock, outcome="failed")
    client.done("schedule", "rm", job, "--purge")
    equal(node.request("GET", f"/status/{job}").status, 404, "the purged job")


def test_a_mistyped_job_gets_the_closest_names() -> None:
    node, _ = leader_and_follower()
    client, job = Client(node), unique("nightly")
    ledger.declare(node, job, cron="@manual")
    for code, commands in (
        (OK, ("show", "runs", "firings", "revoke --reason r")),
        (REFUSED, ("trigger", "stop", "resume", "resume --halt", "unfreeze", "schedule get", "schedule rm --purge")),
        (OK, ("freeze --for 1s --reason r",)),
    ):
        for command in commands:
            has(says(client, *command.split(), job.replace("ht", "th"), code=code), f"did you mean {job}")


def test_tables_keep_ids_whole() -> None:
    node, _ = leader_and_follower()
    client, job = Client(node), unique("billing.invoices.monthly-export-to-the-warehouse")
    client.done("schedule", "set", job, "--cron", "0 3 29 2 *", "--timezone", "America/Los_Angeles", "--description", "words " * 30)
    client.done("acquire", job, "--ttl", "10m", "--holder", "db-1.eu-central.example.org")
    client.done("pause", job, "--for", "1h")
    for command in ("schedule list", "list", "freezes"):
        shown = without_colour(client.on_terminal(*command.split(), job))
        check(job in shown and max(map(len, shown.splitlines())) <= 80, shown)
    client.done("resume", job)
