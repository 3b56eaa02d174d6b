"""The conformance scenarios for client/go."""

import go_tools
import suite

# This client does not yet remember a name's address.
UNSUPPORTED = ["test_name_service_and_connection_die_during_a_job", "test_name_service_dies_between_firings"]

suite.register(globals(), lambda: [go_tools.build(suite.HERE / "drivers/go", "driver")], without=UNSUPPORTED)
