"""A real Prometheus with the files of deploy/ watches three real nodes behind TLS and tokens; and the labels and HELP texts of all
metrics. tests/deploy/monitoring/run.sh runs this, and checks the files themselves."""

import json
import os
import pathlib
import re
import time

import yaml

import marks
import metrics_page
import test_rounds_api
from harness import ROOT, check, equal, unique, wait_for
from ledger import declare, granted, release
from ledger import name as occurrence_at
from prometheus import Prometheus
from test_fleetlock import LOCK, ask
from test_host_api import beat, done
from test_metrics import Scrape, check_helps
from test_schedules import put
from test_tls import Authority, Guarded
from test_tokens import TokenFile

MARKS = (marks.long,)
TOP = pathlib.Path(__file__).resolve().parents[2]


class Watched(Guarded):
    """Three nodes with TLS and tokens, a Prometheus, and what it says.

    Its files are the shipped ones but for this: what comments offer is switched on, paths and addresses are those of the test,
    the nodes are asked four times a second instead of four times a minute, and a minute of `for:`, of an offset or of a subquery's step is a second."""

    def __init__(self):
        self.authority, self.tokens = Authority(), TokenFile()
        self.reader = self.tokens.add("prometheus", "read")
        super().__init__(self.authority)
        for node in self.nodes:
            node.flags += ["--tokens", self.tokens.path, "--fleetlock"]
            node.secret = self.tokens.secrets["root"]

    @staticmethod
    def secret_file(secret):
        path = os.path.join(ROOT, unique("secret"))
        with open(os.open(path, os.O_CREAT | os.O_WRONLY, 0o600), "w", encoding="ascii") as file:
            file.write(secret)
        return path

    def watch(self):
        shipped = TOP / "deploy/prometheus"
        text = (shipped / "prometheus.yaml").read_text(encoding="utf-8")
        config = yaml.safe_load(re.sub(r"^( *)#   ( *\S+:.*|   *- .*)$", r"\1\2", text, flags=re.MULTILINE))
        job = config["scrape_configs"][0]
        equal((job["scheme"], set(config)), ("https", {"global", "rule_files", "alerting", "scrape_configs"}), "what comments offer")
        job["authorization"]["credentials_file"] = self.secret_file(self.reader)
        job["tls_config"]["ca_file"] = self.authority.file("ca.pem")
        job["static_configs"][0]["targets"] = [f"127.0.0.1:{node.http_port}" for node in self.nodes]
        config["global"] = {name: "250ms" for name in config["global"]}
        rules = (shipped / "alerts.yaml").read_text(encoding="utf-8")
        home = os.path.join(ROOT, unique("prometheus"))
        os.makedirs(home)
        with open(os.path.join(home, *config["rule_files"]), "w", encoding="utf-8") as file:
            file.write(re.sub(r"( (?:for:|offset) \d+)m\b", r"\1s", rules).replace("[15m:1m]", "[60s:1s]"))
        return Prometheus(config, home)


def firing(prometheus):
    """{(alert, what it names)}, None while nobody says."""
    data = prometheus.ask("alerts")
    if data is None:
        return None
    found = [alert["labels"] for alert in data["alerts"] if alert["state"] == "firing"]
    return {(labels["alertname"], labels.get("schedule") or labels.get("host") or labels.get("instance") or labels.get("cluster")) for labels in found}


def check_metrics(cluster):
    """On a leader that had one of everything."""
    leader = Scrape(cluster.leader())
    check_helps(leader)
    headings = (metrics_page.NODE, metrics_page.LEADER)
    equal(set(leader.types.items()) ^ metrics_page.types(*headings), set(), f"differences from {metrics_page.PAGE}")
    equal(leader.labels() ^ metrics_page.labels(*headings), set(), f"labels that differ from {metrics_page.PAGE}")


def check_board(prometheus):
    """Every query of the dashboard finds something, but for those that look for trouble which there wasn't."""
    board = json.loads((TOP / "deploy/grafana/baton.json").read_text(encoding="utf-8"))
    quiet = {"Requests that failed", "Agents that are down"}
    for panel in board["panels"]:
        for target in panel["targets"]:
            query = target["expr"].replace("$cluster", "baton").replace("$__rate_interval", "5s")
            wait_for(lambda query=query, panel=panel: prometheus.query(query) or panel["title"] in quiet, f"{panel['title']} finds {query}")


@marks.other_programs
def test_alerts_come_and_go_with_their_causes():
    with Watched() as cluster, cluster.start().watch() as prometheus:
        wait_for(lambda: prometheus.query('sum(up{job="baton", cluster="baton"})') == [({}, 3)], "all three are scraped")
        wait_for(lambda: firing(prometheus) == set(), "nothing is wrong")
        node, away = cluster.followers()
        away.kill()
        done(beat(node, "silent", jobs=["idle"]))
        put(node, "late", expected_every_ms=1)
        release(node, granted(node.acquire("late")), outcome="succeeded")
        equal(node.acquire("late").status, 201, "and runs")
        put(node, "short", safety_margin_ms=0)
        equal(node.acquire("short", ttl_ms=200).status, 201, "a lock that nobody renews")
        equal(node.acquire("forced").status, 201, "a lock")
        equal(node.request("POST", "/locks/forced/revoke", {"reason": "r", "actor": "a", "force": True}).status, 200, "by force")
        declare(node, "x-paused", cron="0 0 1 1 *")
        hidden = granted(node.acquire("x-paused", occurrence=occurrence_at(time.time())))
        equal(node.request("PUT", "/freezes/x*", {"reason": "r", "actor": "a", "ttl_ms": 600000}).status, 200, "a freeze")
        equal(node.request("GET", "/cluster/backup").status, 200, "a backup")
        equal(node.request("PUT", "/schedules/reboot.workers", {}).status, 200, "a group of machines")
        equal(ask(node, LOCK, "workers", "m1").status, 200, "a reboot")
        declare(node, "idle", every_ms=1000)
        declare(node, "broken", cron="0 0 1 1 *")
        release(node, granted(node.acquire("broken", occurrence=occurrence_at(time.time()))), outcome="failed")
        release(node, hidden, outcome="failed")
        wanted = {("BatonJobFailing", "late"), ("BatonLockExpired", "short"), ("BatonForcedRelease", f"127.0.0.1:{node.http_port}")}
        wanted |= {("BatonJobFailing", "idle"), ("BatonFiringFailed", "x-paused"), ("BatonFiringUnplanned", "broken")}
        wanted |= {("BatonJobFailing", "broken")}
        wait_for(lambda: wanted <= (firing(prometheus) or set()), f"these fire: {wanted}")
        equal(firing(prometheus) & {("BatonFiringFailed", "broken"), ("BatonFiringMissed", "idle")}, set(), "second alerts")
        check_board(prometheus)

        wait_for(lambda: ("BatonHostDown", "silent") in firing(prometheus), "an agent is down", 90, pause=0.5)
        done(node.request("PUT", "/schedules/broken/ack", {"reason": "known"}))
        done(beat(node, "a", jobs=["patch@a"]))
        test_rounds_api.join(node, "patch", "a", reboots=True)
        turn = granted(test_rounds_api.ask(node, "patch", "a"))
        done(node.request("POST", "/locks/patch@a/renew", {"token": turn["token"], "phase": "rebooting"}))
        check_metrics(cluster)

        wait_for(lambda: ("BatonQuorumAtRisk", "baton") in firing(prometheus), "one of three is dead")
        node.kill()
        wait_for(lambda: ("BatonNoLeader", "baton") in firing(prometheus), "a majority is dead")
        for each in (node, away):
            each.start()
        cluster.wait_ready()
        solved = {("BatonNoLeader", "baton"), ("BatonQuorumAtRisk", "baton")}
        wait_for(lambda: not solved & firing(prometheus), "all are back")
