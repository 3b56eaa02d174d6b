/* Words that `baton` and libbaton of release 1.2.0 search for in a sentence. They must stay while that release is
 * supported, so a failure here is never fixed by changing the test. */
#include <string.h>

#include "api/render.h"
#include "api/status/rounds.h"
#include "run_defaults.h"
#include "sample.h"

static void assert_says(const struct api_answer *answer, const char *words)
{
    if (memmem(answer->body.base, answer->body.len, words, strlen(words)) == nullptr) {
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

/* libbaton replaces the field's name in the message with the field's value. */
static void a_wrong_ttl_names_its_bound(void **state)
{
    (void)state;
    assert_refusal_says(&(struct outcome){.code = OUTCOME_TTL_TOO_SHORT}, " minimum_ms");
    assert_refusal_says(&(struct outcome){.code = OUTCOME_TTL_TOO_LONG}, " maximum_ms");
}

/* `baton trigger --remaining` looks for this field, and then explains how to run the firing. */
static void a_round_says_that_a_host_is_paused(void **state)
{
    (void)state;
    struct round round = {
        .n_hosts = 1, .n_notable = 1, .notes = {{.result = ROUND_WAITING, .reason = FIRING_REASON_FROZEN}}};
    name_copy_set(&round.notes[0].host, slice_of("b"));
    struct api_answer answer;
    api_answer_init(&answer);
    render_round(&(struct json_writer){.text = &answer.body}, nullptr, &round);
    assert_says(&answer, "\"paused\":true");
    api_answer_close(&answer);
}

/* `baton status` and the notifier tell these lines of a run's message from the command's output. */
static void a_run_marks_its_own_lines(void **state)
{
    (void)state;
    assert_string_equal(RUN_SIGNAL_MESSAGE, "ended by signal %d");
    assert_string_equal(RUN_CHILDREN_NOTE, "baton: background processes");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wrong_ttl_names_its_bound),
        cmocka_unit_test(a_round_says_that_a_host_is_paused),
        cmocka_unit_test(a_run_marks_its_own_lines),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
