/* proc_stats: all readings are cheap, except the number of open files before Linux 6.2. There the only way is to list
 * them, at about 0.7 µs each. From PROCESS_LISTED_FILES files on, they are therefore listed at most once a minute. */
#include "sys/proc_stats.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"

enum { PROCESS_LISTED_FILES = 1000, PROCESS_LISTED_KEEP_MS = 60000 };

static const char files_path[] = "/proc/self/fd";

static uint64_t clock_ns(clockid_t clock)
{
    struct timespec now;
    CHECK(clock_gettime(clock, &now) == 0);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

/* Reads the start of a /proc file into `text`, as a NUL-terminated string. Returns false if it is unreadable or
 * empty. */
static bool proc_read(const char *path, char *text, size_t size)
{
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        return false;
    }
    size_t len = fread(text, 1, size - 1, file);
    (void)fclose(file);
    text[len] = 0;
    return len > 0;
}

/* Returns the number in field `at` of `text`, or 0 if there is none. Fields are separated by single spaces, and counted
 * from 0. */
static uint64_t field_number(const char *text, unsigned at)
{
    for (unsigned i = 0; i < at && text != nullptr; i++) {
        text = strchr(text, ' ');
        text = text == nullptr ? nullptr : text + 1;
    }
    return text == nullptr ? 0 : strtoull(text, nullptr, 10);
}

/* Returns when this process started, in Unix milliseconds, or 0 if unknown. Field 22 of /proc/self/stat has that time
 * in clock ticks since boot. Field 2 is the program's name in parentheses and may contain any character, so fields are
 * counted from the last closing parenthesis. */
static int64_t started_wall_ms(void)
{
    enum { FIELD_BEHIND_NAME = 20 };
    char text[1024];
    const char *rest = proc_read("/proc/self/stat", text, sizeof text) ? strrchr(text, ')') : nullptr;
    uint64_t ticks = rest == nullptr ? 0 : field_number(rest, FIELD_BEHIND_NAME);
    long per_second = sysconf(_SC_CLK_TCK);
    if (ticks == 0 || per_second <= 0) {
        return 0;
    }
    uint64_t age_ms = clock_ns(CLOCK_BOOTTIME) / 1000000u - ticks * 1000u / (uint64_t)per_second;
    return (int64_t)(clock_ns(CLOCK_REALTIME) / 1000000u - age_ms);
}

uint64_t process_list_files(void)
{
    DIR *directory = opendir(files_path);
    if (directory == nullptr) {
        return 0;
    }
    uint64_t n = 0;
    for (const struct dirent *entry = readdir(directory); entry != nullptr; entry = readdir(directory)) {
        n += entry->d_name[0] != '.';
    }
    (void)closedir(directory);
    return n - 1; /* minus the descriptor of `directory` itself */
}

static uint64_t process_count_files(struct process *process, uint64_t now_ms)
{
    struct stat about;
    if (stat(files_path, &about) == 0 && about.st_size > 0) {
        return (uint64_t)about.st_size;
    }
    if (process->files < PROCESS_LISTED_FILES || now_ms - process->files_seen_ms >= PROCESS_LISTED_KEEP_MS) {
        process->files = process_list_files();
        process->files_seen_ms = now_ms;
    }
    return process->files;
}

void process_init(struct process *process)
{
    *process = (struct process){.started_wall_ms = started_wall_ms()};
}

void process_look(struct process *process, uint64_t now_ms, struct process_figures *figures)
{
    *figures = (struct process_figures){
        .cpu_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID),
        .open_files = process_count_files(process, now_ms),
        .started_wall_ms = process->started_wall_ms,
    };
    char text[256];
    long page_bytes = sysconf(_SC_PAGESIZE);
    if (page_bytes > 0 && proc_read("/proc/self/statm", text, sizeof text)) {
        figures->virtual_bytes = field_number(text, 0) * (uint64_t)page_bytes;
        figures->resident_bytes = field_number(text, 1) * (uint64_t)page_bytes;
    }
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        figures->max_files = limit.rlim_cur;
    }
}
