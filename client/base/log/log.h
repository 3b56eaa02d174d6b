/* log: writes one event per line to standard error, as `key=value` pairs or JSON, in the same format as batond.
 *
 * A slow reader of standard error does not block the agent: lines wait in a bounded queue (log_queue.h). Lines that
 * don't fit are dropped, and the next line reports their number in `lines_dropped`. */
#ifndef BATON_AGENT_LOG_H
#define BATON_AGENT_LOG_H

#include <stdint.h>

enum log_level { LOG_ERROR, LOG_WARNING, LOG_INFO, LOG_DEBUG };

struct log_line;

struct log {
    enum log_level level; /* less severe events are not written */
    bool is_json;
    uint64_t dropped; /* lines dropped since the last one that was accepted */
    /* Adds fields to each record that has a `schedule` and no `source`; may be NULL. */
    void (*describe)(const void *context, const char *schedule, struct log_line *line);
    const void *context;
};

/* Logs one event. `message` is usually a fixed text. The further arguments are pairs of strings, a field's name and its
 * value, and end with a NULL name. A field whose value is NULL is left out. */
void log_event(struct log *log, enum log_level level, const char *message, ...) __attribute__((sentinel));

/* Formats a number as a field's value for log_event, and for no other use. The string is valid until the end of the
 * caller's block. */
#define LOG_NUMBER(number_) log_render_number((int64_t)(number_), (char[24]){0})
const char *log_render_number(int64_t number, char text[24]);

/* A `command_sink` (shared/system/errors.h) that logs `text` as an event. `context` is the `struct log`. */
void log_complaint(void *context, const char *level, const char *text);

/* Call this before the process exits. It waits up to LOG_QUEUE_EXIT_MS for the queued lines to be written. */
void log_flush(void);

bool log_level_parse(const char *text, enum log_level *level);

#endif
