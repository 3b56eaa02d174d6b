"""The jobs of ordinary_jobs.py end as they do under cron: under `baton run`, under guard.sh and in an agent's crontab."""

import contextlib
import dataclasses
import fcntl
import os
import pwd
import re
import shlex
import shutil
import signal
import stat
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import harness
import marks
from client_setups import fault_library
from fleet import Host, send
from harness import Cluster, Failure, Node, check, wait_for
from ordinary_jobs import AGENT, GUARD, JOBS, PROGRAMS, RUN, VARIABLES, Job, Outcome
from test_crontab import open_directory, write_crontab

MARKS = (marks.other_programs, marks.unsanitized)

REPOSITORY = Path(__file__).resolve().parents[2]
CRON, REAL_CRON = "cron", "real-cron"
SIDE_BY_SIDE = 8
PATIENCE_S = 60
DEFAULT_SIGNALS = ("env", "--default-signal")  # the tests may run in the background, or under nohup
UNESCAPED_PERCENT = re.compile(r"(?<!\\)%")
# cron starts it in the job's home, but without the variable.
SENDMAIL = '#!/bin/sh\n: "${HOME:=$PWD}"; cat >"$HOME.part" && mv "$HOME.part" "$HOME.mail"\n'


class Trial:
    """One job in one way. Its home is its own, and so tells its processes from all others."""

    def __init__(self, root: Path, job: Job, way: str) -> None:
        self.job, self.way = job, way
        self.name = f"{job.name}.{way}"
        self.promises = [promise for promise in job.promises if promise.way == way]
        self.waits = any(promise.waits for promise in self.promises)
        self.home = root / self.name
        self.home.mkdir()
        self.variables = {"HOME": str(self.home), "SHELL": job.shell, "PATH": f"{root}/bin:/usr/bin:/bin", "MAILTO": "ops", "LC_ALL": "C", **VARIABLES}
        self.code: int | None = None
        self.mail = Path(f"{self.home}.mail")
        self.gate = os.open(f"{self.home}.gate", os.O_CREAT | os.O_RDONLY)
        if not self.waits:
            fcntl.flock(self.gate, fcntl.LOCK_EX)

    def crontab(self, start: str) -> str:
        """Its part of a crontab that begins with VARIABLES."""
        return assignments({name: value for name, value in self.variables.items() if name not in VARIABLES}) + f"{start} {self.job.line}\n"

    def portable(self, data: bytes) -> bytes:
        return data.replace(bytes(self.home), b"~")

    def output(self) -> bytes:
        body = self.mail.read_bytes().partition(b"\n\n")[2] if self.mail.exists() else b""
        for promise in self.promises:
            body = re.sub(promise.message, b"", body) if promise.message else body
        return self.portable(body)

    def processes(self) -> dict[int, str]:
        """Those that work in the home, and daemons that have left it but name it in their arguments."""
        found, home = {}, f"{self.home}/"
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                directory = directory_of(pid)
                if f"{directory}/".startswith(home) or directory == "/" and home in read_of(pid, "cmdline"):
                    found[int(pid)] = read_of(pid, "comm").strip()
        return found

    def survivors(self) -> tuple[str, ...]:
        """baton's relay stays for as long as a survivor may print."""
        return tuple(sorted(name for name in self.processes().values() if not name.startswith("baton-")))

    def outcome(self) -> Outcome:
        survivors, files = self.survivors(), {}
        for path in self.home.rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                mode = path.lstat().st_mode
                files[str(path.relative_to(self.home))] = (stat.filemode(mode), self.portable(path.read_bytes()) if stat.S_ISREG(mode) else b"")
        return Outcome(self.code, self.output(), files, survivors)

    def let_work_go_on(self) -> None:
        fcntl.flock(self.gate, fcntl.LOCK_UN)

    def differences(self, under_cron: Outcome) -> list[str]:
        """Mail and background work may take a moment, unless the run has waited for that work."""
        wanted = under_cron
        for promise in self.promises:
            wanted = promise.change(wanted)
        with contextlib.suppress(Failure):
            wait_for(lambda: self.output() == wanted.output, "the same output", PATIENCE_S, 0.05)
            self.let_work_go_on()
            wait_for(lambda: self.outcome() == wanted, "the same outcome", 0 if self.waits else PATIENCE_S, 0.1)
            return []
        got = dataclasses.asdict(self.outcome())
        parts = [f"{part} {got[part]!r:.300} instead of {value!r:.300}" for part, value in dataclasses.asdict(wanted).items() if got[part] != value]
        return [f"{self.name}: {'; '.join(parts) or 'it ended too early'}"]


def assignments(variables: dict[str, str]) -> str:
    return "".join(f'{name}="{value}"\n' for name, value in variables.items())


def directory_of(pid: str) -> str:
    try:
        return os.readlink(f"/proc/{pid}/cwd")
    except PermissionError:  # ssh-agent hides it from all but root
        return "/"


def read_of(pid: str, file: str) -> str:
    with open(f"/proc/{pid}/{file}", "rb", buffering=0) as source:
        return source.read().decode(errors="replace")


@contextlib.contextmanager
def trials_of(*ways: str) -> Iterator[dict[str, list[Trial]]]:
    """In the order of JOBS."""
    if shutil.which("ssh-agent") is None:
        raise marks.Skip("needs ssh-agent")
    with open_directory() as root:
        (root / "cron").symlink_to("/bin/sh")
        (root / "bin").mkdir()
        for name, script in {"sendmail": SENDMAIL, **{name: f"#!/bin/sh\n{body}\n" for name, body in PROGRAMS.items()}}.items():
            (root / "bin" / name).write_text(script)
            (root / "bin" / name).chmod(0o755)
        trials = {way: [Trial(root, job, way) for job in JOBS if os.geteuid() == 0 or not job.needs_root] for way in ways}
        umask = os.umask(0o022)
        try:
            yield trials
        finally:
            os.umask(umask)
            for trial in (trial for way in ways for trial in trials[way]):
                send(trial.processes(), signal.SIGKILL)
                os.close(trial.gate)


def run_as_cron_does(trial: Trial, wrapper: str = "", variables: dict[str, str] | None = None) -> None:
    """Debian's cron starts the shell in a new session, collects its output in a file, and mails that when the shell has exited.
    `wrapper` gets the line's command as one more argument, or its words if the job `is_prefixed`."""
    command, *lines = (part.replace("\\%", "%") for part in UNESCAPED_PERCENT.split(trial.job.line))
    daemon = [*DEFAULT_SIGNALS, trial.home.with_name("cron"), "-c", '(exec setsid "$@" 2>&1); exit', "cron"]  # baton looks for that name
    if wrapper:
        command = f"{wrapper} {command if trial.job.is_prefixed else shlex.quote(command)}"
    output = Path(f"{trial.home}.out")
    with output.open("wb") as file, contextlib.suppress(subprocess.TimeoutExpired):
        trial.code = subprocess.run(
            [*daemon, trial.job.shell, "-c", command],
            env={**trial.variables, "LOGNAME": pwd.getpwuid(os.getuid()).pw_name, **(variables or {})},
            cwd=trial.home,
            input=("\n".join(lines).removesuffix("\n") + "\n" if lines else "").encode(),
            stdout=file,
            stderr=subprocess.DEVNULL,
            timeout=PATIENCE_S,
            check=False,
        ).returncode
    trial.mail.write_bytes(b"\n\n" + output.read_bytes())


def outcome_under_cron(trial: Trial) -> Outcome:
    """The table's exit code and survivors show that the job does what it is meant to do."""
    run_as_cron_does(trial)
    trial.let_work_go_on()
    wait_for(lambda: trial.survivors() == trial.job.survivors, f"{trial.name} leaves {trial.job.survivors}", pause=0.1)
    outcome = trial.outcome()
    check(outcome.code == trial.job.code, f"{trial.name} exits with {outcome.code}: {outcome.output[:300]!r}")
    return outcome


def run_in_agent(trial: Trial, node: Node) -> None:
    wait_for(lambda: node.request("POST", f"/schedules/{trial.name}/trigger", {}).status < 300, f"{trial.name} is triggered", pause=0.1)
    trial.code = wait_for(lambda: node.status(trial.name).json["last_run"], f"{trial.name} ends", pause=0.1)["exit_code"]


def run_with_baton(trial: Trial, node: Node) -> None:
    variables = {"BATON_ENDPOINT": f"http://127.0.0.1:{node.http_port}", **harness.NO_CLIENT_FILE}
    job = f"{trial.name} --cron '0 {time.gmtime().tm_hour} * * *' --timezone UTC"
    if trial.way == RUN:
        if trial.job.moves_clock:
            variables |= {**fault_library("clock_faults"), "CLOCK_FAULTS_FILE": f"{trial.home}.clock", "BATON_TTL": "6h"}
        run_as_cron_does(trial, f"{harness.BATON} run {job} {'--' if trial.job.is_prefixed else '-c'}", variables)
    elif trial.way == GUARD:
        run_as_cron_does(trial, f"{REPOSITORY}/openapi/examples/guard.sh {job} -- {'' if trial.job.is_prefixed else '$SHELL -c'}", variables)
    else:
        run_in_agent(trial, node)


def check_side_by_side(compare: Callable[..., list[str]], *columns: list[Trial]) -> None:
    with ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        differences = [difference for found in pool.map(compare, *columns) for difference in found]
    check(not differences, "\n".join(["differences from cron:", *differences]))


@marks.takes(40)
def test_ordinary_jobs_end_as_they_do_under_cron() -> None:
    def compare(reference: Trial, *others: Trial) -> list[str]:
        under_cron, differences = outcome_under_cron(reference), []
        for trial in others:
            run_with_baton(trial, cluster.nodes[0])
            differences += trial.differences(under_cron)
        return differences

    with trials_of(CRON, RUN, GUARD, AGENT) as trials, Cluster(size=1) as cluster:
        cluster.start()
        crontab = write_crontab(assignments(VARIABLES) + "".join(trial.crontab(f"# baton: job={trial.name}\n@manual") for trial in trials[AGENT]))
        path = {"PATH": trials[AGENT][0].variables["PATH"]}  # for sendmail
        with Host("host", ["--crontab", str(crontab), "--set", "listen=off"], cluster.nodes, env=path) as host:
            host.wait_started()
            check_side_by_side(compare, *trials.values())


@marks.root
def test_the_real_cron_does_what_its_model_does() -> None:
    def compare(model: Trial, real: Trial) -> list[str]:
        return real.differences(dataclasses.replace(outcome_under_cron(model), code=None))  # cron tells no exit code

    cron = shutil.which("cron", path=f"{os.environ['PATH']}:/usr/sbin")
    if cron is None:
        raise marks.Skip("needs cron")
    with trials_of(CRON, REAL_CRON) as trials, open_directory() as host:
        (host / "crontab").write_text(assignments(VARIABLES) + "".join(trial.crontab("@reboot root") for trial in trials[REAL_CRON]))
        (host / "sendmail").write_text(SENDMAIL)
        command = [*DEFAULT_SIGNALS, Path(__file__).with_name("cron_host.sh"), host, "cron", os.path.realpath(cron)]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, env={"PATH": os.environ["PATH"]}) as process:
            try:
                check_side_by_side(compare, *trials.values())
            finally:
                process.kill()


def test_the_manual_promises_each_difference() -> None:
    for promise in {promise for job in JOBS for promise in job.promises}:
        check(promise.sentence in (REPOSITORY / promise.page).read_text(), f"{promise.page} no longer says: {promise.sentence}")
