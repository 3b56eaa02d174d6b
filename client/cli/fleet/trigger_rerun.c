/* trigger --firing. The ledger knows the firings of earlier timetables, and the timetable those that the ledger has dropped. */
#include <sys/param.h>
#include <time.h>

#include "cli/api/rolling.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/trigger.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/time/datetime.h"

/* The number of single records within the span. `at_s` gets the instant of one. */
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

static void nearest_report(struct request *request, const char *text, const struct timetable *timetable,
                           struct datetime_span span, uint64_t count)
{
    char names[2][32] = {"", ""};
    int64_t at_s;
    size_t n = 0;
    if (timetable_previous(timetable, span.last_s, &at_s)) {
        datetime_format_local(at_s, names[n++], sizeof names[0]);
    }
    if (count == 0 && timetable_next(timetable, span.last_s, &at_s) && at_s <= time(NULL)) {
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
    int64_t now_s = time(NULL);
    struct zone_cache zones = {0};
    struct timetable timetable;
    char why[512];
    int64_t at_s = span.first_s;
    bool is_exact = span.first_s == span.last_s;
    if (!lookup_timetable(job, &zones, now_s, &timetable, why, sizeof why)) { /* then only the ledger can tell */
        timetable =
            (struct timetable){.cron.kind = CRON_MANUAL, .zone = zone_cache_get(&zones, "UTC", now_s, why, sizeof why)};
    }
    bool is_manual = timetable_is_manual(&timetable);
    uint64_t recorded = records_count(firings, span, is_exact || is_manual, &at_s);
    span.last_s = MIN(span.last_s, now_s);
    uint64_t planned = span.first_s > 0 ? timetable_count(&timetable, span.first_s - 1, span.last_s) : 0;
    uint64_t count = MAX(recorded, planned);
    bool is_found = is_exact ? count > 0 || is_manual
                             : count == 1 && (recorded == 1 || timetable_next(&timetable, span.first_s - 1, &at_s));
    if (!is_found) {
        nearest_report(request, text, &timetable, span, count);
    }
    zone_cache_close(&zones);
    return is_found ? field_instant_new(at_s) : NULL;
}

json_t *trigger_find_original(struct request *request, const char *text)
{
    struct datetime_span span;
    if (!datetime_parse_past(text, time(NULL), &span)) {
        command_complain("--firing: \"%.100s\" is not a day or time such as tuesday, " DATETIME_FORMS, text);
        request_fail(request, EXIT_USAGE);
        return NULL;
    }
    json_t *job = lookup_call(request, &collection_jobs, "GET", "", NULL);
    json_t *ledger = job != NULL ? rolling_firings(request, request->arguments.list[0], OPTION_ABSENT) : NULL;
    json_t *instant =
        ledger != NULL ? original_find(request, text, span, job, json_object_get(ledger, "firings")) : NULL;
    json_decref(ledger);
    json_decref(job);
    return instant;
}
