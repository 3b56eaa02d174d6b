/* Renders and reads the files that `baton adopt` writes in ADOPT_DIRECTORY, one for each moved line, and pairs them
 * with the lines of cron's files. A file's first line names its *origin*, the cron file that it came from, and the
 * file's name ends with the hash of the moved line. The operator may edit everything else. */
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/adopt/adopt.h"
#include "shared/system/text.h"

#define BEFORE_ORIGIN  "# Moved from "
#define AFTER_ORIGIN   " by baton adopt."
#define BEFORE_CONTEXT " Context: "

/* Returns the time zone that the agent's file must set explicitly for `job`, or NULL if it needs none or the line has
 * its own `timezone` setting.
 *
 * Without such a setting, the agent takes the zone from CRON_TZ, else from `# baton defaults:`, else from its own
 * environment. The first is wrong under Debian's cron, because only cronie reads CRON_TZ. The last may be wrong if cron
 * or the agent has TZ set. */
static const char *zone_to_set(const struct daemon *cron, const struct source *source, const struct crontab_item *job)
{
    const char *variable = source_variable(source, job, "CRON_TZ");
    const char *setting = source_setting(source, job, "timezone");
    for (const struct crontab_item *item = job; setting != nullptr && item > source->crontab.items &&
                                                item[-1].kind != CRONTAB_JOB && item[-1].kind != CRONTAB_DISABLED;
         item--) {
        if (item[-1].kind == CRONTAB_SETTING && strcmp(item[-1].name, "timezone") == 0) {
            return nullptr;
        }
    }
    bool is_needed = variable != nullptr && variable[0] != 0
                         ? cron->kind == DAEMON_DEBIAN
                         : setting == nullptr && (cron->has_own_zone || receipt_has_agent_with_zone());
    return !is_needed ? nullptr : setting != nullptr ? setting : cron->zone[0] != 0 ? cron->zone : nullptr;
}

char *moved_render(const struct daemon *cron, const struct source *source, const struct crontab_item *job)
{
    char *text = nullptr;
    size_t len;
    FILE *out = system_require(open_memstream(&text, &len));
    char *context = source_render_context(source, job);
    (void)fprintf(out, BEFORE_ORIGIN "%s:%d" AFTER_ORIGIN BEFORE_CONTEXT "%016" PRIx64 "\n%s", source->path, job->line,
                  source_hash_context(source, job), context);
    free(context);
    if (cron->path[0] != 0 && source_variable(source, job, "PATH") == nullptr) {
        (void)fprintf(out, "PATH=%s\n", cron->path);
    }
    const char *zone = zone_to_set(cron, source, job);
    if (zone != nullptr) {
        (void)fprintf(out, "# baton: timezone=%s\n", zone);
    }
    /* `output=labelled` connects the job's output to a pipe. With raw output, its standard error can be the systemd
     * journal's socket, and a command that opens /dev/stderr would then fail. */
    if (source_setting(source, job, "output") == nullptr) {
        (void)fputs("# baton: output=labelled\n", out);
    }
    if (source_setting(source, job, "job") == nullptr && source_setting(source, job, "schedule") == nullptr) {
        char id[CRONTAB_ID_BYTES];
        source_job_id(source, job, id);
        (void)fprintf(out, "# baton: schedule=%s\n", id);
    }
    const char *rest = source->lines[job->line - 1].text;
    for (const char *field = job->timetable; field != nullptr; field = strchr(field + 1, ' ')) {
        rest += strspn(rest, " \t");
        rest += strcspn(rest, " \t");
    }
    (void)fprintf(out, "%s%s%s%.*s\n", job->timetable, source->owner != nullptr ? " " : "",
                  source->owner != nullptr ? source->owner : "", (int)strcspn(rest, "\n"), rest);
    return system_require(fclose(out) == 0 ? text : nullptr);
}

static void parse_origin(struct moved_file *file)
{
    const char *end = memmem(file->text, strcspn(file->text, "\n"), AFTER_ORIGIN, strlen(AFTER_ORIGIN));
    const char *colon = end != nullptr ? memrchr(file->text, ':', (size_t)(end - file->text)) : nullptr;
    if (colon == nullptr || strncmp(file->text, BEFORE_ORIGIN, strlen(BEFORE_ORIGIN)) != 0) {
        return;
    }
    const char *path = file->text + strlen(BEFORE_ORIGIN);
    file->origin = system_require(strndup(path, (size_t)(colon - path)));
    file->origin_line = (int)strtol(colon + 1, nullptr, 10);
    file->state = MOVED_ORPHANED;
    if (strncmp(end, AFTER_ORIGIN BEFORE_CONTEXT, strlen(AFTER_ORIGIN BEFORE_CONTEXT)) == 0) {
        file->context = strtoull(end + strlen(AFTER_ORIGIN BEFORE_CONTEXT), nullptr, 16);
    }
}

struct moved_file *moved_read(void)
{
    struct moved_file *files = nullptr;
    glob_t paths = {0};
    (void)glob(ADOPT_DIRECTORY "/*", 0, nullptr, &paths);
    for (size_t i = paths.gl_pathc; i-- > 0;) {
        const char *path = paths.gl_pathv[i];
        const char *name = basename(path);
        struct stat status;
        char target[PATH_MAX];
        bool is_read_by_agent = name[strspn(name, CRONTAB_NAME_CHARACTERS)] == 0 && realpath(path, target) != nullptr;
        char *text = is_read_by_agent ? system_read(target, &status) : nullptr;
        if (text != nullptr) {
            struct moved_file *file = system_require(malloc(sizeof *file));
            *file = (struct moved_file){.next = files, .path = system_require(strdup(path)), .text = text};
            parse_origin(file);
            files = file;
        }
    }
    globfree(&paths);
    return files;
}

void moved_free(struct moved_file *files)
{
    while (files != nullptr) {
        struct moved_file *file = files;
        files = file->next;
        free(file->origin);
        free(file->text);
        free(file->path);
        free(file);
    }
}

/* Returns the agent's file for `job`, or NULL. The file's name ends with the PROGRAM-HASH part of the job's id, but
 * only the hash and any repeat number after it are compared, because PROGRAM can differ between releases. A file that
 * names another origin doesn't match. */
static struct moved_file *find_file(struct moved_file *files, const struct source *source,
                                    const struct crontab_item *job)
{
    char id[CRONTAB_ID_BYTES];
    source_job_id(source, job, id);
    const char *suffix = strrchr(id, '-');
    suffix = job->repeats > 0 ? memrchr(id, '-', (size_t)(suffix - id)) : suffix;
    for (struct moved_file *file = files; file != nullptr; file = file->next) {
        if (strcmp(file->path + strlen(file->path) - strlen(suffix), suffix) == 0 &&
            (file->origin == nullptr || strcmp(file->origin, source->path) == 0)) {
            return file;
        }
    }
    return nullptr;
}

void moved_pair(struct moved_file *files, struct source *source)
{
    for (struct source_line *line = source->lines; line < source->lines + source->line_count; line++) {
        struct moved_file *file = line->file = line->job != nullptr ? find_file(files, source, line->job) : nullptr;
        if (file != nullptr) {
            bool is_outdated = file->context != 0 && file->context != source_hash_context(source, line->job);
            file->state = !line->is_moved ? MOVED_TWICE : is_outdated ? MOVED_OUTDATED : MOVED_CURRENT;
        }
    }
}

/* Whether `source` appears to be the cron file that `file` came from, under a new name. A copy doesn't count, since the
 * original still exists, and neither does a file that cron ignores under its new name. */
static bool is_renamed(const struct moved_file *file, const struct source *source, const struct source_line *line)
{
    return source->owner == nullptr && rules_reason_to_stay(line, true) == nullptr && line->job != nullptr &&
           strstr(file->text, line->job->command) != nullptr && access(file->origin, F_OK) != 0;
}

/* An edit changes a line's hash, so the agent's file no longer pairs with the line and becomes MOVED_ORPHANED. A marked
 * line without a file therefore counts as edited if there is such an orphan from the same cron file. If there is none,
 * the operator has removed the job by deleting its file. */
bool moved_is_edited(const struct moved_file *files, const struct source *source, const struct source_line *line)
{
    if (!line->is_entry || !line->is_moved) {
        return false;
    }
    if (line->file != nullptr) {
        return line->file->state == MOVED_OUTDATED;
    }
    while (files != nullptr && !(files->state == MOVED_ORPHANED &&
                                 (strcmp(files->origin, source->path) == 0 || is_renamed(files, source, line)))) {
        files = files->next;
    }
    return files != nullptr;
}

static bool is_adopt_at_work(void)
{
    int lock = open(ADOPT_LOCK, O_RDONLY | O_CLOEXEC);
    if (lock < 0) {
        return false;
    }
    bool is_held = lockf(lock, F_TEST, 0) != 0;
    (void)close(lock);
    return is_held;
}

/* Reads the cron file that each of `files` came from, and pairs its lines with `files`. Files with the same origin are
 * normally adjacent in the list, so that the origin is read once. */
static void pair_with_origins(struct moved_file *files)
{
    const char *origin = nullptr;
    for (const struct moved_file *file = files; file != nullptr; file = file->next) {
        if (file->origin != nullptr && !text_is_same(file->origin, origin)) {
            struct source *source = source_read(origin = file->origin);
            if (source != nullptr) {
                moved_pair(files, source);
            }
            sources_free(source);
        }
    }
}

void moved_describe_stale(char *text, size_t size)
{
    static const char *const changes[] = {
        [MOVED_TWICE] = "is active in that file again, so it runs twice",
        [MOVED_OUTDATED] = "has other variables or settings there now, but the agent still uses the old ones",
        [MOVED_ORPHANED] = "was edited or deleted there, but the agent still runs the old one"};
    bool was_at_work = is_adopt_at_work();
    struct moved_file *files = moved_read();
    pair_with_origins(files);
    const struct moved_file *first = nullptr;
    int count = 0;
    for (const struct moved_file *file = files; file != nullptr; file = file->next) {
        if (file->origin != nullptr && file->state != MOVED_CURRENT && count++ == 0) {
            first = file;
        }
    }
    if (first == nullptr || (!was_at_work && !is_adopt_at_work())) {
        text[0] = 0;
        if (first != nullptr) {
            (void)snprintf(text, size,
                           "The line that was moved from %.300s:%d %s%s. On that host, `baton adopt` lists the "
                           "differences, and `baton adopt --sync` makes the agent follow cron's files.",
                           first->origin, first->origin_line, changes[first->state],
                           count > 1 ? "; more lines differ" : "");
        }
    }
    moved_free(files);
}
