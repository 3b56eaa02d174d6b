/* Reads and checks a job's command, user, directory and environment file. A program or directory that is missing on
 * this host only causes a warning, because it may be installed or mounted before the first firing. */
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/config/loader.h"
#include "agent/config/program.h"
#include "agent/config/unit.h"
#include "agent/crontab/exit_code.h"
#include "agent/crontab/host_local.h"
#include "base/sandbox.h"
#include "lib/result.h"
#include "run/job/user.h"
#include "run/spec/environment_file.h"

static void warn_of_program(struct loader *loader, struct place place, const char *key, const struct program *program,
                            const struct user *user)
{
    char why[PROGRAM_WHY_BYTES];
    if (!program_check(program, user, why)) {
        loader_warn(loader, place, "%s: %s", key, why);
    }
}

/* Warns of missing programs in the job's other commands, such as `only_if` and `verify`. Only commands that are written
 * as lists are checked, because a shell line is interpreted by the shell. */
static void warn_of_other_programs(struct loader *loader, const struct value *mapping, const struct value *defaults,
                                   const struct config_job *job, const struct user *user)
{
    struct program program = program_of(job);
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        const struct value *value = key_is_run_command(key) ? value_or_default(mapping, defaults, key->name) : nullptr;
        char *const *words = value != nullptr && value->text == nullptr
                                 ? *(char **const *)((const char *)&job->spec + key->offset)
                                 : nullptr;
        if (words != nullptr) {
            program.name = words[0];
            warn_of_program(loader, value->place, key->name, &program, user);
        }
    }
}

static bool warn_of_setuid(struct loader *loader, struct place place, const char *key, char *const *words)
{
    const char *program = sandbox_blocked_program(words);
    if (program != nullptr && unit_blocks_setuid(loader->config)) {
        loader_warn(loader, place, "%s: %s is likely to fail, because %s", key, program, sandbox_advice());
    }
    return program != nullptr;
}

/* Warns of set-user-ID programs in the job's commands, if the sandbox of the agent's systemd unit would block them.
 * Among the commands in `defaults`, only the first such program gets a warning, once for all jobs. */
static void warn_of_sandbox(struct loader *loader, const struct value *mapping, const struct value *defaults,
                            struct place place, const struct config_job *job)
{
    (void)warn_of_setuid(loader, place, "command", job->spec.command);
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        const struct value *value = key->type == KEY_COMMAND ? value_or_default(mapping, defaults, key->name) : nullptr;
        bool is_default = value != nullptr && value == value_get(defaults, key->name);
        if (value != nullptr && !(is_default && loader->has_warned_of_setuid_default) &&
            warn_of_setuid(loader, value->place, key->name,
                           *(char **const *)((const char *)&job->spec + key->offset))) {
            loader->has_warned_of_setuid_default |= is_default;
        }
    }
}

static void warn_of_host_local(struct loader *loader, struct place place, char *const *words)
{
    char line[4096] = "";
    for (size_t used = 0; *words != nullptr && used < sizeof line; words++) {
        used += (size_t)snprintf(line + used, sizeof line - used, "%s ", *words);
    }
    const char *what = host_local_program(line);
    if (what != nullptr) {
        loader_warn(loader, place,
                    "%s looks host-local, but runs on only one host: add hosts: each, or hosts: one if that is meant",
                    what);
    }
}

static void warn_of_exit_code(struct loader *loader, struct place place, char *const *words)
{
    bool is_shell_line = words[1] != nullptr && fnmatch("-*c", words[1], 0) == 0 && words[2] != nullptr;
    const char *warning = is_shell_line ? exit_code_find_warning(words[2]) : nullptr;
    if (warning != nullptr) {
        loader_warn(loader, place, "%s", warning);
    }
}

static bool choose_command(struct loader *loader, const struct value *mapping, struct place place,
                           struct config_job *job)
{
    struct spec *spec = &job->spec;
    if (spec->command != nullptr) {
        return value_get(mapping, "shell") == nullptr ||
               loader_fail(loader, place, "job \"%.60s\" has both command and shell: remove one of them", spec->id);
    }
    if (spec->line == nullptr) {
        return loader_fail(loader, place, "job \"%.60s\" needs either command or shell", spec->id);
    }
    struct spec_reader reader = job_keys_reader(loader, job);
    reader.label = "SHELL";
    spec->command = spec_read_shell_line(&reader, spec->line);
    return (spec->command != nullptr && (job->is_crontab_line || spec_check_program(&reader, reader.shell))) ||
           loader_fail(loader, place, "%s", reader.why);
}

static bool check_directory(struct loader *loader, const struct value *value)
{
    struct stat file;
    if (value->text[0] != '/' || name_has_control(value->text)) {
        return loader_fail(loader, value->place, "directory: give an absolute path without control characters");
    }
    if (!loader->options->is_portable && (stat(value->text, &file) != 0 || !S_ISDIR(file.st_mode))) {
        loader_warn(loader, value->place, "directory: there is no such directory as \"%.200s\"", value->text);
    }
    return true;
}

/* Many jobs can share an environment file, so a warning that an earlier job has already caused is not repeated. */
static void warn_once(struct loader *loader, struct place place, const char *text)
{
    for (int i = 0; i < loader->config->warning_count; i++) {
        if (strstr(loader->config->warnings[i], text) != nullptr) {
            return;
        }
    }
    loader_warn(loader, place, "%s", text);
}

/* Checks the path in `environment_file`. The file itself is read here only for --check without --portable. A running
 * agent checks the file on another thread, in agent/obstacles.c. */
static bool check_environment_file(struct loader *loader, const struct value *value, struct config_job *job,
                                   const struct user *user, struct environment_file *file)
{
    if (job->spec.environment_file == nullptr) {
        return true;
    }
    if (value->text[0] != '/' || name_has_control(value->text)) {
        return loader_fail(loader, value->place, "environment_file: give an absolute path without control characters");
    }
    if (!loader->options->is_check || loader->options->is_portable) {
        return true;
    }
    bool is_read = environment_file_read(file, value->text, config_job_owner(job), user);
    if (file->is_invalid) {
        return job_refuse(loader, job, value->place, file->message);
    }
    if (file->message[0] != 0) {
        warn_once(loader, value->place, file->message);
    }
    return !is_read || config_job_accepts_file(job, file) || job_refuse(loader, job, value->place, file->message);
}

/* Looks up the user `name`, and caches the result in loader->accounts. `may_wait` means that the job can be loaded
 * without its account. A lookup that times out then only causes a warning and leaves *user unset, because a directory
 * service that hangs would otherwise make the agent exit for good. Each run looks the user up again. */
static bool account_find(struct loader *loader, const struct value *name, bool may_wait, const struct user **user)
{
    struct account *account = loader->accounts;
    while (account != nullptr && (account->user == nullptr || strcmp(account->name, name->text) != 0)) {
        account = account->next;
    }
    if (account == nullptr && (account = client_arena_alloc(&loader->arena, sizeof *account)) != nullptr) {
        char why[256];
        *account = (struct account){name->text, user_open(name->text, why, sizeof why), loader->accounts};
        loader->accounts = account;
        if (account->user == nullptr && may_wait && errno == ETIMEDOUT) {
            loader_warn(loader, name->place, "user: %s", why);
            return true;
        }
        if (account->user == nullptr) {
            return loader_fail(loader, name->place, "user: %s", why);
        }
    }
    *user = account != nullptr ? account->user : nullptr;
    return *user != nullptr;
}

const struct user *accounts_get(struct loader *loader, const struct value *name)
{
    const struct user *user = nullptr;
    return account_find(loader, name, false, &user) ? user : nullptr;
}

static bool read_user(struct loader *loader, const struct value *name, bool may_wait, const struct user **user)
{
    const char *secret = config_client_options(loader->config).token_file;
    bool is_valid = account_find(loader, name, may_wait, user);
    /* A token file that comes from the client file (base/client_file.h) is readable by a group on purpose, so it gets
     * no warning. */
    bool is_shared = secret == loader->config->client_file.token_file;
    if (*user != nullptr && secret != nullptr && !is_shared && !(*user)->is_caller &&
        user_may_access(*user, secret, R_OK)) {
        loader_warn(loader, name->place,
                    "user: \"%.60s\" may read the token file %.200s: give it to root, with mode 600", name->text,
                    secret);
    }
    return is_valid;
}

bool command_read(struct loader *loader, const struct value *mapping, const struct value *defaults,
                  const char *crontab_command, struct config_job *job)
{
    const struct value *shell = value_get(mapping, "shell");
    const struct value *command = shell != nullptr ? shell : value_get(mapping, "command");
    const struct value *name = value_or_default(mapping, defaults, "user");
    const struct value *directory = value_or_default(mapping, defaults, "directory");
    const struct user *user = nullptr;
    struct place place = command != nullptr ? command->place : mapping->place;
    job->spec.line = job->is_crontab_line ? crontab_command : job->spec.line;
    bool is_portable = loader->options->is_portable;
    struct environment_file file = {0};
    bool is_valid =
        choose_command(loader, mapping, place, job) &&
        (name == nullptr || is_portable || read_user(loader, name, !job->is_crontab_line, &user)) &&
        (directory == nullptr || check_directory(loader, directory)) &&
        check_environment_file(loader, value_or_default(mapping, defaults, "environment_file"), job, user, &file);
    if (is_valid && !job->is_crontab_line && !is_portable) {
        const struct program program =
            file.variables.count > 0 ? program_with_variables(job, &file.variables) : program_of(job);
        warn_of_program(loader, place, "command", &program, user);
        warn_of_other_programs(loader, mapping, defaults, job, user);
    }
    environment_file_close(&file);
    if (is_valid && !job->is_crontab_line && value_or_default(mapping, defaults, "hosts") == nullptr) {
        warn_of_host_local(loader, place, job->spec.command);
    }
    if (is_valid && value_or_default(mapping, defaults, "success_codes") == nullptr) {
        warn_of_exit_code(loader, place, job->spec.command);
    }
    if (is_valid && !is_portable) {
        warn_of_sandbox(loader, mapping, defaults, place, job);
    }
    return is_valid && reboot_check_job(loader, mapping, defaults, job, user);
}
