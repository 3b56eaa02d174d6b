/* Builds the environment of the command and its checks.
 *
 * The checks here include `reboot_if` and `verify`. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/client_file.h"
#include "base/run_defaults.h"
#include "run/run.h"
#include "shared/time/datetime.h"

static bool is_named(const char *variable, const char *name)
{
    size_t length = strlen(name);
    return strncmp(variable, name, length) == 0 && variable[length] == '=';
}

/* Whether `variable` is a BATON_ variable that the command must not inherit. Some are options of this run, which a
 * nested `baton run` would take for its own. The others get new values in `run_environment`. */
static bool is_dropped(const char *variable)
{
    static const char *const names[] = {"OCCURRENCE",     "SIGNAL",     "SKIP_EXIT_CODE", "STATUS_FILE", "SCHEDULE",
                                        "TOKEN",          "DEADLINE",   "ATTEMPT",        "HOLDER",      "KEY",
                                        "KUBERNETES_JOB", "PLANNED_AT", "PREFIX"};
    if (strncmp(variable, "BATON_", 6) != 0) {
        return false;
    }
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        if (key->variable != nullptr && is_named(variable, key->variable)) {
            return true;
        }
    }
    for (size_t i = 0; i < _Countof(names); i++) {
        if (is_named(variable + 6, names[i])) {
            return true;
        }
    }
    return false;
}

/* If `variable` has one of the prefixes that set a variable for the command alone, such as BATON_JOB_ENV_, returns the
 * "NAME=value" after the prefix. Returns NULL otherwise, or if the setting doesn't apply to this run. */
static char *unwrap(const struct run *run, char *variable)
{
    if (strncmp(variable, RUN_JOB_ENV_PREFIX, strlen(RUN_JOB_ENV_PREFIX)) == 0) {
        return variable + strlen(RUN_JOB_ENV_PREFIX);
    }
    if (strncmp(variable, RUN_DEFAULT_ENV_PREFIX, strlen(RUN_DEFAULT_ENV_PREFIX)) == 0) {
        char *preset = variable + strlen(RUN_DEFAULT_ENV_PREFIX);
        return words_get(&run->environment_file.variables, preset) == nullptr ? preset : nullptr;
    }
    size_t length = strlen(RUN_USER_ENV_PREFIX);
    return run->user != nullptr && strncmp(variable, RUN_USER_ENV_PREFIX, length) == 0 ? variable + length : nullptr;
}

/* Whether the job sets the variable `name` with a prefix (see `unwrap`). `name` ends at a zero byte or at "=". */
static bool is_wrapped(const struct run *run, const char *name, bool counts_defaults)
{
    size_t length = strcspn(name, "=");
    for (char **entry = environ; *entry != nullptr; entry++) {
        bool counts = counts_defaults || strncmp(*entry, RUN_DEFAULT_ENV_PREFIX, strlen(RUN_DEFAULT_ENV_PREFIX)) != 0;
        const char *set = counts ? unwrap(run, *entry) : nullptr;
        if (set != nullptr && strncmp(set, name, length) == 0 && set[length] == '=') {
            return true;
        }
    }
    return false;
}

/* Whether the job sets the variable `name` itself, with a prefix or in its environment file. */
static bool is_overridden(const struct run *run, const char *name)
{
    return is_wrapped(run, name, true) || words_get(&run->environment_file.variables, name) != nullptr;
}

static bool overrides_file(const void *run, const char *name)
{
    return is_wrapped(run, name, false);
}

bool run_read_environment_file(struct run *run)
{
    const char *path = run->options.spec.environment_file;
    return environment_file_read(&run->environment_file, path, run->handover.owner, run->user) &&
           environment_file_suits(&run->environment_file, path, overrides_file, run);
}

/* Whether `variable` belongs to the calling user, so that a command with --user doesn't inherit it. That includes
 * BATON_TOKEN_FILE, because another user must not learn where the caller's API token is. */
static bool is_callers(const struct run *run, const char *variable)
{
    if (run->user == nullptr) {
        return false;
    }
    if (is_named(variable, "BATON_TOKEN_FILE")) {
        return !run->user->is_caller;
    }
    return is_named(variable, "HOME") || is_named(variable, "USER") || is_named(variable, "LOGNAME");
}

static bool is_inherited(const struct run *run, const char *variable)
{
    bool is_stale = run->options.spec.directory != nullptr && is_named(variable, "PWD");
    bool is_cleaned = run->options.has_clean_environment && !is_named(variable, CLIENT_FILE_VARIABLE);
    return !is_cleaned && !is_stale && !is_dropped(variable) && !is_callers(run, variable) &&
           !is_overridden(run, variable);
}

/* Adds a variable, unless `value` is NULL or the job sets the variable itself. */
static void add(struct words *environment, const struct run *run, const char *name, const char *value)
{
    if (value != nullptr && !is_overridden(run, name)) {
        words_add(environment, "%s=%s", name, value);
    }
}

static void add_lock(struct words *environment, const struct run *run)
{
    char token[24];
    char attempt[24];
    char deadline[CLOCK_TEXT_BYTES];
    (void)snprintf(token, sizeof token, "%" PRIu64, baton_lock_token(run->grant.lock));
    uint64_t earlier = run->options.standby && run->grant.attempt > 0 ? run->grant.attempt - 1 : 0;
    (void)snprintf(attempt, sizeof attempt, "%" PRIu64, earlier + run->report.attempts);
    clock_format(clock_wall_ms() + baton_lock_left_ms(run->grant.lock), deadline);
    add(environment, run, "BATON_TOKEN", token);
    add(environment, run, "BATON_DEADLINE", deadline);
    add(environment, run, "BATON_ATTEMPT", attempt);
}

/* Adds BATON_PLANNED_AT. If the firing has no planned instant, the value is the time at which this process started. */
static void add_planned_at(struct words *environment, const struct run *run)
{
    char instant[CLOCK_TEXT_BYTES];
    int64_t planned_s = 0;
    const char *granted = run->grant.lock != nullptr ? baton_lock_planned_at(run->grant.lock) : nullptr;
    bool is_instant = datetime_parse(granted != nullptr ? granted : run->firing.name, &planned_s);
    clock_format_s(is_instant ? planned_s : run->firing.planned_ms / CLOCK_SECOND_MS, instant);
    add(environment, run, "BATON_PLANNED_AT", instant);
}

void run_environment(const struct run *run, struct words *environment)
{
    for (char **entry = environ; *entry != nullptr; entry++) {
        const char *set = unwrap(run, *entry);
        if (set != nullptr || is_inherited(run, *entry)) {
            words_add(environment, "%s", set != nullptr ? set : *entry);
        }
    }
    for (size_t i = 0; i < run->environment_file.variables.count; i++) {
        words_set_if_absent(environment, run->environment_file.variables.list[i]);
    }
    const struct user *account = run->user != nullptr ? run->user : &(const struct user){0};
    const char *directory = run->options.spec.directory;
    add(environment, run, "BATON_SCHEDULE", run->options.schedule);
    add(environment, run, "BATON_HOLDER", baton_holder(run->client));
    /* The lock's variables are set from the command's first start on, so the checks before it don't get them. */
    if (run->report.attempts > 0 && run->report.outcome == nullptr) {
        add_lock(environment, run);
    }
    add_planned_at(environment, run);
    add(environment, run, "BATON_PREFIX", run->options.prefix);
    add(environment, run, "BATON_OCCURRENCE", run_occurrence(run));
    add(environment, run, "PWD", directory != nullptr && directory[0] == '/' ? directory : nullptr);
    add(environment, run, "HOME", account->home);
    add(environment, run, "USER", account->name);
    add(environment, run, "LOGNAME", account->name);
}
