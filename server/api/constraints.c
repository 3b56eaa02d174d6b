/* constraints: the `constraints` object of requests and responses. */
#include "api/field.h"
#include "api/render.h"

bool parse_parallel(const struct given *given)
{
    json_int_t number = json_integer_value(given->value); /* 0 for any other type */
    bool is_all = slice_equal(string_of(given->value), slice_of("all"));
    if (!is_all && (number < 1 || number > LIMIT_JOB_HOSTS)) {
        return refuse_value(given, "be an integer from 1 to %u, or \"all\"", LIMIT_JOB_HOSTS);
    }
    uint32_t parallel = is_all ? PARALLEL_ALL : (uint32_t)number;
    request_set(given->request, given->row->at, &parallel, sizeof parallel);
    return true;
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
            return refuse_member(given, API_INVALID_FIELD, "after", "Each item of after must be a job id: " NAME_FORM);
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

static bool has_member(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    return value != NULL && !json_is_null(value);
}

static bool check_without_job(const struct given *object)
{
    static const char *const names[] = {"parallel", "pause_ms", "on_error"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (has_member(object->value, names[i])) {
            return refuse_member(object, API_INVALID_FIELD, names[i],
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
    if (has_job && !has_member(given->value, "on_error")) {
        constraints->halts = constraints->parallel != PARALLEL_ALL;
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
    if (slice_is_present(job) && !slice_equal(member_host(schedule_id, job), holder)) {
        return refuse(
            answer, API_INVALID_FIELD, slice_of("constraints.job"),
            "With constraints.job, the schedule id must be JOB@HOLDER, here %.*s@%.*s. A schedule id is " NAME_FORM,
            SLICE_PRINT(job), SLICE_PRINT(holder));
    }
    return !(lists(constraints->after, schedule_id) || lists(constraints->after, job)) ||
           refuse(answer, API_INVALID_FIELD, slice_of("constraints.after"),
                  "A job cannot run after itself. Remove its own id from constraints.after.");
}

void render_constraints(struct json_writer *json, const struct constraints *constraints)
{
    if (constraints_are_empty(constraints)) {
        return;
    }
    json_begin(json, "constraints", '{');
    if (slice_is_present(constraints->job)) {
        json_put_text(json, "job", constraints->job);
        if (constraints->parallel == PARALLEL_ALL) {
            json_put_word(json, "parallel", "all");
        } else {
            json_put_number(json, "parallel", constraints->parallel);
        }
        json_put_number(json, "pause_ms", constraints->pause_ms);
        json_put_word(json, "on_error", constraints->halts ? "stop" : "continue");
    }
    json_put_text_or_null(json, "group", constraints->group);
    json_begin(json, "after", '[');
    struct slice parent;
    for (struct slice rest = constraints->after; lines_next(&rest, &parent);) {
        json_put_text(json, NULL, parent);
    }
    json_end(json, ']');
    json_end(json, '}');
}
