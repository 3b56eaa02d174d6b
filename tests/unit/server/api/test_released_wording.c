/* Words that released clients search for in a sentence. They must stay while those releases are supported, so a failure here is never
 * fixed by changing the test. Only `baton` and libbaton do this: the Python, Node and Go packages read fields alone. */
#include <string.h>

#include "api/render.h"
#include "api/status/rounds.h"
#include "run_defaults.h"
#include "sample.h"

static void assert_says(const struct api_answer *answer, const char *words)
{
    if (memmem(answer->body.base, answer->body.len, words, strlen(words)) == NULL) {
        fail_msg("no `%s` in %.*s", words, SLICE_PRINT(buffer_slice(&answer->body)));
    }
}

static void assert_refusal_says(const struct outcome *outcome, const char *words)
{
    struct api_answer answer;
    api_answer_init(&answer);
    api_render_outcome(&acquire_request, outcome, &answer);
    assert_says(&answer, words);
    api_answer_close(&answer);
}

/* The agents of 0.3.0 to 0.6.0 log this detail without adding a prefix of their own. `baton run` of 0.5.0 and 0.6.0
 * strips the prefix "schedule ID skipped". */
static void a_held_lock_says_skipped(void **state)
{
    (void)state;
    const struct grant_view holder = full_grant();
    assert_refusal_says(&(struct outcome){.code = OUTCOME_LOCK_HELD, .holders = &holder, .n_holders = 1},
                        "\"detail\":\"schedule db.backup skipped — ");
}

/* `baton run` and the agent of 0.5.0 and 0.6.0 advise --ttl if the sentence has "ttl_ms". */
static void a_missing_ttl_names_its_field(void **state)
{
    (void)state;
    assert_refusal_says(&(struct outcome){.code = OUTCOME_INVALID_FIELD, .field = "ttl_ms"}, " ttl_ms");
}

/* Every release of libbaton replaces the field's name in the message with the field's value. */
static void a_wrong_ttl_names_its_bound(void **state)
{
    (void)state;
    assert_refusal_says(&(struct outcome){.code = OUTCOME_TTL_TOO_SHORT}, " minimum_ms");
    assert_refusal_says(&(struct outcome){.code = OUTCOME_TTL_TOO_LONG}, " maximum_ms");
}

/* To tell an upgrade from an outage, 0.5.0 searches for "feature version 5", and 0.6.0 for "cluster feature version". */
static void a_request_that_is_too_new_names_the_version(void **state)
{
    (void)state;
    struct api_answer answer;
    api_answer_init(&answer);
    api_render_too_new(5, "n3 is older", &answer);
    assert_says(&answer, "cluster feature version 5");
    api_render_too_new(6, "n3 is older", &answer);
    assert_says(&answer, "cluster feature version");
    assert_says(&answer, "\"feature_version\":6");
    api_answer_close(&answer);
}

/* Since 0.6.0, a client that sees "parallel must be" without "percentage" assumes that the node runs 0.5.0. */
static void a_wrong_parallel_offers_a_percentage(void **state)
{
    (void)state;
    struct parsed parsed;
    parsed_request(&parsed, "POST /locks/a@h", NULL,
                   "{\"holder\":\"h\",\"constraints\":{\"job\":\"a\",\"parallel\":\"0%\"}}");
    assert_false(parsed.ok);
    assert_says(&parsed.answer, "percentage");
    parsed_close(&parsed);
}

/* `baton trigger --remaining` of 0.6.0 looks for this wording, and then explains how to run the firing. */
static void a_round_says_that_a_host_is_paused(void **state)
{
    (void)state;
    struct round round = {
        .n_hosts = 1, .n_notable = 1, .notes = {{.result = ROUND_WAITING, .reason = FIRING_REASON_FROZEN}}};
    name_copy_set(&round.notes[0].host, slice_of("b"));
    struct api_answer answer;
    api_answer_init(&answer);
    render_round(&(struct json_writer){.text = &answer.body}, NULL, &round);
    assert_says(&answer, "waiting: paused");
    assert_says(&answer, "\"paused\":true");
    api_answer_close(&answer);
}

/* The notifier and `baton setup` of 0.5.0 and 0.6.0, and `baton status` of 0.6.0, take the code from "CODE: TEXT". */
static void a_health_reason_begins_with_its_code(void **state)
{
    (void)state;
    const struct api_reason reason = {.code = "disk_low", .text = slice_of("Low.")};
    const struct api_health health = {.serving = true,
                                      .status = "degraded",
                                      .node = "n1",
                                      .role = "leader",
                                      .version = "0.7.0",
                                      .reasons = &reason,
                                      .n_reasons = 1,
                                      .notes = &reason,
                                      .n_notes = 1};
    struct api_answer answer;
    api_answer_init(&answer);
    api_render_health(&health, &answer);
    assert_says(&answer, "\"reasons\":[\"disk_low: Low.\"]");
    assert_says(&answer, "\"notes\":[\"disk_low: Low.\"]");
    api_answer_close(&answer);
}

/* `baton status` and the notifier of 0.5.0 and 0.6.0 tell these lines of a run's message from the command's output. */
static void a_run_marks_its_own_lines(void **state)
{
    (void)state;
    assert_string_equal(RUN_SIGNAL_MESSAGE, "ended by signal %d");
    assert_string_equal(RUN_CHILDREN_NOTE, "baton: background processes");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_held_lock_says_skipped),
        cmocka_unit_test(a_missing_ttl_names_its_field),
        cmocka_unit_test(a_wrong_ttl_names_its_bound),
        cmocka_unit_test(a_request_that_is_too_new_names_the_version),
        cmocka_unit_test(a_wrong_parallel_offers_a_percentage),
        cmocka_unit_test(a_round_says_that_a_host_is_paused),
        cmocka_unit_test(a_health_reason_begins_with_its_code),
        cmocka_unit_test(a_run_marks_its_own_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
