/* Lists the coming firings for `baton next`. A min-heap holds the listed jobs, ordered by their next firing.
 *
 * A firing "meets" other jobs of its group if their runs overlap with it and take all of the group's slots. Meetings
 * are computed from the timetables and not from the heap, so firings that are not listed count too. */
#include "cli/fleet/forecast.h"

#include <stdlib.h>
#include <string.h>

#include "cli/api/rolling.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"
#include "shared/time/datetime.h"
#include "shared/time/timetable.h"
#include "shared/time/zone_cache.h"

enum { MEETS_NAMED = 10 };

struct pause {
    int64_t from_s;
    int64_t until_s;
};

struct job {
    json_t *row; /* the output fields that are the same for all firings of the job */
    const char *id;
    const char *group;
    struct timetable timetable;
    json_t *cron; /* keeps the text that `timetable` borrows; may be NULL */
    /* The duration of one run or round. It is at least 1, so that firings at the same instant overlap. */
    int64_t duration_s;
    struct pause *pauses; /* the pause in force (empty if none), then the planned ones by start time */
    size_t pause_count;
    int64_t at_s;  /* the time of the next firing to list */
    uint64_t left; /* firings still to list */
    uint64_t unlisted;
    int64_t overlap_s;       /* set by `overlaps`: the start of the first overlapping run */
    struct job *overlapping; /* the link in the temporary list of `meetings_find` */
    struct job *next;
};

struct forecast {
    struct forecast_options options;
    struct zone_cache zones;
    struct job *grouped; /* the list of jobs that have a group; this list and `ungrouped` own the jobs */
    struct job *ungrouped;
    struct job **heap;
    size_t count;
    size_t room;
};

static void *checked(void *memory)
{
    if (memory == nullptr) {
        abort();
    }
    return memory;
}

/* ---- the heap ---- */

static bool is_before(const struct job *a, const struct job *b)
{
    return a->at_s != b->at_s ? a->at_s < b->at_s : strcmp(a->id, b->id) < 0;
}

static void heap_push(struct forecast *forecast, struct job *job)
{
    if (forecast->count == forecast->room) {
        forecast->room = forecast->room * 2 + 64;
        forecast->heap = checked(reallocarray(forecast->heap, forecast->room, sizeof(struct job *)));
    }
    size_t at = forecast->count++;
    for (; at > 0 && is_before(job, forecast->heap[(at - 1) / 2]); at = (at - 1) / 2) {
        forecast->heap[at] = forecast->heap[(at - 1) / 2];
    }
    forecast->heap[at] = job;
}

static struct job *heap_pop(struct forecast *forecast)
{
    struct job **heap = forecast->heap;
    struct job *first = heap[0];
    struct job *last = heap[--forecast->count];
    size_t at = 0;
    for (size_t child; (child = 2 * at + 1) < forecast->count; at = child) {
        child += child + 1 < forecast->count && is_before(heap[child + 1], heap[child]);
        if (!is_before(heap[child], last)) {
            break;
        }
        heap[at] = heap[child];
    }
    heap[at] = last;
    return first;
}

/* ---- jobs ---- */

struct forecast *forecast_open(const struct forecast_options *options)
{
    struct forecast *forecast = checked(calloc(1, sizeof *forecast));
    forecast->options = *options;
    return forecast;
}

/* Estimates how long a round of a rolling job takes if each host needs `host_ms`. The hosts run in batches of the job's
 * `parallel`, or in one batch if that is "all". There are at least `least_turns` batches. The job's `pause_ms` passes
 * between two batches. */
static int64_t round_duration_ms(const json_t *status, int64_t host_ms, int64_t least_turns)
{
    const json_t *constraints = json_object_get(status, "constraints");
    int64_t hosts = field_number(json_object_get(status, "round"), "total");
    int64_t parallel = rolling_parallel(status, hosts);
    int64_t turns = hosts > 0 && parallel > 0 ? (hosts + parallel - 1) / parallel : 1;
    turns = turns > least_turns ? turns : least_turns;
    return turns * host_ms + (turns - 1) * field_number(constraints, "pause_ms");
}

static void job_read_pauses(struct job *job, const json_t *status)
{
    const json_t *freeze = json_object_get(status, "freeze");
    const json_t *planned = json_object_get(status, "planned_pauses");
    job->pauses = checked(calloc(1 + json_array_size(planned), sizeof *job->pauses));
    job->pause_count = 1;
    if (json_is_object(freeze) && !datetime_parse(result_string(freeze, "expires_at"), &job->pauses[0].until_s)) {
        job->pauses[0].until_s = INT64_MAX;
    }
    for (size_t i = 0; i < json_array_size(planned); i++) {
        const json_t *item = json_array_get(planned, i);
        struct pause pause;
        if (!field_flag(item, "partial") && datetime_parse(result_string(item, "starts_at"), &pause.from_s) &&
            datetime_parse(result_string(item, "expires_at"), &pause.until_s)) {
            job->pauses[job->pause_count++] = pause;
        }
    }
}

/* Returns the first time at or after `at_s` at which the job is not paused. */
static int64_t job_unpaused_s(const struct job *job, int64_t at_s)
{
    for (size_t i = 0; i < job->pause_count && job->pauses[i].from_s <= at_s; i++) {
        at_s = job->pauses[i].until_s > at_s ? job->pauses[i].until_s : at_s;
    }
    return at_s;
}

static struct job *job_new(const json_t *status, const struct timetable *timetable, int64_t least_turns)
{
    int64_t usual_ms = field_number(status, "usual_duration_ms");
    int64_t duration_ms = usual_ms > 0 ? usual_ms : field_number(status, "estimated_duration_ms");
    struct job *job = checked(calloc(1, sizeof *job));
    job->row =
        checked(json_pack("{s:s, s:O?, s:O?, s:O?}", "id", result_string(status, "id"), "usual_duration_ms",
                          json_object_get(status, "usual_duration_ms"), "estimated_duration_ms",
                          json_object_get(status, "estimated_duration_ms"), "group", json_object_get(status, "group")));
    if (rolling_is_job(status)) {
        duration_ms = round_duration_ms(status, duration_ms, least_turns);
        bool is_known = duration_ms > 0 && json_is_object(json_object_get(status, "round"));
        json_object_set_new(job->row, "hosts", json_string("each"));
        json_object_set_new(job->row, "round_duration_ms", is_known ? json_integer(duration_ms) : json_null());
    }
    (void)json_object_set(job->row, "halted_by", json_object_get(json_object_get(status, "halt"), "host"));
    job->id = result_string(job->row, "id");
    job->group = result_string(job->row, "group");
    job->timetable = *timetable;
    job->cron = json_incref(json_object_get(status, "cron"));
    job->duration_s = duration_ms > 0 ? (duration_ms + 999) / 1000 : 1;
    job_read_pauses(job, status);
    return job;
}

bool forecast_add(struct forecast *forecast, const json_t *status, int64_t least_turns, char *why, size_t why_size)
{
    const struct forecast_options *options = &forecast->options;
    bool is_listed = strncmp(result_string(status, "id"), options->prefix, strlen(options->prefix)) == 0 &&
                     (options->id == nullptr || result_has_string(status, "id", options->id));
    bool is_grouped = result_string(status, "group")[0] != 0;
    struct timetable timetable;
    if ((result_string(status, "cron")[0] == 0 && field_number(status, "every_ms") == 0) ||
        !(is_listed || is_grouped)) {
        return true;
    }
    if (!lookup_timetable(status, &forecast->zones, options->now_s, &timetable, why, why_size)) {
        return false;
    }
    struct job *job = job_new(status, &timetable, least_turns);
    struct job **list = is_grouped ? &forecast->grouped : &forecast->ungrouped;
    job->next = *list;
    *list = job;
    uint64_t count = is_listed ? timetable_count(&timetable, options->now_s, options->until_s) : 0;
    job->left = count > FORECAST_FREQUENT && !options->lists_all ? FORECAST_FREQUENT_SHOWN : count;
    job->unlisted = count - job->left;
    if (count > 0 && timetable_next(&timetable, options->now_s, &job->at_s)) {
        heap_push(forecast, job);
    }
    return true;
}

/* ---- competition for a group's slots ---- */

/* Whether a run of `other` overlaps the next run of `job`. Firings of `other` during a pause don't count. Sets
 * other->overlap_s to the start of the first such run. */
static bool overlaps(const struct job *job, struct job *other)
{
    int64_t after_s = job->at_s - other->duration_s;
    int64_t end_s = job->at_s + job->duration_s;
    while (after_s < end_s && timetable_next(&other->timetable, after_s, &other->overlap_s)) {
        int64_t unpaused_s = job_unpaused_s(other, other->overlap_s);
        if (unpaused_s == other->overlap_s) {
            return other->overlap_s < end_s;
        }
        after_s = unpaused_s - 1;
    }
    return false;
}

/* Returns a new array with the ids of up to MEETS_NAMED other jobs of the group that overlap the next run of `job`. The
 * array is empty unless these jobs take all of the group's slots at some moment of that run.
 *
 * The number of concurrent runs only rises when a run starts. So the slots are counted only at the moments when one of
 * these jobs begins to overlap the run. */
static json_t *meetings_find(const struct forecast *forecast, const struct job *job)
{
    const json_t *known = json_object_get(forecast->options.slots, job->group);
    json_int_t slots = known != nullptr ? json_integer_value(known) : 1;
    struct job *overlapping = nullptr;
    for (struct job *other = forecast->grouped; other != nullptr; other = other->next) {
        if (other != job && strcmp(other->group, job->group) == 0 && overlaps(job, other)) {
            other->overlapping = overlapping;
            overlapping = other;
        }
    }
    json_int_t running = 0;
    for (const struct job *first = overlapping; first != nullptr && running < slots; first = first->overlapping) {
        int64_t at_s = first->overlap_s > job->at_s ? first->overlap_s : job->at_s;
        running = 0;
        for (const struct job *other = overlapping; other != nullptr; other = other->overlapping) {
            int64_t start_s;
            running += at_s >= other->overlap_s &&
                       timetable_latest(&other->timetable, at_s - other->duration_s, at_s, &start_s);
        }
    }
    json_t *names = json_array();
    for (; running >= slots && overlapping != nullptr && json_array_size(names) < MEETS_NAMED;
         overlapping = overlapping->overlapping) {
        json_array_append_new(names, json_string(overlapping->id));
    }
    return names;
}

json_t *forecast_next(struct forecast *forecast)
{
    if (forecast->count == 0) {
        return nullptr;
    }
    struct job *job = heap_pop(forecast);
    bool is_paused = job->at_s < job_unpaused_s(job, job->at_s);
    job->left--;
    json_t *firing = json_pack("{s:o, s:b, s:o, s:I}", "planned_at", field_instant_new(job->at_s), "paused", is_paused,
                               "meets", is_paused || job->group[0] == 0 ? json_array() : meetings_find(forecast, job),
                               "unlisted", (json_int_t)(job->left == 0 ? job->unlisted : 0));
    json_object_update(firing, job->row);
    if (job->left > 0 && timetable_next(&job->timetable, job->at_s, &job->at_s)) {
        heap_push(forecast, job);
    }
    return firing;
}

static void jobs_free(struct job *job)
{
    for (struct job *next; job != nullptr; job = next) {
        next = job->next;
        json_decref(job->row);
        json_decref(job->cron);
        free(job->pauses);
        free(job);
    }
}

void forecast_close(struct forecast *forecast)
{
    jobs_free(forecast->grouped);
    jobs_free(forecast->ungrouped);
    zone_cache_close(&forecast->zones);
    free(forecast->heap);
    free(forecast);
}
