/* Two runs fail in the same way if the same check fails, or if their processes die with the same status. The details
 * of the message, such as node, time and token, change as soon as a fault is left out. */
#include "again.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "shrink.h"

#define RUNS_MAX    1000u
#define SECONDS_MAX 60 /* for all reruns together */

struct attempt { /* one rerun, in memory shared with the child process */
    bool ended;
    struct scenario_result result;
    struct fault_list faults;
};

struct again {
    struct scenario_options scenario;
    struct fault_choice choice;
    struct attempt *attempt;
    const char *kind;         /* the failure to reproduce; NULL: the process died */
    int status;               /* its wait status in that case */
    struct fault_list faults; /* of the last rerun that reproduced the failure */
    char failure[1024];
    unsigned runs;
    time_t until;
};

static time_t now_s(void)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    return now.tv_sec;
}

/* Reruns the scenario in a child process, and returns its wait status. Discards its stderr, since the original run
 * has already printed any abort message. */
static int run(struct again *again)
{
    struct attempt *attempt = again->attempt;
    attempt->ended = false;
    attempt->faults.n = 0;
    again->runs++;
    (void)fflush(stdout);
    pid_t pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
        int nowhere = open("/dev/null", O_WRONLY);
        CHECK(nowhere >= 0 && dup2(nowhere, STDERR_FILENO) >= 0);
        (void)alarm(SECONDS_MAX);
        scenario_run(&again->scenario, &attempt->result);
        attempt->ended = true;
        _exit(0);
    }
    int status;
    CHECK(waitpid(pid, &status, 0) == pid);
    return status;
}

static void keep(struct again *again, int status)
{
    const struct attempt *attempt = again->attempt;
    again->faults = attempt->faults;
    if (attempt->ended) {
        memcpy(again->failure, attempt->result.failure, sizeof again->failure);
    } else {
        (void)snprintf(again->failure, sizeof again->failure, "the process died (status %d)", status);
    }
}

static void choose(struct fault_choice *choice, const uint32_t *numbers, size_t n)
{
    choice->only = true;
    choice->n = n;
    for (size_t i = 0; i < n; i++) {
        choice->ranges[i] = (struct fault_range){numbers[i], numbers[i]};
    }
}

static bool fails(void *arg, const uint32_t *numbers, size_t n)
{
    struct again *again = arg;
    const struct attempt *attempt = again->attempt;
    if (again->runs >= RUNS_MAX || now_s() >= again->until) {
        return false;
    }
    choose(&again->choice, numbers, n);
    int status = run(again);
    bool same = attempt->ended ? attempt->result.failed && again->kind != nullptr && attempt->result.kind == again->kind
                               : again->kind == nullptr && status == again->status;
    if (same) {
        keep(again, status);
    }
    return same;
}

static void print_choice(const struct fault_choice *choice)
{
    (void)printf(choice->only ? " --only '" : " --without '");
    for (size_t i = 0; i < choice->n; i++) {
        const struct fault_range *range = &choice->ranges[i];
        (void)printf(range->first == range->last ? "%s%" PRIu32 : "%s%" PRIu32 "-%" PRIu32, i == 0 ? "" : ",",
                     range->first, range->last);
    }
    (void)printf("'");
}

void again_print_command(const struct scenario_options *scenario)
{
    (void)printf("  again: sim --seeds 1 --from %" PRIu64 " --steps %" PRIu64, scenario->seed, scenario->steps);
    for (unsigned guard = 1; guard <= 32; guard++) {
        if ((scenario->guards_off & 1u << (guard - 1)) != 0) {
            (void)printf(" --without-guard %u", guard);
        }
    }
    if (scenario->choice != nullptr) {
        print_choice(scenario->choice);
    }
    (void)printf("%s --verbose\n", scenario->is_rolling ? " --rolling" : "");
    (void)fflush(stdout);
}

static void print_shortest(struct again *again, const uint32_t *numbers, size_t n, size_t of)
{
    bool patient = again->runs < RUNS_MAX && now_s() < again->until;
    (void)printf("seed %" PRIu64 " fails with %zu of its %zu faults%s, found in %u runs: %s\n", again->scenario.seed, n,
                 of, patient ? " and with none of them less" : " (fewer may do, the time was over)", again->runs,
                 again->failure);
    for (size_t i = 0; i < again->faults.n; i++) {
        const struct fault *fault = &again->faults.faults[i];
        (void)printf("  %12.6f s  %7" PRIu32 "  %s\n", (double)fault->at_ns / 1e9, fault->number, fault->what);
    }
    choose(&again->choice, numbers, n);
    again_print_command(&again->scenario);
}

static void shorten(struct again *again)
{
    static uint32_t numbers[FAULTS_MAX];
    int status = run(again);
    const struct attempt *attempt = again->attempt;
    if (attempt->ended && !attempt->result.failed) {
        (void)printf("seed %" PRIu64 " doesn't fail again, so its faults can't be told apart\n", again->scenario.seed);
        return;
    }
    again->kind = attempt->ended ? attempt->result.kind : nullptr;
    again->status = status;
    keep(again, status);
    size_t of = again->faults.n;
    for (size_t i = 0; i < of; i++) {
        numbers[i] = again->faults.faults[i].number;
    }
    again->scenario.choice = &again->choice;
    if (!fails(again, numbers, of)) {
        (void)printf("seed %" PRIu64
                     " fails otherwise with only the faults that it tells of: one of the others does something\n",
                     again->scenario.seed);
        return;
    }
    print_shortest(again, numbers, shrink(numbers, of, fails, again), of);
}

void again_with_fewer_faults(const struct scenario_options *scenario)
{
    struct again *again = calloc(1, sizeof *again);
    CHECK(again != nullptr);
    again->attempt = mmap(nullptr, sizeof *again->attempt, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(again->attempt != MAP_FAILED);
    again->scenario = *scenario;
    again->scenario.verbose = false;
    again->scenario.choice = nullptr;
    again->scenario.faults = &again->attempt->faults;
    again->until = now_s() + SECONDS_MAX;
    shorten(again);
    (void)munmap(again->attempt, sizeof *again->attempt);
    free(again);
}
