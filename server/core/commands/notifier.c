/* Registers a schedule as a notifier's lock, and stores the notifier's state. See struct put_notifier_command. */
#include "core/commands/apply.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"
#include "core/store/index.h"
#include "core/store/pools.h"
#include "core/store/retention.h"
#include "core/store/view.h"

static const char *field_out_of_bounds(const struct put_notifier_command *command)
{
    if (command->schedule_id.len < 1 || command->schedule_id.len > LIMIT_NAME_BYTES) {
        return "schedule_id";
    }
    bool is_paired = slice_is_present(command->state) == (command->token != 0);
    return is_paired && command->state.len <= LIMIT_NOTIFIER_BYTES ? nullptr : "state";
}

static bool name_is_in_use(struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    bool is_rolling = slice_is_present(image->rolling.constraints.job) ||
                      pool_first(table, pool_of(POOL_NAMED, image->id), 0) != nullptr;
    return image->has_timetable || image->n_runs > 0 || ledger_exists(&table->draft) ||
           (table->numbers.rules_version >= RULES_VERSION_NOTIFIER_WORK && (image->has_policy || is_rolling));
}

/* True if the draft can hold a notifier's state. A notifier that has already stored a state may continue to, even if a
 * policy has since turned its schedule into a job. */
static bool keeps_state(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    return schedule_is_notifier(table, image) || (image->notifier_state.len > 0 && !image->has_timetable);
}

/* This function and the next change only the draft. They return false if there is no change to store. */
static bool register_lock(struct lock_table *table, const struct table_handle *handle,
                          const struct put_notifier_command *command, struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    if (keeps_state(table)) {
        outcome->repeated = true;
    } else if (name_is_in_use(table)) {
        outcome->code = OUTCOME_NAME_IN_USE;
    } else if (handle == nullptr && table_quota_is_reached(table, command->quota_prefixes, command->max_schedules)) {
        outcome->code = OUTCOME_CAPACITY;
        outcome->field = "max_schedules";
    } else {
        draft->image.is_notifier = true;
        draft_set_forgetting(draft, table->numbers.now_ms);
        return true;
    }
    return false;
}

static bool store_state(struct lock_table *table, const struct put_notifier_command *command, struct outcome *outcome)
{
    struct schedule_draft *draft = &table->draft;
    if (!keeps_state(table) || draft_find_grant(draft, command->token) == nullptr) {
        outcome->code = OUTCOME_LOCK_LOST;
    } else if (slice_is_present(command->bound_holder) &&
               !slice_equal(command->bound_holder, draft_find_run(draft, command->token)->holder)) {
        outcome->code = OUTCOME_FORBIDDEN;
    } else {
        draft->image.notifier_state = command->state;
        return true;
    }
    return false;
}

void apply_put_notifier(struct lock_table *table, bool no_growth, const struct put_notifier_command *command,
                        struct outcome *outcome)
{
    const char *field = field_out_of_bounds(command);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
        return;
    }
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    if (command->needs_policy && !table->draft.image.has_policy) {
        outcome->code = OUTCOME_FORBIDDEN;
        return;
    }
    if (command->token == 0 ? !register_lock(table, handle, command, outcome) : !store_state(table, command, outcome)) {
        return;
    }
    if (table_draft_fits(table, handle, no_growth)) {
        table_keep(table, handle, &table->draft);
    } else {
        outcome->code = OUTCOME_CAPACITY;
    }
}

bool draft_is_limited_notifier(const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    return table->numbers.rules_version >= RULES_VERSION_NOTIFIER_WORK &&
           (schedule_is_notifier(table, image) || image->notifier_state.len > 0);
}

uint64_t notifier_limit_ttl_ms(const struct lock_table *table, uint64_t ttl_ms, uint64_t minimum_ms)
{
    uint64_t most_ms = minimum_ms > LIMIT_NOTIFIER_TTL_MS ? minimum_ms : LIMIT_NOTIFIER_TTL_MS;
    return draft_is_limited_notifier(table) && ttl_ms > most_ms ? most_ms : ttl_ms;
}

bool lock_table_notifier(struct lock_table *table, struct slice schedule_id, struct slice *state)
{
    (void)table_open_draft(table, schedule_id);
    *state = table->draft.image.notifier_state;
    return keeps_state(table);
}
