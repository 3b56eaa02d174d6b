/* GET /cluster/backup: a backup is complete or visibly cut off, only one runs at a time, at most one chunk is buffered,
 * and the table snapshot is always released. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "auth/tokens.h"
#include "base/limits.h"
#include "codec/backup.h"
#include "service_rig.h"

/* ABC is the SHA-256 of the token "abc". OTHER matches no token that the tests send. */
#define ABC   "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
#define OTHER "0000000000000000000000000000000000000000000000000000000000000000"

enum { SCHEDULES = 3000 };

/* Adds enough schedules for a backup of several chunks. */
static void fill(struct rig *rig)
{
    char id[32];
    rig_use_newest_rules(rig);
    for (int i = 0; i < SCHEDULES; i++) {
        (void)snprintf(id, sizeof id, "schedule-%d", i);
        const struct command command = {.kind = COMMAND_ACQUIRE,
                                        .acquire = {.schedule_id = slice_of(id),
                                                    .holder = slice_of("host-a.example.org"),
                                                    .idempotency_key = slice_of("0123456789abcdef"),
                                                    .has_ttl = true,
                                                    .ttl_ms = 600000}};
        rig_apply(rig, 1000, &command);
    }
}

static void ask(struct rig *rig, struct exchange *exchange)
{
    rig_ask(rig, exchange, "GET", "/cluster/backup", "");
    fake_replica_decide_read(&rig->replica, OPERATION_APPLIED);
}

static void begin(struct rig *rig, struct exchange *exchange)
{
    ask(rig, exchange);
    assert_int_equal(exchange->answers, 0);
    fake_replica_lend(&rig->replica, false);
    assert_true(exchange->is_stream);
    assert_int_equal(exchange->status, 200);
    assert_true(exchange_has_header(exchange, "Content-Type: application/octet-stream"));
}

/* Alternates between the thread pool's encoding and the client's reading until neither makes progress. */
static void flow(struct rig *rig, struct exchange *exchange)
{
    bool goes_on = true;
    while (goes_on) {
        goes_on = fake_loop_work(&rig->world) || (exchange->unsent > 0 && !exchange->is_ended && !exchange->is_cut);
        assert_true(exchange->unsent <= LIMIT_STREAM_BYTES);
        fake_exchange_take(exchange, 50000);
    }
}

static void end(struct rig *rig, struct exchange *exchange)
{
    fake_exchange_closed(exchange);
    assert_null(rig->replica.image);
    exchange_close(exchange);
}

struct streamed {
    const struct exchange *exchange;
    size_t at;
};

static enum error streamed_read(void *arg, void *base, size_t len, size_t *got, struct error_text *text)
{
    struct streamed *streamed = arg;
    /* Excludes the terminating NUL. */
    size_t left = streamed->exchange->streamed.len - 1 - streamed->at;
    (void)text;
    *got = len < left ? len : left;
    memcpy(base, streamed->exchange->streamed.base + streamed->at, *got);
    streamed->at += *got;
    return ERROR_NONE;
}

static enum error read_back(const struct exchange *exchange, struct lock_table *table)
{
    struct streamed streamed = {.exchange = exchange};
    const struct backup_source source = {.read = streamed_read, .arg = &streamed};
    struct backup_info info;
    struct error_text text;
    return backup_read(&source, table, &info, &text);
}

static void a_backup_holds_the_state_at_its_start(void **state)
{
    (void)state;
    struct rig rig;
    struct exchange exchange;
    struct lock_table *copy = lock_table_open();
    rig_open(&rig, 2);
    fill(&rig);
    struct digest128 before = lock_table_digest(rig.replica.table);
    begin(&rig, &exchange);
    const struct command release = {.kind = COMMAND_RELEASE,
                                    .release = {.schedule_id = slice_of("schedule-7"), .token = 8}};
    rig_apply(&rig, 2000, &release);
    flow(&rig, &exchange);
    assert_true(exchange.is_ended && !exchange.is_cut);
    assert_null(rig.replica.image); /* the snapshot is released once the last chunk is encoded */
    assert_int_equal(read_back(&exchange, copy), ERROR_NONE);
    struct digest128 after = lock_table_digest(copy);
    assert_true(digest128_equal(&before, &after));
    end(&rig, &exchange);
    lock_table_close(copy);
    rig_close(&rig);
}

static void a_second_one_is_refused_until_the_first_is_over(void **state)
{
    (void)state;
    struct rig rig;
    struct exchange first;
    struct exchange second;
    assert_int_equal(LIMIT_BACKUPS, 1);
    rig_open(&rig, 2);
    fill(&rig);
    begin(&rig, &first);
    ask(&rig, &second);
    assert_int_equal(second.status, 503);
    assert_true(exchange_body_has(&second, "overloaded"));
    exchange_close(&second);
    flow(&rig, &first);
    end(&rig, &first);
    begin(&rig, &second);
    flow(&rig, &second);
    end(&rig, &second);
    rig_close(&rig);
}

/* The client disconnects at various points: during encoding, and while much output is unsent. */
static void a_disconnect_releases_the_table_snapshot(void **state)
{
    (void)state;
    for (int works = 0; works < 6; works++) {
        struct rig rig;
        struct exchange exchange;
        rig_open(&rig, 1);
        fill(&rig);
        begin(&rig, &exchange);
        for (int i = 0; i < works; i++) {
            (void)fake_loop_work(&rig.world);
        }
        fake_exchange_closed(&exchange);
        (void)fake_loop_work(&rig.world);
        assert_null(rig.replica.image);
        assert_false(fake_loop_work(&rig.world));
        exchange_close(&exchange);
        rig_close(&rig);
    }
}

static void a_backup_that_blocks_a_snapshot_is_cut(void **state)
{
    (void)state;
    struct rig rig;
    struct exchange exchange;
    struct lock_table *copy = lock_table_open();
    rig_open(&rig, 1);
    fill(&rig);
    begin(&rig, &exchange);
    while (fake_loop_work(&rig.world)) { /* until the backup waits for the client, which never reads */
    }
    rig.replica.image->recall(rig.replica.image);
    assert_true(exchange.is_cut && !exchange.is_ended);
    assert_null(rig.replica.image);
    assert_true(fake_loop_logged(&rig.world, "backup aborted"));
    assert_int_equal(read_back(&exchange, copy), ERROR_CORRUPT);
    end(&rig, &exchange);
    lock_table_close(copy);
    rig_close(&rig);
}

static void a_node_that_stops_cuts_it_or_refuses(void **state)
{
    (void)state;
    struct rig rig;
    struct exchange exchange;
    rig_open(&rig, 1);
    fill(&rig);
    begin(&rig, &exchange);
    service_stop(rig.service);
    assert_true(exchange.is_cut);
    assert_non_null(rig.replica.image); /* the thread pool still uses the snapshot */
    assert_true(fake_loop_work(&rig.world));
    end(&rig, &exchange);
    rig_close(&rig);
    rig_open(&rig, 1);
    ask(&rig, &exchange);
    service_stop(rig.service);
    fake_replica_lend(&rig.replica, true);
    assert_int_equal(exchange.status, 503);
    exchange_close(&exchange);
    rig_close(&rig);
}

static void a_token_that_is_removed_during_the_wait_gets_no_backup(void **state)
{
    (void)state;
    for (int is_behind_barrier = 0; is_behind_barrier <= 1; is_behind_barrier++) {
        struct rig rig;
        struct exchange exchange;
        struct tokens *tokens;
        struct tokens *newer;
        struct error_text error;
        assert_int_equal(tokens_parse(slice_of("t admin * " ABC), &tokens, &error), ERROR_NONE);
        assert_int_equal(tokens_parse(slice_of("u admin * " OTHER), &newer, &error), ERROR_NONE);
        rig_open(&rig, 1);
        service_use_tokens(rig.service, tokens);
        exchange_open(&exchange, "GET", "/cluster/backup", "");
        exchange_add_header(&exchange, "Authorization", "Bearer abc");
        service_request(rig.service, &exchange);
        if (is_behind_barrier) {
            fake_replica_decide_read(&rig.replica, OPERATION_APPLIED);
        }
        tokens_replace(&tokens, newer);
        service_use_tokens(rig.service, tokens);
        if (!is_behind_barrier) {
            fake_replica_decide_read(&rig.replica, OPERATION_APPLIED);
        }
        fake_replica_lend(&rig.replica, false);
        assert_int_equal(exchange.status, 401);
        assert_null(rig.replica.image);
        exchange_close(&exchange);
        rig_close(&rig);
        tokens_close(tokens);
    }
}

static void without_a_leader_only_a_stale_backup_works(void **state)
{
    (void)state;
    struct rig rig;
    struct exchange exchange;
    rig_open(&rig, 1);
    rig_ask(&rig, &exchange, "GET", "/cluster/backup", "");
    fake_replica_decide_read(&rig.replica, OPERATION_UNKNOWN);
    assert_int_equal(exchange.status, 503);
    assert_true(exchange_body_has(&exchange, "no_leader"));
    exchange_close(&exchange);
    /* A stale backup needs no leader. */
    rig_ask(&rig, &exchange, "GET", "/cluster/backup?consistency=stale", "");
    fake_replica_lend(&rig.replica, false);
    flow(&rig, &exchange);
    assert_true(exchange.is_ended);
    end(&rig, &exchange);
    rig_ask(&rig, &exchange, "HEAD", "/cluster/backup", "");
    assert_int_equal(exchange.status, 200);
    exchange_close(&exchange);
    rig_close(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_backup_holds_the_state_at_its_start),
        cmocka_unit_test(a_second_one_is_refused_until_the_first_is_over),
        cmocka_unit_test(a_disconnect_releases_the_table_snapshot),
        cmocka_unit_test(a_backup_that_blocks_a_snapshot_is_cut),
        cmocka_unit_test(a_node_that_stops_cuts_it_or_refuses),
        cmocka_unit_test(a_token_that_is_removed_during_the_wait_gets_no_backup),
        cmocka_unit_test(without_a_leader_only_a_stale_backup_works),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
