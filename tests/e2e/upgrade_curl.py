"""Hosts that run the crontab line of 1.0.0's README during an upgrade, and the audit of their runs.

Each host asks the node that it is named after. That name is also its default holder, so the job's journal can be compared with the ledger.
"""

import concurrent.futures
import threading
import time

import ledger
from harness import Cluster, Node, equal, wait_for
from test_curl_guide import Job, run

PERIOD_S = 6
# With a TTL of 1 s instead of an hour.
LINE = (
    r"r=$(curl -sSm 10 -w \%{http_code} 127.0.0.1:7420/locks/nightly -d ttl=1s -d cron='0 3 * * *' -d timezone=UTC -d release=no); "
    'case $r in *201) /usr/local/bin/backup;; *409) ;; *) echo "$r";; esac'
)


class CurlHosts:
    """Stands in for cron: at each firing, all hosts start the line at once."""

    def __init__(self, cluster: Cluster) -> None:
        self.job = Job(LINE, cron=f"*/{PERIOD_S} * * * * *")
        equal(cluster.nodes[0].request("PUT", f"/schedules/{self.job.id}", {"safety_margin_ms": 0}).status, 200, "a policy that allows the short TTL")
        self.commands = {node.name: self.job.command(node.name, node.http_port) for node in cluster.nodes}
        self.outputs: dict[int, dict[str, str]] = {}  # what cron would mail, by firing and host
        self.ending = threading.Event()
        self.pool = concurrent.futures.ThreadPoolExecutor(1 + len(self.commands))
        self.cron = self.pool.submit(self.run_cron)

    def close(self) -> None:
        self.ending.set()
        concurrent.futures.wait([self.cron])
        self.pool.shutdown()

    def run_cron(self) -> None:
        at = (int(time.time()) // PERIOD_S + 1) * PERIOD_S
        while not self.ending.wait(at - time.time()):
            results = self.pool.map(run, self.commands.values())
            self.outputs[at] = {host: output for host, (_, output) in zip(self.commands, results, strict=True)}
            at += PERIOD_S

    def next_firing(self) -> list[str]:
        """Waits until all hosts have asked for the next firing, and returns those that printed an error."""
        at = (int(time.time()) // PERIOD_S + 1) * PERIOD_S
        wait_for(lambda: at in self.outputs, "the hosts ask for the next firing")
        return [host for host, output in self.outputs[at].items() if output]

    def audit(self, node: Node) -> str:
        """Each firing ran on one host, which the ledger names as the holder of a success."""
        self.ending.set()
        self.cron.result()

        def recorded() -> list[tuple[str | None, str | None]]:
            firings = {ledger.seconds(each["planned_at"]): each for each in ledger.firings(node, self.job.id)}
            return [(firings.get(at, {}).get("state"), firings.get(at, {}).get("holder")) for at in self.outputs]

        wait_for(lambda: recorded()[-1][0] != "running", "the last lock expires")
        equal(recorded(), [("succeeded", host) for host in self.job.runs()], f"the ledger, after the hosts printed {self.outputs}")
        return f"{len(self.outputs)} firings"
