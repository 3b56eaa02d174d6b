/* A firing is named by its instant in UTC. When a time zone's rules are updated, the same local time can therefore get a second
 * name, on a restarted host or on one whose tzdata differs. The ledger shows the first as a run that fits no firing. */
#include <stdlib.h>
#include <string.h>

#include "command/run/run.h"
#include "lib/result.h"

enum {
    QUARTER_S = 900, /* rules move a local time by a multiple of this */
    SHIFT_MOST_S = 3 * 3600,
    NEARBY_S = 300, /* a run this close is the same firing in any case */
};

/* Whether `other_s` is what `planned_s` would be under other rules. */
static bool is_shifted(const struct timetable *timetable, int64_t planned_s, int64_t other_s)
{
    int64_t shift_s = llabs(planned_s - other_s);
    bool is_plausible = shift_s > 0 && (shift_s <= NEARBY_S || (shift_s <= SHIFT_MOST_S && shift_s % QUARTER_S == 0));
    return is_plausible && timetable_count(timetable, other_s - shift_s, other_s + shift_s - 1) == 0;
}

/* Else `other_s` may belong to another expression. */
static bool was_timetable_in_force(struct run *run, int64_t other_s)
{
    uint64_t age_ms;
    json_t *timetable;
    (void)run_get(run, "/timetable", &timetable);
    bool is_newer = result_number(timetable, "changed_age_ms", &age_ms) &&
                    (int64_t)(run_wall_ms() - age_ms) > other_s * RUN_SECOND_MS;
    bool was = timetable != NULL && !is_newer && json_array_size(json_object_get(timetable, "conflicts")) == 0;
    json_decref(timetable);
    return was;
}

/* False: its firings do not move with a zone's rules. */
static bool load_timetable(const struct baton_timetable *declaration, struct timetable *timetable, struct zone *zone)
{
    char name[ZONE_NAME_BYTES];
    char why[256];
    if (declaration->cron == NULL || !timetable_parse(declaration->cron, timetable, name, why, sizeof why) ||
        !timetable_has_fixed_times(timetable)) {
        return false;
    }
    const char *zone_name = name[0] != 0 || declaration->timezone == NULL ? name : declaration->timezone;
    timetable->zone = zone;
    return strcasecmp(zone_name, "UTC") != 0 &&
           zone_make(zone, zone_name, (int64_t)(run_wall_ms() / RUN_SECOND_MS), why, sizeof why);
}

bool run_find_shifted_run(struct run *run, char name[RUN_TIME_BYTES])
{
    struct timetable timetable;
    struct zone zone;
    int64_t planned_s;
    if (!run->grant.is_declared || !run_time_parse(run->firing.name, &planned_s) ||
        !load_timetable(&run->naming.declaration, &timetable, &zone) || !timetable_fires_at(&timetable, planned_s)) {
        return false;
    }
    json_t *ledger;
    (void)run_get(run, "/firings?limit=8", &ledger);
    const json_t *firings = json_object_get(ledger, "firings");
    bool is_found = false;
    for (size_t i = 0; !is_found && i < json_array_size(firings); i++) {
        const json_t *firing = json_array_get(firings, i);
        int64_t other_s;
        is_found = json_integer_value(json_object_get(firing, "attempts")) > 0 &&
                   run_time_parse(json_string_value(json_object_get(firing, "occurrence")), &other_s) &&
                   is_shifted(&timetable, planned_s, other_s) && was_timetable_in_force(run, other_s);
        if (is_found) {
            run_time_format_s(other_s, name);
        }
    }
    json_decref(ledger);
    return is_found;
}
