"""`baton adopt` follows the host's cron. Debian's really runs here; the rules of cronie and Ubuntu's -P are from their source and manual."""

import contextlib
import os
import pathlib
import shutil
import subprocess
from collections.abc import Iterator

import harness
import marks
from adopt_host import adopt, agent_files, agent_on, create_host, inside, places, rows, running
from fake_clock import fake_clock
from harness import check, equal, wait_for

CRON = "/usr/sbin/cron"
CRONIE = {"sbin/crond": "cronie 1.7.2\n"}
PAM = "".join(f"{kind} required pam_permit.so\n" for kind in ("auth", "account", "session"))
# What precedes a plain line, each in a file of its own.
PREAMBLES = [
    "", "\ufeff", "\r\n", "# note\r\n", "X=\n", 'X=""\n', 'X="a" "b"\n', 'X = "a b" \n', "X='a\n", "words\n",
    "* * * * * no-such-user true\n", "* * * * * * root true\n", f"0 0 1 1 * root true {'x' * 993}\n", f"0 0 1 1 * root true {'x' * 994}\n",
    *(f"{times} root true\n" for times in (
        "0 0 L * *", "0 0 15W * *", "0 0 ? * 1", "0 0 * * 5L", "0 0 * * 5#2", "5/10 0 * * *", "*/0 0 * * *", "*/90 0 * * *", "5-1 0 * * *", "60 0 * * *",
        "0 0 * * monday", "0 0 * JAN Mon-fri", "0 0 * * 7", "0 0 0 * *", "1,,2 0 * * *", "1-9/2,30 0 * * *", "0~9 0 * * *", "-0 0 * * *",
        "@daily", "@DAILY", "@every 1h", "@manual")),
]


@contextlib.contextmanager
def cron_on(host: pathlib.Path, *options: str, **env: str) -> Iterator[set[str]]:
    """Yields what the lines have written to /run/ran within a few of cron's minutes, after 03:00 in its zone."""
    version = subprocess.check_output(["dpkg-query", "--show", "--showformat=${Version}", "cron"], text=True)
    for name, text in {"etc/pam.d/cron": "@include extra\n" * (host / "etc/pam.d/extra").exists() + PAM,
                       "etc/crontab": "* * * * * root echo >>/run/minutes\n", "run/minutes": "", "run/ran": "",
                       "var/lib/dpkg/status": f"Package: cron\nStatus: install ok installed\nVersion: {version}\nArchitecture: all\n"}.items():
        (host / name).parent.mkdir(parents=True, exist_ok=True)
        (host / name).write_text(text)
        (host / name).chmod(0o666 if name == "run/ran" else 0o644)
    (host / "var/spool/cron/crontabs").mkdir(parents=True, exist_ok=True)
    (host / "var/run").symlink_to("/run")
    clock = [f"{name}={value}" for name, value in fake_clock(FAKETIME="@2027-01-04 03:00:50 x30").items()]
    with running(host, "cron", ["env", *clock, CRON, "-f", *options], env):
        wait_for(lambda: len((host / "run/minutes").read_text()) >= 3, "cron runs its lines")
        yield set((host / "run/ran").read_text().split())


def require_cron() -> None:
    if not os.path.exists(CRON):
        raise marks.Skip("needs cron")


def compare_with_cron(*options: str) -> None:
    require_cron()
    texts = {f"etc/cron.d/text{i}": preamble for i, preamble in enumerate(PREAMBLES)}
    names = [f"etc/cron.d/{name}" for name in ("a.b", "a.b-c", "Upper", "a_b", "a.dpkg-old", "mode", "owner", "links", "unended", "comment")]
    names += [f"var/spool/cron/{name}" for name in ("root", "tabs/root", "crontabs/root", "crontabs/nobody", "crontabs/daemon", "crontabs/gone")]
    files = {name: f"{texts.get(name, '')}* * * * * {'root ' * name.startswith('etc')}echo {name} >>/run/ran\n" for name in [*texts, *names]}
    files["etc/cron.d/unended"] += "0 0 * * * root true"
    files["etc/cron.d/comment"] += "# no newline"
    host = create_host(files)
    (host / "etc/cron.d/mode").chmod(0o664)
    (host / "var/spool/cron/crontabs/root").chmod(0o644)
    os.link(host / "etc/cron.d/links", host / "run/link")
    for name in ("etc/cron.d/owner", "var/spool/cron/crontabs/nobody", "var/spool/cron/crontabs/daemon"):
        shutil.chown(host / name, "nobody")
    with cron_on(host, *options) as ran:
        listing = rows(adopt(host))
    check(10 < len(ran) < len(files) - 10, f"cron runs some files and ignores some: {ran}")
    shared = {place[1:].split(":")[0] for place, row in listing.items() if row.startswith("share") and "/run/ran" in row}
    equal(sorted(files[name] for name in shared ^ ran), [], "the files of which cron and adopt disagree")
    equal([row for row in listing.values() if row.startswith("stays") and not row.endswith(")")], [], "lines that stay without a reason")
    odd = [row for row in listing.values() if any(times in row for times in ("5#2", "*/90", "5-1", "0~9"))]
    equal([row.split()[0] for row in odd], ["stays"] * 4, f"lines that cron accepts, but doesn't run as written: {odd}")


@marks.root
@marks.unsanitized
def test_adopt_shares_the_lines_that_debians_cron_runs() -> None:
    compare_with_cron()


@marks.root
@marks.unsanitized
def test_adopt_follows_the_file_names_of_a_cron_that_runs_with_lsb_names() -> None:
    compare_with_cron("-l")


@marks.root
@marks.unsanitized
def test_lines_of_users_whom_pam_denies_stay() -> None:
    require_cron()
    users = ("root", "daemon", "bin", "sys", "nobody")
    host = create_host({f"etc/cron.d/{user}": f"* * * * * {user} echo {user} >>/run/ran\n" for user in users} | {
        "etc/pam.d/extra": "account required pam_access.so\n",
        "etc/security/access.conf": "# -:root:ALL\n-:ALL:ALL EXCEPT LOCAL\n-:(sys):ALL\n+ : daemon : cron crond\n-:ALL EXCEPT root bin sys:ALL\n"})
    with cron_on(host) as ran:
        listing = rows(adopt(host))
    equal(ran, {"root", "daemon", "bin"}, "the users whose lines cron runs")
    equal({user for user in users if listing[f"/etc/cron.d/{user}:1"].startswith("share")}, ran, str(listing))
    check("PAM" in listing["/etc/cron.d/nobody:1"], str(listing))


@marks.root
def test_cronie_has_two_names_for_its_pam_service() -> None:
    for service in ("crond", "cronie"):
        host = create_host(CRONIE | {"etc/cron.d/shop": "0 3 * * * nobody true\n", "etc/security/access.conf": "-:nobody:ALL\n",
                                     f"etc/pam.d/{service}": "account required pam_access.so\n"})
        check("PAM" in rows(adopt(host))["/etc/cron.d/shop:1"], service)


@marks.root
def test_adopt_warns_of_common_mistakes() -> None:
    guarded = "0 1 8-14 * * root [ $(date +\\%w) = 0 ] && "
    listing = rows(adopt(create_host(CRONIE | {
        "etc/cron.d/shop": f"0 3 * * * root restic backup /etc\n{guarded}a\n# baton: success_codes=0\n{guarded}b\n"})))
    check("hosts=each" in listing["/etc/cron.d/shop:1"], str(listing))
    equal(["|| exit 0" in listing[f"/etc/cron.d/shop:{line}"] for line in (2, 4)], [True, False], str(listing))


def first_firing(host: pathlib.Path, **env: str) -> str:
    """Its local hour and the offset."""
    listing = subprocess.check_output(inside(host, harness.BATON, "agent", "--crontab", "/etc/baton/adopted", "--system", "--check"),
                                      text=True, stderr=subprocess.DEVNULL, env=env)
    return listing.split()[1][11:13] + listing.split()[1][-6:]


@marks.root
@marks.unsanitized
@marks.takes(12)
def test_a_moved_line_keeps_the_zone_of_debians_cron() -> None:
    require_cron()
    host = create_host({"etc/cron.d/shop": "CRON_TZ=Asia/Tokyo\n* 3 * * * root echo $CRON_TZ $PATH >>/run/ran\n"})
    with cron_on(host, TZ="Asia/Kolkata") as ran, agent_on(host):
        equal(ran, {"Asia/Tokyo", "/usr/bin:/bin"}, "cron passes CRON_TZ on, but runs the line at 03:00 in its own zone")
        adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop")
    equal(first_firing(host), "03+05:30", "the agent's firing")
    check("CRON_TZ=Asia/Tokyo" in agent_files(host)[0].read_text(), "the job keeps the variable")


@marks.root
def test_the_zone_of_the_agent_does_not_shift_a_line() -> None:
    host = create_host(CRONIE | {"etc/cron.d/shop": "0 3 * * * root true\n"})
    with agent_on(host, TZ="Asia/Tokyo"):
        adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop")
    equal(first_firing(host, TZ="Asia/Tokyo"), "03+00:00", "the agent's firing")


@marks.root
def test_a_zone_in_a_comment_goes_before_the_variable_that_debians_cron_ignores() -> None:
    require_cron()
    for comment in ("baton defaults", "baton"):
        host = create_host({"etc/cron.d/shop": f"# {comment}: timezone=Asia/Kolkata\nCRON_TZ=Asia/Tokyo\n0 3 * * * root true\n"})
        with agent_on(host):
            adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop")
        equal(first_firing(host), "03+05:30", "the agent's firing")


@marks.root
def test_adopt_moves_a_comment_without_its_colon_or_warns_of_it() -> None:
    host = create_host(CRONIE | {"etc/cron.d/shop": "# baton job=shop\n0 3 * * * root true\n# baton hosts=each\n0 4 * * * root true\n"})
    listing = adopt(host)
    equal(["is ignored" in rows(listing)[f"/etc/cron.d/shop:{line}"] for line in (2, 4)], [True, False], listing)
    with agent_on(host):
        adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop:4")
    check("\n# baton hosts=each\n" in agent_files(host)[0].read_text(), "the job keeps its setting")


@marks.root
def test_adopt_follows_cronie() -> None:
    job = "0 3 * * * root true\n"
    shared = {"etc/cron.d/shop.cron": f"CRON_TZ=Asia/Tokyo\n{job}", "etc/cron.d/empty": f"X=\n{job}", "etc/cron.d/unended": job + job.strip(),
              "etc/cron.d/mixed": f"0 0 L * * root true\n0~9 3 * * * root true\n-{job}0 3 * * * gone true\n0 3 * * * root -n true\n",
              "var/spool/cron/root": "0 3 * * * true\n"}
    kept = {"etc/cron.d/a.rpmsave": job, "etc/cron.d/a~": job, "etc/cron.d/program": job, "var/spool/cron/crontabs/root": "0 3 * * * true\n",
            "etc/cron.d/mail": f"MAILTO=$USER@example.org\n{job}", "etc/cron.d/delay": f"RANDOM_DELAY=30\n{job}", "etc/cron.d/zone": f"CRON_TZ=JST-9\n{job}"}
    host = create_host(CRONIE | shared | kept)
    (host / "etc/cron.d/program").chmod(0o755)
    (host / "var/spool/cron/root").chmod(0o644)
    listing = adopt(host)
    equal(places(listing, "share"), [f"/etc/cron.d/{place}" for place in ("empty:2", "mixed:5", "shop.cron:2", "unended:1")] + ["/var/spool/cron/root:1"], listing)
    equal(len(places(listing, "stays")), len(kept) + 5, listing)
    check("expands variables in MAILTO" in rows(listing)["/etc/cron.d/mail:2"], listing)
    with agent_on(host):
        adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop.cron")
    check("\nPATH=/usr/bin:/bin:/usr/sbin:/sbin\n" in agent_files(host)[0].read_text(), "the job keeps cronie's PATH")
    equal(first_firing(host), "03+09:00", "cronie reads CRON_TZ")


@marks.root
def test_a_cron_that_is_not_running_counts_as_it_is_configured() -> None:
    require_cron()
    host = create_host({"etc/systemd/system/cron.service": "[Service]\nExecStart=/usr/sbin/cron -f -P $EXTRA_OPTS\n",
                        "etc/default/cron": '# EXTRA_OPTS="-l"\nTZ="Asia/Tokyo"\n', "etc/environment": 'PATH="/usr/local/bin:/usr/bin:/snap/bin"\n',
                        "etc/cron.d/Shop": "0 3 * * * root true\n"})
    with agent_on(host):
        check("cron is not running" in adopt(host, "--apply", "--no-unit", "/etc/cron.d/Shop"), "the operator is told")
    check("\nPATH=/usr/local/bin:/usr/bin:/snap/bin\n" in agent_files(host)[0].read_text(), "the job keeps the PATH of Ubuntu's cron -P")
    equal(first_firing(host), "03+09:00", "the agent's firing")


@marks.root
def test_lines_of_an_unknown_cron_stay_unless_forced() -> None:
    host = create_host({"sbin/crond": "BusyBox v1.36\n", "etc/cron.d/shop": "0 3 * * * root true\n"})
    check("can't tell" in rows(adopt(host))["/etc/cron.d/shop:1"], "the listing says why")
    check("--force" in adopt(host, "--apply", "--no-unit", "/etc/cron.d/shop", code=64), "the refusal names the way out")
    equal(places(adopt(host, "--force", "/etc/cron.d/shop:1"), "share"), ["/etc/cron.d/shop:1"], "the forced line")
