/* The CronJob controller names a Job CRONJOB-MINUTES, where MINUTES is the planned time in minutes since 1970. A pod
 * cannot see who created its Job, and people also put numbers on manual Jobs (x-manual-1, x-20261226, x-1798253327). So
 * a Job counts as scheduled only if its number is a plausible time. */
#include "run/kubernetes_job.h"

#include <stdlib.h>
#include <string.h>

#include "run/naming.h"
#include "run/occurrence/cron_zone.h"
#include "shared/system/errors.h"

enum {
    MINUTE_S = 60,
    AHEAD_MINUTES = 60,           /* the node's clock may be behind the controller's */
    LATE_MINUTES = 366 * 24 * 60, /* a Job may be suspended, or start long after a missed firing */
    NAME_BYTES = 63,              /* the longest Job name, which must fit into a label value */
    REPEATED_S = 2 * 3600,        /* the most that clocks go back by */
    WHY_BYTES = 400,
};

static bool is_job_name(const char *name)
{
    size_t length = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-.");
    return length > 0 && length <= NAME_BYTES && name[length] == 0;
}

/* Reads the planned time from a Job's name. Returns false for a manual Job. */
static bool planned_time(const char *name, int64_t *planned_s)
{
    const char *dash = strrchr(name, '-');
    if (dash == nullptr || dash[1] < '1' || dash[1] > '9') {
        return false;
    }
    char *end;
    long long minutes = strtoll(dash + 1, &end, 10);
    long long now_minutes = (long long)(clock_wall_ms() / CLOCK_SECOND_MS / MINUTE_S);
    if (*end != 0 || minutes > now_minutes + AHEAD_MINUTES || minutes < now_minutes - LATE_MINUTES) {
        return false;
    }
    *planned_s = minutes * MINUTE_S;
    return true;
}

/* Whether the timetable fires at `at_s`, and cron would not repeat that firing if the clocks went back. */
static bool fires_once(const struct timetable *timetable, int64_t at_s)
{
    struct timetable parts[TIMETABLE_PARTS];
    size_t count = timetable_split(timetable, parts);
    for (size_t i = 0; i < count; i++) {
        if (parts[i].cron.is_wildcard && timetable_fires_at(&parts[i], at_s)) {
            return false;
        }
    }
    return timetable->every_s == 0 && timetable_fires_at(timetable, at_s);
}

/* Returns the firing of a Job that is planned for `planned_s`. When the clocks go back, Kubernetes creates two Jobs for
 * one local time. `naming_open` reports an invalid timetable or zone later. */
static int64_t firing_of(struct run_options *options, int64_t planned_s)
{
    struct spec *spec = &options->spec;
    struct baton_timetable declaration = {.cron = spec->cron, .timezone = spec->timezone};
    char default_zone[ZONE_NAME_BYTES];
    char why[WHY_BYTES];
    const char *source;
    if (spec->cron != nullptr && spec->timezone == nullptr && cron_zone_name(default_zone, &source, why, sizeof why)) {
        declaration.timezone = default_zone;
    }
    struct timetable timetable;
    struct zone zone;
    if (!naming_load_timetable(&declaration, &timetable, &zone)) {
        return planned_s;
    }
    int64_t first_s = zone_instant(&zone, planned_s + zone_offset(&zone, planned_s));
    if (!fires_once(&timetable, first_s)) {
        return planned_s;
    }
    /* `0 0-23 * * *` fires in both hours unless it is marked, and the service would record the second as missed. */
    bool goes_back = zone_offset(&zone, first_s + REPEATED_S) < zone_offset(&zone, first_s);
    if (goes_back && !timetable_has_fixed_times(&timetable, first_s) &&
        timetable_mark_dst(&timetable, spec->cron, first_s, first_s + REPEATED_S, options->kubernetes_cron)) {
        spec->cron = options->kubernetes_cron;
    }
    return first_s;
}

/* Drops all options about firings. A manual Job has the same command line as the scheduled ones, but must run without
 * using up one of their firings. */
static void take_plain_lock(struct run_options *options)
{
    struct spec *spec = &options->spec;
    options->occurrence = spec->cron = spec->every = spec->timezone = nullptr;
    options->standby = options->keeps_timetable = spec->has_window = spec->has_attempts = false;
    spec->retry_delay_ms = spec->retry > 0 ? spec->retry_delay_ms : 0;
}

bool kubernetes_job_apply(struct run_options *options)
{
    const char *name = options->kubernetes_job;
    if (name == nullptr) {
        return true;
    }
    if (!is_job_name(name)) {
        command_complain("--kubernetes-job \"%.100s\" is not the name of a Job: set BATON_KUBERNETES_JOB from the pod "
                         "label job-name",
                         name);
        return false;
    }
    if (options->occurrence != nullptr) {
        command_complain("--kubernetes-job and --occurrence both name the firing: remove one");
        return false;
    }
    int64_t planned_s = 0;
    if (planned_time(name, &planned_s)) {
        clock_format_s(firing_of(options, planned_s), options->kubernetes_firing);
        options->occurrence = options->kubernetes_firing;
    } else {
        take_plain_lock(options);
    }
    return true;
}
