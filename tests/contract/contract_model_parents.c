/* Whether the parents of a schedule let a firing start. */
#include "contract_model_private.h"

#include <string.h>

#define PAUSE_SEARCH_JOBS 64u
#define FIRINGS_ASSURED   16u /* a ledger with fewer records than this has never dropped one */

/* A parent's state for the child's firing. A rolling parent has the greatest verdict of its members. */
enum verdict { DRAINED, SKIPPED, SUCCEEDED, FROZEN, PENDING };

/* What a child's firing asks of one parent. */
struct question {
    int64_t instant_s;                   /* the parent's last planned instant; 0: none */
    const struct contract_firing *child; /* the child's trigger; NULL: none */
    bool omits_paused_hosts;
};

static bool stands_in_for(const struct contract_firing *record, int64_t instant_s)
{
    return record->trigger != 0 && record->planned_s >= instant_s &&
           (record->rerun_of_s == 0 || record->rerun_of_s == instant_s);
}

/* Whether `record` is an earlier trigger of the parent that the child's trigger follows. A rerun of the child
 * follows only a rerun of the parent. */
static bool precedes_child(const struct contract_firing *record, struct question question)
{
    return question.child != nullptr && stands_in_for(record, question.instant_s) &&
           record->trigger < question.child->trigger && (question.child->rerun_of_s == 0 || record->rerun_of_s != 0);
}

/* Returns the record of the parent's firing that the child depends on, or NULL. */
static const struct contract_firing *record_of(struct contract_schedule *schedule, struct question question)
{
    bool takes_newest = question.instant_s == 0;
    for (size_t i = 0; i < schedule->n_firings; i++) {
        takes_newest &= !precedes_child(&schedule->firings[i], question);
    }
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        if (takes_newest ? at->trigger != 0 : precedes_child(at, question)) {
            return at;
        }
    }
    const struct contract_firing *record = model_ledger_at(schedule, question.instant_s);
    return record != nullptr ? record : model_ledger_range_around(schedule, question.instant_s);
}

/* Whether a trigger that stands in for the instant has succeeded. If `record` is a trigger, only newer ones count.
 * `record` may be NULL. */
static bool was_made_up_for(const struct contract_schedule *schedule, const struct contract_firing *record,
                            int64_t instant_s)
{
    const struct contract_firing *end =
        record != nullptr && record->trigger != 0 ? record : schedule->firings + schedule->n_firings;
    for (const struct contract_firing *at = schedule->firings; at < end; at++) {
        if (stands_in_for(at, instant_s) && model_firing_is(at, "succeeded")) {
            return true;
        }
    }
    return false;
}

static bool has_later_success(const struct contract_schedule *schedule, int64_t instant_s)
{
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        if (at->trigger == 0 && at->planned_s >= instant_s && model_firing_is(at, "succeeded")) {
            return true;
        }
    }
    return false;
}

/* Whether a member without a record of the instant joined its job after that instant. */
static bool has_joined_since(const struct contract_schedule *member, int64_t instant_s)
{
    bool has_older_record = member->n_firings > 0 && member->firings[member->n_firings - 1].planned_s < instant_s;
    return member->rolling.is_member && (has_older_record ? member->timetable.changed_wall_ms > instant_s * 1000
                                                          : member->n_firings < FIRINGS_ASSURED);
}

/* Whether a run of the instant, of a rerun of it, or of `record` holds a lock. */
static bool is_locked(struct contract_schedule *schedule, const struct contract_firing *record, int64_t instant_s)
{
    for (const struct contract_run *run = schedule->runs; run < schedule->runs + schedule->n_runs; run++) {
        const struct contract_firing *of = run->has_slot ? model_ledger_find(schedule, run->body.occurrence) : nullptr;
        if (of != nullptr &&
            (of == record || (instant_s != 0 && (of->trigger == 0 ? of->planned_s : of->rerun_of_s) == instant_s))) {
            return true;
        }
    }
    return false;
}

static enum verdict verdict_of(const struct contract_firing *record)
{
    if (record == nullptr || !(model_firing_is(record, "open") || model_firing_is(record, "missed"))) {
        return record != nullptr && model_firing_is(record, "succeeded") ? SUCCEEDED : PENDING;
    }
    return model_text_equal(record->reason, "skipped")   ? SKIPPED
           : model_text_equal(record->reason, "frozen")  ? FROZEN
           : model_text_equal(record->reason, "drained") ? DRAINED
                                                         : PENDING;
}

/* Whether the member has not tried the firing, and its host is paused or was refused for that. `record` may be NULL. */
static bool is_left_to_pause(const struct contract_model *model, const struct contract_schedule *member,
                             const struct contract_firing *record)
{
    bool is_paused = model_has_host_pause(model, member);
    return record == nullptr
               ? is_paused
               : record->attempts == 0 && !record->is_forced && (is_paused || model_firing_is_host_paused(record));
}

/* Returns the verdict for one schedule of a parent. `is_excused` means that the schedule need not have run. */
static enum verdict judge_schedule(struct contract_model *model, struct contract_schedule *schedule,
                                   struct question question, bool is_excused)
{
    int64_t instant_s = question.instant_s;
    const struct contract_firing *record = record_of(schedule, question);
    bool is_unrecorded = record == nullptr && schedule->has_timetable && schedule->timetable.next_s > instant_s;
    enum verdict verdict = was_made_up_for(schedule, record, instant_s) ? SUCCEEDED : verdict_of(record);
    bool is_superseded = record != nullptr && record->is_excused;
    if (verdict != SUCCEEDED && (is_unrecorded || is_superseded) && has_later_success(schedule, instant_s)) {
        model->counts.parents_unrecorded++;
        verdict = SUCCEEDED;
    } else if (verdict != SUCCEEDED && (is_excused || (is_unrecorded && has_joined_since(schedule, instant_s)))) {
        model->counts.parents_joined += !is_excused;
        verdict = DRAINED;
    }
    model->counts.parents_by_trigger += record != nullptr && precedes_child(record, question);
    if (verdict != PENDING &&
        (verdict == DRAINED ? model_live(schedule) > 0 : is_locked(schedule, record, instant_s))) {
        model->counts.parents_locked++;
        return PENDING;
    }
    bool is_omitted = question.omits_paused_hosts && verdict > SUCCEEDED && !is_locked(schedule, record, instant_s) &&
                      is_left_to_pause(model, schedule, record);
    bool is_resumed = is_omitted && !model_has_host_pause(model, schedule) && model_firing_is(record, "open") &&
                      !model_firing_is_granted(record) && !record->is_given_up;
    return is_resumed || (is_omitted && model_live(schedule) > 0) ? PENDING : is_omitted ? DRAINED : verdict;
}

struct judgement {
    enum verdict verdict;
    const char *id; /* the first schedule with this verdict */
};

/* Plain JOB and former members count while they hold a lock. */
static struct judgement judge_members(struct contract_model *model, const char *job, struct question question)
{
    const struct model_schedules all = model_schedules_of(model, job);
    struct judgement first = {.verdict = DRAINED};
    for (size_t i = 0; i < all.n; i++) {
        struct contract_schedule *at = all.at[i];
        if (!at->rolling.is_member && model_live(at) == 0) {
            continue;
        }
        enum verdict own =
            judge_schedule(model, at, question, !at->rolling.is_member || model_is_drained_member(model, at));
        if (own > first.verdict && (own == PENDING || !model_text_equal(at->id, job))) {
            first = (struct judgement){own, at->id};
        }
    }
    return first;
}

static struct judgement judge_parent(struct contract_model *model, const char *id, struct question question)
{
    struct contract_schedule *plain = model_schedule(model, id);
    if (!model_has_timetabled_member(model, id) && (plain == nullptr || !plain->has_timetable)) {
        return (struct judgement){.verdict = PENDING};
    }
    if (model_members(model, id).n == 0) {
        return (struct judgement){judge_schedule(model, plain, question, false), id};
    }
    /* Paused hosts count only if the whole job is paused, or if no other host takes part. */
    struct question of_others = question;
    of_others.omits_paused_hosts = model_freeze_of(model, id) == nullptr;
    const struct judgement others = judge_members(model, id, of_others);
    return others.verdict >= SUCCEEDED ? others : judge_members(model, id, question);
}

/* Whether the child's firing came due during the parent's pause. Only such a firing is excused. After the pause has
 * ended, the reason in the child's own record shows this. */
static bool came_due_in_pause(struct contract_model *model, const struct model_turn *turn, const char *paused_id,
                              int64_t instant_s)
{
    struct contract_schedule *child = model_schedule(model, turn->command->name);
    const struct contract_firing *record = child == nullptr ? nullptr : model_ledger_find(child, turn->occurrence);
    const struct contract_freeze *pause = model_freeze_of(model, paused_id);
    int64_t due_s = turn->command->parents.at_s;
    return due_s == instant_s || (pause != nullptr && pause->created_wall_ms / 1000 <= due_s) ||
           (record != nullptr && record->reason != nullptr && model_text_equal(record->reason, "frozen") &&
            !record->is_paused_later);
}

static int64_t reference_of(const struct model_turn *turn, const struct contract_firing *trigger)
{
    struct contract_instant instant = contract_instant_read(turn->occurrence);
    if (trigger != nullptr) {
        return trigger->rerun_of_s != 0 ? trigger->rerun_of_s : trigger->planned_s;
    }
    return instant.is_valid ? instant.s : turn->command->parents.at_s;
}

const char *model_refuse_for_parents(struct contract_model *model, const struct model_turn *turn,
                                     struct contract_answer *answer)
{
    const struct contract_command *command = turn->command;
    const struct contract_parent_facts *facts = &command->parents;
    const struct contract_firing *trigger = model_trigger_named(model_schedule(model, command->name), turn->occurrence);
    if (turn->in_force.after[0] != '\0' && (!facts->is_current || facts->at_s != reference_of(turn, trigger))) {
        return "not_ready";
    }
    const char *refusal = nullptr;
    bool is_pending = false;
    size_t n = 0;
    for (const char *line = turn->in_force.after; *line != '\0'; line = strchr(line, '\n') + 1) {
        char parent[CONTRACT_TEXT] = "";
        memcpy(parent, line, strcspn(line, "\n"));
        REQUIRE(n < CONTRACT_PARENTS);
        const struct question question = {.instant_s = facts->instants_s[n++], .child = trigger};
        const struct judgement found = judge_parent(model, parent, question);
        bool is_unexcused = found.verdict == FROZEN && !came_due_in_pause(model, turn, found.id, question.instant_s);
        if (found.verdict == FROZEN && !is_unexcused) {
            return model_block(answer, (struct model_obstacle){"parent_frozen", parent, command->body.holder});
        }
        if (!is_pending && (found.verdict == PENDING || found.verdict == DRAINED || is_unexcused)) {
            is_pending = true;
            refusal = model_block(answer, (struct model_obstacle){"dependency", parent, command->body.holder});
        } else if (found.verdict != SUCCEEDED && refusal == nullptr) {
            const char *name = found.verdict == SKIPPED ? "parent_skipped" : "parent_frozen";
            refusal = model_block(answer, (struct model_obstacle){name, parent, command->body.holder});
        }
    }
    return refusal;
}

/* ---- what a tick knows of missed and paused parents ---- */

struct pause_search {
    const char *ticked_id; /* skipped if a cycle in `after` leads back to it */
    int64_t at_s;
    unsigned n_visited;
};

/* Returns the schedule whose timetable stands for the job: the first member that has one, or else plain JOB. Returns
 * NULL if that schedule has no timetable with a placed cursor. */
static struct contract_schedule *planner_of(struct contract_model *model, const char *job)
{
    const struct model_schedules members = model_members(model, job);
    struct contract_schedule *planner = model_schedule(model, job);
    for (size_t i = members.n; i > 0; i--) {
        planner = members.at[i - 1]->has_timetable ? members.at[i - 1] : planner;
    }
    return planner != nullptr && planner->has_timetable && planner->timetable.next_s != 0 ? planner : nullptr;
}

/* Returns the last planned firing at or before `at_s` if it has this verdict, or else NULL. */
static const struct contract_firing *last_firing_if(struct contract_model *model, struct contract_schedule *planner,
                                                    int64_t at_s, enum verdict verdict)
{
    for (const struct contract_firing *at = planner->firings; at < planner->firings + planner->n_firings; at++) {
        if (at->trigger == 0 && !at->is_unplanned && at->first_s <= at_s) {
            const struct question question = {.instant_s = at->planned_s < at_s ? at->planned_s : at_s};
            return judge_schedule(model, planner, question, false) == verdict ? at : nullptr;
        }
    }
    return nullptr;
}

bool model_follows_missed_parent(struct contract_model *model, const char *id, int64_t at_s)
{
    const struct contract_constraints in_force = contract_model_in_force(model, id);
    for (const char *line = in_force.after; *line != '\0'; line = strchr(line, '\n') + 1) {
        char parent[CONTRACT_TEXT] = "";
        memcpy(parent, line, strcspn(line, "\n"));
        struct contract_schedule *planner = planner_of(model, parent);
        const struct contract_firing *last = planner != nullptr && !model_text_equal(planner->id, id)
                                                 ? last_firing_if(model, planner, at_s, PENDING)
                                                 : nullptr;
        if (last != nullptr && model_firing_is(last, "missed") && !last->is_excused) {
            return true;
        }
    }
    return false;
}

static bool search_parents(struct contract_model *model, const char *id, struct pause_search *search,
                           char parent[CONTRACT_TEXT])
{
    const struct contract_constraints in_force = contract_model_in_force(model, id);
    for (const char *line = in_force.after; *line != '\0'; line = strchr(line, '\n') + 1) {
        memset(parent, 0, CONTRACT_TEXT);
        memcpy(parent, line, strcspn(line, "\n"));
        struct contract_schedule *planner = planner_of(model, parent);
        if (planner == nullptr || model_text_equal(planner->id, search->ticked_id) ||
            search->n_visited++ >= PAUSE_SEARCH_JOBS) {
            continue;
        }
        if (planner->timetable.next_s > search->at_s &&
            last_firing_if(model, planner, search->at_s, FROZEN) == nullptr) {
            continue;
        }
        const struct contract_freeze *pause = model_freeze_of(model, parent);
        bool is_paused = pause != nullptr && pause->created_wall_ms < search->at_s * 1000;
        char ancestor[CONTRACT_TEXT];
        if (is_paused || search_parents(model, planner->id, search, ancestor)) {
            return true;
        }
    }
    return false;
}

bool model_find_paused_parent(struct contract_model *model, const char *id, int64_t at_s, char parent[CONTRACT_TEXT])
{
    return search_parents(model, id, &(struct pause_search){.ticked_id = id, .at_s = at_s}, parent);
}
