/* run_result: what the outcome and the late outcome of a run mean together. Private to core. */
#ifndef BATON_CORE_MODEL_RUN_RESULT_H
#define BATON_CORE_MODEL_RUN_RESULT_H

#include "core/model/image.h"

/* The lock expired as its holder had announced. The length of such a run says nothing about the job's duration. */
static inline bool run_expired_as_planned(const struct run_image *run)
{
    return run->lets_expire && run->outcome == RUN_ENDED;
}

/* After a planned expiry the job is presumed to have succeeded, until its holder reports a result. */
static inline bool run_is_unreported(const struct run_image *run)
{
    return run_expired_as_planned(run) && run->late_outcome == RUN_OUTCOME_NONE;
}

/* A reported success, be it late, or a presumed one. */
static inline bool run_is_success(const struct run_image *run)
{
    return run->outcome == RUN_SUCCEEDED || run->late_outcome == RUN_SUCCEEDED || run_is_unreported(run);
}

/* A failure that was reported in time, or after a planned expiry. */
static inline bool run_has_failed(const struct run_image *run)
{
    return run->outcome == RUN_FAILED || (run_expired_as_planned(run) && run->late_outcome == RUN_FAILED);
}

/* It succeeded or `ended`, be it late. After a planned expiry, a late outcome decides. */
static inline bool run_closes_occurrence(const struct run_image *run)
{
    return run_is_success(run) || (run->outcome == RUN_ENDED && !run->lets_expire) || run->late_outcome == RUN_ENDED;
}

/* It closes its occurrence, and its length is that of the job. */
static inline bool run_is_timed_success(const struct run_image *run)
{
    return run_closes_occurrence(run) && !run_expired_as_planned(run);
}

#endif
