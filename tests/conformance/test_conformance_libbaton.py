"""The conformance scenarios for libbaton."""

import pathlib

import harness
import suite

suite.register(globals(), lambda: [str(pathlib.Path(harness.BATOND).parents[2] / "tests/conformance/libbaton_driver")], is_package=False)
