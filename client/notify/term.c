#include "notify/term.h"

#include <stdlib.h>
#include <string.h>

#include "base/request_path.h"
#include "lib/call.h"
#include "shared/system/text.h"

enum { LEASE_MS = 9000 /* the longest TTL for a notifier without a policy */, STANDBY_MS = 5000 };

/* Sends a PUT with `body` to /notifiers/NAME, or a GET if `body` is NULL. Consumes `body`. */
static enum baton_status term_call(const struct term *term, json_t *body, json_t **response,
                                   struct baton_result *result)
{
    char *path = request_path("/notifiers/", term->name, "");
    struct baton_call call = {
        .method = body != nullptr ? "PUT" : "GET", .path = path, .body = body, .may_repeat = true};
    enum baton_status status = baton_call(term->client, &call, response, result);
    json_decref(body);
    free(path);
    return status;
}

static enum baton_status term_load(struct term *term, struct baton_result *result)
{
    json_t *response = nullptr;
    enum baton_status status = term_call(term, nullptr, &response, result);
    const char *text = json_string_value(json_object_get(response, "state"));
    if (status == BATON_OK) {
        if (text != nullptr && !text_is_same(text, term->stored) && !text_is_same(text, term->attempted)) {
            record_clear(&term->record);
            (void)record_decode(&term->record, text); /* on failure the record is empty, as at a first start */
        }
        term->report = report_parse(text);
        free(term->stored);
        term->stored = text != nullptr ? allocated(strdup(text)) : nullptr;
        term->record.is_changed = term->record.is_changed || (text == nullptr && term->record.jobs_ms != 0);
    }
    json_decref(response);
    return status;
}

enum baton_status term_begin(struct term *term, struct baton_result *result)
{
    json_t *response = nullptr;
    if (term_call(term, nullptr, &response, result) == BATON_OK) {
        term->report = report_parse(json_string_value(json_object_get(response, "state")));
    }
    json_decref(response);
    if (result->status != BATON_OK &&
        (!request_is_not_found(result) || term_call(term, json_object(), nullptr, result) != BATON_OK)) {
        return result->status;
    }
    struct baton_request request = {.schedule = term->name, .ttl_ms = LEASE_MS, .wait_ms = STANDBY_MS};
    if (baton_acquire(term->client, &request, &term->lock, result) != BATON_OK && result->minimum_ms > LEASE_MS) {
        request.ttl_ms = result->minimum_ms; /* an admin has set a policy that requires a longer TTL */
        (void)baton_acquire(term->client, &request, &term->lock, result);
    }
    if (term->lock == nullptr) {
        return result->status;
    }
    if (baton_keep(term->lock, nullptr, nullptr) != BATON_OK) {
        abort();
    }
    if (term_load(term, result) != BATON_OK) {
        term_end(term);
    }
    return result->status;
}

bool term_is_live(const struct term *term)
{
    return term->lock != nullptr && baton_lock_left_ms(term->lock) > 0;
}

enum baton_status term_store(struct term *term, const struct report *report, struct baton_result *result)
{
    bool is_current =
        llabs(report->at_ms - term->report.at_ms) < REPORT_INTERVAL_MS &&
        (report->undelivered_ms >= REPORT_UNDELIVERED_MS) == (term->report.undelivered_ms >= REPORT_UNDELIVERED_MS);
    if (!term->record.is_changed && is_current) {
        return BATON_OK;
    }
    char *encoded = record_encode(&term->record);
    char *text = report_append(encoded, report);
    free(encoded);
    free(term->attempted);
    term->attempted = text;
    json_int_t token = (json_int_t)baton_lock_token(term->lock);
    if (!text_is_same(text, term->stored) &&
        term_call(term, allocated(json_pack("{s:I, s:s}", "token", token, "state", text)), nullptr, result) !=
            BATON_OK) {
        return result->status;
    }
    free(term->stored);
    term->stored = text;
    term->attempted = nullptr;
    term->report = *report;
    term->record.is_changed = false;
    return BATON_OK;
}

void term_end(struct term *term)
{
    if (term_is_live(term)) {
        (void)baton_release(term->lock, BATON_SUCCEEDED, nullptr);
    } else if (term->lock != nullptr) {
        baton_forget(term->lock);
    }
    term->lock = nullptr;
}

void term_close(struct term *term)
{
    term_end(term);
    record_clear(&term->record);
    free(term->stored);
    free(term->attempted);
}
