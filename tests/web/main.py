"""Starts the clusters that the browser looks at (with the harness of tests/e2e), and node with the tests themselves.

Those ask for what only this side can do, a line each on their output, `> ORDER {…}`, and read the answer, JSON, from their input.
All other lines are for people.
"""

import json
import os
import pathlib
import signal
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "e2e"))

import certificates  # noqa: E402
import harness  # noqa: E402
import marks  # noqa: E402
import reverse_proxy  # noqa: E402
import scene  # noqa: E402
import worker  # noqa: E402
from test_disk import LedFromSmallDisk  # noqa: E402
from test_tokens import Guarded, TokenFile  # noqa: E402


class Orders:
    """One method for each order; what it returns is the answer."""

    def __init__(self):
        self.clusters = []

    def _begin(self, cluster):
        self.clusters.append(cluster)
        cluster.start()
        nodes = {node.name: f"http://127.0.0.1:{node.http_port}" for node in cluster.nodes}
        return {"cluster": len(self.clusters) - 1, "nodes": nodes, "leader": cluster.leader().name}

    def cluster(self, plays):
        begun = self._begin(harness.Cluster(key=True, flags=["--fleetlock"]))
        if plays:
            scene.play(self.clusters[-1].leader())
        return begun

    def single(self):
        return self._begin(harness.Cluster(1))

    def guarded(self):
        tokens = TokenFile()
        reader = tokens.add("reader", "read")
        team = tokens.add("team", "read", "web.*")
        return {**self._begin(Guarded(tokens, size=1)), "admin": tokens.secrets["root"], "reader": reader, "team": team}

    def small_disk(self):
        return self._begin(LedFromSmallDisk())

    def proxied(self):
        """One node behind nginx and haproxy. Returns the port of each configuration."""
        cluster = harness.Cluster(1)
        begun = self._begin(cluster)
        node = cluster.nodes[0]
        proxies = {
            "bare": reverse_proxy.Nginx(node),
            "buffering": reverse_proxy.Nginx(node, reverse_proxy.BUFFERING),
            "subPath": reverse_proxy.Haproxy(node, reverse_proxy.HAPROXY_SUB_PATH),
        }
        return {"at": begun["nodes"]["n1"], **{name: proxy.http_port for name, proxy in proxies.items()}}

    def tls_proxy(self, cluster: int) -> int:
        """The port of an nginx that serves the first node as https://baton.test, configured as the manual has it."""
        certificate = certificates.Issuer("dashboard").issue("DNS:baton.test")
        return reverse_proxy.Nginx(self.clusters[cluster].nodes[0], reverse_proxy.DOCUMENTED, certificate).http_port

    def fill_disk(self, cluster):
        self.clusters[cluster].fill()

    def free_disk(self, cluster):
        self.clusters[cluster].free()

    def many(self, cluster, count):
        scene.many_policies(self.clusters[cluster].leader(), count)

    def kill(self, cluster, name):
        self.clusters[cluster][name].kill()

    def signal(self, cluster: int, name: str, which: str) -> None:
        self.clusters[cluster][name].signal(signal.Signals[which])

    def remove_token(self, cluster: int, name: str) -> None:
        tokens = self.clusters[cluster].tokens
        del tokens.lines[name]
        tokens.write()

    def narrow_token(self, cluster: int, name: str, prefixes: str) -> None:
        tokens = self.clusters[cluster].tokens
        tokens.lines[name] = tokens.lines[name].replace(" * ", f" {prefixes} ")
        tokens.write()

    def promote_token(self, cluster: int, name: str) -> None:
        tokens = self.clusters[cluster].tokens
        tokens.lines[name] = tokens.lines[name].replace(" read ", " admin ")
        tokens.write()

    def start(self, cluster, name):
        self.clusters[cluster][name].start().wait_ready()


def main():
    harness.BATOND = os.path.abspath(sys.argv[1])
    harness.TIMEOUTS = worker.TIMEOUTS
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, worker.interrupt)
    orders = Orders()
    command = ["node", str(HERE / "tests.mjs"), *sys.argv[2:]]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, encoding="utf-8") as tests:
        harness.PROCESSES.append(tests)
        for line in tests.stdout:
            if line.startswith("> "):
                name, _, named = line[2:].partition(" ")
                try:
                    answer = getattr(orders, name)(**json.loads(named))
                except marks.Skip as skip:
                    answer = {"skip": str(skip)}
                print(json.dumps(answer), file=tests.stdin, flush=True)
            else:
                print(line, end="", flush=True)
    sys.exit(tests.returncode)


if __name__ == "__main__":
    main()
