/* Builds and sends the acquire requests of `baton run`, and stores the grant (see ask.h). */
#include "run/ask.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/acquire_body.h"
#include "lib/call.h"
#include "lib/deadline.h"
#include "lib/result.h"

enum { RESPONSE_PATIENCE_MS = 1000 };

static void take_grant(struct run *run, const struct acquire_reply *reply)
{
    struct grant *grant = &run->grant;
    *grant = (struct grant){.lock = reply->lock,
                            .attempts_left = reply->result.attempts_left,
                            .acquired_ms = clock_wall_ms(),
                            .is_unplanned = (reply->result.facts & BATON_UNPLANNED) != 0,
                            .is_declared = (reply->result.facts & BATON_DECLARED) != 0};
    (void)result_number(reply->response, "attempt", &grant->attempt);
    (void)result_number(reply->response, "ttl_ms", &grant->ttl_ms);
    if (run->options.standby && grant->attempt > 1 && !grant->is_declared) {
        grant->delay_ms = run->options.spec.retry_delay_ms;
    }
    uint64_t allowed = grant->attempt + grant->attempts_left;
    if (allowed < run->options.spec.attempts && !grant->is_declared) {
        char text[RUN_TEXT_BYTES];
        (void)snprintf(text, sizeof text,
                       "schedule %s: --attempts is %" PRIu64 ", but the service allows %" PRIu64
                       ": %sraise it with baton schedule set --max-attempts",
                       run->options.schedule, run->options.spec.attempts, allowed,
                       run->firing.rules.has_timetable ? "" : "add --cron or --every, or ");
        run_warn_as(run, "timetable", text);
    }
}

void ask_open(struct ask *ask, struct run *run)
{
    const struct run_options *options = &run->options;
    const char *name = run_occurrence(run);
    *ask = (struct ask){
        .request = {.schedule = options->schedule,
                    .estimated_duration_ms = options->spec.estimate_ms,
                    .occurrence = name != nullptr              ? name
                                  : run->naming.awaits_trigger ? BATON_FIRING
                                                               : options->occurrence,
                    .idempotency_key = options->key,
                    .flags = (run_options_serve_firing(options) ? BATON_STANDBY : 0u) |
                             (options->spec.is_rolling && run->firing.rules.has_timetable ? BATON_KEEP_ORDER : 0u) |
                             (options->spec.overlap == OVERLAP_ALLOW ? BATON_OVERLAP : 0u) |
                             (options->keeps_timetable ? BATON_KEEP_TIMETABLE : 0u),
                    .timetable = run->firing.rules.has_timetable ? &run->naming.declaration : nullptr},
        .ttl = ttl_choose(options),
    };
    ask->request.ttl_ms = ask->ttl.ms;
    if (run->firing.rules.has_constraints || (run->firing.rules.has_timetable && !options->keeps_timetable)) {
        ask->request.constraints = &run->options.spec.constraints;
    }
}

void ask_close(struct ask *ask)
{
    json_decref(ask->reply.response);
    ask->reply = (struct acquire_reply){0};
}

void ask_drop_key(struct ask *ask)
{
    ask->request.idempotency_key = nullptr;
}

static void give_warning(void *context, const char *code, const char *line)
{
    run_warn_as(context, code, line);
}

/* Returns how long a request may continue after a stop signal before it is cancelled. A grant whose response is never
 * read blocks other hosts until it lapses. So a request that doesn't wait in the queue gets time for its response, and
 * its grant can be given back at once. */
static uint64_t patience_ms(const struct run *run, uint64_t wait_ms)
{
    if (wait_ms > 0) {
        return 0;
    }
    bool may_wait = run->options.standby || run->options.spec.wait_ms > 0 || run->firing.outage_end_ms != 0;
    return may_wait ? RESPONSE_PATIENCE_MS : CLOCK_HOUR_MS;
}

static enum baton_status take_reply(struct ask *ask, struct run *run)
{
    struct acquire_reply *reply = &ask->reply;
    acquire_each_warning(&ask->request, reply, give_warning, run);
    if (reply->lock != nullptr) {
        take_grant(run, reply);
    }
    return reply->result.status;
}

enum baton_status ask_adopt(struct ask *ask, struct run *run)
{
    ask->request.ttl_ms = 0; /* the agent has chosen the TTL */
    (void)acquire_adopt(run->client, &ask->request, run->handover.grant, run->handover.sent_ns, &ask->reply);
    return take_reply(ask, run);
}

enum baton_status ask_send(struct ask *ask, struct run *run, uint64_t wait_ms)
{
    struct acquire_reply *reply = &ask->reply;
    ask_close(ask);
    if (ask->request.idempotency_key == nullptr) {
        if (!random_key(ask->drawn_key)) {
            return result_set(&reply->result, BATON_UNAVAILABLE, RANDOM_KEY_FAILED);
        }
        ask->request.idempotency_key = ask->drawn_key;
    }
    ask->request.wait_ms = wait_ms;
    firing_amend_request(&run->firing, &ask->request, &run->options.spec.constraints);
    control_cancel_calls(&run->control, run->client, patience_ms(run, wait_ms));
    struct baton_call times = {.repeat_until_ns = run->firing.repeat_until_ms * NS_PER_MS};
    if (times.repeat_until_ns == 0 && run->firing.last_start_ms != INT64_MAX) {
        times.repeat_until_ns = deadline_now_ns() + run_left_ms(run) * NS_PER_MS;
    }
    while (acquire_ask(run->client, &ask->request, &times, reply) != BATON_OK &&
           ttl_adapt(&ask->ttl, &run->options, reply)) {
        ask->request.ttl_ms = ask->ttl.ms;
        ask_close(ask);
    }
    if (strcmp(reply->result.blocked_by, "declined") == 0) {
        (void)snprintf(reply->result.text, sizeof reply->result.text, "%s", run->firing.decline.message);
    } else if (run->naming.awaits_trigger && strcmp(reply->result.code, "outside_window") == 0) {
        (void)snprintf(reply->result.text, sizeof reply->result.text, "no firing is due, and no trigger is open");
    }
    return take_reply(ask, run);
}

void ask_declare(struct run *run, bool precedes_acquire)
{
    char path[sizeof "/schedules//timetable" + BATON_NAME_MAX];
    if (run->options.keeps_timetable || !name_is_schedule(run->options.schedule)) {
        return;
    }
    (void)snprintf(path, sizeof path, "/schedules/%s/timetable", run->options.schedule);
    json_t *body = acquire_body_timetable(&run->naming.declaration, baton_holder(run->client));
    if (precedes_acquire) { /* if the PUT changed the times, a firing of over a minute ago would no longer be due */
        (void)json_object_set_new(body, "replace", json_false());
    }
    if (run->options.spec.has_expected_every) {
        (void)json_object_set_new(body, "expected_every_ms",
                                  json_integer((json_int_t)run->options.spec.expected_every_ms));
    }
    if (body != nullptr &&
        (!run->firing.rules.has_constraints ||
         json_object_set_new(body, "constraints", acquire_body_constraints(&run->options.spec.constraints)) == 0)) {
        struct baton_call call = {.method = "PUT",
                                  .path = path,
                                  .body = body,
                                  .may_repeat = true,
                                  .is_one_round = run->options.spec.has_expected_every};
        control_cancel_calls(&run->control, run->client, 0);
        (void)baton_call(run->client, &call, nullptr, nullptr);
    }
    json_decref(body);
}
