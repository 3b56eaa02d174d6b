"""Forms and the default holder on real nodes. tests/unit/server/api/test_form_body.c has the fields and the wording."""

import re
import subprocess

import marks
from clients import Reader
from contract import FORM, TEXT
from harness import ROOT, Node, check, equal, free_port, leader_and_follower, shared_cluster, unique, wait_for
from openapi import CONTRACT
from test_tokens import Guarded, TokenFile, bearer


def send_form(node, path, form, headers=None):
    return node.request("POST", path, form, {"Content-Type": FORM, **(headers or {})})


def line(answer, status):
    equal((answer.status, answer.headers["content-type"]), (status, TEXT), f"status and type of {answer!r}")
    return answer.body.decode()


@marks.quick
def test_a_form_takes_renews_and_reports_a_firing():
    for node in leader_and_follower():
        job = unique("form")
        lock, form = f"/locks/{job}", "ttl=1h&cron=0 0 1 1 *&timezone=Europe/Berlin"
        token = int(line(send_form(node, lock, f"{form}&holder=db-1"), 201))
        equal(line(send_form(node, lock, form), 409), f"schedule {job} skipped — lock held by peer db-1\n", "the loser's line")
        timetable = node.request("GET", f"/schedules/{job}/timetable").json
        equal((timetable["cron"], timetable["timezone"]), ("0 0 1 1 *", "Europe/Berlin"), "the declared timetable")
        equal(line(send_form(node, f"{lock}/renew", f"token={token}&ttl=2h"), 200), f"{token}\n", "the renewal")
        check("ttl=30s or more" in line(send_form(node, f"{lock}/renew", f"token={token}&ttl=1s"), 422), "the shortest TTL")
        equal(node.request("DELETE", f"{lock}?token={token}&exit_code=3").json["outcome"], "failed", "the run")
        check("no longer held" in line(send_form(node, f"{lock}/renew", f"token={token}"), 409), "a late renewal")
        equal(send_form(node, lock, form, {"Accept": "application/json"}).code, "attempts_exhausted", "the refusal in JSON")


def test_a_lock_that_will_not_be_released_is_marked_in_responses_and_events():
    node, held, brief = shared_cluster().nodes[0], unique("held"), unique("brief")
    line(send_form(node, f"/locks/{held}", "ttl=1h&release=no"), 201)
    equal(node.acquire(held).json["holders"][0]["release"], False, "the holder in a refusal")
    equal(node.request("GET", f"/locks?prefix={held}").json["locks"][0]["release"], False, "the listed lock")

    equal(node.request("PUT", f"/schedules/{brief}", {"safety_margin_ms": 0}).status, 200, "the policy")
    with Reader(node, f"schedule={brief}") as reader:
        line(send_form(node, f"/locks/{brief}", "ttl=1s&release=no&cron=@yearly"), 201)
        events = {event.kind: event.data for event in reader.wait_kind("granted", "released")}
    equal((events["granted"]["release"], events["released"]["unreported"]), (False, True), "the events")
    equal(node.request("GET", f"/schedules/{brief}/runs").json["runs"][0]["unreported"], True, "the run")
    equal(node.request("GET", f"/schedules/{brief}/firings").json["firings"][0]["unreported"], True, "the firing")


def test_a_form_passes_the_checks_of_the_service():
    node, job = shared_cluster().nodes[0], unique("checked")
    lock = f"/locks/{job}"
    check("ttl=10m30s or more" in line(send_form(node, lock, "ttl=10m&estimate=10m"), 422), "the shortest TTL")
    check("timezone=Europe/Berlin" in line(send_form(node, lock, "ttl=1h&cron=@daily&timezone=Mars/Olympus"), 400), "a zone")
    check("never fires" in line(send_form(node, lock, "ttl=1h&cron=0 0 30 2 *"), 400), "a date that doesn't exist")
    for path, form in ((lock, "ttl=1h"), (f"{lock}/renew", "token=1")):
        check("another site" in line(send_form(node, path, form, {"Origin": "http://evil.example"}), 403), "a foreign page")
    equal(node.request("GET", f"/status/{job}").status, 404, "nothing was stored")


def test_the_openapi_file_lists_the_fields_of_each_form():
    for operation in (operation for operation in CONTRACT.operations if operation.form is not None):
        refusal = line(send_form(shared_cluster().nodes[0], operation.path.format(schedule_id="a"), "zzzzzzzz=1"), 400)
        equal(re.search(r"accepts (.*?)\.", refusal)[1].split(", "), list(operation.form["properties"]), operation.name)


@marks.takes(10)
def test_the_holder_of_a_client_on_loopback_is_the_node():
    for node in leader_and_follower():
        equal(node.acquire(unique("anonymous"), holder=None).json["holder"], node.name, "in JSON")
        items = [{"schedule_id": unique("anonymous"), "idempotency_key": "k", "ttl_ms": 60000} for _ in range(1000)]
        results = node.request("POST", "/acquisitions", {"locks": items}).json["results"]
        equal({result.get("holder") for result in results}, {node.name}, "in a batch")
        job = unique("rolling")
        equal(node.acquire(f"{job}@{node.name}", holder=None, constraints={"job": job}).status, 201, "its own turn")
        equal(node.acquire(f"{job}@other", holder=None, constraints={"job": job}).status, 400, "another host's turn")


def test_an_api_token_names_the_holder_and_is_checked_for_a_form():
    tokens = TokenFile()
    secret = tokens.add("db", "lock", "db.*", "db-1")
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        token = int(line(send_form(node, "/locks/db.backup", "ttl=1h", bearer(secret)), 201))
        equal(node.status("db.backup").json["holders"][0]["holder"], "db-1", "the holder")
        check("another holder" in line(send_form(node, "/locks/db.dump", "ttl=1h&holder=db-2", bearer(secret)), 403), "a foreign name")
        requests = (("/locks/db.dump", "ttl=1h"), ("/locks/db.backup/renew", f"token={token}"))
        for path, form in requests:
            check("Unknown API token" in line(send_form(node, path, form, bearer("wrong")), 401), path)
        wait_for(lambda: send_form(node, *requests[0], bearer("wrong")).status == 429, "the address is throttled", pause=0)
        check("Too many" in line(send_form(node, *requests[1], bearer("wrong")), 429), "a renewal is throttled too")


@marks.root
def test_the_holder_of_another_client_is_its_address():
    marks.require_root()
    port, name = free_port(), unique("isolated")
    network = 'ip link set lo up && ip address add 192.0.2.7/32 dev lo && exec "$@"'
    node = Node("n1", f"{ROOT}/{name}", ["--insecure", "--http", f"0.0.0.0:{port}", "--raft", f"127.0.0.1:{free_port()}"], port, None)
    node.start(wrapper=["unshare", "--net", "sh", "-c", network, "sh"])

    def acquire():
        curl = ["curl", "-s", "--noproxy", "*", f"192.0.2.7:{port}/locks/nightly", "-d", "ttl=1h"]
        return subprocess.run(["nsenter", "--net", "--target", str(node.process.pid), *curl], capture_output=True, text=True, check=False).stdout

    try:
        wait_for(lambda: "msg=started" in node.log, "the node runs in its own network", nodes=[node])
        wait_for(lambda: acquire() == "schedule nightly skipped — lock held by peer 192.0.2.7\n", "the address holds the lock", nodes=[node])
    finally:
        node.kill()
