/* Runs each scenario as a cmocka test, in a process and a directory of its own. */
#include <fcntl.h>
#include <ftw.h>
#include <getopt.h>
#include <inttypes.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "harness.h"

#ifdef HAS_COVERAGE
#include <gcov.h>
#endif

enum {
    EXIT_USAGE = 64,
    SCENARIOS_MAX = 1024,
    CPU_LIMIT_S = 300,    /* ends a busy loop; with sanitizers, the longest scenario needs 60 s */
    LOG_BYTES = 16 << 10, /* how much of the log a failure prints */
};

static const char usage[] = "usage: test_fleet_scenarios [OPTION...] [NAME...]\n"
                            "  NAME        only the scenarios whose names (FILE.FUNCTION) contain one of these\n"
                            "  --verbose   print the whole log of all processes, nodes and commands\n"
                            "  --seed N    other random delays and histories (1)\n"
                            "  --seeds N   play each scenario with N seeds, from --seed on (1)\n";

struct scenario {
    const char *name;
    int nodes;
    void (*run)(void);
};

static struct {
    struct scenario scenarios[SCENARIOS_MAX];
    size_t count;
    uint64_t first_seed;
    uint64_t seeds;
    uint64_t seed; /* the one that is being played */
    bool is_verbose;
    bool has_failed;
} runner = {.first_seed = 1, .seeds = 1};

void scenario_add(const char *file, const char *name, int nodes, void (*run)(void))
{
    const char *base = strrchr(file, '/') + 1;
    CHECK(runner.count < SCENARIOS_MAX);
    runner.scenarios[runner.count++] =
        (struct scenario){format("%.*s.%s", (int)strcspn(base, "."), base, name), nodes, run};
}

/* ---- in the scenario's process ---- */

uint64_t scenario_seed(void)
{
    return runner.seed;
}

void scenario_fail(struct place place, const char *text, ...)
{
    va_list arguments;
    va_start(arguments, text);
    (void)dprintf(STDERR_FILENO, "FAILED %s:%d at %s: %s\n", strrchr(place.file, '/') + 1, place.line,
                  time_text(os_now_ms()), format_list(text, arguments));
    va_end(arguments);
    runner.has_failed = true;
}

void scenario_abort(const char *text, ...)
{
    va_list arguments;
    va_start(arguments, text);
    (void)dprintf(STDERR_FILENO, "FAILED at %s: %s\n", time_text(os_now_ms()), format_list(text, arguments));
    va_end(arguments);
    _exit(1);
}

/* Removes cmocka's signal handlers. After a crash, they would run the next test in this child process. */
static void signals_reset(void)
{
    static const int numbers[] = {SIGFPE, SIGILL, SIGSEGV, SIGBUS, SIGSYS};
    for (size_t i = 0; i < _Countof(numbers); i++) {
        (void)signal(numbers[i], SIG_DFL);
    }
}

[[noreturn]] static void scenario_play(const struct scenario *scenario, const char *directory)
{
    signals_reset();
    CHECK(chdir(directory) == 0 && clearenv() == 0 && setenv("TZ", "UTC", 1) == 0);
    tzset();
    (void)setrlimit(RLIMIT_CPU, &(struct rlimit){CPU_LIMIT_S, CPU_LIMIT_S});
    if (!runner.is_verbose) {
        CHECK(dup2(open("log", O_WRONLY | O_CREAT | O_CLOEXEC, 0600), STDOUT_FILENO) == STDOUT_FILENO);
    }
    world_open(scenario->nodes, runner.seed);
    scenario->run();
    agents_stop_all();
#ifdef HAS_COVERAGE
    __gcov_dump();
#endif
    _exit(runner.has_failed ? 1 : 0);
}

/* ---- in the runner's process ---- */

static void log_print_end(const char *directory)
{
    char line[4096];
    (void)snprintf(line, sizeof line, "%s/log", directory);
    FILE *file = fopen(line, "re");
    if (file == nullptr) {
        return;
    }
    bool is_cut = fseek(file, -LOG_BYTES, SEEK_END) == 0;
    while (fgets(line, sizeof line, file) != nullptr) {
        (void)fputs(is_cut ? "(--verbose prints the whole log)\n" : line, stderr);
        is_cut = false;
    }
    (void)fclose(file);
}

static int path_remove(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)status, (void)kind, (void)place;
    return remove(path);
}

/* Plays the scenario in a child process, and returns its wait status. */
static int scenario_fork(const struct scenario *scenario)
{
    const char *top = getenv("TMPDIR");
    char directory[256];
    int wait_status;
    (void)snprintf(directory, sizeof directory, "%s/baton-scenario.XXXXXX", top != nullptr ? top : "/tmp");
    CHECK(mkdtemp(directory) != nullptr && fflush(nullptr) == 0);
    pid_t pid = fork();
    if (pid == 0) {
        scenario_play(scenario, directory);
    }
    CHECK(pid > 0 && waitpid(pid, &wait_status, 0) == pid);
    if (wait_status != 0) {
        log_print_end(directory);
        (void)fprintf(stderr, "To repeat it: test_fleet_scenarios --seed %" PRIu64 " %s\n", runner.seed,
                      scenario->name);
    }
    CHECK(nftw(directory, path_remove, 8, FTW_DEPTH | FTW_PHYS) == 0);
    return wait_status;
}

static void scenario_test(void **state)
{
    for (uint64_t i = 0; i < runner.seeds; i++) {
        runner.seed = runner.first_seed + i;
        assert_int_equal(scenario_fork(*state), 0);
    }
}

static bool is_selected(const char *name, char *const *parts)
{
    bool is_named = parts[0] == nullptr;
    for (; *parts != nullptr; parts++) {
        is_named = is_named || strstr(name, *parts) != nullptr;
    }
    return is_named;
}

static bool options_parse(int argc, char **argv)
{
    static const struct option names[] = {
        {"verbose", 0, nullptr, 'v'}, {"seed", 1, nullptr, 's'}, {"seeds", 1, nullptr, 'n'}, {nullptr, 0, nullptr, 0}};
    for (int letter; (letter = getopt_long(argc, argv, "", names, nullptr)) != -1;) {
        char *end = nullptr;
        runner.is_verbose = runner.is_verbose || letter == 'v';
        runner.first_seed = letter == 's' ? strtoull(optarg, &end, 10) : runner.first_seed;
        runner.seeds = letter == 'n' ? strtoull(optarg, &end, 10) : runner.seeds;
        if (letter == '?' || (end != nullptr && (end == optarg || *end != 0))) {
            return false;
        }
    }
    return runner.seeds > 0;
}

int main(int argc, char **argv)
{
    static struct CMUnitTest tests[SCENARIOS_MAX];
    size_t count = 0;
    bool is_valid = options_parse(argc, argv);
    for (struct scenario *scenario = runner.scenarios; scenario < runner.scenarios + runner.count; scenario++) {
        if (is_selected(scenario->name, argv + optind)) {
            tests[count++] =
                (struct CMUnitTest){.name = scenario->name, .test_func = scenario_test, .initial_state = scenario};
        }
    }
    if (!is_valid || count == 0) {
        (void)fputs(usage, stderr);
        return EXIT_USAGE;
    }
    return _cmocka_run_group_tests("scenarios", tests, count, nullptr, nullptr) == 0 ? 0 : 1;
}
