/* What a job runs: its program, user, directory, checks and failure hook. What this host lacks is only a warning, because it
 * may be installed or mounted before the first firing. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/config/loader.h"
#include "agent/config/program.h"
#include "job/user.h"
#include "lib/result.h"

enum { CHECK_BYTES_MAX = 4096 };

static void warn_of_program(struct loader *loader, struct place place, const struct config_job *job,
                            const struct user *user)
{
    char why[PROGRAM_WHY_BYTES];
    const struct program program = program_of(job);
    if (!program_check(&program, user, why)) {
        loader_warn(loader, place, "command: %s", why);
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
        return loader_fail(loader, place, "job \"%.60s\" has both command and shell: remove one of them", job->spec.id);
    }
    if (command != NULL) {
        job->spec.command = command->words;
        return check_program_name(loader, place, "command", job->spec.command[0]);
    }
    if (shell == NULL) {
        return loader_fail(loader, place, "job \"%.60s\" needs either command or shell", job->spec.id);
    }
    return wrap_in_shell(loader, job, shell->text, &job->spec.command) &&
           check_program_name(loader, place, "SHELL", job->spec.command[0]);
}

/* A list or a shell line. An empty value or null turns the default off. */
static bool read_hook(struct loader *loader, const struct value *value, const struct config_job *job, char ***words)
{
    if (value == NULL || value->text != NULL) {
        return value == NULL || value_is_off(value) || wrap_in_shell(loader, job, value->text, words);
    }
    if (value->words == NULL || value->count > CONFIG_ARGUMENTS_MAX) {
        return loader_fail(loader, value->place,
                           "%s: write a shell line, or [program, argument, ...] with at most %d words", value->key,
                           CONFIG_ARGUMENTS_MAX);
    }
    *words = value->count > 0 ? value->words : NULL;
    return value->count == 0 || check_program_name(loader, value->place, value->key, value->words[0]);
}

/* A check travels as JSON in the handover, whose size is limited. */
static bool read_check(struct loader *loader, const struct value *value, const struct config_job *job, char ***words)
{
    if (!read_hook(loader, value, job, words)) {
        return false;
    }
    if (*words == NULL && value != NULL && value->is_plain && value->text[0] == 0) {
        return loader_fail(loader, value->place, "\"%s\" is empty: give a command, or null for none", value->key);
    }
    size_t bytes = 0;
    for (char **word = *words; word != NULL && *word != NULL; word++) {
        bytes += strlen("\"\",");
        for (const char *at = *word; *at != 0; at++) {
            bytes += strchr("\"\\\n\t", *at) != NULL ? 2 : (unsigned char)*at < ' ' ? strlen("\\u0000") : 1;
        }
    }
    if (bytes > CHECK_BYTES_MAX) {
        return loader_fail(loader, value->place, "%s: it is longer than %d bytes: move it into a script", value->key,
                           CHECK_BYTES_MAX);
    }
    /* YAML takes the shell's [ -f FILE ] for a list. */
    if (*words != NULL && value->count == 1 && value->first->is_plain && strchr(value->first->text, ' ') != NULL) {
        return loader_fail(loader, value->place,
                           "%s: YAML reads [%.60s] as a list with one word: put the whole shell line in quotes",
                           value->key, value->first->text);
    }
    return true;
}

static bool read_success_codes(struct loader *loader, const struct value *value, struct config_job *job)
{
    struct value list;
    if (value_is_off(value)) {
        return true;
    }
    if (!value_as_list(loader, value, &list)) {
        return false;
    }
    if (list.count == 0 || list.count > UINT8_MAX + 1) {
        return loader_fail(loader, value->place, "success_codes: name 1 to 256 exit codes, as in [0, 1]");
    }
    char *end = config_arena_alloc(&loader->config->arena, (size_t)list.count * sizeof "255,");
    job->spec.success_codes = end;
    for (const struct value *entry = list.first; end != NULL && entry != NULL; entry = entry->next) {
        uint64_t code;
        if (!value_parse_count(entry, UINT8_MAX, &code)) {
            return loader_fail(loader, entry->place, "success_codes: \"%.60s\" isn't a number from 0 to 255",
                               entry->text);
        }
        end += snprintf(end, sizeof "255,", "%d%s", (uint8_t)code, entry->next != NULL ? "," : "");
    }
    return end != NULL;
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
    while (account != NULL && (account->user == NULL || strcmp(account->name, name->text) != 0)) {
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
    bool is_shared = secret == loader->config->client_file.token_file; /* with a group, on purpose */
    if (*user != NULL && secret != NULL && !is_shared && !(*user)->is_caller && user_may_access(*user, secret, R_OK)) {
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
                    (job->is_crontab_line ? wrap_in_shell(loader, job, crontab_command, &job->spec.command)
                                          : read_command(loader, mapping, defaults, place, job)) &&
                    (name == NULL || read_user(loader, name, &user)) &&
                    (directory == NULL || check_directory(loader, directory)) &&
                    read_hook(loader, on_failure, job, &job->spec.on_failure) &&
                    read_check(loader, value_or_default(mapping, defaults, "only_if"), job, &job->spec.only_if) &&
                    read_check(loader, value_or_default(mapping, defaults, "skip_if"), job, &job->spec.skip_if) &&
                    read_success_codes(loader, value_or_default(mapping, defaults, "success_codes"), job);
    if (is_valid && !job->is_crontab_line) {
        warn_of_program(loader, place, job, user);
    }
    return is_valid;
}
