"""GET /report, and the recipe that mails `baton report`. The scenarios in host_report.c test what the rows say."""

import os
import pathlib
import re

import harness
import yaml
from harness import Cluster, check, equal, unique, wait_for
from ledger import declare
from program import Client
from test_backup import restore
from test_client_agent_firings import new_path
from test_contract import problem
from test_host_api import done
from test_status import join
from test_tokens import Guarded, TokenFile, bearer

RECIPES = pathlib.Path(__file__).parents[2] / "docs/guides/recipes.md"


def test_the_report_is_paged_and_scoped_by_tokens() -> None:
    tokens = TokenFile()
    web = bearer(tokens.add("web", "read", "web*"))
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        for job in ("db", "web", "zoo"):
            for host in ("a", "b"):
                join(node, job, host)

        def page(query: str, headers: dict[str, str] | None = None) -> tuple[list[str], str | None]:
            body = done(node.request("GET", f"/report?{query}", headers=headers))
            return [f"{row['job']}@{row['host']}" for row in body["rows"]], body["next"]

        equal(page("limit=3"), (["db@a", "db@b", "web@a"], "web@a"), "the first page")
        equal(page("limit=3&after=web@a"), (["web@b", "zoo@a", "zoo@b"], None), "the last page")
        equal(page("schedule=web&after=web@a"), (["web@b"], None), "one job")
        equal(page("limit=2", web), (["web@a", "web@b"], None), "one team")
        problem(node.request("GET", "/report?schedule=db", headers=web), 403, "forbidden")


def test_a_row_has_the_stage_and_the_cause_of_a_failure() -> None:
    node, job = harness.shared_cluster().leader(), unique("patch")
    declare(node, f"{job}@a", cron="@manual", holder="a", constraints={"job": job, "stage": 2})
    occurrence = done(node.request("POST", f"/schedules/{job}/trigger"))["occurrence"]
    token = done(node.acquire(f"{job}@a", holder="a", occurrence=occurrence))["token"]
    done(node.request("DELETE", f"/locks/{job}@a?token={token}&outcome=failed&exit_code=3"))
    (row,) = done(node.request("GET", f"/report?schedule={job}"))["rows"]
    equal((row["stage"], row["last_result"]["reason"], row["last_result"]["exit_code"]), (2, "exit_code", 3), "the row")


def test_a_snapshot_keeps_the_success_and_the_reboot() -> None:
    backup = str(new_path("backup"))
    with Cluster(size=1) as cluster, Cluster(size=1) as restored:
        node = cluster.start().leader()
        join(node, "patch", "a")
        occurrence = done(node.request("POST", "/schedules/patch/trigger"))["occurrence"]
        token = done(node.acquire("patch@a", holder="a", occurrence=occurrence))["token"]
        done(node.request("POST", "/locks/patch@a/renew", {"token": token, "phase": "rebooting"}))
        done(node.request("DELETE", f"/locks/patch@a?token={token}&outcome=succeeded"))
        (row,) = done(node.request("GET", "/report"))["rows"]
        check(row["last_success_at"] and row["last_reboot_at"] and row["last_result"]["rebooted"], str(row))
        Client(node).done("backup", backup)
        restore(backup, restored.nodes[0])
        equal(done(restored.start().leader().request("GET", "/report"))["rows"], [row | {"paused": True}], "the restored rows")


def test_the_recipe_mails_the_report() -> None:
    recipe = yaml.safe_load(RECIPES.read_text().partition("<!-- saved as report.yaml -->\n```yaml\n")[2].partition("```")[0])
    patch = {"job": "patch", "cron": "@yearly", "hosts": "each", "window": "5h", "shell": "true"}
    home = new_path("recipe")
    home.mkdir()
    (home / "agent.yaml").write_text(yaml.safe_dump({"listen": "off", "holder": "db-1", "jobs": [patch, *recipe["jobs"]]}))
    (home / "mail").write_text(f"#!/bin/sh\ncat >{home}/inbox\n")
    (home / "mail").chmod(0o755)
    (home / "baton").symlink_to(os.path.abspath(harness.BATON))
    with Cluster(size=1) as cluster, (home / "log").open("w") as log:
        client = Client(cluster.start().leader(), NO_COLOR="1", PATH=f"{home}:{os.environ['PATH']}")
        agent = client.start("agent", "--config", home / "agent.yaml", stdout=log, stderr=log)
        for job in ("patch@db-1", "patch-report"):
            wait_for(lambda job=job: cluster.nodes[0].request("GET", f"/schedules/{job}/timetable").status == 200, f"{job} is declared")
        client.done("trigger", "patch", "--wait")
        client.done("trigger", "patch-report", "--wait")
        mail = (home / "inbox").read_text()
        check(re.fullmatch(r"patch\tdb-1\t\S+Z\tsucceeded\t-\t-\n", mail), mail)
        shown = client.on_terminal("report")
        check(re.search(r"LAST SUCCESS +LAST RESULT.*\npatch +db-1 +[-\d]+ [:\d]+ +succeeded", shown), shown)
        check("every host has succeeded" in client.on_terminal("report", "--older-than", "1d"), "an empty list is explained")
        agent.terminate()
        agent.wait(60)
