/* Processes, their signals, and the power of their machines. A process runs the `baton` program, or simulates an
 * on_failure command.
 *
 * The memory of a killed process is not freed, because each seed runs in a real process of its own. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "os/kernel.h"

static pid_t last_pid = 100;

struct os_process *process_find(const struct machine *machine, pid_t pid)
{
    struct os_process *process = machine->processes;
    while (process != nullptr && (process->pid != pid || process->has_exited)) {
        process = process->next;
    }
    return process;
}

/* ---- output ---- */

void process_write(struct os_process *process, int fd, const void *bytes, size_t len)
{
    struct buffer *output = &process->output;
    struct buffer *copy = process->program.copies[fd - STDOUT_FILENO];
    if (copy != nullptr) {
        buffer_append(copy, bytes, len);
    }
    if (!process->program.captures_output && !os.options.is_verbose) {
        return;
    }
    buffer_append(output, bytes, len);
    for (uint8_t *end;
         !process->program.captures_output && (end = memchr(output->base, '\n', output->len)) != nullptr;) {
        char source[48];
        size_t line_len = (size_t)(end - output->base);
        (void)snprintf(source, sizeof source, "%s %s", process->machine->name, process->arguments[1]);
        os_log(source, (struct slice){output->base, line_len});
        output->len -= line_len + 1;
        memmove(output->base, end + 1, output->len);
    }
}

static ssize_t stdout_write(void *process, const char *bytes, size_t len)
{
    process_write(process, STDOUT_FILENO, bytes, len);
    return (ssize_t)len;
}

static ssize_t stderr_write(void *process, const char *bytes, size_t len)
{
    process_write(process, STDERR_FILENO, bytes, len);
    return (ssize_t)len;
}

/* ---- start ---- */

static char **strings_copy(const char *const *strings)
{
    size_t count = 0;
    while (strings != nullptr && strings[count] != nullptr) {
        count++;
    }
    char **copy = os_allocate((count + 1) * sizeof *copy);
    for (size_t i = 0; i < count; i++) {
        copy[i] = strcpy(os_allocate(strlen(strings[i]) + 1), strings[i]); // NOLINT(*insecureAPI.strcpy): it fits
    }
    return copy;
}

static void strings_free(char **strings)
{
    for (char **string = strings; *string != nullptr; string++) {
        free(*string);
    }
    free((void *)strings);
}

/* main() gets a copy of the argument array, because the program may reorder it. */
static void *process_main(void *context)
{
    struct os_process *process = context;
    int count = 0;
    while (process->arguments[count] != nullptr) {
        count++;
    }
    size_t size = (size_t)(count + 1) * sizeof(char *);
    char **arguments = memcpy(os_allocate(size), (void *)process->arguments, size);
    int code = os_main(count, arguments);
    free((void *)arguments);
    os__exit(code);
    return nullptr;
}

static void *command_main(void *context)
{
    struct os_process *process = context;
    struct os_command command = {.exit_code = PROCESS_NOT_FOUND};
    if (os.options.hooks.command_begin(process->machine, process->arguments, process->environment, &command)) {
        do {
            thread_wait(nullptr, nullptr, command.duration_ms * SIM_MS);
        } while (!os.options.hooks.command_may_exit(&command));
        os.options.hooks.command_end(&command, OS_COMMAND_EXITED);
    }
    os__exit(command.exit_code);
    return nullptr;
}

static struct os_process *process_create(struct machine *machine, const struct os_program *program,
                                         void *(*run)(void *process))
{
    CHECK(machine->is_on);
    struct os_process *process = os_allocate(sizeof *process);
    *process = (struct os_process){.machine = machine,
                                   .next = machine->processes,
                                   .pid = ++last_pid,
                                   .arguments = strings_copy(program->arguments),
                                   .environment = strings_copy(program->environment),
                                   .program = *program};
    for (int i = 0; i < 2; i++) {
        process->streams[i] =
            fopencookie(process, "w", (cookie_io_functions_t){.write = i == 0 ? stdout_write : stderr_write});
        CHECK(process->streams[i] != nullptr);
    }
    if (program->copies[1] != nullptr) {
        (void)setvbuf(process->streams[1], nullptr, _IONBF, 0);
    }
    machine->processes = process;
    machine->started_processes++;
    (void)thread_start(process, run, process);
    return process;
}

pid_t machine_spawn(struct machine *machine, const struct os_program *program)
{
    return process_create(machine, program, process_main)->pid;
}

pid_t os_process_start(const struct process *request)
{
    bool is_baton = request->program == nullptr;
    const struct os_program program = {.arguments = (const char *const *)request->arguments->list,
                                       .environment = (const char *const *)request->environment->list,
                                       .copies = {os.process->program.copies[0], os.process->program.copies[1]}};
    struct os_process *child = process_create(os.process->machine, &program, is_baton ? process_main : command_main);
    child->parent = os.process->pid;
    child->is_run = is_baton;
    for (int i = 0; i < request->fd_count; i++) {
        CHECK(request->fds[i] < SIMULATED_FDS);
        child->files[PROCESS_FIRST_FD + i] = os.process->files[request->fds[i]];
        child->files[PROCESS_FIRST_FD + i]->references++;
    }
    return child->pid;
}

void os_process_raise_file_limit(void)
{
}

/* fork always fails. The agent then goes on without its `baton-detached` process, which only logs and runs
 * on_failure. */
pid_t os_fork(void)
{
    errno = ENOSYS;
    return -1;
}

// NOLINTNEXTLINE(readability-non-const-parameter): libc's signature
int os_posix_spawnp(pid_t *pid, const char *file, const posix_spawn_file_actions_t *actions,
                    const posix_spawnattr_t *attributes, char *const arguments[], char *const environment[])
{
    (void)pid, (void)file, (void)actions, (void)attributes, (void)arguments, (void)environment;
    return ENOSYS;
}

/* ---- end ---- */

static void process_free(struct os_process *process)
{
    struct os_process **link = &process->machine->processes;
    while (*link != process) {
        CHECK(*link != nullptr);
        link = &(*link)->next;
    }
    *link = process->next;
    strings_free(process->arguments);
    strings_free(process->environment);
    buffer_close(&process->output);
    free(process);
}

static void children_orphan(const struct os_process *parent)
{
    for (struct os_process *child = parent->machine->processes, *next; child != nullptr; child = next) {
        next = child->next;
        if (child->parent == parent->pid && child->has_exited) {
            process_free(child);
        } else if (child->parent == parent->pid) {
            child->parent = 0;
        }
    }
}

/* Ends the process, which stays a zombie until its parent has waited for it. Must not be called from one of its
 * threads. */
static void process_end(struct os_process *process, int status)
{
    struct machine *machine = process->machine;
    process->has_exited = true;
    process->status = status;
    threads_end(process);
    jobs_kill(process);
    transfers_abort(process);
    descriptors_close(process);
    (void)fclose(process->streams[1]);
    (void)fclose(process->streams[0]);
    children_orphan(process);
    if (process->program.exited != nullptr) {
        buffer_append(&process->output, "", 1);
        process->program.exited(process->program.context, status, (const char *)process->output.base);
    }
    if (process->parent != 0) {
        machine_signal(machine, process->parent, SIGCHLD);
    } else {
        process_free(process);
    }
    machine_notify(machine);
}

struct ending {
    struct machine *machine;
    pid_t pid;
    int status;
};

static void ending_run(void *arg)
{
    struct ending *ending = arg;
    struct os_process *process = process_find(ending->machine, ending->pid);
    if (process != nullptr) {
        process_end(process, ending->status);
    }
    free(ending);
}

static void process_end_soon(const struct os_process *process, int status)
{
    struct ending *ending = os_allocate(sizeof *ending);
    *ending = (struct ending){process->machine, process->pid, status};
    (void)os_schedule(0, ending_run, ending);
}

void os__exit(int code)
{
    process_end_soon(os.process, W_EXITCODE(code, 0));
    thread_leave();
}

pid_t os_waitpid(pid_t pid, int *status, int options)
{
    CHECK(pid == -1 && options == (WNOHANG | __WNOTHREAD));
    for (struct os_process *child = os.process->machine->processes; child != nullptr; child = child->next) {
        if (child->parent == os.process->pid && child->has_exited) {
            pid = child->pid;
            *status = child->status;
            process_free(child);
            return pid;
        }
    }
    return 0;
}

/* ---- signals: the program installs no handlers ---- */

void machine_signal(struct machine *machine, pid_t pid, int number)
{
    struct os_process *process = process_find(machine, pid);
    if (process == nullptr) {
        return;
    }
    if (sigismember(&process->blocked, number)) {
        (void)sigaddset(&process->pending, number);
        machine_notify(machine);
    } else if (number != SIGCHLD && !sigismember(&process->ignored, number)) {
        process_end_soon(process, W_EXITCODE(0, number));
    }
}

void machine_signal_all(struct machine *machine, int number)
{
    for (const struct os_process *process = machine->processes; process != nullptr; process = process->next) {
        machine_signal(machine, process->pid, number);
    }
}

int os_kill(pid_t pid, int number)
{
    machine_signal(os.process->machine, abs(pid), number);
    return 0;
}

int os_raise(int number)
{
    return os_kill(os.process->pid, number);
}

sighandler_t os_signal(int number, sighandler_t handler)
{
    CHECK(handler == SIG_IGN || handler == SIG_DFL);
    (void)(handler == SIG_IGN ? sigaddset : sigdelset)(&os.process->ignored, number);
    return SIG_DFL;
}

int os_sigprocmask(int how, const sigset_t *set, sigset_t *before)
{
    sigset_t *blocked = &os.process->blocked;
    if (before != nullptr) {
        *before = *blocked;
    }
    for (int number = 1; set != nullptr && number < SIGRTMIN; number++) {
        bool is_named = sigismember(set, number) == 1;
        if (is_named || how == SIG_SETMASK) {
            (void)(is_named && how != SIG_UNBLOCK ? sigaddset : sigdelset)(blocked, number);
        }
    }
    return 0;
}

/* ---- identity: each process leads a process group, and runs as root ---- */

pid_t os_getpid(void)
{
    return os.process->pid;
}

pid_t os_getpgrp(void)
{
    return os.process->pid;
}

pid_t os_getppid(void)
{
    return os.process->parent != 0 ? os.process->parent : 1;
}

pid_t os_getsid(pid_t pid)
{
    (void)pid;
    return 1;
}

uid_t os_geteuid(void)
{
    return 0;
}

struct passwd *os_getpwuid(uid_t uid)
{
    static char name[] = "root";
    static char home[] = "/";
    static struct passwd root = {.pw_name = name, .pw_dir = home};
    (void)uid;
    return &root;
}

int os_gethostname(char *name, size_t size)
{
    (void)snprintf(name, size, "%s", os.process->machine->host);
    return 0;
}

int os_prctl(int option, ...)
{
    (void)option;
    return 0;
}

bool os_tree_each_process(void (*each)(void *context, int pid), void *context)
{
    for (const struct os_process *process = os.process->machine->processes; process != nullptr;
         process = process->next) {
        each(context, process->pid);
    }
    return true;
}

pid_t os_tree_group_of(pid_t pid)
{
    return process_find(os.process->machine, pid) != nullptr ? pid : -1;
}

pid_t os_tree_parent_of(pid_t pid, char name[TREE_NAME_BYTES])
{
    const struct os_process *process = process_find(os.process->machine, pid);
    (void)snprintf(name, TREE_NAME_BYTES, "%s", process != nullptr ? "baton" : "");
    return process != nullptr ? process->parent : 0;
}

pid_t machine_find_run(const struct machine *machine, uint64_t draw)
{
    pid_t found = 0;
    uint64_t count = 0;
    for (const struct os_process *process = machine->processes; process != nullptr; process = process->next) {
        if (process->is_run && !process->has_exited && draw % ++count == 0) {
            found = process->pid;
        }
    }
    return found;
}

/* ---- machines ---- */

void machine_power_on(struct machine *machine)
{
    machine->is_on = true;
    machine->boots++;
    machine->booted_ns = os_now_ns();
    (void)snprintf(machine->boot_id, sizeof machine->boot_id, "%s-%u", machine->name, (unsigned)machine->boots);
    if (machine->power_changed != nullptr) {
        machine->power_changed(machine);
    }
}

void machine_power_off(struct machine *machine)
{
    machine->is_on = false;
    machine->is_frozen = false;
    if (machine->power_changed != nullptr) {
        machine->power_changed(machine);
    }
    for (struct os_process *process = machine->processes; process != nullptr;) {
        if (process->has_exited) {
            process = process->next;
        } else {
            process_end(process, W_EXITCODE(0, SIGKILL));
            process = machine->processes;
        }
    }
}

void machine_freeze(struct machine *machine, bool is_frozen)
{
    machine->is_frozen = is_frozen;
    for (struct os_process *process = machine->processes; !is_frozen && process != nullptr; process = process->next) {
        threads_thaw(process);
    }
}
