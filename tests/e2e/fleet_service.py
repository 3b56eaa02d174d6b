"""Asks a cluster whose nodes come and go, and notes when it does not serve."""

import concurrent.futures
import contextlib
import itertools
import threading
import time

from fleet_journal import Fault
from harness import unique, wait_for

STALL_S = 1


def request(cluster, method, path, body=None, key=None):
    """Asks the nodes in turn until one decides."""
    nodes = itertools.cycle(cluster.nodes)

    def decided():
        response = next(nodes).try_request(method, path, body, {"Idempotency-Key": key} if key else None, timeout=5)
        return response if response is not None and response.status not in (503, 504) else None

    return wait_for(decided, f"a response to {method} {path}")


@contextlib.contextmanager
def noting_stalls(cluster, journal):
    """Renews a lock all the time. A busy machine stalls the service and changes its leader too, which the audit has to know."""
    schedule, is_done = unique("probe"), threading.Event()
    token = request(cluster, "POST", f"/locks/{schedule}", {"holder": "probe", "ttl_ms": 3600000}, schedule).json["token"]

    def probe():
        nodes = itertools.cycle(cluster.nodes)
        node, leader, served_at = next(nodes), None, time.time()
        while not is_done.wait(0.1):
            response = node.try_request("POST", f"/locks/{schedule}/renew", {"token": token}, timeout=STALL_S)
            if response is None or response.status != 200:
                node = next(nodes)
                continue
            now, named = time.time(), response.headers.get("baton-leader")
            if now - served_at > STALL_S or leader not in (None, named):
                journal.faults.append(Fault("stall", None, served_at, now))
            leader, served_at = named, now

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        probing = pool.submit(probe)
        try:
            yield
        finally:
            is_done.set()
        probing.result()
