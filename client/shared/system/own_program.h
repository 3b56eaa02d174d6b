/* own_program: the file that starts this program again. batond links it too. */
#ifndef BATON_SHARED_SYSTEM_OWN_PROGRAM_H
#define BATON_SHARED_SYSTEM_OWN_PROGRAM_H

#include <limits.h>

/* Returns "/proc/self/exe", except in the archive's batond, where that is the dynamic loader. There it returns `buffer` with
 * the launcher's absolute path, PREFIX/sbin/batond. After an upgrade in place, that path starts the new version. */
const char *own_program_path(char buffer[PATH_MAX]);

#endif
