/* A shared library for test_fork.c. With REPLACES_LIBC it also takes over a function of libc, as allocators do. */
#include "library.h"

#include <sys/syscall.h>
#include <unistd.h>

const char *library_text(void)
{
    return "text";
}

#ifdef REPLACES_LIBC
pid_t getppid(void)
{
    return (pid_t)syscall(SYS_getppid);
}
#endif
