/* trigger --firing: finds the past firing to rerun.
 *
 * Two sources are searched, because neither is complete. The ledger drops old entries. The present timetable gives any
 * planned time, but not those of the job's earlier timetables. */
#include <sys/param.h>
#include <time.h>

#include "cli/api/rolling.h"
#include "cli/fleet/firing_name.h"
#include "cli/fleet/history.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/period.h"
#include "cli/fleet/trigger.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/time/datetime.h"

/* Counts the records in `firings` whose planned time is within `span`, and sets `at_s` to the planned time of one of
 * them. A record of several missed firings counts once. */
static uint64_t records_count(const json_t *firings, struct datetime_span span, bool counts_triggers, int64_t *at_s)
{
    uint64_t count = 0;
    for (size_t i = 0; i < json_array_size(firings); i++) {
        const json_t *firing = json_array_get(firings, i);
        int64_t planned_s;
        if (datetime_parse(result_string(firing, "planned_at"), &planned_s) && planned_s >= span.first_s &&
            planned_s <= span.last_s && (counts_triggers || !field_flag(firing, "trigger"))) {
            *at_s = planned_s;
            count++;
        }
    }
    return count;
}

/* Finds the firing with the occurrence `name`, and sets `at_s` to its planned time. If that firing is itself a rerun,
 * `at_s` is the planned time of the original. Returns false if `firings` has no such record. */
static bool named_find(const json_t *firings, const char *name, int64_t *at_s)
{
    for (size_t i = 0; i < json_array_size(firings); i++) {
        const json_t *firing = json_array_get(firings, i);
        if (result_has_string(firing, "occurrence", name)) {
            return datetime_parse(result_string(firing, "rerun_of"), at_s) ||
                   datetime_parse(result_string(firing, "planned_at"), at_s);
        }
    }
    return false;
}

/* Like `named_find`, but finds the firing whose START in `baton history` is `start_s`, or that was triggered at that
 * time. */
static bool started_find(struct request *request, const json_t *job, const json_t *firings, int64_t start_s,
                         int64_t *at_s)
{
    const char *id = request->arguments.list[0];
    json_t *rows = json_array();
    history_add_firings(request, id, job, (struct history_range){.since_ms = start_s * 1000, .limit = OPTION_ABSENT},
                        rows);
    history_add_runs(request, id, rows);
    bool is_found = false;
    for (size_t i = 0; i < json_array_size(rows) && !is_found; i++) {
        const json_t *row = json_array_get(rows, i);
        is_found = (history_instant_ms(row, "at") / 1000 == start_s ||
                    history_instant_ms(row, "planned_at") / 1000 == start_s) &&
                   named_find(firings, result_string(row, "occurrence"), at_s);
    }
    json_decref(rows);
    return is_found;
}

static json_t *triggered_find(struct request *request, const char *name, const json_t *firings)
{
    const char *id = request->arguments.list[0];
    int64_t at_s;
    if (named_find(firings, name, &at_s)) {
        return field_instant_new(at_s);
    }
    command_complain("--firing: %s has no record of %.100s: see baton firings %s", id, name, id);
    request_fail(request, EXIT_USAGE);
    return nullptr;
}

static void nearest_report(struct request *request, const char *text, const struct timetable *timetable,
                           struct datetime_span span, uint64_t count)
{
    char names[2][32] = {"", ""};
    int64_t at_s;
    size_t n = 0;
    if (timetable_previous(timetable, span.last_s, &at_s)) {
        datetime_format_local(at_s, names[n++], sizeof names[0]);
    }
    if (count == 0 && timetable_next(timetable, span.last_s, &at_s) && at_s <= time(nullptr)) {
        datetime_format_local(at_s, names[n++], sizeof names[0]);
    }
    const char *id = request->arguments.list[0];
    command_complain("--firing: \"%.100s\" matches %s of %s: %s%s%s%s%s baton firings %s", text,
                     count == 0 ? "no past firing" : "several firings", id, n > 0 ? "did you mean '" : "", names[0],
                     n > 1 ? "' or '" : "", names[1], n > 0 ? "'? See" : "see", id);
    request_fail(request, EXIT_USAGE);
}

static json_t *original_find(struct request *request, const char *text, struct datetime_span span, const json_t *job,
                             const json_t *firings)
{
    if (firing_name_is_trigger(text)) {
        return triggered_find(request, text, firings);
    }
    int64_t now_s = time(nullptr);
    struct zone_cache zones = {0};
    struct timetable timetable;
    char why[512];
    int64_t at_s = span.first_s;
    bool is_exact = span.first_s == span.last_s;
    /* Without a usable timetable, treat the job as @manual, so that only the ledger is searched. */
    if (!lookup_timetable(job, &zones, now_s, &timetable, why, sizeof why)) {
        timetable =
            (struct timetable){.cron.kind = CRON_MANUAL, .zone = zone_cache_get(&zones, "UTC", now_s, why, sizeof why)};
    }
    bool is_manual = timetable_is_manual(&timetable);
    uint64_t recorded = records_count(firings, span, is_exact || is_manual, &at_s);
    span.last_s = MIN(span.last_s, now_s);
    uint64_t planned = span.first_s > 0 ? timetable_count(&timetable, span.first_s - 1, span.last_s) : 0;
    uint64_t count = MAX(recorded, planned);
    bool is_found;
    /* If one firing was planned for this second and another one started in it, choose the planned one. */
    if (is_exact) {
        is_found = planned > 0 || records_count(firings, span, false, &at_s) > 0 ||
                   started_find(request, job, firings, span.first_s, &at_s) || recorded > 0 || is_manual;
    } else {
        is_found = count == 1 && (recorded == 1 || timetable_next(&timetable, span.first_s - 1, &at_s));
    }
    if (!is_found && request->code == 0) {
        nearest_report(request, text, &timetable, span, count);
    }
    zone_cache_close(&zones);
    return is_found ? field_instant_new(at_s) : nullptr;
}

json_t *trigger_find_original(struct request *request, const char *text)
{
    struct datetime_span span;
    if (!firing_name_parse(text, &span)) {
        request_fail(request, EXIT_USAGE);
        return nullptr;
    }
    period_warn_of_zone(text);
    json_t *job = lookup_call(request, &collection_jobs, "GET", "", nullptr);
    json_t *ledger =
        job != nullptr ? rolling_firings(request, request->arguments.list[0], OPTION_ABSENT, false) : nullptr;
    json_t *instant =
        ledger != nullptr ? original_find(request, text, span, job, json_object_get(ledger, "firings")) : nullptr;
    json_decref(ledger);
    json_decref(job);
    return instant;
}
