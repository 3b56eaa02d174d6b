/* observation: the state of each subject at one moment. Pure.
 *
 * The service's list of problems decides what is broken (problems.c). Its jobs and hosts add the details for a message, and what has
 * happened since the last observation (details.c).
 *
 * Times are Unix milliseconds by the service's clock; 0 is none. Running out of memory aborts, here and in the whole module. */
#ifndef BATON_NOTIFY_OBSERVATION_H
#define BATON_NOTIFY_OBSERVATION_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "baton.h"

/* A subject's key is one of these characters and its name, so sorted keys are in the order of a message. */
enum subject_kind {
    SUBJECT_CLUSTER = 'c',    /* CODE, NODE/CODE, or the pattern of a summary */
    SUBJECT_HOST_FAULT = 'g', /* HOST/CODE: any problem of a host but its absence */
    SUBJECT_HOST = 'h',
    SUBJECT_AGENT = 'i', /* HOST/AGENT */
    SUBJECT_JOB = 'j',
};
enum { SUBJECT_KEY_BYTES = 2 * BATON_NAME_MAX + 3 };

/* Such a subject is itself a problem, so it is over when an observation lacks it. */
static inline bool key_is_fault(const char *key)
{
    return key[0] == SUBJECT_CLUSTER || key[0] == SUBJECT_HOST_FAULT;
}

/* Many lock ids as one subject (bulk.h). It is stored as the cluster's, so that no release looks its pattern up as a job. */
static inline bool key_is_summary(const char *key)
{
    return key[0] == SUBJECT_CLUSTER && strchr(key, '*') != NULL;
}

static inline bool key_is_about_jobs(const char *key)
{
    return key[0] == SUBJECT_JOB || key_is_summary(key);
}

/* What follows "OWNER/" in a key of this kind. NULL: the key is another one. */
const char *key_part_of(const char *key, enum subject_kind kind, const char *owner);

/* What a message calls the subject. The stored record relies on this order. */
enum problem {
    PROBLEM_NONE,
    PROBLEM_FAILING,
    PROBLEM_STUCK,
    PROBLEM_NO_HOST,
    PROBLEM_DOWN,   /* of a job: it was removed from its hosts */
    PROBLEM_UNUSED, /* of a host: it was retired */
    PROBLEMS,
};

enum subject_state {
    STATE_BROKEN,
    STATE_CLEAR,
    STATE_SILENT, /* paused, drained, acknowledged or undecided: neither a problem nor a recovery */
    STATE_GONE,
};

#define NOT_COUNTED UINT64_MAX /* as `in_a_row`: --after does not apply */

struct subject {
    char *key;
    enum subject_state state;
    enum problem problem; /* the present one; when STATE_CLEAR, that of `problem_ms` */
    int64_t since_ms;     /* of the state */
    int64_t problem_ms;   /* the last failure, miss or loss of heartbeats */
    int64_t success_ms;   /* a job's last one */
    int64_t halted_ms;    /* when a job's present halt began */
    int64_t grace_ms;     /* the problem counts once it has lasted so long */
    uint64_t in_a_row;    /* failures and misses up to `problem_ms` */
    char *culprit;        /* the host that a rolling job's problem is about, or NULL */
    char *root;           /* the key of the subject whose problem has caused this one, or NULL */
    bool shows_problem;   /* its details are those of a present problem. It is silent until the list confirms that */
    bool is_acknowledged;
    bool is_in_use;     /* a job has a timetable, or a host has a job */
    bool lacks_success; /* STATE_CLEAR, but not by a success */
    bool is_left_out;   /* the job goes on without the culprit of its episode */
    char *details;      /* a JSON object of facts such as reason, text, host and source, or NULL */
    size_t order;       /* of two with the same key, the later one counts */
};

/* Starts as all zeros. A job, host or agent of the record that it lacks was deleted. */
struct observation {
    int64_t now_ms;         /* before the first list was read */
    int64_t jobs_quiet_ms;  /* no job has a later `problem_ms`; 0: none has one, or the node is old */
    int64_t hosts_quiet_ms; /* the same of hosts */
    bool has_list;          /* of problems, which a node of 0.5.0 lacks */
    bool has_whole_list;    /* it was not truncated */
    bool lists_removals;    /* as notes, which needs feature version 7 */
    bool follows_gap;       /* the service did not respond, or this notifier was not active, before this one */
    json_t *unreturned;     /* an object whose keys are the hosts that did not return from a reboot, or NULL */
    bool has_unreachable_node;
    size_t summarized; /* broken jobs that have no subject of their own */
    struct subject *list;
    size_t count;
    size_t sorted; /* how many are in order of key, without duplicates */
    size_t capacity;
    size_t added;
    size_t details_bytes;
};

/* Copies `name`, and consumes `details`, which may be NULL. */
void observation_add(struct observation *observation, enum subject_kind kind, const char *name, struct subject subject,
                     json_t *details);

/* For a recorded fault that can't be checked now, and so is neither confirmed nor over. */
void observation_add_undecided(struct observation *observation, const char *key);

void observation_sort(struct observation *observation);

/* Sorts, and removes the subjects for which `takes` returns true. */
void observation_remove_if(struct observation *observation, bool (*takes)(void *context, const struct subject *subject),
                           void *context);

/* Among those that were added before the last sort. NULL: none. */
struct subject *observation_find(const struct observation *observation, const char *key);

void observation_close(struct observation *observation);

/* A field that is an RFC 3339 instant; else 0. */
int64_t instant_of(const json_t *object, const char *key);

/* Returns `memory`, unless it is NULL. */
void *allocated(void *memory) __attribute__((returns_nonnull));

/* ---- details.c ---- */

/* Of an item of GET /status, without key, culprit and details. */
struct subject subject_of_job(const json_t *job);

/* An item of GET /status, and one of GET /hosts with its agents. */
void observation_add_job(struct observation *observation, const json_t *job);
void observation_add_host(struct observation *observation, const json_t *host);

/* The job is no longer broken, and `host` is drained or was forgotten. */
void subject_leave_out(struct subject *job, const char *host, bool is_drained);

/* ---- problems.c ---- */

/* After the jobs and hosts. `problems` has entries as in GET /status. That the notifier `own_name` is down is left out. Sorts. */
void observation_apply_problems(struct observation *observation, const json_t *problems, const char *own_name);

#endif
