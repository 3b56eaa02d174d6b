/* observation: the state of each subject at one moment. A *subject* is anything that a message can be about: a job, a
 * host, an agent, or one fault of a host or of the cluster. The *culprit* of a rolling job is the host that the job's
 * problem is about. Pure.
 *
 * The service's list of problems decides which subjects are broken (problems.c). The service's lists of jobs and hosts
 * add the details for a message, and show what has happened since the last observation (details.c).
 *
 * Times are Unix milliseconds by the service's clock; 0 means none. Running out of memory aborts, here and in all of
 * client/notify. */
#ifndef BATON_NOTIFY_OBSERVATION_H
#define BATON_NOTIFY_OBSERVATION_H

#include <jansson.h>
#include <stdint.h>
#include <string.h>

#include "baton.h"

/* A subject's key is one of these characters followed by the subject's name. The characters are chosen so that sorted
 * keys are in the order in which a message lists the subjects. */
enum subject_kind {
    SUBJECT_CLUSTER = 'c',    /* named CODE or NODE/CODE, or by the pattern of a summary */
    SUBJECT_HOST_FAULT = 'g', /* named HOST/CODE: any problem of a host other than being down */
    SUBJECT_HOST = 'h',
    SUBJECT_AGENT = 'i', /* named HOST/AGENT */
    SUBJECT_JOB = 'j',
};
enum { SUBJECT_KEY_BYTES = 2 * BATON_NAME_MAX + 3 };

/* Whether the key names a fault of the cluster or of a host. Such a subject exists only while its problem does, so the
 * problem is over when an observation lacks the subject. For a host's fault, that holds only with `has_whole_list`. */
static inline bool key_is_fault(const char *key)
{
    return key[0] == SUBJECT_CLUSTER || key[0] == SUBJECT_HOST_FAULT;
}

/* Whether the key names a summary of many lock ids (bulk.h). A summary has the kind SUBJECT_CLUSTER, so that a notifier
 * of another release that reads the record doesn't look the pattern up as a job. */
static inline bool key_is_summary(const char *key)
{
    return key[0] == SUBJECT_CLUSTER && strchr(key, '*') != nullptr;
}

static inline bool key_is_about_jobs(const char *key)
{
    return key[0] == SUBJECT_JOB || key_is_summary(key);
}

/* If `key` is of this kind and its name is OWNER/PART, returns PART. Otherwise returns NULL. */
const char *key_part_of(const char *key, enum subject_kind kind, const char *owner);

/* The kind of a subject's problem, which decides the word that a message uses, such as "failing". The format of the
 * stored record depends on this order. */
enum problem {
    PROBLEM_NONE,
    PROBLEM_FAILING,
    PROBLEM_STUCK,
    PROBLEM_NO_HOST,
    PROBLEM_DOWN,   /* a host or agent is down, a job was removed from its hosts, or the subject is a fault */
    PROBLEM_UNUSED, /* a job was deleted as unused, or a host was retired */
    PROBLEMS,
};

enum subject_state {
    STATE_BROKEN,
    STATE_CLEAR,
    STATE_SILENT, /* paused, drained, acknowledged or undecided: neither a problem nor a recovery */
    STATE_GONE,
};

#define NOT_COUNTED UINT64_MAX /* a value of `in_a_row` for a problem to which --after does not apply */

struct subject {
    char *key;
    enum subject_state state;
    enum problem problem; /* the present problem; in STATE_CLEAR, the one at `problem_ms` */
    int64_t since_ms;     /* when the present state began */
    int64_t problem_ms;   /* the time of the last failure, miss or loss of heartbeats */
    int64_t success_ms;   /* the time of a job's last success */
    int64_t halted_ms;    /* since when a failed or down host has been halting a rolling job */
    int64_t grace_ms;     /* the problem is reported only after it has lasted this long */
    uint64_t in_a_row;    /* the number of consecutive failures and misses up to `problem_ms` */
    char *culprit;        /* the host that a rolling job's problem is about, or NULL */
    char *root;           /* the key of the subject whose problem has caused this one, or NULL */
    /* Whether the subject's own data shows a present problem, which `details` then describes. The subject stays in
     * STATE_SILENT until the service's list of problems confirms the problem, unless that list is truncated. */
    bool shows_problem;
    bool is_acknowledged;
    bool is_in_use;     /* a job has a timetable, or a host has a job */
    bool lacks_success; /* the subject is in STATE_CLEAR, but no success ended its problem */
    bool lacks_result;  /* the job's last run was released without a result, so it may have failed too */
    bool is_left_out;   /* a rolling job goes on without its culprit, which is drained or forgotten */
    char *details;      /* a JSON object of facts such as reason, text, host and source, or NULL */
    size_t order;       /* the order of adding; of two subjects with the same key, the later one is kept */
};

/* A zeroed struct is an empty observation. If the notifier is tracking a problem of a job, host or agent (record.h),
 * and the complete observation lacks that subject, the subject was deleted. */
struct observation {
    int64_t now_ms; /* the service's time before the first list was read */
    /* The latest `problem_ms` that any job can have, from the response's `quiet_since`; 0: no job has had a problem. */
    int64_t jobs_quiet_ms;
    int64_t hosts_quiet_ms; /* the same for hosts */
    bool has_whole_list;    /* the service's list of problems was not truncated */
    bool follows_gap;       /* just before this observation, a request failed or this notifier was not active */
    json_t *unreturned;     /* an object whose keys are the hosts that did not return from a reboot, or NULL */
    bool has_unreachable_node;
    size_t summarized; /* the number of broken jobs that a summary covers (bulk.h) */
    struct subject *list;
    size_t count;
    size_t sorted; /* this many subjects at the start of `list` are sorted by key, without duplicates */
    size_t capacity;
    size_t added;
    size_t details_bytes;
};

/* Appends a subject with this kind and name. Copies `name`, and consumes `details`, which may be NULL. */
void observation_add(struct observation *observation, enum subject_kind kind, const char *name, struct subject subject,
                     json_t *details);

/* Adds a subject in STATE_SILENT for a recorded fault that can't be checked now. The fault then counts as neither
 * confirmed nor over. */
void observation_add_undecided(struct observation *observation, const char *key);

void observation_sort(struct observation *observation);

/* Sorts, and removes the subjects for which `takes` returns true. */
void observation_remove_if(struct observation *observation, bool (*takes)(void *context, const struct subject *subject),
                           void *context);

/* Returns the subject with this key, or NULL. It finds only subjects that were added before the last sort. */
struct subject *observation_find(const struct observation *observation, const char *key);

void observation_close(struct observation *observation);

/* Returns a field that holds an RFC 3339 time as Unix milliseconds, or 0 if the field is missing or invalid. */
int64_t instant_of(const json_t *object, const char *key);

/* Returns `memory`, or aborts if it is NULL. */
void *allocated(void *memory) __attribute__((returns_nonnull));

/* ---- details.c ---- */

/* Converts a job of GET /status to a subject, without setting `key`, `culprit` and `details`. */
struct subject subject_of_job(const json_t *job);

/* These add the subjects for a job of GET /status, and for a host of GET /hosts and its agents. */
void observation_add_job(struct observation *observation, const json_t *job);
void observation_add_host(struct observation *observation, const json_t *host);

/* Marks a rolling job that is no longer broken as going on without `host`. That host is drained or, if `is_drained` is
 * false, was forgotten. */
void subject_leave_out(struct subject *job, const char *host, bool is_drained);

/* ---- problems.c ---- */

/* Marks the subjects that the service's list of problems names as broken, unless they are acknowledged, and sorts the
 * observation. Adds the listed jobs and faults that are missing from it. Call it after adding the jobs and hosts.
 * `problems` is an array of entries as in GET /status. The problem `notifier_down` of the notifier `own_name` is
 * ignored. */
void observation_apply_problems(struct observation *observation, const json_t *problems, const char *own_name);

/* Whether the observation has a worse fault that the service lists in place of the fault `key`. */
bool observation_has_worse_fault(const struct observation *observation, const char *key);

#endif
