/* log: structured logging, with one event per line. This is the daemon's diagnostic output, not the Raft log.
 *
 * batond creates one struct log at startup, with its level, its output and its renderer (text here, JSON in api). core,
 * codec, storage, peer and api don't log: they return facts to their callers. A log call has a constant message, and
 * puts what varies into fields. The exceptions are sentences that another module has formatted, such as an error's
 * text, and the message about a skipped schedule, whose wording is documented and must not change. */
#ifndef BATON_BASE_LOG_H
#define BATON_BASE_LOG_H

#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"

enum log_level { LOG_LEVEL_ERROR, LOG_LEVEL_WARNING, LOG_LEVEL_INFO, LOG_LEVEL_DEBUG };

enum log_kind { LOG_KIND_TEXT, LOG_KIND_UNSIGNED, LOG_KIND_SIGNED };

struct log_field {
    const char *key;
    enum log_kind kind;
    struct slice text;
    uint64_t number; /* a signed value is stored as its two's complement */
};

struct log_record {
    enum log_level level;
    int64_t wall_ms;
    struct slice message;
    const struct log_field *fields;
    size_t n_fields;
};

struct log {
    enum log_level level; /* more verbose records are dropped before they are rendered */
    void *data;
    int64_t (*wall_ms)(void *data);
    void (*write)(void *data, const char *line, size_t len); /* the line ends with '\n' */
    /* Appends one line without its '\n'. */
    void (*render)(const struct log_record *record, struct buffer *line);
};

/* Appends the record as `time=… level=… msg="…" key=value …`. A value is quoted and escaped if it is empty, or has a
 * space, a quote, `=`, a backslash or a control character. */
void log_render_text(const struct log_record *record, struct buffer *line);

void log_write(const struct log *log, enum log_level level, struct slice message, const struct log_field *fields,
               size_t n_fields);
static inline bool log_would_write(const struct log *log, enum log_level level)
{
    return level <= log->level;
}
bool log_level_parse(const char *name, enum log_level *level); /* error, warning (warn), info, debug */
const char *log_level_name(enum log_level level);
/* Writes the time in UTC as RFC 3339 with milliseconds, such as 2026-01-02T03:04:05.678Z, and a NUL byte. A time
 * outside the years 0000 to 9999 is clamped. */
void log_render_time(int64_t wall_ms, char text[25]);

#define LOG_TEXT(key_, value_)  ((struct log_field){.key = (key_), .kind = LOG_KIND_TEXT, .text = slice_of(value_)})
#define LOG_SLICE(key_, value_) ((struct log_field){.key = (key_), .kind = LOG_KIND_TEXT, .text = (value_)})
#define LOG_U64(key_, value_)                                                                                          \
    ((struct log_field){.key = (key_), .kind = LOG_KIND_UNSIGNED, .number = (uint64_t)(value_)})
#define LOG_I64(key_, value_)                                                                                          \
    ((struct log_field){.key = (key_), .kind = LOG_KIND_SIGNED, .number = (uint64_t)(int64_t)(value_)})

/* The logging macros need at least one field. Example: log_info(log, "leader elected", LOG_U64("term", term)); */
#define LOG_AT(log_, level_, message_, ...)                                                                            \
    do {                                                                                                               \
        if (log_would_write((log_), (level_))) {                                                                       \
            const struct log_field log_fields_[] = {__VA_ARGS__};                                                      \
            log_write((log_), (level_), slice_of(message_), log_fields_, _Countof(log_fields_));                       \
        }                                                                                                              \
    } while (0)
#define log_error(log_, message_, ...)   LOG_AT(log_, LOG_LEVEL_ERROR, message_, __VA_ARGS__)
#define log_warning(log_, message_, ...) LOG_AT(log_, LOG_LEVEL_WARNING, message_, __VA_ARGS__)
#define log_info(log_, message_, ...)    LOG_AT(log_, LOG_LEVEL_INFO, message_, __VA_ARGS__)
#define log_debug(log_, message_, ...)   LOG_AT(log_, LOG_LEVEL_DEBUG, message_, __VA_ARGS__)

#endif
