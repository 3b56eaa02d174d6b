/* kernel: what the files of the simulated system share. Private to os/. */
#ifndef BATON_FLEET_OS_KERNEL_H
#define BATON_FLEET_OS_KERNEL_H

#include "base/check.h"
#include "os/calls.h"
#include "os/os.h"

#define FOREVER UINT64_MAX

/* Descriptors below SIMULATED_FDS are simulated, and each process has its own. The real descriptors in that range are
 * kept open, so that regular files get higher numbers. */
enum { SIMULATED_FDS = 256, REAL_FDS_MAX = 16 };

struct os_thread;

struct os_process {
    struct machine *machine;
    struct os_process *next; /* the next process on the same machine */
    pid_t pid;
    pid_t parent; /* 0: the scenario started it, or the parent has exited */
    bool is_run;  /* a `baton run` that an agent started */
    bool has_exited;
    int status;
    char **arguments;
    char **environment;
    struct os_program program;
    struct os_thread *threads;
    struct job *jobs;
    const char *relayed; /* the output of its last command with a relay; NULL: a default line */
    struct transfer *transfers;
    struct web *web;
    void *globals;
    FILE *streams[2]; /* stdout and stderr */
    struct buffer output;
    sigset_t blocked;
    sigset_t ignored;
    sigset_t pending;
    struct file *files[SIMULATED_FDS];
    int real_fds[REAL_FDS_MAX]; /* to close when it exits; 0: unused */
};

struct os {
    struct os_options options;
    struct rng rng;
    struct os_process *process; /* the process whose thread is running; NULL while the scenario's code runs */
};
extern struct os os;

static inline uint64_t os_now_ns(void)
{
    return os.options.world->now_ns;
}

void *os_allocate(size_t size); /* zeroed, never NULL */
struct sim_event *os_schedule(uint64_t delay_ns, void (*run)(void *arg), void *arg);
uint64_t machine_boot_ns(const struct machine *machine);

/* ---- thread.c ---- */

void threads_open(void);
struct os_thread *thread_start(struct os_process *process, void *(*run)(void *context), void *context);

/* Lets other threads run until `is_ready` holds, or for `timeout_ns`. It always takes some time, so that a loop that polls the
 * clock ends. `is_ready` may be NULL, and is also called from outside the thread. */
void thread_wait(bool (*is_ready)(void *context), void *context, uint64_t timeout_ns);

/* Makes the machine's waiting threads recheck their conditions. Call it after changing anything that a condition
 * depends on. */
void machine_notify(struct machine *machine);

void threads_thaw(struct os_process *process);
void threads_end(struct os_process *process); /* must not be called from one of those threads */
[[noreturn]] void thread_leave(void);         /* stops the calling thread for good */

/* ---- process.c ---- */

struct os_process *process_find(const struct machine *machine, pid_t pid); /* NULL once it has exited */
void process_write(struct os_process *process, int fd, const void *bytes, size_t len);

/* ---- descriptor.c ---- */

struct file_kind {
    short (*events)(const struct file *file, const struct os_process *process); /* as poll's revents */
    void (*close)(struct file *file); /* may be NULL; the file is freed after it */
};

/* The first member of each kind's struct. */
struct file {
    const struct file_kind *kind;
    unsigned references;
    bool is_nonblocking;
};

void descriptors_open(void);
int descriptor_add(struct file *file);
struct file *descriptor_get(int fd, const struct file_kind *kind); /* NULL if `fd` is not of that kind */
short descriptor_events(const struct os_process *process, int fd);
int descriptor_track_real(int fd); /* returns `fd` */
void descriptors_close(struct os_process *process);

/* ---- job.c ---- */

void jobs_kill(struct os_process *process);

/* ---- curl.c ---- */

void transfers_abort(struct os_process *process);

#endif
