"""Nothing acknowledged is lost."""

import time

import marks
from harness import Cluster, check, check_held, end_load, equal, run_load, served, wait_for


def test_restarting_one_node_after_the_other():
    with Cluster() as cluster:
        cluster.start()
        loads = run_load(cluster.nodes)
        for node in cluster.nodes:
            equal(node.stop(), 0, f"{node.name}'s exit code")
            node.start()
            cluster.wait_ready()
        granted = end_load(loads)
        for node in cluster.nodes:
            check_held(node, granted)
        return f"{len(granted)} grants"


@marks.unsanitized
@marks.takes(15)
def test_kill_9_of_any_one_of_three_loses_nothing():
    with Cluster() as cluster:
        cluster.start()
        granted = {}
        for victim in ("leader", "n1", "n2", "n3"):
            node = cluster.leader() if victim == "leader" else cluster[victim]
            loads = run_load(cluster.nodes)
            wait_for(lambda: all(len(load.granted) > 30 for load in loads), "load runs")
            node.kill()
            before = sum(len(load.granted) for load in loads)
            wait_for(lambda: sum(len(load.granted) for load in loads) > before + 50, "the others go on")
            node.start()
            cluster.wait_ready()
            granted.update(end_load(loads))
        equal(len(set(granted.values())), len(granted), "different tokens")
        for node in cluster.nodes:
            check_held(node, granted)
        return f"{len(granted)} grants"


@marks.takes(15)
def test_kill_9_of_all_three_brings_everything_back_and_nothing_ends_early():
    with Cluster() as cluster:
        cluster.start()
        leader, follower = cluster.leader(), cluster.followers()[0]
        equal(leader.request("PUT", "/schedules/short", {"safety_margin_ms": 0}).status, 200, "policy")
        began = time.monotonic()
        short = leader.acquire("short", ttl_ms=8000).json
        done = leader.acquire("often", occurrence="2026-01-01T00:00:00Z").json["token"]
        equal(leader.release("often", done, "succeeded").status, 200, "release")
        running = follower.acquire("often", occurrence="2026-01-02T00:00:00Z", key="mine").json["token"]
        loads = run_load(cluster.nodes)
        wait_for(lambda: all(len(load.granted) > 30 for load in loads), "load runs")
        cluster.kill()
        killed = time.monotonic()
        granted = end_load(loads)
        for node in cluster.nodes:
            node.start()
        cluster.wait_ready()
        for node in cluster.nodes:
            holders = wait_for(lambda: served(node.try_request("GET", "/locks/short")), f"{node.name} answers").json["holders"]
            over = time.monotonic() - began >= 8  # on a busy machine all this may take longer than the lock lives
            check(over or [holder["token"] for holder in holders] == [short["token"]], f"the short lock became {holders}")
            check_held(node, {**granted, "often": running})
        answer = leader.acquire("often", holder="x", occurrence="2026-01-01T00:00:00Z")
        equal((answer.status, answer.code), (409, "occurrence_done"), "the occurrence that ran")
        equal(follower.acquire("often", occurrence="2026-01-02T00:00:00Z", key="mine").json["token"], running, "the key")
        last = max([*granted.values(), running])

        def granted_again():
            answer = leader.acquire("short", holder="next", key="next")
            return answer if answer.status == 201 else None

        again = wait_for(granted_again, "the short lock ends", 60, pause=0.1)
        ended = time.monotonic()
        check(ended - began >= 8, f"it ended after {ended - began:.3f} s, but was granted for 8")
        check(again.json["token"] > last, "tokens grow")
        return f"{len(granted)} grants; the 8 s lock ended {ended - began:.1f} s after it was asked for, {ended - killed:.1f} s after the kill"
