/* Moves crontab lines between cron and the agent. A line changes hands in the middle of a minute. By then, whichever of
 * the two has the line has started this minute's jobs, and both have time to reload before the next minute. Updating
 * lines that the agent already has needs no such wait.
 *
 * The agent is started first, without the lines. If it had a line at startup, it would repeat the execution that cron
 * started last, whereas a line that is added by a reload first runs when it is next due. A line is disabled in cron's
 * file only after the agent has confirmed that it has loaded the line. That confirmation is called a receipt
 * (agent/adopt/agent_side.h). */
#include <errno.h>
#include <glob.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/adopt/handover.h"
#include "cli/adopt/unit.h"
#include "shared/system/errors.h"

#define STAGE ADOPT_DIRECTORY "/.new" /* new files are checked here first; the agent ignores names with a dot */

enum { FIRST_SECOND = 5, LAST_SECOND = 40, JOB_PATH_BYTES = 512 };
/* If the agent has not confirmed the new files within `RECEIPT_S`, they are deleted again. If cron still has one of the
 * lines, the wait also ends at second `GIVE_UP_SECOND` of the minute. An agent needs 5 s to notice the deletion, so it
 * drops the lines before the next minute, when cron runs them. */
enum { GIVE_UP_SECOND = 53, RECEIPT_S = 30, AGENT_START_S = 5, POLLS_PER_S = 10 };

static void await_mid_minute(void)
{
    bool has_told = false;
    for (time_t second; (second = time(nullptr) % 60) < FIRST_SECOND || second > LAST_SECOND; has_told = true) {
        if (!has_told) {
            command_log("info", "waiting until the jobs of the full minute have started");
        }
        (void)sleep(1);
    }
}

/* Blocks signals for the rest of the command. An interrupted move could leave a line that both cron and the agent run,
 * or that neither runs. */
static void block_signals(void)
{
    sigset_t signals;
    (void)sigfillset(&signals);
    (void)sigdelset(&signals, SIGCHLD);
    (void)sigprocmask(SIG_BLOCK, &signals, nullptr);
}

static bool make_directory(const char *path, mode_t mode)
{
    return mkdir(path, mode) == 0 || errno == EEXIST || system_fail("create", path);
}

static bool back_up(const char *name, const char *text)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, ADOPT_BACKUPS "/%s.%lld.%d", name, (long long)time(nullptr), (int)getpid());
    return make_directory("/var/backups", 0755) && make_directory(ADOPT_BACKUPS, 0700) &&
           system_write(path, text, nullptr);
}

static bool is_unchanged(const struct source *source)
{
    struct stat status;
    char *text = system_read(source->path, &status);
    bool is_same = text != nullptr && strcmp(text, source->text) == 0;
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
                                                       system_rewrite(source->path, text, &source->status));
    free(text);
    return is_done;
}

static void job_path(const char *directory, const struct source *source, const struct crontab_item *job,
                     char path[JOB_PATH_BYTES])
{
    char id[CRONTAB_ID_BYTES];
    source_job_id(source, job, id);
    (void)snprintf(path, JOB_PATH_BYTES, "%s/%.100s-%s", directory, source->label, id + strlen("cron."));
    for (char *at = path + strlen(directory) + 1; *(at += strspn(at, CRONTAB_NAME_CHARACTERS)) != 0;) {
        *at = '_';
    }
}

/* ---- steps that are applied to each chosen line ---- */

typedef bool line_step(const struct inventory *inventory, const struct source *source, const struct source_line *line);

static bool for_chosen(const struct inventory *inventory, line_step *step)
{
    bool is_done = true;
    for (const struct source *source = inventory->sources; source != nullptr; source = source->next) {
        for (int i = 0; is_done && i < source->line_count; i++) {
            is_done = !source->lines[i].is_chosen || step(inventory, source, &source->lines[i]);
        }
    }
    return is_done;
}

/* Whether a new file has to be written for the agent to run `line`. An existing file is kept unless it is marked for
 * removal (`is_retired`), because the operator may have edited it. */
static bool needs_file(const struct source_line *line)
{
    return line->file == nullptr || line->file->is_retired;
}

static bool stage_line(const struct inventory *inventory, const struct source *source, const struct source_line *line)
{
    char staged[JOB_PATH_BYTES];
    job_path(STAGE, source, line->job, staged);
    char *text = moved_render(&inventory->cron, source, line->job);
    bool is_written = !needs_file(line) || system_write(staged, text, nullptr);
    free(text);
    return is_written;
}

static bool activate_line(const struct inventory *inventory, const struct source *source,
                          const struct source_line *line)
{
    (void)inventory;
    char staged[JOB_PATH_BYTES];
    char path[JOB_PATH_BYTES];
    job_path(STAGE, source, line->job, staged);
    job_path(ADOPT_DIRECTORY, source, line->job, path);
    return !needs_file(line) || rename(staged, path) == 0 || system_fail("create", path);
}

static bool withdraw_line(const struct inventory *inventory, const struct source *source,
                          const struct source_line *line)
{
    (void)inventory;
    char path[JOB_PATH_BYTES];
    job_path(ADOPT_DIRECTORY, source, line->job, path);
    if (needs_file(line) && unlink(path) != 0 && errno != ENOENT) {
        (void)system_fail("remove", path);
    }
    return true;
}

static bool has_receipt(const struct inventory *inventory, const struct source *source, const struct source_line *line)
{
    (void)inventory;
    char path[JOB_PATH_BYTES];
    job_path(ADOPT_DIRECTORY, source, line->job, path);
    return receipt_has_file(needs_file(line) ? path : line->file->path);
}

static bool has_chosen(const struct inventory *inventory, bool is_moved)
{
    for (const struct source *source = inventory->sources; source != nullptr; source = source->next) {
        for (int i = 0; i < source->line_count; i++) {
            if (source->lines[i].is_chosen && source->lines[i].is_moved == is_moved) {
                return true;
            }
        }
    }
    return false;
}

/* ---- the staging directory ---- */

static void remove_stage(void)
{
    glob_t paths = {0};
    (void)glob(STAGE "/*", 0, nullptr, &paths);
    for (size_t i = 0; i < paths.gl_pathc; i++) {
        (void)unlink(paths.gl_pathv[i]);
    }
    globfree(&paths);
    (void)rmdir(STAGE);
}

static bool check_stage(const struct common *service)
{
    static const char staged[] = STAGE;
    const char *prefix = getenv("BATON_PREFIX");
    char setting[PATH_MAX];
    (void)snprintf(setting, sizeof setting, "--set=prefix=%s", prefix != nullptr ? prefix : "");
    const char *argv[UNIT_ARGUMENTS_MAX] = {
        "agent", "--crontab", staged, "--system", "--check", prefix != nullptr && prefix[0] != 0 ? setting : nullptr};
    FILE *listing = tmpfile();
    if (listing == nullptr) {
        return system_fail("create", "a file in /tmp");
    }
    bool is_valid = unit_run_baton(argv, listing) == 0 && (service == nullptr || unit_check_rights(service, listing));
    (void)fclose(listing);
    return is_valid;
}

/* Fills the staging directory with the files that the agent will have after the move. It includes the existing files
 * that stay, because lines that are valid alone may conflict with each other, or depend on each other. */
static bool stage(const struct inventory *inventory)
{
    remove_stage();
    bool is_done = make_directory(STAGE, 0700);
    for (const struct moved_file *file = inventory->files; is_done && file != nullptr; file = file->next) {
        char staged[JOB_PATH_BYTES];
        (void)snprintf(staged, sizeof staged, STAGE "/%s", basename(file->path));
        is_done = file->is_retired || system_write(staged, file->text, nullptr);
    }
    return is_done && for_chosen(inventory, stage_line);
}

/* ---- the move from cron to the agent ---- */

static bool await_own_agent(void)
{
    for (int polls = 0; !receipt_has_agent(); polls++) {
        if (polls == AGENT_START_S * POLLS_PER_S) {
            command_complain("no agent reads " ADOPT_DIRECTORY ": start `baton agent --crontab " ADOPT_DIRECTORY
                             " --system` as root, or restart one that is older than this program");
            return false;
        }
        (void)usleep(1000000 / POLLS_PER_S);
    }
    return true;
}

static bool await_receipts(const struct inventory *inventory, time_t deadline_s)
{
    while (!for_chosen(inventory, has_receipt)) {
        if (time(nullptr) >= deadline_s) {
            command_complain("no agent has taken the lines: see in its log whether it has reloaded " ADOPT_DIRECTORY
                             ", and whether the service has accepted their timetables");
            return false;
        }
        (void)usleep(1000000 / POLLS_PER_S);
    }
    return true;
}

static bool retire(const struct moved_file *file)
{
    return back_up(basename(file->path), file->text) && (unlink(file->path) == 0 || system_fail("remove", file->path));
}

static bool retire_all(const struct inventory *inventory)
{
    const struct moved_file *file = inventory->files;
    while (file != nullptr && (!file->is_retired || retire(file))) {
        file = file->next;
    }
    return file == nullptr;
}

/* Removes the agent's files that are marked `is_retired`, moves the staged files into its directory, and waits until
 * the agent confirms them. On failure, restores the old files and returns false. */
static bool give_to_agent(const struct inventory *inventory)
{
    bool involves_cron = has_chosen(inventory, false);
    if (involves_cron) {
        await_mid_minute();
    }
    block_signals();
    time_t now_s = time(nullptr);
    time_t left_s = involves_cron ? GIVE_UP_SECOND - now_s % 60 : RECEIPT_S;
    bool is_done = retire_all(inventory) && for_chosen(inventory, activate_line);
    if (is_done) {
        (void)unit_reload();
    }
    if (is_done && await_receipts(inventory, now_s + (left_s < RECEIPT_S ? left_s : RECEIPT_S))) {
        return true;
    }
    (void)for_chosen(inventory, withdraw_line);
    for (const struct moved_file *file = inventory->files; file != nullptr; file = file->next) {
        if (file->is_retired) {
            (void)system_write(file->path, file->text, nullptr);
        }
    }
    (void)unit_reload();
    return false;
}

/* Disables the chosen lines in cron's files. If a file can't be rewritten, cron keeps running its lines, so they are
 * withdrawn from the agent again. */
static bool take_from_cron(const struct inventory *inventory)
{
    bool is_done = true;
    for (const struct source *source = inventory->sources; source != nullptr; source = source->next) {
        if (rewrite(source, true)) {
            continue;
        }
        for (const struct source_line *line = source->lines; line < source->lines + source->line_count; line++) {
            if (line->is_chosen && !line->is_moved) {
                (void)withdraw_line(inventory, source, line);
            }
        }
        command_complain("cron keeps the lines of %s: correct the error above, then repeat --apply", source->path);
        (void)unit_reload();
        is_done = false;
    }
    return is_done;
}

bool handover_apply(const struct inventory *inventory, const struct common *service)
{
    bool only_removes = !has_chosen(inventory, false) && !has_chosen(inventory, true);
    bool is_ready = only_removes || (make_directory("/etc/baton", 0755) && make_directory(ADOPT_DIRECTORY, 0700) &&
                                     (service != nullptr || await_own_agent()) && stage(inventory) &&
                                     check_stage(service) && (service == nullptr || unit_start(service)));
    bool is_given = is_ready && give_to_agent(inventory);
    remove_stage();
    if (!is_given) {
        command_complain("nothing was moved: correct the error above, then repeat the command");
    }
    return is_given && take_from_cron(inventory);
}

/* ---- the move back to cron (--undo) ---- */

/* Re-enables the moved lines in the cron file `source`, and removes the agent's files for them. --undo does both steps
 * for one cron file before it starts on the next, so that an error in a later file leaves no line that both cron and
 * the agent run. */
static bool give_back(const struct source *source)
{
    bool is_done = rewrite(source, false);
    for (int i = 0; is_done && i < source->line_count; i++) {
        is_done = source->lines[i].file == nullptr || retire(source->lines[i].file);
    }
    return is_done;
}

bool handover_undo(const struct inventory *inventory)
{
    if (inventory->files != nullptr) {
        await_mid_minute();
    }
    block_signals();
    bool is_done = true;
    for (const struct source *source = inventory->sources; is_done && source != nullptr; source = source->next) {
        is_done = give_back(source);
    }
    for (const struct moved_file *file = inventory->files; is_done && file != nullptr; file = file->next) {
        if (access(file->path, F_OK) == 0) {
            command_complain(
                "warning: no line of cron matches %s: if you still need the job, copy it from " ADOPT_BACKUPS,
                file->path);
            is_done = retire(file);
        }
    }
    if (is_done && inventory->files != nullptr) {
        command_say("Cron runs the lines again. The agent's files, with any edits, are in " ADOPT_BACKUPS ".");
        if (unit_reload()) {
            /* Give the agent time to withdraw the jobs' timetables from the service before it is stopped. Otherwise the
             * service would report the jobs as missed whenever they are due. */
            (void)sleep(2);
        }
    }
    return is_done && unit_remove();
}
