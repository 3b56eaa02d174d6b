/* Threads as coroutines, and their clocks. A thread runs within one simulator event, so no time passes while it runs.
 *
 * setcontext starts a thread on its own stack. Later switches use _longjmp, which needs no system call. */
#undef _FORTIFY_SOURCE /* the fortified longjmp rejects a jump to another stack */

#include <errno.h>
#include <link.h>
#include <setjmp.h>
#include <stdlib.h>
#include <string.h>
#include <ucontext.h>

#include "os/kernel.h"

#if defined(__SANITIZE_ADDRESS__)
#include <sanitizer/asan_interface.h>
#include <sanitizer/common_interface_defs.h>
#else
#define __sanitizer_start_switch_fiber(...)  ((void)0)
#define __sanitizer_finish_switch_fiber(...) ((void)0)
#define ASAN_UNPOISON_MEMORY_REGION(...)     ((void)0)
#endif

enum { STACK_BYTES = 1 << 20, GUARD_BYTES = 64 << 10, LOCALS_BYTES = 256 };

struct os_thread {
    struct os_process *process;
    struct os_thread *next; /* the next thread of the same process, or in the pool */
    void *(*run)(void *context);
    void *context;
    jmp_buf registers;
    void *fake_stack; /* AddressSanitizer's */
    bool has_started;
    char *stack;
    char locals[LOCALS_BYTES]; /* its _Thread_local variables */
    struct sim_event *event;   /* the scheduled event that resumes the thread */
    bool (*is_ready)(void *context);
    void *wait_context;
    bool is_due; /* the thread should run, but its machine is frozen */
    bool is_detached;
    bool has_ended;
};

/* The linker gathers the program's static variables here (process_data.ld). */
extern char __start_process_data[], __stop_process_data[];

static struct {
    jmp_buf registers; /* those of the simulator's event loop */
    void *fake_stack;
    const void *stack;
    size_t stack_bytes;
    struct os_thread *running;
    struct os_thread *pool; /* ended threads, kept to reuse their stacks */
    void *first_globals;
    char *locals;
    size_t locals_bytes;
    char first_locals[LOCALS_BYTES];
} scheduler;

/* ---- memory that differs between processes and threads ---- */

static size_t globals_bytes(void)
{
    return (size_t)((uintptr_t)__stop_process_data - (uintptr_t)__start_process_data);
}

#if defined(__SANITIZE_ADDRESS__)
/* With memcpy, AddressSanitizer would report the red zones between the variables. UBSan is off too: the copy runs at
 * each switch between processes, and checking each word would dominate the run time. */
__attribute__((no_sanitize("address", "undefined"))) static void globals_copy(volatile uint64_t *to,
                                                                              const uint64_t *from)
{
    for (size_t i = 0, n = globals_bytes() / sizeof *to; i < n; i++) {
        to[i] = from[i];
    }
}
#else
static void globals_copy(void *to, const void *from)
{
    memcpy(to, from, globals_bytes());
}
#endif

/* Finds the program's thread-local storage. dl_iterate_phdr visits the main program first, so this stops after one
 * object. */
static int locals_find(struct dl_phdr_info *info, size_t size, void *context)
{
    (void)size;
    (void)context;
    for (size_t i = 0; i < info->dlpi_phnum; i++) {
        if (info->dlpi_phdr[i].p_type == PT_TLS) {
            scheduler.locals = info->dlpi_tls_data;
            scheduler.locals_bytes = info->dlpi_phdr[i].p_memsz;
        }
    }
    return 1;
}

void threads_open(void)
{
    (void)dl_iterate_phdr(locals_find, nullptr);
    CHECK(scheduler.locals != nullptr && scheduler.locals_bytes <= LOCALS_BYTES);
    memcpy(scheduler.first_locals, scheduler.locals, scheduler.locals_bytes);
    scheduler.first_globals = os_allocate(globals_bytes());
    globals_copy(scheduler.first_globals, (void *)__start_process_data);
}

/* ---- switching ---- */

static void thread_recycle(struct os_thread *thread)
{
    struct os_thread **link = &thread->process->threads;
    while (*link != thread) {
        link = &(*link)->next;
    }
    *link = thread->next;
    sim_cancel(os.options.world, thread->event);
    thread->next = scheduler.pool;
    scheduler.pool = thread;
}

static void thread_main(void);

[[noreturn]] static void thread_jump(struct os_thread *thread)
{
    static ucontext_t start;
    if (thread->has_started) {
        _longjmp(thread->registers, 1);
    }
    thread->has_started = true;
    CHECK(getcontext(&start) == 0);
    start.uc_stack = (stack_t){.ss_sp = thread->stack, .ss_size = STACK_BYTES};
    makecontext(&start, thread_main, 0);
    (void)setcontext(&start);
    abort();
}

/* Returns when the thread yields. */
static void thread_switch_to(struct os_thread *thread)
{
    if (_setjmp(scheduler.registers) == 0) {
        __sanitizer_start_switch_fiber(&scheduler.fake_stack, thread->stack, STACK_BYTES);
        thread_jump(thread);
    }
    __sanitizer_finish_switch_fiber(scheduler.fake_stack, nullptr, nullptr);
}

static void thread_enter(struct os_thread *thread)
{
    struct os_process *process = thread->process;
    FILE *streams[] = {stdout, stderr};
    char **environment = environ;
    globals_copy((void *)__start_process_data, process->globals);
    memcpy(scheduler.locals, thread->locals, scheduler.locals_bytes);
    stdout = process->streams[0];
    stderr = process->streams[1];
    environ = process->environment;
    os.process = process;
    scheduler.running = thread;
    thread_switch_to(thread);
    scheduler.running = nullptr;
    os.process = nullptr;
    environ = environment;
    stdout = streams[0];
    stderr = streams[1];
    memcpy(thread->locals, scheduler.locals, scheduler.locals_bytes);
    globals_copy(process->globals, (void *)__start_process_data);
}

static void thread_yield(void)
{
    int error = errno;
    if (_setjmp(scheduler.running->registers) == 0) {
        __sanitizer_start_switch_fiber(scheduler.running->has_ended ? nullptr : &scheduler.running->fake_stack,
                                       scheduler.stack, scheduler.stack_bytes);
        _longjmp(scheduler.registers, 1);
    }
    __sanitizer_finish_switch_fiber(scheduler.running->fake_stack, nullptr, nullptr);
    errno = error;
}

static void thread_resume(void *arg)
{
    struct os_thread *thread = arg;
    thread->event = nullptr;
    thread->is_ready = nullptr;
    thread->is_due = thread->process->machine->is_frozen;
    if (thread->is_due) {
        return;
    }
    thread_enter(thread);
    if (thread->has_ended && thread->is_detached) {
        thread_recycle(thread);
    }
}

/* The random delay varies the order in which threads act. */
static void thread_resume_after(struct os_thread *thread, uint64_t delay_ns)
{
    sim_cancel(os.options.world, thread->event);
    thread->event = os_schedule(delay_ns + rng_between(&os.rng, 20 * SIM_US, 300 * SIM_US), thread_resume, thread);
}

void thread_wait(bool (*is_ready)(void *context), void *context, uint64_t timeout_ns)
{
    struct os_thread *thread = scheduler.running;
    bool is_over = is_ready != nullptr && is_ready(context);
    thread->is_ready = is_over ? nullptr : is_ready;
    thread->wait_context = context;
    if (is_over || timeout_ns != FOREVER) {
        thread_resume_after(thread, is_over ? 0 : timeout_ns);
    }
    thread_yield();
}

void machine_notify(struct machine *machine)
{
    for (struct os_process *process = machine->processes; process != nullptr; process = process->next) {
        for (struct os_thread *thread = process->threads; thread != nullptr; thread = thread->next) {
            if (thread->is_ready != nullptr && thread->is_ready(thread->wait_context)) {
                thread->is_ready = nullptr;
                thread_resume_after(thread, 0);
            }
        }
    }
}

/* ---- starting and ending ---- */

[[noreturn]] void thread_leave(void)
{
    thread_yield();
    abort();
}

static void thread_main(void)
{
    struct os_thread *thread = scheduler.running;
    __sanitizer_finish_switch_fiber(nullptr, &scheduler.stack, &scheduler.stack_bytes);
    (void)thread->run(thread->context);
    thread->has_ended = true;
    machine_notify(thread->process->machine);
    thread_leave();
}

static struct os_thread *thread_allocate(void)
{
    struct os_thread *thread = scheduler.pool;
    if (thread != nullptr) {
        scheduler.pool = thread->next;
        ASAN_UNPOISON_MEMORY_REGION(thread->stack, STACK_BYTES);
        *thread = (struct os_thread){.stack = thread->stack};
        return thread;
    }
    char *memory = mmap(nullptr, GUARD_BYTES + STACK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    CHECK(memory != MAP_FAILED && mprotect(memory, GUARD_BYTES, PROT_NONE) == 0);
    thread = os_allocate(sizeof *thread);
    thread->stack = memory + GUARD_BYTES;
    return thread;
}

struct os_thread *thread_start(struct os_process *process, void *(*run)(void *context), void *context)
{
    struct os_thread *thread = thread_allocate();
    if (process->globals == nullptr) {
        process->globals = os_allocate(globals_bytes());
        memcpy(process->globals, scheduler.first_globals, globals_bytes());
    }
    thread->process = process;
    thread->run = run;
    thread->context = context;
    memcpy(thread->locals, scheduler.first_locals, LOCALS_BYTES);
    thread->next = process->threads;
    process->threads = thread;
    thread_resume_after(thread, 0);
    return thread;
}

void threads_thaw(struct os_process *process)
{
    for (struct os_thread *thread = process->threads; thread != nullptr; thread = thread->next) {
        if (thread->is_due) {
            thread_resume_after(thread, 0);
        }
    }
}

void threads_end(struct os_process *process)
{
    while (process->threads != nullptr) {
        thread_recycle(process->threads);
    }
    free(process->globals);
    process->globals = nullptr;
}

/* ---- pthreads ---- */

int os_pthread_create(pthread_t *handle, const pthread_attr_t *attributes, void *(*run)(void *), void *context)
{
    (void)attributes;
    *handle = (pthread_t)thread_start(os.process, run, context);
    return 0;
}

pthread_t os_pthread_self(void)
{
    return (pthread_t)scheduler.running;
}

int os_pthread_detach(pthread_t handle)
{
    ((struct os_thread *)handle)->is_detached = true;
    return 0;
}

static bool thread_has_ended(void *thread)
{
    return ((struct os_thread *)thread)->has_ended;
}

int os_pthread_join(pthread_t handle, void **result)
{
    CHECK(result == nullptr);
    thread_wait(thread_has_ended, (void *)handle, FOREVER);
    thread_recycle((struct os_thread *)handle);
    return 0;
}

/* All coroutines share one real thread, so a blocking lock would deadlock. trylock fails on a held non-recursive mutex
 * even in the same thread, so this polls with it. */
int os_pthread_mutex_lock(pthread_mutex_t *mutex)
{
    while (pthread_mutex_trylock(mutex) != 0) {
        thread_wait(nullptr, nullptr, SIM_MS);
    }
    return 0;
}

/* Does nothing. Signals are delivered to the process, which has only the mask of its first thread. */
int os_pthread_sigmask(int how, const sigset_t *set, sigset_t *before)
{
    (void)how;
    (void)set;
    return before != nullptr ? sigemptyset(before) : 0;
}

/* ---- clocks and random numbers ---- */

uint64_t machine_boot_ns(const struct machine *machine)
{
    return os_now_ns() - machine->booted_ns + 20 * SIM_S;
}

int os_clock_gettime(clockid_t clock, struct timespec *now)
{
    const struct machine *machine = os.process->machine;
    uint64_t ns = clock == CLOCK_REALTIME ? (uint64_t)(os.options.epoch_ms + machine->skew_ms) * SIM_MS + os_now_ns()
                                          : machine_boot_ns(machine);
    *now = (struct timespec){(time_t)(ns / SIM_S), (long)(ns % SIM_S)};
    return 0;
}

time_t os_time(time_t *result)
{
    struct timespec now;
    CHECK(result == nullptr && os_clock_gettime(CLOCK_REALTIME, &now) == 0);
    return now.tv_sec;
}

int os_nanosleep(const struct timespec *span, struct timespec *left)
{
    (void)left;
    thread_wait(nullptr, nullptr, (uint64_t)span->tv_sec * SIM_S + (uint64_t)span->tv_nsec);
    return 0;
}

ssize_t os_getrandom(void *bytes, size_t len, unsigned flags)
{
    (void)flags;
    for (size_t i = 0; i < len; i++) {
        ((uint8_t *)bytes)[i] = (uint8_t)rng_next(&os.rng);
    }
    return (ssize_t)len;
}
