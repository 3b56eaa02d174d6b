"""Measures baton, prints tables, and writes them to build/bench/results.md, with results.json and results.svg beside it."""

import argparse
import functools
import json
import os
import pathlib
import platform
import re
import signal
import sys
import time

import agent
import agent_size
import compare
import counts
import cron_jobs
import growth
import harness
import host_report
import idle_agents
import job_output
import many_ids
import outage
import package_calls
import report
import rolling
import shares
import skips
import stalls
import status
import storm
import systems
import timetables
import views
import worst_requests

PARTS = ("compare", "growth", "memory", "renewals", "stalls", "timetables", "worst-requests", "profile", "agent-starts", "agent-skips", "agent-skips-10x",
         "agent-size", "run-skips", "cron-jobs", "outage", "idle-agents", "status", "many-ids", "job-output", "rolling", "report", "views",
         "package-calls", *storm.SCENES)


def parse():
    parser = argparse.ArgumentParser(prog="tests/bench/run.sh", description=__doc__)
    parser.add_argument("--quick", action="store_true", help="only count what a request costs, and fail when that isn't what counts.json says")
    parser.add_argument("--record", action="store_true", help="the same, and write it to counts.json")
    parser.add_argument("--only", choices=(*PARTS, "closed-loop"), action="append",
                        help="this part; may be repeated. closed-loop is an excerpt of compare that takes under two minutes")  # fmt: skip
    parser.add_argument("--rounds", type=int, default=5, help="default: 5")
    parser.add_argument("--seconds", type=float, help="of each load in each round; default: 2, or 0.6 with closed-loop")
    parser.add_argument("--against", metavar="BATOND", type=os.path.abspath, help="another build takes part, as `baton before`")
    parser.add_argument("--against-baton", metavar="BATON", type=os.path.abspath, help="the same for the client in agent-starts, agent-size, run-skips, cron-jobs, many-ids and views")
    parser.add_argument("--against-packages", metavar="CHECKOUT", type=os.path.abspath, action="append", default=[],
                        help="the same for the language packages in package-calls, and guard.sh in cron-jobs; may be repeated")  # fmt: skip
    parser.add_argument("--no-peers", action="store_true", help="without etcd, ZooKeeper and Redis")
    options = parser.parse_args()
    if options.seconds is None:
        options.seconds = 0.6 if "closed-loop" in (options.only or ()) else 2
    if options.rounds < 1 or options.seconds < 0.01:
        parser.error("at least one round, and 0.01 seconds")
    return options


def describe(options):
    model = re.search(r"model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text())
    return {
        "date": time.strftime("%Y-%m-%d", time.gmtime()),
        "commit": systems.output("sh", "-c", 'git -C "$0" describe --always --dirty || echo unknown', systems.REPOSITORY).strip(),
        "machine": f"{len(os.sched_getaffinity(0))} × {model[1] if model else platform.machine()}, {platform.freedesktop_os_release()['PRETTY_NAME']}, "
                   + systems.output("findmnt", "-no", "FSTYPE", "-T", harness.ROOT).strip(),
        "rounds": f"{options.rounds}, {options.seconds:g} s for each load",
    }  # fmt: skip


def main():
    options = parse()
    harness.use_build_of(systems.BUILD / "bin/batond")
    for ending in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(ending, lambda *_: sys.exit(1))  # so that the harness ends what it has started
    if options.quick or options.record:
        sys.exit(1 if counts.guard(options.record) else 0)
    parts = {
        "compare": lambda: compare.measure(options.rounds, options.seconds, not options.no_peers, options.against),
        "closed-loop": lambda: compare.closed_loop(options.rounds, options.seconds, not options.no_peers, options.against),
        "growth": growth.measure,
        "memory": growth.memory,
        "renewals": lambda: growth.renewals(options.rounds),
        "stalls": lambda: stalls.measure(options.rounds),
        "timetables": lambda: timetables.measure(options.rounds),
        "worst-requests": lambda: worst_requests.measure(options.rounds),
        "profile": shares.measure,
        "agent-starts": lambda: agent.measure_starts(options.rounds, options.against_baton),
        "agent-size": lambda: agent_size.measure(options.rounds, options.against_baton),
        "agent-skips": lambda: agent.measure_skips(options.rounds),
        "agent-skips-10x": agent.measure_tenfold_skips,
        "job-output": lambda: job_output.measure(options.rounds),
        "idle-agents": lambda: idle_agents.measure(options.rounds),
        "status": lambda: status.measure(options.rounds, options.against),
        "many-ids": lambda: many_ids.measure(options.rounds, options.against, options.against_baton),
        "rolling": lambda: rolling.measure(options.rounds, options.against),
        "report": lambda: host_report.measure(options.rounds),
        "package-calls": lambda: package_calls.measure(options.rounds, options.against_packages),
        "views": lambda: views.measure(options.rounds, options.against, options.against_baton),
        "run-skips": lambda: skips.measure(options.rounds, options.against_baton),
        "cron-jobs": lambda: cron_jobs.measure(options.rounds, options.against, options.against_baton, options.against_packages),
        "outage": outage.measure,
        **{scene: functools.partial(storm.measure, scene, options.rounds, not options.no_peers, options.against) for scene in storm.SCENES},
    }
    results = {"run": describe(options)}
    (systems.HOME / "results.svg").unlink(missing_ok=True)
    for part in options.only or PARTS:
        print(f"measuring: {part}", flush=True)
        results[part] = parts[part]()
        indented = json.dumps(results, indent=1, ensure_ascii=False)
        (systems.HOME / "results.json").write_text(re.sub(r"\[[^\]]*\]", lambda found: json.dumps(json.loads(found[0])), indented) + "\n")
        (systems.HOME / "results.md").write_text(report.text(results))
        if part == "compare":
            (systems.HOME / "results.svg").write_text(report.picture(results[part]))
    print(f"\n{report.text(results)}\nAll of it is in {systems.HOME}/results.*")


if __name__ == "__main__":
    try:
        main()
    except harness.Failure as failure:
        sys.exit(f"FAILED {failure}\n{failure.report}")
