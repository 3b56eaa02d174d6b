"""The programs of openapi/examples: each guards a command on a real cluster, with tokens and certificates. All languages at once, as most of the
time is waiting."""

import concurrent.futures
import datetime
import errno
import functools
import os
import pathlib
import pty
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time

import harness
import marks
from harness import ROOT, check, equal, unique, wait_for
from impostor import impostor
from openapi import CONTRACT
from test_tls import Authority
from test_tokens import Guarded, TokenFile

MARKS = (marks.unsanitized, marks.together, marks.takes(20), marks.other_programs)
HERE = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../openapi/examples"))
USAGE, SKIPPED, LOST, TOO_LONG, NOT_GRANTED = 64, 75, 76, 124, 125
TTL_MS = 20000  # the least that README.md allows


BUILT = os.path.abspath(os.path.join(HERE, "../../build/examples"))
PROGRAMS = {
    "sh": ["sh", "guard.sh"],
    "java": ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", BUILT, "Guard"],
}


COMPILERS = {
    "java": ["javac", "-Xlint:all", "-Werror", "-d", BUILT, os.path.join(HERE, "Guard.java")],
}


def build(languages):
    """What has to be compiled."""
    for language in COMPILERS.keys() & languages:
        done = subprocess.run(COMPILERS[language], capture_output=True, timeout=300)
        equal((done.returncode, done.stdout + done.stderr), (0, b""), language)


class Guard:
    """One guarded command, `script`, which finds a directory of its own in $HERE."""

    def __init__(self, language, program, nodes, secret, authority, script, holder="me"):
        self.language = language
        self.schedule = unique(f"example-{language}")
        self.directory = os.path.join(ROOT, self.schedule)
        os.mkdir(self.directory)
        os.mkfifo(self.path("go"))
        with open(os.path.join(self.directory, "token"), "w", encoding="ascii") as file:
            file.write(f"{secret}\n")
        environment = {name: value for name, value in os.environ.items() if not name.startswith("BATON_")}
        environment.update(
            harness.NO_CLIENT_FILE, HERE=self.directory, BATON_TTL_MS=str(TTL_MS), BATON_HOLDER=holder, BATON_OCCURRENCE="2026-03-01T02:00:00Z",
            BATON_TOKEN_FILE=os.path.join(self.directory, "token"), BATON_CA_FILE=authority.file("ca.pem"),
            BATON_ENDPOINT=",".join(f"https://127.0.0.1:{node.http_port}" for node in nodes),
        )  # fmt: skip
        self.command = [*program, self.schedule, "--", "sh", "-c", script]
        self.environment = environment
        self.process = None

    def start(self):
        with open(self.path("error"), "wb") as error:
            self.process = subprocess.Popen(
                self.command, cwd=HERE, env=self.environment, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=error,
                start_new_session=True,
            )  # fmt: skip
        harness.PROCESSES.append(self.process)
        return self

    def change_script(self, old: str, new: str) -> "Guard":
        """Runs a copy of guard.sh with another limit."""
        text = pathlib.Path(HERE, "guard.sh").read_text("utf-8")
        check(old in text, f"guard.sh has {old}")
        self.command[1] = self.path("guard.sh")
        pathlib.Path(self.command[1]).write_text(text.replace(old, new), "utf-8")
        return self

    def plan(self, at_s: int, *options: str) -> "Guard":
        """Gives the job a daily firing instead of an occurrence."""
        del self.environment["BATON_OCCURRENCE"]
        self.command[-4:-4] = ["--cron", time.strftime("%S %M %H * * *", time.gmtime(at_s)), "--timezone", "UTC", *options]
        return self

    def path(self, name):
        return os.path.join(self.directory, name)

    def read(self, name):
        """What the command, or its guard, wrote; None when there is no such file."""
        try:
            with open(self.path(name), encoding="utf-8") as file:
                return file.read()
        except FileNotFoundError:
            return None

    def let_go(self):
        """Of a command that waits."""
        with open(self.path("go"), "w", encoding="ascii") as file:
            file.write("\n")

    def end(self, code):
        """What it said, when it ended with `code`."""
        said = self.process.wait(60), self.read("error")
        equal(said[0], code, f"{self.language}, which said {said[1]!r}")
        return said[1]


def on_terminal(command, folder, environment):
    """The exit code, and what the command has printed."""
    outer, inner = pty.openpty()
    with open(outer, "rb", buffering=0) as screen, open(inner, "wb", buffering=0) as terminal:
        code = subprocess.run(command, cwd=folder, env=environment, stdin=subprocess.DEVNULL, stdout=terminal, stderr=terminal, timeout=300).returncode
        terminal.write(b"\0")
        printed = b""
        while not printed.endswith(b"\0"):
            printed += screen.read(4096)
    return code, printed[:-1].decode().replace("\r\n", "\n")


def last_run(node, guard):
    return node.status(guard.schedule).json["last_run"]


class Scene:
    """A cluster with tokens and certificates, and guards that may use it; its tests run beside one another."""

    def __init__(self, cluster, secret, authority, languages):
        self.cluster, self.secret, self.authority, self.languages = cluster, secret, authority, languages
        self.node = cluster.nodes[-1]

    def guards(self, script):
        made = [Guard(language, PROGRAMS[language], self.cluster.nodes, self.secret, self.authority, script) for language in self.languages]
        for guard in made:
            policy = {"safety_margin_ms": 0, "max_attempts": 2}  # so that a TTL may be this short
            equal(self.node.request("PUT", f"/schedules/{guard.schedule}", policy).status, 200, "policy")
        return made

    # ---- short ones ----

    def is_granted(self, guard):
        equal(guard.start().end(0), "", f"what {guard.language} says")
        run = last_run(self.node, guard)
        equal((guard.read("ran"), run["outcome"]), (f"{run['token']}\n", "succeeded"), f"{guard.language}: token and outcome")
        equal(guard.start().end(SKIPPED), "", f"what {guard.language} says without a terminal")

    def is_held_by_a_peer(self, guard):
        equal(self.node.acquire(guard.schedule, holder="peer").status, 201, "the peer's lock")
        said = on_terminal(guard.command, HERE, guard.environment)
        equal(said, (SKIPPED, f"schedule {guard.schedule} skipped — lock held by peer peer\n"), guard.language)
        equal(guard.read("ran"), None, f"what ran with {guard.language}")

    def meets_an_impostor(self, guard):
        for status in (301, 200):
            with impostor(status, self.node) as port:
                guard.environment["BATON_ENDPOINT"] = f"http://127.0.0.1:{port}"
                said = guard.start().end(NOT_GRANTED)
            check(f"status {status}" in said, f"{guard.language}: {said!r}")
        equal(guard.read("ran"), None, f"what ran with {guard.language}")

    def is_unavailable(self, guard):
        guard.environment["BATON_ENDPOINT"] = "http://127.0.0.1:1,http://127.0.0.1:2"
        said = guard.start().end(NOT_GRANTED)
        check(said.startswith(f"schedule {guard.schedule} skipped — lock service unavailable: "), f"{guard.language}: {said!r}")
        equal(guard.read("ran"), None, f"what ran with {guard.language}")

    def trusts_no_stranger(self, guard):
        del guard.environment["BATON_CA_FILE"]
        guard.start().end(NOT_GRANTED)
        equal(guard.read("ran"), None, f"what ran with {guard.language}")

    def fails(self, guard):
        """With the code of a command that is not found, as a script does that has run in part."""
        guard.start().end(127)
        run = last_run(self.node, guard)
        equal((run["outcome"], run["exit_code"]), ("failed", 127), guard.language)

    def sends_its_timetable(self, guard):
        for name in ("Daily", "backup-$DATE"):
            guard.environment["BATON_OCCURRENCE"] = name
            check("only once" in guard.start().end(NOT_GRANTED), f"{guard.language} refuses {name}")
        del guard.environment["BATON_OCCURRENCE"]
        check("BATON_OCCURRENCE" in guard.start().end(USAGE), f"{guard.language} asks for the firing")
        guard.environment["BATON_HOLDER"] = holder = 'a"b&ttl=1+%41'
        guard.command[-4:-4] = ["--cron", "*/5 0-6 1 1 *", "--timezone", "Mars/Olympus"]
        said = guard.start().end(NOT_GRANTED)
        check("request refused: status 4" in said and "Mars/Olympus" in said, f"{guard.language}: {said!r}")
        equal(guard.read("ran"), None, f"what ran with {guard.language}")
        guard.command[-5] = "Etc/GMT+1"
        guard.start().end(0)
        timetable = self.node.request("GET", f"/schedules/{guard.schedule}/timetable").json
        equal((timetable["cron"], timetable["timezone"], timetable["last_firing"]["holder"]), ("DST=cron */5 0-6 1 1 *", "Etc/GMT+1", holder), guard.language)

    def is_not_there(self, guard):
        guard.command[-3:] = ["/nowhere/to/be/found"]
        guard.start().end(127)
        equal(last_run(self.node, guard)["outcome"], "abandoned", guard.language)

    # ---- those whose command waits ----

    def is_told_to_end(self, guard, code=128 + signal.SIGTERM):
        guard.process.send_signal(signal.SIGTERM)
        guard.end(code)
        equal((guard.read("ended"), last_run(self.node, guard)["outcome"]), ("TERM\n", "failed"), guard.language)
        self.is_recorded_as_stopped(guard, "interrupted", "a signal arrived")

    def is_recorded_as_stopped(self, guard: Guard, reason: str, cause: str) -> None:
        problem = self.node.request("GET", f"/status/{guard.schedule}").json["last_problem"]
        equal((problem["reason"], problem["message"].partition(" ")[2]), (reason, f"stopped the job: {cause}"), guard.language)

    def passes_on_its_failure_after_a_signal(self, guard):
        self.is_told_to_end(guard, 3)

    def is_revoked(self, guard):
        revoke = {"actor": "alice", "reason": "wanted"}
        equal(self.node.request("POST", f"/locks/{guard.schedule}/revoke", revoke).status, 200, "revoke")
        guard.end(LOST)
        equal(guard.read("ended"), "TERM\n", guard.language)
        equal(self.node.status(guard.schedule).json["held"], False, f"{guard.language} gave its slot back")
        check(last_run(self.node, guard)["message"].endswith("stopped the job: the lock is lost"), f"the message of {guard.language}")

    def has_its_work_stopped(self, guard: Guard, code: int, cause: str, outcome: str) -> None:
        said = guard.end(code)
        check(cause in said and "background work (" in said, said)
        equal((guard.read("ended"), last_run(self.node, guard)["outcome"]), ("TERM\n", outcome), cause)

    def survives_a_node(self, guard):
        """It is renewed after the node that it asked first has gone."""
        later = datetime.datetime.fromisoformat(self.expiry(guard)) + datetime.timedelta(seconds=1)  # two reads can differ by milliseconds
        wait_for(lambda: datetime.datetime.fromisoformat(self.expiry(guard)) > later, f"{guard.language} renews its lock")
        guard.let_go()
        guard.end(0)
        equal(last_run(self.node, guard)["outcome"], "succeeded", guard.language)

    def expiry(self, guard, query=""):
        return self.node.status(guard.schedule, query).json["holders"][0]["expires_at"]

    def is_stopped_in_time(self, guard, expires_at):
        said = guard.end(LOST)
        check(f"schedule {guard.schedule}: the lock is lost" in said, f"{guard.language}: {said!r}")
        equal(guard.read("ended"), "TERM\n", guard.language)
        ended = datetime.datetime.fromtimestamp(os.stat(guard.path("ended")).st_mtime, datetime.timezone.utc)
        check(ended < datetime.datetime.fromisoformat(expires_at), f"{guard.language} stopped it at {ended}, and the lock ended at {expires_at}")


RUN = 'echo "$BATON_TOKEN" >>"$HERE/ran"'
WAIT = 'trap \'echo TERM >"$HERE/ended"; exit 0\' TERM; exec 3<>"$HERE/go"; echo >"$HERE/ran"; read -r _ <&3'
# It begins to wait once the command has exited. timeout moves it to another process group.
WAIT_IN_BACKGROUND = f"(while kill -0 $$ 2>&-; do sleep 0.1; done; exec timeout 5m sh -c {shlex.quote(WAIT)}) &"
# Adopts orphans (PR_SET_CHILD_SUBREAPER) and leaves them as zombies, like the first process of many containers.
NEVER_REAPS = "import ctypes, subprocess, sys; ctypes.CDLL(None).prctl(36, 1, 0, 0, 0); sys.exit(subprocess.call(sys.argv[1:]))"


# Where a language says what the members of Lock and Problem are: (the type, by its name; each member in it).
TYPES = {
    "Guard.java": (r"record {}\(([^)]*)\)", r"(\w+)(?:,|$)"),
}


def test_types_of_the_examples_are_those_of_the_contract():
    schemas = CONTRACT.document["components"]["schemas"]
    wanted = {name: set(schemas[name]["properties"]) for name in ("Lock", "AcquireRequest", "RenewRequest")}
    wanted["AcquireRequest"] -= {"timetable", "provisional", "standby", "stage"}  # the examples take plain locks
    wanted["RenewRequest"] -= {"phase", "sequence", "reboot_ttl_ms", "inhibitor"}
    wanted["Lock"] -= {"phase", "phase_since", "awaits_locks", "waits_for", "release"}
    wanted["Problem"] = set.intersection(*(set(schema["properties"]) for schema in schemas.values()
                                           if str(schema.get("properties", {}).get("type")).startswith("{'const': 'urn:")))  # fmt: skip
    for file, (of_type, of_member) in TYPES.items():
        with open(os.path.join(HERE, file), encoding="utf-8") as source:
            text = source.read()
        for name, members in wanted.items():
            found = re.search(of_type.format(name), text)
            check(found or name.endswith("Request"), f"{file} has a {name}")
            if found:
                less = {"metadata"} if file == "Guard.java" else set()  # its few lines read no nested object
                equal(set(re.findall(of_member, found[1], re.MULTILINE)), members - less, f"{name} in {file}")


def test_the_commands_of_the_readme():
    """As they stand there, with what they say there; the first one runs the command, and the others hear of it."""
    with open(os.path.join(HERE, "README.md"), encoding="utf-8") as file:
        shown = re.search(r"tested by tests/e2e/test_examples.py -->\n```console\n(.*?)```", file.read(), re.DOTALL)[1]
    endpoints = ",".join(f"http://127.0.0.1:{node.http_port}" for node in harness.shared_cluster().nodes)
    environment = {**os.environ, **harness.NO_CLIENT_FILE, "BATON_ENDPOINT": endpoints}
    folder = shutil.copytree(HERE, os.path.join(ROOT, unique("readme")))
    said = ""
    for command in (
        "./guard.sh nightly --cron '0 3 * * *' --timezone Europe/Berlin -- echo it runs here",
        "java Guard.java nightly --cron '0 3 * * *' --timezone Europe/Berlin -- echo it runs here",
    ):
        said += f"$ {command}\n{on_terminal(['sh', '-c', command], folder, environment)[1]}"
    equal(said, shown, "what they say")


def test_the_scripts_give_a_bare_host_batons_port():
    """A stand-in for curl records the URLs and fails, so nothing connects to that port."""
    folder = os.path.join(ROOT, unique("bare"))
    os.mkdir(folder)
    for name, script in (("curl", 'printf "%s\\n" "$@" >>"$HERE/asked"; exit 7'), ("baton", "exit 1")):
        with open(os.path.join(folder, name), "w", encoding="ascii") as file:
            file.write(f"#!/bin/sh\n{script}\n")
        os.chmod(file.name, 0o755)
    urls = {"a": "a:7420", "b/": "b:7420", "c/x": "c:7420/x", "[::1]": "[::1]:7420", "[::1]:8": "[::1]:8", "d:8": "d:8", "http://e": "http://e"}
    environment = {**harness.NO_CLIENT_FILE, "PATH": f"{folder}:{os.environ['PATH']}", "HERE": folder, "BATON_ENDPOINT": ", ".join(urls)}
    for command, path in (
        (["guard.sh", "bare", "--cron", "@manual", "--timezone", "UTC", "--", "true"], "/locks/bare"),
        (["../../deploy/backup.sh", folder, "1"], "/cluster/backup"),
    ):
        subprocess.run(["sh", *command], cwd=HERE, env={**environment, "BATON_TTL_MS": str(TTL_MS)}, capture_output=True, timeout=60, check=False)
        with open(os.path.join(folder, "asked"), encoding="ascii") as file:
            equal({word.removesuffix(path) for word in file.read().split() if word.endswith(path)}, set(urls.values()), command[0])


def test_guard_sh_uses_the_client_file_only_for_the_endpoints_that_it_lists():
    listed, other = harness.shared_cluster().nodes[:2]
    client_file = os.path.join(ROOT, unique("client.env"))
    with open(client_file, "w", encoding="ascii") as file:
        file.write(f"# BATON_HOLDER=no\nexport BATON_ENDPOINT='http://127.0.0.1:1, http://127.0.0.1:{listed.http_port}/'\r\nBATON_HOLDER=from-file\n")
    environment = {"PATH": os.environ["PATH"], "BATON_CLIENT_CONFIG": client_file}

    def guard(schedule, **variables):
        command = ["sh", "guard.sh", schedule, "--cron", "@yearly", "--timezone", "UTC", "--", "cat"]
        return subprocess.run(command, cwd=HERE, env={**environment, **variables}, input="its input", capture_output=True, text=True, timeout=60)

    holders = {"": "from-file", f"http://127.0.0.1:{listed.http_port}": "from-file", f"http://127.0.0.1:{other.http_port}": os.uname().nodename}
    for endpoint, holder in holders.items():
        schedule = unique("example")
        done = guard(schedule, BATON_ENDPOINT=endpoint)
        equal((done.returncode, done.stdout, done.stderr), (0, "its input", ""), endpoint)
        equal(other.status(schedule).json["last_run"]["holder"], holder, f"the holder with {endpoint!r}")
    equal(guard("a/../b").returncode, USAGE, "a name that would change the URL")
    for token_file in (ROOT, "/no/such/token"):
        done = guard(unique("example"), BATON_TOKEN_FILE=token_file)
        equal((done.returncode, done.stderr), (NOT_GRANTED, f"guard.sh: can't read the API token in {token_file}\n"), "an unreadable API token")
    os.chmod(client_file, 0o666)
    equal(guard(unique("example")).returncode, USAGE, "a client file that anybody can change")


def run_under_guard_sh(shell: list[str], command: list[str], variables: dict[str, str]) -> str:
    """The output of a command that has to succeed."""
    environment = {**variables, **harness.NO_CLIENT_FILE, "BATON_ENDPOINT": f"http://127.0.0.1:{harness.shared_cluster().nodes[0].http_port}"}
    guard = [*shell, "guard.sh", unique("example"), "--cron", "@yearly", "--timezone", "UTC", "--", *command]
    done = subprocess.run(guard, cwd=HERE, env={**environment, "PATH": os.environ["PATH"]}, capture_output=True, text=True, timeout=60, check=False)
    equal((done.returncode, done.stderr), (0, ""), f"guard.sh under {shell}")
    return done.stdout


def test_guard_sh_leaves_the_environment_of_the_command_alone() -> None:
    """Every word of the script is tried as a variable, apart from those that it or the shell reads."""
    words = set(re.findall(r"\b[A-Za-z]\w+", pathlib.Path(HERE, "guard.sh").read_text("utf-8")))
    names = {word for word in words if not re.fullmatch(r"BATON_.*|PATH|LC_ALL|.*OPTS|PPID|E?UID", word)}
    variables = {name: f"{name}'s \"own\" $value * \\\n…\n" for name in names}
    for shell in (["sh"], ["bash"], ["bash", "--posix"]):
        printed = run_under_guard_sh(shell, ["env", "-0"], {**variables, "SHELLOPTS": "hashall"})
        seen = dict(entry.split("=", 1) for entry in printed.split("\0")[:-1])
        equal({name: seen[name] for name in seen.keys() & names}, variables, f"the variables under {shell}")
        check("noglob" not in seen["SHELLOPTS"], f"the options under {shell}")
        printed = run_under_guard_sh(shell, ["env"], {})
        equal({line.partition("=")[0] for line in printed.splitlines()} & names, set(), f"new variables under {shell}")


def test_guard_sh_stops_a_leftover_sleep_but_waits_for_a_shell_that_sleeps() -> None:
    """The `sleep` has the command's output open, so the output ends only if it is stopped."""
    equal(run_under_guard_sh(["sh"], ["sh", "-c", "sleep 100 & (sleep 1; echo finished) &"], {}), "finished\n", "the output")


def test_guard_sh_does_not_kill_work_that_keeps_forking_and_exiting() -> None:
    relay = 'if [ $1 -gt 0 ]; then sh -c "$0" "$0" $(($1 - 1)) & else echo finished; fi'
    equal(run_under_guard_sh(["sh"], ["sh", "-c", relay, relay, "1000"], {}), "finished\n", "the output")


def at_once(*steps):
    """Each step (a method, its guards, and what else it takes) for all its guards, all beside one another."""
    calls = [(method, guard, more) for method, guards, *more in steps for guard in guards]
    with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
        for future in [pool.submit(method, guard, *more) for method, guard, more in calls]:
            future.result()


def open_if_read(fifo):
    """For writing; None while it has no reader."""
    try:
        return os.fdopen(os.open(fifo, os.O_WRONLY | os.O_NONBLOCK), "wb")
    except OSError as error:
        if error.errno != errno.ENXIO:
            raise
        return None


def test_the_sh_example_guards_a_command():
    guard_commands(["sh"])


def test_guard_sh_succeeds_only_when_the_background_work_has_ended() -> None:
    tokens, authority = TokenFile(), Authority()
    secret = tokens.add("jobs", "lock", "example-*")
    with Guarded(tokens) as cluster:
        authority.guard(cluster)
        scene = Scene(cluster.start(), secret, authority, ["sh"])
        finished, told, revoked = (scene.guards(WAIT_IN_BACKGROUND)[0] for _ in range(3))
        finished.command[:0] = [sys.executable, "-c", NEVER_REAPS]
        for guard in (finished, told, revoked):
            guard.start()
        for guard in (finished, told, revoked):
            wait_for(functools.partial(guard.read, "ran"), "the background work runs")
            equal(scene.node.status(guard.schedule).json["held"], True, "the lock")
        equal(scene.node.request("POST", f"/locks/{revoked.schedule}/revoke", {"actor": "alice", "reason": "wanted"}).status, 200, "revoke")
        finished.let_go()
        equal((finished.end(0), finished.read("ended"), last_run(scene.node, finished)["outcome"]), ("", None, "succeeded"), "work that ends")
        told.process.send_signal(signal.SIGTERM)
        scene.has_its_work_stopped(told, 128 + signal.SIGTERM, "a signal", "failed")

        (endless,) = scene.guards(f'({WAIT}) & until [ -e "$HERE/ran" ]; do sleep 0.1; done')
        endless.change_script("BACKGROUND_MS=3600000", "BACKGROUND_MS=0")
        scene.has_its_work_stopped(endless.start(), TOO_LONG, "an hour", "failed")
        scene.is_recorded_as_stopped(endless, "max_runtime", "an hour has passed")
        scene.has_its_work_stopped(revoked, LOST, "the lock is lost", "revoked")


@marks.long
@marks.alone
def test_the_java_example_guards_a_command():
    """Its ten starts take more CPU time than the default tier can spare. Beside other tests, they can outlast its timeouts."""
    guard_commands(["java"])


@marks.long
@marks.alone
def test_the_java_example_keeps_its_lock_after_a_slow_start():
    build(["java"])
    tokens, authority = TokenFile(), Authority()
    secret = tokens.add("jobs", "lock", "example-*")
    with Guarded(tokens) as cluster:
        authority.guard(cluster)
        scene = Scene(cluster.start(), secret, authority, ["java"])
        (guard,) = scene.guards(WAIT)
        guard.environment["BATON_CA_FILE"] = slow_file = guard.path("ca.pem")
        os.mkfifo(slow_file)
        guard.start()
        with wait_for(lambda: open_if_read(slow_file), "java opens its CA file") as pipe, open(authority.file("ca.pem"), "rb") as certificate:
            time.sleep(TTL_MS / 2000)
            pipe.write(certificate.read())
        wait_for(lambda: guard.read("ran"), "java runs it")
        scene.survives_a_node(guard)


def guard_commands(languages):
    build(languages)
    tokens, authority = TokenFile(), Authority()
    secret = tokens.add("jobs", "lock", "example-*")
    with Guarded(tokens) as cluster:
        authority.guard(cluster)
        scene = Scene(cluster.start(), secret, authority, languages)
        for step, script in ((scene.is_held_by_a_peer, RUN), (scene.fails, "exit 127"), (scene.is_not_there, RUN), (scene.sends_its_timetable, RUN)):
            at_once((step, scene.guards(script)))
        at_once((scene.is_unavailable, scene.guards(RUN)), (scene.trusts_no_stranger, scene.guards(RUN)), (scene.meets_an_impostor, scene.guards(RUN)))
        told, revoked, surviving, stopped = (scene.guards(WAIT) for _ in range(4))
        failing = scene.guards(WAIT.replace("exit 0", "exit 3"))
        everybody = [*told, *failing, *revoked, *surviving, *stopped]
        for guard in everybody:
            guard.start()
        for guard in everybody:
            wait_for(lambda: guard.read("ran"), f"{guard.language} runs it")  # noqa: B023: used at once
        cluster.nodes[0].kill()
        cluster.wait_ready(cluster.nodes[1:])
        at_once((scene.is_told_to_end, told), (scene.passes_on_its_failure_after_a_signal, failing), (scene.is_revoked, revoked),
                (scene.survives_a_node, surviving), (scene.is_granted, scene.guards(RUN)))  # fmt: skip
        cluster.nodes[1].kill()
        expiries = [scene.expiry(guard, "?consistency=stale") for guard in stopped]
        cluster.kill()
        for guard, expires_at in zip(stopped, expiries):
            scene.is_stopped_in_time(guard, expires_at)
