/* Builds the acquire request of a pending firing, with its idempotency key and its TTL, and interprets a refusal. Also
 * checks the jobs' TTLs for `baton agent --check`. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "agent/agent.h"
#include "base/run_defaults.h"
#include "lib/acquire_body.h"
#include "lib/client.h"
#include "lib/deadline.h"
#include "lib/result.h"
#include "run/firing/refusal.h"
#include "run/run.h"
#include "shared/system/errors.h"
#include "shared/system/text.h"
#include "shared/time/duration.h"

enum {
    START_MS = 1000, /* a `baton run` normally starts its command within this time */
    /* A refusal that names a group or parent which the job doesn't have here makes the agent declare the job again.
     * This is the least time between two such declarations, since a policy or another host may have set that constraint
     * on purpose. */
    TRUST_MS = 60000,
};
enum { POLICY_TIMEOUT_MS = 3000 };

struct baton *agent_open_client(const struct config *config, struct baton_result *result)
{
    struct baton *client;
    struct baton_options options = config_client_options(config);
    const char *timeout = getenv("BATON_TIMEOUT");
    if (timeout != nullptr && timeout[0] != 0 && !duration_parse(timeout, &options.timeout_ms)) {
        (void)result_set(result, BATON_INVALID,
                         "BATON_TIMEOUT requires a duration such as " DURATION_FORMS ", not \"%.100s\"", timeout);
        return nullptr;
    }
    if (client_open_patient(&options, &client, result) != BATON_OK) {
        return nullptr;
    }
    result_clean(client->credentials_hint, sizeof client->credentials_hint, config->client_file.why);
    return client;
}

struct baton_timetable request_timetable(const struct config_job *job)
{
    bool is_cron = job->timetable.every_s == 0;
    return (struct baton_timetable){
        .cron = is_cron ? job->spec.cron : nullptr,
        .timezone = is_cron ? job->timetable.zone->name : nullptr,
        .every_ms = (uint64_t)job->timetable.every_s * 1000,
        .window_ms = job->spec.window_ms,
        .max_attempts = job->spec.attempts > 1 ? job->spec.attempts : 0,
        .retry_delay_ms = job->spec.retry_delay_ms,
    };
}

/* Wraps the job's settings in the `run_options` that helpers of `baton run`, such as those in ttl.h, expect. */
static struct run_options options_of(const struct config_job *job)
{
    return (struct run_options){.spec = job->spec, .standby = true};
}

/* Storage for the structs that a `baton_request` points to. */
struct request_parts {
    struct baton_timetable timetable;
    struct baton_constraints constraints;
};

/* Builds the firing's request, which points into `parts`. The agent declares its timetable separately, so the request
 * has BATON_KEEP_TIMETABLE. Otherwise two hosts with different files would keep overwriting each other's settings, and
 * a standby's retry would undo a move. */
static struct baton_request request_of(const struct pending *pending, struct request_parts *parts)
{
    *parts = (struct request_parts){request_timetable(pending->job), pending->job->spec.constraints};
    struct baton_request request = {
        .schedule = pending->job->schedule,
        .ttl_ms = pending->ttl.ms,
        .estimated_duration_ms = pending->job->spec.estimate_ms,
        .occurrence = pending->firing.name,
        .wait_ms = pending->request.item.wait_ms,
        .flags =
            BATON_STANDBY | BATON_KEEP_TIMETABLE | (pending->job->spec.overlap == OVERLAP_ALLOW ? BATON_OVERLAP : 0u),
        .timetable = &parts->timetable,
        .constraints = spec_has_constraints(&pending->job->spec) ? &parts->constraints : nullptr,
    };
    firing_amend_request(&pending->firing, &request, &parts->constraints);
    return request;
}

/* ---- --check ---- */

/* The settings of the service's policy that limit a job's TTL. */
struct ttl_policy {
    bool is_known; /* false if the policy was not read from the service, and these are the defaults */
    uint64_t margin_ms, most_ms;
};

static const struct ttl_policy default_policy = {.margin_ms = RUN_MARGIN_MS, .most_ms = UINT64_MAX};

static struct ttl_policy get_policy(struct baton *client, const struct config_job *job, struct baton_result *result)
{
    char path[sizeof "/schedules/" + BATON_NAME_MAX];
    json_t *response = nullptr;
    struct ttl_policy policy = default_policy;
    (void)snprintf(path, sizeof path, "/schedules/%s", job->spec.id);
    struct baton_call call = {.method = "GET", .path = path, .timeout_ms = POLICY_TIMEOUT_MS, .is_one_round = true};
    if (baton_call(client, &call, &response, result) == BATON_OK) {
        (void)result_number(response, "safety_margin_ms", &policy.margin_ms);
        policy.most_ms = result_number(response, "max_ttl_ms", &policy.most_ms) ? policy.most_ms : UINT64_MAX;
    }
    json_decref(response);
    policy.is_known = result->status == BATON_OK || result->http_status == 404;
    return policy;
}

/* Prints a warning and returns false if the policy would refuse the job's `ttl`. The job's own `margin` is not sent to
 * the service, so it does not lower the margin that the policy demands. A policy with a longer estimate or margin
 * lengthens the TTL instead of refusing it. */
static bool check_ttl(const struct config_job *job, const struct ttl_policy *policy)
{
    const struct spec *spec = &job->spec;
    uint64_t least_ms = spec->estimate_ms + MIN(policy->margin_ms, RUN_MARGIN_MS);
    if (spec->ttl_ms != 0 && spec->ttl_ms < least_ms) {
        command_complain("%s:%d: warning: job \"%s\": the ttl is %s, and %sthe service demands %s for the estimate and "
                         "its own margin: raise the ttl, or lower that with baton schedule set %s --margin",
                         job->file->path, job->line, spec->id, DURATION_TEXT(spec->ttl_ms),
                         policy->is_known ? "" : "without a policy ", DURATION_TEXT(least_ms), spec->id);
        return false;
    }
    if (spec->ttl_ms > policy->most_ms) {
        command_complain("%s:%d: warning: job \"%s\": the ttl is %s, and the policy allows %s: lower the ttl, or raise "
                         "that with baton schedule set %s --max-ttl",
                         job->file->path, job->line, spec->id, DURATION_TEXT(spec->ttl_ms),
                         DURATION_TEXT(policy->most_ms), spec->id);
        return false;
    }
    return true;
}

/* Prints a warning and returns false unless the policy is known to allow the TTL that a reboot needs. If the policy is
 * unknown, `failure` has the reason. */
static bool check_reboot_ttl(const struct config_job *job, const struct ttl_policy *policy,
                             const struct baton_result *failure)
{
    uint64_t ttl_ms = job->spec.verify_timeout_ms + job->spec.margin_ms;
    if (!policy->is_known) {
        command_complain("%s:%d: warning: reboot_if: it is unknown whether the policy allows its TTL: %s",
                         job->file->path, job->line, failure->text);
    } else if (policy->most_ms < ttl_ms) {
        command_complain(
            "%s:%d: warning: reboot_if needs a TTL of %s for verify_timeout and margin, and the policy allows %s: "
            "raise it with baton schedule set %s --max-ttl",
            job->file->path, job->line, DURATION_TEXT(ttl_ms), DURATION_TEXT(policy->most_ms), job->spec.id);
    }
    return policy->is_known && policy->most_ms >= ttl_ms;
}

/* Checks each job's TTL against its policy on the service. A configuration is often checked on a machine without access
 * to the service. So for a job with `ttl` but without `reboot_if`, the policy is read only if an endpoint is
 * configured; otherwise the default policy is assumed. For a job with `reboot_if`, it is read even from the default
 * endpoint. */
bool request_check_policies(const struct config *config)
{
    bool has_endpoints = config_client_options(config).endpoints != nullptr;
    bool is_allowed = true;
    bool has_failed = false;
    struct baton *client = nullptr;
    struct baton_result result = {0};
    for (const struct config_job *job = config->jobs; job < config->jobs + config->job_count; job++) {
        struct ttl_policy policy = default_policy;
        if (!has_failed && (job->spec.reboot_if != nullptr || (job->spec.ttl_ms != 0 && has_endpoints))) {
            client = client != nullptr ? client : agent_open_client(config, &result);
            policy = client != nullptr ? get_policy(client, job, &result) : policy;
            has_failed = !policy.is_known;
        }
        is_allowed &= check_ttl(job, &policy);
        is_allowed &= job->spec.reboot_if == nullptr || check_reboot_ttl(job, &policy, &result);
    }
    baton_close(client);
    return is_allowed;
}

/* ---- sending ---- */

static bool draw_key(struct agent *agent, struct pending *pending)
{
    const struct config_job *job = pending->job_state->job;
    struct acquire_item *item = &pending->request.item;
    if (!random_key(item->key)) {
        return false;
    }
    (void)snprintf(item->schedule, sizeof item->schedule, "%s", job->schedule);
    pending->request.context = pending;
    pending->config = config_retain(agent_config_of(agent, pending->job_state));
    pending->job = job;
    pending->ttl = pending_ttl(pending, job, agent->now.wall_ms);
    if (pending->ttl.ms == 0) {
        const struct run_options options = options_of(job);
        pending->ttl = ttl_choose(&options);
    }
    log_event(&agent->log, LOG_DEBUG, "acquiring the lock", "schedule", job->schedule, "occurrence",
              pending->firing.name, nullptr);
    return true;
}

static bool add_agent_fields(const struct agent *agent, const struct pending *pending, json_t *body)
{
    int64_t within_ms = pending_start_within_ms(pending, pending->job);
    if (within_ms > 0 && json_object_set_new(body, "start_within_ms", json_integer(within_ms)) != 0) {
        return false;
    }
    return pending->job->spec.reboot_if == nullptr ||
           json_object_set_new(body, "metadata", sync_turn_owner(agent->sync, pending->config->name)) == 0;
}

/* Returns the request's JSON body. On failure, returns NULL and fills `failure`. */
static json_t *body_of(const struct agent *agent, const struct pending *pending, struct baton_result *failure)
{
    struct request_parts parts;
    const struct baton_request request = request_of(pending, &parts);
    json_t *body = acquire_body_make(pending->config->holder, &request, failure);
    if (body != nullptr && !add_agent_fields(agent, pending, body)) {
        (void)result_set(failure, BATON_INVALID, "no memory for the request");
        json_decref(body);
        return nullptr;
    }
    return body;
}

/* Sends the firing's acquire, which may wait in the service's queue for `wait_ms`. A repeated request normally reuses
 * the firing's idempotency key, so that it finds a grant whose response was lost. A new key is drawn if the job was
 * edited or the old key was dropped, as it is once a grant has been used or returned. */
void request_send(struct agent *agent, struct pending *pending, uint64_t wait_ms)
{
    struct acquire_item *item = &pending->request.item;
    struct baton_result failure = {.text = RANDOM_KEY_FAILED};
    if (pending->job != pending->job_state->job) {
        pending_drop_key(pending);
    }
    if (pending->config != nullptr || draw_key(agent, pending)) {
        item->wait_ms = wait_ms;
        item->repeat_until_ns = (agent->now.boot_ms + firing_left_ms(&pending->firing, agent->now.wall_ms)) * NS_PER_MS;
        item->reply = (struct acquire_reply){0};
        json_decref(item->body);
        item->body = body_of(agent, pending, &failure);
    }
    if (item->body != nullptr) {
        link_ask(agent->link, &pending->request);
        return;
    }
    struct outcome outcome = {.skip = SKIP_UNAVAILABLE};
    result_clean(outcome.text, sizeof outcome.text, failure.text);
    firing_record_refusal(agent, pending, &outcome);
    pending_tell(pending, FIRING_ERROR, &agent->now);
}

/* Gives back a grant that the firing will not use. The release uses the configuration that the request was built from,
 * since a reload may have switched to another service. During an outage, the link retries until the grant expires. */
void request_return_grant(struct agent *agent, struct pending *pending)
{
    struct acquire_item *item = &pending->request.item;
    struct baton_result failure;
    struct baton *client = agent_open_client(pending->config, &failure);
    uint64_t token = 0;
    uint64_t remaining_ms = 0;
    (void)result_number(item->reply.response, "token", &token);
    (void)result_number(item->reply.response, "remaining_ms", &remaining_ms);
    item->repeat_until_ns = (agent->now.boot_ms + remaining_ms) * NS_PER_MS;
    if (client != nullptr) {
        endpoints_follow(client, item->endpoint);
    }
    log_event(&agent->log, LOG_DEBUG, "returning the lock", "schedule", pending->job_state->schedule, "occurrence",
              pending->firing.name, "token", LOG_NUMBER(token), nullptr);
    link_return(agent->link, &pending->request, client, token);
}

/* ---- replies ---- */

/* Whether the refusal names a parent or a group that the job does not have in this host's configuration. */
static bool is_foreign_constraint(const struct acquire_reply *reply, const struct baton_constraints *own)
{
    if (strcmp(reply->result.code, "group_full") == 0) {
        return reply->result.blocked_by[0] == 0 && !text_is_same(result_string(reply->response, "group"), own->group);
    }
    const char *const *parent = own->after;
    while (parent != nullptr && *parent != nullptr && !result_has_string(reply->response, "scope", *parent)) {
        parent++;
    }
    return refusal_is_parent(&reply->result) && (parent == nullptr || *parent == nullptr);
}

struct firing_response request_read_refusal(struct agent *agent, struct pending *pending)
{
    struct acquire_reply *reply = &pending->request.item.reply;
    const struct run_options options = options_of(pending->job);
    if (ttl_adapt(&pending->ttl, &options, reply)) {
        /* The firing repeats its request at once, with a TTL that the policy allows. */
        return (struct firing_response){.event = FIRING_ABORTED};
    }
    struct job_state *job_state = pending->job_state;
    if (agent->now.boot_ms >= job_state->trusted_until_ms && is_foreign_constraint(reply, &options.spec.constraints)) {
        /* The service enforces a constraint that the job doesn't have here. A clone of this host may have declared it
         * and then disappeared, so declare this host's version of the job again. The firing repeats its request after a
         * short backoff. */
        job_state->trusted_until_ms = agent->now.boot_ms + TRUST_MS;
        sync_reconcile(agent->sync, job_state->schedule);
        return (struct firing_response){.event = FIRING_ERROR};
    }
    int64_t cluster_ms = json_integer_value(json_object_get(reply->response, "cluster_time_ms"));
    if (cluster_ms > 0 && !pending->is_trigger) {
        int64_t early_ms = agent->now.wall_ms - cluster_ms;
        int64_t waited_ms = (int64_t)agent->now.boot_ms - (int64_t)(pending->request.item.sent_ns / NS_PER_MS);
        /* The firing was refused as too early or too late by the cluster's clock. Blame this host's clock only if its
         * error is larger than the time that the request itself took. */
        if (llabs(early_ms) > waited_ms) {
            firing_report_clock(agent, early_ms);
        }
        if (cluster_ms < pending->firing.planned_ms) {
            return (struct firing_response){.event = FIRING_TOO_EARLY,
                                            .early_ms = (uint64_t)(pending->firing.planned_ms - cluster_ms)};
        }
    }
    acquire_read_facts(reply);
    return (struct firing_response){.event = FIRING_REFUSED, .result = &reply->result, .problem = reply->response};
}

struct warning_context {
    struct agent *agent;
    const struct pending *pending;
};

static void log_warning(void *context, const char *code, const char *line)
{
    const struct warning_context *to = context;
    firing_log_warning(to->agent, to->pending, code, line);
}

static void add_resume_hint(const json_t *problem, char *text, size_t size)
{
    const char *scope = result_string(problem, "scope");
    const char *quote = strchr(scope, '*') != nullptr ? "'" : "";
    size_t len = strlen(text);
    if (scope[0] != 0 && json_object_get(problem, "blocked_by") == nullptr) {
        len -= len > 0 && text[len - 1] == '.' ? 1 : 0;
        (void)snprintf(text + len, size - len, "; baton resume %s%s%s ends the pause", quote, scope, quote);
    }
}

void request_log_refusal(struct agent *agent, struct pending *pending)
{
    const struct acquire_reply *reply = &pending->request.item.reply;
    const struct run_options options = options_of(pending->job);
    struct outcome refusal;
    char text[RUN_TEXT_BYTES];
    if (!pending->was_refused || pending->refusal.skip == SKIP_UNAVAILABLE) {
        struct request_parts parts;
        const struct baton_request request = request_of(pending, &parts);
        acquire_each_warning(&request, reply, log_warning, &(struct warning_context){agent, pending});
    }
    outcome_of_result(&reply->result, &refusal);
    refusal.is_drained = json_is_true(json_object_get(reply->response, "drained"));
    run_describe_refusal(&options, &reply->result, text, sizeof text);
    if (refusal.skip == SKIP_FROZEN && !refusal.is_drained) {
        add_resume_hint(reply->response, text, sizeof text);
    }
    if (firing_skips_overlap(&pending->firing, &reply->result)) {
        refusal = (struct outcome){.skip = SKIP_SKIPPED, .is_conditional = true};
        (void)snprintf(text, sizeof text, "an earlier run holds the lock");
    }
    result_clean(refusal.text, sizeof refusal.text, text);
    firing_record_refusal(agent, pending, &refusal);
    if (!outcome_is_dropped(&refusal)) {
        agent->unrivalled_runs = 0;
        job_state_lost(pending->job_state);
    }
}

/* ---- reloads ---- */

static bool is_same_request(const struct pending *pending, const struct config *config, const struct config_job *job)
{
    const struct config_job *old = pending->job;
    const struct baton_timetable before = request_timetable(old);
    const struct baton_timetable after = request_timetable(job);
    return text_is_same(pending->config->holder, config->holder) && text_is_same(pending->config->name, config->name) &&
           text_is_same(pending->config->endpoints, config->endpoints) &&
           text_is_same(pending->config->token_file, config->token_file) &&
           text_is_same(pending->config->ca_file, config->ca_file) && text_is_same(before.cron, after.cron) &&
           text_is_same(before.timezone, after.timezone) && before.every_ms == after.every_ms &&
           spec_is_same(&old->spec, &job->spec, KEY_IN_REQUEST);
}

void request_compare(const struct agent *agent, struct pending *pending)
{
    const struct config_job *job = pending->job_state->job;
    struct config *config = agent_config_of(agent, pending->job_state);
    if (pending->config == nullptr || job == nullptr) {
        return;
    }
    /* The service normally enforces the job's retry delay. If this host's timetable is not the one in force there,
     * `baton run` sleeps through that delay itself. A `baton run` that has not started its command after START_MS is
     * presumably doing that. Abort the start, so that the firing starts over with the reloaded job. */
    if (pending->child.pid != 0) {
        if (pending->firing.state == FIRING_STARTING && agent->now.boot_ms > pending->child.launched_ms + START_MS) {
            pending_tell(pending, FIRING_EDITED, &agent->now);
        }
    } else if (!is_same_request(pending, config, job)) {
        pending_tell(pending, FIRING_EDITED, &agent->now);
    } else {
        struct config *old = pending->config;
        pending->config = config_retain(config);
        pending->job = job;
        config_close(old);
    }
}
