"""What an operator reads on a terminal of 80 columns."""

import re
import signal

from harness import Cluster, check, equal, wait_for
from program import OK, REFUSED, USAGE, Client
from test_client_agent import fresh, nodes
from test_client_agent_firings import new_path, stop, yearly
from test_client_logs import keeping_agent


def operator(**variables: str) -> Client:
    return Client(nodes()[0], NO_COLOR="1", **variables)


def test_logs_says_where_the_output_is_or_where_it_has_looked() -> None:
    job, gate, elsewhere = fresh(), new_path("gate"), str(new_path("elsewhere"))
    agent, _, host = keeping_agent(job, f"until [ -e {gate} ]; do sleep 0.1; done")
    client = operator(STATE_DIRECTORY=elsewhere)
    check(f"in {elsewhere}, /var/lib/baton-agent or" in client.refused("logs", job), "the directories")
    check(client.refused("logs", job + "x").startswith(f"there is no job {job}x"), "a typo gets no other advice")
    client.done("trigger", job)
    wait_for(lambda: f"is running on {host}:" in client.run("logs", job)[2], "it runs")
    shown = client.on_terminal("logs", job, "-f", columns=40, codes=(REFUSED,))
    check(re.search(rf"^  ssh {host} (sudo )?baton logs {job} --firing \S+ -f$", shown, re.MULTILINE), shown)
    gate.touch()
    stop(agent)


def test_the_history_is_readable() -> None:
    job, client = fresh(), operator()
    agent, _, _ = keeping_agent(job, "echo one; echo two; exit 3", report_output=True)
    client.run("trigger", job, "--wait")
    shown = client.on_terminal("history", job, columns=200)
    check(re.search(r"\d\.\ds +\d+\.\ds +failed +exit code 3: one \| two$", shown, re.MULTILINE), shown)
    check("one\\ntwo" in client.done("history", job), "a pipe keeps the lines")
    check("w, d, h, m or s" in client.refused("history", "--since", "1y", code=USAGE), "years")
    stop(agent)


def test_a_trigger_says_how_to_start_a_job_without_an_agent() -> None:
    wrapped, unused, client = fresh(), fresh(), operator()
    line = ("run", wrapped, "--cron", "0 0 1 1 *", "--ttl", "1m")
    client.run(*line, "--", "true")
    code, out, error = client.run("trigger", wrapped)
    name = out.split()[1]
    check(code == OK and f"run its baton run line with the extra option --occurrence {name}, on one host" in error, error)
    equal(client.done(*line, "--occurrence", name, "--", "echo", "ran"), "ran\n", "the advised line")
    client.done("pause", wrapped, "--for", "1h")
    for options, when in (((), "when it no longer waits,"), (("--force",), "now")):
        error = client.run("trigger", wrapped, *options)[2]
        check(f"{when} run its baton run line" in error, error)
    client.done("resume", wrapped)

    client.done("schedule", "set", unused, "--cron", "0 0 1 1 *")
    shown = client.on_terminal("trigger", unused, columns=200)
    check("run its script, or its baton run line" in shown, shown)


def test_a_terminal_says_that_the_result_of_a_planned_expiry_was_not_reported() -> None:
    with Cluster(1).start() as cluster:  # `history --since` reads every job, and the shared cluster has those of all tests
        job, node = "yearly", cluster.nodes[0]
        client = Client(node, NO_COLOR="1")
        client.done("schedule", "set", job, "--margin", "0s")
        fields = {"occurrence": "@firing", "timetable": {"cron": "0 0 1 1 *"}, "release": False}
        client.done("schedule", "set", job, "--cron", "0 0 1 1 *", "--timezone", "UTC")
        client.done("trigger", job)
        grant = node.acquire(job, ttl_ms=200, **fields).json
        equal(grant.get("release"), False, "the grant")
        wait_for(lambda: node.request("GET", f"/status/{job}").json.get("unreported"), "the lock expires")
        for command in ("status", "history", "firings", "show", "runs"):
            check("result not reported" in client.on_terminal(command, job, columns=200), command)
            check("reported" not in client.done(command, job), f"{command} in a pipe")
        listed = client.on_terminal("status", columns=200)
        check(re.search(rf"^{job} +ok .* result not reported$", listed, re.MULTILINE), listed)
        check("reported" not in client.done("status"), "the list in a pipe")
        summary = client.done("history", "--since", "1d")
        check(f"{job}\t1\t0\t-\t-" in summary, summary)
        summary = client.on_terminal("history", "--since", "7d", columns=200)
        check("DATA SINCE" in summary and re.search(rf"^{job} .*\d  [-\d]+ [:\d]+$", summary, re.MULTILINE), summary)

        node.request("DELETE", f"/locks/{job}?token={grant['token']}&exit_code=0")
        for command, duration in (("show", "took"), ("runs", "TOOK"), ("history", "DURATION")):
            shown = client.on_terminal(command, job, columns=200)
            check("succeeded" in shown and duration not in shown, f"after a late report, the TTL is no duration:\n{shown}")


def test_a_terminal_gets_everyday_words_and_each_fact_once() -> None:
    job, client = fresh() + ".words", operator()  # no other job begins with it
    client.done("schedule", "set", job, "--estimate", "1m")
    client.run("run", job, "--", "false")
    shown = client.on_terminal("status", job, columns=200, codes=(REFUSED,))
    check(f"baton history {job}" in shown and "exit_code" not in shown, shown)
    client.done("pause", job + "*", "--for", "1h", "--actor", "alice")
    shown = client.on_terminal("status", job, columns=200)
    check(f"baton resume '{job}*'" in shown and "by alice" in shown and "freeze" not in shown, shown)
    equal(shown.lower().count("paused"), 1, shown)
    equal(client.on_terminal("history", job, columns=200).count("paused"), 1, "the history")
    shown = client.on_terminal("run", job, "--", "true")
    check(f"baton resume '{job}*'" in shown, shown)
    check("freeze\tpaused, until" in client.done("status", job), "a pipe keeps its words")
    client.done("resume", job + "*")


def test_the_lists_show_who_paused_and_a_rejected_file() -> None:
    job, client = fresh(), operator()
    agent, _, host = keeping_agent(job, "true")
    client.done("pause", job, "--for", "1h", "--reason", "schema change, see TICKET-1234", "--actor", "alice@a-long-host-name")
    shown = client.on_terminal("status", "--prefix", job, codes=(OK, REFUSED))
    check("alice@a-long-host-name" in shown and max(map(len, shown.splitlines())) <= 80, shown)
    agent.configure([yearly(job, "true", unknown_key=1)])
    agent.signal(signal.SIGHUP)
    wait_for(lambda: "up, file rejected" in client.on_terminal("hosts", "--prefix", job), "the list shows the rejection")
    equal(client.done("hosts", "--prefix", job).split("\t")[:2], [host, "up"], "a pipe")
    agent.configure([yearly(job, "true")])
    agent.signal(signal.SIGHUP)
    wait_for(lambda: "rejected" not in client.on_terminal("hosts", "--prefix", job), "the file is accepted")
    stop(agent)
