/* Concludes a run that ends without a lock: sets its outcome and exit code, and decides whether to print a message.
 *
 * A *plain lock* is one without a firing. */
#include <stdio.h>
#include <string.h>

#include "base/format/explain.h"
#include "lib/result.h"
#include "run/firing/refusal.h"
#include "run/occurrence/occurrence.h"
#include "run/run.h"
#include "shared/system/errors.h"

/* The service's messages name fields of the API, which the user of `baton run` knows as options. */
void run_describe_refusal(const struct run_options *options, const struct baton_result *result, char *text, size_t size)
{
    bool lacks_length =
        options->spec.ttl_ms == 0 && options->spec.estimate_ms == 0 && (result->facts & RESULT_BAD_TTL) != 0;
    if (strcmp(result->code, "no_timetable") == 0 && result->http_status == 422) {
        (void)snprintf(text, size, "@firing needs a timetable, and the job has none: give --cron or --every");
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
    memcpy(report->endpoint_error, result->endpoint_error, sizeof report->endpoint_error);
    memcpy(report->blocked_by, result->blocked_by, sizeof report->blocked_by);
    run_describe_refusal(&run->options, result, report->text, sizeof report->text);
    switch (refusal_kind_of(result)) {
    case REFUSAL_SKIP:
        report->outcome = "skipped";
        report->exit_code = (int)run->options.skip_exit_code;
        return;
    case REFUSAL_DENIED:
        report->outcome = "denied";
        report->exit_code = EXIT_DENIED;
        break;
    case REFUSAL_INVALID:
        report->outcome = "invalid";
        report->exit_code = EXIT_USAGE;
        break;
    case REFUSAL_UNAVAILABLE: /* `grant_ended` is final: a retry with the same key gets the same response */
        report->outcome = "unavailable";
        report->exit_code = strcmp(result->code, "grant_ended") == 0 ? EXIT_LOST : EXIT_UNAVAILABLE;
        break;
    }
    if (result->status != BATON_UNAVAILABLE) { /* libbaton has already logged an outage */
        command_complain("schedule %s: %s", run->options.schedule, report->text);
    }
}

void run_decline(struct run *run)
{
    struct run_report *report = &run->report;
    report->outcome = "skipped";
    report->exit_code = (int)run->options.skip_exit_code;
    (void)snprintf(report->code, sizeof report->code, "%s", decline_reason_name(run->decline.reason));
    (void)snprintf(report->text, sizeof report->text, "%s", run->decline.message);
    run->has_explained_skip = run->decline.is_error;
}

/* ---- unusual skips ---- */

void run_check_repeat(struct run *run, const json_t *problem)
{
    char warning[OCCURRENCE_WARNING_BYTES];
    const struct firing *firing = &run->firing;
    uint64_t age_ms = occurrence_own_run_age_ms(problem, baton_holder(run->client));
    if (run->naming.is_by_clock && age_ms >= CLOCK_HOUR_MS &&
        (int64_t)clock_wall_ms() - firing->planned_ms >= CLOCK_HOUR_MS) {
        run_warn(run,
                 "schedule %s: skipped, because this host has already run the firing of %s. If it was due again, "
                 "check that the timetable and time zone (%s) match the timer that starts baton run",
                 run->options.schedule, firing->name, run->naming.zone.name);
    } else if (!run->naming.is_by_clock && occurrence_is_too_coarse(run->options.occurrence, age_ms, warning)) {
        run_warn(run, "schedule %s: %s", run->options.schedule, warning);
    }
}

/* Whether some host has run the firing. If so, a missed window needs no warning: a timer that catches up after a reboot
 * starts `baton run` for firings that other hosts ran long ago. */
static bool has_run_elsewhere(struct run *run)
{
    json_t *response;
    (void)run_get(run, "/runs", &response);
    const json_t *runs = json_object_get(response, "runs");
    bool has_run = false;
    for (size_t i = 0; i < json_array_size(runs) && !has_run; i++) {
        const char *outcome = result_string(json_array_get(runs, i), "outcome");
        has_run = result_has_string(json_array_get(runs, i), "occurrence", run->firing.name) && outcome[0] != 0 &&
                  strcmp(outcome, "abandoned") != 0;
    }
    json_decref(response);
    return has_run;
}

void run_miss_window(struct run *run)
{
    char last_start[CLOCK_TEXT_BYTES];
    struct baton_result result = {.status = BATON_REFUSED, .code = "outside_window"};
    clock_format_s(run->firing.last_start_ms / CLOCK_SECOND_MS, last_start);
    (void)snprintf(result.text, sizeof result.text, "the window of firing %s has closed: its last start was %s",
                   run->firing.name, last_start);
    run_refuse(run, &result);
    if (run->handover.grant != nullptr) {
        return; /* the agent logs it */
    }
    if (!has_run_elsewhere(run)) {
        run->has_explained_skip = true;
        run_warn(run, "schedule %s: not run, because %s", run->options.schedule, result.text);
    } else if (run->common.log_level <= BATON_DEBUG) {
        command_complain("schedule %s skipped — %s", run->options.schedule, result.text);
    }
}

/* Returns this holder's newest run of the firing, or its newest run without an occurrence if the job takes a plain
 * lock. Returns NULL if there is none, or if that run or a later one has succeeded. */
static const json_t *find_own_failure(const struct run *run, const json_t *runs)
{
    const json_t *own = nullptr;
    for (size_t i = json_array_size(runs); i-- > 0;) {
        const json_t *entry = json_array_get(runs, i);
        bool is_own = result_has_string(entry, "holder", baton_holder(run->client));
        if (strcmp(result_string(entry, "occurrence"), run->firing.name) != 0 ||
            (!is_own && run_occurrence(run) == nullptr)) {
            continue;
        }
        if (result_has_string(entry, "outcome", "succeeded") || result_has_string(entry, "late_outcome", "succeeded")) {
            own = nullptr;
        } else if (is_own && (!result_has_string(entry, "outcome", "abandoned") ||
                              json_object_get(entry, "exit_code") != nullptr)) {
            own = entry;
        }
    }
    return own;
}

/* Kubernetes restarts a failed container, and takes the last exit code as the Job's result. If the restarted container
 * skipped with exit code 0, a failed Job would count as a success. */
void run_repeat_failure(struct run *run)
{
    struct run_report *report = &run->report;
    json_t *response;
    if (run->options.kubernetes_job == nullptr || report->exit_code != 0 ||
        strcmp(report->code, "occurrence_done") == 0) {
        return;
    }
    enum baton_status status = run_get(run, "/runs", &response);
    const json_t *own = find_own_failure(run, json_object_get(response, "runs"));
    if (own != nullptr) {
        json_int_t code = json_integer_value(json_object_get(own, "exit_code"));
        report->exit_code = code > 0 && code <= UINT8_MAX ? (int)code : EXIT_LOST;
        command_complain("schedule %s: this Job's earlier attempt has not succeeded, and is not repeated: %s",
                         run->options.schedule, report->text);
    } else if (status == BATON_UNAVAILABLE) {
        report->exit_code = EXIT_UNAVAILABLE;
        command_complain("schedule %s: skipped, but the service can't say whether this Job has failed before",
                         run->options.schedule);
    }
    run->has_explained_skip = run->has_explained_skip || report->exit_code != 0;
    json_decref(response);
}
