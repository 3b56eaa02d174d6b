/* problem: the one record of what is wrong. GET /status, GET /health and the metrics render it, and the commands, the dashboard and
 * the notifier show whatever it holds, without knowing its codes. This module knows neither JSON nor HTTP.
 *
 * A new kind of problem or note is one call of problem_list_add or problem_list_add_note, with its text and advice, in the file of
 * its subject: job.c, host.c, node.c or cluster.c. Only a job needs more, because the scan of all jobs skips those that core/status
 * has cached as fine: its problem is a cause there, and its note a case of job_may_have_notes.
 * docs/reference/status.md lists the codes. */
#ifndef BATON_PROBLEMS_PROBLEM_H
#define BATON_PROBLEMS_PROBLEM_H

#include "base/limits.h"
#include "problems/advice.h"

/* The kind of its subject. Nodes and notifiers belong to the cluster. */
enum problem_kind { PROBLEM_OF_JOB, PROBLEM_OF_HOST, PROBLEM_OF_CLUSTER };
#define PROBLEM_KINDS (PROBLEM_OF_CLUSTER + 1)
extern const char *const problem_kind_names[PROBLEM_KINDS]; /* "job", … */

/* A problem or a note. It owns its texts, because the table changes while a list is made. */
struct problem {
    char code[LIMIT_PROBLEM_CODE_BYTES + 1];
    enum problem_kind kind;
    struct buffer name;    /* of the job, host, node or notifier; empty: the whole cluster */
    struct buffer host;    /* where the fault is; empty: on no particular host */
    struct buffer text;    /* the cause, in sentences */
    int64_t since_wall_ms; /* 0: unknown */
    struct buffer jobs;    /* lines: the jobs and hosts that it affects */
    struct buffer hosts;
    struct advice advice;
    uint32_t alert_after_ms; /* a notifier reports it once it has lasted so long */
    bool is_note;
    bool is_acknowledged;
    bool is_local; /* it lies between this node and another, so the other members are not told */

    /* For problem_list_merge. */
    bool is_absence;          /* of a host, or of one of its agents */
    struct buffer ack_causes; /* the hashes of a job's acknowledgement */
    enum problem_kind root_kind;
    struct buffer root_name; /* the subject that has caused it, or whose problem a note predicts; empty: none */
    bool is_merged;          /* into the problem of that subject */
};

struct problem_list { /* zero is an empty one */
    struct buffer entries;
    bool is_truncated;
    struct buffer listed_members;  /* lines: the nodes whose health it has */
    struct buffer missing_members; /* lines: the other nodes */
};

/* Both return the new entry, which is valid until the next one is added. Its subject is among those that it affects. */
struct problem *problem_list_add(struct problem_list *list, enum problem_kind kind, struct slice name,
                                 const char *code);
struct problem *problem_list_add_note(struct problem_list *list, enum problem_kind kind, struct slice name,
                                      const char *code);
/* Takes over an entry of another list, which is left empty. */
void problem_list_move(struct problem_list *list, struct problem *problem);
size_t problem_list_size(const struct problem_list *list);
struct problem *problem_list_at(const struct problem_list *list, size_t position);
void problem_list_close(struct problem_list *list);

struct slice problem_name(const struct problem *problem); /* absent: the whole cluster */

/* Both ignore an absent host. The host with the fault is also affected. */
void problem_set_host(struct problem *problem, struct slice host);
void problem_add_affected_host(struct problem *problem, struct slice host);

/* Makes each problem a part of the one that has caused it, so that one cause is shown once. Call it once, on the complete list. */
void problem_list_merge(struct problem_list *list);

#endif
