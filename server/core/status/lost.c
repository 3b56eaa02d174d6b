/* An open firing is lost once no host will ask for it again, which may be long before the ledger closes it. Agents declare for how
 * long they ask; client/run/firing/firing.c has their side of these rules. */
#include "core/ledger/declarers.h"
#include "core/model/ledger.h"
#include "core/status/derive.h"

/* When a host first declined the firing, which may be long after its instant if it had to wait; 0: unknown. A later note may have
 * replaced the record's. */
static int64_t declined_wall_ms(const struct schedule_image *image, const struct firing_image *record)
{
    const struct refusal_note *note = &image->timetable.note;
    if (note->wall_ms == 0) {
        return 0;
    }
    return note->planned_s == record->planned_s && note->trigger == record->trigger ? note->wall_ms
                                                                                    : record->planned_s * 1000;
}

/* Whether its hosts keep asking until the window ends, even if the job has no explicit one. */
static bool hosts_persist(const struct schedule_image *image, const struct firing_image *record)
{
    const struct constraints *constraints = &image->rolling.constraints;
    switch (record->reason) {
    case FIRING_REASON_DECLINED:
        return schedule_has_job(image) ||
               (slice_is_present(constraints->after) && declined_wall_ms(image, record) == 0);
    case FIRING_REASON_DRAINED:
    case FIRING_REASON_PREVIOUS_RUNNING:
        return schedule_has_job(image) || record->trigger != 0;
    case FIRING_REASON_COOLING_DOWN:
        return constraints->staging != STAGING_NONE || record->trigger != 0;
    case FIRING_REASON_GROUP_FULL:
    case FIRING_REASON_REBOOTING:
        return !constraints_are_empty(constraints) || record->trigger != 0;
    default:
        return !firing_reason_is_failure(record->reason) || !constraints_are_empty(constraints) || record->trigger != 0;
    }
}

/* For how long hosts ask for the firing; 0: until the window ends. */
static uint64_t request_within_ms(const struct schedule_image *image, const struct firing_image *record)
{
    const struct job_info *info = &image->timetable.info;
    bool is_unasked = record->reason == FIRING_REASON_NOBODY_ASKED || record->reason == FIRING_REASON_SERVICE_DOWN;
    if (is_unasked) {
        return record->trigger == 0 ? info->first_request_within_ms : 0;
    }
    return hosts_persist(image, record) ? 0 : info->last_request_within_ms;
}

/* 0: until the window ends. */
static int64_t last_request_wall_ms(const struct schedule_image *image, const struct firing_image *record)
{
    uint64_t within_ms = request_within_ms(image, record);
    if (within_ms == 0) {
        return 0;
    }
    int64_t from_wall_ms = record->attempts > 0
                               ? record->ended_wall_ms + (int64_t)image->timetable.definition.retry_delay_ms
                               : record->planned_s * 1000;
    if (record->reason == FIRING_REASON_DECLINED && slice_is_present(image->rolling.constraints.after)) {
        from_wall_ms = declined_wall_ms(image, record);
    }
    return from_wall_ms + (int64_t)within_ms;
}

int64_t firing_lost_wall_ms(struct derivation *derivation, const struct firing_image *record)
{
    const struct schedule_image *image = &derivation->table->draft.image;
    if (!firing_is_waiting(record) || !timetable_depends_on_agents(derivation->table, image)) {
        return 0;
    }
    int64_t last_wall_ms = record->window_end_ms;
    if (image->timetable.definition.window_ms != 0) { /* a run must fit into an explicit window */
        last_wall_ms -= (int64_t)image->timetable.info.estimate_ms;
    }
    int64_t request_wall_ms = last_request_wall_ms(image, record);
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
