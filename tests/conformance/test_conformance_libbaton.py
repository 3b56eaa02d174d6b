"""The conformance scenarios for libbaton."""

import harness
import suite

suite.register(globals(), lambda: [harness.built("tests/conformance/libbaton_driver")], sources=suite.LIBRARY_SCENARIOS)
