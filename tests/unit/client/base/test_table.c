/* Tables: aligned and narrowed on a terminal, plain in a pipe. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/format/table.h"

static const struct table_column columns[] = {
    {"NAME", TABLE_LEFT, true}, {"N", TABLE_RIGHT, false}, {"NOTE", TABLE_LEFT, true}, {"LAST", TABLE_LEFT, true}};

/* Prints `n` cells as rows of four with the settings in `output`, and compares the text with `wanted`. */
static void expect(struct output output, const char *const *cells, int n, const char *wanted)
{
    char *text = nullptr;
    size_t len = 0;
    output.file = open_memstream(&text, &len);
    struct table *table = table_open(&output, columns, 4);
    for (int i = 0; i < n; i++) {
        table_cell(table, i == 0 ? TABLE_GOOD : TABLE_PLAIN, cells[i]);
    }
    table_close(table);
    (void)fclose(output.file);
    assert_string_equal(text, wanted);
    free(text);
}

static const char *const rows[] = {"nightly", "7", "a\tb", nullptr, "für euch", "12345", "", "-"};

static void a_pipe_gets_tabs_and_no_titles(void **state)
{
    (void)state;
    expect((struct output){.width = 10}, rows, 8, "nightly\t7\ta\\tb\t-\nfür euch\t12345\t-\t-\n");
    expect((struct output){.width = 10}, rows, 0, "");
}

static void a_terminal_gets_columns(void **state)
{
    (void)state;
    /* The last column is empty in all rows, and left out. */
    expect((struct output){.is_terminal = true, .width = 80}, rows, 8,
           "NAME          N  NOTE\n"
           "nightly       7  a\\tb\n"
           "für euch  12345  -\n");
    expect((struct output){.is_terminal = true, .width = 80}, rows, 0, "");
}

static void columns_are_truncated_on_a_narrow_terminal(void **state)
{
    (void)state;
    static const char *const wide[] = {"a-long-name-of-a-schedule", "1", "漢字漢字漢字漢字", "x"};
    expect((struct output){.is_terminal = true, .width = 32}, wide, 4,
           "NAME        N  NOTE         LAST\n"
           "a-long-na…  1  漢字漢字漢…  x\n");
    /* Columns have a minimum width. Below it, the terminal has to wrap the lines. */
    expect((struct output){.is_terminal = true, .width = 5}, wide, 4,
           "NAME      N  NOTE      LAST\n"
           "a-long-…  1  漢字漢…   x\n");
}

static void columns_that_cannot_fit_are_folded(void **state)
{
    (void)state;
    static const char *const wide[] = {
        "a", "123456789012345678901234567890", "note", "a text that is longer than the whole line", "b", "1", "", ""};
    expect((struct output){.is_terminal = true, .width = 40}, wide, 8,
           "NAME                               N\n"
           "a     123456789012345678901234567890\n"
           "  NOTE note\n"
           "  LAST a text that is longer than the w…\n"
           "b                                  1\n");
}

static void colour_surrounds_the_text_only(void **state)
{
    (void)state;
    static const char *const one[] = {"ok", "1", "long", "x"};
    expect((struct output){.is_terminal = true, .has_colour = true, .width = 80}, one, 4,
           "\033[2mNAME\033[0m  \033[2mN\033[0m  \033[2mNOTE\033[0m  \033[2mLAST\033[0m\n"
           "\033[32mok\033[0m    1  long  x\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pipe_gets_tabs_and_no_titles),
        cmocka_unit_test(a_terminal_gets_columns),
        cmocka_unit_test(columns_are_truncated_on_a_narrow_terminal),
        cmocka_unit_test(columns_that_cannot_fit_are_folded),
        cmocka_unit_test(colour_surrounds_the_text_only),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
