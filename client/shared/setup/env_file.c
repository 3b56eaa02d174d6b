/* Reads and writes environment files in the syntax of systemd's EnvironmentFile. The lines that this file writes are
 * also valid for a shell. */
#include <stdlib.h>
#include <string.h>

#include "shared/setup/setup_private.h"
#include "shared/system/environment_syntax.h"

#define ESCAPED "\"\\$`"

json_t *env_file_parse(struct setup *setup, const char *text)
{
    json_t *variables = system_require(setup_keep(setup, json_object()));
    char *copy = system_require(strdup(text == nullptr ? "" : text));
    struct environment_reader reader = environment_reader_of(copy);
    for (struct environment_line line; environment_read_line(&reader, &line);) {
        if (line.name != nullptr && !line.is_exported) {
            field_set(variables, line.name, line.value);
        }
    }
    free(copy);
    return variables;
}

json_t *env_file_of_unit(struct setup *setup, enum setup_service service)
{
    json_t *variables = system_require(setup_keep(setup, json_object()));
    char *copy = system_require(strdup(units_property(setup, service, "Environment")));
    struct environment_reader reader = environment_reader_of(copy);
    for (char *value; (value = environment_read_word(&reader)) != nullptr;) {
        const char *name = strsep(&value, "=");
        field_set(variables, name, value);
    }
    free(copy);
    return variables;
}

json_t *env_file_read(struct setup *setup, const char *name)
{
    return env_file_parse(setup, setup_read(setup, setup_path(setup, name)));
}

const char *env_file_quote(struct setup *setup, const char *word)
{
    if (strpbrk(word, ESCAPED " \t\r\n'#&;|<>()~") == nullptr) {
        return word;
    }
    char *escaped = system_require(calloc(2, strlen(word) + 1));
    for (char *out = escaped; *word != 0; word++) {
        if (strchr(ESCAPED, *word) != nullptr) {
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
    return value == nullptr ? "" : setup_format(setup, "%s=%s\n", name, env_file_quote(setup, value));
}

bool env_file_check(struct setup *setup, const char *name)
{
    const char *path = setup_path(setup, name);
    struct stat status;
    if (stat(path, &status) == 0 && setup_read(setup, path) == nullptr) {
        command_complain("can't read %s: it must be a text file in UTF-8 that this user may read", path);
        return false;
    }
    return true;
}
