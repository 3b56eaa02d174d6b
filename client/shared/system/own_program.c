#include "shared/system/own_program.h"

#include <stdio.h>
#include <string.h>
#include <sys/auxv.h>

/* deploy/archive/launcher.c passes this file to the loader, which reports it as the executed one. */
#define ARCHIVE_SERVER "/lib/baton/server/batond"

const char *own_program_path(char buffer[PATH_MAX])
{
    const char *executed = (const char *)getauxval(AT_EXECFN); /* NOLINT(performance-no-int-to-ptr) */
    int prefix = executed == NULL ? -1 : (int)strlen(executed) - (int)strlen(ARCHIVE_SERVER);
    if (prefix < 0 || strcmp(executed + prefix, ARCHIVE_SERVER) != 0) {
        return "/proc/self/exe";
    }
    (void)snprintf(buffer, PATH_MAX, "%.*s/sbin/batond", prefix, executed);
    return buffer;
}
