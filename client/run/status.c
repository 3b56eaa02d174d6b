/* The status file: another program learns from it what became of a run. It appears whole or not at all. */
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/result.h"
#include "run/run.h"
#include "shared/system/errors.h"

/* Beside the file, so that a rename puts it there. malloc'd. */
static char *draft_path(const char *file)
{
    char *path = NULL;
    return asprintf(&path, "%s.%ld.tmp", file, (long)getpid()) < 0 ? NULL : path;
}

/* Before the job: it would be too late to hear afterwards that its outcome can't be told. */
bool run_status_prepare(const char *file)
{
    struct stat there;
    if (lstat(file, &there) == 0 && !S_ISREG(there.st_mode)) {
        command_complain("--status-file %s isn't a regular file, and would be replaced", file);
        return false;
    }
    char *draft = draft_path(file);
    int descriptor = draft == NULL ? -1 : open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    bool works = descriptor >= 0 && unlink(draft) == 0 && (unlink(file) == 0 || errno == ENOENT);
    if (!works) {
        command_complain("--status-file %s can't be written: %s", file, strerror(errno));
    }
    if (descriptor >= 0) {
        (void)close(descriptor);
    }
    free(draft);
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
                     run->options.schedule, "holder", run->client != NULL ? baton_holder(run->client) : NULL, "token",
                     number_unless(report->token == 0, report->token), "occurrence", run_occurrence(run), "exit_code",
                     report->exit_code, "command_exit_code",
                     number_unless(report->command_exit_code < 0, (uint64_t)report->command_exit_code),
                     "command_signal", number_unless(report->command_signal == 0, (uint64_t)report->command_signal),
                     "attempts", (int)report->attempts, "acquired_at", time_of(report->acquired_ms), "started_at",
                     time_of(report->started_ms), "ended_at", time_of(report->ended_ms), "duration_ms",
                     number_unless(report->started_ms == 0, report->duration_ms), "endpoint_error",
                     result_nonempty(report->endpoint_error), "blocked_by", result_nonempty(report->blocked_by));
}

bool run_status_write(const struct run *run)
{
    const char *file = run->options.status_file;
    char *draft = draft_path(file);
    json_t *status = run_status_document(run);
    bool written = draft != NULL && status != NULL &&
                   json_dump_file(status, draft, JSON_INDENT(2) | JSON_PRESERVE_ORDER) == 0 && rename(draft, file) == 0;
    if (!written) {
        command_complain("--status-file %s can't be written: %s", file, strerror(errno));
        if (draft != NULL) {
            (void)unlink(draft);
        }
    }
    json_decref(status);
    free(draft);
    return written;
}
