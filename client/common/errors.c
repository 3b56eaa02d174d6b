#include "common/errors.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/text.h"

void command_complain(const char *format, ...)
{
    char line[4096]; /* longer than every text that the service or the library gives; the rest is cut */
    va_list values;
    va_start(values, format);
    (void)vsnprintf(line, sizeof line, format, values);
    va_end(values);
    char *escaped = text_escape(line);
    (void)fprintf(stderr, "baton: %s\n", escaped);
    free(escaped);
}
