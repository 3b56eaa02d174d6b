/* environment_file: a job's variables from a file in the syntax of systemd's EnvironmentFile=. They are secrets, so no message
 * quotes the file. */
#ifndef BATON_RUN_SPEC_ENVIRONMENT_FILE_H
#define BATON_RUN_SPEC_ENVIRONMENT_FILE_H

#include "base/words.h"

struct user;

enum {
    ENVIRONMENT_FILE_KIB_MAX = 128,
    ENVIRONMENT_FILE_VARIABLES_MAX = 4096,
    ENVIRONMENT_FILE_LINE_WARNINGS_MAX = 16,
    ENVIRONMENT_FILE_TIMEOUT_S = 5,
};

/* Zero is an empty file. */
struct environment_file {
    struct words variables; /* "NAME=value", each name once */
    char message[256];      /* the error; after a success, a warning about the first invalid assignment, or "" */
    struct words warnings;  /* for --check: each invalid assignment and likely mistake, without the file's path */
};

/* Replaces the content of `file`, which has no variables after an error. A `path` of NULL is an empty file. It gives up after the
 * timeout. Any thread.
 *
 * `owner` names the user whose own crontab has the job, and the file is read with that user's rights. If `owner` is NULL, it is
 * read with the rights of this process. `user` is the job's user or NULL, and its rights apply instead if somebody
 * other than root may have redirected the path with a link. */
bool environment_file_read(struct environment_file *file, const char *path, const char *owner, const struct user *user);

/* Fills an empty `file` from `text`, which it overwrites. */
bool environment_file_parse(struct environment_file *file, char *text);

void environment_file_close(struct environment_file *file);

#endif
