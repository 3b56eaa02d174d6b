/* Hosts that disagree about a job's times: which of them runs the job, and what is stored about their requests. The
 * model leaves out the parts of a side that only status reads. */
#include "contract_model_private.h"

#include <string.h>
#include <strings.h>

static bool have_same_times(const struct contract_model *model, const struct contract_definition *a,
                            const struct contract_definition *b)
{
    struct contract_definition spelled = *a;
    if (strcasecmp(a->timezone, b->timezone) == 0) {
        model_text(spelled.timezone, b->timezone);
        spelled.rule = model->rule_of(&spelled);
    }
    return model_have_same_times(&spelled, b);
}

/* Returns the index of the side with the command's times, or n_sides. */
static size_t side_of(const struct contract_model *model, const struct contract_timetable *timetable,
                      const struct contract_command *command)
{
    size_t i = 0;
    while (i < timetable->n_sides &&
           !have_same_times(model, &command->declaration.definition, &timetable->sides[i].definition)) {
        i++;
    }
    return i;
}

/* False for a PUT, a trigger and a turn of a rolling job. */
static bool is_concerned(const struct contract_schedule *schedule, const struct contract_command *command)
{
    return command->kind == CONTRACT_ACQUIRE && command->has_declaration && schedule != nullptr &&
           schedule->has_timetable && schedule->rolling.constraints.job[0] == '\0' &&
           command->constraints.job[0] == '\0' && strncmp(command->body.occurrence, "trigger-", 8) != 0;
}

/* Returns the firing that the request means by its own timetable, or 0 if the facts name none or make no sense. */
static int64_t requested_s(const struct contract_facts *facts)
{
    const struct contract_own_firing *own = &facts->own;
    bool is_in_order = 0 <= own->previous_s && own->previous_s < own->instant_s && own->instant_s < own->next_s;
    return is_in_order && own->next_s <= CONTRACT_NEVER_S ? own->instant_s : 0;
}

/* ---- judging ---- */

static bool follows_two_runs(const struct contract_schedule *schedule, const struct contract_gap *gap)
{
    const struct contract_firing *latest = model_ledger_granted(schedule, gap->start_s);
    return latest != nullptr && (model_firing_is(latest, "running") || model_firing_is(latest, "succeeded")) &&
           model_ledger_granted(schedule, gap->earlier_s) != nullptr;
}

static bool is_within_half_a_period(const struct contract_facts *facts)
{
    int64_t distance_s = facts->own.instant_s - facts->gap.start_s;
    return 2 * distance_s <= facts->own.instant_s - facts->own.previous_s &&
           2 * distance_s <= facts->gap.end_s - facts->gap.start_s;
}

static bool was_previous_asked(const struct contract_model *model, const struct contract_timetable *timetable,
                               const struct contract_command *command)
{
    size_t i = side_of(model, timetable, command);
    int64_t previous_s = command->facts.own.previous_s;
    return i < timetable->n_sides && timetable->sides[i].first_s <= previous_s &&
           previous_s <= timetable->sides[i].asked_s;
}

/* Whether a firing has come due under the times in force, and the latest such firing was not granted. */
static bool was_latest_left_out(const struct contract_model *model, const struct contract_schedule *schedule)
{
    const struct contract_firing *latest = nullptr;
    for (size_t i = 0; i < schedule->n_firings; i++) {
        const struct contract_firing *firing = &schedule->firings[i];
        int64_t planned_ms = firing->planned_s * 1000;
        if (model_firing_is_planned(firing) && schedule->timetable.changed_wall_ms < planned_ms &&
            planned_ms <= model->wall_ms && (latest == nullptr || firing->planned_s > latest->planned_s)) {
            latest = firing;
        }
    }
    return latest != nullptr && !model_firing_is_granted(latest);
}

enum contract_verdict contract_model_verdict(const struct contract_model *model, const struct contract_command *command)
{
    const struct contract_schedule *schedule = model_schedule((struct contract_model *)model, command->name);
    const struct contract_facts *facts = &command->facts;
    if (!is_concerned(schedule, command)) {
        return CONTRACT_EXEMPT;
    }
    const struct contract_timetable *timetable = &schedule->timetable;
    if (have_same_times(model, &command->declaration.definition, &timetable->definition) ||
        model_ledger_granted(schedule, requested_s(facts)) != nullptr) {
        return CONTRACT_EXEMPT;
    }
    bool is_lacked = requested_s(facts) != 0 && facts->gap.rule == timetable->definition.rule;
    if (!timetable->definition.is_enforced) {
        bool is_second = is_lacked && follows_two_runs(schedule, &facts->gap) && is_within_half_a_period(facts) &&
                         was_previous_asked(model, timetable, command);
        return is_second ? CONTRACT_REFUSED : CONTRACT_WINS;
    }
    if (!is_lacked || command->body.occurrence[0] == '\0') {
        return CONTRACT_EXEMPT;
    }
    return was_latest_left_out(model, schedule) ? CONTRACT_STANDS_IN : CONTRACT_REFUSED;
}

/* ---- recording ---- */

size_t model_bytes_of_sides(const struct contract_timetable *timetable)
{
    size_t bytes = 0;
    for (const struct contract_side *side = timetable->sides; side < timetable->sides + timetable->n_sides; side++) {
        bytes += 64 + strlen(side->definition.cron) + strlen(side->definition.timezone) + strlen(side->holder);
    }
    return bytes;
}

static bool is_ahead(const struct contract_model *model, int64_t instant_s)
{
    return instant_s * 1000 > model->wall_ms + MODEL_AHEAD_MS;
}

static size_t due_first(const struct contract_timetable *timetable)
{
    size_t first = 0;
    for (size_t i = 0; i < timetable->n_sides; i++) {
        first = timetable->sides[i].next_s < timetable->sides[first].next_s ? i : first;
    }
    return first;
}

static bool has_missed(const struct contract_side *side, int64_t asked_s)
{
    return side->next_s < asked_s;
}

/* Returns the side that makes room for one whose firing at `asked_s` is asked for. */
static size_t side_to_evict(const struct contract_model *model, const struct contract_timetable *timetable,
                            int64_t asked_s)
{
    if (model->rules < 13) {
        return due_first(timetable);
    }
    enum { GONE, ASKED_ONCE, ANY };
    size_t last = MODEL_SIDES;
    for (int wanted = GONE; last == MODEL_SIDES; wanted++) {
        for (size_t i = 0; i < MODEL_SIDES; i++) {
            const struct contract_side *side = &timetable->sides[i];
            bool is_asked_once = side->first_s == side->asked_s;
            const bool is[] = {[GONE] = has_missed(side, asked_s) || (side->is_left && !is_asked_once),
                               [ASKED_ONCE] = is_asked_once,
                               [ANY] = true};
            last = is[wanted] && (last == MODEL_SIDES || side->next_s > timetable->sides[last].next_s) ? i : last;
        }
    }
    return last;
}

void model_record_side(struct contract_model *model, struct contract_schedule *schedule,
                       const struct contract_command *command, size_t most_bytes)
{
    struct contract_timetable *timetable = &schedule->timetable;
    int64_t asked_s = requested_s(&command->facts);
    if (!is_concerned(schedule, command) || asked_s == 0 || is_ahead(model, asked_s)) {
        return;
    }
    size_t n_before = timetable->n_sides;
    size_t i = side_of(model, timetable, command);
    bool is_known = i < n_before;
    bool evicts = i == MODEL_SIDES;
    struct contract_side *side = &timetable->sides[evicts ? side_to_evict(model, timetable, asked_s) : i];
    const struct contract_side before = *side;
    if (is_known && asked_s <= before.asked_s && !is_ahead(model, before.asked_s)) {
        return;
    }
    bool is_in_row = is_known && before.asked_s == command->facts.own.previous_s;
    *side = (struct contract_side){.definition = command->declaration.definition,
                                   .first_s = is_in_row ? before.first_s : asked_s,
                                   .asked_s = asked_s,
                                   .next_s = command->facts.own.next_s,
                                   .asked_wall_ms = model->wall_ms,
                                   .has_returned = is_in_row && (before.is_left || before.has_returned)};
    if (strcasecmp(side->definition.timezone, timetable->definition.timezone) == 0) {
        model_text(side->definition.timezone, timetable->definition.timezone);
        side->definition.rule = model->rule_of(&side->definition);
    }
    model_text(side->holder, command->body.holder);
    timetable->n_sides += !is_known && !evicts;
    if (model->no_growth && model_bytes_of_sides(timetable) > most_bytes) {
        *side = before;
        timetable->n_sides = n_before;
        return;
    }
    model->counts.sides_evicted += evicts;
}

/* ---- leaving ---- */

static bool agree(const struct contract_definition *a, const struct contract_definition *b)
{
    return model_say_the_same(a, b) || model_differ_only_in_marker(a, b);
}

void model_leave_side(const struct contract_model *model, struct contract_timetable *timetable,
                      const struct contract_definition *old, const struct contract_definition *successor)
{
    for (struct contract_side *side = timetable->sides; side < timetable->sides + timetable->n_sides; side++) {
        bool stays =
            !agree(&side->definition, old) ||
            (successor != nullptr && (side->has_returned || have_same_times(model, successor, &side->definition)));
        for (size_t i = 0; i < timetable->n_declarers; i++) {
            const struct contract_declarer *host = &timetable->declarers[i];
            stays |= host->name[0] != '\0' && agree(&host->definition, old) &&
                     host->seen_wall_ms > side->asked_wall_ms - (int64_t)CONTRACT_DAY_MS;
        }
        side->is_left |= !stays;
    }
}
