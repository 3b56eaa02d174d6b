/* problem_search: walks through the hosts, nodes, notifiers and pauses that a client may see, and has server/problems check each. */
#ifndef BATON_SERVICE_PROBLEM_SEARCH_H
#define BATON_SERVICE_PROBLEM_SEARCH_H

#include "auth/scoped_jobs.h"
#include "core/rounds.h"
#include "problems/problem.h"

struct service;

/* The table may change between two steps. Set the first six fields, and zero the rest. */
struct problem_search {
    struct service *service;
    struct problem_list *list;
    const struct permit *permit;
    struct job_scope scope;
    int64_t wall_ms;
    bool wants_all_members; /* else only this node's health, since each node has its own metrics */
    struct name_copy last_host;
    size_t n_visited; /* in this step */
    size_t n_notes;
    int64_t quiet_since_wall_ms; /* no agent went down later; 0: none ever did */
    bool is_done;
};
void problem_search_step(struct problem_search *search, struct lock_table *table);
/* Call it after the scan of the jobs, so that one that is removed meanwhile is in at least one of the two. */
void problem_search_removals(const struct problem_search *search, const struct lock_table *table);

void problems_render_metrics(const struct problem_list *list, struct buffer *text);

#endif
