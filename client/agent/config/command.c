/* What a job runs: its program, user, directory and failure hook. What this host lacks is only a warning, because it
 * may be installed or mounted before the first firing. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/config/loader.h"
#include "job/user.h"
#include "lib/result.h"

static bool is_executable(const char *path, const struct user *user)
{
    struct stat file;
    return stat(path, &file) == 0 && S_ISREG(file.st_mode) && access(path, X_OK) == 0 &&
           (user == NULL || user_may_access(user, path, X_OK));
}

/* Searches as execvp will, in the job's PATH. */
static bool is_in_path(const struct config_job *job, const struct user *user)
{
    const char *own = job->environment != NULL ? job->environment->path : NULL;
    const char *inherited = getenv("PATH");
    for (const char *folder = own != NULL ? own : inherited != NULL ? inherited : "/bin:/usr/bin";; folder++) {
        int len = (int)strcspn(folder, ":");
        char path[PATH_MAX];
        if (snprintf(path, sizeof path, "%.*s%s%s", len, folder, len > 0 ? "/" : "", job->command[0]) < PATH_MAX &&
            is_executable(path, user)) {
            return true;
        }
        folder += len;
        if (*folder == 0) {
            return false;
        }
    }
}

static void warn_of_program(struct loader *loader, struct place place, const struct config_job *job,
                            const struct user *user)
{
    const char *program = job->command[0];
    bool is_path = strchr(program, '/') != NULL;
    char joined[PATH_MAX];
    if (is_path && program[0] != '/' && job->directory != NULL) {
        (void)snprintf(joined, sizeof joined, "%s/%s", job->directory, program);
        program = joined;
    }
    if (is_path ? is_executable(program, user) : is_in_path(job, user)) {
        return;
    }
    if (is_path && access(program, F_OK) == 0) {
        loader_warn(loader, place, "command: \"%.200s\" isn't executable", program);
    } else {
        const char *hint = strchr(program, ' ') != NULL ? ": " COMMAND_HINT : is_path ? "" : " in the job's PATH";
        loader_warn(loader, place, "command: there is no such program as \"%.200s\"%s", program, hint);
    }
}

static bool check_program_name(struct loader *loader, struct place place, const char *key, const char *program)
{
    if (program[0] == 0) {
        return loader_fail(loader, place, "%s: it has no program", key);
    }
    return !name_has_control(program) ||
           loader_fail(loader, place, "%s: the program's path has a control character, such as a line end", key);
}

/* As in cron, the job's own SHELL chooses the shell, and the agent's doesn't. */
static bool wrap_in_shell(struct loader *loader, const struct config_job *job, const char *line, char ***words)
{
    const char *shell = job->environment != NULL ? job->environment->shell : NULL;
    const char *const list[] = {shell != NULL ? shell : "/bin/sh", "-c", line, NULL};
    *words = config_arena_alloc(&loader->config->arena, sizeof list);
    return *words != NULL && memcpy((void *)*words, (const void *)list, sizeof list) != NULL;
}

static bool read_command(struct loader *loader, const struct value *mapping, const struct value *defaults,
                         struct place place, struct config_job *job)
{
    const struct value *command = value_get(mapping, "command");
    const struct value *shell = value_or_default(mapping, defaults, "shell");
    if (command != NULL && value_get(mapping, "shell") != NULL) {
        return loader_fail(loader, place, "job \"%.60s\" has both command and shell: remove one of them",
                           job->schedule);
    }
    if (command != NULL) {
        job->command = command->words;
        return check_program_name(loader, place, "command", job->command[0]);
    }
    if (shell == NULL) {
        return loader_fail(loader, place, "job \"%.60s\" needs either command or shell", job->schedule);
    }
    return wrap_in_shell(loader, job, shell->text, &job->command) &&
           check_program_name(loader, place, "SHELL", job->command[0]);
}

/* A list or a shell line. An empty value or null turns the default off. */
static bool read_on_failure(struct loader *loader, const struct value *value, struct config_job *job)
{
    if (value->text != NULL) {
        return value->text[0] == 0 || value_is_null(value) || wrap_in_shell(loader, job, value->text, &job->on_failure);
    }
    if (value->words == NULL || value->count > CONFIG_ARGUMENTS_MAX) {
        return loader_fail(loader, value->place,
                           "on_failure: write a shell line, or [program, argument, ...] with at most %d words",
                           CONFIG_ARGUMENTS_MAX);
    }
    job->on_failure = value->count > 0 ? value->words : NULL;
    return value->count == 0 || check_program_name(loader, value->place, "on_failure", value->words[0]);
}

static bool check_directory(struct loader *loader, const struct value *value)
{
    struct stat file;
    if (value->text[0] != '/' || name_has_control(value->text)) {
        return loader_fail(loader, value->place, "directory: give an absolute path without control characters");
    }
    if (stat(value->text, &file) != 0 || !S_ISDIR(file.st_mode)) {
        loader_warn(loader, value->place, "directory: there is no such directory as \"%.200s\"", value->text);
    }
    return true;
}

const struct user *accounts_get(struct loader *loader, const struct value *name)
{
    struct account *account = loader->accounts;
    while (account != NULL && strcmp(account->name, name->text) != 0) {
        account = account->next;
    }
    if (account == NULL && (account = config_arena_alloc(&loader->arena, sizeof *account)) != NULL) {
        char why[256];
        *account = (struct account){name->text, user_open(name->text, why, sizeof why), loader->accounts};
        loader->accounts = account;
        if (account->user == NULL) {
            (void)loader_fail(loader, name->place, "user: %s", why);
        }
    }
    return account != NULL ? account->user : NULL;
}

static bool read_user(struct loader *loader, const struct value *name, const struct user **user)
{
    const char *secret = config_client_options(loader->config).token_file;
    *user = accounts_get(loader, name);
    if (*user != NULL && secret != NULL && !(*user)->is_caller && user_may_access(*user, secret, R_OK)) {
        loader_warn(loader, name->place,
                    "user: \"%.60s\" may read the token file %.200s: give it to root, with mode 600", name->text,
                    secret);
    }
    return *user != NULL;
}

bool command_read(struct loader *loader, const struct value *mapping, const struct value *defaults,
                  const char *crontab_command, struct config_job *job)
{
    const struct value *shell = value_get(mapping, "shell");
    const struct value *command = shell != NULL ? shell : value_get(mapping, "command");
    const struct value *name = value_or_default(mapping, defaults, "user");
    const struct value *directory = value_or_default(mapping, defaults, "directory");
    const struct value *on_failure = value_or_default(mapping, defaults, "on_failure");
    const struct user *user = NULL;
    struct place place = command != NULL ? command->place : mapping->place;
    bool is_valid = variables_read(loader, &job->environment, value_get(mapping, "environment")) &&
                    (job->is_crontab_line ? wrap_in_shell(loader, job, crontab_command, &job->command)
                                          : read_command(loader, mapping, defaults, place, job)) &&
                    (name == NULL || read_user(loader, name, &user)) &&
                    (directory == NULL || check_directory(loader, directory)) &&
                    (on_failure == NULL || read_on_failure(loader, on_failure, job));
    if (is_valid && !job->is_crontab_line) {
        warn_of_program(loader, place, job, user);
    }
    return is_valid;
}
