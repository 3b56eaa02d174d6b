/* log: one event a line on standard error, as `key=value` or JSON, as batond writes them.
 *
 * The log never stops the agent: while standard error is stalled, lines wait in a bounded queue. Those that don't fit are
 * dropped, and the next one says how many were. */
#ifndef BATON_AGENT_LOG_H
#define BATON_AGENT_LOG_H

#include <stdbool.h>
#include <stdint.h>

enum log_level { LOG_ERROR, LOG_WARNING, LOG_INFO, LOG_DEBUG };

struct log_line;

struct log {
    enum log_level level; /* what is less important isn't written */
    bool is_json;
    uint64_t dropped; /* since the last line that was written */
    /* Adds fields to each record that has a `schedule` and no `source`; may be NULL. */
    void (*describe)(const void *context, const char *schedule, struct log_line *line);
    const void *context;
};

/* `message` doesn't vary, but for the sentence about a skipped schedule; behind it names and values by turns, ended by NULL. A
 * NULL value leaves its name out. */
void log_event(struct log *log, enum log_level level, const char *message, ...) __attribute__((sentinel));

/* A number as a value of log_event, and of nothing else. It lives until the end of the caller's block. */
#define LOG_NUMBER(number_) log_render_number((int64_t)(number_), (char[24]){0})
const char *log_render_number(int64_t number, char text[24]);

/* A command_sink, whose context is a log. */
void log_complaint(void *context, const char *level, const char *text);

/* Before the process ends: gives standard error a short time to take the queue. */
void log_flush(void);

bool log_level_parse(const char *text, enum log_level *level);

#endif
