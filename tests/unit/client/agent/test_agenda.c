/* An agenda gives the same answers as a pass over all items. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "agent/agenda/agenda.h"

enum { ITEMS_MAX = 18, LATEST_MS = 7, CHANGES = 60 };

static void assert_same(const struct agenda *agenda, const uint64_t *due_ms, size_t count)
{
    uint64_t earliest_ms = AGENDA_NEVER;
    for (size_t i = 0; i < count; i++) {
        earliest_ms = due_ms[i] < earliest_ms ? due_ms[i] : earliest_ms;
    }
    assert_true(agenda_earliest_ms(agenda) == earliest_ms);
    for (uint64_t now_ms = 0; now_ms <= LATEST_MS; now_ms++) {
        for (size_t from = 0; from <= count + 1; from++) {
            size_t next = from;
            while (next < count && due_ms[next] > now_ms) {
                next++;
            }
            assert_int_equal(agenda_next(agenda, from, now_ms), next);
        }
    }
}

static void test_it_finds_the_due_items_in_order(void **state)
{
    (void)state;
    for (size_t count = 0; count <= ITEMS_MAX; count++) {
        struct agenda agenda;
        uint64_t due_ms[ITEMS_MAX] = {0};
        assert_true(agenda_open(&agenda, count, AGENDA_NEVER));
        assert_int_equal(agenda_next(&agenda, 0, LATEST_MS), count);
        agenda_set_all(&agenda, 0);
        assert_same(&agenda, due_ms, count);
        for (size_t change = 0; count > 0 && change < CHANGES; change++) {
            size_t index = change * 19 % count;
            due_ms[index] = change % 5 == 0 ? AGENDA_NEVER : change * change % 11;
            agenda_set(&agenda, index, due_ms[index]);
            assert_same(&agenda, due_ms, count);
        }
        agenda_close(&agenda);
        agenda_set_all(&agenda, 0);
        assert_same(&agenda, due_ms, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_it_finds_the_due_items_in_order)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
