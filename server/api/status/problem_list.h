/* problem_list: the problems and notes of GET /status, which the commands, the dashboard, the notifier and the alerts show.
 *
 * job_problems.c adds those of a job, and service/problems.c those of hosts and the cluster. docs/reference/status.md lists the codes. */
#ifndef BATON_API_STATUS_PROBLEM_LIST_H
#define BATON_API_STATUS_PROBLEM_LIST_H

#include "api/status/commands.h"

enum problem_kind { PROBLEM_OF_JOB, PROBLEM_OF_HOST, PROBLEM_OF_CLUSTER };
#define PROBLEM_KINDS (PROBLEM_OF_CLUSTER + 1)
extern const char *const problem_kind_names[PROBLEM_KINDS]; /* "job", … */

/* A problem or a note. It owns its texts, because the table changes while a list is made. */
struct problem {
    enum problem_kind kind;
    struct buffer name; /* of the job, host or node; empty: the whole cluster */
    const char *code;   /* a literal */
    struct buffer text;
    int64_t since_wall_ms; /* 0: unknown */
    struct buffer jobs;    /* lines: the jobs and hosts that it affects */
    struct buffer hosts;
    struct advice advice;
    bool is_note;
    bool is_acknowledged;
    struct buffer ack_causes; /* the hashes of a job's acknowledgement */
    /* What has caused it. If the list has a problem of that subject, this one becomes part of it. */
    enum problem_kind root_kind;
    struct buffer root_name; /* empty: nothing */
    bool is_merged;
};

struct problem_list { /* zero is an empty one */
    struct buffer entries;
    bool is_truncated;
};

/* Both return the new entry, which is valid until the next one is added. Its subject is among those that it affects. */
struct problem *problem_list_add(struct problem_list *list, enum problem_kind kind, struct slice name,
                                 const char *code);
struct problem *problem_list_add_note(struct problem_list *list, enum problem_kind kind, struct slice name,
                                      const char *code);
size_t problem_list_size(const struct problem_list *list);
struct problem *problem_list_at(const struct problem_list *list, size_t position);
void problem_list_close(struct problem_list *list);

/* The members `problems` and `notes`. Merges each problem into its root first. */
void render_problem_list(struct json_writer *json, struct problem_list *list);

#endif
