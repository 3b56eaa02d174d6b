#include "base/log/log.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/log/log_line.h"
#include "base/log/log_queue.h"

static const char *const level_names[] = {"error", "warning", "info", "debug"};

/* LOG_NUMBER puts this byte before its digits, so that add_field writes them as a JSON number, without quotes. */
#define NUMBER_MARK '\x01'

static void add_field(struct log_line *line, const char *name, const char *value)
{
    bool is_marked = value != nullptr && value[0] == NUMBER_MARK && value[1] != 0;
    if (is_marked && value[1 + strspn(value + 1, "-0123456789")] == 0) {
        log_line_add_literal(line, name, value + 1);
    } else {
        log_line_add(line, name, value);
    }
}

void log_event(struct log *log, enum log_level level, const char *message, ...)
{
    if (level > log->level) {
        return;
    }
    struct log_line line;
    log_line_begin(&line, log->is_json, level_names[level]);
    log_line_add(&line, "msg", message);
    const char *schedule = nullptr;
    bool has_source = false;
    va_list fields;
    va_start(fields, message);
    for (const char *name; (name = va_arg(fields, const char *)) != nullptr;) {
        const char *value = va_arg(fields, const char *);
        add_field(&line, name, value);
        schedule = strcmp(name, "schedule") == 0 ? value : schedule;
        has_source = has_source || strcmp(name, "source") == 0;
    }
    va_end(fields);
    if (schedule != nullptr && !has_source && log->describe != nullptr) {
        log->describe(log->context, schedule, &line);
    }
    add_field(&line, "lines_dropped", log->dropped > 0 ? LOG_NUMBER(log->dropped) : nullptr);
    log_line_end(&line);
    log->dropped = log_queue_add(line.text, line.len) ? 0 : log->dropped + 1;
}

const char *log_render_number(int64_t number, char text[24])
{
    (void)snprintf(text, 24, "%c%" PRId64, NUMBER_MARK, number);
    return text;
}

void log_complaint(void *context, const char *level, const char *text)
{
    enum log_level parsed = LOG_ERROR;
    (void)log_level_parse(level, &parsed);
    log_event(context, parsed, text, nullptr);
}

void log_flush(void)
{
    log_queue_flush(LOG_QUEUE_EXIT_MS);
}

bool log_level_parse(const char *text, enum log_level *level)
{
    for (int i = LOG_ERROR; i <= LOG_DEBUG; i++) {
        if (strcasecmp(text, level_names[i]) == 0 || (i == LOG_WARNING && strcasecmp(text, "warn") == 0)) {
            *level = (enum log_level)i;
            return true;
        }
    }
    return false;
}
