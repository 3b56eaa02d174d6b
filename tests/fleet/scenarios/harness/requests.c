/* The scenario's own requests to the service. */
#include "harness.h"
#include "os/network.h"

static bool response_has_ended(const void *response)
{
    return ((const struct os_response *)response)->has_ended;
}

static void request_send(const char *line, struct os_response *response)
{
    char *body = with_double_quotes(line);
    const char *method = strsep(&body, " ");
    const char *target = strsep(&body, " ");
    int node = cluster_leader() + 1;
    if (strcmp(method, "GET") != 0) {
        os_log(OPERATOR_HOST, slice_of(format("---- %s", line)));
    }
    if (cluster_leader() == NO_LEADER) {
        scenario_abort("%s: there is no leader", line);
    }
    const char *request =
        format("%s\n%s\nHost: n%d\n" DIRECT_HEADER ": 1\n\n%s", method, target, node, body != nullptr ? body : "");
    machine_send_request(host(OPERATOR_HOST), format("http://n%d", node), slice_of(request), response);
    if (!advance_until(response_has_ended, response, 10 * SECOND_MS)) {
        scenario_abort("%s: no response", line);
    }
}

json_t *http(const char *text, ...)
{
    struct os_response response;
    va_list arguments;
    va_start(arguments, text);
    const char *line = format_list(text, arguments);
    va_end(arguments);
    request_send(line, &response);
    if (strncmp(line, "GET ", 4) == 0 && response.status == 404) {
        return nullptr;
    }
    if (response.status / 100 != 2) {
        scenario_abort("%s: %u %s", line, response.status, text_of(&response.body));
    }
    return json_loads(text_of(&response.body), 0, nullptr);
}

unsigned http_status(const char *text, ...)
{
    struct os_response response;
    va_list arguments;
    va_start(arguments, text);
    request_send(format_list(text, arguments), &response);
    va_end(arguments);
    return response.status;
}

/* ---- reads ---- */

const char *leader_metrics(void)
{
    struct os_response response;
    request_send("GET /metrics", &response);
    return text_of(&response.body);
}

json_t *timetable_of(const char *schedule)
{
    return http("GET /schedules/%s/timetable", schedule);
}

json_t *lock_of(const char *schedule)
{
    return http("GET /locks/%s", schedule);
}

json_t *firing_of(const char *schedule, const char *firing)
{
    const json_t *firings = json_object_get(http("GET /schedules/%s/firings", schedule), "firings");
    return json_find(firings, "occurrence", occurrence_of(firing));
}

const char *attempts_of(const char *schedule)
{
    const json_t *runs = json_object_get(http("GET /schedules/%s/runs", schedule), "runs");
    struct buffer text = {0};
    for (size_t i = json_array_size(runs); i-- > 0;) {
        const json_t *run = json_array_get(runs, i);
        if (strcmp(json_text(run, "outcome"), "abandoned") != 0) {
            buffer_printf(&text, "%s%s %s", text.len > 0 ? ", " : "", json_text(run, "holder"),
                          json_text(run, "outcome"));
        }
    }
    return text_of(&text);
}

/* ---- writes ---- */

json_int_t peer_acquire(const char *schedule, const char *fields)
{
    const json_t *lock =
        http("POST /locks/%s {'holder': 'peer', 'ttl_ms': 43200000%s%s}", schedule, fields[0] != 0 ? ", " : "", fields);
    return json_integer_value(json_object_get(lock, "token"));
}

void peer_release(const char *schedule, json_int_t token, const char *outcome)
{
    (void)http("DELETE /locks/%s?token=%" JSON_INTEGER_FORMAT "&outcome=%s", schedule, token, outcome);
}

void peer_ran_last_week(const char *schedule)
{
    peer_release(schedule, peer_acquire(schedule, format("'occurrence': '%s'", occurrence_of("03:00-7d"))),
                 "succeeded");
}

void pause_job(const char *schedule)
{
    (void)http("PUT /freezes/%s {'ttl_ms': 86400000, 'reason': 'test', 'actor': 'ann'}", schedule);
}

void resume_job(const char *schedule)
{
    (void)http("DELETE /freezes/%s", schedule);
}

const char *trigger_job(const char *schedule)
{
    return json_text(http("POST /schedules/%s/trigger {'actor': 'ann'}", schedule), "occurrence");
}
