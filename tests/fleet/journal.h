/* journal: what happened in one simulated fleet. It is the judge's only input.
 *
 * The simulator records facts: files, faults, locks, commands that really ran, what the operator typed and read, and
 * what the receivers got. It draws no conclusions. Of the service it records only the grants and how they ended, and
 * nothing of the ledger.
 *
 * Times are Unix milliseconds of the simulator's true clock. The hosts' wall clocks are within JOURNAL_SKEW_MS of it,
 * except after an ENTRY_CLOCK.
 *
 * The terms of the simulator and the judge (judge/history.h has those of the judge alone):
 *   seed               one simulation, named by the seed of its random numbers
 *   operator           the simulated admin, who types `baton` commands and repairs faults
 *   event, incident    a fault, an edit or an operator's command that the simulator injects; one occurrence of it
 *   calm period        the last hours of a seed, without faults, in which everything must recover
 *   probe              one run of `baton status` by the simulated monitoring
 *   finding            one line of a probe's output
 *   advice             the command after "Next:" in a finding
 *   clone              a second machine with the same host name and agent name
 *   one-off run        a `baton run` that the operator starts by hand
 *   patching fleet     a fleet whose first jobs reboot the hosts every hour
 *   maintenance night  hours in which all jobs are paused and the hosts are shut down
 *   blackout           a power cut of all hosts, nodes and notifiers
 *   breach             a violation of one of the six promises of docs/reference/guarantees.md
 *   account            the excerpt of the journal that is printed for a breach */
#ifndef BATON_FLEET_JOURNAL_H
#define BATON_FLEET_JOURNAL_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define NEVER     INT64_MAX
#define SECOND_MS INT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS   (60 * MINUTE_MS)
#define DAY_MS    (24 * HOUR_MS)

enum {
    NONE = -1, /* in place of the index of a machine or job */
    MACHINES_MAX = 12,
    NODES_MAX = 3,
    JOBS_MAX = 32,
    PARENTS_MAX = 2,
    NAME_BYTES = 16,
    PARALLEL_ALL = 10000,
    STAGES_MAX = 4, /* stages are numbered from 0 to STAGES_MAX - 1 */
    JOURNAL_SKEW_MS = 500,
    TIME_BYTES = 24,
};

/* ---- job files ---- */

/* A number of hosts, or a percentage of the undrained participants. */
struct share {
    int amount;
    bool is_percent;
};

enum stage_key { STAGE_KEY_NONE, STAGE_KEY_NUMBER, STAGE_KEY_COMMAND };

/* One entry of a job file. Defaults are filled in, except that 0 stands for an absent duration. */
struct job_spec {
    bool is_listed;    /* false: the file does not have this job */
    int64_t period_ms; /* it is due at each `offset_ms` + n * `period_ms`; 0: `@at`, or `@manual` */
    int64_t offset_ms; /* without a period: the instant of `@at`, or NEVER for `@manual` */
    int64_t window_ms;
    int64_t estimate_ms;
    int64_t ttl_ms;
    int64_t retry_delay_ms;
    int64_t max_runtime_ms;
    int64_t jitter_ms;
    int64_t wait_ms;
    int64_t drain_ms;
    int64_t expected_every_ms;
    int attempts;
    bool allows_overlap;
    bool skips_if_blocked;
    bool runs_misfire;
    bool reports_output;
    bool is_rolling; /* hosts: each */
    struct share parallel;
    int64_t pause_ms;
    bool stops_on_error;
    struct share max_failures;
    enum stage_key stage_key; /* this and `stage` may differ between hosts */
    int stage;
    bool has_verify;
    bool has_reboot_if;
    int64_t verify_timeout_ms;
    int group; /* 0: none. A group has one slot */
    int parent_count;
    int parents[PARENTS_MAX]; /* `after` */
    bool has_only_if;
    bool has_skip_if;
    bool has_limit; /* the job counts against `job_file.limit` */
};

struct job_file {
    struct job_spec jobs[JOBS_MAX];
    int limit;
    int64_t forget_after_ms;
    bool has_typo; /* the file is invalid */
};

/* ---- runs ---- */

/* Names a firing. */
struct firing_id {
    int64_t planned_ms; /* 0: a trigger, or a plain lock */
    uint64_t trigger;   /* N of `trigger-N`; 0: none */
};

enum command_end {
    COMMAND_RUNNING,   /* the command never started, or still runs when the journal ends */
    COMMAND_SUCCEEDED, /* it exited with 0 by itself */
    COMMAND_FAILED,    /* it exited with another code by itself */
    COMMAND_STOPPED,   /* baton ended it: a deadline, max_runtime, a revocation, or the agent's stop */
    COMMAND_KILLED,    /* a fault ended it: the power was cut, or its `baton run` was killed */
    COMMAND_NOT_FOUND, /* its program was missing, so it never started */
};

enum lock_end {
    LOCK_HELD,     /* still held when the journal ends */
    LOCK_RETURNED, /* given back, or lapsed unconfirmed; this uses no attempt */
    LOCK_RELEASED, /* with a result */
    LOCK_EXPIRED,
    LOCK_REVOKED, /* by the operator's `stop` or `revoke` */
};

/* One grant of a job's lock, and the command that ran under it, if any. */
struct run {
    int job;
    int machine;     /* the clone that ran the command, or else the host's first machine; NONE for a one-off run */
    bool is_one_off; /* started by the operator's `baton run`, not by an agent */
    struct firing_id firing;
    uint64_t token;
    int64_t granted_ms;
    int64_t started_ms; /* NEVER: no command started */
    int64_t ended_ms;   /* a frozen command ends only after the thaw */
    enum command_end command_end;
    bool needs_reboot;         /* reboot_if exited with 0 */
    int64_t reboot_asked_ms;   /* when the service learned that a reboot is needed */
    int64_t reboot_granted_ms; /* when the service allowed the reboot, unless that was then postponed */
    int64_t rebooted_ms;       /* when a successful reboot_command began; turns may share one reboot */
    int64_t ready_ms;          /* this run's `verify` fails until then, like a service that is still starting */
    int64_t verified_ms;       /* when `verify` last exited with 0 */
    int64_t revoked_ms;        /* the slot stays taken until `unlocked_ms` */
    int64_t unlocked_ms;       /* when the service freed the slot */
    enum lock_end lock_end;
    int64_t recorded_success_ms; /* when the service recorded this run as a success, possibly late */
};

/* ---- the operator ---- */

enum verb {
    VERB_TRIGGER,
    VERB_STOP,
    VERB_REVOKE,
    VERB_PAUSE,
    VERB_RESUME,       /* ends pauses */
    VERB_RESUME_HALT,  /* resume --halt, or --without */
    VERB_PLAN_PAUSE,   /* pause --from */
    VERB_CANCEL_PAUSE, /* resume --from */
    VERB_FREEZE,       /* of all jobs */
    VERB_UNFREEZE,
    VERB_DRAIN,
    VERB_UNDRAIN,
    VERB_HOST_RM,
    VERB_ACK,
    VERB_UNACK,
    VERB_SET_POLICY, /* schedule set --min-hold */
    VERB_RM_POLICY,
    VERB_RUN,  /* `baton run JOB` by a holder without an agent, possibly with --after or --group */
    VERB_READ, /* any command that changes nothing */
};

/* A `baton` command that the operator typed. If it exited with 0, it took effect between `began_ms` and its entry's
 * time. Otherwise it had no effect, except for VERB_RUN. The outcome is certain, because the operator types only while
 * the service is up, and no fault begins during a command. */
struct action {
    enum verb verb;
    int job;     /* NONE if it names none */
    int machine; /* HOST, or that of JOB@HOST; NONE if it names none */
    bool is_forced;
    bool is_for_remaining; /* --remaining */
    bool is_without;       /* --without HOST */
    int64_t from_ms;       /* the instant of --from; 0: none */
    int64_t until_ms;      /* of a pause, freeze, drain or acknowledgement; NEVER: no end was given */
    int64_t min_hold_ms;   /* of a policy */
    int64_t rerun_ms;      /* the instant of --firing; 0: none */
    uint64_t trigger;      /* N of the `trigger-N` that it opened */
    bool is_advice;        /* the command is a finding's "Next:" as printed, typed after the fault was repaired */
    char *advised_for;     /* the name of that finding */
    int64_t began_ms;
    int exit_code;
    char *line;
    char *output; /* standard output and error */
};

/* One line of piped `baton status`. Absent values are "". */
struct finding {
    char *kind; /* job, host or cluster */
    char *name;
    char *state;
    char *code; /* `cause.code` of a job in `baton status --json`, or the code of a `degraded` cluster */
    char *cause;
    char *next;
};

/* The result of `baton status --all`. */
struct status {
    int exit_code; /* 125: no service */
    struct finding *findings;
    size_t finding_count;
};

/* ---- notifications ---- */

/* An element of `changes` in a webhook's body. Absent values are "". */
struct change {
    char *type;
    char *name;
    char *state;
    char *reason;
    char *host;
    char *firing;
    bool is_meanwhile;
    bool is_reminder;
};

struct message {
    struct change *changes;
    size_t change_count;
};

/* ---- entries: the comment of each kind begins with the fields that it uses ---- */

/* How a job's commands and checks behave on a machine. All conditions are false at first. */
enum condition {
    CONDITION_BROKEN,     /* the job's command fails. Otherwise it succeeds, unless it is stopped */
    CONDITION_HANGS,      /* the command runs until it is stopped, or the condition ends */
    CONDITION_NO_PROGRAM, /* the command cannot start */
    CONDITION_DECLINES,   /* only_if exits with 1 */
    CONDITION_SKIPS,      /* skip_if exits with 0 */
    CONDITION_UNHEALTHY,  /* verify exits with 1 */
    CONDITION_NO_REBOOT,  /* reboot_command fails */
    CONDITION_COUNT,
};

enum entry_kind {
    ENTRY_AGENT_STARTED,  /* machine, file. With a typo in the file, it exits at once */
    ENTRY_AGENT_RELOADED, /* machine, file: SIGHUP. With a typo, the previous file stays in force */
    ENTRY_AGENT_STOPPING, /* machine: SIGTERM or SIGUSR1. It starts nothing any more */
    ENTRY_AGENT_EXITED,   /* machine: by itself, as after ENTRY_AGENT_STOPPING */
    ENTRY_AGENT_KILLED,   /* machine: SIGKILL, or the power is cut. After SIGKILL, its `baton run` processes go on */
    ENTRY_RUN_KILLED,     /* machine: SIGKILL for one of its `baton run` processes */
    ENTRY_POWER,          /* machine, is_on. Machines are off at first. Nothing survives a power cut */
    ENTRY_FROZEN,         /* machine, is_on: all of its processes stand still */
    ENTRY_CUT_OFF,        /* machine, is_on: it cannot reach the service */
    ENTRY_CLOCK,          /* machine, ahead_ms: its wall clock is set that far ahead of the true time; 0 corrects it */
    ENTRY_CONDITION,      /* machine, job, condition, is_on */
    ENTRY_POSTPONED, /* machine, job, since_ms: the host has counted as rebooting since then, and now waits again */
    ENTRY_SERVICE,   /* is_on: a leader serves requests. It is off at first, and during an election */
    ENTRY_NODE,      /* node, is_on: one batond runs */
    ENTRY_ACTION,    /* action, at its end */
    ENTRY_STAGE,     /* machine, job, stage: a stage command has printed it */
    ENTRY_STATUS,    /* status: a probe has ended, about once a minute. It takes seconds only if a node is silent */
    ENTRY_NOTIFIER,  /* node, is_on: one notifier runs, with --after 1 and the default --settle */
    ENTRY_RECEIVER,  /* is_on: the webhook accepts messages. It does at first */
    ENTRY_MESSAGE,   /* message: the webhook accepted it */
    ENTRY_PING,      /* a notifier pinged the dead man's switch */
    /* The calm period begins. No fault begins from now on, and all earlier ones have been repaired, but retired
     * machines stay off. An agent may still be stopping, and the operator may still type commands that an outage has
     * delayed. The operator ends the pauses, and the drains of hosts that are not retired, and then only follows
     * "Next:", at least every 30 minutes. After an hour, the operator removes the hosts that are still down. */
    ENTRY_CALM,
    ENTRY_NOTE, /* text: for the reader of an account. The judge ignores it */
};

struct journal_entry {
    int64_t at_ms;
    enum entry_kind kind;
    int machine;
    int job;
    int node;
    int stage;
    enum condition condition;
    bool is_on;
    union {
        const struct job_file *file;
        const struct action *action;
        const struct status *status; /* consecutive equal results share one struct */
        const struct message *message;
        const char *text;
        int64_t ahead_ms;
        int64_t since_ms;
    };
};

struct journal {
    int64_t begin_ms;
    int64_t end_ms;
    int machine_count;
    char hosts[MACHINES_MAX][NAME_BYTES]; /* each machine's holder name; clones share it, and their agent name */
    int node_count;
    int node_machines[NODES_MAX]; /* the machine of each node; NONE: one without an agent */
    int job_count;
    char jobs[JOBS_MAX][NAME_BYTES];
    struct journal_entry *entries; /* in order of time */
    size_t entry_count;
    struct run *runs; /* in order of their grants */
    size_t run_count;
};

/* Appends a copy. The journal never frees what entries point to: one process simulates one seed. */
void journal_add(struct journal *journal, struct journal_entry entry);

/* Appends a run that has only been granted so far. The returned pointer is valid until the next call. */
struct run *journal_add_run(struct journal *journal, uint64_t token, int64_t granted_ms);

/* Formats a time as "2027-01-05 03:00:00". */
const char *journal_format_time(int64_t at_ms, char text[TIME_BYTES]);

#endif
