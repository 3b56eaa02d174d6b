/* The messages of a running `baton run`: its log, its warnings, and one JSON line for each event on --progress-fd.
 *
 * To *yield* means to let other hosts go first after a failed attempt. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/log/log_line.h"
#include "base/log/log_queue.h"
#include "lib/result.h"
#include "run/run.h"
#include "shared/system/errors.h"
#include "shared/system/text.h"

/* How long `run_log` waits for its line to be written, so that the line precedes the command's next output. */
enum { LINE_PATIENCE_MS = 100 };

void run_log(void *context, const char *level, const char *text)
{
    const struct run_options *options = context;
    struct log_line line;
    if (run_options_log_json(options)) {
        log_line_begin(&line, true, level);
        log_line_add(&line, "msg", text);
        log_line_add(&line, "schedule", options->schedule);
        log_line_end(&line);
    } else {
        char *escaped = text_escape(text);
        int most = (int)(sizeof line.text - sizeof "baton: \n");
        line.len = (size_t)snprintf(line.text, sizeof line.text, "baton: %.*s\n", most, escaped);
        free(escaped);
    }
    (void)log_queue_add(line.text, line.len);
    log_queue_flush(LINE_PATIENCE_MS);
}

/* Writes `event` to --progress-fd, and decrefs it. `fd` is a descriptor to send along, or -1; only the agent's channel
 * can carry one. Write errors are ignored, because control.c notices when the reader is gone. */
static void emit_with(const struct run *run, json_t *event, int fd)
{
    char *line = run->options.progress_fd != OPTION_ABSENT ? json_dumps(event, JSON_COMPACT) : nullptr;
    if (line != nullptr && (fd < 0 || !handover_send_event((int)run->options.progress_fd, line, fd))) {
        const struct iovec parts[] = {{line, strlen(line)}, {(char[]){'\n'}, 1}};
        /* A single call, so that the event is a single message on the agent's channel. */
        (void)!writev((int)run->options.progress_fd, parts, 2);
    }
    free(line);
    json_decref(event);
}

static void emit(const struct run *run, json_t *event)
{
    emit_with(run, event, -1);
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
    run_warn_as(run, nullptr, text);
}

void run_tell_terminal(const struct run *run, const char *state, const char *why)
{
    bool is_logged = run->common.log_level == BATON_DEBUG;
    if (!is_logged && run->common.log_level <= BATON_WARNING && isatty(STDERR_FILENO)) {
        command_complain("schedule %s %s — %s", run->options.schedule, state, why);
    }
}

void run_progress_refused(struct run *run, const struct baton_result *result, bool stands_by)
{
    const char *code = result->status == BATON_UNAVAILABLE ? "unavailable" : result->code;
    json_t *is_same = result->status == BATON_HELD ? json_boolean(result->facts & BATON_SAME_OCCURRENCE) : nullptr;
    emit(run, json_pack("{s:s, s:s, s:o, s:b, s:o*, s:s*}", "event", "refused", "code", code, "text",
                        run_status_text(result->text), "standby", stands_by, "same_occurrence", is_same,
                        "endpoint_error", result_nonempty(result->endpoint_error)));
}

void run_progress_settled(struct run *run)
{
    if (run->options.is_agents) {
        emit(run, json_pack("{s:s}", "event", "settled"));
    }
}

void run_progress_started(struct run *run)
{
    emit(run, json_pack("{s:s, s:I, s:I}", "event", "started", "token", (json_int_t)run->report.token, "attempt",
                        (json_int_t)run->grant.attempt));
}

void run_progress_phase(struct run *run, const char *phase)
{
    if (run->options.is_agents) {
        emit(run, json_pack("{s:s, s:s}", "event", "phase", "phase", phase));
    }
}

void run_progress_output(struct run *run, enum baton_level level, const char *check, const char *output)
{
    char text[2 * RUN_TEXT_BYTES];
    if (output[0] != 0 && run->options.is_agents) {
        emit(run, json_pack("{s:s, s:s, s:s, s:b}", "event", "output", "check", check, "output", output, "is_warning",
                            level >= BATON_WARNING));
    } else if (output[0] != 0 && run->common.log_level <= level) {
        (void)snprintf(text, sizeof text, "schedule %s: %s printed: %s", run->options.schedule, check, output);
        command_log(level >= BATON_WARNING ? "warning" : "info", text);
    }
}

void run_progress_ended(struct run *run, const char *reason)
{
    json_t *event = json_pack("{s:s, s:I, s:I, s:s?}", "event", "ended", "attempt", (json_int_t)run->grant.attempt,
                              "attempts_left", (json_int_t)run->grant.attempts_left, "reason", reason);
    (void)json_object_update_new(event, run_status_document(run));
    int output = run->options.is_agents && reason != nullptr ? run_capture_export(run) : -1;
    emit_with(run, event, output);
    if (output >= 0) {
        (void)close(output);
    }
}

void run_progress_exited(struct run *run)
{
    /* If the wait for other hosts was interrupted, for example by a reload, the next process has to yield instead. */
    bool has_yielded = run->firing.has_yielded && run->firing.yield_until_ms <= clock_now().boot_ms;
    json_t *event =
        json_pack("{s:s, s:b, s:b, s:b, s:b}", "event", "exited", "hands_back", run->hands_back, "has_yielded",
                  has_yielded, "is_unreported", run->report.is_unreported, "lacks_user", run->lacks_user);
    handover_write_decline(event, &run->decline);
    if (run->report.outcome != nullptr && !run->has_attempted) {
        (void)json_object_update_new(event, run_status_document(run));
    }
    emit(run, event);
}
