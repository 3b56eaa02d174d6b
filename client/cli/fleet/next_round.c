/* Predicts the next round of a rolling job.
 *
 * The hosts of a round run in stages, lowest first, and by rank within a stage. The service supplies each host's stage
 * and rank. This file works out how pauses and drains will affect each host, and passes the turns to round_timing.c,
 * which computes their start times. */
#include "cli/fleet/next_round.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/format/phrase.h"
#include "base/run_defaults.h"
#include "cli/api/rolling.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/round_timing.h"
#include "lib/result.h"
#include "run/firing/wait_table.h"
#include "shared/system/errors.h"
#include "shared/time/datetime.h"
#include "shared/time/duration.h"

#define NEVER_S  INT64_MAX
#define NO_STAGE INT64_MAX

struct turn {
    const struct plan *plan;
    json_t *host; /* the host's object in the result */
    char participant[BATON_NAME_MAX + 1];
    const char *exclusion; /* why the host gets no turn; NULL: it gets one */
    bool has_agent;
    int64_t rank;
    int64_t drain_end_s;
    /* When the host is first neither paused nor drained, counted from the beginning of the round. */
    int64_t free_ms;
    struct round_turn timing;
};

struct group {
    const char *name;
    struct round_slots slots;
    int64_t n_hosts; /* how many of the group's hosts get a turn */
};

struct plan {
    struct request *request;
    const json_t *job;
    const json_t *slots; /* maps a group's name to its number of slots */
    int64_t planned_s;   /* the next firing; NEVER_S: there is none, so only a trigger starts a round */
    int64_t begin_s;
    json_t *pauses;     /* the pauses in force, then the planned ones by start time */
    json_t *timetables; /* maps a participant's id (JOB@HOST) to its timetable */
    struct turn *turns;
    size_t n_turns;
    struct group *groups; /* allocated for one group per host */
    size_t n_groups;
    int64_t n_ungrouped; /* how many hosts without a group get a turn */
    int64_t n_undrained;
    int64_t window_ms; /* the longest window among the hosts that get a turn; 0: none has set one */
    /* All agents will skip this round, because the whole job is paused for longer than at least one of them waits. */
    bool is_skipped;
};

static void *checked_calloc(size_t count, size_t size)
{
    void *memory = calloc(count + 1, size);
    if (memory == nullptr) {
        abort();
    }
    return memory;
}

static int64_t instant_or(const json_t *object, const char *key, int64_t otherwise_s)
{
    int64_t at_s;
    return datetime_parse(result_string(object, key), &at_s) ? at_s : otherwise_s;
}

/* ---- participants and exclusions ---- */

static bool scope_covers(const char *scope, const char *id)
{
    size_t len = strcspn(scope, "*");
    return strncmp(scope, id, len) == 0 && (scope[len] == '*' || id[len] == 0);
}

/* Returns the first time at or after `at_s` at which no pause covers the schedule `participant` (JOB@HOST) or its
 * job. */
static int64_t pause_end_s(const struct plan *plan, const char *participant, int64_t at_s)
{
    for (size_t i = 0; i < json_array_size(plan->pauses); i++) {
        const json_t *pause = json_array_get(plan->pauses, i);
        const char *scope = result_string(pause, "scope");
        if ((scope_covers(scope, participant) || scope_covers(scope, result_string(plan->job, "id"))) &&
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

static int64_t turn_find_free_ms(const void *context, int64_t at_ms)
{
    const struct turn *turn = context;
    int64_t begin_s = turn->plan->begin_s;
    int64_t free_s = pause_end_s(turn->plan, turn->participant, MAX(begin_s + at_ms / 1000, turn->drain_end_s));
    return free_s == NEVER_S ? ROUND_NEVER_MS : MAX(at_ms, (free_s - begin_s) * 1000);
}

/* Returns the window for a host that has not set one: the time from this round to the job's following firing, or
 * TIMETABLE_AT_WINDOW_MS if there is no such firing. */
static int64_t default_window_ms(const struct plan *plan)
{
    const json_t *following = json_array_get(json_object_get(plan->job, "upcoming"), 1);
    int64_t following_s;
    return datetime_parse(json_string_value(following), &following_s) ? (following_s - plan->begin_s) * 1000
                                                                      : TIMETABLE_AT_WINDOW_MS;
}

/* Returns how long after the round's beginning the host may still start. With an explicit window, that is the window
 * minus the job's estimated duration and its safety `margin`. Hosts don't send their `margin` to the service, so the
 * default is assumed, or 0 if the default does not fit into the window. */
static int64_t last_start_ms(const struct plan *plan, const json_t *timetable)
{
    int64_t window_ms = field_number(timetable, "window_ms");
    if (window_ms == 0) {
        return default_window_ms(plan);
    }
    int64_t spare_ms = MAX(0, window_ms - field_number(plan->job, "estimated_duration_ms"));
    return spare_ms >= RUN_MARGIN_MS ? spare_ms - RUN_MARGIN_MS : spare_ms;
}

/* Reconstructs the settings that decide how long a host waits for its turn, from the timetable that the host has sent
 * to the service. If an agent does not wait for the whole window, its timetable has a non-zero
 * `last_request_within_ms`. That value is FIRING_ON_TIME_MS plus the job's own delays, such as `jitter` and `wait`. */
static struct firing_rules turn_infer_rules(const struct turn *turn, const json_t *timetable)
{
    int64_t within_ms = field_number(timetable, "last_request_within_ms");
    uint64_t delays_ms = (uint64_t)MAX(within_ms - FIRING_ON_TIME_MS, 0);
    bool is_trigger = turn->plan->planned_s == NEVER_S;
    return (struct firing_rules){.has_timetable = true,
                                 .has_window = field_number(timetable, "window_ms") > 0 && within_ms == 0,
                                 .stands_by = turn->has_agent || field_number(timetable, "max_attempts") > 1,
                                 .is_participant = true,
                                 .has_constraints = true,
                                 .wait_ms = is_trigger && turn->has_agent ? WAIT_FOREVER : delays_ms,
                                 .pause_wait_ms = delays_ms};
}

/* Whether the host stops waiting for its turn before `obstacle` ends at `end_s`. */
static bool turn_gives_up(const struct turn *turn, const json_t *timetable, enum wait_obstacle obstacle, int64_t end_s)
{
    const struct firing_rules rules = turn_infer_rules(turn, timetable);
    uint64_t wait_ms = MAX(wait_table_limit_ms(&rules, obstacle), rules.wait_ms);
    wait_ms = MIN(wait_ms, (uint64_t)last_start_ms(turn->plan, timetable));
    return end_s > turn->plan->begin_s + (int64_t)(wait_ms / 1000);
}

/* Whether this host's turn makes all agents skip the round. That happens if the whole job is paused for longer than
 * this host waits: the service then closes the turn early, and the other agents' turns with it. It does so only for an
 * agent that does not wait for its whole window, which a non-zero `last_request_within_ms` shows. */
static bool turn_ends_round(const struct turn *turn, const json_t *timetable)
{
    const struct plan *plan = turn->plan;
    int64_t job_pause_end_s = pause_end_s(plan, result_string(plan->job, "id"), plan->begin_s);
    return plan->planned_s != NEVER_S && field_number(timetable, "last_request_within_ms") > 0 &&
           turn_gives_up(turn, timetable, WAIT_FOR_PAUSE, job_pause_end_s);
}

static const char *turn_find_exclusion(const struct turn *turn, const json_t *row, const json_t *timetable)
{
    const struct plan *plan = turn->plan;
    const char *agent = result_string(row, "agent");
    /* A host without an agent uses `baton run`, which waits as long for the end of a drain as for the end of a
     * pause. */
    if (turn_gives_up(turn, timetable, turn->has_agent ? WAIT_FOR_DRAIN : WAIT_FOR_PAUSE, turn->drain_end_s)) {
        return "drained";
    }
    if (turn_gives_up(turn, timetable, WAIT_FOR_PAUSE, pause_end_s(plan, turn->participant, plan->begin_s))) {
        return "paused";
    }
    if (turn->has_agent && strcmp(agent, "up") != 0 && !field_flag(row, "rebooting")) {
        return agent;
    }
    if (timetable == nullptr) {
        return "removed";
    }
    return instant_or(timetable, "next_at", NEVER_S) != plan->planned_s ? "not_due" : nullptr;
}

static json_t *end_new(const struct plan *plan, int64_t end_s)
{
    return end_s > plan->begin_s && end_s != NEVER_S ? field_instant_new(end_s) : json_null();
}

/* Adds the turn of the host that `row`, an item of GET /report, describes. */
static void plan_add_host(struct plan *plan, const json_t *row)
{
    struct turn *turn = &plan->turns[plan->n_turns++];
    json_t *stage = json_object_get(row, "stage");
    *turn = (struct turn){.plan = plan,
                          .has_agent = result_string(row, "agent")[0] != 0,
                          .rank = field_number(row, "rank"),
                          .drain_end_s = drain_end_s(plan, row),
                          .timing.stage = json_is_integer(stage) ? json_integer_value(stage) : NO_STAGE};
    (void)name_participant(result_string(plan->job, "id"), result_string(row, "host"), turn->participant, nullptr);
    const json_t *timetable = json_object_get(plan->timetables, turn->participant);
    turn->exclusion = turn_find_exclusion(turn, row, timetable);
    turn->free_ms = turn_find_free_ms(turn, 0);
    turn->host = json_pack("{s:s, s:n, s:O?, s:b, s:n, s:b, s:o, s:o}", "host", result_string(row, "host"), "order",
                           "stage", stage, "reports_stage",
                           result_has_string(json_object_get(timetable, "constraints"), "stage", "reported"),
                           "left_out", "halts", field_flag(row, "halts"), "paused_until",
                           end_new(plan, pause_end_s(plan, turn->participant, plan->begin_s)), "drained_until",
                           end_new(plan, turn->drain_end_s));
    plan->n_undrained += timetable != nullptr && turn->drain_end_s <= plan->begin_s;
    plan->is_skipped = plan->is_skipped || turn_ends_round(turn, timetable);
}

/* Returns the name of the group whose slots a host uses: the group in the host's `timetable`, or else the job's.
 * Returns "" if there is neither. */
static const char *group_name_of(const json_t *job, const json_t *timetable)
{
    const char *own = result_string(json_object_get(timetable, "constraints"), "group");
    return own[0] != 0 ? own : result_string(job, "group");
}

static int64_t group_count_slots(const json_t *slots, const char *name)
{
    return MAX(field_number(slots, name), 1);
}

/* Counts a host as a member of the group `name`, and returns the group's slots. For "", it counts the host as
 * ungrouped, and returns NULL. */
static struct round_slots *plan_join_group(struct plan *plan, const char *name)
{
    if (name[0] == 0) {
        plan->n_ungrouped++;
        return nullptr;
    }
    struct group *group = plan->groups;
    while (group->name != nullptr && strcmp(group->name, name) != 0) {
        group++;
    }
    if (group->name == nullptr) {
        *group = (struct group){.name = name, .slots.count = group_count_slots(plan->slots, name)};
        plan->n_groups++;
    }
    group->n_hosts++;
    return &group->slots;
}

/* Makes the final decision on which hosts get a turn, and assigns those to their groups. Call it after all hosts were
 * added, because any of them can set `is_skipped`. */
static void plan_admit_hosts(struct plan *plan)
{
    for (struct turn *turn = plan->turns; turn < plan->turns + plan->n_turns; turn++) {
        const json_t *timetable = json_object_get(plan->timetables, turn->participant);
        if (turn->exclusion == nullptr && turn->has_agent && plan->is_skipped) {
            turn->exclusion = "paused";
        }
        if (turn->exclusion != nullptr) {
            json_object_set_new(turn->host, "left_out", json_string(turn->exclusion));
            continue;
        }
        plan->window_ms = MAX(plan->window_ms, field_number(timetable, "window_ms"));
        turn->timing.group = plan_join_group(plan, group_name_of(plan->job, timetable));
    }
}

/* ---- order and duration of the round ---- */

/* Orders turns by start time, stage, rank and host name, with the excluded hosts last. Until the start times are
 * computed they are all 0, so the same function also gives the order that `round_timing_run` needs. */
static int turn_compare(const void *left, const void *right)
{
    const struct turn *a = left;
    const struct turn *b = right;
    if ((a->exclusion == nullptr) != (b->exclusion == nullptr)) {
        return a->exclusion != nullptr ? 1 : -1;
    }
    if (a->timing.start_ms != b->timing.start_ms) {
        return a->timing.start_ms < b->timing.start_ms ? -1 : 1;
    }
    if (a->timing.stage != b->timing.stage) {
        return a->timing.stage < b->timing.stage ? -1 : 1;
    }
    if (a->rank != b->rank) {
        return a->rank < b->rank ? -1 : 1;
    }
    return strcmp(result_string(a->host, "host"), result_string(b->host, "host"));
}

/* Whether two turns are tied. Their order can't be predicted then: the host whose request reaches the service first
 * goes first. */
static bool turns_are_tied(const struct turn *a, const struct turn *b)
{
    return a->timing.stage == b->timing.stage && a->rank == b->rank && a->free_ms == b->free_ms;
}

/* Sorts the turns by their computed start times, and sets each host's "order". Tied hosts share a number. An excluded
 * host gets none, nor does a host that has yet to report its stage. */
static void plan_number_turns(struct plan *plan)
{
    struct turn *turns = plan->turns;
    qsort(turns, plan->n_turns, sizeof *turns, turn_compare);
    size_t first = 0;
    for (size_t i = 0; i < plan->n_turns && turns[i].exclusion == nullptr; i++) {
        if (!turns_are_tied(&turns[i], &turns[first])) {
            first = i;
        }
        if (turns[i].timing.stage != NO_STAGE || !field_flag(turns[i].host, "reports_stage")) {
            json_object_set_new(turns[i].host, "order", json_integer((json_int_t)first + 1));
        }
    }
}

static int64_t plan_parallel(const struct plan *plan)
{
    bool is_all = result_has_string(json_object_get(plan->job, "constraints"), "parallel", "all");
    int64_t count = is_all ? (int64_t)plan->n_turns : rolling_parallel(plan->job, plan->n_undrained);
    return MAX(count, 1);
}

/* Returns how many hosts can run at a time within the slots of their groups, or INT64_MAX if every group has enough
 * slots for all its hosts. */
static int64_t plan_count_group_slots(const struct plan *plan)
{
    int64_t count = plan->n_ungrouped;
    bool is_limited = false;
    for (const struct group *group = plan->groups; group < plan->groups + plan->n_groups; group++) {
        count += MIN(group->slots.count, group->n_hosts);
        is_limited = is_limited || group->slots.count < group->n_hosts;
    }
    return is_limited ? count : INT64_MAX;
}

/* Computes each turn's start time, assuming that each host takes `host_ms`. Returns the duration of the round, or 0 if
 * it is unknown. */
static int64_t plan_time_turns(struct plan *plan, int64_t host_ms)
{
    struct round_timing timing = {.turns = checked_calloc(plan->n_turns, sizeof(struct round_turn *)),
                                  .parallel.count = plan_parallel(plan),
                                  .turn_ms = host_ms,
                                  .pause_ms = field_number(json_object_get(plan->job, "constraints"), "pause_ms"),
                                  .find_free_ms = turn_find_free_ms};
    qsort(plan->turns, plan->n_turns, sizeof *plan->turns, turn_compare);
    for (struct turn *turn = plan->turns; turn < plan->turns + plan->n_turns && turn->exclusion == nullptr; turn++) {
        turn->timing.context = turn;
        timing.turns[timing.n_turns++] = &turn->timing;
    }
    int64_t duration_ms = round_timing_run(&timing);
    free((void *)timing.turns);
    return host_ms > 0 || timing.pause_ms > 0 ? duration_ms : 0;
}

static json_t *duration_new(int64_t ms)
{
    return ms > 0 ? json_integer(ms) : json_null();
}

/* Computes the start times and the order of the turns, and returns the round as a new JSON object. That object takes
 * over the reference in each turn's `host`. */
static json_t *plan_render(struct plan *plan)
{
    int64_t estimate_ms = field_number(plan->job, "estimated_duration_ms");
    int64_t host_ms = estimate_ms > 0 ? estimate_ms : field_number(plan->job, "usual_duration_ms");
    int64_t duration_ms = plan_time_turns(plan, host_ms);
    int64_t window_ms = plan->window_ms > 0 ? plan->window_ms : default_window_ms(plan);
    int64_t parallel = plan_parallel(plan);
    int64_t group_slots = plan_count_group_slots(plan);
    plan_number_turns(plan);
    json_t *hosts = json_array();
    for (size_t i = 0; i < plan->n_turns; i++) {
        json_array_append_new(hosts, plan->turns[i].host);
    }
    bool is_limited_by_groups = group_slots < parallel;
    bool exceeds_window = duration_ms > window_ms;
    return json_pack("{s:O?, s:I, s:b, s:o, s:o, s:I, s:b, s:o}", "planned_at", json_object_get(plan->job, "next_at"),
                     "parallel", (json_int_t)MIN(parallel, group_slots), "limited_by_groups", is_limited_by_groups,
                     "host_duration_ms", duration_new(host_ms), "duration_ms", duration_new(duration_ms), "window_ms",
                     (json_int_t)window_ms, "exceeds_window", exceeds_window, "hosts", hosts);
}

/* ---- reading ---- */

/* Reads all pages of the list at `path`, which it frees. Returns the rows as a new array, or NULL if the first page
 * fails. */
static json_t *list_read(struct request *request, char *path, const char *key)
{
    struct pages pages = {.request = request, .path = path, .key = key};
    (void)pages_peek(&pages);
    json_t *rows = pages.page != nullptr ? json_array() : nullptr;
    for (json_t *row; (row = pages_peek(&pages)) != nullptr; pages_advance(&pages)) {
        json_array_append(rows, row);
    }
    pages_close(&pages);
    return rows;
}

static json_t *timetables_read(struct request *request, const char *id)
{
    json_t *participants = rolling_participants(request, id);
    json_t *by_id = json_object();
    for (size_t i = 0; i < json_array_size(participants); i++) {
        json_t *timetable = json_array_get(participants, i);
        json_object_set(by_id, result_string(timetable, "schedule_id"), timetable);
    }
    json_decref(participants);
    return by_id;
}

int64_t next_round_count_group_turns(struct request *request, const json_t *job, const json_t *slots)
{
    json_t *participants = rolling_participants(request, result_string(job, "id"));
    json_t *counts = json_object();
    int64_t most = 0;
    for (size_t i = 0; i < json_array_size(participants); i++) {
        const char *name = group_name_of(job, json_array_get(participants, i));
        int64_t n_hosts = field_number(counts, name) + 1;
        json_object_set_new(counts, name, json_integer(n_hosts));
        most = MAX(most, howmany(n_hosts, group_count_slots(slots, name)));
    }
    json_decref(counts);
    json_decref(participants);
    return most;
}

json_t *next_round_read(struct request *request, const json_t *job, const json_t *slots, int64_t now_s)
{
    const char *id = result_string(job, "id");
    json_t *rows = list_read(request, request_path("/report?schedule=", id, ""), "rows");
    if (rows == nullptr) {
        return nullptr;
    }
    struct plan plan = {.request = request,
                        .job = job,
                        .slots = slots,
                        .planned_s = instant_or(job, "next_at", NEVER_S),
                        .begin_s = instant_or(job, "next_at", now_s),
                        .turns = checked_calloc(json_array_size(rows), sizeof(struct turn)),
                        .groups = checked_calloc(json_array_size(rows), sizeof(struct group))};
    plan.timetables = timetables_read(request, id);
    plan.pauses = list_read(request, request_path("/freezes", "", ""), "freezes");
    (void)json_array_extend(plan.pauses, json_object_get(job, "planned_pauses"));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        plan_add_host(&plan, json_array_get(rows, i));
    }
    plan_admit_hosts(&plan);
    json_t *round = plan_render(&plan);
    free(plan.turns);
    free(plan.groups);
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
        (void)json_object_del(host, end.key); /* so that the note doesn't show the time twice */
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
                                        {nullptr, nullptr, SHOW_TEXT, nullptr}};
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
                                               {nullptr, nullptr, SHOW_TEXT, false}};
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
            "warning: the round needs %s with parallel %lld, which exceeds its window of %s: raise window or %s",
            DURATION_TEXT(duration_coarse((uint64_t)field_number(round, "duration_ms"))),
            (long long)field_number(round, "parallel"), DURATION_TEXT((uint64_t)field_number(round, "window_ms")),
            field_flag(round, "limited_by_groups") ? "the slots of its groups (baton group set)" : "parallel");
    }
}
