/* Simulates a hung file system, for LD_PRELOAD: opening OPEN_FAULTS_PATH blocks while the file OPEN_FAULTS_GATE
 * exists. A blocked call sets that file's size to one byte, so that a test can see it waiting. */
#undef _FORTIFY_SOURCE /* it would define open */
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's names are reserved
int open(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    mode_t mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    const char *hanging = getenv("OPEN_FAULTS_PATH");
    const char *gate = getenv("OPEN_FAULTS_GATE");
    while (hanging != nullptr && gate != nullptr && strcmp(path, hanging) == 0 && truncate(gate, 1) == 0) {
        (void)poll(nullptr, 0, 10);
    }
    return openat(AT_FDCWD, path, flags, mode);
}
