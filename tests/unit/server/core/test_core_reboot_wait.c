/* How the table decides a request to reboot: keeping a majority of nodes up, and requests that arrive late. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/hosts.h"
#include "core/model/feature_version.h"
#include "core/model/permit.h"
#include "firings.h"

#define TURN_TTL_MS HOUR_MS

/* Each host has its own job, and has the same name as a node. */
struct turn {
    char id[32];
    uint64_t token;
};

static struct turn begin_turn(struct fixture *f, const char *host)
{
    struct turn turn;
    (void)snprintf(turn.id, sizeof turn.id, "%s@%s", host, host);
    const struct acquire_command acquire = {.schedule_id = slice_of(turn.id),
                                            .holder = slice_of(host),
                                            .idempotency_key = slice_of("k"),
                                            .has_ttl = true,
                                            .ttl_ms = TURN_TTL_MS,
                                            .has_constraints = true,
                                            .constraints = {.job = slice_of(host), .parallel = 1}};
    const struct outcome *outcome = fixture_apply(f, &(struct command){COMMAND_ACQUIRE, .acquire = acquire});
    expect_code(outcome, OUTCOME_DONE);
    turn.token = outcome->grant.token;
    return turn;
}

/* Renews the turn's grant, after checking that the table survives a snapshot. */
static struct grant_view renew(struct fixture *f, const struct turn *turn, enum grant_phase phase,
                               struct reboot_request reboot)
{
    struct lock_table *loaded = table_copy(f->table);
    expect_equal_digests(f->table, loaded);
    lock_table_close(f->table);
    f->table = loaded;
    const struct renew_command renewal = {slice_of(turn->id), turn->token, .phase = phase, .reboot = reboot};
    const struct outcome *outcome = fixture_apply(f, &(struct command){COMMAND_RENEW, .renew = renewal});
    expect_code(outcome, OUTCOME_DONE);
    return outcome->grant;
}

/* `states` has '+' for each of the nodes a, b, … that is up, and '-' for one that is not. */
static struct grant_view ask(struct fixture *f, const struct turn *turn, uint64_t sequence, const char *states)
{
    static const char *const nodes[] = {"a", "b", "c", "d", "e"};
    struct voter_fact voters[5];
    size_t n = 0;
    for (; states[n] != 0; n++) {
        voters[n] = (struct voter_fact){slice_of(nodes[n]), states[n] == '+'};
    }
    return renew(
        f, turn, PHASE_REBOOTING,
        (struct reboot_request){sequence, .ttl_ms = sequence != 0 ? MINUTE_MS : 0, .voters = voters, .n_voters = n});
}

static void expect_wait(struct grant_view grant, enum reboot_obstacle_kind kind, const char *name)
{
    assert_true(grant.awaits_locks);
    assert_int_equal(grant.phase, PHASE_WAITING_TO_REBOOT);
    assert_int_equal(grant.reboot_obstacle.kind, kind);
    expect_text(grant.reboot_obstacle.name, name);
}

static void a_host_waits_only_if_that_keeps_the_majority(void **state)
{
    (void)state;
    static const struct {
        const char *host;
        const char *states;
        bool waits;
    } cases[] = {{"a", "+", false},   {"a", "++", false},    {"a", "+++", false},
                 {"a", "++-", true},  {"c", "++-", false},   {"web", "++-", false},
                 {"a", "+++-", true}, {"a", "++++-", false}, {"a", "+++--", true}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        for (uint64_t sequence = 0; sequence <= 1; sequence++) {
            struct fixture f;
            firings_open(&f);
            const struct turn turn = begin_turn(&f, cases[i].host);
            assert_int_equal(ask(&f, &turn, sequence, cases[i].states).awaits_locks, cases[i].waits);
            assert_int_equal(slice_is_present(lock_table_host_awaiting_majority(f.table)), cases[i].waits);
            fixture_close(&f);
        }
    }
}

static void a_node_counts_as_gone_from_the_permission_until_it_is_back(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    const struct turn a = begin_turn(&f, "a");
    const struct turn b = begin_turn(&f, "b");
    assert_false(ask(&f, &a, 1, "+++").awaits_locks);
    expect_wait(ask(&f, &b, 1, "+++"), REBOOT_AWAITS_REBOOTING_NODE, "a");
    (void)renew(&f, &a, PHASE_VERIFYING, (struct reboot_request){0});
    expect_wait(ask(&f, &b, 2, "-++"), REBOOT_AWAITS_REBOOTING_NODE, "a");
    expect_wait(ask(&f, &b, 3, "++-"), REBOOT_AWAITS_MISSING_NODE, "c");
    assert_false(ask(&f, &b, 4, "+++").awaits_locks);
    fixture_close(&f);
}

static void put_node(struct fixture *f, const char *name, const char *boot_id)
{
    const struct command put = {COMMAND_PUT_NODE, .put_node = {slice_of(name), slice_of(boot_id)}};
    expect_code(fixture_apply(f, &put), OUTCOME_DONE);
}

static void put_agent(struct fixture *f, const char *host, const char *boot_id)
{
    const struct agent_report report = {.version = slice_of("1"),
                                        .forget_after_ms = HOUR_MS,
                                        .jobs = slice_of(""),
                                        .cannot_start = slice_of(""),
                                        .boot_id = slice_of(boot_id)};
    const struct heartbeat_command heartbeat = {.host = slice_of(host), .agent = slice_of("main"), .report = report};
    expect_code(fixture_apply(f, &(struct command){COMMAND_HEARTBEAT, .heartbeat = heartbeat}), OUTCOME_DONE);
}

/* The machine db has the node a, and a container with an agent of its own. */
static void open_with_container(struct fixture *f, uint32_t rules_version)
{
    firings_open_under(f, rules_version, (struct timetable_definition){0});
    put_node(f, "a", "x");
    put_agent(f, "db", "x");
    put_agent(f, "container", "x");
    assert_false(slice_is_present(lock_table_node_host(f->table, slice_of("a"))));
}

static void from_version_8_a_node_counts_on_every_host_with_its_boot_id(void **state)
{
    (void)state;
    static const char *const hosts[] = {"db", "container"};
    for (uint32_t version = 7; version <= 8; version++) {
        for (size_t i = 0; i < _Countof(hosts); i++) {
            struct fixture f;
            open_with_container(&f, version);
            const struct turn turn = begin_turn(&f, hosts[i]);
            assert_int_equal(ask(&f, &turn, 1, "++-").awaits_locks, version == 8);
            assert_false(ask(&f, &turn, 2, "+++").awaits_locks);
            fixture_close(&f);
        }
    }
}

static void a_node_counts_as_gone_while_any_host_with_its_boot_id_reboots(void **state)
{
    (void)state;
    struct fixture f;
    open_with_container(&f, rules_version_newest());
    const struct turn db = begin_turn(&f, "db");
    const struct turn b = begin_turn(&f, "b");
    assert_false(ask(&f, &db, 1, "+++").awaits_locks);
    expect_wait(ask(&f, &b, 1, "+++"), REBOOT_AWAITS_REBOOTING_NODE, "a");
    expect_wait(ask(&f, &b, 2, "-++"), REBOOT_AWAITS_REBOOTING_NODE, "a");
    (void)renew(&f, &db, PHASE_VERIFYING, (struct reboot_request){0});
    assert_false(ask(&f, &b, 3, "+++").awaits_locks);
    fixture_close(&f);
}

/* Matched by boot id alone, each of these hosts would run all three nodes, and could never keep the majority. */
static void containers_with_the_names_of_nodes_still_wait(void **state)
{
    (void)state;
    static const char *const names[] = {"a", "b", "c"};
    struct fixture f;
    firings_open(&f);
    for (size_t i = 0; i < _Countof(names); i++) {
        put_node(&f, names[i], "x");
        put_agent(&f, names[i], "x");
    }
    const struct turn a = begin_turn(&f, "a");
    expect_wait(ask(&f, &a, 1, "++-"), REBOOT_AWAITS_MISSING_NODE, "c");
    assert_false(ask(&f, &a, 2, "+++").awaits_locks);
    fixture_close(&f);
}

static void only_a_newer_request_changes_a_permitted_reboot(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    const struct turn a = begin_turn(&f, "a");
    assert_int_equal(ask(&f, &a, 2, "+++").remaining_ms, MINUTE_MS);
    assert_int_equal(ask(&f, &a, 1, "++-").phase, PHASE_REBOOTING);
    assert_true(ask(&f, &a, 1, "+++").awaits_locks);
    assert_false(ask(&f, &a, 2, "++-").awaits_locks);
    assert_int_equal(renew(&f, &a, PHASE_NONE, (struct reboot_request){0}).ttl_ms, MINUTE_MS);
    expect_wait(ask(&f, &a, 3, "++-"), REBOOT_AWAITS_MISSING_NODE, "c");
    const struct grant_view late = ask(&f, &a, 2, "+++");
    expect_wait(late, REBOOT_AWAITS_MISSING_NODE, "c");
    assert_int_equal(late.ttl_ms, TURN_TTL_MS);
    fixture_close(&f);
}

static void without_a_sequence_a_grant_neither_shrinks_nor_goes_back(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    const struct turn a = begin_turn(&f, "a");
    assert_int_equal(ask(&f, &a, 0, "+++").remaining_ms, TURN_TTL_MS);
    const struct grant_view repeated = ask(&f, &a, 0, "++-");
    assert_true(repeated.awaits_locks);
    assert_int_equal(repeated.phase, PHASE_REBOOTING);
    fixture_close(&f);
}

static void a_repeated_request_gets_no_permission_that_the_first_did_not(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    const struct turn a = begin_turn(&f, "a");
    expect_wait(ask(&f, &a, 1, "++-"), REBOOT_AWAITS_MISSING_NODE, "c");
    expect_wait(ask(&f, &a, 1, "+++"), REBOOT_AWAITS_MISSING_NODE, "c");
    (void)fixture_grant(&f, (struct ask){.id = "backup", .holder = "a", .ttl_ms = MINUTE_MS});
    assert_int_equal(ask(&f, &a, 2, "+++").phase, PHASE_REBOOTING);
    const struct grant_view repeated = ask(&f, &a, 2, "+++");
    assert_true(repeated.awaits_locks);
    expect_text(repeated.reboot_obstacle.name, "backup");
    fixture_close(&f);
}

static void a_token_sees_only_an_awaited_job_in_its_scope(void **state)
{
    (void)state;
    const struct slice prefix = slice_of("web.");
    const struct permit permit = {.prefixes = &prefix, .n_prefixes = 1};
    const struct reboot_obstacle own = {REBOOT_AWAITS_JOB, slice_of("web.backup")};
    const struct reboot_obstacle foreign = {REBOOT_AWAITS_JOB, slice_of("db.backup")};
    expect_text(permit_view_obstacle(&permit, own).name, "web.backup");
    expect_text(permit_view_obstacle(&permit, foreign).name, nullptr);
}

static void a_planned_pause_holds_a_reboot_without_an_agreed_clock(void **state)
{
    (void)state;
    struct fixture f;
    firings_open(&f);
    const struct turn a = begin_turn(&f, "a");
    const struct put_freeze_command plan = {slice_of("a"), slice_of("ops"), slice_of("why"), MINUTE_MS, T0_S};
    expect_code(fixture_apply(&f, &(struct command){COMMAND_PUT_FREEZE, .put_freeze = plan}), OUTCOME_DONE);
    f.wall_is_agreed = false;
    firings_at(&f, 10);
    expect_wait(ask(&f, &a, 1, "+++"), REBOOT_AWAITS_PAUSE, "a");
    firings_at(&f, 60);
    assert_false(ask(&f, &a, 2, "+++").awaits_locks);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_host_waits_only_if_that_keeps_the_majority),
        cmocka_unit_test(a_node_counts_as_gone_from_the_permission_until_it_is_back),
        cmocka_unit_test(from_version_8_a_node_counts_on_every_host_with_its_boot_id),
        cmocka_unit_test(a_node_counts_as_gone_while_any_host_with_its_boot_id_reboots),
        cmocka_unit_test(containers_with_the_names_of_nodes_still_wait),
        cmocka_unit_test(only_a_newer_request_changes_a_permitted_reboot),
        cmocka_unit_test(without_a_sequence_a_grant_neither_shrinks_nor_goes_back),
        cmocka_unit_test(a_repeated_request_gets_no_permission_that_the_first_did_not),
        cmocka_unit_test(a_token_sees_only_an_awaited_job_in_its_scope),
        cmocka_unit_test(a_planned_pause_holds_a_reboot_without_an_agreed_clock),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
