/* fleet: agents, their job lists, and drains. Since feature version 5.
 *
 * An agent is identified by its host and its name. The lock table stores changes of an agent's state or report, not
 * every heartbeat (commands/agent.c). The leader keeps the time of the last heartbeat in memory (replica/presence).
 * Whether an agent is up never grants or ends a lock. Wall-clock times are taken from log entries.
 *
 * A drain refuses new grants to a holder, even if no agent runs there. Neither a drain nor a freeze blocks the lock of
 * a notifier. Drains expire like freezes, in the order of their deadlines, and by host name if those are equal. */
#ifndef BATON_CORE_MODEL_FLEET_H
#define BATON_CORE_MODEL_FLEET_H

#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/slice.h"
#include "core/model/action.h"

enum agent_state { AGENT_UP, AGENT_STOPPED, AGENT_DOWN };
const char *agent_state_name(enum agent_state state); /* "up", … */

/* Takes the next line off `lines`, without its '\n'. False: none is left. */
bool lines_next(struct slice *lines, struct slice *line);
/* Like lines_next for lines of the form "ID MESSAGE", and splits the line. The report must have been validated. */
bool job_messages_next(struct slice *lines, struct slice *id, struct slice *message);
/* Takes the next prefix off `prefixes` ("db.*web.*"), without its '*'. False: none is left. */
bool prefixes_next(struct slice *prefixes, struct slice *prefix);

/* An agent reports a hash of each job's definition, with this many hexadecimal digits. The hash is deliberately too
 * short to confirm a guess of a secret in the definition. */
#define DEFINITION_DIGITS 4u
/* A *clone* is a second process that sends heartbeats under the same host and agent name. An agent counts as having a
 * clone for this long after a heartbeat last revealed the clone. While both processes run, at least every second
 * heartbeat reveals it, so the condition does not lapse in between. */
#define CLONE_QUIET_MS    (LIMIT_HEARTBEAT_MS + LIMIT_HEARTBEAT_MS / 2)

/* The kind of an agent's *rejection*, a problem with its configuration that it reports. The kind is optional in a
 * heartbeat, and older state lacks it, so read it through legacy_text.h. */
enum rejection_kind {
    REJECTION_UNSTATED,
    REJECTION_FILE,         /* the agent's configuration file is invalid */
    REJECTION_OVER_LIMIT,   /* a limit keeps the agent from listing all of its jobs */
    REJECTION_CRON_CHANGED, /* cron's files differ from the lines that `baton adopt` has moved */
};

/* What an agent reports about itself in a heartbeat. `version`, `jobs` and `cannot_start` are always present, but may
 * be empty. In a field that consists of lines, each line ends with '\n'. */
struct agent_report {
    struct slice version;     /* up to LIMIT_AGENT_VERSION_BYTES */
    uint64_t forget_after_ms; /* 1000 … LIMIT_AGENT_FORGET_MS */
    /* One schedule id per line, in strictly ascending order. Limited by LIMIT_AGENT_JOBS and LIMIT_AGENT_JOBS_BYTES. */
    struct slice jobs;
    /* The jobs that the agent cannot start, as up to LIMIT_CANNOT_START lines "ID MESSAGE". A message has up to
     * LIMIT_NAME_BYTES. */
    struct slice cannot_start;
    /* Since feature version 6. Absent or 0: not reported. */
    struct slice definitions; /* a hash of DEFINITION_DIGITS hex digits for each of `jobs`, in the same order */
    struct slice rejection;   /* the rejection's message; 1 … LIMIT_REASON_BYTES */
    uint64_t instance;        /* identifies the agent's process; a process that started later has a higher one */
    /* Since feature version 7. */
    enum rejection_kind rejection_kind;
    /* How far the host's clock is ahead of or behind the cluster's. The agent reports this once the error has affected
     * a job, for example because a firing was refused as too early or too late. */
    uint64_t clock_error_ms;
    struct slice boot_id;  /* the boot id of the host's kernel; 1 … LIMIT_NAME_BYTES */
    struct slice warnings; /* likely failures of jobs that can start; lines as in `cannot_start` */
    /* The id prefixes of the jobs that the rejected configuration file may define, and that may therefore be missing
     * from `jobs`. Each prefix is followed by '*'. Present only with `rejection`, and since feature version 8. */
    struct slice rejection_prefixes;
};
static inline bool agent_report_has_host_facts(const struct agent_report *report)
{
    return slice_is_present(report->boot_id) || slice_is_present(report->warnings);
}
static inline bool agent_report_has_details(const struct agent_report *report)
{
    return slice_is_present(report->definitions) || slice_is_present(report->rejection) || report->instance != 0 ||
           report->clock_error_ms != 0 || agent_report_has_host_facts(report);
}
/* Returns the API name of the first field that is out of range, or NULL if all are valid. */
const char *agent_report_field_out_of_range(const struct agent_report *report);
bool job_lines_are_sound(struct slice jobs, size_t *n_jobs);
bool definitions_are_sound(struct slice definitions, size_t n_jobs);
/* job_lines_hash returns the hash that identifies a job list. agent_revision returns an agent's *revision*, the hash of
 * its whole report. Both values are part of the replicated state, and are never 0. */
uint64_t job_lines_hash(struct slice jobs, struct slice definitions);
uint64_t agent_revision(const struct agent_report *report, uint64_t jobs_hash);

struct heartbeat_command {
    struct slice host;
    struct slice agent;
    uint64_t revision; /* if not 0, this is a short heartbeat: the revision stands for `report`, which is zero */
    struct agent_report report; /* only in a full heartbeat */
    bool is_stopping;
    struct slice prefixes; /* the prefixes of the client's API token, as in "db.*web.*" or "*"; absent: no token */
    uint64_t max_agents;   /* the API token's quota of agents; 0: none */
    /* Since feature version 6, and only in a full heartbeat. */
    bool is_displaced; /* the agent's last short heartbeat was refused because its revision was unknown */
    /* The heartbeat lists no jobs, because the agent could not start or is over a limit. If the table has a report of
     * this agent, it keeps that report, and replaces only the rejection with its kind and prefixes. */
    bool keeps_report;
    uint64_t max_host_agents; /* this and the next field are further quotas of the API token; 0: none */
    uint64_t max_listed_jobs;
};

struct agent_timeout_command { /* marks an agent as down, or forgets it; only a leader proposes it */
    struct slice host;
    struct slice agent;
    bool forgets;
    int64_t last_seen_wall_ms; /* the agent's last heartbeat; 0: this leader has received none */
};

struct put_node_command { /* stores a node's boot id; only a leader proposes it */
    struct slice name;
    struct slice boot_id;
};

struct put_drain_command { /* drains a host, replacing any earlier drain */
    struct slice host;
    struct slice actor; /* `actor` and `reason` must not be empty, as in a freeze */
    struct slice reason;
    uint64_t ttl_ms; /* 1 … LIMIT_FREEZE_MS; 0: until it is deleted */
};

struct host_command { /* the body of COMMAND_DELETE_DRAIN and COMMAND_FORGET_HOST */
    struct slice host;
};

/* The details of the outcome DONE for COMMAND_HEARTBEAT (the first three fields) and COMMAND_FORGET_HOST (the last
 * two). */
struct fleet_notes {
    uint64_t revision;
    uint64_t declare_epoch; /* when it changes, the agent declares its timetables again */
    bool is_drained;
    uint32_t n_forgotten;
    bool has_more; /* only a part of the host was forgotten; repeat the command to continue */
};

/* ---- stored state ---- */

struct agent_image {
    struct slice host;
    struct slice name;
    struct slice version;
    struct slice cannot_start;
    uint64_t forget_after_ms;
    uint64_t jobs_hash; /* identifies the agent's job list (job_lines_hash) */
    enum agent_state state;
    uint64_t up_index;         /* the index of the log entry in which the agent was created, or last came up */
    int64_t since_wall_ms;     /* when the agent entered `state` */
    int64_t seen_wall_ms;      /* the time of the last heartbeat that a log entry has recorded */
    int64_t last_down_wall_ms; /* when it last went down, other than during a reboot of its host; 0: never */
    /* Since feature version 6. */
    struct slice rejection;
    uint64_t instance;
    int64_t rejected_wall_ms;   /* since when the agent has had a rejection; 0: it has none */
    int64_t cloned_wall_ms;     /* when the latest clone was first noticed; 0: there never was one */
    int64_t clone_seen_wall_ms; /* when that clone was last noticed; 0: there never was one */
    /* Since feature version 7. */
    enum rejection_kind rejection_kind;
    uint64_t clock_error_ms;
    struct slice boot_id;
    struct slice warnings;
    /* Since feature version 8. */
    struct slice rejection_prefixes;
};

/* Rebuilds the report of a stored agent, without `jobs` and `definitions`. Those are in the job list that `jobs_hash`
 * refers to. */
static inline struct agent_report agent_report_of(const struct agent_image *agent)
{
    return (struct agent_report){.version = agent->version,
                                 .forget_after_ms = agent->forget_after_ms,
                                 .jobs = slice_of(""),
                                 .cannot_start = agent->cannot_start,
                                 .rejection = agent->rejection,
                                 .instance = agent->instance,
                                 .rejection_kind = agent->rejection_kind,
                                 .clock_error_ms = agent->clock_error_ms,
                                 .boot_id = agent->boot_id,
                                 .warnings = agent->warnings,
                                 .rejection_prefixes = agent->rejection_prefixes};
}

static inline bool agent_has_clone(const struct agent_image *agent, int64_t wall_ms)
{
    return agent->clone_seen_wall_ms != 0 && wall_ms - agent->clone_seen_wall_ms < (int64_t)CLONE_QUIET_MS;
}

static inline bool agent_may_be_forgotten(const struct agent_image *agent, int64_t wall_ms)
{
    return agent->state != AGENT_UP && wall_ms - agent->since_wall_ms >= (int64_t)agent->forget_after_ms;
}

/* A list of jobs, shared by all agents that have the same jobs and definitions. An agent is *available* if it is up and
 * its host is not drained. */
struct job_list_image {
    struct slice jobs;
    int64_t lost_wall_ms; /* since when none of its agents has been available; 0 while one is */
    /* The index of the last log entry that left one of these jobs with an orphaned timetable, whose definition no host
     * declares any more. A change of this index makes the list's agents declare their timetables again. */
    uint64_t orphan_index;
    struct slice definitions; /* as in `struct agent_report` */
};

struct drain_image {
    struct slice host;
    struct slice actor;
    struct slice reason;
    uint64_t ttl_ms;      /* 0: the drain lasts until it is deleted */
    uint64_t deadline_ms; /* state time; UINT64_MAX if `ttl_ms` is 0 */
    int64_t created_wall_ms;
    int64_t end_wall_ms; /* see wall_end.h; since feature version 8 */
};

/* The host on which a node of the cluster runs (commands/node.c). Since feature version 7. */
struct node_image {
    struct slice name;
    struct slice boot_id;
    struct slice host; /* the only host that has had this boot id; absent: there is none, or several */
};

/* The record that a job was removed, because its last agent withdrew it (store/removals.h). Since feature version 7. */
struct removal_image {
    struct slice job;
    struct slice host; /* the host of that last agent */
    int64_t wall_ms;
};

/* A freeze that is planned to begin at `start_s` (store/planned_pauses.h). Since feature version 7. */
struct planned_pause {
    struct slice scope;
    struct slice actor;
    struct slice reason;
    int64_t start_s;
    uint64_t ttl_ms;
    bool has_begun;
};

static inline int64_t planned_pause_end_ms(const struct planned_pause *pause)
{
    return pause->start_s * 1000 + (int64_t)pause->ttl_ms;
}

/* Whether the pause is for particular hosts of the rolling job: its scope is JOB@HOST or JOB@PREFIX*. */
static inline bool planned_pause_is_of_participants(const struct planned_pause *pause, struct slice job)
{
    return pause->scope.len > job.len && pause->scope.base[job.len] == '@' && slice_begins(pause->scope, job);
}

/* The kinds are listed in the order in which a snapshot stores them. */
enum fleet_item_kind {
    FLEET_DRAIN,
    FLEET_JOB_LIST,
    FLEET_AGENT,
    FLEET_ACTION,
    FLEET_NODE,
    FLEET_REMOVAL,
    FLEET_PLANNED_PAUSE
};
struct fleet_item {
    enum fleet_item_kind kind;
    union {
        struct drain_image drain;
        struct job_list_image list;
        struct agent_image agent;
        struct action_image action;
        struct node_image node;
        struct removal_image removal;
        struct planned_pause pause;
    };
};

#endif
