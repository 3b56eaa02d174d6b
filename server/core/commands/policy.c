/* The commands that set and delete a policy. A live grant keeps the terms under which it was granted, so neither
 * command changes a grant. After `slots` is lowered, a schedule can therefore have more grants than slots. */
#include "base/min_max.h"
#include "core/commands/apply.h"
#include "core/model/feature_version.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/group.h"
#include "core/store/removals.h"
#include "core/store/retention.h"
#include "core/store/table.h"
#include "core/store/view.h"

static const char *field_out_of_bounds(const struct put_schedule_command *command)
{
    if (command->schedule_id.len < 1 || command->schedule_id.len > LIMIT_NAME_BYTES) {
        return "schedule_id";
    }
    return policy_field_out_of_range(&command->policy);
}

static bool put_names_missing_group(const struct lock_table *table, struct slice name)
{
    return slice_is_present(name) && groups_find(table, name) == nullptr;
}

void apply_put_schedule(struct lock_table *table, bool no_growth, const struct put_schedule_command *command,
                        struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    const char *field = field_out_of_bounds(command);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
        return;
    }
    if (put_names_missing_group(table, command->policy.group)) {
        outcome->code = OUTCOME_UNKNOWN_GROUP;
        outcome->has_group = true;
        outcome->group.name = text_keep(table->deleted.name, command->policy.group);
        return;
    }
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    if (!draft->image.has_policy) {
        draft->image.has_policy = true;
        draft->image.policy.created_ms = table->numbers.now_ms;
    }
    draft->image.policy.policy = command->policy;
    draft_set_forgetting(draft, table->numbers.now_ms);
    if (!table_draft_fits(table, handle, no_growth)) {
        outcome->code = OUTCOME_CAPACITY;
        return;
    }
    table_keep(table, handle, draft);
    outcome->has_policy = true;
    outcome->policy = policy_view_of(table, draft);
    event_tell_policy(table, &outcome->policy, false);
}

void apply_delete_schedule(struct lock_table *table, const struct delete_schedule_command *command,
                           struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    bool ends_removal = removals_drop(table, command->schedule_id);
    /* If the job has no policy but was recorded as removed from all hosts, deleting that record counts as a success.
     * The response then shows the default policy, which was in force. */
    if (ends_removal && !draft->image.has_policy) {
        outcome->has_policy = true;
        outcome->policy = (struct policy_view){.schedule_id = text_keep(table->deleted.id, command->schedule_id),
                                               .policy = *rules_default_policy(table->numbers.rules_version),
                                               .overdue_ms = UINT64_MAX};
        return;
    }
    if (!draft->image.has_policy) {
        outcome->code = OUTCOME_NOT_FOUND;
        return;
    }
    /* The outcome shows the deleted policy, so its texts are copied before the table frees them. */
    outcome->has_policy = true;
    outcome->policy = policy_view_of(table, draft);
    struct table_deleted *deleted = &table->deleted;
    struct policy *policy = &outcome->policy.policy;
    outcome->policy.schedule_id = text_keep(deleted->id, draft->image.id);
    policy->description = text_keep(deleted->text, policy->description);
    policy->group = text_keep(deleted->name, policy->group);
    event_tell_policy(table, &outcome->policy, true);
    draft->image.has_policy = false;
    draft->image.policy = (struct policy_image){0};
    table_keep_unless_empty(table, handle, draft);
}

/* A host doesn't know the policy, so an admin who raises its estimate or margin must not lock the host out. The host
 * answers only for its own estimate and the default margin, or the policy's margin if that is smaller. */
uint64_t policy_lengthen_ttl_ms(const struct ttl_terms *terms, uint64_t ttl_ms)
{
    if (ttl_ms >= terms->minimum_ms || terms->minimum_ms > terms->maximum_ms) {
        return ttl_ms;
    }
    uint64_t own_minimum_ms = terms->own_estimate_ms + MIN(terms->margin_ms, LIMIT_DEFAULT_MARGIN_MS);
    return ttl_ms >= own_minimum_ms ? terms->minimum_ms : ttl_ms;
}
