/* own_program: finds the file to execute in order to start this program again. batond links this module too. */
#ifndef BATON_SHARED_SYSTEM_OWN_PROGRAM_H
#define BATON_SHARED_SYSTEM_OWN_PROGRAM_H

#include <limits.h>

/* Returns the path that starts this program, which is normally "/proc/self/exe". In the release archive's batond,
 * /proc/self/exe is the dynamic loader, so the function returns `buffer` with the absolute path of the launcher,
 * PREFIX/sbin/batond. After an upgrade in place, that path starts the new version. */
const char *own_program_path(char buffer[PATH_MAX]);

#endif
