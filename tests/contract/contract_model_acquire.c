#include "contract_model_private.h"

#include <stdio.h>
#include <string.h>

#define DEFAULT_MARGIN_MS 30000u
#define LONGEST_TTL_MS    (7 * CONTRACT_DAY_MS)
#define PROVISIONAL_MS    5000u

/* The values that an acquire's grant would have, worked out while the acquire is checked. */
struct terms {
    struct contract_policy policy;
    uint64_t estimate_ms;
    uint64_t own_estimate_ms;
    uint64_t ttl_ms;
    char occurrence[CONTRACT_TEXT]; /* as it was sent, or as the service named it */
    bool is_named;
    bool is_elsewhere; /* the firing has been granted as another instant */
    bool is_overlap_skip;
    bool is_outdated; /* the host was outdated when the acquire arrived */
    struct model_turn turn;
};

struct contract_policy model_policy_in_force(const struct contract_model *model,
                                             const struct contract_schedule *schedule)
{
    const struct contract_policy *policy = model_policy_of(model, schedule);
    if (policy != nullptr) {
        return *policy;
    }
    return (struct contract_policy){.margin_ms = model_is_notifier(schedule) ? 0 : DEFAULT_MARGIN_MS,
                                    .max_ttl_ms = LONGEST_TTL_MS,
                                    .slots = 1,
                                    .max_attempts = 1};
}

static bool is_same_body(const struct contract_run *run, const struct contract_body *b)
{
    const struct contract_body *a = &run->body;
    return model_text_equal(a->holder, b->holder) && model_text_equal(run->asked, b->occurrence) &&
           a->is_endless == b->is_endless && a->wants_firing == b->wants_firing && a->lets_expire == b->lets_expire &&
           model_text_equal(a->metadata, b->metadata) && a->has_ttl == b->has_ttl &&
           a->has_estimate == b->has_estimate && (!a->has_ttl || a->ttl_ms == b->ttl_ms) &&
           (!a->has_estimate || a->estimate_ms == b->estimate_ms);
}

/* If a kept run has the command's idempotency key, fills in the response to the repeat and returns true. */
static bool answer_repeat(struct contract_schedule *schedule, const struct contract_command *command,
                          struct contract_answer *answer)
{
    for (size_t i = schedule == nullptr ? 0 : schedule->n_runs; i > 0; i--) {
        const struct contract_run *run = &schedule->runs[i - 1];
        bool has_lapsed = run->is_unconfirmed && !run->has_slot;
        if (!model_text_equal(run->key, command->key)) {
            continue;
        }
        if (has_lapsed && command->is_provisional) {
            return false;
        }
        if (!is_same_body(run, &command->body)) {
            answer->code = "idempotency_conflict";
        } else if (run->outcome == CONTRACT_RUNNING) {
            answer->repeated = true;
            answer->has_grant = true;
            answer->grant = *run;
        } else {
            answer->code = "grant_ended";
            answer->has_run = true;
            answer->run = *run;
        }
        return true;
    }
    return false;
}

enum stopped_by { BY_FREEZES = 1, BY_DRAINS = 2 };

static const char *refuse_frozen(const struct contract_model *model, const struct contract_command *command,
                                 unsigned stopped_by, struct contract_answer *answer)
{
    if (model_is_notifier(model_schedule((struct contract_model *)model, command->name))) {
        return nullptr;
    }
    const struct contract_freeze *freeze =
        (stopped_by & BY_FREEZES) != 0 ? model_freeze_of(model, command->name) : nullptr;
    if (freeze == nullptr && (stopped_by & BY_DRAINS) != 0) {
        freeze = model_drain(model, command->body.holder);
    }
    answer->has_freeze = freeze != nullptr;
    if (freeze != nullptr) {
        answer->freeze = *freeze;
    }
    return freeze != nullptr ? "frozen" : nullptr;
}

/* A holder that already has an endless grant gets it again, with any idempotency key, unless the lock is frozen.
 * Returns the response code, or NULL if this case doesn't apply. */
static const char *answer_endless(const struct contract_model *model, struct contract_schedule *schedule,
                                  const struct contract_command *command, struct contract_answer *answer)
{
    const struct contract_run *run =
        command->body.is_endless ? model_endless_run(schedule, command->body.holder) : nullptr;
    if (run == nullptr) {
        return nullptr;
    }
    if (refuse_frozen(model, command, BY_FREEZES, answer) != nullptr) {
        return "frozen";
    }
    answer->repeated = true;
    answer->has_grant = true;
    answer->grant = *run;
    return "done";
}

bool model_ttl_suits_holder(uint64_t ttl_ms, uint64_t own_estimate_ms, uint64_t margin_ms)
{
    return ttl_ms >= own_estimate_ms + DEFAULT_MARGIN_MS || ttl_ms >= own_estimate_ms + margin_ms;
}

/* Works out the TTL and checks it. Like all refuse_ functions, returns the code of the refusal, or NULL if there is
 * none. */
static const char *refuse_ttl(const struct contract_body *body, bool is_limited, struct terms *terms,
                              struct contract_answer *answer)
{
    if (body->is_endless && !is_limited) {
        return nullptr;
    }
    terms->estimate_ms = terms->policy.estimate_ms;
    if (body->has_estimate && body->estimate_ms > terms->estimate_ms && !is_limited) {
        terms->estimate_ms = body->estimate_ms;
    }
    uint64_t minimum_ms = terms->estimate_ms + terms->policy.margin_ms;
    if (body->is_endless || (!body->has_ttl && terms->estimate_ms == 0)) {
        answer->field = "ttl_ms";
        return "invalid_field";
    }
    terms->ttl_ms = body->has_ttl ? body->ttl_ms : minimum_ms;
    terms->ttl_ms = is_limited ? model_notifier_ttl_ms(terms->ttl_ms, minimum_ms) : terms->ttl_ms;
    terms->own_estimate_ms = body->has_estimate && !is_limited ? body->estimate_ms : 0;
    if (terms->ttl_ms < minimum_ms && minimum_ms <= terms->policy.max_ttl_ms &&
        model_ttl_suits_holder(terms->ttl_ms, terms->own_estimate_ms, terms->policy.margin_ms)) {
        terms->ttl_ms = minimum_ms;
    }
    if (terms->ttl_ms < minimum_ms) {
        answer->minimum_ms = minimum_ms;
        answer->estimate_ms = terms->estimate_ms;
        answer->margin_ms = terms->policy.margin_ms;
        return "ttl_too_short";
    }
    if (terms->ttl_ms > terms->policy.max_ttl_ms) {
        answer->maximum_ms = terms->policy.max_ttl_ms;
        return "ttl_too_long";
    }
    return nullptr;
}

static const char *refuse_held(struct contract_model *model, const char *schedule, struct contract_answer *answer)
{
    answer->n_holders = contract_model_holders(model, schedule, answer->holders);
    return "lock_held";
}

/* Adds the occurrence's newest kept run to the response, even if the occurrence has been evicted from the memory. */
static void show_run(const struct contract_schedule *schedule, const char *occurrence, bool must_have_closed,
                     struct contract_answer *answer)
{
    for (size_t i = 0; i < schedule->n_runs; i++) {
        if (model_is_same_occurrence(schedule->runs[i].body.occurrence, occurrence) &&
            (!must_have_closed || model_run_has_closed(&schedule->runs[i]))) {
            answer->has_run = true;
            answer->run = schedule->runs[i];
        }
    }
}

static const char *refuse_shared_run(struct contract_model *model, struct contract_schedule *schedule, const char *text,
                                     struct contract_answer *answer)
{
    for (const struct contract_firing *at = schedule->firings; at < schedule->firings + schedule->n_firings; at++) {
        bool has_succeeded = model_firing_is(at, "succeeded");
        if (!(has_succeeded || at->is_claimed || model_firing_is(at, "running")) ||
            !model_shares_run(schedule, text, at)) {
            continue;
        }
        if (!has_succeeded) {
            return refuse_held(model, schedule->id, answer);
        }
        const struct contract_run *run = model_run(schedule, at->token);
        if (run != nullptr) {
            answer->has_run = true;
            answer->run = *run;
        }
        return "occurrence_done";
    }
    return nullptr;
}

/* Returns why the occurrence can't have another attempt now, or NULL if it can. */
static const char *refuse_remembered(struct contract_model *model, struct contract_schedule *schedule, const char *text,
                                     struct contract_answer *answer)
{
    if (schedule == nullptr || text[0] == '\0') {
        return nullptr;
    }
    struct contract_occurrence *occurrence = model_occurrence(schedule, text);
    bool is_decided = occurrence != nullptr && (occurrence->has_succeeded || model_runs_now(schedule, occurrence));
    const char *shared = is_decided ? nullptr : refuse_shared_run(model, schedule, text, answer);
    if (shared != nullptr) {
        return shared;
    }
    if (occurrence == nullptr && !model_is_below_floor(model, schedule, text)) {
        return nullptr;
    }
    if (occurrence == nullptr || occurrence->has_succeeded) {
        answer->notes.is_below_floor = occurrence == nullptr;
        show_run(schedule, text, occurrence != nullptr, answer);
        return "occurrence_done";
    }
    if (model_runs_now(schedule, occurrence)) {
        answer->notes.is_same_occurrence = true;
        return refuse_held(model, schedule->id, answer);
    }
    if (occurrence->is_stopped || occurrence->attempts >= model_attempts_allowed(model, schedule)) {
        show_run(schedule, text, false, answer);
        answer->has_run = answer->has_run && (!occurrence->is_stopped || answer->run.token == occurrence->run_token);
        return "attempts_exhausted";
    }
    return nullptr;
}

/* Whether the leader's facts are for the occurrence `text`, and were computed from the timetable in force. */
static bool is_resolved(const struct contract_schedule *schedule, const struct contract_facts *facts, const char *text)
{
    struct contract_instant instant = contract_instant_read(text);
    return schedule != nullptr && schedule->has_timetable && facts->rule == schedule->timetable.definition.rule &&
           instant.is_valid && instant.s == facts->instant_s;
}

/* Like refuse_remembered, but also refuses a firing that is in doubt after a restore. */
static const char *refuse_occurrence(struct contract_model *model, struct contract_schedule *schedule,
                                     const struct contract_facts *facts, const char *text,
                                     struct contract_answer *answer)
{
    const char *refusal = refuse_remembered(model, schedule, text, answer);
    if (refusal != nullptr || schedule == nullptr || text[0] == '\0') {
        return refusal;
    }
    const struct contract_firing *known = model_ledger_find(schedule, text);
    const struct contract_firing planned = model_ledger_planned(schedule, facts->instant_s, facts->next_s);
    bool is_planned = is_resolved(schedule, facts, text) && facts->is_planned && contract_instant_read(text).ns == 0;
    if (known != nullptr ? !model_is_in_doubt(model, known) : !is_planned || !model_is_in_doubt(model, &planned)) {
        return nullptr;
    }
    if (model_occurrence(schedule, text) != nullptr) {
        show_run(schedule, text, false, answer);
    }
    answer->notes.is_in_doubt = true;
    return "attempts_exhausted";
}

static const struct contract_firing *oldest_open_trigger(const struct contract_model *model,
                                                         const struct contract_schedule *schedule, bool knows_reruns)
{
    for (size_t i = schedule->n_firings; i > 0; i--) {
        const struct contract_firing *firing = &schedule->firings[i - 1];
        if (firing->trigger != 0 && model_firing_is(firing, "open") && !firing->is_claimed &&
            (knows_reruns || firing->rerun_of_s == 0) && !model_ledger_is_over(model, schedule, firing)) {
            return firing;
        }
    }
    return nullptr;
}

/* Picks the firing for an acquire that leaves the choice to the service. Returns the code of a refusal, or NULL if
 * terms->occurrence may be tried. */
static const char *name_firing(struct contract_model *model, struct contract_schedule *schedule,
                               const struct contract_command *command, struct terms *terms,
                               struct contract_answer *answer)
{
    const struct contract_facts *facts = &command->facts;
    if (schedule == nullptr || !schedule->has_timetable) {
        return "no_timetable";
    }
    const struct contract_timetable *timetable = &schedule->timetable;
    if (facts->rule != timetable->definition.rule) {
        return "not_ready";
    }
    struct contract_firing planned = model_ledger_planned(schedule, facts->instant_s, facts->next_s);
    bool is_before_change = timetable->has_changed &&
                            facts->instant_s * 1000 < timetable->changed_wall_ms - MODEL_CHANGE_MS &&
                            (timetable->changed_firing_s == 0 || timetable->changed_firing_s != facts->instant_s);
    const char *refusal = "outside_window";
    if (terms->is_outdated && facts->stray_s != 0) {
        const struct contract_firing *own = model_ledger_granted(schedule, facts->stray_s);
        refusal = "timetable_outdated";
        if (own != nullptr && model->wall_ms < own->window_end_ms) {
            contract_firing_name(own, terms->occurrence);
            refusal = refuse_occurrence(model, schedule, &command->facts, terms->occurrence, answer);
        }
    } else if (facts->is_planned && model->wall_ms < planned.window_end_ms && !is_before_change) {
        const struct contract_firing *granted = model_ledger_superseding(schedule, facts, true);
        terms->is_elsewhere = granted != nullptr;
        contract_firing_name(granted != nullptr ? granted : &planned, terms->occurrence);
        refusal = refuse_occurrence(model, schedule, &command->facts, terms->occurrence, answer);
    } else {
        answer->notes.next_s = facts->next_s;
    }
    const struct contract_firing *trigger = oldest_open_trigger(model, schedule, command->knows_reruns);
    if (trigger == nullptr || refusal == nullptr || model_text_equal(refusal, "lock_held")) {
        return refusal;
    }
    answer->has_run = false;
    answer->notes.next_s = 0;
    answer->notes.is_below_floor = false;
    answer->notes.is_in_doubt = false;
    contract_firing_name(trigger, terms->occurrence);
    return refuse_occurrence(model, schedule, &command->facts, terms->occurrence, answer);
}

static bool holds_a_slot(const struct contract_schedule *schedule, const struct contract_command *command)
{
    for (size_t i = 0; i < schedule->n_runs; i++) {
        bool is_shared = command->may_overlap && schedule->runs[i].may_overlap;
        if (schedule->runs[i].has_slot && !is_shared &&
            model_text_equal(schedule->runs[i].body.holder, command->body.holder)) {
            return true;
        }
    }
    return false;
}

static uint64_t left_of(const struct contract_model *model, uint64_t duration_ms, uint64_t since_ms)
{
    uint64_t passed_ms = model->now_ms - since_ms + model_downtime_since(model, since_ms);
    return passed_ms < duration_ms ? duration_ms - passed_ms : 0;
}

/* Returns the retry delay for the occurrence. A first attempt has none, even if the occurrence ran before the memory
 * was cleared. */
static uint64_t retry_delay_of(struct contract_schedule *schedule, const char *text)
{
    const struct contract_occurrence *occurrence = text[0] == '\0' ? nullptr : model_occurrence(schedule, text);
    bool is_retry = occurrence != nullptr && occurrence->attempts > 0;
    return schedule->has_timetable && is_retry ? schedule->timetable.definition.retry_delay_ms : 0;
}

/* Whether the acquire must wait: for min_hold_ms after the schedule's last start, or for the retry delay after the
 * occurrence's last attempt. */
static bool must_cool_down(const struct contract_model *model, struct contract_schedule *schedule,
                           const struct terms *terms, struct contract_answer *answer)
{
    uint64_t delay_ms = retry_delay_of(schedule, terms->occurrence);
    uint64_t hold_ms = 0;
    uint64_t retry_ms = 0;
    for (size_t i = 0; i < schedule->n_runs; i++) {
        const struct contract_run *run = &schedule->runs[i];
        if (!model_run_counts(run)) {
            continue;
        }
        hold_ms = left_of(model, terms->policy.min_hold_ms, run->granted_ms);
        if (delay_ms > 0 && model_is_same_occurrence(run->body.occurrence, terms->occurrence)) {
            retry_ms = left_of(model, delay_ms, run->ended_ms);
        }
    }
    answer->notes.is_retry_delay = retry_ms > 0 && retry_ms >= hold_ms;
    answer->cool_ms = retry_ms > hold_ms ? retry_ms : hold_ms;
    return answer->cool_ms > 0;
}

static bool is_held(const struct contract_model *model, const struct contract_schedule *schedule,
                    const struct contract_command *command)
{
    return schedule != nullptr &&
           (holds_a_slot(schedule, command) ||
            model_live(schedule) >= contract_model_own_slots(model, schedule->id, command->may_overlap));
}

/* Whether the firing is skipped because an earlier run still holds the lock. Retries and triggers are never skipped. */
static bool is_overlap_skip(struct contract_model *model, const struct terms *terms)
{
    const struct contract_command *command = terms->turn.command;
    struct contract_schedule *schedule = model_schedule(model, command->name);
    if (!command->skips_overlap || !is_held(model, schedule, command)) {
        return false;
    }
    const struct contract_occurrence *occurrence = model_occurrence(schedule, terms->occurrence);
    return model_trigger_named(schedule, terms->occurrence) == nullptr &&
           (occurrence == nullptr || occurrence->attempts == 0);
}

/* The checks that don't apply to a host that declines the firing as `skipped`. */
static const char *refuse_unless_skipped(struct contract_model *model, struct terms *terms,
                                         struct contract_answer *answer)
{
    struct model_turn *turn = &terms->turn;
    const char *holder = turn->command->body.holder;
    const char *refusal = model_refuse_report(model, turn, answer);
    terms->is_overlap_skip = refusal == nullptr && is_overlap_skip(model, terms);
    if (terms->is_overlap_skip) {
        return refuse_held(model, turn->command->name, answer);
    }
    if (refusal == nullptr && model_is_rebooting(model, holder) &&
        !model_is_notifier(model_schedule(model, turn->command->name))) {
        refusal = model_block(answer, (struct model_obstacle){"reboot", turn->in_force.job, holder});
    }
    if (refusal == nullptr) {
        refusal = model_refuse_halted(model, turn, answer);
    }
    return refusal != nullptr || turn->is_retry ? refusal : model_refuse_for_parents(model, turn, answer);
}

/* Checks all obstacles other than slots, such as freezes, drains, halts and parents. Returns a refusal or NULL. */
static const char *refuse_blocked(struct contract_model *model, struct contract_schedule *schedule,
                                  const struct contract_command *command, struct terms *terms,
                                  struct contract_answer *answer)
{
    const struct contract_firing *trigger = model_trigger_named(schedule, terms->occurrence);
    const char *job = model_job_of(model, command->name);
    if (trigger != nullptr && trigger->rerun_of_s != 0 && !command->knows_reruns) {
        return model_block(answer, (struct model_obstacle){"rerun", job, command->body.holder});
    }
    bool is_forced = trigger != nullptr && trigger->is_forced && !model_firing_is_closed(trigger);
    bool skips = command->decline != nullptr && model_text_equal(command->decline, "skipped");
    const char *refusal = refuse_frozen(model, command, is_forced ? BY_DRAINS : BY_FREEZES | BY_DRAINS, answer);
    if (refusal == nullptr && !skips) {
        refusal = refuse_unless_skipped(model, terms, answer);
    }
    if (refusal == nullptr && command->decline != nullptr) {
        refusal = model_block(answer, (struct model_obstacle){"declined", job, command->body.holder});
    }
    return refusal;
}

/* Returns a refusal, or NULL if a slot is free and the acquire may take it now. */
static const char *refuse_slot(struct contract_model *model, struct contract_schedule *schedule,
                               const struct contract_command *command, struct terms *terms,
                               struct contract_answer *answer)
{
    if (is_held(model, schedule, command)) {
        return refuse_held(model, schedule->id, answer);
    }
    if (schedule != nullptr && must_cool_down(model, schedule, terms, answer)) {
        return "cooling_down";
    }
    const char *refusal = model_refuse_stage(model, &terms->turn, answer);
    if (refusal == nullptr) {
        refusal = model_refuse_slots(model, &terms->turn, answer);
    }
    if (refusal == nullptr) {
        refusal = model_refuse_order(model, &terms->turn, answer);
    }
    return refusal != nullptr ? refusal : model_refuse_rollout(model, &terms->turn, answer);
}

static uint32_t begin_attempt(struct contract_schedule *schedule, const char *text, uint64_t token)
{
    struct contract_occurrence *occurrence = model_remember(schedule, text);
    occurrence->run_token = token;
    return ++occurrence->attempts;
}

/* ---- the ledger's part ---- */

/* Returns the twin record of the occurrence `text`, or NULL. */
static struct contract_firing *twin_of(struct contract_schedule *schedule, const struct contract_facts *facts,
                                       const char *text)
{
    return is_resolved(schedule, facts, text) && contract_instant_read(text).ns == 0
               ? model_ledger_twin(schedule, facts)
               : nullptr;
}

static bool is_ahead(const char *text, int64_t wall_ms)
{
    struct contract_instant instant = contract_instant_read(text);
    return instant.is_valid && instant.s * 1000 > wall_ms + MODEL_AHEAD_MS;
}

static void note_occurrence(struct contract_model *model, const struct contract_command *command, const char *text,
                            const char *code, struct contract_notes *notes)
{
    struct contract_schedule *schedule = model_schedule(model, command->name);
    struct contract_instant instant = contract_instant_read(text);
    if (text[0] == '\0') {
        return;
    }
    const struct contract_firing *trigger = model_trigger_named(schedule, text);
    if (trigger != nullptr && model_text_equal(code, "done")) {
        notes->is_rerun = trigger->rerun_of_s != 0;
        notes->planned_s = notes->is_rerun ? trigger->rerun_of_s : trigger->planned_s;
    }
    notes->is_ahead = is_ahead(text, model_estimated_wall_ms(model));
    notes->is_unplanned =
        is_resolved(schedule, &command->facts, text) && (!command->facts.is_planned || instant.ns != 0);
    notes->has_attempts_left =
        model_text_equal(code, "done") || model_text_equal(code, "lock_held") || model_text_equal(code, "cooling_down");
    const struct contract_occurrence *occurrence = model_occurrence(schedule, text);
    uint32_t attempts = occurrence == nullptr ? 0 : occurrence->attempts;
    if (notes->has_attempts_left && (occurrence == nullptr || !occurrence->is_stopped) &&
        attempts < model_attempts_allowed(model, schedule)) {
        notes->attempts_left = model_attempts_allowed(model, schedule) - attempts;
    }
}

static void take_from_range(struct contract_schedule *schedule, struct contract_firing *range,
                            const struct contract_facts *facts)
{
    struct contract_firing rest = *range;
    model_ledger_remove(schedule, range);
    bool may_shrink = rest.first_s * 1000 > schedule->timetable.changed_wall_ms;
    if (may_shrink && facts->instant_s == rest.planned_s && facts->previous_s >= rest.first_s) {
        rest.planned_s = facts->previous_s;
    } else if (may_shrink && facts->instant_s == rest.first_s && facts->next_s <= rest.planned_s) {
        rest.first_s = facts->next_s;
    }
    bool is_range = model_firing_is_range(&rest);
    if (--rest.count > 0 && (is_range || model_ledger_at(schedule, rest.planned_s) == nullptr)) {
        rest.count = is_range ? rest.count : 1;
        (void)model_ledger_add(schedule, &rest);
    }
}

static void record_grant(struct contract_model *model, struct contract_schedule *schedule,
                         const struct contract_facts *facts, const char *text, const struct contract_notes *notes)
{
    schedule->timetable.idle_since_s = 0;
    if (model_ledger_find(schedule, text) == nullptr && is_resolved(schedule, facts, text) &&
        contract_instant_read(text).ns == 0) {
        struct contract_firing firing = model_ledger_planned(schedule, facts->instant_s, facts->next_s);
        struct contract_firing *range =
            notes->is_unplanned ? nullptr : model_ledger_range_around(schedule, firing.planned_s);
        struct contract_firing *twin = notes->is_unplanned ? nullptr : twin_of(schedule, facts, text);
        firing.local_s = facts->local_s;
        firing.is_ahead = notes->is_ahead;
        firing.is_unplanned = notes->is_unplanned;
        if (range != nullptr) {
            firing.state = "missed";
            firing.reason = range->reason;
            firing.has_host_pause = range->has_host_pause;
            take_from_range(schedule, range, facts);
        } else if (twin != nullptr && !model_firing_is_granted(twin)) {
            firing.state = twin->state;
            firing.reason = twin->reason;
            firing.has_host_pause = twin->has_host_pause;
            model_ledger_remove(schedule, twin);
            model->counts.twins_moved++;
        }
        (void)model_ledger_add(schedule, &firing);
    }
    model_ledger_settle_occurrence(model, schedule, text);
}

/* Returns the ledger record of a refused acquire, and opens it first if needed and allowed. May return NULL. */
static struct contract_firing *refused_firing(struct contract_model *model, struct contract_schedule *schedule,
                                              const struct contract_facts *facts, const char *text,
                                              const struct contract_notes *notes)
{
    struct contract_firing *known = model_ledger_find(schedule, text);
    known = known != nullptr ? known : twin_of(schedule, facts, text);
    if (known != nullptr || !is_resolved(schedule, facts, text) || notes->is_unplanned || notes->is_ahead) {
        return known;
    }
    struct contract_firing firing = model_ledger_planned(schedule, facts->instant_s, facts->next_s);
    firing.local_s = facts->local_s;
    bool opens = model_ledger_range_around(schedule, firing.planned_s) == nullptr &&
                 !model_ledger_is_over(model, schedule, &firing) &&
                 model_ledger_count_open(schedule) < MODEL_OPEN_FIRINGS;
    if (opens) {
        model_ledger_settle(model, schedule, model_ledger_add(schedule, &firing));
        schedule->timetable.idle_since_s = 0;
    }
    return model_ledger_find(schedule, text);
}

/* Maps the obstacle in blocked_by to the ledger's reason and message. Returns NULL if the ledger does not record
 * this refusal. */
static const char *reason_of_obstacle(const struct contract_model *model, const struct model_turn *turn,
                                      const struct contract_answer *answer, char message[CONTRACT_TEXT])
{
    const struct contract_command *command = turn->command;
    const char *obstacle = answer->notes.blocked_by;
    if (model_text_equal(obstacle, "declined")) {
        model_text(message, command->report.message);
        return command->decline;
    }
    if (model_text_equal(obstacle, "halt") || model_text_equal(obstacle, "host_down")) {
        (void)snprintf(message, CONTRACT_TEXT, "halted by %.20s%s", answer->freeze.actor,
                       model_text_equal(obstacle, "halt") ? "" : ", which is down");
        if (!model_text_equal(answer->freeze.scope, model_job_of(model, command->name))) {
            model_text(message, "halted by another job of its group");
        }
        return "halted";
    }
    if (model_text_equal(obstacle, "dependency")) {
        (void)snprintf(message, CONTRACT_TEXT, "waiting for %.20s", answer->freeze.scope);
        return "dependency";
    }
    if (model_text_equal(obstacle, "parent_skipped")) {
        (void)snprintf(message, CONTRACT_TEXT, "%.20s was skipped", answer->freeze.scope);
        return "skipped";
    }
    if (model_text_equal(obstacle, "parent_frozen")) {
        (void)snprintf(message, CONTRACT_TEXT, "%.20s was paused", answer->freeze.scope);
        return "frozen";
    }
    if (model_text_equal(obstacle, "reboot") && answer->has_freeze) {
        (void)snprintf(message, CONTRACT_TEXT, "%.20s is rebooting", answer->freeze.actor);
        return "rebooting";
    }
    if (turn->hold == HOLD_STAGE || turn->hold == HOLD_FAULT) {
        return "stage";
    }
    return model_text_equal(obstacle, "rerun") || model_text_equal(obstacle, "stage_report") ? nullptr : "group_full";
}

/* Like reason_of_obstacle, for a refusal that is identified by its code. */
static const char *reason_of_code(const struct contract_answer *answer, char message[CONTRACT_TEXT])
{
    if (model_text_equal(answer->code, "lock_held") && !answer->notes.is_same_occurrence) {
        return "previous_running";
    }
    if (answer->has_freeze && answer->freeze.is_drain) {
        return "drained";
    }
    if (answer->field != nullptr && model_text_equal(answer->field, "group")) {
        model_text(message, "the policy and the job name different groups");
        return "group_full";
    }
    return strstr("frozen group_full cooling_down", answer->code) != nullptr ? answer->code : nullptr;
}

static bool replaces(const struct contract_schedule *schedule, const char *reason, const struct contract_firing *firing,
                     const struct contract_notes *notes)
{
    if (model_is_skip_in_stage(schedule, reason) || model_text_equal(firing->reason, "rebooting")) {
        return !model_text_equal(firing->reason, reason);
    }
    if (model_text_equal(reason, "skipped") && notes->blocked_by == nullptr) {
        /* Skipped because an earlier run holds the lock. */
        return strstr("skipped could_not_start declined", firing->reason) == nullptr;
    }
    if (model_text_equal(reason, "drained") || model_text_equal(reason, "skipped")) {
        bool is_inherited = notes->blocked_by != nullptr && model_text_equal(notes->blocked_by, "parent_skipped");
        return model_text_equal(firing->reason, "nobody_asked") ||
               (is_inherited && model_text_equal(firing->reason, "dependency"));
    }
    bool is_of_one_host = strstr("declined hosts_busy rebooting", reason) != nullptr;
    return !model_text_equal(firing->reason, reason) &&
           !(is_of_one_host && model_text_equal(firing->reason, "could_not_start"));
}

/* Whether a member that reports its stage declines the firing again, with a message that differs from the stored
 * note. */
static bool rewords(const struct contract_schedule *schedule, const char *reason, const struct contract_firing *firing,
                    const char *message)
{
    const struct contract_firing_answer *note = &schedule->timetable.note;
    return schedule->rolling.constraints.staging == CONTRACT_STAGE_REPORTED && model_text_equal(reason, "declined") &&
           model_text_equal(firing->reason, reason) && note->firing.planned_s == firing->planned_s &&
           note->firing.trigger == firing->trigger && message[0] != '\0' && !model_text_equal(note->message, message);
}

/* A paused firing has a message only if its last refusal had one, which is the case for a parent's pause. A newer
 * firing keeps its note. */
static void follow_pause(struct contract_schedule *schedule, const struct contract_firing *firing, const char *message)
{
    const struct contract_firing *noted = &schedule->timetable.note.firing;
    bool is_newer = noted->planned_s > firing->planned_s ||
                    (noted->planned_s == firing->planned_s && noted->trigger > firing->trigger);
    bool has_message = model_ledger_answer(schedule, firing).message[0] != '\0';
    if (!is_newer && has_message != (message[0] != '\0')) {
        schedule->timetable.note = (struct contract_firing_answer){0};
        model_ledger_explain(schedule, firing, message);
    }
}

/* Whether the firing has waited out a pause, so that only the drain keeps the host from running it. */
static bool drain_outlasts_pause(struct contract_model *model, const struct contract_schedule *schedule,
                                 const struct terms *terms, const char *reason, const struct contract_firing *firing)
{
    bool is_member = schedule->rolling.constraints.job[0] != '\0';
    if (!model_text_equal(reason, "drained") || !model_text_equal(firing->reason, "frozen") ||
        model->wall_ms >= firing->window_end_ms ||
        (!is_member && firing->trigger == 0 && schedule->timetable.definition.window_ms == 0)) {
        return false;
    }
    struct contract_answer undrained = {0};
    return terms->turn.is_retry || model_refuse_for_parents(model, &terms->turn, &undrained) == nullptr ||
           (undrained.notes.blocked_by != nullptr && model_text_equal(undrained.notes.blocked_by, "dependency"));
}

static void record_refusal(struct contract_model *model, const struct terms *terms,
                           const struct contract_answer *answer)
{
    const struct contract_command *command = terms->turn.command;
    struct contract_schedule *schedule = model_schedule(model, command->name);
    char message[CONTRACT_TEXT] = "";
    const char *reason = answer->notes.blocked_by != nullptr ? reason_of_obstacle(model, &terms->turn, answer, message)
                                                             : reason_of_code(answer, message);
    if (terms->is_overlap_skip) {
        model_text(message, "an earlier run held the lock");
        reason = "skipped";
    }
    if (reason == nullptr) {
        return;
    }
    struct contract_firing *firing =
        schedule == nullptr || !schedule->has_timetable
            ? nullptr
            : refused_firing(model, schedule, &command->facts, terms->occurrence, &answer->notes);
    bool is_awaited = firing != nullptr && model_firing_is(firing, "open") && firing->attempts == 0 &&
                      !firing->is_claimed && !model_ledger_is_over(model, schedule, firing);
    bool gives_up = is_awaited && command->decline != nullptr && model_is_skip_in_stage(schedule, command->decline) &&
                    model_text_equal(answer->code, "frozen") && answer->notes.blocked_by == nullptr;
    if (is_awaited) {
        schedule->timetable.idle_since_s = 0;
        firing->is_given_up = gives_up;
    }
    bool is_twin = firing != nullptr && firing != model_ledger_find(schedule, terms->occurrence);
    if (is_awaited && !is_twin && drain_outlasts_pause(model, schedule, terms, reason, firing)) {
        firing->reason = reason;
    }
    bool hides_failed_start = is_awaited && model->rules >= 13 && schedule->rolling.constraints.job[0] == '\0' &&
                              model_text_equal(reason, "frozen") && model_text_equal(firing->reason, "could_not_start");
    if (is_awaited && !hides_failed_start &&
        (replaces(schedule, reason, firing, &answer->notes) || rewords(schedule, reason, firing, message))) {
        const struct contract_freeze *pause = model_freeze_of(model, command->name);
        firing->is_paused_later =
            model_text_equal(reason, "frozen") && pause != nullptr && pause->created_wall_ms / 1000 > firing->planned_s;
        firing->reason = reason;
        model_ledger_explain(schedule, firing, message);
        model->counts.refusals_drained += model_text_equal(reason, "drained");
        if (model_ledger_skip_closes(schedule, firing) && model_text_equal(answer->notes.blocked_by, "declined")) {
            model_ledger_enter(model, schedule, firing, "missed");
        }
    }
    if (is_awaited && model_text_equal(reason, "frozen") && model_text_equal(firing->reason, reason)) {
        follow_pause(schedule, firing, message);
        firing->has_host_pause = model_has_host_pause(model, schedule);
    }
    if (firing != nullptr) {
        model_ledger_tidy(model, schedule);
    }
}

static void record_doubt(struct contract_model *model, const struct contract_command *command, const char *text)
{
    struct contract_schedule *schedule = model_schedule(model, command->name);
    const struct contract_facts *facts = &command->facts;
    struct contract_firing *firing = model_ledger_find(schedule, text);
    if (firing == nullptr && model_ledger_range_around(schedule, facts->instant_s) == nullptr &&
        model_ledger_count_open(schedule) < MODEL_OPEN_FIRINGS) {
        struct contract_firing planned = model_ledger_planned(schedule, facts->instant_s, facts->next_s);
        planned.local_s = facts->local_s;
        planned.is_ahead = is_ahead(text, model_estimated_wall_ms(model));
        firing = model_ledger_add(schedule, &planned);
    }
    if (firing != nullptr && schedule->has_timetable && !model_firing_is_closed(firing)) {
        firing->is_in_doubt = true;
        model_ledger_tidy(model, schedule);
    }
}

static void record_unplanned(struct contract_model *model, const struct contract_command *command, const char *text)
{
    struct contract_timetable *timetable = &model_schedule(model, command->name)->timetable;
    if (!model_is_same_occurrence(timetable->unplanned_occurrence, text)) {
        model_text(timetable->unplanned_occurrence, text);
        model_text(timetable->unplanned_holder, command->body.holder);
        model_text(model_tell(model, CONTRACT_EVENT_UNPLANNED, command->name)->holder, command->body.holder);
    }
}

/* ---- deciding ---- */

static void grant(struct contract_model *model, const struct contract_command *command, const struct terms *terms,
                  struct contract_answer *answer)
{
    struct contract_schedule *schedule = model_schedule_make(model, command->name);
    struct contract_run *run = &schedule->runs[schedule->n_runs++];
    *run = (struct contract_run){.body = command->body,
                                 .token = model->next_token++,
                                 .granted_ms = model->now_ms,
                                 .deadline_ms = command->body.is_endless ? UINT64_MAX : model->now_ms + terms->ttl_ms,
                                 .ttl_ms = terms->ttl_ms,
                                 .granted_ttl_ms = terms->ttl_ms,
                                 .estimate_ms = terms->estimate_ms,
                                 .own_estimate_ms = terms->own_estimate_ms,
                                 .margin_ms = terms->policy.margin_ms,
                                 .max_ttl_ms = terms->policy.max_ttl_ms,
                                 .acquired_wall_ms = model->wall_ms,
                                 .outcome = CONTRACT_RUNNING,
                                 .has_slot = true};
    schedule->rolling.pause_end_ms = 0;
    model_text(schedule->rolling.pause_group, "");
    model_text(run->schedule, command->name);
    model_text(run->key, command->key);
    model_text(run->asked, command->body.occurrence);
    model_text(run->group, terms->turn.group);
    model_provide_group(model, run->group);
    model_text(run->body.occurrence, terms->occurrence);
    run->is_named = terms->is_named;
    run->may_overlap = command->may_overlap;
    run->is_enforced = terms->is_named && !command->body.wants_firing;
    run->is_unconfirmed = command->is_provisional;
    run->is_scripted = !command->is_provisional;
    if (run->is_unconfirmed && terms->ttl_ms > PROVISIONAL_MS) {
        run->deadline_ms = model->now_ms + PROVISIONAL_MS;
    }
    if (terms->occurrence[0] != '\0') {
        run->attempt = begin_attempt(schedule, terms->occurrence, run->token);
    }
    answer->has_grant = true;
    answer->grant = *run;
}

static bool is_enforced(const struct contract_schedule *schedule)
{
    return schedule != nullptr && schedule->has_timetable && schedule->timetable.definition.is_enforced;
}

/* Checks an acquire that names its own occurrence, or has none. Returns a refusal, or NULL if terms->occurrence may
 * be tried. */
static const char *refuse_asked(struct contract_model *model, struct contract_schedule *schedule,
                                const struct contract_command *command, struct terms *terms,
                                struct contract_answer *answer)
{
    const char *asked = command->body.occurrence;
    if (is_enforced(schedule) && is_ahead(asked, model->wall_ms)) {
        answer->notes.is_ahead = model->wall_is_agreed;
        answer->notes.next_s = model->wall_is_agreed ? schedule->timetable.next_s : 0;
        return model->wall_is_agreed ? "outside_window" : "not_ready";
    }
    const struct contract_facts *facts = &command->facts;
    if (asked[0] != '\0' && facts->rule != 0) {
        bool was_to_be_kept_out = facts->stray_s != 0; /* when the leader added the facts */
        bool is_in_force = schedule != nullptr && facts->rule == schedule->timetable.definition.rule;
        if ((terms->is_outdated || was_to_be_kept_out) && !is_in_force) {
            return "not_ready";
        }
        if (terms->is_outdated && facts->stray_s != 0 && model_ledger_granted(schedule, facts->stray_s) == nullptr) {
            return "timetable_outdated";
        }
    }
    const struct contract_firing *twin = twin_of(schedule, &command->facts, asked);
    terms->is_elsewhere = twin != nullptr && model_firing_is_granted(twin);
    if (terms->is_elsewhere) {
        contract_firing_name(twin, terms->occurrence);
    } else {
        model_text(terms->occurrence, asked);
    }
    return refuse_occurrence(model, schedule, &command->facts, terms->occurrence, answer);
}

static const char *refuse_firing(struct contract_model *model, struct contract_schedule *schedule,
                                 const struct contract_command *command, struct terms *terms,
                                 struct contract_answer *answer)
{
    const struct contract_body *body = &command->body;
    terms->is_named = body->wants_firing || (is_enforced(schedule) && !body->is_endless && body->occurrence[0] == '\0');
    return terms->is_named ? name_firing(model, schedule, command, terms, answer)
                           : refuse_asked(model, schedule, command, terms, answer);
}

/* The first refusal for the TTL marks the firing that the host could otherwise have had. */
static void record_ttl_refusal(struct contract_model *model, const struct contract_command *command, struct terms terms,
                               struct contract_answer answer)
{
    struct contract_schedule *schedule = model_schedule(model, command->name);
    if (schedule == nullptr || !schedule->has_timetable ||
        refuse_firing(model, schedule, command, &terms, &answer) != nullptr || terms.occurrence[0] == '\0') {
        return;
    }
    note_occurrence(model, command, terms.occurrence, answer.code, &answer.notes);
    struct contract_firing *firing = refused_firing(model, schedule, &command->facts, terms.occurrence, &answer.notes);
    if (firing != nullptr && model_firing_is(firing, "open") && !firing->is_claimed && !firing->has_ttl_refusal &&
        model_text_equal(firing->reason, "nobody_asked") && !model_ledger_is_over(model, schedule, firing)) {
        firing->has_ttl_refusal = true;
        schedule->timetable.idle_since_s = 0;
    }
    if (firing != nullptr) {
        model_ledger_tidy(model, schedule);
    }
}

/* Decides an acquire without changing the state. Returns the response code, or NULL for a new grant. */
static const char *decide(struct contract_model *model, const struct contract_command *command, bool is_outdated,
                          struct terms *terms, struct contract_answer *answer)
{
    struct contract_schedule *schedule = model_schedule(model, command->name);
    *terms = (struct terms){.policy = model_policy_in_force(model, schedule), .is_outdated = is_outdated};
    terms->turn = model_turn_begin(model, command);
    const char *again = answer_endless(model, schedule, command, answer);
    if (again != nullptr) {
        return again;
    }
    if (command->decline == nullptr && answer_repeat(schedule, command, answer)) {
        model_text(terms->occurrence, answer->has_grant ? answer->grant.body.occurrence : "");
        return answer->code;
    }
    if (schedule != nullptr && schedule->rolling.constraints.job[0] != '\0' &&
        !model_text_equal(model_host_of(schedule), command->body.holder)) {
        answer->field = "holder";
        return "invalid_field";
    }
    if (schedule != nullptr && command->has_stage && terms->turn.report.epoch == 0 &&
        schedule->rolling.constraints.staging == CONTRACT_STAGE_REPORTED) {
        terms->turn.report = (struct contract_stage_report){.epoch = 1, .stage = command->stage};
    }
    if (command->body.lets_expire &&
        (model_attempts_allowed(model, schedule) > 1 || model_is_in_rolling_job(model, command->name))) {
        answer->field = "release";
        return "invalid_field";
    }
    const char *refusal = refuse_ttl(&command->body, model_limits_ttl(schedule), terms, answer);
    if (refusal == nullptr) {
        refusal = refuse_firing(model, schedule, command, terms, answer);
    }
    if (refusal == nullptr) {
        model_turn_place(model, &terms->turn, terms->occurrence);
        refusal = refuse_blocked(model, schedule, command, terms, answer);
    }
    if (refusal == nullptr) {
        refusal = refuse_slot(model, schedule, command, terms, answer);
    }
    return refusal == nullptr && model->no_growth ? "capacity" : refusal;
}

/* The response shows the timetable in force, with its newest firing that has run. */
static void answer_outdated(struct contract_model *model, const char *id, struct contract_answer *answer)
{
    const struct contract_schedule *schedule = model_schedule(model, id);
    answer->has_timetable = contract_model_timetable(model, id, &answer->timetable);
    for (size_t i = schedule->n_firings; i > 0; i--) {
        const struct contract_firing *firing = &schedule->firings[i - 1];
        if (model_firing_is_planned(firing) && firing->attempts > 0) {
            answer->timetable.last_firing = model_ledger_answer(schedule, firing);
        }
    }
    model->counts.enforced_refusals += is_enforced(schedule);
    model->counts.second_runs_refused += !is_enforced(schedule);
}

void model_acquire(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer)
{
    struct terms terms;
    (void)model_state_constraints(model, command, answer);
    if (!model_text_equal(answer->code, "done")) {
        return;
    }
    bool is_outdated = model_acquire_is_outdated(model, command);
    bool stands_in = contract_model_verdict(model, command) == CONTRACT_STANDS_IN;
    if (command->has_declaration) {
        (void)model_declare(model, command, &answer->notes);
    }
    (void)model_record_statement(model, command);
    const struct contract_answer undecided = *answer;
    const char *code = decide(model, command, is_outdated, &terms, answer);
    if (code == nullptr && command->has_declaration && model_inform(model, command, answer->notes.declaration)) {
        /* A new description is stored together with the stage report, and the request is then judged again. */
        model_turn_record(model, &terms.turn, false);
        *answer = undecided;
        code = decide(model, command, is_outdated, &terms, answer);
    }
    model_turn_record(model, &terms.turn, code == nullptr);
    model->counts.asked_elsewhere += terms.is_elsewhere;
    model->counts.stand_ins += stands_in && code == nullptr;
    if (code == nullptr) {
        grant(model, command, &terms, answer);
    } else {
        answer->code = code;
    }
    if (model_text_equal(answer->code, "timetable_outdated")) {
        answer_outdated(model, command->name, answer);
    }
    note_occurrence(model, command, terms.occurrence, answer->code, &answer->notes);
    if (answer->notes.is_unplanned && !answer->repeated) {
        record_unplanned(model, command, terms.occurrence);
    }
    if (code == nullptr) {
        struct contract_schedule *schedule = model_schedule(model, command->name);
        record_grant(model, schedule, &command->facts, terms.occurrence, &answer->notes);
        model_trim(model, schedule, answer->grant.token);
        (void)model_tell_run(model, CONTRACT_EVENT_GRANTED, &answer->grant);
    } else if (answer->notes.is_in_doubt) {
        record_doubt(model, command, terms.occurrence);
    } else if (model_text_equal(code, "ttl_too_short") || model_text_equal(code, "ttl_too_long")) {
        record_ttl_refusal(model, command, terms, *answer);
    } else {
        record_refusal(model, &terms, answer);
    }
    if (command->has_declaration) {
        model_note_conflicts(model, model_schedule(model, command->name), &answer->notes);
    }
}

const char *contract_model_probe(struct contract_model *model, const struct contract_command *command,
                                 struct contract_answer *answer)
{
    struct terms terms;
    model_begin_answer(answer);
    const char *code = decide(model, command, model_acquire_is_outdated(model, command), &terms, answer);
    answer->code = code == nullptr || model_text_equal(code, "capacity") ? "done" : code;
    return answer->code;
}
