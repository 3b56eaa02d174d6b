"""One crontab under Debian's cron and under baton. docs/guides/crontab.md lists every difference that this test allows."""

import contextlib
import email
import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import harness
import marks
from harness import equal, wait_for
from runs import environment
from test_crontab import open_directory

# Each line reports by mail, to a recipient of its own.
CRONTAB = r"""MAILTO=environment-of-root
* * * * * root env | grep -v -e ^BATON_ -e ^USER= | sort
QUOTED = " two words"
LITERAL=$HOME/~ # no comment
MAILTO=environment
* * * * * shop env | grep -v -e ^BATON_ -e ^USER= | sort
MAILTO=process
* * * * * shop pwd; id; umask; echo $0; ls /proc/self/fd; grep SigBlk /proc/self/status; tty
MAILTO=input
* * * * * shop cat; echo '5\% a\\b c\d'%Dear ops,%%100\% done\n
MAILTO=no-input
* * * * * shop wc -c
MAILTO=streams,second@example.org
* * * * * shop echo out; echo error >&2; printf '.\nno newline'
MAILTO=failure
* * * * * shop echo broken >&2; exit 3
MAILTO=background
* * * * * shop (until grep -qsx To:.background ../*.mail; do sleep 1; done; echo late && touch ../late) & echo early
MAILTO=silent
* * * * * shop nohup setsid sh -c 'sleep 3; touch ../detached' >/dev/null 2>&1 &
* * * * * shop false
MAILTO=""
* * * * * shop echo unaddressed
MAILTO=overrides
MAILFROM=jobs@example.org
CONTENT_TYPE=text/html
HOME=/usr
SHELL=/bin/bash
PATH=/bin
LOGNAME=other
SITE=mine
* * * * * shop pwd; echo $0; env | grep -v -e ^BATON_ -e ^USER= | sort
"""
RECIPIENTS = {line.removeprefix("MAILTO=") for line in CRONTAB.splitlines() if line.startswith("MAILTO=")} - {"silent", '""'}
SENDMAIL = '#!/bin/sh\ncd /run/shop; { echo "Sent-By: $(id -un)"; cat; } >$$; mv $$ $$.mail\n'
DIFFERING_HEADERS = ("X-Cron-Env", "Auto-Submitted")


@contextlib.contextmanager
def host(*scheduler: str) -> Iterator[Path]:
    with open_directory() as home, open(home / "log", "wb") as log:
        (home / "crontab").write_text(CRONTAB)
        (home / "sendmail").write_text(SENDMAIL)
        command = [str(Path(__file__).with_name("cron_host.sh")), str(home), *scheduler]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment({"LC_ALL": "C.UTF-8"})) as process:
            try:
                yield home
            except harness.Failure as failure:
                raise harness.Failure(f"{failure}\n{scheduler[0]}: {(home / 'log').read_text()[-1000:]}") from None
            finally:
                process.kill()


def read_mail(home: Path) -> dict[str, dict[str, str]]:
    """The first to each recipient. A second firing may follow at once, and its background job finds the first mail."""
    newest_first = sorted(home.glob("*.mail"), key=lambda path: path.stat().st_mtime_ns, reverse=True)
    messages = [email.message_from_string(path.read_text()) for path in newest_first]
    return {
        message["To"]: {"body": str(message.get_payload()), **{name: value for name, value in message.items() if name not in DIFFERING_HEADERS}}
        for message in messages
    }


def await_mail(home: Path) -> dict[str, dict[str, str]]:
    wait_for(lambda: set(read_mail(home)) >= RECIPIENTS, "all mail", 150, 0.5)
    wait_for(lambda: (home / "detached").exists() and (home / "late").exists(), "the background work")
    return read_mail(home)


@marks.root
@marks.unsanitized
@marks.takes(65)
def test_a_crontab_does_what_it_does_under_cron() -> None:
    cron = shutil.which("cron", path=f"{os.environ['PATH']}:/usr/sbin")
    if cron is None:
        raise marks.Skip("needs cron")
    with host("cron", os.path.realpath(cron)) as reference:
        with host("baton", str(harness.BATON), str(harness.BATOND)) as home:
            got = await_mail(home)
        wanted = await_mail(reference)
    equal((set(got), set(wanted)), (RECIPIENTS, RECIPIENTS), "the recipients")
    pairs = [(to, part, got[to].get(part), wanted[to].get(part)) for to in sorted(wanted) for part in {*got[to], *wanted[to]}]
    equal([pair for pair in pairs if pair[2] != pair[3]], [], "the differences (recipient, part, baton, cron)")
