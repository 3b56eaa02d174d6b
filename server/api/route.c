/* route: the table of routes, and api_parse, where the parsing of every request begins.
 *
 * api_parse finds the route by method and path, and then parses the name in the path, the query, the headers and the
 * body. The two routes of the FleetLock protocol have their own parser (fleetlock.c). Paths are matched as they were
 * sent; only the segment that fills a placeholder is percent-decoded. */
#include <stdio.h>
#include <string.h>

#include "api/fleetlock.h"
#include "api/json.h"
#include "api/request.h"
#include "base/limits.h"

#define LOCK_PATH       "/locks/{schedule_id}"
#define SCHEDULE_PATH   "/schedules/{schedule_id}"
#define TIMETABLE_PATH  SCHEDULE_PATH "/timetable"
#define GROUP_PATH      "/groups/{name}"
#define FREEZE_PATH     "/freezes/{scope}"
#define RENEWALS_PATH   "/renew"
#define ACQUIRES_PATH   "/acquisitions"
#define HEARTBEATS_PATH "/heartbeats"
#define HOST_PATH       "/hosts/{host}"
#define NOTIFIER_PATH   "/notifiers/{schedule_id}"
#define MEMBERS_PATH    "/cluster/members"

/* The Allow header of a 405 lists a path's methods in the order of these rows. */
static const struct api_route_row rows[] = {
    {"POST", LOCK_PATH, API_ACQUIRE, API_KIND_WRITE, ""},
    {"GET", LOCK_PATH, API_LOCK_STATUS, API_KIND_READ, "consistency"},
    {"DELETE", LOCK_PATH, API_RELEASE, API_KIND_WRITE, "token outcome exit_code message reason"},
    {"POST", LOCK_PATH "/renew", API_RENEW, API_KIND_WRITE, ""},
    {"POST", LOCK_PATH "/revoke", API_REVOKE, API_KIND_WRITE, ""},
    {"GET", "/locks", API_LOCK_LIST, API_KIND_READ, "prefix holder limit after consistency"},
    {"PUT", SCHEDULE_PATH, API_SCHEDULE_PUT, API_KIND_WRITE, ""},
    {"GET", SCHEDULE_PATH, API_SCHEDULE_GET, API_KIND_READ, "consistency"},
    {"DELETE", SCHEDULE_PATH, API_SCHEDULE_DELETE, API_KIND_WRITE, "purge"},
    {"GET", SCHEDULE_PATH "/runs", API_SCHEDULE_RUNS, API_KIND_READ, "limit consistency"},
    {"GET", "/schedules", API_SCHEDULE_LIST, API_KIND_READ, "prefix overdue limit after consistency"},
    {"PUT", TIMETABLE_PATH, API_TIMETABLE_PUT, API_KIND_WRITE, ""},
    {"GET", TIMETABLE_PATH, API_TIMETABLE_GET, API_KIND_READ, "consistency"},
    {"DELETE", TIMETABLE_PATH, API_TIMETABLE_DELETE, API_KIND_WRITE, "holder agent"},
    {"GET", "/timetables", API_TIMETABLE_LIST, API_KIND_READ, "prefix triggered limit after consistency"},
    {"GET", SCHEDULE_PATH "/firings", API_FIRINGS, API_KIND_READ, "limit consistency"},
    {"GET", SCHEDULE_PATH "/rounds", API_ROUNDS, API_KIND_READ, "occurrence before retries limit consistency"},
    {"POST", SCHEDULE_PATH "/trigger", API_TRIGGER, API_KIND_WRITE, ""},
    {"POST", SCHEDULE_PATH "/stop", API_STOP, API_KIND_WRITE, ""},
    {"DELETE", SCHEDULE_PATH "/halt", API_HALT_DELETE, API_KIND_WRITE, "holder"},
    {"PUT", SCHEDULE_PATH "/ack", API_ACK_PUT, API_KIND_WRITE, ""},
    {"DELETE", SCHEDULE_PATH "/ack", API_ACK_DELETE, API_KIND_WRITE, ""},
    {"GET", "/actions", API_ACTION_LIST, API_KIND_READ, "schedule limit after consistency"},
    {"DELETE", SCHEDULE_PATH "/occurrences", API_OCCURRENCES_CLEAR, API_KIND_WRITE, ""},
    {"POST", ACQUIRES_PATH, API_ACQUIRE_BATCH, API_KIND_WRITE, ""},
    {"POST", RENEWALS_PATH, API_RENEW_BATCH, API_KIND_WRITE, ""},
    {"PUT", GROUP_PATH, API_GROUP_PUT, API_KIND_WRITE, ""},
    {"GET", GROUP_PATH, API_GROUP_GET, API_KIND_READ, "consistency"},
    {"DELETE", GROUP_PATH, API_GROUP_DELETE, API_KIND_WRITE, ""},
    {"GET", "/groups", API_GROUP_LIST, API_KIND_READ, "prefix limit after consistency"},
    {"PUT", FREEZE_PATH, API_FREEZE_PUT, API_KIND_WRITE, ""},
    {"GET", FREEZE_PATH, API_FREEZE_GET, API_KIND_READ, "consistency"},
    {"DELETE", FREEZE_PATH, API_FREEZE_DELETE, API_KIND_WRITE, "starts_at"},
    {"GET", "/freezes", API_FREEZE_LIST, API_KIND_READ, "prefix planned limit after consistency"},
    {"POST", HEARTBEATS_PATH, API_HEARTBEAT, API_KIND_WRITE, ""},
    {"GET", "/hosts", API_HOST_LIST, API_KIND_READ, "state prefix changed_since limit after consistency"},
    {"GET", HOST_PATH, API_HOST_GET, API_KIND_READ, "consistency"},
    {"DELETE", HOST_PATH, API_HOST_DELETE, API_KIND_WRITE, ""},
    {"PUT", HOST_PATH "/drain", API_DRAIN_PUT, API_KIND_WRITE, ""},
    {"DELETE", HOST_PATH "/drain", API_DRAIN_DELETE, API_KIND_WRITE, ""},
    {"PUT", NOTIFIER_PATH, API_NOTIFIER_PUT, API_KIND_WRITE, ""},
    {"GET", NOTIFIER_PATH, API_NOTIFIER_GET, API_KIND_READ, "consistency"},
    {"GET", "/status", API_JOB_LIST, API_KIND_READ,
     "state prefix search timetabled changed_since detail limit after consistency"},
    {"GET", "/status/{schedule_id}", API_JOB_GET, API_KIND_READ, "consistency"},
    {"GET", "/report", API_REPORT, API_KIND_READ, "schedule limit after consistency"},
    {"GET", "/events", API_EVENTS, API_KIND_STREAM, "schedule prefix renewals recent types background"},
    {"GET", "/cluster", API_CLUSTER, API_KIND_LOCAL, ""},
    {"POST", MEMBERS_PATH, API_MEMBER_ADD, API_KIND_WRITE, ""},
    {"DELETE", MEMBERS_PATH "/{member}", API_MEMBER_REMOVE, API_KIND_WRITE, ""},
    {"POST", "/cluster/transfer", API_TRANSFER, API_KIND_WRITE, ""},
    {"GET", "/health", API_HEALTH, API_KIND_LOCAL, ""},
    {"GET", "/health/live", API_HEALTH_LIVE, API_KIND_LOCAL, ""},
    {"GET", "/health/ready", API_HEALTH_READY, API_KIND_LOCAL, ""},
    {"GET", "/metrics", API_METRICS, API_KIND_LOCAL, ""},
    {"GET", "/cluster/backup", API_BACKUP, API_KIND_READ, "consistency"},
    {"POST", FLEETLOCK_LOCK_PATH, API_FLEETLOCK_LOCK, API_KIND_WRITE, ""},
    {"POST", FLEETLOCK_UNLOCK_PATH, API_FLEETLOCK_UNLOCK, API_KIND_WRITE, ""},
    {"GET", "/", API_DASHBOARD, API_KIND_FILE, ""},
    {"GET", "/docs", API_DOCS, API_KIND_FILE, ""},
    {"GET", "/assets/{asset}", API_ASSET, API_KIND_FILE, ""},
    {"GET", "/openapi.yaml", API_OPENAPI, API_KIND_FILE, ""},
};
#define N_ROWS _Countof(rows)

const struct api_route_row *api_route_rows(size_t *n)
{
    *n = N_ROWS;
    return rows;
}

enum api_kind api_route_kind(enum api_route route)
{
    for (size_t i = 0; i < N_ROWS; i++) {
        if (rows[i].route == route) {
            return rows[i].kind;
        }
    }
    return API_KIND_LOCAL;
}

/* ---- route matching ---- */

/* Whether `path` matches `pattern`. `*name` receives the segment that fills the placeholder, still percent-encoded. */
static bool path_matches(struct slice path, const char *pattern, struct slice *name)
{
    size_t i = 0;
    for (; *pattern != 0 && i < path.len; pattern++) {
        if (*pattern == '{' && path.base[i] != '/') {
            const uint8_t *begin = path.base + i;
            const uint8_t *end = memchr(begin, '/', path.len - i);
            *name = (struct slice){.base = begin, .len = end == nullptr ? path.len - i : (size_t)(end - begin)};
            i += name->len;
            pattern += strcspn(pattern, "}");
        } else if (path.base[i++] != (uint8_t)*pattern) {
            return false;
        }
    }
    return *pattern == 0 && i == path.len;
}

size_t api_body_limit(struct slice method, struct slice path)
{
    struct slice name;
    bool is_large = slice_equal(method, slice_of("POST"))
                        ? slice_equal(path, slice_of(RENEWALS_PATH)) || slice_equal(path, slice_of(ACQUIRES_PATH)) ||
                              slice_equal(path, slice_of(HEARTBEATS_PATH))
                        : slice_equal(method, slice_of("PUT")) && path_matches(path, NOTIFIER_PATH, &name);
    return is_large ? LIMIT_BATCH_BODY_BYTES : LIMIT_BODY_BYTES;
}

const char *api_route_path(struct slice path)
{
    struct slice name;
    for (size_t i = 0; i < N_ROWS; i++) {
        if (path_matches(path, rows[i].path, &name)) {
            return rows[i].path;
        }
    }
    return nullptr;
}

/* The health routes accept what monitors send. They treat OPTIONS, the default method of haproxy's check, as GET. They
 * also ignore the query, to which uptime monitors add a parameter that defeats caches. */
bool api_route_is_health(enum api_route route)
{
    return route == API_HEALTH || route == API_HEALTH_LIVE || route == API_HEALTH_READY;
}

/* HEAD is treated as GET (RFC 9110), and the HTTP server leaves out the body. */
static bool takes_method(const struct api_route_row *row, struct slice method)
{
    return slice_equal(method, slice_of(row->method)) ||
           (slice_equal(method, slice_of("HEAD")) && strcmp(row->method, "GET") == 0) ||
           (slice_equal(method, slice_of("OPTIONS")) && api_route_is_health(row->route));
}

/* Returns the row that matches the method and the path, or NULL. */
static const struct api_route_row *find_row(const struct api_input *input, struct slice *name)
{
    /* "/docs/" matches the route of "/docs", so that the service can redirect it there. */
    struct slice path = slice_equal(input->path, slice_of("/docs/")) ? slice_of("/docs") : input->path;
    for (size_t i = 0; i < N_ROWS; i++) {
        if (takes_method(&rows[i], input->method) && path_matches(path, rows[i].path, name)) {
            return &rows[i];
        }
    }
    return nullptr;
}

static bool refuse_route(struct slice path, struct api_answer *answer)
{
    size_t len = 0;
    for (size_t i = 0; i < N_ROWS; i++) {
        struct slice name;
        if (path_matches(path, rows[i].path, &name)) {
            len += (size_t)snprintf(answer->allow + len, API_ALLOW_BYTES - len, "%s%s%s%s", len == 0 ? "" : ", ",
                                    rows[i].method, strcmp(rows[i].method, "GET") == 0 ? ", HEAD" : "",
                                    api_route_is_health(rows[i].route) ? ", OPTIONS" : "");
            CHECK(len < API_ALLOW_BYTES);
        }
    }
    if (path.len >= 2 && memcmp(path.base, "//", 2) == 0) {
        return refuse(answer, API_NOT_FOUND, (struct slice){0},
                      "The path starts with two slashes. Remove one. Behind nginx, end both the location and the "
                      "proxy_pass URL with a slash.");
    }
    if (len == 0) {
        return refuse(answer, API_NOT_FOUND, (struct slice){0},
                      "There is no endpoint at this path. See /openapi.yaml for the API.");
    }
    return refuse(answer, API_METHOD_NOT_ALLOWED, (struct slice){0},
                  "Use one of the methods that this path allows: %s.", answer->allow);
}

/* ---- request parsing ---- */

/* A placeholder in a route's path: where its value is stored, and how the value is validated. */
struct subject {
    const char *placeholder;
    const char *field;
    size_t at; /* the offset in struct api_request */
    bool (*is_valid)(struct slice name);
    const char *form;
};

static const struct subject subjects[] = {
    {"{schedule_id}", "schedule_id", offsetof(struct api_request, schedule_id), schedule_id_is_valid,
     "A job id is " NAME_FORM},
    {"{name}", "name", offsetof(struct api_request, name), schedule_id_is_valid, "A group's name is " NAME_FORM},
    {"{member}", "member", offsetof(struct api_request, name), schedule_id_is_valid, "A member's name is " NAME_FORM},
    {"{asset}", "asset", offsetof(struct api_request, name), schedule_id_is_valid, "A file's name is " NAME_FORM},
    {"{host}", "host", offsetof(struct api_request, host), host_is_valid,
     "A host's name is 1 to 256 bytes of printable ASCII without spaces, percent-encoded."},
    {"{scope}", "scope", offsetof(struct api_request, name), scope_is_valid,
     "The scope of a pause is *, a job id, or a prefix of one followed by *. A job id is " NAME_FORM},
};

static const struct subject *find_subject(const char *path)
{
    for (size_t i = 0; i < _Countof(subjects); i++) {
        if (strstr(path, subjects[i].placeholder) != nullptr) {
            return &subjects[i];
        }
    }
    return nullptr;
}

static bool parse_subject(const struct api_route_row *row, struct slice encoded, struct arena *arena,
                          struct api_request *request, struct api_answer *answer)
{
    const struct subject *subject = find_subject(row->path);
    if (subject == nullptr) {
        return true;
    }
    struct slice name = {0};
    if (!percent_decode(encoded, arena, &name) || !subject->is_valid(name)) {
        return refuse(answer, API_INVALID_NAME, slice_of(subject->field), "%s", subject->form);
    }
    memcpy((uint8_t *)request + subject->at, &name, sizeof name);
    return true;
}

struct slice *api_request_key(struct api_request *request)
{
    switch (request->route) {
    case API_ACQUIRE:
        return &request->command.acquire.idempotency_key;
    case API_TRIGGER:
        return &request->command.trigger.idempotency_key;
    default:
        return nullptr;
    }
}

static bool parse_key(const struct api_input *input, struct api_request *request, struct api_answer *answer)
{
    struct slice *key = api_request_key(request);
    if (key == nullptr || input->n_idempotency_keys == 0) {
        return true;
    }
    *key = input->idempotency_key;
    return (input->n_idempotency_keys == 1 && text_is_visible(input->idempotency_key, LIMIT_OCCURRENCE_BYTES)) ||
           refuse(answer, API_INVALID_FIELD, slice_of("Idempotency-Key"),
                  "Send one Idempotency-Key of 1 to %u bytes of printable ASCII without spaces.",
                  LIMIT_OCCURRENCE_BYTES);
}

bool api_parse(const struct api_input *input, struct arena *arena, struct api_request *request,
               struct api_answer *answer)
{
    *request = (struct api_request){.route = API_ROUTE_NONE};
    struct slice name = {0};
    const struct api_route_row *row = find_row(input, &name);
    answer->allow[0] = 0;
    if (row == nullptr) {
        return refuse_route(input->path, answer);
    }
    request->route = row->route;
    answer->is_fleetlock = fleetlock_is_path(input->path);
    if (row->route == API_EVENTS) {
        parse_last_event_id(input->last_event_id, &request->events);
    }
    if (answer->is_fleetlock) {
        return fleetlock_parse(input, arena, request, answer);
    }
    return parse_subject(row, name, arena, request, answer) &&
           (api_route_is_health(row->route) || query_parse(input, row, request, answer)) &&
           parse_key(input, request, answer) && parse_origin(input, arena, &request->origin, answer) &&
           body_parse(input, arena, request, answer) && fleetlock_check_timetable(input, request, answer);
}
