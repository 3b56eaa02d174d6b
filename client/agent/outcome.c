#include "agent/outcome.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/errors.h"
#include "lib/result.h"

#define OUTCOME_NAME(name_, text_) text_,
const char *const outcome_run_names[RUN_KINDS] = {OUTCOME_RUNS(OUTCOME_NAME)};
const char *const outcome_skip_names[SKIP_KINDS] = {OUTCOME_SKIPS(OUTCOME_NAME)};

/* `count` when there is none. */
static int name_find(const char *const *names, int count, const char *name)
{
    int i = 0;
    while (i < count && strcmp(names[i], name) != 0) {
        i++;
    }
    return i;
}

const char *outcome_member(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

/* -1: there is none. */
static int64_t number_get(const json_t *object, const char *key)
{
    const json_t *number = json_object_get(object, key);
    return json_is_integer(number) ? json_integer_value(number) : -1;
}

static void take_members(const json_t *object, struct outcome *outcome)
{
    const json_t *is_same = json_object_get(object, "same_occurrence");
    *outcome = (struct outcome){
        .duration_ms = (uint64_t)json_integer_value(json_object_get(object, "duration_ms")),
        .token = (uint64_t)json_integer_value(json_object_get(object, "token")),
        .exit_code = (int)number_get(object, "command_exit_code"),
        .attempt = number_get(object, "attempt"),
        .attempts_left = number_get(object, "attempts_left"),
        .is_same_occurrence = json_is_true(is_same),
        .is_other_occurrence = json_is_false(is_same),
    };
    (void)snprintf(outcome->text, sizeof outcome->text, "%s", outcome_member(object, "text"));
    (void)snprintf(outcome->reason, sizeof outcome->reason, "%s", outcome_member(object, "reason"));
}

static enum outcome_skip skip_find(const char *name)
{
    return strcmp(name, "outside_window") == 0 ? SKIP_WINDOW_OVER
                                               : (enum outcome_skip)name_find(outcome_skip_names, SKIP_OTHER, name);
}

void outcome_parse(const json_t *status, struct outcome *outcome)
{
    const char *name = outcome_member(status, "outcome");
    int run = name_find(outcome_run_names, RUN_KINDS, name);
    take_members(status, outcome);
    outcome->has_run = run < RUN_KINDS;
    if (outcome->has_run) {
        outcome->run = (enum outcome_run)run;
        outcome->attempts_left += run == RUN_ABANDONED && outcome->attempts_left >= 0; /* that one is given back */
    } else {
        outcome->skip = skip_find(strcmp(name, "skipped") == 0 ? outcome_member(status, "code") : name);
    }
}

void outcome_parse_refusal(const json_t *event, struct outcome *outcome)
{
    take_members(event, outcome);
    outcome->skip = skip_find(outcome_member(event, "code"));
}

void outcome_parse_start(const json_t *event, struct outcome *outcome)
{
    take_members(event, outcome);
}

bool outcome_is_skip_code(const char *code)
{
    return skip_find(code) <= SKIP_FROZEN;
}

void outcome_of_result(const struct baton_result *result, struct outcome *outcome)
{
    bool is_same = (result->facts & BATON_SAME_OCCURRENCE) != 0;
    *outcome = (struct outcome){
        .skip = result->status == BATON_UNAVAILABLE ? SKIP_UNAVAILABLE : skip_find(result->code),
        .is_same_occurrence = result->status == BATON_HELD && is_same,
        .is_other_occurrence = result->status == BATON_HELD && !is_same,
    };
    result_clean(outcome->text, sizeof outcome->text, result->text);
}

bool outcome_is_dropped(const struct outcome *skip)
{
    return skip->skip == SKIP_LOCK_HELD ? skip->is_other_occurrence
                                        : skip->skip != SKIP_OCCURRENCE_DONE && skip->skip != SKIP_ATTEMPTS_EXHAUSTED;
}

void outcome_read(const char *status_file, int wait_status, struct outcome *outcome)
{
    json_t *status = json_load_file(status_file, 0, NULL);
    *outcome = (struct outcome){.has_run = true,
                                .run = RUN_UNKNOWN,
                                .reason = "holder_lost",
                                .exit_code = -1,
                                .attempt = -1,
                                .attempts_left = -1};
    if (json_is_object(status)) {
        outcome_parse(status, outcome);
        if (outcome->skip == SKIP_INVALID && result_text_blames_endpoints(outcome->text)) {
            outcome->skip = SKIP_UNAVAILABLE; /* the agent keeps trying while the firing may start */
        }
    } else if (WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == EXIT_USAGE) {
        *outcome = (struct outcome){.skip = SKIP_INVALID, .exit_code = -1};
        (void)snprintf(outcome->text, sizeof outcome->text, "baton run rejected a setting: see its error message");
    } else if (WIFSIGNALED(wait_status)) {
        (void)snprintf(outcome->text, sizeof outcome->text, "baton run was killed by signal %d", WTERMSIG(wait_status));
    } else {
        (void)snprintf(outcome->text, sizeof outcome->text, "baton run exited with %d and without a status file",
                       WEXITSTATUS(wait_status));
    }
    json_decref(status);
    (void)unlink(status_file);
}
