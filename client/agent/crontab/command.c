/* Splits a crontab command into its shell line and its standard input, by cron's rules for % and backslashes. */
#include <string.h>

#include "agent/crontab/crontab.h"

/* Copies the shell line, which ends at the first unescaped %. \% becomes %, and two backslashes become one. Returns the
 * text after that %, which is the standard input, or NULL if there is no unescaped %. */
static const char *copy_line(const char *from, char *to)
{
    for (; *from != 0 && *from != '%'; from++) {
        from += from[0] == '\\' && (from[1] == '%' || from[1] == '\\');
        *to++ = *from;
    }
    *to = 0;
    return *from == '%' ? from + 1 : nullptr;
}

/* Copies the standard input. % becomes a newline and \% becomes %; other backslashes are kept. A final newline is added
 * if the last character that is not a backslash is not already a newline. */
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
    if (rest == nullptr) {
        return nullptr;
    }
    char *input = line + strlen(line) + 1;
    copy_input(rest, input);
    return input;
}
