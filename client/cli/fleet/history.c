/* baton history: a job's firings and the admins' actions on the job, in one table. */
#include "cli/fleet/history.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/period.h"
#include "lib/result.h"
#include "shared/system/errors.h"

struct selection {
    const char *id; /* the job; NULL: the actions on all jobs, hosts and settings */
    int64_t since_ms;
    uint64_t limit;
    bool only_actions;
};

static const struct show_field fields[] = {
    {"START", "at", SHOW_INSTANT, false},         {"HOST", "host", SHOW_TEXT, false},
    {"LATE", "lateness_ms", SHOW_RUNTIME, false}, {"DURATION", "duration_ms", SHOW_RUNTIME, false},
    {"RESULT", "result", SHOW_OUTCOME, false},    {"NOTE", "note", SHOW_TEXT, false},
    {nullptr, nullptr, SHOW_TEXT, false},
};

static const char about[] =
    "Lists the firings of a job, newest first: start, host, lateness, duration and result. A rolling job has a row\n"
    "for each host of a round. The same table shows who triggered, stopped, paused, resumed or acknowledged the job,\n"
    "and why.\n"
    "\n"
    "With --since and no JOB, it prints a summary with one row for each job: successes, problems, and the median and\n"
    "longest duration of the successes. DATA SINCE says where the retained records do not reach back that far.";

struct dated_row {
    int64_t at_ms;
    size_t position;
    json_t *row;
};

static int compare_newest_first(const void *a, const void *b)
{
    const struct dated_row *first = a;
    const struct dated_row *second = b;
    if (first->at_ms != second->at_ms) {
        return first->at_ms > second->at_ms ? -1 : 1;
    }
    return first->position > second->position ? -1 : 1;
}

/* Returns a new array of the rows that are within the selection's time range and limit, newest first. */
static json_t *rows_select(const json_t *rows, const struct selection *selection)
{
    size_t n = json_array_size(rows);
    struct dated_row *dated = calloc(n + 1, sizeof *dated);
    if (dated == nullptr) {
        abort();
    }
    for (size_t i = 0; i < n; i++) {
        dated[i] = (struct dated_row){history_instant_ms(json_array_get(rows, i), "at"), i, json_array_get(rows, i)};
    }
    qsort(dated, n, sizeof *dated, compare_newest_first);
    json_t *selected = json_array();
    for (size_t i = 0; i < n && i < selection->limit && dated[i].at_ms >= selection->since_ms; i++) {
        (void)json_array_append(selected, dated[i].row);
    }
    free(dated);
    return selected;
}

/* Returns the row to print, as a new reference. The row's NOTE column can contain several lines of a run's output. For
 * a terminal, they are joined with " | ". */
static json_t *row_summarize(const struct output *output, json_t *row)
{
    const char *note = result_string(row, "note");
    if (!output->is_terminal || strchr(note, '\n') == nullptr) {
        return json_incref(row);
    }
    char *text = nullptr;
    size_t size = 0;
    FILE *joined = open_memstream(&text, &size);
    if (joined == nullptr) {
        abort();
    }
    while (*note != 0) {
        size_t len = strcspn(note, "\r\n");
        (void)fprintf(joined, "%s%.*s", ftell(joined) > 0 ? " | " : "", (int)len, note);
        note += len + strspn(note + len, "\r\n");
    }
    (void)fclose(joined);
    json_t *summary = json_copy(row);
    (void)json_object_set_new(summary, "note", json_string(text));
    free(text);
    return summary;
}

static void history_print(struct request *request, const struct selection *selection)
{
    const char *id = selection->id;
    json_t *rows = json_array();
    json_t *job =
        id != nullptr ? request_try(request, "GET", request_path(collection_jobs.item_path, id, "")) : nullptr;
    history_add_actions(request, id, rows);
    bool is_known = id == nullptr || job != nullptr;
    /* A job that was removed has no status, but still counts as known if an admin's action names exactly this job.
     * Other actions in `rows` prove nothing, because a pause of a prefix is listed for any name with that prefix. */
    for (size_t i = 0; i < json_array_size(rows); i++) {
        is_known |= result_has_string(json_array_get(rows, i), "subject", id);
    }
    size_t n_actions = json_array_size(rows);
    if (!selection->only_actions) {
        const struct history_range range = {selection->since_ms, selection->limit,
                                            request->common.json ? nullptr : fields};
        history_add_firings(request, id, job, range, rows);
        history_add_runs(request, id, rows);
    }
    if (request->code == 0 && !is_known && json_array_size(rows) == n_actions) {
        json_decref(lookup_call(request, &collection_jobs, "GET", "", nullptr)); /* reports the unknown job */
    }
    if (request->code == 0) {
        listing_print_response(
            request, json_pack("{s:o}", "history", rows_select(rows, selection)), "history",
            &(struct list_layout){.fields = fields, .none = "nothing is recorded", .summarize = row_summarize});
    }
    json_decref(job);
    json_decref(rows);
}

int fleet_history(int argc, char **argv)
{
    struct request request;
    struct selection selection = {.limit = OPTION_ABSENT};
    const char *since = nullptr;
    const struct option_entry options[] = {
        {"since", 0, "TIME", "only from then on: a duration such as 7d, or a local time such as monday",
         .text = &since},
        {"actions", 0, nullptr, "only what admins did; without JOB, also to hosts, groups and the cluster",
         .flag = &selection.only_actions},
        {"limit", 'n', "N", "only the newest N rows of a history", .number = &selection.limit},
        {0},
    };
    const struct usage usage = {.name = "history",
                                .arguments = "[JOB]",
                                .about = about,
                                .example = "baton history backup\nbaton history --since 7d\nbaton history --actions",
                                .exits = "1    there is no such job",
                                .options = options};
    if (!request_open(&request, &usage, argc, argv)) {
        return request_close(&request);
    }
    selection.id = request.arguments.list[0];
    period_warn_of_zone(since);
    if (since != nullptr && !period_parse_since("--since", since, (int64_t)clock_wall_ms(), &selection.since_ms)) {
        request_fail(&request, EXIT_USAGE);
    } else if (selection.id != nullptr || selection.only_actions) {
        history_print(&request, &selection);
    } else if (since != nullptr) {
        history_summary(&request, selection.since_ms);
    } else {
        command_complain("name a job, or give --since 7d for a summary of all jobs (see baton history --help)");
        request_fail(&request, EXIT_USAGE);
    }
    return request_close(&request);
}
