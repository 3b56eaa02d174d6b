/* environment_file: reads a job's variables from a file in the syntax of systemd's EnvironmentFile=. The variables may
 * be secrets, so no message quotes the file's content. */
#ifndef BATON_RUN_SPEC_ENVIRONMENT_FILE_H
#define BATON_RUN_SPEC_ENVIRONMENT_FILE_H

#include "base/words.h"

struct user;

enum {
    ENVIRONMENT_FILE_KIB_MAX = 128,
    ENVIRONMENT_FILE_VARIABLES_MAX = 4096,
    ENVIRONMENT_FILE_TIMEOUT_S = 5,
};

/* The result of reading a file. A zeroed struct is the same as an empty file. */
struct environment_file {
    struct words variables; /* "NAME=value", each name once */
    /* "NAME=line 3 has …" for each line that can't be read as its author meant it. NAME is empty if the fault may
     * concern any variable. */
    struct words faults;
    bool is_invalid;   /* the error is in the file itself, which is not just missing or unreadable on this host */
    char message[256]; /* the error; after a success, a warning for --check about who can replace the file, or "" */
};

/* Reads the file at `path`, and replaces the content of `file`. On an error, returns false, and `file` has a message
 * and no variables. A NULL `path` counts as an empty file. The read times out after ENVIRONMENT_FILE_TIMEOUT_S.
 * Thread-safe.
 *
 * If the job comes from a user's own crontab, `owner` names that user, and the file is read with that user's
 * permissions. If `owner` is NULL, the file is read with the permissions of this process, unless somebody other than
 * root may have redirected the path with a link. In that case the permissions of `user`, the job's user, apply. With a
 * NULL `user`, links are not examined. */
bool environment_file_read(struct environment_file *file, const char *path, const char *owner, const struct user *user);

/* Whether the job gives the variable `name` a value that overrides the file's. `name` ends at "=". */
typedef bool environment_override(const void *job, const char *name);

/* Returns whether `job` may start with a file that was read from `path`. It may if it overrides every variable that has
 * a fault. Otherwise file->message describes the first other fault. */
bool environment_file_suits(struct environment_file *file, const char *path, environment_override *overrides,
                            const void *job);

/* Parses `text` into `file`, which must be empty. `text` is modified in the process. */
bool environment_file_parse(struct environment_file *file, char *text);

void environment_file_close(struct environment_file *file);

#endif
