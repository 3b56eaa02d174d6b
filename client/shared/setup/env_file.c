/* Parses and writes environment files in the syntax of systemd's EnvironmentFile. The lines that this file writes are
 * also valid for a shell. */
#include <stdlib.h>
#include <string.h>

#include "shared/setup/setup_private.h"

#define ESCAPED "\"\\$`"

/* Copies the assignment at `at` to `out`, without its quotes, escapes and trailing blanks. Returns the position in the
 * input where the assignment ends. */
static const char *assignment_unquote(const char *at, const char *separators, char *out)
{
    char quote = 0;
    char *end = out;
    bool may_quote = true; /* a quote within an unquoted value is literal */
    bool has_name = false;
    for (; *at != 0 && (quote != 0 || strchr(separators, *at) == NULL); at++) {
        if (*at == quote) {
            quote = 0;
            may_quote = true;
        } else if (quote == 0 && may_quote && (*at == '"' || *at == '\'')) {
            quote = *at;
        } else if (*at == '\\' && at[1] != 0 && (quote == 0 || (quote == '"' && strchr(ESCAPED "\n", at[1]) != NULL))) {
            if (*++at != '\n') {
                *out++ = *at;
                end = out;
            }
        } else if (quote != 0 || strchr(" \t", *at) == NULL) {
            may_quote = *at == '=' && !has_name;
            has_name = has_name || may_quote;
            *out++ = *at;
            end = out;
        } else if (has_name && !may_quote) {
            *out++ = *at;
        }
    }
    *end = 0;
    return at;
}

json_t *env_file_parse(struct setup *setup, const char *text, const char *separators)
{
    json_t *variables = system_require(setup_keep(setup, json_object()));
    const char *at = text == NULL ? "" : text;
    char *name = system_require(malloc(strlen(at) + 1));
    at += strncmp(at, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    while (*(at += strspn(at, " \t\r\n")) != 0) {
        if (*at == '#' || *at == ';') {
            at += strcspn(at, "\r\n");
            continue;
        }
        at = assignment_unquote(at, separators, name);
        char *equals = strchr(name, '=');
        if (equals != NULL && equals != name) {
            *equals = 0;
            field_set(variables, name, equals + 1);
        }
    }
    free(name);
    return variables;
}

json_t *env_file_read(struct setup *setup, const char *name)
{
    return env_file_parse(setup, setup_read(setup, setup_path(setup, name)), "\r\n");
}

const char *env_file_quote(struct setup *setup, const char *word)
{
    if (strpbrk(word, ESCAPED " \t\r\n'#&;|<>()~") == NULL) {
        return word;
    }
    char *escaped = system_require(calloc(2, strlen(word) + 1));
    for (char *out = escaped; *word != 0; word++) {
        if (strchr(ESCAPED, *word) != NULL) {
            *out++ = '\\';
        }
        *out++ = *word;
    }
    const char *quoted = setup_format(setup, "\"%s\"", escaped);
    free(escaped);
    return quoted;
}

const char *env_file_line(struct setup *setup, const char *name, const char *value)
{
    return value == NULL ? "" : setup_format(setup, "%s=%s\n", name, env_file_quote(setup, value));
}

bool env_file_check(struct setup *setup, const char *name)
{
    const char *path = setup_path(setup, name);
    struct stat status;
    if (stat(path, &status) == 0 && setup_read(setup, path) == NULL) {
        command_complain("can't read %s: it must be a text file in UTF-8 that this user may read", path);
        return false;
    }
    return true;
}
