/* A system without getrandom, for LD_PRELOAD. With RANDOM_FAULTS_NO_DEVICE it has no /dev/urandom either. */
#undef _FORTIFY_SOURCE /* it would define open */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): libc's names are reserved
ssize_t getrandom(void *bytes, size_t len, unsigned flags)
{
    (void)bytes;
    (void)len;
    (void)flags;
    errno = ENOSYS;
    return -1;
}

int open(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    mode_t mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    /* GnuTLS needs the device to start. It opens it without O_CLOEXEC, so only calls with that flag fail. */
    if (strcmp(path, "/dev/urandom") == 0 && (flags & O_CLOEXEC) != 0 && getenv("RANDOM_FAULTS_NO_DEVICE") != nullptr) {
        errno = ENOENT;
        return -1;
    }
    return openat(AT_FDCWD, path, flags, mode);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
