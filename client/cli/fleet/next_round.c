/* The service supplies each host's stage and rank. This file only looks ahead at pauses and drains, and adds up the turns. */
#include "cli/fleet/next_round.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/format/phrase.h"
#include "cli/api/rolling.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/time/datetime.h"
#include "shared/time/duration.h"

enum { DRAIN_DELAY_S = 3600 }; /* for so long, a firing without a window outlasts a drain */

#define NEVER_S  INT64_MAX
#define NO_STAGE INT64_MAX

struct turn {
    json_t *host; /* its part of the result */
    bool is_left_out;
    int64_t stage;
    int64_t rank;
};

struct plan {
    struct request *request;
    const json_t *job;
    int64_t planned_s; /* NEVER_S: only a trigger starts it */
    int64_t begin_s;
    json_t *pauses;     /* those in force, then the planned ones by start */
    json_t *timetables; /* by the member's id */
    struct turn *turns;
    size_t n_turns;
    int64_t n_undrained;
    int64_t window_ms; /* the longest that a host has set; 0: none */
};

static int64_t instant_or(const json_t *object, const char *key, int64_t otherwise_s)
{
    int64_t at_s;
    return datetime_parse(result_string(object, key), &at_s) ? at_s : otherwise_s;
}

/* ---- who takes part ---- */

static bool scope_covers(const char *scope, const char *id)
{
    size_t len = strcspn(scope, "*");
    return strncmp(scope, id, len) == 0 && (scope[len] == '*' || id[len] == 0);
}

/* The first instant of the round at which the member is not paused. */
static int64_t pause_end_s(const struct plan *plan, const char *member)
{
    int64_t at_s = plan->begin_s;
    for (size_t i = 0; i < json_array_size(plan->pauses); i++) {
        const json_t *pause = json_array_get(plan->pauses, i);
        const char *scope = result_string(pause, "scope");
        if ((scope_covers(scope, member) || scope_covers(scope, result_string(plan->job, "id"))) &&
            instant_or(pause, "starts_at", 0) <= at_s) {
            at_s = MAX(at_s, instant_or(pause, "expires_at", NEVER_S));
        }
    }
    return at_s;
}

static int64_t drain_end_s(const struct plan *plan, const json_t *row)
{
    if (!field_flag(row, "drained")) {
        return plan->begin_s;
    }
    json_t *host = request_peek(plan->request->client, request_path("/hosts/", result_string(row, "host"), ""));
    int64_t end_s = instant_or(json_object_get(host, "drain"), "expires_at", NEVER_S);
    json_decref(host);
    return end_s;
}

/* When a host's pause and drain are over. */
struct holds {
    int64_t pause_end_s;
    int64_t drain_end_s;
};

/* Why the host gets no turn; NULL: it gets one. */
static const char *exclusion_of(const struct plan *plan, const json_t *row, const json_t *timetable, struct holds holds)
{
    int64_t window_ms = field_number(timetable, "window_ms");
    int64_t last_start_s = plan->begin_s + MAX(0, window_ms - field_number(plan->job, "estimated_duration_ms")) / 1000;
    const char *agent = result_string(row, "agent");
    if (holds.drain_end_s > (window_ms > 0 ? last_start_s : plan->begin_s + DRAIN_DELAY_S)) {
        return "drained";
    }
    if (holds.pause_end_s > last_start_s) {
        return "paused";
    }
    if (agent[0] != 0 && strcmp(agent, "up") != 0 && !field_flag(row, "rebooting")) {
        return agent;
    }
    if (timetable == NULL) {
        return "removed";
    }
    return instant_or(timetable, "next_at", NEVER_S) != plan->planned_s ? "not_due" : NULL;
}

static json_t *end_new(const struct plan *plan, int64_t end_s)
{
    return end_s > plan->begin_s && end_s != NEVER_S ? field_instant_new(end_s) : json_null();
}

/* `row` is from GET /report. */
static void plan_add_host(struct plan *plan, const json_t *row)
{
    char member[BATON_NAME_MAX + 1] = "";
    (void)name_member(result_string(plan->job, "id"), result_string(row, "host"), member, NULL);
    const json_t *timetable = json_object_get(plan->timetables, member);
    const struct holds holds = {pause_end_s(plan, member), drain_end_s(plan, row)};
    const char *exclusion = exclusion_of(plan, row, timetable, holds);
    json_t *stage = json_object_get(row, "stage");
    plan->turns[plan->n_turns++] = (struct turn){
        .host = json_pack("{s:s, s:n, s:O?, s:b, s:s?, s:b, s:o, s:o}", "host", result_string(row, "host"), "order",
                          "stage", stage, "reports_stage",
                          result_has_string(json_object_get(timetable, "constraints"), "stage", "reported"), "left_out",
                          exclusion, "halts", field_flag(row, "halts"), "paused_until",
                          end_new(plan, holds.pause_end_s), "drained_until", end_new(plan, holds.drain_end_s)),
        .is_left_out = exclusion != NULL,
        .stage = json_is_integer(stage) ? json_integer_value(stage) : NO_STAGE,
        .rank = field_number(row, "rank")};
    plan->n_undrained += timetable != NULL && holds.drain_end_s <= plan->begin_s;
    if (exclusion == NULL) {
        plan->window_ms = MAX(plan->window_ms, field_number(timetable, "window_ms"));
    }
}

/* ---- order and length ---- */

static int turn_compare(const void *left, const void *right)
{
    const struct turn *a = left;
    const struct turn *b = right;
    if (a->is_left_out != b->is_left_out) {
        return a->is_left_out ? 1 : -1;
    }
    if (a->stage != b->stage) {
        return a->stage < b->stage ? -1 : 1;
    }
    if (a->rank != b->rank) {
        return a->rank < b->rank ? -1 : 1;
    }
    return strcmp(result_string(a->host, "host"), result_string(b->host, "host"));
}

/* Hosts of equal stage and rank share a number, since the first to ask goes first. */
static void plan_sort(struct plan *plan)
{
    struct turn *turns = plan->turns;
    qsort(turns, plan->n_turns, sizeof *turns, turn_compare);
    size_t first = 0;
    for (size_t i = 0; i < plan->n_turns && !turns[i].is_left_out; i++) {
        if (turns[i].stage != turns[first].stage || turns[i].rank != turns[first].rank) {
            first = i;
        }
        if (turns[i].stage != NO_STAGE || !field_flag(turns[i].host, "reports_stage")) {
            json_object_set_new(turns[i].host, "order", json_integer((json_int_t)first + 1));
        }
    }
}

static int64_t plan_parallel(const struct plan *plan)
{
    const json_t *constraints = json_object_get(plan->job, "constraints");
    const char *text = result_string(constraints, "parallel");
    int64_t count = field_number(constraints, "parallel");
    if (strcmp(text, "all") == 0) {
        count = (int64_t)plan->n_turns;
    } else if (text[0] != 0) {
        count = plan->n_undrained * strtol(text, NULL, 10) / 100;
    }
    return MAX(count, 1);
}

/* Stages do not overlap, and a slot pauses between two hosts. */
static int64_t plan_duration_ms(const struct plan *plan, int64_t host_ms)
{
    int64_t parallel = plan_parallel(plan);
    int64_t pause_ms = field_number(json_object_get(plan->job, "constraints"), "pause_ms");
    int64_t sum_ms = 0;
    int64_t stage_first = 0;
    for (int64_t i = 0; i < (int64_t)plan->n_turns && !plan->turns[i].is_left_out; i++) {
        if (plan->turns[i].stage != plan->turns[stage_first].stage) {
            stage_first = i;
        }
        if ((i - stage_first) % parallel == 0) {
            sum_ms += host_ms;
        }
        if (i > 0 && i % parallel == 0) {
            sum_ms += pause_ms;
        }
    }
    return sum_ms;
}

static int64_t plan_window_ms(const struct plan *plan)
{
    const json_t *following = json_array_get(json_object_get(plan->job, "upcoming"), 1);
    int64_t following_s;
    if (plan->window_ms > 0) {
        return plan->window_ms;
    }
    return datetime_parse(json_string_value(following), &following_s) ? (following_s - plan->begin_s) * 1000
                                                                      : TIMETABLE_AT_WINDOW_MS;
}

static json_t *duration_new(int64_t ms)
{
    return ms > 0 ? json_integer(ms) : json_null();
}

/* Takes over the hosts of the turns. */
static json_t *plan_render(const struct plan *plan)
{
    int64_t estimate_ms = field_number(plan->job, "estimated_duration_ms");
    int64_t host_ms = estimate_ms > 0 ? estimate_ms : field_number(plan->job, "usual_duration_ms");
    int64_t duration_ms = plan_duration_ms(plan, host_ms);
    json_t *hosts = json_array();
    for (size_t i = 0; i < plan->n_turns; i++) {
        json_array_append_new(hosts, plan->turns[i].host);
    }
    return json_pack("{s:O?, s:I, s:o, s:o, s:I, s:b, s:o}", "planned_at", json_object_get(plan->job, "next_at"),
                     "parallel", (json_int_t)plan_parallel(plan), "host_duration_ms", duration_new(host_ms),
                     "duration_ms", duration_new(duration_ms), "window_ms", (json_int_t)plan_window_ms(plan),
                     "exceeds_window", duration_ms > plan_window_ms(plan), "hosts", hosts);
}

/* ---- reading ---- */

/* A new array, or NULL if the node lacks the route. Frees `path`. */
static json_t *list_read(struct request *request, char *path, const char *key)
{
    struct pages pages = {.request = request, .path = path, .key = key, .is_optional = true};
    (void)pages_peek(&pages);
    pages.is_optional = false;
    json_t *rows = pages.page != NULL ? json_array() : NULL;
    for (json_t *row; (row = pages_peek(&pages)) != NULL; pages_advance(&pages)) {
        json_array_append(rows, row);
    }
    pages_close(&pages);
    return rows;
}

static json_t *timetables_read(struct request *request, const char *id)
{
    json_t *members = rolling_members(request, id);
    json_t *by_id = json_object();
    for (size_t i = 0; i < json_array_size(members); i++) {
        json_t *timetable = json_array_get(members, i);
        json_object_set(by_id, result_string(timetable, "schedule_id"), timetable);
    }
    json_decref(members);
    return by_id;
}

json_t *next_round_read(struct request *request, const json_t *job, int64_t now_s)
{
    const char *id = result_string(job, "id");
    json_t *rows = list_read(request, request_path("/report?schedule=", id, ""), "rows");
    if (rows == NULL) {
        if (request->code == 0) {
            command_complain("warning: the hosts are not shown: upgrade all nodes to a release after 0.6.0");
        }
        return NULL;
    }
    struct plan plan = {.request = request,
                        .job = job,
                        .planned_s = instant_or(job, "next_at", NEVER_S),
                        .begin_s = instant_or(job, "next_at", now_s),
                        .turns = calloc(json_array_size(rows) + 1, sizeof(struct turn))};
    if (plan.turns == NULL) {
        abort();
    }
    plan.timetables = timetables_read(request, id);
    plan.pauses = list_read(request, request_path("/freezes", "", ""), "freezes");
    (void)json_array_extend(plan.pauses, json_object_get(job, "planned_pauses"));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        plan_add_host(&plan, json_array_get(rows, i));
    }
    plan_sort(&plan);
    json_t *round = plan_render(&plan);
    free(plan.turns);
    json_decref(plan.pauses);
    json_decref(plan.timetables);
    json_decref(rows);
    return round;
}

/* ---- printing ---- */

static json_t *exclusion_describe(const struct output *output, json_t *host)
{
    const char *reason = result_string(host, "left_out");
    if (strcmp(reason, "paused") == 0 || strcmp(reason, "drained") == 0) {
        const struct show_field end = {"", strcmp(reason, "paused") == 0 ? "paused_until" : "drained_until",
                                       SHOW_INSTANT, false};
        char until[64];
        (void)show_value(output, &end, host, until, sizeof until);
        (void)json_object_del(host, end.key); /* so that the note has it once */
        return json_sprintf("%s%s%s", reason, until[0] != 0 ? " until " : "", until);
    }
    if (strcmp(reason, "not_due") == 0) {
        return json_string("it has another timetable");
    }
    return strcmp(reason, "removed") == 0 ? json_string("it no longer has the job") : json_sprintf("agent %s", reason);
}

static json_t *host_with_note(const struct output *output, json_t *host)
{
    static const struct part parts[] = {{"left out: ", "why", SHOW_TEXT, ""},
                                        {"paused until ", "paused_until", SHOW_INSTANT, ""},
                                        {"drained until ", "drained_until", SHOW_INSTANT, ""},
                                        {"", "halts", SHOW_KEY, " the job"},
                                        {"stage ", "doubt", SHOW_TEXT, ""},
                                        {NULL, NULL, SHOW_TEXT, NULL}};
    char note[512];
    json_t *row = json_copy(host);
    if (json_is_string(json_object_get(row, "left_out"))) {
        json_object_set_new(row, "why", exclusion_describe(output, row));
    } else if (field_flag(row, "reports_stage")) {
        bool is_known = json_is_integer(json_object_get(row, "stage"));
        json_object_set_new(row, "doubt", json_string(is_known ? "as last reported" : "not known yet"));
    }
    phrase(output, parts, row, note, sizeof note);
    json_object_set_new(row, "note", json_string_nocheck(note));
    return row;
}

void next_round_print(struct request *request, const json_t *round)
{
    static const struct show_field fields[] = {{"ORDER", "order", SHOW_NUMBER, false},
                                               {"HOST", "host", SHOW_TEXT, false},
                                               {"STAGE", "stage", SHOW_NUMBER, false},
                                               {"NOTE", "note", SHOW_TEXT, false},
                                               {NULL, NULL, SHOW_TEXT, false}};
    static const struct list_layout layout = {
        .fields = fields, .none = "no host has the job", .summarize = host_with_note};
    if (request->output.is_terminal) {
        bool is_planned = json_is_string(json_object_get(round, "planned_at"));
        (void)fprintf(request->output.file, "\n%s, %lld at a time:\n",
                      is_planned ? "The next round" : "The round of a trigger now",
                      (long long)field_number(round, "parallel"));
    }
    listing_print_response(request, json_pack("{s:O}", "hosts", json_object_get(round, "hosts")), "hosts", &layout);
    if (field_flag(round, "exceeds_window") && output_flush(&request->output)) {
        command_complain(
            "warning: the round needs %s with parallel %lld, which exceeds its window of %s: raise window or parallel",
            DURATION_TEXT(duration_coarse((uint64_t)field_number(round, "duration_ms"))),
            (long long)field_number(round, "parallel"), DURATION_TEXT((uint64_t)field_number(round, "window_ms")));
    }
}
