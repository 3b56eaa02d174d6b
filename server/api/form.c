/* form: parses the body of an acquire or a renewal that is an application/x-www-form-urlencoded form, as `curl -d`
 * sends it.
 *
 * A form field is another spelling of a JSON field: ttl=1h means "ttl_ms": 3600000. Each value is converted to JSON and
 * then validated by that JSON field's row in fields.c, so both formats have the same limits. A form has only some of
 * the fields, and a few rules of its own (take_cron, complete_timetable). */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "api/field.h"
#include "api/json.h"
#include "api/text/suggest.h"
#include "api/text/urlencoded.h"
#include "base/text.h"
#include "core/model/command.h"
#include "shared/time/duration.h"
#include "shared/time/timetable.h"

enum { ADVICE_BYTES = 160, WHY_BYTES = 300 };

/* Converts a form value `text` to the JSON value that `given.row` expects, and then validates and stores it. Returns
 * false if the value was rejected. */
typedef bool take_function(struct given given, const char *text);

struct form_field {
    const char *name;
    take_function *take;
    const char *example; /* a valid value, quoted for a shell */
    const char *json_name;
    bool is_in_timetable; /* the JSON field is a member of "timetable" */
};

struct form_route {
    const struct form_field *fields;
    size_t n_fields;
    const char *example;
};

/* ---- values ---- */

/* Validates and stores the JSON `value`, and then frees it. */
static bool take_json(struct given given, json_t *value)
{
    CHECK(value != nullptr);
    given.value = value;
    bool is_taken = take_value(&given);
    json_decref(value);
    return is_taken;
}

static bool take_string(struct given given, const char *text)
{
    return take_json(given, json_string(text));
}

static bool take_integer(struct given given, const char *text)
{
    uint64_t number = 0;
    bool is_number = number_parse(slice_of(text), LIMIT_NUMBER_MAX, &number);
    /* A non-number is passed as null, so that the error message states the allowed range. */
    return take_json(given, is_number ? json_integer((json_int_t)number) : json_null());
}

static bool take_duration(struct given given, const char *text)
{
    uint64_t ms = 0;
    if (!duration_parse(text, &ms)) {
        return refuse_value(&given, "be a duration with a unit, such as " DURATION_FORMS);
    }
    if (ms < given.row->min) {
        return refuse_value(&given, "be at least %s", DURATION_TEXT(given.row->min));
    }
    if (ms > given.row->max) {
        return refuse_value(&given, "be at most %s", DURATION_TEXT(given.row->max));
    }
    return take_json(given, json_integer((json_int_t)ms));
}

static bool take_yes_or_no(struct given given, const char *text)
{
    bool is_yes = strcasecmp(text, "yes") == 0 || strcasecmp(text, "true") == 0;
    if (!is_yes && strcasecmp(text, "no") != 0 && strcasecmp(text, "false") != 0) {
        return refuse_value(&given, "be yes or no");
    }
    return take_json(given, json_boolean(is_yes));
}

/* Stores a cron expression after checking only its syntax. The service later checks the time zone, and that the
 * timetable fires at all. */
static bool take_cron(struct given given, const char *text)
{
    struct timetable timetable;
    char zone[ZONE_NAME_BYTES];
    char why[WHY_BYTES];
    if (!timetable_parse(text, &timetable, zone, why, sizeof why)) {
        return refuse(given.answer, API_INVALID_FIELD, slice_of(given.row->name), "The field %s is invalid: %s. %s",
                      given.row->name, why, given.advice);
    }
    return take_string(given, text);
}

/* every=15m is short for cron=@every 15m. */
static bool take_every(struct given given, const char *text)
{
    struct buffer cron;
    buffer_init(&cron);
    buffer_printf(&cron, "@every %s", text);
    buffer_append(&cron, "", 1);
    bool is_taken = take_cron(given, (const char *)cron.base);
    buffer_close(&cron);
    return is_taken;
}

/* ---- fields ---- */

static const struct form_field acquire_fields[] = {
    {"holder", take_string, "db-1", .json_name = "holder"},
    {"ttl", take_duration, "1h", .json_name = "ttl_ms"},
    {"estimate", take_duration, "10m", .json_name = "estimated_duration_ms"},
    {"wait", take_duration, "30s", .json_name = "wait_ms"},
    {"occurrence", take_string, "2027-03-01T02:00:00Z", .json_name = "occurrence"},
    {"release", take_yes_or_no, "yes", .json_name = "release"},
    {"cron", take_cron, "'0 3 * * *'", .json_name = "cron", .is_in_timetable = true},
    {"every", take_every, "15m", .json_name = "cron", .is_in_timetable = true},
    {"timezone", take_string, "Europe/Berlin", .json_name = "timezone", .is_in_timetable = true},
    {"window", take_duration, "2h", .json_name = "window_ms", .is_in_timetable = true},
    {"attempts", take_integer, "3", .json_name = "max_attempts", .is_in_timetable = true},
};

static const struct form_field renew_fields[] = {
    {"token", take_integer, "7", .json_name = "token"},
    {"ttl", take_duration, "1h", .json_name = "ttl_ms"},
};

enum { FIELDS_MAX = _Countof(acquire_fields) };

static const struct form_route acquire_form = {acquire_fields, FIELDS_MAX, "ttl=1h&holder=db-1"};
static const struct form_route renew_form = {renew_fields, _Countof(renew_fields), "token=7&ttl=1h"};

/* The state of parsing one form. */
struct form {
    const struct form_route *route;
    bool is_given[FIELDS_MAX]; /* in the order of route->fields */
    struct arena *arena;
    struct api_request *request;
    struct api_answer *answer;
};

/* Returns the field's index, or route->n_fields if there is no such field. */
static size_t find_field(const struct form_route *route, struct slice name)
{
    size_t i = 0;
    while (i < route->n_fields && !slice_equal(name, slice_of(route->fields[i].name))) {
        i++;
    }
    return i;
}

static bool form_has(const struct form *form, const char *name)
{
    size_t i = find_field(form->route, slice_of(name));
    return i < form->route->n_fields && form->is_given[i];
}

/* Returns a copy of the JSON field's row, renamed to the form field, so that an error names the field that the client
 * sent. */
static struct field_row row_of(const struct form *form, const struct form_field *field)
{
    const struct field_list *fields =
        field->is_in_timetable ? inline_timetable_fields() : &body_row(form->request->route)->fields;
    const struct field_row *json_row = field_find(fields, field->json_name);
    CHECK(json_row != nullptr);
    struct field_row row = *json_row;
    row.name = field->name;
    return row;
}

static bool refuse_unknown(const struct form *form, struct slice name)
{
    enum { SHOWN_BYTES = 64 };
    const char *known[FIELDS_MAX];
    for (size_t i = 0; i < form->route->n_fields; i++) {
        known[i] = form->route->fields[i].name;
    }
    char suggestion[SUGGEST_BYTES];
    suggest_name(name, known, form->route->n_fields, suggestion);
    struct slice shown = text_is_visible(name, SHOWN_BYTES) ? name : slice_of("with this name");
    return refuse(form->answer, API_UNKNOWN_FIELD, name, "There is no field %.*s. %s Example: %s", SLICE_PRINT(shown),
                  suggestion, form->route->example);
}

static bool take_pair(struct form *form, struct urlencoded_pair pair)
{
    const char *name = urlencoded_decode(pair.name, form->arena);
    size_t i = name != nullptr ? find_field(form->route, slice_of(name)) : form->route->n_fields;
    if (i == form->route->n_fields) {
        return refuse_unknown(form, name != nullptr ? slice_of(name) : pair.name);
    }
    const struct form_field *field = &form->route->fields[i];
    const struct field_row row = row_of(form, field);
    bool has_plus = pair.value.len > 0 && memchr(pair.value.base, '+', pair.value.len) != nullptr;
    char advice[ADVICE_BYTES];
    (void)snprintf(advice, sizeof advice, "%sExample: %s=%s",
                   has_plus ? "In a form, + stands for a space: write a plus sign as %2B. " : "", field->name,
                   field->example);
    const struct given given = {
        .row = &row, .advice = advice, .arena = form->arena, .request = form->request, .answer = form->answer};
    if (form->is_given[i]) {
        return refuse_value(&given, "be given only once");
    }
    form->is_given[i] = true;
    if (pair.value.len == 0) {
        return refuse_value(&given, "have a value");
    }
    const char *text = urlencoded_decode(pair.value, form->arena);
    if (text == nullptr) {
        return refuse_value(&given, "be printable ASCII, with a percent sign written as %%25");
    }
    return field->take(given, text);
}

/* ---- the form as a whole ---- */

static bool fill_gaps(const struct form *form)
{
    for (size_t i = 0; i < form->route->n_fields; i++) {
        if (form->is_given[i]) {
            continue;
        }
        const struct field_row row = row_of(form, &form->route->fields[i]);
        if (row.required) {
            return refuse(form->answer, API_INVALID_FIELD, slice_of(row.name),
                          "The required field %s is missing. Example: %s", row.name, form->route->example);
        }
        if (row.otherwise != 0) {
            request_set_number(form->request, &row, row.otherwise);
        }
    }
    return true;
}

static bool check_without_timetable(const struct form *form)
{
    for (size_t i = 0; i < form->route->n_fields; i++) {
        const struct form_field *field = &form->route->fields[i];
        if (form->is_given[i] && field->is_in_timetable) {
            return refuse(form->answer, API_INVALID_FIELD, slice_of(field->name),
                          "The field %s needs a timetable: add cron='0 3 * * *' or every=15m.", field->name);
        }
    }
    return true;
}

/* Checks the form's timetable fields. A form with `cron` or `every` declares a timetable. Its `occurrence` must then
 * not be @minute, @hour or @day. */
static bool complete_timetable(const struct form *form)
{
    const struct acquire_command *acquire = &form->request->command.acquire;
    if (!form_has(form, "cron") && !form_has(form, "every")) {
        return check_without_timetable(form);
    }
    if (form_has(form, "cron") && form_has(form, "every")) {
        return refuse(form->answer, API_INVALID_FIELD, slice_of("every"),
                      "A timetable has cron or every, not both. Example: cron='0 3 * * *'");
    }
    if (occurrence_period_s(acquire->occurrence) != 0) {
        return refuse(form->answer, API_INVALID_FIELD, slice_of("occurrence"),
                      "The timetable already names the firing: remove occurrence=%.*s.",
                      SLICE_PRINT(acquire->occurrence));
    }
    form->request->timetable.is_given = true;
    form->request->timetable.must_be_valid = true;
    return true;
}

static bool route_takes_form(enum api_route route)
{
    return route == API_ACQUIRE || route == API_RENEW;
}

bool form_is_multipart(const struct api_input *input, enum api_route route)
{
    return route_takes_form(route) && slice_begins(input->body, slice_of("--")) &&
           media_types_include(input->content_type, "multipart/form-data");
}

bool form_is_sent(const struct api_input *input, enum api_route route)
{
    return route_takes_form(route) && urlencoded_begins(text_skip_bom(input->body)) &&
           media_types_include(input->content_type, "application/x-www-form-urlencoded");
}

bool form_parse(struct slice body, struct arena *arena, struct api_request *request, struct api_answer *answer)
{
    struct form form = {.route = request->route == API_ACQUIRE ? &acquire_form : &renew_form,
                        .arena = arena,
                        .request = request,
                        .answer = answer};
    struct urlencoded_pair pair;
    for (struct slice rest = text_trim(text_skip_bom(body)); urlencoded_next(&rest, &pair);) {
        if (!take_pair(&form, pair)) {
            return false;
        }
    }
    return fill_gaps(&form) && complete_timetable(&form) && complete_command(request, answer);
}
