#include "agent/acquisition.h"

#include <stdio.h>
#include <string.h>

#include "agent/child.h"
#include "lib/acquire_body.h"
#include "lib/deadline.h"
#include "lib/result.h"

enum {
    POLLING_MS = 10000,
    POLL_PAUSE_MS = 1000,
    POLL_PAUSE_LEAST_MS = 200,
    RETRY_FIRST_MS = 250,
    RETRY_MOST_MS = 8000,
    WAIT_MOST_MS = 3600000, /* the API's */
    LAUNCHES_PER_TURN = 32, /* starting a process takes a while, and the loop has other work */
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* ---- the request, as `baton run` would make it from the arguments in launch.c ---- */

static struct run_options options_of(const struct child *child)
{
    const struct config_job *job = child->job;
    struct run_options options = RUN_OPTIONS_UNSET;
    options.standby = true;
    options.window_ms = job->window_ms;
    options.attempts = job->attempts;
    options.ttl_ms = child->acquisition.job_ttl_ms;
    options.estimate_ms = job->estimate_ms;
    options.margin_ms = launch_gives_margin(job) ? job->margin_ms : OPTION_ABSENT;
    options.kill_after_ms = job->kill_after_ms != 0 ? job->kill_after_ms : OPTION_ABSENT;
    return options;
}

static struct baton_request request_of(const struct child *child, struct baton_timetable *timetable)
{
    const struct config_job *job = child->job;
    bool is_cron = job->timetable.every_s == 0;
    *timetable = (struct baton_timetable){
        .cron = is_cron ? job->cron : NULL,
        .timezone = is_cron ? job->timetable.zone->name : NULL,
        .every_ms = (uint64_t)job->timetable.every_s * 1000,
        .window_ms = job->window_ms,
        .max_attempts = job->attempts > 1 ? job->attempts : 0,
        .retry_delay_ms = job->retry_delay_ms,
    };
    return (struct baton_request){
        .schedule = job->schedule,
        .ttl_ms = child->acquisition.ttl.ms,
        .estimated_duration_ms = job->estimate_ms,
        .occurrence = child->firing->occurrence,
        .wait_ms = child->acquisition.request.item.wait_ms,
        .flags = BATON_STANDBY | BATON_KEEP_TIMETABLE,
        .timetable = timetable,
    };
}

/* Until `until_ms`, or the firing's last start if that is earlier. */
static uint64_t left_ms(const struct agent *agent, const struct child *child, uint64_t until_ms)
{
    int64_t window_ms = firing_last_start_ms(child->firing, child->job) - agent->now.wall_ms;
    return window_ms > 0 && until_ms > agent->now.boot_ms ? smaller((uint64_t)window_ms, until_ms - agent->now.boot_ms)
                                                          : 0;
}

/* Times are rounded up, so that the requests of many firings share a batch. */
static void ask_after(const struct agent *agent, struct acquisition *acquisition, uint64_t pause_ms)
{
    acquisition->ask_ms = (agent->now.boot_ms + pause_ms + AGENT_GATHER_MS - 1) / AGENT_GATHER_MS * AGENT_GATHER_MS;
}

/* `grant` may be NULL. If no process starts, the next request keeps the key and so finds the grant again. A new key would be
 * refused, and for good while a 0.3.0 node keeps grants from being provisional. */
static void hand_over(struct agent *agent, struct child *child, json_t *grant)
{
    struct acquisition *acquisition = &child->acquisition;
    struct handover handover = {.ttl = acquisition->ttl,
                                .grant = grant,
                                .sent_ns = acquisition->request.item.sent_ns,
                                .is_drained = child->was_drained};
    memcpy(handover.key, acquisition->request.item.key, sizeof handover.key);
    if (!child_launch(agent, child, &handover)) {
        acquisition->waits = false;
        ask_after(agent, acquisition, acquisition->retry_pause_ms);
        acquisition->retry_pause_ms = smaller(2 * acquisition->retry_pause_ms, RETRY_MOST_MS);
    }
}

/* False: the request can't be made. */
static bool ask(struct agent *agent, struct child *child)
{
    struct acquisition *acquisition = &child->acquisition;
    struct acquire_item *item = &acquisition->request.item;
    struct baton_timetable timetable;
    item->wait_ms = acquisition->waits ? smaller(left_ms(agent, child, acquisition->until_ms), WAIT_MOST_MS) : 0;
    const struct baton_request request = request_of(child, &timetable);
    item->reply = (struct acquire_reply){0};
    item->body = item->key[0] != 0 ? acquire_body_make(child->config->holder, &request, NULL) : NULL;
    acquisition->is_asking = item->body != NULL;
    if (acquisition->is_asking) {
        link_ask(agent->link, &acquisition->request);
    }
    return acquisition->is_asking;
}

void acquisition_begin(struct agent *agent, struct child *child)
{
    struct acquisition *acquisition = &child->acquisition;
    uint64_t wait_ms = firing_wait_ms(child->firing, child->job, agent->now.wall_ms);
    *acquisition = (struct acquisition){
        .request.context = child,
        .job_ttl_ms = firing_ttl_ms(child->firing, child->job, agent->now.wall_ms),
        .standby.wait_until_ms = wait_ms > 0 ? agent->now.boot_ms + wait_ms : 0,
        .poll_pause_ms = POLL_PAUSE_MS,
        .retry_pause_ms = RETRY_FIRST_MS,
    };
    const struct run_options options = options_of(child);
    struct acquire_item *item = &acquisition->request.item;
    acquisition->ttl = ttl_choose(&options);
    (void)snprintf(item->schedule, sizeof item->schedule, "%s", child->job->schedule);
    if (!random_key(item->key)) {
        item->key[0] = 0; /* `baton run` reports that */
    }
}

uint64_t acquisition_tend(struct agent *agent, struct child *child)
{
    const struct acquisition *acquisition = &child->acquisition;
    if (acquisition->is_asking) {
        return UINT64_MAX;
    }
    if (child->was_drained || left_ms(agent, child, UINT64_MAX) == 0) {
        child_give_up(agent, child);
        return UINT64_MAX;
    }
    if (acquisition->ask_ms > agent->now.boot_ms) {
        return left_ms(agent, child, acquisition->ask_ms);
    }
    if (!ask(agent, child)) {
        hand_over(agent, child, NULL);
        return 0; /* if that failed, the next turn finds its pause */
    }
    return UINT64_MAX;
}

void acquisition_cancel(struct agent *agent, struct child *child)
{
    if (child->acquisition.is_asking) {
        link_cancel(agent->link, &child->acquisition.request);
    }
}

/* ---- responses ---- */

static void back_off(const struct agent *agent, struct child *child)
{
    struct acquisition *acquisition = &child->acquisition;
    uint64_t pause_ms = acquisition->retry_pause_ms / 2 + random_below(acquisition->retry_pause_ms);
    ask_after(agent, acquisition, smaller(pause_ms, left_ms(agent, child, acquisition->until_ms)));
    acquisition->retry_pause_ms = smaller(2 * acquisition->retry_pause_ms, RETRY_MOST_MS);
}

static bool stands_by_for_last_attempt(const struct acquisition *acquisition)
{
    return acquisition->until_ms != 0 && acquisition->until_ms == acquisition->standby.last_until_ms;
}

/* Also when the other host's lock or the retry delay ends, and before the window does. The last attempt comes to this host
 * only if it never starts, so those polls become rarer. */
static void plan_poll(const struct agent *agent, struct child *child, const struct baton_result *refusal)
{
    struct acquisition *acquisition = &child->acquisition;
    uint64_t pause_ms = smaller(acquisition->poll_pause_ms, left_ms(agent, child, acquisition->until_ms));
    pause_ms = smaller(pause_ms, larger(left_ms(agent, child, UINT64_MAX) / 2, POLL_PAUSE_LEAST_MS));
    ask_after(agent, acquisition, refusal->remaining_ms > 0 ? smaller(pause_ms, refusal->remaining_ms) : pause_ms);
    if (stands_by_for_last_attempt(acquisition)) {
        acquisition->poll_pause_ms = smaller(3 * acquisition->poll_pause_ms, STANDBY_LAST_ATTEMPT_MS);
    }
}

static void plan_standby(const struct agent *agent, struct child *child, const struct baton_result *refusal)
{
    struct acquisition *acquisition = &child->acquisition;
    bool is_frozen = strcmp(refusal->code, "frozen") == 0; /* the service lets no request wait for that */
    bool is_early = agent->now.boot_ms < acquisition->poll_until_ms || stands_by_for_last_attempt(acquisition);
    bool polls = is_early && !standby_is_blocked(refusal);
    acquisition->waits = !polls && !is_frozen;
    if (polls) {
        plan_poll(agent, child, refusal);
    } else if (is_frozen || acquisition->request.item.wait_ms > 0) {
        back_off(agent, child);
    }
}

struct warning_context {
    struct agent *agent;
    struct child *child;
};

static void take_warning(void *context, const char *code, const char *line)
{
    const struct warning_context *to = context;
    child_take_warning(to->agent, to->child, code, line);
}

static void take_refusal(struct agent *agent, struct child *child, const struct baton_request *request)
{
    struct acquisition *acquisition = &child->acquisition;
    const struct acquire_reply *reply = &acquisition->request.item.reply;
    const struct run_options options = options_of(child);
    struct outcome refusal;
    if (acquisition->poll_until_ms == 0) {
        acquisition->poll_until_ms = agent->now.boot_ms + POLLING_MS;
        acquire_each_warning(request, reply, take_warning, &(struct warning_context){agent, child});
    }
    outcome_of_result(&reply->result, &refusal);
    child_take_refusal(agent, child, &refusal);
    acquisition->is_unavailable = false;
    uint64_t token = (uint64_t)json_integer_value(json_object_get(reply->response, "token"));
    acquisition->until_ms =
        standby_until_ms(&acquisition->standby, &options, &reply->result, token, agent->now.boot_ms);
    if (left_ms(agent, child, acquisition->until_ms) > 0) {
        plan_standby(agent, child, &reply->result);
    } else {
        child_give_up(agent, child);
    }
}

/* The next request keeps the key, and so finds a grant whose response was lost. */
static void take_outage(struct agent *agent, struct child *child)
{
    struct acquisition *acquisition = &child->acquisition;
    if (stands_by_for_last_attempt(acquisition) && left_ms(agent, child, acquisition->until_ms) == 0) {
        child_give_up(agent, child); /* the refusal stands */
        return;
    }
    if (!acquisition->is_unavailable) {
        struct outcome outage;
        outcome_of_result(&acquisition->request.item.reply.result, &outage);
        child_take_refusal(agent, child, &outage);
    }
    acquisition->is_unavailable = true;
    acquisition->waits = false;
    ask_after(agent, acquisition, RETRY_FIRST_MS / 2 + random_below(RETRY_FIRST_MS));
}

/* While a node runs 0.3.0, the service does not say how many attempts are left. `baton run` then reads the policy. */
static bool is_ordinary_refusal(const struct baton_result *result)
{
    bool lacks_attempts = (result->facts & (BATON_SAME_OCCURRENCE | BATON_ATTEMPTS_KNOWN)) == BATON_SAME_OCCURRENCE;
    return outcome_is_skip_code(result->code) && !lacks_attempts;
}

static void take_problem(struct agent *agent, struct child *child)
{
    struct acquire_reply *reply = &child->acquisition.request.item.reply;
    struct baton_timetable timetable;
    const struct baton_request request = request_of(child, &timetable);
    const struct run_options options = options_of(child);
    acquire_read_facts(&request, reply);
    if (reply->result.status == BATON_UNAVAILABLE) {
        take_outage(agent, child);
    } else if (is_ordinary_refusal(&reply->result)) {
        take_refusal(agent, child, &request);
    } else if (!ttl_adapt(&child->acquisition.ttl, &options, reply)) {
        hand_over(agent, child, NULL);
    }
}

/* On an overloaded host a grant can wait for its process until it is worthless. Starting one anyway would make the next
 * grant lapse too, and every host would start a process for the same firing. */
static bool has_lapsed(const struct link_request *request)
{
    const json_t *grant = request->item.reply.response;
    uint64_t remaining_ms;
    return json_is_true(json_object_get(grant, "provisional")) && result_number(grant, "remaining_ms", &remaining_ms) &&
           (deadline_now_ns() - request->ended_ns) / NS_PER_MS > remaining_ms;
}

/* May free the child, and `request` with it. */
static void take_response(struct agent *agent, struct link_request *request)
{
    struct child *child = request->context;
    json_t *response = request->item.reply.response;
    json_decref(request->item.body);
    child->acquisition.is_asking = false;
    bool is_granted = request->end == LINK_SENT && request->item.reply.result.status == BATON_OK;
    if (is_granted && !has_lapsed(request)) {
        hand_over(agent, child, response);
    } else if (is_granted || child->was_drained || request->end == LINK_UNSENT) {
        /* acquisition_tend goes on */
    } else if (request->end == LINK_UNSUPPORTED) {
        hand_over(agent, child, NULL);
    } else {
        take_problem(agent, child);
    }
    json_decref(response);
}

void acquisitions_take_responses(struct agent *agent)
{
    uint64_t until = agent->launches + LAUNCHES_PER_TURN;
    for (struct link_request *request; agent->launches < until && (request = link_take(agent->link)) != NULL;) {
        take_response(agent, request);
    }
}
