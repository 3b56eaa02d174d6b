/* Whether a crontab's job sends mail, and through which program. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/config/loader.h"

const char *mailer_find(struct loader *loader)
{
    const char *const lists[] = {getenv("PATH"), "/usr/sbin:/usr/lib"};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        for (const char *at = lists[i]; at != NULL && *at != 0; at += strspn(at, ":")) {
            char path[PATH_MAX];
            int len = (int)strcspn(at, ":");
            if (*at == '/' && snprintf(path, sizeof path, "%.*s/sendmail", len, at) < PATH_MAX &&
                access(path, X_OK) == 0) {
                return client_arena_copy(&loader->config->arena, path);
            }
            at += len;
        }
    }
    return NULL;
}
