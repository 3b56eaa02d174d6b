/* What a job runs: its program, user, directory, environment and failure hook. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/config/config_reader.h"
#include "job/user.h"
#include "lib/result.h"

/* ---- environment ---- */

/* The entry of the job's variable `name`, or the NULL at the end. */
static char **variable_find(const struct config_job *job, const char *name)
{
    size_t len = strlen(name);
    char **entry = job->environment;
    while (*entry != NULL && (strncmp(*entry, name, len) != 0 || (*entry)[len] != '=')) {
        entry++;
    }
    return entry;
}

const char *config_get_variable(const struct config_job *job, const char *name)
{
    const char *variable = *variable_find(job, name);
    return variable != NULL ? variable + strlen(name) + 1 : NULL;
}

bool config_set_variable(struct config_job *job, const char *name, const char *value)
{
    char **entry = variable_find(job, name);
    if (*entry == NULL) {
        size_t count = (size_t)(entry - job->environment);
        char **grown = reallocarray((void *)job->environment, count + 2, sizeof *grown);
        if (grown == NULL) {
            return false;
        }
        job->environment = grown;
        entry = &grown[count];
        entry[1] = NULL;
    }
    char *variable;
    if (asprintf(&variable, "%s=%s", name, value) < 0) {
        return false;
    }
    free(*entry);
    *entry = variable;
    return true;
}

static bool read_variables(struct reader *reader, int mapping, struct config_job *job)
{
    const char *name;
    const char *value;
    int line;
    for (int i = 0; outline_entry(&reader->outline, mapping, i, &name, &value, &line); i++) {
        if (name == NULL || name[0] == 0 || strchr(name, '=') != NULL || value == NULL) {
            return config_complain(reader, line, "environment: expected a mapping of names to strings: {NICE: \"10\"}");
        }
        if (strncmp(name, "BATON_", 6) == 0) {
            return config_complain(reader, line, "environment: names that start with BATON_ are reserved");
        }
        if (!config_set_variable(job, name, value)) {
            return config_complain(reader, line, "environment: out of memory");
        }
    }
    return true;
}

/* The default's, and on top of it the job's. */
static bool read_environment(struct reader *reader, int node, struct config_job *job)
{
    int mappings[2] = {outline_get(&reader->outline, reader->defaults, "environment"),
                       outline_get(&reader->outline, node, "environment")};
    job->environment = calloc(1, sizeof *job->environment);
    if (job->environment == NULL) {
        return config_complain(reader, 0, "out of memory");
    }
    for (int i = 0; i < 2; i++) {
        if (mappings[i] != 0 && !outline_is_mapping(&reader->outline, mappings[i])) {
            int owner = i == 0 ? reader->defaults : node;
            return config_complain(reader, outline_line(&reader->outline, owner, "environment"),
                                   "environment: expected a mapping of names to strings: {NICE: \"10\"}");
        }
        if (!read_variables(reader, mappings[i], job)) {
            return false;
        }
    }
    return true;
}

/* ---- program ---- */

static bool is_executable(const char *path, const struct user *user)
{
    struct stat file;
    return stat(path, &file) == 0 && S_ISREG(file.st_mode) && access(path, X_OK) == 0 &&
           (user == NULL || user_may_access(user, path, X_OK));
}

/* As execvp will search for it, in the job's PATH. */
static bool is_in_path(const struct config_job *job, const struct user *user)
{
    const char *own = config_get_variable(job, "PATH");
    const char *inherited = getenv("PATH");
    const char *folder = own != NULL ? own : inherited != NULL ? inherited : "/bin:/usr/bin";
    for (;; folder++) {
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

/* Only a warning: the program may be installed before the first firing. */
static void check_program(struct reader *reader, int line, const struct config_job *job, const struct user *user)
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
        config_warn(reader, line, "command: \"%.200s\" isn't executable", program);
    } else if (strchr(program, ' ') != NULL) {
        config_warn(reader, line, "command: there is no such program as \"%.200s\": " CONFIG_COMMAND_HINT, program);
    } else {
        config_warn(reader, line, "command: there is no such program as \"%.200s\"%s", program,
                    is_path ? "" : " in the job's PATH");
    }
}

/* Copies `count` words into a new list. On failure *list holds what was copied, for config_close. */
static bool words_copy(struct reader *reader, const char *const *words, size_t count, char ***list)
{
    *list = calloc(count + 1, sizeof **list);
    bool is_copied = *list != NULL;
    for (size_t i = 0; is_copied && i < count; i++) {
        (*list)[i] = strdup(words[i]);
        is_copied = (*list)[i] != NULL;
    }
    return is_copied || config_complain(reader, 0, "out of memory");
}

/* As in a crontab, the job's own SHELL chooses the shell, and the agent's doesn't. */
static bool shell_wrap(struct reader *reader, const struct config_job *job, const char *line, char ***list)
{
    const char *shell = config_get_variable(job, "SHELL");
    const char *const words[] = {shell != NULL ? shell : "/bin/sh", "-c", line};
    return words_copy(reader, words, sizeof words / sizeof words[0], list);
}

static bool check_name(struct reader *reader, int line, const char *key, const char *program)
{
    if (program == NULL || program[0] == 0) {
        return config_complain(reader, line, "%s: it has no program", key);
    }
    if (name_has_control(program)) {
        return config_complain(reader, line, "%s: the program's path has a control character, such as a line end", key);
    }
    return true;
}

static bool read_command(struct reader *reader, int line, const struct config_raw_job *raw, struct config_job *job)
{
    const struct config_raw_job *defaults = reader->config->raw->defaults;
    const char *shell = raw->shell == NULL && defaults != NULL ? defaults->shell : raw->shell;
    if (raw->command != NULL && raw->shell != NULL) {
        return config_complain(reader, line, "job \"%.60s\" has both command and shell: remove one of them",
                               job->schedule);
    }
    if (raw->command != NULL) {
        return words_copy(reader, (const char *const *)raw->command, raw->command_count, &job->command) &&
               check_name(reader, line, "command", job->command[0]);
    }
    if (shell == NULL) {
        return config_complain(reader, line, "job \"%.60s\" needs either command or shell", job->schedule);
    }
    return shell_wrap(reader, job, shell, &job->command) && check_name(reader, line, "SHELL", job->command[0]);
}

/* A list or a shell line. An empty value or null turns the default off. */
static bool read_on_failure(struct reader *reader, int node, struct config_job *job)
{
    struct outline *outline = &reader->outline;
    int owner = outline_get(outline, node, "on_failure") != 0 ? node : reader->defaults;
    int value = outline_get(outline, owner, "on_failure");
    int line = outline_line(outline, owner, "on_failure");
    const char *text = outline_text(outline, value);
    if (text != NULL) {
        return text[0] == 0 || outline_is_null(outline, value) || shell_wrap(reader, job, text, &job->on_failure);
    }
    const char *words[CONFIG_ARGUMENTS_MAX];
    int count = 0;
    while (count < CONFIG_ARGUMENTS_MAX &&
           (words[count] = outline_text(outline, outline_item(outline, value, count))) != NULL) {
        count++;
    }
    if (outline_is_mapping(outline, value) || outline_item(outline, value, count) != 0) {
        return config_complain(reader, line,
                               "on_failure: write a shell line, or [program, argument, ...] with at most %d words",
                               CONFIG_ARGUMENTS_MAX);
    }
    return count == 0 || (words_copy(reader, words, (size_t)count, &job->on_failure) &&
                          check_name(reader, line, "on_failure", words[0]));
}

/* ---- directory ---- */

static bool read_directory(struct reader *reader, int node, const struct config_raw_job *raw, struct config_job *job)
{
    const struct config_raw_job *defaults = reader->config->raw->defaults;
    bool is_default = raw->directory == NULL && defaults != NULL;
    int line = outline_line(&reader->outline, is_default ? reader->defaults : node, "directory");
    job->directory = is_default ? defaults->directory : raw->directory;
    if (job->directory == NULL) {
        return true;
    }
    if (job->directory[0] != '/' || name_has_control(job->directory)) {
        return config_complain(reader, line, "directory: give an absolute path without control characters");
    }
    struct stat file;
    if (stat(job->directory, &file) != 0 || !S_ISDIR(file.st_mode)) { /* it may be mounted before the first firing */
        config_warn(reader, line, "directory: there is no such directory as \"%.200s\"", job->directory);
    }
    return true;
}

/* ---- user ---- */

static bool read_user(struct reader *reader, int node, struct config_job *job, struct user **user)
{
    const struct config *config = reader->config;
    if (job->user == NULL && config->raw->defaults != NULL) {
        job->user = config->raw->defaults->user;
        node = reader->defaults;
    }
    if (job->user == NULL) {
        return true;
    }
    char why[256];
    int line = outline_line(&reader->outline, node, "user");
    *user = user_open(job->user, why, sizeof why);
    if (*user == NULL) {
        return config_complain(reader, line, "user: %s", why);
    }
    const char *secret = config->token_file != NULL ? config->token_file : getenv("BATON_TOKEN_FILE");
    if (secret != NULL && !(*user)->is_caller && user_may_access(*user, secret, R_OK)) {
        config_warn(reader, line, "user: \"%.60s\" may read the token file %.200s: give it to root, with mode 600",
                    job->user, secret);
    }
    return true;
}

bool config_read_command(struct reader *reader, int node, const struct config_raw_job *raw, struct config_job *job)
{
    int line = outline_line(&reader->outline, node, raw->shell != NULL ? "shell" : "command");
    struct user *user = NULL;
    job->user = raw->user;
    bool is_valid = read_environment(reader, node, job) && read_command(reader, line, raw, job) &&
                    read_user(reader, node, job, &user) && read_directory(reader, node, raw, job) &&
                    read_on_failure(reader, node, job);
    if (is_valid) {
        check_program(reader, line, job, user);
    }
    user_close(user);
    return is_valid;
}
