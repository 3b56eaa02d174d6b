/* libuv closes descriptors with syscall(), which ThreadSanitizer does not intercept. When another thread gets the same number
 * from openat(), which it does not intercept either, it reports a race. In a tsan build, this routes those calls to close(). */
#include <dlfcn.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SYSCALL_ARGUMENTS = 6 };

/* Looked up at the first call, which may precede any constructor. A lock or pthread_once would order the threads, and hide races. */
static void *next_syscall(void)
{
    static void *_Atomic cached;
    void *next = atomic_load_explicit(&cached, memory_order_relaxed);
    if (next == nullptr) {
        next = dlsym(RTLD_NEXT, "syscall");
        atomic_store_explicit(&cached, next, memory_order_relaxed);
    }
    return next;
}

long syscall(long number, ...)
{
    long arguments[SYSCALL_ARGUMENTS];
    va_list list;
    va_start(list, number);
    for (int i = 0; i < SYSCALL_ARGUMENTS; i++) {
        arguments[i] = va_arg(list, long);
    }
    va_end(list);
    if (number == SYS_close) {
        return close((int)arguments[0]);
    }
    long (*next)(long, ...);
    *(void **)&next = next_syscall();
    return next(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]);
}
