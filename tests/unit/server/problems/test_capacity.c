/* What status and refusals say about a cluster at its limits. The table is empty, and only its counters are set. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "api/api.h"
#include "core/capacity.h"
#include "core/store/table.h"
#include "problems/cluster.h"

#define STATE_BYTES (LIMIT_STATE_BYTES - LIMIT_STATE_RESERVE_BYTES)

struct usage {
    uint32_t names;
    uint64_t state_bytes;
};

static struct lock_table *table_with(struct lock_table *table, struct usage usage)
{
    table->n_schedules = usage.names;
    table->state_bytes = usage.state_bytes;
    return table;
}

static int open_table(void **state)
{
    *state = lock_table_open();
    return 0;
}

static int close_table(void **state)
{
    lock_table_close(table_with(*state, (struct usage){0}));
    return 0;
}

static void four_fifths_are_a_note_and_full_is_a_problem(void **state)
{
    static const struct {
        struct usage usage;
        const char *code; /* NULL: there is no entry */
        bool is_note;
    } cases[] = {
        {{.names = 799999, .state_bytes = STATE_BYTES / 5 * 4 - 1}, nullptr, false},
        {{.names = 800000}, "names_nearly_full", true},
        {{.names = 998999}, "names_nearly_full", true},
        {{.names = LIMIT_SCHEDULES - 1}, "names_full", false},
        {{.names = LIMIT_SCHEDULES + LIMIT_SCHEDULES_RESERVE}, "names_full", false},
        {{.state_bytes = STATE_BYTES / 5 * 4}, "state_nearly_full", true},
        {{.state_bytes = STATE_BYTES - LIMIT_BATCH_BODY_BYTES}, "state_full", false},
        {{.state_bytes = LIMIT_STATE_BYTES}, "state_full", false},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct problem_list list = {0};
        cluster_add_problems(table_with(*state, cases[i].usage), &list);
        assert_int_equal(problem_list_size(&list), cases[i].code != nullptr);
        if (cases[i].code != nullptr) {
            const struct problem *entry = problem_list_at(&list, 0);
            assert_string_equal(entry->code, cases[i].code);
            assert_int_equal(entry->is_note, cases[i].is_note);
            assert_true(entry->advice.has_action);
            assert_true(entry->advice.action.verb == ADVISE_STATUS ||
                        entry->advice.action.verb == ADVISE_SCHEDULE_LIST);
        }
        problem_list_close(&list);
    }
}

static void a_refusal_names_the_fullest_limit_that_the_command_needs(void **state)
{
    static const struct {
        enum command_kind kind;
        struct usage usage;
        const char *detail;
    } cases[] = {
        {COMMAND_ACQUIRE, {LIMIT_SCHEDULES, 0}, "1000000 job names"},
        {COMMAND_PUT_TIMETABLE, {LIMIT_SCHEDULES, 0}, "1000000 job names"},
        {COMMAND_PUT_TIMETABLE, {LIMIT_SCHEDULES, STATE_BYTES - 1}, "1000000 job names"},
        {COMMAND_PUT_TIMETABLE, {0, STATE_BYTES - 1}, "state has reached"},
        {COMMAND_PUT_SCHEDULE, {LIMIT_SCHEDULES, LIMIT_STATE_BYTES}, "state has reached"},
        {COMMAND_TRIGGER, {LIMIT_SCHEDULES, STATE_BYTES - 1}, "state has reached"},
        {COMMAND_PUT_DRAIN, {LIMIT_SCHEDULES, STATE_BYTES}, "10000 drains"},
        {COMMAND_PUT_TIMETABLE, {0, 0}, "A documented limit"},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        const struct api_request request = {.command.kind = cases[i].kind};
        const struct outcome outcome = {
            .code = OUTCOME_CAPACITY,
            .field = capacity_find_reached(table_with(*state, cases[i].usage), &request.command, slice_of("new"))};
        struct api_answer answer;
        api_answer_init(&answer);
        api_render_outcome(&request, &outcome, &answer);
        buffer_append(&answer.body, "", 1);
        assert_non_null(strstr((const char *)answer.body.base, cases[i].detail));
        api_answer_close(&answer);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(four_fifths_are_a_note_and_full_is_a_problem),
        cmocka_unit_test(a_refusal_names_the_fullest_limit_that_the_command_needs),
    };
    return cmocka_run_group_tests(tests, open_table, close_table);
}
