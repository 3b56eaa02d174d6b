"""Setup from an unpacked archive, below --root. tests/deploy/packages/setup.sh runs the real archive with accounts and systemd."""

import contextlib
import json
import os
import pathlib
import shutil

import harness
import marks
from harness import check, equal, unique, wait_for
from test_bundle_changes import Site
from test_setup import Host, Issuer

TEXTS = (
    "lib/baton/baton-agent-stop",
    "lib/baton/batond-configured",
    "lib/baton/server/libold.so",
    "lib/systemd/system/baton-agent-sandbox.service",
    "lib/systemd/system/baton-agent.service",
    "lib/systemd/system/baton-notify.service",
    "lib/systemd/system/batond.service",
    "lib/sysusers.d/baton-agent.conf",
    "lib/sysusers.d/baton-notify.conf",
    "lib/sysusers.d/batond.conf",
    "share/bash-completion/completions/baton",
    "share/bash-completion/completions/batond",
    "share/doc/baton/NOTICES",
    "share/doc/baton/old/NOTES",
    "share/doc/batond/examples/batond.env",
    "share/man/man1/baton.1.gz",
    "share/man/man1/guard.sh.1.gz",
    "share/man/man8/batond.8.gz",
)


class Archive:
    """The archive's layout with this build's programs, as it is unpacked under umask 077."""

    def __init__(self) -> None:
        self.path = pathlib.Path(harness.ROOT, unique("an archive"))
        for name in TEXTS:
            self.write(name, name)
        self.write("bin/guard.sh", "#!/bin/sh\n", 0o700)
        self.write("sbin/batond", '#!/bin/sh\nexec "$(dirname "$(readlink -f "$0")")/../lib/baton/server/batond" "$@"\n', 0o700)
        for name, program in (("bin/baton", harness.BATON), ("lib/baton/server/batond", harness.BATOND)):
            self.write(name, "", 0o700)
            shutil.copyfile(program, self.path / name)
        self.baton, self.batond = str(self.path / "baton"), str(self.path / "batond")
        os.symlink("bin/baton", self.baton)
        os.symlink("sbin/batond", self.batond)

    def write(self, name: str, text: str, mode: int = 0o600) -> None:
        (self.path / name).parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        (self.path / name).write_text(text)
        (self.path / name).chmod(mode)


class Target(Host):
    def __init__(self) -> None:
        super().__init__()
        self.prefix = self.root / "usr/local"
        self.manifest = self.prefix / "lib/baton/installed.json"

    def setup(self, program: str, *words: object, code: int = 0, says: str = "") -> str:
        return self.run("sh", "-c", 'umask 077 && exec "$@"', "sh", program, "setup", "--root", self.root, *words, code=code, says=says)

    def files(self) -> dict[str, tuple[int, int]]:
        paths = (path for path in self.prefix.rglob("*") if path.is_file())
        return {str(path.relative_to(self.prefix)): (path.stat().st_ino, path.stat().st_mtime_ns) for path in paths}


def test_a_node_runs_from_its_installed_programs() -> None:
    archive, bundle = Archive(), Issuer("n1").bundle("n1")
    with Target() as host:
        host.setup(archive.batond, bundle, says=f'Start it with: "{host.prefix}/sbin/"batond service --root')
        for path in host.prefix.rglob("*"):
            is_executable = path.is_dir() or (path.name in ("baton", "batond", "guard.sh") and path.parent.name != "completions")
            equal(path.stat().st_mode & 0o7777, 0o755 if is_executable else 0o644, f"the mode of {path}")
        before = host.files()
        host.setup(archive.batond, says="unchanged")
        shutil.rmtree(archive.path)
        batond = str(host.prefix / "sbin/batond")
        host.start(batond)
        host.setup(batond, bundle, "--wait", "60s", says="the cluster is ready")
        host.setup(batond, code=64, says="give one bundle")
        equal(host.files(), before, "the files after the repeats")


def test_an_upgrade_keeps_the_roles_and_removes_old_files() -> None:
    archive, node, job_host = Archive(), Target(), Target()
    node.setup(archive.batond, says="installed baton and batond")
    job_host.setup(archive.baton, says="no cluster is configured")
    (archive.path / "lib/baton/server/libold.so").rename(archive.path / "lib/baton/server/libnew.so")
    shutil.rmtree(archive.path / "share/doc/baton/old")
    archive.write("lib/baton/baton-agent-stop", "newer")
    (node.prefix / "lib/baton/.server.baton-new/interrupted").mkdir(parents=True)
    for host in (node, job_host):
        host.setup(archive.baton, says="restart the services")
        equal((host.prefix / "lib/baton/baton-agent-stop").read_text(), "newer", "the script")
        check(not (host.prefix / "share/doc/baton/old").exists() and not list(host.prefix.rglob(".*")), str(host.files()))
    equal(sorted(os.listdir(node.prefix / "lib/baton/server")), ["batond", "libnew.so"], "the server")
    equal([name for name in job_host.files() if "batond" in name or "server" in name], [], "a job host's server")


def test_only_the_guard_that_setup_installed_is_replaced_or_removed() -> None:
    archive, host = Archive(), Target()
    guard = host.prefix / "bin/guard.sh"
    guard.parent.mkdir(parents=True)
    guard.write_text("edited")
    host.setup(archive.baton, says=f"kept your own {guard}")
    host.setup(archive.baton, "--uninstall")
    equal(guard.read_text(), "edited", "the host's own copy")
    guard.unlink()
    for text in ("older", "newer"):
        archive.write("bin/guard.sh", text, 0o700)
        host.setup(archive.baton)
        equal(guard.read_text(), text, "the archive's copy")
    host.setup(archive.baton, "--uninstall")
    equal((host.files(), guard.parent.is_dir()), ({}, True), "the files, and whether bin is left")


def test_a_refusal_installs_nothing() -> None:
    archive, issuer, host = Archive(), Issuer("n1"), Target()
    host.setup(archive.batond, issuer.bundle("n1", expires_s=1), code=1, says="expired")
    host.setup(archive.batond, issuer.bundle("hosts"), code=64, says="not for a node")
    host.setup(archive.baton, "--notify-command", "cat", code=64, says="give one bundle")
    (archive.path / "lib/systemd/system/batond.service").unlink()
    host.setup(archive.batond, issuer.bundle("n1"), code=1, says="unpack the archive again")
    check(not host.root.exists(), "the root was created")
    host.node(issuer.bundle("n1"))
    host.setup(archive.baton, Issuer("n1").bundle("hosts"), code=1, says="another cluster")
    check(not host.prefix.exists(), "programs were installed")


def test_a_package_and_an_archive_never_hide_each_other_silently() -> None:
    archive, host = Archive(), Target()
    host.setup(archive.baton)
    (host.root / "usr/bin").mkdir()
    (host.root / "usr/bin/baton").write_text("")
    host.setup(archive.baton, code=1, says="the archive would hide it")
    host.node(Issuer("n1").bundle("n1"), says="baton setup --uninstall")


def test_an_older_archive_needs_downgrade() -> None:
    archive, host = Archive(), Target()
    host.setup(archive.baton)
    host.manifest.write_text(json.dumps(json.loads(host.manifest.read_text()) | {"version": "10.0.0"}))
    archive.write("lib/baton/baton-agent-stop", "older")
    before = host.files()
    host.setup(archive.baton, code=1, says="10.0.0 is installed")
    equal(host.files(), before, "the files")
    host.setup(archive.baton, "--downgrade", says="installed baton")
    host.setup(archive.baton, says="unchanged")


def test_uninstall_keeps_settings_and_other_software() -> None:
    archive, host = Archive(), Target()
    archive.write("bin/neighbour", "unpacked into the same folder")
    host.setup(archive.batond, Issuer("n1").bundle("n1"))
    (host.prefix / "bin/other").write_text("")
    host.setup(str(host.prefix / "bin/baton"), "--uninstall", says="removed baton")
    equal(list(host.files()), ["bin/other"], "the files")
    check(not list(host.prefix.rglob("*baton*")) and (host.etc / "node.key").exists(), "what is left")
    host.setup(archive.baton, "--uninstall", says="no archive is installed")


def test_uninstall_says_what_the_cluster_still_expects() -> None:
    archive, issuer = Archive(), Issuer("n1")
    with Target() as node, Target() as host:
        node.start_node(issuer.bundle("n1"))
        node.setup(archive.batond)
        output = node.setup(archive.batond, "--uninstall", says="n1 is still a voter, and the only one")
        check("removed baton" in output and "member rm" not in output and "host rm" not in output, output)
        host.setup(archive.baton, issuer.bundle("hosts", holder="web-1"))
        check("voter" not in host.setup(archive.baton, "--uninstall", says="baton host rm web-1"), "a job host is no node")
    check("baton member rm n1" in node.node("--uninstall", says="n1 may still be a voter"), "the advice without a response")


@marks.takes(10)
def test_uninstall_asks_the_cluster_about_the_node() -> None:
    with contextlib.ExitStack() as stack:
        site = Site(stack, 4)
        n1, n2, n3, n4 = site.nodes.values()
        n4.stop()
        check("baton member rm n4" in n4.node("--uninstall", says="n4 is still a voter"), "the advice for a stopped node")
        wait_for(lambda: "no majority" in n3.node("--uninstall"), "n3 is needed")
        site.check_data()  # the leader has heard from all that remain
        site.host.client(site.ca / "admin.bundle", "--wait", "60s")
        site.host.run(harness.BATON, "member", "rm", "n4", "--token-file", site.host.root / ".config/baton/admin-token")
        wait_for(lambda: "warning" not in n4.node("--uninstall"), "n4 has left")
        wait_for(lambda: "baton bundle add-node" in n1.node("--uninstall"), "three nodes can't shrink")
        site.move("n2", "127.0.0.2")
        n2.stop()
        machine = stack.enter_context(Host())
        shutil.copytree(n2.root / "var", machine.root / "var")
        machine.start_node(site.ca / "n2.bundle", says="n2 is up")
        wait_for(lambda: "n2 has moved to 127.0.0.2" in n2.node("--uninstall"), "the cluster knows the new address")


def test_an_archive_unpacked_on_a_full_disk_is_refused() -> None:
    archive, host = Archive(), Target()
    host.setup(archive.baton)
    before = host.files()
    archive.write("lib/systemd/system/baton-agent.service", "")
    host.setup(archive.baton, code=1, says="unpack the archive again")
    equal(host.files(), before, "the files")


def test_an_archive_unpacked_into_the_prefix_claims_only_its_files() -> None:
    archive, host = Archive(), Target()
    own = ("bin/baton-nightly", "lib/systemd/system/baton-backup.service")
    for name in own:
        archive.write(name, "the operator's", 0o700)
    host.prefix.parent.mkdir(parents=True)
    archive.path.rename(host.prefix)
    baton = str(host.prefix / "baton")
    host.setup(baton)
    host.manifest.write_text(json.dumps(json.loads(host.manifest.read_text()) | {"version": "0.0.1"}))
    host.setup(baton, says="restart the services")
    host.setup(baton, "--uninstall")
    equal({name: (host.prefix / name).stat().st_mode & 0o777 for name in host.files()}, dict.fromkeys(own, 0o700), "the files")


def test_a_folder_named_baton_makes_no_archive_of_the_prefix() -> None:
    archive, host = Archive(), Target()
    host.setup(archive.baton)
    archive.path.rename(host.prefix / "baton")
    host.setup(str(host.prefix / "bin/baton"), code=64, says="give one bundle")


def test_a_copy_without_links_is_an_archive() -> None:
    """As scp -r makes it."""
    archive, host = Archive(), Target()
    os.unlink(archive.baton)
    shutil.copy(archive.path / "bin/baton", archive.baton)
    host.setup(archive.baton, says="installed baton")


def test_uninstall_needs_no_sound_manifest() -> None:
    archive, host = Archive(), Target()
    host.setup(archive.batond)
    host.manifest.write_text("")
    host.setup(archive.baton, "--uninstall", says="stop the services")
    equal(list(host.prefix.rglob("*baton*")), [], "what is left")


def test_the_programs_are_in_the_path_of_cron() -> None:
    archive, host = Archive(), Target()
    baton, batond = host.root / "usr/bin/baton", host.root / "usr/sbin/batond"
    for link in (baton, batond):
        link.parent.mkdir(parents=True)
    host.setup(archive.baton)
    check(baton.is_symlink() and not batond.is_symlink(), "a job host's links")
    host.setup(archive.batond)
    host.run(str(baton), "--version")
    host.run(str(batond), "--version")
    baton.unlink()
    baton.write_text("a package's")
    host.setup(archive.baton, "--uninstall")
    check(baton.exists() and not batond.is_symlink(), "what is left")


@marks.root
@marks.unsanitized  # LeakSanitizer needs /proc
def test_an_archive_is_installed_without_proc_and_dev() -> None:
    archive, host = Archive(), Target()
    script = 'mount -t tmpfs tmpfs /proc && mount -t tmpfs tmpfs /dev && cd "$1" && exec ./baton setup --root "$0"'
    host.run("unshare", "--mount", "sh", "-c", script, host.root, archive.path, says="installed baton")


@marks.root
def test_a_full_disk_leaves_the_old_version_whole() -> None:
    archive, host = Archive(), Target()
    host.root.mkdir()
    script = """mount -t tmpfs tmpfs "$0" && "$1/baton" setup --root "$0" && before=$(find "$0" -type f -exec cksum {} +) &&
        mount -o remount,size=$(($(du -sk "$0" | cut -f 1) + 64))k "$0" &&
        echo newer >>"$1/lib/baton/baton-agent-stop" && head -c 1M /dev/zero >"$1/share/doc/baton/large" || exit
        "$1/baton" setup --root "$0"
        [ $? = 74 ] && [ "$(find "$0" -type f -exec cksum {} +)" = "$before" ]"""
    host.run("unshare", "--mount", "sh", "-c", script, host.root, archive.path, says="No space left on device")


@marks.root
def test_upgrade_and_uninstall_work_on_an_overlay() -> None:
    """With layers on two file systems, files have another device number than their directory."""
    archive, host = Archive(), Target()
    script = """mkdir "$0" && cd "$0" && mkdir lower rw root && mount -t tmpfs tmpfs lower && mount -t tmpfs tmpfs rw &&
        mkdir rw/upper rw/work && "$1/batond" setup --root lower &&
        mount -t overlay overlay -o lowerdir=lower,upperdir=rw/upper,workdir=rw/work,xino=off,redirect_dir=off root || exit
        for layer in lower upper; do
            echo "replaces the $layer one" >"$1/lib/baton/server/libold.so" && "$1/batond" setup --root root &&
                diff -r "$1/lib/baton/server" root/usr/local/lib/baton/server || exit
        done
        "$1/batond" setup --root root --uninstall && ! find root -name '*baton*' | grep ."""
    host.run("unshare", "--mount", "sh", "-c", script, host.root, archive.path)


@marks.root
def test_uninstall_deletes_nothing_in_another_mount() -> None:
    archive, host = Archive(), Target()
    host.setup(archive.batond)
    script = 'mkdir "$2" && mount --bind "$1/share" "$2" && exec "$1/baton" setup --root "$0" --uninstall'
    host.run("unshare", "--mount", "sh", "-c", script, host.root, archive.path, host.prefix / "lib/baton/server/mounted", code=74)
    check((archive.path / "share/doc/baton/NOTICES").exists(), "the mounted files are kept")
