/* problem_search: collects the problems and notes that don't come from the scan of the jobs, for GET /status and
 * GET /metrics. It visits the hosts, nodes, notifiers and pauses that the client may see, and calls server/problems to
 * check each. */
#ifndef BATON_SERVICE_PROBLEM_SEARCH_H
#define BATON_SERVICE_PROBLEM_SEARCH_H

#include "auth/scoped_jobs.h"
#include "core/rounds.h"
#include "problems/problem.h"

struct service;

/* The state of one search. Set the first six fields, zero the rest, and call problem_search_step until `is_done`. The
 * lock table may change between two steps. */
struct problem_search {
    struct service *service;
    struct problem_list *list;
    const struct permit *permit;
    struct job_scope scope;
    int64_t wall_ms;
    /* False: only this node's health is listed, which suits the metrics, because every node is scraped. */
    bool wants_all_members;
    struct name_copy last_host;
    size_t n_visited; /* hosts visited in this step */
    size_t n_notes;
    /* No agent in `scope` has gone down since this time; 0: none is known to have gone down. */
    int64_t quiet_since_wall_ms;
    bool is_done;
};
void problem_search_step(struct problem_search *search, struct lock_table *table);
/* Adds notes about the jobs that were recently removed from all hosts. Call this after the scan of the jobs, so that a
 * job that is removed during the scan appears in the scan's result, in these notes, or in both. */
void problem_search_removals(const struct problem_search *search, const struct lock_table *table);

void problems_render_metrics(const struct problem_list *list, struct buffer *text);

#endif
