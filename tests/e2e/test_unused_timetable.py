"""The event of a timetable that the service deletes. A real node sends it, so that it is validated against the OpenAPI file."""

import pathlib

import harness
import marks
from clients import Reader
from harness import Cluster, equal, unique, wait_for
from test_clocks import DAY_S, Clock


@marks.unsanitized
def test_a_timetable_that_nobody_asks_for_is_deleted_as_unused() -> None:
    clock = Clock(pathlib.Path(harness.ROOT, unique("clock")).as_posix())
    with Cluster(1) as cluster:
        (node,) = cluster.start(env=clock.environment()).nodes
        equal(node.request("PUT", "/schedules/old/timetable", {"cron": "0 3 * * *", "holder": "web-1"}).status, 200, "the declaration")
        clock.set(3 * DAY_S)
        wait_for(lambda: any(one["state"] == "missed" for one in node.request("GET", "/schedules/old/firings").json["firings"]), "a miss")
        with Reader(node, "types=timetable") as reader:
            clock.set(50 * DAY_S)
            equal(reader.wait_kind("timetable")[0].data["unused"], True, "the event")
