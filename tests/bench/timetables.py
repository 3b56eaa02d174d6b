"""How long the leader's loop stands still while the most timetables that a cluster takes are all due in the same second."""

import datetime
import json
import time
import zoneinfo
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from crowd import Crowd
from harness import STARTED, Cluster, Node, equal, unique, wait_for
from stalls import TELLING, Turns
from test_metrics import Scrape

TIMETABLES = 100000
WINDOW_S = 10
GRACE_S = 2  # between the end of a window and its record
ZONES = ("UTC", "Europe/Berlin", "America/New_York", "Asia/Kolkata", "Australia/Lord_Howe")
DAYS = ("* * mon-fri", "* * *", "1,15 * *", "* * sat,sun", "L * *", "* jan,jul *", "* * tue#2")


def idle_expressions(count: int, zone: str, minute: int = 15) -> list[str]:
    """Expressions for a list. None of them fires within two hours from now."""
    hour = datetime.datetime.now(zoneinfo.ZoneInfo(zone)).hour
    return [f"{minute} {(hour + 3 + 2 * number) % 24} {days}" for number, days in enumerate(DAYS[:count])]


@dataclass(frozen=True)
class Scene:
    period_s: int
    cron_of: Callable[[int, str], str]  # from a timetable's number and zone
    rounds_max: int

    def body_of(self, number: int) -> dict[str, str | int]:
        zone = ZONES[number % len(ZONES)]
        return {"cron": self.cron_of(number, zone), "timezone": zone, "window_ms": WINDOW_S * 1000}

    def put_bytes(self, number: int) -> bytes:
        text = json.dumps(self.body_of(number))
        return f"PUT {path_of(number)} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode()


SCENES = {
    "timetables": Scene(30, lambda *_: "*/30 * * * * *", 5),
    "lists": Scene(60, lambda number, zone: "; ".join(["* * * * *", *idle_expressions(7, zone, number % 59)]), 2),  # a list has no seconds
}


def path_of(number: int) -> str:
    return f"/schedules/schedule-{number:07}/timetable"


def declare_all(leader: Node, scene: Scene) -> None:
    with Crowd(leader.http_port, 64) as crowd:
        equal(crowd.ask(map(scene.put_bytes, range(TIMETABLES)), depth=16), {200: TIMETABLES}, "answers")
    refusal = leader.request("PUT", path_of(TIMETABLES), scene.body_of(0))
    equal((refusal.status, refusal.code), (507, "capacity"), "one timetable more")


def count_missed(leader: Node) -> float:
    return sum(count for (name, _), count in Scrape(leader).values.items() if name == "baton_firings_missed_total")


def one_firing(leader: Node, period_s: int) -> dict[str, float]:
    """Every timetable opens a firing and records it as missed, while a client takes and releases locks."""
    due = (time.time() + 1) // period_s * period_s + period_s
    time.sleep(max(0, due - 0.5 - time.time()))
    before, turns, latencies = count_missed(leader), Turns(leader), []

    def all_are_missed() -> bool:
        for _ in range(10):
            name, began = unique("client"), time.monotonic()
            token = leader.acquire(name).json["token"]
            latencies.append(time.monotonic() - began)
            equal(leader.release(name, token).status, 200, "release")
        return count_missed(leader) >= before + TIMETABLES

    wait_for(all_are_missed, "every firing is recorded as missed", 120, pause=0.1)
    return {"closed_in_s": time.time() - due - WINDOW_S - GRACE_S, "slowest_acquire_ms": max(latencies) * 1000} | turns.end()


def rounds_of(scene: Scene, rounds: int) -> Iterator[dict[str, float]]:
    with Cluster(flags=TELLING) as cluster:
        leader = cluster.start().leader()
        declare_all(leader, scene)
        for _ in range(min(rounds, scene.rounds_max)):
            yield one_firing(leader, scene.period_s)


def measure(rounds: int) -> dict[str, dict[str, list[float]]]:
    """In the form of stalls.measure."""
    results = {}
    for title, scene in SCENES.items():
        STARTED.clear()  # whose logs a failure shows
        seen = list(rounds_of(scene, rounds))
        results[title] = {name: [one[name] for one in seen] for name in seen[0]}
    return results
