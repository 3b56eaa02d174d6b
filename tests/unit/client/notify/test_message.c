#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/result.h"
#include "notify/message.h"

#define FORMAT(...) ((struct message_format){.body = __VA_ARGS__})

/* Returns the first message that a new notifier would send for the observation, and closes the observation. */
static struct message first_message(struct observation *observation, struct message_format format)
{
    const struct rules rules = {.after = 1, .has_receiver = {true}};
    struct record record = {0};
    struct digest digest;
    record_update(&record, &rules, observation);
    assert_true(record_digest(&record, &rules, 0, observation->now_ms, &digest));
    format.dashboard = "https://baton.example.org";
    struct message message = message_of_digest(&format, &digest, observation);
    digest_close(&digest);
    record_clear(&record);
    observation_close(observation);
    return message;
}

/* The message about `count` jobs that have failed with this output. */
static struct message failures(size_t count, const char *output, struct message_format format)
{
    struct observation observation = {.now_ms = 1800000000000};
    for (size_t i = 0; i < count; i++) {
        json_t *job = json_pack("{s:o, s:s, s:{s:s, s:s}, s:{s:s, s:s, s:s, s:i, s:s?}}", "id",
                                json_sprintf("db:%05zu", i), "state", "failing", "cause", "code", "exit_code", "text",
                                "It failed.", "last_problem", "reason", "exit_code", "occurrence",
                                "2027-01-01T02:00:00Z", "holder", "web-1", "exit_code", 3, "message", output);
        observation_add_job(&observation, job);
        json_decref(job);
    }
    observation_apply_problems(&observation, nullptr, "baton.notify");
    return first_message(&observation, format);
}

static void test_a_message_names_job_firing_host_and_reason(void **state)
{
    (void)state;
    struct message message = failures(1, "disk full\r\n~!id\n.\nBcc: a@example.org\x1b[2J", FORMAT(BODY_MAIL));
    assert_string_equal(message.body, "[baton] 1 new problem\n\n"
                                      "Job db:00000 is failing: It failed.\n"
                                      "(firing 2027-01-01T02:00:00Z, host web-1, exit code 3)\n"
                                      "https://baton.example.org/#/jobs/db%3A00000\n"
                                      "> disk full\n> ~!id\n> .\n> Bcc: a@example.org\\x1b[2J\n");
    message_close(&message);
    message = failures(1, nullptr, FORMAT(BODY_MAIL));
    assert_non_null(strstr(message.body, "Any output is on that host.\n")); /* no agent, so no baton logs */
    message_close(&message);
}

static void test_a_host_that_is_down_has_the_text_and_advice_of_its_problem(void **state)
{
    (void)state;
    struct observation observation = {.now_ms = 1800000000000};
    json_t *host = json_pack("{s:s, s:s, s:i, s:s, s:s}", "name", "db-1", "state", "down", "job_count", 1, "since",
                             "2027-01-01T02:01:00Z", "last_seen_at", "2027-01-01T02:00:00Z");
    json_t *problems = json_pack("[{s:s, s:s, s:s, s:s, s:[s], s:s}]", "kind", "host", "name", "db-1", "code", "down",
                                 "text", "It is silent. Start it first.", "next", "baton hosts db-1", "alternative",
                                 "To go on: baton resume patch --without db-1");
    observation_add_host(&observation, host);
    observation_apply_problems(&observation, problems, "baton.notify");
    struct message message = first_message(&observation, FORMAT(BODY_MAIL));
    assert_string_equal(message.body, "[baton] 1 new problem\n\n"
                                      "Host db-1 is down: It is silent. Start it first.\n"
                                      "Next: baton hosts db-1\n"
                                      "To go on: baton resume patch --without db-1\n");
    message_close(&message);
    json_decref(problems);
    json_decref(host);
}

static void test_output_has_no_markup(void **state)
{
    (void)state;
    const char *const markup[] = {"<!channel>", "<@U1>", "@channel", "@HERE", " @ops", "```", "](http", "<users/all>"};
    for (size_t i = 0; i < _Countof(markup); i++) {
        for (enum body_format body = 0; body < BODY_FORMATS; body++) {
            struct message message = failures(1, markup[i], FORMAT(body));
            assert_null(strstr(message.body, markup[i]));
            message_close(&message);
        }
    }
}

static void test_a_command_can_be_pasted_and_mentions_nobody(void **state)
{
    (void)state;
    const char *const commands[][2] = {{"baton trigger patch@alloy-1", "baton trigger patch@alloy-1\n"},
                                       {"baton trigger patch@all-1", "baton trigger patch@''all-1\n"},
                                       {"baton hosts '<@here>'", "baton hosts '<''@''here>'\n"}};
    for (size_t i = 0; i < _Countof(commands); i++) {
        struct observation observation = {.now_ms = 1800000000000};
        observation_add(&observation, SUBJECT_JOB, "patch", (struct subject){.problem = PROBLEM_FAILING},
                        json_pack("{s:[s]}", "next", commands[i][0]));
        observation_sort(&observation);
        struct message message = first_message(&observation, FORMAT(BODY_MAIL));
        assert_non_null(strstr(message.body, commands[i][1]));
        message_close(&message);
    }
}

static void test_size_limits(void **state)
{
    (void)state;
    char output[1025] = {0};
    memset(output, '&', sizeof output - 1);
    const size_t counts[] = {1, 4, 1000, 6000};
    for (size_t i = 0; i < _Countof(counts); i++) {
        struct message message = failures(counts[i], output, FORMAT(BODY_SLACK));
        json_t *body = json_loads(message.body, 0, nullptr);
        const char *text = result_string(body, "text");
        size_t listed = json_array_size(json_object_get(body, "changes"));
        assert_uint_in_range(strlen(text), 1, 4000);
        assert_uint_in_range(strlen(message.body), 1, 250000);
        assert_non_null(strstr(text, "&amp;&amp;"));
        assert_non_null(strstr(text, counts[i] > 4 ? " more: " : counts[i] > 1 ? "db:00003" : "db:00000"));
        assert_int_equal(listed + (size_t)json_integer_value(json_object_get(body, "omitted")), counts[i]);
        assert_int_equal(listed == counts[i], counts[i] <= 1000);
        json_decref(body);
        message_close(&message);
    }
    struct message mail = failures(1000, output, FORMAT(BODY_MAIL));
    assert_non_null(strstr(mail.body, "db:00999"));
    for (const char *line = mail.body; *line != 0; line += strcspn(line, "\n") + 1) {
        assert_uint_in_range(strcspn(line, "\n"), 0, 998);
    }
    message_close(&mail);
}

static void test_each_format_has_its_body_and_limit(void **state)
{
    (void)state;
    char output[1025] = {0};
    memset(output, '"', sizeof output - 1);
    const struct {
        enum body_format body;
        const char *begin;
        size_t bytes;
    } rows[] = {
        {BODY_DISCORD, "{\"content\":\"[baton] 6000 new", 4100},
        {BODY_TEAMS,
         "{\"type\":\"message\",\"attachments\":[{\"contentType\":\"application/vnd.microsoft.card.adaptive\"", 28000},
        {BODY_GOOGLE_CHAT, "{\"text\":\"[baton] 6000 new", 32000},
        {BODY_TEXT, "[baton] 6000 new", 4096},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct message message = failures(6000, output, FORMAT(rows[i].body));
        json_t *body = json_loads(message.body, 0, nullptr);
        assert_memory_equal(message.body, rows[i].begin, strlen(rows[i].begin));
        assert_uint_in_range(strlen(message.body), 1, rows[i].bytes);
        assert_uint_in_range(strlen(result_string(body, "content")), 0, 2000);
        assert_null(json_object_get(body, "changes"));
        assert_non_null(strstr(message.body, " more: see baton status."));
        json_decref(body);
        message_close(&message);
    }
    struct message shortest = failures(1, output, FORMAT(BODY_TEXT, .halvings = 4));
    assert_uint_in_range(strlen(shortest.body), 1, MESSAGE_SHORTEST_BYTES);
    assert_non_null(strstr(shortest.body, "is failing: db:00000"));
    message_close(&shortest);
}

/* Parses the message's JSON body, and closes the message. */
static json_t *members_of(struct message message)
{
    json_t *members = json_loads(message.body, 0, nullptr);
    message_close(&message);
    return members;
}

static void expect_union(struct message whole, struct message first, struct message second)
{
    json_t *wanted = members_of(first);
    json_t *found = members_of(whole);
    assert_int_equal(json_object_update_new(wanted, members_of(second)), 0);
    assert_true(json_equal(found, wanted));
    json_decref(found);
    json_decref(wanted);
}

/* A user's own Teams workflow may read the JSON members `text`, `changes` and `omitted`. */
static void test_a_workflow_gets_the_card_and_slacks_members(void **state)
{
    (void)state;
    const struct message_format flow = {.body = body_format_of_url("https://a.logic.azure.com/workflows/1")};
    const struct notice notice = {"unreachable", "No node responds", "a < b"};
    expect_union(message_of_notice(&flow, &notice), message_of_notice(&FORMAT(BODY_TEAMS), &notice),
                 message_of_notice(&FORMAT(BODY_SLACK), &notice));
    expect_union(failures(500, "a < b", flow), failures(500, "a < b", FORMAT(BODY_TEAMS)),
                 failures(500, "a < b", FORMAT(BODY_SLACK)));
    struct message retry = failures(500, "a < b", FORMAT(flow.body, .halvings = 1));
    assert_uint_in_range(strlen(retry.body), 1, 28000);
    message_close(&retry);
}

static void test_the_url_chooses_the_format(void **state)
{
    (void)state;
    const struct {
        const char *url;
        enum body_format body;
    } rows[] = {
        {"https://hooks.slack.com/services/T/B/x", BODY_SLACK},
        {"https://discord.com/api/webhooks/1/x", BODY_DISCORD},
        {"https://Canary.Discordapp.com:443/api/v10/webhooks/1/x?wait=true", BODY_DISCORD},
        {"https://discord.com/api/webhooks/1/x/slack?wait=true", BODY_SLACK},
        {"https://prod-1.westus.logic.azure.com:443/workflows/1/triggers/manual/paths/invoke?sig=x", BODY_WORKFLOW},
        {"https://a.1.environment.api.powerplatform.com/powerautomate/automations/direct/workflows/1/triggers",
         BODY_WORKFLOW},
        {"https://example.webhook.office.com/webhookb2/x", BODY_SLACK},
        {"https://chat.googleapis.com/v1/spaces/A/messages?key=k&token=t", BODY_GOOGLE_CHAT},
        {"https://notdiscord.com/api/webhooks/1/x", BODY_SLACK},
        {"https://discord.com:x@example.org/api/webhooks/1/x", BODY_SLACK},
        {"https://example.org?to=chat.googleapis.com", BODY_SLACK},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        assert_int_equal(body_format_of_url(rows[i].url), rows[i].body);
    }
}

static void test_only_discords_old_api_counts_retry_after_in_milliseconds(void **state)
{
    (void)state;
    const struct {
        const char *url;
        enum body_format body;
        bool is_ms;
    } rows[] = {
        {"https://discord.com/api/webhooks/1/x", BODY_DISCORD, true},
        {"https://discordapp.com/api/v6/webhooks/1/x?wait=true", BODY_DISCORD, true},
        {"https://discord.com/api/webhooks/1/x/slack", BODY_SLACK, true},
        {"https://proxy.example.org/discord/api/webhooks/1/x", BODY_DISCORD, true},
        {"https://discord.com/api/v8/webhooks/1/x", BODY_DISCORD, false},
        {"https://discord.com/api/v10/webhooks/1/x/slack", BODY_SLACK, false},
        {"https://example.org/api/webhooks/1/x", BODY_SLACK, false},
        {"https://example.org/hooks/slack", BODY_SLACK, false},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        assert_int_equal(body_retry_after_is_ms(rows[i].url, rows[i].body, "{\"retry_after\": 2000}"), rows[i].is_ms);
        assert_false(body_retry_after_is_ms(rows[i].url, rows[i].body, "error code: 1015"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_message_names_job_firing_host_and_reason),
        cmocka_unit_test(test_a_host_that_is_down_has_the_text_and_advice_of_its_problem),
        cmocka_unit_test(test_output_has_no_markup),
        cmocka_unit_test(test_a_command_can_be_pasted_and_mentions_nobody),
        cmocka_unit_test(test_size_limits),
        cmocka_unit_test(test_each_format_has_its_body_and_limit),
        cmocka_unit_test(test_only_discords_old_api_counts_retry_after_in_milliseconds),
        cmocka_unit_test(test_a_workflow_gets_the_card_and_slacks_members),
        cmocka_unit_test(test_the_url_chooses_the_format),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
