"""The conformance scenarios on the name service for `baton run`."""

import sys

import harness
import name_scenarios
import suite

suite.register(
    globals(),
    lambda: [sys.executable, "-B", str(suite.HERE / "drivers/baton_run.py"), harness.BATON],
    sources=[name_scenarios],
    # Each firing is a new process, which knows no address.
    without=["test_name_service_dies_between_firings", "test_the_last_address_comes_last_after_any_failed_lookup"],
)
