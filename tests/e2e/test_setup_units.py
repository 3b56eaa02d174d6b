"""What setup asks of systemd, with a mock systemctl in a mount namespace. tests/deploy/packages uses the real one."""

import contextlib
import shutil

import harness
import marks
from harness import check, equal
from test_bundle_changes import Site
from test_bundles import baton, entry, init
from test_setup import Host, Issuer
from test_setup_archive import Archive

# A property is a file in /run. A verb fails if /run/VERB.fails exists.
SYSTEMCTL = """#!/bin/sh
[ "$1" != show ] || exec cat "/run/$4" 2>/dev/null
[ "$1" != daemon-reload ] || exec echo loaded >/run/LoadState
shift
echo "$*" >>/run/calls
[ ! -e "/run/$1.fails" ]
"""
FILES = {
    "bin/systemctl": SYSTEMCTL,
    "bin/journalctl": "#!/bin/sh\necho the last log line\n",
    "etc/passwd": "root:x:0:0::/:\nbatond:x:900:900::/:\n",
    "etc/group": "root:x:0:\nbatond:x:900:\nbaton:x:901:\n",
    "var/lib/other": "",
    "run/systemd/system/other": "",
    "run/LoadState": "loaded",
    "run/UnitFileState": "disabled",
    "run/ActiveState": "failed",
    "run/SubState": "running",
}
ENTER = (
    'for part in etc run var; do mount -n --bind "$0/$part" /$part || exit; done; '
    'HOME=/var/home XDG_CONFIG_HOME= PATH=$0/bin:$PATH exec "$@"'
)


class System(Host):
    enter = ENTER

    def __init__(self, changes: dict[str, str]) -> None:
        super().__init__()
        for name, text in (FILES | changes).items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
            (self.root / name).chmod(0o755)

    def setup(self, program: str, *words: object, code: int, says: str) -> str:
        command = ("unshare", "--mount", "sh", "-c", self.enter, self.root, program, "setup", *words, "--wait", "0")
        return self.run(*command, code=code, says=says)


class ArchiveSystem(System):
    """Has its own /usr/local. The rest of /usr is read-only, so setup creates no links there."""

    enter = 'mount -n --bind -o ro /usr /usr && mount -n --bind "$0/local" /usr/local || exit; ' + ENTER

    def __init__(self, changes: dict[str, str]) -> None:
        super().__init__({"local/other": "", "bin/systemd-sysusers": "#!/bin/sh\n", "run/calls": ""} | changes)


@marks.root
def test_a_node_that_does_not_start_shows_its_log() -> None:
    bundle = Issuer("n1").bundle("n1")
    for changes, code, says in (
        ({"run/start.fails": ""}, 1, "systemctl start batond failed"),
        ({"run/SubState": "failed", "run/ExecMainStatus": "65"}, 1, "replace-node"),
        ({}, 125, "not running"),
    ):
        system = System(changes)
        output = system.setup(harness.BATOND, bundle, code=code, says=says)
        check("the last log line" in output, output)
        equal((system.root / "run/calls").read_text(), "enable batond\nreset-failed batond\nstart batond\n", "the calls")


@marks.root
def test_only_a_job_host_with_unmasked_units_starts_services() -> None:
    issuer = Issuer("n1")
    for name, state, started in (("hosts", "loaded", True), ("hosts", "masked", False), ("admin", "loaded", False)):
        system = System({"run/LoadState": state})
        output = system.setup(harness.BATON, issuer.bundle(name), code=125, says="no node is ready")
        equal("started baton-agent" in output, started, output)
        equal((system.root / "var/home/.config/baton/client.env").exists(), name == "admin", "the user's client file")


@marks.root
def test_a_node_that_waits_to_bootstrap_restarts_for_a_corrected_address() -> None:
    ca = init(entry("n1"), entry("n2"))
    system = System({"run/ActiveState": "active", "run/UnitFileState": "enabled"})
    system.setup(harness.BATOND, ca / "n1.bundle", code=125, says="not running")
    with Host() as node:
        node.start_node(ca / "n1.bundle", says="waiting for n2")
        baton("bundle", "move-node", ca, entry("n2"))
        system.setup(harness.BATOND, ca / "n1.bundle", code=0, says="restarted batond")


@marks.root
def test_a_node_that_has_moved_stays_off_on_its_old_machine() -> None:
    with contextlib.ExitStack() as stack:
        site, old = Site(stack, 2), System({"run/ActiveState": "inactive"})
        bundle = shutil.copy(site.ca / "n2.bundle", old.root)
        node = site.nodes["n2"]
        node.stop()
        shutil.copytree(node.root / "var/lib/baton", old.root / "var/lib/baton")
        baton("bundle", "move-node", site.ca, entry("n2"), says="systemctl disable --now batond")
        node.start_node(site.ca / "n2.bundle")
        old.setup(harness.BATOND, bundle, code=1, says="n2 already runs at")
        (old.root / "run/LoadState").write_text("masked")
        check("Start it" not in old.setup(harness.BATOND, bundle, code=125, says="is masked"), "no advice to start it")
        check(not (old.root / "run/calls").exists(), "the unit is left alone")


@marks.root
def test_uninstall_leaves_no_unit_but_the_sandbox_of_running_jobs() -> None:
    installed = {"local/lib/baton/installed.json": "{}", "run/FragmentPath": "/usr/local/lib/systemd/system/unit"}
    stop = "stop baton-agent-sandbox"
    for state, group in (("failed", ""), ("active", ""), ("active", "/system.slice/baton-agent.service")):
        system = ArchiveSystem(installed | {"run/ActiveState": state, "run/ControlGroup": group})
        output = system.setup(harness.BATON, "--uninstall", code=0, says="removed baton")
        calls = (system.root / "run/calls").read_text()
        equal("reset-failed batond" in calls.partition("disable --now batond")[2], state == "failed", calls)
        equal(stop in calls.partition("disable --now baton-agent")[2], not group, calls)
        equal(stop in output, bool(group), output)


@marks.root
def test_a_unit_that_failed_before_its_removal_is_not_restarted() -> None:
    archive = Archive()
    for state, code, says in (("not-found", 0, "no cluster is configured"), ("loaded", 1, "batond failed to restart")):
        system = ArchiveSystem({"run/LoadState": state, "run/SubState": "failed", "run/restart.fails": ""})
        system.setup(archive.batond, code=code, says=says)
