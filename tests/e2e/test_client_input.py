"""Input as people write it: shell lines, other users, environment files from Windows, and words for occurrences."""

import datetime
import os
import pathlib
import pwd
import shutil
import subprocess
import tempfile

import harness
import marks
from harness import check, equal, shared_cluster, unique
from program import USAGE, Client
from runs import Run, is_alive
from test_client_agent import Agent, fresh, job


def client(**variables):
    return Client(*shared_cluster().nodes, **variables)


def test_a_shell_line_runs_whole_or_not_at_all():
    baton, schedule, dump = client(), unique("line"), pathlib.Path(harness.ROOT, unique("dump"))
    dump.write_text("last\n", encoding="ascii")
    line = f'test -x /bin/sh && echo "$BATON_SCHEDULE" | tr a-z A-Z >{dump}; echo ran'
    token = baton.done("acquire", schedule, "--ttl", "1m", "--holder", "other").strip()
    equal(baton.done("run", schedule, "--ttl", "1m", "-c", line), "", "the output while another host has the lock")
    equal(dump.read_text(encoding="ascii"), "last\n", "the dump")
    baton.done("release", schedule, token, "--holder", "other")
    equal(baton.done("run", "-c", line, "--ttl", "1m", schedule), "ran\n", "the output under the lock")
    equal(dump.read_text(encoding="ascii"), f"{schedule.upper()}\n", "the dump")
    equal(baton.run("run", schedule, "--ttl", "1m", "-c", "true && exit 3")[0], 3, "the exit code")
    check("in quotes" in baton.refused("run", schedule, "--ttl", "1m", "-c", "echo", "more", code=USAGE), "an unquoted line")
    for shell, used in (("/bin/bash", "/bin/bash"), ("/usr/sbin/nologin", "/bin/sh")):
        equal(client(SHELL=shell).done("run", schedule, "--ttl", "1m", "-c", "echo $0"), f"{used}\n", f"SHELL={shell}")


def test_acquire_expands_words_for_occurrences():
    def today():
        return datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT00:00:00")

    baton, before = client(), today()
    occurrence = baton.json("acquire", unique("day"), "--ttl", "1m", "--occurrence", "@day")["occurrence"]
    check(occurrence.startswith((before, today())), f"@day became {occurrence}")
    equal(baton.run("acquire", unique("day"), "--ttl", "1m", "--occurrence", "daily")[0], 64, "a word that would run the job once")
    code, _, error = baton.run("acquire", unique("day"), "--ttl", "1m", "--occurrence", "@daily")
    check(code == USAGE and "@day" in error, f"an unknown word is refused: {code} {error!r}")


def test_variables_from_a_windows_file():
    baton = Client(BATON_TTL="1m\r", BATON_HOLDER=" web-1 \r", BATON_CA_FILE="\r", BATON_LOG_LEVEL="\ufefferror\t", OTHER="x ")
    baton.environment["\ufeffBATON_ENDPOINT"] = f"http://127.0.0.1:{shared_cluster().nodes[0].http_port}\r"
    equal(baton.done("run", unique("crlf"), "-c", 'echo "[$BATON_HOLDER] [$OTHER]"'), "[web-1] [x ]\n", "the job's variables")


def test_bad_secrets_and_paths_are_usage_errors():
    baton, secret = Client(BATON_ENDPOINT="http://127.0.0.1:1"), pathlib.Path(harness.ROOT, unique("secret"))
    for content in ("", "two words\n"):
        secret.write_text(content, encoding="ascii")
        for command in (["list"], ["watch"], ["health"], ["cluster"], ["run", "x", "--ttl", "1m", "-c", "true"]):
            said = baton.refused(*command, "--token-file", secret, code=USAGE)
            check(f"token file {secret}" in said, f"{command}: {said}")
    path = f"{secret}\r"
    for command in (["run", "x", "--status-file", path, "true"], ["fence-check", path, "1"], ["agent", "--config", path]):
        check("control characters" in baton.refused(*command, code=USAGE), f"{command}")
    check(not os.path.exists(path), "a file was made")


def test_a_secret_from_a_pipe_serves_every_request():
    baton, schedule, pipe = client(), unique("piped"), pathlib.Path(harness.ROOT, unique("pipe"))
    os.mkfifo(pipe)
    with open(pipe, "r+b", buffering=0) as writer:
        writer.write(b"secret\n")
        baton.done("run", schedule, "--ttl", "1m", "--token-file", pipe, "-c", "true")
        equal(baton.done("run", schedule, "--ttl", "1m", "-c", "echo ran"), "ran\n", "the output after the release")
        writer.write(b"two words\n")
        check("between two words" in baton.refused("list", "--token-file", pipe, code=USAGE), "a malformed secret")


@marks.root
def test_a_command_runs_as_another_user():
    nobody, secret = pwd.getpwnam("nobody"), pathlib.Path(harness.ROOT, unique("secret"))
    secret.touch(0o600)
    secret.write_text("secret\n", encoding="ascii")
    line = f"""id -u; id -G; echo "$HOME $USER $LOGNAME [$BATON_TOKEN_FILE]"; grep CapEff /proc/self/status
        for file in {secret} /proc/$PPID/environ; do cat $file 2>/dev/null; done; true"""
    groups = " ".join(map(str, os.getgrouplist("nobody", nobody.pw_gid)))
    wanted = [str(nobody.pw_uid), groups, f"{nobody.pw_dir} nobody nobody []", "CapEff:\t0000000000000000"]
    for name in ("nobody", nobody.pw_uid):
        out = client(BATON_TOKEN_FILE=str(secret)).done("run", unique("user"), "--ttl", "1m", "--user", name, "-c", line)
        equal(out.splitlines(), wanted, f"--user {name}")


@marks.root
def test_another_user_gets_none_of_roots_descriptors():
    line = "for fd in 7 1500; do [ -e /proc/self/fd/$fd ] && echo $fd; done; true"
    for options, wanted in (([], "7\n1500\n"), (["--user", "root"], "7\n1500\n"), (["--user", "nobody"], "")):
        command = [harness.BATON, "run", unique("fd"), "--ttl", "1m", *options, "-c", line]
        opener = ["bash", "-c", 'ulimit -n 2000; exec 7</dev/null 1500</dev/null; exec "$@"', "bash"]
        done = subprocess.run([*opener, *command], env=client().environment, capture_output=True, text=True, timeout=60, check=False)
        equal((done.returncode, done.stdout), (0, wanted), f"the open descriptors with {options}: {done.stderr}")


@marks.root
def test_keep_fd_passes_only_the_named_descriptors_to_another_user():
    def run(*options):
        line = "cat <&3; for fd in 4 7 1500; do [ -e /proc/self/fd/$fd ] && echo $fd; done; true"
        opener = ["bash", "-c", 'ulimit -n 2000; exec 3<<<secret 4</dev/null 7</dev/null 1500</dev/null; exec "$@"', "bash"]
        command = [harness.BATON, "run", unique("fd"), "--ttl", "1m", "--user", "nobody", *options, "-c", line]
        return subprocess.run([*opener, *command], env=client().environment, capture_output=True, text=True, timeout=60, check=False)

    for options, wanted in ((["--keep-fd", "3"], "secret\n"), (["--keep-fd=1500,1", "--keep-fd=3", "--keep-fd=7"], "secret\n7\n1500\n")):
        done = run(*options, "--verify", "test -e /proc/self/fd/3", "--verify-timeout", "30s")
        equal((done.returncode, done.stdout), (0, wanted), f"the open descriptors with {options}: {done.stderr}")
    for options, said in ((["9"], "not open"), (["-1"], "such as 3"), (["4294967299"], "such as 3"), (["7", "--input-fd", "7"], "uses that descriptor")):
        done = run("--keep-fd", *options)
        equal((done.returncode, done.stdout, said in done.stderr), (64, "", True), f"--keep-fd {options}: {done.stderr}")


@marks.root
def test_the_agent_runs_a_job_as_its_user_by_seconds():
    secret = pathlib.Path(harness.ROOT, unique("secret"))
    secret.write_bytes(b"\xef\xbb\xbfsecret \r\n")
    secret.chmod(0o644)
    line = 'echo "as $(id -un) $LOGNAME $HOME [$BATON_TOKEN_FILE] [$OWN] $(env | grep -c OWN=)"'
    own = {"HOME": "/own", "OWN": "job ", "PATH": "/usr/bin:/bin", "LD_SHOW_AUXV": "1"}  # each program that gets it prints its name
    jobs = [job(fresh(), cron="TZ=utc * * * ? * *", user="nobody", environment=own, command=["sh", "-c", f"unset LD_SHOW_AUXV; {line}"])]
    agent = Agent(jobs, env={"BATON_TOKEN_FILE": str(secret), "OWN": "agent", "PATH": "/nowhere"})
    agent.wait_log("as nobody nobody /own [] [job ] 1", times=2)
    check("AT_EXECFN" in agent.log and "/proc/self/exe" not in agent.log, f"only the command gets the job's variables: {agent.log}")
    check("may read the token file" in agent.log, agent.log)
    equal(agent.stop(), 0, "the exit code")


@marks.root
def test_another_users_command_is_stopped():
    options = ["--ttl", "1m", "--user", "nobody"]
    run = Run(shared_cluster().nodes[0], unique("user"), "sh", "-c", "echo up; exec sleep 600", options=options).wait_out("up")
    command = run.family()[-1]
    run.process.kill()
    harness.wait_for(lambda: not is_alive(command), "the command has ended", 30)


@marks.root
def test_an_unknown_or_forbidden_user_is_a_usage_error():
    baton = Client(BATON_ENDPOINT="http://127.0.0.1:1")
    check("no user" in baton.refused("run", "x", "--user", "no-such-user", "true", code=USAGE), "an unknown user")
    with tempfile.TemporaryDirectory() as folder:  # the build directory may be closed to other users
        os.chmod(folder, 0o755)
        command = [shutil.copy(harness.BATON, folder), "run", "x", "--user", "root", "true"]
        os.chmod(command[0], 0o755)  # whatever umask it was built with
        done = subprocess.run(command, user="nobody", env=baton.environment, capture_output=True, text=True, timeout=60, check=False)
    equal((done.returncode, "not permitted" in done.stderr), (USAGE, True), done.stderr)
