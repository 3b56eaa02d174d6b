#include "contract_model_private.h"

#include <string.h>

#define LONGEST_TTL_MS    (7 * CONTRACT_DAY_MS)
#define LONGEST_FREEZE_MS (365 * CONTRACT_DAY_MS)

void model_begin_answer(struct contract_answer *answer)
{
    memset(answer, 0, offsetof(struct contract_answer, holders));
    memset(&answer->n_holders, 0, sizeof answer->n_holders);
    memset(&answer->n_revoked, 0,
           offsetof(struct contract_answer, firing) - offsetof(struct contract_answer, n_revoked));
    answer->code = "done";
}

static void show_run(const struct contract_run *run, struct contract_answer *answer)
{
    answer->has_run = run != nullptr;
    if (run != nullptr) {
        answer->run = *run;
    }
}

/* `run` is NULL when it is no longer kept. */
static void lose_lock(struct contract_model *model, const char *schedule, const struct contract_run *run,
                      struct contract_answer *answer)
{
    answer->code = "lock_lost";
    show_run(run, answer);
    answer->n_holders = contract_model_holders(model, schedule, answer->holders) > 0;
}

/* ---- renew ---- */

void contract_model_renew(struct contract_model *model, const struct contract_renewal *renewal,
                          struct contract_answer *answer)
{
    model_begin_answer(answer);
    struct contract_schedule *schedule = model_schedule(model, renewal->schedule);
    struct contract_run *run = model_run(schedule, renewal->token);
    if (run == nullptr || run->outcome != CONTRACT_RUNNING) {
        lose_lock(model, renewal->schedule, run, answer);
        return;
    }
    if (run->body.is_endless) {
        answer->has_grant = true;
        answer->grant = *run;
        return;
    }
    uint64_t passed_ms = model->now_ms - run->granted_ms;
    uint64_t left_ms = passed_ms < run->estimate_ms ? run->estimate_ms - passed_ms : 0;
    uint64_t ttl_ms = renewal->has_ttl ? renewal->ttl_ms : run->granted_ttl_ms;
    if (model_limits_ttl(schedule)) {
        ttl_ms = model_notifier_ttl_ms(ttl_ms, run->estimate_ms + run->margin_ms);
    }
    uint64_t own_left_ms = passed_ms < run->own_estimate_ms ? run->own_estimate_ms - passed_ms : 0;
    if (ttl_ms < left_ms + run->margin_ms && model_ttl_suits_holder(ttl_ms, own_left_ms, run->margin_ms)) {
        ttl_ms = left_ms + run->margin_ms;
    }
    bool had_reboot = run->has_reboot;
    if (ttl_ms < left_ms + run->margin_ms) {
        answer->code = "ttl_too_short";
        answer->minimum_ms = left_ms + run->margin_ms;
        answer->estimate_ms = run->estimate_ms;
        answer->margin_ms = run->margin_ms;
    } else if (ttl_ms > run->max_ttl_ms) {
        answer->code = "ttl_too_long";
        answer->maximum_ms = run->max_ttl_ms;
    } else if (model_enter_phase(model, run, renewal->phase, answer)) {
        if (run->has_reboot != had_reboot) {
            model_date_reboot(model, schedule, run->has_reboot);
        }
        bool confirms = run->is_unconfirmed;
        run->is_unconfirmed = false;
        if (run->deadline_ms - model->now_ms <= ttl_ms) {
            run->ttl_ms = ttl_ms;
            run->deadline_ms = model->now_ms + ttl_ms;
        } else if (confirms) {
            run->ttl_ms = run->deadline_ms - run->granted_ms;
        }
        answer->has_grant = true;
        answer->grant = *run;
        if (confirms) {
            model_ledger_settle_occurrence(model, schedule, run->body.occurrence);
            model_ledger_tidy(model, schedule);
        }
        (void)model_tell_run(model, CONTRACT_EVENT_RENEWED, run);
    }
}

/* ---- release ---- */

/* Updates the occurrence's attempts after the run has changed. `counted` is whether the run counted before. A run
 * that counts leaves at least one attempt, even if the memory was cleared since its grant. */
static void recount(struct contract_model *model, struct contract_schedule *schedule, const struct contract_run *run,
                    bool counted)
{
    struct contract_occurrence *occurrence = model_occurrence(schedule, run->body.occurrence);
    if (occurrence == nullptr) {
        return;
    }
    if (model_run_counts(run) && (!counted || occurrence->attempts == 0)) {
        occurrence->attempts++;
    } else if (!model_run_counts(run) && counted) {
        model_give_back(model, schedule, occurrence);
    }
}

static void date_success(const struct contract_model *model, struct contract_schedule *schedule)
{
    schedule->has_success = true;
    schedule->last_success_ms = model->now_ms;
    schedule->last_success_wall_ms = model->wall_ms;
}

static void note_success(struct contract_model *model, struct contract_schedule *schedule, enum contract_result outcome)
{
    if (outcome != CONTRACT_SUCCEEDED) {
        return;
    }
    struct contract_schedule *job = model_schedule(model, model_job_of(model, schedule->id));
    date_success(model, schedule);
    if (job != nullptr && job->has_policy) {
        date_success(model, job);
    }
}

void model_expire_as_planned(struct contract_model *model, struct contract_schedule *schedule, struct contract_run *run)
{
    struct contract_occurrence *occurrence = model_occurrence(schedule, run->body.occurrence);
    model_end(model, run, CONTRACT_ENDED);
    run->has_expired_as_planned = true;
    date_success(model, schedule);
    if (occurrence != nullptr) {
        occurrence->has_succeeded = true;
    }
    model->counts.planned_expiries++;
}

/* A late report has shown that a run with a planned expiry did not succeed. Recomputes the occurrence's state and
 * the schedule's last success from the kept runs. */
static void refute_success(struct contract_model *model, struct contract_schedule *schedule,
                           const struct contract_run *run)
{
    const struct contract_run *newest = nullptr;
    bool is_closed = false;
    for (const struct contract_run *other = schedule->runs; other < schedule->runs + schedule->n_runs; other++) {
        bool is_success = other->outcome == CONTRACT_SUCCEEDED || other->late_outcome == CONTRACT_SUCCEEDED ||
                          contract_run_is_unreported(other);
        newest = is_success && (newest == nullptr || other->ended_ms >= newest->ended_ms) ? other : newest;
        is_closed |=
            model_run_has_closed(other) && model_is_same_occurrence(other->body.occurrence, run->body.occurrence);
    }
    if (schedule->last_success_ms == run->ended_ms) {
        schedule->has_success = newest != nullptr;
        schedule->last_success_ms = newest != nullptr ? newest->ended_ms : 0;
        schedule->last_success_wall_ms = newest != nullptr ? newest->ended_wall_ms : 0;
    }
    struct contract_occurrence *occurrence = model_occurrence(schedule, run->body.occurrence);
    if (occurrence != nullptr && occurrence->run_token == run->token) {
        occurrence->has_succeeded = is_closed;
    }
    model->counts.refuted_successes++;
}

/* Returns false if `later` is not an unconfirmed grant. */
static bool abandon_unconfirmed(struct contract_model *model, struct contract_schedule *schedule,
                                struct contract_run *later)
{
    if (later == nullptr || later->outcome != CONTRACT_RUNNING || !later->is_unconfirmed) {
        return false;
    }
    model_abandon(model, schedule, later);
    model_free_slot(model, schedule, later);
    (void)model_tell_run(model, CONTRACT_EVENT_RELEASED, later);
    model->counts.superseded++;
    return true;
}

/* Abandons the unconfirmed grant of a firing that shares the run of `occurrence`, which has succeeded. If `occurrence`
 * has no record any more, its success was not shared, and that firing waits for a host again. */
static void abandon_joined(struct contract_model *model, struct contract_schedule *schedule, const char *occurrence)
{
    for (size_t i = 0; i < schedule->n_runs; i++) {
        struct contract_firing *firing = model_ledger_find(schedule, schedule->runs[i].body.occurrence);
        if (firing != nullptr && model_shares_run(schedule, occurrence, firing) &&
            abandon_unconfirmed(model, schedule, &schedule->runs[i])) {
            model_ledger_settle(model, schedule, firing);
        }
    }
}

/* Marks the occurrence as done by the run with `token`. If it has been granted again since, the later grant is
 * abandoned unless it is confirmed. */
static void close_occurrence(struct contract_model *model, struct contract_schedule *schedule,
                             struct contract_occurrence *occurrence, uint64_t token)
{
    if (occurrence == nullptr) {
        return;
    }
    model->counts.outdated_successes += occurrence->run_token != token;
    occurrence->has_succeeded = true;
    (void)abandon_unconfirmed(model, schedule, model_run(schedule, occurrence->run_token));
}

static void record_late(struct contract_model *model, struct contract_schedule *schedule, struct contract_run *run,
                        enum contract_result outcome)
{
    bool counted = model_run_counts(run);
    bool was_unreported = contract_run_is_unreported(run);
    run->late_outcome = outcome;
    if (run->is_scripted && !run->has_expired_as_planned && !run->has_slot && outcome != CONTRACT_ABANDONED &&
        run->outlived_ms == 0) {
        int64_t by_wall_ms = model->wall_ms - run->acquired_wall_ms;
        uint64_t by_state_ms = model->now_ms - run->granted_ms;
        run->outlived_ms = by_wall_ms > (int64_t)by_state_ms ? (uint64_t)by_wall_ms : by_state_ms;
    }
    if (was_unreported && !model_closes(outcome)) {
        refute_success(model, schedule, run);
    }
    recount(model, schedule, run, counted);
    model->counts.late_outcomes++;
    model->counts.late_successes += outcome == CONTRACT_SUCCEEDED;
}

/* Releases a grant that still has its slot, with the outcome that its holder reports. */
static void release_slot(struct contract_model *model, struct contract_schedule *schedule, struct contract_run *run,
                         enum contract_result outcome)
{
    if (run->outcome == CONTRACT_REVOKED) {
        bool counted = model_run_counts(run);
        run->is_unconfirmed = run->is_unconfirmed && outcome == CONTRACT_ABANDONED;
        recount(model, schedule, run, counted);
        record_late(model, schedule, run, outcome);
    } else if (outcome == CONTRACT_ABANDONED) {
        model_abandon(model, schedule, run);
    } else {
        run->is_unconfirmed = false;
        model_end(model, run, outcome);
    }
    model_free_slot(model, schedule, run);
    run->is_released = true;
}

/* Whether a late outcome is stored for a run that has already lost its slot. */
static bool is_kept_late(const struct contract_run *run, enum contract_result outcome)
{
    if (contract_run_is_unreported(run)) {
        return outcome != CONTRACT_ENDED;
    }
    if (model_closes(outcome)) {
        return !model_closes(run->late_outcome);
    }
    return run->late_outcome == CONTRACT_NOTHING && !run->is_unconfirmed;
}

/* Applies the effects of a recorded outcome, timely or late, on the last success, halts, the occurrence and the
 * ledger. */
static void conclude(struct contract_model *model, struct contract_schedule *schedule, const struct contract_run *run,
                     enum contract_result outcome)
{
    note_success(model, schedule, outcome);
    if (model_closes(outcome)) {
        model_recover(model, schedule, run);
        close_occurrence(model, schedule, model_occurrence(schedule, run->body.occurrence), run->token);
    }
    model_ledger_settle_occurrence(model, schedule, run->body.occurrence);
    model_ledger_tidy(model, schedule);
    if (model_closes(outcome)) {
        model_recover_job(model, run);
    }
}

/* Handles a success reported for a run that is no longer kept. The run's occurrence is closed, unless it was granted
 * again or has no attempt. */
static void report_unkept(struct contract_model *model, struct contract_schedule *schedule,
                          const struct contract_command *command)
{
    for (size_t i = 0; schedule != nullptr && i < schedule->n_occurrences; i++) {
        struct contract_occurrence *occurrence = &schedule->occurrences[i];
        if (occurrence->run_token == command->token && !occurrence->has_succeeded && occurrence->attempts > 0) {
            occurrence->has_succeeded = true;
            note_success(model, schedule, command->outcome);
            model_ledger_settle_occurrence(model, schedule, occurrence->text);
            model_ledger_tidy(model, schedule);
            size_t live = model_live(schedule);
            abandon_joined(model, schedule, occurrence->text);
            if (model_live(schedule) < live) {
                model_trim(model, schedule, 0);
            }
            model->counts.unkept_successes++;
        }
    }
}

void model_release(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer)
{
    struct contract_schedule *schedule = model_schedule(model, command->name);
    struct contract_run *run = command->body.is_endless ? model_endless_run(schedule, command->body.holder)
                                                        : model_run(schedule, command->token);
    if (run == nullptr && command->body.is_endless) {
        answer->repeated = true;
        return;
    }
    if (run == nullptr) {
        if (model_closes(command->outcome)) {
            report_unkept(model, schedule, command);
        }
        lose_lock(model, command->name, nullptr, answer);
        return;
    }
    if (command->outcome == CONTRACT_NOTHING && run->body.occurrence[0] != '\0' && !run->is_enforced) {
        answer->code = "invalid_field";
        answer->field = "outcome";
        return;
    }
    enum contract_result outcome = command->outcome == CONTRACT_NOTHING ? CONTRACT_SUCCEEDED : command->outcome;
    bool never_started = run->is_unconfirmed && run->outcome == CONTRACT_ABANDONED;
    if (never_started ? outcome == CONTRACT_ABANDONED : run->is_released) {
        answer->repeated = true;
        show_run(run, answer);
    } else if (run->has_slot) {
        run->report = command->report;
        if (model_run_was_returned(run)) {
            schedule->rolling.report.until_s = 0;
        }
        release_slot(model, schedule, run, outcome);
        show_run(run, answer);
        (void)model_tell_run(model, CONTRACT_EVENT_RELEASED, run);
        model_end_turn(model, schedule, run);
        conclude(model, schedule, run, outcome);
        model_trim(model, schedule, run->token);
    } else {
        if (is_kept_late(run, outcome)) {
            run->report = command->report;
            record_late(model, schedule, run, outcome);
            model_text(model_tell_run(model, CONTRACT_EVENT_RELEASED, run)->group, "");
            size_t live = model_live(schedule);
            conclude(model, schedule, run, outcome);
            if (model_closes(outcome)) {
                abandon_joined(model, schedule, run->body.occurrence);
            }
            if (model_live(schedule) < live) {
                model_trim(model, schedule, run->token);
            }
        }
        lose_lock(model, command->name, model_run(schedule, command->token), answer);
    }
}

/* ---- revoke ---- */

/* Revokes one run. The run keeps its slot unless the revoke is forced or the grant is endless. A second revoke
 * changes nothing, except that a forced one frees the slot. */
void model_revoke_run(struct contract_model *model, struct contract_schedule *schedule, struct contract_run *run,
                      const struct contract_command *command, struct contract_answer *answer)
{
    bool is_newly_revoked = run->outcome == CONTRACT_RUNNING;
    bool is_newly_freed = run->has_slot && (command->force || run->body.is_endless);
    answer->is_newly_revoked[answer->n_revoked] = is_newly_revoked;
    answer->is_newly_freed[answer->n_revoked] = is_newly_freed;
    if (!is_newly_revoked && !is_newly_freed) {
        return;
    }
    answer->repeated = false;
    if (is_newly_revoked) {
        model_end(model, run, CONTRACT_REVOKED);
        recount(model, schedule, run, true);
    }
    if (is_newly_freed) {
        model_free_slot(model, schedule, run);
    }
    model_text(run->actor, command->actor); /* a later revoke that frees the slot overwrites these */
    model_text(run->reason, command->reason);
    struct contract_event *event = model_tell_run(model, CONTRACT_EVENT_REVOKED, run);
    event->is_newly_revoked = is_newly_revoked;
    event->is_newly_freed = is_newly_freed;
    if (is_newly_freed) {
        model_end_turn(model, schedule, run);
    }
    model_ledger_settle_occurrence(model, schedule, run->body.occurrence);
    model_ledger_tidy(model, schedule);
}

void model_revoke(struct contract_model *model, const struct contract_command *command, struct contract_answer *answer)
{
    struct contract_schedule *schedule = model_schedule(model, command->name);
    const struct contract_run *one = model_run(schedule, command->token);
    if (command->token != 0 && (one == nullptr || (!one->has_slot && one->outcome != CONTRACT_REVOKED))) {
        lose_lock(model, command->name, one, answer);
        return;
    }
    answer->repeated = schedule != nullptr;
    for (size_t i = 0; schedule != nullptr && i < schedule->n_runs; i++) {
        struct contract_run *run = &schedule->runs[i];
        if (command->token == 0 ? run->has_slot : run->token == command->token) {
            model_revoke_run(model, schedule, run, command, answer);
            answer->revoked[answer->n_revoked++] = run;
        }
    }
    answer->repeated = answer->repeated && answer->n_revoked > 0;
}

/* ---- policies ---- */

static const char *field_out_of_range(const struct contract_policy *policy)
{
    if (policy->max_ttl_ms < 1 || policy->max_ttl_ms > LONGEST_TTL_MS ||
        policy->estimate_ms + policy->margin_ms > policy->max_ttl_ms) { /* no TTL could be valid */
        return "max_ttl_ms";
    }
    if (policy->slots < 1 || policy->slots > 256) {
        return "slots";
    }
    return policy->max_attempts < 1 ? "max_attempts" : nullptr;
}

/* Returns the size of a policy's strings. With a full disk, an update must not increase it. */
static size_t length_of_texts(const struct contract_policy *policy)
{
    return strlen(policy->group) + strlen(policy->description);
}

void model_put_schedule(struct contract_model *model, const struct contract_command *command,
                        struct contract_answer *answer)
{
    const struct contract_policy *policy = &command->policy;
    answer->field = field_out_of_range(policy);
    if (answer->field != nullptr) {
        answer->code = "invalid_field";
        return;
    }
    if (policy->group[0] != '\0' && model_group(model, policy->group) == nullptr) {
        answer->code = "unknown_group";
        return;
    }
    struct contract_schedule *schedule = model_schedule(model, command->name);
    if (model->no_growth && (schedule == nullptr || !schedule->has_policy ||
                             length_of_texts(&schedule->policy) < length_of_texts(policy))) {
        answer->code = "capacity";
        return;
    }
    schedule = model_schedule_make(model, command->name);
    schedule->created_ms = schedule->has_policy ? schedule->created_ms : model->now_ms;
    schedule->has_policy = true;
    schedule->policy = *policy;
    answer->has_policy = contract_model_policy(model, command->name, &answer->policy);
    (void)model_tell(model, CONTRACT_EVENT_POLICY, command->name);
}

void model_delete_schedule(struct contract_model *model, const struct contract_command *command,
                           struct contract_answer *answer)
{
    answer->has_policy = contract_model_policy(model, command->name, &answer->policy);
    if (model_drop_removal(model, command->name) && !answer->has_policy) {
        answer->has_policy = true;
        answer->policy =
            (struct contract_policy_answer){.policy = model_policy_in_force(model, nullptr), .overdue_ms = UINT64_MAX};
        return;
    }
    if (!answer->has_policy) {
        answer->code = "not_found";
        return;
    }
    struct contract_schedule *schedule = model_schedule(model, command->name);
    schedule->has_policy = false;
    schedule->unused_since_ms = model->now_ms;
    memset(&schedule->policy, 0, sizeof schedule->policy);
    model_tell(model, CONTRACT_EVENT_POLICY, command->name)->is_gone = true;
    model_forget_if_empty(schedule);
}

/* ---- groups ---- */

void model_put_group(struct contract_model *model, const struct contract_command *command,
                     struct contract_answer *answer)
{
    if (command->slots > 10000) {
        answer->code = "invalid_field";
        answer->field = "slots";
        return;
    }
    struct contract_group *group = model_group(model, command->name);
    if (group == nullptr && model->no_growth) {
        answer->code = "capacity";
        return;
    }
    if (group == nullptr) {
        group = model_group(model, "");
        REQUIRE(group != nullptr);
        model_text(group->name, command->name);
    }
    group->slots = command->slots;
    group->is_implicit = false;
    answer->has_group = contract_model_group(model, command->name, &answer->group);
    (void)model_tell(model, CONTRACT_EVENT_GROUP, command->name);
}

void model_delete_group(struct contract_model *model, const struct contract_command *command,
                        struct contract_answer *answer)
{
    answer->has_group = contract_model_group(model, command->name, &answer->group);
    if (!answer->has_group) {
        answer->code = "not_found";
    } else if (answer->group.held > 0 || answer->group.schedules > 0) {
        answer->code = "group_in_use";
    } else {
        *model_group(model, command->name) = (struct contract_group){.slots = 0};
        model_tell(model, CONTRACT_EVENT_GROUP, command->name)->is_gone = true;
    }
}

/* ---- freezes ---- */

static struct contract_freeze *find_freeze(struct contract_model *model, const char *scope)
{
    for (int i = 0; i < CONTRACT_FREEZES; i++) {
        if (model_text_equal(model->freezes[i].scope, scope)) {
            return &model->freezes[i];
        }
    }
    return nullptr;
}

void model_put_freeze(struct contract_model *model, const struct contract_command *command,
                      struct contract_answer *answer)
{
    if (command->ttl_ms < 1 || command->ttl_ms > LONGEST_FREEZE_MS) {
        answer->code = "invalid_field";
        answer->field = "ttl_ms";
        return;
    }
    struct contract_freeze *freeze = find_freeze(model, command->name);
    bool is_counted = strcmp(command->name, "*") != 0; /* a full disk doesn't limit the texts of the `*` freeze */
    if (model->no_growth &&
        (freeze == nullptr || (is_counted && strlen(freeze->actor) + strlen(freeze->reason) <
                                                 strlen(command->actor) + strlen(command->reason)))) {
        answer->code = "capacity";
        return;
    }
    if (freeze == nullptr) {
        freeze = find_freeze(model, "");
        REQUIRE(freeze != nullptr);
    }
    *freeze = (struct contract_freeze){
        .ttl_ms = command->ttl_ms, .deadline_ms = model->now_ms + command->ttl_ms, .created_wall_ms = model->wall_ms};
    model_set_wall_end(model, freeze);
    model_text(freeze->scope, command->name);
    model_text(freeze->actor, command->actor);
    model_text(freeze->reason, command->reason);
    answer->has_freeze = true;
    answer->freeze = *freeze;
    (void)model_tell(model, CONTRACT_EVENT_FREEZE, command->name);
}

void model_delete_freeze(struct contract_model *model, const struct contract_command *command,
                         struct contract_answer *answer)
{
    struct contract_freeze *freeze = find_freeze(model, command->name);
    if (freeze == nullptr) {
        answer->code = "not_found";
        return;
    }
    answer->has_freeze = true;
    answer->freeze = *freeze;
    memset(freeze, 0, sizeof *freeze);
    model_tell(model, CONTRACT_EVENT_FREEZE, command->name)->is_gone = true;
}

/* ---- dispatch ---- */

void contract_model_apply(struct contract_model *model, const struct contract_command *command,
                          struct contract_answer *answer)
{
    static void (*const commands[])(struct contract_model *, const struct contract_command *,
                                    struct contract_answer *) = {
        [CONTRACT_ACQUIRE] = model_acquire,
        [CONTRACT_RELEASE] = model_release,
        [CONTRACT_REVOKE] = model_revoke,
        [CONTRACT_PUT_SCHEDULE] = model_put_schedule,
        [CONTRACT_DELETE_SCHEDULE] = model_delete_schedule,
        [CONTRACT_PUT_GROUP] = model_put_group,
        [CONTRACT_DELETE_GROUP] = model_delete_group,
        [CONTRACT_PUT_FREEZE] = model_put_freeze,
        [CONTRACT_DELETE_FREEZE] = model_delete_freeze,
        [CONTRACT_PUT_TIMETABLE] = model_put_timetable,
        [CONTRACT_DELETE_TIMETABLE] = model_delete_timetable,
        [CONTRACT_TICK] = model_tick,
        [CONTRACT_TRIGGER] = model_trigger,
        [CONTRACT_CLEAR_OCCURRENCES] = model_clear_occurrences,
        [CONTRACT_PURGE_SCHEDULE] = model_purge_schedule,
        [CONTRACT_HEARTBEAT] = model_heartbeat,
        [CONTRACT_AGENT_TIMEOUT] = model_agent_timeout,
        [CONTRACT_FORGET_HOST] = model_forget_host,
        [CONTRACT_PUT_DRAIN] = model_put_drain,
        [CONTRACT_DELETE_DRAIN] = model_delete_drain,
        [CONTRACT_PUT_NOTIFIER] = model_put_notifier,
        [CONTRACT_STOP] = model_stop,
        [CONTRACT_RESUME] = model_resume,
    };
    model->n_events = 0;
    model_begin_answer(answer);
    switch (command->kind) {
    case CONTRACT_LEADER:
        model->downtime.has_new_leader = model->rules >= CONTRACT_RULES_FLOOR;
        model_measure_downtime(model);
        break;
    case CONTRACT_NOOP:
    case CONTRACT_RENEW_BATCH: /* the caller applies each renewal with contract_model_renew */
        break;
    case CONTRACT_RENEW:
        contract_model_renew(model, &command->renewals[0], answer);
        break;
    default:
        commands[command->kind](model, command, answer);
        model_drop_unused_groups(model);
        break;
    }
}
