/* Moves lines between cron and the agent in the middle of a minute, when one has started this minute's jobs and both have time
 * to reload before the next. The agent is started first, without the lines: at its start it would repeat cron's last firing,
 * whereas a line that a reload brings begins with the next one. */
#include <errno.h>
#include <glob.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "adopt/adopt.h"
#include "common/errors.h"

#define STAGE ADOPT_DIRECTORY "/.new" /* the agent ignores names with a dot */

enum { FIRST_SECOND = 5, LAST_SECOND = 40, JOB_PATH_BYTES = 512 };
enum step { STEP_STAGE, STEP_ACTIVATE };

/* After the wait, signals are blocked: an interrupted move would leave lines with both or neither. */
static void await_mid_minute(void)
{
    bool has_told = false;
    for (time_t second; (second = time(NULL) % 60) < FIRST_SECOND || second > LAST_SECOND; has_told = true) {
        if (!has_told) {
            command_log("info", "waiting until the jobs of the full minute have started");
        }
        (void)sleep(1);
    }
    sigset_t signals;
    (void)sigfillset(&signals);
    (void)sigdelset(&signals, SIGCHLD);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
}

static bool make_directory(const char *path, mode_t mode)
{
    return mkdir(path, mode) == 0 || errno == EEXIST || system_fail("create", path);
}

static bool back_up(const char *name, const char *text)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, ADOPT_BACKUPS "/%s.%lld.%d", name, (long long)time(NULL), (int)getpid());
    return make_directory("/var/backups", 0755) && make_directory(ADOPT_BACKUPS, 0700) &&
           system_write(path, text, NULL);
}

static bool is_unchanged(const struct source *source)
{
    struct stat status;
    char *text = system_read(source->path, &status);
    bool is_same = text != NULL && strcmp(text, source->text) == 0;
    free(text);
    if (!is_same) {
        command_complain("%s was edited meanwhile: run the command again", source->path);
    }
    return is_same;
}

static bool rewrite(const struct source *source, bool has_marks)
{
    char *text = source_render(source, has_marks);
    bool is_done = strcmp(text, source->text) == 0 || (back_up(source->label, source->text) && is_unchanged(source) &&
                                                       system_write(source->path, text, &source->status));
    free(text);
    return is_done;
}

static void job_path(const char *directory, const struct source *source, const struct crontab_item *job,
                     char path[JOB_PATH_BYTES])
{
    char id[CRONTAB_ID_BYTES];
    source_job_id(source, job, id);
    (void)snprintf(path, JOB_PATH_BYTES, "%s/%.100s-%s", directory, source->label, id + strlen("cron."));
    for (char *at = path + strlen(directory); (at = strpbrk(at, ".@$")) != NULL;) {
        *at = '_';
    }
}

bool handover_has_job(const struct source *source, const struct crontab_item *job)
{
    char path[JOB_PATH_BYTES];
    job_path(ADOPT_DIRECTORY, source, job, path);
    return access(path, F_OK) == 0;
}

static bool step_job(const struct source *source, const struct crontab_item *job, enum step step)
{
    if (handover_has_job(source, job)) { /* its file may have been edited */
        return true;
    }
    char staged[JOB_PATH_BYTES];
    job_path(STAGE, source, job, staged);
    if (step == STEP_ACTIVATE) {
        char path[JOB_PATH_BYTES];
        job_path(ADOPT_DIRECTORY, source, job, path);
        return rename(staged, path) == 0 || system_fail("create", path);
    }
    char *text = source_render_job(source, job);
    bool is_written = system_write(staged, text, NULL);
    free(text);
    return is_written;
}

static bool step_source(const struct source *source, enum step step)
{
    bool is_done = true;
    for (int i = 0; i < source->line_count; i++) {
        if (source->lines[i].is_chosen && !step_job(source, source->lines[i].job, step)) {
            is_done = false;
        }
    }
    return is_done;
}

static void remove_stage(void)
{
    glob_t paths = {0};
    (void)glob(STAGE "/*", 0, NULL, &paths);
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        (void)unlink(paths.gl_pathv[i]);
    }
    globfree(&paths);
    (void)rmdir(STAGE);
}

/* All files are checked together, since lines that are valid alone may clash, or depend on each other. */
static bool check_stage(const struct common *service, bool has_unit)
{
    static const char staged[] = STAGE;
    const char *prefix = getenv("BATON_PREFIX");
    char setting[PATH_MAX];
    (void)snprintf(setting, sizeof setting, "--set=prefix=%s", prefix != NULL ? prefix : "");
    const char *argv[] = {"/proc/self/exe",
                          "agent",
                          "--crontab",
                          ADOPT_DIRECTORY,
                          "--crontab",
                          staged,
                          "--system",
                          "--check",
                          prefix != NULL && prefix[0] != 0 ? setting : NULL,
                          NULL};
    FILE *listing = tmpfile();
    if (listing == NULL) {
        return system_fail("create", "a file in /tmp");
    }
    bool is_valid = system_run_into(argv, listing) == 0 && (!has_unit || unit_check_rights(service, listing));
    (void)fclose(listing);
    return is_valid;
}

static bool stage(const struct source *sources)
{
    remove_stage();
    bool is_done =
        make_directory("/etc/baton", 0755) && make_directory(ADOPT_DIRECTORY, 0700) && make_directory(STAGE, 0700);
    for (const struct source *source = sources; is_done && source != NULL; source = source->next) {
        is_done = step_source(source, STEP_STAGE);
    }
    return is_done;
}

bool handover_apply(const struct source *sources, const struct common *service, bool has_unit)
{
    if (!stage(sources) || !check_stage(service, has_unit) || (has_unit && !unit_start(service))) {
        remove_stage();
        command_complain("nothing was moved: correct the error above, then repeat --apply");
        return false;
    }
    await_mid_minute();
    bool is_done = true;
    for (const struct source *source = sources; is_done && source != NULL; source = source->next) {
        is_done = rewrite(source, true) && step_source(source, STEP_ACTIVATE);
    }
    remove_stage();
    if (!is_done) {
        command_complain("the move is incomplete: baton adopt shows where each line is; repeat --apply, or use --undo");
    }
    return is_done && (!has_unit || unit_reload());
}

static bool retire_file(const char *path)
{
    struct stat status;
    char *text = system_read(path, &status);
    bool is_saved = text != NULL ? back_up(strrchr(path, '/') + 1, text) : system_fail("read", path);
    free(text);
    return is_saved && (unlink(path) == 0 || system_fail("remove", path));
}

/* One file at a time, so that an error in a later one leaves no line with both cron and the agent. */
static bool give_back(const struct source *source)
{
    bool is_done = rewrite(source, false);
    for (int i = 0; is_done && i < source->line_count; i++) {
        if (source->lines[i].job != NULL) {
            char path[JOB_PATH_BYTES];
            job_path(ADOPT_DIRECTORY, source, source->lines[i].job, path);
            is_done = access(path, F_OK) != 0 || retire_file(path);
        }
    }
    return is_done;
}

bool handover_undo(const struct source *sources)
{
    glob_t paths = {0};
    if (glob(ADOPT_DIRECTORY "/*", 0, NULL, &paths) == 0) {
        await_mid_minute();
    }
    bool is_done = true;
    for (const struct source *source = sources; is_done && source != NULL; source = source->next) {
        is_done = give_back(source);
    }
    for (size_t i = 0; is_done && i < paths.gl_pathc; i++) {
        if (access(paths.gl_pathv[i], F_OK) == 0) {
            command_complain(
                "warning: no line of cron matches %s: if you still need the job, copy it from " ADOPT_BACKUPS,
                paths.gl_pathv[i]);
            is_done = retire_file(paths.gl_pathv[i]);
        }
    }
    if (is_done && paths.gl_pathc > 0) {
        command_say("Cron runs the lines again. The agent's files, with any edits, are in " ADOPT_BACKUPS ".");
        if (system_has_systemd() && system_run((const char *[]){"systemctl", "is-active", ADOPT_UNIT, NULL}) == 0 &&
            unit_reload()) {
            (void)sleep(2); /* the agent withdraws the timetables, or their firings would count as missed */
        }
    }
    globfree(&paths);
    return is_done && unit_remove();
}
