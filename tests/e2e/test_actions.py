"""The record of admin actions and acknowledgements, over HTTP and with tokens. Their rules are tested in tests/fleet/scenarios/acks.c."""

from harness import Cluster, check, equal, wait_for
from program import Client, columns_of
from test_contract import problem
from test_host_api import done
from test_metrics import Scrape
from test_tokens import Guarded, TokenFile, bearer


def test_each_action_has_its_own_origin_and_a_token_sees_only_its_names() -> None:
    tokens = TokenFile()
    ops, web = bearer(tokens.add("ops", "admin", "*")), bearer(tokens.add("web", "read", "web.*"))
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        for job in ("db.a", "web.a"):
            done(node.release(job, done(node.acquire(job))["token"], "failed"))
            done(node.request("PUT", f"/schedules/{job}/ack", {"reason": "known"}, ops))
        acknowledgement = done(node.request("GET", "/status/web.a", headers=web))["acknowledgement"]
        equal([acknowledgement[key] for key in ("actor", "token_name", "reason", "until_success")], ["ops", "ops", "known", True], "the acknowledgement")
        done(node.request("GET", "/status", headers=web))
        equal(Scrape(node).get("baton_job_acknowledged", host="", schedule="web.a", state="failing"), 1, "the metric")
        problem(node.request("DELETE", "/schedules/web.a/ack", None, web), 403, "forbidden")
        bob = {**ops, "Baton-Actor": "bob", "Baton-Reason": "caf%C3%A9%20time"}
        done(node.request("DELETE", "/schedules/web.a/ack", None, bob))
        problem(node.request("DELETE", "/schedules/web.a/ack", None, bob), 404, "not_found")
        done(node.request("PUT", "/freezes/*", {"actor": "alice", "reason": "moving", "ttl_ms": 60000}, ops))
        done(node.request("DELETE", "/freezes/*", None, bob))
        done(node.request("DELETE", "/schedules/db.a/halt?holder=h", None, bob))
        done(node.request("PUT", "/hosts/web.1/drain", None, bob))
        for header, value in (("Baton-Actor", "a%20b"), ("Baton-Reason", "%FF"), ("Baton-Reason", "x" * 1025)):
            equal(problem(node.request("DELETE", "/hosts/web.1/drain", None, {**ops, header: value}), 400, "invalid_field")["field"], header, value)

        seen = done(node.request("GET", "/actions", headers=web))["actions"]
        equal([(action["action"], action["subject"], action["actor"], action["reason"], action["token_name"]) for action in seen],
              [("acknowledged", "web.a", "ops", "known", "ops"), ("unacknowledged", "web.a", "bob", "café time", "ops"),
               ("paused", "*", "alice", "moving", "ops"), ("resumed", "*", "bob", "café time", "ops")], "what a token with a prefix sees")  # fmt: skip
        problem(node.request("GET", "/actions?schedule=db.a", headers=web), 403, "forbidden")
        first = done(node.request("GET", "/actions?limit=5", headers=ops))
        rest = done(node.request("GET", f"/actions?after={first['next']}", headers=ops))
        equal(([(action["action"], action["host"]) for action in rest["actions"]], rest["next"]), ([("halt_ended", "h"), ("drained", None)], None), "the last page")


def test_actions_are_replicated_and_one_address_shows_all_members() -> None:
    with Cluster() as cluster:
        cluster.start_stable()
        leader, (first, second) = cluster.leader(), cluster.followers()
        Client(first).done("freeze", "backup", "--for", "1h", "--reason", "moving", "--actor", "alice")
        Client(second, BATON_ACTOR="bob").done("unfreeze", "backup", "--reason", "the database has arrived in its new home, " * 3)
        second.kill()
        client = Client(leader)
        equal([(row[4], row[5][:8]) for row in columns_of(client.done("history", "backup"))], [("resumed", "by bob: "), ("paused", "by alice")], "the history")
        shown = Client(leader, NO_COLOR="1").on_terminal("history", "backup")
        check(max(map(len, shown.splitlines())) <= 80 and shown.count("database") == 3, f"on a terminal: {shown}")
        expected = {first.name: "reachable", second.name: "unreachable"}
        wait_for(lambda: {row[0]: row[2] for row in columns_of(client.done("cluster"))[1:]} == expected, "the other members are listed", nodes=[leader])
