"""The supported file systems behave alike when they are full, and a node warns at start where that doesn't hold."""

import os
import shutil
import subprocess

import marks
from disks import MIB, LoopDisk, single
from harness import MOUNTS, ROOT, check, check_held, equal, unique, unmount, wait_for
from test_disk import fill
from test_power import on_disk

COW_WARNING = "copy-on-write files"
UNSUPPORTED_WARNING = "unsupported file system"


def fill_completely(path):
    """Delayed allocation returns some space at a sync, and statvfs is only an estimate, so this writes until it can't."""
    fill(path, 0)
    for attempt in range(3):
        subprocess.run(["sync", "-f", path], check=True)
        subprocess.run(["dd", "if=/dev/zero", f"of={path}/rest{attempt}", "bs=4k"], check=False, stderr=subprocess.DEVNULL)


def check_survives_a_full_disk(disk, node):
    node.start().wait_ready()
    check(COW_WARNING not in node.log and UNSUPPORTED_WARNING not in node.log, f"no warning: {node.log}")
    granted = {name: node.acquire(name, ttl_ms=600_000).json["token"] for name in ("kept", "released")}
    fill_completely(disk.path)
    wait_for(lambda: node.acquire(unique("new")).status == 507, "new locks are refused", nodes=[node])
    for _ in range(50):
        equal(node.renew("kept", granted["kept"]).status, 200, "a renewal")
    equal(node.release("released", granted.pop("released")).status, 200, "a release")
    equal(node.stop(), 0, "exit code")
    node.start().wait_ready("it starts on the full disk")  # which overwrites the vote
    check_held(node, granted)
    equal(node.stop(), 0, "exit code")


@marks.root
def test_a_full_btrfs_keeps_renewing():
    with LoopDisk("btrfs", 256 * MIB) as disk:
        check_survives_a_full_disk(disk, on_disk(disk))


@marks.root
def test_a_full_xfs_keeps_renewing():
    with LoopDisk("xfs", 300 * MIB) as disk:
        check_survives_a_full_disk(disk, on_disk(disk))


@marks.root
def test_copy_on_write_files_are_reported_and_the_documented_copy_converts_them():
    with LoopDisk("btrfs", 320 * MIB) as disk:
        node = on_disk(disk).start()
        node.wait_ready()
        equal(node.stop(), 0, "exit code")
        data, new = node.directory, f"{node.directory}.new"

        def replace_with_copy(*prepare):
            os.mkdir(new, 0o700)
            subprocess.run([*prepare, new], check=True)
            subprocess.run(["cp", "-a", "--reflink=never", f"{data}/.", new], check=True)
            shutil.rmtree(data)
            os.rename(new, data)

        replace_with_copy("chattr", "-C")  # as 0.3.0 created them
        node.start().wait_ready()
        check(COW_WARNING in node.log, f"a warning: {node.log}")
        equal(node.stop(), 0, "exit code")
        replace_with_copy("chattr", "+C")
        os.unlink(node.log_path)
        check_survives_a_full_disk(disk, node)


@marks.root
def test_an_unsupported_file_system_is_reported():
    mount = os.path.join(ROOT, unique("ramfs"))
    os.mkdir(mount)
    subprocess.run(["mount", "-t", "ramfs", "ramfs", mount], check=True)
    MOUNTS.append(mount)
    node = single(os.path.join(mount, "data")).start()
    try:
        wait_for(lambda: UNSUPPORTED_WARNING in node.log, "a warning")
    finally:
        node.kill()
        unmount(mount)
