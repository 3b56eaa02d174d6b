"""A slow or dead name service costs no firing and no result. `baton run` has these scenarios too.

A silent name gets no answer until the scenario has seen the result, so a client that waits for the lookup fails."""

import contextlib
import os
import pathlib

import marks
from call import Call, Driver
from client_setups import Balancer
from fixtures import FaultyProxy, outcomes, shared_node
from harness import check, equal, unique, wait_for
from strangers import NameServer

BATCH = 20


def start(driver: Driver, names: NameServer, hosts: list[str], port: int, job: str, **fields: object) -> Call:
    endpoints = ",".join(f"http://{host}:{port}" for host in hosts)
    return Driver([*names.prefix, *driver.command]).start(endpoints, job, {"no_proxy": "*"}, timeout_ms=20000, **fields)


def wait_disconnected(call: Call) -> None:
    """A package may keep its connections for a moment, and then needs no lookup."""
    process = pathlib.Path(f"/proc/{call.process.pid}")

    def is_disconnected() -> bool:
        connections = {f"socket:[{line.split()[9]}]" for line in (process / "net/tcp").read_text().splitlines()}
        with contextlib.suppress(FileNotFoundError):
            return connections.isdisjoint(map(os.readlink, (process / "fd").iterdir()))
        return False

    wait_for(is_disconnected, "the idle client closes its connections", pause=0.1)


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


def check_last_address(driver: Driver, fault: str) -> None:
    """After one firing, the lookup of the first endpoint fails, and the second endpoint is down.

    Both recover as soon as the next acquire reaches the last address, so the report shows which one the client prefers."""
    node, job = shared_node(), unique("job")
    with NameServer() as names, FaultyProxy(node) as pod, FaultyProxy(node) as other:
        was_other_asked: list[bool] = []

        def recover(_request: bytes) -> None:
            was_other_asked.append(b"POST " in other.discarded)
            names.known.add("pod.invalid")
            names.failing, names.delay_s, other.fault = set(), 0, None
            names.resume()

        names.known.add("pod.invalid")
        other.fault = "reset"
        endpoints = f"http://pod.invalid:{pod.port},{other.url}"
        call = Driver([*names.prefix, *driver.command]).start(endpoints, job, {"no_proxy": "*"}, timeout_ms=20000, batch=1)
        equal(call.wait("batch")["ran"], 1, f"the jobs that ran in {call}")
        wait_disconnected(call)

        names.known.clear()
        names.failing = {"pod.invalid"} if fault == "failing" else set()
        names.silent = {"pod.invalid"} if fault == "silent" else set()
        names.delay_s = 0.5 if fault == "slowly removed" else 0
        other.discarded.clear()
        pod.intercept = recover
        call.send(do="continue")
        call.finish()
        check(was_other_asked[0], f"the last address of a {fault} name was tried before the other endpoint")
        check(b"DELETE " in other.requests, f"the last address of a {fault} name stayed the preferred endpoint")
        equal(outcomes(node, job), ["succeeded"], f"the runs after {call}")


@marks.takes(4)
def test_the_last_address_comes_last_after_any_failed_lookup(driver: Driver) -> None:
    for fault in ("removed", "slowly removed", "failing", "silent"):
        check_last_address(driver, fault)


@marks.takes(4)
def test_name_service_dies_between_firings(driver: Driver) -> None:
    """The client knows the address of only the first name, and the lookups of the others must not keep it from using that."""
    hosts, job = [f"n{number}.invalid" for number in range(3)], unique("job")
    with NameServer() as names:
        names.known.add(hosts[0])
        call = start(driver, names, hosts, shared_node().http_port, job, batch=1)
        equal(call.wait("batch")["ran"], 1, f"the jobs that ran in {call}")
        wait_disconnected(call)
        names.silent.update(hosts)
        call.send(do="continue")
        call.send(do="return")
        check_success(call, job)
        names.resume()
        call.ends("ran")


def test_the_first_address_of_a_name_refuses(driver: Driver) -> None:
    """So does ::1, the first address of localhost, if a node listens on 127.0.0.1."""
    with NameServer() as names, Balancer([shared_node().http_port], "127.0.0.2") as second:
        names.known.add("pod.invalid")
        names.addresses = ["127.0.0.1", "127.0.0.2"]
        start(Driver(["env", "ONLY_FIRST_ADDRESS=1", *driver.command]), names, ["pod.invalid"], second.port, unique("job")).finish()


@marks.long
@marks.takes(10)
def test_a_node_moves_while_the_name_service_is_slow(driver: Driver) -> None:
    """No answer comes before the client falls back to the old address, so it must also use late answers."""
    node, job = shared_node(), unique("job")
    with NameServer() as names, FaultyProxy(node) as old, Balancer([node.http_port], "127.0.0.2", old.port):
        names.known.add("pod.invalid")
        call = start(driver, names, ["pod.invalid"], old.port, job)
        call.wait("started")
        names.addresses, names.delay_s, old.fault = ["127.0.0.2"], 1.0, "reset"
        call.send(do="return")
        check_success(call, job)
        call.ends("ran")
