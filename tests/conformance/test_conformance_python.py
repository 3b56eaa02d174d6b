"""The conformance scenarios for the Python package's synchronous API."""

import suite
from python_setup import PYTHON

suite.register(globals(), lambda: [*PYTHON, str(suite.HERE / "drivers/python.py"), "sync"])
