"""The conformance scenarios for the Python package's synchronous API."""

import suite
from python_setup import PYTHON

# This client does not yet remember a name's address.
UNSUPPORTED = ["test_name_service_dies_during_a_job", "test_name_service_and_connection_die_during_a_job", "test_name_service_dies_between_firings"]

suite.register(globals(), lambda: [*PYTHON, str(suite.HERE / "drivers/python.py"), "sync"], without=UNSUPPORTED)
