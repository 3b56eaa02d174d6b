/* proc_stats: reads this process's CPU time, memory and open files from the kernel. The service calls process_look for
 * each scrape of GET /metrics. */
#ifndef BATON_SYS_PROC_STATS_H
#define BATON_SYS_PROC_STATS_H

#include <stdint.h>

struct process_figures {
    uint64_t cpu_ns;
    uint64_t resident_bytes; /* 0 means unknown, here and in the fields below */
    uint64_t virtual_bytes;
    uint64_t open_files;
    uint64_t max_files;
    int64_t started_wall_ms;
};

/* Values that are cached between calls of process_look. */
struct process {
    int64_t started_wall_ms;
    uint64_t files; /* the number of open files when they were last listed */
    uint64_t files_seen_ms;
};

void process_init(struct process *process);
/* Fills `figures`, in some tens of microseconds. `now_ms` is the event loop's monotonic time. Before Linux 6.2,
 * counting open files is slower, so a large count may be up to a minute old. */
void process_look(struct process *process, uint64_t now_ms, struct process_figures *figures);

/* Counts the open files by listing /proc/self/fd, the fallback for Linux before 6.2. Returns 0 on failure. */
uint64_t process_list_files(void);

#endif
