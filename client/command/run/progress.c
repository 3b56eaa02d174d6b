/* What `baton run` tells while it runs: warnings, and one JSON line for each event on --progress-fd. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

#include "command/run/run.h"
#include "common/errors.h"
#include "lib/result.h"

/* Takes `event`. A reader that is gone is noticed by control.c. */
static void emit(const struct run *run, json_t *event)
{
    char *line = run->options.progress_fd != OPTION_ABSENT ? json_dumps(event, JSON_COMPACT) : NULL;
    if (line != NULL) { /* in one call, which makes it one message on the agent's channel */
        const struct iovec parts[] = {{line, strlen(line)}, {(char[]){'\n'}, 1}};
        (void)!writev((int)run->options.progress_fd, parts, 2);
    }
    free(line);
    json_decref(event);
}

static bool is_new_warning(struct run *run, const char *text)
{
    uint64_t hash = 0;
    for (; *text != 0; text++) {
        hash = hash * 131 + (unsigned char)*text;
    }
    for (unsigned i = 0; i < run->warning_count && i < RUN_WARNINGS_MAX; i++) {
        if (run->warnings[i] == hash) {
            return false;
        }
    }
    run->warnings[run->warning_count++ % RUN_WARNINGS_MAX] = hash;
    return true;
}

void run_warn_as(struct run *run, const char *code, const char *text)
{
    if (!is_new_warning(run, text)) {
        return;
    }
    if (run->options.progress_fd != OPTION_ABSENT) {
        emit(run, json_pack("{s:s, s:s*, s:o}", "event", "warning", "code", code, "text", run_status_text(text)));
    } else if (run->common.log_level <= BATON_WARNING) {
        command_complain("warning: %s", text);
    }
}

void run_warn(struct run *run, const char *format, ...)
{
    char text[RUN_TEXT_BYTES + 2 * BATON_NAME_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    run_warn_as(run, NULL, text);
}

void run_progress_refused(struct run *run, const struct baton_result *result, bool stands_by)
{
    const char *code = result->status == BATON_UNAVAILABLE ? "unavailable" : result->code;
    json_t *is_same = result->status == BATON_HELD ? json_boolean(result->facts & BATON_SAME_OCCURRENCE) : NULL;
    emit(run, json_pack("{s:s, s:s, s:o, s:b, s:o*, s:s*}", "event", "refused", "code", code, "text",
                        run_status_text(result->text), "standby", stands_by, "same_occurrence", is_same,
                        "endpoint_error", result_nonempty(result->endpoint_error)));
}

void run_progress_started(struct run *run)
{
    emit(run, json_pack("{s:s, s:I, s:I}", "event", "started", "token", (json_int_t)run->report.token, "attempt",
                        (json_int_t)run->grant.attempt));
}

void run_progress_ended(struct run *run, const char *reason)
{
    json_t *event = json_pack("{s:s, s:I, s:I, s:s?}", "event", "ended", "attempt", (json_int_t)run->grant.attempt,
                              "attempts_left", (json_int_t)run->grant.attempts_left, "reason", reason);
    (void)json_object_update_new(event, run_status_document(run));
    emit(run, event);
}

void run_progress_exited(struct run *run)
{
    json_t *event = json_pack("{s:s, s:b, s:b}", "event", "exited", "hands_back", run->hands_back, "has_yielded",
                              run->firing.has_yielded);
    if (run->report.outcome != NULL && !run->has_attempted) {
        (void)json_object_update_new(event, run_status_document(run));
    }
    emit(run, event);
}
