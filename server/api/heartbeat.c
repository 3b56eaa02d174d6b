/* heartbeat: parses the body of POST /heartbeats, and renders its response. With a heartbeat, an agent shows that it is
 * alive, and can send a report that lists its jobs. Each array in the body is stored in struct agent_report as text,
 * with one line for each item; duplicate job ids are dropped. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/field.h"
#include "api/hosts.h"
#include "api/render.h"
#include "core/model/legacy_text.h"

enum { INTERVAL_MS = LIMIT_HEARTBEAT_MS / 3, REVISION_BYTES = 8 };
#define DEFAULT_FORGET_MS (UINT64_C(7) * 24 * 3600 * 1000)

/* ---- fields ---- */

static int compare_ids(const void *a, const void *b)
{
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

/* Appends the ids in the JSON array to `lines`, sorted and without duplicates. Only the ids before the first invalid
 * item are used. Returns the index of that item, or `n` if all are valid. */
static size_t write_job_lines(const json_t *array, size_t n, struct buffer *lines)
{
    struct slice *ids = calloc(n + 1, sizeof *ids);
    CHECK(ids != nullptr);
    size_t n_valid = 0;
    while (n_valid < n && schedule_id_is_valid(ids[n_valid] = string_of(json_array_get(array, n_valid)))) {
        n_valid++;
    }
    qsort(ids, n_valid, sizeof *ids, compare_ids);
    for (size_t i = 0; i < n_valid; i++) {
        if (i == 0 || !slice_equal(ids[i], ids[i - 1])) {
            buffer_append_slice(lines, ids[i]);
            buffer_append(lines, "\n", 1);
        }
    }
    free(ids);
    return n_valid;
}

static bool take_lines(const struct given *given, const struct buffer *lines)
{
    return take_copy(given, lines->len == 0 ? slice_of("") : buffer_slice(lines));
}

bool take_jobs(const struct given *given)
{
    size_t n = json_array_size(given->value);
    if (!json_is_array(given->value) || n > given->row->max) {
        return refuse_value(given, "be an array of up to %u schedule ids", LIMIT_AGENT_JOBS);
    }
    struct buffer lines;
    buffer_init(&lines);
    struct given item = *given;
    item.place = (struct field_place){.field = given->row->name, .item = write_job_lines(given->value, n, &lines)};
    bool is_taken;
    if (item.place.item < n) {
        is_taken = refuse_named_field(&item, API_INVALID_FIELD, nullptr,
                                      "Each item of jobs must be a schedule id: " NAME_FORM);
    } else if (lines.len > LIMIT_AGENT_JOBS_BYTES) {
        is_taken = refuse_value(given, "have at most %u bytes of ids, counting one more for each: use several agents",
                                LIMIT_AGENT_JOBS_BYTES);
    } else {
        is_taken = take_lines(given, &lines);
    }
    buffer_close(&lines);
    return is_taken;
}

static bool write_cannot_start_line(const struct given *given, size_t i, struct buffer *lines)
{
    struct api_request one = {.route = API_ROUTE_NONE};
    if (!take_item_fields(given, i, cannot_start_fields(), "id and message", &one)) {
        return false;
    }
    buffer_printf(lines, "%.*s ", SLICE_PRINT(one.schedule_id));
    for (size_t at = 0; at < one.name.len; at++) {
        uint8_t byte = one.name.base[at] < ' ' ? ' ' : one.name.base[at];
        buffer_append(lines, &byte, 1);
    }
    buffer_append(lines, "\n", 1);
    return true;
}

bool take_cannot_start(const struct given *given)
{
    size_t n = json_array_size(given->value);
    if (!json_is_array(given->value) || n > given->row->max) {
        return refuse_value(given, "be an array of up to %u objects with id and message", LIMIT_CANNOT_START);
    }
    struct buffer lines;
    buffer_init(&lines);
    bool is_taken = true;
    for (size_t i = 0; i < n && is_taken; i++) {
        is_taken = write_cannot_start_line(given, i, &lines);
    }
    is_taken = is_taken && take_lines(given, &lines);
    buffer_close(&lines);
    return is_taken;
}

bool take_revision(const struct given *given)
{
    uint8_t bytes[REVISION_BYTES];
    uint64_t revision = 0;
    bool is_hexadecimal = hexadecimal_parse(string_of(given->value), bytes, sizeof bytes);
    for (size_t i = 0; is_hexadecimal && i < sizeof bytes; i++) {
        revision = revision << 8 | bytes[i];
    }
    request_set_number(given->request, given->row, revision);
    return revision != 0 || refuse_value(given, "be the revision of an earlier response: 16 hexadecimal digits");
}

/* ---- the whole report ---- */

struct slice api_line_id(struct slice line)
{
    const uint8_t *space = memchr(line.base, ' ', line.len);
    return (struct slice){.base = line.base, .len = space == nullptr ? line.len : (size_t)(space - line.base)};
}

static bool lines_have(struct slice lines, struct slice id)
{
    for (struct slice line; lines_next(&lines, &line);) {
        if (slice_equal(line, id)) {
            return true;
        }
    }
    return false;
}

static bool check_ids_are_listed(const char *field, struct slice lines, struct slice jobs, struct api_answer *answer)
{
    for (struct slice line; lines_next(&lines, &line);) {
        if (!lines_have(jobs, api_line_id(line))) {
            return refuse(answer, API_INVALID_FIELD, slice_of(field),
                          "The id %.*s in %s is not one of jobs: add it there, or leave it out.",
                          SLICE_PRINT(api_line_id(line)), field);
        }
    }
    return true;
}

bool complete_heartbeat(struct heartbeat_command *heartbeat, struct api_answer *answer)
{
    struct agent_report *report = &heartbeat->report;
    if (!slice_is_present(report->rejection)) {
        report->rejection_kind = REJECTION_UNSTATED;
    }
    if (heartbeat->revision != 0) {
        bool has_report = slice_is_present(report->jobs) || slice_is_present(report->cannot_start) ||
                          slice_is_present(report->version) || report->forget_after_ms != 0 ||
                          agent_report_has_details(report) || heartbeat->is_displaced;
        return !has_report || refuse(answer, API_INVALID_FIELD, slice_of("revision"),
                                     "A revision stands for jobs, cannot_start, version and forget_after_ms: send "
                                     "either those or the revision.");
    }
    heartbeat->keeps_report = !slice_is_present(report->jobs) && slice_is_present(report->rejection) &&
                              (heartbeat->is_stopping || agent_report_rejection(report).kind == REJECTION_OVER_LIMIT);
    report->jobs = heartbeat->keeps_report ? slice_of("") : report->jobs;
    if (!slice_is_present(report->jobs)) {
        return refuse(answer, API_INVALID_FIELD, slice_of("jobs"),
                      "Send jobs, or the revision of the last response if nothing has changed.");
    }
    report->version = slice_is_present(report->version) ? report->version : slice_of("");
    report->cannot_start = slice_is_present(report->cannot_start) ? report->cannot_start : slice_of("");
    report->forget_after_ms = report->forget_after_ms != 0 ? report->forget_after_ms : DEFAULT_FORGET_MS;
    size_t n_jobs;
    if (slice_is_present(report->definitions) && job_lines_are_sound(report->jobs, &n_jobs) &&
        !definitions_are_sound(report->definitions, n_jobs)) {
        return refuse(
            answer, API_INVALID_FIELD, slice_of("definitions"),
            "Send %u lowercase hexadecimal digits for each distinct id of jobs, in ascending order of the ids.",
            DEFINITION_DIGITS);
    }
    return check_ids_are_listed("cannot_start", report->cannot_start, report->jobs, answer) &&
           check_ids_are_listed("warnings", report->warnings, report->jobs, answer);
}

static bool keep_covered_definitions(struct agent_report *report, const struct permit *permit, struct arena *arena)
{
    const uint8_t *digits = report->definitions.base;
    uint8_t *kept = arena_alloc(arena, report->definitions.len);
    size_t len = 0;
    for (struct slice ids = report->jobs, id; kept != nullptr && lines_next(&ids, &id); digits += DEFINITION_DIGITS) {
        if (permit_covers(permit, id)) {
            memcpy(kept + len, digits, DEFINITION_DIGITS);
            len += DEFINITION_DIGITS;
        }
    }
    report->definitions = (struct slice){.base = len > 0 ? kept : nullptr, .len = len};
    return kept != nullptr;
}

static bool keep_covered(struct slice *lines, const struct permit *permit, struct arena *arena, uint64_t *n_dropped)
{
    uint8_t *kept = arena_alloc(arena, lines->len + 1);
    size_t len = 0;
    for (struct slice line; kept != nullptr && lines_next(lines, &line);) {
        if (permit_covers(permit, api_line_id(line))) {
            memcpy(kept + len, line.base, line.len + 1);
            len += line.len + 1;
        } else {
            (*n_dropped)++;
        }
    }
    *lines = (struct slice){.base = kept, .len = len};
    return kept != nullptr;
}

bool api_heartbeat_narrow(struct api_request *request, const struct permit *permit, struct arena *arena)
{
    struct agent_report *report = &request->command.heartbeat.report;
    uint64_t n_problems = 0;
    return !slice_is_present(report->jobs) || permit_covers_all(permit) ||
           ((!slice_is_present(report->definitions) || keep_covered_definitions(report, permit, arena)) &&
            keep_covered(&report->jobs, permit, arena, &request->n_ignored_jobs) &&
            (!slice_is_present(report->warnings) || keep_covered(&report->warnings, permit, arena, &n_problems)) &&
            keep_covered(&report->cannot_start, permit, arena, &n_problems));
}

/* ---- the response ---- */

void api_render_heartbeat(const struct api_request *request, const struct fleet_notes *notes,
                          const struct api_triggers *triggers, int64_t agreed_wall_ms, struct api_answer *answer)
{
    char revision[2 * REVISION_BYTES + 1];
    (void)snprintf(revision, sizeof revision, "%016" PRIx64, notes->revision);
    struct json_writer json = answer_begin(answer, 200);
    json_put_word(&json, "revision", revision);
    json_put_number(&json, "interval_ms", INTERVAL_MS);
    json_put_number(&json, "declare_epoch", notes->declare_epoch);
    json_put_flag(&json, "drained", notes->is_drained);
    if (agreed_wall_ms > 0) {
        json_put_number(&json, "cluster_time_ms", (uint64_t)agreed_wall_ms);
    }
    json_put_number(&json, "ignored", request->n_ignored_jobs);
    json_begin(&json, "triggers", '[');
    for (size_t i = 0; i < triggers->n; i++) {
        const struct timetable_view *timetable = &triggers->timetables[i];
        for (size_t t = 0; t < timetable->n_triggers; t++) {
            json_begin(&json, nullptr, '{');
            json_put_text(&json, "schedule_id", timetable->plan.schedule_id);
            render_firing_fields(&json, &timetable->triggers[t]);
            json_end(&json, '}');
        }
    }
    json_end(&json, ']');
    json_put_flag_if_set(&json, "more_triggers", triggers->has_more);
    answer_end(&json);
}
