#include "agent/outcome.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "base/run_defaults.h"
#include "lib/result.h"
#include "run/firing/refusal.h"
#include "shared/system/errors.h"

#define OUTCOME_NAME(name_, text_) text_,
const char *const outcome_run_names[RUN_KINDS] = {OUTCOME_RUNS(OUTCOME_NAME)};
const char *const outcome_skip_names[SKIP_KINDS] = {OUTCOME_SKIPS(OUTCOME_NAME)};

/* Returns the index of `name` in `names`, or `count` if it is not there. */
static int name_find(const char *const *names, int count, const char *name)
{
    int i = 0;
    while (i < count && strcmp(names[i], name) != 0) {
        i++;
    }
    return i;
}

/* Returns the integer under `key`, or -1 if there is none. */
static int64_t number_get(const json_t *object, const char *key)
{
    const json_t *number = json_object_get(object, key);
    return json_is_integer(number) ? json_integer_value(number) : -1;
}

static enum outcome_skip skip_find(const char *name)
{
    return strcmp(name, "outside_window") == 0 ? SKIP_WINDOW_OVER
                                               : (enum outcome_skip)name_find(outcome_skip_names, SKIP_OTHER, name);
}

void outcome_parse(const json_t *event, struct outcome *outcome)
{
    const char *name = result_string(event, "outcome");
    int run = name_find(outcome_run_names, RUN_KINDS, name);
    int signal = (int)number_get(event, "command_signal");
    bool is_named_by_code = name[0] == 0 || strcmp(name, "skipped") == 0;
    *outcome = (struct outcome){
        .has_run = run < RUN_KINDS,
        .run = run < RUN_KINDS ? (enum outcome_run)run : RUN_UNKNOWN,
        .skip = skip_find(is_named_by_code ? result_string(event, "code") : name),
        .duration_ms = (uint64_t)json_integer_value(json_object_get(event, "duration_ms")),
        .token = (uint64_t)json_integer_value(json_object_get(event, "token")),
        .exit_code = signal > 0 ? 128 + signal : (int)number_get(event, "command_exit_code"),
        .attempt = number_get(event, "attempt"),
        .attempts_left = number_get(event, "attempts_left"),
        .is_other_occurrence = json_is_false(json_object_get(event, "same_occurrence")),
    };
    if (run == RUN_ABANDONED && outcome->attempts_left >= 0) {
        outcome->attempts_left++; /* the service refunds an attempt that never started */
    }
    (void)snprintf(outcome->reason, sizeof outcome->reason, "%s", result_string(event, "reason"));
    (void)snprintf(outcome->text, sizeof outcome->text, "%s", result_string(event, "text"));
    result_clean(outcome->endpoint_error, sizeof outcome->endpoint_error, result_string(event, "endpoint_error"));
    if (outcome->text[0] == 0 && signal > 0) {
        (void)snprintf(outcome->text, sizeof outcome->text, RUN_SIGNAL_MESSAGE, signal);
    }
}

/* Returns the skip reason for a refusal. Normally the refusal's code determines it. The obstacles in the table below
 * have no code of their own (most use `frozen`), so they are recognized by `blocked_by`. */
static enum outcome_skip skip_of_refusal(const struct baton_result *result)
{
    static const struct {
        const char *blocked_by;
        enum outcome_skip skip;
    } obstacles[] = {{"halt", SKIP_HALTED},
                     {"host_down", SKIP_HALTED},
                     {"reboot", SKIP_HOSTS_BUSY},
                     {"dependency", SKIP_DEPENDENCY},
                     {"parent_skipped", SKIP_SKIPPED}};
    for (size_t i = 0; i < _Countof(obstacles); i++) {
        if (strcmp(result->blocked_by, obstacles[i].blocked_by) == 0) {
            return obstacles[i].skip;
        }
    }
    return skip_find(result->code);
}

void outcome_of_result(const struct baton_result *result, struct outcome *outcome)
{
    static const enum outcome_skip skips[] = {
        [REFUSAL_DENIED] = SKIP_DENIED, [REFUSAL_INVALID] = SKIP_INVALID, [REFUSAL_UNAVAILABLE] = SKIP_UNAVAILABLE};
    enum refusal_kind kind = result->status == BATON_UNAVAILABLE ? REFUSAL_UNAVAILABLE : refusal_kind_of(result);
    *outcome = (struct outcome){
        .skip = kind == REFUSAL_SKIP ? skip_of_refusal(result) : skips[kind],
        .is_conditional = refusal_is_parent(result),
        .is_other_occurrence = result->status == BATON_HELD && (result->facts & BATON_SAME_OCCURRENCE) == 0,
    };
    memcpy(outcome->endpoint_error, result->endpoint_error, sizeof outcome->endpoint_error);
}

void outcome_of_crash(int wait_status, struct outcome *outcome)
{
    *outcome = (struct outcome){.run = RUN_UNKNOWN,
                                .skip = SKIP_UNAVAILABLE,
                                .is_local = true,
                                .reason = "holder_lost",
                                .exit_code = -1,
                                .attempts_left = -1};
    if (WIFSIGNALED(wait_status)) {
        (void)snprintf(outcome->text, sizeof outcome->text, "baton run was killed by signal %d", WTERMSIG(wait_status));
    } else if (WEXITSTATUS(wait_status) == EXIT_USAGE) {
        outcome->skip = SKIP_INVALID;
        (void)snprintf(outcome->text, sizeof outcome->text, "baton run rejected a setting: see its error message");
    } else {
        (void)snprintf(outcome->text, sizeof outcome->text, "baton run exited with %d and without a result",
                       WEXITSTATUS(wait_status));
    }
}

void outcome_of_failed_start(int error, struct outcome *outcome)
{
    bool may_pass = error == EAGAIN || error == ENOMEM || error == ENOBUFS || error == EMFILE || error == ENFILE;
    *outcome = (struct outcome){.has_run = !may_pass,
                                .run = RUN_ABANDONED,
                                .skip = SKIP_UNAVAILABLE,
                                .is_local = true,
                                .reason = "could_not_start",
                                .exit_code = -1,
                                .attempt = -1,
                                .attempts_left = -1};
    (void)snprintf(outcome->text, sizeof outcome->text, "baton run can't be started: %s",
                   error == E2BIG ? "the job's command and environment are too large" : strerror(error));
}

bool outcome_is_dropped(const struct outcome *skip)
{
    return skip->skip == SKIP_LOCK_HELD ? skip->is_other_occurrence
                                        : skip->skip != SKIP_OCCURRENCE_DONE && skip->skip != SKIP_ATTEMPTS_EXHAUSTED;
}
