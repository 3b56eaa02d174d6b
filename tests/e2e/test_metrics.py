"""GET /metrics: read line by line, checked by promtool, and scraped by a real Prometheus."""

import pathlib
import re
import signal
import socket
import statistics
import subprocess
import time

import cpu
import marks
import metrics_page
from crowd import Crowd
from harness import RULES, Cluster, check, equal, leader_and_follower, post_bytes, unique, wait_for
from prometheus import Prometheus, tool

SAMPLE = re.compile(r'^([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\{(.*)\})? (-?[0-9.e+]+|\+Inf|NaN)$')
LABEL = re.compile(r'([a-zA-Z_][a-zA-Z0-9_]*)="((?:[^"\\]|\\.)*)"(?:,|$)')


class Exposition:
    """A text of metrics: `types` by family, `values` by (name, labels)."""

    def __init__(self, text: str):
        self.text = text
        check(self.text.endswith("\n"), "the last line is a whole one")
        self.types, self.helps, self.values = {}, {}, {}
        for line in self.text.splitlines():
            self.read(line)

    def read(self, line):
        if line.startswith("# "):
            kind, name, rest = line[2:].split(" ", 2)
            table = {"TYPE": self.types, "HELP": self.helps}[kind]
            check(name not in table, f"{kind} of {name} comes once")
            table[name] = rest
            return
        found = SAMPLE.match(line)
        check(found, f"not a sample: {line!r}")
        labels = tuple(sorted(LABEL.findall(found[2] or "")))
        check((found[1], labels) not in self.values, f"a series comes once: {line!r}")
        self.values[found[1], labels] = float(found[3])

    def get(self, name, **labels):
        return self.values.get((name, tuple(sorted((key, str(value)) for key, value in labels.items()))), 0)

    def has(self, name, **labels):
        return (name, tuple(sorted(labels.items()))) in self.values

    def labels(self) -> set[tuple[str, str]]:
        """Each family with each label that its series have."""
        families = {f"{family}{ending}": family for family in self.types for ending in ("", "_bucket", "_sum", "_count")}
        return {(families[name], label) for name, pairs in self.values for label, _ in pairs if label != "le"}


class Scrape(Exposition):
    """What one node says now."""

    def __init__(self, node):
        answer = node.request("GET", "/metrics")
        equal(answer.status, 200, "status")
        equal(answer.headers["content-type"], "text/plain; version=0.0.4; charset=utf-8", "content type")
        super().__init__(answer.body.decode())


def total(nodes, name, **labels):
    return sum(Scrape(node).get(name, **labels) for node in nodes)


def check_helps(scrape: Scrape) -> None:
    equal(set(scrape.helps), set(scrape.types), "each with its help")
    for name, text in scrape.helps.items():
        check(re.fullmatch(r"[A-Z0-9]\S* .+\.", text), f"the help of {name} is a sentence: {text!r}")
    equal(len(set(scrape.helps.values())), len(scrape.helps), "distinct help texts")


def check_metrics_used(scrape: Scrape) -> None:
    """`scrape` is a leader's."""
    top = pathlib.Path(__file__).resolve().parents[2]
    known = set(scrape.types) | {f"{name}_bucket" for name, kind in scrape.types.items() if kind == "histogram"}
    for path in ("deploy/prometheus/alerts.yaml", "deploy/grafana/baton.json"):
        used = set(re.findall(r"\b(?:baton|process)_\w+", (top / path).read_text(encoding="utf-8")))
        check(used, f"{path} uses metrics")
        equal(used - known, set(), f"metrics in {path} that no node has")


def test_alerts_and_dashboard_use_only_metrics_that_exist() -> None:
    leader, _ = leader_and_follower()
    check_metrics_used(Scrape(leader))


def test_the_manual_lists_the_metrics_of_nodes() -> None:
    """test_monitoring.py compares the labels, on a cluster that has TLS and a series of every family."""
    needs_tls = {("baton_tls_certificate_expiry_timestamp_seconds", "gauge")}
    for node in leader_and_follower():
        scrape = Scrape(node)
        headings = (metrics_page.NODE, metrics_page.LEADER) if scrape.get("baton_raft_is_leader") else (metrics_page.NODE,)
        listed = metrics_page.types(*headings) - needs_tls
        equal(set(scrape.types.items()) ^ listed, set(), f"differences from {metrics_page.PAGE}")


@marks.other_programs
def test_promtool_finds_nothing():
    promtool = tool("promtool")
    for node in leader_and_follower():
        node.acquire(unique("metrics"))  # so that there are series of HTTP
        scrape = Scrape(node)
        check_helps(scrape)
        result = subprocess.run([promtool, "check", "metrics"], input=scrape.text, capture_output=True, text=True, check=False)
        equal((result.returncode, result.stdout + result.stderr), (0, ""), "promtool")


def test_histograms_are_cumulative_and_add_up():
    for node in leader_and_follower():
        node.acquire(unique("metrics"))
        scrape = Scrape(node)
        for family, kind in scrape.types.items():
            if kind != "histogram":
                continue
            series = {}
            for (name, labels), value in scrape.values.items():
                if name == f"{family}_bucket":
                    rest = tuple(pair for pair in labels if pair[0] != "le")
                    series.setdefault(rest, []).append((float(dict(labels)["le"]), value))
            check(series, f"{family} has series")
            for labels, buckets in series.items():
                bounds, counts = zip(*buckets)
                equal(list(bounds), sorted(bounds), "bounds ascend")
                equal(list(counts), sorted(counts), "counts are cumulative")
                equal(bounds[-1], float("inf"), "the last bound")
                equal(scrape.values[f"{family}_count", labels], counts[-1], "count")
                check(scrape.values[f"{family}_sum", labels] >= 0, "sum")


def test_what_is_answered_moves_its_counters():
    with Cluster() as cluster:
        cluster.start()
        for node in (cluster.leader(), cluster.followers()[0]):
            other = next(each for each in cluster.nodes if each is not node)
            before, elsewhere = Scrape(node), Scrape(other)
            schedule, key = unique("count"), unique("key")
            token = node.acquire(schedule, key=key).json["token"]
            equal(node.acquire(schedule, key=key).status, 201, "repeated")
            equal(node.acquire(schedule, holder="x").status, 409, "held")
            equal(node.acquire(schedule, ttl_ms=1).status, 422, "too short")
            equal(node.renew(schedule, token).status, 200, "renew")
            equal(node.release(schedule, token).status, 200, "release")
            equal(node.release(schedule, token).status, 200, "the same again")
            equal(node.acquire(schedule).status, 201, "acquire")
            revoke = {"reason": "r", "actor": "a"}
            equal(node.request("POST", f"/locks/{schedule}/revoke", revoke).status, 200, "revoke")
            equal(node.request("POST", f"/locks/{schedule}/revoke", revoke).status, 200, "the same again")
            equal(node.request("POST", "/nowhere").status, 404, "nowhere")
            after = Scrape(node)

            def moved(name, **labels):
                return after.get(name, **labels) - before.get(name, **labels)

            results = {result: moved("baton_lock_acquire_total", result=result) for result in
                       ("granted", "repeated", "lock_held", "ttl_too_short", "unavailable", "unknown", "capacity")}
            equal(results, {"granted": 2, "repeated": 1, "lock_held": 1, "ttl_too_short": 1, "unavailable": 0, "unknown": 0,
                            "capacity": 0}, "acquires")
            equal(moved("baton_lock_renewals_total"), 1, "renewals")
            equal(moved("baton_lock_releases_total"), 1, "releases")
            equal(moved("baton_lock_revocations_total"), 1, "revocations")
            route = {"method": "POST", "route": "/locks/{schedule_id}"}
            equal(moved("baton_http_requests_total", code=201, **route), 3, "answers with 201")
            equal(moved("baton_http_requests_total", code=409, **route), 1, "answers with 409")
            equal(moved("baton_http_requests_total", code=422, **route), 1, "answers with 422")
            equal(moved("baton_http_request_duration_seconds_count", **route), 5, "durations")
            check(moved("baton_http_request_duration_seconds_sum", **route) > 0, "they took time")
            equal(moved("baton_http_requests_total", method="POST", route="none", code=404), 1, "nowhere")
            for name in ("baton_lock_renewals_total", "baton_lock_releases_total", "baton_lock_revocations_total"):
                equal(Scrape(other).get(name), elsewhere.get(name), f"{name} of a node that answered nothing")
            equal(moved("baton_lock_forced_releases_total"), 0, "nothing was forced")
            equal(node.request("POST", f"/locks/{schedule}/revoke", {**revoke, "force": True}).status, 200, "by force")
            equal(Scrape(node).get("baton_lock_revocations_total"), after.get("baton_lock_revocations_total"), "by force, too")
            equal(Scrape(node).get("baton_lock_forced_releases_total"), after.get("baton_lock_forced_releases_total") + 1, "forced")


def test_a_backup_is_remembered_by_the_node_that_gave_it():
    with Cluster(size=1) as cluster:
        node = cluster.start().nodes[0]
        equal(Scrape(node).get("baton_last_backup_timestamp_seconds"), 0, "none yet")
        equal(node.request("GET", "/cluster/backup").status, 200, "backup")
        check(abs(Scrape(node).get("baton_last_backup_timestamp_seconds") - time.time()) < 600, "when it was read")


def test_a_deadline_that_passes_is_counted_once_in_the_cluster():
    with Cluster() as cluster:
        cluster.start()
        node = cluster.followers()[0]
        for i in range(7):
            equal(node.request("PUT", f"/schedules/short-{i}", {"safety_margin_ms": 0}).status, 200, "policy")
            equal(node.acquire(f"short-{i}", ttl_ms=1000).status, 201, "acquire")
        equal(node.acquire("long").status, 201, "acquire")
        wait_for(lambda: total(cluster.nodes, "baton_locks_held") == 1, "only the long one is held, and one node says so")
        equal(total(cluster.nodes, "baton_lock_expirations_total"), 7, "expirations of all nodes")
        equal((total(cluster.nodes, "baton_schedules"), total(cluster.nodes, "baton_policies")), (8, 7), "schedules and policies")
        check(Scrape(node).get("baton_state_bytes") > 0, "the state has a size")
        wait_for(lambda: len({Scrape(each).get("baton_state_bytes") for each in cluster.nodes}) == 1, "all nodes agree")


def test_raft_and_disk_are_shown():
    with Cluster(flags=["--disk-io", "pool"]) as cluster:
        cluster.start()
        for i in range(20):
            equal(cluster.leader().acquire(f"x-{i}").status, 201, "acquire")
        equal(total(cluster.nodes, "baton_raft_is_leader"), 1, "leaders")
        for node in cluster.nodes:
            equal(node.status("x-19").status, 200, "a read, which waits until this node has applied the grants")
            scrape, health = Scrape(node), node.health()
            equal(scrape.get("baton_build_info", version=health["version"]), 1, "version")
            equal(scrape.get("baton_raft_has_leader"), 1, "has a leader")
            equal(scrape.get("baton_raft_is_leader"), health["role"] == "leader", "is leader")
            equal(scrape.get("baton_raft_term"), health["term"], "term")
            check(20 < scrape.get("baton_raft_applied_index") <= scrape.get("baton_raft_commit_index"), "indices")
            check(scrape.get("baton_raft_leader_changes_total") >= 1, "it saw a leader come")
            equal(scrape.get("baton_disk_io_info", mode="pool"), 1, "how the log is written")
            check(scrape.get("baton_disk_write_duration_seconds_count") >= 3, "writes were measured")
            check(scrape.get("baton_disk_write_duration_seconds_sum") > 0, "and took time")
            check(scrape.get("baton_disk_free_bytes") > 0 and scrape.get("baton_disk_log_bytes") > 0, "bytes")
            check(scrape.get("baton_loop_stall_seconds_count") > 10, "turns of the loop")
            equal(scrape.get("baton_rules_version"), RULES, "rules")
            for peer in cluster.nodes:
                name = "baton_raft_peer_last_contact_seconds"
                equal(scrape.has(name, peer=peer.name), peer is not node, f"contact of {node.name} with {peer.name}")
            check(scrape.get("process_open_fds") > 10 and scrape.get("process_resident_memory_bytes") > 10**6, "process")
            check(0 < scrape.get("process_cpu_seconds_total") < 600, "CPU time")
            check(abs(scrape.get("process_start_time_seconds") - time.time()) < 3600, "start time")
        leader, gone = cluster.leader(), cluster.followers()[0]
        changes = Scrape(leader).get("baton_raft_leader_changes_total")
        gone.signal(signal.SIGSTOP)
        wait_for(lambda: Scrape(leader).get("baton_raft_peer_last_contact_seconds", peer=gone.name) > 1, "its silence grows")
        gone.signal(signal.SIGCONT)
        wait_for(lambda: Scrape(leader).get("baton_raft_peer_last_contact_seconds", peer=gone.name) < 1, "it is back")
        rest = [node for node in cluster.nodes if node is not leader]
        leader.kill()
        cluster.wait_ready(rest)
        for node in rest:
            check(Scrape(node).get("baton_raft_leader_changes_total") > changes, f"{node.name} saw another leader")


def test_connections_and_what_is_under_way_are_shown():
    with Cluster(flags=["--commit-timeout", "60000"]) as cluster:
        cluster.start_stable()
        leader = cluster.leader()
        for node in cluster.followers():
            node.signal(signal.SIGSTOP)
        idle = [socket.create_connection(("127.0.0.1", leader.http_port)) for _ in range(20)]
        asking = [socket.create_connection(("127.0.0.1", leader.http_port)) for _ in range(3)]
        for i, connection in enumerate(asking):
            connection.sendall(post_bytes(f"/locks/way-{i}", {"holder": "h", "ttl_ms": 600000}))

        def shown(wanted):
            scrape = Scrape(leader)  # on a connection of its own
            names = ("baton_http_connections", "baton_requests_in_flight", "baton_operations_queued")
            return tuple(scrape.get(name) for name in names) == wanted

        wait_for(lambda: shown((24, 4, 3)), "three operations wait, and the scrape is a request, too", nodes=[leader])
        for node in cluster.nodes:
            if node is not leader:
                node.signal(signal.SIGCONT)
        for connection in asking:
            check(connection.recv(65536).startswith(b"HTTP/1.1 201"), "granted")
        for connection in (*idle, *asking):
            connection.close()
        wait_for(lambda: shown((1, 1, 0)), "all are gone", nodes=[leader])


def test_it_is_answered_without_a_quorum():
    with Cluster(flags=["--commit-timeout", "500"]) as cluster:
        cluster.start()
        node, gone = cluster.nodes[0], cluster.nodes[1:]
        for other in gone:
            other.kill()
        wait_for(lambda: Scrape(node).get("baton_raft_has_leader") == 0, "it knows of no leader")
        scrape = Scrape(node)
        equal(scrape.get("baton_raft_is_leader"), 0, "nor is it one")
        before = scrape.get("baton_lock_acquire_total", result="unavailable")
        equal(node.acquire("x").status, 503, "acquire")
        equal(Scrape(node).get("baton_lock_acquire_total", result="unavailable"), before + 1, "unavailable")


@marks.takes(10)
def test_clients_cannot_make_series():
    for node in leader_and_follower():
        before = set(Scrape(node).values)
        names = [f"evil{i}-{unique('series')}" for i in range(160)]
        for name in names:
            node.request("GET", f"/{name}")
            node.request(f"X{name.replace('-', '')}".upper(), f"/locks/{name}")
            node.acquire(name, holder=name)
            node.status(name)
        after = Scrape(node)
        check(not any(name in after.text for name in names), "no name of a client's making")
        new = {name for name, _ in set(after.values) - before}
        check(len(set(after.values) - before) < 150, f"{len(set(after.values) - before)} new series: {new}")


@marks.unsanitized
@marks.takes(10)
def test_a_scrape_costs_the_same_with_many_locks():
    with Cluster(size=1) as cluster:
        node = cluster.start().nodes[0]

        def scrape_ms():
            """The usual CPU time of one."""
            times = []
            with Crowd(node.http_port, 1) as crowd:
                for _ in range(30):
                    before = cpu.used_seconds(node)
                    equal(crowd.ask([b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n"] * 5, depth=5), {200: 5}, "scrapes")
                    times.append((cpu.used_seconds(node) - before) * 1000 / 5)
            return statistics.median(times)

        empty = scrape_ms()
        with Crowd(node.http_port, 64) as crowd:
            grants = (post_bytes(f"/locks/q-{i}", {"holder": "h", "ttl_ms": 3600000}) for i in range(20000))
            equal(crowd.ask(grants, depth=16), {201: 20000}, "answers")
        full = scrape_ms()
        equal(Scrape(node).get("baton_locks_held"), 20000, "locks")
        note = f"{empty:.2f} ms of CPU time for a scrape without locks, {full:.2f} ms with them"
        check(full < 3 * empty + 1, note)
        return note


@marks.other_programs
def test_prometheus_scrapes_three_nodes():
    with Cluster() as cluster:
        cluster.start()
        nodes = {f"127.0.0.1:{node.http_port}": node for node in cluster.nodes}
        for i in range(5):
            equal(cluster.followers()[0].acquire(f"p-{i}").status, 201, "acquire")
        config = {
            "global": {"scrape_interval": "1s", "scrape_timeout": "1s"},
            "scrape_configs": [{"job_name": "baton", "static_configs": [{"targets": list(nodes)}]}],
        }
        with Prometheus(config) as prometheus:
            wait_for(lambda: prometheus.by_instance("up") == {name: 1 for name in nodes}, "all three are up", 60)
            wait_for(lambda: prometheus.by_instance("sum(baton_locks_held)") == {"": 5}, "five locks in all")
            wait_for(lambda: prometheus.by_instance("sum(baton_raft_is_leader)") == {"": 1}, "one leader")
            wait_for(lambda: prometheus.by_instance('sum(baton_lock_acquire_total{result="granted"})') == {"": 5}, "five grants in all")
            quantile = "histogram_quantile(0.99, sum by (le) (rate(baton_disk_write_duration_seconds_bucket[1m])))"
            wait_for(lambda: prometheus.by_instance(quantile), "a quantile can be computed")
            gone = cluster.followers()[0]
            gone.kill()
            address = f"127.0.0.1:{gone.http_port}"
            wait_for(lambda: prometheus.by_instance("up").get(address) == 0, "one is down")
            wait_for(lambda: prometheus.by_instance(f'max(baton_raft_peer_last_contact_seconds{{peer="{gone.name}"}})').get("", 0) > 1,
                     "the others tell of its silence")
