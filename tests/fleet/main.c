/* fleet_sim: simulates seeds, each in a process and a directory of its own, and reports the breaches of the six promises.
 * Only harm or a crash fails the run. Explanations, and situations that the seeds never reached, are printed as notes. */
#include <errno.h>
#include <ftw.h>
#include <getopt.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "account.h"
#include "incidents.h"
#include "journal_file.h"
#include "judge/judge.h"

enum {
    EXIT_EXPLANATION = 2, /* of a seed's process; any other failure counts as harm */
    EXIT_USAGE = 64,
    WORKERS_MAX = 256,
    CPU_LIMIT_S = 1800,  /* per seed; ends a busy loop */
    COVERING_SEEDS = 16, /* a run of this many seeds should produce every kind of event */
    NIGHT_SEEDS = 4,     /* a run of this many seeds should have a firing in a maintenance night */
    ADVICE_SEEDS = 4,    /* in a run of this many seeds, JUDGED_PERCENT of the followed advice should be judged */
    JUDGED_PERCENT = 33, /* about 55 is usual */
};

static const char usage[] =
    "usage: fleet_sim [OPTION...]\n"
    "  --seeds N        how many seeds to simulate (1)\n"
    "  --from SEED      the first one (1); --fresh draws it\n"
    "  --workers N      seeds at a time (1)\n"
    "  --fail-fast      start no further seed after harm\n"
    "  --rule PREFIX    report only the breaches of these rules\n"
    "  --lines N        the length of an account (40)\n"
    "  --verbose        print the journal and the logs of all processes\n"
    "  --save DIR       store the journals there\n"
    "  --replay DIR     judge the stored journals of these seeds instead of simulating\n"
    "  --hours N, --hosts N, --jobs N, --nodes 1|3, --patching, --event NAME (see incidents.c)\n"
    "                   set what a seed would draw. Five calm hours follow --hours\n";

struct options {
    struct fleet_options fleet;
    uint64_t seeds;
    uint64_t workers;
    uint64_t lines;
    bool fails_fast;
    const char *rule;
    const char *journals; /* a directory */
    bool replays;
};

/* Shared with the processes of the seeds. */
struct totals {
    _Atomic uint64_t simulated_ms;
    _Atomic uint64_t harms;
    _Atomic uint64_t explanations;
    _Atomic uint64_t runs;
    _Atomic uint64_t reboots;
    _Atomic uint64_t failed_reboots;
    _Atomic uint64_t followed_advice;
    _Atomic uint64_t judged_advice;
    _Atomic uint64_t night_firings;
    _Atomic uint64_t events[EVENT_KINDS_MAX];
};

/* ---- one seed ---- */

struct verdict {
    const struct options *options;
    struct totals *totals;
    FILE *report;
    struct buffer signatures; /* "rule [circumstances]" of each breach reported so far, one per line */
    unsigned harms;
    unsigned explanations;
};

/* Counts a breach. Only the first breach with the same rule and circumstances is printed, with its account. */
static void verdict_add(void *context, const struct breach *breach)
{
    struct verdict *verdict = context;
    const struct options *options = verdict->options;
    char signature[2 * BREACH_TEXT_BYTES];
    char time[TIME_BYTES];
    if (strncmp(breach->rule, options->rule, strlen(options->rule)) != 0) {
        return;
    }
    bool is_harm = breach_is_harm(breach);
    *(is_harm ? &verdict->harms : &verdict->explanations) += 1;
    size_t len = (size_t)snprintf(signature, sizeof signature, "%s [%s]", breach->rule, breach->circumstances);
    if (verdict->signatures.len > 0 &&
        memmem(verdict->signatures.base, verdict->signatures.len, signature, len) != nullptr) {
        return;
    }
    buffer_printf(&verdict->signatures, "%s\n", signature);
    (void)fprintf(verdict->report, "BREACH seed %" PRIu64 " (%s) %s\n  %s: %s\n", fleet.options.seed,
                  is_harm ? "harm" : "explanation", signature, journal_format_time(breach->at_ms, time), breach->text);
    if (options->lines > 0) {
        account_print(&fleet.journal, breach, options->lines, verdict->report);
    }
}

static bool journal_obtain(const struct options *options)
{
    char path[PATH_MAX];
    fleet.options = options->fleet;
    if (!options->replays) {
        fleet_run(&options->fleet);
    }
    if (options->journals == nullptr) {
        return true;
    }
    (void)snprintf(path, sizeof path, "%s/%" PRIu64, options->journals, options->fleet.seed);
    FILE *file = fopen(path, options->replays ? "re" : "we");
    if (file == nullptr) {
        (void)fprintf(stderr, "can't open %s: %s\n", path, strerror(errno));
        return false;
    }
    (options->replays ? journal_load : journal_save)(&fleet.journal, file);
    return fclose(file) == 0;
}

static void journal_print(const struct journal *journal)
{
    for (size_t i = 0; i < journal->entry_count; i++) {
        struct buffer text = {0};
        char time[TIME_BYTES];
        if (account_describe(journal, i, &text)) {
            printf("%s %.*s\n", journal_format_time(journal->entries[i].at_ms, time), SLICE_PRINT(buffer_slice(&text)));
        }
        buffer_close(&text);
    }
}

/* Simulates and judges one seed, and returns the exit code of its process. The report is written in one piece, since
 * other seeds print at the same time. */
static int seed_simulate(const struct options *options, struct totals *totals)
{
    const struct journal *journal = &fleet.journal;
    char *report = nullptr;
    size_t len = 0;
    if (!journal_obtain(options)) {
        return EXIT_FAILURE;
    }
    if (options->replays && options->fleet.is_verbose) {
        journal_print(journal);
    }
    struct verdict verdict = {options, totals, open_memstream(&report, &len), .harms = 0};
    CHECK(verdict.report != nullptr);
    const struct judge_counts counts = judge_journal(journal, verdict_add, &verdict);
    totals->followed_advice += counts.followed_advice;
    totals->judged_advice += counts.judged_advice;
    totals->night_firings += counts.night_firings;
    (void)fprintf(verdict.report,
                  "seed %" PRIu64 ": %" PRId64 " h, %d machines, %d jobs, %zu runs, trace %016" PRIx64
                  ": %u harm, %u explanation\n",
                  options->fleet.seed, (journal->end_ms - journal->begin_ms) / HOUR_MS, journal->machine_count,
                  journal->job_count, journal->run_count, fleet.world.trace, verdict.harms, verdict.explanations);
    CHECK(fclose(verdict.report) == 0 && fflush(stdout) == 0 && write(STDOUT_FILENO, report, len) == (ssize_t)len);
    totals->simulated_ms += (uint64_t)(journal->end_ms - journal->begin_ms);
    totals->harms += verdict.harms;
    totals->explanations += verdict.explanations;
    totals->runs += journal->run_count;
    for (const struct run *run = journal->runs; run < journal->runs + journal->run_count; run++) {
        totals->reboots += run->rebooted_ms != NEVER;
        totals->failed_reboots += run->rebooted_ms != NEVER && run->recorded_success_ms == NEVER;
    }
    for (size_t kind = 0; kind < EVENT_KINDS_MAX; kind++) {
        totals->events[kind] += event_counts[kind];
    }
    return verdict.harms > 0 ? EXIT_FAILURE : verdict.explanations > 0 ? EXIT_EXPLANATION : EXIT_SUCCESS;
}

/* ---- all seeds ---- */

struct worker {
    pid_t pid; /* 0: idle */
    uint64_t seed;
    char directory[256];
};

/* The seeds whose worst breach is of one kind. */
struct findings {
    uint64_t count;
    struct buffer seeds; /* a space before each */
};

struct batch {
    struct findings harm;
    struct findings explanation; /* and no harm */
};

static void worker_start(struct worker *worker, struct options *options, struct totals *totals)
{
    const char *top = getenv("TMPDIR");
    (void)snprintf(worker->directory, sizeof worker->directory, "%s/baton-fleet.XXXXXX", top != nullptr ? top : "/tmp");
    CHECK(mkdtemp(worker->directory) != nullptr && fflush(stdout) == 0);
    worker->seed = options->fleet.seed;
    worker->pid = fork();
    CHECK(worker->pid >= 0);
    if (worker->pid == 0) {
        CHECK(chdir(worker->directory) == 0 && clearenv() == 0 && setenv("TZ", "UTC", 1) == 0);
        (void)setrlimit(RLIMIT_CPU, &(struct rlimit){CPU_LIMIT_S, CPU_LIMIT_S});
        tzset();
        _exit(seed_simulate(options, totals));
    }
    options->fleet.seed++;
}

static int path_remove(const char *path, const struct stat *status, int kind, struct FTW *place)
{
    (void)status, (void)kind, (void)place;
    return remove(path);
}

static void count_print(const char *option, int count)
{
    if (count != 0) {
        printf(" --%s %d", option, count);
    }
}

/* Waits for any worker to exit. Returns false if its seed has shown harm, or has crashed. */
static bool workers_wait(struct worker *workers, const struct fleet_options *given, struct batch *batch)
{
    int status;
    pid_t pid = wait(&status);
    struct worker *worker = workers;
    CHECK(pid > 0);
    while (worker->pid != pid) {
        worker++;
    }
    worker->pid = 0;
    CHECK(nftw(worker->directory, path_remove, 8, FTW_DEPTH | FTW_PHYS) == 0);
    bool is_explanation = WIFEXITED(status) && WEXITSTATUS(status) == EXIT_EXPLANATION;
    if (status != 0) {
        struct findings *findings = is_explanation ? &batch->explanation : &batch->harm;
        findings->count++;
        buffer_printf(&findings->seeds, " %" PRIu64, worker->seed);
        printf("%s seed %" PRIu64 "%s%s; repeat it with: %s --from %" PRIu64 " --verbose",
               is_explanation ? "note: an imperfect explanation in" : "FAILED", worker->seed,
               WIFSIGNALED(status) ? ": " : "", WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "",
               program_invocation_name, worker->seed);
        count_print("hours", given->hours);
        count_print("hosts", given->hosts);
        count_print("jobs", given->jobs);
        count_print("nodes", given->nodes);
        if (given->event != nullptr) {
            printf(" --event '%s'", given->event);
        }
        puts(given->is_patching ? " --patching" : "");
    }
    return status == 0 || is_explanation;
}

/* Prints the totals, and a note for each situation that this many seeds should have reached but did not. */
static void totals_print(const struct totals *totals, const struct options *options, uint64_t seeds)
{
    size_t kinds = event_kinds_drawn(options->fleet.seed - 1); /* those that the last seed draws from */
    const char *only = options->fleet.event;
    for (size_t kind = 0; !options->replays && kind < event_kind_count; kind++) {
        bool is_expected = only != nullptr ? strcmp(only, event_kinds[kind].name) == 0
                                           : seeds >= COVERING_SEEDS && kind < kinds && !event_kinds[kind].is_rare;
        if (is_expected && totals->events[kind] == 0) {
            printf("note: this event never happened: %s\n", event_kinds[kind].name);
        }
    }
    if (seeds >= COVERING_SEEDS && options->fleet.event == nullptr &&
        (totals->failed_reboots == 0 || totals->failed_reboots == totals->reboots)) {
        printf("note: no reboot succeeded, or none failed\n");
    }
    if (seeds >= NIGHT_SEEDS && options->fleet.event == nullptr && totals->night_firings == 0) {
        printf("note: no firing came due in a maintenance night\n");
    }
    if (seeds >= ADVICE_SEEDS && options->fleet.event == nullptr &&
        (totals->judged_advice < seeds || 100 * totals->judged_advice < JUDGED_PERCENT * totals->followed_advice)) {
        printf("note: too little advice was judged: at least %d%% should be, and one command for each seed\n",
               JUDGED_PERCENT);
    }
    printf("%" PRIu64 " simulated days, %" PRIu64 " runs, %" PRIu64 " reboots, of which %" PRIu64 " failed\n",
           totals->simulated_ms / DAY_MS, totals->runs, totals->reboots, totals->failed_reboots);
    printf("the effect of %" PRIu64 " of %" PRIu64 " advised commands was judged\n", totals->judged_advice,
           totals->followed_advice);
    printf("%" PRIu64 " firings came due in a pause while all their hosts were off\n", totals->night_firings);
}

static void findings_print(const char *kind, uint64_t breaches, const char *which, const struct findings *findings)
{
    printf("%s: %" PRIu64 " breaches; %" PRIu64 " seeds %s", kind, breaches, findings->count, which);
    if (findings->count > 0) {
        printf(":%.*s", SLICE_PRINT(buffer_slice(&findings->seeds)));
    }
    putchar('\n');
}

static int seeds_run(struct options *options)
{
    static struct worker workers[WORKERS_MAX];
    struct totals *totals = mmap(nullptr, sizeof *totals, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    static struct batch batch;
    uint64_t started = 0;
    uint64_t passed = 0;
    uint64_t failed = 0;
    CHECK(totals != MAP_FAILED);
    for (;;) {
        for (struct worker *worker = workers; worker < workers + options->workers; worker++) {
            if (worker->pid == 0 && started < options->seeds && (failed == 0 || !options->fails_fast)) {
                worker_start(worker, options, totals);
                started++;
            }
        }
        if (passed + failed == started) {
            break;
        }
        *(workers_wait(workers, &options->fleet, &batch) ? &passed : &failed) += 1;
    }
    totals_print(totals, options, started);
    findings_print("harm", totals->harms, "with harm or a crash", &batch.harm);
    findings_print("explanation", totals->explanations, "with nothing worse", &batch.explanation);
    printf("%" PRIu64 " passed, %" PRIu64 " failed\n", passed, failed);
    return failed == 0 ? 0 : 1;
}

/* ---- options ---- */

static bool number_parse(const char *text, uint64_t least, uint64_t most, uint64_t *number)
{
    char *end;
    *number = strtoull(text, &end, 10);
    return text[0] >= '0' && text[0] <= '9' && *end == 0 && *number >= least && *number <= most;
}

static bool count_parse(const char *text, int most, int *count)
{
    uint64_t number;
    bool is_valid = number_parse(text, 1, (uint64_t)most, &number);
    *count = (int)number;
    return is_valid;
}

static bool option_apply(struct options *options, int letter)
{
    struct fleet_options *drawn = &options->fleet;
    switch (letter) {
    case 's':
        return number_parse(optarg, 1, UINT32_MAX, &options->seeds);
    case 'f':
        return number_parse(optarg, 0, INT64_MAX, &drawn->seed);
    case 'F':
        drawn->seed = 0;
        return getrandom(&drawn->seed, 5, 0) == 5;
    case 'w':
        return number_parse(optarg, 1, WORKERS_MAX, &options->workers);
    case 'l':
        return number_parse(optarg, 0, UINT32_MAX, &options->lines);
    case 'x':
        return options->fails_fast = true;
    case 'v':
        return drawn->is_verbose = true;
    case 'p':
        return drawn->is_patching = true;
    case 'r':
        return (options->rule = optarg) != nullptr;
    case 'S':
    case 'R':
        options->replays = letter == 'R';
        return (options->journals = realpath(optarg, nullptr)) != nullptr;
    case 'H':
        return count_parse(optarg, 60 * 24, &drawn->hours);
    case 'h':
        return count_parse(optarg, MACHINES_MAX, &drawn->hosts);
    case 'j':
        return count_parse(optarg, JOBS_MAX, &drawn->jobs);
    case 'n':
        return count_parse(optarg, NODES_MAX, &drawn->nodes) && drawn->nodes != 2;
    case 'e':
        drawn->event = optarg;
        return event_kind_find(optarg) != NONE;
    default:
        return false;
    }
}

int main(int argc, char **argv)
{
    static const struct option names[] = {
        {"seeds", 1, nullptr, 's'},    {"from", 1, nullptr, 'f'},   {"fresh", 0, nullptr, 'F'},
        {"workers", 1, nullptr, 'w'},  {"lines", 1, nullptr, 'l'},  {"fail-fast", 0, nullptr, 'x'},
        {"verbose", 0, nullptr, 'v'},  {"rule", 1, nullptr, 'r'},   {"hours", 1, nullptr, 'H'},
        {"hosts", 1, nullptr, 'h'},    {"jobs", 1, nullptr, 'j'},   {"nodes", 1, nullptr, 'n'},
        {"save", 1, nullptr, 'S'},     {"replay", 1, nullptr, 'R'}, {"event", 1, nullptr, 'e'},
        {"patching", 0, nullptr, 'p'}, {nullptr, 0, nullptr, 0}};
    static struct options options = {.fleet.seed = 1, .seeds = 1, .workers = 1, .lines = 40, .rule = ""};
    bool is_valid = true;
    for (int letter; is_valid && (letter = getopt_long(argc, argv, "", names, nullptr)) != -1;) {
        is_valid = option_apply(&options, letter);
    }
    if (!is_valid || optind < argc) {
        (void)fputs(usage, stderr);
        return EXIT_USAGE;
    }
    return seeds_run(&options);
}
