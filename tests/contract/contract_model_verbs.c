/* The commands trigger, stop and resume. Each applies to a schedule, and to all schedules that name it as their job. */
#include "contract_model_private.h"

#include <string.h>

/* ---- trigger ---- */

const struct contract_firing *model_trigger_named(struct contract_schedule *schedule, const char *occurrence)
{
    return schedule != nullptr && strncmp(occurrence, "trigger-", 8) == 0 ? model_ledger_find(schedule, occurrence)
                                                                          : nullptr;
}

/* Returns the first of the firings with which `firing` shares its run, or else `firing`, as a planned instant or a
 * trigger's number. */
static struct contract_firing first_joined(const struct contract_firing *firing)
{
    if (firing->joined_s != 0 || firing->joined_trigger != 0) {
        return (struct contract_firing){.planned_s = firing->joined_s, .trigger = firing->joined_trigger};
    }
    return (struct contract_firing){.planned_s = firing->trigger == 0 ? firing->planned_s : 0,
                                    .trigger = firing->trigger};
}

bool model_shares_run(struct contract_schedule *schedule, const char *occurrence, const struct contract_firing *other)
{
    const struct contract_firing *own = model_ledger_find(schedule, occurrence);
    const struct contract_instant instant = contract_instant_read(occurrence);
    if ((own == nullptr && (!instant.is_valid || instant.ns != 0)) || other->first_s != other->planned_s) {
        return false;
    }
    const struct contract_firing first =
        first_joined(own != nullptr ? own : &(struct contract_firing){.planned_s = instant.s});
    const struct contract_firing of_other = first_joined(other);
    bool is_shared = false;
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        is_shared |= at->joined_s == first.planned_s && at->joined_trigger == first.trigger;
    }
    return is_shared && of_other.planned_s == first.planned_s && of_other.trigger == first.trigger;
}

static void join_waiting(const struct contract_schedule *schedule, struct contract_firing *trigger)
{
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        if (model_firing_is(at, "open") && at->planned_s <= trigger->planned_s && at->rerun_of_s == 0 &&
            !at->is_ahead && !at->is_unplanned) {
            trigger->joined_s = first_joined(at).planned_s;
            trigger->joined_trigger = first_joined(at).trigger;
            return;
        }
    }
}

static bool is_rerun_of_older(const struct contract_schedule *schedule, const struct contract_firing *firing)
{
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        if (model_firing_is_planned(at)) {
            return firing->rerun_of_s != 0 && firing->rerun_of_s != at->planned_s;
        }
    }
    return firing->rerun_of_s != 0;
}

static enum contract_cover cover_of(const struct contract_schedule *schedule, const struct contract_firing *firing,
                                    const struct contract_command *command)
{
    int64_t instant_s = firing->trigger != 0 ? firing->rerun_of_s : firing->planned_s;
    if (command->rerun_of_s != 0 ? instant_s != command->rerun_of_s : is_rerun_of_older(schedule, firing)) {
        return CONTRACT_COVER_NONE;
    }
    if (model_firing_is(firing, "succeeded") && firing->token > command->token) {
        return CONTRACT_COVER_SUCCEEDED;
    }
    if (model_firing_is(firing, "open") && firing->trigger > command->token) {
        return CONTRACT_COVER_WAITING;
    }
    return model_firing_is(firing, "running") ? CONTRACT_COVER_RUNNING : CONTRACT_COVER_NONE;
}

struct covered {
    enum contract_cover cover;
    struct contract_firing_answer firing;
    uint32_t n_affected;
};

/* Removes the schedules that don't need the trigger, and describes them in `covered`. */
static void remove_covered(struct model_schedules *targets, const struct contract_command *command,
                           struct covered *covered)
{
    size_t n = 0;
    for (size_t i = 0; i < targets->n; i++) {
        struct contract_schedule *schedule = targets->at[i];
        bool is_covered = false;
        for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
            is_covered |= cover_of(schedule, at, command) != CONTRACT_COVER_NONE;
            if (cover_of(schedule, at, command) > covered->cover) {
                covered->cover = cover_of(schedule, at, command);
                covered->firing = model_ledger_answer(schedule, at);
            }
        }
        covered->n_affected += is_covered && !model_text_equal(schedule->id, command->name);
        targets->at[n] = schedule;
        n += !is_covered;
    }
    targets->n = n;
}

static struct model_schedules triggered_by(const struct contract_model *model, const char *id)
{
    const struct model_schedules all = model_schedules_of(model, id);
    struct model_schedules targets = {.n = 0};
    for (size_t i = 0; i < all.n; i++) {
        if (all.at[i]->has_timetable && !model_is_idle_job(model, all.at[i]->id)) {
            targets.at[targets.n++] = all.at[i];
        }
    }
    return targets;
}

static bool is_later(const struct contract_firing *a, const struct contract_firing *b)
{
    return a->planned_s != b->planned_s ? a->planned_s > b->planned_s : a->trigger > b->trigger;
}

/* Returns the newest firing that was for all hosts. Its planned_s is 0 if there is none. */
static struct contract_firing newest_round(const struct model_schedules *all)
{
    struct contract_firing newest = {.planned_s = 0};
    for (size_t i = 0; i < all->n; i++) {
        const struct contract_schedule *schedule = all->at[i];
        for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
            if (!at->is_solo && at->continues_s == 0 && !at->is_ahead && !at->is_unplanned && is_later(at, &newest)) {
                newest = *at;
            }
        }
    }
    return newest;
}

static bool is_remaining(const struct contract_model *model, const struct contract_schedule *schedule,
                         const struct contract_firing *round)
{
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        bool no_longer_fits = schedule->timetable.definition.window_ms != 0 &&
                              model->wall_ms + (int64_t)schedule->timetable.info.estimate_ms > at->window_end_ms;
        bool will_run =
            model_firing_is(at, "open") &&
            (at->is_claimed || !(model_text_equal(at->reason, "skipped") || at->is_given_up || no_longer_fits));
        if (!is_later(round, at) && !at->is_ahead &&
            (will_run || model_firing_is(at, "running") || model_firing_is(at, "succeeded"))) {
            return false;
        }
    }
    return true;
}

static bool has_key(const struct contract_schedule *schedule, const char *key)
{
    for (size_t i = 0; i < schedule->n_firings; i++) {
        if (model_text_equal(schedule->firings[i].key, key)) {
            return true;
        }
    }
    return false;
}

/* Returns the schedules that still have to run the round. For a repeated request, returns those that the first
 * request triggered. */
static struct model_schedules remaining_of(const struct contract_model *model, const struct model_schedules *all,
                                           const struct contract_firing *round, const char *repeated_key)
{
    struct model_schedules targets = {.n = 0};
    for (size_t i = 0; i < all->n; i++) {
        if (repeated_key != nullptr ? has_key(all->at[i], repeated_key)
                                    : round->planned_s == 0 || is_remaining(model, all->at[i], round)) {
            targets.at[targets.n++] = all->at[i];
        }
    }
    return targets;
}

static bool answer_repeat(const struct contract_schedule *schedule, const char *key, struct contract_answer *answer)
{
    for (size_t i = 0; i < schedule->n_firings; i++) {
        if (model_text_equal(schedule->firings[i].key, key)) {
            answer->repeated = true;
            answer->has_firing = true;
            answer->firing = model_ledger_answer(schedule, &schedule->firings[i]);
            return true;
        }
    }
    return false;
}

static bool is_undecided(const struct contract_schedule *schedule, int64_t instant_s)
{
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        if ((at->trigger != 0 ? at->rerun_of_s : at->planned_s) == instant_s &&
            (at->is_claimed || !model_firing_is_closed(at))) {
            return true;
        }
    }
    return schedule->timetable.next_s == instant_s;
}

static const char *refuse_trigger(const struct contract_model *model, const struct contract_schedule *schedule,
                                  int64_t rerun_of_s, struct contract_answer *answer)
{
    size_t n_open = 0;
    for (size_t i = 0; i < schedule->n_firings; i++) {
        n_open += schedule->firings[i].trigger != 0 && !model_firing_is_closed(&schedule->firings[i]);
    }
    if (!model->wall_is_agreed) {
        return "not_ready";
    }
    if (rerun_of_s != 0 && rerun_of_s * 1000 > model->wall_ms) {
        answer->field = "rerun_of";
        return "invalid_field";
    }
    if (rerun_of_s != 0 && is_undecided(schedule, rerun_of_s)) {
        return "firing_open";
    }
    return n_open >= CONTRACT_TRIGGERS || model->no_growth ? "capacity" : nullptr;
}

/* Takes a trigger number from the token counter. For each target in turn, skips the numbers whose names are in its
 * occurrence memory. */
static uint64_t unused_number(struct contract_model *model, const struct model_schedules *targets)
{
    for (size_t i = 0; i < targets->n;) {
        char name[CONTRACT_TEXT];
        contract_firing_name(&(struct contract_firing){.trigger = model->next_token}, name);
        if (model_occurrence(targets->at[i], name) == nullptr) {
            i++;
        } else {
            model->next_token++;
            model->counts.names_skipped++;
        }
    }
    return model->next_token++;
}

static void open_triggers(struct contract_model *model, const struct model_schedules *targets,
                          const struct contract_command *command, int64_t continues_s, struct contract_answer *answer)
{
    uint64_t number = unused_number(model, targets);
    for (size_t i = 0; i < targets->n; i++) {
        struct contract_schedule *schedule = targets->at[i];
        struct contract_firing firing = model_ledger_planned(schedule, 0, 0);
        model_plan_trigger_now(model, schedule, &firing);
        firing.trigger = number;
        firing.rerun_of_s = command->rerun_of_s;
        firing.is_forced = command->force;
        firing.is_solo = !model_text_equal(model_job_of(model, schedule->id), command->name);
        firing.continues_s = continues_s;
        if (command->has_seen && command->rerun_of_s == 0) {
            join_waiting(schedule, &firing);
        }
        model_text(firing.key, command->key);
        const struct contract_firing_answer added = model_ledger_answer(schedule, model_ledger_add(schedule, &firing));
        answer->has_firing = true;
        answer->firing = i == 0 ? added : answer->firing;
        model_tell(model, CONTRACT_EVENT_TRIGGERED, schedule->id)->firing = added;
        schedule->timetable.idle_since_s = 0;
        model_ledger_tidy(model, schedule);
    }
}

void model_trigger(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer)
{
    if (command->is_for_remaining && command->rerun_of_s != 0) {
        answer->code = "invalid_field";
        answer->field = "remaining";
        return;
    }
    const struct model_schedules all = triggered_by(model, command->name);
    for (size_t i = 0; i < all.n && !answer->repeated; i++) {
        (void)answer_repeat(all.at[i], command->key, answer);
    }
    struct model_schedules targets = all;
    struct contract_firing round = {.planned_s = 0};
    struct covered covered = {.cover = CONTRACT_COVER_NONE};
    if (command->has_seen && !answer->repeated) {
        remove_covered(&targets, command, &covered);
    }
    if (command->is_for_remaining || (command->has_seen && answer->repeated)) {
        round = newest_round(&all);
        targets = remaining_of(model, &targets, &round, answer->repeated ? command->key : nullptr);
    }
    if (covered.cover != CONTRACT_COVER_NONE && targets.n == 0) {
        answer->repeated = answer->has_firing = true;
        answer->cover = covered.cover;
        answer->firing = covered.firing;
        answer->n_affected = covered.n_affected;
        return;
    }
    if (covered.cover != CONTRACT_COVER_NONE) {
        round = newest_round(&all);
        round.planned_s = round.planned_s != 0 ? round.planned_s : model->wall_ms / 1000;
    }
    const char *refusal = all.n == 0 ? "no_timetable" : targets.n == 0 ? "none_remaining" : nullptr;
    for (size_t i = 0; i < targets.n && !answer->repeated && refusal == nullptr; i++) {
        refusal = refuse_trigger(model, targets.at[i], command->rerun_of_s, answer);
    }
    if (refusal != nullptr) {
        answer->code = refusal;
        return;
    }
    if (!answer->repeated) {
        open_triggers(model, &targets, command, round.planned_s, answer);
    }
    bool is_rolling = !model_text_equal(all.at[all.n - 1]->id, command->name);
    answer->n_affected = is_rolling ? (uint32_t)targets.n : 0;
}

/* ---- stop ---- */

static void mark_stopped(struct contract_model *model, struct contract_schedule *schedule, const char *name)
{
    if (model_occurrence(schedule, name) == nullptr) {
        model_remember(schedule, name)->run_token = model->next_token++;
    }
    model_occurrence(schedule, name)->is_stopped = true;
}

/* The occurrence of the first live grant that has one; "": none. */
static const char *running_round(const struct model_schedules *all)
{
    for (size_t i = 0; i < all->n; i++) {
        for (const struct contract_run *run = all->at[i]->runs; run < all->at[i]->runs + all->at[i]->n_runs; run++) {
            if (run->has_slot && run->body.occurrence[0] != '\0') {
                return run->body.occurrence;
            }
        }
    }
    return "";
}

static void stop_round(struct contract_model *model, struct contract_schedule *schedule, const char *round)
{
    const struct contract_occurrence *known = model_occurrence(schedule, round);
    if (round[0] != '\0' && (known == nullptr || (!known->has_succeeded && !model_runs_now(schedule, known)))) {
        mark_stopped(model, schedule, round);
        model_trim_occurrences(model, schedule);
    }
}

static void stop_grants(struct contract_model *model, struct contract_schedule *schedule,
                        const struct contract_command *command, struct contract_answer *answer)
{
    for (const struct contract_run *run = schedule->runs; run < schedule->runs + schedule->n_runs; run++) {
        if (run->has_slot && run->body.occurrence[0] != '\0' &&
            !model_occurrence(schedule, run->body.occurrence)->is_stopped) {
            mark_stopped(model, schedule, run->body.occurrence);
            model_ledger_settle_occurrence(model, schedule, run->body.occurrence);
            answer->n_affected++;
        }
    }
    model_ledger_tidy(model, schedule);
    for (struct contract_run *run = schedule->runs; run < schedule->runs + schedule->n_runs; run++) {
        if (run->has_slot) {
            REQUIRE(answer->n_revoked < CONTRACT_SLOTS);
            model_revoke_run(model, schedule, run, command, answer);
            answer->revoked[answer->n_revoked++] = run;
        }
    }
}

static bool is_cancellable(const struct contract_firing *firing)
{
    return model_firing_is(firing, "open") && !firing->is_ahead &&
           (firing->trigger != 0 || strstr("skipped frozen drained", firing->reason) == nullptr);
}

/* Whether a running firing shares its run with the occurrence `name`. */
static bool has_running_partner(struct contract_schedule *schedule, const char *name)
{
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        if (model_firing_is(at, "running") && model_shares_run(schedule, name, at)) {
            return true;
        }
    }
    return false;
}

static void cancel_firings(struct contract_model *model, struct contract_schedule *schedule,
                           struct contract_answer *answer)
{
    for (size_t i = schedule->n_firings; i > 0; i--) {
        char name[CONTRACT_TEXT];
        contract_firing_name(&schedule->firings[i - 1], name);
        if (!is_cancellable(&schedule->firings[i - 1]) ||
            (model_live(schedule) > 0 && !has_running_partner(schedule, name))) {
            continue;
        }
        mark_stopped(model, schedule, name);
        model_ledger_settle_occurrence(model, schedule, name);
        answer->n_affected++;
        model_trim_occurrences(model, schedule);
    }
    model_ledger_tidy(model, schedule);
}

void model_stop(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer)
{
    const struct model_schedules all = model_schedules_of(model, command->name);
    answer->code = all.n == 0 ? "not_found" : "done";
    const char *round = running_round(&all);
    for (size_t i = 0; i < all.n; i++) {
        stop_round(model, all.at[i], round);
        if (!model_is_idle_job(model, all.at[i]->id)) {
            cancel_firings(model, all.at[i], answer);
        }
        if (model_live(all.at[i]) > 0) {
            stop_grants(model, all.at[i], command, answer);
        }
    }
}

/* ---- resume ---- */

/* Returns the token of the newest run that a resume waives, or 0. That run is a failure that blocks later stages, or
 * a live grant of the named host. */
static uint64_t token_to_waive(const struct contract_schedule *schedule, const char *host)
{
    uint64_t token = 0;
    for (const struct contract_run *run = schedule->runs; run < schedule->runs + schedule->n_runs; run++) {
        bool is_named = model_text_equal(run->body.holder, host);
        if (run->has_slot ? is_named : model_fails_its_stage(schedule) && (is_named || host[0] == '\0')) {
            token = run->token;
        }
    }
    return token;
}

void model_resume(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer)
{
    const struct model_schedules all = model_schedules_of(model, command->name);
    const char *host = command->body.holder;
    for (size_t i = 0; i < all.n; i++) {
        struct contract_rolling *rolling = &all.at[i]->rolling;
        uint64_t token = token_to_waive(all.at[i], host);
        bool ends_halt = rolling->halt.token != 0 && (host[0] == '\0' || model_text_equal(rolling->halt.holder, host));
        answer->n_affected += ends_halt || token > rolling->waived_token;
        rolling->waived_token = token > rolling->waived_token ? token : rolling->waived_token;
        if (ends_halt) {
            model_end_halt(model, all.at[i]);
        }
    }
    answer->code = all.n == 0 ? "not_found" : "done";
}
