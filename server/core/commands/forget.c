/* Two commands for an admin's repairs: clearing the occurrences that a schedule remembers, and purging a schedule or a
 * whole rolling job. */
#include "core/commands/apply.h"
#include "core/ledger/view.h"
#include "core/model/feature_version.h"
#include "core/rolling/participants.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/job.h"
#include "core/store/removals.h"
#include "core/store/retention.h"
#include "core/store/view.h"

void apply_clear_occurrences(struct lock_table *table, struct slice schedule_id, struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    struct schedule_image *image = &draft->image;
    struct table_handle *handle = table_open_draft(table, schedule_id);
    if (handle == nullptr) {
        outcome->code = OUTCOME_NOT_FOUND;
        return;
    }
    size_t n_kept = 0;
    for (size_t i = 0; i < image->n_occurrences; i++) {
        if (schedule_image_has_grant(image, draft->occurrences[i].run_token)) {
            draft->occurrences[n_kept++] = draft->occurrences[i];
        }
    }
    image->n_occurrences = n_kept;
    image->has_floor = false;
    image->floor_s = 0;
    image->floor_ns = 0;
    table_keep(table, handle, draft);
}

static bool refuse_if_held(struct lock_table *table, struct outcome *outcome)
{
    if (table->draft.image.n_grants == 0) {
        return false;
    }
    outcome->code = OUTCOME_LOCK_HELD;
    outcome_set_holders(outcome, table, &table->draft);
    return true;
}

static void purge_draft(struct lock_table *table, struct table_handle *handle)
{
    struct schedule_draft *draft = &table->draft;
    if (draft->image.has_policy) {
        const struct policy_view policy = policy_view_of(table, draft);
        event_tell_policy(table, &policy, true);
    }
    if (draft->image.has_timetable) {
        const struct timetable_plan plan = timetable_plan_of(draft);
        event_tell_timetable(table, &plan, true);
    }
    if (draft->image.rolling.halt.token != 0) {
        event_tell_halt(table, true);
    }
    table_drop(table, handle);
}

/* Deletes the schedules of all present and former participants of the job. Returns false, and changes nothing, if any
 * lock of the job is held. */
static bool purge_participants(struct lock_table *table, struct slice job, struct outcome *outcome)
{
    for (struct job_walk walk = job_walk_begin(job); job_walk_next(table, &walk) != nullptr;) {
        if (refuse_if_held(table, outcome)) {
            return false;
        }
    }
    struct job_walk walk = job_walk_begin(job);
    for (struct table_handle *handle; (handle = job_walk_next(table, &walk)) != nullptr;) {
        if (!slice_equal(table->draft.image.id, job)) {
            purge_draft(table, handle);
            outcome->n_affected++;
        }
    }
    return true;
}

void apply_purge_schedule(struct lock_table *table, struct slice schedule_id, struct outcome *outcome)
{
    if (table->numbers.rules_version >= RULES_VERSION_JOB_PURGE && !purge_participants(table, schedule_id, outcome)) {
        return;
    }
    struct schedule_draft *draft = &table->draft;
    struct table_handle *handle = table_open_draft(table, schedule_id);
    if (handle == nullptr) {
        bool is_found = removals_drop(table, schedule_id) || outcome->n_affected > 0 ||
                        participants_drop_placeholder(table, schedule_id);
        outcome->code = is_found ? OUTCOME_DONE : OUTCOME_NOT_FOUND;
        return;
    }
    if (refuse_if_held(table, outcome)) {
        return;
    }
    bool was_enforced = draft->image.timetable.definition.is_enforced;
    purge_draft(table, handle);
    (void)removals_drop(table, schedule_id);
    (void)participants_drop_placeholder(table, schedule_id);
    if (was_enforced) {
        participants_follow_timetable(table, true, schedule_id);
    }
}
