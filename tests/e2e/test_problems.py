"""Problems and notes: the lists of GET /status, and certificates. tests/fleet/scenarios/problems.c has the rules that involve time."""

import json
import re

import ledger
import marks
from harness import Node, check, equal, leader_and_follower, unique, wait_for
from program import OK, REFUSED, Client, columns_of, without_colour
from test_metrics import Scrape
from test_tls import Authority, single


def fail_first_host(node: Node, job: str) -> None:
    for host in ("db-1", "db-2"):
        ledger.declare(node, f"{job}@{host}", cron="@manual", holder=host, constraints={"job": job})
    occurrence = Client(node).run("trigger", job)[1].split()[1]
    ledger.release(node, ledger.granted(node.acquire(f"{job}@db-1", holder="db-1", occurrence=occurrence)), outcome="failed", exit_code=3)


def test_pages_have_each_problem_once() -> None:
    node, _ = leader_and_follower()
    prefix = unique("paged") + "."
    for name in "ab":
        fail_first_host(node, prefix + name)
    ledger.declare(node, prefix + "b@db-3", cron="0 0 29 2 *", holder="db-3", constraints={"job": prefix + "b"})

    first = node.request("GET", f"/status?prefix={prefix}&state=failing&limit=1").json
    second = node.request("GET", f"/status?prefix={prefix}&state=failing&limit=1&after={first['next']}").json
    problems = [problem for page in (first, second) for problem in page["problems"] if problem["kind"] == "job"]
    equal([(problem["jobs"], problem["hosts"]) for problem in problems], [([prefix + name], ["db-1"]) for name in "ab"], "the problems")
    equal((first["truncated"], "truncated" in second), (True, False), "truncated")
    equal((problems[0]["next"], problems[0]["alternative"].split(": ")[1]), ([f"baton resume {prefix}a --halt"], f"baton trigger {prefix}a@db-1"), "next")
    equal((problems[0]["host"], problems[0]["actions"]), ("db-1", [{"verb": "resume", "job": prefix + "a", "options": [{"name": "halt", "value": None}]}]), "as data")
    equal(problems[0]["alternative_action"], {"verb": "trigger", "job": prefix + "a", "host": "db-1", "options": [], "purpose": "To retry it first"}, "as data")
    equal([(note["code"], note["hosts"]) for note in first["notes"]], [("timetables_differ", ["db-3"])], "the notes")
    job = node.request("GET", f"/status/{prefix}b").json
    equal((job["problems"], job["notes"], job["next_commands"]), (problems[1:], first["notes"], problems[1]["next"]), "one job")


def test_an_expired_lock_names_the_request_that_releases_it() -> None:
    node, _ = leader_and_follower()
    plain, planned, rolling, of_agent, of_line = (unique(name) for name in ("plain", "planned", "rolling", "of-agent", "of-line"))
    ledger.declare_daily(node, planned)
    for job, lock, fields in (
        (plain, plain, {}),
        (planned, planned, {"occurrence": "@firing"}),
        (of_line, of_line, {"occurrence": ledger.declare_daily(node, of_line)}),
        (rolling, f"{rolling}@db-1", {"constraints": {"job": rolling}}),
        (of_agent, of_agent, {"occurrence": ledger.declare_daily(node, of_agent, source="agent.yaml:3"), "provisional": True}),
    ):
        equal(node.request("PUT", f"/schedules/{job}", {"safety_margin_ms": 0}).status // 100, 2, "a policy for short TTLs")
        granted = node.acquire(lock, holder="db-1", ttl_ms=1000, **fields)
        ledger.granted(granted)
        if job == of_agent:
            equal(node.request("POST", f"/locks/{lock}/renew", {"token": granted.json["token"]}).status, 200, "the confirmation")

    def cause(job: str) -> str:
        return wait_for(lambda: node.request("GET", f"/status/{job}").json["cause"], f"{job} fails", nodes=[node])["text"]

    for job in (plain, planned, rolling):
        advised = re.search(r"DELETE (/locks/\S+)", cause(job))
        check(advised, cause(job))
        equal(node.request("DELETE", advised[1]).json["code"], "lock_lost", "the late release")
        equal(node.request("GET", f"/status/{job}").json["state"], "ok", f"{job} after the late release")
    equal(cause(of_agent), "The last firing lost its lock without a result on db-1.", "an agent releases its locks itself")
    check("DELETE" not in cause(of_line), f"so does baton run: {cause(of_line)}")


@marks.takes(10)
def test_a_certificate_is_a_note_and_then_a_problem() -> None:
    authority = Authority()
    authority.make("n1,127.0.0.1", days=10, days_ago=1)
    authority.make("old,127.0.0.1", days=10, days_ago=9)
    authority.make("new,127.0.0.1", days=100)
    node = single(authority).start().wait_ready()
    client = Client(BATON_ENDPOINT=f"https://127.0.0.1:{node.http_port}", BATON_CA_FILE=authority.file("ca.pem"))

    def shown(*options: str) -> tuple[list[str], int]:
        """The lists that name the certificate, and the exit code; -1 if a busy machine has degraded the node."""
        code, out, _ = client.run("status", "--json", *options)
        document = json.loads(out)
        lists = [key for key in ("problems", "notes") for entry in document[key] if entry["code"] == "certificate_expiring"]
        return lists, code if len(document["problems"]) == lists.count("problems") else -1

    wait_for(lambda: node.request("GET", "/status").status == 200, "the cluster has a status", nodes=[node])
    check(shown() in ((["notes"], OK), (["notes"], -1)), "with nine tenths left")
    equal(client.run("status", "--strict")[0], REFUSED, "--strict")
    check("certificate_expiring" in node.request("GET", "/health").json["notes"][0], "the node's notes")
    check(["note", "n1", "certificate_expiring"] in [row[:3] for row in columns_of(client.run("status")[1])], "in a pipe")

    authority.give("old", "n1")
    wait_for(lambda: shown()[0] == ["problems"], "a tenth is left", nodes=[node])
    text = without_colour(client.on_terminal("status", codes=(REFUSED,)))
    check("cluster n1: degraded" in text and "The node's certificate expires at" in text, text)
    equal(Scrape(node).values["baton_problem", (("code", "certificate_expiring"), ("kind", "cluster"), ("name", "n1"))], 1, "the metric")

    authority.give("new", "n1")
    wait_for(lambda: shown()[0] == [], "the renewal ends it", nodes=[node])
