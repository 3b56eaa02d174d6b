"""A list of cron expressions in each interface of the programs. tests/unit/client/shared/time/test_cron_list.c has its rules."""

import os
import subprocess
import time

import marks
from harness import check, equal, shared_cluster, unique, wait_for
from program import Client
from test_client_agent import Agent, job
from test_forms import line, send_form

GUARD = os.path.join(os.path.dirname(__file__), "../../openapi/examples/guard.sh")
HOUR_S = 3600


def daily(at_s: int) -> str:
    return time.strftime("%M %H * * *", time.gmtime(at_s))


def instant(at_s: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(at_s))


def two_times() -> tuple[str, int, int]:
    """A list whose second expression was due this minute, and whose first is due in five hours; then these two times."""
    due_s = int(time.time()) // 60 * 60
    next_s = due_s + 5 * HOUR_S
    return f"{daily(next_s)}; {daily(due_s)}", due_s, next_s


def test_a_form_and_baton_run_share_the_firing_of_a_list() -> None:
    node, name = shared_cluster().nodes[0], unique("list")
    cron, due_s, next_s = two_times()
    client = Client(node)
    equal(client.done("run", name, "--cron", cron, "--timezone", "UTC", "--", "printenv", "BATON_OCCURRENCE"), f"{instant(due_s)}\n", "the firing")
    line(send_form(node, f"/locks/{name}", f"ttl=1h&cron={cron.replace('; ', ';')}&timezone=UTC"), 409)
    timetable = node.request("GET", f"/schedules/{name}/timetable").json
    equal((timetable["cron"], timetable["conflicts"]), (cron, []), "both spellings are one timetable")
    firings = client.json("next", "--prefix", name, "--for", "26h")["firings"]
    upcoming = [firing["planned_at"].replace(".000", "") for firing in firings if firing["id"] == name]
    equal(upcoming, [instant(next_s), instant(due_s + 24 * HOUR_S)], "the firings that baton next lists")


def test_a_kubernetes_job_names_a_firing_of_the_list_that_an_admin_has_set() -> None:
    node, name = shared_cluster().nodes[0], unique("list")
    cron, due_s, _ = two_times()
    client = Client(node)
    client.done("schedule", "set", name, "--cron", f"CRON_TZ=UTC {cron}", "--enforced")
    command = ("run", name, "--cron", cron, "--timezone", "UTC", "--kubernetes-job", f"export-{due_s // 60}", "--", "echo", "ran")
    equal([client.done(*command), client.done(*command)], ["ran\n", ""], "two Jobs of one firing")


@marks.other_programs
def test_guard_sh_marks_a_list_that_begins_with_a_nickname() -> None:
    node, name = shared_cluster().nodes[0], unique("list")
    command = ["sh", GUARD, name, "--cron", "@yearly;*/5 0-6 1 1 *", "--timezone", "UTC", "--", "echo", "ran"]
    done = subprocess.run(command, env=Client(node).environment, capture_output=True, text=True, timeout=60, check=False)
    equal((done.returncode, done.stdout, done.stderr), (0, "ran\n", ""), "guard.sh")
    equal(node.request("GET", f"/schedules/{name}/timetable").json["cron"], "DST=cron @yearly; */5 0-6 1 1 *", "the timetable")


def test_an_agent_runs_a_job_at_the_second_expression_of_its_list() -> None:
    node, name = shared_cluster().nodes[0], unique("list")
    agent = Agent([job(name, cron="0 0 1 1 *; 30 17 * * *")], at=f"{time.gmtime().tm_year + 2}-03-01 17:29:59")
    check("-03-01T17:30:00Z" in agent.wait_lines()[0], f"the firing: {agent.lines}")
    wait_for(lambda: node.request("GET", f"/schedules/{name}/timetable").json.get("cron") == "0 0 1 1 *; 30 17 * * *", "the list is declared")
    equal(agent.stop(), 0, "the agent's exit code")


def test_each_interface_names_the_faulty_expression() -> None:
    node, name = shared_cluster().nodes[0], unique("list")
    cron, why = "0 3 * * *; 0 0 30 2 *", 'expression 2 of the list ("0 0 30 2 *"): it never fires'
    client = Client(node)
    messages = {
        "a form": line(send_form(node, f"/locks/{name}", f"ttl=1h&cron={cron}"), 400),
        "JSON": node.request("PUT", f"/schedules/{name}/timetable", {"cron": cron}).json["detail"],
        "baton run": client.run("run", name, "--cron", cron, "--", "true")[2],
        "baton schedule set": client.run("schedule", "set", name, "--cron", cron)[2],
    }
    for interface, message in messages.items():
        check(why in message, f"{interface} said {message!r}")
    equal(node.request("GET", f"/schedules/{name}/timetable").status, 404, "the timetable")
