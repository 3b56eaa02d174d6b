/* An admin's repairs: clearing a schedule's occurrence memory, and purging all of a schedule. */
#include "core/commands/apply.h"
#include "core/ledger/members.h"
#include "core/ledger/view.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/retention.h"
#include "core/store/view.h"

void apply_clear_occurrences(struct lock_table *table, struct slice schedule_id, struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    struct schedule_image *image = &draft->image;
    struct table_node *node = table_open_draft(table, schedule_id);
    if (node == NULL) {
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
    table_keep(table, node, draft);
}

void apply_purge_schedule(struct lock_table *table, struct slice schedule_id, struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    struct table_node *node = table_open_draft(table, schedule_id);
    if (node == NULL) {
        outcome->code = members_drop_placeholder(table, schedule_id) ? OUTCOME_DONE : OUTCOME_NOT_FOUND;
        return;
    }
    if (draft->image.n_grants > 0) {
        outcome->code = OUTCOME_LOCK_HELD;
        outcome_set_holders(outcome, table, draft);
        return;
    }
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
    bool was_enforced = draft->image.timetable.definition.is_enforced;
    table_drop(table, node);
    (void)members_drop_placeholder(table, schedule_id);
    if (was_enforced) {
        members_follow_timetable(table, true, schedule_id);
    }
}
