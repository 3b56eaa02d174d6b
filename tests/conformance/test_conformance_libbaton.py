"""The conformance scenarios for libbaton."""

import harness
import libbaton_scenarios
import suite

suite.register(globals(), lambda: [harness.built("tests/conformance/libbaton_driver")], sources=(*suite.LIBRARY_SCENARIOS, libbaton_scenarios))
