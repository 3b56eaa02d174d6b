/* jobs: the responses of GET /status and GET /status/{schedule_id}. */
#ifndef BATON_API_STATUS_JOBS_H
#define BATON_API_STATUS_JOBS_H

#include "api/api.h"
#include "core/status.h"
#include "problems/problem.h"

struct api_job_detail {
    struct job_firing recent[STATUS_RECENT];
    size_t n_recent;
    int64_t upcoming_s[STATUS_DETAILS];
    size_t n_upcoming;
    struct job_host hosts[STATUS_DETAILS];
    size_t n_hosts;
};

void api_render_job(const struct job_status *job, const struct api_job_detail *detail, struct api_answer *answer);

/* A page of GET /status is rendered job by job, over several iterations of the event loop. Call api_render_jobs_begin,
 * then api_render_jobs_item for each job, and then api_render_jobs_end. */
void api_render_jobs_begin(struct api_answer *answer);
/* Appends one job to the page. `detail` may be NULL. */
void api_render_jobs_item(const struct job_status *job, const struct api_job_detail *detail, struct api_answer *answer);
struct api_jobs_summary {
    const uint64_t *counts; /* the number of jobs in each state, indexed by enum job_state */
    struct slice next;      /* the cursor for the next page; absent: this is the last page */
    int64_t wall_ms;
    /* None of the jobs in `counts` has had a problem, such as a failed run, after `jobs_quiet_wall_ms`. It is 0 if none
     * of them has a problem on record. */
    int64_t jobs_quiet_wall_ms;
    int64_t hosts_quiet_wall_ms;
    bool is_restored;
    bool is_first; /* whether this is the first page, which alone has the problems of hosts and of the cluster */
    struct problem_list *problems;
};
void api_render_jobs_end(const struct api_jobs_summary *summary, struct api_answer *answer);

#endif
