/* log_line: renders one log record, as `key=value` text or as a JSON object.
 *
 * A record is one line of valid UTF-8 without control characters, whatever its values hold. It is at most PIPE_BUF bytes long, so
 * the records of several processes never mix in a pipe. Nothing here allocates or locks. */
#ifndef BATON_BASE_LOG_LOG_LINE_H
#define BATON_BASE_LOG_LOG_LINE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

struct log_line {
    bool is_json;
    size_t len;
    char text[PIPE_BUF];
};

/* Begins with the present time and `level`. */
void log_line_begin(struct log_line *line, bool is_json, const char *level);

/* A value that doesn't fit is cut, and a NULL value leaves its name out. */
void log_line_add(struct log_line *line, const char *name, const char *value);

/* Adds as many whole characters of the `len` bytes as leave `reserved` bytes for later fields, and returns how many bytes those
 * are. A zero byte must follow somewhere after them. */
size_t log_line_add_bytes(struct log_line *line, const char *name, const char *value, size_t len, size_t reserved);

/* A number or a boolean, which JSON doesn't quote. */
void log_line_add_literal(struct log_line *line, const char *name, const char *literal);

void log_line_end(struct log_line *line);

#endif
