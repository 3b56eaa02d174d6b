/* file: reads a small configuration file. It blocks, and may be called on any thread. */
#ifndef BATON_BASE_FILE_H
#define BATON_BASE_FILE_H

#include <stddef.h>

#include "base/error.h"
#include "base/slice.h"

/* Appends the content of a regular file to `text`, and fails if `text` then has more than `limit` bytes. `mode` (may be
 * NULL) gets the file's `st_mode`. Every failure is ERROR_INVALID, with a message that names the file. */
enum error file_read(const char *path, size_t limit, struct buffer *text, unsigned *mode, struct error_text *error)
    MUST_CHECK;

#endif
