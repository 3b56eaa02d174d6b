"""The files of `baton agent`: reloads, errors that cost only their file or line, users' rights, and state files."""

import json
import os
import pathlib
import pwd
import signal
import subprocess
import time

import harness
import marks
from fleet import Host
from harness import check, equal, shared_cluster, short_period, unique, wait_for
from program import Client
from receivers import Notifier, Webhook
from runs import environment
from test_crontab import baton, lines_of, open_directory

NOBODY = pwd.getpwnam("nobody").pw_uid
STRANGER = 54321  # a uid without an account


def write(path: pathlib.Path, text: str, uid: int = -1, mode: int = 0o644) -> pathlib.Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")
    path.chmod(mode)
    os.chown(path, uid, -1)
    return path


def yearly(*names: str) -> str:
    return "".join(f"# baton: schedule={name}\n0 0 29 2 * true\n" for name in names)


class Site:
    """A directory, and a prefix on the shared cluster."""

    def __init__(self) -> None:
        self.prefix = unique("site") + "."
        self.root = pathlib.Path(harness.ROOT, unique("files"))
        self.nodes = shared_cluster().nodes

    def agent(self, *paths: pathlib.Path, **env: str) -> Host:
        arguments = [f"--{'config' if path.suffix == '.yaml' else 'crontab'}={path}" for path in paths]
        return Host(self.prefix + "host", [*arguments, "--set", "listen=off"], self.nodes, env={"BATON_PREFIX": self.prefix, **env})

    def jobs(self) -> set[str]:
        timetables = self.nodes[0].request("GET", f"/timetables?prefix={self.prefix}").json["timetables"]
        return {timetable["schedule_id"].removeprefix(self.prefix) for timetable in timetables}

    def wait_jobs(self, *names: str) -> None:
        wait_for(lambda: self.jobs() == set(names), f"the jobs are {names}", pause=0.1)

    def status(self) -> str:
        return str(Client(*self.nodes).run("status", "--prefix", self.prefix)[1])

    def wait_status(self, *parts: str) -> None:
        for part in parts:
            wait_for(lambda part=part: part in self.status(), f"the status has {part}", pause=0.2)


@marks.takes(12)
def test_included_files_are_watched() -> None:
    def jobs(name: str) -> str:
        return f"jobs: [{{job: {name}, cron: '@manual', shell: 'true'}}]\n"

    site = Site()
    with site.agent(write(site.root / "agent.yaml", "include: jobs.d/*.yaml\n" + jobs("main"))):
        site.wait_jobs("main")
        a, b, c = (write(site.root / f"jobs.d/{name}.yaml", jobs(name)) for name in "abc")
        site.wait_jobs("main", "a", "b", "c")
        write(a, "jobs: [")
        write(site.root / "jobs.d/.new", jobs("new")).rename(b)
        c.unlink()
        site.wait_status(f"{a}:1: the file is invalid")
        site.wait_jobs("main", "a", "new")


def test_a_repeated_config_is_reported_and_the_last_one_runs() -> None:
    site = Site()
    path = write(site.root / "agent.yaml", "jobs: [{job: last, cron: '@manual', shell: 'true'}]\n")
    for first, wanted in ((path, 0), ("first.yaml", 78)):
        code, _, errors = Client(*site.nodes).run("agent", "--check", f"--config={first}", f"--config={path}")
        equal(code, wanted, "the exit code")
    check("first.yaml: not loaded" in errors and '"include"' in errors, errors)
    with site.agent(site.root / "first.yaml", path):
        site.wait_jobs("last")
        site.wait_status("first.yaml: not loaded")


def test_errors_cost_only_their_file_or_line() -> None:
    site = Site()
    ran = site.root / "ran.txt"
    write(site.root / "a", yearly(*(f"a{i}" for i in range(60))))  # more than the status lists
    write(site.root / "b", "0 0 31 2 * true\n" + yearly("a0", "b"))
    write(site.root / "open", yearly("open"), mode=0o666)
    tab = write(site.root / "shop", f"@every {short_period()} touch {ran}\n")
    with site.agent(site.root) as host:
        wait_for(ran.exists, "the first run")
        write(tab, "hunter2 * * * * true\n")
        host.reload()
        site.wait_status("/shop:1: the file is invalid", "/b:1: its date never comes", "/b:3: another file", "/open: its mode")
        check("hunter2" not in site.status() + Client(*site.nodes).done("hosts", host.name), "the line stays on the host")
        wait_for(lambda: {"a0", "b"} <= site.jobs(), "the other jobs are declared")
        equal(site.jobs() & {"a0", "b", "open"}, {"a0", "b"}, "the other jobs")
        ran.unlink()
        wait_for(ran.exists, "a run of the old job")


def test_a_misnamed_crontab_is_a_problem_until_it_is_renamed() -> None:
    site = Site()
    for name in (".hidden", "a.bak", "a.BAK", "a.old2", "a~", "a.dpkg-old", "a.off", "a.disabled"):
        write(site.root / name, yearly("ignored"))
    write(site.root / "README.md", "* this list has no job in it\n@ops owns these files\n")
    (site.root / "linked").symlink_to(write(site.root / "linked.cron", yearly("linked")))
    paths = site.root, write(site.root / "named.cron", yearly("named"))
    arguments = ["agent", "--check", *(f"--crontab={path}" for path in paths)]
    baton(*arguments)
    tab = write(site.root / "shop.crontab", "a typo\n" + yearly("shop"))
    check("rename it to shop-crontab," in baton(*arguments, code=78).stderr, "the advice")
    with site.agent(*paths) as host:
        site.wait_status("file_rejected", f"{tab}: its jobs don't run")
        site.wait_jobs("linked", "named")
        write(tab, yearly("shop")).rename(site.root / "shop-crontab")
        host.reload()
        site.wait_jobs("linked", "named", "shop")
        check("file_rejected" not in site.status(), "the problem is gone")


def test_dropped_settings_are_a_problem_but_stop_no_job() -> None:
    site = Site()
    write(site.root / "a", "# baton: log_level=info\n" + yearly("a") + "# baton: attempts=2\n")
    write(site.root / "b", "# baton: log_level=debug\n" + yearly("b"))
    baton("agent", f"--crontab={site.root}", "--check", code=78)
    with site.agent(site.root):
        site.wait_status("/a:4: no job follows", "/b:1: the agent already has another value")
        site.wait_jobs("a", "b")


def test_a_reboot_line_is_a_problem_but_stops_no_other_line() -> None:
    site = Site()
    tab = write(site.root / "tab", "# baton: job=boot\n@reboot true\n" + yearly("a"))
    baton("agent", f"--crontab={tab}", "--check", code=78)
    with site.agent(tab):
        site.wait_status("/tab:2: @reboot never runs")
        site.wait_jobs("a")


def test_an_invalid_client_file_is_a_problem_but_stops_no_job() -> None:
    site = Site()
    tab, client_file = write(site.root / "tab", yearly("a")), write(site.root / "client.env", "BATON_HOLDER web-1\n")
    env = {"BATON_ENDPOINT": f"http://127.0.0.1:{site.nodes[0].http_port}", "BATON_CLIENT_CONFIG": str(client_file)}
    check("client.env:1" in baton("agent", f"--crontab={tab}", "--check", env=env, code=78).stderr, "the line")
    with site.agent(tab, BATON_CLIENT_CONFIG=str(client_file)):
        site.wait_status("client.env: it is invalid")
        site.wait_jobs("a")


def test_an_invalid_file_is_a_problem_until_it_is_corrected() -> None:
    site = Site()
    tab = write(site.root / "shop", "61 * * * * true\n")
    with site.agent(site.root) as host, Webhook() as webhook:
        site.wait_status("file_rejected", "/shop:1: the file is invalid")
        equal(site.jobs(), set(), "the jobs")
        with Notifier(site.nodes, "--prefix", site.prefix, "--webhook-file", webhook.url_file):
            message = webhook.wait(f"{host.name}/file_rejected", "degraded")
        check(f"{tab}:1: the file is invalid" in message["text"], message)
        write(tab, yearly("shop"))
        host.reload()
        site.wait_jobs("shop")
        check("file_rejected" not in site.status(), "the problem is gone")


@marks.takes(10)
def test_a_config_map_is_reloaded_as_file_directory_and_yaml() -> None:
    site = Site()

    def publish(version: int) -> None:
        write(site.root / f"..{version}/entry", yearly(f"entry{version}"))
        write(site.root / f"..{version}/named.cron", yearly(f"named{version}"))
        for name, head in (("watched", "watch: true\n"), ("plain", "")):
            write(site.root / f"..{version}/{name}.yaml", f"{head}jobs: [{{schedule: {name}{version}, cron: 0 0 29 2 *, shell: exit}}]\n")
        (site.root / "..new").symlink_to(f"..{version}")
        (site.root / "..new").rename(site.root / "..data")

    publish(1)
    links = [site.root / name for name in ("entry", "named.cron", "watched.yaml", "plain.yaml")]
    for link in links:
        link.symlink_to(f"..data/{link.name}")
    with site.agent(site.root), site.agent(links[1]), site.agent(links[2]), site.agent(links[3]) as plain:
        site.wait_jobs("entry1", "named1", "watched1", "plain1")
        publish(2)
        site.wait_jobs("entry2", "named2", "watched2", "plain1")
        plain.process.send_signal(signal.SIGUSR2)
        site.wait_jobs("entry2", "named2", "watched2", "plain2")


@marks.takes(10)
def test_a_file_written_in_pieces_waits_and_delays_no_other() -> None:
    site = Site()
    slow, renamed, removed = (write(site.root / name, yearly(name)) for name in ("slow", "renamed", "removed"))
    pipe = site.root / "pipe.cron"
    os.mkfifo(pipe)
    with site.agent(site.root, pipe):
        pipe.write_text(yearly("piped"))
        site.wait_jobs("slow", "renamed", "removed", "piped")
        with slow.open("w", buffering=1) as pieces:
            pieces.write(yearly("first"))
            write(site.root / "renamed.tmp", yearly("new")).rename(renamed)
            removed.unlink()
            times = [time.monotonic()]

            def write_until_reloaded() -> bool:
                pieces.write("# more\n")
                jobs = site.jobs()
                times.append(time.monotonic())
                has_stalled = any(end - start > 1.5 for start, end in zip(times, times[1:], strict=False))
                check(has_stalled or jobs & {"slow", "first"} == {"slow"}, f"a piece was loaded: {jobs}")
                return "new" in jobs and "removed" not in jobs

            wait_for(write_until_reloaded, "the other files are reloaded", pause=0.2)
            pieces.write(yearly("last"))
        site.wait_jobs("first", "last", "new", "piped")


def test_log_status_and_notification_name_the_line() -> None:
    site = Site()
    tab = write(site.root / "tab", f"# hunter2\n# baton: schedule=bill description=Invoices on_failure=false\n@every {short_period()} false hunter2\n")
    with site.agent(tab) as host, Webhook() as webhook:
        site.wait_status(f"Defined in {tab}:3: Invoices")
        host.wait_logged("on_failure failed")
        for line in host.log.split("\n")[:-1]:
            equal(line.count(f" source={tab}:3 description=Invoices"), line.count(" schedule="), line)
        with Notifier(site.nodes, "--prefix", site.prefix, "--webhook-file", webhook.url_file):
            message = webhook.wait(site.prefix + "bill", "failing")
        check(f"{tab}:3: Invoices" in message["text"], message)
        check("hunter2" not in json.dumps(message) + site.status(), "the command stays on the host")


def test_state_follows_its_agent_and_no_other() -> None:
    site = Site()
    state = write(site.root / "state/.keep", "").parent

    def run(name: str, jobs: list[str], others: list[str]) -> None:
        with site.agent(write(site.root / name, yearly(*jobs)), STATE_DIRECTORY=str(state)) as host:
            host.wait_started()
            site.wait_jobs(*jobs, *others)
            host.stop()

    run("a", ["kept", "old"], [])
    next(state.glob("*.json")).rename(state / "timetables.json")  # as 0.4.0 left it
    run("other", ["other"], ["kept", "old"])
    run("a", ["kept", "upgraded"], ["other"])
    run("copied", ["kept", "copied"], ["other"])
    (site.root / "copied").unlink()
    run("moved", ["moved"], ["other"])


@marks.root
def test_a_named_crontab_may_have_an_owner_without_an_account_or_be_a_device() -> None:
    root = pathlib.Path(harness.ROOT, unique("checkout"))
    text = "# baton: listen=off user=root\n@daily root true\n"
    tab, link = write(root / "tab", text, STRANGER, 0o664), root / "link"
    link.symlink_to(tab)
    os.lchown(link, STRANGER, -1)
    for options in (["--check"], ["--check", "--system"]):
        command = [harness.BATON, "agent", "--crontab", "/dev/stdin", *options]
        expected = subprocess.run(command, input=text, capture_output=True, text=True, env=environment(None), timeout=60, check=True).stdout
        done = baton("agent", "--crontab", str(link), *options)
        equal(done.stdout.split()[0], expected.split()[0], "the id")
        check(f"uid {STRANGER}, can run commands as root" in done.stderr, done.stderr)
    equal(baton("agent", "--crontab", "/dev/null", "--check").stdout, "", "the jobs of /dev/null")


@marks.root
def test_a_root_agent_refuses_a_crontab_that_a_user_controls() -> None:
    site = Site()
    users, roots = write(site.root / "users", yearly("users"), NOBODY), write(site.root / "roots", yearly("roots"))
    for name, target, uid in (("to-users", users, 0), ("to-roots", roots, NOBODY), ("chain", "to-roots", 0)):
        (site.root / name).symlink_to(target)
        os.lchown(site.root / name, uid, -1)
    write(site.root / "open", yearly("open"), mode=0o666)
    for name, advice in (("users", "chown root"), ("to-users", "chown root"), ("to-roots", "chown -h root"), ("chain", "chown -h root"), ("open", "chmod o-w")):
        check(advice in baton("agent", f"--crontab={site.root / name}", "--check", code=78).stderr, name)
        baton("agent", f"--crontab={site.root / name}", "--check", "--portable")
    with site.agent(roots) as host:
        site.wait_jobs("roots")
        users.rename(roots)
        host.process.send_signal(signal.SIGHUP)
        site.wait_status(f'{roots}: it belongs to "nobody"')
        equal(site.jobs(), {"roots"}, "the jobs")


@marks.root
def test_files_and_keys_that_would_gain_rights_are_refused() -> None:
    root = pathlib.Path(harness.ROOT, unique("users"))
    for comment in ("baton: user=root", "baton defaults: user=root", "baton: holder=other", "baton: token_file=secret"):
        tab = write(root / "nobody", f"# {comment}\n@daily true\n", NOBODY)
        unnamed = write(root / "home/jobs.cron", tab.read_text(), NOBODY)
        for paths in ([tab], [root], ["/dev/null", unnamed]):
            check("it is refused" in baton("agent", *(f"--crontab={path}" for path in paths), "--check", code=78).stderr, comment)
    write(tab, "@daily root true\n", NOBODY)
    for path, why in ((tab, "as another user"), (root, "wrong owner")):
        check(why in baton("agent", "--crontab", str(path), "--system", "--check", code=78).stderr, why)
    tab.rename(root / "daemon")
    check("wrong owner" in baton("agent", "--crontab", str(root), "--check", code=78).stderr, "another user's name")


@marks.root
def test_a_users_crontab_does_not_reboot_the_host() -> None:
    site = Site()
    with open_directory() as out:
        jobs = {"own": "reboot_if=true", "default": ""}
        text = "".join(f"# baton: job={name} hosts=each {keys}\n@every {short_period()} echo >>{out}/{name}\n" for name, keys in jobs.items())
        tab = write(site.root / "nobody", f"# baton defaults: reboot_if=true reboot_command=true\n{text}", NOBODY, 0o600)
        with site.agent(tab, STATE_DIRECTORY=str(out)):
            wait_for(lambda: all(len(lines_of(out / name)) >= 2 for name in jobs), "both jobs have run twice")
        warning = 'reboot_if is ignored in the crontab of user "nobody"'
        equal(baton("agent", f"--crontab={tab}", "--check").stderr.count(warning), 2, "the warnings")
        write(tab, "# baton: hosts=each reboot_command=true\n@daily true\n", NOBODY, 0o600)
        check(warning in baton("agent", f"--crontab={tab}", "--set", "reboot_if=true", "--check").stderr, "a default of the agent")


@marks.root
def test_all_that_a_users_crontab_starts_runs_as_that_user() -> None:
    site = Site()
    with open_directory() as out:
        parts = ("job", "only_if", "on_failure", "sendmail")
        for part in parts:
            write(out / part, f"#!/bin/sh\nid >>{out}/{part}.id\n", mode=0o755)
        keys = f"schedule=mine only_if={out}/only_if on_failure={out}/on_failure"
        write(site.root / "nobody", f"MAILTO=ops\n# baton: {keys}\n@every {short_period()} {out}/job; echo text; false\n" + yearly("taken"), NOBODY, 0o600)
        write(site.root / "root", yearly("taken"))
        expected = subprocess.check_output(["id", "nobody"], text=True).strip()
        with site.agent(site.root, PATH=f"{out}:{os.environ['PATH']}"):
            wait_for(lambda: all(lines_of(out / f"{part}.id") for part in parts), "all parts have run")
            equal({lines_of(out / f"{part}.id")[0] for part in parts}, {expected}, "user and groups")
            site.wait_status("/nobody:5: another file")


@marks.root
@marks.takes(35)
def test_a_trigger_is_retried_after_its_user_was_briefly_unknown() -> None:
    site = Site()
    job, root = site.prefix + "dump", "root:x:0:0::/:/bin/sh\n"
    accounts = f"{root}dumper:x:{STRANGER}:{STRANGER}::/:/bin/sh\n"
    with open_directory() as out:
        passwd = write(site.root / "passwd", accounts)
        keys = f"job: dump, cron: '@manual', window: 1h, user: dumper, directory: /, shell: touch {out}/ran"
        host = site.agent(write(site.root / "jobs.yaml", f"jobs: [{{{keys}}}]"))
        command = ["unshare", "--mount", "sh", "-c", f'mount --bind {passwd} /etc/passwd && exec "$@"', "sh", harness.BATON, "agent", *host.arguments]
        host.process = subprocess.Popen(command, env=host.env, stderr=subprocess.DEVNULL)
        try:
            site.wait_jobs("dump")
            write(passwd, root)
            Client(*site.nodes).done("trigger", job)
            wait_for(lambda: b"could_not_start" in site.nodes[0].request("GET", f"/schedules/{job}/firings").body, "the start has failed")
            write(passwd, accounts)
            wait_for((out / "ran").exists, "the next start", seconds=120, pause=0.5)
        finally:
            host.kill()


@marks.root
def test_spool_files_and_lines_start_when_their_user_appears() -> None:
    site = Site()
    with open_directory() as out:
        passwd = write(site.root / "passwd", "root:x:0:0::/:/bin/sh\n")
        write(site.root / "spool/cron/crontabs/late", f"@every {short_period()} id -un >>{out}/late\n", STRANGER, 0o600)
        write(site.root / "spool/cron/crontabs/restored", f"@every {short_period()} id -un >>{out}/restored\n", 0, 0o600)
        host = site.agent(pathlib.Path("/var/spool/cron/crontabs"))
        script = f'mount --bind {passwd} /etc/passwd && mount --bind {site.root}/spool /var/spool && exec "$@"'
        command = ["unshare", "--mount", "sh", "-c", script, "sh", harness.BATON, "agent", *host.arguments]
        host.process = subprocess.Popen(command, env=host.env, stderr=subprocess.DEVNULL)
        try:
            site.wait_status("/late: wrong owner", "/restored:1: its user is unknown")
            for uid, name in enumerate(("late", "restored"), STRANGER):
                with passwd.open("a") as accounts:
                    accounts.write(f"{name}:x:{uid}:{uid}::/:/bin/sh\n")
                wait_for(lambda name=name: name in lines_of(out / name), f"a job runs as {name}")
            wait_for(lambda: "file_rejected" not in site.status(), "the errors are gone", pause=0.2)
        finally:
            host.kill()
