"""A token's quotas of schedules, waiters and event streams: through every node, across a restart and a reload, and without harm to others."""

import concurrent.futures

import marks
from clients import Reader, Waiter, wait_waiting
from harness import Answer, Node, check, equal, wait_for
from test_token_removal import reload_tokens
from test_tokens import Guarded, TokenFile, bearer

HOUR = 3600000


def set_quota(tokens: TokenFile, name: str, quota: str) -> None:
    fields = [field for field in tokens.lines[name].split() if "=" not in field]
    tokens.lines[name] = " ".join([*fields, quota])
    tokens.write()


def acquire(node: Node, secret: str, schedule: str, **fields: object) -> Answer:
    return node.request("POST", f"/locks/{schedule}", {"holder": "h", "ttl_ms": 600000, **fields}, bearer(secret))


def check_refusal(answer: Answer, code: str, quota: str) -> None:
    equal(answer.code, code, f"beyond {quota}")
    check(quota in answer.json["detail"] and "--tokens" in answer.json["detail"], f"it names the quota: {answer}")


@marks.quick
def test_the_quota_of_schedules_holds_in_the_whole_cluster():
    tokens = TokenFile()
    limited, other = tokens.add("limited", "lock", "a.*,c.*"), tokens.add("other", "lock", "b.*")
    set_quota(tokens, "limited", "max_schedules=5")
    with Guarded(tokens) as cluster:
        nodes = cluster.start().nodes
        names = [f"{'ac'[i % 2]}.{i}" for i in range(18)]
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            answers = list(pool.map(lambda i: acquire(nodes[i % 3], limited, names[i], wait_ms=i % 4 * 9000), range(18)))
        equal(sorted(answer.status for answer in answers), [201] * 5 + [507] * 13, "concurrent acquires through all nodes")
        equal(acquire(nodes[0], other, "b.1").status, 201, "another token")

        cluster.stop()
        cluster.start()
        for node in nodes:
            check_refusal(acquire(node, limited, "a.new"), "capacity", "max_schedules=5")
        lock = next(answer.json for answer in answers if answer.status == 201)
        path, token = f"/locks/{lock['schedule_id']}", lock["token"]
        equal(nodes[1].request("POST", f"{path}/renew", {"token": token}, bearer(limited)).status, 200, "a renewal")
        equal(nodes[2].request("DELETE", f"{path}?token={token}", headers=bearer(limited)).status, 200, "a release")
        equal(acquire(nodes[0], limited, lock["schedule_id"]).status, 201, "an existing schedule")

        set_quota(tokens, "limited", "max_schedules=6")
        reload_tokens(cluster, tokens)
        equal([acquire(nodes[1], limited, name).status for name in ("a.6th", "c.7th")], [201, 507], "a raised quota")


@marks.quick
def test_the_quota_of_waiters_holds_on_every_node():
    tokens = TokenFile()
    limited, other = tokens.add("limited", "lock"), tokens.add("other", "lock")
    set_quota(tokens, "limited", "max_waiters=2")
    with Guarded(tokens) as cluster:
        leader, follower = cluster.start().leader(), cluster.followers()[0]
        leader.acquire("a", holder="first")
        waiters = [Waiter(node, "a", f"{node.name}-{i}", secret=limited) for node in (leader, follower) for i in range(2)]
        wait_waiting(leader, "a", 4)
        for node in (leader, follower):
            check_refusal(acquire(node, limited, "a", wait_ms=HOUR), "overloaded", "max_waiters=2")
            equal(acquire(node, limited, f"free-{node.name}", wait_ms=HOUR).status, 201, "an acquire that need not wait")
        waiters.append(Waiter(follower, "a", "other", secret=other))
        wait_waiting(leader, "a", 5)

        set_quota(tokens, "limited", "max_waiters=3")
        reload_tokens(cluster, tokens)
        waiters.append(Waiter(leader, "a", "third", secret=limited))
        wait_waiting(leader, "a", 6)
        check_refusal(acquire(leader, limited, "a", wait_ms=HOUR), "overloaded", "max_waiters=3")

        waiters.pop(0).hang_up()
        wait_waiting(leader, "a", 5)
        waiters.append(Waiter(leader, "a", "successor", secret=limited))
        wait_waiting(leader, "a", 6)
        for waiter in waiters:
            waiter.hang_up()


@marks.quick
def test_the_quota_of_event_streams():
    tokens = TokenFile()
    limited, other = tokens.add("limited", "read"), tokens.add("other", "read")
    set_quota(tokens, "limited", "max_schedules=1 max_waiters=1 max_streams=2")
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().leader()
        with Reader(node, secret=limited), Reader(node, secret=limited):
            check_refusal(node.request("GET", "/events", None, bearer(limited)), "overloaded", "max_streams=2")
            equal(node.request("GET", "/events", None, bearer(other)).status, 200, "another token")
        wait_for(lambda: node.request("GET", "/events", None, bearer(limited)).status == 200, "a closed stream frees its place")
