/* Timetables in the service: what reaches the replica, and what is counted and logged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "auth/tokens.h"
#include "base/limits.h"
#include "service_rig.h"

#define NEW_ACQUIRE                                                                                                    \
    "{\"holder\": \"h\", \"ttl_ms\": 60000, \"provisional\": true, \"standby\": true, \"timetable\": {\"cron\": "      \
    "\"@every 1m\"}}"

static const struct command *proposed(struct rig *rig, struct exchange *exchange, const char *method, const char *path,
                                      const char *body)
{
    rig_ask(rig, exchange, method, path, body);
    assert_int_equal(rig->replica.n_operations, 1);
    return &rig->replica.operations[0]->command;
}

static void drop(struct rig *rig, struct exchange *exchange)
{
    fake_replica_decide(&rig->replica, OPERATION_NO_LEADER, nullptr);
    exchange_close(exchange);
}

static void an_acquire_carries_its_timetable(void **state)
{
    (void)state;
    struct rig rig;
    struct exchange exchange;
    rig_open(&rig, LIMIT_REQUESTS);
    const struct acquire_command *acquire = &proposed(&rig, &exchange, "POST", "/locks/a", NEW_ACQUIRE)->acquire;
    assert_true(acquire->is_provisional && acquire->is_standby);
    assert_int_equal(acquire->declaration->definition.every_ms, 60000);
    drop(&rig, &exchange);
    rig_close(&rig);
}

static void a_normalized_timetable_keeps_its_dst_marker(void **state)
{
    (void)state;
    struct rig rig;
    struct exchange exchange;
    rig_open(&rig, LIMIT_REQUESTS);
    const struct command *command =
        proposed(&rig, &exchange, "PUT", "/schedules/a/timetable", "{\"cron\": \"TZ=UTC  DST=cron\\t* 2 * * *\"}");
    assert_true(slice_equal(command->put_timetable.declaration.definition.cron, slice_of("DST=cron * 2 * * *")));
    drop(&rig, &exchange);
    rig_close(&rig);
}

/* The replica at once refuses a command that needs a higher feature version, even if the upgrade only waits for a
 * leader. The error must then name the missing majority. */
static void a_node_without_a_leader_names_the_majority(void **state)
{
    (void)state;
    struct rig rig;
    struct exchange exchange;
    rig_open(&rig, LIMIT_REQUESTS);
    rig.replica.status = (struct replica_status){.role = REPLICA_CANDIDATE};
    (void)proposed(&rig, &exchange, "POST", "/locks/a", "{\"holder\": \"h\", \"release\": false}");
    fake_replica_decide(&rig.replica, OPERATION_NOT_READY, nullptr);
    assert_true(exchange_body_has(&exchange, "\"no_leader\"") && exchange_body_has(&exchange, "majority"));
    exchange_close(&exchange);
    rig_close(&rig);
}

static void the_query_is_copied_into_the_command(void **state)
{
    (void)state;
    struct rig rig;
    struct exchange exchange;
    rig_open(&rig, LIMIT_REQUESTS);
    const struct command *command = proposed(&rig, &exchange, "DELETE", "/locks/a?token=1&message=kept", "");
    assert_ptr_not_equal(command->release.report.message.base, exchange.query[1].value.base);
    drop(&rig, &exchange);
    command = proposed(&rig, &exchange, "DELETE", "/schedules/a/timetable?holder=kept", "");
    assert_ptr_not_equal(command->delete_timetable.holder.base, exchange.query[0].value.base);
    assert_false(command->delete_timetable.is_admin);
    drop(&rig, &exchange);
    command = proposed(&rig, &exchange, "DELETE", "/schedules/a/halt?holder=kept", "");
    assert_true(slice_equal(command->resume.host, slice_of("kept")));
    assert_ptr_not_equal(command->resume.host.base, exchange.query[0].value.base);
    drop(&rig, &exchange);
    rig_close(&rig);
}

static void without_tokens_a_host_is_no_admin(void **state)
{
    (void)state;
    static const struct {
        const char *body;
        bool is_admin;
    } cases[] = {
        {"{\"every_ms\": 1000}", true},
        {"{\"every_ms\": 1000, \"holder\": \"h\"}", false},
        {"{\"every_ms\": 1000, \"holder\": \"h\", \"enforced\": false}", true},
    };
    struct rig rig;
    rig_open(&rig, LIMIT_REQUESTS);
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct exchange exchange;
        const struct command *command = proposed(&rig, &exchange, "PUT", "/schedules/a/timetable", cases[i].body);
        assert_int_equal(command->put_timetable.declaration.is_admin, cases[i].is_admin);
        drop(&rig, &exchange);
    }
    rig_close(&rig);
}

static void miss_of(struct rig *rig, const char *schedule, uint64_t index)
{
    const struct event event = {
        .kind = EVENT_MISSED,
        .index = index,
        .firing.view = {.schedule_id = slice_of(schedule),
                        .record = {.count = 2, .state = FIRING_MISSED, .reason = FIRING_REASON_FROZEN}},
    };
    service_record_event(rig->service, &event);
}

static void miss(struct rig *rig, uint64_t index)
{
    char schedule[32];
    (void)snprintf(schedule, sizeof schedule, "a.job-%u.", (unsigned)index);
    miss_of(rig, schedule, index);
}

static void become(struct rig *rig, enum replica_role role, bool caught_up)
{
    rig->replica.status.role = role;
    rig->replica.status.caught_up = caught_up;
    service_look_again(rig->service);
}

static void only_a_leader_that_has_caught_up_counts_misses(void **state)
{
    (void)state;
    struct rig rig;
    struct exchange exchange;
    rig_open(&rig, LIMIT_REQUESTS);
    become(&rig, REPLICA_FOLLOWER, true);
    miss(&rig, 1);
    become(&rig, REPLICA_LEADER, false);
    miss(&rig, 2);
    assert_false(fake_loop_logged(&rig.world, "firing missed"));
    become(&rig, REPLICA_LEADER, true);
    miss(&rig, 3);
    assert_true(fake_loop_logged(&rig.world, "job-3."));
    rig_ask(&rig, &exchange, "GET", "/metrics", "");
    assert_true(exchange_body_has(&exchange, "\nbaton_firings_missed_total{reason=\"frozen\"} 2\n"));
    exchange_close(&exchange);
    rig_close(&rig);
}

static void a_skipped_firing_is_no_warning(void **state)
{
    (void)state;
    struct rig rig;
    rig_open(&rig, LIMIT_REQUESTS);
    become(&rig, REPLICA_LEADER, true);
    const struct event event = {
        .kind = EVENT_MISSED,
        .index = 1,
        .firing.view = {.schedule_id = slice_of("a"),
                        .record = {.count = 1, .state = FIRING_MISSED, .reason = FIRING_REASON_SKIPPED}},
    };
    service_record_event(rig.service, &event);
    assert_false(fake_loop_logged(&rig.world, "firing missed"));
    rig_close(&rig);
}

static void warnings_are_limited_and_the_rest_is_counted(void **state)
{
    (void)state;
    static_assert(LIMIT_FIRING_WARNINGS == 100, "as written below");
    struct rig rig;
    rig_open(&rig, LIMIT_REQUESTS);
    become(&rig, REPLICA_LEADER, true);
    for (uint64_t i = 1; i <= 1000; i++) {
        miss(&rig, i);
    }
    assert_true(fake_loop_logged(&rig.world, "job-100."));
    assert_false(fake_loop_logged(&rig.world, "job-101."));
    miss_of(&rig, "b.backup", 1001);
    assert_true(fake_loop_logged(&rig.world, "b.backup"));
    fake_loop_pass(&rig.world, 60000);
    service_note_turn(rig.service, 0);
    assert_true(fake_loop_logged(&rig.world, "count=900 prefix=a."));
    miss(&rig, 1002);
    assert_true(fake_loop_logged(&rig.world, "job-1002."));
    rig_close(&rig);
}

static void miss_under_many_prefixes(struct rig *rig)
{
    for (unsigned i = 1; i <= 1000; i++) {
        char schedule[32];
        (void)snprintf(schedule, sizeof schedule, "a%u.job", i);
        miss_of(rig, schedule, i);
    }
}

static void further_prefixes_share_one_allowance(void **state)
{
    (void)state;
    static_assert(LIMIT_WARNING_PREFIXES == 100, "as written below");
    struct rig rig;
    rig_open(&rig, LIMIT_REQUESTS);
    become(&rig, REPLICA_LEADER, true);
    miss_under_many_prefixes(&rig);
    assert_true(fake_loop_logged(&rig.world, "a200.job"));
    assert_false(fake_loop_logged(&rig.world, "a201.job"));
    rig_close(&rig);
}

static void a_token_prefix_is_one_team(void **state)
{
    (void)state;
    struct rig rig;
    struct tokens *tokens;
    struct error_text error;
    const char *line = "a lock a* 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
    assert_int_equal(tokens_parse(slice_of(line), &tokens, &error), ERROR_NONE);
    rig_open(&rig, LIMIT_REQUESTS);
    service_use_tokens(rig.service, tokens);
    become(&rig, REPLICA_LEADER, true);
    miss_under_many_prefixes(&rig);
    miss_of(&rig, "backup", 1001);
    assert_false(fake_loop_logged(&rig.world, "a101.job"));
    assert_true(fake_loop_logged(&rig.world, "schedule=backup"));
    rig_close(&rig);
    tokens_close(tokens);
}

static void put_timetables_and_policies(struct rig *rig, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        char name[32];
        (void)snprintf(name, sizeof name, "s%03zu", i);
        struct command command = {.kind = COMMAND_PUT_TIMETABLE};
        struct put_timetable_command *put = &command.put_timetable;
        put->schedule_id = slice_of(name);
        put->declaration.definition =
            (struct timetable_definition){.every_ms = 60000, .timezone = slice_of("UTC"), .max_attempts = 1};
        put->facts.declared_hash = timetable_instants_hash(&put->declaration.definition);
        rig_apply(rig, 1000, &command);
        command = (struct command){.kind = COMMAND_PUT_SCHEDULE,
                                   .put_schedule = {.schedule_id = slice_of(name),
                                                    .policy = {.max_ttl_ms = 1, .slots = 1, .max_attempts = 1}}};
        rig_apply(rig, 1000, &command);
    }
}

static void a_page_with_many_timetables_ends_early(void **state)
{
    (void)state;
    static_assert(LIMIT_LIST_TIMETABLES == 200, "as written below");
    static const char *const pages[][2] = {
        {"/timetables", "\"next\":\"s199\"}"},        {"/timetables?after=s199", "[{\"schedule_id\":\"s200\""},
        {"/timetables?after=s000", "\"next\":null}"}, {"/schedules", "\"next\":\"s199\"}"},
        {"/schedules?after=s000", "\"next\":null}"},
    };
    struct rig rig;
    rig_open(&rig, LIMIT_REQUESTS);
    rig_use_newest_rules(&rig);
    put_timetables_and_policies(&rig, LIMIT_LIST_TIMETABLES + 1);
    for (size_t i = 0; i < _Countof(pages); i++) {
        struct exchange exchange;
        rig_read(&rig, &exchange, pages[i][0]);
        assert_true(exchange_body_has(&exchange, pages[i][1]));
        exchange_close(&exchange);
    }
    rig_close(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_acquire_carries_its_timetable),
        cmocka_unit_test(a_normalized_timetable_keeps_its_dst_marker),
        cmocka_unit_test(a_node_without_a_leader_names_the_majority),
        cmocka_unit_test(the_query_is_copied_into_the_command),
        cmocka_unit_test(without_tokens_a_host_is_no_admin),
        cmocka_unit_test(only_a_leader_that_has_caught_up_counts_misses),
        cmocka_unit_test(a_skipped_firing_is_no_warning),
        cmocka_unit_test(warnings_are_limited_and_the_rest_is_counted),
        cmocka_unit_test(further_prefixes_share_one_allowance),
        cmocka_unit_test(a_token_prefix_is_one_team),
        cmocka_unit_test(a_page_with_many_timetables_ends_early),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
