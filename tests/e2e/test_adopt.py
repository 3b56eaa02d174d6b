"""`baton adopt` on cron files in a mount namespace. tests/deploy/packages/nodes.sh runs it with real cron and systemd."""

import os
import pathlib
import pwd
import shutil
import signal
import struct
import subprocess

import harness
import marks
from adopt_host import adopt, adopting, agent_files, agent_on, create_host, endpoint, inside, places, rows
from harness import check, equal, readable, shared_cluster, wait_for
from runs import environment
from test_tokens import Guarded, TokenFile

SHOP = "A=1\n# baton: schedule=report attempts=2\n0 3 * * * root report\nB=2\n0 4 * * * root export\n0 5 * * * root logrotate x\n"
LABELLED = "# baton: output=labelled"
SPOOL = "var/spool/cron/crontabs/nobody"
FILES = {
    "etc/cron.d/shop": SHOP,
    "etc/cron.d/vendor": "0 3 * * * root tidy\n",
    "var/lib/dpkg/status": "Package: vendor\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n",
    "var/lib/dpkg/info/vendor.list": "/etc/cron.d/vendor\n",
    "etc/crontab": "@reboot root warm\n0 3 * * * no-such-user report\n",
    SPOOL: "SECRET=1\n# baton defaults: on_failure=id\n# baton: user=root\n0  3 * * *\tid\n",
}
SLOW_SYSTEMCTL = """#!/bin/sh
[ "$2" != reload ] || kill -HUP "$(cat /run/pid)"
[ "$2" = restart ] || exit 0
mkdir /var/lib/baton-cron
export STATE_DIRECTORY=/var/lib/baton-cron
(sleep 5; exec {baton} agent --crontab /etc/baton/adopted --system) >/run/log 2>&1 &
echo $! >/run/pid
"""


def make_host(more: dict[str, str] | None = None) -> pathlib.Path:
    if not os.path.exists("/usr/sbin/cron"):
        raise marks.Skip("needs cron")
    host = create_host(FILES | (more or {}))
    shutil.chown(host / SPOOL, "nobody")
    return host


def moved(output: str) -> list[str]:
    return places(output, "moved")


def test_a_line_is_listed_moved_and_returned() -> None:
    """In a user namespace, for a run without root. It has only one user, so the other tests need the real root."""
    line = "0 3 * * * root report\n"
    host = create_host({"sbin/crond": "cronie 1.7.2\n", "etc/cron.d/shop": line})
    if subprocess.run(inside(host, "true"), capture_output=True, check=False).returncode != 0:
        raise marks.Skip("needs root or user namespaces")
    equal(places(adopt(host), "share"), ["/etc/cron.d/shop:1"], "the lines to share")
    with agent_on(host):
        equal(moved(adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop")), ["/etc/cron.d/shop:1"], "the moved lines")
        equal((host / "etc/cron.d/shop").read_text(), f"#moved-to-baton# {line}", "cron's file")
        adopt(host, "--undo")
    equal(((host / "etc/cron.d/shop").read_text(), agent_files(host)), (line, []), "both sides after --undo")


def test_the_service_is_checked_with_the_client_file_that_the_variable_names() -> None:
    host = create_host({"sbin/crond": "cronie 1.7.2\n", "etc/cron.d/shop": "0 3 * * * root report\n",
                        "etc/baton/client.env": "invalid\n", "etc/named.env": f"BATON_ENDPOINT={endpoint()}\n"})
    if subprocess.run(inside(host, "true"), capture_output=True, check=False).returncode != 0:
        raise marks.Skip("needs root or user namespaces")
    with agent_on(host):
        equal(moved(adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop")), ["/etc/cron.d/shop:1"], "the moved lines")


@marks.root
def test_the_plan_warns_of_common_mistakes() -> None:
    lines = {"0 1 */14 * wed root report | grep -v ok": ["exit $code", "@every 2w from"],
             "0 1 * * * root test ! -d /run/systemd/system && report": ["|| exit 0"],
             "0 1 * * * root test -d /run/systemd/system || report": [],
             "# baton: either_day=false success_codes=0\n0 2 */14 * wed root report | grep -v ok": []}
    files = {f"etc/cron.d/case{i}": f"{line}\n" for i, line in enumerate(lines)}
    listed = rows(adopt(make_host(files | {"etc/cron.d/invalid": "0 1 * * sun/2 root report\n"})))
    for (name, text), parts in zip(files.items(), lines.values(), strict=True):
        row = listed[f"/{name}:{len(text.splitlines())}"]
        check(row.startswith("share") and row.count("(warning: ") == len(parts) and all(part in row for part in parts), row)
    row = listed["/etc/cron.d/invalid:1"]
    check(row.startswith("stays") and "@every 2w from" in row, row)


@marks.root
def test_the_plan_and_refusals_change_nothing() -> None:
    host = make_host()
    shared = [line.split()[1] for line in adopt(host).splitlines() if line.startswith("share")]
    equal(shared, ["/etc/cron.d/shop:3", "/etc/cron.d/shop:5", f"/{SPOOL}:4"], "the lines to share")
    for names in ([], ["/etc/cron.d/shop:6"], ["/etc/cron.d/shop:1"], ["/etc/cron.d/vendor"]):
        adopt(host, "--apply", "--no-unit", *names, code=64)
    adopt(host, "--apply", "/etc/cron.d/shop", code=64)  # no systemd
    no_tls = f"https://127.0.0.1:{shared_cluster().nodes[0].http_port}"
    adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop", "--endpoint", no_tls, "--timeout", "200ms", code=125)
    (host / "run/systemd/system").mkdir(parents=True)
    adopt(host, "--apply", "/etc/cron.d/shop", code=1)  # the unit can't be written
    equal({name: (host / name).read_text() for name in FILES}, FILES, "cron's files")
    equal(list(host.glob("etc/baton/adopted/*")), [], "the agent's files")


@marks.root
def test_lines_move_with_their_context_and_return() -> None:
    host = make_host()
    with agent_on(host):
        for _ in range(2):
            adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop:3", f"/{SPOOL}")
        shop, user = sorted(host.glob("etc/baton/adopted/*"))
        equal(shop.read_text().splitlines()[1:], [*SHOP.splitlines()[:2], LABELLED, "0 3 * * * root report"], "the moved line")
        equal([line for line in user.read_text().splitlines()[1:] if "schedule=" not in line],
              ["SECRET=1", LABELLED, "0 3 * * * nobody\tid"], "the user's line")
        backups = list(host.glob("var/backups/baton-adopt/*"))
        equal({path.read_text() for path in backups}, {SHOP, FILES[SPOOL]}, "the backups")
        check(all(path.stat().st_mode & 0o77 == 0 for path in (user, host / SPOOL, *backups)), "secrets stay private")
        equal((host / SPOOL).stat().st_uid, pwd.getpwnam("nobody").pw_uid, "the owner")
        source = host / "etc/cron.d/shop"
        equal(source.read_text(), SHOP.replace("0 3", "#moved-to-baton# 0 3"), "cron's file")
        source.write_text("LATER=1\n" + source.read_text())
        for _ in range(2):
            adopt(host, "--undo")
        equal((source.read_text(), (host / SPOOL).read_text()), ("LATER=1\n" + SHOP, FILES[SPOOL]), "the restored files")
        equal(list(host.glob("etc/baton/adopted/*")), [], "the agent's files")


@marks.root
def test_the_prompt_moves_confirmed_lines_and_excludes_a_second_run() -> None:
    host = make_host()
    with agent_on(host):
        keyboard, terminal = os.openpty()
        with open(keyboard, "wb", buffering=0) as keys, open(terminal, "rb"), adopting(host, "--apply", "--no-unit", stdin=terminal) as process:
            check(readable(process.stdout, 60), "it asks")
            check("another baton adopt" in adopt(host, "--undo", code=1), "a second run is refused")
            keys.write(b"\ny\n\x04")
            equal(moved(process.communicate(timeout=90)[0]), ["/etc/cron.d/shop:5"], "the confirmed line")


@marks.root
def test_force_moves_only_a_numbered_host_local_line() -> None:
    host = make_host()
    with agent_on(host):
        adopt(host, "--apply", "--no-unit", "--force", "/etc/cron.d/vendor", code=64)
        check("--force" not in adopt(host, "--apply", "--no-unit", "--force", "/etc/crontab:1", code=64), "no useless advice for @reboot")
        equal(moved(adopt(host, "--apply", "--no-unit", "--force", "/etc/cron.d/vendor:1")), ["/etc/cron.d/vendor:1"], "the forced line")


@marks.root
def test_lines_are_checked_together() -> None:
    host = make_host({"etc/cron.d/more": "# baton: after=report\n0 3 * * * root send\n# baton: job=report\n0 6 * * * root twin\n"})
    with agent_on(host):
        output = adopt(host, "--apply", "--no-unit", "/etc/cron.d/more:2", "/etc/cron.d/shop:3")
        check("already has a job" in adopt(host, "--apply", "--no-unit", "/etc/cron.d/more:4", code=1), "the clash is explained")
        check("warning" not in output, f"the parent is found: {output}")
        equal(moved(adopt(host, "--apply", "--no-unit", "/etc/cron.d/more:2")), moved(output), "the lines after the refusal")


@marks.root
def test_the_crontab_of_root_keeps_its_settings() -> None:
    host = make_host({"var/spool/cron/crontabs/root": "# baton: hosts=each\n0 3 * * * tidy\n"})
    with agent_on(host):
        adopt(host, "--apply", "--no-unit", "/var/spool/cron/crontabs/root")
        check("hosts=each" in next(host.glob("etc/baton/adopted/*")).read_text(), "the line still runs on each host")


@marks.root
def test_lines_that_run_twice_or_nowhere_are_reported() -> None:
    host = make_host()
    with agent_on(host):
        adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop:5", f"/{SPOOL}")
        (host / "etc/cron.d/shop").write_text(SHOP)
        next(host.glob("etc/baton/adopted/user-*")).unlink()
        plan = adopt(host)
        check("export  (runs twice" in plan and "id  (runs nowhere" in plan, plan)
        check("export\n" in adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop:5"), "--apply repairs it")
        (host / "etc/cron.d/shop").unlink()
        check("no line of cron matches /etc/baton/adopted/cron_d-shop-" in adopt(host, "--undo"), "the job that cron does not get back is named")


@marks.root
def test_lines_wait_for_an_agent_that_starts_slowly() -> None:
    host = make_host({"bin/systemctl": SLOW_SYSTEMCTL.format(baton=harness.BATON), "etc/baton/client.env": f"BATON_ENDPOINT={endpoint()}\n",
                      "run/systemd/system/other": "", "etc/systemd/system/other": "", "etc/cron.d/idle": "@yearly root true\n"})
    (host / "bin/systemctl").chmod(0o700)
    log = host / "run/log"
    try:
        adopt(host, "--apply", "/etc/cron.d/idle")
        unit = (host / "etc/systemd/system/baton-cron.service").read_text()
        check("BATON_" not in unit, f"the unit copies nothing from the client file: {unit}")
        wait_for(lambda: "jobs=" in log.read_text(), "the agent starts")
        check("jobs=0" in log.read_text(), f"it starts without the line, whose last firing it would repeat: {log.read_text()}")
    finally:
        os.kill(int((host / "run/pid").read_text()), signal.SIGTERM)
        wait_for(lambda: "stopped" in log.read_text(), "the agent stops")


@marks.root
def test_nothing_moves_if_the_token_cannot_run_a_line() -> None:
    host = make_host({"run/systemd/system/other": "", "secret": ""})
    tokens = TokenFile()
    (host / "secret").write_text(tokens.add("narrow", "lock", "report*"))
    with Guarded(tokens, size=1) as cluster:
        service = ["--endpoint", f"http://127.0.0.1:{cluster.start().nodes[0].http_port}", "--token-file", str(host / "secret")]
        output = adopt(host, "--apply", "/etc/cron.d/shop", *service, code=1)
    check("could not run cron." in output and "could not run report" not in output, output)
    equal((host / "etc/cron.d/shop").read_text(), SHOP, "cron's file")


@marks.root
def test_cron_keeps_its_lines_without_an_agent() -> None:
    host = make_host()
    check("no agent reads" in adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop", code=1), "the cause is named")
    equal(((host / "etc/cron.d/shop").read_text(), agent_files(host)), (SHOP, []), "both sides")


@marks.root
@marks.takes(15)
def test_cron_keeps_its_lines_if_the_service_refuses_the_agent() -> None:
    host = make_host({"secret": ""})
    tokens = TokenFile()
    (host / "secret").write_text(tokens.add("narrow", "lock", "other*"))
    with Guarded(tokens, size=1) as cluster:
        with agent_on(host, BATON_ENDPOINT=f"http://127.0.0.1:{cluster.start().nodes[0].http_port}", BATON_TOKEN_FILE=str(host / "secret")):
            check("no agent has taken" in adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop", code=1, second=39), "the cause is named")
    equal(((host / "etc/cron.d/shop").read_text(), agent_files(host)), (SHOP, []), "both sides")


@marks.root
def test_a_file_keeps_its_attributes_and_a_line_is_lost_with_its_agent() -> None:
    host = make_host()
    source = host / "etc/cron.d/shop"
    entries = ((1, 6, -1), (2, 4, 65534), (4, 0, -1), (16, 4, -1), (32, 0, -1))  # tag, permissions, id: nobody may read
    attributes = {"user.origin": b"puppet", "system.posix_acl_access": struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)}
    try:
        for name, value in attributes.items():
            os.setxattr(source, name, value)
    except OSError as error:
        raise marks.Skip("needs extended attributes") from error
    with agent_on(host):
        adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop:5")
    check("no agent has it" in rows(adopt(host))["/etc/cron.d/shop:5"], "the listing shows that the agent has stopped")
    adopt(host, "--undo")
    equal({name: os.getxattr(source, name) for name in attributes}, attributes, "the attributes after both directions")


def status_of(host: pathlib.Path) -> str:
    return subprocess.run([harness.BATON, "status", "--prefix", host.name], env=environment({"BATON_ENDPOINT": endpoint()}),
                          stdout=subprocess.PIPE, text=True, check=False).stdout


@marks.root
@marks.takes(25)
def test_later_edits_are_shown_until_the_agent_follows_them() -> None:
    lines = "".join(f"0 3 * * * echo {word}\n" for word in ("deleted", "unmarked", "edited", "kept"))
    host = make_host({SPOOL: lines, "etc/cron.d/named": "# baton: job=named\n0 3 * * * root echo old\n", "etc/baton/adopted/own": "@yearly root true\n"})
    with agent_on(host):
        adopt(host, "--apply", "--no-unit", f"/{SPOOL}", "/etc/cron.d/named", "/etc/cron.d/shop")
        check("adopt" not in status_of(host).replace("adopted", ""), "nothing differs yet")
        (host / SPOOL).write_text("0 3 * * * echo unmarked\n30 3 * * * echo new\n#moved-to-baton# 0 3 * * * echo kept\n")
        for name, old, new in (("named", "old", "new"), ("shop", "B=2", "B=3")):
            (host / "etc/cron.d" / name).write_text((host / "etc/cron.d" / name).read_text().replace(old, new))
        listing = adopt(host)
        equal(sorted(rows(listing)[place].split("  (")[0].split()[-1] for place in places(listing, "stale")), ["deleted", "edited", "export", "old"], listing)
        check("runs twice" in rows(listing)[f"/{SPOOL}:1"], listing)
        wait_for(lambda: "baton adopt --sync" in status_of(host), "status names the command", pause=0.2)
        listing = adopt(host, "--sync")
        equal((moved(listing), places(listing, "stale")), (["/etc/cron.d/named:2", "/etc/cron.d/shop:3", "/etc/cron.d/shop:5", f"/{SPOOL}:3"], []), listing)
        texts = [path.read_text() for path in agent_files(host)]
        equal(sorted(text.split()[-1] for text in texts), ["export", "kept", "new", "report", "true"], "the agent's lines")
        check(any("B=3" in text for text in texts), "the agent has the new variable")
        wait_for(lambda: "--sync" not in status_of(host), "the problem ends", pause=0.2)


@marks.root
@marks.takes(15)
def test_sync_follows_a_renamed_file_and_gets_past_an_invalid_one() -> None:
    host = make_host({f"etc/cron.d/{name}": f"0 3 * * * root echo {name}\n" for name in ("off", "old", "twin")})
    files = host / "etc/cron.d"
    with agent_on(host):
        adopt(host, "--apply", "--no-unit", f"/{SPOOL}", "/etc/cron.d/off", "/etc/cron.d/old", "/etc/cron.d/twin")
        (files / "off").rename(files / "off.disabled")
        (files / "old").rename(files / "new")
        (files / "twin").write_text((files / "twin").read_text() + "0 3 * * * root echo twin\n")
        (host / SPOOL).write_text("#moved-to-baton# 61 3 * * * id\n")
        listing = rows(adopt(host))
        check("--sync" in listing["/etc/cron.d/new:1"] and "runs twice" in listing["/etc/cron.d/twin:2"], str(listing))
        output = adopt(host, "--sync", code=1)
        equal(moved(output), ["/etc/cron.d/new:1", "/etc/cron.d/twin:1"], output)
        equal([path.read_text().split()[-1] for path in agent_files(host)], ["old", "twin", "id"], "the agent's lines")


@marks.root
def test_a_host_local_line_can_move_once_it_sets_hosts() -> None:
    listing = rows(adopt(make_host({"etc/cron.d/db": "0 3 * * * root nodetool repair\n# baton: hosts=each\n0 4 * * * root nodetool compact\n",
                                    "etc/cron.d/es": "ES=http://localhost:9200\n0 3 * * * root curl $ES/_flush\n",
                                    SPOOL: "# baton: hosts=each\n0 3 * * * tidy\n"})))
    check(listing[f"/{SPOOL}:2"].startswith("stays") and "isn't copied" in listing[f"/{SPOOL}:2"], str(listing))
    check("hosts=each" in listing["/etc/cron.d/es:2"], str(listing))
    check(listing["/etc/cron.d/db:1"].startswith("stays") and "hosts=each" in listing["/etc/cron.d/db:1"], str(listing))
    check(listing["/etc/cron.d/db:3"].startswith("share"), str(listing))
