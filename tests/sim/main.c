/* sim: runs seeds, and says which one failed and how to see it again.
 *
 *   sim --seeds N [--from SEED | --fresh] [--steps N] [--jobs N] [--without-guard N] [--verbose]
 *       [--without FAULTS | --only FAULTS] [--no-shrink] [--rolling]
 *
 * When seeds fail, the first of them is run again with fewer and fewer faults, and the shortest list that still fails is
 * printed (not with --verbose, --no-shrink or chosen faults). FAULTS are numbers from such a list, as in 2000,5000-7999.
 *
 * Workers are processes, so that an abort in the product fails only one seed. Every eighth seed runs twice and
 * must leave the same trace. Over enough seeds, everything that is meant to happen must have happened often enough:
 * a simulator that no longer crashes anything proves nothing. */
#include <getopt.h>
#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/wait.h>
#include <unistd.h>

#include "again.h"
#include "base/check.h"
#include "scenario.h"

#define DEFAULT_STEPS 130000u
#define ROLLING_STEPS 50000u /* the minimum steps per seed for the rolling counts to apply */
#define JOBS_MAX      64u
#define FAILURES_MAX  5u /* a worker stops after this many failures */
#define TWICE_EVERY   8u
#define COUNTED_STEPS 10000000u  /* with fewer steps in total, the minimum counts don't apply */
#define EXACT_STEPS   50000000u  /* with fewer steps, the minimums are halved, as counts vary more */
#define RARE_COUNT    8u         /* in such a short run, minimums below this are waived */
#define HEAP_KEPT     (32 << 20) /* saves the page faults of returning memory to the kernel after each crash */

struct options {
    uint64_t seeds;
    uint64_t from;
    uint64_t steps;
    uint64_t jobs;
    unsigned guards_off;
    bool verbose;
    bool shrinks;
    bool is_rolling;
    const struct fault_choice *choice; /* NULL: with all faults */
};

struct worker {            /* in memory that parent and worker share */
    uint64_t first_failed; /* the first seed that failed, if `failed` isn't 0 */
    uint64_t next;         /* the position in its share of the seeds */
    bool ended;            /* it has run all of them */
    uint64_t passed;
    uint64_t failed;
    uint64_t virtual_ms;
    uint64_t steps;
    uint64_t slowest_recovery_ms;
    uint64_t slowest_seed;
    uint64_t slowest_failover_ms;
    uint64_t slowest_failover_seed;
    struct counts counts;
};

static void usage(void)
{
    (void)fprintf(stderr, "usage: sim --seeds N [--from SEED | --fresh] [--steps N] [--jobs N] "
                          "[--without-guard N] [--verbose]\n"
                          "           [--without FAULTS | --only FAULTS] [--no-shrink] [--rolling]\n");
    exit(64);
}

static uint64_t number(const char *text)
{
    char *end;
    uint64_t value = strtoull(text, &end, 10);
    if (*text == '\0' || *end != '\0') {
        usage();
    }
    return value;
}

static uint64_t fresh_seed(void)
{
    uint64_t seed;
    CHECK(getrandom(&seed, sizeof seed, 0) == sizeof seed);
    return seed >> 16;
}

static const struct fault_choice *faults(const char *text, bool only)
{
    static struct fault_choice choice;
    choice.only = only;
    if (!fault_choice_parse(&choice, text)) {
        usage();
    }
    return &choice;
}

static void parse(int argc, char **argv, struct options *options)
{
    static const struct option table[] = {
        {"seeds", required_argument, nullptr, 's'},
        {"from", required_argument, nullptr, 'f'},
        {"fresh", no_argument, nullptr, 'r'},
        {"steps", required_argument, nullptr, 'n'},
        {"jobs", required_argument, nullptr, 'j'},
        {"verbose", no_argument, nullptr, 'v'},
        {"without-guard", required_argument, nullptr, 'g'},
        {"without", required_argument, nullptr, 'w'},
        {"only", required_argument, nullptr, 'o'},
        {"no-shrink", no_argument, nullptr, 'k'},
        {"rolling", no_argument, nullptr, 'l'},
        {nullptr, 0, nullptr, 0},
    };
    *options = (struct options){.seeds = 1, .from = 1, .steps = DEFAULT_STEPS, .jobs = 1, .shrinks = true};
    for (int c; (c = getopt_long(argc, argv, "", table, nullptr)) != -1;) {
        switch (c) {
        case 's':
            options->seeds = number(optarg);
            break;
        case 'f':
            options->from = number(optarg);
            break;
        case 'r':
            options->from = fresh_seed();
            break;
        case 'n':
            options->steps = number(optarg);
            break;
        case 'j':
            options->jobs = number(optarg);
            break;
        case 'g':
            options->guards_off |= 1u << (number(optarg) - 1) % 32;
            break;
        case 'w':
        case 'o':
            options->choice = faults(optarg, c == 'o');
            options->shrinks = false;
            break;
        case 'v':
            options->verbose = true;
            options->shrinks = false;
            break;
        case 'l':
            options->is_rolling = true;
            break;
        case 'k':
            options->shrinks = false;
            break;
        default:
            usage();
        }
    }
    if (optind != argc || options->jobs == 0 || options->jobs > JOBS_MAX || options->seeds == 0) {
        usage();
    }
}

/* ---- a worker ---- */

static struct scenario_options scenario_of(const struct options *options, uint64_t seed)
{
    return (struct scenario_options){.seed = seed,
                                     .steps = options->steps,
                                     .guards_off = options->guards_off,
                                     .is_rolling = options->is_rolling,
                                     .verbose = options->verbose,
                                     .choice = options->choice};
}

static void tell_failure(const struct options *options, struct worker *worker, uint64_t seed, const char *what)
{
    struct scenario_options scenario = scenario_of(options, seed);
    if (worker->failed == 0) {
        worker->first_failed = seed;
    }
    (void)printf("FAILED seed %" PRIu64 ": %s\n", seed, what);
    again_print_command(&scenario);
}

static bool run_seed(const struct options *options, uint64_t seed, struct worker *worker)
{
    struct scenario_options scenario = scenario_of(options, seed);
    struct scenario_result result = {.counts = worker->counts};
    scenario_run(&scenario, &result);
    worker->counts = result.counts;
    worker->virtual_ms += result.virtual_ms;
    worker->steps += result.steps;
    if (result.slowest_recovery_ms > worker->slowest_recovery_ms) {
        worker->slowest_recovery_ms = result.slowest_recovery_ms;
        worker->slowest_seed = seed;
    }
    if (result.slowest_failover_ms > worker->slowest_failover_ms) {
        worker->slowest_failover_ms = result.slowest_failover_ms;
        worker->slowest_failover_seed = seed;
    }
    if (result.failed) {
        tell_failure(options, worker, seed, result.failure);
        return false;
    }
    if (seed % TWICE_EVERY == 0) {
        struct scenario_result again = {.failed = false};
        scenario.verbose = false;
        scenario_run(&scenario, &again);
        if (again.trace != result.trace) {
            tell_failure(options, worker, seed, "the same seed left another trace");
            return false;
        }
    }
    return true;
}

static void work(const struct options *options, struct worker *worker, uint64_t which)
{
    while (worker->next * options->jobs + which < options->seeds && worker->failed < FAILURES_MAX) {
        uint64_t seed = options->from + worker->next * options->jobs + which;
        if (run_seed(options, seed, worker)) {
            worker->passed++;
        } else {
            worker->failed++;
        }
        worker->next++;
    }
    worker->ended = true;
}

static pid_t start(const struct options *options, struct worker *worker, uint64_t which)
{
    (void)fflush(stdout);
    pid_t pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
        work(options, worker, which);
        exit(0); /* not _exit: a build for coverage writes its counts then */
    }
    return pid;
}

/* Handles a worker's exit. If it died during a seed, that seed fails and a new process continues with the rest.
 * Returns the new pid, or 0. */
static pid_t bury(const struct options *options, struct worker *worker, uint64_t which, int status)
{
    if (worker->ended && WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        return 0;
    }
    char what[64];
    (void)snprintf(what, sizeof what, "the process died (status %d)", status);
    tell_failure(options, worker, options->from + worker->next * options->jobs + which, what);
    worker->failed++;
    worker->next++;
    worker->ended = false;
    return worker->failed < FAILURES_MAX ? start(options, worker, which) : 0;
}

static void run_workers(const struct options *options, struct worker *workers)
{
    pid_t pids[JOBS_MAX] = {0};
    uint64_t alive = options->jobs;
    for (uint64_t i = 0; i < options->jobs; i++) {
        pids[i] = start(options, &workers[i], i);
    }
    while (alive > 0) {
        int status;
        pid_t ended = wait(&status);
        CHECK(ended > 0);
        for (uint64_t i = 0; i < options->jobs; i++) {
            if (pids[i] == ended) {
                pids[i] = bury(options, &workers[i], i, status);
                alive -= pids[i] == 0;
                break;
            }
        }
    }
}

/* Shrinks only the lowest failed seed, since the others may have the same cause. */
static void shrink_first_failed(const struct options *options, const struct worker *workers)
{
    const struct worker *first = nullptr;
    for (uint64_t i = 0; i < options->jobs; i++) {
        if (workers[i].failed > 0 && (first == nullptr || workers[i].first_failed < first->first_failed)) {
            first = &workers[i];
        }
    }
    if (first != nullptr) {
        struct scenario_options scenario = scenario_of(options, first->first_failed);
        again_with_fewer_faults(&scenario);
    }
}

/* ---- the verdict ---- */

static struct worker sum(const struct options *options, const struct worker *workers)
{
    struct worker all = {.next = 0};
    for (uint64_t i = 0; i < options->jobs; i++) {
        const struct worker *worker = &workers[i];
        all.passed += worker->passed;
        all.failed += worker->failed;
        all.virtual_ms += worker->virtual_ms;
        all.steps += worker->steps;
        if (worker->slowest_recovery_ms > all.slowest_recovery_ms) {
            all.slowest_recovery_ms = worker->slowest_recovery_ms;
            all.slowest_seed = worker->slowest_seed;
        }
        if (worker->slowest_failover_ms > all.slowest_failover_ms) {
            all.slowest_failover_ms = worker->slowest_failover_ms;
            all.slowest_failover_seed = worker->slowest_failover_seed;
        }
#define X(name, least) all.counts.name += worker->counts.name;
        COUNTS_TABLE(X)
        ROLLING_COUNTS_TABLE(X)
#undef X
    }
    return all;
}

static uint64_t least_in(uint64_t least, uint64_t steps)
{
    uint64_t scaled = least * steps / COUNTS_STEPS;
    if (steps >= EXACT_STEPS) {
        return scaled;
    }
    return scaled < RARE_COUNT ? 0 : scaled / 2;
}

static bool enough(const char *name, uint64_t count, uint64_t least, uint64_t steps)
{
    uint64_t wanted = least_in(least, steps);
    (void)printf("  %-30s %10" PRIu64, name, count);
    (void)printf(count < wanted ? "  TOO FEW, at least %" PRIu64 "\n" : "\n", wanted);
    return count >= wanted;
}

static int verdict(const struct options *options, const struct worker *workers)
{
    struct worker all = sum(options, workers);
    bool good = all.failed == 0;
    (void)printf(
        "seeds %" PRIu64 "…%" PRIu64 ": %" PRIu64 " passed, %" PRIu64 " failed; %" PRIu64 " steps, %" PRIu64
        " virtual seconds\n"
        "slowest recovery %" PRIu64 " ms (seed %" PRIu64 "), slowest fail-over %" PRIu64 " ms (seed %" PRIu64 ")\n",
        options->from, options->from + options->seeds - 1, all.passed, all.failed, all.steps, all.virtual_ms / 1000,
        all.slowest_recovery_ms, all.slowest_seed, all.slowest_failover_ms, all.slowest_failover_seed);
    /* Short runs have a different mix of events, so the minimums apply only to long ones. */
    bool is_counted = options->is_rolling ? options->steps >= ROLLING_STEPS && all.steps >= COUNTED_STEPS / 10
                                          : options->steps >= DEFAULT_STEPS && all.steps >= COUNTED_STEPS;
    (void)printf("how often it happened%s:\n", is_counted ? "" : " (too short a run to ask for more)");
#define X(name, least) good = enough(#name, all.counts.name, is_counted ? least : 0, all.steps) && good;
    if (options->is_rolling) {
        ROLLING_COUNTS_TABLE(X)
    } else {
        COUNTS_TABLE(X)
    }
#undef X
    return good ? 0 : 1;
}

int main(int argc, char **argv)
{
    struct options options;
    parse(argc, argv, &options);
    (void)mallopt(M_MMAP_THRESHOLD, HEAP_KEPT);
    (void)mallopt(M_TRIM_THRESHOLD, 8 * HEAP_KEPT);
    (void)printf("sim: seeds from %" PRIu64 "\n", options.from);
    struct worker *workers =
        mmap(nullptr, options.jobs * sizeof *workers, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(workers != MAP_FAILED);
    run_workers(&options, workers);
    if (options.shrinks) {
        shrink_first_failed(&options, workers);
    }
    return verdict(&options, workers);
}
