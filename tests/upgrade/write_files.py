#!/usr/bin/python3 -B
"""Writes the fixtures KIND-VERSION.tar.xz with a release's programs: tests/upgrade/write_files.py BATOND VERSION KIND...

Needs root, and the release's baton beside BATOND. README.md describes the kinds, and tests/e2e/test_upgrade_files.py opens them.
"""

import json
import pathlib
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "e2e"))

import harness  # noqa: E402
import upgrade  # noqa: E402
from harness import Node, equal, unique, wait_for  # noqa: E402
from ledger import declare, granted, release  # noqa: E402
from receivers import Notifier, Webhook  # noqa: E402
from test_backup import save  # noqa: E402
from upgrade_files import BACKUP_LOCKS, CRON_AGENT, CRONTAB, JOB_FILE, WRITTEN_S, Host, clock_at, jobs_of, start_node, timetables, version_of  # noqa: E402
from upgrade_fleet import BY_OPS, WEEK_MS, beat, done  # noqa: E402
from upgrade_misses import trigger  # noqa: E402
from upgrade_stages import open_round, take_turn  # noqa: E402


def keep(host: Host, home: pathlib.Path, *paths: str) -> None:
    for path in paths:
        shutil.copytree(host.root / path, home / path)


def write_backup(home: pathlib.Path, _version: str) -> None:
    node = start_node(home, clock_at(WRITTEN_S))
    done(node.request("PUT", "/schedules/nightly", {"max_attempts": 3, "description": "größer"}))
    declare(node, "nightly", cron="0 3 1 7 *")
    done(release(node, granted(node.acquire("nightly", "a", occurrence="2025-12-31T03:00:00Z")), outcome="succeeded"))
    granted(node.acquire("held", "a", WEEK_MS, metadata={"rack": 4}))
    done(node.request("PUT", "/freezes/paused", {**BY_OPS, "ttl_ms": WEEK_MS}))
    done(node.request("PUT", "/hosts/drained/drain", {**BY_OPS, "ttl_ms": WEEK_MS}))
    (home / "state.json").write_text(json.dumps(upgrade.state_of(node), indent=1))
    requests = (harness.post_bytes(f"/locks/many-{i}", {"holder": "h" * 200, "ttl_ms": WEEK_MS}) for i in range(BACKUP_LOCKS))
    equal(harness.blast(node.http_port, requests), {201: BACKUP_LOCKS}, "the grants that fill several chunks")
    save(node, home / "backup")
    equal(node.stop(), 0, "exit")
    shutil.rmtree(node.directory)


def run_jobs(node: Node, host: Host, jobs: set[str]) -> None:
    """Returns once each job has left its file in the state directory."""
    wait_for(lambda: {name.split("@")[0] for name in timetables(node)} >= jobs, "the jobs are declared")

    def wait_file(pattern: str) -> None:
        wait_for(lambda: list(host.state.glob(pattern)), f"the agent writes {pattern}")

    wait_file("timetables*.json")
    if "revoked" in jobs:
        trigger(node, "revoked")
        wait_file("locks/*")
        done(node.request("POST", "/locks/revoked/revoke", BY_OPS))
        wait_file("given-up-*.json")
    if "logged" in jobs:
        trigger(node, "logged")
        wait_file("output/*/*")
    wait_for(lambda: not list(host.state.glob("locks/*")), "those runs have ended")
    for job in jobs & {"running", "patch"}:
        trigger(node, job)
        wait_for(lambda: host.journal, f"{job} is running")


def write_agent(home: pathlib.Path, version: str) -> None:
    clock = clock_at(WRITTEN_S)
    node = start_node(home, clock)
    for name in ("crashed", "rebooted"):
        if jobs := jobs_of(name, version):
            host = Host(name, clock, node)
            host.write_jobs(jobs)
            with host.running(harness.BATON, "agent", "--config", JOB_FILE):
                run_jobs(node, host, {job["schedule"] for job in jobs})
            keep(host, home / name, "etc/baton", "var/lib")
    equal(node.stop(), 0, "exit")


def write_crontab(home: pathlib.Path, _version: str) -> None:
    clock = clock_at(WRITTEN_S + 5)  # `baton adopt` waits if a minute is about to begin
    node = start_node(home, clock)
    host = Host("web-1", clock, node)
    (host.root / "etc/cron.d").mkdir()
    (host.root / "etc/cron.d/shop").write_text(CRONTAB)
    with host.running(harness.BATON, "agent", *CRON_AGENT) as log:
        wait_for(lambda: "started" in log.read_text(), "the agent starts")
        host.run(harness.BATON, "adopt", "--apply", "--no-unit", "/etc/cron.d/shop")
        wait_for(lambda: len(timetables(node)) == 3, "the lines are declared")
    (home / "timetables.json").write_text(json.dumps(timetables(node), indent=1))
    keep(host, home / "host", "etc/baton", "etc/cron.d", "var/lib")
    equal(node.stop(), 0, "exit")


def write_notifier(home: pathlib.Path, _version: str) -> None:
    clock = clock_at(WRITTEN_S)
    node = start_node(home, clock)
    declare(node, "zoned", cron="0 3 1 7 *", timezone="Europe/Berlin")
    equal(node.stop(), 0, "exit")
    node = start_node(home, clock, TZDIR="/nonexistent")
    done(release(node, granted(node.acquire("failed", "a")), outcome="failed"))
    open_round(node, "halted", "a", "b")
    done(release(node, granted(take_turn(node, "halted", "a")), outcome="failed"))
    declare(node, "hosted", cron="@manual", holder="silent")
    beat(node, "silent", "hosted")
    with Webhook() as webhook, Notifier([node], "--webhook-file", webhook.url_file, "--settle", "0", "--holder", "n1", **clock) as notifier:
        wait_for(lambda: len(webhook.changes) == 4, "the zone, both jobs and the host are announced", 120)
        notifier.stop()
    equal(node.stop(), 0, "exit")


def write_bundles(home: pathlib.Path, version: str) -> None:
    host = Host("web-1", clock_at(WRITTEN_S))
    host.env = clock_at(WRITTEN_S)
    has_prefixes = version_of(version) >= (0, 6, 0)
    with host.own_network():
        host.run(harness.BATON, "init", "/var/ca", "n1=127.0.0.1")
        host.run(harness.BATON, "bundle", "add-host", "/var/ca", "web-1", *(["--prefixes", "web.*"] if has_prefixes else []))
        if version_of(version) >= (1, 0, 0):
            host.run(harness.BATON, "bundle", "move-node", "/var/ca", "n1=127.0.0.1:7430")
        host.run(harness.BATOND, "setup", "--root", "/var/n1", "/var/ca/n1.bundle")
    keep(host, home, "var/ca", "var/n1")


WRITERS = {"backup": write_backup, "agent": write_agent, "crontab": write_crontab, "notifier": write_notifier, "bundles": write_bundles}


def main() -> None:
    batond, version, *kinds = sys.argv[1:]
    harness.BATOND = harness.plain_path(batond)
    harness.BATON = harness.plain_path(pathlib.Path(batond).with_name("baton"))
    for kind in kinds:
        home = pathlib.Path(harness.ROOT, unique(kind))
        home.mkdir()
        WRITERS[kind](home, version)
        archive = HERE / f"{kind}-{version}.tar.xz"
        options = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner", f"--mtime=@{WRITTEN_S:.0f}", "--exclude=data.log"]
        subprocess.run(["tar", *options, "-ScJf", archive, "-C", home, "."], check=True)
        print(f"{archive}: {archive.stat().st_size} bytes")


if __name__ == "__main__":
    main()
