/* log_line: renders one log record, as `key=value` text or as a JSON object.
 *
 * A record is one line of valid UTF-8 without control characters, whatever its values hold. It is at most PIPE_BUF
 * bytes long, so the records of several processes never mix in a pipe. Nothing here allocates or locks. */
#ifndef BATON_BASE_LOG_LOG_LINE_H
#define BATON_BASE_LOG_LOG_LINE_H

#include <limits.h>
#include <stddef.h>

struct log_line {
    bool is_json;
    size_t len;
    char text[PIPE_BUF];
};

/* Starts a record with the fields `time`, which is the current time, and `level`. */
void log_line_begin(struct log_line *line, bool is_json, const char *level);

/* Adds a field. A value that doesn't fit is cut. If `value` is NULL, or not even the name fits, nothing is added. */
void log_line_add(struct log_line *line, const char *name, const char *value);

/* Adds a field whose value is the `len` bytes at `value`. The value is cut between two characters if necessary, so that
 * `reserved` bytes remain for later fields. Returns how many bytes of `value` were added. There must be a zero byte
 * somewhere after the `len` bytes. */
size_t log_line_add_bytes(struct log_line *line, const char *name, const char *value, size_t len, size_t reserved);

/* Adds a field whose value is a number or a boolean, and so has no quotes in JSON. */
void log_line_add_literal(struct log_line *line, const char *name, const char *literal);

void log_line_end(struct log_line *line);

#endif
