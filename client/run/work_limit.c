/* Finds out for how long no other run needs the lock that background work holds (see work_limit.h). */
#include "run/work_limit.h"

#include <sys/param.h>

#include "lib/result.h"
#include "shared/time/datetime.h"

constexpr int64_t CLEARANCE_MS = 120000; /* the time before the next firing in which the work is stopped */

/* Returns the firing of `declaration` after the one that this run serves, or INT64_MAX if there is none. That firing
 * may be due already, and be waiting for the lock. */
static int64_t next_firing_ms(const struct run *run, const struct baton_timetable *declaration, int64_t now_ms)
{
    struct timetable timetable;
    struct zone zone;
    int64_t served_s;
    if (!datetime_parse(run->firing.name, &served_s)) {
        served_s = run->firing.planned_ms / CLOCK_SECOND_MS;
    }
    served_s = MIN(served_s, (now_ms + TIMETABLE_EARLY_MS) / CLOCK_SECOND_MS); /* --occurrence may be far ahead */
    return naming_load_timetable(declaration, &timetable, &zone) ? timetable_next_ms(&timetable, served_s) : INT64_MAX;
}

static bool has_group(const json_t *object)
{
    return json_is_string(json_object_get(object, "group"));
}

/* `timetable` is the service's, or NULL. It may be enforced or another host's, and counts as well as this host's
 * own. */
static uint64_t until_next_firing_ms(const struct run *run, const json_t *timetable)
{
    struct baton_timetable clusters = {.cron = json_string_value(json_object_get(timetable, "cron")),
                                       .timezone = json_string_value(json_object_get(timetable, "timezone"))};
    (void)result_number(timetable, "every_ms", &clusters.every_ms);
    int64_t now_ms = (int64_t)clock_wall_ms();
    int64_t own_ms = next_firing_ms(run, &run->naming.declaration, now_ms);
    int64_t clusters_ms = next_firing_ms(run, &clusters, now_ms);
    int64_t next_ms = MIN(own_ms, clusters_ms);
    int64_t left_ms = next_ms - CLEARANCE_MS - now_ms;
    return next_ms != INT64_MAX && left_ms > 0 ? clock_boot_ms() + (uint64_t)left_ms : 0;
}

uint64_t work_limit_until_ms(struct run *run)
{
    const struct spec *spec = &run->options.spec;
    bool is_in_the_way = run->grant.attempts_left > 0 || run->firing.rules.is_participant ||
                         spec->constraints.group != nullptr || run->handover.has_group;
    if (spec->max_runtime_ms > 0 || run_occurrence(run) == nullptr || is_in_the_way) {
        return 0;
    }
    json_t *timetable;
    json_t *policy = nullptr;
    if (run_get(run, "/timetable", &timetable) != BATON_UNAVAILABLE) {
        (void)run_get(run, "", &policy);
    }
    bool is_in_group = has_group(policy) || has_group(json_object_get(timetable, "constraints"));
    uint64_t until_ms = is_in_group ? 0 : until_next_firing_ms(run, timetable);
    json_decref(timetable);
    json_decref(policy);
    return until_ms;
}
