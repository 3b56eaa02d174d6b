/* environment_file: a job's variables from a file in the syntax of systemd's EnvironmentFile=. They are secrets, so no message
 * quotes the file. */
#ifndef BATON_RUN_SPEC_ENVIRONMENT_FILE_H
#define BATON_RUN_SPEC_ENVIRONMENT_FILE_H

#include "base/words.h"

enum { ENVIRONMENT_FILE_KIB_MAX = 128, ENVIRONMENT_FILE_VARIABLES_MAX = 4096, ENVIRONMENT_FILE_TIMEOUT_S = 5 };

/* Zero is an empty file. */
struct environment_file {
    struct words variables; /* "NAME=value", each name once */
    char message[256];      /* the error; after a success, a warning about the first suspect line, or "" */
};

/* Replaces the content of `file`, which has no variables after an error. A `path` of NULL is an empty file. It reads with the rights
 * of the user `reader`, or of this process if that is NULL, and gives up after the timeout. Any thread. */
bool environment_file_read(struct environment_file *file, const char *path, const char *reader);

/* Fills an empty `file` from `text`, which it overwrites. */
bool environment_file_parse(struct environment_file *file, char *text);

void environment_file_close(struct environment_file *file);

#endif
