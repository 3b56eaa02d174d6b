/* render: builds the responses for command outcomes, reads of the lock table, and health checks.
 *
 * api_render_outcome handles most writes; heartbeats, joins and batches of acquires have their own functions. A granted
 * acquire becomes 201 with the lock as JSON (objects.c) or, for a form, with the fencing token as plain text
 * (plain_text.c). The FleetLock reboot protocol gets 200 instead. Refusals go to refusal.c. */
#include "api/render.h"

#include <stdio.h>

#include "base/limits.h"

#define USUAL_RESULT_BYTES 256u

/* Writes the results of a batch of renewals, in order. Each is an error, or the renewed lock. The lock's metadata is
 * left out, because a renewal doesn't change it. */
static void render_results(const struct api_request *request, const struct outcome *outcome, struct json_writer *json)
{
    buffer_reserve(json->text, outcome->n_results * USUAL_RESULT_BYTES);
    json_begin(json, "results", '[');
    for (size_t i = 0; i < outcome->n_results; i++) {
        const struct outcome *result = &outcome->results[i];
        json_begin(json, nullptr, '{');
        if (result->code == OUTCOME_DONE) {
            CHECK(result->has_grant);
            render_lock_fields(json, &result->grant, LOCK_WITHOUT_METADATA);
        } else {
            render_refusal_fields(json, request, result);
        }
        json_end(json, '}');
    }
    json_end(json, ']');
}

void api_join_results(struct buffer *results, struct buffer *more)
{
    const size_t head = strlen("{\"results\":[");
    const size_t tail = strlen("]}");
    if (results->len == 0) {
        *results = *more;
    } else {
        results->len -= tail;
        buffer_append(results, ",", 1);
        buffer_append(results, more->base + head, more->len - head);
        buffer_close(more);
    }
    *more = (struct buffer){0};
}

static void render_done(const struct api_request *request, const struct outcome *outcome,
                        const struct api_answer *answer, struct json_writer *json)
{
    switch (request->command.kind) {
    case COMMAND_ACQUIRE:
    case COMMAND_RENEW:
        CHECK(outcome->has_grant);
        render_lock_fields(json, &outcome->grant, LOCK_WHOLE);
        render_acquire_notes(json, request, outcome);
        return;
    case COMMAND_RELEASE:
        CHECK(outcome->has_run);
        render_run_fields(json, &outcome->run);
        return;
    case COMMAND_PUT_SCHEDULE:
    case COMMAND_DELETE_SCHEDULE:
        CHECK(outcome->has_policy);
        render_schedule_fields(json, &outcome->policy);
        return;
    case COMMAND_REVOKE:
        render_runs(json, request->route == API_STOP ? "runs" : "revoked", outcome->runs, outcome->n_runs);
        if (request->route == API_STOP) {
            json_put_number(json, "stopped", outcome->n_affected);
        }
        return;
    case COMMAND_RENEW_BATCH:
        render_results(request, outcome, json);
        return;
    case COMMAND_PUT_GROUP:
    case COMMAND_DELETE_GROUP:
        CHECK(outcome->has_group);
        render_group_fields(json, &outcome->group);
        return;
    case COMMAND_PUT_FREEZE:
    case COMMAND_DELETE_FREEZE:
        CHECK(outcome->has_freeze);
        render_freeze_fields(json, &outcome->freeze);
        if (command_pause_start_s(&request->command) != 0) {
            json_put_instant(json, "starts_at", command_pause_start_s(&request->command) * 1000);
            json_put_flag(json, "changed", !outcome->repeated);
        }
        return;
    case COMMAND_REMOVE_MEMBER:
        CHECK(outcome->has_member);
        json_put_number(json, "id", outcome->member.id);
        json_put_text(json, "name", outcome->member.name);
        return;
    case COMMAND_TRANSFER:
        json_put_text_or_null(json, "to", request->command.transfer.to);
        return;
    case COMMAND_PUT_TIMETABLE:
    case COMMAND_DELETE_TIMETABLE:
        render_timetable_fields(json, outcome->timetable, answer);
        if (request->command.kind == COMMAND_DELETE_TIMETABLE) {
            json_put_flag(json, "deleted", outcome->is_timetable_gone);
        }
        return;
    case COMMAND_TRIGGER:
        render_firing_fields(json, outcome->firing);
        if (outcome->cover != COVER_NONE) {
            static const char *const names[] = {
                [COVER_SUCCEEDED] = "succeeded", [COVER_WAITING] = "waiting", [COVER_RUNNING] = "running"};
            json_put_word(json, "not_needed", names[outcome->cover]);
        }
        if (outcome->n_affected > 0) {
            json_put_number(json, "hosts", outcome->n_affected);
        }
        return;
    case COMMAND_CLEAR_OCCURRENCES:
    case COMMAND_PURGE_SCHEDULE:
        json_put_text(json, "schedule_id", request->schedule_id);
        json_put_flag(json, request->purges ? "purged" : "cleared", true);
        if (outcome->n_affected > 0) {
            json_put_number(json, "hosts", outcome->n_affected);
        }
        return;
    case COMMAND_PUT_DRAIN:
    case COMMAND_DELETE_DRAIN:
        json_put_text(json, "host", request->host);
        json_put_flag(json, "drained", request->command.kind == COMMAND_PUT_DRAIN);
        render_drain(json, &outcome->freeze);
        return;
    case COMMAND_FORGET_HOST:
        json_put_text(json, "host", request->host);
        json_put_number(json, "forgotten", outcome->fleet.n_forgotten);
        return;
    case COMMAND_RESUME:
        json_put_number(json, "resumed", outcome->n_affected);
        return;
    case COMMAND_PUT_ACK:
    case COMMAND_DELETE_ACK:
        json_put_text(json, "schedule_id", request->schedule_id);
        json_put_flag(json, "acknowledged", request->command.kind == COMMAND_PUT_ACK);
        json_put_instant_or_null(json, "expires_at", outcome->has_ack, outcome->ack.expires_wall_ms);
        return;
    case COMMAND_PUT_NOTIFIER:
        json_put_text(json, "schedule_id", request->schedule_id);
        return;
    case COMMAND_NOOP:
    case COMMAND_LEADER:
    case COMMAND_RULES:
    case COMMAND_ADD_MEMBER: /* rendered by api_render_joining */
    case COMMAND_END_CHANGE:
    case COMMAND_HEARTBEAT: /* rendered by api_render_heartbeat */
    case COMMAND_AGENT_TIMEOUT:
    case COMMAND_PUT_NODE:
    case COMMAND_TICK:
        break;
    }
    check_failed("a command that came from a request", __FILE__, __LINE__);
}

void api_render_outcome(const struct api_request *request, const struct outcome *outcome, struct api_answer *answer)
{
    if (outcome->code != OUTCOME_DONE) {
        render_refusal(request, outcome, answer);
        return;
    }
    if (answer->is_fleetlock) { /* FleetLock clients need only the status */
        struct json_writer nothing = answer_begin(answer, 200);
        answer_end(&nothing);
        return;
    }
    bool is_acquire = request->command.kind == COMMAND_ACQUIRE;
    bool is_trigger = request->command.kind == COMMAND_TRIGGER;
    bool is_begun = request->command.kind == COMMAND_REMOVE_MEMBER || request->command.kind == COMMAND_TRANSFER;
    unsigned status = is_acquire || (is_trigger && outcome->cover == COVER_NONE) ? 201 : is_begun ? 202 : 200;
    if (answer->is_text) {
        render_text_grant(outcome, status, answer);
    } else {
        struct json_writer json = answer_begin(answer, status);
        render_done(request, outcome, answer, &json);
        answer_end(&json);
    }
    if (is_acquire) {
        answer->idempotency_key = request->command.acquire.idempotency_key;
    } else if (is_trigger) {
        answer->idempotency_key = request->command.trigger.idempotency_key;
    }
}

/* ---- reads of one object ---- */

void api_render_status(struct slice schedule_id, const struct schedule_view *view, uint64_t waiting,
                       struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_put_text(&json, "schedule_id", schedule_id);
    json_put_flag(&json, "held", view->n_holders > 0);
    render_locks(&json, "holders", view->holders, view->n_holders, LOCK_WHOLE);
    json_put_number(&json, "waiting", waiting);
    json_put_flag(&json, "frozen", view->frozen);
    render_run(&json, "last_run", view->has_last_run ? &view->last_run : nullptr);
    answer_end(&json);
}

static void put_statistics(struct json_writer *json, const struct schedule_statistics *statistics,
                           const struct policy *policy)
{
    const struct {
        const char *key;
        uint64_t ms;
    } percentiles[] = {{"duration_p50_ms", statistics->p50_ms},
                       {"duration_p95_ms", statistics->p95_ms},
                       {"duration_p99_ms", statistics->p99_ms}};
    bool has_runs = statistics->n_runs > 0;
    for (size_t i = 0; i < _Countof(percentiles); i++) {
        if (has_runs) {
            json_put_number(json, percentiles[i].key, percentiles[i].ms);
        } else {
            json_put_null(json, percentiles[i].key);
        }
    }
    json_put_flag(json, "estimate_risky", schedule_estimate_is_risky(policy, statistics));
}

void api_render_schedule(const struct policy_view *policy, const struct run_view *last_run,
                         const struct schedule_statistics *statistics, const struct timetable_view *timetable,
                         struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    render_schedule_fields(&json, policy);
    render_run(&json, "last_run", last_run);
    json_put_instant_or_null(&json, "last_success_at", policy->has_success, policy->last_success_wall_ms);
    json_put_flag(&json, "overdue", policy->overdue_ms != UINT64_MAX && answer->now_ms >= policy->overdue_ms);
    put_statistics(&json, statistics, &policy->policy);
    if (timetable != nullptr) {
        render_timetable(&json, "timetable", timetable, answer);
    }
    answer_end(&json);
}

void api_render_group(const struct group_view *group, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    render_group_fields(&json, group);
    answer_end(&json);
}

void api_render_freeze(const struct freeze_view *freeze, const struct planned_pause *const *plans, size_t n_plans,
                       struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    render_freeze_fields(&json, freeze);
    if (n_plans > 0) {
        json_begin(&json, "begun_plans", '[');
        for (size_t i = 0; i < n_plans; i++) {
            json_begin(&json, nullptr, '{');
            render_plan_fields(&json, plans[i]);
            json_end(&json, '}');
        }
        json_end(&json, ']');
    }
    answer_end(&json);
}

/* ---- lists ---- */

void render_list_end(struct json_writer *json, const struct api_answer *answer)
{
    if (answer->has_total) {
        json_put_number(json, "total", answer->total);
    }
    answer_end(json);
}

void api_render_locks(const struct grant_view *locks, size_t n, enum list_rest rest, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    render_locks(&json, "locks", locks, n, LOCK_WHOLE);
    char next[LIMIT_NAME_BYTES + sizeof "!18446744073709551615"];
    const struct grant_view *last = n > 0 ? &locks[n - 1] : nullptr;
    if (last == nullptr || rest == LIST_REST_NONE) {
        json_put_null(&json, "next");
    } else if (rest == LIST_REST_OTHERS) {
        json_put_text_or_null(&json, "next", last->schedule_id);
    } else {
        CHECK(last->schedule_id.len <= LIMIT_NAME_BYTES);
        (void)snprintf(next, sizeof next, "%.*s!%llu", SLICE_PRINT(last->schedule_id), (unsigned long long)last->token);
        json_put_word(&json, "next", next);
    }
    render_list_end(&json, answer);
}

void api_render_schedules(const struct api_schedules *page, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "schedules", '[');
    for (size_t i = 0, t = 0; i < page->n_policies; i++) {
        json_begin(&json, nullptr, '{');
        render_schedule_fields(&json, &page->policies[i]);
        if (t < page->n_timetables &&
            slice_equal(page->timetables[t].plan.schedule_id, page->policies[i].schedule_id)) {
            render_timetable(&json, "timetable", &page->timetables[t++], answer);
        }
        json_end(&json, '}');
    }
    json_end(&json, ']');
    json_put_text_or_null(&json, "next", page->next);
    render_list_end(&json, answer);
}

void api_render_groups(const struct group_view *groups, size_t n, bool more, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "groups", '[');
    for (size_t i = 0; i < n; i++) {
        json_begin(&json, nullptr, '{');
        render_group_fields(&json, &groups[i]);
        json_end(&json, '}');
    }
    json_end(&json, ']');
    json_put_text_or_null(&json, "next", more && n > 0 ? groups[n - 1].name : (struct slice){0});
    render_list_end(&json, answer);
}

void api_render_freezes(const struct freeze_view *freezes, size_t n, bool more, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "freezes", '[');
    for (size_t i = 0; i < n; i++) {
        json_begin(&json, nullptr, '{');
        render_freeze_fields(&json, &freezes[i]);
        json_end(&json, '}');
    }
    json_end(&json, ']');
    json_put_text_or_null(&json, "next", more && n > 0 ? freezes[n - 1].scope : (struct slice){0});
    render_list_end(&json, answer);
}

void api_render_planned_pauses(const struct freeze_view *pauses, size_t n, bool more, struct api_answer *answer)
{
    char next[LIMIT_NAME_BYTES + sizeof "!-9223372036854775808"] = "";
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "freezes", '[');
    for (size_t i = 0; i < n; i++) {
        int64_t start_ms = pauses[i].expires_wall_ms - (int64_t)pauses[i].ttl_ms;
        json_begin(&json, nullptr, '{');
        render_freeze_fields(&json, &pauses[i]);
        json_put_instant(&json, "starts_at", start_ms);
        json_end(&json, '}');
        (void)snprintf(next, sizeof next, "%.*s!%lld", SLICE_PRINT(pauses[i].scope), (long long)(start_ms / 1000));
    }
    json_end(&json, ']');
    json_put_text_or_null(&json, "next", slice_of(more ? next : nullptr));
    answer_end(&json);
}

void api_render_runs(const struct run_view *runs, size_t n, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    render_runs(&json, "runs", runs, n);
    answer_end(&json);
}

/* ---- health ---- */

static void put_reasons(struct json_writer *json, const char *key, const struct api_reason *reasons, size_t n)
{
    struct buffer text;
    buffer_init(&text);
    json_begin(json, key, '[');
    for (size_t i = 0; i < n; i++) {
        buffer_clear(&text);
        buffer_printf(&text, "%s: %.*s", reasons[i].code, SLICE_PRINT(reasons[i].text));
        json_put_text(json, nullptr, buffer_slice(&text));
    }
    json_end(json, ']');
    buffer_close(&text);
}

static void put_details(struct json_writer *json, const struct api_reason *reasons, size_t n, bool is_note)
{
    for (size_t i = 0; i < n; i++) {
        json_begin(json, nullptr, '{');
        json_put_word(json, "code", reasons[i].code);
        json_put_text(json, "text", reasons[i].text);
        json_put_text_or_null(json, "name", reasons[i].node);
        json_put_flag(json, "note", is_note);
        json_end(json, '}');
    }
}

void api_render_health(const struct api_health *health, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, health->serving ? 200 : 503);
    json_put_word(&json, "status", health->status);
    json_put_word(&json, "node", health->node);
    json_put_word(&json, "role", health->role);
    json_put_text_or_null(&json, "leader", slice_of(health->leader));
    json_put_number(&json, "term", health->term);
    json_put_number(&json, "commit_index", health->commit_index);
    json_put_number(&json, "applied_index", health->applied_index);
    json_begin(&json, "members", '[');
    for (size_t i = 0; i < health->n_members; i++) {
        json_put_word(&json, nullptr, health->members[i]);
    }
    json_end(&json, ']');
    json_put_word(&json, "version", health->version);
    json_put_number(&json, "uptime_ms", health->uptime_ms);
    json_put_instant_or_null(&json, "certificate_expires_at", health->certificate_expiry_s > 0,
                             health->certificate_expiry_s * 1000);
    put_reasons(&json, "reasons", health->reasons, health->n_reasons);
    size_t n_notes = health->serving ? health->n_notes : 0;
    if (n_notes > 0) {
        put_reasons(&json, "notes", health->notes, n_notes);
    }
    json_begin(&json, "details", '[');
    put_details(&json, health->reasons, health->n_reasons, false);
    put_details(&json, health->notes, n_notes, true);
    json_end(&json, ']');
    answer_end(&json);
    answer->retry_after_s = health->serving ? 0 : 1;
}

void api_render_live(struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_put_word(&json, "status", "ok");
    answer_end(&json);
}
