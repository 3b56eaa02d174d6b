/* In a coverage build, makes _exit write the coverage counters as exit does. Guards and forked tools end with _exit. */
#include <unistd.h>

void __gcov_dump(void);
[[noreturn]] void __real__exit(int code);
[[noreturn]] void __wrap__exit(int code);

[[noreturn]] void __wrap__exit(int code)
{
    __gcov_dump();
    __real__exit(code);
}
