/* A run that ends without a lock: its outcome and exit code, and whether anybody should hear of it. */
#include <stdio.h>
#include <string.h>

#include "command/format/explain.h"
#include "command/run/occurrence.h"
#include "command/run/run.h"
#include "common/errors.h"
#include "lib/call.h"
#include "lib/result.h"

/* The answers that are part of everyday life: the job runs elsewhere, has run, or isn't to run now. */
static bool is_skip(const struct baton_result *result)
{
    static const char *const codes[] = {"lock_held",    "group_full", "occurrence_done", "attempts_exhausted",
                                        "cooling_down", "frozen",     "outside_window"};
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (strcmp(result->code, codes[i]) == 0) {
            return true;
        }
    }
    return result->status == BATON_HELD;
}

/* The service speaks of its fields where these are options here. */
static void describe(const struct run_options *options, const struct baton_result *result, char *text, size_t size)
{
    bool lacks_length = options->ttl_ms == 0 && options->estimate_ms == 0 && strcmp(result->code, "invalid_field") == 0;
    if (strcmp(result->code, "no_timetable") == 0 && result->http_status == 422) {
        (void)snprintf(text, size, "@firing needs a timetable, and the schedule has none: give --cron or --every");
        return;
    }
    if (result->minimum_ms == 0 && !lacks_length) {
        (void)snprintf(text, size, "%s", result->text);
        return;
    }
    json_t *problem = json_pack("{s:I,s:s}", "minimum_ms", (json_int_t)result->minimum_ms, "field", "ttl_ms");
    explain(result, problem, text, size);
    json_decref(problem);
}

void run_refuse(struct run *run, const struct baton_result *result)
{
    struct run_report *report = &run->report;
    (void)snprintf(report->code, sizeof report->code, "%s", result->code);
    describe(&run->options, result, report->text, sizeof report->text);
    int status = result->http_status;
    /* A grant that ended while it was waited for, or before its answer came: another one may follow. */
    bool came_late = strcmp(result->code, "lock_lost") == 0 || strcmp(result->code, "grant_ended") == 0;
    if (is_skip(result)) {
        report->outcome = "skipped";
        report->exit_code = (int)run->options.skip_exit_code;
        return;
    }
    if (status == 401 || status == 403 || status == 429) {
        report->outcome = "denied";
        report->exit_code = EXIT_DENIED;
    } else if (!came_late && (result->status == BATON_INVALID || result_blames_endpoints(result) ||
                              (result->status == BATON_REFUSED && status >= 400 && status < 500))) {
        report->outcome = "invalid";
        report->exit_code = EXIT_USAGE;
    } else {
        bool is_key_used = strcmp(result->code, "grant_ended") == 0; /* asking again with it brings nothing else */
        report->outcome = "unavailable";
        report->exit_code = is_key_used ? EXIT_LOST : EXIT_UNAVAILABLE;
    }
    if (result->status != BATON_UNAVAILABLE) { /* the library has said that */
        command_complain("schedule %s: %s", run->options.schedule, report->text);
    }
}

/* ---- skips that aren't ordinary ---- */

void run_check_repeat(struct run *run, const json_t *problem)
{
    char warning[OCCURRENCE_WARNING_BYTES];
    const struct firing *firing = &run->firing;
    uint64_t age_ms = occurrence_own_run_age_ms(problem, baton_holder(run->client));
    if (firing->is_by_clock && age_ms >= RUN_HOUR_MS && firing_age_ms(firing) >= RUN_HOUR_MS) {
        run_warn(run,
                 "schedule %s: skipped, because this holder has already run the firing of %s. If it was due again, "
                 "check that the timetable and time zone (%s) match the timer that starts baton run",
                 run->options.schedule, firing->name, firing->zone.name);
    } else if (!firing->is_by_clock && occurrence_is_too_coarse(run->options.occurrence, age_ms, warning)) {
        run_warn(run, "schedule %s: %s", run->options.schedule, warning);
    }
}

/* A timer that catches up after a reboot starts this for a firing that other hosts have long run. */
static bool has_run_elsewhere(struct run *run)
{
    char path[sizeof "/schedules//runs" + BATON_NAME_MAX];
    (void)snprintf(path, sizeof path, "/schedules/%s/runs", run->options.schedule);
    json_t *response = NULL;
    (void)baton_call(run->client, &(struct baton_call){.method = "GET", .path = path, .may_repeat = true}, &response,
                     NULL);
    const json_t *runs = json_object_get(response, "runs");
    bool has_run = false;
    for (size_t i = 0; i < json_array_size(runs) && !has_run; i++) {
        const char *occurrence = json_string_value(json_object_get(json_array_get(runs, i), "occurrence"));
        const char *outcome = json_string_value(json_object_get(json_array_get(runs, i), "outcome"));
        has_run = occurrence != NULL && outcome != NULL && strcmp(occurrence, run->firing.name) == 0 &&
                  strcmp(outcome, "abandoned") != 0;
    }
    json_decref(response);
    return has_run;
}

void run_miss_window(struct run *run)
{
    char last_start[RUN_TIME_BYTES];
    struct baton_result result = {.status = BATON_REFUSED, .code = "outside_window"};
    run_time_format_s(run->firing.last_start_ms / RUN_SECOND_MS, last_start);
    (void)snprintf(result.text, sizeof result.text, "the window of firing %s has closed: its last start was %s",
                   run->firing.name, last_start);
    run_refuse(run, &result);
    control_cancel_calls(&run->control, run->client, 0);
    if (!has_run_elsewhere(run)) {
        run_warn(run, "schedule %s: not run, because %s", run->options.schedule, result.text);
    } else if (run->common.log_level <= BATON_DEBUG) {
        command_complain("schedule %s skipped — %s", run->options.schedule, result.text);
    }
}
