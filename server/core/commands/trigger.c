/* trigger: an extra firing, planned now. Its number is a token, so no name is given twice, not even after a purge or a restore. */
#include "core/commands/apply.h"
#include "core/ledger/settle.h"
#include "core/ledger/view.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/retention.h"
#include "core/store/view.h"

static const char *field_out_of_bounds(const struct trigger_command *command)
{
    if (command->idempotency_key.len < 1 || command->idempotency_key.len > LIMIT_OCCURRENCE_BYTES) {
        return "idempotency_key";
    }
    if (command->actor.len > LIMIT_NAME_BYTES) {
        return "actor";
    }
    return command->reason.len > LIMIT_REASON_BYTES ? "reason" : NULL;
}

static const struct firing_image *find_by_key(struct schedule_draft *draft, uint64_t key)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        if (draft->firings[i].trigger != 0 && draft->firings[i].trigger_key == key) {
            return &draft->firings[i];
        }
    }
    return NULL;
}

static bool refuses(const struct lock_table *table, bool no_growth, struct outcome *outcome)
{
    const struct table_image *numbers = &table->numbers;
    const struct table_growth growth = {.bytes = COUNTED_FIRING_BYTES, .has_policy = table->draft.image.has_policy};
    if (!numbers->wall_is_agreed || numbers->wall_ms < 0 || numbers->wall_ms >= FIRING_NEVER_S * 1000) {
        outcome->code = OUTCOME_NOT_READY;
    } else if (ledger_count_triggers(&table->draft.image) >= LIMIT_TRIGGERS) {
        outcome->code = OUTCOME_CAPACITY;
        outcome->field = "triggers";
    } else if (no_growth || !table_has_room(table, growth) || numbers->next_token > LIMIT_NUMBER_MAX) {
        outcome->code = OUTCOME_CAPACITY;
    }
    return outcome->code != OUTCOME_DONE;
}

static void show_firing(struct lock_table *table, const struct firing_image *record, struct outcome *outcome)
{
    table->outcome_firing = firing_view_of(&table->draft, record);
    outcome->firing = &table->outcome_firing;
}

/* Tokens can be predicted, and a host may use any name as an occurrence. */
static bool name_is_used(struct lock_table *table, const struct firing_image *trigger)
{
    char name[FIRING_NAME_BYTES];
    const struct occurrence_key key = {.name = firing_name(trigger, name)};
    return table->numbers.rules_version >= RULES_VERSION_GUARDED_FUTURE &&
           draft_find_history(&table->draft, &key, table->numbers.rules_version).newest != NULL;
}

static struct firing_image new_trigger(struct lock_table *table, uint64_t key)
{
    int64_t wall_ms = table->numbers.wall_ms;
    struct firing_image record =
        firing_new(wall_ms / 1000, firing_trigger_window_end_ms(&table->draft.image.timetable.definition, wall_ms));
    do {
        record.trigger = table->numbers.next_token++;
    } while (record.trigger < LIMIT_NUMBER_MAX && name_is_used(table, &record));
    record.trigger_key = key;
    return record;
}

void apply_trigger(struct lock_table *table, bool no_growth, const struct trigger_command *command,
                   struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    const char *field = field_out_of_bounds(command);
    if (field != NULL) {
        outcome_refuse_field(outcome, field);
        return;
    }
    struct table_node *node = table_open_draft(table, command->schedule_id);
    if (!draft->image.has_timetable) {
        outcome->code = OUTCOME_NO_TIMETABLE;
        return;
    }
    uint64_t key = checksum_64(command->idempotency_key.base, command->idempotency_key.len);
    const struct firing_image *first = find_by_key(draft, key);
    if (first != NULL) {
        outcome->repeated = true;
        show_firing(table, first, outcome);
        return;
    }
    if (refuses(table, no_growth, outcome)) {
        return;
    }
    const struct firing_image record = new_trigger(table, key);
    (void)ledger_insert(draft, &record);
    draft->image.timetable.idle_since_s = 0;
    table_keep(table, node, draft);
    show_firing(table, &record, outcome);
    const struct firing_event event = {.view = *outcome->firing, .actor = command->actor, .reason = command->reason};
    event_tell_firing(table, EVENT_TRIGGERED, &event);
}
