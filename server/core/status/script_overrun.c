/* Judges the runs of scripts that have lost their lock. An agent or `baton run` stops its command before the lock ends.
 * Nothing stops a script, so its job may go on until the script reports a result. */
#include "core/status/derive.h"

bool run_is_of_script(const struct lock_table *table, const struct run_image *run)
{
    /* A run from before feature version 11 lacks the flag, so the way in which it named its firing decides too. */
    return run->is_scripted || (run->takes_triggers && job_is_scripted(table, &table->draft.image));
}

bool run_may_go_on(const struct lock_table *table, const struct run_image *run)
{
    return run != nullptr && run_has_lost_lock(run) && run_counts(run) && run->late_outcome == RUN_OUTCOME_NONE &&
           run_is_of_script(table, run);
}

/* Returns the newest run that counts as an attempt and has ended, or NULL. */
static const struct run_image *newest_ended_run(const struct schedule_image *image)
{
    for (size_t i = image->n_runs; i-- > 0;) {
        if (image->runs[i].outcome != RUN_RUNNING && run_counts(&image->runs[i])) {
            return &image->runs[i];
        }
    }
    return nullptr;
}

bool job_may_still_run(const struct lock_table *table)
{
    return run_may_go_on(table, newest_ended_run(&table->draft.image));
}

void job_find_outlived_lock(const struct schedule_image *image, struct outlived_lock *outlived)
{
    /* A retry may have run beside the script and ended first, so the runs are compared by when their jobs ended. */
    const struct run_image *last = nullptr;
    for (const struct run_image *run = image->runs; run < image->runs + image->n_runs; run++) {
        if (run->outcome != RUN_RUNNING && run_counts(run) &&
            (last == nullptr || run->granted_ms + run_duration_ms(run) >= last->granted_ms + run_duration_ms(last))) {
            last = run;
        }
    }
    if (last != nullptr && last->outcome == RUN_EXPIRED && last->outlived_ms > outlived->duration_ms) {
        *outlived = (struct outlived_lock){.duration_ms = last->outlived_ms,
                                           .held_ms = last->ended_ms - last->granted_ms,
                                           .expired_wall_ms = last->ended_wall_ms};
        name_copy_set(&outlived->holder, last->holder);
    }
}
