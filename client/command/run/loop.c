/* One firing on this host: ask, stand by and run, until it is done, over, or left to other hosts. */
#include <stdio.h>
#include <string.h>

#include "command/run/ask.h"
#include "command/run/standby.h"
#include "common/errors.h"
#include "lib/result.h"

enum {
    UNUSED_GRANTS_MAX = 3, /* in a row, unless it stands by */
    PAUSE_FIRST_MS = 250,
    PAUSE_MOST_MS = 8000,
    CONFIRM_PATIENCE_MS = 1000,
};

/* Times are those of run_boot_ms. */
struct loop {
    struct run *run;
    struct ask ask;
    struct standby standby;
    struct baton_result setback; /* the last refusal or outage since the last grant; BATON_OK: none */
    uint64_t until_ms;           /* the next request waits until then; 0: it doesn't */
    uint64_t heard_ms;           /* when the service last responded */
    uint64_t pause_ms;
    unsigned unused_grants;
    bool has_waited;
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Without --attempts and a timetable there is one request, which waits for --wait. */
static bool is_plain(const struct run *run)
{
    return !run->options.standby && !run->firing.has_timetable;
}

static uint64_t left_ms(const struct loop *loop, uint64_t until_ms)
{
    uint64_t now_ms = run_boot_ms();
    return smaller(until_ms > now_ms ? until_ms - now_ms : 0, firing_left_ms(&loop->run->firing));
}

/* ---- no lock ---- */

/* Announces a refusal or an outage, unless it repeats the last one. */
static void announce(struct loop *loop, const struct baton_result *result, bool goes_on)
{
    struct run *run = loop->run;
    bool is_outage = result->status == BATON_UNAVAILABLE;
    bool is_new =
        result->status != loop->setback.status || (!is_outage && (strcmp(result->code, loop->setback.code) != 0 ||
                                                                  strcmp(result->holder, loop->setback.holder) != 0));
    loop->setback = *result;
    if (is_new || !goes_on) {
        run_progress_refused(run, result, goes_on);
    }
    if (is_outage ? !goes_on : is_new) {
        acquire_log(run->client, &loop->ask.request, result);
    } else if (is_new && run->common.log_level <= BATON_WARNING) {
        command_complain("schedule %s: %sstill trying: %s", run->options.schedule,
                         result_blames_endpoints(result) ? "" : "lock service unavailable, ", result->text);
    }
}

/* A freeze, for one, is refused at once however long the request may wait. */
static void back_off(struct loop *loop, uint64_t until_ms)
{
    uint64_t pause_ms = loop->pause_ms / 2 + random_below(loop->pause_ms);
    control_sleep(&loop->run->control, smaller(pause_ms, left_ms(loop, until_ms)));
    loop->pause_ms = smaller(2 * loop->pause_ms, PAUSE_MOST_MS);
}

/* A standby outlasts an outage while its firing may start; without a window, for an hour. */
static uint64_t outage_until_ms(const struct loop *loop)
{
    const struct run *run = loop->run;
    if (!run->options.standby) {
        return is_plain(run) ? 0 : loop->standby.wait_until_ms;
    }
    if (loop->until_ms != 0 && loop->until_ms == loop->standby.last_until_ms) {
        return loop->until_ms;
    }
    return run->firing.has_timetable ? UINT64_MAX : loop->heard_ms + RUN_HOUR_MS;
}

/* Each take_ function returns whether to ask again. */
static bool take_outage(struct loop *loop, const struct baton_result *result)
{
    uint64_t until_ms = outage_until_ms(loop);
    bool goes_on = left_ms(loop, until_ms) > 0;
    if (!goes_on && (loop->setback.facts & BATON_SAME_OCCURRENCE) != 0 && loop->setback.attempts_left == 0) {
        return false; /* the last attempt is another host's: the refusal stands */
    }
    announce(loop, result, goes_on);
    if (goes_on) {
        loop->pause_ms = PAUSE_FIRST_MS;
        back_off(loop, until_ms);
    }
    return goes_on;
}

static bool take_refusal(struct loop *loop)
{
    struct run *run = loop->run;
    const struct acquire_reply *reply = &loop->ask.reply;
    bool has_own_key = run->options.key != NULL && !run->options.standby;
    bool is_key_used =
        run->options.standby ? strcmp(reply->result.code, "grant_ended") == 0 : acquire_expired_unseen(reply);
    if (is_key_used && !has_own_key && ++loop->unused_grants < UNUSED_GRANTS_MAX) {
        ask_drop_key(&loop->ask);
        return true;
    }
    uint64_t token = 0;
    (void)result_number(reply->response, "token", &token);
    loop->until_ms =
        is_plain(run) ? 0 : standby_until_ms(&loop->standby, &run->options, &reply->result, token, run_boot_ms());
    bool goes_on = left_ms(loop, loop->until_ms) > 0;
    bool is_repeated = loop->setback.status != BATON_OK;
    announce(loop, &reply->result, goes_on);
    if (!is_repeated && !run->has_attempted) {
        run_check_repeat(run, reply->response);
    }
    if (goes_on && is_repeated) {
        back_off(loop, loop->until_ms);
    }
    loop->has_waited = loop->has_waited || goes_on;
    return goes_on;
}

/* ---- a lock ---- */

/* Whether a grant is still wanted. With @firing, a later request may be given the next firing. */
static bool is_wanted(struct run *run)
{
    struct firing *firing = &run->firing;
    const char *granted = baton_lock_occurrence(run->grant.lock);
    bool is_named_by_service = run->options.occurrence == NULL || strcmp(run->options.occurrence, BATON_FIRING) == 0;
    if (granted != NULL && is_named_by_service && !firing->has_timetable) {
        if (run->has_attempted && strcmp(granted, firing->name) != 0) {
            firing->last_start_ms = (int64_t)run_wall_ms();
            return false;
        }
        (void)snprintf(firing->name, sizeof firing->name, "%s", granted);
    }
    return !control_poll(&run->control) && firing_left_ms(firing) > 0;
}

static bool take_unconfirmed(struct loop *loop, enum confirmation confirmation)
{
    struct run *run = loop->run;
    const struct baton_result *result = &loop->ask.reply.result;
    if (confirmation == CONFIRMATION_FAILED && run_may_give_back(run)) {
        run_abandon(run);
        ask_drop_key(&loop->ask);
    } else if (confirmation == CONFIRMATION_FAILED) {
        baton_forget(run->grant.lock);
    }
    run->grant.lock = NULL;
    if (control_is_stopping(&run->control)) {
        return true;
    }
    if (result->status == BATON_UNAVAILABLE) {
        return take_outage(loop, result);
    }
    bool goes_on =
        strcmp(result->code, "lock_lost") == 0 &&
        (run->options.standby || (confirmation == CONFIRMATION_LAPSED && ++loop->unused_grants < UNUSED_GRANTS_MAX));
    if (!goes_on) {
        announce(loop, result, false);
    }
    return goes_on;
}

static bool take_grant(struct loop *loop)
{
    struct run *run = loop->run;
    loop->setback = (struct baton_result){0};
    if (!run_options_stop_times(&run->options, run->grant.ttl_ms, &run->grant.stop_times)) {
        run_abandon(run);
        run->report = (struct run_report){.outcome = "invalid", .exit_code = EXIT_USAGE, .command_exit_code = -1};
        return false;
    }
    if (is_wanted(run)) {
        control_cancel_calls(&run->control, run->client, CONFIRM_PATIENCE_MS);
        enum confirmation confirmation = acquire_confirm(&loop->ask.reply);
        if (confirmation != CONFIRMATION_DONE) {
            return take_unconfirmed(loop, confirmation);
        }
    }
    ask_drop_key(&loop->ask);
    if (!is_wanted(run)) {
        run_abandon(run);
        return true; /* the loop ends for the same reason */
    }
    loop->until_ms = loop->unused_grants = 0;
    loop->pause_ms = PAUSE_FIRST_MS;
    return run_attempt(run) && run->options.standby;
}

/* ---- the whole ---- */

static bool take_reply(struct loop *loop, enum baton_status status)
{
    struct run *run = loop->run;
    if (status == BATON_UNAVAILABLE) {
        return control_is_stopping(&run->control) || take_outage(loop, &loop->ask.reply.result);
    }
    loop->heard_ms = run_boot_ms();
    return status == BATON_OK ? take_grant(loop) : take_refusal(loop);
}

static void conclude_stopped(struct loop *loop)
{
    struct run *run = loop->run;
    struct run_report *report = &run->report;
    int number = run->control.stop_signal;
    if (loop->setback.status != BATON_OK) {
        run_refuse(run, &loop->setback);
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

static void conclude_refused(struct loop *loop)
{
    struct run *run = loop->run;
    const struct baton_result *result = &loop->setback;
    run_refuse(run, result);
    bool has_waited_in_vain = loop->has_waited && !is_plain(run) && standby_is_blocked(result) &&
                              (result->facts & BATON_ENOUGH_STANDBYS) == 0;
    if (has_waited_in_vain) {
        run_warn(run, "schedule %s: firing %s did not run, because the wait timed out: %s", run->options.schedule,
                 loop->ask.request.occurrence, result->text);
    } else if (strcmp(result->code, "outside_window") == 0) {
        run_warn(run, "schedule %s: not run: %s", run->options.schedule, result->text);
    }
}

void run_loop(struct run *run)
{
    struct loop loop = {.run = run, .heard_ms = run_boot_ms(), .pause_ms = PAUSE_FIRST_MS};
    if (run->options.wait_ms > 0) {
        loop.standby.wait_until_ms = loop.heard_ms + run->options.wait_ms;
        loop.has_waited = is_plain(run);
        loop.until_ms = is_plain(run) ? loop.standby.wait_until_ms : 0;
    }
    if (firing_left_ms(&run->firing) == 0) {
        ask_declare(run);
    }
    ask_open(&loop.ask, run);
    bool goes_on = run->handover.grant == NULL || take_reply(&loop, ask_adopt(&loop.ask, run));
    while (goes_on && !control_poll(&run->control) && firing_left_ms(&run->firing) > 0) {
        goes_on = take_reply(&loop, ask_send(&loop.ask, run, smaller(left_ms(&loop, loop.until_ms), RUN_HOUR_MS)));
    }
    if (run->report.outcome != NULL) {
        /* an attempt has filled it */
    } else if (goes_on && control_is_stopping(&run->control)) {
        conclude_stopped(&loop);
    } else if (loop.setback.status == BATON_OK) {
        run_miss_window(run);
    } else {
        if (goes_on) { /* the window ended during a pause */
            announce(&loop, &loop.setback, false);
        }
        conclude_refused(&loop);
    }
    ask_close(&loop.ask);
}
