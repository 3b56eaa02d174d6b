#include "agent/config/program.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/config/loader.h"

struct program program_of(const struct config_job *job)
{
    return (struct program){job->spec.command[0], job->spec.directory,
                            job->environment != nullptr ? job->environment->path : nullptr,
                            .is_path_unknown = config_job_allows_override(job, "PATH")};
}

struct program program_with_variables(const struct config_job *job, const struct words *file_variables)
{
    struct program program = program_of(job);
    if (program.is_path_unknown && words_get(file_variables, "PATH") != nullptr) {
        program.path = words_get(file_variables, "PATH");
    }
    program.is_path_unknown = false;
    return program;
}

static bool is_executable(const char *path, const struct user *user)
{
    struct stat file;
    return stat(path, &file) == 0 && S_ISREG(file.st_mode) && access(path, X_OK) == 0 &&
           (user == nullptr || user_may_access(user, path, X_OK));
}

/* Builds the program's path in the directory that the first `len` bytes of `folder` name. A relative path is prefixed
 * with the job's directory. Returns false if the path is too long. */
static bool join(const struct program *program, const char *folder, int len, char path[PATH_MAX])
{
    bool needs_directory = program->directory != nullptr && (len > 0 ? folder : program->name)[0] != '/';
    return snprintf(path, PATH_MAX, "%s%s%.*s%s%s", needs_directory ? program->directory : "",
                    needs_directory ? "/" : "", len, folder, len > 0 ? "/" : "", program->name) < PATH_MAX;
}

/* Whether the program is found in PATH, searched as execvp will search it when the job starts. */
static bool is_in_path(const struct program *program, const struct user *user)
{
    const char *list = program->path != nullptr ? program->path : getenv("PATH");
    for (const char *folder = list != nullptr ? list : "/bin:/usr/bin";; folder++) {
        int len = (int)strcspn(folder, ":");
        char path[PATH_MAX];
        if (join(program, folder, len, path) && is_executable(path, user)) {
            return true;
        }
        folder += len;
        if (*folder == 0) {
            return false;
        }
    }
}

bool program_check(const struct program *program, const struct user *user, char why[PROGRAM_WHY_BYTES])
{
    char path[PATH_MAX];
    bool is_path = strchr(program->name, '/') != nullptr;
    if (is_path ? join(program, "", 0, path) && is_executable(path, user)
                : program->is_path_unknown || is_in_path(program, user)) {
        return true;
    }
    const char *name = is_path ? path : program->name;
    if (is_path && access(path, F_OK) == 0) {
        (void)snprintf(why, PROGRAM_WHY_BYTES, "\"%.200s\" isn't executable", name);
    } else {
        const char *hint = strchr(name, ' ') != nullptr ? ": " COMMAND_HINT : is_path ? "" : " in the job's PATH";
        (void)snprintf(why, PROGRAM_WHY_BYTES, "there is no such program as \"%.200s\"%s", name, hint);
    }
    return false;
}

bool program_check_for_service(const struct program *program, const struct user *user, char why[PROGRAM_WHY_BYTES])
{
    bool is_there = program_check(program, user, why);
    if (!is_there && strchr(program->name, ' ') != nullptr) {
        (void)snprintf(why, PROGRAM_WHY_BYTES, "its program is missing or not executable, and has a space in its name");
    }
    return is_there;
}

const char *program_find_mailer(struct client_arena **arena)
{
    const char *const lists[] = {getenv("PATH"), "/usr/sbin:/usr/lib"};
    for (size_t i = 0; i < _Countof(lists); i++) {
        for (const char *at = lists[i]; at != nullptr && *at != 0; at += strspn(at, ":")) {
            char path[PATH_MAX];
            int len = (int)strcspn(at, ":");
            if (*at == '/' && snprintf(path, sizeof path, "%.*s/sendmail", len, at) < PATH_MAX &&
                access(path, X_OK) == 0) {
                return client_arena_copy(arena, path);
            }
            at += len;
        }
    }
    return nullptr;
}
