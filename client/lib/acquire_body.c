/* Validates a `struct baton_request`, and builds the JSON body of its acquire. */
#include "lib/acquire_body.h"

#include <string.h>

#include "lib/lock.h"
#include "lib/result.h"

enum { WAIT_MOST_MS = 3600000 };

/* Whether `text` may be sent as an occurrence. Only an instant may contain spaces ("2026-12-25 03:00:00Z"). The service
 * parses instants, so any printable text that begins with four digits is accepted here. */
static bool is_occurrence(const char *text)
{
    if (strspn(text, "0123456789") < 4) {
        return name_is_printable(text, LOCK_OCCURRENCE_MAX);
    }
    size_t len = 0;
    while (text[len] >= ' ' && text[len] <= '~') {
        len++;
    }
    return len <= LOCK_OCCURRENCE_MAX && text[len] == 0;
}

/* Returns an error message if the constraints don't fit together, or else NULL. The service checks the ranges of the
 * numbers. */
static const char *constraints_complaint(const struct baton_constraints *constraints)
{
    const char *on_error = constraints->on_error;
    if (constraints->job == NULL && (constraints->parallel != 0 || constraints->pause_ms != 0 || on_error != NULL)) {
        return "parallel, pause_ms, on_error: they need BATON_EACH_HOST";
    }
    if (constraints->job == NULL && (constraints->max_failures != 0 || constraints->flags != 0)) {
        return "max_failures, flags: they need BATON_EACH_HOST";
    }
    if (constraints->stage != 0 && (constraints->flags & (BATON_FIXED_STAGE | BATON_REPORTED_STAGE)) == 0) {
        return "stage: it needs BATON_FIXED_STAGE or BATON_REPORTED_STAGE";
    }
    if (on_error != NULL && strcmp(on_error, "stop") != 0 && strcmp(on_error, "continue") != 0) {
        return "on_error: it is \"stop\" or \"continue\"";
    }
    return NULL;
}

/* Returns an error message if the request is invalid, or else NULL. */
static const char *complaint(const struct baton_request *request)
{
    if (request->schedule == NULL || !name_is_schedule(request->schedule)) {
        return "schedule: 1 to 256 of A-Z a-z 0-9 . _ : @ ~ - and a letter or digit first";
    }
    if (request->occurrence != NULL && !is_occurrence(request->occurrence)) {
        return "occurrence: 1 to 128 characters of printable ASCII, without spaces unless it is an instant";
    }
    if (request->idempotency_key != NULL && !name_is_printable(request->idempotency_key, LOCK_OCCURRENCE_MAX)) {
        return "idempotency_key: 1 to 128 characters of printable ASCII without spaces";
    }
    if (request->ttl_ms > DEADLINE_MS_MAX || request->estimated_duration_ms > DEADLINE_MS_MAX) {
        return "ttl_ms, estimated_duration_ms: at most 2^53";
    }
    if (request->wait_ms > WAIT_MOST_MS) {
        return "wait_ms: at most an hour, 3600000";
    }
    if (request->timetable != NULL && (request->timetable->cron == NULL) == (request->timetable->every_ms == 0)) {
        return "timetable: set either cron or every_ms";
    }
    /* The deadline sets aside a thousandth of the TTL for clock drift, so the grace period must fit into the rest. */
    if (request->ttl_ms != 0 && request->grace_ms >= request->ttl_ms - request->ttl_ms / 1000) {
        return "grace_ms: it leaves no time within ttl_ms";
    }
    return request->constraints != NULL ? constraints_complaint(request->constraints) : NULL;
}

static bool put_number(json_t *body, const char *key, uint64_t number)
{
    return number == 0 || json_object_set_new(body, key, json_integer((json_int_t)number)) == 0;
}

static bool put_flag(json_t *body, const char *key, bool is_set)
{
    return !is_set || json_object_set_new(body, key, json_true()) == 0;
}

json_t *acquire_body_timetable(const struct baton_timetable *timetable, const char *holder)
{
    json_t *object =
        json_pack("{s:s*, s:s*, s:s*}", "cron", timetable->cron, "timezone", timetable->timezone, "holder", holder);
    if (object == NULL || !put_number(object, "every_ms", timetable->every_ms) ||
        !put_number(object, "window_ms", timetable->window_ms) ||
        !put_number(object, "max_attempts", timetable->max_attempts) ||
        !put_number(object, "retry_delay_ms", timetable->retry_delay_ms)) {
        json_decref(object);
        return NULL;
    }
    return object;
}

static bool put_timetable(json_t *body, const struct baton_request *request)
{
    json_t *timetable = acquire_body_timetable(request->timetable, NULL);
    return json_object_set_new(body, "timetable", timetable) == 0 &&
           ((request->flags & BATON_KEEP_TIMETABLE) == 0 ||
            json_object_set_new(timetable, "replace", json_false()) == 0);
}

static bool put_text(json_t *body, const char *key, const char *text)
{
    return text == NULL || json_object_set_new(body, key, json_string(text)) == 0;
}

static bool put_list(json_t *body, const char *key, const char *const *texts)
{
    if (texts == NULL || texts[0] == NULL) {
        return true;
    }
    json_t *list = json_array();
    bool is_put = json_object_set_new(body, key, list) == 0;
    for (; is_put && *texts != NULL; texts++) {
        is_put = json_array_append_new(list, json_string(*texts)) == 0;
    }
    return is_put;
}

static bool put_host_count(json_t *body, const char *key, uint64_t count)
{
    if (count == BATON_PARALLEL_ALL) {
        return put_text(body, key, "all");
    }
    return count > BATON_PERCENT(100) || count < BATON_PERCENT(0)
               ? put_number(body, key, count)
               : json_object_set_new(body, key, json_sprintf("%d%%", (int)(count - BATON_PERCENT(0)))) == 0;
}

static bool put_stage(json_t *body, const struct baton_constraints *constraints)
{
    return json_object_set_new(body, "stage", json_integer((json_int_t)constraints->stage)) == 0;
}

void acquire_body_drop_stage(json_t *body)
{
    if (json_object_get(body, "decline") == NULL) {
        (void)json_object_del(body, "stage");
    }
}

json_t *acquire_body_constraints(const struct baton_constraints *constraints)
{
    json_t *object = json_object();
    if (!put_text(object, "job", constraints->job) || !put_host_count(object, "parallel", constraints->parallel) ||
        !put_host_count(object, "max_failures", constraints->max_failures) ||
        ((constraints->flags & BATON_FIXED_STAGE) != 0 && !put_stage(object, constraints)) ||
        ((constraints->flags & BATON_REPORTED_STAGE) != 0 && !put_text(object, "stage", "reported")) ||
        !put_flag(object, "reboots", (constraints->flags & BATON_REBOOTS) != 0) ||
        !put_number(object, "pause_ms", constraints->pause_ms) ||
        !put_text(object, "on_error", constraints->on_error) || !put_text(object, "group", constraints->group) ||
        !put_list(object, "after", constraints->after)) {
        json_decref(object);
        return NULL;
    }
    return object;
}

static bool put_metadata(json_t *body, const char *text)
{
    json_t *metadata = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    bool is_put = json_is_object(metadata) && json_object_set(body, "metadata", metadata) == 0;
    json_decref(metadata);
    return is_put;
}

/* Adds the request's optional fields to `body`. Returns an error message, or NULL on success. */
static const char *fill(json_t *body, const struct baton_request *request)
{
    if (body == NULL || !put_number(body, "ttl_ms", request->ttl_ms) ||
        !put_number(body, "estimated_duration_ms", request->estimated_duration_ms) ||
        !put_flag(body, "provisional", true) || !put_flag(body, "reruns", (request->flags & BATON_RERUNS) != 0) ||
        !put_flag(body, "overlap", (request->flags & BATON_OVERLAP) != 0) ||
        !put_flag(body, "skip_overlap", (request->flags & ACQUIRE_SKIP_OVERLAP) != 0) ||
        !put_flag(body, "standby", (request->flags & (request->wait_ms > 0 ? BATON_STANDBY : BATON_KEEP_ORDER)) != 0)) {
        return "no memory for the request";
    }
    if (request->metadata != NULL && !put_metadata(body, request->metadata)) {
        return "metadata: it isn't a JSON object";
    }
    if (request->constraints != NULL &&
        json_object_set_new(body, "constraints", acquire_body_constraints(request->constraints)) != 0) {
        return "constraints: its strings must be UTF-8";
    }
    if (request->constraints != NULL && (request->constraints->flags & BATON_REPORTED_STAGE) != 0 &&
        request->constraints->stage != BATON_NO_STAGE && !put_stage(body, request->constraints)) {
        return "no memory for the request";
    }
    if (request->decline != NULL &&
        (!put_text(body, "decline", request->decline) || !put_text(body, "message", request->message))) {
        return "decline, message: they must be UTF-8";
    }
    return request->timetable == NULL || put_timetable(body, request) ? NULL : "timetable: its strings must be UTF-8";
}

json_t *acquire_body_make(const char *holder, const struct baton_request *request, struct baton_result *result)
{
    json_t *body = NULL;
    const char *wrong = complaint(request);
    if (wrong == NULL) {
        body = json_pack("{s:s, s:s*}", "holder", holder, "occurrence", request->occurrence);
        wrong = fill(body, request);
    }
    if (wrong != NULL) {
        json_decref(body);
        (void)result_set(result, BATON_INVALID, "%s", wrong);
        return NULL;
    }
    return body;
}
