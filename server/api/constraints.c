/* constraints: parses, validates and renders the `constraints` object, which holds the settings of a rolling job, a
 * job's group, and its parents. */
#include <stdio.h>

#include "api/field.h"
#include "api/render.h"

/* Returns the constraints that are being filled. parse_constraints parses the fields of a `constraints` object into a
 * temporary acquire command, whatever the route, and then copies the result. */
static struct constraints *constraints_of(const struct given *given)
{
    return &given->request->command.acquire.constraints;
}

static bool take_count(const struct given *given, uint32_t *count)
{
    json_int_t number = json_integer_value(given->value);
    *count = (uint32_t)number;
    return json_is_integer(given->value) && number >= (json_int_t)given->row->min &&
           number <= (json_int_t)given->row->max;
}

static bool take_percent(const struct given *given, uint32_t *percent)
{
    struct slice text = string_of(given->value);
    uint64_t number = 0;
    if (text.len < 2 || text.base[--text.len] != '%') {
        return false;
    }
    bool is_valid = slice_equal(text, slice_of("0")) ? given->row->min == 0 : number_parse(text, 100, &number);
    *percent = (uint32_t)number;
    return is_valid;
}

bool parse_parallel(const struct given *given)
{
    struct constraints *constraints = constraints_of(given);
    if (slice_equal(string_of(given->value), slice_of("all"))) {
        constraints->parallel = PARALLEL_ALL;
        return true;
    }
    constraints->parallel_is_percent = take_percent(given, &constraints->parallel);
    return constraints->parallel_is_percent || take_count(given, &constraints->parallel) ||
           refuse_value(given, "be an integer from 1 to %u, or \"all\", or a percentage from \"1%%\" to \"100%%\"",
                        LIMIT_JOB_HOSTS);
}

bool parse_max_failures(const struct given *given)
{
    struct constraints *constraints = constraints_of(given);
    bool is_percent = take_percent(given, &constraints->max_failures);
    constraints->max_failures_is_percent = is_percent && constraints->max_failures > 0;
    return is_percent || take_count(given, &constraints->max_failures) ||
           refuse_value(given, "be an integer from 0 to %u, or a percentage from \"0%%\" to \"100%%\"",
                        LIMIT_JOB_HOSTS);
}

bool parse_stage(const struct given *given)
{
    struct constraints *constraints = constraints_of(given);
    bool is_reported = slice_equal(string_of(given->value), slice_of("reported"));
    constraints->staging = is_reported ? STAGING_REPORTED : STAGING_FIXED;
    return is_reported || take_count(given, &constraints->stage) ||
           refuse_value(given, "be an integer from 0 to %u, or \"reported\"", LIMIT_STAGE);
}

bool parse_on_error(const struct given *given)
{
    struct slice word = string_of(given->value);
    bool halts = slice_equal(word, slice_of("stop"));
    request_set(given->request, given->row->at, &halts, sizeof halts);
    return halts || slice_equal(word, slice_of("continue")) || refuse_value(given, "be \"stop\" or \"continue\"");
}

static bool lists(struct slice lines, struct slice id)
{
    for (struct slice line; lines_next(&lines, &line);) {
        if (slice_equal(line, id)) {
            return true;
        }
    }
    return false;
}

bool parse_parents(const struct given *given)
{
    size_t n = json_array_size(given->value);
    if (!json_is_array(given->value) || n > LIMIT_PARENTS) {
        return refuse_value(given, "be an array of up to %u job ids", LIMIT_PARENTS);
    }
    uint8_t bytes[LIMIT_PARENTS * (LIMIT_NAME_BYTES + 1)];
    struct slice lines = {.base = bytes};
    for (size_t i = 0; i < n; i++) {
        struct slice parent = string_of(json_array_get(given->value, i));
        if (!schedule_id_is_valid(parent)) {
            return refuse_named_field(given, API_INVALID_FIELD, "after",
                                      "Each item of after must be a job id: " NAME_FORM);
        }
        if (lists(lines, parent)) {
            return refuse_value(given, "name each job once, but repeats %.*s", SLICE_PRINT(parent));
        }
        memcpy(bytes + lines.len, parent.base, parent.len);
        lines.len += parent.len;
        bytes[lines.len++] = '\n';
    }
    return n == 0 || take_copy(given, lines);
}

static bool has_field(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    return value != nullptr && !json_is_null(value);
}

static bool check_without_job(const struct given *object)
{
    static const char *const names[] = {"parallel", "pause_ms", "on_error", "max_failures", "stage", "reboots"};
    for (size_t i = 0; i < _Countof(names); i++) {
        if (has_field(object->value, names[i])) {
            return refuse_named_field(
                object, API_INVALID_FIELD, names[i],
                "The field %s applies only to a job that runs on each host. Set constraints.job, or "
                "omit it.",
                names[i]);
        }
    }
    return true;
}

bool parse_constraints(const struct given *given)
{
    if (!json_is_object(given->value)) {
        return refuse_value(given, "be an object, such as {\"job\": \"compact\", \"parallel\": 1}");
    }
    struct api_request parsed = {.route = API_ROUTE_NONE};
    struct given object = *given;
    object.request = &parsed;
    object.place = (struct field_place){.field = given->row->name, .item = FIELD_NO_ITEM};
    if (!take_object_fields(constraint_fields(), given->value, object)) {
        return false;
    }
    struct constraints *constraints = &parsed.command.acquire.constraints;
    bool has_job = slice_is_present(constraints->job);
    if (has_job && constraints->parallel == 0) {
        constraints->parallel = 1;
    }
    if (has_job && !has_field(given->value, "on_error")) {
        constraints->halts = constraints->parallel != PARALLEL_ALL || constraints->staging != STAGING_NONE ||
                             constraints->reboots || has_field(given->value, "max_failures");
    }
    if (has_job && !constraints->halts && constraints->max_failures > 0) {
        return refuse_named_field(&object, API_INVALID_FIELD, "max_failures",
                                  "The field max_failures applies only with on_error \"stop\". Omit one of the two.");
    }
    request_set(given->request, given->row->at, constraints, sizeof *constraints);
    return has_job || check_without_job(&object);
}

bool check_constraints(const struct constraints *constraints, struct slice schedule_id, struct slice holder,
                       struct api_answer *answer)
{
    struct slice job = constraints->job;
    if (slice_is_present(job) && !slice_is_present(holder)) {
        return refuse(answer, API_INVALID_FIELD, slice_of("holder"),
                      "The field constraints.job requires holder: send the name of the host.");
    }
    if (slice_is_present(job) && !slice_equal(participant_host(schedule_id, job), holder)) {
        return refuse(
            answer, API_INVALID_FIELD, slice_of("constraints.job"),
            "With constraints.job, the schedule id must be JOB@HOLDER, here %.*s@%.*s. A schedule id is " NAME_FORM,
            SLICE_PRINT(job), SLICE_PRINT(holder));
    }
    return !(lists(constraints->after, schedule_id) || lists(constraints->after, job)) ||
           refuse(answer, API_INVALID_FIELD, slice_of("constraints.after"),
                  "A job cannot run after itself. Remove its own id from constraints.after.");
}

void render_host_count(struct json_writer *json, const char *key, uint32_t amount, bool is_percent)
{
    char text[16];
    if (is_percent) {
        (void)snprintf(text, sizeof text, "%u%%", amount);
        json_put_word(json, key, text);
    } else if (amount == PARALLEL_ALL) {
        json_put_word(json, key, "all");
    } else {
        json_put_number(json, key, amount);
    }
}

void render_round_keys(struct json_writer *json, const struct constraints *constraints)
{
    if (constraints->max_failures > 0) {
        render_host_count(json, "max_failures", constraints->max_failures, constraints->max_failures_is_percent);
    }
    if (constraints->staging == STAGING_FIXED) {
        json_put_number(json, "stage", constraints->stage);
    } else if (constraints->staging == STAGING_REPORTED) {
        json_put_word(json, "stage", "reported");
    }
    json_put_flag_if_set(json, "reboots", constraints->reboots);
}

void render_constraints(struct json_writer *json, const struct constraints *constraints)
{
    if (constraints_are_empty(constraints)) {
        return;
    }
    json_begin(json, "constraints", '{');
    if (slice_is_present(constraints->job)) {
        json_put_text(json, "job", constraints->job);
        render_host_count(json, "parallel", constraints->parallel, constraints->parallel_is_percent);
        json_put_number(json, "pause_ms", constraints->pause_ms);
        json_put_word(json, "on_error", constraints->halts ? "stop" : "continue");
        render_round_keys(json, constraints);
    }
    json_put_text_or_null(json, "group", constraints->group);
    json_begin(json, "after", '[');
    struct slice parent;
    for (struct slice rest = constraints->after; lines_next(&rest, &parent);) {
        json_put_text(json, nullptr, parent);
    }
    json_end(json, ']');
    json_end(json, '}');
}
