/* Finds out whether the retry of a failed attempt is late. A failed attempt is a problem unless the next attempt
 * follows promptly.
 *
 * The ledger records no refusal after a firing's first attempt, so status cannot distinguish a retry that is waiting
 * for the lock from one that every host has given up. Every retry therefore has the same deadline, whatever kind of
 * client runs the job. */
#include "core/ledger/reboots.h"
#include "core/model/ledger.h"
#include "core/status/derive.h"
#include "core/store/job.h"

/* Returns the time at which the retry of a failed attempt becomes late, if no planned reboot holds it back. */
static int64_t usual_deadline_wall_ms(const struct derivation *derivation, int64_t failed_wall_ms)
{
    const struct timetable_definition *definition = &derivation->table->draft.image.timetable.definition;
    return failed_wall_ms + (int64_t)definition->retry_delay_ms + STATUS_RETRY_MS;
}

static int64_t deadline_wall_ms(struct derivation *derivation, int64_t failed_wall_ms)
{
    int64_t wall_ms =
        reboots_postpone_retry(derivation->table, usual_deadline_wall_ms(derivation, failed_wall_ms), STATUS_RETRY_MS);
    if (wall_ms == REBOOT_UNENDED_MS) {
        /* Don't cache the result: the status cache is not invalidated when another host's reboot ends. */
        derivation->until_ms = 0;
    }
    return wall_ms;
}

/* Returns the deadline that `retry` missed after the attempt `failed`, or 0 if it began in time. */
static int64_t missed_deadline_wall_ms(struct derivation *derivation, const struct run_image *failed,
                                       const struct run_image *retry)
{
    if (retry->acquired_wall_ms < usual_deadline_wall_ms(derivation, failed->ended_wall_ms)) {
        return 0;
    }
    int64_t wall_ms = deadline_wall_ms(derivation, failed->ended_wall_ms);
    bool is_late = retry->acquired_wall_ms >= wall_ms && retry->granted_ms >= outage_grace_end_ms(derivation, wall_ms);
    return is_late ? wall_ms : 0;
}

struct late_retry firing_find_late_retry(struct derivation *derivation, const struct firing_image *record)
{
    struct late_retry late = {0};
    if (record->attempts == 0) {
        return late;
    }
    const struct schedule_image *image = &derivation->table->draft.image;
    char name[FIRING_NAME_BYTES];
    const struct slice occurrence = firing_name(record, name);
    for (const struct run_image *run = image->runs; run < image->runs + image->n_runs; run++) {
        if (!run_counts(run) || run->is_unconfirmed || !run_has_occurrence(run, occurrence)) {
            continue;
        }
        if (late.since_wall_ms == 0 && late.last_failure != nullptr) {
            late.since_wall_ms = missed_deadline_wall_ms(derivation, late.last_failure, run);
        }
        if (run->outcome != RUN_RUNNING) {
            late.last_failure = run;
        }
    }
    bool has_attempts_left = record->attempts < job_max_attempts(derivation->table);
    bool lacks_retry = record->state == FIRING_OPEN || (record->state == FIRING_FAILED && has_attempts_left);
    if (late.since_wall_ms == 0 && lacks_retry) {
        int64_t wall_ms = deadline_wall_ms(derivation, record->ended_wall_ms);
        late.since_wall_ms = return_is_overdue(derivation, wall_ms) ? wall_ms : 0;
    }
    return late;
}
