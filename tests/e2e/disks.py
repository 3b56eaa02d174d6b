"""Disks for tests: a data directory with everything that one can hold, disks that fail at a chosen call, and small ext4 file
systems that can lose their power or be full."""

import fcntl
import os
import shutil
import struct
import subprocess
import tempfile

import harness
import marks
from harness import MOUNTS, ROOT, Failure, Node, blast, check, equal, free_port, mount_tmpfs, post_bytes, unique, unmount

HOUR = 3600 * 1000
MIB = 1 << 20
EXT4_IOC_SHUTDOWN = 0x8004587D
WITHOUT_LOG = 2  # what the journal hasn't written is lost, as by a power cut
MKFS_FLAGS = {"ext4": ("-F", "-m", "0")}
_memory = []
_specimen = []


def memory():
    """A directory on a disk in memory that tests use one after the other: syncs cost nothing there. Without root it is
    an ordinary directory."""
    if not _memory:
        try:
            _memory.append(mount_tmpfs("700m"))
        except marks.Skip:
            _memory.append(tempfile.mkdtemp(dir=ROOT))
    return _memory[0]


def single(directory, *flags):
    """A cluster of one in this directory, whatever it was called when it was made."""
    ports = free_port(), free_port()
    return Node("n1", directory, ["--http", f"127.0.0.1:{ports[0]}", "--raft", f"127.0.0.1:{ports[1]}", *flags], *ports)


# ---- failing calls: tests/faults/disk_faults.c says what a call's name is ----


def faulty(node, at=None, error=0, trace=None):
    """Environment for a start of `node` whose call `at` fails with `error`."""
    library = harness.built("tests/faults/libdisk_faults.so")
    check(os.path.exists(library), f"{library}: build the tests first")
    environment = {
        "LD_PRELOAD": os.path.abspath(library),
        "DISK_FAULTS_DIR": node.directory,
        "DISK_FAULTS_ERRNO": str(error),
        # The sanitizer's own library wants to be the first one.
        "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0",
    }
    if at is not None:
        environment["DISK_FAULTS_AT"] = at
    if trace is not None:
        environment["DISK_FAULTS_TRACE"] = trace
    return environment


# ---- much log with few requests ----


def big_entries(node, count):
    """So many entries of a quarter MiB each: 64 of them fill a file of the log, and make a snapshot due."""
    locks = [{"schedule_id": f"{i:04}".ljust(250, "x"), "token": 1} for i in range(1000)]
    request = post_bytes("/renew", {"locks": locks})
    return blast(node.http_port, (request for _ in range(count)), 2, 30)


def snapshots(node):
    return sorted(name for name in os.listdir(os.path.join(node.directory, "snapshot")) if name.endswith(".snapshot"))


def specimen():
    """(directory, {schedule: token}): files of the log before, at and behind its end, a snapshot, and a file that waits to be
    recycled. Made once, and stopped in order. Copy it."""
    if not _specimen:
        node = single(os.path.join(memory(), "specimen"), "--disk-io", "pool").start()
        node.wait_ready()
        held = {name: node.acquire(name, ttl_ms=100 * HOUR).json["token"] for name in (unique("specimen") for _ in range(20))}
        equal(big_entries(node, 70), {200: 70}, "answers")
        few = post_bytes("/renew", {"locks": [{"schedule_id": "x", "token": 1}]})
        equal(blast(node.http_port, (few for _ in range(2300)), 1), {200: 2300}, "answers")
        before = snapshots(node)
        equal(big_entries(node, 70), {200: 70}, "answers")
        harness.wait_for(lambda: snapshots(node) != before and len(snapshots(node)) == 1, "another snapshot", nodes=[node])
        equal(node.stop(), 0, "exit")
        _specimen.append((node.directory, held))
    return _specimen[0]


def specimen_node(*flags):
    """A node on a fresh copy of it, not started yet, and what it holds."""
    directory, held = specimen()
    node = single(os.path.join(memory(), "copy"), *flags)
    node.wipe()
    shutil.copytree(directory, node.directory)
    with open(node.log_path, "wb"):
        pass
    return node, dict(held)


# ---- file systems ----


class LoopDisk:
    """A file system of its own in a file, by a loop device that the kernel frees when it is unmounted."""

    def __init__(self, kind, size, options=""):
        marks.require_root()
        self.image = os.path.join(ROOT, unique(kind))
        self.path = f"{self.image}.mount"
        self.options = "loop" + options
        os.makedirs(self.path)
        with open(self.image, "wb") as file:
            file.truncate(size)
        subprocess.run([f"mkfs.{kind}", "-q", *MKFS_FLAGS.get(kind, ()), self.image], check=True, stdout=subprocess.DEVNULL)
        try:
            self.mount()
        except subprocess.CalledProcessError:
            with open("/proc/filesystems", encoding="ascii") as known:  # the attempt has loaded the module, if there is one
                if kind not in known.read().split():
                    raise marks.Skip(f"this kernel has no {kind}") from None
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.path in MOUNTS:
            unmount(self.path)
        os.unlink(self.image)

    def mount(self):
        # Shared: where a namespace follows ours, as those of `ip netns exec` do, the disk is unmounted with it.
        subprocess.run(["mount", "--make-shared", "-o", self.options, self.image, self.path], check=True)
        MOUNTS.append(self.path)


class Ext4(LoopDisk):
    """An ext4 that can lose its power."""

    def __init__(self, size, options=""):
        super().__init__("ext4", size, options)

    def unmount(self):
        """Not lazily: whoever still uses it is an error of the test, and the next mount must read the disk. A mount namespace that
        somebody made meanwhile has it, too, and as long as it does the next mount would be the old one again."""
        device = self.device
        subprocess.run(["umount", self.path], check=True)
        MOUNTS.remove(self.path)
        harness.wait_for(lambda: not os.path.exists(f"/sys/fs/ext4/{device}"), f"{device} is mounted nowhere", 60)

    def cut_power(self):
        """From now on nothing reaches the disk, not even what was written and not synced."""
        directory = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(directory, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_LOG))
        finally:
            os.close(directory)

    def restore_power(self):
        self.unmount()
        self.mount()

    @property
    def device(self):
        with open("/proc/self/mounts", encoding="utf-8") as file:
            for line in file:
                device, path, _ = line.split(" ", 2)
                if path == self.path:
                    return os.path.basename(device)
        raise Failure(f"{self.path} isn't mounted")
