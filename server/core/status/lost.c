/* Finds out whether an open firing is lost (see derive.h). Hosts may stop requesting a firing long before the ledger
 * closes the firing as missed. */
#include "base/min_max.h"
#include "core/ledger/declarers.h"
#include "core/ledger/last_request.h"
#include "core/ledger/reboots.h"
#include "core/model/ledger.h"
#include "core/status/derive.h"

/* Returns the last time at which hosts request the firing, including any delay by a planned reboot. Returns 0 if they
 * keep requesting it until its window ends, or have declared no time limit. */
static int64_t last_request_wall_ms(struct derivation *derivation, const struct firing_image *record)
{
    const struct schedule_image *image = &derivation->table->draft.image;
    int64_t usual_wall_ms = firing_last_request_wall_ms(image, record);
    if (usual_wall_ms == 0) {
        return 0;
    }
    /* The host was still asking when its reboot began, for example because it had waited for the job's `limit`. */
    if (record->reason == FIRING_REASON_REBOOTING) {
        usual_wall_ms = MAX(usual_wall_ms, firing_refused_wall_ms(image, record));
    }
    int64_t wall_ms = reboots_postpone_loss(derivation->table, record, usual_wall_ms);
    if (wall_ms == REBOOT_UNENDED_MS) {
        /* Don't cache the result: the status cache is not invalidated when another host's reboot ends. */
        derivation->until_ms = 0;
    }
    return wall_ms;
}

/* Returns when the job's explicit window ends for its agents. A record keeps the window with which it was opened, but
 * agents apply a shorter one at once. A host that still has another definition may wait for longer. */
static int64_t agents_window_end_ms(const struct lock_table *table, const struct firing_image *record)
{
    const struct schedule_image *image = &table->draft.image;
    int64_t planned_ms = (record->planned_s + 1) * 1000; /* rounded up, because a trigger's time has a fraction */
    int64_t end_ms = planned_ms + (int64_t)image->timetable.definition.window_ms;
    struct slice conflicts[LIMIT_DECLARERS];
    bool is_shortened = end_ms < record->window_end_ms && timetable_conflicts(table, image, conflicts) == 0;
    return is_shortened ? end_ms : record->window_end_ms;
}

int64_t firing_lost_wall_ms(struct derivation *derivation, const struct firing_image *record)
{
    const struct schedule_image *image = &derivation->table->draft.image;
    if (!firing_is_waiting(record)) {
        return 0;
    }
    if (!timetable_depends_on_agents(derivation->table, image)) {
        return firing_unasked_wall_ms(derivation, record);
    }
    int64_t last_wall_ms = record->window_end_ms;
    if (image->timetable.definition.window_ms != 0) { /* a run must be able to finish within an explicit window */
        last_wall_ms = agents_window_end_ms(derivation->table, record) - (int64_t)image->timetable.info.estimate_ms;
    }
    int64_t request_wall_ms = last_request_wall_ms(derivation, record);
    last_wall_ms = request_wall_ms != 0 && request_wall_ms < last_wall_ms ? request_wall_ms : last_wall_ms;
    int64_t lost_wall_ms = last_wall_ms + STATUS_START_MS;
    return lost_wall_ms < record->window_end_ms && return_is_overdue(derivation, lost_wall_ms) ? lost_wall_ms : 0;
}

bool firing_start_is_retried(struct derivation *derivation, const struct firing_image *record)
{
    const struct timetable_image *timetable = &derivation->table->draft.image.timetable;
    return timetable->definition.window_ms != 0 && timetable->info.last_request_within_ms == 0 &&
           firing_lost_wall_ms(derivation, record) == 0;
}
