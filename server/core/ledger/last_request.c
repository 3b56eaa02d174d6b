/* Predicts until when hosts keep requesting the lock for an open firing (see last_request.h). */
#include "core/ledger/last_request.h"

int64_t firing_refused_wall_ms(const struct schedule_image *image, const struct firing_image *record)
{
    const struct refusal_note *note = &image->timetable.note;
    if (note->wall_ms == 0) {
        return 0;
    }
    return note->planned_s == record->planned_s && note->trigger == record->trigger ? note->wall_ms
                                                                                    : record->planned_s * 1000;
}

bool firing_hosts_persist(const struct schedule_image *image, const struct firing_image *record)
{
    const struct constraints *constraints = &image->rolling.constraints;
    switch (record->reason) {
    case FIRING_REASON_DECLINED:
        return schedule_has_job(image) ||
               (slice_is_present(constraints->after) && firing_refused_wall_ms(image, record) == 0);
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

uint64_t firing_request_within_ms(const struct schedule_image *image, const struct firing_image *record)
{
    const struct job_info *info = &image->timetable.info;
    bool is_unasked = record->reason == FIRING_REASON_NOBODY_ASKED || record->reason == FIRING_REASON_SERVICE_DOWN;
    if (is_unasked) {
        return record->trigger == 0 ? info->first_request_within_ms : 0;
    }
    return firing_hosts_persist(image, record) ? 0 : info->last_request_within_ms;
}

int64_t firing_last_request_wall_ms(const struct schedule_image *image, const struct firing_image *record)
{
    uint64_t within_ms = firing_request_within_ms(image, record);
    if (within_ms == 0) {
        return 0;
    }
    int64_t from_wall_ms = record->attempts > 0
                               ? record->ended_wall_ms + (int64_t)image->timetable.definition.retry_delay_ms
                               : record->planned_s * 1000;
    if (record->reason == FIRING_REASON_DECLINED && slice_is_present(image->rolling.constraints.after)) {
        from_wall_ms = firing_refused_wall_ms(image, record);
    }
    return from_wall_ms + (int64_t)within_ms;
}
