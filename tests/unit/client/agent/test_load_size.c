/* Configuration files at the documented limits load, and time and memory grow linearly with their size. */
#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "agent/reader/reader.h"

enum { NOW_S = 1767225600 /* 2026-01-01T00:00:00Z */, JOBS_PER_VARIABLE = 10 };

#define COMMAND                                                                                                        \
    "/bin/true --source /srv/shop/exports --target /var/backups/shop --keep 30 --log /var/log/shop/export.log"

struct shape {
    const char *name;
    enum config_format format;
    void (*write)(FILE *file, int jobs);
};

static char why[CONFIG_WHY_BYTES];

static void write_variables_first(FILE *file, int jobs)
{
    for (int i = 0; i < jobs / JOBS_PER_VARIABLE; i++) {
        (void)fprintf(file, "V%d=value\n", i);
    }
    for (int i = 0; i < jobs; i++) {
        (void)fprintf(file, "%d 3 * * * " COMMAND " %d\n", i % 60, i);
    }
}

static void write_variables_between(FILE *file, int jobs)
{
    for (int i = 0; i < jobs; i++) {
        if (i % JOBS_PER_VARIABLE == 0) {
            (void)fprintf(file, "V%d=%d\n", i % (jobs / 2), i); /* each is defined twice */
        }
        (void)fprintf(file, "# baton: schedule=job-%d attempts=3 ttl=5m\n0 3 * * * " COMMAND "\n", i);
    }
}

static void write_identical_lines_with_warnings(FILE *file, int jobs)
{
    (void)fputs("SHELL=/no/such\n", file);
    for (int i = 0; i < jobs; i++) {
        (void)fputs("0 3 * * * " COMMAND "\n", file);
    }
}

static void write_yaml(FILE *file, int jobs)
{
    (void)fputs("defaults:\n  environment:\n", file);
    for (int i = 0; i < jobs / JOBS_PER_VARIABLE; i++) {
        (void)fprintf(file, "    V%d: value\n", i);
    }
    (void)fputs("jobs:\n", file);
    for (int i = 0; i < jobs; i++) {
        (void)fprintf(file,
                      "  - schedule: job-%d\n    cron: 0 3 * * *\n    timezone: Europe/Berlin\n    window: 4h\n"
                      "    shell: " COMMAND "\n    environment: {V0: own}\n",
                      i);
    }
}

static const struct shape shapes[] = {
    {"variables first", CONFIG_CRONTAB, write_variables_first},
    {"variables between", CONFIG_CRONTAB, write_variables_between},
    {"identical lines", CONFIG_CRONTAB, write_identical_lines_with_warnings},
    {"YAML", CONFIG_YAML, write_yaml},
};

static double cpu_s(void)
{
    struct timespec now;
    assert_int_equal(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now), 0);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static struct config *load(const struct shape *shape, int jobs, double *took_s)
{
    char path[64];
    FILE *file = fdopen(memfd_create("config", MFD_CLOEXEC), "w");
    assert_non_null(file);
    shape->write(file, jobs);
    assert_int_equal(fflush(file), 0);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(file));
    double start_s = cpu_s();
    struct config *config = config_load(path, shape->format, NOW_S, why);
    *took_s = cpu_s() - start_s;
    assert_int_equal(fclose(file), 0);
    return config;
}

static void test_the_documented_number_of_jobs_loads_in_little_memory(void **state)
{
    (void)state;
    for (size_t i = 0; i < _Countof(shapes); i++) {
        double took_s;
        struct config *config = load(&shapes[i], CONFIG_JOBS_MAX, &took_s);
        if (config == nullptr) {
            fail_msg("%s: %s", shapes[i].name, why);
            return;
        }
        assert_int_equal(config->job_count, CONFIG_JOBS_MAX);
#ifdef __GLIBC__
        struct mallinfo2 heap = mallinfo2();
        assert_uint_in_range(heap.uordblks + heap.hblkhd, 0, 20 << 20);
#endif
        config_close(config);
    }
}

static void test_one_job_more_is_refused(void **state)
{
    (void)state;
    double took_s;
    assert_null(load(&shapes[2], CONFIG_JOBS_MAX + 1, &took_s));
    assert_non_null(strstr(why, ":10002: the file has more than 10000 jobs"));
    assert_null(load(&shapes[3], CONFIG_JOBS_MAX + 1, &took_s));
    assert_non_null(strstr(why, ":1003: \"jobs\" has more than 10000 entries"));
}

static void write_short_values(FILE *file, int count)
{
    (void)fputs("jobs: [", file);
    for (int i = 0; i < count; i++) {
        (void)fputs("a,", file);
    }
    (void)fputs("never parsed", file);
}

static void test_too_many_values_are_refused_before_they_are_stored(void **state)
{
    (void)state;
    double took_s;
    assert_null(load(&(struct shape){"short values", CONFIG_YAML, write_short_values}, 1000000, &took_s));
    assert_non_null(strstr(why, ":1: the file has more than 1000000 values: split it"));
}

/* A file 20 times as large takes 20 times the CPU time if loading is linear, and 400 times if it is quadratic. Only
 * the ratio is judged, and one round within the bound is enough, so a busy machine does not fail the test. */
static void test_time_grows_with_the_file(void **state)
{
    (void)state;
    enum { FACTOR = 20, RATIO_MAX = 3 * FACTOR, ROUNDS = 5 };
    for (size_t i = 0; i < _Countof(shapes); i++) {
        double small_s = 0;
        double large_s = 1;
        for (int round = 0; round < ROUNDS && large_s > RATIO_MAX * small_s; round++) {
            struct config *small = load(&shapes[i], CONFIG_JOBS_MAX / FACTOR, &small_s);
            struct config *large = load(&shapes[i], CONFIG_JOBS_MAX, &large_s);
            assert_true(small != nullptr && large != nullptr);
            config_close(small);
            config_close(large);
        }
        if (large_s > RATIO_MAX * small_s) {
            fail_msg("%s: %.3f s, and %.3f s for %d times the size", shapes[i].name, small_s, large_s, FACTOR);
        }
    }
}

int main(void)
{
    if (clearenv() != 0 || setenv(CLIENT_FILE_VARIABLE, "/dev/null", 1) != 0 || setenv("TZ", "UTC", 1) != 0) {
        return 1;
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_documented_number_of_jobs_loads_in_little_memory),
        cmocka_unit_test(test_one_job_more_is_refused),
        cmocka_unit_test(test_too_many_values_are_refused_before_they_are_stored),
        cmocka_unit_test(test_time_grows_with_the_file),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
