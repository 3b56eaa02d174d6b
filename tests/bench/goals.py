"""What baton is meant to reach, against what was measured. A ratio is taken within each round, and the median of these is judged;
of the loop's turns and an agent's starts, the worst round."""

import collections
import operator
import statistics
from collections.abc import Iterator

import storm
from compare import CONNECTIONS


class Goal(collections.namedtuple("Goal", "what relation bound values judged", defaults=[statistics.median])):
    @property
    def is_met(self):
        return {"≥": operator.ge, "≤": operator.le}[self.relation](self.judged(self.values), self.bound)


def ratios(above, below):
    return list(map(operator.truediv, above, below))


def of_comparison(results):
    def lead(other, load):
        return ratios(*(results[f"{row}, leader, {load}"]["per_s"] for row in ("baton", other)))

    etcds = sorted({case.split(", ")[0] for case in results if case.startswith("etcd")})
    for load, bound in zip(CONNECTIONS, (2.5, 5.5, 7, 6)) if etcds else []:
        _, best = min((statistics.median(lead(etcd, load)), etcd) for etcd in etcds)
        yield Goal(f"requests/s at {load}, baton ÷ {best}", "≥", bound, lead(best, load))
    yield Goal("requests/s at 256 ÷ the empty answer's", "≥", 0.6, lead("empty answer", 256))
    yield Goal("RSS idle, MB", "≤", 16, results["baton, leader, idle"]["rss_mb"])


def of_growth(results):
    for kind, what in (("alone", "instructions of an acquire, 1 to 10⁶ held, most ÷ least"), ("among_64", "… of one of 64 that come at once")):
        costs = [held[kind] for held in results["held"].values()]
        yield Goal(what, "≤", 1.15, [max(costs) / min(costs)])


def of_memory(results):
    yield Goal("RSS per held lock beyond its strings at 10⁶, bytes", "≤", 180, [list(results["process_bytes"].values())[-1]])


def of_renewals(results):
    yield Goal("1,000 renewals in a batch ÷ a single one", "≤", 5, ratios(results["batch_ms"], results["single_ms"]))


def of_stalls(results):
    yield Goal("longest turn while 100,000 locks expire in a second, ms", "≤", 10, results["expiry"]["longest_ms"], max)
    yield Goal("longest turn with 10,000 waiters on one lock, ms", "≤", 10, results["waiters"]["longest_ms"], max)
    yield Goal("… on kept connections", "≤", 10, results["kept_waiters"]["longest_ms"], max)
    yield Goal("… on kept connections with TLS", "≤", 10, results["tls_waiters"]["longest_ms"], max)
    yield Goal("p99.9 of turns with snapshot, handshakes, dashboards, readers, ms", "≤", 5, results["everything"]["p999_ms"], max)


def of_timetables(results):
    yield Goal("longest turn while 100,000 timetables are due, ms", "≤", 10, results["timetables"]["longest_ms"], max)
    yield Goal("… of CPU time", "≤", 10, results["timetables"]["longest_cpu_ms"], max)


def of_worst_requests(results):
    yield Goal("longest turn during a single request, CPU ms", "≤", 50, list(map(max, zip(*results.values()))), max)


def of_storm(results):
    """These are ratios of medians."""
    title, ours = results["title"], results["systems"]["baton"]
    times, cpu = ({name.split()[0] if name.startswith("etcd") else name: statistics.median(measured[figure]) for name, measured in results["systems"].items()}
                  for figure in ("last_ms", "cpu_us"))  # fmt: skip
    if "renewal_p99_ms" in ours:
        yield Goal(f"{title}: p99 of renewals on kept connections, ms", "≤", 100, ours["renewal_p99_ms"], max)
        yield Goal("… elections", "≤", 0, ours["elections"], max)
        yield from (Goal(f"… CPU time of baton ÷ {peer}", "≤", bound, [cpu["baton"] / cpu[peer]]) for peer, bound in (("etcd", 0.5), ("nginx", 1.25)) if peer in cpu)
        return
    if "etcd" in times:
        yield Goal(f"{title}: time of etcd ÷ baton", "≥", 4, [times["etcd"] / times["baton"]])
    if "nginx" in times:
        yield Goal(f"{title}: time of baton ÷ nginx", "≤", 1.2, [times["baton"] / times["nginx"]])


def of_medians(above, below):
    return [statistics.median(above) / statistics.median(below)]


def of_agent_starts(results):
    yield Goal("last start of 50 jobs that are due at once, over TLS, s", "≤", 1, results["dynamic, TLS"]["agent_s"], max)
    yield Goal("CPU of a start by the static `baton`, over TLS, ms", "≤", 10, results["static, TLS"]["cpu_ms"])


def of_agent_skips(results):
    yield Goal("CPU of a skipped `baton run` ÷ of one of an agent's 500 skips", "≥", 20, of_medians(results["500"]["process_us"], results["500"]["agent_us"]))


def of_run_skips(results):
    yield Goal("a skipped static `baton run` ÷ `flock -n`", "≤", 1.5, of_medians(results["static"]["wall_us"], results["flock -n"]["wall_us"]))


def of_job_output(results):
    reported = results["--report-output"]
    yield Goal("1 GB of output with report_output ÷ through `cat`", "≤", 2, of_medians(reported["wall_s"], results["cat"]["wall_s"]))
    yield Goal("… memory of `baton run` and its helpers, MB", "≤", 10, reported["memory_mb"], max)


def of_idle_agents(results):
    yield Goal("10,000 idle agents, percent of a CPU on the busiest node", "≤", 15, list(map(max, results["leader_percent"], results["follower_percent"])))
    yield Goal("… log entries in 20 s; any idle cluster writes one a minute", "≤", 0, results["entries"])


def of_status(results):
    yield Goal("counts and first page of problems of 100,000 jobs, ms", "≤", 100, results["status"]["elapsed_ms"])
    yield Goal("… after a host has changed", "≤", 100, results["status after a host has changed"]["elapsed_ms"])
    own = [figures for case, figures in results.items() if not case.endswith("baton before")]
    yield Goal("… longest turn, also of a scrape, CPU ms", "≤", 10, [max(figures["longest_cpu_ms"]) for figures in own], max)
    for case in ("status", "status after a host has changed"):
        if before := results.get(f"{case}, baton before"):
            yield Goal(f"CPU of {case} ÷ baton before", "≤", 2, ratios(results[case]["cpu_ms"], before["cpu_ms"]))


def of_rolling(results: dict[str, dict[str, list[float]]]) -> Iterator[Goal]:
    many, few = (results[f"{hosts} HTTP clients"]["host_cpu_us"] for hosts in (1000, 100))
    yield Goal("CPU per host of a round, 1,000 hosts ÷ 100", "≤", 1.5, ratios(many, few))
    for case in ("1000 HTTP clients", "1000 HTTP clients in stages"):
        if before := results.get(f"{case}, baton before"):
            yield Goal(f"CPU of a round of {case} ÷ baton before", "≤", 2, ratios(results[case]["cpu_ms"], before["cpu_ms"]))
    for case, figures in results.items():
        yield Goal(f"a slot passes to the next of {case}, ms", "≤", 100, figures["handover_ms"])


def of_host_report(results: dict[str, dict[str, list[float]]]) -> Iterator[Goal]:
    for figure, who in (("node_ms", "node"), ("command_ms", "command")):
        yield Goal(f"CPU of the {who} for a report, 500 hosts ÷ 50", "≤", 15, ratios(results["500 hosts"][figure], results["50 hosts"][figure]))


def judge(results):
    parts = {"compare": of_comparison, "closed-loop": of_comparison, "growth": of_growth, "memory": of_memory, "renewals": of_renewals,
             "agent-starts": of_agent_starts, "agent-skips": of_agent_skips, "run-skips": of_run_skips, "job-output": of_job_output,
             "idle-agents": of_idle_agents, "status": of_status, "rolling": of_rolling, "report": of_host_report,
             "stalls": of_stalls, "timetables": of_timetables, "worst-requests": of_worst_requests, **dict.fromkeys(storm.SCENES, of_storm)}  # fmt: skip
    return [goal for part, of in parts.items() if part in results for goal in of(results[part])]
