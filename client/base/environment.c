#include "base/environment.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/run_defaults.h"
#include "lib/bom.h"

static const char blanks[] = " \t\r\n";

/* `entry` is "NAME=value". Returns a trimmed copy, or `entry` when there is nothing to trim or no memory. */
static char *entry_trim(char *entry)
{
    const char *name = entry + bom_length(entry);
    const char *equals = strchr(name, '=');
    /* Variables that are meant for a job's command keep their exact values. */
    bool is_commands = strncmp(name, RUN_USER_ENV_PREFIX, strlen(RUN_USER_ENV_PREFIX)) == 0 ||
                       strncmp(name, RUN_DEFAULT_ENV_PREFIX, strlen(RUN_DEFAULT_ENV_PREFIX)) == 0 ||
                       strncmp(name, RUN_JOB_ENV_PREFIX, strlen(RUN_JOB_ENV_PREFIX)) == 0;
    if (strncmp(name, "BATON_", 6) != 0 || is_commands || equals == nullptr) {
        return entry;
    }
    size_t name_len = (size_t)(equals + 1 - name);
    const char *value = equals + 1 + bom_length(equals + 1);
    value += strspn(value, blanks);
    size_t value_len = strlen(value);
    while (value_len > 0 && strchr(blanks, value[value_len - 1]) != nullptr) {
        value_len--;
    }
    char *trimmed = name_len + value_len < strlen(entry) ? calloc(name_len + value_len + 1, 1) : nullptr;
    if (trimmed == nullptr) {
        return entry;
    }
    memcpy(trimmed, name, name_len);
    memcpy(trimmed + name_len, value, value_len);
    return trimmed;
}

void environment_trim(void)
{
    for (char **entry = environ; *entry != nullptr; entry++) {
        *entry = entry_trim(*entry);
    }
}
