/* Turns the lines of one crontab into values (config/loader.h), and those into jobs. As under Debian's cron, a job
 * runs in a shell, and by default with a small environment, in its user's home directory.
 *
 * A *setting* is a KEY=VALUE in a `# baton:` or `# baton defaults:` comment. An *agent key*, such as `endpoints`,
 * configures the agent instead of a job. */
#include <jansson.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "agent/config/program.h"
#include "agent/config/unit.h"
#include "agent/crontab/crontab.h"
#include "agent/crontab/host_local.h"
#include "agent/reader/formats.h"
#include "base/sandbox.h"
#include "run/job/user.h"
#include "shared/system/text.h"

enum { VARIABLES_MAX = 1000, USER_MISSES_MAX = 100 };

/* The state while a crontab is read: the settings and variables that apply to its next job line. */
struct reader {
    struct loader *loader;
    struct value defaults;
    struct value settings; /* from the `# baton:` comments since the previous job */
    const struct config_variable *variables;
    int variable_count;              /* how many variables the crontab itself has set */
    const struct crontab_item *zone; /* the latest CRON_TZ; NULL: none */
    const char *home;                /* the latest HOME; NULL: the user's */
    const char *own_name, *own_home; /* the name and home of the agent's user; NULL: it has no account */
    const char *mailer;              /* the path of sendmail, if the latest MAILTO has recipients; else NULL */
    int user_misses;                 /* the number of failed user lookups in warn_of_user_column */
    bool is_packaged;
    bool inherits; /* --inherit is given, and this is not a user's own crontab under a root agent */
};

static struct place place_of(const struct reader *reader, const struct crontab_item *item)
{
    return (struct place){reader->loader->file.file, item->line};
}

static bool check_text(struct loader *loader, struct place place, const char *text)
{
    for (size_t len; text != nullptr && *text != 0; text += len) {
        int32_t character = text_decode(text, &len);
        if (character < 0) {
            return loader_fail(loader, place, "this line is not UTF-8: save the file as UTF-8");
        }
        if ((character < ' ' && character != '\t') || (character >= 0x7f && character < 0xa0 && character != 0x85)) {
            return loader_fail(loader, place, "remove the control character U+%04X", (unsigned)character);
        }
    }
    return true;
}

/* Checks that the keys and values of settings contain only characters that YAML allows. A crontab's commands and
 * variables are not checked, and may contain any byte. */
static bool check_characters(struct loader *loader, const struct value *parent)
{
    const struct value *entry = parent->first;
    while (entry != nullptr && check_text(loader, entry->place, entry->key) &&
           check_text(loader, entry->place, entry->text) && check_characters(loader, entry)) {
        entry = entry->next;
    }
    return entry == nullptr;
}

/* ---- settings for the whole file ---- */

/* Checks one setting, and collects it if it is an agent key or a default. Those two kinds apply to the whole file,
 * wherever they appear in it. */
static bool add_file_setting(struct reader *reader, struct value *agent, const struct crontab_item *item)
{
    struct loader *loader = reader->loader;
    if (!crontabs_check_rights(loader, item->line, item->name)) {
        return false;
    }
    if (strcmp(item->name, "command") == 0 || strcmp(item->name, "shell") == 0) {
        return loader_fail(loader, place_of(reader, item),
                           "%s: the job's line is its command, and SHELL=PATH its shell", item->name);
    }
    if (strcmp(item->name, "environment") == 0) {
        return loader_fail(loader, place_of(reader, item), "environment: write NAME=value on a line of its own");
    }
    bool is_agents = key_is_in_scope(item->name, SCOPE_AGENT);
    return (!is_agents && item->kind != CRONTAB_DEFAULT) ||
           settings_add(loader, is_agents ? agent : &reader->defaults, item->name, item->value, item->line);
}

static bool read_file_settings(struct reader *reader, const struct crontab *crontab)
{
    struct loader *loader = reader->loader;
    struct value agent = {0};
    for (size_t i = 0; i < crontab->count; i++) {
        const struct crontab_item *item = &crontab->items[i];
        if ((item->kind == CRONTAB_SETTING || item->kind == CRONTAB_DEFAULT) &&
            !add_file_setting(reader, &agent, item)) {
            return false;
        }
    }
    /* Crontabs are read twice (see crontabs.c), and the agent's keys from --set are added only in the second pass. In
     * the first, they would be collected as if this file had set them, and would hide the value from a later file. */
    if (!settings_add_options(loader, &reader->defaults, SCOPE_DEFAULTS) ||
        (loader->settings == nullptr && !settings_add_options(loader, &agent, SCOPE_AGENT))) {
        return false;
    }
    if (value_get(&reader->defaults, "timezone") == nullptr) {
        char zone[ZONE_NAME_BYTES] = "UTC";
        char why[256];
        if (!loader->options->is_portable && !zone_host_name(true, zone, why, sizeof why)) {
            return loader_fail(loader, loader->file, "%s: name it, as in # baton defaults: timezone=Europe/Berlin",
                               why);
        }
        if (value_add(loader, &reader->defaults, "timezone", zone, 0) == nullptr) {
            return false;
        }
    }
    return check_characters(loader, &agent) && check_characters(loader, &reader->defaults) &&
           keys_check(loader, &agent, SCOPE_AGENT) && keys_check(loader, &reader->defaults, SCOPE_DEFAULTS) &&
           crontabs_add_settings(loader, &agent);
}

static bool read_identity(struct loader *loader, const struct crontab *crontab, int lost_line)
{
    struct value agent = {0};
    for (size_t i = 0; i < crontab->count; i++) {
        const struct crontab_item *item = &crontab->items[i];
        if ((item->kind == CRONTAB_SETTING || item->kind == CRONTAB_DEFAULT) &&
            !(crontabs_check_rights(loader, item->line, item->name) &&
              settings_add(loader, &agent, item->name, item->value, item->line))) {
            return false;
        }
    }
    return salvage_identity(loader, &agent, lost_line);
}

/* ---- variables ---- */

/* Adds the variables from `path`, a file such as /etc/environment that cron's PAM session reads. The file need not
 * exist, and lines other than NAME=value are skipped. */
static bool add_system_variables(struct reader *reader, const char *path)
{
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        return true;
    }
    bool is_added = true;
    char *line = nullptr;
    for (size_t size = 0; is_added && getline(&line, &size, file) > 0;) {
        const char *name;
        const char *value;
        line[strcspn(line, "#\r\n")] = 0;
        char *text = line + strspn(line, " \t");
        text += strncmp(text, "export ", strlen("export ")) == 0 ? strlen("export ") : 0;
        is_added = !crontab_parse_variable(text, &name, &value) ||
                   variables_add(reader->loader, &reader->variables, name, value);
    }
    free(line);
    (void)fclose(file);
    return is_added;
}

static void set_mailer(struct reader *reader, const struct crontab_item *item)
{
    struct loader *loader = reader->loader;
    reader->mailer = nullptr;
    if (item->value[0] == '-' || strchr(item->value, '|') != nullptr) {
        loader_warn(loader, place_of(reader, item), "MAILTO sends no mail: write addresses with commas between them");
    } else if (item->value[0] != 0 && !loader->options->is_portable &&
               (reader->mailer = program_find_mailer(&loader->config->arena)) == nullptr &&
               !loader->has_warned_of_mailer) {
        loader->has_warned_of_mailer = true;
        loader_warn(loader, place_of(reader, item), "MAILTO sends no mail: install sendmail, then reload the agent");
    } else if (reader->mailer != nullptr && !loader->has_warned_of_mailer && unit_blocks_setuid(loader->config)) {
        loader->has_warned_of_mailer = true;
        loader_warn(loader, place_of(reader, item), "MAILTO may send no mail, because %s", sandbox_advice());
    }
}

/* For --inherit: gives the jobs the agent's environment. The BATON_ variables and CREDENTIALS_DIRECTORY are left out,
 * because they lead to the agent's API token. SHELL is left out because only the crontab chooses the shell. */
static bool inherit_variables(struct reader *reader)
{
    struct loader *loader = reader->loader;
    reader->inherits = loader->options->inherits && loader->source->owner == nullptr;
    if (loader->options->inherits && !reader->inherits) {
        loader_warn(
            loader, loader->file,
            "--inherit does not apply to the crontab of user \"%s\": set variables in the file, or run the agent "
            "as that user",
            loader->source->owner);
    }
    for (char **at = environ; reader->inherits && *at != nullptr; at++) {
        char *value = client_arena_copy(&loader->arena, *at);
        const char *name = strsep(&value, "=");
        if (value == nullptr || strncmp(name, "BATON_", strlen("BATON_")) == 0 || strcmp(name, "SHELL") == 0 ||
            strcmp(name, "CREDENTIALS_DIRECTORY") == 0) {
            continue;
        }
        if (!variables_add(loader, &reader->variables, name, value)) {
            return false;
        }
    }
    return true;
}

static bool add_variable(struct reader *reader, const struct crontab_item *item)
{
    struct loader *loader = reader->loader;
    struct place place = place_of(reader, item);
    if (++reader->variable_count > VARIABLES_MAX) {
        return loader_fail(loader, place, "the file sets more than %d variables: split it", VARIABLES_MAX);
    }
    if (!variables_add_from_file(loader, &reader->variables, item->name, item->value)) {
        return false;
    }
    if (strcmp(item->name, "CRON_TZ") == 0) {
        reader->zone = item->value[0] != 0 ? item : nullptr;
    } else if (strcmp(item->name, "HOME") == 0) {
        reader->home = reader->variables->value;
    } else if (strcmp(item->name, "MAILTO") == 0) {
        set_mailer(reader, item);
    } else if (strcmp(item->name, "RANDOM_DELAY") == 0) {
        loader_warn(loader, place, "RANDOM_DELAY has no effect: use # baton defaults: jitter=DURATION");
    } else if (strncmp(item->name, "BATON_", strlen("BATON_")) == 0) {
        loader_warn(loader, place,
                    "%.60s reaches only the jobs: for the agent, set it in the agent's environment, or use a comment "
                    "such as # baton: endpoints=URL",
                    item->name);
    }
    return true;
}

/* ---- jobs ---- */

/* Sets `key` for the next job, unless a `# baton:` comment has already set it. */
static bool add_unless_set(struct reader *reader, const char *key, const char *text, int line)
{
    return value_get(&reader->settings, key) != nullptr ||
           value_add(reader->loader, &reader->settings, key, text, line) != nullptr;
}

/* The line's time fields become the job's `cron`, from which job_read parses the timetable. */
static bool add_timetable(struct reader *reader, const struct crontab_item *item)
{
    return value_get(&reader->settings, "every") != nullptr ||
           add_unless_set(reader, "cron", item->timetable, item->line);
}

/* Whether the line must not run while its user's account is expired. This imitates the host's cron, which learns of
 * expiry from PAM. Debian's cron asks PAM before every line. cronie does not ask for root's lines in system crontabs,
 * and busybox never asks. So root's system lines are checked only if the host has Debian's cron.
 *
 * SUSE installs cronie as /usr/sbin/cron too, but names its PAM service crond, hence the test for /etc/pam.d/cron. A
 * line with a user column is a system line, unless `baton adopt` has moved it from a user's crontab. */
static bool checks_expiry(const struct loader *loader, const struct crontab_item *item, const struct user *user)
{
    static const char adopted_from_user[] = "/etc/baton/adopted/user-";
    bool is_system_line =
        item->user != nullptr && strncmp(loader->source->absolute, adopted_from_user, strlen(adopted_from_user)) != 0;
    return !is_system_line || user == nullptr || user->uid != 0 ||
           (access("/usr/sbin/cron", F_OK) == 0 && access("/etc/pam.d/cron", F_OK) == 0);
}

/* Sets the job's HOME, LOGNAME and working directory from its user's account. The crontab's own HOME, a `directory`
 * setting and --inherit can override HOME or the directory. Like cron, the agent still runs the job if the home
 * directory is missing. */
static bool set_account(struct reader *reader, const struct crontab_item *item, struct config_job *job)
{
    struct loader *loader = reader->loader;
    const struct value *user_name = value_or_default(&reader->settings, &reader->defaults, "user");
    const struct user *user = user_name != nullptr ? accounts_get(loader, user_name) : nullptr;
    const char *name = user != nullptr ? user->name : reader->own_name;
    const char *home = user != nullptr ? user->home : name != nullptr ? reader->own_home : "/";
    const char *inherited = reader->inherits && (user == nullptr || user->is_caller) ? getenv("HOME") : nullptr;
    home = inherited != nullptr ? inherited : home;
    if (reader->home == nullptr && !variables_add(loader, &job->environment, "HOME", home)) {
        return false;
    }
    home = reader->home != nullptr ? reader->home : job->environment->value;
    job->checks_expiry = checks_expiry(loader, item, user);
    if (job->spec.directory == nullptr && !reader->inherits) {
        job->spec.directory = home[0] == '/' ? home : "/";
        job->is_directory_optional = true;
    }
    if (reader->inherits && user != nullptr && !variables_add(loader, &job->environment, "USER", name)) {
        return false;
    }
    return name == nullptr || variables_add(loader, &job->environment, "LOGNAME", name);
}

/* Warns if the command begins with a user's name, which suggests a user column and a missing --system. This is no
 * error, because programs such as `mail` and `backup` have the name of a user. A failed lookup queries every name
 * service and is slow, so the lookups stop after USER_MISSES_MAX failures, when the file clearly has no user column. */
static void warn_of_user_column(struct reader *reader, const struct crontab_item *item)
{
    char word[33] = "";
    char program[64];
    size_t len = strcspn(item->command, " \t/");
    if (item->user != nullptr || len >= sizeof word || item->command[len] == 0 || item->command[len] == '/') {
        return;
    }
    memcpy(word, item->command, len);
    (void)snprintf(program, sizeof program, "/usr/bin/%s", word);
    if (reader->user_misses == USER_MISSES_MAX || access(program, X_OK) == 0) {
        return;
    }
    if (getpwnam(word) == nullptr) {
        reader->user_misses++;
    } else {
        loader_warn(reader->loader, place_of(reader, item),
                    "the command begins with the user name \"%s\": if this file has a user column, add --system", word);
    }
}

static const char *find_host_local(const struct reader *reader, const char *command)
{
    const char *what = host_local_program(command);
    char name[HOST_LOCAL_NAME_BYTES];
    while (what == nullptr && host_local_next_variable(&command, name)) {
        size_t len = strlen(name);
        const struct config_variable *variable = reader->variables;
        while (variable != nullptr && (strncmp(variable->text, name, len) != 0 || variable->text[len] != '=')) {
            variable = variable->previous;
        }
        what = variable != nullptr && variable->is_from_file ? host_local_program(variable->value) : nullptr;
    }
    return what;
}

/* Warns of a line that seems to maintain its own host, since only one host would run it. An explicit `hosts` setting
 * silences the warning, because it shows that the operator has made a choice. */
static void warn_of_host_local(struct reader *reader, const struct crontab_item *item)
{
    const char *what = reader->is_packaged ? "a package's line" : find_host_local(reader, item->command);
    if (what != nullptr && value_or_default(&reader->settings, &reader->defaults, "hosts") == nullptr) {
        loader_warn(
            reader->loader, place_of(reader, item),
            "%s looks host-local, but runs on only one host: leave it with cron, or add "
            "# baton: hosts=each, and parallel=all if the hosts need not take turns; hosts=one if that is meant",
            what);
    }
}

static bool is_id_taken(const struct loader *loader, const struct crontab_item *item, const char *id)
{
    char legacy[CRONTAB_ID_BYTES];
    return job_is_defined(loader, id) || (crontab_legacy_id(item, id, legacy) && job_is_defined(loader, legacy));
}

/* Derives the job's default id from its line. The hash also covers the file's base name and the user or owner, if the
 * file was found in a directory, or is a user's own crontab and there are several --crontab paths.
 *
 * With several paths, identical lines in two files could get the same id. If the id is taken, the function therefore
 * tries again with the base name, and then with the absolute path. */
static void derive_id(const struct loader *loader, const struct crontab_item *item, char id[CRONTAB_ID_BYTES])
{
    const struct config_file *file = loader->source;
    const char *const scopes[] = {nullptr, basename(file->path), file->absolute};
    bool is_scoped = file->is_in_directory || (file->owner != nullptr && loader->options->paths[1] != nullptr);
    size_t level = is_scoped ? 1 : 0;
    do {
        char user[CONFIG_WHY_BYTES];
        struct crontab_item scoped = *item;
        if (level > 0) {
            const char *name = item->user != nullptr ? item->user : file->owner;
            (void)snprintf(user, sizeof user, "%s %s", name != nullptr ? name : "", scopes[level]);
            scoped.user = user;
        }
        crontab_schedule_id(&scoped, id);
    } while (loader->options->paths[1] != nullptr && is_id_taken(loader, item, id) && ++level < _Countof(scopes));
}

static struct value *id_of_next_job(const struct reader *reader)
{
    struct value *id = value_get(&reader->settings, "schedule");
    return id != nullptr ? id : value_get(&reader->settings, "job");
}

/* If releases up to 0.5.0 derive a different id for the next job, stores that legacy id in *legacy_id. If
 * options->legacy_ids lists it, it also becomes the job's id. This applies to an id that a `# baton:` comment sets too,
 * because `baton adopt` writes derived ids into such comments. */
static bool choose_id(struct reader *reader, const struct crontab_item *item, const char **legacy_id)
{
    struct loader *loader = reader->loader;
    struct value *id = id_of_next_job(reader);
    char legacy[CRONTAB_ID_BYTES];
    if (crontab_id_is_legacy(item, id->text)) {
        loader_warn(loader, id->place,
                    "this id shows part of a variable's value to all readers: rename the job on all hosts, run baton "
                    "schedule rm ID --purge for the old id, and change the value if it is a secret");
    }
    if (!crontab_legacy_id(item, id->text, legacy)) {
        return true;
    }
    char whole[BATON_NAME_MAX + CRONTAB_ID_BYTES];
    const char *prefix = loader->config->prefix != nullptr ? loader->config->prefix : "";
    (void)snprintf(whole, sizeof whole, "%s%s", prefix, legacy);
    char *copy = client_arena_copy(&loader->config->arena, whole);
    if (copy != nullptr && json_object_get(loader->options->legacy_ids, whole) != nullptr) {
        id->text = copy + strlen(prefix);
        loader_warn(
            loader, place_of(reader, item),
            "this line keeps its id of an older release, which shows part of a variable's value to all readers: "
            "once all of its agents are upgraded, run baton schedule rm %s --purge, and change the value if it is a "
            "secret",
            whole);
    }
    *legacy_id = copy;
    return copy != nullptr;
}

static bool add_owner(struct reader *reader, const struct crontab_item *item)
{
    const char *owner = reader->loader->source->owner;
    if (owner != nullptr && item->user != nullptr && strcmp(owner, item->user) != 0) {
        return loader_fail(reader->loader, place_of(reader, item),
                           "user: the file's owner \"%s\" cannot run jobs as another user: give the file to root",
                           owner);
    }
    return owner == nullptr || add_unless_set(reader, "user", owner, item->line);
}

/* Handles a failure of job_read. If the cause is an unknown user, or an error that has set loader->line_error, a load
 * with `is_tolerant` records the error, omits only this line and returns true. Otherwise returns false. `accounts` is
 * the value of loader->accounts before the line was read. A newer entry without a user shows that this line's lookup
 * has failed. */
static bool skip_line(struct reader *reader, const struct crontab_item *item, const struct account *accounts)
{
    struct loader *loader = reader->loader;
    const char *user =
        loader->accounts != accounts && loader->accounts->user == nullptr ? loader->accounts->name : nullptr;
    const char *summary = user != nullptr ? "its user is unknown or not available to the agent" : loader->line_error;
    bool is_tolerated = loader->options->is_tolerant && summary != nullptr;
    loader->is_tolerable = summary != nullptr && !is_tolerated;
    struct config_error *error = is_tolerated ? loader_add_error(loader, item->line, summary, loader->why) : nullptr;
    if (error == nullptr) {
        return false;
    }
    char id[2 * BATON_NAME_MAX + 1];
    (void)snprintf(id, sizeof id, "%s%s", error->prefix != nullptr ? error->prefix : "", id_of_next_job(reader)->text);
    error->job = client_arena_copy(&loader->config->arena, id);
    error->awaited_user = user;
    loader->line_error = nullptr;
    reader->settings = (struct value){0};
    return true;
}

/* Copies the shell line of `command` to `line`, and returns the command's standard input or NULL. With --seconds, as in
 * supercronic, % and backslashes reach the shell unchanged, and there is no input. */
static char *split_command(const struct loader *loader, const char *command, char *line)
{
    if (loader->options->has_seconds) {
        memcpy(line, command, strlen(command) + 1);
        return nullptr;
    }
    return crontab_split_command(command, line);
}

static bool add_job(struct reader *reader, const struct crontab_item *item)
{
    struct loader *loader = reader->loader;
    struct place place = reader->settings.place = place_of(reader, item);
    if (loader->config->job_count >= CONFIG_JOBS_MAX) {
        return loader_fail(loader, place, "the file has more than %d jobs: split it", CONFIG_JOBS_MAX);
    }
    char id[CRONTAB_ID_BYTES];
    const char *legacy_id = nullptr;
    derive_id(loader, item, id);
    if (!add_owner(reader, item)) {
        return false;
    }
    char *line = client_arena_alloc(&loader->config->arena, strlen(item->command) + CRONTAB_SPLIT_EXTRA_BYTES);
    bool is_named = value_get(&reader->settings, "schedule") != nullptr;
    if (line == nullptr || (!is_named && !add_unless_set(reader, "job", id, item->line)) ||
        !add_timetable(reader, item) ||
        (reader->zone != nullptr && !add_unless_set(reader, "timezone", reader->zone->value, reader->zone->line)) ||
        (item->user != nullptr && !add_unless_set(reader, "user", item->user, item->line)) ||
        !check_characters(loader, &reader->settings) || !choose_id(reader, item, &legacy_id)) {
        return false;
    }
    size_t blanks = strncmp(item->command, "-n", 2) == 0 ? strspn(item->command + 2, " \t") : 0;
    char *input = split_command(loader, item->command + (blanks > 0 ? 2 + blanks : 0), line);
    const struct account *accounts = loader->accounts;
    struct config_job *job = job_read(loader, &reader->settings, &reader->defaults, reader->variables, line);
    if (job == nullptr) {
        return skip_line(reader, item, accounts);
    }
    bool is_portable = loader->options->is_portable;
    if (!is_portable && !set_account(reader, item, job)) {
        return false;
    }
    job->legacy_id = legacy_id;
    job->input = input;
    job->mailer = reader->mailer;
    job->mails_only_failure = blanks > 0;
    job->has_clean_environment = true;
    if (job->spec.command[0][0] != '/' || (!is_portable && access(job->spec.command[0], X_OK) != 0)) {
        loader_warn(loader, place, "SHELL=%.200s isn't the absolute path of an executable file", job->spec.command[0]);
    }
    warn_of_host_local(reader, item);
    if (!is_portable) {
        warn_of_user_column(reader, item);
    }
    reader->settings = (struct value){0};
    return true;
}

static void drop_settings(struct reader *reader)
{
    if (reader->settings.first != nullptr) {
        loader_warn(reader->loader, reader->settings.first->place,
                    "these settings are ignored: the next job doesn't run");
    }
    reader->settings = (struct value){0};
}

static bool read_item(struct reader *reader, const struct crontab_item *item)
{
    if (item->kind == CRONTAB_VARIABLE) {
        return add_variable(reader, item);
    }
    if (item->kind == CRONTAB_SETTING || item->kind == CRONTAB_DEFAULT) {
        return item->kind == CRONTAB_DEFAULT || key_is_in_scope(item->name, SCOPE_AGENT) ||
               value_add(reader->loader, &reader->settings, item->name, item->value, item->line) != nullptr;
    }
    if (item->kind == CRONTAB_MISTYPED) {
        loader_warn(reader->loader, place_of(reader, item),
                    "this comment is ignored: settings must follow \"# %s\", with the colon", item->intended);
        return true;
    }
    if (item->kind == CRONTAB_JOB) {
        if (strcasecmp(item->timetable, "@reboot") != 0) {
            return add_job(reader, item);
        }
        reader->settings = (struct value){0};
        return crontabs_report_dropped(reader->loader, place_of(reader, item),
                                       "@reboot never runs here, since hosts do not share a boot time: move the line "
                                       "to cron or a systemd unit",
                                       "");
    }
    drop_settings(reader);
    return true;
}

bool crontab_file_read(struct loader *loader, char *text)
{
    struct reader reader = {.loader = loader,
                            .is_packaged = !loader->options->is_portable && host_local_is_packaged(loader->file.file)};
    const struct passwd *own = getpwuid(geteuid());
    if (own != nullptr && ((reader.own_name = client_arena_copy(&loader->arena, own->pw_name)) == nullptr ||
                           (reader.own_home = client_arena_copy(&loader->arena, own->pw_dir)) == nullptr)) {
        return false;
    }
    struct crontab crontab = {0};
    bool is_valid = mistyped_parse(loader, loader->source, text, &crontab);
    if (loader->options->only_identity) {
        is_valid = read_identity(loader, &crontab, is_valid ? 0 : crontab.error_line);
        free(crontab.items);
        return is_valid;
    }
    if (!is_valid) {
        (void)loader_fail(loader, (struct place){loader->file.file, crontab.error_line}, "%s", crontab.why);
        (void)rejection_explain(loader, "the line is no valid job, variable or setting");
    }
    is_valid = is_valid && read_file_settings(&reader, &crontab);
    if (loader->settings != nullptr) {
        free(crontab.items);
        return is_valid;
    }
    is_valid = is_valid && add_system_variables(&reader, "/etc/environment") &&
               add_system_variables(&reader, "/etc/default/locale") &&
               variables_add(loader, &reader.variables, "PATH", "/usr/bin:/bin") &&
               variables_add(loader, &reader.variables, "SHELL", "/bin/sh") && inherit_variables(&reader);
    for (size_t i = 0; is_valid && i < crontab.count; i++) {
        crontab.items[i].is_verbatim = loader->options->has_seconds;
        is_valid = read_item(&reader, &crontab.items[i]);
    }
    if (is_valid && reader.settings.first != nullptr) {
        static const char cause[] = "no job follows these settings: put them above the job's line, or delete them";
        const struct place place = reader.settings.first->place;
        is_valid = mistyped_find_suspect(&crontab, place.line) == place.line
                       ? loader_fail(loader, place, "%s", cause) /* the next attempt ignores the comment */
                       : crontabs_report_dropped(loader, place, cause, "");
    }
    free(crontab.items);
    return is_valid && job_keys_check_defaults(loader, &reader.defaults);
}
