#include "shared/system/errors.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shared/system/text.h"

static command_sink *log_sink;
static void *log_context;

void command_log_to(command_sink *sink, void *context)
{
    log_sink = sink;
    log_context = context;
}

void command_log(const char *level, const char *text)
{
    if (log_sink != nullptr) {
        log_sink(log_context, level, text);
        return;
    }
    char *escaped = text_escape(text);
    size_t width = text_terminal_width(stderr);
    if (width == 0) { /* no terminal: use a single write, since other processes may write to the same file */
        (void)fprintf(stderr, "baton: %s\n", escaped);
    } else {
        (void)fputs("baton: ", stderr);
        text_print_wrapped(stderr, escaped, (struct text_margins){strlen("baton: "), 2, width});
        (void)fputc('\n', stderr);
    }
    free(escaped);
}

void command_complain(const char *format, ...)
{
    char line[4096]; /* fits every message from the service or libbaton; a longer text is truncated */
    va_list values;
    va_start(values, format);
    (void)vsnprintf(line, sizeof line, format, values);
    va_end(values);
    command_log(strncmp(line, "warning: ", 9) == 0 ? "warning" : "error", line);
}

void command_say(const char *format, ...)
{
    char line[8192];
    va_list values;
    va_start(values, format);
    (void)vsnprintf(line, sizeof line, format, values);
    va_end(values);
    size_t width = text_terminal_width(stdout);
    for (char *rest = line, *part; (part = strsep(&rest, "\n")) != nullptr;) {
        text_print_wrapped(stdout, part, (struct text_margins){0, 2, width != 0 ? width : SIZE_MAX});
        (void)putchar('\n');
    }
}
