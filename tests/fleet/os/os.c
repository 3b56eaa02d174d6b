#include <stdlib.h>
#include <string.h>

#include "os/kernel.h"

enum { RNG_STREAM = 100 };

struct os os;

static FILE *log_file; /* the real stdout; `stdout` is redirected while a simulated process runs */

void os_init(const struct os_options *options)
{
    os.options = *options;
    log_file = stdout;
    (void)setvbuf(stdout, nullptr, _IOLBF, 0); /* an abort loses no line */
    rng_seed(&os.rng, options->world->seed, RNG_STREAM);
    threads_open();
    descriptors_open();
}

int64_t os_now_ms(void)
{
    return os.options.epoch_ms + (int64_t)(os_now_ns() / SIM_MS);
}

void os_log(const char *source, struct slice line)
{
    struct tm parts;
    char time[32] = "";
    if (os.options.is_verbose && gmtime_r(&(time_t){os_now_ms() / 1000}, &parts) != nullptr) {
        (void)strftime(time, sizeof time, "%F %T", &parts);
        (void)fprintf(log_file, "%s.%03d %-14s %.*s\n", time, (int)(os_now_ms() % 1000), source, SLICE_PRINT(line));
    }
}

void *os_allocate(size_t size)
{
    void *memory = calloc(1, size);
    CHECK(memory != nullptr);
    return memory;
}

struct sim_event *os_schedule(uint64_t delay_ns, void (*run)(void *arg), void *arg)
{
    return sim_schedule(os.options.world, nullptr, delay_ns, SIM_SCENARIO, run, arg);
}
