/* The list of jobs, their counts, the detail of one job and its rounds are computed separately. They must agree in every state. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/status.h"
#include "traffic.h"

#define SEEDS  500u
#define STEPS  150u
#define NO_JOB JOB_STATES

static struct job_summary summary;
static struct job_status job;
static unsigned seed;
static unsigned step;

#define expect(condition) expect_that(condition, #condition)

static void expect_that(bool holds, const char *condition)
{
    if (!holds) {
        fail_msg("seed %u, step %u, %.*s: %s", seed, step, SLICE_PRINT(job.id), condition);
    }
}

static struct status_time now_of(const struct fixture *f)
{
    return (struct status_time){.now_ms = f->now_ms, .wall_ms = firings_wall_ms(f)};
}

/* Returns the job's state according to the scan that lists jobs. */
static unsigned listed_state(struct fixture *f, struct status_scan scan)
{
    struct status_scan count = scan;
    struct status_match match;
    unsigned state = NO_JOB;
    while (!scan.is_done) {
        if (status_scan_step(f->table, &scan, now_of(f), &match) && slice_equal(match.id, job.id)) {
            expect(state == NO_JOB);
            state = match.state;
        }
    }
    while (!count.is_done) {
        (void)status_count_step(f->table, &count, now_of(f), &match);
    }
    expect(scan.prefix.len > 0 || memcmp(count.counts, scan.counts, sizeof scan.counts) == 0);
    return state;
}

static void check_filters(struct traffic *t, const struct permit *permit)
{
    static const char *const parts[] = {nullptr, nullptr, "j", "next"};
    struct status_scan scan = {.permit = permit, .prefix = slice_of(parts[traffic_below(t, 4)])};
    scan.search = slice_of(parts[traffic_below(t, 4)]);
    scan.filter.after_id = slice_of(parts[traffic_below(t, 4)]);
    scan.filter.states = traffic_below(t, JOB_STATES_ALL + 1);
    bool is_selected = permit_covers(permit, job.id) && slice_begins(job.id, scan.prefix) &&
                       slice_begins(job.id, scan.search) && slice_compare(job.id, scan.filter.after_id) > 0 &&
                       (scan.filter.states & JOB_STATE_BIT(job.state)) != 0;
    expect(listed_state(&t->f, scan) == (is_selected ? job.state : NO_JOB));

    struct policy_view policy;
    bool is_declared = summary.is_rolling || job.has_timetable || lock_table_policy(t->f.table, job.id, &policy);
    scan = (struct status_scan){.filter = {.states = JOB_STATES_ALL, .only_declared = true}};
    expect(listed_state(&t->f, scan) == (is_declared ? job.state : NO_JOB));

    scan = (struct status_scan){.filter = {JOB_STATES_ALL, .problem_wall_ms = 1}};
    expect(listed_state(&t->f, scan) == (job.history.problem_wall_ms > 0 ? job.state : NO_JOB));
}

static void check_detail(struct lock_table *table)
{
    static struct job_firing firings[STATUS_RECENT];
    struct job_host hosts[STATUS_DETAILS];
    expect((job.state == JOB_PAUSED) == (job.cause.kind == CAUSE_FROZEN));
    expect((job.state == JOB_NO_HOST) == (job.cause.kind == CAUSE_NO_HOST));
    expect((job.state == JOB_STUCK) == (job.cause.kind == CAUSE_HOST_DOWN || job.cause.kind == CAUSE_OVERRUN));
    expect(job.state != JOB_FAILING || job.cause.kind != CAUSE_NONE);
    expect(job.state != JOB_STUCK || job.n_holders > 0);
    for (size_t i = 0, n = status_recent_firings(table, &summary, firings); i < n; i++) {
        expect(slice_is_present(firings[i].host) == summary.is_rolling);
        expect(i == 0 || firings[i - 1].view.record.planned_s >= firings[i].view.record.planned_s);
    }
    for (size_t i = 0, n = status_job_hosts(table, &summary, hosts); i < n; i++) {
        bool may_be_plain = summary.is_rolling && i == n - 1;
        expect(i == 0 || may_be_plain || slice_compare(hosts[i - 1].name, hosts[i].name) < 0);
    }
}

static void count_host(void *arg, struct slice host, const struct firing_view *firing)
{
    expect(host.len > 0 && firing->record.count == 1);
    ++*(size_t *)arg;
}

/* Reads the next round. Returns false if there is none. */
static bool next_round(struct lock_table *table, struct round_reader *reader)
{
    size_t n_hosts = 0;
    bool is_found = false;
    reader->on_host = count_host;
    reader->arg = &n_hosts;
    while (!reader->is_done && !is_found) {
        is_found = round_reader_step(table, reader);
    }
    reader->arg = nullptr;
    expect(n_hosts == (is_found ? reader->round.n_hosts : 0));
    return is_found;
}

static bool rounds_agree(const struct round *a, const struct round *b)
{
    return memcmp(a->counts, b->counts, sizeof a->counts) == 0 && a->n_notable == b->n_notable;
}

static void check_rounds(struct lock_table *table)
{
    struct round_reader all = {.walk.job = summary.walk.job};
    int64_t newer_s = INT64_MAX;
    for (int i = 0; i < 4 && next_round(table, &all); i++) {
        const struct round *round = &all.round;
        struct timetable_plan plan;
        expect(summary.is_rolling || !lock_table_plan(table, job.id, &plan)); /* a removed job keeps its rounds */
        expect(round->key.planned_s <= newer_s);
        newer_s = round->key.planned_s;
        expect(!summary.is_rolling || memcmp(&round->key, &job.round->key, sizeof round->key) != 0 ||
               rounds_agree(round, job.round));
        expect(round_state(round) != FIRING_SUCCEEDED ||
               round->counts[ROUND_SUCCEEDED] + round->counts[ROUND_SKIPPED] == round->n_hosts);

        char name[FIRING_NAME_BYTES];
        const struct firing_image record = {.planned_s = round->key.planned_s, .trigger = round->key.trigger};
        struct round_reader one = {.walk.job = summary.walk.job, .occurrence = firing_name(&record, name)};
        expect(next_round(table, &one) && rounds_agree(round, &one.round));

        struct round_reader rest = all;
        struct round_reader older = {.walk.job = summary.walk.job, .before = one.occurrence};
        bool has_older = next_round(table, &rest);
        expect(next_round(table, &older) == has_older);
        expect(!has_older || memcmp(&older.round.key, &rest.round.key, sizeof round->key) == 0);
    }
}

/* Checks that all views of the job agree, and returns the job's state. */
static unsigned check_job(struct traffic *t, const char *id)
{
    const struct slice prefixes[] = {slice_of("a"), slice_of("n")};
    const struct permit narrow = {.role = PERMIT_READ, .prefixes = prefixes, .n_prefixes = 2};
    const struct permit *permit = traffic_below(t, 2) == 0 ? &narrow : nullptr;
    struct fixture *f = &t->f;
    job_summary_begin(&summary, f->table, permit, slice_of(id));
    while (!job_summary_step(&summary, f->table, now_of(f))) {
    }
    unsigned state = status_of_job(f->table, &summary, now_of(f), &job) ? job.state : NO_JOB;
    unsigned listed = listed_state(f, (struct status_scan){.filter.states = JOB_STATES_ALL});
    bool is_member =
        state != NO_JOB && !summary.is_rolling && slice_is_present(participant_host(job.id, job.constraints.job));
    expect(listed == (is_member ? NO_JOB : state));
    if (listed != NO_JOB && step % 8 == 0) {
        expect(permit == nullptr || !slice_begins(job.halt.job, slice_of("job")));
        check_detail(f->table);
        check_filters(t, permit);
        check_rounds(f->table);
    }
    return state;
}

static void all_views_of_a_job_agree(void **state)
{
    (void)state;
    unsigned seen[JOB_STATES + 1] = {0};
    for (seed = 1; seed <= SEEDS; seed++) {
        struct traffic t;
        traffic_open(&t, seed);
        for (step = 1; step <= STEPS; step++) {
            traffic_step(&t);
            seen[check_job(&t, traffic_jobs[traffic_below(&t, t.n_jobs)])]++;
        }
        struct lock_table *copy = table_copy(t.f.table);
        expect_equal_digests(t.f.table, copy);
        lock_table_close(copy);
        fixture_close(&t.f);
    }
    for (size_t i = 0; i <= JOB_STATES; i++) {
        assert_true(seen[i] >= 100);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(all_views_of_a_job_agree)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
