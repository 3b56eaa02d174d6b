#include "agent/crontab/date_guard.h"

#include <regex.h>
#include <stdio.h>
#include <string.h>

#define BLANKS " \t\n"

static bool matches(const char *text, const char *pattern)
{
    regex_t regex;
    if (regcomp(&regex, pattern, REG_EXTENDED | REG_NOSUB) != 0) {
        return false;
    }
    bool is_match = regexec(&regex, text, 0, NULL, 0) == 0;
    regfree(&regex);
    return is_match;
}

/* A test for today's file, or of an age in seconds, is probably meant to fail. */
static bool is_date_test(const char *command, int len)
{
    char text[256];
    (void)snprintf(text, sizeof text, "%.*s", len, command);
    return strstr(text, "date") != NULL &&
           matches(text, "^((/usr)?/bin/)?(\\[\\[?|test|\\(\\().*(\\$\\(|`) *([A-Z_]+=[^ ]* +)*((/usr)?/bin/)?date ") &&
           !matches(text, "^[^ ]+ +(! +)?-[a-z] ") && !matches(text, "%s.* -[lg][te] | -[lg][te] .*%s");
}

/* The next ;, &&, ||, newline or comment outside of quotes and brackets, or else the end. */
static const char *find_command_end(const char *command)
{
    char quote = 0;
    int depth = 0;
    const char *at = command;
    for (; *at != 0; at++) {
        bool is_operator = strchr(";\n", *at) != NULL || (strchr("&|", *at) != NULL && at[1] == *at);
        bool is_comment = *at == '#' && (at == command || strchr(BLANKS, at[-1]) != NULL);
        if (*at == '\\' && quote != '\'' && at[1] != 0) {
            at++;
        } else if (quote != 0) {
            if (*at == quote) {
                quote = 0;
            }
        } else if (strchr("'\"`", *at) != NULL) {
            quote = *at;
        } else if (strchr("([{", *at) != NULL) {
            depth++;
        } else if (strchr(")]}", *at) != NULL) {
            depth--;
        } else if (depth <= 0 && (is_operator || is_comment)) {
            break;
        }
    }
    return at;
}

/* Only the last chain of && decides the exit code. */
bool date_guard_fails_line(const char *line)
{
    bool is_guarded = false;
    bool continues_chain = false;
    for (const char *at = line + strspn(line, BLANKS); *at != 0; at += strspn(at, BLANKS ";&|")) {
        if (*at == '#') {
            at += strcspn(at, "\n");
            continue;
        }
        const char *end = find_command_end(at);
        is_guarded = (is_guarded && continues_chain) || (*end == '&' && is_date_test(at, (int)(end - at)));
        continues_chain = *end == '&';
        at = end;
    }
    return is_guarded;
}
