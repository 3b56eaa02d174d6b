/* The service from request to response, with a fake replica whose outcomes the test decides. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "service_rig.h"

static void an_acquire_is_proposed_and_its_outcome_answered(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    exchange_open(&exchange, "POST", "/locks/a", ACQUIRE_BODY);
    exchange_add_header(&exchange, "Idempotency-Key", "k1");
    service_request(f.service, &exchange);
    assert_int_equal(exchange.answers, 0);
    assert_int_equal(f.replica.n_operations, 1);
    const struct acquire_command *command = &f.replica.operations[0]->command.acquire;
    assert_true(slice_equal(command->schedule_id, slice_of("a")));
    assert_true(slice_equal(command->idempotency_key, slice_of("k1")));
    assert_int_equal(command->ttl_ms, 60000);
    struct outcome outcome = outcome_granted();
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &outcome);
    assert_int_equal(exchange.status, 201);
    assert_true(exchange_has_header(&exchange, "Baton-Node: n1\n"));
    assert_true(exchange_has_header(&exchange, "Baton-Leader: 10.0.0.2:7420\n"));
    assert_true(exchange_has_header(&exchange, "Content-Type: application/json\n"));
    assert_true(exchange_has_header(&exchange, "Idempotency-Key: k1\n"));
    assert_true(exchange_body_has(&exchange, "\"token\":77"));
    exchange_close(&exchange);
    rig_close(&f);
}

static void a_key_is_made_when_the_client_sent_none(void **state)
{
    (void)state;
    struct rig f;
    struct exchange first;
    struct exchange second;
    rig_open(&f, LIMIT_REQUESTS);
    exchange_open(&first, "POST", "/locks/a", ACQUIRE_BODY);
    exchange_open(&second, "POST", "/locks/a", ACQUIRE_BODY);
    service_request(f.service, &first);
    service_request(f.service, &second);
    struct slice key = f.replica.operations[0]->command.acquire.idempotency_key;
    assert_int_equal(key.len, 32);
    assert_false(slice_equal(key, f.replica.operations[1]->command.acquire.idempotency_key));
    struct outcome outcome = outcome_granted();
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &outcome);
    fake_replica_decide(&f.replica, OPERATION_UNKNOWN, nullptr);
    assert_true(exchange_has_header(&first, "Idempotency-Key: 000102"));
    assert_int_equal(second.status, 504);
    assert_true(exchange_has_header(&second, "Idempotency-Key: 101112"));
    assert_true(exchange_body_has(&second, "\"101112"));
    exchange_close(&first);
    exchange_close(&second);
    rig_close(&f);
}

static void what_was_not_decided_is_503_or_504(void **state)
{
    (void)state;
    static const struct {
        enum operation_status status;
        unsigned http;
        const char *code;
    } rows[] = {
        {OPERATION_NO_LEADER, 503, "\"no_leader\""},     {OPERATION_NOT_READY, 503, "\"not_ready\""},
        {OPERATION_OVERLOADED, 503, "\"overloaded\""},   {OPERATION_FORBIDDEN, 403, "\"forbidden\""},
        {OPERATION_UNKNOWN, 504, "\"outcome_unknown\""},
    };
    static const char *const requests[][3] = {
        {"POST", "/locks/a", ACQUIRE_BODY},
        {"POST", "/locks/a/renew", "{\"token\": 1}"},
        {"GET", "/locks/a", ""},
    };
    struct rig f;
    rig_open(&f, LIMIT_REQUESTS);
    for (size_t i = 0; i < _Countof(rows); i++) {
        for (size_t j = 0; j < 3; j++) {
            struct exchange exchange;
            exchange_open(&exchange, requests[j][0], requests[j][1], requests[j][2]);
            service_request(f.service, &exchange);
            bool is_read = j == 2;
            if (is_read) {
                fake_replica_decide_read(&f.replica, rows[i].status);
            } else {
                fake_replica_decide(&f.replica, rows[i].status, nullptr);
            }
            /* A read changes nothing, so its outcome is never unknown. */
            bool unknown_read = is_read && rows[i].status == OPERATION_UNKNOWN;
            assert_int_equal(exchange.status, unknown_read ? 503 : rows[i].http);
            assert_true(exchange_body_has(&exchange, unknown_read ? "\"no_leader\"" : rows[i].code));
            assert_true(exchange_body_has(&exchange, ".\"")); /* the detail is a sentence */
            assert_int_equal(exchange_has_header(&exchange, "Retry-After: 1\n"), exchange.status == 503);
            assert_int_equal(exchange_body_has(&exchange, "slow or hung"), rows[i].status == OPERATION_OVERLOADED);
            exchange_close(&exchange);
        }
    }
    rig_close(&f);
}

static void a_refusal_is_answered_and_logged_in_the_words_of_the_contract(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    struct grant_view holder = {
        .schedule_id = slice_of("a"), .holder = slice_of("other"), .token = 5, .remaining_ms = 9};
    struct outcome outcome = {.code = OUTCOME_LOCK_HELD, .holders = &holder, .n_holders = 1};
    exchange_open(&exchange, "POST", "/locks/a", ACQUIRE_BODY);
    service_request(f.service, &exchange);
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &outcome);
    assert_int_equal(exchange.status, 409);
    assert_true(exchange_body_has(&exchange, "schedule a skipped — lock held by peer other"));
    assert_true(fake_loop_logged(&f.world, "level=debug msg=\"schedule a skipped — lock held by peer other\"\n"));
    exchange_close(&exchange);
    rig_close(&f);
}

static void reads_wait_for_a_barrier_unless_stale_is_asked_for(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    exchange_open(&exchange, "GET", "/locks/a", "");
    service_request(f.service, &exchange);
    assert_int_equal(exchange.answers, 0);
    fake_replica_decide_read(&f.replica, OPERATION_APPLIED);
    assert_int_equal(exchange.status, 200);
    exchange_close(&exchange);
    exchange_open(&exchange, "GET", "/locks/a", "");
    exchange.query[0] = (struct http_pair){slice_of("consistency"), slice_of("stale")};
    exchange.n_query = 1;
    service_request(f.service, &exchange);
    assert_int_equal(exchange.status, 200);
    assert_int_equal(f.replica.n_reads, 0);
    exchange_close(&exchange);
    rig_close(&f);
}

static void a_copy_that_is_not_loaded_answers_nothing(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    lock_table_close(f.replica.table);
    f.replica.table = nullptr;
    exchange_open(&exchange, "GET", "/locks/a", "");
    exchange.query[0] = (struct http_pair){slice_of("consistency"), slice_of("stale")};
    exchange.n_query = 1;
    service_request(f.service, &exchange);
    assert_int_equal(exchange.status, 503);
    exchange_close(&exchange);
    rig_close(&f);
}

/* ---- hanging up ---- */

static void hang_up(struct rig *f, struct exchange *exchange, const struct outcome *outcome, const char *key)
{
    exchange_open(exchange, "POST", "/locks/a", ACQUIRE_BODY);
    if (key != nullptr) {
        exchange_add_header(exchange, "Idempotency-Key", key);
    }
    service_request(f->service, exchange);
    exchange->is_gone = true;
    fake_replica_decide(&f->replica, OPERATION_APPLIED, outcome);
}

/* Fails unless the node is releasing the grant of outcome_granted, and lets that release succeed. */
static void expect_given_back(struct rig *f)
{
    assert_int_equal(f->replica.n_operations, 1);
    const struct command *command = &f->replica.operations[0]->command;
    assert_int_equal(command->kind, COMMAND_RELEASE);
    assert_true(slice_equal(command->release.schedule_id, slice_of("a")));
    assert_int_equal(command->release.token, 77);
    assert_true(command->release.has_outcome && command->release.outcome == RUN_ABANDONED);
    fake_replica_decide(&f->replica, OPERATION_APPLIED, &(struct outcome){.code = OUTCOME_DONE});
    assert_int_equal(service_pending(f->service), 0);
}

static void a_grant_that_nobody_can_claim_is_released_as_abandoned(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    struct outcome outcome = outcome_granted();
    rig_open(&f, LIMIT_REQUESTS);
    hang_up(&f, &exchange, &outcome, nullptr);
    assert_int_equal(exchange.status, 504); /* a client that is still reading must not start the job */
    /* The response must not reveal the grant's idempotency key (the first one generated), or the client could claim the
     * grant. */
    assert_false(exchange_has_header(&exchange, "Idempotency-Key: 000102"));
    assert_false(exchange_body_has(&exchange, "\"000102"));
    assert_true(exchange_has_header(&exchange, "Idempotency-Key: 101112"));
    assert_true(exchange_body_has(&exchange, "\"101112"));
    exchange_close(&exchange);
    assert_int_equal(service_pending(f.service), 1);
    expect_given_back(&f);
    rig_close(&f);
}

static void giving_back_is_repeated_until_it_is_decided_or_over(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    struct outcome outcome = outcome_granted();
    rig_open(&f, LIMIT_REQUESTS);
    hang_up(&f, &exchange, &outcome, nullptr);
    exchange_close(&exchange);
    for (int i = 0; i < 3; i++) {
        fake_replica_decide(&f.replica, i == 1 ? OPERATION_UNKNOWN : OPERATION_NO_LEADER, nullptr);
        assert_int_equal(f.replica.n_operations, 0);
        fake_loop_pass(&f.world, 500);
        assert_int_equal(f.replica.n_operations, 1);
    }
    fake_loop_pass(&f.world, 60000); /* the grant has expired */
    fake_replica_decide(&f.replica, OPERATION_NO_LEADER, nullptr);
    fake_loop_pass(&f.world, 60000);
    rig_close(&f);
}

static void a_grant_that_can_be_claimed_stays(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    struct outcome outcome = outcome_granted();
    hang_up(&f, &exchange, &outcome, "mine"); /* the client can retry with its own key */
    assert_int_equal(exchange.status, 201);
    exchange_close(&exchange);
    outcome = (struct outcome){.code = OUTCOME_CAPACITY};
    hang_up(&f, &exchange, &outcome, nullptr);
    assert_int_equal(exchange.status, 507);
    exchange_close(&exchange);
    rig_close(&f);
}

/* ---- the node repeats an acquire for its client ---- */

static void only_an_acquire_without_a_key_or_a_wait_is_repeated(void **state)
{
    (void)state;
    static const struct {
        const char *path, *body, *key;
        bool is_repeated;
    } rows[] = {
        {"/locks/a", ACQUIRE_BODY, nullptr, true},
        {"/locks/a", ACQUIRE_BODY, "mine", false},
        {"/locks/a", "{\"holder\": \"h\", \"ttl_ms\": 60000, \"wait_ms\": 1000}", nullptr, false},
        {"/locks/a/renew", "{\"token\": 1}", nullptr, false},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct rig f;
        struct exchange exchange;
        rig_open(&f, LIMIT_REQUESTS);
        exchange_open(&exchange, "POST", rows[i].path, rows[i].body);
        if (rows[i].key != nullptr) {
            exchange_add_header(&exchange, "Idempotency-Key", rows[i].key);
        }
        service_request(f.service, &exchange);
        assert_int_equal(f.replica.operations[0]->repeats_if_unknown, rows[i].is_repeated);
        fake_replica_decide(&f.replica, OPERATION_NO_LEADER, nullptr);
        exchange_close(&exchange);
        rig_close(&f);
    }
}

static void the_grant_that_a_repeat_finds_is_released_if_the_client_has_left(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    struct outcome outcome = outcome_granted();
    outcome.repeated = true;
    rig_open(&f, LIMIT_REQUESTS);
    hang_up(&f, &exchange, &outcome, nullptr);
    exchange_close(&exchange);
    expect_given_back(&f);
    rig_close(&f);
}

/* ---- the client hangs up, and the acquire's outcome is unknown ---- */

static void hang_up_unknown(struct rig *f, struct exchange *exchange, const char *key)
{
    exchange_open(exchange, "POST", "/locks/a", "{\"holder\": \"h\", \"ttl_ms\": 60000, \"metadata\": {\"b\": 1}}");
    if (key != nullptr) {
        exchange_add_header(exchange, "Idempotency-Key", key);
    }
    service_request(f->service, exchange);
    exchange->is_gone = true;
    fake_replica_decide(&f->replica, OPERATION_UNKNOWN, nullptr);
    assert_int_equal(exchange->status, 504);
}

static void assert_asks_again(const struct rig *f)
{
    assert_int_equal(f->replica.n_operations, 1);
    const struct command *command = &f->replica.operations[0]->command;
    assert_int_equal(command->kind, COMMAND_ACQUIRE);
    assert_true(slice_equal(command->acquire.schedule_id, slice_of("a")));
    assert_true(slice_equal(command->acquire.holder, slice_of("h")));
    assert_true(slice_equal(command->acquire.metadata, slice_of("{\"b\":1}")));
    assert_int_equal(command->acquire.ttl_ms, 60000);
    assert_true(slice_equal(command->acquire.idempotency_key, slice_of("000102030405060708090a0b0c0d0e0f")));
}

static void a_grant_that_may_be_there_is_asked_for_and_released(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    hang_up_unknown(&f, &exchange, nullptr);
    /* The key is withheld, so a client that is still reading can't claim the grant. */
    assert_false(exchange_body_has(&exchange, "\"000102"));
    assert_true(exchange_body_has(&exchange, "\"101112"));
    exchange_close(&exchange);
    assert_asks_again(&f);
    fake_replica_decide(&f.replica, OPERATION_UNKNOWN, nullptr);
    assert_int_equal(f.replica.n_operations, 0);
    fake_loop_pass(&f.world, 500);
    assert_asks_again(&f);
    fake_replica_decide(&f.replica, OPERATION_NO_LEADER, nullptr);
    fake_loop_pass(&f.world, 500);
    assert_asks_again(&f);
    struct outcome outcome = outcome_granted();
    outcome.repeated = true; /* the first attempt had been granted */
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &outcome);
    assert_int_equal(f.replica.n_operations, 1);
    const struct command *command = &f.replica.operations[0]->command;
    assert_int_equal(command->kind, COMMAND_RELEASE);
    assert_true(slice_equal(command->release.schedule_id, slice_of("a")));
    assert_int_equal(command->release.token, 77);
    assert_true(command->release.has_outcome && command->release.outcome == RUN_ABANDONED);
    assert_true(fake_loop_logged(&f.world, "grant released"));
    fake_replica_decide(&f.replica, OPERATION_UNKNOWN, nullptr); /* the release is retried as usual */
    fake_loop_pass(&f.world, 500);
    struct outcome released = {.code = OUTCOME_DONE};
    assert_int_equal(f.replica.operations[0]->command.kind, COMMAND_RELEASE);
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &released);
    rig_close(&f);
}

static void the_search_for_a_grant_ends_on_refusal_or_expiry(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    hang_up_unknown(&f, &exchange, nullptr);
    exchange_close(&exchange);
    struct outcome refused = {.code = OUTCOME_GRANT_ENDED};
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &refused);
    assert_int_equal(service_pending(f.service), 0);
    hang_up_unknown(&f, &exchange, nullptr);
    exchange_close(&exchange);
    fake_loop_pass(&f.world, 60000);
    fake_replica_decide(&f.replica, OPERATION_UNKNOWN, nullptr);
    assert_int_equal(service_pending(f.service), 0);
    hang_up_unknown(&f, &exchange, nullptr);
    exchange_close(&exchange);
    service_stop(f.service);
    struct outcome outcome = outcome_granted();
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &outcome); /* too late to release it */
    rig_close(&f);
}

static void a_claimable_grant_is_not_searched_for(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    hang_up_unknown(&f, &exchange, "mine");
    assert_true(exchange_has_header(&exchange, "Idempotency-Key: mine\n"));
    exchange_close(&exchange);
    exchange_open(&exchange, "POST", "/locks/a", ACQUIRE_BODY); /* this client stays connected */
    service_request(f.service, &exchange);
    fake_replica_decide(&f.replica, OPERATION_UNKNOWN, nullptr);
    assert_true(exchange_has_header(&exchange, "Idempotency-Key: 000102"));
    exchange_close(&exchange);
    exchange_open(&exchange, "POST", "/locks/a/renew", "{\"token\": 1}");
    service_request(f.service, &exchange);
    exchange.is_gone = true;
    fake_replica_decide(&f.replica, OPERATION_UNKNOWN, nullptr);
    exchange_close(&exchange);
    exchange_open(&exchange, "POST", "/locks/a", ACQUIRE_BODY); /* this acquire certainly fails */
    service_request(f.service, &exchange);
    exchange.is_gone = true;
    fake_replica_decide(&f.replica, OPERATION_NO_LEADER, nullptr);
    assert_int_equal(exchange.status, 503);
    exchange_close(&exchange);
    rig_close(&f);
}

static void past_the_bound_of_give_backs_a_grant_stays(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    struct outcome outcome = outcome_granted();
    rig_open(&f, LIMIT_REQUESTS);
    for (size_t i = 0; i < LIMIT_GIVE_BACKS; i++) {
        hang_up(&f, &exchange, &outcome, nullptr);
        assert_int_equal(exchange.status, 504);
        exchange_close(&exchange);
        fake_replica_decide(&f.replica, OPERATION_NO_LEADER,
                            nullptr); /* the give-back now waits for its next attempt */
    }
    hang_up(&f, &exchange, &outcome, nullptr);
    assert_int_equal(exchange.status, 201);
    exchange_close(&exchange);
    hang_up_unknown(&f, &exchange, nullptr);
    exchange_close(&exchange);
    assert_int_equal(service_pending(f.service), LIMIT_GIVE_BACKS);
    service_stop(f.service);
    rig_close(&f);
}

/* ---- a script with release=no gets a 504 ---- */

#define SCRIPT_FORM "ttl=1m&holder=h&release=no"

static void form_send(struct rig *f, struct exchange *exchange, const char *form, struct http_header header)
{
    exchange_open(exchange, "POST", "/locks/a", form);
    exchange_add_header(exchange, "Content-Type", "application/x-www-form-urlencoded");
    if (header.name != nullptr) {
        exchange_add_header(exchange, header.name, header.value);
    }
    service_request(f->service, exchange);
}

static void only_a_form_without_a_key_waits_for_a_leader(void **state)
{
    (void)state;
    static const struct {
        const char *body;
        struct http_header header;
        bool waits;
    } rows[] = {
        {SCRIPT_FORM, {0}, true},
        {SCRIPT_FORM, {"Accept", "application/json"}, true},
        {SCRIPT_FORM, {"Idempotency-Key", "mine"}, false},
        {ACQUIRE_BODY, {0}, false}, /* curl -d labels JSON as a form too */
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct rig f;
        struct exchange exchange;
        rig_open(&f, LIMIT_REQUESTS);
        form_send(&f, &exchange, rows[i].body, rows[i].header);
        assert_int_equal(f.replica.operations[0]->waits_for_leader, rows[i].waits);
        assert_int_equal(f.replica.operations[0]->is_abandoned != nullptr, rows[i].waits);
        fake_replica_decide(&f.replica, OPERATION_NO_LEADER, nullptr);
        exchange_close(&exchange);
        rig_close(&f);
    }
}

static void form_gets_504(struct rig *f, struct exchange *exchange, const char *form, struct http_header header)
{
    form_send(f, exchange, form, header);
    fake_replica_decide(&f->replica, OPERATION_UNKNOWN, nullptr);
    assert_int_equal(exchange->status, 504);
}

static void the_grant_of_a_script_that_got_504_is_released(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    form_gets_504(&f, &exchange, SCRIPT_FORM, (struct http_header){0});
    assert_true(exchange_body_has(&exchange, "this node gives it back"));
    assert_false(exchange_body_has(&exchange, "000102")); /* the grant's idempotency key is withheld */
    assert_false(exchange_has_header(&exchange, "Idempotency-Key: 000102"));
    exchange_close(&exchange);
    struct outcome outcome = outcome_granted();
    outcome.repeated = true;
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &outcome);
    expect_given_back(&f);
    assert_true(fake_loop_logged(&f.world, "grant released: its client got 504"));
    rig_close(&f);
}

/* The outage outlasts the TTL, and the other nodes have counted the expiry as a success. */
static void a_scripts_grant_is_released_even_after_its_expiry(void **state)
{
    (void)state;
    const uint64_t hour_ms = 3600000;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    form_gets_504(&f, &exchange, SCRIPT_FORM, (struct http_header){0});
    exchange_close(&exchange);
    fake_loop_pass(&f.world, hour_ms);
    fake_replica_decide(&f.replica, OPERATION_NO_LEADER, nullptr);
    fake_loop_pass(&f.world, 500);
    const struct outcome ended = {.code = OUTCOME_GRANT_ENDED, .has_run = true, .run.token = 77};
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &ended);
    fake_loop_pass(&f.world, hour_ms);
    fake_replica_decide(&f.replica, OPERATION_UNKNOWN, nullptr);
    fake_loop_pass(&f.world, 500);
    expect_given_back(&f);

    form_gets_504(&f, &exchange, SCRIPT_FORM, (struct http_header){0});
    exchange_close(&exchange);
    fake_loop_pass(&f.world, 24 * hour_ms);
    fake_replica_decide(&f.replica, OPERATION_NO_LEADER, nullptr);
    assert_int_equal(service_pending(f.service), 0);
    rig_close(&f);
}

/* The first attempt was granted, and its lock ended before the repeat. A 409 would make the script skip its job in
 * silence, while the expiry counts as a success. */
static void a_grant_that_ended_before_the_repeat_is_released_and_gets_504(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    form_send(&f, &exchange, SCRIPT_FORM, (struct http_header){0});
    const struct outcome ended = {.code = OUTCOME_GRANT_ENDED, .has_run = true, .run.token = 77};
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &ended);
    assert_int_equal(exchange.status, 504);
    exchange_close(&exchange);
    expect_given_back(&f);
    rig_close(&f);
}

/* The node may retry the give-back for a day, and the crontab line may change meanwhile. */
static void giving_back_does_not_declare_the_old_timetable_again(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    form_send(&f, &exchange, SCRIPT_FORM "&cron=0+3+*+*+*&timezone=UTC", (struct http_header){0});
    assert_non_null(f.replica.operations[0]->command.acquire.declaration);
    fake_replica_decide(&f.replica, OPERATION_UNKNOWN, nullptr);
    exchange_close(&exchange);
    assert_null(f.replica.operations[0]->command.acquire.declaration);
    const struct outcome granted = outcome_granted();
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &granted);
    expect_given_back(&f);
    rig_close(&f);
}

static void other_forms_can_retry_with_the_key_of_their_504(void **state)
{
    (void)state;
    static const struct {
        const char *form;
        struct http_header header;
    } rows[] = {
        {SCRIPT_FORM, {"Accept", "application/json"}},
        {SCRIPT_FORM, {"Idempotency-Key", "000102"}},
        {"ttl=1m&holder=h", {0}},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct rig f;
        struct exchange exchange;
        rig_open(&f, LIMIT_REQUESTS);
        form_gets_504(&f, &exchange, rows[i].form, rows[i].header);
        assert_true(exchange_has_header(&exchange, "Idempotency-Key: 000102"));
        assert_int_equal(service_pending(f.service), 0);
        exchange_close(&exchange);
        rig_close(&f);
    }
}

/* ---- requests that don't reach the replica ---- */

static void wrong_and_foreign_requests_are_answered_at_once(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    exchange_open(&exchange, "POST", "/locks/a", "{");
    service_request(f.service, &exchange);
    assert_int_equal(exchange.status, 400);
    assert_true(exchange_has_header(&exchange, "Content-Type: application/problem+json\n"));
    exchange_close(&exchange);
    exchange_open(&exchange, "PUT", "/locks/a", "");
    service_request(f.service, &exchange);
    assert_int_equal(exchange.status, 405);
    assert_true(exchange_has_header(&exchange, "Allow: POST, GET, HEAD, DELETE\n"));
    exchange_close(&exchange);
    exchange_open(&exchange, "POST", "/locks/a", ACQUIRE_BODY);
    exchange_add_header(&exchange, "Origin", "http://evil.example");
    service_request(f.service, &exchange);
    assert_int_equal(exchange.status, 403);
    assert_true(exchange_body_has(&exchange, "\"forbidden\""));
    exchange_close(&exchange);
    exchange_open(&exchange, "POST", "/locks/a", "{"); /* the syntax is checked before the origin */
    exchange_add_header(&exchange, "Origin", "http://evil.example");
    service_request(f.service, &exchange);
    assert_int_equal(exchange.status, 400);
    exchange_close(&exchange);
    exchange_open(&exchange, "POST", "/locks/a", "");
    service_refuse_body(f.service, &exchange);
    assert_int_equal(exchange.status, 413);
    exchange_close(&exchange);
    rig_close(&f);
}

static void a_request_has_a_bound_of_memory(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    exchange_open(&exchange, "GET", "/locks", "");
    /* Only the count is read, so the pairs needn't exist. */
    exchange.n_query = LIMIT_REQUEST_BYTES / sizeof(struct http_pair) + 1;
    service_request(f.service, &exchange);
    assert_int_equal(exchange.status, 400);
    assert_true(exchange_body_has(&exchange, "\"invalid_field\""));
    assert_true(exchange_body_has(&exchange, "\"query\""));
    exchange_close(&exchange);
    rig_close(&f);
}

static void fetch_metadata_other_than_the_mode_tells_a_browser(void **state)
{
    (void)state;
    static const char *const names[] = {"Sec-Fetch-Site", "Sec-Fetch-Mode", "sec-fetch-dest", "Sec-Fetch-Tomorrow"};
    struct rig f;
    rig_open(&f, LIMIT_REQUESTS);
    for (size_t i = 0; i < _Countof(names); i++) {
        struct exchange exchange;
        exchange_open(&exchange, "GET", "/health/live", "");
        exchange.headers[0].value = "evil.example";
        exchange_add_header(&exchange, names[i], "same-origin");
        service_request(f.service, &exchange);
        assert_int_equal(exchange.status, strcmp(names[i], "Sec-Fetch-Mode") == 0 ? 200 : 403);
        exchange_close(&exchange);
    }
    rig_close(&f);
}

static void a_user_agent_tells_a_browser_only_on_a_read_of_data(void **state)
{
    (void)state;
    static const char mozilla[] = "Mozilla/5.0 (compatible; Monitor/2.0)";
    static const struct {
        const char *method, *path, *agent;
        bool is_refused;
    } rows[] = {
        {"GET", "/locks", mozilla, true},
        {"HEAD", "/locks/a", mozilla, true},
        {"GET", "/metrics", mozilla, true},
        {"GET", "/cluster", mozilla, true},
        {"GET", "/cluster/backup", mozilla, true},
        {"GET", "/events", mozilla, true},
        {"GET", "/", mozilla, true},
        {"GET", "/health", mozilla, false},
        {"HEAD", "/health/live", mozilla, false},
        {"OPTIONS", "/health/ready", mozilla, false},
        {"DELETE", "/schedules/a", mozilla, false},
        {"GET", "/locks", "Mozilla/5.0 (Windows NT 10.0; en-US) PowerShell/7.4.0", false},
        {"GET", "/locks", "Mozilla/5.0 (Windows NT; en-US) WindowsPowerShell/5.1.20348", false},
    };
    struct rig f;
    rig_open(&f, LIMIT_REQUESTS);
    service_detach(f.service); /* so a request that passes gets its response at once */
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct exchange exchange;
        exchange_open(&exchange, rows[i].method, rows[i].path, "");
        exchange.headers[0].value = "locks.example";
        exchange_add_header(&exchange, "User-Agent", rows[i].agent);
        service_request(f.service, &exchange);
        bool has_passed = exchange.status == 200 || exchange.status == 503;
        if (rows[i].is_refused ? exchange.status != 403 : !has_passed) {
            fail_msg("row %zu: %u", i, exchange.status);
        }
        exchange_close(&exchange);
    }
    rig_close(&f);
}

static void past_the_bound_of_requests_it_is_overloaded(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchanges[4];
    rig_open(&f, 3);
    for (int i = 0; i < 4; i++) {
        exchange_open(&exchanges[i], "POST", "/locks/a", ACQUIRE_BODY);
        service_request(f.service, &exchanges[i]);
    }
    assert_int_equal(f.replica.n_operations, 3);
    assert_int_equal(exchanges[3].status, 503);
    assert_true(exchange_body_has(&exchanges[3], "\"overloaded\""));
    assert_true(exchange_has_header(&exchanges[3], "Retry-After: 1\n"));
    struct outcome outcome = outcome_granted();
    for (int i = 0; i < 3; i++) {
        fake_replica_decide(&f.replica, OPERATION_APPLIED, &outcome);
    }
    exchange_close(&exchanges[3]);
    exchange_open(&exchanges[3], "POST", "/locks/a", ACQUIRE_BODY);
    service_request(f.service, &exchanges[3]); /* there is room again */
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &outcome);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(exchanges[i].status, 201);
        exchange_close(&exchanges[i]);
    }
    rig_close(&f);
}

static void a_stopping_service_refuses_and_gives_nothing_back(void **state)
{
    (void)state;
    struct rig f;
    struct exchange parked;
    struct exchange late;
    struct outcome outcome = outcome_granted();
    rig_open(&f, LIMIT_REQUESTS);
    exchange_open(&parked, "POST", "/locks/a", ACQUIRE_BODY);
    service_request(f.service, &parked);
    parked.is_gone = true;
    service_stop(f.service);
    exchange_open(&late, "POST", "/locks/b", ACQUIRE_BODY);
    service_request(f.service, &late);
    assert_int_equal(late.status, 503);
    assert_true(exchange_body_has(&late, "\"not_ready\""));
    fake_replica_decide(&f.replica, OPERATION_APPLIED, &outcome);
    assert_int_equal(parked.answers, 1);
    service_detach(f.service);
    exchange_close(&late);
    exchange_open(&late, "GET", "/health", "");
    service_request(f.service, &late);
    assert_int_equal(late.status, 503);
    assert_true(exchange_body_has(&late, "stopping"));
    exchange_close(&parked);
    exchange_close(&late);
    rig_close(&f);
}

static void the_leaders_address_is_looked_up_again_when_told_and_after_a_second(void **state)
{
    (void)state;
    struct rig f;
    struct exchange exchange;
    rig_open(&f, LIMIT_REQUESTS);
    exchange_open(&exchange, "GET", "/health/live", "");
    service_request(f.service, &exchange);
    assert_true(exchange_has_header(&exchange, "Baton-Leader: 10.0.0.2:7420\n"));
    exchange_close(&exchange);
    f.replica.status.leader_http = "10.0.0.3:7420";
    service_look_again(f.service);
    exchange_open(&exchange, "GET", "/health/live", "");
    service_request(f.service, &exchange);
    assert_true(exchange_has_header(&exchange, "Baton-Leader: 10.0.0.3:7420\n"));
    exchange_close(&exchange);
    f.replica.status.leader_http = nullptr;
    fake_loop_pass(&f.world, 1000);
    exchange_open(&exchange, "GET", "/health/live", "");
    service_request(f.service, &exchange);
    assert_false(exchange_has_header(&exchange, "Baton-Leader"));
    exchange_close(&exchange);
    rig_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_acquire_is_proposed_and_its_outcome_answered),
        cmocka_unit_test(a_key_is_made_when_the_client_sent_none),
        cmocka_unit_test(what_was_not_decided_is_503_or_504),
        cmocka_unit_test(a_refusal_is_answered_and_logged_in_the_words_of_the_contract),
        cmocka_unit_test(reads_wait_for_a_barrier_unless_stale_is_asked_for),
        cmocka_unit_test(a_copy_that_is_not_loaded_answers_nothing),
        cmocka_unit_test(a_grant_that_nobody_can_claim_is_released_as_abandoned),
        cmocka_unit_test(giving_back_is_repeated_until_it_is_decided_or_over),
        cmocka_unit_test(a_grant_that_can_be_claimed_stays),
        cmocka_unit_test(only_an_acquire_without_a_key_or_a_wait_is_repeated),
        cmocka_unit_test(only_a_form_without_a_key_waits_for_a_leader),
        cmocka_unit_test(the_grant_that_a_repeat_finds_is_released_if_the_client_has_left),
        cmocka_unit_test(a_grant_that_may_be_there_is_asked_for_and_released),
        cmocka_unit_test(the_search_for_a_grant_ends_on_refusal_or_expiry),
        cmocka_unit_test(a_claimable_grant_is_not_searched_for),
        cmocka_unit_test(past_the_bound_of_give_backs_a_grant_stays),
        cmocka_unit_test(the_grant_of_a_script_that_got_504_is_released),
        cmocka_unit_test(a_scripts_grant_is_released_even_after_its_expiry),
        cmocka_unit_test(a_grant_that_ended_before_the_repeat_is_released_and_gets_504),
        cmocka_unit_test(giving_back_does_not_declare_the_old_timetable_again),
        cmocka_unit_test(other_forms_can_retry_with_the_key_of_their_504),
        cmocka_unit_test(wrong_and_foreign_requests_are_answered_at_once),
        cmocka_unit_test(a_request_has_a_bound_of_memory),
        cmocka_unit_test(fetch_metadata_other_than_the_mode_tells_a_browser),
        cmocka_unit_test(a_user_agent_tells_a_browser_only_on_a_read_of_data),
        cmocka_unit_test(past_the_bound_of_requests_it_is_overloaded),
        cmocka_unit_test(a_stopping_service_refuses_and_gives_nothing_back),
        cmocka_unit_test(the_leaders_address_is_looked_up_again_when_told_and_after_a_second),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
