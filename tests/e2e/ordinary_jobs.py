"""What real crontabs do, and where the manual says that baton treats it differently. test_ordinary_jobs.py runs these jobs."""

import dataclasses
from collections.abc import Callable

RUN, GUARD, AGENT = "run", "guard", "agent"


@dataclasses.dataclass(frozen=True)
class Outcome:
    code: int | None  # 128 plus the signal, if one ended the job
    output: bytes  # standard output and error, as cron would mail them
    files: dict[str, tuple[str, bytes]]  # mode and content, by path below the job's home
    survivors: tuple[str, ...]  # the names of the processes that stay, sorted


@dataclasses.dataclass(frozen=True)
class Promise:
    """A difference from cron."""

    way: str
    page: str
    sentence: str
    change: Callable[[Outcome], Outcome] = lambda outcome: outcome
    waits: bool = False  # the run ends only after the job's background work
    message: bytes = b""  # a pattern for what baton may add to the output


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    line: str  # what follows the time fields
    code: int = 0  # under cron, like `survivors`
    survivors: tuple[str, ...] = ()
    promises: tuple[Promise, ...] = ()
    shell: str = "/bin/sh"
    needs_root: bool = False
    is_prefixed: bool = False  # the wrapper is put in front of the line's program, with no shell in between
    moves_clock: bool = False  # it calls an-hour-passes, which only `baton run` notices


def without_survivors(outcome: Outcome) -> Outcome:
    return dataclasses.replace(outcome, survivors=())


def with_late_output(outcome: Outcome) -> Outcome:
    return dataclasses.replace(outcome, output=outcome.output + b"late\n")


def cut_at_8_mib(outcome: Outcome) -> Outcome:
    return dataclasses.replace(outcome, output=outcome.output[: 8 << 20] + b"\n[The rest of the output is in the log.]\n")


RUN_PAGE, GUARD_PAGE, AGENT_PAGE = "docs/reference/run.md", "openapi/examples/README.md", "docs/guides/crontab.md"
RUN_SAYS_SO = Promise(RUN, RUN_PAGE, "reports both on standard error", message=rb"baton: .*(waiting for its background work|had left behind).*\n")
WAITS_FOR_WORK = (
    Promise(RUN, RUN_PAGE, "keeps the lock and waits for them", waits=True),
    RUN_SAYS_SO,
    Promise(GUARD, GUARD_PAGE, "keeps the lock and waits for", waits=True),
)
WAITS_FOR_OUTPUT = tuple(dataclasses.replace(promise, change=with_late_output) if promise.waits else promise for promise in WAITS_FOR_WORK)
STOPS_WORK_AFTER_FAILURE = (
    Promise(RUN, RUN_PAGE, "After a failure, it stops them", without_survivors),
    RUN_SAYS_SO,
    Promise(GUARD, GUARD_PAGE, "whatever a failed command leaves", without_survivors),
)
STOPS_SLEEP = (
    Promise(RUN, RUN_PAGE, "A leftover `sleep` is stopped", without_survivors),
    Promise(GUARD, GUARD_PAGE, "It stops a leftover `sleep`", without_survivors),
)
STOPS_WORK_AFTER_SIGNAL = Promise(AGENT, AGENT_PAGE, "or dies from a signal", without_survivors)
CUTS_MAIL = Promise(AGENT, AGENT_PAGE, "The body is cut at 8 MiB", cut_at_8_mib)

# Set at the top of the crontab. Scripts like short names, and so may a wrapper.
VARIABLES = {name: f"the job's {name}" for name in ("url", "token", "file", "path", "name", "job", "status", "code", "zone", "USAGE", "PGDATABASE")}

# On the jobs' PATH.
PROGRAMS = {
    "dump": "seq -f 'INSERT INTO orders VALUES (%g);' 2000",
    # Background work. It can't end before the run has, unless the run is known to wait for it.
    "slowly": 'flock -s "$HOME.gate" sleep 0.3; exec "$@"',
    "an-hour-passes": 'while kill -0 "$1" 2>/dev/null; do sleep 0.05; done; truncate -s 3660 "$HOME.clock"; sleep 1',
    "await": 'until [ -s "$1" ]; do sleep 0.05; done',
    "server": 'echo $$ >"$1"; exec tail -f /dev/null',
    # Like `service … start`: it returns when the daemon is up.
    "start-server": 'setsid server "$1" </dev/null >/dev/null 2>&1 & await "$1"',
    "logger-daemon": 'exec >>app.log; trap "exec >>app.log; echo reopened; exit" HUP; echo started; while :; do sleep 0.05; done',
}

JOBS = (
    # Background work after a failure. These come first, because each way waits 10 s for a server.
    Job("fails-and-leaves-work", "server pid >/dev/null 2>&1 & await pid; rm pid; exit 3", code=3, survivors=("tail",), promises=STOPS_WORK_AFTER_FAILURE),
    Job(
        "is-killed-and-leaves-work",
        "server pid >/dev/null 2>&1 & await pid; rm pid; kill -KILL $$",
        code=137,
        survivors=("tail",),
        promises=(*STOPS_WORK_AFTER_FAILURE, STOPS_WORK_AFTER_SIGNAL),
    ),
    Job(
        "is-killed-and-leaves-work-under-su",
        "su -s /bin/sh -c 'tail -f /dev/null & echo $! >pid; wait' root >/dev/null 2>&1 & await pid; rm pid; kill -KILL $$",
        code=137,
        survivors=("sh", "tail"),  # su itself has left the home
        promises=(*STOPS_WORK_AFTER_FAILURE, STOPS_WORK_AFTER_SIGNAL),
        needs_root=True,
    ),
    Job("mails-its-failure", "{ sleep 2; echo disk full >alert; } >/dev/null 2>&1 & exit 1", code=1),
    # Pipes, redirections and files
    Job("dump-through-gzip", r"dump | gzip -n >shop-$(date -ud @0 +\%F).sql.gz"),
    Job("dump-that-fails-in-a-pipe", "(dump; echo 'connection lost' >&2; exit 1) | gzip -n >shop.sql.gz"),
    Job("pipefail", "set -o pipefail; (dump; exit 2) | gzip -n >shop.sql.gz", code=2, shell="/bin/bash"),
    Job("bash-syntax", "[[ -d $HOME ]] && echo {a,b}.log &>names; diff <(dump) <(dump)", shell="/bin/bash"),
    Job("append-to-log", "echo old >job.log; { echo new; echo warning >&2; } >>job.log 2>&1"),
    Job("discard-all", "dump >/dev/null 2>&1"),
    Job("tee-to-device", "echo one | tee /dev/stdout >copy"),
    Job("errors-to-device", "echo one >>/dev/stderr; echo two >>/dev/stderr"),
    Job("cd-and-run", "mkdir app && cd app && pwd >where && ls .."),
    Job("cd-fails", "cd /no/such/app && touch ran", code=2),
    Job("write-and-rename", "dump >feed.tmp && mv feed.tmp feed && ln -s feed latest && sha256sum latest"),
    Job("tar", "mkdir site copy; dump >site/a; tar -czf - site | tar -xzvf - -C copy"),
    Job("find-delete", "touch new; touch -d '40 days ago' old 'old too'; find . -type f -mtime +30 -delete"),
    Job("named-pipe", "mkfifo pipe; gzip -n <pipe >shop.gz & dump >pipe; wait"),
    Job("umask", "umask; touch public; umask 077; dump >private; mkdir keys"),
    Job("disk-full", "dump >/dev/full", code=1),
    # Standard input
    Job("percent-is-input", r"cat >letter%Dear ops,%%the disk is 90\% full."),
    Job("script-on-input", "sh%echo one%echo two%"),
    Job("input-by-name", "wc -l /dev/stdin%one%two"),
    Job("no-input", "cat; read -r answer || echo no answer; tty", code=1),
    # Output
    Job("no-final-newline", r"printf 'one\n.\ntwo'"),
    Job("binary-output", r"dump | gzip -n; printf '\0\377\r\n\033[0m'"),
    Job("large-output", "seq 200000"),
    Job("huge-line", "head -c 9000000 /dev/zero | tr -c x x", promises=(CUTS_MAIL,)),
    Job("closes-its-output", "exec >&- 2>&- <&-; sleep 0.1; touch finished"),
    # What a job inherits
    Job("environment", f"printenv HOME LOGNAME PATH SHELL {' '.join(VARIABLES)}; echo $0 $#"),
    Job("profile", "echo 'export STAGE=live' >.profile; . ~/.profile; LEVEL=3 printenv STAGE LEVEL"),
    Job("open-descriptors", "ls /proc/self/fd"),
    Job("ignored-signals", "env --list-signal-handling true"),
    Job("file-size-limit", "ulimit -c 0; ulimit -f 1; exec dump >big", code=153),
    # Other wrappers
    Job("flock", "flock -n job.lock dump >shop.sql; flock -n job.lock echo free again"),
    Job("flock-is-taken", "exec 9>job.lock; flock 9; flock -n job.lock touch ran", code=1),
    Job("run-parts", "mkdir daily; ln -s $(command -v dump) daily/10-dump; ln -s /bin/false daily/20-fail; run-parts daily >report", code=1),
    Job("nice-and-ionice", "nice -n 19 ionice -c 3 sh -c 'nice; ionice'"),
    Job("setsid", "setsid sh -c 'sleep 0.2; echo failed; exit 3'; exit", code=3, is_prefixed=True),
    Job("timeout-expires", "timeout 0.1 tail -f /dev/null", code=124),
    Job("xargs-in-parallel", "seq 8 | xargs -P 4 -I N sh -c 'echo N >part-N'"),
    Job("parallel-and-wait", "dump >a & first=$!; (exit 4) & second=$!; wait $first && wait $second", code=4),
    # Exit codes
    Job("not-installed", "test -x /usr/sbin/no-such-program && no-such-program", code=1),
    Job("not-found", "no-such-program --all", code=127),
    Job("not-executable", "touch backup.sh; ./backup.sh", code=126),
    Job("syntax-error", 'echo "backup-$(date +%F)"', code=2),
    Job("temporary-failure", "echo try later >&2; exit 75", code=75),
    Job("ssh-fails", "exit 255", code=255),
    # Signals
    Job("sigpipe", "{ yes; echo $? >code; } | head -n 1"),
    Job("killed", "echo before; kill -KILL $$", code=137),
    Job("terminated", "kill -TERM $$", code=143),
    Job("cleans-up-on-sigint", "trap 'rm work.tmp; exit 130' INT; touch work.tmp; kill -INT $$; echo not interrupted", code=130),
    Job("rotates-a-log", "logger-daemon & await app.log; mv app.log app.log.1; kill -HUP $!; wait"),
    Job("kills-its-group", "server pid & await pid; rm pid; trap '' TERM; kill 0; wait; echo cleaned up"),
    Job("kills-its-group-by-number", "server pid & await pid; rm pid; trap '' TERM; kill -TERM -$$ && wait; echo cleaned up"),
    # Daemons
    Job("starts-a-daemon", "start-server pid; rm pid", survivors=("tail",)),
    Job("restarts-a-daemon-and-fails", "start-server old; kill $(cat old); start-server new; rm old new; exit 1", code=1, survivors=("tail",)),
    Job("start-stop-daemon", "/sbin/start-stop-daemon -Sb -d $HOME -p $HOME/pid -a $(command -v server) -- $HOME/pid; await pid; rm pid", survivors=("tail",)),
    Job("leaves-ssh-agent", "eval $(ssh-agent -s -a $HOME/socket) >/dev/null; ssh-add -l", code=1, survivors=("ssh-agent",)),
    Job("ends-ssh-agent", "eval $(ssh-agent -s -a $HOME/socket) >/dev/null; ssh-add -l; ssh-agent -k >/dev/null"),
    # Background work
    Job("dump-in-background", "slowly dump >shop.sql &", promises=WAITS_FOR_WORK),
    Job("dump-takes-over-an-hour", "{ an-hour-passes $$; slowly dump; } >shop.sql &", promises=WAITS_FOR_WORK, moves_clock=True),
    Job("nohup", "nohup slowly dump >shop.sql 2>&1 &", promises=WAITS_FOR_WORK),
    Job("prints-late", "echo early; slowly echo late &", promises=WAITS_FOR_OUTPUT),
    Job("logs-through-a-process", "exec > >(slowly gzip -n >log.gz) 2>&1; echo finished", shell="/bin/bash", promises=WAITS_FOR_WORK),
    Job(
        "watchdog",
        "(sleep 600 & echo $! >pid; wait; kill $$) >/dev/null 2>&1 & await pid; rm pid; dump >shop.sql; kill $!",
        survivors=("sleep",),
        promises=STOPS_SLEEP,
    ),
)
