/* value: validates one JSON value against its row in fields.c, and stores it in the request. Strings are copied into
 * the request's arena, so they outlive the JSON tree. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "api/field.h"
#include "api/json.h"
#include "base/limits.h"
#include "core/model/instant.h"

/* The buffer size for a field's path, such as "locks[3].token". It exceeds FIELD_SHOWN_BYTES (code.c), the length to
 * which an error response truncates the path. */
#define PLACE_BYTES 128u

#define MUST_BYTES 256u

/* ---- error responses ---- */

static struct slice render_place(struct field_place place, const char *name, char text[PLACE_BYTES])
{
    int len;
    if (place.field == nullptr) {
        len = snprintf(text, PLACE_BYTES, "%s", name);
    } else if (place.item == FIELD_NO_ITEM) {
        len = snprintf(text, PLACE_BYTES, "%s.%s", place.field, name);
    } else {
        len = snprintf(text, PLACE_BYTES, "%s[%zu]%s%s", place.field, place.item, name == nullptr ? "" : ".",
                       name == nullptr ? "" : name);
    }
    CHECK(len >= 0);
    return slice_of(text);
}

bool refuse_named_field(const struct given *given, enum api_code code, const char *name, const char *detail, ...)
{
    char place[PLACE_BYTES];
    char sentence[MUST_BYTES];
    va_list arguments;
    va_start(arguments, detail);
    (void)vsnprintf(sentence, sizeof sentence, detail, arguments);
    va_end(arguments);
    return refuse(given->answer, code, render_place(given->place, name, place), "%s", sentence);
}

bool refuse_value(const struct given *given, const char *must, ...)
{
    char place[PLACE_BYTES];
    char rest[MUST_BYTES];
    va_list arguments;
    va_start(arguments, must);
    (void)vsnprintf(rest, sizeof rest, must, arguments);
    va_end(arguments);
    struct slice field = render_place(given->place, given->row->name, place);
    if (given->advice != nullptr) {
        return refuse(given->answer, API_INVALID_FIELD, field, "The field %s must %s. %s", place, rest, given->advice);
    }
    return refuse(given->answer, API_INVALID_FIELD, field, "The field %s must %s.", place, rest);
}

/* ---- storage of values ---- */

void request_set(struct api_request *request, size_t at, const void *value, size_t size)
{
    if (at != 0) {
        memcpy((uint8_t *)request + at, value, size);
    }
}

void request_set_number(struct api_request *request, const struct field_row *row, uint64_t number)
{
    uint32_t narrow = (uint32_t)number;
    if (row->kind == FIELD_COUNT) {
        request_set(request, row->at, &narrow, sizeof narrow);
    } else {
        request_set(request, row->at, &number, sizeof number);
    }
}

bool take_copy(const struct given *given, struct slice text)
{
    struct slice copy = arena_copy(given->arena, text);
    request_set(given->request, given->row->at, &copy, sizeof copy);
    return slice_is_present(copy) || refuse_named_field(given, API_INVALID_FIELD, given->row->name,
                                                        "The body has too much content: send a smaller request.");
}

/* ---- parsers for each kind of field ---- */

struct slice string_of(const json_t *value)
{
    return (struct slice){.base = (const uint8_t *)json_string_value(value), .len = json_string_length(value)};
}

static bool take_visible(const struct given *given)
{
    struct slice text = string_of(given->value);
    if (!text_is_visible(text, given->row->max)) { /* also rejects a value that is not a string */
        return refuse_value(given, "be a string of 1 to %llu bytes of printable ASCII without spaces",
                            (unsigned long long)given->row->max);
    }
    return take_copy(given, text);
}

static bool take_name(const struct given *given)
{
    struct slice name = string_of(given->value);
    if (!schedule_id_is_valid(name)) {
        return refuse_value(given,
                            "be a string of 1 to %u bytes of A-Z a-z 0-9 . _ : @ ~ -, the first a letter or a digit",
                            LIMIT_NAME_BYTES);
    }
    return take_copy(given, name);
}

/* Checks only the type and the length of a text field. jansson has already checked that a string is UTF-8 and has no
 * NUL. */
static bool take_text(const struct given *given)
{
    const struct field_row *row = given->row;
    struct slice text = string_of(given->value);
    if (row->kind == FIELD_TEXT && row->min == 0 && text.len == 0 && json_is_string(given->value)) {
        return true;
    }
    if (!slice_is_present(text) || text.len < row->min || text.len > row->max) {
        return refuse_value(given, "be a string of %llu to %llu bytes of UTF-8", (unsigned long long)row->min,
                            (unsigned long long)row->max);
    }
    return take_copy(given, text);
}

/* Parses a node's address, HOST:PORT. An IPv6 host must be in brackets. */
static bool take_address(const struct given *given)
{
    struct slice text = string_of(given->value);
    uint64_t port = 0;
    size_t host = text.len;
    while (host > 0 && text.base[host - 1] != ':') {
        host--;
    }
    bool is_host = host >= 2 && (text.base[0] == '[') == (text.base[host - 2] == ']');
    bool is_bare = is_host && (text.base[0] == '[' || memchr(text.base, ':', host - 1) == nullptr);
    if (!text_is_visible(text, given->row->max) || !is_bare ||
        !number_parse((struct slice){.base = text.base + host, .len = text.len - host}, 65535, &port)) {
        return refuse_value(given, "be a string HOST:PORT of up to %llu bytes, an IPv6 address in brackets",
                            (unsigned long long)given->row->max);
    }
    return take_copy(given, text);
}

static bool take_incarnation(const struct given *given)
{
    uint8_t bytes[16];
    if (!hexadecimal_parse(string_of(given->value), bytes, sizeof bytes)) {
        return refuse_value(given, "be a string of 32 hexadecimal digits, in lower case");
    }
    request_set(given->request, given->row->at, bytes, sizeof bytes);
    return true;
}

static bool take_number(const struct given *given)
{
    const struct field_row *row = given->row;
    json_int_t number = json_integer_value(given->value);
    if (!json_is_integer(given->value) || number < (json_int_t)row->min || number > (json_int_t)row->max) {
        return refuse_value(given, "be an integer from %llu to %llu%s", (unsigned long long)row->min,
                            (unsigned long long)row->max, json_is_string(given->value) ? ", without quotes" : "");
    }
    request_set_number(given->request, row, (uint64_t)number);
    return true;
}

static bool take_flag(const struct given *given)
{
    if (!json_is_boolean(given->value)) {
        return refuse_value(given, "be true or false, without quotes");
    }
    bool flag = json_is_true(given->value);
    request_set(given->request, given->row->at, &flag, sizeof flag);
    return true;
}

static bool take_timetable(const struct given *given)
{
    if (!json_is_object(given->value)) {
        return refuse_value(given, "be an object with cron or every_ms");
    }
    struct given nested = *given;
    nested.place = (struct field_place){.field = given->row->name, .item = FIELD_NO_ITEM};
    return take_object_fields(inline_timetable_fields(), given->value, nested);
}

static bool parse_decline(const struct given *given)
{
    enum firing_reason reason;
    if (slice_equal(string_of(given->value), slice_of("stage_failed"))) {
        reason = FIRING_REASON_DECLINED;
        given->request->command.acquire.has_stage_failed = true;
    } else if (!firing_reason_parse(string_of(given->value), &reason) || !firing_reason_is_decline(reason)) {
        return refuse_value(given, "be \"declined\", \"skipped\", \"hosts_busy\" or \"stage_failed\"");
    }
    request_set(given->request, given->row->at, &reason, sizeof reason);
    return true;
}

static bool parse_rejection_kind(const struct given *given)
{
    static const char *const names[] = {
        [REJECTION_FILE] = "file", [REJECTION_OVER_LIMIT] = "over_limit", [REJECTION_CRON_CHANGED] = "cron_changed"};
    for (enum rejection_kind kind = REJECTION_FILE; kind <= REJECTION_CRON_CHANGED; kind++) {
        if (slice_equal(string_of(given->value), slice_of(names[kind]))) {
            request_set(given->request, given->row->at, &kind, sizeof kind);
            return true;
        }
    }
    return refuse_value(given, "be \"file\", \"over_limit\" or \"cron_changed\"");
}

static bool parse_phase(const struct given *given)
{
    for (enum grant_phase phase = PHASE_VERIFYING; phase <= PHASE_REBOOTING; phase++) {
        if (slice_equal(string_of(given->value), slice_of(grant_phase_name(phase)))) {
            request_set(given->request, given->row->at, &phase, sizeof phase);
            return true;
        }
    }
    return refuse_value(given, "be \"verifying\" or \"rebooting\"");
}

bool whole_instant_parse(struct slice text, int64_t *at_s)
{
    struct instant instant;
    if (!text_is_visible(text, LIMIT_OCCURRENCE_BYTES) || !instant_parse(text, &instant)) {
        return false;
    }
    *at_s = instant.seconds;
    return instant.nanoseconds == 0 && instant.seconds > 0 && instant.seconds < FIRING_NEVER_S;
}

static bool parse_instant(const struct given *given)
{
    int64_t at_s;
    if (!whole_instant_parse(string_of(given->value), &at_s)) {
        return refuse_value(given, "be an instant in whole seconds and with an offset, such as 2027-01-05T02:00:00Z");
    }
    request_set(given->request, given->row->at, &at_s, sizeof at_s);
    return true;
}

bool take_value(const struct given *given)
{
    const bool is_given = true;
    request_set(given->request, given->row->given_at, &is_given, sizeof is_given);
    switch (given->row->kind) {
    case FIELD_VISIBLE:
        return take_visible(given);
    case FIELD_OCCURRENCE:
        return take_occurrence(given, string_of(given->value));
    case FIELD_NAME:
        return take_name(given);
    case FIELD_TEXT:
    case FIELD_KEPT_TEXT:
        return take_text(given);
    case FIELD_NUMBER:
    case FIELD_COUNT:
        return take_number(given);
    case FIELD_FLAG:
        return take_flag(given);
    case FIELD_ADDRESS:
        return take_address(given);
    case FIELD_INCARNATION:
        return take_incarnation(given);
    case FIELD_OBJECT:
        return take_metadata(given);
    case FIELD_RENEWALS:
        return take_renewals(given);
    case FIELD_ACQUISITIONS:
        return take_acquisitions(given);
    case FIELD_TIMETABLE:
        return take_timetable(given);
    case FIELD_CANNOT_START:
        return take_cannot_start(given);
    case FIELD_JOBS:
        return take_jobs(given);
    case FIELD_REVISION:
        return take_revision(given);
    case FIELD_CONSTRAINTS:
        return parse_constraints(given);
    case FIELD_PARALLEL:
        return parse_parallel(given);
    case FIELD_MAX_FAILURES:
        return parse_max_failures(given);
    case FIELD_STAGE:
        return parse_stage(given);
    case FIELD_PHASE:
        return parse_phase(given);
    case FIELD_ON_ERROR:
        return parse_on_error(given);
    case FIELD_PARENTS:
        return parse_parents(given);
    case FIELD_DECLINE:
        return parse_decline(given);
    case FIELD_REJECTION:
        return parse_rejection_kind(given);
    case FIELD_INSTANT:
        return parse_instant(given);
    }
    return false;
}
