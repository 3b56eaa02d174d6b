/* code: the table of error codes with their HTTP statuses and titles, and the functions that start a response or an RFC
 * 9457 error body. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "api/fleetlock.h"
#include "api/json.h"

#define FIELD_SHOWN_BYTES 64u   /* an error response echoes at most this much of a field's name */
#define DETAIL_BYTES      1024u /* enough for a message that contains the longest name twice */

/* The codes of enum api_code come first, in its order, followed by the refusals of the state machine. */
static const struct api_code_row rows[] = {
    [API_MALFORMED_JSON] = {"malformed_json", 400, "The body is not valid JSON"},
    [API_INVALID_FIELD] = {"invalid_field", 400, "A field has an invalid value"},
    [API_UNKNOWN_FIELD] = {"unknown_field", 400, "A field is unknown"},
    [API_INVALID_NAME] = {"invalid_name", 400, "A name is invalid"},
    [API_NOT_FOUND] = {"not_found", 404, "Not found"},
    [API_METHOD_NOT_ALLOWED] = {"method_not_allowed", 405, "Method not allowed"},
    [API_BODY_TOO_LARGE] = {"body_too_large", 413, "The body is too large"},
    [API_UNAUTHENTICATED] = {"unauthenticated", 401, "An API token is required"},
    [API_FORBIDDEN] = {"forbidden", 403, "Permission denied"},
    [API_TOO_MANY_FAILURES] = {"too_many_failures", 429, "Too many unknown API tokens from this address"},
    [API_NO_LEADER] = {"no_leader", 503, "The cluster has no leader"},
    [API_NOT_READY] = {"not_ready", 503, "This node is not ready"},
    [API_OVERLOADED] = {"overloaded", 503, "This node is overloaded"},
    [API_OUTCOME_UNKNOWN] = {"outcome_unknown", 504, "The outcome of the request is unknown"},
    [API_INTERNAL] = {"internal", 500, "Internal server error"},
    {"idempotency_conflict", 409, "The Idempotency-Key was used for a different request"},
    {"grant_ended", 409, "The grant for this Idempotency-Key has ended"},
    {"ttl_too_short", 422, "The TTL is too short for the job"},
    {"ttl_too_long", 422, "The TTL is too long"},
    {"occurrence_done", 409, "This occurrence has run"},
    {"attempts_exhausted", 409, "This occurrence has no attempts left"},
    {"frozen", 409, "A freeze is active"},
    {"lock_held", 409, "The lock is held"},
    {"cooling_down", 409, "The schedule is cooling down"},
    {"group_full", 409, "The group is full"},
    {"capacity", 507, "A cluster limit is reached"},
    {"lock_lost", 409, "The lock is no longer held with this token"},
    {"unknown_group", 422, "The group doesn't exist"},
    {"group_in_use", 409, "The group is in use"},
    {"change_in_progress", 409, "Another membership change is in progress"},
    {"name_in_use", 409, "The name is in use"},
    {"last_voter", 409, "This is the last voter"},
    {"would_lose_quorum", 409, "Too few voters would be left"},
    {"no_timetable", 422, "The schedule has no timetable"},
    {"timetable_outdated", 422, "The job runs at another time"},
    {"outside_window", 409, "No firing is due"},
    {"unknown_revision", 409, "The revision is unknown"},
    {"host_is_up", 409, "The host is up"},
    {"firing_open", 409, "The firing is still open"},
    {"none_remaining", 409, "No host remains"},
};
#define N_ROWS _Countof(rows)

const struct api_code_row *api_code_rows(size_t *n)
{
    *n = N_ROWS;
    return rows;
}

const struct api_code_row *code_row(enum api_code code)
{
    return &rows[code];
}

const struct api_code_row *code_row_named(const char *code)
{
    for (size_t i = 0; i < N_ROWS; i++) {
        if (strcmp(rows[i].code, code) == 0) {
            return &rows[i];
        }
    }
    check_failed("a code of the table", __FILE__, __LINE__);
}

void problem_put_fields(struct json_writer *json, const struct api_code_row *row, const char *detail)
{
    char type[64];
    (void)snprintf(type, sizeof type, "urn:baton:problem:%s", row->code);
    json_put_word(json, "type", type);
    json_put_word(json, "title", row->title);
    json_put_number(json, "status", row->status);
    json_put_word(json, "code", row->code);
    json_put_word(json, "detail", detail);
}

struct json_writer problem_begin(struct api_answer *answer, const struct api_code_row *row, const char *detail)
{
    struct json_writer json = answer_begin(answer, row->status);
    answer->retry_after_s = row->status == 503 ? 1 : 0;
    if (answer->is_fleetlock) {
        json_put_word(&json, "kind", row->code);
        json_put_word(&json, "value", detail);
        return json;
    }
    answer->content_type = "application/problem+json";
    problem_put_fields(&json, row, detail);
    return json;
}

void answer_line(struct api_answer *answer, unsigned status, const char *format, ...)
{
    char line[DETAIL_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    answer->status = status;
    answer->content_type = "text/plain; charset=utf-8";
    answer->retry_after_s = status == 503 ? 1 : 0;
    buffer_clear(&answer->body);
    buffer_append_slice(&answer->body, slice_of(line));
    buffer_append(&answer->body, "\n", 1);
}

bool refuse(struct api_answer *answer, enum api_code code, struct slice field, const char *detail, ...)
{
    char sentence[DETAIL_BYTES];
    va_list arguments;
    va_start(arguments, detail);
    (void)vsnprintf(sentence, sizeof sentence, detail, arguments);
    va_end(arguments);
    if (answer->is_text) {
        answer_line(answer, code_row(code)->status, "%s", sentence);
        return false;
    }
    struct json_writer json = problem_begin(answer, code_row(code), sentence);
    if (slice_is_present(field) && !answer->is_fleetlock) {
        field.len = field.len < FIELD_SHOWN_BYTES ? field.len : FIELD_SHOWN_BYTES;
        json_put_text(&json, "field", field);
    }
    answer_end(&json);
    return false;
}

void api_render_problem(enum api_code code, const char *field, const char *detail, struct api_answer *answer)
{
    (void)refuse(answer, code, slice_of(field), "%s", detail);
}

void api_render_too_new(uint32_t needed, const char *awaited, struct api_answer *answer)
{
    char detail[LIMIT_NAME_BYTES + 512];
    (void)snprintf(detail, sizeof detail, "This request requires cluster feature version %u: %s.", needed, awaited);
    if (answer->is_text) {
        api_render_problem(API_NOT_READY, nullptr, detail, answer);
        return;
    }
    struct json_writer json = problem_begin(answer, code_row(API_NOT_READY), detail);
    if (!answer->is_fleetlock) {
        json_put_number(&json, "feature_version", needed);
    }
    answer_end(&json);
}

static const char *unknown_detail(const struct api_request *request, bool has_key)
{
    if (has_key) {
        return "The request may or may not take effect. Send it again with the same Idempotency-Key.";
    }
    if (request->route == API_REVOKE && request->command.revoke.token == 0) {
        return "The request may or may not take effect. Check the schedule's runs before you retry: without a token, "
               "it revokes whichever client holds the lock by then.";
    }
    if (request->route == API_STOP || request->route == API_HALT_DELETE) {
        return "The request may or may not take effect. Check the job's status before you retry: a repeat also applies "
               "to runs and halts that have begun since.";
    }
    return "The request may or may not take effect. Sending it again is safe.";
}

void api_render_unknown(const struct api_request *request, struct slice idempotency_key, struct api_answer *answer)
{
    const char *detail = unknown_detail(request, slice_is_present(idempotency_key));
    answer->idempotency_key = idempotency_key;
    if (answer->is_text && slice_is_present(idempotency_key)) {
        (void)refuse(answer, API_OUTCOME_UNKNOWN, (struct slice){0},
                     "The request may or may not take effect. Send it again with the header Idempotency-Key: %.*s",
                     SLICE_PRINT(idempotency_key));
        return;
    }
    if (answer->is_text) {
        api_render_problem(API_OUTCOME_UNKNOWN, nullptr, detail, answer);
        return;
    }
    struct json_writer json = problem_begin(answer, code_row(API_OUTCOME_UNKNOWN), detail);
    if (slice_is_present(idempotency_key)) {
        json_put_text(&json, "idempotency_key", idempotency_key);
    }
    answer_end(&json);
}

void api_render_given_back(const struct api_request *request, struct slice new_key, struct api_answer *answer)
{
    if (!answer->is_text) {
        api_render_unknown(request, new_key, answer);
        return;
    }
    answer->idempotency_key = new_key;
    (void)refuse(answer, API_OUTCOME_UNKNOWN, (struct slice){0},
                 "The cluster did not confirm the request in time, so don't start the job. If the lock was granted, "
                 "this node gives it back. To ask again, use the new header Idempotency-Key: %.*s",
                 SLICE_PRINT(new_key));
}

void api_answer_init(struct api_answer *answer)
{
    *answer = (struct api_answer){.content_type = "application/json"};
    buffer_init(&answer->body);
}

void api_answer_init_for(struct api_answer *answer, struct slice path)
{
    api_answer_init(answer);
    answer->is_fleetlock = fleetlock_is_path(path);
}

void api_answer_close(struct api_answer *answer)
{
    buffer_close(&answer->body);
    api_answer_init(answer);
}
