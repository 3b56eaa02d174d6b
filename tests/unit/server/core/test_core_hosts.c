/* Agents and drains at their limits, and the declarers that follow them. The reference model covers the other rules. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/hosts.h"
#include "firings.h"
#include "specimen.h"

static struct command heartbeat_of(const char *host, const char *jobs)
{
    return (struct command){.kind = COMMAND_HEARTBEAT,
                            .heartbeat = {.host = slice_of(host),
                                          .agent = slice_of("a"),
                                          .report = {.version = slice_of("1"),
                                                     .forget_after_ms = 1000,
                                                     .jobs = slice_of(jobs),
                                                     .cannot_start = slice_of("")}}};
}

static struct fleet_notes beat(struct fixture *f, const char *host, const char *jobs, bool is_stopping)
{
    struct command command = heartbeat_of(host, jobs);
    command.heartbeat.is_stopping = is_stopping;
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
    return f->outcome.fleet;
}

/* Applies the command in the current entry, without the fixture's checks of the whole table. */
static enum outcome_code apply_bare(struct fixture *f, struct command command)
{
    lock_table_apply(f->table, &f->context, &command, &f->outcome);
    return f->outcome.code;
}

static struct declaration every_s(uint64_t s, bool keeps_existing)
{
    return (struct declaration){.definition = every((struct timetable_definition){.every_ms = s * 1000}),
                                .keeps_existing = keeps_existing};
}

static const char *name_of(char name[16], unsigned number)
{
    (void)snprintf(name, 16, "h%05u", number);
    return name;
}

static void a_forgotten_canary_gives_way_to_the_remaining_agents(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    uint64_t epoch = beat(&f, "stable", "job\n", false).declare_epoch;
    expect_code(firings_put(&f, "stable", every_s(60, false)), OUTCOME_DONE);
    (void)beat(&f, "canary", "job\n", false);
    assert_int_equal(firings_put(&f, "canary", every_s(30, false))->notes.n_conflicts, 1);
    (void)beat(&f, "canary", "job\n", true);
    assert_int_equal(firings_put(&f, "stable", every_s(60, true))->notes.declaration, DECLARATION_DIFFERS);
    assert_int_equal(beat(&f, "stable", "job\n", false).declare_epoch, epoch);
    expect_code(fixture_apply(&f, &(struct command){.kind = COMMAND_FORGET_HOST, .forget_host = {slice_of("canary")}}),
                OUTCOME_DONE);
    assert_int_not_equal(beat(&f, "stable", "job\n", false).declare_epoch, epoch);
    assert_int_equal(firings_put(&f, "stable", every_s(60, true))->notes.declaration, DECLARATION_DECLARED);
    fixture_close(&f);
}

static void a_withdrawn_canary_gives_way_although_its_predecessor_is_remembered(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    uint64_t epoch = beat(&f, "stable", "job\n", false).declare_epoch;
    expect_code(firings_put(&f, "stable", every_s(60, false)), OUTCOME_DONE);
    (void)beat(&f, "replaced", "job\n", false);
    expect_code(firings_put(&f, "replaced", every_s(30, false)), OUTCOME_DONE);
    (void)beat(&f, "replaced", "job\n", true);
    (void)beat(&f, "canary", "job\n", false);
    expect_code(firings_put(&f, "canary", every_s(30, false)), OUTCOME_DONE);
    assert_false(firings_delete(&f, "canary", false)->is_timetable_gone);
    assert_int_not_equal(beat(&f, "stable", "job\n", false).declare_epoch, epoch);
    assert_int_equal(firings_put(&f, "stable", every_s(60, true))->notes.declaration, DECLARATION_DECLARED);
    fixture_close(&f);
}

static void a_timetable_stays_until_the_last_of_many_hosts_withdraws(void **state)
{
    (void)state;
    char name[16];
    for (unsigned over = 0; over <= 1; over++) {
        unsigned n = LIMIT_DECLARERS + LIMIT_UNLISTED + over;
        struct fixture f;
        firings_open(&f);
        for (unsigned i = 0; i < n; i++) {
            assert_false(firings_put(&f, name_of(name, i), every_s(60, false))->repeated);
        }
        assert_true(firings_put(&f, name, every_s(60, false))->repeated);
        for (unsigned i = 0; i < n; i++) {
            assert_int_equal(firings_delete(&f, name_of(name, i), false)->is_timetable_gone, i == n - 1 && over == 0);
        }
        fixture_close(&f);
    }
}

static void an_unlisted_host_follows_presence_once_it_has_an_agent(void **state)
{
    (void)state;
    struct fixture f;
    char name[16];
    firings_open(&f);
    /* The job has had an agent before, so the agent below makes no host a former declarer. */
    (void)beat(&f, name_of(name, 0), "job\n", false);
    expect_code(firings_put(&f, name, every_s(60, false)), OUTCOME_DONE);
    (void)beat(&f, name, "job\n", true);
    for (unsigned i = 0; i <= LIMIT_DECLARERS; i++) {
        expect_code(firings_put(&f, name_of(name, i), every_s(60, false)), OUTCOME_DONE);
    }
    (void)beat(&f, name, "job\n", false);
    assert_false(firings_put(&f, name, every_s(60, true))->repeated);
    assert_true(firings_put(&f, name, every_s(60, true))->repeated);
    (void)beat(&f, name, "job\n", true);
    for (unsigned i = 0; i < LIMIT_DECLARERS; i++) {
        assert_int_equal(firings_delete(&f, name_of(name, i), false)->is_timetable_gone, i == LIMIT_DECLARERS - 1);
    }
    fixture_close(&f);
}

static void agents_and_drains_are_bounded(void **state)
{
    (void)state;
    struct fixture f;
    char name[16];
    firings_open(&f);
    for (unsigned i = 0; i <= LIMIT_AGENTS; i++) {
        assert_int_equal(apply_bare(&f, heartbeat_of(name_of(name, i), "job\n")),
                         i < LIMIT_AGENTS ? OUTCOME_DONE : OUTCOME_CAPACITY);
    }
    assert_string_equal(f.outcome.field, "agents");
    for (unsigned i = 0; i <= LIMIT_DRAINS; i++) {
        const struct command drain = {.kind = COMMAND_PUT_DRAIN,
                                      .put_drain = {slice_of(name_of(name, i)), slice_of("ops"), slice_of("why"), 0}};
        assert_int_equal(apply_bare(&f, drain), i < LIMIT_DRAINS ? OUTCOME_DONE : OUTCOME_CAPACITY);
    }
    struct lock_table *copy = table_copy(f.table);
    expect_equal_digests(f.table, copy);
    lock_table_close(copy);
    fixture_close(&f);
}

static void the_agents_of_a_host_are_bounded(void **state)
{
    (void)state;
    struct fixture f;
    char name[16];
    firings_open(&f);
    for (unsigned i = 0; i <= LIMIT_HOST_AGENTS; i++) {
        struct command command = heartbeat_of("host", "job\n");
        command.heartbeat.agent = slice_of(name_of(name, i));
        assert_int_equal(apply_bare(&f, command), i < LIMIT_HOST_AGENTS ? OUTCOME_DONE : OUTCOME_CAPACITY);
    }
    assert_string_equal(f.outcome.field, "host_agents");
    fixture_close(&f);
}

static void listed_jobs_are_bounded(void **state)
{
    (void)state;
    struct fixture f;
    struct buffer jobs;
    char name[16];
    firings_open(&f);
    buffer_init(&jobs);
    for (unsigned i = 0; i < LIMIT_LISTED_JOBS / LIMIT_AGENT_JOBS; i++) {
        buffer_clear(&jobs);
        for (unsigned j = 0; j < LIMIT_AGENT_JOBS; j++) {
            buffer_printf(&jobs, "%02u%04u\n", i, j);
        }
        struct command command = heartbeat_of(name_of(name, i), "");
        command.heartbeat.report.jobs = buffer_slice(&jobs);
        assert_int_equal(apply_bare(&f, command), OUTCOME_DONE);
    }
    assert_int_equal(apply_bare(&f, heartbeat_of("new", "job\n")), OUTCOME_CAPACITY);
    assert_string_equal(f.outcome.field, "jobs");
    /* The agent's old job list makes room for the new one. */
    assert_int_equal(apply_bare(&f, heartbeat_of(name, "job\n")), OUTCOME_DONE);
    buffer_close(&jobs);
    fixture_close(&f);
}

static void a_snapshot_keeps_what_is_forgotten_meanwhile(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    (void)beat(&f, "h1", "job\n", false);
    struct lock_table *before = table_copy(f.table);
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(f.table);
    (void)beat(&f, "h1", "other\n", true);
    expect_code(fixture_apply(&f, &(struct command){.kind = COMMAND_FORGET_HOST, .forget_host = {slice_of("h1")}}),
                OUTCOME_DONE);
    struct lock_table *loaded = table_load(snapshot);
    lock_table_release_snapshot(f.table, snapshot);
    expect_equal_digests(before, loaded);
    lock_table_close(before);
    lock_table_close(loaded);
    fixture_close(&f);
}

static void join(struct fixture *f, const char *job, const char *host)
{
    char id[32];
    (void)snprintf(id, sizeof id, "%s@%s", job, host);
    struct command command = firings_put_command(f, host, every_s(DAY_S, false));
    command.put_timetable.schedule_id = slice_of(id);
    command.put_timetable.has_constraints = true;
    command.put_timetable.constraints = (struct constraints){.job = slice_of(job), .parallel = 1};
    assert_int_equal(apply_bare(f, command), OUTCOME_DONE);
}

/* Two agents list the first 600 participants, and no agent lists the other 600. */
static void a_host_is_forgotten_in_portions(void **state)
{
    (void)state;
    static const struct {
        uint64_t agents;
        uint64_t timetables;
        bool has_more;
    } portions[] = {{1, 2400, true}, {1, 1900, true}, {0, 1300, true}, {0, 1200, false}};
    struct fixture f;
    struct buffer jobs;
    char name[16];
    firings_open(&f);
    buffer_init(&jobs);
    for (unsigned i = 0; i < 1200; i++) {
        join(&f, name_of(name, i), "gone");
        join(&f, name, "other");
        if (i < 600) {
            buffer_printf(&jobs, "%s@gone\n", name);
        }
    }
    for (unsigned i = 0; i < 2; i++) {
        struct command command = heartbeat_of("gone", "");
        command.heartbeat.agent = slice_of(name_of(name, i));
        command.heartbeat.report.jobs = buffer_slice(&jobs);
        command.heartbeat.is_stopping = true;
        assert_int_equal(apply_bare(&f, command), OUTCOME_DONE);
    }
    for (size_t i = 0; i < _Countof(portions); i++) {
        const struct command forget = {.kind = COMMAND_FORGET_HOST, .forget_host = {slice_of("gone")}};
        assert_int_equal(apply_bare(&f, forget), OUTCOME_DONE);
        lock_table_check(f.table);
        assert_int_equal(f.outcome.fleet.has_more, portions[i].has_more);
        assert_int_equal(fixture_count(&f).agents, portions[i].agents);
        assert_int_equal(fixture_count(&f).timetables, portions[i].timetables);
    }
    buffer_close(&jobs);
    fixture_close(&f);
}

static void declare_many(struct fixture *f, unsigned n)
{
    char name[16];
    for (unsigned i = 0; i < n; i++) {
        expect_code(firings_put(f, name_of(name, i), every_s(DAY_S, false)), OUTCOME_DONE);
    }
}

static void an_author_is_listed_although_no_more_hosts_can_be_remembered(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    declare_many(&f, LIMIT_DECLARERS + LIMIT_UNLISTED + 1);
    assert_int_equal(firings_put(&f, "author", every_s(30, false))->notes.declaration, DECLARATION_DECLARED);
    assert_true(firings_put(&f, "author", every_s(30, false))->repeated);
    fixture_close(&f);
}

static void a_stale_unlisted_host_is_recorded_again(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    declare_many(&f, LIMIT_DECLARERS);
    assert_false(firings_put(&f, "unlisted", every_s(DAY_S, false))->repeated);
    for (int64_t day = 1; day < 20; day++) {
        firings_tick_at(&f, day * DAY_S);
        declare_many(&f, LIMIT_DECLARERS);
    }
    assert_false(firings_put(&f, "unlisted", every_s(DAY_S, false))->repeated);
    assert_true(firings_put(&f, "unlisted", every_s(DAY_S, false))->repeated);
    fixture_close(&f);
}

static void an_unlisted_host_is_recorded_under_any_wall_clock(void **state)
{
    (void)state;
    struct fixture f;
    for (int64_t is_late = 0; is_late <= 1; is_late++) {
        firings_open(&f);
        const struct command put = firings_put_command(&f, "unlisted", every_s(DAY_S, false));
        f.wall_ahead_ms = is_late * (INT64_MAX / 8);
        for (unsigned i = 0; i < LIMIT_DECLARERS; i++) {
            char name[16];
            struct command listed = put;
            listed.put_timetable.holder = slice_of(name_of(name, i));
            expect_code(fixture_apply(&f, &listed), OUTCOME_DONE);
        }
        assert_false(fixture_apply(&f, &put)->repeated);
        assert_true(fixture_apply(&f, &put)->repeated);
        fixture_close(&f);
    }
}

static void a_time_out_ignores_an_impossible_last_heartbeat(void **state)
{
    (void)state;
    struct fixture f;
    struct agent_view agent;
    firings_open(&f);
    (void)beat(&f, "h1", "job\n", false);
    (void)apply_bare(&f, (struct command){COMMAND_AGENT_TIMEOUT, .agent_timeout = {slice_of("h1"), slice_of("a"),
                                                                                   .last_seen_wall_ms = INT64_MAX}});
    assert_int_equal(lock_table_job_agents(f.table, slice_of("job"), 1, &agent), 1);
    assert_int_equal(agent.image->state, AGENT_DOWN);
    assert_int_equal(agent.image->seen_wall_ms, firings_wall_ms(&f));
    fixture_close(&f);
}

static void an_agent_finds_no_trigger_of_another_job(void **state)
{
    (void)state;
    struct fixture f;
    struct host_view host;
    struct timetable_view view;
    firings_open_with(&f, MINUTELY);
    expect_code(firings_trigger(&f, "key"), OUTCOME_DONE);
    (void)beat(&f, "h2", "a\nz\n", false);
    assert_true(lock_table_host(f.table, slice_of("h2"), &host));
    assert_false(lock_table_next_triggered_job(f.table, host.agents[0].jobs, slice_of(nullptr), &view));
    fixture_close(&f);
}

static void a_drain_ends_with_the_last_portion_and_feature_version_5_has_only_one(void **state)
{
    (void)state;
    const struct command drain = {COMMAND_PUT_DRAIN,
                                  .put_drain = {slice_of("gone"), slice_of("ops"), slice_of("why"), 0}};
    const struct command forget = {COMMAND_FORGET_HOST, .forget_host = {slice_of("gone")}};
    const struct ask ask = {.holder = "gone", .ttl_ms = MINUTE_MS};
    for (uint32_t version = RULES_VERSION_FLEET; version <= RULES_VERSION_HOST_PORTIONS; version++) {
        struct fixture f;
        char name[16];
        firings_open_under(&f, version, MINUTELY);
        for (unsigned i = 0; i < 501; i++) {
            join(&f, name_of(name, i), "gone");
        }
        expect_code(fixture_apply(&f, &drain), OUTCOME_DONE);
        if (version == RULES_VERSION_HOST_PORTIONS) {
            assert_true(fixture_apply(&f, &forget)->fleet.has_more);
        }
        expect_code(fixture_acquire(&f, ask), OUTCOME_DRAINED);
        assert_false(fixture_apply(&f, &forget)->fleet.has_more);
        expect_code(fixture_acquire(&f, ask), OUTCOME_DONE);
        fixture_close(&f);
    }
}

/* ---- from scripts to agents ---- */

static void declare_by_script_and_then_by_agent(struct fixture *f, uint32_t version)
{
    firings_open_version(f, version);
    expect_code(firings_put(f, "script", every_s(60, false)), OUTCOME_DONE);
    (void)beat(f, "agent", "job\n", false);
    expect_code(firings_put(f, "agent", every_s(60, false)), OUTCOME_DONE);
}

static void upgrade(struct fixture *f, uint32_t version)
{
    expect_code(fixture_apply(f, &(struct command){COMMAND_RULES, .rules.version = version}), OUTCOME_DONE);
}

static void the_first_declaration_of_an_agent_after_the_upgrade_needs_a_log_entry(void **state)
{
    (void)state;
    struct fixture f;
    struct outcome outcome = {0};
    declare_by_script_and_then_by_agent(&f, RULES_VERSION_FORMER_DECLARERS - 1);
    const struct command put = firings_put_command(&f, "agent", every_s(60, false));
    assert_true(lock_table_put_is_unchanged(f.table, &put.put_timetable, firings_wall_ms(&f), &outcome));
    upgrade(&f, RULES_VERSION_FORMER_DECLARERS);
    assert_false(lock_table_put_is_unchanged(f.table, &put.put_timetable, firings_wall_ms(&f), &outcome));
    assert_false(fixture_apply(&f, &put)->repeated);
    assert_true(lock_table_put_is_unchanged(f.table, &put.put_timetable, firings_wall_ms(&f), &outcome));
    fixture_close(&f);
}

static void a_script_keeps_the_timetable_if_the_first_agent_came_before_the_upgrade(void **state)
{
    (void)state;
    for (uint32_t version = RULES_VERSION_FORMER_DECLARERS - 1; version <= RULES_VERSION_FORMER_DECLARERS; version++) {
        struct fixture f;
        declare_by_script_and_then_by_agent(&f, version);
        upgrade(&f, rules_version_newest());
        expect_code(firings_put(&f, "agent", every_s(60, false)), OUTCOME_DONE);
        assert_int_equal(firings_delete(&f, "agent", false)->is_timetable_gone,
                         version == RULES_VERSION_FORMER_DECLARERS);
        fixture_close(&f);
    }
}

static void a_former_declarer_loads_only_as_a_script_of_a_job_that_has_had_an_agent(void **state)
{
    (void)state;
    static struct specimen specimen;
    struct digest128 digest;
    struct timetable_image *timetable = &specimen.image.timetable;
    declare_by_script_and_then_by_agent(&specimen.f, rules_version_newest());
    specimen_take(&specimen);
    struct declarer_image declarers[] = {timetable->declarers[0], timetable->declarers[1]};
    timetable->declarers = declarers;
    assert_true(declarers[0].is_former);
    assert_int_equal(specimen_load(&specimen, &digest), ERROR_NONE);
    declarers[0].is_agent = true;
    assert_int_equal(specimen_load(&specimen, &digest), ERROR_CORRUPT);
    declarers[0].is_agent = false;
    timetable->has_had_agent = false;
    assert_int_equal(specimen_load(&specimen, &digest), ERROR_CORRUPT);
    specimen_close(&specimen);
}

/* ---- outdated hosts ---- */

/* The old host gets the firing at 0, and then a new host changes the times. If it does so with an acquire for the same
 * firing, that firing shows that the new times are served. Then the old host can't bring its own times back. */
static void in_version_11_the_firing_of_a_change_counts_although_it_started_earlier(void **state)
{
    (void)state;
    const struct declaration changed = every_s(120, false);
    for (int is_acquire = 0; is_acquire <= 1; is_acquire++) {
        struct fixture f;
        firings_open_version(&f, RULES_VERSION_OUTDATED_HOSTS);
        expect_code(firings_put(&f, "old", every_s(60, false)), OUTCOME_DONE);
        firings_tick_at(&f, 1);
        (void)firings_grant(&f, (struct firing_ask){.holder = "old"});
        firings_at(&f, 5);
        const struct outcome *outcome =
            is_acquire ? firings_acquire(&f, (struct firing_ask){.holder = "new", .declaration = &changed})
                       : firings_put(&f, "new", changed);
        assert_int_equal(outcome->notes.declaration, DECLARATION_DECLARED);
        assert_int_equal(firings_put(&f, "old", every_s(60, false))->notes.declaration,
                         is_acquire ? DECLARATION_DIFFERS : DECLARATION_DECLARED);
        fixture_close(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_forgotten_canary_gives_way_to_the_remaining_agents),
        cmocka_unit_test(a_withdrawn_canary_gives_way_although_its_predecessor_is_remembered),
        cmocka_unit_test(a_timetable_stays_until_the_last_of_many_hosts_withdraws),
        cmocka_unit_test(an_unlisted_host_follows_presence_once_it_has_an_agent),
        cmocka_unit_test(agents_and_drains_are_bounded),
        cmocka_unit_test(the_agents_of_a_host_are_bounded),
        cmocka_unit_test(listed_jobs_are_bounded),
        cmocka_unit_test(a_host_is_forgotten_in_portions),
        cmocka_unit_test(a_snapshot_keeps_what_is_forgotten_meanwhile),
        cmocka_unit_test(an_author_is_listed_although_no_more_hosts_can_be_remembered),
        cmocka_unit_test(a_stale_unlisted_host_is_recorded_again),
        cmocka_unit_test(an_unlisted_host_is_recorded_under_any_wall_clock),
        cmocka_unit_test(a_time_out_ignores_an_impossible_last_heartbeat),
        cmocka_unit_test(an_agent_finds_no_trigger_of_another_job),
        cmocka_unit_test(a_drain_ends_with_the_last_portion_and_feature_version_5_has_only_one),
        cmocka_unit_test(the_first_declaration_of_an_agent_after_the_upgrade_needs_a_log_entry),
        cmocka_unit_test(a_script_keeps_the_timetable_if_the_first_agent_came_before_the_upgrade),
        cmocka_unit_test(a_former_declarer_loads_only_as_a_script_of_a_job_that_has_had_an_agent),
        cmocka_unit_test(in_version_11_the_firing_of_a_change_counts_although_it_started_earlier),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
