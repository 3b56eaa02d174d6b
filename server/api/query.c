/* query: parses and validates query parameters. The table in route.c lists the parameters that each route accepts, and
 * the table here defines how each is parsed. */
#include <string.h>

#include "api/hosts.h"
#include "api/json.h"
#include "api/request.h"
#include "api/text/suggest.h"
#include "base/limits.h"
#include "core/model/instant.h"
#include "core/status.h"

struct parameter {
    const char *name;
    bool required; /* if set, every route that accepts the parameter requires it */
    bool (*parse)(const struct api_pair *pair, struct api_request *request, struct api_answer *answer);
};

/* ---- parameters of a release ---- */

static bool parse_outcome(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    struct release_command *release = &request->command.release;
    release->has_outcome = true;
    return (run_outcome_parse(pair->value, &release->outcome) &&
            (release->outcome == RUN_SUCCEEDED || release->outcome == RUN_FAILED || release->outcome == RUN_ABANDONED ||
             release->outcome == RUN_ENDED)) ||
           refuse(answer, API_INVALID_FIELD, pair->name,
                  "The query parameter outcome must be succeeded, failed, abandoned or ended.");
}

/* The exit code may be negative. Python, for example, reports death by a signal that way. */
static bool parse_exit_code(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    struct run_report *report = &request->command.release.report;
    bool is_negative = slice_begins(pair->value, slice_of("-"));
    struct slice digits =
        is_negative ? (struct slice){.base = pair->value.base + 1, .len = pair->value.len - 1} : pair->value;
    uint64_t magnitude = 0;
    if (!slice_equal(pair->value, slice_of("0")) &&
        !number_parse(digits, (uint64_t)INT32_MAX + is_negative, &magnitude)) {
        return refuse(answer, API_INVALID_FIELD, pair->name,
                      "The query parameter exit_code must be an integer from %d to %d.", INT32_MIN, INT32_MAX);
    }
    report->has_exit_code = true;
    report->exit_code = (int32_t)(is_negative ? -(int64_t)magnitude : (int64_t)magnitude);
    return true;
}

static bool parse_message(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    if (pair->value.len > 0) {
        request->command.release.report.message = pair->value;
    }
    return (pair->value.len <= LIMIT_REASON_BYTES && json_text_is_valid(pair->value)) ||
           refuse(answer, API_INVALID_FIELD, pair->name,
                  "The query parameter message must be at most %u bytes of UTF-8 without NUL, percent-encoded.",
                  LIMIT_REASON_BYTES);
}

static bool parse_reason(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    enum firing_reason *reason = &request->command.release.report.failure;
    if (slice_equal(pair->value, slice_of("returned"))) {
        *reason = FIRING_REASON_RETURNED;
        return true;
    }
    return (firing_reason_parse(pair->value, reason) &&
            (firing_reason_is_failure(*reason) || firing_reason_is_decline(*reason)) &&
            *reason != FIRING_REASON_REVOKED && *reason != FIRING_REASON_STOPPED) ||
           refuse(answer, API_INVALID_FIELD, pair->name,
                  "The query parameter reason must be exit_code, interrupted, max_runtime, unverified or holder_lost. "
                  "With outcome=abandoned, it must be declined, skipped, hosts_busy or returned.");
}

static bool check_report(const struct release_command *release, struct api_answer *answer)
{
    enum run_outcome needed = firing_reason_is_voluntary(release->report.failure) ? RUN_ABANDONED : RUN_FAILED;
    return release->report.failure == FIRING_REASON_NONE || release->outcome == needed ||
           refuse(answer, API_INVALID_FIELD, slice_of("reason"),
                  "The query parameter reason requires outcome=%s. Send free text as message.",
                  run_outcome_name(needed));
}

/* Gives a release without `outcome` the one that its exit code implies. Without an exit code, the result is unknown. */
static void derive_outcome(struct release_command *release)
{
    if (release->has_outcome) {
        return;
    }
    release->has_outcome = true;
    if (release->report.has_exit_code) {
        release->outcome = release->report.exit_code == 0 ? RUN_SUCCEEDED : RUN_FAILED;
    } else {
        release->outcome = RUN_ENDED;
    }
}

static bool parse_token(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return number_parse(pair->value, LIMIT_NUMBER_MAX, &request->command.release.token) ||
           refuse(answer, API_INVALID_FIELD, pair->name, "The query parameter token must be an integer from 1 to %llu.",
                  LIMIT_NUMBER_MAX);
}

/* ---- parameters of the other routes ---- */

static bool parse_consistency(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    request->stale = true;
    return slice_equal(pair->value, slice_of("stale")) ||
           refuse(answer, API_INVALID_FIELD, pair->name,
                  "The query parameter consistency must be stale; leave it out for a linearizable read.");
}

static bool parse_prefix(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    struct slice *prefix = request->route == API_EVENTS ? &request->events.prefix : &request->list.prefix;
    if (pair->value.len > 0) {
        *prefix = pair->value;
    }
    return prefix_is_valid(pair->value) ||
           refuse(answer, API_INVALID_FIELD, pair->name,
                  "The query parameter prefix must be a name prefix: up to %u bytes of A-Z a-z 0-9 . _ : @ ~ -.",
                  LIMIT_NAME_BYTES);
}

static bool parse_schedule(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    *(request->route == API_EVENTS ? &request->events.schedule : &request->schedule_id) = pair->value;
    return schedule_id_is_valid(pair->value) ||
           refuse(answer, API_INVALID_FIELD, pair->name,
                  "The query parameter schedule must be a schedule id; omit it for the %s of all schedules.",
                  request->route == API_EVENTS ? "events" : "entries");
}

static bool parse_flag(const struct api_pair *pair, bool *flag, struct api_answer *answer)
{
    *flag = slice_equal(pair->value, slice_of("true"));
    return *flag || slice_equal(pair->value, slice_of("false")) ||
           refuse(answer, API_INVALID_FIELD, pair->name, "The query parameter %.*s must be true or false.",
                  SLICE_PRINT(pair->name));
}

static bool parse_renewals(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return parse_flag(pair, &request->events.renewals, answer);
}

/* The names that may appear in a comma-separated parameter. `names[i]` stands for bit i, and is NULL if that bit is
 * unused. */
struct name_set {
    const char *const *names;
    unsigned n;
};

static uint32_t name_bit(struct name_set set, struct slice name)
{
    for (unsigned i = 0; i < set.n; i++) {
        if (set.names[i] != nullptr && slice_equal(name, slice_of(set.names[i]))) {
            return UINT32_C(1) << i;
        }
    }
    return 0;
}

static bool refuse_set(const struct api_pair *pair, struct name_set set, struct api_answer *answer)
{
    struct buffer names;
    buffer_init(&names);
    for (unsigned i = 0; i < set.n; i++) {
        if (set.names[i] != nullptr) {
            buffer_printf(&names, "%s%s", names.len == 0 ? "" : ", ", set.names[i]);
        }
    }
    (void)refuse(answer, API_INVALID_FIELD, pair->name,
                 "The query parameter %.*s must be a comma-separated list, without spaces, of: %.*s.",
                 SLICE_PRINT(pair->name), SLICE_PRINT(buffer_slice(&names)));
    buffer_close(&names);
    return false;
}

static bool parse_set(const struct api_pair *pair, struct name_set set, uint32_t *bits, struct api_answer *answer)
{
    struct slice list = pair->value;
    if (list.len == 0) {
        return refuse_set(pair, set, answer);
    }
    size_t begin = 0;
    for (size_t i = 0; i <= list.len; i++) {
        if (i < list.len && list.base[i] != ',') {
            continue;
        }
        uint32_t bit = name_bit(set, (struct slice){.base = list.base + begin, .len = i - begin});
        if (bit == 0) {
            return refuse_set(pair, set, answer);
        }
        *bits |= bit;
        begin = i + 1;
    }
    return true;
}

static bool parse_types(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return parse_set(pair, (struct name_set){event_type_names, API_EVENT_TYPES}, &request->events.types, answer);
}

const char *const api_host_state_names[API_HOST_STATES] = {
    [API_HOST_UP] = "up",           [API_HOST_STOPPED] = "stopped", [API_HOST_DOWN] = "down",
    [API_HOST_UNKNOWN] = "unknown", [API_HOST_DRAINED] = "drained", [API_HOST_AGENT_DOWN] = "agent_down",
};

static bool parse_state(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    if (request->route == API_JOB_LIST) {
        return parse_set(pair, (struct name_set){job_state_names, JOB_STATES}, &request->filter.states, answer);
    }
    return parse_set(pair, (struct name_set){api_host_state_names, API_HOST_STATES}, &request->filter.states, answer);
}

static bool parse_search(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    request->filter.search = pair->value;
    return pair->value.len <= LIMIT_NAME_BYTES ||
           refuse(answer, API_INVALID_FIELD, pair->name, "The query parameter search must be at most %u bytes.",
                  LIMIT_NAME_BYTES);
}

static bool parse_detail(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return parse_flag(pair, &request->filter.wants_detail, answer);
}

static bool parse_timetabled(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return parse_flag(pair, &request->filter.only_timetabled, answer);
}

static bool parse_retries(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return parse_flag(pair, &request->filter.wants_retries, answer);
}

static bool parse_occurrence(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    bool is_before = slice_equal(pair->name, slice_of("before"));
    *(is_before ? &request->filter.before : &request->filter.occurrence) = pair->value;
    return text_is_visible(pair->value, LIMIT_OCCURRENCE_BYTES) ||
           refuse(answer, API_INVALID_FIELD, pair->name,
                  "The query parameter %.*s must name a firing, such as 2026-03-01T02:00:00Z or trigger-7. "
                  "Write a + as %%2B.",
                  SLICE_PRINT(pair->name));
}

static bool parse_changed_since(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    struct instant instant;
    if (!instant_parse_rfc3339(pair->value, &instant)) {
        return refuse(answer, API_INVALID_FIELD, pair->name,
                      "The query parameter changed_since must be an RFC 3339 instant, such as 2026-03-01T02:00:00Z. "
                      "Write a + as %%2B.");
    }
    request->filter.has_changed_since = true;
    request->filter.changed_since_wall_ms = instant.seconds * 1000 + instant.nanoseconds / 1000000;
    return true;
}

static bool parse_starts_at(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return whole_instant_parse(pair->value, &request->command.delete_freeze.start_s) ||
           refuse(answer, API_INVALID_FIELD, pair->name,
                  "The query parameter starts_at must be an instant in whole seconds, such as 2027-12-24T00:00:00Z. "
                  "Write a + as %%2B.");
}

static bool parse_agent(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    request->command.delete_timetable.agent = pair->value;
    return schedule_id_is_valid(pair->value) ||
           refuse(answer, API_INVALID_FIELD, pair->name, "The query parameter agent is " NAME_FORM);
}

static bool parse_background(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return parse_flag(pair, &request->events.is_background, answer);
}

static bool parse_recent(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return number_parse(pair->value, LIMIT_EVENTS, &request->events.recent) ||
           refuse(answer, API_INVALID_FIELD, pair->name, "The query parameter recent must be an integer from 1 to %u.",
                  LIMIT_EVENTS);
}

static bool parse_overdue(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return parse_flag(pair, &request->only_overdue, answer);
}

static bool parse_triggered(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return parse_flag(pair, &request->only_triggered, answer);
}

static bool parse_planned(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return parse_flag(pair, &request->only_planned, answer);
}

static bool parse_purge(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    return parse_flag(pair, &request->purges, answer);
}

static bool parse_holder(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    bool withdraws = request->route == API_TIMETABLE_DELETE;
    struct slice *holder = request->route == API_HALT_DELETE ? &request->command.resume.host : &request->list.holder;
    *(withdraws ? &request->command.delete_timetable.holder : holder) = pair->value;
    return text_is_visible(pair->value, LIMIT_NAME_BYTES) ||
           refuse(answer, API_INVALID_FIELD, pair->name,
                  "The query parameter holder must be 1 to %u bytes of printable ASCII without spaces.",
                  LIMIT_NAME_BYTES);
}

static bool parse_limit(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    uint64_t limit = 0;
    if (!number_parse(pair->value, LIMIT_LIST, &limit)) {
        return refuse(answer, API_INVALID_FIELD, pair->name,
                      "The query parameter limit must be an integer from 1 to %u.", LIMIT_LIST);
    }
    request->list.limit = (size_t)limit;
    return true;
}

static bool refuse_after(struct api_answer *answer)
{
    return refuse(answer, API_INVALID_FIELD, slice_of("after"),
                  "The query parameter after must be the previous page's next value; omit it for the first page.");
}

/* Parses the paging cursor `after`. For most lists, the cursor is the last name of the previous page, and for GET
 * /actions it is a number. Several locks can share a schedule id, and several planned pauses can share a scope, so
 * their cursors can have the form NAME!NUMBER. */
static bool parse_after(const struct api_pair *pair, struct api_request *request, struct api_answer *answer)
{
    struct list_query *list = &request->list;
    list->after_id = pair->value;
    const uint8_t *mark = nullptr;
    if ((request->route == API_LOCK_LIST || request->route == API_FREEZE_LIST) && pair->value.len > 0) {
        mark = memchr(pair->value.base, '!', pair->value.len);
    }
    bool valid = request->route != API_ACTION_LIST || number_parse(pair->value, LIMIT_NUMBER_MAX, &list->after_token);
    if (mark != nullptr) {
        list->after_id.len = (size_t)(mark - pair->value.base);
        struct slice token = {.base = mark + 1, .len = pair->value.len - list->after_id.len - 1};
        valid = number_parse(token, LIMIT_NUMBER_MAX, &list->after_token);
    }
    bool (*is_valid)(struct slice) = request->route == API_FREEZE_LIST ? scope_is_valid
                                     : request->route == API_HOST_LIST ? host_is_valid
                                                                       : schedule_id_is_valid;
    return (valid && is_valid(list->after_id)) || refuse_after(answer);
}

static const struct parameter parameters[] = {
    {"token", true, parse_token},
    {"outcome", false, parse_outcome},
    {"consistency", false, parse_consistency},
    {"prefix", false, parse_prefix},
    {"holder", false, parse_holder},
    {"limit", false, parse_limit},
    {"after", false, parse_after},
    {"schedule", false, parse_schedule},
    {"renewals", false, parse_renewals},
    {"overdue", false, parse_overdue},
    {"recent", false, parse_recent},
    {"types", false, parse_types},
    {"background", false, parse_background},
    {"triggered", false, parse_triggered},
    {"planned", false, parse_planned},
    {"search", false, parse_search},
    {"detail", false, parse_detail},
    {"timetabled", false, parse_timetabled},
    {"purge", false, parse_purge},
    {"exit_code", false, parse_exit_code},
    {"message", false, parse_message},
    {"reason", false, parse_reason},
    {"agent", false, parse_agent},
    {"state", false, parse_state},
    {"occurrence", false, parse_occurrence},
    {"before", false, parse_occurrence},
    {"retries", false, parse_retries},
    {"changed_since", false, parse_changed_since},
    {"starts_at", false, parse_starts_at},
};
#define N_PARAMETERS _Countof(parameters)

/* Whether `name` is in `list`, whose names are separated by spaces. */
static bool takes(const char *list, struct slice name)
{
    while (*list != 0) {
        size_t len = strcspn(list, " ");
        if (slice_equal(name, (struct slice){.base = (const uint8_t *)list, .len = len})) {
            return true;
        }
        list += len + (list[len] == ' ');
    }
    return false;
}

/* Returns the parameter's index, or N_PARAMETERS if the route doesn't accept it. */
static size_t find_parameter(const struct api_route_row *row, struct slice name)
{
    size_t i = takes(row->parameters, name) ? 0 : N_PARAMETERS;
    while (i < N_PARAMETERS && !slice_equal(name, slice_of(parameters[i].name))) {
        i++;
    }
    return i;
}

static bool refuse_unknown(const struct api_route_row *row, struct slice name, struct api_answer *answer)
{
    /* Without -d, curl sends GET, so an acquire that is typed as ?ttl=1h may arrive as a read of the lock. */
    if (row->route == API_ACQUIRE || (row->route == API_LOCK_STATUS && slice_begins(name, slice_of("ttl")))) {
        return refuse(answer, API_UNKNOWN_FIELD, name, "The query parameter is unknown. " ACQUIRE_BODY_ADVICE);
    }
    const char *known[N_PARAMETERS];
    size_t n = 0;
    for (size_t i = 0; i < N_PARAMETERS; i++) {
        if (takes(row->parameters, slice_of(parameters[i].name))) {
            known[n++] = parameters[i].name;
        }
    }
    char suggestion[SUGGEST_BYTES];
    suggest_name(name, known, n, suggestion);
    return refuse(answer, API_UNKNOWN_FIELD, name, "The query parameter is unknown. %s", suggestion);
}

static bool check_combination(const struct api_request *request, struct api_answer *answer)
{
    const struct delete_timetable_command *withdrawal = &request->command.delete_timetable;
    if (request->route == API_TIMETABLE_DELETE && slice_is_present(withdrawal->agent) &&
        !slice_is_present(withdrawal->holder)) {
        return refuse(answer, API_INVALID_FIELD, slice_of("agent"), "The query parameter agent requires holder.");
    }
    bool continues_planned = request->list.after_token != 0;
    if (request->route == API_FREEZE_LIST && slice_is_present(request->list.after_id) &&
        continues_planned != request->only_planned) {
        return refuse_after(answer);
    }
    return request->route != API_RELEASE || check_report(&request->command.release, answer);
}

bool query_parse(const struct api_input *input, const struct api_route_row *row, struct api_request *request,
                 struct api_answer *answer)
{
    bool given[N_PARAMETERS] = {false};
    request->list.limit = LIMIT_LIST;
    for (size_t n = 0; n < input->n_query; n++) {
        const struct api_pair *pair = &input->query[n];
        size_t i = find_parameter(row, pair->name);
        if (i == N_PARAMETERS) {
            return refuse_unknown(row, pair->name, answer);
        }
        if (given[i]) {
            return refuse(answer, API_INVALID_FIELD, pair->name, "The query parameter is given twice: give it once.");
        }
        given[i] = true;
        if (!parameters[i].parse(pair, request, answer)) {
            return false;
        }
    }
    for (size_t i = 0; i < N_PARAMETERS; i++) {
        if (parameters[i].required && !given[i] && takes(row->parameters, slice_of(parameters[i].name))) {
            return refuse(answer, API_INVALID_FIELD, slice_of(parameters[i].name),
                          "The required query parameter %s is missing.", parameters[i].name);
        }
    }
    if (request->route == API_RELEASE) {
        derive_outcome(&request->command.release);
    }
    return check_combination(request, answer);
}
