/* A firing is named by its instant in UTC. When a time zone's rules are updated, the same local time can therefore get
 * a second name, on a restarted host or on one whose tzdata differs. This file detects that, so that the firing doesn't
 * run twice.
 *
 * In the ledger, the run under the first name matches no firing of this host's timetable. But neither does a manual
 * run, which must not cause the firing to be skipped. So there also has to be evidence of different rules. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/result.h"
#include "run/run.h"
#include "shared/time/datetime.h"

enum { MINUTE_S = 60, QUARTER_S = 900, SHIFT_MOST_S = 3 * 3600 };

static bool has_run_at(const json_t *firings, int64_t at_s)
{
    char name[CLOCK_TEXT_BYTES];
    clock_format_s(at_s, name);
    for (size_t i = 0; i < json_array_size(firings); i++) {
        if (result_has_string(json_array_get(firings, i), "occurrence", name)) {
            return json_integer_value(json_object_get(json_array_get(firings, i), "attempts")) > 0;
        }
    }
    return false;
}

/* Whether the run at `other_s` looks like the firing at `planned_s`, shifted by different zone rules. It must lie
 * within SHIFT_MOST_S and be no firing of `timetable`, and every firing between the two must have run with the same
 * shift. */
static bool is_shifted(const struct timetable *timetable, const json_t *firings, int64_t planned_s, int64_t other_s)
{
    int64_t shift_s = planned_s - other_s;
    bool is_match =
        llabs(shift_s) <= SHIFT_MOST_S && !timetable_fires_at(timetable, other_s) && has_run_at(firings, other_s);
    int64_t at_s = shift_s > 0 ? other_s : planned_s;
    while (is_match && timetable_next(timetable, at_s, &at_s) && at_s < (shift_s > 0 ? planned_s : other_s)) {
        is_match = has_run_at(firings, at_s - shift_s);
    }
    return is_match;
}

static bool was_updated_since(const struct zone *zone, const json_t *firing)
{
    const char *started = result_string(firing, "started_at");
    const char *fraction = strchr(started, '.');
    struct stat file;
    int64_t started_s;
    return fraction != nullptr && datetime_parse(started, &started_s) && zone_stat(zone->name, &file) &&
           ((int64_t)file.st_ctim.tv_sec - started_s) * CLOCK_SECOND_MS + file.st_ctim.tv_nsec / 1000000 >
               strtol(fraction + 1, nullptr, 10);
}

static bool is_other_declarer(const struct run *run, const json_t *timetable, const json_t *firing)
{
    const json_t *declarers = json_object_get(timetable, "declarers");
    bool is_listed = false;
    for (size_t i = 0; i < json_array_size(declarers); i++) {
        is_listed = is_listed || json_equal(json_array_get(declarers, i), json_object_get(firing, "holder"));
    }
    return is_listed && !result_has_string(firing, "holder", baton_holder(run->client));
}

/* Whether there is evidence that different zone rules, rather than an edit of the timetable, explain the run `other`.
 * If the service did not plan that run, its shift must also be typical of a rule change: whole quarter hours, or under
 * a minute. */
static bool has_other_rules(struct run *run, const struct zone *zone, const json_t *other, int64_t other_s)
{
    uint64_t age_ms;
    json_t *timetable;
    if (run_get(run, "/timetable", &timetable) != BATON_OK) {
        return false;
    }
    bool was_edited = json_array_size(json_object_get(timetable, "conflicts")) > 0 ||
                      (result_number(timetable, "changed_age_ms", &age_ms) &&
                       (int64_t)(clock_wall_ms() - age_ms) > other_s * CLOCK_SECOND_MS);
    int64_t shift_s = llabs(run->firing.planned_ms / CLOCK_SECOND_MS - other_s);
    bool is_explained = !json_is_true(json_object_get(other, "unplanned"))
                            ? run->grant.is_unplanned || was_updated_since(zone, other)
                            : (shift_s < MINUTE_S || shift_s % QUARTER_S == 0) &&
                                  (was_updated_since(zone, other) || is_other_declarer(run, timetable, other));
    json_decref(timetable);
    return is_explained && !was_edited;
}

bool run_find_shifted_run(struct run *run, char name[CLOCK_TEXT_BYTES])
{
    struct timetable timetable;
    struct zone zone;
    int64_t planned_s;
    if (!run->grant.is_declared || !datetime_parse(run->firing.name, &planned_s) ||
        !naming_load_timetable(&run->naming.declaration, &timetable, &zone) ||
        !timetable_has_fixed_times(&timetable, planned_s) || zone_is_utc(zone.name) ||
        !timetable_fires_at(&timetable, planned_s)) {
        return false;
    }
    json_t *ledger;
    (void)run_get(run, "/firings?limit=16", &ledger);
    const json_t *firings = json_object_get(ledger, "firings");
    bool is_found = false;
    for (size_t i = 0; !is_found && i < json_array_size(firings); i++) {
        const json_t *firing = json_array_get(firings, i);
        int64_t other_s;
        is_found = datetime_parse(result_string(firing, "occurrence"), &other_s) &&
                   is_shifted(&timetable, firings, planned_s, other_s) && has_other_rules(run, &zone, firing, other_s);
        if (is_found) {
            clock_format_s(other_s, name);
        }
    }
    json_decref(ledger);
    return is_found;
}
