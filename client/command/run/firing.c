#include "command/run/firing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "command/run/cron_zone.h"
#include "command/run/occurrence.h"
#include "common/errors.h"

enum {
    WHY_BYTES = 400,
    ON_TIME_MS = 2000,
    UNPLANNED_WINDOW_MS = 60000, /* at least, for an instant of an expression that has been replaced */
};

/* ---- the timetable ---- */

/* The option, or its variable if `value` came from there. */
static const char *place_of(const char *value, const char *option, const char *variable)
{
    return value == getenv(variable) ? variable : option;
}

static bool load_zone(struct firing *firing, const char *name, const char *place)
{
    char why[WHY_BYTES];
    if (!zone_make(&firing->zone, name, (int64_t)(run_wall_ms() / RUN_SECOND_MS), why, sizeof why)) {
        command_complain("%s: %s", place, why);
        return false;
    }
    return true;
}

/* `written`: the zone in front of the expression, or "". */
static bool open_zone(struct firing *firing, const struct run_options *options, const char *written)
{
    const char *given = options->timezone;
    const char *place = place_of(given, "--timezone", "BATON_TIMEZONE");
    if (written[0] != 0 && given != NULL && place[0] == '-' && strcasecmp(written, given) != 0) {
        command_complain("--cron names the time zone %s, and --timezone names %.100s: remove one", written, given);
        return false;
    }
    if (written[0] != 0) {
        return load_zone(firing, written, place_of(options->cron, "--cron", "BATON_CRON"));
    }
    if (given != NULL || firing->timetable.every_s != 0) {
        return load_zone(firing, given != NULL ? given : "UTC", place);
    }
    char name[ZONE_NAME_BYTES];
    char why[WHY_BYTES];
    if (!cron_zone_name(name, &place, why, sizeof why)) {
        command_complain("%s; give --timezone", why);
        return false;
    }
    return load_zone(firing, name, place);
}

static bool open_timetable(struct firing *firing, const struct run_options *options)
{
    char zone_name[ZONE_NAME_BYTES] = "";
    char why[WHY_BYTES];
    struct timetable *timetable = &firing->timetable;
    if (options->every != NULL && !timetable_parse_every(options->every, timetable, why, sizeof why)) {
        command_complain("%s: %s", place_of(options->every, "--every", "BATON_EVERY"), why);
        return false;
    }
    if (options->cron != NULL && !timetable_parse(options->cron, timetable, zone_name, why, sizeof why)) {
        command_complain("%s \"%.200s\": %s", place_of(options->cron, "--cron", "BATON_CRON"), options->cron, why);
        return false;
    }
    timetable->zone = &firing->zone;
    bool is_cron = timetable->every_s == 0;
    firing->declaration = (struct baton_timetable){
        .cron = is_cron ? options->cron : NULL,
        .timezone = is_cron && zone_name[0] == 0 ? firing->zone.name : NULL,
        .every_ms = (uint64_t)timetable->every_s * RUN_SECOND_MS,
        .window_ms = options->window_ms,
        .max_attempts = options->attempts,
        .retry_delay_ms = options->retry_delay_ms,
    };
    return open_zone(firing, options, zone_name);
}

/* ---- the firing ---- */

static int64_t next_firing_ms(const struct firing *firing, int64_t after_s)
{
    int64_t next_s = 0;
    return timetable_next(&firing->timetable, after_s, &next_s) ? next_s * RUN_SECOND_MS : INT64_MAX;
}

/* Where the window ends without --window. */
static int64_t default_window_end_ms(const struct firing *firing, bool is_instant, int64_t now_ms)
{
    if (!is_instant) {
        return now_ms + RUN_HOUR_MS; /* as the service has it for a trigger */
    }
    int64_t planned_s = firing->planned_ms / RUN_SECOND_MS;
    int64_t end_ms = next_firing_ms(firing, planned_s);
    bool is_planned = timetable_fires_at(&firing->timetable, planned_s);
    return is_planned || end_ms > now_ms + UNPLANNED_WINDOW_MS ? end_ms : now_ms + UNPLANNED_WINDOW_MS;
}

static bool place_in_time(struct firing *firing, const struct run_options *options)
{
    int64_t now_ms = (int64_t)run_wall_ms();
    int64_t planned_s = 0;
    firing->is_by_clock = firing->name[0] == 0;
    if (firing->is_by_clock &&
        cron_zone_mark_dst(&firing->timetable, options->cron, now_ms / RUN_SECOND_MS, firing->marked_cron)) {
        firing->declaration.cron = firing->marked_cron;
    }
    if (next_firing_ms(firing, now_ms / RUN_SECOND_MS) == INT64_MAX ||
        (firing->is_by_clock && !timetable_name(&firing->timetable, now_ms, &planned_s))) {
        command_complain("%s \"%.200s\": it never fires", place_of(options->cron, "--cron", "BATON_CRON"),
                         options->cron);
        return false;
    }
    if (firing->is_by_clock) {
        run_time_format_s(planned_s, firing->name);
    }
    bool is_instant = run_time_parse(firing->name, &planned_s);
    firing->planned_ms = is_instant ? planned_s * RUN_SECOND_MS : now_ms;
    firing->window_end_ms = options->window_ms != 0 ? firing->planned_ms + (int64_t)options->window_ms
                                                    : default_window_end_ms(firing, is_instant, now_ms);
    firing->last_start_ms = firing->window_end_ms;
    return true;
}

bool firing_open(struct firing *firing, const struct run_options *options)
{
    char instant[RUN_TIME_BYTES];
    const char *name = occurrence_expand(options->occurrence, instant);
    *firing = (struct firing){
        .has_timetable = run_options_have_timetable(options), .window_end_ms = INT64_MAX, .last_start_ms = INT64_MAX};
    if (name != NULL && strcmp(name, BATON_FIRING) != 0) {
        (void)snprintf(firing->name, sizeof firing->name, "%s", name);
    }
    return !firing->has_timetable || (open_timetable(firing, options) && place_in_time(firing, options));
}

const char *firing_name(const struct firing *firing)
{
    return firing->name[0] != 0 ? firing->name : NULL;
}

static uint64_t left_until(int64_t at_ms)
{
    int64_t left_ms = at_ms - (int64_t)run_wall_ms();
    return left_ms > 0 ? (uint64_t)left_ms : 0;
}

uint64_t firing_left_ms(const struct firing *firing)
{
    return left_until(firing->last_start_ms);
}

uint64_t firing_window_left_ms(const struct firing *firing)
{
    return left_until(firing->window_end_ms);
}

int64_t firing_age_ms(const struct firing *firing)
{
    return (int64_t)run_wall_ms() - firing->planned_ms;
}

uint64_t firing_spread_ms(const struct firing *firing, const char *schedule, const char *holder)
{
    if (!firing->is_by_clock || llabs(firing_age_ms(firing)) > ON_TIME_MS) {
        return 0;
    }
    uint64_t most_ms = firing_left_ms(firing) / 4;
    return firing_times_draw_ms(holder, schedule, firing->name,
                                most_ms < FIRING_SPREAD_MS ? most_ms : FIRING_SPREAD_MS);
}
