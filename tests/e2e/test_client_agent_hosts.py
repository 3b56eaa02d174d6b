"""`baton agent` and its heartbeats: an upgrade of the service, and a program that cannot be executed."""

from typing import Any

from harness import Node, short_period, unique, wait_for
from test_client_agent import Agent, fresh, job, nodes
from test_client_agent_firings import new_path, stop


def host(name: str, node: Node | None = None) -> dict[str, Any]:
    answer = (node or nodes()[0]).request("GET", f"/hosts/{name}")
    return dict(answer.json) if answer.status == 200 else {}


def cannot_start(name: str) -> dict[str, str]:
    return {entry["id"]: entry["message"] for entry in host(name).get("cannot_start", [])}


# ---- upgrades ----


# ---- jobs that cannot start ----


def test_a_failed_start_is_reported_until_one_succeeds() -> None:
    name, schedule, program = unique("host"), fresh(), new_path("program")
    program.write_text("#!/no/such/interpreter\n", encoding="ascii")
    program.chmod(0o755)
    agent = Agent([job(schedule, every=short_period(), command=[str(program)])], holder=name)
    wait_for(lambda: "can't be run" in cannot_start(name).get(schedule, ""), "it is reported")
    program.unlink()
    program.symlink_to("/bin/true")
    wait_for(lambda: not cannot_start(name), "it is cleared")
    stop(agent)
