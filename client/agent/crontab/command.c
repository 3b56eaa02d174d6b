/* Percent signs and backslashes in a job's command. */
#include <string.h>

#include "agent/crontab/crontab.h"

/* \% is %, and \\ is \. Returns where the input begins; NULL: there is no unescaped %. */
static const char *copy_line(const char *from, char *to)
{
    for (; *from != 0 && *from != '%'; from++) {
        from += from[0] == '\\' && (from[1] == '%' || from[1] == '\\');
        *to++ = *from;
    }
    *to = 0;
    return *from == '%' ? from + 1 : NULL;
}

/* % is a newline and \% is %; other backslashes stay. The last line gets a newline unless only backslashes follow one. */
static void copy_input(const char *from, char *to)
{
    bool needs_newline = false;
    for (; *from != 0; from++) {
        bool is_escape = from[0] == '\\' && from[1] == '%';
        from += is_escape;
        *to = *from;
        if (*from == '%' && !is_escape) {
            *to = '\n';
        }
        needs_newline = *to == '\\' ? needs_newline : *to != '\n';
        to++;
    }
    if (needs_newline) {
        *to++ = '\n';
    }
    *to = 0;
}

char *crontab_split_command(const char *command, char *line)
{
    const char *rest = copy_line(command, line);
    if (rest == NULL) {
        return NULL;
    }
    char *input = line + strlen(line) + 1;
    copy_input(rest, input);
    return input;
}
