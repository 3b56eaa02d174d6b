"""The hosts and the rolling jobs of test_rounds.py."""

import dataclasses

from fleet_plan import HOSTS

# By which each host's clock is ahead. Three are close, or the hosts would seldom compete for a slot.
OFFSETS_S = dict(zip(HOSTS, (2, -0.1, 0, -2, 0.05), strict=True))
OLD_HOST = HOSTS[-1]
PERIOD_S = 10
WINDOW_S = 9
TTL_S = 5
MARGIN_MS = 200
CANARY = "canary"  # an unrestricted job on each host, whose runs prove that the host was able to run jobs

# The time is the machine's uptime, since the hosts' clocks differ.
NOTE = """note() {
    read -r uptime _ </proc/uptime; echo "$uptime $BATON_SCHEDULE $BATON_OCCURRENCE $BATON_HOLDER $BATON_TOKEN $*" >>"$JOURNAL"
}
"""
# The one run that takes the bait goes on until the test gives it an exit code, so that each fault hits a running job.
WORK = """note start; code=0
if [ -e "$JOURNAL.bait" ] && rm "$JOURNAL.bait" 2>/dev/null; then
    until [ -s "$JOURNAL.$BATON_TOKEN" ]; do note held; sleep 0.1; done
    read -r code <"$JOURNAL.$BATON_TOKEN"
else
    sleep 0.3
fi
note end $code; exit $code
"""


@dataclasses.dataclass(frozen=True)
class Job:
    name: str
    phase_s: int
    halts: bool = True
    pause_ms: int = 0
    group: str | None = None
    has_old_host: bool = False  # OLD_HOST still has it without `hosts: each`

    @property
    def slot(self) -> str:
        return self.group or self.name

    def is_member(self, host: str) -> bool:
        return not (self.has_old_host and host == OLD_HOST)

    def schedule(self, host: str) -> str:
        return f"{self.name}@{host}" if self.is_member(host) else self.name

    def planned(self, since_s: int, until_s: int) -> range:
        return range(since_s + (self.phase_s - since_s) % PERIOD_S, until_s, PERIOD_S)

    def entry(self, host: str) -> dict[str, str]:
        plain = {
            "schedule": self.name, "cron": f"{self.phase_s}/{PERIOD_S} * * * * *", "shell": NOTE + WORK,
            "window": f"{WINDOW_S}s", "ttl": f"{TTL_S}s", "margin": f"{MARGIN_MS}ms",
        }  # fmt: skip
        rolling = {"hosts": "each", "on_error": None if self.halts else "continue", "pause": f"{self.pause_ms}ms", "group": self.group}
        return plain | {key: value for key, value in rolling.items() if value and self.is_member(host)}


JOBS = (
    Job("compact", 0),
    Job("restart", 2, pause_ms=500),
    Job("repair", 4, group="ring"),
    Job("scrub", 4, group="ring"),
    Job("vacuum", 6, has_old_host=True),
    Job("trim", 8, has_old_host=True, halts=False),
)
JOB_OF = {job.schedule(host): job for job in JOBS for host in HOSTS}


def configuration(host: str) -> dict[str, object]:
    canary = {"schedule": f"{CANARY}-{host}", "every": "2s", "shell": NOTE + "note start"}
    return {"listen": "off", "log_level": "debug", "jobs": [canary, *(job.entry(host) for job in JOBS)]}
