/* Lets time pass, for LD_PRELOAD: the wall clock and CLOCK_BOOTTIME are ahead by one second for each byte of the file
 * CLOCK_FAULTS_FILE. Unlike libfaketime, this takes no lock, so it is safe in a child of a process with threads. */
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const char *path;

[[gnu::constructor]] static void read_path(void)
{
    path = getenv("CLOCK_FAULTS_FILE");
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's names are reserved
int clock_gettime(clockid_t clock, struct timespec *now)
{
    struct stat file;
    int result = (int)syscall(SYS_clock_gettime, clock, now);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_BOOTTIME) && path != nullptr &&
        stat(path, &file) == 0) {
        now->tv_sec += file.st_size;
    }
    return result;
}
