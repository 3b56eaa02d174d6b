#include "agent/outcome.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/errors.h"

#define OUTCOME_NAME(name_, text_) text_,
const char *const outcome_run_names[RUN_KINDS] = {OUTCOME_RUNS(OUTCOME_NAME)};
const char *const outcome_skip_names[SKIP_KINDS] = {OUTCOME_SKIPS(OUTCOME_NAME)};

/* `count` when there is none. */
static int name_find(const char *const *names, int count, const char *name)
{
    int i = 0;
    while (i < count && (name == NULL || strcmp(names[i], name) != 0)) {
        i++;
    }
    return i;
}

static void take_status(const json_t *status, struct outcome *outcome)
{
    const char *name = json_string_value(json_object_get(status, "outcome"));
    const char *text = json_string_value(json_object_get(status, "text"));
    const char *code = json_string_value(json_object_get(status, "code"));
    int run = name_find(outcome_run_names, RUN_KINDS, name);
    outcome->is_key_used = code != NULL && strcmp(code, "grant_ended") == 0;
    outcome->has_run = run < RUN_KINDS;
    if (outcome->has_run) {
        outcome->run = (enum outcome_run)run;
    } else {
        int skip =
            name_find(outcome_skip_names, SKIP_OTHER, name != NULL && strcmp(name, "skipped") == 0 ? code : name);
        outcome->skip = (enum outcome_skip)skip;
    }
    (void)snprintf(outcome->text, sizeof outcome->text, "%s", text != NULL ? text : "");
    outcome->duration_ms = (uint64_t)json_integer_value(json_object_get(status, "duration_ms"));
    outcome->token = (uint64_t)json_integer_value(json_object_get(status, "token"));
    const json_t *exit_code = json_object_get(status, "command_exit_code");
    outcome->exit_code = json_is_integer(exit_code) ? (int)json_integer_value(exit_code) : -1;
}

void outcome_read(const char *status_file, int wait_status, struct outcome *outcome)
{
    json_t *status = json_load_file(status_file, 0, NULL);
    *outcome = (struct outcome){.has_run = true, .run = RUN_UNKNOWN, .exit_code = -1};
    if (json_is_object(status)) {
        take_status(status, outcome);
    } else if (WIFEXITED(wait_status) && WEXITSTATUS(wait_status) == EXIT_USAGE) {
        *outcome = (struct outcome){.skip = SKIP_INVALID, .exit_code = -1};
        (void)snprintf(outcome->text, sizeof outcome->text, "baton run refused a setting: see its error message");
    } else if (WIFSIGNALED(wait_status)) {
        (void)snprintf(outcome->text, sizeof outcome->text, "baton run was ended by signal %d", WTERMSIG(wait_status));
    } else {
        (void)snprintf(outcome->text, sizeof outcome->text, "baton run ended with %d and without a status file",
                       WEXITSTATUS(wait_status));
    }
    json_decref(status);
    (void)unlink(status_file);
}
