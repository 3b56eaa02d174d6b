/* secret: reads the bearer secret from a token file.
 *
 * The file holds one word of printable ASCII, in UTF-8 or UTF-16. A BOM, and blanks and line ends around the word, are not
 * part of the secret. Error texts name the file and never show its content. */
#ifndef BATON_LIB_SECRET_H
#define BATON_LIB_SECRET_H

#include <stdbool.h>
#include <stddef.h>

#include "baton.h"

enum { SECRET_BYTES_MAX = 4096 };

enum secret_status { SECRET_OK, SECRET_EMPTY, SECRET_INVALID };

/* The caller wipes `secret`. Unless the result is SECRET_OK, `why` says what is wrong. */
enum secret_status secret_read(const char *path, char secret[SECRET_BYTES_MAX + 1], char *why, size_t why_size);

/* What a pipe delivered last, since it can be read only once. Starts as all zeros; the owner wipes it. */
struct secret_pipe {
    bool has_delivered;
    enum secret_status status;
    char text[SECRET_BYTES_MAX + 1]; /* the secret, or what is wrong with it */
};

/* Like secret_read, but a pipe with nothing new gives its last result again. */
enum secret_status secret_take(const char *path, struct secret_pipe *kept, char secret[SECRET_BYTES_MAX + 1], char *why,
                               size_t why_size);

/* Validates the file, and fills `result` with BATON_INVALID unless it is SECRET_OK. NULL passes. A pipe can be read only once,
 * so it passes unless there is `kept` to read it into, and it has delivered a malformed secret. */
enum secret_status secret_check(const char *path, struct secret_pipe *kept, struct baton_result *result);

/* Like secret_check, but an empty file gets a quarter of a second to be filled: it may be in the middle of a rewrite. */
bool secret_require(const char *path, struct secret_pipe *kept, struct baton_result *result);

#endif
