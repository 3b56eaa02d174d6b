/* From a crontab to YAML with one key a line. */
#include "agent/config/config_crontab.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { KEYS_PER_JOB = 5, HEAD_LINES = 4 }; /* lines of YAML beyond one for each setting */

struct translation {
    struct reader *reader;
    FILE *yaml;
    const struct crontab_item *end;
};

/* Settings from `first` up to, but without, `end`. */
struct settings {
    enum crontab_kind kind;
    const struct crontab_item *first;
    const struct crontab_item *end;
};

static bool is_agent_key(const char *name)
{
    static const char *const keys[] = {"holder", "endpoints", "token_file", "ca_file", "listen", "log_level"};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (strcmp(name, keys[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_job_setting(const struct crontab_item *item, enum crontab_kind kind)
{
    return item->kind == kind && !is_agent_key(item->name);
}

static bool has_setting(struct settings settings, const char *name)
{
    for (const struct crontab_item *item = settings.first; item < settings.end; item++) {
        if (item->kind == settings.kind && strcmp(item->name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- writing ---- */

static void begin_line(struct translation *translation, int line, const char *text)
{
    struct reader *reader = translation->reader;
    (void)fprintf(translation->yaml, "%s%s", reader->line_count > 0 ? "\n" : "", text);
    reader->lines[reader->line_count++] = line;
}

static void put_quoted(FILE *yaml, const char *text)
{
    (void)fputc('\'', yaml);
    for (; *text != 0; text++) {
        (void)fprintf(yaml, "%c%s", *text, *text == '\'' ? "'" : "");
    }
    (void)fputc('\'', yaml);
}

static void put_key(struct translation *translation, int line, const char *indent, const char *name, const char *value)
{
    bool is_list = strcmp(name, "endpoints") == 0; /* one item: libbaton splits it at the commas */
    begin_line(translation, line, indent);
    put_quoted(translation->yaml, name);
    (void)fputs(is_list ? ": [" : ": ", translation->yaml);
    put_quoted(translation->yaml, value);
    (void)fputs(is_list ? "]" : "", translation->yaml);
}

static void put_settings(struct translation *translation, struct settings settings)
{
    for (const struct crontab_item *item = settings.first; item < settings.end; item++) {
        if (is_job_setting(item, settings.kind)) {
            put_key(translation, item->line, "  ", item->name, item->value);
        }
    }
}

/* ---- the agent's keys, and the defaults ---- */

static bool put_head(struct translation *translation)
{
    struct reader *reader = translation->reader;
    const struct settings defaults = {CRONTAB_DEFAULT, reader->crontab->items, translation->end};
    for (const struct crontab_item *item = defaults.first; item < defaults.end; item++) {
        if ((item->kind == CRONTAB_SETTING || item->kind == CRONTAB_DEFAULT) && is_agent_key(item->name)) {
            put_key(translation, item->line, "", item->name, item->value);
        }
    }
    begin_line(translation, 0, "defaults:");
    put_settings(translation, defaults);
    if (has_setting(defaults, "timezone")) {
        return true;
    }
    char zone[ZONE_NAME_BYTES];
    char why[256];
    if (!zone_host_name(true, zone, why, sizeof why)) {
        return config_complain(reader, 0, "%s: name it, as in # baton defaults: timezone=Europe/Berlin", why);
    }
    put_key(translation, 0, "  ", "timezone", zone);
    return true;
}

/* ---- jobs ---- */

/* `zone` is the newest CRON_TZ above the job, or NULL. */
static void put_job(struct translation *translation, struct settings settings, const struct crontab_item *zone)
{
    const struct crontab_item *job = settings.end;
    put_key(translation, job->line, "- ", "shell", ":"); /* replaced by config_crontab_complete */
    if (!has_setting(settings, "schedule")) {
        char id[CRONTAB_ID_BYTES];
        crontab_schedule_id(translation->reader->crontab, job, id);
        put_key(translation, job->line, "  ", "schedule", id);
    }
    if (!has_setting(settings, "cron") && !has_setting(settings, "every")) {
        put_key(translation, job->line, "  ", "cron", job->timetable);
    }
    if (!has_setting(settings, "timezone") && zone != NULL && zone->value[0] != 0) {
        put_key(translation, zone->line, "  ", "timezone", zone->value);
    }
    if (!has_setting(settings, "user") && job->user != NULL) {
        put_key(translation, job->line, "  ", "user", job->user);
    }
    put_settings(translation, settings);
}

static void warn_of_unused(struct reader *reader, struct settings settings)
{
    for (const struct crontab_item *item = settings.first; item < settings.end; item++) {
        if (is_job_setting(item, settings.kind)) {
            config_warn(reader, item->line, "these settings are ignored: the next job is missing or doesn't run");
            return;
        }
    }
}

static void warn_of_variable(struct reader *reader, const struct crontab_item *item)
{
    if (strcmp(item->name, "MAILTO") == 0 && item->value[0] != 0) {
        config_warn(reader, item->line,
                    "MAILTO sends no mail: output goes to the agent's log. To be notified of failures, use "
                    "# baton defaults: on_failure='LINE', or the alerts for missed and failed firings");
    } else if (strcmp(item->name, "RANDOM_DELAY") == 0) {
        config_warn(reader, item->line, "RANDOM_DELAY has no effect: use # baton defaults: jitter=DURATION");
    } else if (strncmp(item->name, "BATON_", strlen("BATON_")) == 0) {
        config_warn(reader, item->line,
                    "%.60s reaches only the jobs: for the agent, set it in the agent's environment, or use a comment "
                    "such as # baton: endpoints=URL",
                    item->name);
    }
}

static void put_jobs(struct translation *translation)
{
    struct reader *reader = translation->reader;
    struct settings settings = {CRONTAB_SETTING, reader->crontab->items, reader->crontab->items};
    const struct crontab_item *zone = NULL;
    bool has_jobs = false;
    begin_line(translation, 0, "jobs:");
    for (; settings.end < translation->end; settings.end++) {
        const struct crontab_item *item = settings.end;
        if (item->kind == CRONTAB_VARIABLE) {
            zone = strcmp(item->name, "CRON_TZ") == 0 ? item : zone;
            warn_of_variable(reader, item);
        } else if (config_crontab_is_job(item)) {
            put_job(translation, settings, zone);
            has_jobs = true;
        } else if (item->kind == CRONTAB_JOB) {
            config_warn(reader, item->line,
                        "@reboot is ignored: hosts do not share a boot time. Keep the line in cron, or use a "
                        "systemd unit; for one host at a time, wrap it in baton run");
        }
        if (item->kind == CRONTAB_JOB || item->kind == CRONTAB_DISABLED) {
            if (!config_crontab_is_job(item)) {
                warn_of_unused(reader, settings);
            }
            settings.first = item + 1;
        }
    }
    warn_of_unused(reader, settings);
    (void)fputs(has_jobs ? "\n" : " []\n", translation->yaml);
}

/* ---- the whole ---- */

bool config_crontab_is_job(const struct crontab_item *item)
{
    return item->kind == CRONTAB_JOB && strcasecmp(item->timetable, "@reboot") != 0;
}

static bool check_settings(struct reader *reader)
{
    for (size_t i = 0; i < reader->crontab->count; i++) {
        const struct crontab_item *item = &reader->crontab->items[i];
        bool is_setting = item->kind == CRONTAB_SETTING || item->kind == CRONTAB_DEFAULT;
        if (is_setting && (strcmp(item->name, "command") == 0 || strcmp(item->name, "shell") == 0)) {
            return config_complain(reader, item->line, "%s: the job's line is its command, and SHELL=PATH its shell",
                                   item->name);
        }
        if (is_setting && strcmp(item->name, "environment") == 0) {
            return config_complain(reader, item->line, "environment: write NAME=value on a line of its own");
        }
    }
    return true;
}

char *config_crontab_translate(struct reader *reader, char *text, size_t len, bool has_users, size_t *yaml_len)
{
    struct crontab *crontab = reader->crontab;
    if (!crontab_parse(text, len, has_users, crontab)) {
        (void)config_complain(reader, crontab->error_line, "%s", crontab->why);
        return NULL;
    }
    char *yaml = NULL;
    struct translation translation = {.reader = reader,
                                      .end = crontab->count > 0 ? crontab->items + crontab->count : NULL};
    reader->lines = calloc(crontab->count * KEYS_PER_JOB + HEAD_LINES, sizeof *reader->lines);
    if (reader->lines == NULL || !check_settings(reader) ||
        (translation.yaml = open_memstream(&yaml, yaml_len)) == NULL) {
        return NULL;
    }
    bool is_done = put_head(&translation);
    if (is_done) {
        put_jobs(&translation);
    }
    if (fclose(translation.yaml) != 0 || !is_done) {
        free(yaml);
        return NULL;
    }
    reader->is_translated = true;
    return yaml;
}
