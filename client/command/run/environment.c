/* What the command is told through its environment. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/run/run.h"
#include "common/run_defaults.h"

static bool is_named(const char *variable, const char *name)
{
    size_t length = strlen(name);
    return strncmp(variable, name, length) == 0 && variable[length] == '=';
}

/* Options of this run, which a `baton run` within the command would take for its own, and what is told anew. */
static bool is_dropped(const char *variable)
{
    static const char *const names[] = {
        "TTL",   "ESTIMATE",    "OCCURRENCE", "WAIT",   "MAX_RUNTIME", "KILL_AFTER",  "SIGNAL", "SKIP_EXIT_CODE",
        "RETRY", "STATUS_FILE", "SCHEDULE",   "TOKEN",  "DEADLINE",    "ATTEMPT",     "HOLDER", "KEY",
        "CRON",  "EVERY",       "TIMEZONE",   "WINDOW", "ATTEMPTS",    "RETRY_DELAY", "MARGIN", "KUBERNETES_JOB"};
    if (strncmp(variable, "BATON_", 6) != 0) {
        return false;
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (is_named(variable + 6, names[i])) {
            return true;
        }
    }
    return false;
}

/* "NAME=value" if `variable` sets that for the command alone; else NULL. */
static char *unwrap(const struct run *run, char *variable)
{
    if (strncmp(variable, RUN_JOB_ENV_PREFIX, strlen(RUN_JOB_ENV_PREFIX)) == 0) {
        return variable + strlen(RUN_JOB_ENV_PREFIX);
    }
    size_t length = strlen(RUN_USER_ENV_PREFIX);
    return run->user != NULL && strncmp(variable, RUN_USER_ENV_PREFIX, length) == 0 ? variable + length : NULL;
}

/* Whether a variable is set that way. `name` ends at a zero byte or "=". */
static bool is_overridden(const struct run *run, const char *name)
{
    size_t length = strcspn(name, "=");
    for (char **entry = environ; *entry != NULL; entry++) {
        const char *set = unwrap(run, *entry);
        if (set != NULL && strncmp(set, name, length) == 0 && set[length] == '=') {
            return true;
        }
    }
    return false;
}

/* What a command with --user doesn't inherit. Another user isn't told where the caller's secret is. */
static bool is_callers(const struct run *run, const char *variable)
{
    if (run->user == NULL) {
        return false;
    }
    if (is_named(variable, "BATON_TOKEN_FILE")) {
        return !run->user->is_caller;
    }
    return is_named(variable, "HOME") || is_named(variable, "USER") || is_named(variable, "LOGNAME");
}

static bool is_inherited(const struct run *run, const char *variable)
{
    bool is_stale = run->options.directory != NULL && is_named(variable, "PWD");
    return !run->options.has_clean_environment && !is_stale && !is_dropped(variable) && !is_callers(run, variable) &&
           !is_overridden(run, variable);
}

struct variable {
    const char *name;
    const char *value; /* NULL: not set */
};

/* The inherited variables, then `added`, whose texts lie behind the pointers. */
static char **environment_make(const struct run *run, const struct variable *added, size_t added_count)
{
    size_t count = 0;
    while (environ[count] != NULL) {
        count++;
    }
    size_t pointer_bytes = (count + added_count + 1) * sizeof(char *);
    size_t text_bytes = 0;
    for (size_t i = 0; i < added_count; i++) {
        text_bytes += added[i].value != NULL ? strlen(added[i].name) + strlen(added[i].value) + sizeof "=" : 0;
    }
    char **environment = malloc(pointer_bytes + text_bytes);
    if (environment == NULL) {
        return NULL;
    }
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        char *set = unwrap(run, environ[i]);
        if (set != NULL) {
            environment[kept++] = set;
        } else if (is_inherited(run, environ[i])) {
            environment[kept++] = environ[i];
        }
    }
    char *text = (char *)environment + pointer_bytes;
    for (size_t i = 0; i < added_count; i++) {
        if (added[i].value != NULL && !is_overridden(run, added[i].name)) {
            environment[kept++] = text;
            text = stpcpy(stpcpy(stpcpy(text, added[i].name), "="), added[i].value) + 1;
        }
    }
    environment[kept] = NULL;
    return environment;
}

char **run_environment(const struct run *run)
{
    char token[24];
    char attempt[24];
    char deadline[RUN_TIME_BYTES];
    (void)snprintf(token, sizeof token, "%" PRIu64, baton_lock_token(run->grant.lock));
    uint64_t earlier = run->options.standby && run->grant.attempt > 0 ? run->grant.attempt - 1 : 0;
    (void)snprintf(attempt, sizeof attempt, "%" PRIu64, earlier + run->report.attempts);
    run_time_format(run_wall_ms() + baton_lock_left_ms(run->grant.lock), deadline);
    const struct user *account = run->user != NULL ? run->user : &(const struct user){0};
    const char *directory = run->options.directory;
    const struct variable added[] = {
        {"BATON_SCHEDULE", run->options.schedule},
        {"BATON_HOLDER", baton_holder(run->client)},
        {"BATON_TOKEN", token},
        {"BATON_DEADLINE", deadline},
        {"BATON_ATTEMPT", attempt},
        {"BATON_OCCURRENCE", run_occurrence(run)},
        {"PWD", directory != NULL && directory[0] == '/' ? directory : NULL},
        {"HOME", account->home},
        {"USER", account->name},
        {"LOGNAME", account->name},
    };
    return environment_make(run, added, sizeof added / sizeof added[0]);
}
