/* observation: the state of jobs, hosts and the cluster at one moment, built from the API's objects. Pure.
 *
 * Times are Unix milliseconds by the service's clock; 0 is none. Running out of memory aborts, here and in the whole module. */
#ifndef BATON_NOTIFY_OBSERVATION_H
#define BATON_NOTIFY_OBSERVATION_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* A subject's key is one of these characters and its name, so sorted keys are in the order of a message. */
enum subject_kind {
    SUBJECT_CLUSTER = 'c',
    SUBJECT_HOST_FAULT = 'g', /* HOST/CODE: any problem of a host but its absence */
    SUBJECT_HOST = 'h',
    SUBJECT_AGENT = 'i',
    SUBJECT_JOB = 'j',
};

/* Such a subject is a problem, so it is over when it has no subject. */
static inline bool key_is_fault(const char *key)
{
    return key[0] == SUBJECT_CLUSTER || key[0] == SUBJECT_HOST_FAULT;
}

/* What a message calls the subject. The stored record relies on this order. */
enum problem {
    PROBLEM_NONE,
    PROBLEM_FAILING,
    PROBLEM_STUCK,
    PROBLEM_NO_HOST,
    PROBLEM_DOWN, /* the only one of a subject that is no job. Of a job: it was removed together with others */
    PROBLEM_UNUSED,
    PROBLEMS,
};

enum subject_state {
    STATE_BROKEN,
    STATE_CLEAR,
    STATE_SILENT, /* paused, acknowledged or undecided: neither a problem nor a recovery */
    STATE_GONE,
};

enum { CLUSTER_GRACE_MS = 30000, CLUSTER_LOAD_GRACE_MS = 300000, CERTIFICATE_WARNING_MS = 14 * 86400000 };

struct subject {
    char *key;
    enum subject_state state;
    enum problem problem; /* the present one; when STATE_CLEAR, that of `problem_ms` */
    int64_t since_ms;     /* of the state */
    int64_t problem_ms;   /* the last failure, miss or loss of heartbeats */
    int64_t success_ms;   /* a job's last one */
    int64_t grace_ms;     /* the problem counts once it has lasted so long */
    uint64_t in_a_row;    /* failures and misses up to `problem_ms`; UINT64_MAX: this problem is not counted */
    char *culprit;        /* the host that a rolling job's problem is about, or NULL */
    char *root;           /* the key of the subject whose problem has caused this one, or NULL */
    bool is_listed;       /* among the service's problems */
    bool is_acknowledged;
    bool has_timetable;
    bool lacks_success; /* STATE_CLEAR, but not by a success */
    bool is_left_out;   /* the job goes on without the culprit of its entry */
    char *details;      /* a JSON object of facts such as reason, text, host and source, or NULL */
    size_t order;       /* of two subjects of one subject, the later one counts */
};

/* Starts as all zeros. A job, host or agent of the record that has no subject was deleted. */
struct observation {
    int64_t now_ms;      /* before the first list was read */
    bool has_cluster;    /* the cluster was checked, so its problems without a subject are over */
    bool has_problems;   /* the service lists them, as it does since version 6 */
    bool lacks_problems; /* that list was truncated */
    bool follows_gap;    /* the service did not respond, or this notifier was not active, before this one */
    json_t *unreturned;  /* an object whose keys are the hosts that did not return from a reboot, or NULL */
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

/* An item of GET /status, and one of GET /hosts with its agents, which are named HOST/AGENT. */
void observation_add_job(struct observation *observation, const json_t *job);
void observation_add_host(struct observation *observation, const json_t *host);

/* problems.c. After the sort: makes the subjects agree with `problems`, the entries of that member of GET /status, and sorts again.
 * `is_complete`: no problem is missing. That the notifier `own_name` is down is left out. */
void observation_apply_problems(struct observation *observation, const json_t *problems, bool is_complete,
                                const char *own_name);

/* After the sort: the job that `key` names is no longer broken, and `host` is drained or was forgotten. */
void observation_leave_out(struct observation *observation, const char *key, const char *host, bool is_drained);

/* The responses to GET /cluster and to a node's GET /health. Problems of one node are named NODE/CODE. */
void observation_add_members(struct observation *observation, const json_t *cluster);
void observation_add_health(struct observation *observation, const json_t *health);
void observation_add_cluster_problem(struct observation *observation, const char *node, const char *code,
                                     const char *text);

void observation_sort(struct observation *observation);

/* Among those that were added before the last sort. NULL: none. */
struct subject *observation_find(const struct observation *observation, const char *key);

void observation_close(struct observation *observation);

/* A member that is an RFC 3339 instant; else 0. */
int64_t instant_of(const json_t *object, const char *key);

/* Returns `memory`, unless it is NULL. */
void *allocated(void *memory) __attribute__((returns_nonnull));

#endif
