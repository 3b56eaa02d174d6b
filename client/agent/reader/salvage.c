/* Recovers the agent's identity and connection settings from an invalid file, so that an agent that can't start can
 * still report the error to the service. */
#include <stdio.h>
#include <string.h>

#include "agent/reader/formats.h"

static const char *const identity_keys[] = {"holder", "name", "prefix", "endpoints", "token_file", "ca_file", nullptr};

static bool is_identity_key(const char *name)
{
    const char *const *key = identity_keys;
    while (*key != nullptr && strcmp(*key, name) != 0) {
        key++;
    }
    return *key != nullptr;
}

/* Whether `text` seems to set one of `identity_keys`: as KEY: at the start of a YAML line, as "KEY": in JSON, or as
 * KEY= in a crontab's comment. */
static bool may_set_identity(const char *text)
{
    static const char *const forms[][2] = {{"\n", ":"}, {"\"", "\":"}, {" ", "="}};
    for (const char *const *key = identity_keys; *key != nullptr; key++) {
        for (size_t i = 0; i < _Countof(forms); i++) {
            char pattern[32];
            (void)snprintf(pattern, sizeof pattern, "%s%s%s", forms[i][0], *key, forms[i][1]);
            bool begins_text = pattern[0] == '\n' && strncmp(text, pattern + 1, strlen(pattern + 1)) == 0;
            if (begins_text || strstr(text, pattern) != nullptr) {
                return true;
            }
        }
    }
    return false;
}

/* Fails if the part of the file that was not parsed may set an identity key. The agent then reports no error to the
 * service, because a report under the wrong agent name would never be cleared. */
bool salvage_identity(struct loader *loader, struct value *mapping, int lost_line)
{
    const char *lost = lost_line > 0 ? loader->source->text : "";
    for (int line = 1; line < lost_line && *lost != 0; line++) {
        lost = strchrnul(lost + (line > 1), '\n');
    }
    mapping->last = nullptr;
    for (struct value **link = &mapping->first; *link != nullptr;) {
        if (is_identity_key((*link)->key)) {
            mapping->last = *link;
            link = &(*link)->next;
        } else {
            *link = (*link)->next;
        }
    }
    return !may_set_identity(lost) && settings_add_options(loader, mapping, SCOPE_AGENT) &&
           keys_check(loader, mapping, SCOPE_AGENT) && keys_read_agent(loader, mapping);
}
