/* The jobs of a configuration. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/config/config_reader.h"
#include "baton.h"
#include "common/run_defaults.h"
#include "job/job.h"
#include "time/duration.h"

enum { HOUR_MS = 3600000, WEEK_MS = 7 * 24 * HOUR_MS, RETRY_MAX = 100, ATTEMPTS_MAX = 100 };

/* ---- one value ---- */

/* A value of a job: its own, or the default's. `text` is NULL when there is neither. */
struct setting {
    const char *key;
    const char *text;
    int line;
};

static struct setting setting_get(struct reader *reader, int job, const char *key, const char *own,
                                  const char *fallback)
{
    int node = own != NULL || fallback == NULL ? job : reader->defaults;
    return (struct setting){key, own != NULL ? own : fallback, outline_line(&reader->outline, node, key)};
}

static const struct config_raw_job *defaults_of(const struct reader *reader)
{
    static const struct config_raw_job none;
    return reader->config->raw->defaults != NULL ? reader->config->raw->defaults : &none;
}

static bool read_duration(struct reader *reader, struct setting setting, uint64_t *ms)
{
    if (setting.text == NULL || duration_parse(setting.text, ms)) {
        return true;
    }
    return config_complain(reader, setting.line, "%s: \"%.60s\" isn't a duration, such as 90s, 10m or 1h30m",
                           setting.key, setting.text);
}

static bool read_count(struct reader *reader, struct setting setting, unsigned least, unsigned most, uint64_t *count)
{
    if (setting.text == NULL) {
        return true;
    }
    char *end;
    errno = 0;
    *count = strtoul(setting.text, &end, 10);
    if (!isdigit((unsigned char)setting.text[0]) || *end != 0 || errno != 0 || *count < least || *count > most) {
        return config_complain(reader, setting.line, "%s: \"%.60s\" isn't a number from %u to %u", setting.key,
                               setting.text, least, most);
    }
    return true;
}

static bool read_misfire(struct reader *reader, struct setting setting, bool *makes_up)
{
    *makes_up = setting.text != NULL && strcmp(setting.text, "run") == 0;
    if (setting.text == NULL || *makes_up || strcmp(setting.text, "skip") == 0) {
        return true;
    }
    return config_complain(reader, setting.line, "misfire: \"%.60s\" is neither skip nor run", setting.text);
}

static bool read_zone(struct reader *reader, struct setting setting, const struct zone **found)
{
    struct config *config = reader->config;
    const char *name = setting.text != NULL ? setting.text : "UTC";
    for (int i = 0; i < config->zone_count; i++) {
        if (strcasecmp(config->zones[i]->name, name) == 0) {
            *found = config->zones[i];
            return true;
        }
    }
    char why[256];
    struct zone *zone = malloc(sizeof *zone);
    if (zone == NULL || !zone_make(zone, name, reader->now_s, why, sizeof why)) {
        const char *reason = zone == NULL ? "out of memory" : why;
        free(zone);
        return config_complain(reader, setting.line, "%s: %s", setting.key, reason);
    }
    if (strcasecmp(name, "localtime") == 0) {
        config_warn(
            reader, setting.line,
            "%s: localtime is each host's own zone, so hosts that differ each run the job: name the zone, as in "
            "Europe/Berlin",
            setting.key);
    }
    config->zones[config->zone_count++] = zone;
    *found = zone;
    return true;
}

/* ---- one job ---- */

static bool read_schedule(struct reader *reader, int node, int index)
{
    const char *name = reader->config->jobs[index].schedule;
    int line = outline_line(&reader->outline, node, "schedule");
    bool is_name = isalnum((unsigned char)name[0]) && strlen(name) <= BATON_NAME_MAX;
    for (const char *at = name; *at != 0; at++) {
        is_name = is_name && (unsigned char)*at < 128 && (isalnum((unsigned char)*at) || strchr("._:@~-", *at) != NULL);
    }
    if (!is_name) {
        return config_complain(
            reader, line,
            "schedule: \"%.60s\" isn't 1 to 256 of A-Z a-z 0-9 . _ : @ ~ - starting with a letter or digit", name);
    }
    if (outline_is_null(&reader->outline, outline_get(&reader->outline, node, "schedule"))) {
        config_warn(reader, line, "schedule: the schedule is named \"%s\": quote the name if that is meant", name);
    }
    for (int i = 0; i < index; i++) {
        if (strcmp(reader->config->jobs[i].schedule, name) == 0) {
            int other = outline_line(&reader->outline, outline_item(&reader->outline, reader->jobs, i), "schedule");
            return config_complain(
                reader, line,
                "schedule \"%.60s\" already has a job, in line %d: two jobs of one schedule would take each "
                "other's firings",
                name, config_line(reader, other));
        }
    }
    return true;
}

/* The zone in the expression, else the job's, else the default. A period counts from 1970 in UTC whatever the zone is. */
static bool read_job_zone(struct reader *reader, int node, const struct config_raw_job *raw, const char *cron_zone,
                          struct timetable *timetable)
{
    struct setting zone = setting_get(reader, node, "timezone", raw->timezone, defaults_of(reader)->timezone);
    if (cron_zone[0] != 0 && raw->timezone != NULL && strcasecmp(cron_zone, raw->timezone) != 0) {
        return config_complain(reader, zone.line, "timezone: \"%.60s\" contradicts \"%s\" in cron: remove one of them",
                               raw->timezone, cron_zone);
    }
    if (cron_zone[0] != 0) {
        zone = (struct setting){"cron", cron_zone, outline_line(&reader->outline, node, "cron")};
    }
    if (!read_zone(reader, zone, &timetable->zone)) {
        return false;
    }
    bool is_own = (raw->timezone != NULL || cron_zone[0] != 0) && strcasecmp(zone.text, "UTC") != 0;
    if (timetable->every_s != 0 && (is_own || zone_offset(timetable->zone, reader->now_s) % timetable->every_s != 0)) {
        config_warn(reader, zone.line,
                    "job \"%.60s\": timezone does not move every, which is aligned to 1970-01-01T00:00:00Z: use a cron "
                    "expression for a local time",
                    raw->schedule);
    }
    return true;
}

static bool read_timetable(struct reader *reader, int node, const struct config_raw_job *raw,
                           struct timetable *timetable)
{
    if ((raw->cron == NULL) == (raw->every == NULL)) {
        return config_complain(reader, outline_line(&reader->outline, node, "cron"),
                               "job \"%.60s\" needs a timetable: either cron or every", raw->schedule);
    }
    const char *key = raw->cron != NULL ? "cron" : "every";
    int line = outline_line(&reader->outline, node, key);
    char cron_zone[ZONE_NAME_BYTES] = "";
    char why[256];
    if (raw->cron != NULL ? !timetable_parse(raw->cron, timetable, cron_zone, why, sizeof why)
                          : !timetable_parse_every(raw->every, timetable, why, sizeof why)) {
        return config_complain(reader, line, "%s: %s", key, why);
    }
    if (!read_job_zone(reader, node, raw, cron_zone, timetable)) {
        return false;
    }
    int64_t next_s;
    if (raw->cron != NULL && !timetable_next(timetable, reader->now_s, &next_s)) {
        return config_complain(reader, line, "cron: \"%.60s\" never fires: there is no such day in the next 12 years",
                               raw->cron);
    }
    if (timetable->cron.may_be_quartz) {
        config_warn(reader, line,
                    "cron: day 1 of the week is Monday here, and Sunday in Quartz: write its name, as in MON");
    }
    return true;
}

/* The shortest lock under which `baton run` can still stop a command in time: run.h. */
static uint64_t least_lock_ms(const struct config_job *job)
{
    return job->kill_after_ms != 0 ? 2 * (job->kill_after_ms + JOB_REAP_MS) : 4 * JOB_REAP_MS;
}

/* `line`: the job's. */
static bool check_lengths(struct reader *reader, const struct config_job *job, int line)
{
    const uint64_t all[] = {job->window_ms, job->ttl_ms,        job->estimate_ms,    job->margin_ms, job->jitter_ms,
                            job->wait_ms,   job->kill_after_ms, job->retry_delay_ms, job->drain_ms};
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        if (all[i] > WEEK_MS) {
            return config_complain(reader, line, "job \"%.60s\": locks and durations are limited to 7d", job->schedule);
        }
    }
    if (job->wait_ms > HOUR_MS) {
        return config_complain(reader, line, "job \"%.60s\": the service limits waiting to 1h", job->schedule);
    }
    return true;
}

/* What has to fit into what. */
static bool check_times(struct reader *reader, struct config_job *job, int line)
{
    char needs[32];
    char has[32];
    uint64_t least_ms = least_lock_ms(job);
    job->needs_ms = job->estimate_ms + job->margin_ms > least_ms ? job->estimate_ms + job->margin_ms : least_ms;
    if (job->window_ms != 0 && job->needs_ms + job->jitter_ms > job->window_ms) {
        duration_format(job->needs_ms + job->jitter_ms, needs, sizeof needs);
        duration_format(job->window_ms, has, sizeof has);
        return config_complain(
            reader, line,
            "job \"%.60s\" could never start: with estimate, margin, jitter and the time to stop it, "
            "it needs %s, and the window is %s",
            job->schedule, needs, has);
    }
    if (job->ttl_ms != 0 && job->needs_ms > job->ttl_ms) {
        duration_format(job->needs_ms, needs, sizeof needs);
        duration_format(job->ttl_ms, has, sizeof has);
        return config_complain(
            reader, line,
            "job \"%.60s\": with estimate, margin and the time to stop it, it needs %s, and the ttl is %s",
            job->schedule, needs, has);
    }
    if (job->ttl_ms == 0 && job->window_ms == 0 && job->estimate_ms != 0 && job->kill_after_ms != 0 &&
        job->estimate_ms + job->margin_ms < least_ms) {
        duration_format(least_ms, needs, sizeof needs);
        duration_format(job->estimate_ms + job->margin_ms, has, sizeof has);
        return config_complain(reader, line,
                               "job \"%.60s\": with the time to stop it, its lock has to last %s, and estimate and "
                               "margin are %s: give it a ttl",
                               job->schedule, needs, has);
    }
    if (job->makes_up && job->window_ms == 0) {
        return config_complain(
            reader, line, "job \"%.60s\": misfire: run needs a window, the time within which a late firing may start",
            job->schedule);
    }
    return true;
}

static bool read_counts(struct reader *reader, int node, const struct config_raw_job *raw, struct config_job *job)
{
    const struct config_raw_job *defaults = defaults_of(reader);
    job->attempts = 1;
    return read_count(reader, setting_get(reader, node, "retry", raw->retry, defaults->retry), 0, RETRY_MAX,
                      &job->retry) &&
           read_count(reader, setting_get(reader, node, "attempts", raw->attempts, defaults->attempts), 1, ATTEMPTS_MAX,
                      &job->attempts);
}

static bool read_times(struct reader *reader, int node, const struct config_raw_job *raw, struct config_job *job)
{
    const struct config_raw_job *defaults = defaults_of(reader);
    job->margin_ms = RUN_MARGIN_MS;
    const struct {
        const char *key;
        const char *own;
        const char *fallback;
        uint64_t *ms;
    } durations[] = {
        {"window", raw->window, defaults->window, &job->window_ms},
        {"estimate", raw->estimate, defaults->estimate, &job->estimate_ms},
        {"margin", raw->margin, defaults->margin, &job->margin_ms},
        {"ttl", raw->ttl, defaults->ttl, &job->ttl_ms},
        {"wait", raw->wait, defaults->wait, &job->wait_ms},
        {"jitter", raw->jitter, defaults->jitter, &job->jitter_ms},
        {"kill_after", raw->kill_after, defaults->kill_after, &job->kill_after_ms},
        {"max_runtime", raw->max_runtime, defaults->max_runtime, &job->max_runtime_ms},
        {"retry_delay", raw->retry_delay, defaults->retry_delay, &job->retry_delay_ms},
        {"drain", raw->drain, defaults->drain, &job->drain_ms},
    };
    for (size_t i = 0; i < sizeof durations / sizeof durations[0]; i++) {
        struct setting setting = setting_get(reader, node, durations[i].key, durations[i].own, durations[i].fallback);
        if (!read_duration(reader, setting, durations[i].ms)) {
            return false;
        }
    }
    int line = outline_line(&reader->outline, node, NULL);
    return read_misfire(reader, setting_get(reader, node, "misfire", raw->misfire, defaults->misfire),
                        &job->makes_up) &&
           check_lengths(reader, job, line) && check_times(reader, job, line);
}

/* ---- the whole ---- */

bool config_read_job(struct reader *reader, int index)
{
    struct config_raw_job *raw = &reader->config->raw->jobs[index];
    struct config_job *job = &reader->config->jobs[index];
    int node = outline_item(&reader->outline, reader->jobs, index);
    job->schedule = raw->schedule;
    job->cron = raw->cron;
    return read_schedule(reader, node, index) && read_counts(reader, node, raw, job) &&
           read_times(reader, node, raw, job) && read_timetable(reader, node, raw, &job->timetable) &&
           config_read_command(reader, node, raw, job);
}
