/* problem: the common record for everything that needs an operator's attention: the problems, such as a failed job or a
 * host that is down, and the notes.
 *
 * The module keeps no state, and knows neither JSON nor HTTP. For GET /status, GET /health or a metrics scrape, the
 * service creates a list, has the functions in job.h, host.h, node.h and cluster.h fill it, and renders it. The `baton`
 * command, the dashboard and the notifier display the entries without knowing their codes, which
 * docs/reference/status.md lists.
 *
 * To add a kind of problem or note, call problem_list_add or problem_list_add_note in the file of its subject, and give
 * the entry a text and advice. A job needs one more step, because the scan of all jobs skips those that core/status has
 * cached as healthy: add a cause there for a problem, or a case to job_may_have_notes for a note. */
#ifndef BATON_PROBLEMS_PROBLEM_H
#define BATON_PROBLEMS_PROBLEM_H

#include "base/limits.h"
#include "problems/advice.h"

/* What a problem is about. Problems of nodes and notifiers count as problems of the cluster. */
enum problem_kind { PROBLEM_OF_JOB, PROBLEM_OF_HOST, PROBLEM_OF_CLUSTER };
#define PROBLEM_KINDS (PROBLEM_OF_CLUSTER + 1)
extern const char *const problem_kind_names[PROBLEM_KINDS]; /* "job", … */

/* A problem or a note. It owns copies of its texts, because the lock table may change while a list is being built. */
struct problem {
    char code[LIMIT_PROBLEM_CODE_BYTES + 1];
    enum problem_kind kind;
    struct buffer name;    /* the job, host, node or notifier concerned; empty: the whole cluster */
    struct buffer host;    /* the host with the fault; empty: no particular host */
    struct buffer text;    /* the cause, in sentences */
    int64_t since_wall_ms; /* when the problem began; 0: unknown */
    struct buffer jobs;    /* the affected jobs, and in `hosts` the affected hosts, one on each line */
    struct buffer hosts;
    struct advice advice;
    uint32_t alert_after_ms; /* a notifier reports the problem only after it has lasted this long */
    bool is_note;
    bool is_acknowledged;
    /* Whether the problem is this node's view of another node, such as `member_timezone`. Such a problem is left out
     * of the health report that this node sends to the others. */
    bool is_local;

    /* The remaining fields are for problem_list_merge. */
    bool is_absence;          /* a host, or one of its agents, is down */
    bool is_result_unknown;   /* see job_result_is_unknown */
    struct buffer ack_causes; /* hashes of the causes that the job's acknowledgement covers */
    enum problem_kind root_kind;
    /* The job or host whose problem causes this one, or which this note predicts; may be empty. */
    struct buffer root_name;
    bool is_merged; /* the entry was merged into its root cause, and is not shown by itself */
};

struct problem_list { /* a zeroed struct is an empty list */
    struct buffer entries;
    bool is_truncated;
    struct buffer listed_members;  /* the nodes whose health the list includes, one on each line */
    struct buffer missing_members; /* the other nodes, one on each line */
};

/* These append a problem or a note about `name`, and return the new entry, which is valid until the next one is added.
 * If `name` is a job or a host, it is also added to the entry's `jobs` or `hosts`. */
struct problem *problem_list_add(struct problem_list *list, enum problem_kind kind, struct slice name,
                                 const char *code);
struct problem *problem_list_add_note(struct problem_list *list, enum problem_kind kind, struct slice name,
                                      const char *code);
/* Moves `problem` from another list into `list`, and leaves a zeroed entry behind. */
void problem_list_move(struct problem_list *list, struct problem *problem);
size_t problem_list_size(const struct problem_list *list);
struct problem *problem_list_at(const struct problem_list *list, size_t position);
void problem_list_close(struct problem_list *list);

struct slice problem_name(const struct problem *problem); /* absent: the whole cluster */

/* problem_add_affected_host adds a host to `hosts`. problem_set_host sets the host with the fault, and also adds it to
 * `hosts`. Both ignore an absent host. */
void problem_set_host(struct problem *problem, struct slice host);
void problem_add_affected_host(struct problem *problem, struct slice host);

/* Merges each problem into the one that caused it, so that a cause is shown once. For example, a host that is down
 * absorbs the problems of its jobs. Acknowledged problems are not merged, and a note is hidden if the problem that it
 * predicts is listed. Call it once, on the complete list. */
void problem_list_merge(struct problem_list *list);

#endif
