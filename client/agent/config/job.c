/* Reads one job: its schedule id, its timetable and its time zone. Also checks that its durations fit together.
 *
 * The *margin* is a reserve that is added to the job's estimated run time. */
#include <search.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "agent/config/loader.h"
#include "base/run_defaults.h"
#include "shared/time/duration.h"
#include "shared/time/week_step.h"

enum { HALF_YEAR_S = 183 * 86400 };

static int compare_texts(const void *a, const void *b)
{
    return strcmp(((const struct value *)a)->text, ((const struct value *)b)->text);
}

bool job_is_defined(const struct loader *loader, const char *id)
{
    return tfind(&(struct value){.text = (char *)id}, &loader->schedules, compare_texts) != nullptr;
}

static bool register_id(struct loader *loader, const struct value *value, const char *id)
{
    if (value_is_null(value)) {
        loader_warn(loader, value->place, "%s: the job is named \"%s\": quote the name if that is meant", value->key,
                    id);
    }
    const struct value *const *first = tsearch(value, &loader->schedules, compare_texts);
    if (first != nullptr && (*first)->place.file != value->place.file) {
        loader->is_id_taken = true;
        loader->line_error = "another file has a job with its id";
        return loader_fail(loader, value->place, "the name \"%.60s\" already has a job, in %s:%d: rename one of them",
                           id, (*first)->place.file, (*first)->place.line);
    }
    if (first != nullptr && *first != value) {
        return loader_fail(loader, value->place,
                           "the name \"%.60s\" already has a job, in line %d: two jobs of one name would take each "
                           "other's firings",
                           id, (*first)->place.line);
    }
    return first != nullptr;
}

static bool read_spec(struct loader *loader, const struct value *mapping, const struct value *defaults,
                      struct config_job *job)
{
    const struct value *id = keys_get(mapping, key_find(spec_keys, "job"));
    if (id == nullptr) {
        return loader_fail(loader, mapping->place, "\"job\" or \"schedule\" is missing");
    }
    if (!variables_read(loader, &job->environment, value_get(mapping, "environment")) ||
        !job_keys_read(loader, mapping, defaults, job) || !register_id(loader, id, job->spec.id)) {
        return false;
    }
    const struct value *after = value_or_default(mapping, defaults, "after");
    job->after_line = after != nullptr ? after->place.line : 0;
    /* In a file, `kill_after: 0` selects the default. */
    job->spec.has_kill_after = job->spec.kill_after_ms != 0;
    struct spec_reader reader = job_keys_reader(loader, job);
    reader.label = "hosts";
    job->schedule = spec_complete(&reader, &job->spec, loader->config->holder);
    return job->schedule != nullptr ||
           loader_fail(loader, value_or_default(mapping, defaults, reader.label)->place, "%s", reader.why);
}

bool config_job_catches_up(const struct config_job *job)
{
    return job->spec.makes_up || job->spec.is_rolling || timetable_is_at(&job->timetable);
}

bool config_job_follows_cluster_clock(const struct config_job *job)
{
    return job->spec.is_rolling || job->spec.window_ms != 0;
}

bool job_check_times(struct loader *loader, struct config_job *job)
{
    struct spec *spec = &job->spec;
    const struct place place = {job->file->path, job->line};
    if (spec->window_ms == 0 && timetable_is_at(&job->timetable)) {
        spec->window_ms = TIMETABLE_AT_WINDOW_MS;
    }
    /* If the job has no window and the default margin, treat the margin as not given. The margin in the policy that the
     * service stores for this schedule then applies. */
    spec->has_margin = spec->window_ms != 0 || spec->margin_ms != RUN_MARGIN_MS;
    uint64_t least_ms = spec_least_ttl_ms(spec);
    uint64_t expected_ms = spec->estimate_ms + spec->margin_ms;
    job->needs_ms = expected_ms > least_ms ? expected_ms : least_ms;
    if (spec->window_ms != 0 && job->needs_ms + spec->jitter_ms > spec->window_ms) {
        return loader_fail(loader, place,
                           "job \"%.60s\" could never start: with estimate, margin, jitter and the time to stop it, "
                           "it needs %s, and the window is %s",
                           spec->id, DURATION_TEXT(job->needs_ms + spec->jitter_ms), DURATION_TEXT(spec->window_ms));
    }
    if (spec->ttl_ms != 0 && job->needs_ms > spec->ttl_ms) {
        return loader_fail(
            loader, place,
            "job \"%.60s\": with estimate, margin and the time to stop it, it needs %s, and the ttl is %s", spec->id,
            DURATION_TEXT(job->needs_ms), DURATION_TEXT(spec->ttl_ms));
    }
    if (spec->ttl_ms == 0 && (spec->window_ms == 0 || spec->is_rolling) && spec->estimate_ms != 0 &&
        spec->kill_after_ms != 0 && expected_ms < least_ms) {
        return loader_fail(loader, place,
                           "job \"%.60s\": with the time to stop it, its lock has to last %s, and estimate and "
                           "margin are %s: give it a ttl",
                           spec->id, DURATION_TEXT(least_ms), DURATION_TEXT(expected_ms));
    }
    return !spec->makes_up || spec->window_ms != 0 ||
           loader_fail(loader, place,
                       "job \"%.60s\": misfire: run needs a window, the time within which a late firing may start",
                       spec->id);
}

/* Returns the time zone `name` from the configuration's cache, or NULL. `source` is the value that names the zone, and
 * is used only for messages. */
static const struct zone *zone_load(struct loader *loader, const char *name, const struct value *source)
{
    struct zone_cache *zones = &loader->config->zones;
    const struct zone_cache_entry *newest = zones->newest;
    char why[256];
    const struct zone *zone = zone_cache_get(zones, name, loader->now_s, why, sizeof why);
    if (zone == nullptr && source != nullptr) {
        (void)loader_fail(loader, source->place, "%s: %s", source->key, why);
    } else if (source != nullptr && zones->newest != newest && strcasecmp(name, "localtime") == 0) {
        loader_warn(loader, source->place,
                    "%s: localtime is each host's own zone, so hosts that differ each run the job: name the zone, as "
                    "in Europe/Berlin",
                    source->key);
    }
    return zone;
}

/* Sets the timetable's time zone: the one in the cron expression (`cron_zone`), else the job's `timezone`, else that of
 * the defaults, else UTC. */
static bool read_zone(struct loader *loader, const struct value *mapping, const struct value *defaults,
                      const char *cron_zone, struct config_job *job)
{
    const struct value *own = value_get(mapping, "timezone");
    bool is_in_cron = cron_zone[0] != 0;
    if (is_in_cron && own != nullptr && !zone_names_match(cron_zone, own->text)) {
        return loader_fail(loader, own->place, "timezone: \"%.60s\" contradicts \"%s\" in cron: remove one of them",
                           own->text, cron_zone);
    }
    const struct value *source = value_or_default(mapping, defaults, is_in_cron ? "cron" : "timezone");
    const char *name = is_in_cron ? cron_zone : source != nullptr ? source->text : "UTC";
    struct timetable *timetable = &job->timetable;
    timetable->zone = zone_load(loader, name, source);
    if (timetable->zone == nullptr || timetable->every_s == 0 || source == nullptr) {
        return timetable->zone != nullptr;
    }
    /* Look at both halves of the year, so that the result does not change with daylight saving time. */
    if (zone_offset(timetable->zone, loader->now_s) % timetable->every_s == 0 &&
        zone_offset(timetable->zone, loader->now_s + HALF_YEAR_S) % timetable->every_s == 0) {
        return true;
    }
    static const char cause[] = "timezone does not move every, which counts in UTC: use cron for a local time, or set "
                                "timezone: UTC";
    if (own != nullptr && !job->is_crontab_line) {
        return job_refuse(loader, job, source->place, cause);
    }
    loader_warn(loader, source->place, "job \"%.60s\": %s", job->spec.id, cause);
    return true;
}

/* Makes a crontab line fire as it would under cron when daylight saving time begins or ends. Where that differs from
 * baton's own rule, CRON_DST_MARKER is added to the expression, so that the service computes the same firings. */
static bool mark_dst(struct loader *loader, struct config_job *job)
{
    char marked[TIMETABLE_TEXT_BYTES];
    if (!timetable_mark_dst(&job->timetable, job->spec.cron, loader->now_s, INT64_MAX, marked)) {
        return true;
    }
    job->spec.cron = client_arena_copy(&loader->config->arena, marked);
    return job->spec.cron != nullptr;
}

/* Stores a period that has a start, such as "2w from 2027-01-03 01:00", as a canonical expression in spec.cron. The
 * timetable is declared to the service, compared and inherited in that form. */
static bool spell_period(struct loader *loader, struct config_job *job)
{
    char text[CRON_SPELLED_BYTES];
    job->spec.every = nullptr;
    job->spec.cron = client_arena_copy(&loader->config->arena, cron_spell(&job->timetable.cron, text));
    return job->spec.cron != nullptr;
}

static bool read_timetable(struct loader *loader, const struct value *mapping, const struct value *defaults,
                           struct config_job *job)
{
    const struct value *cron = value_get(mapping, "cron");
    const struct value *every = value_get(mapping, "every");
    /* A job with `after` needs no timetable of its own: parents_resolve gives it the timetable of a job that `after`
     * names. */
    if (cron == nullptr && every == nullptr && job->spec.constraints.after != nullptr) {
        return value_get(mapping, "timezone") == nullptr || read_zone(loader, mapping, defaults, "", job);
    }
    if ((cron == nullptr) == (every == nullptr)) {
        return loader_fail(loader, cron != nullptr ? cron->place : mapping->place,
                           "job \"%.60s\" needs a timetable: either cron or every", job->spec.id);
    }
    const struct value *value = cron != nullptr ? cron : every;
    char cron_zone[ZONE_NAME_BYTES] = "";
    char why[256];
    if (cron != nullptr ? !timetable_parse(value->text, &job->timetable, cron_zone, why, sizeof why)
                        : !timetable_parse_every(value->text, &job->timetable, why, sizeof why)) {
        return loader_fail(loader, value->place, "%s: %s", value->key, why);
    }
    if (timetable_has_start(&job->timetable) && !spell_period(loader, job)) {
        return false;
    }
    if (!read_zone(loader, mapping, defaults, cron_zone, job) || (job->is_crontab_line && !mark_dst(loader, job))) {
        return false;
    }
    if (timetable_never_fires(&job->timetable, loader->now_s)) {
        loader->line_error = "its date never comes";
        return loader_fail(loader, value->place, "%s: \"%.60s\" never fires: there is no such day in the next 12 years",
                           value->key, value->text);
    }
    if (timetable_is_spent(&job->timetable, loader->now_s)) {
        loader_warn(loader, value->place, "cron: \"%.60s\" is in the past, so it will not fire again", value->text);
    }
    if (job->timetable.cron.may_be_quartz) {
        loader_warn(loader, value->place,
                    "cron: day 1 of the week is Monday here, and Sunday in Quartz: write its name, as in MON");
    }
    return true;
}

/* Warns that the job fires when either of its two day fields matches. If the expression has one weekday and seven
 * consecutive days, as in 8-14 * sun, the warning suggests the exact replacement (sun#2). Otherwise it gives an
 * example. */
static void warn_of_either_day(struct loader *loader, struct place place, const struct cron *cron)
{
    static const char *const names[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat"};
    char form[32] = "a form such as sun#2";
    int first_day = ffs((int)cron->days) - 1;
    int weekday = ffs((int)cron->weekdays) - 1;
    bool is_one_week = first_day >= 1 && first_day + 6 <= 28 && cron->days == 0x7fu << first_day;
    if (is_one_week && weekday >= 0 && cron->weekdays == 1u << weekday) {
        int offset = (first_day - 1) % 7;
        (void)snprintf(form, sizeof form, offset > 0 ? "%s#%d+%d" : "%s#%d", names[(weekday + 7 - offset) % 7],
                       (first_day + 6) / 7, offset);
    }
    loader_warn(loader, place,
                "cron: both day fields are restricted, so the job fires when either matches: write * as the day of the "
                "month and %s as the weekday, or add either_day: true if that is meant",
                form);
}

/* Warns of likely mistakes in the day fields of `cron`. A crontab line gets no warning for restricting both fields,
 * because cron too fires when either matches. */
static void warn_of_days(struct loader *loader, const struct value *cron, const struct value *either_day,
                         const struct config_job *job)
{
    struct week_step_job step = {.expression = cron->text,
                                 .sets_either_day = either_day != nullptr,
                                 .advice = job->is_crontab_line ? "write @every" : "replace cron with every:"};
    if (timetable_is_list(&job->timetable)) {
        step.advice = "move that expression to a job of its own, with every:";
    }
    char warning[WEEK_STEP_WARNING_BYTES];
    if (week_step_find_warning(&step, warning)) {
        loader_warn(loader, cron->place, "cron: %s", warning);
        return;
    }
    if (job->is_crontab_line || job->spec.means_either_day) {
        return;
    }
    struct timetable parts[TIMETABLE_PARTS];
    size_t count = timetable_split(&job->timetable, parts);
    for (size_t i = 0; i < count; i++) {
        if (parts[i].cron.either_day) {
            warn_of_either_day(loader, cron->place, &parts[i].cron);
            return;
        }
    }
}

struct config_job *job_read(struct loader *loader, struct value *mapping, const struct value *defaults,
                            const struct config_variable *variables, const char *crontab_command)
{
    struct config *config = loader->config;
    struct config_job job = {.file = loader->source,
                             .prefix = config->prefix,
                             .line = mapping->place.line,
                             .environment = variables,
                             .is_crontab_line = crontab_command != nullptr};
    if (!keys_check(loader, mapping, SCOPE_JOB) || !read_spec(loader, mapping, defaults, &job) ||
        !dropped_check_job(loader, mapping, defaults, &job) ||
        !limits_read_job(loader, value_or_default(mapping, defaults, "limit"), &job) ||
        !read_timetable(loader, mapping, defaults, &job) ||
        (job_has_timetable(&job) && !job_check_times(loader, &job)) ||
        !command_read(loader, mapping, defaults, crontab_command, &job) ||
        !exec_check_job(loader, mapping, defaults, &job)) {
        return nullptr;
    }
    const struct value *cron = value_get(mapping, "cron");
    if (cron != nullptr) {
        warn_of_days(loader, cron, value_or_default(mapping, defaults, "either_day"), &job);
    }
    struct config_job *jobs = array_grow(config->jobs, config->job_count, sizeof job);
    if (jobs == nullptr) {
        return nullptr;
    }
    config->jobs = jobs;
    jobs[config->job_count] = job;
    return &jobs[config->job_count++];
}
