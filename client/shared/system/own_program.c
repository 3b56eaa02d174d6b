#include "shared/system/own_program.h"

#include <stdio.h>
#include <string.h>
#include <sys/auxv.h>

/* The real batond in the release archive. deploy/archive/launcher.c passes this file to the dynamic loader, which then
 * reports its path in AT_EXECFN. */
#define ARCHIVE_SERVER "/lib/baton/server/batond"

const char *own_program_path(char buffer[PATH_MAX])
{
    const char *executed = (const char *)getauxval(AT_EXECFN); /* NOLINT(performance-no-int-to-ptr) */
    int prefix = executed == nullptr ? -1 : (int)strlen(executed) - (int)strlen(ARCHIVE_SERVER);
    if (prefix < 0 || strcmp(executed + prefix, ARCHIVE_SERVER) != 0) {
        return "/proc/self/exe";
    }
    (void)snprintf(buffer, PATH_MAX, "%.*s/sbin/batond", prefix, executed);
    return buffer;
}
