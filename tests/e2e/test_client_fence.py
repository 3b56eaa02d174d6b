"""`baton fence-check`: a file that never goes back."""

import os
import random
import re
import signal
import subprocess
import threading
import time

import harness
import marks
from harness import check, equal, leader_and_follower, mount_tmpfs, unique, unmount
from program import OK, OUTPUT, REFUSED, Client


@marks.unsanitized
def test_fence_check_between_processes():
    """50 processes at a time with random tokens, and every third is killed somewhere in the middle: once a token was
    accepted, no lower one is by whoever comes later."""
    path, client, seen, lock = os.path.join(harness.ROOT, unique("fence")), Client(), [], threading.Lock()
    chance = random.Random(5)
    plans = [(100 * i + chance.randrange(1, 5000), i % 3 == 0) for i in reversed(range(300))]

    def work():
        usual = 0.1  # what one takes in this crowd, in seconds
        while True:
            with lock:
                if not plans:
                    return
                token, dies = plans.pop()
            began = time.monotonic()
            process = client.start("fence-check", path, token, stderr=subprocess.PIPE)
            try:
                code = process.wait(chance.random() * 1.5 * usual if dies else 60)
            except subprocess.TimeoutExpired:
                process.kill()
                code = process.wait(20)
            ended = time.monotonic()
            usual = usual if dies else ended - began
            with lock:
                seen.append((began, ended, token, code, process.stderr.read()))

    threads = [threading.Thread(target=work) for _ in range(50)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    equal({code for _, _, _, code, _ in seen} - {OK, REFUSED, -signal.SIGKILL}, set(), f"codes, of {seen[:3]}")
    accepted = [(began, ended, token) for began, ended, token, code, _ in seen if code == OK]
    for began, _, token in accepted:
        before = max((other for _, ended, other in accepted if ended < began), default=0)
        check(before <= token, f"{token} was accepted after {before}")
    highest = max(token for _, _, token in accepted)
    with open(path, encoding="ascii") as file:
        check(int(file.read()) >= highest, "the file has the highest")
    client.refused("fence-check", path, highest - 1)
    killed = sum(code == -signal.SIGKILL for _, _, _, code, _ in seen)
    return f"{len(accepted)} accepted, {killed} killed"


def test_fence_check_reaches_the_disk_or_refuses():
    path, client = os.path.join(harness.ROOT, unique("fence")), Client()
    client.done("fence-check", path, 5)
    trace = f"{path}.trace"

    def traced(*injections):
        command = ["strace", "-y", "-o", trace, "-e", "trace=fsync,/^rename,write", *injections]
        command += [harness.BATON, "fence-check", path, "9"]
        environment = {**client.environment, "ASAN_OPTIONS": "detect_leaks=0"}  # which can't be traced
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)
        with open(path, encoding="ascii") as file:
            return done.returncode, file.read()

    equal(traced("-e", "inject=fsync:error=EIO:when=1"), (OUTPUT, "5\n"), "a disk that fails")
    for call in ("write", "fsync", "/^rename"):  # arm64 has only renameat
        code, content = traced("-e", f"inject={call}:signal=KILL:when=1")
        equal((code, content), (-signal.SIGKILL, "5\n"), f"killed at {call}")
    equal(traced(), (OK, "9\n"), "a disk that works")
    with open(trace, encoding="utf-8") as file:
        calls = re.findall(r"^(\w+)\((?:\d+<)?([^>,]*)", file.read(), re.MULTILINE)
    names = [re.sub("at2?$", "", name) for name, target in calls if "/tsan." not in target]  # ThreadSanitizer writes a file of its own
    equal((names[:3], calls[-1]), (["write", "fsync", "rename"], ("fsync", harness.ROOT)), f"the order of {calls}")


def test_closed_descriptors():
    """A file or a connection must not get the number of standard output or error, and then what is printed there."""
    leader, _ = leader_and_follower()
    client, path, schedule = Client(leader), os.path.join(harness.ROOT, unique("fence")), unique("command")
    client.done("fence-check", path, 5)
    script = f"""
        '{harness.BATON}' fence-check {path} 4 <&- >&- 2>&-; echo $?
        '{harness.BATON}' acquire {schedule} --ttl 1m <&- >&- 2>&-; echo $?
    """
    done = client.shell(script)
    equal(done.stdout, f"{REFUSED}\n{OUTPUT}\n", f"codes, {done.stderr}")
    with open(path, encoding="ascii") as file:
        equal(file.read(), "5\n", "the file")
    equal(leader.status(schedule).json["last_run"]["outcome"], "abandoned", "the lock whose token nobody got")


@marks.root
def test_fence_check_on_a_full_disk():
    directory, client = mount_tmpfs("64k"), Client()
    path = os.path.join(directory, "fence")
    client.done("fence-check", path, 5)
    with open(os.path.join(directory, "rest"), "wb", buffering=0) as file:
        try:
            while True:
                file.write(b"x" * 4096)
        except OSError:
            pass
    check("No space left" in client.refused("fence-check", path, 7, code=OUTPUT), "a full disk")
    client.done("fence-check", path, 5)
    check("the highest is 5:" in client.refused("fence-check", path, 4), "what was accepted stays")
    os.remove(os.path.join(directory, "rest"))
    client.done("fence-check", path, 7)
    unmount(directory)
