"""A backup under load, what becomes of it, a cluster that lost its majority, and looking without touching."""

import hashlib
import json
import os
import shutil
import socket
import subprocess
import time

import harness
import marks
from disks import HOUR, faulty, memory, single
from harness import ROOT, Cluster, Node, check, check_held, end_load, equal, free_port, run_load, unique, wait_for
from test_contract import problem

WEEK = 7 * 24 * 3600 * 1000


def tool(*arguments, code=0, faults=None):
    """Runs `batond ARGUMENTS`, with a disk that `faults` says what is wrong with; returns what it said."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("BATON_")}
    environment.update(faults or {})
    done = subprocess.run([harness.BATOND, *arguments], capture_output=True, env=environment, timeout=60, check=False)
    equal(done.returncode, code, f"batond {' '.join(arguments)}: {done.stderr.decode()[-600:]}")
    return done.stdout.decode() + done.stderr.decode()


def inspect(path, code=0):
    return json.loads(tool("inspect", "--json", path, code=code).splitlines()[0])


def new_node(name):
    """One that was never started, with an empty place for its directory."""
    ports = free_port(), free_port()
    flags = ["--cluster", f"{name}=127.0.0.1:{ports[0]}:{ports[1]}"]
    return Node(name, os.path.join(ROOT, unique(name)), flags, *ports)


def save(node, path):
    answer = node.request("GET", "/cluster/backup")
    equal(answer.status, 200, "backup")
    with open(path, "wb") as file:
        file.write(answer.body)
    return path


def restore(path, node, *flags, code=0):
    return tool("restore", "--from", path, "--data-dir", node.directory, "--node", node.name, *node.flags, *flags, code=code)


def contents(directory):
    """Of every file, and which there are."""
    found = {}
    for top, _, names in os.walk(directory):
        for name in names:
            path = os.path.join(top, name)
            with open(path, "rb") as file:
                found[os.path.relpath(path, directory)] = hashlib.sha256(file.read()).hexdigest()
    return found


def check_frozen_until_lifted(node, token):
    """Nothing is granted, and the refusal says how to change that; afterwards tokens are above `token`."""
    refused = problem(node.acquire(unique("late")), 409, "frozen")
    check(refused["scope"] == "*" and WEEK - 60000 < refused["remaining_ms"] <= WEEK, f"for a week: {refused}")
    check("baton unfreeze '*' (DELETE /freezes/*)" in refused["reason"], refused["reason"])
    equal(node.request("DELETE", "/freezes/*").status, 200, "lifted")
    granted = node.acquire(unique("late")).json
    check(granted["token"] > token, f"{granted['token']} is above {token}")
    return granted["token"]


@marks.takes(10)
def test_a_backup_under_load_is_restored():
    path = os.path.join(ROOT, unique("under-load"))
    with Cluster() as cluster:
        cluster.start()
        old_id = inspect(cluster["n1"].directory)["cluster_id"]
        before = {unique("before"): None for _ in range(20)}
        for schedule in before:
            before[schedule] = cluster.leader().acquire(schedule).json["token"]
        loads = run_load(cluster.nodes)
        wait_for(lambda: all(load.granted for load in loads), "load")
        for node in (cluster.leader(), cluster.followers()[0]):
            save(node, path)
        last = max(end_load(loads).values())
    found = inspect(path)
    equal((found["cluster_id"], found["damage"]), (old_id, None), "the backup")
    check(found["state"]["locks"] >= 20, found)
    node = new_node("restored")
    restore(path, node)
    equal(inspect(node.directory)["state"]["locks"], found["state"]["locks"], "locks")
    check(inspect(node.directory)["cluster_id"] != old_id, "another cluster")
    node.start().wait_ready()
    check_held(node, before)
    schedule, token = next(iter(before.items()))
    equal(node.renew(schedule, token).status, 200, "who has a lock goes on")
    newest = check_frozen_until_lifted(node, last)
    # Once more, from the restored one: the clock isn't all that tokens go by.
    save(node, path)
    equal(node.stop(), 0, "stop")
    again = new_node("again")
    restore(path, again, "--min-token", str(newest + 2**40))
    again.start().wait_ready()
    check_frozen_until_lifted(again, newest + 2**40 - 1)
    check_held(again, before)
    equal(again.stop(), 0, "stop")


def test_an_older_backup_goes_on_above_what_others_became():
    """Monday's, after what became of it on Tuesday was recovered twice."""
    node, path = new_node("tuesday"), os.path.join(ROOT, unique("monday"))
    node.start().wait_ready()
    save(node, path)
    for _ in range(2):
        equal(node.stop(), 0, "stop")
        tool("recover", "--data-dir", node.directory)
        node.start().wait_ready()
        newest = check_frozen_until_lifted(node, 0)
    equal(node.stop(), 0, "stop")
    again = new_node("wednesday")
    restore(path, again)
    again.start().wait_ready()
    check_frozen_until_lifted(again, newest)
    equal(again.stop(), 0, "stop")


def test_what_is_not_whole_is_not_restored():
    node, path = new_node("whole"), os.path.join(ROOT, unique("whole"))
    node.start().wait_ready()
    node.acquire("job")
    save(node, path)
    equal(node.stop(), 0, "stop")
    with open(path, "rb") as file:
        whole = file.read()
    other = new_node("other")
    for broken, offset in ((whole[:-1], len(whole) - 1), (whole[:100] + bytes([whole[100] ^ 1]) + whole[101:], None)):
        with open(path, "wb") as file:
            file.write(broken)
        said = restore(path, other, code=65)
        check("nothing was restored" in said and f"offset {offset or ''}" in said, said)
        check(not os.path.exists(other.directory), "nothing was made")
        check("offset" in inspect(path, code=65)["damage"], "inspect says so, too")
    with open(path, "wb") as file:
        file.write(whole)
    before = contents(node.directory)
    check("isn't empty" in restore(path, node, code=65), "a directory that is used")
    equal(contents(node.directory), before, "it is as it was")
    tool("restore", "--data-dir", other.directory, code=64)
    os.mkdir(other.directory)
    check("no state" in tool("recover", "--data-dir", other.directory, code=65), "nothing to recover")
    check("not a data directory" in inspect(ROOT, code=65)["damage"], "a directory of something else")
    restore(path, other)


@marks.takes(10)
def test_one_of_three_goes_on_alone():
    with Cluster() as cluster:
        cluster.start()
        granted = {unique("kept"): None for _ in range(10)}
        for schedule in granted:
            granted[schedule] = cluster.leader().acquire(schedule).json["token"]
        index = cluster.leader().health()["commit_index"]
        node = cluster.followers()[0]
        wait_for(lambda: node.health()["applied_index"] >= index, "it has all of it", nodes=[node])
        check("another process uses it" in tool("recover", "--data-dir", node.directory, code=65), "not while it runs")
        for other in cluster.nodes:
            if other is not node:
                other.kill()
        last = node.request("GET", "/cluster/backup?consistency=stale")
        check(last.status == 200 and last.body.startswith(b"BATONBAK"), "what it has, without a leader")
        cluster.kill()
        before = contents(node.directory)
        old = inspect(node.directory)
        said = tool("recover", "--data-dir", node.directory)
        check("WARNING" in said and "is lost" in said, said)
        kept = contents(os.path.join(node.directory, "before-recovery-1"))
        equal(kept, {name: digest for name, digest in before.items() if name != "lock"}, "the old files")
        found = inspect(node.directory)
        snapshot, log = found["snapshot"], found["log"]
        equal((log["last_term"], log["last_index"]), (snapshot["term"], snapshot["index"]), "a log that is all snapshot")
        equal([member["name"] for member in found["members"]], [node.name], "alone")
        check(found["cluster_id"] != old["cluster_id"], "another cluster")
        node.start().wait_ready()
        check_held(node, granted)
        check_frozen_until_lifted(node, max(granted.values()))
        equal(node.stop(), 0, "stop")
        tool("recover", "--data-dir", node.directory)
        equal(sorted(name for name in os.listdir(node.directory) if name.startswith("before")),
              ["before-recovery-1", "before-recovery-2"], "each is kept")  # fmt: skip


@marks.root
def test_data_in_the_lower_layer_of_an_overlay_is_recovered() -> None:
    with Cluster(1) as cluster:
        cluster.start()
        node = cluster.leader()
        granted = {"kept": node.acquire("kept").json["token"]}
        equal(node.stop(), 0, "stop")
        before = contents(node.directory)
        script = """mkdir "$0" && mount -t tmpfs tmpfs "$0" && cd "$0" && mkdir upper work data && mv "$1" lower &&
            mount -t overlay overlay -o lowerdir=lower,upperdir=upper,workdir=work,redirect_dir=off data &&
            "$2" recover --data-dir data && cp -a data "$1" """
        words = [os.path.join(ROOT, unique("overlay")), node.directory, harness.BATOND]
        done = subprocess.run(["unshare", "--mount", "sh", "-c", script, *words], capture_output=True, timeout=60, check=False)
        equal(done.returncode, 0, done.stderr.decode())
        kept = contents(os.path.join(node.directory, "before-recovery-1"))
        equal(kept, {name: digest for name, digest in before.items() if name != "lock"}, "the old files")
        node.start().wait_ready()
        check_held(node, granted)


def steps(node, command):
    """Where `command` changes which files the directory of `node` has, by the names of disk_faults.c."""
    trace = os.path.join(ROOT, unique("trace"))
    tool(*command, faults=faulty(node, trace=trace))
    with open(trace, encoding="utf-8") as file:
        return [step for step in file.read().splitlines() if step.startswith("rename ") or step == "unlink new/lock 1"]


def exists(node, name):
    return os.path.exists(os.path.join(node.directory, name))


def check_stopped_anywhere(node, command, before):
    """`command` is killed before each of its steps, in a directory that `before()` has prepared: a start refuses what is left, or
    finds the old state or the new one, whole; and the same command then comes to its end."""
    before()
    refusals = 0
    for step in steps(node, command):
        before()
        tool(*command, code=-9, faults=faulty(node, at=step, error=-9))
        if exists(node, "new.tmp") or exists(node, "new/identity"):
            refusals += 1
            node.start()
            equal(node.wait_exit(), 65, f"a start after a stop before {step}: {node.log[-300:]}")
            check("run the same command again" in node.log, node.log[-600:])
            check("run the same command again" in inspect(node.directory, code=65)["damage"], "inspect says so, too")
        elif exists(node, "identity") and inspect(node.directory)["state"]["freezes"] == 1:
            continue  # it was done
        tool(*command)
        found = inspect(node.directory)
        equal((found["damage"], found["state"]["locks"], found["state"]["freezes"]), (None, 2, 1), f"after {step}")
        check(not exists(node, "new") and not exists(node, "new.tmp"), f"{os.listdir(node.directory)}")
    check(refusals >= 9, f"{refusals} stops in the middle")
    node.start().wait_ready()
    check_frozen_until_lifted(node, 2)
    equal(node.stop(), 0, "stop")


@marks.unsanitized
@marks.takes(30)
def test_a_restore_and_a_recovery_can_be_stopped_anywhere():
    node = single(os.path.join(memory(), unique("stopped")), "--disk-io", "pool").start()
    node.wait_ready()
    path = os.path.join(ROOT, unique("stopped"))
    for schedule in ("one", "two"):
        equal(node.acquire(schedule, ttl_ms=100 * HOUR).status, 201, "acquire")
    save(node, path)
    equal(node.stop(), 0, "stop")
    old = f"{node.directory}.old"
    os.rename(node.directory, old)

    def copy():
        shutil.rmtree(node.directory, ignore_errors=True)
        shutil.copytree(old, node.directory)

    try:
        check_stopped_anywhere(node, ["recover", "--data-dir", node.directory], copy)
        flags = ["--data-dir", node.directory, "--node", node.name, *node.flags]
        check_stopped_anywhere(node, ["restore", "--from", path, *flags], node.wipe)
    finally:
        shutil.rmtree(old)
        node.wipe()


def damage(path, offset):
    with open(path, "r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 1]))


@marks.takes(10)
def test_inspect_changes_nothing():
    node = new_node("looked-at")
    node.start().wait_ready()
    loads = run_load([node], threads=2)
    deadline = time.monotonic() + 2
    while time.monotonic() < deadline:
        equal(inspect(node.directory)["damage"], None, "while it works")
    end_load(loads)
    token = node.acquire("looked-at", holder="host-a").json["token"]
    node.kill()
    before = contents(node.directory)
    found = inspect(node.directory)
    equal((found["node"], found["damage"], found["state"]["next_token"]), ("looked-at", None, token + 1), "what is in there")
    check("acquire looked-at for host-a" in [entry["what"] for entry in found["entries"]], found["entries"])
    last = found["entries"][-1]
    equal((found["log"]["last_term"], found["log"]["last_index"]), (last["term"], last["index"]), "how far its log goes")
    check("acquire looked-at for host-a" in tool("inspect", node.directory), "as text")
    equal(contents(node.directory), before, "after a look")
    segment = sorted(name for name in before if name.endswith(".segment"))[0]
    damage(os.path.join(node.directory, segment), 4096 + 90)
    before = contents(node.directory)
    told = inspect(node.directory, code=65)["damage"]
    check(segment in told and "offset 4096" in told, told)
    equal(contents(node.directory), before, "after a look at what is damaged")
    equal(node.start().wait_exit(), 65, "a start says the same")
    check(told in node.log, node.log[-600:])
    check("No such file" in tool("inspect", node.directory + "-not", code=65), "nothing there")


def test_inspect_describes_a_timetable():
    node = new_node("described")
    node.start().wait_ready()
    equal(node.request("PUT", "/schedules/nightly/timetable", {"cron": "0 3 * * *"}).status // 100, 2, "the response")
    node.kill()
    described = [entry["what"] for entry in inspect(node.directory)["entries"]]
    check("set timetable nightly" in described and "?" not in described, described)


def test_inspect_says_nothing_of_a_file_that_it_cannot_open():
    path = os.path.join(ROOT, unique("socket"))
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(path)
        found = inspect(path, code=65)
    check("can't be opened" in found["damage"], found)
    equal((int(found["cluster_id"], 16), found["index"], found["bytes"], found["chunks"]), (0, 0, 0, 0), "what is known of it")
