/* contract: sends random commands to the lock table and to a reference model, and checks that their responses are
 * equal.
 *
 *   contract [--seed SEED | --fresh] [--seeds N] [--steps N] [--rules VERSION] [--rolling] [--no-shrink]
 *
 * VERSION is the feature version: the newest, or the floor. tests/replay checks the versions below the floor.
 * With --rolling the commands are about rolling jobs, groups, parents, trigger, stop and resume. For a seed that fails,
 * the program prints the seed and a minimal list of commands that shows the difference. Finding that list can take
 * minutes; --no-shrink skips it. */
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "contract_run.h"
#include "contract_shrink.h"

#define FAILURES_MAX 3u /* stop after this many failed seeds */

struct options {
    uint64_t seed;
    uint64_t seeds;
    uint64_t steps;
    uint64_t rules;
    bool is_rolling;
    bool shrinks;
};

static void usage(void)
{
    (void)fprintf(stderr, "usage: contract [--seed SEED | --fresh] [--seeds N] [--steps N] [--rules VERSION] "
                          "[--rolling] [--no-shrink]\n");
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
    if (getrandom(&seed, sizeof seed, 0) != (ssize_t)sizeof seed) {
        abort();
    }
    return seed >> 16; /* a shorter seed is easier to type */
}

static struct options read_options(int argc, char **argv)
{
    static const struct option names[] = {
        {"seed", required_argument, nullptr, 's'},  {"seeds", required_argument, nullptr, 'n'},
        {"steps", required_argument, nullptr, 't'}, {"rules", required_argument, nullptr, 'r'},
        {"fresh", no_argument, nullptr, 'f'},       {"rolling", no_argument, nullptr, 'o'},
        {"no-shrink", no_argument, nullptr, 'k'},   {nullptr, 0, nullptr, 0}};
    struct options options = {.seed = 1, .seeds = 1, .steps = 20000, .rules = CONTRACT_RULES, .shrinks = true};
    int option;
    while ((option = getopt_long(argc, argv, "", names, nullptr)) != -1) {
        switch (option) {
        case 's':
            options.seed = number(optarg);
            break;
        case 'n':
            options.seeds = number(optarg);
            break;
        case 't':
            options.steps = number(optarg);
            break;
        case 'r':
            options.rules = number(optarg);
            break;
        case 'o':
            options.is_rolling = true;
            break;
        case 'k':
            options.shrinks = false;
            break;
        case 'f':
            options.seed = fresh_seed();
            break;
        default:
            usage();
        }
    }
    if (optind != argc || options.steps > 10000000 || options.rules < CONTRACT_RULES_FLOOR ||
        options.rules > CONTRACT_RULES) {
        usage();
    }
    return options;
}

static bool differs(void *arg, const struct contract_step *steps, size_t n_steps)
{
    (void)arg;
    bool are_equal;
    (void)contract_run_play(steps, n_steps, nullptr, &are_equal);
    return !are_equal;
}

static void show_failure(uint64_t seed, const struct options *options, struct contract_steps *steps)
{
    (void)printf("seed %" PRIu64 ": the answers to step %zu differ; see it again with --seed %" PRIu64
                 " --steps %" PRIu64 " --rules %" PRIu64 "%s\n",
                 seed, steps->n, seed, options->steps, options->rules, options->is_rolling ? " --rolling" : "");
    (void)fflush(stdout);
    if (!options->shrinks) {
        return;
    }
    size_t n = contract_shrink(steps->steps, steps->n, differs, nullptr);
    (void)printf("the shortest list of steps that shows it has %zu:\n", n);
    bool are_equal;
    (void)contract_run_play(steps->steps, n, stdout, &are_equal);
    (void)fflush(stdout);
}

int main(int argc, char **argv)
{
    struct options options = read_options(argc, argv);
    struct contract_tally tally = {.steps = 0};
    const struct contract_profile profile = {.rules = (uint32_t)options.rules, .is_rolling = options.is_rolling};
    unsigned failures = 0;
    (void)printf("seeds from %" PRIu64 ", %" PRIu64 " of %" PRIu64 " steps\n", options.seed, options.seeds,
                 options.steps);
    (void)fflush(stdout); /* so that the seeds are known even if the process crashes */
    for (uint64_t i = 0; i < options.seeds && failures < FAILURES_MAX; i++) {
        struct contract_steps steps = {.steps = nullptr};
        if (!contract_run_seed(options.seed + i, profile, options.steps, &steps, &tally)) {
            failures++;
            show_failure(options.seed + i, &options, &steps);
        }
        contract_steps_close(&steps);
    }
    bool is_enough = contract_tally_is_enough(&tally, profile);
    (void)printf("%" PRIu64 " steps, %u seeds failed%s\n", tally.steps, failures,
                 is_enough ? "" : ", and something happened too seldom");
    return failures > 0 || !is_enough;
}
