/* Implements run/job/job.h without processes. A thread acts as the guards, and the scenario decides how long the
 * command takes and how it ends. A command dies at once with the process that started it. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "os/kernel.h"

/* Times are on the machine's boot clock. */
struct job {
    struct job *next; /* the next job of the same process */
    struct os_command command;
    pthread_t guard;
    int fd; /* becomes readable once the job has ended */
    uint64_t began_ns;
    uint64_t exit_ns;
    uint64_t deadline_ns;
    uint64_t kill_after_ns;
    uint64_t grace_ns; /* the stop signal is sent this long before the deadline */
    uint64_t limit_ns; /* when max_runtime is reached */
    int signal;        /* the signal that was sent to the command; 0: none */
    bool is_stopped;
    bool is_changed;
    bool has_ended;
    struct job_result result;
};

static uint64_t now_ns(void)
{
    return machine_boot_ns(os.process->machine);
}

static uint64_t job_stop_ns(const struct job *job)
{
    return job->deadline_ns > job->grace_ns ? job->deadline_ns - job->grace_ns : 0;
}

static void job_end(struct job *job, enum job_end end)
{
    job->has_ended = true;
    job->result = (struct job_result){.end = end,
                                      .exit_code = end == JOB_EXITED ? job->command.exit_code : -1,
                                      .signal = end == JOB_EXITED  ? 0
                                                : job->signal != 0 ? job->signal
                                                                   : SIGTERM,
                                      .duration_ms = (now_ns() - job->began_ns) / SIM_MS};
    os.options.hooks.command_end(&job->command, end == JOB_EXITED ? OS_COMMAND_EXITED : OS_COMMAND_STOPPED);
}

/* Stops the command, which exits after its `stop_ms` or at its SIGKILL, whichever is first. If the machine was frozen,
 * the time for SIGKILL may already have passed. */
static void job_stop_as(struct job *job, enum job_end end)
{
    uint64_t killed_ns = MIN(now_ns(), job_stop_ns(job)) + job->kill_after_ns;
    uint64_t dead_ns = MIN(now_ns() + job->command.stop_ms * SIM_MS, killed_ns);
    if (dead_ns > now_ns()) {
        thread_wait(nullptr, nullptr, dead_ns - now_ns());
    }
    job_end(job, end);
}

/* After the machine was frozen, several of these may be due at once. The guards' limits then win over the command's own
 * exit. */
static void job_check(struct job *job)
{
    if (job->signal != 0) {
        job_stop_as(job, job->is_stopped ? JOB_STOPPED : JOB_SIGNALLED);
    } else if (now_ns() >= job_stop_ns(job)) {
        job_stop_as(job, JOB_DEADLINE);
    } else if (now_ns() >= job->limit_ns) {
        job_stop_as(job, JOB_MAX_RUNTIME);
    } else if (now_ns() >= job->exit_ns && os.options.hooks.command_may_exit(&job->command)) {
        job_end(job, JOB_EXITED);
    } else if (now_ns() >= job->exit_ns) {
        job->exit_ns = now_ns() + job->command.duration_ms * SIM_MS;
    }
}

static bool job_is_changed(void *job)
{
    return ((struct job *)job)->is_changed;
}

static void *job_guard(void *context)
{
    struct job *job = context;
    while (!job->has_ended) {
        uint64_t due_ns = MIN(MIN(job->exit_ns, job->limit_ns), job_stop_ns(job));
        thread_wait(job_is_changed, job, due_ns > now_ns() ? due_ns - now_ns() : 0);
        job->is_changed = false;
        job_check(job);
    }
    (void)os_eventfd_write(job->fd, 1);
    return nullptr;
}

struct job *os_job_start(const struct job_options *options, struct job_result *result)
{
    struct job *job = os_allocate(sizeof *job);
    job->began_ns = now_ns();
    job->deadline_ns = options->deadline_ns;
    job->kill_after_ns = options->kill_after_ms * SIM_MS;
    job->grace_ns = (options->kill_after_ms + (options->reap_ms != 0 ? options->reap_ms : JOB_REAP_MS)) * SIM_MS;
    job->limit_ns = options->max_runtime_ms != 0 ? job->began_ns + options->max_runtime_ms * SIM_MS : FOREVER;
    if (job->began_ns >= job_stop_ns(job)) {
        *result = (struct job_result){.end = JOB_LATE, .exit_code = -1};
        free(job);
        return nullptr;
    }
    if (!os.options.hooks.command_begin(os.process->machine, options->command, options->environment, &job->command)) {
        job->has_ended = true;
        job->result = (struct job_result){.end = JOB_NOT_FOUND, .exit_code = 127, .error = ENOENT};
    }
    bool is_relayed = options->output_fds == nullptr || options->output_fds[0] == 0;
    if (is_relayed) {
        os.process->relayed = job->command.output;
    } else if (job->command.output != nullptr) {
        CHECK(os_write(options->output_fds[0], job->command.output, strlen(job->command.output)) >= 0);
    }
    job->exit_ns = job->began_ns + job->command.duration_ms * SIM_MS;
    job->fd = os_eventfd(0, EFD_NONBLOCK);
    job->next = os.process->jobs;
    os.process->jobs = job;
    CHECK(os_pthread_create(&job->guard, nullptr, job_guard, job) == 0);
    return job;
}

int os_job_fd(const struct job *job)
{
    return job->fd;
}

bool os_job_poll(struct job *job, struct job_result *result)
{
    if (os_eventfd_read(job->fd, &(eventfd_t){0}) != 0) {
        return false;
    }
    CHECK(os_pthread_join(job->guard, nullptr) == 0 && os_close(job->fd) == 0);
    struct job **link = &os.process->jobs;
    while (*link != job) {
        link = &(*link)->next;
    }
    *link = job->next;
    *result = job->result;
    free(job);
    return true;
}

static void job_change(struct job *job)
{
    job->is_changed = true;
    machine_notify(os.process->machine);
}

void os_job_extend(struct job *job, uint64_t deadline_ns)
{
    job->deadline_ns = deadline_ns;
    job_change(job);
}

void os_job_signal(struct job *job, int number)
{
    job->signal = number;
    job_change(job);
}

void os_job_stop(struct job *job)
{
    job->is_stopped = true;
    os_job_signal(job, SIGTERM);
}

void os_job_limit_wait(struct job *job, uint64_t until_ns)
{
    (void)job;
    (void)until_ns;
}

void os_job_keep_nothing(struct job *job)
{
    (void)job;
}

void os_job_heritage_get(struct job_heritage *heritage)
{
    *heritage = (struct job_heritage){.blocked = os.process->blocked, .ignored = os.process->ignored};
}

void jobs_kill(struct os_process *process)
{
    for (struct job *job = process->jobs, *next; job != nullptr; job = next) {
        next = job->next;
        if (!job->has_ended) {
            os.options.hooks.command_end(&job->command, OS_COMMAND_KILLED);
        }
        free(job);
    }
}

/* ---- run/output/relay.h: the relay stays closed, and a command without an output of its own has printed one line ---- */

bool os_relay_open(struct relay *relay, const struct relay_options *options)
{
    (void)relay, (void)options;
    return true;
}

struct relay_output *os_relay_copy_output(const struct relay *relay)
{
    (void)relay;
    const char *text = os.process->relayed != nullptr ? os.process->relayed : "the command's last line\n";
    struct relay_output *output = text[0] != 0 ? calloc(1, sizeof *output) : nullptr;
    if (output != nullptr) {
        output->len = (size_t)snprintf(output->tail, sizeof output->tail, "%s", text);
        screen_write(&output->screen, output->tail, output->len);
    }
    return output;
}
