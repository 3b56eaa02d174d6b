#include "run/job/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

enum {
    CAPACITY_AT_FIRST = 1 << 14, /* the initial room for processes in a scan; doubled as needed */
    HIGHEST_PRIORITY = -20,
    FLAG_EXITING = 4, /* PF_EXITING in the flags of /proc/PID/stat */
    /* The most scans in one `tree_kill`. If a tree forks faster than it can be suspended, the processes found so
     * far are killed anyway, and the next call finds the rest. */
    SUSPEND_ROUNDS = 16,
};

struct tree_process {
    pid_t pid;
    pid_t parent;
    pid_t session;
    bool below;        /* it is a descendant of the root */
    bool placed;       /* `below` has been determined */
    bool is_suspended; /* it was sent SIGSTOP, or the attempt failed */
};

static bool look_open(struct tree_look *look)
{
    size_t size = CAPACITY_AT_FIRST * sizeof *look->processes;
    void *memory = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    *look = (struct tree_look){.processes = memory == MAP_FAILED ? nullptr : memory, .capacity = CAPACITY_AT_FIRST};
    return look->processes != nullptr;
}

static void look_close(struct tree_look *look)
{
    if (look->processes != nullptr) {
        (void)munmap(look->processes, look->capacity * sizeof *look->processes);
    }
    *look = (struct tree_look){0};
}

bool tree_open(struct tree *tree)
{
    *tree = (struct tree){0};
    if (access("/proc/self", R_OK) != 0) {
        return false;
    }
    if (!look_open(&tree->now) || !look_open(&tree->before)) {
        tree_close(tree);
        errno = ENOMEM;
        return false;
    }
    return true;
}

void tree_close(struct tree *tree)
{
    look_close(&tree->now);
    look_close(&tree->before);
}

/* ---- scanning /proc ---- */

struct directory_entry { /* an entry from getdents64, which is used because opendir would call malloc */
    uint64_t inode;
    int64_t offset;
    uint16_t length;
    uint8_t type;
    char name[];
};

static int number_of(const char *name)
{
    int number = 0;
    for (const char *digit = name; *digit != 0; digit++) {
        if (*digit < '0' || *digit > '9' || number > (INT32_MAX - 9) / 10) {
            return -1;
        }
        number = number * 10 + (*digit - '0');
    }
    return name[0] == 0 ? -1 : number;
}

/* Calls `each` for every entry of the open directory `file` whose name is a number other than `except`, and closes the
 * directory. */
static bool each_number(int file, int except, void (*each)(void *context, int number), void *context)
{
    alignas(struct directory_entry) char entries[16384];
    if (file < 0) {
        return false;
    }
    long got;
    while ((got = syscall(SYS_getdents64, file, entries, sizeof entries)) > 0) {
        for (long at = 0; at < got;) {
            const struct directory_entry *entry = (const struct directory_entry *)(entries + at);
            int number = number_of(entry->name);
            if (number >= 0 && number != except) {
                each(context, number);
            }
            at += entry->length;
        }
    }
    (void)close(file);
    return got == 0;
}

bool tree_each_process(void (*each)(void *context, int pid), void *context)
{
    return each_number(open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC), -1, each, context);
}

bool tree_each_descriptor(void (*each)(void *context, int fd), void *context)
{
    int file = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return each_number(file, file, each, context);
}

/* Opens the directory /proc/PID. The path is built by hand, because snprintf is not async-signal-safe. */
static int process_open(pid_t pid)
{
    char path[32] = "/proc/";
    char digits[12];
    int count = 0;
    do {
        digits[count++] = (char)('0' + pid % 10);
        pid /= 10;
    } while (pid > 0);
    for (int i = 0; i < count; i++) {
        path[6 + i] = digits[count - 1 - i];
    }
    return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

struct process_stat {
    char state; /* 0: the process is gone */
    char name[TREE_NAME_BYTES];
    long parent;
    long group;
    long session;
    unsigned long flags;
    long threads; /* needed because a process whose main thread has ended looks like a zombie while others run */
};

/* Reads and parses /proc/PID/stat. `directory` is a descriptor of /proc/PID. */
static struct process_stat stat_of(int directory)
{
    char text[1024];
    struct process_stat stat = {0};
    int file = openat(directory, "stat", O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return stat;
    }
    ssize_t got = read(file, text, sizeof text - 1);
    (void)close(file);
    text[got > 0 ? got : 0] = 0;
    /* The format is "PID (NAME) STATE PARENT …". NAME may contain any character, but the later fields contain no
     * parenthesis, so the last ")" ends it. */
    const char *name = strchr(text, '(');
    const char *field = strrchr(text, ')');
    if (name != nullptr && field != nullptr && name < field) {
        memcpy(stat.name, name + 1, MIN((size_t)(field - name - 1), sizeof stat.name - 1));
    }
    field = field != nullptr ? strchr(field, ' ') : nullptr;
    for (int number = 3; field != nullptr && number <= 20; number++, field = strchr(field + 1, ' ')) {
        stat.state = number == 3 ? field[1] : stat.state;
        stat.parent = number == 4 ? strtol(field, nullptr, 10) : stat.parent;
        stat.group = number == 5 ? strtol(field, nullptr, 10) : stat.group;
        stat.session = number == 6 ? strtol(field, nullptr, 10) : stat.session;
        stat.flags = number == 9 ? strtoul(field, nullptr, 10) : stat.flags;
        stat.threads = number == 20 ? strtol(field, nullptr, 10) : stat.threads;
    }
    return stat;
}

static bool has_ended(const struct process_stat *stat)
{
    return stat->state == 0 || stat->state == 'X' || (stat->state == 'Z' && stat->threads <= 1);
}

/* Returns the parent's pid, or 0 if the process has ended, whether or not it was reaped. */
static pid_t parent_of(int directory)
{
    struct process_stat stat = stat_of(directory);
    return has_ended(&stat) ? 0 : (pid_t)stat.parent;
}

static struct process_stat stat_by_number(pid_t pid)
{
    int directory = process_open(pid);
    if (directory < 0) {
        return (struct process_stat){0};
    }
    struct process_stat stat = stat_of(directory);
    (void)close(directory);
    return stat;
}

static bool is_ending(const struct process_stat *stat)
{
    return has_ended(stat) || ((stat->flags & FLAG_EXITING) != 0 && stat->threads <= 1);
}

bool tree_is_exiting(pid_t pid)
{
    struct process_stat stat = stat_by_number(pid);
    return stat.state != 0 && is_ending(&stat);
}

pid_t tree_group_of(pid_t pid)
{
    struct process_stat stat = stat_by_number(pid);
    return has_ended(&stat) ? -1 : (pid_t)stat.group;
}

pid_t tree_parent_of(pid_t pid, char name[TREE_NAME_BYTES])
{
    struct process_stat stat = stat_by_number(pid);
    memcpy(name, stat.name, sizeof stat.name);
    return (pid_t)stat.parent;
}

static bool look_grow(struct tree_look *look)
{
    size_t size = look->capacity * sizeof *look->processes;
    void *memory = mremap(look->processes, size, 2 * size, MREMAP_MAYMOVE);
    if (memory == MAP_FAILED) {
        return false;
    }
    look->processes = memory;
    look->capacity *= 2;
    return true;
}

static void look_add(void *context, int number)
{
    struct tree_look *look = context;
    struct process_stat stat = stat_by_number(number);
    pid_t parent = has_ended(&stat) ? 0 : (pid_t)stat.parent;
    if (parent > 0 && (look->count < look->capacity || look_grow(look))) {
        look->processes[look->count++] =
            (struct tree_process){.pid = number, .parent = parent, .session = (pid_t)stat.session};
    }
}

/* Finds a process by binary search, which works because /proc lists pids in ascending order. */
static struct tree_process *look_find(const struct tree_look *look, pid_t pid)
{
    size_t from = 0;
    size_t to = look->count;
    while (from < to) {
        size_t middle = from + (to - from) / 2;
        if (look->processes[middle].pid < pid) {
            from = middle + 1;
        } else {
            to = middle;
        }
    }
    return from < look->count && look->processes[from].pid == pid ? &look->processes[from] : nullptr;
}

/* Determines whether `process` is a descendant of `root`. The first loop walks up its ancestors to a child of `root`,
 * or to one that is already `placed`. If that ancestor is a descendant, the second loop marks the same chain as
 * `below`. A pid that was reused during the scan could form a cycle, which ends the first loop because that loop sets
 * `placed` as it goes. */
static void look_place(const struct tree_look *look, pid_t root, struct tree_process *process)
{
    struct tree_process *at = process;
    while (at != nullptr && !at->placed && at->parent != root) {
        at->placed = true;
        at = look_find(look, at->parent);
    }
    if (at == nullptr || (at->placed && !at->below)) {
        return;
    }
    at->placed = true;
    at->below = true;
    for (; process != at; process = look_find(look, process->parent)) {
        process->below = true;
    }
}

/* Returns whether `process` is outside `tree->session`. One that left the session just before `tree_kill` suspended it
 * still counts as inside, or it would stay suspended forever. */
static bool is_spared(const struct tree *tree, const struct tree_process *process)
{
    if (!tree->spares_daemons || process->session == tree->session) {
        return false;
    }
    const struct tree_process *known = look_find(&tree->before, process->pid);
    return known == nullptr || !known->is_suspended;
}

unsigned tree_count(struct tree *tree, pid_t root)
{
    struct tree_look reused = tree->before;
    tree->before = tree->now;
    tree->now = reused;
    struct tree_look *look = &tree->now;
    look->count = 0;
    (void)tree_each_process(look_add, look);
    for (size_t i = 0; i < look->count; i++) {
        look_place(look, root, &look->processes[i]);
    }
    unsigned below = 0;
    for (size_t i = 0; i < look->count; i++) {
        look->processes[i].below = look->processes[i].below && !is_spared(tree, &look->processes[i]);
        below += look->processes[i].below;
    }
    return below;
}

bool tree_name_work(const struct tree *tree, char *names, size_t size)
{
    bool any = false;
    char *end = names;
    for (size_t i = 0; i < tree->now.count && (size_t)(end - names) + sizeof ", " + TREE_NAME_BYTES <= size; i++) {
        if (!tree->now.processes[i].below) {
            continue;
        }
        struct process_stat stat = stat_by_number(tree->now.processes[i].pid);
        if (!is_ending(&stat) && stat.session == tree->session && strcmp(stat.name, "sleep") != 0) {
            for (char *at = stat.name; *at != 0; at++) {
                *at = (unsigned char)*at < ' ' ? '?' : *at;
            }
            end = stpcpy(stpcpy(end, any ? ", " : ""), stat.name);
            any = true;
        }
    }
    return any;
}

/* ---- signals ---- */

/* Sends a signal to `process`, unless its pid has been reused since the scan. It counts as the same process if it still
 * has the parent that the scan saw, or if it was reparented to the calling process, which is a subreaper. */
static bool process_signal(const struct tree_process *process, int number)
{
    int directory = process_open(process->pid);
    if (directory < 0) {
        return false;
    }
    bool sent = false;
    int error = ESRCH;
    pid_t parent = parent_of(directory);
    if (parent == process->parent || parent == getpid()) {
        sent = syscall(SYS_pidfd_send_signal, directory, number, nullptr, 0) == 0;
        if (!sent && errno != EPERM && errno != ESRCH) { /* before Linux 5.1, or a sandbox blocks the system call */
            sent = kill(process->pid, number) == 0;
        }
        error = errno;
    }
    (void)close(directory);
    errno = error;
    return sent;
}

void process_hurry(pid_t pid)
{
    (void)setpriority(PRIO_PROCESS, (id_t)pid, HIGHEST_PRIORITY);
}

void tree_signal(const struct tree *tree, int number)
{
    for (size_t i = 0; i < tree->now.count; i++) {
        const struct tree_process *process = &tree->now.processes[i];
        if (process->below && process_signal(process, number)) {
            (void)process_signal(process, SIGCONT);
        }
    }
}

/* Suspends each descendant in the latest scan that was not already suspended after an earlier scan. Returns false if
 * there was none. */
static bool tree_suspend(struct tree *tree)
{
    bool any = false;
    for (size_t i = 0; i < tree->now.count; i++) {
        struct tree_process *process = &tree->now.processes[i];
        if (process->below) {
            const struct tree_process *known = look_find(&tree->before, process->pid);
            process->is_suspended = known != nullptr && known->is_suspended && known->parent == process->parent;
            any = any || !process->is_suspended;
            if (!process->is_suspended) {
                (void)process_signal(process, SIGSTOP);
                process_hurry(process->pid); /* the process is suspended, so its pid was not reused */
                process->is_suspended = true;
            }
        }
    }
    return any;
}

unsigned tree_kill(struct tree *tree, pid_t root)
{
    unsigned lived = 0;
    tree->now.count = 0; /* forget the last scan: the processes that it suspended may have been resumed since */
    for (int round = 0; round < SUSPEND_ROUNDS; round++) {
        lived = tree_count(tree, root);
        if (!tree_suspend(tree)) {
            break;
        }
    }
    tree->foreign = 0;
    for (size_t i = 0; i < tree->now.count; i++) {
        errno = 0;
        if (tree->now.processes[i].below && !process_signal(&tree->now.processes[i], SIGKILL)) {
            tree->foreign += errno == EPERM;
        }
    }
    return lived;
}
