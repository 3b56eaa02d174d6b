/* A client file (client.env) tells the `baton` program its cluster's endpoints, the CA and API token for them, and this
 * client's holder name.
 *
 * Only one client file is used, which `client_file_find` chooses. It is read completely, and applied if it is valid and
 * lists every endpoint that the caller gave. Its syntax is the subset that a shell and systemd's EnvironmentFile= read
 * in the same way. Error messages never quote a line, because it could be a misplaced secret. */
#include "base/client_file.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/bom.h"
#include "lib/client.h"
#include "lib/result.h"
#include "shared/system/text.h"

enum { FILE_BYTES_MAX = 32768 };

static const char blanks[] = " \t\r";

/* ---- lookup ---- */

static bool owner_is_trusted(const struct stat *status)
{
    return status->st_uid == 0 || status->st_uid == geteuid();
}

/* Looks for the user's client file below `base` and `subdirectory`, and writes its name to `path`. The file and its
 * directory must belong to this user or to root, because under sudo HOME may still be another user's. */
static bool find_user_file(char path[PATH_MAX], const char *base, const char *subdirectory)
{
    static const char *const steps[] = {"baton", "baton/client.env"};
    for (size_t i = 0; i < _Countof(steps); i++) {
        struct stat status;
        if (snprintf(path, PATH_MAX, "%s/%s%s", base, subdirectory, steps[i]) >= PATH_MAX ||
            lstat(path, &status) != 0 || !owner_is_trusted(&status)) {
            return false;
        }
    }
    return true;
}

static bool is_absolute(const char *path)
{
    return path != nullptr && path[0] == '/';
}

void client_file_anchor_variable(void)
{
    const char *named = getenv(CLIENT_FILE_VARIABLE);
    char directory[PATH_MAX];
    char path[PATH_MAX];
    if (named != nullptr && named[0] != 0 && named[0] != '/' && getcwd(directory, sizeof directory) != nullptr &&
        snprintf(path, sizeof path, "%s/%s", directory, named) < PATH_MAX) {
        (void)setenv(CLIENT_FILE_VARIABLE, path, 1);
    }
}

bool client_file_find(char path[PATH_MAX])
{
    const char *named = getenv(CLIENT_FILE_VARIABLE);
    if (named != nullptr && named[0] != 0) {
        (void)snprintf(path, PATH_MAX, "%s", named);
        return strcmp(named, "/dev/null") != 0;
    }
    const char *xdg = getenv("XDG_CONFIG_HOME");
    const char *base = is_absolute(xdg) ? xdg : getenv("HOME");
    if (is_absolute(base) && find_user_file(path, base, base == xdg ? "" : ".config/")) {
        return true;
    }
    (void)snprintf(path, PATH_MAX, CLIENT_FILE_SYSTEM);
    if (lstat(path, &(struct stat){0}) == 0) {
        return true;
    }
    /* Without HOME, try the account's home directory, but only after the system's file. Root's services have no HOME,
     * and should use the host's token rather than root's admin token. */
    const struct passwd *account = is_absolute(base) ? nullptr : getpwuid(geteuid());
    return account != nullptr && find_user_file(path, account->pw_dir, ".config/");
}

/* ---- parsing ---- */

__attribute__((format(printf, 2, 3))) static bool fail(struct client_file *file, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    (void)vsnprintf(file->why, sizeof file->why, format, values);
    va_end(values);
    return false;
}

/* Each of the next four functions returns an error message, or NULL on success. */

static const char *value_parse(const char *at, char value[PATH_MAX])
{
    bool is_quoted = *at == '"' || *at == '\'';
    int quote = is_quoted ? *at++ : 0;
    size_t len = 0;
    for (; *at != 0 && (is_quoted ? *at != quote : strchr(blanks, *at) == nullptr); at++) {
        if (*at == '\\' && at[1] != 0 && (!is_quoted || (quote == '"' && strchr("\"\\$`", at[1]) != nullptr))) {
            at++;
        } else if (quote != '\'' && (*at == '$' || *at == '`')) {
            return "variables and commands are not expanded: write the value out";
        }
        if (len == PATH_MAX - 1) {
            return "the value is too long";
        }
        value[len++] = *at;
    }
    value[len] = 0;
    if (is_quoted && *at++ == 0) {
        return "the closing quote is missing";
    }
    at += strspn(at, blanks);
    return *at == 0 || *at == '#' ? nullptr : "text follows the value: put a value with spaces in quotes";
}

static const char *value_check(const struct client_file *file, const char *value, struct baton_result *result)
{
    if (value == file->ca_file || value == file->token_file) {
        return is_absolute(value) && !name_has_control(value) ? nullptr
                                                              : "the value must be the absolute path of a file";
    }
    const struct baton_options options = {.endpoints = value == file->endpoints ? value : nullptr,
                                          .holder = value == file->holder ? value : "unset"};
    struct baton *client = nullptr;
    bool is_valid = client_open_patient(&options, &client, result) == BATON_OK;
    baton_close(client);
    return is_valid ? nullptr : result->text;
}

static const char *line_parse(struct client_file *file, const char *line, struct baton_result *result)
{
    static const char *const names[] = {"BATON_ENDPOINT", "BATON_CA_FILE", "BATON_TOKEN_FILE", "BATON_HOLDER"};
    char *const values[] = {file->endpoints, file->ca_file, file->token_file, file->holder};
    line += strspn(line, blanks);
    if (line[0] == 0 || line[0] == '#') {
        return nullptr;
    }
    line += strncmp(line, "export ", strlen("export ")) == 0 ? strlen("export ") : 0;
    size_t len = strcspn(line, "= \t");
    const char *equals = line + len + strspn(line + len, blanks);
    for (size_t i = 0; *equals == '=' && i < _Countof(names); i++) {
        if (strlen(names[i]) == len && strncmp(line, names[i], len) == 0) {
            const char *fault = value_parse(equals + 1 + strspn(equals + 1, blanks), values[i]);
            return fault != nullptr || values[i][0] == 0 ? fault : value_check(file, values[i], result);
        }
    }
    return "a line must be a # comment, or start with BATON_ENDPOINT=, BATON_CA_FILE=, BATON_TOKEN_FILE= or "
           "BATON_HOLDER=";
}

static const char *file_read(int fd, char text[FILE_BYTES_MAX + 1])
{
    struct stat status;
    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode) || status.st_size > FILE_BYTES_MAX) {
        return "it must be a regular file of at most 32 KiB";
    }
    if (!owner_is_trusted(&status)) {
        return "it belongs to another user: it must belong to you or root";
    }
    if ((status.st_mode & S_IWOTH) != 0) {
        return "it is world-writable: run chmod o-w on it";
    }
    ssize_t len = read(fd, text, FILE_BYTES_MAX);
    if (len < 0) {
        return strerror(errno);
    }
    text[len] = 0;
    if (strlen(text) != (size_t)len) {
        return "it is UTF-16 or binary: save it as UTF-8";
    }
    return strchr(text, '\n') == nullptr && strchr(text, '\r') != nullptr ? "its lines end in CR alone: use LF"
                                                                          : nullptr;
}

static bool file_load(struct client_file *file)
{
    char text[FILE_BYTES_MAX + 1] = "";
    int fd = open(file->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return fail(file, "client file %.300s: %s", file->path, strerror(errno));
    }
    const char *fault = file_read(fd, text);
    (void)close(fd);
    if (fault != nullptr) {
        return fail(file, "client file %.300s: %s", file->path, fault);
    }
    char *rest = text + bom_length(text);
    for (int number = 1; rest != nullptr; number++) {
        struct baton_result result;
        fault = line_parse(file, strsep(&rest, "\n"), &result);
        if (fault != nullptr) {
            return fail(file, "client file %.300s:%d: %s", file->path, number, fault);
        }
    }
    return file->endpoints[0] != 0 || fail(file, "client file %.300s: BATON_ENDPOINT= is missing", file->path);
}

/* ---- applying ---- */

static bool file_lists_endpoints(struct client_file *file, const struct baton_options *options)
{
    bool has_ca = options->ca_file != nullptr || file->ca_file[0] != 0;
    struct baton own = {0};
    struct baton given = {0};
    bool is_listed = endpoints_parse(&own, file->endpoints, has_ca, nullptr) &&
                     endpoints_parse(&given, options->endpoints, has_ca, nullptr);
    for (size_t i = 0; is_listed && i < given.n_endpoints; i++) {
        is_listed = endpoints_contain(&own, &given.endpoints[i]) ||
                    fail(file, "the token and CA of %.300s are not used, because %.200s is not one of its endpoints",
                         file->path, given.endpoints[i].url);
    }
    endpoints_close(&own);
    endpoints_close(&given);
    return is_listed;
}

/* Fails, with advice, if this user can't read the token file but its group can. libbaton reports every other problem
 * with a token file. */
static bool token_check_group(struct client_file *file)
{
    struct stat status;
    if (access(file->token_file, R_OK) == 0 || errno != EACCES || stat(file->token_file, &status) != 0 ||
        (status.st_mode & S_IRGRP) == 0 || status.st_gid == 0) {
        return true;
    }
    char number[24];
    (void)snprintf(number, sizeof number, "%lu", (unsigned long)status.st_gid);
    const struct group *group = getgrgid(status.st_gid);
    const char *name = group != nullptr ? group->gr_name : number;
    const struct passwd *account = getpwuid(geteuid());
    return fail(file,
                "token file: can't read %.300s: only the group %s may. Run `usermod -aG %s %s` as root and log in "
                "again, or give --token-file",
                file->token_file, name, name, account != nullptr ? account->pw_name : "USER");
}

/* Whether `holder` is just the client file's own holder, inherited from a parent `baton run`. `baton run` sets
 * BATON_HOLDER for every job, even if the name came from the client file, and such a name must not be used with
 * endpoints that the file doesn't list. */
static bool holder_is_inherited(const struct client_file *file, const char *holder)
{
    return getenv("BATON_SCHEDULE") != nullptr && holder == getenv("BATON_HOLDER") &&
           text_is_same(holder, file->holder);
}

bool client_file_apply(struct client_file *file, struct baton_options *options)
{
    *file = (struct client_file){.state = CLIENT_FILE_ABSENT};
    if (!client_file_find(file->path)) {
        return true;
    }
    if (!file_load(file)) {
        file->state = CLIENT_FILE_INVALID;
        return options->endpoints != nullptr;
    }
    if (options->endpoints != nullptr && !file_lists_endpoints(file, options)) {
        file->state = CLIENT_FILE_FOREIGN;
        options->holder = holder_is_inherited(file, options->holder) ? nullptr : options->holder;
        return true;
    }
    file->state = CLIENT_FILE_USED;
    options->endpoints = options->endpoints != nullptr ? options->endpoints : file->endpoints;
    options->ca_file = options->ca_file != nullptr ? options->ca_file : result_nonempty(file->ca_file);
    options->token_file = options->token_file != nullptr ? options->token_file : result_nonempty(file->token_file);
    options->holder = options->holder != nullptr ? options->holder : result_nonempty(file->holder);
    return options->token_file != file->token_file || token_check_group(file);
}
