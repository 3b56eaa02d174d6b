/* Finds out for how long no other run needs the lock that background work holds (see work_limit.h). */
#include "run/work_limit.h"

#include <sys/param.h>

#include "lib/result.h"
#include "shared/system/text.h"
#include "shared/time/datetime.h"

constexpr int64_t CLEARANCE_MS = 120000; /* the time before the next firing in which the work is stopped */

/* Returns the limit that the timetable `declaration` allows. The next firing is the one after the firing that this run
 * serves. It may be due already, and be waiting for the lock. */
static uint64_t until_next_firing_ms(const struct run *run, const struct baton_timetable *declaration)
{
    struct timetable timetable;
    struct zone zone;
    int64_t now_ms = (int64_t)clock_wall_ms();
    int64_t served_s;
    int64_t next_s;
    if (!datetime_parse(run->firing.name, &served_s)) {
        served_s = run->firing.planned_ms / CLOCK_SECOND_MS;
    }
    served_s = MIN(served_s, (now_ms + TIMETABLE_EARLY_MS) / CLOCK_SECOND_MS); /* --occurrence may be far ahead */
    if (!naming_load_timetable(declaration, &timetable, &zone) || !timetable_next(&timetable, served_s, &next_s)) {
        return 0;
    }
    int64_t left_ms = next_s * CLOCK_SECOND_MS - CLEARANCE_MS - now_ms;
    return left_ms > 0 ? clock_boot_ms() + (uint64_t)left_ms : 0;
}

static uint64_t until_clusters_next_firing_ms(struct run *run)
{
    json_t *response;
    (void)run_get(run, "/timetable", &response);
    struct baton_timetable declaration = {.cron = json_string_value(json_object_get(response, "cron")),
                                          .timezone = json_string_value(json_object_get(response, "timezone"))};
    (void)result_number(response, "every_ms", &declaration.every_ms);
    bool has_group = json_is_string(json_object_get(json_object_get(response, "constraints"), "group"));
    uint64_t until_ms = has_group ? 0 : until_next_firing_ms(run, &declaration);
    json_decref(response);
    return until_ms;
}

/* Whether the run serves a timetable that this host doesn't know: the host has declared one in vain, or the service has
 * chosen the firing. */
static bool serves_clusters_timetable(const struct run *run)
{
    const char *occurrence = run->options.occurrence;
    if (run->firing.rules.has_timetable) {
        return !run->grant.is_declared;
    }
    return run_occurrence(run) != nullptr && (occurrence == nullptr || text_is_same(occurrence, BATON_FIRING));
}

uint64_t work_limit_until_ms(struct run *run)
{
    const struct spec *spec = &run->options.spec;
    if (spec->children != CHILDREN_WAIT || spec->max_runtime_ms > 0) {
        return 0;
    }
    bool has_group = spec->constraints.group != nullptr || run->handover.has_group;
    if (run->grant.attempts_left > 0 || run->firing.rules.is_participant || has_group) {
        return 0;
    }
    return serves_clusters_timetable(run) ? until_clusters_next_firing_ms(run)
                                          : until_next_firing_ms(run, &run->naming.declaration);
}
