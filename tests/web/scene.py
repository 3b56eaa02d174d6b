"""What the dashboard is to show: real locks, runs that ended in every way, policies, groups, freezes and hosts."""

import concurrent.futures
import http.client
import time

from harness import equal, wait_for

AT_ONCE = 50

# What a page must never take for markup. Holders and reasons are anybody's text.
HOSTILE_HOLDER = "<img/src=x/onerror=document.title='hit'>"
HOSTILE_REASON = "</li><script>document.title = 'hit'</script><b>bold</b>"
HOSTS = ("host-a", "host-b", "host-c", "db-primary.example.org")


def run(node, schedule, holder, outcome, **fields):
    token = node.acquire(schedule, holder, 1200000, **fields).json["token"]
    time.sleep(0.005)  # a run must outlast an estimate of 1 ms, also on a fast disk
    equal(node.release(schedule, token, outcome).status, 200, f"{schedule} {outcome}")


def policies(node):
    for schedule, fields in {
        "nightly-backup": {"estimated_duration_ms": 600000, "expected_every_ms": 86400000, "description": "All databases, to tape"},
        "compaction": {"estimated_duration_ms": 1, "safety_margin_ms": 0, "max_attempts": 3, "group": "heavy-io"},
        "reports": {"expected_every_ms": 1, "description": HOSTILE_REASON},
        "rotate-certs": {"estimated_duration_ms": 5000, "max_attempts": 5},
        "cleanup": {"safety_margin_ms": 0},
        "db-dump": {},
        "vacuum": {"slots": 2, "group": "heavy-io"},
    }.items():
        equal(node.request("PUT", f"/schedules/{schedule}", fields).status, 200, f"policy of {schedule}")


def hosts(node):
    """db-8 has stopped. db-9 runs a job and sends no further heartbeat, so it goes down."""
    agent = {"agent": "main", "version": "0.9.9", "jobs": ["db-dump", "reindex"]}
    unstartable = [{"id": "db-dump", "message": "<b>pg_dump</b>: not found"}]
    stopped = {"host": "db-8", "cannot_start": unstartable}
    for fields in (stopped, {**stopped, "stopping": True}, {"host": "db-9"}):
        equal(node.request("POST", "/heartbeats", {**agent, **fields}).status, 200, f"the heartbeat of {fields['host']}")
    equal(node.acquire("reindex", "db-9", 3600000).status, 201, "the lock of db-9")


def play(node):
    """Some seconds of a cluster's life. Afterwards three locks are held for long, one by somebody with a hostile name."""
    equal(node.request("PUT", "/groups/heavy-io", {"slots": 4}).status, 200, "group")
    policies(node)
    hosts(node)
    for number, holder in enumerate(HOSTS * 2):
        run(node, "nightly-backup", holder, "succeeded", occurrence=f"2026-01-0{number + 1}T02:00:00Z")
        run(node, "compaction", HOSTS[number % 2], "failed" if number % 3 == 0 else "succeeded", occurrence=str(number))
    for number in range(17):  # one more than is kept, of a schedule without a policy
        run(node, "ship-logs", HOSTS[number % 3], "succeeded")
    run(node, "rotate-certs", "host-b", "failed", occurrence="first")
    run(node, "rotate-certs", "host-c", "abandoned", occurrence="second")
    equal(node.acquire("cleanup", "host-c", 300).status, 201, "a lock that runs out")
    equal(node.acquire("vacuum", "host-a", 3600000, occurrence="vacuum-1").status, 201, "a long lock")
    equal(node.acquire("mirror", HOSTILE_HOLDER, 1800000, metadata={"pid": "<i>1</i>"}).status, 201, "a hostile lock")
    freeze = {"actor": "alice", "reason": HOSTILE_REASON, "ttl_ms": 7200000}
    equal(node.request("PUT", "/freezes/db-*", freeze).status, 200, "a freeze")
    wait_for(lambda: not node.status("cleanup").json["held"], "it has run out")


def many_policies(node, count):
    """`count` more schedules; what is asked for at once becomes durable at once."""

    def put(first):
        connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=30)
        for number in range(first, count, AT_ONCE):
            connection.request("PUT", f"/schedules/many.{number:05}", b'{"estimated_duration_ms": 60000}')
            answer = connection.getresponse()
            answer.read()
            equal(answer.status, 200, f"policy {number}")
        connection.close()

    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        list(pool.map(put, range(AT_ONCE)))
