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
    start("b", wait_ms=200).finish("skipped", code="group_full", blocked_by="parallel")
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


def test_each_host_obeys_the_stages_and_reboots_of_others(driver: Driver) -> None:
    node, name, patch, host, (cron, planned) = shared_node(), unique("job"), unique("patch"), unique("host"), ledger.daily()
    occurrence, timetable = ledger.name(planned), {"cron": cron, "timezone": "UTC"}
    staged = {"job": name, "parallel": "all", "stage": 1}
    canary = ledger.granted(node.acquire(f"{name}@canary", holder="canary", occurrence=occurrence, timetable=timetable, constraints=staged))
    reboot = ledger.granted(node.acquire(f"{patch}@{host}", holder=host, constraints={"job": patch, "reboots": True}))
    equal(node.renew(reboot["schedule_id"], reboot["token"], phase="rebooting").status, 200, "the reboot")
    with FaultyProxy(node) as proxy:
        member = driver.start(proxy.url, name, None, holder=host, occurrence=occurrence, wait_ms=100000, each_host={"parallel": "all"}, **timetable)
        wait_for(lambda: proxy.requests.count(b'"constraints"') >= 2, "the host polls during its reboot")
        ledger.release(node, reboot)
        wait_waiting(node, f"{name}@{host}", 1)
        check(not member.seen("started"), "it has started before the canary's end")
        ledger.release(node, canary, outcome="succeeded")
        member.finish()
        keeping_order = proxy.requests.count(b'"wait_ms"') + proxy.requests.count(b'"standby"')
        check(keeping_order >= proxy.requests.count(b'"constraints"'), "a request could have overtaken other hosts")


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
