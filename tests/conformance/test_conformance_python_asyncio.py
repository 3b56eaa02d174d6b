"""The conformance scenarios for the Python package's asyncio API."""

import marks
import suite
from python_setup import PYTHON

suite.register(globals(), lambda: [*PYTHON, str(suite.HERE / "drivers/python.py"), "asyncio"])

# Both APIs share the transport, so the scenarios that only exercise it are left to --long.
for name, test in list(globals().items()):
    if name.startswith("test_") and not any(word in name for word in ("one_runs", "error_is_recorded", "revocation", "deadline")):
        marks.long(test)
