/* problems: collects and prints the problems and notes of `baton status`. The service computes almost all entries. This
 * module adds what the client finds with its own health checks: endpoints that fail, and the health of any node that
 * the service's list doesn't cover.
 *
 * Each entry is turned into text as its page arrives, because in an outage every job may have one. */
#ifndef BATON_CLI_FLEET_PROBLEMS_H
#define BATON_CLI_FLEET_PROBLEMS_H

#include "base/format/spool.h"
#include "cli/api/request.h"

/* How many entries of each section a brief list shows. It also shows all problems of the cluster. */
enum { PROBLEMS_SHOWN = 50 };

/* The sections of the output, in their order. With --json, the first has all problems, and the last the notes. */
enum problem_section {
    SECTION_JOB_LINES, /* in a pipe, a line for each job that has a problem */
    SECTION_JOBS,
    SECTION_HOSTS, /* and the cluster */
    SECTION_ACKNOWLEDGED_JOBS,
    SECTION_ACKNOWLEDGED_HOSTS,
    SECTION_NOTES,
    PROBLEM_SECTIONS,
};

struct problems {
    const struct request *request;
    bool is_brief;

    /* The numbers of entries. The first three leave out those that are acknowledged. */
    size_t n_open;
    size_t n_open_of_jobs;
    size_t n_open_of_cluster;
    size_t n_acknowledged;
    size_t n_notes;
    /* The numbers of jobs that the pages have listed. One entry can stand for several jobs. */
    size_t n_jobs;
    size_t n_acknowledged_jobs;

    struct {
        struct spool spool;
        size_t n_shown;
        int64_t n_omitted; /* jobs in a section of jobs, and otherwise entries */
    } sections[PROBLEM_SECTIONS];
    /* What `problems_add_nodes` needs in order not to repeat the service: the entries of the kind "cluster", and an
     * object with the field "member_health" of the first page. */
    json_t *cluster_problems;
    json_t *cluster_notes;
    json_t *first_page;
};

void problems_open(struct problems *list, const struct request *request, bool is_brief);
void problems_close(struct problems *list);

/* Adds a page of GET /status that lists the jobs with problems. */
void problems_add_page(struct problems *list, const json_t *page);
/* Adds the problems of nodes and endpoints. Call it after all pages were added. `cluster` is the result of
 * `health_of_cluster`. */
void problems_add_nodes(struct problems *list, const json_t *cluster);

/* Prints the problems, and then the notes. On a terminal, a cause that affects several jobs appears once. In a pipe,
 * each job has its own line. `n_jobs` is the number of all jobs with problems, including those of unread pages. */
void problems_print(const struct problems *list, int64_t n_jobs);
/* Prints `"problems":[…],"notes":[…]`, for --json. */
void problems_print_json(const struct problems *list);

/* Says that `count` entries were omitted. If the output is a pipe, this goes to standard error, so that the output
 * contains only lines of data. */
void problems_print_omission(const struct output *output, int64_t count, const char *what);

#endif
