/* Malformed and unexpected responses: libbaton never takes one for a grant, and its time and memory stay bounded. */
#include <netdb.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "baton.h"
#include "lib/deadline.h"
#include "lib/result.h"
#include "server.h"

#define LOCK "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":7,\"ttl_ms\":60000,\"remaining_ms\":60000}"

/* The server's scripted response, and the lines that the library logged. */
struct scene {
    int status;
    const char *more;
    const char *body;
    char log[4096];
    struct server *server;
    struct baton *client;
    struct baton_lock *lock;
    struct baton_result result;
};

static void on_log(void *context, enum baton_level level, const char *line)
{
    struct scene *scene = context;
    size_t len = strlen(scene->log);
    (void)snprintf(scene->log + len, sizeof scene->log - len, "%d %s\n", (int)level, line);
}

static void answer_scene(struct server *server, int connection, size_t n)
{
    const struct scene *scene = server_context(server);
    (void)n;
    server_reply(connection, scene->status, scene->more != nullptr ? scene->more : "", scene->body);
}

static void scene_open(struct scene *scene, server_answer *answer, uint64_t timeout_ms)
{
    scene->server = server_open(answer, scene);
    struct baton_options options = {.endpoints = server_url(scene->server),
                                    .holder = "a",
                                    .timeout_ms = timeout_ms,
                                    .log = on_log,
                                    .log_context = scene};
    assert_int_equal(baton_open(&options, &scene->client, nullptr), BATON_OK);
}

static enum baton_status scene_acquire(struct scene *scene)
{
    return baton_acquire(scene->client, &(struct baton_request){.schedule = "s", .ttl_ms = 60000}, &scene->lock,
                         &scene->result);
}

static void scene_close(struct scene *scene)
{
    baton_close(scene->client);
    server_close(scene->server);
}

static void test_only_a_response_with_the_requested_lock_is_a_grant(void **state)
{
    (void)state;
    static const struct {
        int status;
        const char *body;
    } wrong[] = {
        {200, LOCK},
        {202, LOCK},
        {201, "{\"schedule_id\":\"t\",\"holder\":\"a\",\"token\":7,\"ttl_ms\":60000,\"remaining_ms\":60000}"},
        {201, "{\"schedule_id\":\"s\",\"holder\":\"b\",\"token\":7,\"ttl_ms\":60000,\"remaining_ms\":60000}"},
        {201, "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":0,\"ttl_ms\":60000,\"remaining_ms\":60000}"},
        {201, "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":-7,\"ttl_ms\":60000,\"remaining_ms\":60000}"},
        {201, "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":\"7\",\"ttl_ms\":60000,\"remaining_ms\":60000}"},
        {201, "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":9007199254740993,\"ttl_ms\":1,\"remaining_ms\":1}"},
        {201, "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":7,\"ttl_ms\":null,\"remaining_ms\":null}"},
        {201, "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":7,\"ttl_ms\":60000,\"remaining_ms\":-1}"},
        {201, "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":7,\"ttl_ms\":60000}"},
        {201, "{\"schedule_id\":[\"s\"],\"holder\":{},\"token\":7,\"ttl_ms\":60000,\"remaining_ms\":60000}"},
        {201, "{}"},
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        struct scene scene = {.status = wrong[i].status, .body = wrong[i].body};
        scene_open(&scene, answer_scene, 300);
        assert_int_equal(scene_acquire(&scene), BATON_UNAVAILABLE);
        assert_null(scene.lock);
        assert_non_null(
            strstr(scene.log, "2 schedule s skipped — lock service unavailable: the response isn't a grant"));
        scene_close(&scene);
    }
}

static void test_foreign_responses_are_rejected(void **state)
{
    (void)state;
    static const struct {
        int status;
        const char *body;
    } wrong[] = {
        {201, ""},
        {201, "<html>"},
        {201, "[" LOCK "]"},
        {201, "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":7,\"ttl_ms\":60000,\"remaining_ms\":600"},
        {201, "{\"schedule_id\":\"s\",\"holder\":\"a\",\"token\":1,\"token\":7,\"ttl_ms\":60000,\"remaining_ms\":6}"},
        {404, "not here"},
        {409, "{\"code\":7}"},
        {409, "{\"code\":\"lock held\"}"},
        {500, "{\"code\":\"internal\"}"},
        {502, "bad gateway"},
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        struct scene scene = {.status = wrong[i].status, .body = wrong[i].body};
        scene_open(&scene, answer_scene, 1000);
        assert_int_equal(scene_acquire(&scene), BATON_UNAVAILABLE);
        assert_string_equal(scene.result.endpoint_error, wrong[i].status / 100 == 4 ? "not_baton" : "");
        assert_null(scene.lock);
        assert_int_equal(scene.result.http_status, wrong[i].status);
        assert_non_null(strstr(scene.result.text, server_url(scene.server)));
        scene_close(&scene);
    }
}

static void test_facts_come_from_fields(void **state)
{
    (void)state;
    static const struct {
        int status;
        const char *body;
        uint64_t facts;
    } rows[] = {
        {503, "{\"code\":\"not_ready\",\"feature_version\":11}", RESULT_AWAITS_UPGRADE},
        {400, "{\"code\":\"invalid_field\",\"field\":\"ttl_ms\"}", RESULT_BAD_TTL},
        {400, "{\"code\":\"invalid_field\",\"field\":\"holder\",\"detail\":\"ttl_ms\"}", 0},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct scene scene = {.status = rows[i].status, .body = rows[i].body};
        scene_open(&scene, answer_scene, 1000);
        assert_int_not_equal(scene_acquire(&scene), BATON_OK);
        assert_int_equal(scene.result.facts, rows[i].facts);
        scene_close(&scene);
    }
}

static void test_refusals_are_told_apart(void **state)
{
    (void)state;
    static const struct {
        int status;
        const char *body;
        enum baton_status wanted;
        const char *holder;
        const char *line;
    } rows[] = {
        {409, "{\"code\":\"lock_held\",\"holder\":\"b\",\"remaining_ms\":5,\"detail\":\"x\"}", BATON_HELD, "b",
         "0 schedule s skipped — lock held by peer b\n"},
        {409, "{\"code\":\"lock_held\",\"holder\":\"b\\u001b[31m\",\"remaining_ms\":5,\"detail\":\"it is held\"}",
         BATON_REFUSED, "", "0 schedule s skipped — it is held\n"},
        {409, "{\"code\":\"occurrence_done\",\"remaining_ms\":5,\"detail\":\"It has\\nrun.\"}", BATON_REFUSED, "",
         "0 schedule s skipped — It has run.\n"},
        {403, "{\"code\":\"forbidden\",\"remaining_ms\":5}", BATON_REFUSED, "", "3 schedule s cannot run: forbidden\n"},
        {422,
         "{\"code\":\"ttl_too_short\",\"remaining_ms\":5,\"minimum_ms\":30000,\"detail\":\"At least minimum_ms.\"}",
         BATON_REFUSED, "", "3 schedule s cannot run: At least 30000 ms.\n"},
        {507, "{\"code\":\"capacity\",\"remaining_ms\":5}", BATON_REFUSED, "", "3 schedule s cannot run: capacity\n"},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct scene scene = {.status = rows[i].status, .body = rows[i].body};
        scene_open(&scene, answer_scene, 2000);
        assert_int_equal(scene_acquire(&scene), rows[i].wanted);
        assert_string_equal(scene.result.holder, rows[i].holder);
        assert_int_equal(scene.result.remaining_ms, 5);
        assert_string_equal(scene.log, rows[i].line);
        assert_int_equal(server_count(scene.server), 1);
        scene_close(&scene);
    }
}

/* ---- bounds ---- */

static void answer_endless_body(struct server *server, int connection, size_t n)
{
    static char block[1 << 16];
    (void)server;
    (void)n;
    memset(block, ' ', sizeof block - 1);
    bool goes_on = server_say(connection, "HTTP/1.1 201 Created\r\nContent-Type: application/json\r\n\r\n");
    while (goes_on) {
        goes_on = server_say(connection, block);
    }
}

static void answer_endless_head(struct server *server, int connection, size_t n)
{
    (void)server;
    (void)n;
    while (server_say(connection, "HTTP/1.1 100 Continue\r\nX-More: of it\r\n\r\n")) {
    }
}

static void answer_slowly(struct server *server, int connection, size_t n)
{
    (void)server;
    (void)n;
    bool goes_on = server_say(connection, "HTTP/1.1 201 Created\r\nContent-Length: 100000\r\n\r\n");
    while (goes_on) {
        struct timespec pause = {.tv_nsec = 5000000};
        (void)nanosleep(&pause, nullptr); /* the test needs a slow response */
        goes_on = server_say(connection, " ");
    }
}

static void answer_garbage(struct server *server, int connection, size_t n)
{
    (void)server;
    (void)n;
    (void)server_say(connection, "\x16\x03\x01 no HTTP at all\r\n\r\n");
}

static void test_bounds_hold(void **state)
{
    (void)state;
    static server_answer *const answers[] = {answer_endless_body, answer_endless_head, answer_slowly, answer_garbage};
    for (size_t i = 0; i < _Countof(answers); i++) {
        struct scene scene = {0};
        scene_open(&scene, answers[i], 500);
        uint64_t begin_ns = deadline_now_ns();
        assert_int_equal(scene_acquire(&scene), BATON_UNAVAILABLE);
        assert_string_equal(scene.result.endpoint_error, answers[i] == answer_garbage ? "not_baton" : "");
        assert_null(scene.lock);
        assert_true(deadline_now_ns() - begin_ns < 15000000000u); /* the call gives up in bounded time */
        scene_close(&scene);
    }
}

/* ---- name resolution ---- */

static int resolver[2]; /* a pipe: getaddrinfo blocks until it is closed */
static atomic_int resolving;

/* Replaces libc's getaddrinfo, so that libcurl's resolver thread hangs. */
int getaddrinfo(const char *node, const char *service, const struct addrinfo *hints, struct addrinfo **found)
{
    char byte = 0;
    (void)node;
    (void)service;
    (void)hints;
    *found = nullptr;
    atomic_fetch_add(&resolving, 1);
    (void)!read(resolver[0], &byte, 1);
    atomic_fetch_sub(&resolving, 1);
    return EAI_AGAIN;
}

static void test_a_silent_name_server_is_not_waited_for(void **state)
{
    (void)state;
    struct baton_options options = {.endpoints = "http://silent.example:1", .holder = "a", .timeout_ms = 300};
    struct baton *client = nullptr;
    struct baton_result result;
    assert_int_equal(pipe(resolver), 0);
    assert_int_equal(baton_open(&options, &client, nullptr), BATON_OK);
    assert_int_equal(baton_show(client, "s", nullptr, nullptr, &result), BATON_UNAVAILABLE);
    /* The call has returned although the lookup is still blocked. */
    assert_true(atomic_load(&resolving) > 0);
    baton_close(client);
    (void)close(resolver[1]);
    for (int i = 0; i < 1000 && atomic_load(&resolving) > 0; i++) {
        (void)poll(nullptr, 0, 10);
    }
    assert_int_equal(atomic_load(&resolving), 0);
    (void)close(resolver[0]);
}

static void test_lists_are_checked(void **state)
{
    (void)state;
    static const char *const wrong[] = {
        "{}",
        "{\"locks\":{}}",
        "{\"locks\":[7]}",
        "{\"locks\":[{\"schedule_id\":\"s\",\"holder\":\"a\\u0007\",\"token\":7}]}",
        "{\"locks\":[],\"next\":\"a b\"}",
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        struct scene scene = {.status = 200, .body = wrong[i]};
        scene_open(&scene, answer_scene, 300);
        assert_int_equal(baton_list(scene.client, nullptr, nullptr, nullptr, &scene.result), BATON_UNAVAILABLE);
        scene_close(&scene);
    }
    /* The server returns the same page and cursor for ever. */
    struct scene scene = {.status = 200, .body = "{\"locks\":[],\"next\":\"s\"}"};
    scene_open(&scene, answer_scene, 300);
    assert_int_equal(baton_list(scene.client, "s", nullptr, nullptr, &scene.result), BATON_UNAVAILABLE);
    assert_int_equal(server_count(scene.server), 2);
    scene_close(&scene);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_a_response_with_the_requested_lock_is_a_grant),
        cmocka_unit_test(test_foreign_responses_are_rejected),
        cmocka_unit_test(test_facts_come_from_fields),
        cmocka_unit_test(test_refusals_are_told_apart),
        cmocka_unit_test(test_bounds_hold),
        cmocka_unit_test(test_lists_are_checked),
        cmocka_unit_test(test_a_silent_name_server_is_not_waited_for),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
