/* log: one event a line on standard error, `key=value`, as batond writes them.
 *
 * The log never stops the agent: a line that standard error wouldn't take at once is dropped, and the next one says how many
 * were. */
#ifndef BATON_AGENT_LOG_H
#define BATON_AGENT_LOG_H

#include <stdbool.h>
#include <stdint.h>

enum log_level { LOG_ERROR, LOG_WARNING, LOG_INFO, LOG_DEBUG };

struct log {
    enum log_level level; /* what is less important isn't written */
    uint64_t dropped;     /* since the last line that was written */
};

/* `message` doesn't vary, but for the sentence about a skipped schedule; behind it names and values by turns, ended by NULL. A
 * NULL value leaves its name out. */
void log_event(struct log *log, enum log_level level, const char *message, ...) __attribute__((sentinel));

/* A number as a value. It lives until the end of the caller's block. */
#define LOG_NUMBER(number_) log_render_number((int64_t)(number_), (char[24]){0})
const char *log_render_number(int64_t number, char text[24]);

bool log_level_parse(const char *text, enum log_level *level);

#endif
