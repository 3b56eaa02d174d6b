/* Writes the --status-file, from which another program learns the outcome of a run. The file appears atomically. */
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/result.h"
#include "run/job/user_path.h"
#include "run/run.h"
#include "shared/system/errors.h"

/* The location of the status file, and of the temporary file beside it (the draft) that is renamed to it. */
struct target {
    int directory; /* the descriptor to which `name` and `draft` are relative */
    char name[PATH_MAX];
    char draft[PATH_MAX + 32];
};

static bool complain(const struct run_options *options, const char *why)
{
    command_complain("--status-file %s can't be written: %s", options->status_file, why);
    return false;
}

/* Resolves the status file's path for --user. Root writes the file, so that user must not be able to redirect it into
 * one of root's directories with a symbolic link. */
static bool find_for_user(struct target *target, const struct run_options *options, const struct user *user)
{
    struct user_path found;
    if (!user_path_find_parent(&found, options->status_file, user)) {
        return complain(options, strerror(errno));
    }
    target->directory = found.directory;
    (void)snprintf(target->name, sizeof target->name, "%s", found.name);
    return !found.has_untrusted_link || found.is_in_writable_directory ||
           complain(
               options,
               "a symbolic link that isn't root's leads to a directory where --user may not write: give the real path");
}

/* The caller must call `target_close` even if this fails. */
static bool target_open(struct target *target, const struct run_options *options, const struct user *user)
{
    target->directory = AT_FDCWD;
    bool is_open = snprintf(target->name, sizeof target->name, "%s", options->status_file) < PATH_MAX ||
                   complain(options, strerror(ENAMETOOLONG));
    if (is_open && user != nullptr && !user->is_caller) {
        is_open = find_for_user(target, options, user);
    }
    (void)snprintf(target->draft, sizeof target->draft, "%s.%ld.tmp", target->name, (long)getpid());
    return is_open;
}

static void target_close(const struct target *target)
{
    if (target->directory != AT_FDCWD) {
        (void)close(target->directory);
    }
}

/* The draft's name is predictable, so an existing file or link of that name is removed, and never opened. */
static int create_draft(const struct target *target)
{
    (void)unlinkat(target->directory, target->draft, 0);
    return openat(target->directory, target->draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
}

static bool clear(const struct target *target, const struct run_options *options)
{
    struct stat there;
    if (fstatat(target->directory, target->name, &there, AT_SYMLINK_NOFOLLOW) == 0 && !S_ISREG(there.st_mode)) {
        command_complain("--status-file %s isn't a regular file, and would be replaced", options->status_file);
        return false;
    }
    int draft = create_draft(target);
    bool works = draft >= 0 && close(draft) == 0 && unlinkat(target->directory, target->draft, 0) == 0 &&
                 (unlinkat(target->directory, target->name, 0) == 0 || errno == ENOENT);
    return works || complain(options, strerror(errno));
}

/* Removes an old status file, and checks that a new one can be written. This happens before the job starts, because
 * afterwards it would be too late to learn that the outcome can't be reported. */
bool run_status_prepare(const struct run_options *options)
{
    char why[256]; /* ignored, because the caller reports an unknown user */
    struct user *user = options->spec.user != nullptr ? user_open(options->spec.user, why, sizeof why) : nullptr;
    struct target target;
    bool works = target_open(&target, options, user) && clear(&target, options);
    target_close(&target);
    user_close(user);
    return works;
}

static json_t *time_of(uint64_t wall_ms)
{
    char text[CLOCK_TEXT_BYTES];
    clock_format(wall_ms, text);
    return wall_ms == 0 ? json_null() : json_string(text);
}

static json_t *number_unless(bool absent, uint64_t number)
{
    return absent ? json_null() : json_integer((json_int_t)number);
}

json_t *run_status_text(const char *text)
{
    char copy[RUN_TEXT_BYTES + 2 * BATON_NAME_MAX];
    (void)snprintf(copy, sizeof copy, "%s", text);
    result_make_utf8(copy);
    return json_string(copy);
}

json_t *run_status_document(const struct run *run)
{
    const struct run_report *report = &run->report;
    return json_pack("{s:s, s:s?, s:o, s:s, s:s?, s:o, s:s?, s:i, s:o, s:o, s:i, s:o, s:o, s:o, s:o, s:s*, s:s*}", //
                     "outcome", report->outcome, "code", result_nonempty(report->code),                            //
                     "text", report->text[0] != 0 ? run_status_text(report->text) : json_null(), "schedule",
                     run->options.schedule, "holder", run->client != nullptr ? baton_holder(run->client) : nullptr,
                     "token", number_unless(report->token == 0, report->token), "occurrence", run_occurrence(run),
                     "exit_code", report->exit_code, "command_exit_code",
                     number_unless(report->command_exit_code < 0, (uint64_t)report->command_exit_code),
                     "command_signal", number_unless(report->command_signal == 0, (uint64_t)report->command_signal),
                     "attempts", (int)report->attempts, "acquired_at", time_of(report->acquired_ms), "started_at",
                     time_of(report->started_ms), "ended_at", time_of(report->ended_ms), "duration_ms",
                     number_unless(report->started_ms == 0, report->duration_ms), "endpoint_error",
                     result_nonempty(report->endpoint_error), "blocked_by", result_nonempty(report->blocked_by));
}

static bool replace(const struct target *target, const struct run *run)
{
    json_t *status = run_status_document(run);
    char *text = json_dumps(status, JSON_INDENT(2) | JSON_PRESERVE_ORDER);
    int draft = text != nullptr ? create_draft(target) : -1;
    bool is_written = draft >= 0 && dprintf(draft, "%s", text) >= 0;
    is_written = draft >= 0 && close(draft) == 0 && is_written &&
                 renameat(target->directory, target->draft, target->directory, target->name) == 0;
    if (!is_written) {
        (void)complain(&run->options, strerror(errno));
        (void)unlinkat(target->directory, target->draft, 0);
    }
    free(text);
    json_decref(status);
    return is_written;
}

bool run_status_write(const struct run *run)
{
    struct target target;
    bool is_written = target_open(&target, &run->options, run->user) && replace(&target, run);
    target_close(&target);
    return is_written;
}
