/* run_result: predicates that combine a run's outcome with its late outcome. Private to core.
 *
 * A *planned expiry* is the end of a lock whose holder announced that it would not release it. */
#ifndef BATON_CORE_MODEL_RUN_RESULT_H
#define BATON_CORE_MODEL_RUN_RESULT_H

#include "core/model/image.h"

/* Whether the lock expired as its holder had announced with "release": false. The length of such a run says nothing
 * about the job's duration. */
static inline bool run_expired_as_planned(const struct run_image *run)
{
    return run->lets_expire && run->outcome == RUN_ENDED;
}

/* Whether the run ended by a planned expiry, and its holder has reported no result since. The job is then presumed to
 * have succeeded. */
static inline bool run_is_unreported(const struct run_image *run)
{
    return run_expired_as_planned(run) && run->late_outcome == RUN_OUTCOME_NONE;
}

/* Whether a success was reported, in time or late, or is presumed. */
static inline bool run_is_success(const struct run_image *run)
{
    return run->outcome == RUN_SUCCEEDED || run->late_outcome == RUN_SUCCEEDED || run_is_unreported(run);
}

/* Whether a failure was reported, either in time or after a planned expiry. */
static inline bool run_has_failed(const struct run_image *run)
{
    return run->outcome == RUN_FAILED || (run_expired_as_planned(run) && run->late_outcome == RUN_FAILED);
}

/* Whether the run completes its occurrence, so that no further attempt is granted. A success does, and so does the
 * outcome `ended`, even if either was reported late. A planned expiry completes the occurrence as a presumed success,
 * unless the holder later reports another outcome, which then decides. */
static inline bool run_closes_occurrence(const struct run_image *run)
{
    return run_is_success(run) || (run->outcome == RUN_ENDED && !run->lets_expire) || run->late_outcome == RUN_ENDED;
}

/* Whether the holder reported the outcome `ended`, in time or late, so that the run completes its occurrence without
 * being a success. */
static inline bool run_lacks_result(const struct run_image *run)
{
    return run_closes_occurrence(run) && !run_is_success(run);
}

/* Whether the run completes its occurrence and did not end by a planned expiry, so that its length can be taken as the
 * job's duration. */
static inline bool run_is_timed_success(const struct run_image *run)
{
    return run_closes_occurrence(run) && !run_expired_as_planned(run);
}

/* How long the job of an ended run took: the cluster time for which it held the lock, or an upper bound if its script
 * outlived the lock. */
static inline uint64_t run_duration_ms(const struct run_image *run)
{
    return run->outlived_ms != 0 ? run->outlived_ms : run->ended_ms - run->granted_ms;
}

/* Whether the lock was taken from the holder, by an unplanned expiry or by an admin. */
static inline bool run_has_lost_lock(const struct run_image *run)
{
    return run->outcome == RUN_EXPIRED || run->outcome == RUN_REVOKED;
}

#endif
