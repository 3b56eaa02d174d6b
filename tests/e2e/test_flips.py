"""One flipped bit in each kind of file and each of its regions (docs/internals/storage-format.md): refused with the place, repaired, or
without effect, but never something lost."""

import os
import random
import re
import struct

import marks
from disks import specimen_node
from harness import check, equal, wait_for

MARKS = (marks.together, marks.takes(10))
BLOCK = 4096
COPIED = ("vote", "log/highest", "snapshot/newest")


def flip(path, offset, bit=3):
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 1 << bit]))


def records(path):
    """[(offset, kind, length of the payload)] of a segment's own records."""
    with open(path, "rb") as file:
        data = file.read()
    number, found, at = int(re.search(r"\d+", os.path.basename(path))[0]), [], BLOCK
    while at < len(data):
        magic, _, kind, segment = struct.unpack_from("<IHHQ", data, at)
        if magic != 0x4352544B or segment != number:
            break
        length = struct.unpack_from("<I", data, at + 52)[0]
        found.append((at, kind, length))
        at += -(-(80 + length) // BLOCK) * BLOCK
    return found


class Layout:
    """Which file is what in a copy of the specimen."""

    def __init__(self, directory):
        self.directory = directory
        self.snapshot = "snapshot/" + next(name for name in os.listdir(f"{directory}/snapshot") if name.endswith(".snapshot"))
        with open(f"{directory}/{self.snapshot}", "rb") as file:
            begin = struct.unpack_from("<Q", file.read(BLOCK), 112)[0]
        segments = sorted(name for name in os.listdir(f"{directory}/log") if name.endswith(".segment"))
        self.spare = f"log/{segments[0]}"
        self.first, self.current, self.ready = (f"log/{name}" for name in segments if int(name.split(".")[0]) >= begin)
        self.old = records(f"{directory}/{self.first}")
        self.new = records(f"{directory}/{self.current}")
        check(int(segments[0].split(".")[0]) < begin and self.new[-1][1] == 3, "a file to recycle, and a log that was closed")


def refused(layout):
    """(file, offset of the flip, place that is named)"""
    size = os.path.getsize(f"{layout.directory}/{layout.snapshot}")
    middle, last = layout.old[len(layout.old) // 2][0], layout.new[-2][0]
    return [
        ("identity", 3, "offset 0"),
        ("identity", 60, "offset 56"),
        ("identity", os.path.getsize(f"{layout.directory}/identity") - 1, "offset 56"),
        (layout.first, 60, "offset 0"),
        (layout.first, BLOCK + 20, f"offset {BLOCK}"),
        (layout.first, middle + 90, f"offset {middle}"),
        (layout.current, last + 40, f"offset {last}"),
        (layout.ready, 60, "offset 0"),
        (layout.snapshot, 60, "offset 0"),
        (layout.snapshot, BLOCK + 10, f"offset {BLOCK}"),
        (layout.snapshot, BLOCK + 100, "offset"),
        (layout.snapshot, size - 1, "offset"),
    ]


def stamps(directory):
    return {
        os.path.join(path, name): os.stat(os.path.join(path, name)).st_mtime_ns
        for path, _, names in os.walk(directory)
        for name in names
    }


def check_refused(node, flips, file, place):
    """With all of `flips`; undoes them."""
    for offset in flips:
        flip(f"{node.directory}/{file}", offset)
    before = stamps(node.directory)
    node.start()
    equal(node.wait_exit(60), 65, f"exit code after damage to {file}, {place}")
    last = node.log.splitlines()[-1]
    check(f"{file}: {place}" in last, f"it names {file}, {place}: {last}")
    equal(stamps(node.directory), before, "when files were changed")
    for offset in flips:
        flip(f"{node.directory}/{file}", offset)


def check_opens(node, held):
    """Everything is there."""
    node.start().wait_ready()
    locks = node.request("GET", "/locks?limit=500").json["locks"]
    equal({lock["schedule_id"]: lock["token"] for lock in locks}, held, "locks")
    check(node.acquire("one-more").json["token"] > max(held.values()), "tokens grow")
    equal(node.stop(), 0, "exit")


def test_damage_to_what_counts_is_refused_with_its_place():
    node, held = specimen_node()
    cases = refused(Layout(node.directory))
    for file, offset, place in cases:
        check_refused(node, [offset], file, place)
    for file in COPIED:
        check_refused(node, [60, BLOCK + 70], file, "offset 0 and 4096")
    check_opens(node, held)
    return f"{len(cases) + len(COPIED)} places"


def test_damage_to_one_of_two_copies_is_repaired():
    for copy in (0, BLOCK):
        node, held = specimen_node()
        for file in COPIED:
            flip(f"{node.directory}/{file}", copy + 70)
        check_opens(node, held)
        for file in COPIED:
            check(f"{file}: one copy was damaged" in node.log, f"it says that {file} was repaired")
            with open(f"{node.directory}/{file}", "rb") as opened:
                data = opened.read()
            equal(data[:88], data[BLOCK : BLOCK + 88], f"copies of {file}")


def test_a_last_record_without_a_witness_is_cut_off():
    """The closed record of an orderly stop: it witnesses the entries before it, and nobody misses it."""
    node, held = specimen_node()
    layout = Layout(node.directory)
    flip(f"{node.directory}/{layout.current}", layout.new[-1][0] + 20)
    check_opens(node, held)
    check("cut off a torn record" in node.log, "it says so")


def test_what_nobody_reads_may_be_damaged():
    node, held = specimen_node()
    layout = Layout(node.directory)
    at, _, length = layout.old[1]
    end = layout.new[-1][0] + BLOCK
    harmless = [
        ("vote", 200), ("log/highest", BLOCK + 200), ("snapshot/newest", 100), (layout.snapshot, 3000),
        (layout.first, 2000), (layout.first, at + 80 + length), (layout.current, end + 5 * BLOCK + 100), (layout.ready, 2000),
        (layout.ready, 100 * BLOCK), (layout.spare, 60), (layout.spare, BLOCK + 20), (layout.spare, 50 * BLOCK + 90),
    ]  # fmt: skip
    for file, offset in harmless:
        flip(f"{node.directory}/{file}", offset)
    check_opens(node, held)
    check("damaged" not in node.log and "cut off" not in node.log, "it says nothing")
    return f"{len(harmless)} places"


@marks.unsanitized
def test_any_flipped_bit_is_refused_or_does_no_harm():
    """Anywhere that isn't empty; BATON_FLIPS says how often."""
    rounds = int(os.environ.get("BATON_FLIPS", "5"))
    seed = int(os.environ.get("BATON_FLIPS_SEED", random.randrange(10**9)))
    chance = random.Random(seed)
    refusals = 0
    for turn in range(rounds):
        node, held = specimen_node()
        files = [name.removeprefix(f"{node.directory}/") for name in sorted(stamps(node.directory)) if os.path.getsize(name) > 0]
        file = chance.choice(files)
        with open(f"{node.directory}/{file}", "rb") as opened:
            data = opened.read()
        blocks = [at for at in range(0, len(data), BLOCK) if any(data[at : at + BLOCK])]
        offset = min(chance.choice(blocks) + chance.randrange(BLOCK), len(data) - 1)
        flip(f"{node.directory}/{file}", offset, chance.randrange(8))
        place = f"seed {seed}, round {turn}: {file} at {offset}"
        node.start()
        wait_for(lambda node=node: not node.running or node.ready, f"it has decided ({place})", 60)
        if node.running:
            node.kill()
            check_opens(node, held)
            continue
        equal(node.process.returncode, 65, f"exit code ({place})")
        check(file in node.log.splitlines()[-1], f"it names the file ({place})")
        refusals += 1
    return f"seed {seed}: {refusals} of {rounds} refused, the others without effect"
