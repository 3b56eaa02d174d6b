/* Cron's files: finds and reads them, and renders what cron and the agent get. */
#include <errno.h>
#include <glob.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>

#include "adopt/adopt.h"
#include "common/errors.h"
#include "crontab/host_local.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"

static void source_parse(struct source *source)
{
    size_t count = 1;
    for (const char *at = source->text; *at != 0; at++) {
        count += *at == '\n';
    }
    source->lines = system_require(calloc(count, sizeof *source->lines));
    for (const char *at = source->text; *at != 0;) {
        struct source_line *line = &source->lines[source->line_count++];
        line->is_moved = strncmp(at, ADOPT_MARK, strlen(ADOPT_MARK)) == 0;
        line->text = at + (line->is_moved ? strlen(ADOPT_MARK) : 0);
        at += strcspn(at, "\n");
        at += *at == '\n';
        line->len = (int)(at - line->text);
    }
    source->parsed_text = source_render(source, false);
    if (!crontab_parse(source->parsed_text, strlen(source->parsed_text), source->owner == NULL, &source->crontab)) {
        command_complain("%s:%d: %s", source->path, source->crontab.error_line, source->crontab.why);
        source->obstacle = "the file has an error";
    }
    for (size_t i = 0; i < source->crontab.count; i++) {
        const struct crontab_item *item = &source->crontab.items[i];
        source->lines[item->line - 1].job = item->kind == CRONTAB_JOB ? item : NULL;
    }
}

/* A file that cron refuses must not begin to run by being moved. */
static bool source_is_trusted(const struct source *source)
{
    const struct passwd *owner = source->owner != NULL ? getpwnam(source->owner) : NULL;
    return (source->status.st_mode & (S_IWGRP | S_IWOTH)) == 0 &&
           (source->status.st_uid == 0 || (owner != NULL && source->status.st_uid == owner->pw_uid));
}

static struct source *source_read(const char *path)
{
    const char *name = strrchr(path, '/') + 1;
    bool is_users = strncmp(path, "/var/", strlen("/var/")) == 0;
    bool is_drop_in = !is_users && strcmp(path, "/etc/crontab") != 0;
    if (name[0] == 0 || name[strspn(name, is_users ? NAME_CHARACTERS ".@$" : NAME_CHARACTERS)] != 0) {
        return NULL;
    }
    struct source *source = system_require(calloc(1, sizeof *source));
    source->text = system_read(path, &source->status);
    if (source->text == NULL) {
        command_complain("%s is skipped: %s", path,
                         errno == ELOOP || errno == EINVAL ? "it is not a regular text file" : strerror(errno));
        free(source);
        return NULL;
    }
    (void)snprintf(source->path, sizeof source->path, "%s", path);
    (void)snprintf(source->label, sizeof source->label, "%s%.200s",
                   is_users     ? "user-"
                   : is_drop_in ? "cron.d-"
                                : "",
                   name);
    source->owner = is_users ? source->path + (name - path) : NULL;
    source->obstacle = source_is_trusted(source) ? NULL : "cron refuses the file's owner or mode";
    source->is_packaged = is_drop_in && (host_local_is_packaged(path) ||
                                         system_run((const char *[]){"rpm", "--quiet", "-qf", path, NULL}) == 0);
    source_parse(source);
    return source;
}

struct source *sources_read(void)
{
    static const char *const patterns[] = {"/etc/crontab", "/etc/cron.d/*", "/var/spool/cron/crontabs/*",
                                           "/var/spool/cron/tabs/*", "/var/spool/cron/*"};
    struct source *sources = NULL;
    struct source **end = &sources;
    for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
        glob_t paths = {0};
        (void)glob(patterns[i], GLOB_MARK, NULL, &paths);
        for (size_t j = 0; j < paths.gl_pathc; j++) {
            *end = source_read(paths.gl_pathv[j]);
            end = *end != NULL ? &(*end)->next : end;
        }
        globfree(&paths);
    }
    return sources;
}

void sources_free(struct source *sources)
{
    while (sources != NULL) {
        struct source *source = sources;
        sources = source->next;
        free(source->crontab.items);
        free(source->lines);
        free(source->parsed_text);
        free(source->text);
        free(source);
    }
}

const char *source_user(const struct source *source, const struct crontab_item *job)
{
    return source->owner != NULL ? source->owner : job->user;
}

/* The label is hashed with the user, so identical lines of different files are different jobs. */
void source_job_id(const struct source *source, const struct crontab_item *job, char id[CRONTAB_ID_BYTES])
{
    char scope[2 * NAME_MAX];
    (void)snprintf(scope, sizeof scope, "%s/%.200s", source->label, source_user(source, job));
    struct crontab_item scoped = *job;
    scoped.user = scope;
    crontab_schedule_id(&scoped, id);
}

char *source_render(const struct source *source, bool has_marks)
{
    char *text = NULL;
    size_t len;
    FILE *out = system_require(open_memstream(&text, &len));
    for (int i = 0; i < source->line_count; i++) {
        const struct source_line *line = &source->lines[i];
        (void)fprintf(out, "%s%.*s", has_marks && (line->is_moved || line->is_chosen) ? ADOPT_MARK : "", line->len,
                      line->text);
    }
    return system_require(fclose(out) == 0 ? text : NULL);
}

/* Prints the variables and settings that apply to `job`, and returns whether they name its schedule. A user's settings are
 * left out: in a file of root's they would have root's authority. */
static bool print_context(FILE *out, const struct source *source, const struct crontab_item *job)
{
    const struct crontab_item *items = source->crontab.items;
    const struct crontab_item *first = job;
    while (first > items && first[-1].kind != CRONTAB_JOB && first[-1].kind != CRONTAB_DISABLED) {
        first--;
    }
    bool is_roots = source->owner == NULL || strcmp(source->owner, "root") == 0;
    bool is_named = false;
    bool has_output = false;
    for (const struct crontab_item *item = items; item < items + source->crontab.count; item++) {
        bool is_setting = is_roots && (item->kind == CRONTAB_DEFAULT ||
                                       (item->kind == CRONTAB_SETTING && item >= first && item < job));
        has_output = has_output || (is_setting && strcmp(item->name, "output") == 0);
        is_named = is_named || (is_setting && (strcmp(item->name, "job") == 0 || strcmp(item->name, "schedule") == 0));
        if ((is_setting || (item->kind == CRONTAB_VARIABLE && item < job)) &&
            (item == items || item[-1].line != item->line)) {
            const char *line = source->lines[item->line - 1].text;
            (void)fprintf(out, "%.*s\n", (int)strcspn(line, "\n"), line);
        }
    }
    if (!has_output) { /* a job can't open /dev/stderr if it is the journal's socket */
        (void)fputs("# baton: output=labelled\n", out);
    }
    return is_named;
}

char *source_render_job(const struct source *source, const struct crontab_item *job)
{
    char *text = NULL;
    size_t len;
    FILE *out = system_require(open_memstream(&text, &len));
    (void)fprintf(out, "# Moved from %s:%d by baton adopt.\n", source->path, job->line);
    if (!print_context(out, source, job)) {
        char id[CRONTAB_ID_BYTES];
        source_job_id(source, job, id);
        (void)fprintf(out, "# baton: schedule=%s\n", id);
    }
    const char *rest = source->lines[job->line - 1].text;
    for (const char *field = job->timetable; field != NULL; field = strchr(field + 1, ' ')) {
        rest += strspn(rest, " \t");
        rest += strcspn(rest, " \t");
    }
    (void)fprintf(out, "%s%s%s%.*s\n", job->timetable, source->owner != NULL ? " " : "",
                  source->owner != NULL ? source->owner : "", (int)strcspn(rest, "\n"), rest);
    return system_require(fclose(out) == 0 ? text : NULL);
}
