"""Jobs that run on each host in turn, in libbaton and the packages."""

import ledger
import marks
from call import Call, Driver
from clients import wait_waiting
from fixtures import FaultyProxy, outcomes, shared_node, url
from harness import check, equal, unique, wait_for
from scenarios import rejected


@marks.takes(3)
def test_each_host_takes_its_turn_and_a_failure_halts_the_others(driver: Driver) -> None:
    node, name, planned = shared_node(), unique("job"), ledger.daily()[1]

    def start(holder: str, endpoint: str = url(node), **fields: object) -> Call:
        return driver.start(endpoint, name, None, holder=holder, occurrence=ledger.name(planned), each_host={}, **fields)

    first = start("a")
    first.wait("started")
    start("b").finish("skipped", code="group_full", blocked_by="parallel")
    second = start("b", wait_ms=100000)
    wait_waiting(node, f"{name}@b", 1)
    first.finish()
    second.send(do="fail", message="disk full")
    second.ends("failed")
    start("c", wait_ms=200).finish("skipped", code="frozen", blocked_by="halt")
    with FaultyProxy(node) as proxy:
        third = start("c", proxy.url, wait_ms=100000)
        wait_for(lambda: proxy.requests.count(b'"constraints"') >= 3, "the host polls")
        check(not third.seen("started"), "it has started during the halt")
        equal(node.request("DELETE", f"/schedules/{name}/halt").status, 200, "the end of the halt")
        third.finish()
    equal([outcomes(node, f"{name}@{host}") for host in "abc"], [["succeeded"], ["failed"], ["succeeded"]], "runs")


def test_each_host_declares_its_constraints(driver: Driver) -> None:
    node = shared_node()
    for given, defaults in (
        ({"parallel": 2, "pause_ms": 1500, "on_error": "continue", "group": unique("ring")}, {}),
        ({"parallel": "all"}, {"on_error": "continue"}),
    ):
        name = unique("job")
        driver.start(url(node), f"my {name}", cron=ledger.daily()[0], timezone="UTC", each_host=given).finish()
        stored = node.request("GET", f"/schedules/my~20{name}@node-a/timetable").json["constraints"]
        check({"job": f"my~20{name}", **given, **defaults}.items() <= stored.items(), f"{given} is stored as {stored}")


def test_each_host_rejects_bad_input(driver: Driver) -> None:
    endpoint = url(shared_node())
    for holder in ("db/1", "h" * 253):
        rejected(driver.start(endpoint, "job", holder=holder, each_host={}), about="fit")
    for each_host, about in (({"parallel": 10001}, "parallel"), ({"on_error": "halt"}, "on_?error")):
        rejected(driver.start(endpoint, "job", each_host=each_host), about=about)
