/* baton history --since: prints a summary row for each job, with its successes, problems and durations. These are
 * computed from the rows of the job's history (see history.h). */
#include <stdlib.h>

#include "cli/api/parallel.h"
#include "cli/api/rolling.h"
#include "cli/fleet/history.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"

enum { BATCH_JOBS = 1000 };

static const struct show_field fields[] = {
    {"JOB", "id", SHOW_TEXT, false},
    {"SUCCESSES", "successes", SHOW_NUMBER, false},
    {"PROBLEMS", "problems", SHOW_NUMBER, false},
    {"USUAL", "usual_duration_ms", SHOW_RUNTIME, false},
    {"LONGEST", "longest_duration_ms", SHOW_RUNTIME, false},
    {"DATA SINCE", "note", SHOW_TEXT, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

static const struct show_field reach = {"", "data_since", SHOW_INSTANT, false};

/* Returns how many of the row's firings since `since_ms` are problems: failed, expired or missed. A miss during a pause
 * doesn't count, nor does that of a rolling job's drained host. One row can stand for a series of missed firings. If
 * the series began before `since_ms`, its count is reduced in proportion. */
static int64_t row_count_problems(const json_t *row, bool is_rolling, int64_t since_ms)
{
    bool is_excused =
        result_has_string(row, "reason", "frozen") || (is_rolling && result_has_string(row, "reason", "drained"));
    if (!result_has_string(row, "result", "missed")) {
        return result_has_string(row, "result", "failed") || result_has_string(row, "result", "expired");
    }
    int64_t first_ms = history_instant_ms(row, "first_planned_at");
    int64_t last_ms = history_instant_ms(row, "planned_at");
    int64_t count = is_excused ? 0 : field_number(row, "count");
    if (count > 1 && first_ms < since_ms && since_ms <= last_ms) {
        return 1 + (int64_t)((double)(count - 1) * (double)(last_ms - since_ms) / (double)(last_ms - first_ms));
    }
    return count;
}

static int compare_durations(const void *a, const void *b)
{
    return (*(const int64_t *)a > *(const int64_t *)b) - (*(const int64_t *)a < *(const int64_t *)b);
}

/* If the job's records don't reach back to `since_ms`, says so in the summary's `data_since` and `note`. `oldest_ms` is
 * the time of the oldest record, or 0 if there is none. */
static void summary_set_reach(json_t *summary, const struct output *output, int64_t oldest_ms, int64_t since_ms)
{
    char instant[64];
    (void)json_object_set_new(summary, "data_since",
                              oldest_ms > since_ms ? field_instant_new(oldest_ms / 1000) : json_null());
    (void)show_value(output, &reach, summary, instant, sizeof instant);
    (void)json_object_set_new(summary, "note",
                              oldest_ms == 0         ? json_string("no data")
                              : oldest_ms > since_ms ? json_sprintf("data only since %s", instant)
                                                     : json_null());
}

static json_t *job_summarize(const json_t *job, const json_t *rows, const struct output *output, int64_t since_ms)
{
    int64_t *durations_ms = calloc(json_array_size(rows) + 1, sizeof *durations_ms);
    if (durations_ms == nullptr) {
        abort();
    }
    size_t n = 0;
    int64_t successes = 0;
    int64_t problems = 0;
    int64_t oldest_ms = 0;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        int64_t at_ms = history_instant_ms(row, "at");
        int64_t first_ms = field_number(row, "count") > 1 ? history_instant_ms(row, "first_planned_at") : at_ms;
        oldest_ms = oldest_ms == 0 || first_ms < oldest_ms ? first_ms : oldest_ms;
        bool has_succeeded = result_has_string(row, "result", "succeeded");
        if (at_ms >= since_ms && (has_succeeded || result_has_string(row, "result", "ended"))) {
            successes += has_succeeded ? 1 : 0;
            if (json_is_integer(json_object_get(row, "duration_ms"))) {
                durations_ms[n++] = field_number(row, "duration_ms");
            }
        } else if (at_ms >= since_ms) {
            problems += row_count_problems(row, rolling_is_job(job), since_ms);
        }
    }
    qsort(durations_ms, n, sizeof *durations_ms, compare_durations);
    json_t *summary = json_pack("{s:s, s:I, s:I, s:o?, s:o?}", "id", result_string(job, "id"), "successes",
                                (json_int_t)successes, "problems", (json_int_t)problems, "usual_duration_ms",
                                n > 0 ? json_integer(durations_ms[(n - 1) / 2]) : nullptr, "longest_duration_ms",
                                n > 0 ? json_integer(durations_ms[n - 1]) : nullptr);
    free(durations_ms);
    summary_set_reach(summary, output, oldest_ms, since_ms);
    return summary;
}

/* Returns a copy of `summary` to print. For a terminal, the note "data only since TIME" is shortened to the time: the
 * column's title explains it, and the row then fits on one line. */
static json_t *summary_shorten(const struct output *output, json_t *summary)
{
    char instant[64];
    json_t *row = json_copy(summary);
    (void)show_value(output, &reach, summary, instant, sizeof instant);
    if (output->is_terminal && instant[0] != 0) {
        (void)json_object_set_new(row, "note", json_string(instant));
    }
    return row;
}

/* A `parallel_work`, whose context is `since_ms`. */
static json_t *job_read_summary(struct request *request, const json_t *job, const void *context)
{
    const int64_t since_ms = *(const int64_t *)context;
    json_t *rows = json_array();
    history_add_firings(request, result_string(job, "id"), job,
                        (struct history_range){since_ms, OPTION_ABSENT, nullptr}, rows);
    if (json_array_size(rows) == 0) {
        history_add_runs(request, result_string(job, "id"), rows);
    }
    json_t *summary = job_summarize(job, rows, &request->output, since_ms);
    json_decref(rows);
    return summary;
}

void history_summary(struct request *request, int64_t since_ms)
{
    static const struct list_layout layout = {
        .fields = fields, .none = "there are no jobs", .summarize = summary_shorten};
    struct held_listing summaries;
    held_listing_open(&summaries, request, &layout);
    struct pages pages;
    (void)collection_list(&pages, request, &collection_jobs, nullptr, nullptr);
    while (request->code == 0 && pages_peek(&pages) != nullptr) {
        json_t *jobs = json_array();
        for (json_t *job; json_array_size(jobs) < BATCH_JOBS && (job = pages_peek(&pages)) != nullptr;
             pages_advance(&pages)) {
            (void)json_array_append(jobs, job);
        }
        json_t *batch = parallel_map(request, jobs, job_read_summary, &since_ms);
        for (size_t i = 0; i < json_array_size(batch); i++) {
            held_listing_add(&summaries, json_array_get(batch, i));
        }
        json_decref(batch);
        json_decref(jobs);
    }
    pages_close(&pages);
    held_listing_close(&summaries, json_pack("{s:o}", "since", field_instant_new(since_ms / 1000)), "jobs");
}
