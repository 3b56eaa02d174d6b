/* What a job runs: its program, user and environment. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/config_reader.h"
#include "common/run_defaults.h"
#include "job/user.h"
#include "lib/result.h"

/* ---- environment ---- */

/* The entry of the job's variable `name`, or the NULL at the end. */
static char **variable_find(const struct config_job *job, const char *name)
{
    size_t skip = job->user != NULL ? strlen(RUN_USER_ENV_PREFIX) : 0;
    size_t len = strlen(name);
    char **entry = job->environment;
    while (*entry != NULL && (strncmp(*entry + skip, name, len) != 0 || (*entry)[skip + len] != '=')) {
        entry++;
    }
    return entry;
}

static bool variable_set(struct config_job *job, const char *name, const char *value)
{
    char *variable;
    if (asprintf(&variable, "%s%s=%s", job->user != NULL ? RUN_USER_ENV_PREFIX : "", name, value) < 0) {
        return false;
    }
    char **entry = variable_find(job, name);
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
            return config_complain(reader, line, "environment: it has names and their texts: {NICE: \"10\"}");
        }
        if (strncmp(name, "BATON_", 6) == 0) {
            return config_complain(reader, line, "environment: names with BATON_ are baton's own");
        }
        if (!variable_set(job, name, value)) {
            return config_complain(reader, line, "environment: there is no memory for it");
        }
    }
    return true;
}

/* The default's, and on top of it the job's. */
static bool read_environment(struct reader *reader, int node, struct config_job *job)
{
    int mappings[2] = {outline_get(&reader->outline, reader->defaults, "environment"),
                       outline_get(&reader->outline, node, "environment")};
    int count = outline_size(&reader->outline, mappings[0]) + outline_size(&reader->outline, mappings[1]);
    job->environment = calloc((size_t)count + 1, sizeof *job->environment);
    if (job->environment == NULL) {
        return config_complain(reader, 0, "there is no memory for it");
    }
    for (int i = 0; i < 2; i++) {
        if (mappings[i] != 0 && !outline_is_mapping(&reader->outline, mappings[i])) {
            int owner = i == 0 ? reader->defaults : node;
            return config_complain(reader, outline_line(&reader->outline, owner, "environment"),
                                   "environment: it has names and their texts: {NICE: \"10\"}");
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
    const char *own = *variable_find(job, "PATH");
    const char *inherited = getenv("PATH");
    const char *folder = own != NULL ? strchr(own, '=') + 1 : inherited != NULL ? inherited : "/bin:/usr/bin";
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

static bool read_command(struct reader *reader, int line, const struct config_raw_job *raw, struct config_job *job)
{
    job->command = calloc(raw->command_count + 1, sizeof *job->command);
    if (job->command == NULL) {
        return config_complain(reader, 0, "there is no memory for it");
    }
    memcpy(job->command, raw->command, raw->command_count * sizeof *job->command);
    if (job->command[0][0] == 0) {
        return config_complain(reader, line, "command: it has no program");
    }
    if (name_has_control(job->command[0])) {
        return config_complain(reader, line, "command: the program's path has a control character, such as a line end");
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
    int line = outline_line(&reader->outline, node, "command");
    struct user *user = NULL;
    job->user = raw->user;
    bool is_valid = read_command(reader, line, raw, job) && read_user(reader, node, job, &user) &&
                    read_environment(reader, node, job);
    if (is_valid) {
        check_program(reader, line, job, user);
    }
    user_close(user);
    return is_valid;
}
