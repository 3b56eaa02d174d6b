/* What a crontab's job is started with, as under Debian's cron: a shell, a small environment, and the home directory. */
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/config/config_crontab.h"
#include "common/words.h"
#include "job/user.h"

enum { VARIABLES_MAX = 1000 };

/* A file that cron's PAM session reads. It need not exist, and other lines than NAME=value are skipped. */
static void read_variables(struct words *defaults, const char *path)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return;
    }
    char *line = NULL;
    for (size_t size = 0; getline(&line, &size, file) > 0;) {
        const char *name;
        const char *value;
        line[strcspn(line, "#\r\n")] = 0;
        char *text = line + strspn(line, " \t");
        text += strncmp(text, "export ", strlen("export ")) == 0 ? strlen("export ") : 0;
        if (crontab_parse_variable(text, &name, &value)) {
            words_add(defaults, "%s=%s", name, value);
        }
    }
    free(line);
    (void)fclose(file);
}

/* Of two with one name, the later one counts. */
static bool set_defaults(struct config_job *job, char *const *defaults)
{
    bool is_set = true;
    for (; is_set && *defaults != NULL; defaults++) {
        char *name = strndup(*defaults, strcspn(*defaults, "="));
        is_set = name != NULL && config_set_variable(job, name, *defaults + strlen(name) + 1);
        free(name);
    }
    return is_set;
}

static bool set_environment(struct config_job *job, const struct crontab *crontab, const struct crontab_item *line)
{
    const struct passwd *account = job->user != NULL ? user_find_account(job->user) : getpwuid(geteuid());
    bool is_set = config_set_variable(job, "HOME", account != NULL ? account->pw_dir : "/");
    for (const struct crontab_item *item = crontab->items; is_set && item < line; item++) {
        is_set = item->kind != CRONTAB_VARIABLE || config_set_variable(job, item->name, item->value);
    }
    job->has_clean_environment = true;
    return is_set && (account == NULL || config_set_variable(job, "LOGNAME", account->pw_name));
}

/* `words` is SHELL, -c and a line. */
static bool set_shell(const struct config_job *job, char **words)
{
    char *shell = strdup(config_get_variable(job, "SHELL"));
    if (shell != NULL) {
        free(words[0]);
        words[0] = shell;
    }
    return shell != NULL;
}

static bool set_command(struct config_job *job, const struct crontab_item *line)
{
    char *text;
    if (!crontab_split_command(line->command, &text, &job->input)) {
        return false;
    }
    free(job->command[2]);
    job->command[2] = text;
    return set_shell(job, job->command) && (job->on_failure == NULL || set_shell(job, job->on_failure));
}

/* Only a warning: programs such as mail and backup have the name of a user. */
static void check_user_column(struct reader *reader, const struct crontab_item *line)
{
    char word[33] = "";
    char program[64];
    size_t len = strcspn(line->command, " \t");
    if (line->user != NULL || len >= sizeof word || line->command[len] == 0) {
        return;
    }
    memcpy(word, line->command, len);
    (void)snprintf(program, sizeof program, "/usr/bin/%s", word);
    if (getpwnam(word) != NULL && access(program, X_OK) != 0) {
        config_warn(reader, line->line,
                    "the command begins with the user name \"%s\": if this file has a user column, add --system", word);
    }
}

static bool complete_job(struct reader *reader, struct config_job *job, const struct crontab_item *line,
                         char *const *defaults)
{
    if (!set_defaults(job, defaults) || !set_environment(job, reader->crontab, line) || !set_command(job, line)) {
        return config_complain(reader, line->line, "out of memory");
    }
    if (job->command[0][0] != '/' || access(job->command[0], X_OK) != 0) {
        config_warn(reader, line->line, "SHELL=%.200s isn't the absolute path of an executable file", job->command[0]);
    }
    check_user_column(reader, line);
    /* Like cron, it runs the job of a user without a home directory. */
    struct stat file;
    const char *home = config_get_variable(job, "HOME");
    if (job->directory == NULL) {
        job->directory = home[0] == '/' && stat(home, &file) == 0 && S_ISDIR(file.st_mode) ? home : "/";
    }
    return true;
}

static bool complete_jobs(struct reader *reader, char *const *defaults)
{
    struct config_job *job = reader->config->jobs;
    int variables = 0;
    reader->is_translated = false;
    for (size_t i = 0; i < reader->crontab->count; i++) {
        const struct crontab_item *item = &reader->crontab->items[i];
        if (item->kind == CRONTAB_VARIABLE && ++variables > VARIABLES_MAX) {
            return config_complain(reader, item->line, "the file sets more than %d variables: split it", VARIABLES_MAX);
        }
        if (config_crontab_is_job(item) && !complete_job(reader, job++, item, defaults)) {
            return false;
        }
    }
    return true;
}

bool config_crontab_complete(struct reader *reader)
{
    struct words defaults = {0};
    read_variables(&defaults, "/etc/environment");
    read_variables(&defaults, "/etc/default/locale");
    words_add(&defaults, "PATH=/usr/bin:/bin");
    words_add(&defaults, "SHELL=/bin/sh");
    bool is_complete =
        defaults.is_broken ? config_complain(reader, 0, "out of memory") : complete_jobs(reader, defaults.list);
    words_close(&defaults);
    return is_complete;
}
