#include "agent/monitor/log.h"

#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static const char *const level_names[] = {"error", "warning", "info", "debug"};

/* What a pipe that is writable takes in one piece. */
struct line {
    char text[PIPE_BUF];
    size_t len;
};

/* Leaves room for the end. */
static void line_add(struct line *line, char byte)
{
    if (line->len < sizeof line->text - 2) {
        line->text[line->len++] = byte;
    }
}

static void line_add_text(struct line *line, const char *text)
{
    while (*text != 0) {
        line_add(line, *text++);
    }
}

/* In quotes when it has to be; control bytes become \xNN, so that a line stays one. */
static void line_add_value(struct line *line, const char *value)
{
    bool is_plain = value[0] != 0;
    for (const char *at = value; *at != 0; at++) {
        is_plain = is_plain && *at != ' ' && *at != '"' && *at != '=' && (unsigned char)*at > 31 && *at != 127;
    }
    if (is_plain) {
        line_add_text(line, value);
        return;
    }
    line_add(line, '"');
    for (const char *at = value; *at != 0; at++) {
        if ((unsigned char)*at < 32 || *at == 127) {
            char escaped[8];
            (void)snprintf(escaped, sizeof escaped, "\\x%02x", (unsigned char)*at);
            line_add_text(line, escaped);
            continue;
        }
        if (*at == '"' || *at == '\\') {
            line_add(line, '\\');
        }
        line_add(line, *at);
    }
    line_add(line, '"');
}

static void line_begin(struct line *line, enum log_level level)
{
    struct timespec now = {0};
    struct tm tm;
    char text[64] = "";
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (gmtime_r(&now.tv_sec, &tm) != NULL) {
        (void)strftime(text, sizeof text, "time=%Y-%m-%dT%H:%M:%S", &tm);
    }
    line_add_text(line, text);
    (void)snprintf(text, sizeof text, ".%03dZ level=", (int)(now.tv_nsec / 1000000));
    line_add_text(line, text);
    line_add_text(line, level_names[level]);
    line_add_text(line, " msg=");
}

static bool line_write(struct line *line)
{
    struct pollfd writable = {.fd = STDERR_FILENO, .events = POLLOUT};
    line->text[line->len++] = '\n';
    return poll(&writable, 1, 0) == 1 && write(STDERR_FILENO, line->text, line->len) == (ssize_t)line->len;
}

void log_event(struct log *log, enum log_level level, const char *message, ...)
{
    if (level > log->level) {
        return;
    }
    struct line line = {.len = 0};
    line_begin(&line, level);
    line_add_value(&line, message);
    va_list fields;
    va_start(fields, message);
    for (const char *name; (name = va_arg(fields, const char *)) != NULL;) {
        const char *value = va_arg(fields, const char *);
        if (value != NULL) {
            line_add(&line, ' ');
            line_add_text(&line, name);
            line_add(&line, '=');
            line_add_value(&line, value);
        }
    }
    va_end(fields);
    if (log->dropped > 0) {
        char text[48];
        (void)snprintf(text, sizeof text, " lines_dropped=%" PRIu64, log->dropped);
        line_add_text(&line, text);
    }
    log->dropped = line_write(&line) ? 0 : log->dropped + 1;
}

const char *log_render_number(int64_t number, char text[24])
{
    (void)snprintf(text, 24, "%" PRId64, number);
    return text;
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
