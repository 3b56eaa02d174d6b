"""A slow or dead name service costs no firing and no result. `baton run` has these scenarios too.

A silent name gets no answer until the scenario has seen the result, so a client that waits for the lookup fails."""

import contextlib

import marks
from call import Call, Driver
from client_setups import Balancer
from fixtures import FaultyProxy, outcomes, shared_node
from harness import equal, unique, wait_for
from strangers import NameServer

BATCH = 20


def start(driver: Driver, names: NameServer, hosts: list[str], port: int, job: str, **fields: object) -> Call:
    endpoints = ",".join(f"http://{host}:{port}" for host in hosts)
    return Driver([*names.prefix, *driver.command]).start(endpoints, job, {"no_proxy": "*"}, timeout_ms=20000, **fields)


def check_success(call: Call, job: str) -> None:
    call.wait("result")
    equal(outcomes(shared_node(), job), ["succeeded"], f"the runs after {call}")


def check_stopped_nodes(driver: Driver, stopped: int) -> None:
    """The stopped nodes come first in the list, and are the largest minority."""
    hosts, job = [f"n{number}.invalid" for number in range(2 * stopped + 1)], unique("job")
    with NameServer() as names:
        names.silent.update(hosts[:stopped])
        names.known.update(hosts[stopped:])
        call = start(driver, names, hosts, shared_node().http_port, job, batch=BATCH)
        equal(call.wait("batch")["ran"], BATCH, f"the jobs that ran in {call}")
        call.send(do="continue")
        call.send(do="return")
        check_success(call, job)
        names.resume()
        call.ends("ran")


@marks.takes(3)
def test_one_silent_name_of_three(driver: Driver) -> None:
    check_stopped_nodes(driver, 1)


@marks.takes(4)
def test_two_silent_names_of_five(driver: Driver) -> None:
    check_stopped_nodes(driver, 2)


def check_reports(driver: Driver, cuts_connection: bool) -> None:
    """While three jobs run, the name of one's node falls silent, that of the next fails, and that of the last is removed."""
    jobs = {f"{fault}.invalid": unique("job") for fault in ("silent", "failing", "removed")}
    with NameServer() as names, contextlib.ExitStack() as stack:
        proxies = {host: stack.enter_context(FaultyProxy(shared_node())) for host in jobs}
        names.known.update(jobs)
        calls = {host: start(driver, names, [host], proxies[host].port, job) for host, job in jobs.items()}
        for call in calls.values():
            call.wait("started")
        names.silent.add("silent.invalid")
        names.failing.add("failing.invalid")
        names.known.clear()
        for host, call in calls.items():
            proxy = proxies[host]
            proxy.fault = "reset" if cuts_connection else None
            call.send(do="return")
            if cuts_connection:
                wait_for(lambda proxy=proxy: b"DELETE " in proxy.discarded, f"a report to {host}", seconds=20)
                proxy.fault = None
            check_success(call, jobs[host])
        names.resume()
        for call in calls.values():
            call.ends("ran")


@marks.takes(2)
def test_name_service_dies_during_a_job(driver: Driver) -> None:
    check_reports(driver, cuts_connection=False)


@marks.takes(3)
def test_name_service_and_connection_die_during_a_job(driver: Driver) -> None:
    check_reports(driver, cuts_connection=True)


@marks.takes(2)
def test_name_service_dies_between_firings(driver: Driver) -> None:
    job = unique("job")
    with NameServer() as names, FaultyProxy(shared_node()) as proxy:
        names.known.add("pod.invalid")
        call = start(driver, names, ["pod.invalid"], proxy.port, job, batch=1)
        equal(call.wait("batch")["ran"], 1, f"the jobs that ran in {call}")
        names.silent.add("pod.invalid")
        proxy.fault = "reset"  # a connection does not last from one firing to the next
        call.send(do="continue")
        call.send(do="return")
        wait_for(lambda: proxy.discarded, "the second firing's request", seconds=20)
        proxy.fault = None
        check_success(call, job)
        names.resume()
        call.ends("ran")


@marks.long
@marks.takes(10)
def test_a_node_moves_while_the_name_service_is_slow(driver: Driver) -> None:
    """No answer comes before the client falls back to the old address, so it must also use late answers."""
    node, job = shared_node(), unique("job")
    with NameServer() as names, FaultyProxy(node) as old, Balancer([node.http_port], "127.0.0.2", old.port):
        names.known.add("pod.invalid")
        call = start(driver, names, ["pod.invalid"], old.port, job)
        call.wait("started")
        names.answer, names.delay_s, old.fault = "127.0.0.2", 1.0, "reset"
        call.send(do="return")
        check_success(call, job)
        call.ends("ran")
