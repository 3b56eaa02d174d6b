/* Previews an acquire on the leader, before it has a log entry: for the wait queue (lock_table_probe), for the facts
 * about its parents (lock_table_parents), and for refusals that need no entry (lock_table_refuses). A preview runs the
 * same checks as apply, but never stores the draft. */
#include "core/commands/acquire.h"
#include "core/commands/apply.h"
#include "core/ledger/declare.h"
#include "core/ledger/lost_periods.h"
#include "core/model/feature_version.h"
#include "core/store/downtime.h"
#include "core/store/draft.h"
#include "core/store/index.h"
#include "core/store/pools.h"
#include "core/store/slab.h"

static uint64_t count_free_slots(const struct acquisition *acquisition)
{
    uint64_t held = acquisition->draft->image.n_grants;
    uint64_t slots = acquire_count_own_slots(acquisition);
    uint64_t own = slots > held ? slots - held : 0;
    uint64_t shared = acquire_count_shared_slots(acquisition);
    return own < shared ? own : shared;
}

/* True if even a refusal of the acquire would change the state. This modifies the draft, but doesn't store it. */
static bool needs_entry(const struct acquisition *acquisition)
{
    const struct put_timetable_command put = acquire_as_put(acquisition->command);
    const struct traces traces = acquire_leave_traces(acquisition);
    return traces.is_mismatch || traces.is_refusal || traces.is_report || acquisition->restates ||
           (acquisition->command->declaration != nullptr &&
            timetable_would_change(acquisition->table, &put, acquisition->table->numbers.wall_ms));
}

void lock_table_probe(struct lock_table *table, const struct acquire_command *command, struct probe *probe)
{
    struct acquisition acquisition = {.table = table, .command = command, .is_preview = true};
    acquire_decide(&acquisition, false);
    *probe = (struct probe){
        .code = acquisition.code, .remaining_ms = acquisition.remaining_ms, .turn_pause = acquisition.turn_pause};
    probe->is_repeat = acquisition.code == OUTCOME_DONE && acquisition.repeated;
    if (acquisition.policy != nullptr) { /* NULL if the request was refused as malformed */
        probe->group = acquisition.in_force.group;
        probe->free_job_slots =
            slice_is_present(acquisition.in_force.job) ? acquire_count_shared_slots(&acquisition) : UINT64_MAX;
        probe->free_slots = acquisition.code == OUTCOME_DONE ? count_free_slots(&acquisition) : 0;
        probe->is_full = acquisition.code == OUTCOME_LOCK_HELD &&
                         acquisition.draft->image.n_grants >= acquire_count_own_slots(&acquisition);
        probe->round = acquisition.turn.round;
        probe->round_s = acquisition.turn.planned_s;
        probe->rank = probe->round != 0 ? acquire_rank(&acquisition) : 0;
        probe->needs_entry = needs_entry(&acquisition);
    }
}

bool lock_table_acquire_declares(struct lock_table *table, const struct acquire_command *command, int64_t wall_ms)
{
    const struct put_timetable_command put = acquire_as_put(command);
    (void)table_open_draft(table, command->schedule_id);
    return timetable_judge(table, &put, wall_ms).status == DECLARATION_DECLARED;
}

struct queue_names lock_table_queue_of(struct lock_table *table, const struct acquire_command *command)
{
    struct acquisition acquisition = {.table = table, .command = command, .is_preview = true};
    acquire_open(&acquisition);
    const struct slice job = acquisition.in_force.job;
    return (struct queue_names){slice_is_present(job) ? job : command->schedule_id, acquisition.in_force.group};
}

/* A cheap test that rules out parents for most acquires, so that they need no preview. */
static bool may_have_parents(const struct lock_table *table, const struct acquire_command *command)
{
    if (slice_is_present(command->constraints.after) || pools_are_empty(table)) {
        return slice_is_present(command->constraints.after);
    }
    const struct pool_entry *entry = pools_find(table, command->schedule_id);
    struct slice job = entry != nullptr ? entry->job : command->schedule_id;
    job = slice_is_present(command->constraints.job) ? command->constraints.job : job;
    return (entry != nullptr && slice_is_present(entry->rolling.constraints.after)) ||
           pool_first(table, pool_of(POOL_DEPENDENT, job), 0) != nullptr;
}

bool lock_table_parents(struct lock_table *table, const struct acquire_command *command, struct parent_query *query)
{
    if (!may_have_parents(table, command)) {
        return false;
    }
    struct acquisition acquisition = {.table = table, .command = command, .is_preview = true};
    acquire_decide(&acquisition, false);
    return acquire_find_parents(&acquisition, query);
}

/* ---- a refusal without a log entry ---- */

/* A cheap test for an acquire that will almost certainly be granted, so that most grants aren't decided twice. A
 * schedule whose `forget_ms` is set has no lock, policy or timetable that could refuse it. */
static bool is_likely_granted(struct lock_table *table, const struct acquire_command *command)
{
    if (slice_is_present(command->occurrence) || command->wants_firing || table->freezes.by_scope.count > 0 ||
        table->fleet.drains.count > 0 || command->has_constraints) {
        return false;
    }
    const struct table_handle *handle = table_find(table, command->schedule_id);
    return handle == nullptr || schedule_forget_ms(table_schedule(table, handle)) != 0;
}

/* Adds the status of the acquire's timetable declaration to the outcome. The declaration must be one that changes
 * nothing, and the draft must be open. */
static void show_declaration(const struct acquisition *acquisition, struct outcome *outcome)
{
    const struct put_timetable_command put = acquire_as_put(acquisition->command);
    enum declaration_status status = timetable_judge_command(acquisition->table, acquisition->handle, &put).status;
    if (status != DECLARATION_NONE) {
        outcome_set_declaration(outcome, acquisition->table, status);
    }
}

static bool refuses_now(struct lock_table *table, const struct acquire_command *command, struct outcome *outcome)
{
    struct acquisition acquisition = {.table = table, .command = command, .is_preview = true};
    acquire_decide(&acquisition, false);
    if (acquisition.code == OUTCOME_DONE || acquisition.code == OUTCOME_CAPACITY || needs_entry(&acquisition)) {
        return false;
    }
    if (outcome == nullptr) {
        return true;
    }
    *outcome = (struct outcome){0};
    if (table->numbers.rules_version >= RULES_VERSION_FIRINGS) {
        outcome->notes = acquire_notes_of(&acquisition);
    }
    acquire_show(&acquisition, outcome);
    if (command->declaration != nullptr) {
        show_declaration(&acquisition, outcome);
    }
    return true;
}

bool acquire_changes_nothing(struct lock_table *table, const struct apply_context *context,
                             const struct acquire_command *command, struct outcome *outcome)
{
    if (!acquire_is_well_formed(command) || (command->declaration != nullptr && acquire_declares_as_admin(command)) ||
        is_likely_granted(table, command)) {
        return false;
    }
    struct table_image *numbers = &table->numbers;
    const struct table_image before = *numbers;
    downtime_end_entry(numbers);
    numbers->now_ms = context->now_ms;
    numbers->wall_ms = context->wall_ms;
    numbers->wall_is_agreed = context->wall_is_agreed && numbers->rules_version >= RULES_VERSION_FIRINGS;
    lost_periods_end_by_now(numbers);
    bool is_refused = refuses_now(table, command, outcome);
    *numbers = before;
    return is_refused;
}
