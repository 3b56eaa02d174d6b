/* Determines which firing a `baton run` is for (see naming.h). */
#include "run/naming.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "lib/random.h"
#include "run/occurrence/cron_zone.h"
#include "run/occurrence/occurrence.h"
#include "shared/system/errors.h"
#include "shared/time/datetime.h"

enum {
    WHY_BYTES = 400,
    /* The shortest window for an instant that is not a firing of the timetable, for example because the cron expression
     * has been replaced. */
    UNPLANNED_WINDOW_MS = 60000,
    OUTAGE_WAIT_MS = 600000, /* how long a job without --window waits for the service */
};

/* ---- the timetable ---- */

/* Returns where `value` came from, for an error message: the name of the environment variable, or else of the
 * option. */
static const char *place_of(const char *value, const char *option, const char *variable)
{
    return value == getenv(variable) ? variable : option;
}

static bool load_zone(struct naming *naming, const char *name, const char *place)
{
    char why[WHY_BYTES];
    if (!zone_make(&naming->zone, name, (int64_t)(clock_wall_ms() / CLOCK_SECOND_MS), why, sizeof why)) {
        command_complain("%s: %s", place, why);
        return false;
    }
    return true;
}

/* Chooses and loads the timetable's time zone. `written` is the zone that is written in front of the cron expression,
 * or "". */
static bool open_zone(struct naming *naming, const struct run_options *options, const char *written)
{
    const char *given = options->spec.timezone;
    const char *place = place_of(given, "--timezone", "BATON_TIMEZONE");
    if (written[0] != 0 && given != nullptr && place[0] == '-' && !zone_names_match(written, given)) {
        command_complain("--cron names the time zone %s, and --timezone names %.100s: remove one", written, given);
        return false;
    }
    if (written[0] != 0) {
        return load_zone(naming, written, place_of(options->spec.cron, "--cron", "BATON_CRON"));
    }
    if (given != nullptr || naming->timetable.every_s != 0) {
        return load_zone(naming, given != nullptr ? given : "UTC", place);
    }
    char name[ZONE_NAME_BYTES];
    char why[WHY_BYTES];
    if (!cron_zone_name(name, &place, why, sizeof why)) {
        command_complain("%s; give --timezone", why);
        return false;
    }
    return load_zone(naming, name, place);
}

static bool open_timetable(struct naming *naming, const struct run_options *options)
{
    char zone_name[ZONE_NAME_BYTES] = "";
    char why[WHY_BYTES];
    struct timetable *timetable = &naming->timetable;
    if (options->spec.every != nullptr && !timetable_parse_every(options->spec.every, timetable, why, sizeof why)) {
        command_complain("%s: %s", place_of(options->spec.every, "--every", "BATON_EVERY"), why);
        return false;
    }
    if (options->spec.cron != nullptr && !timetable_parse(options->spec.cron, timetable, zone_name, why, sizeof why)) {
        command_complain("%s \"%.200s\": %s", place_of(options->spec.cron, "--cron", "BATON_CRON"), options->spec.cron,
                         why);
        return false;
    }
    timetable->zone = &naming->zone;
    bool is_cron = timetable->every_s == 0;
    naming->declaration = (struct baton_timetable){
        .cron = is_cron ? options->spec.cron : nullptr,
        .timezone = is_cron && zone_name[0] == 0 ? naming->zone.name : nullptr,
        .every_ms = (uint64_t)timetable->every_s * CLOCK_SECOND_MS,
        .window_ms = options->spec.window_ms,
        .max_attempts = options->spec.attempts,
        .retry_delay_ms = options->spec.retry_delay_ms,
    };
    if (is_cron && options->spec.every != nullptr) {
        naming->declaration.cron = cron_spell(&timetable->cron, naming->rewritten_cron);
    }
    return open_zone(naming, options, zone_name);
}

bool naming_load_timetable(const struct baton_timetable *declaration, struct timetable *timetable, struct zone *zone)
{
    char written[ZONE_NAME_BYTES];
    char why[WHY_BYTES];
    *timetable = (struct timetable){.every_s = (int64_t)(declaration->every_ms / CLOCK_SECOND_MS)};
    if (declaration->cron == nullptr) {
        return timetable->every_s != 0;
    }
    if (!timetable_parse(declaration->cron, timetable, written, why, sizeof why)) {
        return false;
    }
    const char *name = written[0] != 0 || declaration->timezone == nullptr ? written : declaration->timezone;
    timetable->zone = zone;
    return zone_make(zone, name, (int64_t)(clock_wall_ms() / CLOCK_SECOND_MS), why, sizeof why);
}

/* ---- the firing ---- */

int64_t naming_next_firing_ms(const struct naming *naming, const struct firing *firing, int64_t now_ms)
{
    return timetable_next_ms(&naming->timetable, MAX(firing->planned_ms, now_ms) / CLOCK_SECOND_MS);
}

static bool repeats(const struct timetable *timetable)
{
    return !timetable_is_manual(timetable) && !timetable_is_at(timetable);
}

/* Returns the end of the window if --window is not given. */
static int64_t default_window_end_ms(const struct naming *naming, const struct firing *firing, bool is_instant,
                                     int64_t now_ms)
{
    if (!is_instant) {
        return now_ms + CLOCK_HOUR_MS; /* the same window that the service gives a trigger */
    }
    if (!repeats(&naming->timetable)) {
        return firing->planned_ms + TIMETABLE_AT_WINDOW_MS;
    }
    int64_t planned_s = firing->planned_ms / CLOCK_SECOND_MS;
    int64_t end_ms = timetable_next_ms(&naming->timetable, planned_s);
    bool is_planned = timetable_fires_at(&naming->timetable, planned_s);
    return is_planned || end_ms > now_ms + UNPLANNED_WINDOW_MS ? end_ms : now_ms + UNPLANNED_WINDOW_MS;
}

/* Returns the firing's `outage_end_ms`. Cron starts the line again at the next firing, so a longer wait would let the
 * processes pile up. A line that only looks for triggers may be started at any rate, so it doesn't wait at all. A
 * standby follows wait_table.h alone. */
static int64_t outage_end_ms(const struct naming *naming, const struct firing *firing, int64_t now_ms)
{
    if (firing->rules.stands_by || naming->awaits_trigger || timetable_is_manual(&naming->timetable)) {
        return 0;
    }
    int64_t end_ms = firing->rules.has_window ? firing->window_end_ms : now_ms + OUTAGE_WAIT_MS;
    return MIN(end_ms, naming_next_firing_ms(naming, firing, now_ms));
}

static void complain_of_no_firing(const struct spec *spec)
{
    if (spec->every != nullptr) {
        command_complain("%s \"%.200s\": it starts more than 12 years ahead",
                         place_of(spec->every, "--every", "BATON_EVERY"), spec->every);
    } else {
        command_complain("%s \"%.200s\": it never fires", place_of(spec->cron, "--cron", "BATON_CRON"), spec->cron);
    }
}

static bool place_in_time(struct naming *naming, struct firing *firing, const struct run_options *options)
{
    int64_t now_ms = (int64_t)clock_wall_ms();
    int64_t planned_s = 0;
    naming->is_by_clock = firing->name[0] == 0;
    if (naming->is_by_clock &&
        cron_zone_mark_dst(&naming->timetable, options->spec.cron, now_ms / CLOCK_SECOND_MS, naming->rewritten_cron)) {
        naming->declaration.cron = naming->rewritten_cron;
    }
    naming->awaits_trigger = naming->is_by_clock && !timetable_name(&naming->timetable, now_ms, &planned_s);
    if (timetable_never_fires(&naming->timetable, now_ms / CLOCK_SECOND_MS) ||
        (naming->awaits_trigger && naming->timetable.cron.kind == CRON_REPEATING)) {
        complain_of_no_firing(&options->spec);
        return false;
    }
    naming->is_by_clock = naming->is_by_clock && !naming->awaits_trigger;
    /* The open trigger may be a rerun, which the service grants only to a request that accepts reruns. */
    firing->is_rerun = naming->awaits_trigger;
    firing->rules.skips_overlap = firing->rules.skips_overlap && !naming->awaits_trigger;
    if (naming->is_by_clock) {
        clock_format_s(planned_s, firing->name);
    }
    bool is_instant = datetime_parse(firing->name, &planned_s);
    firing->planned_ms = is_instant ? planned_s * CLOCK_SECOND_MS : now_ms;
    firing->due_ms = MAX(firing->planned_ms, now_ms);
    firing->window_end_ms = options->spec.window_ms != 0 ? firing->planned_ms + (int64_t)options->spec.window_ms
                                                         : default_window_end_ms(naming, firing, is_instant, now_ms);
    firing->last_start_ms = firing->window_end_ms;
    firing->outage_end_ms = outage_end_ms(naming, firing, now_ms);
    return true;
}

bool naming_open(struct naming *naming, struct firing *firing, const struct run_options *options)
{
    char instant[CLOCK_TEXT_BYTES];
    const char *name = occurrence_expand(options->occurrence, instant);
    *firing = (struct firing){
        .rules = {.has_timetable = run_options_have_timetable(options),
                  .has_window = options->spec.window_ms != 0,
                  .stands_by = options->standby,
                  .has_own_key = options->key != nullptr,
                  .is_participant = options->spec.is_rolling,
                  .has_constraints = spec_has_constraints(&options->spec),
                  .has_checks = spec_has_checks(&options->spec),
                  .has_stage = spec_has_stage(&options->spec),
                  .reports_stage = options->spec.stage != nullptr,
                  .skips_overlap = spec_skips_overlap(&options->spec),
                  .attempts = options->spec.attempts,
                  .retry_delay_ms = options->spec.retry_delay_ms,
                  .wait_ms = options->spec.wait_ms},
        .seed = random_below(UINT64_MAX),
        .planned_ms = (int64_t)clock_wall_ms(),
        .window_end_ms = INT64_MAX,
        .last_start_ms = INT64_MAX,
    };
    if (name != nullptr && strcmp(name, BATON_FIRING) != 0) {
        (void)snprintf(firing->name, sizeof firing->name, "%s", name);
    }
    return !firing->rules.has_timetable || (open_timetable(naming, options) && place_in_time(naming, firing, options));
}
