"""`baton status`, `next`, `hosts` and `drain` against real nodes."""

import json
import time

import ledger
from client_setups import Balancer
from crowd import Crowd
from harness import Cluster, Node, check, equal, free_port, leader_and_follower, unique
from program import OK, REFUSED, UNAVAILABLE, USAGE, Client, columns_of, without_colour


def heartbeat(node: Node, host: str, jobs: list[str], **fields: object) -> None:
    response = node.request("POST", "/heartbeats", {"host": host, "agent": "main", "version": "1.2.3", "jobs": jobs, **fields})
    equal(response.status, 200, repr(response))


def fail(node: Node, job: str, **report: object) -> None:
    occurrence = ledger.declare_daily(node, job)
    ledger.release(node, ledger.granted(node.acquire(job, holder="db-1", occurrence=occurrence)), outcome="failed", exit_code=3, **report)


def check_only_the_cluster_counts(client: Client, *options: str) -> str:
    """Returns the summary. A busy machine can degrade a node at any time."""
    code, out, _ = client.run("status", *options)
    summary = str(out.splitlines()[0])
    equal(code, OK if summary.endswith("; cluster ok") else REFUSED, f"the exit code with {summary}")
    return summary


def test_status_names_problems_with_their_output() -> None:
    leader, follower = leader_and_follower()
    client, prefix = Client(follower), unique("status") + "."
    for name in ("fine", "paused"):
        ledger.declare_daily(leader, prefix + name, window_ms=ledger.DAY_S * 1000)
    client.done("freeze", prefix + "paused", "--for", "1h", "--reason", "moving")
    fail(leader, prefix + "backup", message="connecting\n\x1b[2Jdisk full")
    fail(leader, prefix + "quiet", message="ended by signal 11")

    code, out, _ = client.run("status", "--prefix", prefix)
    (summary,), *rows = columns_of(out)
    equal((code, summary.split(";")[0]), (REFUSED, "4 jobs: 2 failing, 1 paused, 1 new"), "the exit code and the summary")
    backup, quiet, paused, fine = (row for row in rows if row[0] == "job")
    equal((*backup[1:3], *backup[5:]), (prefix + "backup", "failing", "connecting\\n\\x1b[2Jdisk full", f"baton firings {prefix}backup"), "backup")
    check("db-1" in backup[4], f"the cause in {backup}")
    check("on db-1" in quiet[5] and "baton logs" not in quiet[5], f"the hint in {quiet}")
    equal((paused[2], paused[6], fine[2]), ("paused", "-", "new"), "the other jobs")
    shown = without_colour(client.on_terminal("status", "--prefix", prefix, codes=(REFUSED,)))
    check("\n  | connecting\n  | \\x1b[2Jdisk full\n" in shown and "\x1b" not in shown, f"on a terminal: {shown!r}")
    document = json.loads(client.run("status", "--prefix", prefix, "--json")[1])
    equal((document["counts"]["failing"], len(document["jobs"]), document["hosts_down"]), (2, 4, []), "the document")

    code, out, _ = client.run("status", prefix + "backup")
    equal((code, [text for title, text in columns_of(out) if title == "output"]), (REFUSED, ["connecting", "\\x1b[2Jdisk full"]), "one job")
    client.done("status", prefix + "paused")
    check(f"did you mean {prefix}backup" in client.refused("status", prefix + "bakcup"), "a typing error")


def test_the_views_have_each_job_of_several_pages_once() -> None:
    ids = [f"job-{number:04}" for number in range(1100)]
    with Cluster(1).start() as cluster:
        node = cluster.leader()
        client = Client(node)
        for batch in (ids[:1000], ids[1000:]):
            locks = [{"schedule_id": job, "holder": "db-1", "idempotency_key": "k", "ttl_ms": 600000} for job in batch]
            grants = node.request("POST", "/acquisitions", {"locks": locks}).json["results"]
            releases = (f"DELETE /locks/{job}?token={grant['token']}&outcome=failed HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()
                        for job, grant in zip(batch, grants, strict=True))  # fmt: skip
            with Crowd(node.http_port, 16) as crowd:
                equal(crowd.ask(releases), {200: len(batch)}, "the releases")

        equal([row[1] for row in columns_of(client.run("status")[1]) if row[0] == "job"], ids, "the lines")
        document = json.loads(client.run("status", "--json")[1])
        equal([entry["name"] for entry in document["problems"] if entry["kind"] == "job"], ids, "the document's problems")
        equal([job["id"] for job in document["jobs"]], ids, "the document's jobs")
        check("and 1050 more jobs with problems" in client.on_terminal("status", codes=(REFUSED,)), "a terminal gets 50")

        summary = json.loads(client.done("history", "--since", "1d", "--json"))
        equal([(job["id"], job["problems"]) for job in summary["jobs"]], [(job, 1) for job in ids], "the summary")
        # The list of jobs arrives, and then the connections of all threads fail.
        with Balancer([node.http_port, *[free_port()] * 10000]) as balancer:
            code, out, err = Client(BATON_ENDPOINT=balancer.url).run("history", "--since", "1d", "--timeout", "1s")
        equal((code, out, len(err.splitlines())), (UNAVAILABLE, "", 1), f"the summary in an outage: {err}")


def test_the_summary_of_history_reads_no_stale_copy() -> None:
    """Any request may reach a node that lags, or that has just restarted and is still replaying its log."""
    leader, _ = leader_and_follower()
    job = unique("job")
    ledger.release(leader, ledger.granted(leader.acquire(job)))
    with Balancer([leader.http_port]) as balancer:
        check(job in Client(BATON_ENDPOINT=balancer.url).done("history", "--since", "1d"), "the summary has the job")
    check(b"consistency=stale" not in balancer.requests, "all reads are linearizable")


def test_status_warns_of_a_job_that_no_host_can_start() -> None:
    leader, _ = leader_and_follower()
    client, host, job = Client(leader), unique("host"), unique("long") + ".x" * 30
    heartbeat(leader, host, [job], cannot_start=[{"id": job, "message": "no such program"}])
    ledger.declare(leader, job, cron="0 0 29 2 *", holder=host)
    check_only_the_cluster_counts(client, "--prefix", job)
    shown = without_colour(client.on_terminal("status", "--prefix", job, codes=(OK, REFUSED)))
    check(f"\n{job}: new\n" in shown and "can start it" in shown and f"Next: baton hosts --prefix {job}\n" in shown, shown)
    check(job in client.on_terminal("hosts", "--prefix", job), "the id is whole at 80 columns")
    heartbeat(leader, host, [], stopping=True)


def test_a_plain_run_that_could_not_start_leads_to_its_runs() -> None:
    client, job = Client(*leader_and_follower()), unique("absent")
    equal(client.run("run", job, "--ttl", "1m", "--", "/no/such/program")[0], 127, "the exit code")
    check(["next command", f"baton runs {job}"] in columns_of(client.run("status", job)[1]), "no agent has the job")


def test_hosts_are_drained_and_removed() -> None:
    leader, follower = leader_and_follower()
    client, host = Client(follower), unique("retired")
    heartbeat(leader, host, [unique("job")])
    check("stop its agent" in client.refused("host", "rm", host), "a host that is up")
    check(f"did you mean {host}" in client.refused("hosts", host + "x"), "a typing error")

    until = ledger.name(time.time() + 7200)
    code, out, error = client.run("drain", host + "x", "--until", until, "--json")
    check(code == OK and f"no agent has that name: did you mean {host}" in error, f"a holder without an agent: {code} {error}")
    check(abs(ledger.seconds(json.loads(out)["drain"]["expires_at"]) - ledger.seconds(until)) < 120, f"the end of {out}")
    client.done("undrain", host + "x")
    check("there is no drained host" in client.refused("undrain", host + "x"), "a second undrain")

    client.refused("drain", "", code=USAGE)

    heartbeat(leader, host, [], stopping=True)
    client.done("host", "rm", host)
    check(f"there is no host {host}" in client.refused("hosts", host), "a removed host")


def test_next_merges_firings_and_marks_meetings() -> None:
    leader, _ = leader_and_follower()
    client, prefix, start = Client(leader), unique("next") + ".", int(time.time()) // 60 * 60 + 3600
    client.done("group", "set", prefix + "io", "--slots", "1")
    for name, minute in (("a", 0), ("b", 5), ("paused", 6), ("c", 15)):
        cron = time.strftime("%M %H * * *", time.gmtime(start + minute * 60 + 9 * 3600))
        client.done("schedule", "set", prefix + name, "--cron", cron, "--timezone", "Asia/Tokyo", "--estimate", "10m", "--group", prefix + "io")
    client.done("freeze", prefix + "paused", "--for", "3h", "--reason", "test")
    ledger.declare(leader, prefix + "tick", every_ms=1000)

    def coming(selected: str) -> list[tuple[str, str]]:
        rows = columns_of(client.done("next", "--for", "2h", "--prefix", prefix + selected).replace(prefix, ""))
        return [(row[1], row[4]) for row in rows]

    ticks = [("tick", "-"), ("tick", "-"), ("tick", "then 7197 more")]
    equal(coming(""), [*ticks, ("a", "meets b"), ("b", "meets a"), ("paused", "paused"), ("c", "-")], "the firings")
    equal(coming("a"), [("a", "meets b")], "a meeting with a job outside the prefix")
    client.done("group", "set", prefix + "io", "--slots", "2")
    (firing,) = client.json("next", "--for", "2h", "--prefix", prefix + "a")["firings"]
    equal((ledger.seconds(firing["planned_at"]), firing["meets"]), (start, []), "with two slots")
    limited = client.json("next", "--prefix", prefix + "tick", "--all", "--limit", "200")
    equal((len(limited["firings"]), limited["truncated"]), (200, True), "--all with a limit")
    ledger.withdraw(leader, prefix + "tick")
