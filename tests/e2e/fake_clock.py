"""Gives a process another wall clock, through libfaketime. Its other clocks stay real.

Do not use the `faketime` program: it fails if a killed process that had the same pid left libfaketime's semaphore in /dev/shm.
"""

import glob
import pathlib

from client_setups import preload
from harness import check

# Longer than any test. By default libfaketime rereads FAKETIME every 10 s into a static buffer, which is a data race between threads.
# The thread-safe library is no general remedy: a child that is forked while another thread holds its mutex cannot read a clock.
CACHE_S = 365 * 86400


def fake_clock(*, thread_safe=False, **variables):
    """The environment for that. Threads that reread the time (FAKETIME_NO_CACHE) always need the thread-safe library."""
    variant = "MT" if thread_safe or "FAKETIME_NO_CACHE" in variables else ""
    found = glob.glob(f"/usr/lib/*/faketime/libfaketime{variant}.so.1")
    check(found, "libfaketime is needed: tests/deps.sh installs it")
    return {**preload(pathlib.Path(found[0])), "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_CACHE_DURATION": str(CACHE_S), **variables}
