/* Checks the tables of waits against run/firing/wait_table.c. The manual has the common rows, and the design notes the
 * rare ones. A failure prints the row to paste. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "run/firing/wait_table.h"

enum { ROW_BYTES = 512 };

static const char header[] = "| Obstacle | Any job | With a `window` | With `group` or `after` | Rolling job |\n";

static const struct firing_rules columns[] = {
    {.has_timetable = true, .stands_by = true},
    {.has_timetable = true, .stands_by = true, .has_window = true},
    {.has_timetable = true, .stands_by = true, .has_constraints = true},
    {.has_timetable = true, .stands_by = true, .has_constraints = true, .is_participant = true},
};

static const char *const obstacles[WAIT_OBSTACLES] = {
    [WAIT_FOR_SERVICE] = "The cluster is unreachable",
    [WAIT_FOR_ATTEMPT] = "Another host runs this firing, or `retry_delay` has not passed",
    [WAIT_FOR_LAST_ATTEMPT] = "Another host runs this firing's last attempt",
    [WAIT_FOR_EARLIER_RUN] = "An earlier run holds the lock",
    [WAIT_FOR_EARLIER_FIRING] = "Another firing holds the lock, and the job has several `attempts`",
    [WAIT_FOR_UNCONFIRMED_GRANT] = "Another firing holds the lock, but its host has not yet confirmed the start",
    [WAIT_FOR_OVERLAP] = "An earlier run holds the lock, and the job has `overlap: skip`",
    [WAIT_FOR_MIN_HOLD] = "A policy's `--min-hold` has not passed",
    [WAIT_FOR_MIN_HOLD_IN_STAGE] = "`--min-hold` has not passed, and the host has a `stage`",
    [WAIT_FOR_SLOT] = "No slot is free, or an earlier stage has not finished",
    [WAIT_FOR_PARENT] = "A job in `after` has not succeeded, or the job is halted",
    [WAIT_FOR_LIMIT] = "The host is at its `limit`",
    [WAIT_FOR_PAUSE] = "The job is paused",
    [WAIT_FOR_PAUSE_IN_ROUND] = "The job was paused after the firing came due",
    [WAIT_FOR_DRAIN] = "The host is drained",
    [WAIT_FOR_DRAIN_IN_TURN] = "The host is drained while it waits for its turn, a job in `after` or its `limit`",
    [WAIT_FOR_DRAIN_IN_RETRY] = "The host is drained, and the firing needs another attempt",
    [WAIT_FOR_REBOOT] = "The host is in a planned reboot",
    [WAIT_FOR_ONLY_IF] = "`only_if` does not pass",
    [WAIT_FOR_ONLY_IF_IN_RETRY] = "`only_if` does not pass, and the firing needs another attempt",
    [WAIT_FOR_SKIP_IF] = "`skip_if` passes",
    [WAIT_FOR_PROGRAM] = "The program, user or directory is missing",
};

static const char *const limits[] = {
    [WAIT_NO] = "No",
    [WAIT_BRIEFLY] = "10 s",
    [WAIT_LAPSE] = "At least a few seconds",
    [WAIT_DELAYS] = "Delays",
    [WAIT_ON_TIME] = "1 min + delays",
    [WAIT_HOUR] = "1 h",
    [WAIT_HOUR_DELAYS] = "1 h + delays",
    [WAIT_WINDOW] = "Window",
    [WAIT_TURN] = "Window †",
};

static void render_row(enum wait_obstacle obstacle, char row[ROW_BYTES])
{
    FILE *out = fmemopen(row, ROW_BYTES, "w");
    assert_non_null(out);
    assert_non_null(obstacles[obstacle]);
    (void)fprintf(out, "| %s |", obstacles[obstacle]);
    for (size_t i = 0; i < _Countof(columns); i++) {
        (void)fprintf(out, " %s |", limits[wait_table_find(&columns[i], obstacle)]);
    }
    (void)fputc('\n', out);
    assert_int_equal(fclose(out), 0);
}

struct table {
    FILE *page;
    char line[ROW_BYTES]; /* the first row that is not checked yet */
};

static void read_line(struct table *table)
{
    assert_non_null(fgets(table->line, sizeof table->line, table->page));
}

static struct table open_table(const char *path)
{
    struct table table = {.page = fopen(path, "r")};
    assert_non_null(table.page);
    while (strcmp(table.line, header) != 0) {
        read_line(&table);
    }
    read_line(&table); /* the separator line */
    read_line(&table);
    return table;
}

static void test_the_docs_have_each_row_once_and_in_order(void **state)
{
    (void)state;
    struct table manual = open_table(MANUAL);
    struct table notes = open_table(DESIGN_NOTES);
    for (enum wait_obstacle obstacle = WAIT_FOR_NOTHING + 1; obstacle < WAIT_OBSTACLES; obstacle++) {
        char row[ROW_BYTES];
        render_row(obstacle, row);
        struct table *table = strcmp(notes.line, row) == 0 ? &notes : &manual;
        assert_string_equal(table->line, row);
        read_line(table);
    }
    assert_string_equal(manual.line, "\n");
    assert_string_equal(notes.line, "\n");
    assert_int_equal(fclose(manual.page), 0);
    assert_int_equal(fclose(notes.page), 0);
}

static void test_the_limits_are_as_long_as_the_manual_says(void **state)
{
    (void)state;
    struct firing_rules rules = columns[0];
    rules.jitter_ms = 5000;
    rules.wait_ms = 2000;
    assert_int_equal(FIRING_LAST_ATTEMPT_MS, 10000);
    assert_int_equal(wait_table_limit_ms(&rules, WAIT_FOR_EARLIER_FIRING), 60000 + 7000);
    assert_int_equal(wait_table_limit_ms(&rules, WAIT_FOR_REBOOT), 3600000 + 7000);
    assert_int_equal(wait_table_limit_ms(&columns[3], WAIT_FOR_DRAIN), 3600000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_docs_have_each_row_once_and_in_order),
                                       cmocka_unit_test(test_the_limits_are_as_long_as_the_manual_says)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
