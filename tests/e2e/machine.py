"""A host that seems to reboot: its agent reads the boot id from a file of the test. Needs root."""

import shlex

from client_setups import with_mount
from harness import unique
from test_client_agent_firings import new_path


class Machine:
    """Give `program` and `env` to its agent."""

    def __init__(self, baton: str) -> None:
        self.boot_id, self.state, self.program = new_path("boot_id"), new_path("state"), new_path("baton")
        self.env = {"STATE_DIRECTORY": str(self.state)}
        self.state.mkdir()
        self.boot(baton)

    def boot(self, baton: str) -> None:
        """The next agent runs `baton`, and sees a new boot id."""
        self.boot_id.write_text(unique("boot") + "\n")
        command = [*with_mount(str(self.boot_id), "/proc/sys/kernel/random/boot_id"), baton]
        self.program.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
        self.program.chmod(0o755)
