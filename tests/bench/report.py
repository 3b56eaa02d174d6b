"""Results as tables (Markdown, which a terminal shows as well) and as a picture."""

import statistics
from collections.abc import Iterator

import goals
import storm
from compare import CONNECTIONS, OPEN

FIGURES = {"per_s": "requests/s", "p50_ms": "p50 ms", "p99_ms": "p99 ms", "leader_cpu_us": "leader CPU µs", "follower_cpu_us": "follower CPU µs",
           "flushes": "flushes", "rss_mb": "RSS MB"}  # fmt: skip
SCENES = {"expiry": "100,000 locks expire in a second", "waiters": "10,000 wait for one lock", "kept_waiters": "… on kept connections",
          "tls_waiters": "… with TLS", "everything": "load, snapshot, handshakes, dashboards, readers",
          "timetables": "100,000 timetables are due in one second", "lists": "… lists of eight expressions"}  # fmt: skip
TURNS = {"turns": "turns", "p999_ms": "p99.9 ms, at most", "longest_ms": "longest ms, at most", "longest_cpu_ms": "… of CPU time",
         "long": "turns of 5 ms and more", "long_by_cpu": "… of CPU time", "long_in_pauses": "… while a processor stood still",
         "ended_in_s": "first to last expiry, s", "stolen_ms": "steal time, ms", "snapshots": "snapshots",
         "closed_in_s": "all firings closed after, s", "slowest_acquire_ms": "slowest acquire, ms",
         "rss_mb": "RSS after it, MB", "per_s": "requests/s", "handshakes_per_s": "handshakes/s"}  # fmt: skip


def number(value):
    return f"{value:,.0f}" if abs(value) >= 100 else f"{value:.3g}"


def spread(values):
    if not values or len(values) == 1:
        return number(values[0]) if values else ""
    return " – ".join(number(of(values)) for of in (min, statistics.median, max))


def table(title, head, rows):
    rows = [list(head), *map(list, rows)]
    widths = [max(map(len, column)) for column in zip(*rows)]
    rows.insert(1, ["-" * width for width in widths])
    return f"## {title}\n\n" + "".join(f"| {' | '.join(map(str.ljust, row, widths))} |\n" for row in rows)


def rows_of(results):
    return [case.split(", ")[0] for case in results if case.endswith(", idle")]


def of_load(results, load):
    cases = [(row, role, results.get(f"{row}, {role}, {load}")) for role in ("leader", "follower") for row in rows_of(results)]
    return table(f"Open loop, {load}" if load == OPEN else f"{load} connection{'s' * (load > 1)}", ["", "asked", *FIGURES.values()],
                 ([row, role, *(spread(case.get(figure)) for figure in FIGURES)] for row, role, case in cases if case))  # fmt: skip


def of_closed_loop(results):
    yield from (of_load(results, load) for load in CONNECTIONS)
    yield table("Requests/s to the leader, baton ÷ the other", ["connections", *map(str, CONNECTIONS)],
                ([row, *(spread(goals.ratios(*(results[f"{one}, leader, {load}"]["per_s"] for one in ("baton", row)))) for load in CONNECTIONS)]
                 for row in rows_of(results)[1:]))  # fmt: skip


def of_comparison(results):
    rows = rows_of(results)
    yield from of_closed_loop(results)
    yield of_load(results, OPEN)
    yield table("Idle, after the start", ["", "RSS MB"], ([row, spread(results[f"{row}, leader, idle"]["rss_mb"])] for row in rows))
    yield table("A durable write of 4 KiB", ["", "p50 ms", "p99 ms"],
                ([what, *map(spread, results[f"disk, probe, {n}"].values())] for n, what in ((1, "one process"), (3, "the second of three"))))  # fmt: skip


def of_growth(results):
    yield table("Growth", ["locks held", "instructions of an acquire", "… of one of 64"],
                ([number(int(held)), number(one["alone"]), number(one["among_64"])] for held, one in results["held"].items()))  # fmt: skip


def of_memory(results):
    rows = [[f"RSS with {int(held):,} held", number(each)] for held, each in results["process_bytes"].items()]
    yield table("Memory per lock beyond its strings", ["", "bytes"], [*rows, ["the lock table alone", number(results["table_bytes"])]])


def of_renewals(results):
    yield table("Renewal", ["one, ms", "1,000 in a batch, ms"], [map(spread, results.values())])


def of_stalls(results):
    yield table("Turns of the leader's loop", ["", *TURNS.values()],
                ([SCENES[scene], *(spread(figures.get(name)) for name in TURNS)] for scene, figures in results.items()))  # fmt: skip


def of_worst_requests(results):
    yield table("Longest turn of any node's loop during one request; 5 is 5 or less", ["", "CPU ms"], ([case, spread(ms)] for case, ms in results.items()))


def of_profile(results):
    for whose in ("machine", "leader"):
        yield table(f"Percent of the {whose}'s CPU time", ["", *next(iter(results.values()))[whose]],
                    ([load, *map(str, shares[whose].values())] for load, shares in results.items()))  # fmt: skip
    yield table("A processor stood still for 3 ms and more", ["", "times a second", "ms"],
                ([load, number(shares["pauses_per_s"]), spread(shares["pauses_ms"])] for load, shares in results.items() if "pauses_ms" in shares))  # fmt: skip


def of_storm(results):
    figures = {"last_ms": "last response, ms", "cpu_us": "server CPU µs", "entries": "log entries", "elections": "elections",
               "renewal_p99_ms": "renewals, p99 ms"}  # fmt: skip
    yield table(results["title"], ["", *figures.values()],
                ([name, *(spread(measured.get(figure)) for figure in figures)] for name, measured in results["systems"].items()))  # fmt: skip


def of_agent_starts(results):
    yield table("One agent, 50 jobs due at once", ["", "last start, s", "CPU a job, ms", "last start of a shell loop, s"],
                ([name, *map(spread, figures.values())] for name, figures in results.items()))  # fmt: skip


def of_agent_skips(results):
    yield table("CPU of a skipped firing, µs", ["jobs", "in the agent", "a skipped `baton run`"],
                ([jobs, *map(spread, figures.values())] for jobs, figures in results.items()))  # fmt: skip


def of_agent_size(results: dict[str, dict[str, list[float]]]) -> Iterator[str]:
    heads = {"check_ms": "--check", "start_ms": "start", "same_ms": "reload, no change", "one_ms": "… one job", "all_ms": "… all jobs",
             "busy_ms": "busy minute", "peak_mib": "peak RSS, MiB"}  # fmt: skip
    yield table("CPU of an agent with many jobs, ms", ["", *heads.values()],
                ([case, *(spread(figures.get(name)) for name in heads)] for case, figures in results.items()))  # fmt: skip


def of_run_skips(results):
    yield table("A skipped `baton run`", ["", "wall time, µs", "CPU, µs"], ([name, *map(spread, figures.values())] for name, figures in results.items()))


def of_job_output(results):
    yield table("A job that prints 1 GB", ["", "wall time, s", "memory, MB"],
                ([name, *map(spread, figures.values())] for name, figures in results.items()))


def of_idle_agents(results):
    yield table("10,000 idle agents", ["leader, % of a CPU", "follower, % of a CPU", "log entries", "event streams"], [map(spread, results.values())])


def of_status(results):
    yield table("One request with 100,000 jobs", ["", "elapsed ms", "leader CPU ms", "longest turn, CPU ms, at most"],
                ([case, *map(spread, figures.values())] for case, figures in results.items()))  # fmt: skip


def of_many_ids(results: dict[str, dict[str, list[float]]]) -> Iterator[str]:
    yield table("Lock ids that have expired", ["", "notifier's peak RSS, MiB", "first message after, s", "notifier's CPU, s", "node's CPU, s",
                                               "message, bytes", "baton next, ms"],
                ([case, *map(spread, figures.values())] for case, figures in results.items()))  # fmt: skip


def of_rolling(results: dict[str, dict[str, list[float]]]) -> Iterator[str]:
    yield table("One round of a rolling job", ["", "CPU of all nodes, ms", "… per host, µs", "median handover, ms"],
                ([case, *map(spread, figures.values())] for case, figures in results.items()))  # fmt: skip


def of_host_report(results: dict[str, dict[str, list[float]]]) -> Iterator[str]:
    yield table("baton report on 30 rolling jobs", ["", "CPU of the node, ms", "CPU of the command, ms", "both per row, µs"],
                ([case, *map(spread, figures.values())] for case, figures in results.items()))  # fmt: skip


def of_package_calls(results: dict[str, dict[str, dict[str, list[float]]]]) -> Iterator[str]:
    for scene, programs in results.items():
        yield table(f"A guarded call: {scene}", ["", "time ÷ etcd's", "time, ms", "CPU of the program, ms", "peak RSS, MiB"],
                    ([name, *map(spread, figures.values())] for name, figures in programs.items()))  # fmt: skip


def of_views(results: dict[str, dict[str, list[float]]]) -> Iterator[str]:
    heads = {"elapsed_ms": "elapsed ms", "cpu_ms": "client's CPU, ms", "peak_mib": "client's memory, MiB", "node_ms": "node's CPU, ms"}
    yield table("Views of a fleet", ["", *heads.values()],
                ([case, *(spread(figures.get(name)) for name in heads)] for case, figures in results.items()))  # fmt: skip


def of_outage(results: dict[str, dict[str, list[float]]]) -> Iterator[str]:
    yield table("From the end of an outage to a job's start", ["", "median, s", "last, s", "requests/s to the live node meanwhile"],
                ([case, *map(spread, figures.values())] for case, figures in results.items()))  # fmt: skip


def of_cron_jobs(results: dict[str, dict[str, list[float]]]) -> Iterator[str]:
    yield table("One step of a job with a timetable", ["", "elapsed ms", "CPU of all nodes, ms", "CPU of the command, ms"],
                ([case, *map(spread, figures.values())] for case, figures in results.items()))  # fmt: skip


def text(results):
    parts = {"compare": of_comparison, "closed-loop": of_closed_loop, "growth": of_growth, "memory": of_memory, "renewals": of_renewals,
             "agent-starts": of_agent_starts, "agent-skips": of_agent_skips, "run-skips": of_run_skips, "job-output": of_job_output,
             "agent-skips-10x": of_agent_skips, "worst-requests": of_worst_requests, "package-calls": of_package_calls,
             "idle-agents": of_idle_agents, "status": of_status, "many-ids": of_many_ids, "rolling": of_rolling, "report": of_host_report,
             "views": of_views, "agent-size": of_agent_size, "cron-jobs": of_cron_jobs, "outage": of_outage,
             "stalls": of_stalls, "timetables": of_stalls, "profile": of_profile, **dict.fromkeys(storm.SCENES, of_storm)}  # fmt: skip
    head = "# Benchmark results\n\n" + "".join(f"- {name}: {value}\n" for name, value in results["run"].items())
    head += "\nThree numbers are the least, the median and the most of the rounds. CPU and flushes are those for one request.\n"
    judged = [[goal.what, f"{goal.relation} {goal.bound}", spread(goal.values), "met" if goal.is_met else "MISSED"] for goal in goals.judge(results)]
    verdicts = [table("Goals", ["", "goal", "measured", ""], judged)] if judged else []
    return "\n".join([head, *(one for part, of in parts.items() if results.get(part) for one in of(results[part])), *verdicts])


def panel(results, rows, load, figure):
    """Bars from zero to the medians, each with a line from the least to the most."""
    values = [results[f"{row}, leader, {load}"][figure] for row in rows]
    scale = 230 / max(map(max, values))
    yield f'<text font-weight="bold">{load} connection{"s" * (load > 1)}: {FIGURES[figure]}, {"more" if figure == "per_s" else "less"} is better</text>'
    for i, (row, seen) in enumerate(zip(rows, values)):
        y, median = 20 * (i + 1), statistics.median(seen)
        yield (f'<text x="124" y="{y}" text-anchor="end">{row}</text>'
               f'<rect x="130" y="{y - 11}" width="{median * scale:.1f}" height="14" fill="{"#1f6feb" if row == "baton" else "#b6bec8"}"/>'
               f'<path d="M{130 + min(seen) * scale:.1f} {y - 4}H{130 + max(seen) * scale:.1f}" stroke="#1f2328"/>'
               f'<text x="{136 + max(seen) * scale:.1f}" y="{y}">{number(median)}</text>')  # fmt: skip


def picture(results):
    rows = [row for row in rows_of(results) if row != "empty answer"]
    step = 20 * len(rows) + 40
    lines = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 880 {step * len(CONNECTIONS) + 30}" font-family="sans-serif" font-size="12">',
             '<rect width="100%" height="100%" fill="#fff"/>',
             '<text x="12" y="20">Acquire and release, three nodes on one disk, to the leader. Bars: the median of the rounds; lines: least to most.</text>']  # fmt: skip
    for down, load in enumerate(CONNECTIONS):
        for across, figure in enumerate(("per_s", "p99_ms")):
            lines += [f'<g transform="translate({12 + 440 * across} {50 + step * down})">', *panel(results, rows, load, figure), "</g>"]
    return "\n".join([*lines, "</svg>\n"])
