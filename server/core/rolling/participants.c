/* Stores a schedule's constraints, and lets schedules join and leave rolling jobs (see participants.h). */
#include "core/rolling/participants.h"

#include "core/ledger/declare.h"
#include "core/ledger/declarers.h"
#include "core/ledger/view.h"
#include "core/model/feature_version.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/fleet.h"
#include "core/store/group.h"
#include "core/store/index.h"
#include "core/store/job.h"
#include "core/store/retention.h"

/* ---- the job's enforced timetable ---- */

static bool find_enforced(const struct lock_table *table, struct slice job, struct timetable_plan *plan)
{
    return slice_is_present(job) && lock_table_plan(table, job, plan) && plan->definition.is_enforced;
}

/* Whether `job` has an enforced timetable that the participant in the draft lacks. If so, `copy` is filled with the
 * command that installs it. */
static bool needs_copy(const struct lock_table *table, struct slice job, struct put_timetable_command *copy)
{
    struct timetable_plan plan;
    if (!find_enforced(table, job, &plan)) {
        return false;
    }
    *copy = (struct put_timetable_command){.declaration = {.definition = plan.definition, .is_admin = true},
                                           .facts.declared_next_s = plan.next_s};
    return timetable_compare(table, copy->holder, &copy->declaration) == DECLARATION_DECLARED;
}

static void tell_timetable(struct lock_table *table)
{
    const struct timetable_plan plan = timetable_plan_of(&table->draft);
    event_tell_timetable(table, &plan, false);
}

void participants_follow_timetable(struct lock_table *table, bool no_growth, struct slice job)
{
    struct timetable_plan plan;
    bool is_enforced = find_enforced(table, job, &plan);
    struct pool_walk walk = {.pool = pool_of(POOL_PARTICIPANT, job)};
    for (const struct pool_entry *participant; (participant = pool_walk_next(table, &walk)) != nullptr;) {
        struct table_handle *handle = table_open_draft(table, participant->id);
        struct timetable_definition *own = &table->draft.image.timetable.definition;
        struct put_timetable_command copy;
        if (!is_enforced && own->is_enforced) {
            own->is_enforced = false;
            tell_timetable(table);
            declarers_recall(table);
            table_keep(table, handle, &table->draft);
        } else if (needs_copy(table, job, &copy) && timetable_install(table, handle, no_growth, &copy)) {
            table_keep(table, handle, &table->draft);
        }
    }
}

/* ---- removal from a job ---- */

static void leave(struct lock_table *table, struct table_handle *handle)
{
    if (table->draft.image.has_timetable) {
        timetable_delete(table);
    }
    table->draft.image.rolling.participation = PARTICIPATION_NONE;
    table_keep_unless_empty(table, handle, &table->draft);
}

void participant_forget(struct lock_table *table, struct slice schedule_id, bool has_vanished)
{
    struct table_handle *handle = table_open_draft(table, schedule_id);
    struct schedule_image *image = &table->draft.image;
    const struct slice job = schedule_job(image);
    image->rolling.has_vanished = has_vanished && table->numbers.rules_version >= RULES_VERSION_VANISHED_HOSTS;
    if (pool_count(table, pool_of(POOL_PARTICIPANT, job), 0) == 1 && job_runs_only_on_participants(table, job)) {
        image->rolling.participation = PARTICIPATION_PLACEHOLDER;
        table_keep(table, handle, &table->draft);
    } else {
        leave(table, handle);
    }
}

static const struct pool_mark *find_placeholder(const struct lock_table *table, struct slice job)
{
    return pool_first(table, pool_of(POOL_PLACEHOLDER, job), 0);
}

bool participants_drop_placeholder(struct lock_table *table, struct slice job)
{
    const struct pool_mark *placeholder = find_placeholder(table, job);
    if (placeholder == nullptr) {
        return false;
    }
    leave(table, table_open_draft(table, placeholder->entry->id));
    return true;
}

/* ---- statements of constraints ---- */

/* Returns the holder's declarer entry if the hash of constraints in that entry does not match the command's
 * constraints. Otherwise returns NULL. */
static const struct declarer_image *outdated_declarer(const struct lock_table *table,
                                                      const struct put_timetable_command *command)
{
    const struct declarer_image *own = declarers_find(&table->draft.image.timetable, command->holder);
    return own != nullptr && own->constraints_hash != constraints_hash(&command->constraints) ? own : nullptr;
}

bool statement_is_private(const struct lock_table *table, const struct put_timetable_command *command,
                          enum statement_source source)
{
    const struct schedule_image *image = &table->draft.image;
    bool joins = slice_is_present(command->constraints.job) && image->rolling.participation != PARTICIPATION_ACTIVE;
    if (table->numbers.rules_version < RULES_VERSION_PARENTS || joins || !slice_is_present(command->holder) ||
        !job_has_agent_up(table, image->id)) {
        return false;
    }
    return source == STATED_BY_ACQUIRE || agents_tally(table, command->holder, image->id, slice_of(nullptr)).n_up == 0;
}

struct statement statement_judge(const struct lock_table *table, const struct put_timetable_command *command,
                                 enum statement_source source)
{
    const struct rolling_image *rolling = &table->draft.image.rolling;
    const struct constraints *stored = &rolling->constraints;
    struct constraints stated = command->constraints;
    if (!command->has_constraints) {
        return (struct statement){.constraints = *stored, .has_no_effect = true};
    }
    const char *field = constraints_field_out_of_range(&stated, command->schedule_id, command->holder);
    /* A schedule that has named a rolling job stays with that job. Empty constraints are then ignored, and other
     * constraints that don't name the job are refused. */
    bool leaves_job = slice_is_present(stored->job) && !slice_equal(stored->job, stated.job);
    if (field != nullptr || (leaves_job && !constraints_are_empty(&stated))) {
        return (struct statement){.constraints = *stored, .bad_field = field != nullptr ? field : "job"};
    }
    if (statement_is_private(table, command, source)) {
        return (struct statement){.constraints = *stored, .has_no_effect = true};
    }
    /* Outside rolling jobs, while another active host has declared different constraints, a host that omits `group` or
     * `after` does not remove the stored value. */
    if (declarers_want_other_constraints(table, command->holder, constraints_hash(&stated)) &&
        !slice_is_present(stated.job)) {
        stated.group = slice_is_present(stated.group) ? stated.group : stored->group;
        stated.after = slice_is_present(stated.after) ? stated.after : stored->after;
    }
    struct put_timetable_command copy;
    struct statement statement = {.constraints = leaves_job ? *stored : stated};
    statement.is_change = !constraints_equal(stored, &statement.constraints) ||
                          (slice_is_present(stated.job) &&
                           (rolling->participation != PARTICIPATION_ACTIVE || needs_copy(table, stated.job, &copy)));
    statement.has_no_effect = !statement.is_change && outdated_declarer(table, command) == nullptr &&
                              find_placeholder(table, command->schedule_id) == nullptr;
    return statement;
}

/* Returns the name of the limit that storing the draft with its new constraints would exceed, or NULL if there is
 * none. */
static const char *exceeded_limit(const struct lock_table *table, const struct table_handle *handle,
                                  const struct put_timetable_command *command)
{
    const struct rolling_image *rolling = &table->draft.image.rolling;
    const struct slice group = rolling->constraints.group;
    if (handle == nullptr && table_quota_is_reached(table, command->quota_prefixes, command->max_schedules)) {
        return "max_schedules";
    }
    if (rolling->participation == PARTICIPATION_NONE &&
        pool_count(table, pool_of(POOL_PARTICIPANT, rolling->constraints.job), 0) >= LIMIT_JOB_HOSTS) {
        return "hosts";
    }
    bool needs_group = slice_is_present(group) && groups_find(table, group) == nullptr;
    return needs_group && table->groups.by_name.count >= LIMIT_GROUPS ? "groups" : nullptr;
}

/* Creates the group that the draft's constraints name, if it does not exist, and copies the job's enforced timetable
 * into the draft, if the draft lacks it. A new group gets one slot, and no event announces the group. Returns false if
 * the table has no room. */
static bool provide(struct lock_table *table, const struct table_handle *handle, bool no_growth)
{
    const struct constraints *constraints = &table->draft.image.rolling.constraints;
    const struct group_image group = {.name = constraints->group, .slots = 1, .is_implicit = true};
    bool needs_group = slice_is_present(group.name) && groups_find(table, group.name) == nullptr;
    if (needs_group) {
        if (no_growth || !table_has_room(table, (struct table_growth){.bytes = group_image_count_bytes(&group)})) {
            return false;
        }
        groups_add(table, &group);
    }
    struct put_timetable_command copy;
    bool copies = needs_copy(table, constraints->job, &copy);
    bool fits =
        copies ? timetable_install(table, handle, no_growth, &copy) : table_draft_fits(table, handle, no_growth);
    if (!fits && needs_group) {
        groups_remove(table, groups_find(table, group.name));
    } else if (fits && !copies && table->draft.image.has_timetable) {
        tell_timetable(table);
    }
    return fits;
}

bool statement_apply(struct lock_table *table, bool no_growth, const struct put_timetable_command *command,
                     enum statement_source source, struct outcome *outcome)
{
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    struct rolling_image *rolling = &table->draft.image.rolling;
    const struct statement statement = statement_judge(table, command, source);
    if (statement.bad_field != nullptr) {
        *outcome = (struct outcome){.code = OUTCOME_INVALID_FIELD, .field = statement.bad_field};
        return false;
    }
    if (timetable_lacks_policy(table, command)) {
        outcome->code = OUTCOME_FORBIDDEN;
        return false;
    }
    if (!statement.is_change) {
        return !statement.has_no_effect && participants_drop_placeholder(table, command->schedule_id);
    }
    rolling->constraints = statement.constraints;
    const char *limit = exceeded_limit(table, handle, command);
    if (limit != nullptr || !provide(table, handle, no_growth)) {
        *outcome = (struct outcome){.code = OUTCOME_CAPACITY, .field = limit};
        return false;
    }
    bool joins = slice_is_present(rolling->constraints.job) && rolling->participation != PARTICIPATION_ACTIVE;
    if (joins && table->numbers.rules_version >= RULES_VERSION_ROLLOUT && table->numbers.wall_ms > 0) {
        rolling->joined_wall_ms = table->numbers.wall_ms;
    }
    rolling->has_vanished = false;
    rolling->participation = slice_is_present(rolling->constraints.job) ? PARTICIPATION_ACTIVE : PARTICIPATION_NONE;
    table_keep_unless_empty(table, handle, &table->draft);
    (void)participants_drop_placeholder(table, slice_is_present(command->constraints.job) ? command->constraints.job
                                                                                          : command->schedule_id);
    return true;
}

bool statement_record_declarer(struct lock_table *table, const struct put_timetable_command *command,
                               enum statement_source source)
{
    struct table_handle *handle = table_open_draft(table, command->schedule_id);
    const struct declarer_image *own =
        statement_is_private(table, command, source) ? nullptr : outdated_declarer(table, command);
    if (own != nullptr) {
        table->draft.declarers[own - table->draft.declarers].constraints_hash = constraints_hash(&command->constraints);
        table_keep(table, handle, &table->draft);
    }
    return own != nullptr;
}
