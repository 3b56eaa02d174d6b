"""Today's programs open the backups, agents' files, crontabs, notifier records and bundles that releases wrote: see tests/upgrade/README.md."""

import json
import pathlib
import shutil
import subprocess
from collections.abc import Callable

import harness
import ledger
import marks
import upgrade
from harness import ROOT, Node, check, equal, free_port, unique, wait_for
from ledger import granted, release
from program import UNAVAILABLE, at_once
from receivers import Notifier, Webhook
from test_backup import inspect
from test_upgrade import FIXTURES, covers
from upgrade_files import BACKUP_LOCKS, CRON_AGENT, CRONTAB, JOB_FILE, OPENED_S, Host, clock_at, jobs_of, start_node, timetables
from upgrade_fleet import BY_OPS, beat, done, refused
from upgrade_misses import trigger


def check_each(kind: str, check_one: Callable[[pathlib.Path, str], None]) -> str:
    """Passes a copy of each fixture of that kind, and the version that wrote it."""
    archives = {path.name.removeprefix(f"{kind}-").removesuffix(".tar.xz"): path for path in sorted(pathlib.Path(FIXTURES).glob(f"{kind}-*.tar.xz"))}
    check(archives, f"no fixture of the kind {kind}")

    def open_one(version: str) -> None:
        home = pathlib.Path(ROOT, unique(kind))
        home.mkdir()
        subprocess.run(["tar", "-xf", archives[version], "-C", home], check=True)
        try:
            check_one(home, version)
        except harness.Failure as failure:
            raise harness.Failure(f"{archives[version].name}: {failure}") from None

    at_once(open_one, archives)
    return ", ".join(archives)


def host_from(files: pathlib.Path, name: str, clock: dict[str, str], node: Node | None = None) -> Host:
    host = Host(name, clock, node)
    shutil.copytree(files, host.root, dirs_exist_ok=True)
    return host


def check_backup(home: pathlib.Path, _version: str) -> None:
    clock, backup = clock_at(OPENED_S), str(home / "backup")
    check(inspect(backup)["chunks"] > 2, "the backup has several chunks")
    member = f"n1=127.0.0.1:{free_port()}:{free_port()}"
    restore = [harness.BATOND, "restore", "--from", backup, "--data-dir", home / "data", "--node", "n1", "--cluster", member]
    subprocess.run(restore, env=clock, stdout=subprocess.DEVNULL, check=True)
    node = start_node(home, clock)
    done(node.request("DELETE", "/freezes/*"))
    expected = json.loads((home / "state.json").read_text())
    for name, status in expected["status"].items():
        covers(upgrade.steady(node.status(name).json), status, name)
        covers(upgrade.steady(node.request("GET", f"/schedules/{name}/runs").json), expected["runs"][name], f"the runs of {name}")
    covers(upgrade.steady(node.request("GET", "/schedules/nightly").json), expected["schedule"]["nightly"], "the policy")
    equal(timetables(node), {"nightly": "0 3 1 7 *"}, "the timetables")
    equal(inspect(backup)["state"]["locks"], BACKUP_LOCKS + 1, "the locks in the backup")
    for number in (*range(0, BACKUP_LOCKS, 250), BACKUP_LOCKS - 1):
        refused(node.acquire(f"many-{number}"), "lock_held")
    refused(node.acquire("nightly", occurrence="2025-12-31T03:00:00Z"), "occurrence_done")
    refused(node.acquire("paused"), "frozen", **BY_OPS)
    refused(node.acquire("any", "drained"), "frozen", drained=True)
    equal(node.stop(), 0, "exit")


def test_backups_are_restored() -> str:
    return check_each("backup", check_backup)


def outcomes(node: Node, schedule: str) -> list[str]:
    return [run["outcome"] for run in done(node.request("GET", f"/schedules/{schedule}/runs"))["runs"]]


def check_crashed_host(node: Node, host: Host, version: str) -> None:
    """The host lost power, and its job file has lost a job since."""
    jobs = {job["schedule"]: job for job in jobs_of("crashed", version) if job["schedule"] != "removed"}
    host.write_jobs(list(jobs.values()))
    check("removed" in timetables(node), "the release has declared the job")
    with host.running(harness.BATON, "agent", "--config", JOB_FILE, "--set", "log_level=debug") as log:
        wait_for(lambda: "removed" not in timetables(node), "the removed job is withdrawn")
        check("kept" in timetables(node), "the other job stays")
        if "running" in jobs:
            wait_for(lambda: ledger.firings(node, "running")[0]["reason"] == "holder_lost", "the dead job's lock is released")
        if "logged" in jobs:
            check("the output" in host.run(harness.BATON, "logs", "logged"), "the kept output")
        if "revoked" in jobs:
            wait_for(lambda: "this host has given it up" in log.read_text(), "the agent ignores the firing that it gave up")
            equal(outcomes(node, "revoked"), ["revoked"], "the runs of that firing")


def check_agent(home: pathlib.Path, version: str) -> None:
    clock = clock_at(OPENED_S)
    node = start_node(home, clock)
    check_crashed_host(node, host_from(home / "crashed", "crashed", clock, node), version)
    if jobs_of("rebooted", version):
        host = host_from(home / "rebooted", "rebooted", clock, node)
        with host.running(harness.BATON, "agent", "--config", JOB_FILE):
            wait_for(lambda: outcomes(node, "patch@rebooted") == ["succeeded"], "the stored turn is resumed")
        equal(host.journal, ["verify"], "what ran after the reboot")
    equal(node.stop(), 0, "exit")


@marks.root
def test_agents_go_on_from_their_state_directories() -> str:
    return check_each("agent", check_agent)


def adopt_states(host: Host) -> list[str]:
    return [row.split()[0] for row in host.run(harness.BATON, "adopt").splitlines() if " /etc/cron.d/shop:" in row]


def check_crontab(home: pathlib.Path, _version: str) -> None:
    clock = clock_at(OPENED_S + 5)
    node = start_node(home, clock)
    host = host_from(home / "host", "web-1", clock, node)
    expected = json.loads((home / "timetables.json").read_text())
    with host.running(harness.BATON, "agent", *CRON_AGENT):
        triggers = {schedule: trigger(node, schedule) for schedule in expected}
        wait_for(lambda: all(ledger.firing(node, *each)["attempts"] for each in triggers.items()), "the agent starts each line under its id")
        equal(timetables(node), expected, "the timetables")
        wait_for(lambda: adopt_states(host) == ["moved"] * 3, "baton adopt lists the lines as moved", pause=0.2)
        host.run(harness.BATON, "adopt", "--undo")
    equal((host.root / "etc/cron.d/shop").read_text(), CRONTAB, "cron's file after --undo")
    equal(list(host.root.glob("etc/baton/adopted/*")), [], "the agent's files after --undo")
    equal(node.stop(), 0, "exit")


@marks.root
def test_adopted_lines_keep_their_ids_and_can_return_to_cron() -> str:
    return check_each("crontab", check_crontab)


def check_notifier(home: pathlib.Path, _version: str) -> None:
    """The release's notifier has announced the jobs `failed` and `halted`, the host `silent`, and the node's missing zone."""
    clock = clock_at(OPENED_S)
    node = start_node(home, clock, TZDIR="/nonexistent")
    done(release(node, granted(node.acquire("later", "a")), outcome="failed"))
    with Webhook() as webhook, Notifier([node], "--webhook-file", webhook.url_file, "--settle", "0", **clock) as notifier:
        webhook.wait("later", "failing")
        equal(webhook.changes, [("later", "failing")], "the news")
        done(release(node, granted(node.acquire("failed", "a")), outcome="succeeded"))
        wait_for(lambda: beat(node, "silent", "hosted") or len(webhook.changes) >= 3, "two recoveries are announced", 120, pause=0.2)
        notifier.stop()
    equal(sorted(webhook.changes[1:]), [("failed", "ok"), ("silent", "up")], "the recoveries")
    equal(node.stop(), 0, "exit")


@marks.takes(35)
def test_a_notifier_repeats_nothing_and_announces_recoveries() -> str:
    return check_each("notifier", check_notifier)


def check_bundles(home: pathlib.Path, version: str) -> None:
    host = host_from(home, "web-1", {})
    host.env = clock_at(OPENED_S)
    set_up_node = (harness.BATOND, "setup", "--root", "/var/n1", "/var/ca/n1.bundle", "--wait", "60s")
    with host.own_network():
        with host.running(harness.BATOND, "service", "--root", "/var/n1"):
            host.run(harness.BATON, "setup", "--root", "/var/admin", "/var/ca/admin.bundle", "--wait", "60s")
            for name in ("hosts", "web-1"):  # The setup fails at its last step, because no agent runs.
                output = host.run(harness.BATON, "setup", "--root", f"/var/{name}", f"/var/ca/{name}.bundle", "--wait", "0", code=UNAVAILABLE)
                check("accepts the token" in output, output)
            check("the cluster is ready" in host.run(*set_up_node), "the node's old bundle is accepted")
        listing = host.run(harness.BATON, "bundle", "list", "/var/ca")
        check("web-1" in listing and ("prefixes web.*" in listing) == (version != "0.5.0"), f"the tokens: {listing}")
        host.run(harness.BATON, "bundle", "replace-ca", "/var/rebuilt", "--from", "/var/n1/etc/baton")
        check("web-1" in host.run(harness.BATON, "bundle", "list", "/var/rebuilt"), "the node's files name the host's token")
        host.run(harness.BATON, "bundle", "renew", "/var/ca")
        check("node.pem" in host.run(*set_up_node[:-2]), "the old CA signs a new certificate")


@marks.root
def test_bundles_set_up_nodes_and_hosts() -> str:
    return check_each("bundles", check_bundles)
