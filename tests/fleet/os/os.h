/* os: simulated machines that run the unmodified `baton` program on a virtual clock.
 *
 * Each thread is a coroutine, which runs until it waits. The program's calls that wait, read a clock, or reach another process are
 * replaced at link time (calls.h). Regular files are real. Each process has its own copy of the program's static variables.
 *
 * This layer knows nothing of jobs, promises or the journal. There is one simulated system for each real process. */
#ifndef BATON_FLEET_OS_OS_H
#define BATON_FLEET_OS_OS_H

#include <stdint.h>
#include <sys/types.h>

#include "base/slice.h"
#include "sim/world.h"

#define OS_PROGRAMS "/opt/jobs/" /* a directory that exists only through os_hooks */

struct machine {
    char name[16];           /* in the log */
    char host[16];           /* its host name */
    int64_t skew_ms;         /* the offset of its wall clock from the true time */
    unsigned loss_per_mille; /* the share of responses to this machine that are lost */
    const char *hung_path;   /* file calls on paths with this prefix block until it is NULL again */
    bool is_on;
    bool is_frozen;
    bool is_cut_off;
    uint64_t boots;
    char boot_id[40];
    uint64_t booted_ns;
    uint64_t started_processes;
    uint64_t opened_connections;
    struct os_process *processes;
    void (*power_changed)(const struct machine *machine); /* may be NULL */
};

/* What a command that baton starts will do if nothing stops it. */
struct os_command {
    uint64_t duration_ms;
    uint64_t stop_ms; /* how long the command takes to exit after a stop signal */
    int exit_code;
    const char *output; /* a check's standard output; NULL: none */
    uint64_t id;        /* for the scenario's own use */
};

enum os_command_end { OS_COMMAND_EXITED, OS_COMMAND_STOPPED, OS_COMMAND_KILLED };

struct os_hooks {
    bool (*has_program)(const struct machine *machine, const char *name);
    /* Fills in `command` for a command that starts. Returns false if there is no such program. */
    bool (*command_begin)(struct machine *machine, char *const *words, char *const *environment,
                          struct os_command *command);
    /* Called when the command's duration is over. The hook may change the command. If it returns false, the command
     * runs for `duration_ms` more. */
    bool (*command_may_exit)(struct os_command *command);
    void (*command_end)(const struct os_command *command, enum os_command_end end);
    /* A request to a URL that is not a node's. `body` is NULL for a GET. Returns the HTTP status. */
    int (*web_request)(const char *url, const char *body);
};

struct os_options {
    struct sim_world *world;
    int64_t epoch_ms; /* Unix time at the world's time 0 */
    struct os_hooks hooks;
    bool is_verbose; /* prints what processes write, except those whose output is captured */
};

void os_init(const struct os_options *options);
int64_t os_now_ms(void); /* Unix time, without skew */

/* Prints one line of the verbose log. */
void os_log(const char *source, struct slice line);

struct os_program {
    const char *const *arguments; /* NULL-terminated, beginning with "baton" */
    const char *const *environment;
    bool captures_output;
    struct buffer *copies[2]; /* optional buffers for the stdout and stderr of the process and its children */
    uint64_t slack_ms;        /* added to every timeout of poll */
    /* Optional. Called outside the process when it has exited. `status` is as from waitpid. `output` is
     * NUL-terminated. */
    void (*exited)(void *context, int status, const char *output);
    void *context;
};

/* The machine must be on. */
pid_t machine_spawn(struct machine *machine, const struct os_program *program);

/* Does nothing if there is no such process. */
void machine_signal(struct machine *machine, pid_t pid, int number);
void machine_signal_all(struct machine *machine, int number);

/* Returns one of the `baton run` processes that an agent has started, picked by the random number `draw`, or 0 if there
 * is none. */
pid_t machine_find_run(const struct machine *machine, uint64_t draw);

/* Requests a monitoring page from a process. `*body` is set once the process has responded, and the caller then owns
 * it. Returns false if the process serves no pages. */
bool machine_request_page(struct machine *machine, pid_t pid, const char *path, char **body);

void machine_power_on(struct machine *machine);
void machine_power_off(struct machine *machine);              /* the other ends of its connections are not notified */
void machine_freeze(struct machine *machine, bool is_frozen); /* the machine's clocks keep running */

#endif
