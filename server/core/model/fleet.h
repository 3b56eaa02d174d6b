/* fleet: agents, their job lists, and drains. Since rules 5.
 *
 * An agent is identified by its host and its name. The table stores only its transitions (commands/agent.c); the leader
 * keeps the time of the last heartbeat in memory (replica/presence). Presence never grants or ends a lock. "Wall" is
 * the wall clock of the entry.
 *
 * A drain refuses new grants to a holder. It needs no agent, and ends like a freeze, in the order of
 * deadline, then host. */
#ifndef BATON_CORE_MODEL_FLEET_H
#define BATON_CORE_MODEL_FLEET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"
#include "base/slice.h"
#include "core/model/action.h"

enum agent_state { AGENT_UP, AGENT_STOPPED, AGENT_DOWN };
const char *agent_state_name(enum agent_state state); /* "up", … */

/* Takes the next line off `lines`, without its '\n'. False: none is left. */
bool lines_next(struct slice *lines, struct slice *line);
/* The same for the lines "ID MESSAGE" of a sound report. */
bool job_messages_next(struct slice *lines, struct slice *id, struct slice *message);
/* Takes the next prefix off `prefixes` ("db.*web.*"), without its '*'. False: none is left. */
bool prefixes_next(struct slice *prefixes, struct slice *prefix);

#define DEFINITION_DIGITS 4u /* of the hash of a job's definition: too few to confirm a guess of a secret in it */
/* An agent has a clone while the last sign of it is younger than this. Clones give one with every heartbeat or two. */
#define CLONE_QUIET_MS    (LIMIT_HEARTBEAT_MS + LIMIT_HEARTBEAT_MS / 2)

/* What an agent's rejection is about. Read it with legacy_text.h, because older agents don't state it. */
enum rejection_kind {
    REJECTION_UNSTATED,
    REJECTION_FILE,         /* its file is invalid */
    REJECTION_OVER_LIMIT,   /* it cannot list all of its jobs */
    REJECTION_CRON_CHANGED, /* cron's files differ from the lines that `baton adopt` has moved */
};

/* What an agent says about itself. The slices of rules 5 are present, and may be empty. Each line ends with '\n'. */
struct agent_report {
    struct slice version;     /* up to LIMIT_AGENT_VERSION_BYTES */
    uint64_t forget_after_ms; /* 1000 … LIMIT_AGENT_FORGET_MS */
    struct slice jobs; /* lines of schedule ids, strictly ascending; LIMIT_AGENT_JOBS and LIMIT_AGENT_JOBS_BYTES */
    struct slice cannot_start; /* up to LIMIT_CANNOT_START lines "ID MESSAGE"; a message has up to LIMIT_NAME_BYTES */
    /* Since rules 6. Absent or 0: not reported. */
    struct slice definitions; /* DEFINITION_DIGITS hexadecimal digits for each of `jobs`, in their order */
    struct slice rejection;   /* what rejection_kind is about, in words; 1 … LIMIT_REASON_BYTES */
    uint64_t instance;        /* tells its process from others, and is higher for one that began later */
    /* Since rules 7. */
    enum rejection_kind rejection_kind;
    uint64_t clock_error_ms; /* in either direction, since a firing was refused for it */
    struct slice boot_id;    /* of its kernel; 1 … LIMIT_NAME_BYTES */
    struct slice warnings;   /* what is likely to fail in jobs that can start; lines as in `cannot_start` */
    /* Since rules 8, and only with a rejection. The prefixes, each followed by '*', under which the rejected file may have jobs
     * that `jobs` lacks. */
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
/* The first field, by its name in the contract, that is out of its range; NULL: none is. */
const char *agent_report_field_out_of_range(const struct agent_report *report);
bool job_lines_are_sound(struct slice jobs, size_t *n_jobs);
bool definitions_are_sound(struct slice definitions, size_t n_jobs);
/* Both hashes are replicated, and never 0. A revision covers the whole report. */
uint64_t job_lines_hash(struct slice jobs, struct slice definitions);
uint64_t agent_revision(const struct agent_report *report, uint64_t jobs_hash);

struct heartbeat_command {
    struct slice host;
    struct slice agent;
    uint64_t revision;          /* not 0: the short form, whose report is zero */
    struct agent_report report; /* the full form */
    bool is_stopping;
    struct slice prefixes; /* of the client's API token, as in "db.*web.*" ("*" for all); absent: no token */
    uint64_t max_agents;   /* its quota; 0: none */
    /* Since rules 6, and only in the full form. */
    bool is_displaced;        /* the agent's last short heartbeat was refused for its revision */
    bool keeps_report;        /* it could not start, or is over a limit: a stored report stays, but for its rejection */
    uint64_t max_host_agents; /* further quotas; 0: none */
    uint64_t max_listed_jobs;
};

struct agent_timeout_command { /* only a leader proposes it */
    struct slice host;
    struct slice agent;
    bool forgets;
    int64_t last_seen_wall_ms; /* 0: this leader has had no heartbeat of it */
};

struct put_node_command { /* only a leader proposes it */
    struct slice name;
    struct slice boot_id;
};

struct put_drain_command { /* replaces the host's drain */
    struct slice host;
    struct slice actor; /* as in a freeze: neither is empty */
    struct slice reason;
    uint64_t ttl_ms; /* 1 … LIMIT_FREEZE_MS; 0: until it is deleted */
};

struct host_command { /* DELETE_DRAIN, FORGET_HOST */
    struct slice host;
};

/* DONE of a heartbeat, or of FORGET_HOST. */
struct fleet_notes {
    uint64_t revision;
    uint64_t declare_epoch; /* when it changes, the agent declares its timetables again */
    bool is_drained;
    uint32_t n_forgotten;
    bool has_more; /* only a portion of the host was forgotten: the same command forgets the next */
};

/* ---- in a snapshot ---- */

struct agent_image {
    struct slice host;
    struct slice name;
    struct slice version;
    struct slice cannot_start;
    uint64_t forget_after_ms;
    uint64_t jobs_hash; /* of its job list */
    enum agent_state state;
    uint64_t up_index;         /* of the entry in which it last came up, or was created */
    int64_t since_wall_ms;     /* of its state */
    int64_t seen_wall_ms;      /* the last heartbeat that the log knows of */
    int64_t last_down_wall_ms; /* 0: never, or only while its host was rebooting */
    /* Since rules 6. */
    struct slice rejection;
    uint64_t instance;
    int64_t rejected_wall_ms;   /* since when it has had a rejection; 0: it has none */
    int64_t cloned_wall_ms;     /* the first sign of a clone in the newest series … */
    int64_t clone_seen_wall_ms; /* … and the last; both 0: there was none */
    /* Since rules 7. */
    enum rejection_kind rejection_kind;
    uint64_t clock_error_ms;
    struct slice boot_id;
    struct slice warnings;
    /* Since rules 8. */
    struct slice rejection_prefixes;
};

/* Its `jobs` are empty: an image refers to them by `jobs_hash`. */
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

/* Shared by the agents that have the same jobs and definitions. An agent is *available* if it is up and its host is not drained. */
struct job_list_image {
    struct slice jobs;
    int64_t lost_wall_ms;     /* since when none of its agents has been available; 0 while one is */
    uint64_t orphan_index;    /* of the last entry that orphaned the timetable of one of its jobs */
    struct slice definitions; /* as in a report */
};

struct drain_image {
    struct slice host;
    struct slice actor;
    struct slice reason;
    uint64_t ttl_ms;      /* 0: it has no end … */
    uint64_t deadline_ms; /* … and this is UINT64_MAX */
    int64_t created_wall_ms;
    int64_t end_wall_ms; /* see wall_end.h; since rules 8 */
};

/* Where a node of the cluster runs (commands/node.c). Since rules 7. */
struct node_image {
    struct slice name;
    struct slice boot_id;
    struct slice host; /* the only one that has had this boot id; absent: none, or several */
};

/* A job that its last agent has withdrawn (store/removals.h). Since rules 7. */
struct removal_image {
    struct slice job;
    struct slice host; /* of that agent */
    int64_t wall_ms;
};

/* See store/planned_pauses.h. Since rules 7. */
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

/* Whether its scope is JOB@HOST or JOB@PREFIX*. */
static inline bool planned_pause_is_of_participants(const struct planned_pause *pause, struct slice job)
{
    return pause->scope.len > job.len && pause->scope.base[job.len] == '@' && slice_begins(pause->scope, job);
}

/* In the order of a snapshot. */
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
