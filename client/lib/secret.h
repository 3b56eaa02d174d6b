/* secret: reads the bearer secret from a token file.
 *
 * The file holds one word of printable ASCII. A byte order mark, and blanks and line ends around the word, are not part
 * of the secret. Error texts name the file and never show its content. */
#ifndef BATON_LIB_SECRET_H
#define BATON_LIB_SECRET_H

#include <stdbool.h>
#include <stddef.h>

#include "baton.h"

enum { SECRET_BYTES_MAX = 4096 };

enum secret_status { SECRET_OK, SECRET_EMPTY, SECRET_INVALID };

/* Reads and validates the secret in the file `path`. The caller wipes `secret` after use. Unless the result is
 * SECRET_OK, `why` says what is wrong. */
enum secret_status secret_read(const char *path, char secret[SECRET_BYTES_MAX + 1], char *why, size_t why_size);

/* The last result of reading a token file that is a pipe. It is kept because a pipe's content can be read only once.
 * Starts as all zeros; the owner wipes it. */
struct secret_pipe {
    bool has_delivered;
    enum secret_status status;
    char text[SECRET_BYTES_MAX + 1]; /* the secret, or the error message */
};

/* Like secret_read, but if the file is a pipe with no new content, returns the result that is stored in `kept`. */
enum secret_status secret_take(const char *path, struct secret_pipe *kept, char secret[SECRET_BYTES_MAX + 1], char *why,
                               size_t why_size);

/* Validates the token file. A NULL `path` is valid. If the return value is not SECRET_OK, `result` is set to
 * BATON_INVALID. Reading a pipe consumes its content, so a pipe is read only if there is a `kept` in which to store the
 * content. A pipe that is not read, or that has delivered nothing yet, counts as valid. */
enum secret_status secret_check(const char *path, struct secret_pipe *kept, struct baton_result *result);

/* Like secret_check, but returns whether the file is valid, and waits up to a quarter of a second for an empty file to
 * be filled: another process may be rewriting it. */
bool secret_require(const char *path, struct secret_pipe *kept, struct baton_result *result);

#endif
