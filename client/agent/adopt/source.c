/* Finds, reads and parses cron's files, and renders their text again, for `baton adopt`. That command moves a job line
 * from cron into a file of its own, which the agent runs. A *setting* is a KEY=VALUE in a `# baton:` comment. */
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>

#include "agent/adopt/adopt.h"
#include "shared/system/errors.h"

static void split_lines(struct source *source)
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
        const char *start = line->text + strspn(line->text, " \t");
        line->is_entry = strchr("#\r\n", start[0]) == nullptr && !syntax_is_variable(start);
    }
}

/* If the agent can't parse `line`, overwrites its copy at `at` in `parsed_text` with blanks, so that the other lines
 * can still be parsed. A job line is turned into a commented-out job, so that the `# baton:` settings above it don't
 * pass to the next job. */
static void blank_if_invalid(struct source *source, const struct source_line *line, char *at)
{
    /* Parse the line together with the newline before it. Alone, it would count as a file's first line, where the
     * parser accepts a byte order mark. */
    size_t before = at > source->parsed_text ? 1 : 0;
    char *copy = system_require(strndup(at - before, (size_t)line->len + before));
    struct crontab alone;
    if (!crontab_parse(copy, strlen(copy), source->owner == nullptr, &alone)) {
        size_t len = strcspn(at, "\n");
        memset(at, ' ', len);
        if (line->is_entry) {
            memcpy(at, "#@", len < 2 ? len : 2);
        } else if (source->error[0] == 0) {
            (void)snprintf(source->error, sizeof source->error, "the agent can't read line %d",
                           (int)(line - source->lines) + 1);
        }
    }
    free(alone.items);
    free(copy);
}

static void source_parse(struct source *source)
{
    split_lines(source);
    char *at = source->parsed_text = source_render(source, false);
    for (int i = 0; i < source->line_count; at += source->lines[i++].len) {
        blank_if_invalid(source, &source->lines[i], at);
    }
    if (!crontab_parse(source->parsed_text, strlen(source->parsed_text), source->owner == nullptr, &source->crontab)) {
        (void)snprintf(source->error, sizeof source->error, "the file is too long for the agent");
    }
    for (size_t i = 0; i < source->crontab.count; i++) {
        const struct crontab_item *item = &source->crontab.items[i];
        struct source_line *line = &source->lines[item->line - 1];
        line->job = item->kind == CRONTAB_JOB && line->is_entry ? item : nullptr;
    }
}

struct source *source_read(const char *path)
{
    const char *name = basename(path);
    bool is_users = strncmp(path, "/var/", strlen("/var/")) == 0;
    bool is_drop_in = !is_users && strcmp(path, "/etc/crontab") != 0;
    struct source *source = system_require(calloc(1, sizeof *source));
    char target[PATH_MAX];
    source->text = system_read(path, &source->status);
    source->is_link = source->text == nullptr && errno == ELOOP && !is_users && realpath(path, target) != nullptr;
    if (source->text == nullptr &&
        (!source->is_link || (source->text = system_read(target, &source->status)) == nullptr)) {
        free(source);
        return nullptr;
    }
    (void)snprintf(source->path, sizeof source->path, "%s", path);
    (void)snprintf(source->label, sizeof source->label, "%s%.200s",
                   is_users     ? "user-"
                   : is_drop_in ? "cron.d-"
                                : "",
                   name);
    source->owner = is_users ? source->path + (name - path) : nullptr;
    source_parse(source);
    return source;
}

struct source *sources_read(void)
{
    static const char *const patterns[] = {"/etc/crontab", "/etc/cron.d/*", "/var/spool/cron/crontabs/*",
                                           "/var/spool/cron/tabs/*", "/var/spool/cron/*"};
    struct source *sources = nullptr;
    struct source **end = &sources;
    for (size_t i = 0; i < _Countof(patterns); i++) {
        glob_t paths = {0};
        (void)glob(patterns[i], GLOB_MARK, nullptr, &paths);
        for (size_t j = 0; j < paths.gl_pathc; j++) {
            const char *path = paths.gl_pathv[j];
            if (basename(path)[0] == 0) {
                continue;
            }
            if ((*end = source_read(path)) != nullptr) {
                end = &(*end)->next;
            } else {
                command_complain("%s is skipped: %s", path,
                                 errno == ELOOP || errno == EINVAL ? "it is not a regular text file" : strerror(errno));
            }
        }
        globfree(&paths);
    }
    return sources;
}

void sources_free(struct source *sources)
{
    while (sources != nullptr) {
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
    return source->owner != nullptr ? source->owner : job->user;
}

/* Derives the id of a moved job. The file's label is hashed along with the user, so that identical lines in different
 * files are different jobs. */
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
    char *text = nullptr;
    size_t len;
    FILE *out = system_require(open_memstream(&text, &len));
    for (int i = 0; i < source->line_count; i++) {
        const struct source_line *line = &source->lines[i];
        (void)fprintf(out, "%s%.*s", has_marks && (line->is_moved || line->is_chosen) ? ADOPT_MARK : "", line->len,
                      line->text);
    }
    return system_require(fclose(out) == 0 ? text : nullptr);
}

/* Whether `item` is a variable or setting that applies to `job`. Settings in the crontab of a user other than root
 * never apply, because they would have root's authority once they are copied into the agent's file, which root owns. */
static bool applies_to(const struct source *source, const struct crontab_item *item, const struct crontab_item *job)
{
    if (item->kind != CRONTAB_SETTING && item->kind != CRONTAB_DEFAULT) {
        return item->kind == CRONTAB_VARIABLE && item < job;
    }
    if (source->owner != nullptr && strcmp(source->owner, "root") != 0) {
        return false;
    }
    const struct crontab_item *next = item;
    while (item->kind == CRONTAB_SETTING && next < job && next->kind != CRONTAB_JOB && next->kind != CRONTAB_DISABLED) {
        next++;
    }
    return item->kind == CRONTAB_DEFAULT || next == job;
}

static const char *find_value(const struct source *source, const struct crontab_item *job, const char *name,
                              bool is_variable)
{
    const char *value = nullptr;
    for (size_t i = 0; i < source->crontab.count; i++) {
        const struct crontab_item *item = &source->crontab.items[i];
        if ((item->kind == CRONTAB_VARIABLE) == is_variable && applies_to(source, item, job) &&
            strcmp(item->name, name) == 0) {
            value = item->value;
        }
    }
    return value;
}

const char *source_variable(const struct source *source, const struct crontab_item *job, const char *name)
{
    return find_value(source, job, name, true);
}

const char *source_setting(const struct source *source, const struct crontab_item *job, const char *key)
{
    return find_value(source, job, key, false);
}

char *source_render_context(const struct source *source, const struct crontab_item *job)
{
    char *text = nullptr;
    size_t len;
    FILE *out = system_require(open_memstream(&text, &len));
    const struct crontab_item *items = source->crontab.items;
    for (const struct crontab_item *item = items; item < items + source->crontab.count; item++) {
        if (applies_to(source, item, job) && (item == items || item[-1].line != item->line)) {
            const char *line = source->lines[item->line - 1].text;
            (void)fprintf(out, "%.*s\n", (int)strcspn(line, "\n"), line);
        }
    }
    return system_require(fclose(out) == 0 ? text : nullptr);
}

uint64_t source_hash_context(const struct source *source, const struct crontab_item *job)
{
    char *context = source_render_context(source, job);
    uint64_t hash = crontab_hash(CRONTAB_HASH_START, context);
    free(context);
    return hash;
}
