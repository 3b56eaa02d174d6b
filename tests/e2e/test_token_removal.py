"""What a reload of the tokens does to requests that are under way, at the leader and through a follower."""

import signal

import marks
from clients import Reader, Waiter, wait_waiting
from harness import Cluster, equal, wait_for
from test_tokens import Guarded, TokenFile, bearer


def reload_tokens(cluster: Cluster, tokens: TokenFile) -> None:
    """Until every node has the file as it is now. A node with the old one takes the new marker for unknown."""
    marker = bearer(tokens.add(f"marker{len(tokens.secrets)}", "read"))
    for node in cluster.nodes:
        node.signal(signal.SIGHUP)
        wait_for(lambda node=node: node.request("GET", "/cluster", headers=marker).status == 200, "the reload", nodes=[node])


@marks.quick
def test_a_removed_token_ends_its_waiters_and_streams():
    tokens = TokenFile()
    removed, narrowed, widened = (tokens.add(name, "lock", "a*") for name in ("removed", "narrowed", "widened"))
    with Guarded(tokens) as cluster:
        leader, follower = cluster.start().leader(), cluster.followers()[0]
        held = leader.acquire("a").json["token"]
        losers = [
            (Waiter(node, "a", f"{node.name}-{status}-{key}", key=key and f"{node.name}-{status}", secret=secret), status)
            for node in (leader, follower)
            for secret, status in ((removed, 401), (narrowed, 403))
            for key in (None, "keyed")
        ]
        wait_waiting(leader, "a", len(losers))
        with (
            Waiter(follower, "a", "winner", secret=widened) as winner,
            Reader(leader, secret=removed) as here,
            Reader(follower, secret=removed) as there,
        ):
            wait_waiting(leader, "a", len(losers) + 1)
            del tokens.lines["removed"]
            tokens.lines["narrowed"] = tokens.lines["narrowed"].replace(" a* ", " b* ")
            tokens.lines["widened"] = tokens.lines["widened"].replace(" a* ", " a*,b* ")
            reload_tokens(cluster, tokens)
            for waiter, status in losers:
                equal(waiter.answer().status, status, waiter.holder)
            wait_for(lambda: here.over and there.over, "the streams of the removed token have ended")
            wait_waiting(leader, "a", 1)
            leader.release("a", held)
            equal(winner.granted()["holder"], "winner", "a changed token that still allows the request")
