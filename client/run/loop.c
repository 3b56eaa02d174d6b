/* The main loop of `baton run`. It performs the step that the firing's state calls for, one blocking step at a time. If
 * the firing does not start on this host, it reports why.
 *
 * The states are those of firing/firing.h. This process confirms its grant before it starts the command. */
#include <stdio.h>
#include <string.h>

#include "base/format/explain.h"
#include "lib/result.h"
#include "run/ask.h"
#include "run/firing/refusal.h"
#include "shared/system/errors.h"
#include "shared/system/text.h"

enum { CONFIRM_PATIENCE_MS = 1000 };

struct loop {
    struct run *run;
    struct ask ask;
    struct baton_result last_refusal; /* the last refusal or outage since the last grant; BATON_OK: none */
    bool has_waited;
};

static struct firing_response respond(enum firing_event event)
{
    return (struct firing_response){.event = event};
}

/* ---- refusals and outages ---- */

/* Words the reason for a skip or a wait for the user, and returns `text`. The service's text for a held lock is
 * replaced, because it says "skipped", which is wrong for a run that waits. */
static const char *reword(const struct loop *loop, const char *code, const char *why, char text[RUN_TEXT_BYTES])
{
    if (strcmp(code, "lock_held") == 0 && loop->last_refusal.status == BATON_HELD) {
        (void)snprintf(text, RUN_TEXT_BYTES, "lock held by peer %s", loop->last_refusal.holder);
    } else if (strcmp(code, "frozen") == 0) {
        explain_detail(why, text, RUN_TEXT_BYTES);
    } else {
        (void)snprintf(text, RUN_TEXT_BYTES, "%s", why);
    }
    return text;
}

static void tell_terminal(const struct loop *loop, const char *state, const char *code, const char *why)
{
    char text[RUN_TEXT_BYTES];
    run_tell_terminal(loop->run, state, reword(loop, code, why, text));
}

/* Announces a refusal or an outage. While the host keeps trying (`goes_on`), a repetition of the last one is not
 * announced. */
static void announce(struct loop *loop, const struct baton_result *result, bool goes_on)
{
    struct run *run = loop->run;
    bool is_outage = result->status == BATON_UNAVAILABLE;
    bool is_new = result->status != loop->last_refusal.status ||
                  (!is_outage && (strcmp(result->code, loop->last_refusal.code) != 0 ||
                                  strcmp(result->blocked_by, loop->last_refusal.blocked_by) != 0 ||
                                  strcmp(result->holder, loop->last_refusal.holder) != 0));
    loop->last_refusal = *result;
    if (is_new || !goes_on) {
        run_progress_refused(run, result, goes_on);
    }
    if (is_new && goes_on && !is_outage) {
        tell_terminal(loop, "waiting", result->code, result->text);
    }
    if (is_outage ? !goes_on : is_new) {
        acquire_log(run->client, &loop->ask.request, result);
    } else if (is_new && run->common.log_level <= BATON_WARNING) {
        command_complain("schedule %s: %sstill trying: %s", run->options.schedule,
                         result->endpoint_error[0] != 0 ? "" : "lock service unavailable, ", result->text);
    }
}

static void report_refusal(struct loop *loop, const struct firing_response *response)
{
    struct run *run = loop->run;
    bool is_first = loop->last_refusal.status == BATON_OK && !run->has_attempted;
    announce(loop, response->result, !run->firing.is_settled);
    if (response->result->status != BATON_UNAVAILABLE) {
        loop->has_waited = loop->has_waited || !run->firing.is_settled;
        if (is_first) {
            run_check_repeat(run, response->problem);
        }
    }
}

/* Returns the event for a failed request. A call that was cancelled by a stop or a drain counts as aborted, not as an
 * outage. */
static struct firing_response respond_refused(const struct loop *loop)
{
    const struct acquire_reply *reply = &loop->ask.reply;
    if (reply->result.status == BATON_UNAVAILABLE && control_is_stopping(&loop->run->control)) {
        return respond(FIRING_ABORTED);
    }
    return (struct firing_response){.event = FIRING_REFUSED, .result = &reply->result, .problem = reply->response};
}

/* ---- grants ---- */

/* Returns the event for the result of an acquire, and takes the firing's name from the grant if the service chooses it.
 * With @firing, a request after an attempt may be granted the next firing, which this process must not run. In that
 * case `last_start_ms` is set to the current time, which makes `firing_decide` return the grant. */
static struct firing_response respond_to_request(struct loop *loop, enum baton_status status)
{
    struct run *run = loop->run;
    struct firing *firing = &run->firing;
    if (status != BATON_OK) {
        return respond_refused(loop);
    }
    loop->last_refusal = (struct baton_result){0};
    const char *granted = baton_lock_occurrence(run->grant.lock);
    bool is_named_by_service = run->options.occurrence == nullptr || strcmp(run->options.occurrence, BATON_FIRING) == 0;
    if (granted != nullptr && is_named_by_service && (!firing->rules.has_timetable || run->naming.awaits_trigger)) {
        if (run->has_attempted && strcmp(granted, firing->name) != 0) {
            firing->last_start_ms = (int64_t)clock_wall_ms();
        } else {
            (void)snprintf(firing->name, sizeof firing->name, "%s", granted);
        }
    }
    return respond(FIRING_GRANTED);
}

/* Checks that the grant's TTL is long enough, and that the firing has not run under other time zone rules. Otherwise
 * gives the grant back, fills the report with the reason, and returns false. */
static bool check_grant(struct run *run)
{
    char other[CLOCK_TEXT_BYTES];
    struct run_report *report = &run->report;
    if (!run_options_stop_times(&run->options, run->grant.ttl_ms, &run->grant.stop_times)) {
        *report = (struct run_report){.outcome = "invalid", .exit_code = EXIT_USAGE, .command_exit_code = -1};
        run_abandon(run, nullptr);
        return false;
    }
    if (!run->has_attempted && run_find_shifted_run(run, other)) {
        struct baton_result skip = {.status = BATON_REFUSED, .code = "occurrence_done"};
        (void)snprintf(
            skip.text, sizeof skip.text,
            "this local time has already run as %s, under other time zone rules: install the same tzdata everywhere",
            other);
        run_refuse(run, &skip);
        run_warn(run, "schedule %s: not run, because %s", run->options.schedule, skip.text);
        run_abandon(run, skip.text);
        return false;
    }
    return true;
}

/* Whether this host must give the grant back so that another host goes first. That is the case if an earlier process on
 * this host has failed the firing, and ended before it had let the other hosts try, for example because of a
 * restart. */
static bool owes_turn(struct run *run)
{
    if (run->grant.attempt <= 1 || run->firing.has_yielded || !run->options.standby ||
        run->firing.rules.is_participant || !run->firing.rules.has_timetable) {
        return false;
    }
    const struct firing_attempts attempts = run_read_attempts(run);
    return attempts.has_tried_here && attempts.has_untried;
}

static struct firing_response confirm(struct loop *loop)
{
    struct run *run = loop->run;
    if (!check_grant(run)) {
        return respond(FIRING_FINISHED);
    }
    if (owes_turn(run)) {
        run_abandon(run, nullptr);
        ask_drop_key(&loop->ask);
        return (struct firing_response){.event = FIRING_FAILED_EARLIER, .attempts_left = run->grant.attempts_left + 1};
    }
    if (run->firing.has_met_outage) {
        run_refit_window(run);
    }
    control_cancel_calls(&run->control, run->client, CONFIRM_PATIENCE_MS);
    enum confirmation confirmation = acquire_confirm(&loop->ask.reply);
    if (confirmation == CONFIRMATION_DONE) {
        return respond(FIRING_CONFIRMED);
    }
    if (confirmation == CONFIRMATION_FAILED && run_may_give_back(run)) {
        run_abandon(run, nullptr);
        ask_drop_key(&loop->ask);
    } else if (confirmation == CONFIRMATION_FAILED) {
        baton_forget(run->grant.lock);
    }
    run->grant.lock = nullptr;
    struct firing_response response =
        control_is_stopping(&run->control) ? respond(FIRING_ABORTED) : respond_refused(loop);
    if (response.result != nullptr && strcmp(response.result->code, "lock_lost") == 0) {
        response.event = confirmation == CONFIRMATION_LAPSED ? FIRING_GRANT_LAPSED : FIRING_GRANT_LOST;
    }
    return response;
}

static struct firing_response attempt(struct loop *loop)
{
    ask_drop_key(&loop->ask);
    enum firing_event event = run_attempt(loop->run);
    return (struct firing_response){
        .event = event, .attempts_left = loop->run->grant.attempts_left, .decline = &loop->run->decline};
}

/* ---- the final report ---- */

static void conclude_stopped(struct loop *loop)
{
    struct run *run = loop->run;
    struct run_report *report = &run->report;
    int number = run->control.stop_signal;
    if (loop->last_refusal.status != BATON_OK) {
        run_refuse(run, &loop->last_refusal);
    } else if (number != 0) {
        report->outcome = "abandoned";
        (void)snprintf(report->text, sizeof report->text, "signal %d arrived before it was started", number);
    } else {
        report->outcome = "skipped";
        report->exit_code = (int)run->options.skip_exit_code;
        (void)snprintf(report->code, sizeof report->code, "drained");
        (void)snprintf(report->text, sizeof report->text, "it was drained before it was started");
    }
    if (number != 0) {
        report->exit_code = 128 + number;
        run->dies_of = loop->has_waited && number != SIGQUIT ? number : 0;
    }
}

/* Whether the refusal is a failure rather than a skip. A command that waits for its lock is meant to run, and without a
 * firing no other host runs it instead. If only the service has a timetable, the refusal shows that there is a firing.
 * With -E, the user has said that any refusal is a skip. */
static bool is_failed_wait(const struct run *run, const struct baton_result *result)
{
    const struct run_options *options = &run->options;
    bool has_firing = run_options_have_timetable(options) || options->occurrence != nullptr ||
                      options->kubernetes_job != nullptr || refusal_is_taken_firing(result);
    return options->spec.wait_ms > 0 && !options->has_skip_exit_code && !has_firing &&
           refusal_kind_of(result) == REFUSAL_SKIP && !firing_skips_overlap(&run->firing, result);
}

static void conclude_refused(struct loop *loop)
{
    struct run *run = loop->run;
    const struct baton_result *result = &loop->last_refusal;
    if (!run->firing.is_settled) { /* the window ended while the host was waiting to ask again */
        announce(loop, result, false);
    }
    run_refuse(run, result);
    if (is_failed_wait(run, result)) {
        char text[RUN_TEXT_BYTES];
        command_complain("schedule %s: not run: %s", run->options.schedule,
                         reword(loop, result->code, result->text, text));
        run->has_explained_skip = true;
        run->report.exit_code = EXIT_BLOCKED;
        return;
    }
    bool was_told_to_wait =
        run->options.spec.wait_ms > 0 || run->options.spec.window_ms > 0 || run->firing.rules.has_constraints;
    bool has_waited_in_vain = loop->has_waited && was_told_to_wait && !firing_skips_overlap(&run->firing, result) &&
                              strcmp(result->blocked_by, "parent_skipped") != 0 &&
                              run_options_serve_firing(&run->options) && refusal_is_blocked(result) &&
                              (result->facts & BATON_ENOUGH_STANDBYS) == 0;
    bool is_outside = strcmp(result->code, "outside_window") == 0 &&
                      (!run->naming.awaits_trigger ||
                       timetable_is_spent(&run->naming.timetable, run->firing.planned_ms / CLOCK_SECOND_MS));
    run->has_explained_skip = has_waited_in_vain || is_outside;
    if (has_waited_in_vain) {
        run_warn(run, "schedule %s: firing %s did not run, because the wait timed out: %s", run->options.schedule,
                 loop->ask.request.occurrence, result->text);
    } else if (is_outside) {
        run_warn(run, "schedule %s: not run: %s", run->options.schedule, result->text);
    }
}

static void conclude(struct loop *loop)
{
    struct run *run = loop->run;
    if (run->grant.lock != nullptr) {
        run_abandon(run, nullptr);
    }
    if (run->report.outcome != nullptr || run->hands_back) {
        return;
    }
    if (!run->firing.is_settled && control_is_stopping(&run->control)) {
        conclude_stopped(loop);
    } else if (run->decline.reason != DECLINE_NONE && !refusal_is_rejection(&loop->last_refusal)) {
        run_decline(run);
    } else if (loop->last_refusal.status == BATON_OK) {
        run_miss_window(run);
    } else {
        conclude_refused(loop);
    }
    if (text_is_same(run->report.outcome, "skipped")) {
        run_repeat_failure(run);
    }
    if (text_is_same(run->report.outcome, "skipped") && !run->has_explained_skip) {
        tell_terminal(loop, "skipped", run->report.code, run->report.text);
    }
}

/* ---- the loop ---- */

/* Performs the step for the firing's current state, and returns its result. A process that the agent has started makes
 * only one attempt, and leaves any further check or request to the agent. */
static struct firing_response take_step(struct loop *loop, uint64_t ms)
{
    struct run *run = loop->run;
    struct firing_response response = respond(FIRING_NOTHING);
    enum firing_state state = run->firing.state;
    if (state == FIRING_WAITING) {
        control_sleep(&run->control, ms);
    } else if (state == FIRING_YIELDING) {
        response = respond(run_read_attempts(run).has_untried ? FIRING_PEER_UNTRIED : FIRING_NO_PEER);
    } else if (state == FIRING_STARTING) {
        response = confirm(loop);
        run_progress_settled(run);
    } else if (state == FIRING_RUNNING) {
        response = attempt(loop);
    } else if (run->handover.grant != nullptr) {
        run->hands_back = true;
        response = respond(FIRING_FINISHED);
    } else if (state == FIRING_CHECKING) {
        response = (struct firing_response){.event = run_check_conditions(run), .decline = &run->decline};
    } else {
        response = respond_to_request(loop, ask_send(&loop->ask, run, ms));
    }
    return response;
}

void run_loop(struct run *run)
{
    struct loop loop = {.run = run,
                        .has_waited = run->options.spec.wait_ms > 0 && !run_options_serve_firing(&run->options)};
    struct firing_response response = respond(FIRING_NOTHING);
    ask_open(&loop.ask, run);
    if (run->handover.grant != nullptr) {
        response = respond_to_request(&loop, ask_adopt(&loop.ask, run));
        response.event = response.event == FIRING_GRANTED && run->handover.is_stored ? FIRING_STARTED : response.event;
    } else if (run_left_ms(run) == 0 || run->options.spec.has_expected_every) {
        /* An acquire normally declares the timetable. A separate request is needed if no acquire will be sent because
         * the window has closed, and for --expected-every, which an acquire can't carry. */
        ask_declare(run, run_left_ms(run) != 0);
    }
    for (;;) {
        const struct firing_host host = {.is_cancelled = control_poll(&run->control), .now = clock_now()};
        const struct firing_decision decision = firing_decide(&run->firing, &response, &host);
        if (decision.needs_new_key) {
            ask_drop_key(&loop.ask);
        }
        if (response.result != nullptr && !decision.is_silent) {
            report_refusal(&loop, &response);
        }
        if (run->firing.state == FIRING_DONE || run->firing.state == FIRING_RETURNING) {
            break;
        }
        response = take_step(&loop, decision.ms);
    }
    conclude(&loop);
    ask_close(&loop.ask);
}
