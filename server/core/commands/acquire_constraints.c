/* The checks of an acquire that look beyond its own schedule: halts, drains, parents, and the slots of its job and
 * group. acquire_decide has their order. */
#include "core/commands/acquire.h"
#include "core/ledger/blocker_message.h"
#include "core/ledger/declare.h"
#include "core/ledger/parents.h"
#include "core/model/ledger.h"
#include "core/rolling/participants.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"
#include "core/store/group.h"
#include "core/store/index.h"
#include "core/store/job.h"
#include "core/store/job_halt.h"
#include "core/store/slab.h"
#include "core/store/view.h"

/* Refuses with `code`, and records the job and host that block the acquire. Their names are copied, because storing the
 * refusal may free the memory that they point into. */
static bool refuse_blocked(struct acquisition *acquisition, enum outcome_code code, struct slice job, struct slice host)
{
    struct table_blocker *texts = &acquisition->table->blocker;
    acquisition->code = code;
    acquisition->blocking_job = text_keep(texts->job, job);
    acquisition->blocking_host = text_keep(texts->host, host);
    return true;
}

bool acquire_refuses_request(struct acquisition *acquisition, bool applies, enum outcome_code code)
{
    return applies &&
           refuse_blocked(acquisition, code, schedule_job(&acquisition->draft->image), acquisition->command->holder);
}

bool acquire_refuses_halt(struct acquisition *acquisition)
{
    const struct job_halt halt = job_find_halt(acquisition->table, schedule_job(&acquisition->draft->image),
                                               &acquisition->in_force, acquisition->command->holder);
    return halt.code != OUTCOME_DONE && refuse_blocked(acquisition, halt.code, halt.entry->job, halt.host);
}

/* ---- the host ---- */

bool acquire_refuses_drain(struct acquisition *acquisition)
{
    if (schedule_is_notifier(acquisition->table, &acquisition->draft->image)) {
        return false;
    }
    acquisition->drain = drains_find(acquisition->table, acquisition->command->holder);
    return refuse_if(acquisition->drain != nullptr, acquisition, OUTCOME_DRAINED);
}

/* Only a participant's own host may acquire JOB@HOST, because the run of another holder would count as that host's. */
bool acquire_refuses_other_host(struct acquisition *acquisition)
{
    const struct schedule_image *image = &acquisition->draft->image;
    const struct slice host = participant_host(image->id, image->rolling.constraints.job);
    if (!slice_is_present(host) || slice_equal(host, acquisition->command->holder)) {
        return false;
    }
    acquisition->field = "holder";
    return refuse(acquisition, OUTCOME_INVALID_FIELD);
}

/* Returns the schedule's own constraints for this acquire. Normally those are the stored ones, which a preview first
 * updates in the draft. If the request's constraints aren't stored (statement_is_private), they apply to this acquire
 * only, and the stored ones supply a missing `group` or `after`. A stored stage always wins, because the other
 * participants rely on it. */
struct constraints acquire_own_constraints(struct acquisition *acquisition)
{
    struct constraints *stored = &acquisition->draft->image.rolling.constraints;
    if (!acquisition->command->has_constraints) {
        return *stored;
    }
    const struct put_timetable_command put = acquire_as_put(acquisition->command);
    if (acquisition->is_preview) {
        const struct statement statement = statement_judge(acquisition->table, &put, STATED_BY_ACQUIRE);
        *stored = statement.constraints;
        acquisition->restates = !statement.has_no_effect;
    }
    struct constraints own = put.constraints;
    if (acquisition->restates || constraints_are_empty(&own) ||
        !statement_is_private(acquisition->table, &put, STATED_BY_ACQUIRE)) {
        return *stored;
    }
    own.group = slice_is_present(own.group) ? own.group : stored->group;
    own.after = slice_is_present(own.after) ? own.after : stored->after;
    if (stored->staging != STAGING_NONE) {
        own.staging = stored->staging;
        own.stage = stored->stage;
    }
    return own;
}

/* ---- parents ---- */

/* The parents are judged at the instant of the requested firing or trigger. If the acquire names neither, `at_s` is 0,
 * and the instant that the leader has put into the command's `parents` applies. */
bool acquire_find_parents(const struct acquisition *acquisition, struct parent_query *query)
{
    if (!slice_is_present(acquisition->in_force.after)) {
        return false;
    }
    const struct occurrence_key *key = &acquisition->key;
    bool is_recordable = key->is_instant && key->instant.seconds > 0 && key->instant.seconds < FIRING_NEVER_S;
    parents_find_plans(acquisition->table, acquisition->in_force.after, query);
    query->at_s = is_recordable ? key->instant.seconds : acquisition->trigger.planned_s;
    return true;
}

static bool came_due_in_pause(const struct acquisition *acquisition)
{
    size_t position =
        slice_is_present(acquisition->key.name) ? ledger_find(acquisition->draft, &acquisition->key) : LEDGER_NONE;
    const struct firing_image *record = position != LEDGER_NONE ? &acquisition->draft->firings[position] : nullptr;
    return record != nullptr && record->reason == FIRING_REASON_FROZEN && !record->is_paused_later;
}

/* Refuses unless all parents have succeeded. A failed host's retry is exempt, because the parents had succeeded for the
 * run that failed. So the retry that would end a halt never waits for a parent that the same halt blocks. */
bool acquire_refuses_parents(struct acquisition *acquisition)
{
    const struct parent_facts *facts = &acquisition->command->parents;
    struct parent_query query;
    if (acquisition->is_retry || !acquire_find_parents(acquisition, &query)) {
        return false;
    }
    if (facts->hash != query.hash || (query.at_s != 0 && facts->at_s != query.at_s)) {
        acquisition->code = OUTCOME_NOT_READY;
        return true;
    }
    struct slice parent = {0};
    const struct child_firing child = {facts, acquisition->trigger.number, acquisition->trigger.is_rerun,
                                       came_due_in_pause(acquisition)};
    enum outcome_code code = parents_judge(acquisition->table, &query, &child, &parent);
    return code != OUTCOME_DONE && refuse_blocked(acquisition, code, parent, acquisition->command->holder);
}

/* ---- slots ---- */

/* The slots of a rolling job or of a group. A slot is occupied by a grant, or by the turn pause that follows the
 * grant. */
struct slots {
    uint64_t limit;
    uint64_t held;
    struct pool turn_pauses;
};

/* Counts the job's participants whose hosts another job is rebooting. Drained hosts don't count. */
static uint64_t count_reboots(const struct acquisition *acquisition)
{
    return pool_count(acquisition->table, pool_of(POOL_REBOOTING, acquisition->in_force.job), 1);
}

/* A participant whose host another job is rebooting occupies one slot. With `on_error: stop`, under which an absent
 * participant would halt the job, the job has no slot at all during such a reboot. */
static struct slots slots_of_job(const struct acquisition *acquisition)
{
    const struct constraints *in_force = &acquisition->in_force;
    uint64_t n_reboots = count_reboots(acquisition);
    return (struct slots){in_force->halts && n_reboots > 0 ? 0 : job_parallel(acquisition->table, in_force),
                          job_count_grants(acquisition->table, in_force->job) + n_reboots,
                          pool_of(POOL_TURN_PAUSE_END, in_force->job)};
}

/* A group that doesn't exist yet has one free slot, since the grant creates it that way. */
static struct slots slots_of_group(const struct lock_table *table, struct slice name)
{
    const struct table_group *group = groups_find(table, name);
    return (struct slots){group == nullptr ? 1 : group->slots, group == nullptr ? 0 : group->use->held,
                          pool_of(POOL_GROUP_TURN_PAUSE_END, name)};
}

static uint64_t count_free(const struct lock_table *table, struct slots slots)
{
    uint64_t taken = slots.held + pool_count(table, slots.turn_pauses, table->numbers.now_ms + 1);
    return slots.limit > taken ? slots.limit - taken : 0;
}

uint64_t acquire_count_job_slots(const struct acquisition *acquisition)
{
    return slice_is_present(acquisition->in_force.job) ? count_free(acquisition->table, slots_of_job(acquisition))
                                                       : UINT64_MAX;
}

uint64_t acquire_count_group_slots(const struct lock_table *table, struct slice group)
{
    return slice_is_present(group) ? count_free(table, slots_of_group(table, group)) : UINT64_MAX;
}

uint64_t acquire_count_shared_slots(const struct acquisition *acquisition)
{
    uint64_t of_job = acquire_count_job_slots(acquisition);
    uint64_t of_group = acquire_count_group_slots(acquisition->table, acquisition->in_force.group);
    return of_job < of_group ? of_job : of_group;
}

static bool refuse_turn_pause(struct acquisition *acquisition, enum turn_pause cause, uint64_t end_ms)
{
    acquisition->code = OUTCOME_TURN_PAUSE;
    acquisition->turn_pause = cause;
    acquisition->remaining_ms = end_ms - acquisition->table->numbers.now_ms;
    return true;
}

static bool refuses_slots(struct acquisition *acquisition, struct slots slots, enum outcome_code if_full)
{
    const struct lock_table *table = acquisition->table;
    if (slots.held >= slots.limit) {
        acquisition->code = if_full;
        return true;
    }
    return count_free(table, slots) == 0 &&
           refuse_turn_pause(acquisition, TURN_PAUSE_SHARED,
                             pool_first(table, slots.turn_pauses, table->numbers.now_ms + 1)->value);
}

bool acquire_refuses_shared_slots(struct acquisition *acquisition)
{
    const struct constraints *in_force = &acquisition->in_force;
    uint64_t pause_end_ms = acquisition->draft->image.rolling.pause_end_ms;
    if (pause_end_ms > acquisition->table->numbers.now_ms) {
        return refuse_turn_pause(acquisition, TURN_PAUSE_OWN, pause_end_ms);
    }
    if (slice_is_present(in_force->job) &&
        refuses_slots(acquisition, slots_of_job(acquisition),
                      count_reboots(acquisition) > 0 ? OUTCOME_PARTICIPANT_REBOOTING : OUTCOME_JOB_FULL)) {
        return true;
    }
    /* The policy and the constraints name different groups, and a grant can take a slot of only one. */
    if (acquisition->has_two_groups) {
        acquisition->code = OUTCOME_INVALID_FIELD;
        acquisition->field = "group";
        return true;
    }
    if (!slice_is_present(in_force->group)) {
        return false;
    }
    acquisition->group = groups_find(acquisition->table, in_force->group);
    return refuses_slots(acquisition, slots_of_group(acquisition->table, in_force->group), OUTCOME_GROUP_FULL);
}

/* ---- the details of a refusal ---- */

struct blocker_view acquire_blocker_view(const struct acquisition *acquisition)
{
    enum outcome_code code = acquisition->code;
    const struct slice subject = outcome_is_of_parent(code) ? acquisition->blocking_job : acquisition->blocking_host;
    return (struct blocker_view){.job = acquisition->blocking_job,
                                 .host = acquisition->blocking_host,
                                 .message = blocker_message_write(acquisition->table->blocker.message, code, subject),
                                 .wall_ms = acquisition->table->numbers.wall_ms};
}

/* Fills the outcome when the acquire is refused because it has to wait for other participants. The outcome shows the
 * job's slots as if they were a group's, and the grants that hold them: first those of plain JOB, and then the
 * participants', oldest first. */
void acquire_show_full_job(const struct acquisition *acquisition, struct outcome *outcome)
{
    struct lock_table *table = acquisition->table;
    const struct slice job = schedule_job(&acquisition->draft->image);
    struct constraints in_force = acquisition->in_force;
    in_force.job = job; /* storing the refusal may have freed the text that `in_force.job` pointed to */
    uint32_t parallel = job_parallel(table, &in_force);
    outcome->has_group = true;
    outcome->group = (struct group_view){.name = job,
                                         .slots = parallel == PARALLEL_ALL ? LIMIT_GROUP_SLOTS : parallel,
                                         .held = job_count_grants(table, job),
                                         .schedules = pool_count(table, pool_of(POOL_PARTICIPANT, job), 0)};
    const struct table_handle *plain = table_find(table, job);
    if (plain != nullptr) {
        schedule_unpack(table_schedule(table, plain), &table->other);
        for (size_t i = 0; i < table->other.image.n_grants && i < LIMIT_GROUP_HOLDERS; i++) {
            outcome_add_group_holder(outcome, table, table->other.grants[i].token);
        }
    }
    struct pool_cursor at = pool_seek(table, pool_of(POOL_GRANT, job), 0);
    for (const struct pool_mark *mark;
         outcome->n_holders < LIMIT_GROUP_HOLDERS && (mark = pool_next(&at)) != nullptr;) {
        schedule_unpack(table_schedule_at(table, mark->entry->slot), &table->other);
        outcome_add_group_holder(outcome, table, mark->value);
    }
}
