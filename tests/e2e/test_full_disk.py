"""A cluster with one full disk keeps granting locks, and the log that a snapshot leaves behind is bounded in bytes."""

import os

import marks
from disks import MIB, big_entries, memory, single
from harness import check, check_held, equal, unique, wait_for
from test_bounds import LIMIT, resident, snapshots_taken
from test_disk import LedFromSmallDisk


@marks.root
def test_a_full_leader_hands_over_and_is_not_elected_again():
    with LedFromSmallDisk(small=["n1"]) as cluster:
        full = cluster.start()["n1"]
        granted = {"kept": full.acquire("kept", ttl_ms=600_000).json["token"]}
        cluster.fill()
        wait_for(lambda: cluster.leader() is not full, "another node leads", nodes=cluster.nodes)
        wait_for(lambda: full.acquire(unique("new")).status == 201, "locks are granted, also through n1")
        check("stepping down because the disk reserve is exhausted" in full.log, f"n1 says why: {full.log}")
        equal(full.request("POST", "/cluster/transfer", {"to": "n1"}).status, 409, "a transfer to n1")

        cluster.leader().kill()  # n1 has the lowest id, so with space it would be the successor
        wait_for(lambda: full.acquire(unique("new")).status == 201, "the third node grants locks", nodes=[full])
        check_held(full, granted)

        cluster.free()
        wait_for(lambda: full.request("POST", "/cluster/transfer", {"to": "n1"}).status == 202, "n1 may lead again")
        wait_for(lambda: cluster.leader() is full, "n1 leads")


@marks.long
@marks.unsanitized
def test_the_log_behind_a_snapshot_is_bounded_in_bytes():
    """600 entries are fewer than LIMIT_SNAPSHOT_TRAILING, and take 150 MiB."""
    node = single(os.path.join(memory(), unique("trailing"))).start()
    try:
        node.wait_ready()
        idle = resident(node)
        for taken in range(8):
            big_entries(node, 75)
            wait_for(lambda: snapshots_taken(node) > taken, "a snapshot", nodes=[node])  # noqa: B023
        segment, trailing = LIMIT["SEGMENT_BYTES"], LIMIT["SNAPSHOT_TRAILING_BYTES"]
        in_memory = resident(node) - idle
        equal(node.stop(), 0, "exit code")
        on_disk = sum(entry.stat().st_size for entry in os.scandir(os.path.join(node.directory, "log")))
        note = f"{on_disk // MIB} MiB of log on disk, {in_memory // MIB} MiB more in memory"
        # Besides the trailing log: the entries of up to two rounds, partly used segments at both ends, and the next one.
        check(on_disk <= trailing + 6 * segment, note)
        check(in_memory <= trailing + 4 * segment, note)
        return note
    finally:
        node.kill()
        node.wipe()
