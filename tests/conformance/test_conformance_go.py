"""The conformance scenarios for client/go."""

import go_tools
import suite

suite.register(globals(), lambda: [go_tools.build(suite.HERE / "drivers/go", "driver")])
