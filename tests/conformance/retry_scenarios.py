"""The retry rules of docs/guides/libraries.md, which libbaton shares. Times are lower bounds, which load cannot break."""

import time

import marks
from call import Driver
from harness import check, equal
from strangers import WebServer


def check_pauses(driver: Driver, responses: str, least_s: float) -> None:
    with WebServer() as server:
        began = time.monotonic()
        took = driver.start(f"{server.url}/{responses}+frozen", "job").finish("skipped", code="frozen")["at"] - began
        check(took >= least_s, f"it took only {took:.2f} s")


@marks.takes(2)
def test_pauses_double(driver: Driver) -> None:
    check_pauses(driver, "502+no-leader+close+502", (0.1 + 0.2 + 0.4 + 0.8) / 2)


@marks.takes(2)
def test_retry_after_is_honoured(driver: Driver) -> None:
    check_pauses(driver, "retry-after-1", 1)


def test_retry_after_beyond_the_timeout(driver: Driver) -> None:
    """It ends the call at once, unless there is another endpoint."""
    with WebServer() as server:
        driver.start(f"{server.url}/retry-after-3600", "job").finish("unavailable")
        call = driver.start(f"{server.url}/retry-after-3600,{server.url}/502+frozen", "job")
        call.finish("skipped", code="frozen")
        equal(call.logged("warning", "error"), [], "warnings")
