/* Checks the manual's table of job keys against run/spec/keys.c, ignoring links and backticks. A failure prints the row
 * to paste. */
#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "run/spec/keys.h"
#include "shared/time/duration.h"

enum { ROW_BYTES = 1024 };

static const char header[] = "| Job key | Option of `baton run` | Values | Default | Meaning |\n";

static void print_values(FILE *out, const struct key *key)
{
    static const char *const types[] = {
        [KEY_TEXT] = "Text",
        [KEY_ID] = "Id",
        [KEY_DURATION] = "Duration",
        [KEY_WORDS] = "List",
        [KEY_COMMAND] = "List or shell line",
        [KEY_IDS] = "Ids",
        [KEY_EXIT_CODES] = "Exit codes",
        [KEY_CUSTOM] = "Mapping",
    };
    unsigned long long most = key->file_most != 0 ? key->file_most : key->most;
    if (key->type == KEY_MODE) {
        (void)fprintf(out, "`%s`, `%s`, `%s`", key->words[0], key->words[1], key->words[2]);
    } else if (key->words[0] != nullptr) {
        (void)fprintf(out, "`%s`, `%s`", key->words[0], key->words[1]);
    } else if (key->type == KEY_NUMBER || key->type == KEY_HOST_COUNT) {
        const char *others = key->least > 0 ? ", a percentage, `all`" : ", a percentage";
        (void)fprintf(out, "%d to %llu%s", (int)key->least, most, key->type == KEY_HOST_COUNT ? others : "");
    } else if ((key->flags & KEY_OR_NUMBER) != 0) {
        (void)fprintf(out, "0 to %d, list or shell line", SPEC_STAGE_MAX);
    } else if (most == 0) {
        (void)fputs(types[key->type], out);
    } else if (key->type == KEY_DURATION) {
        (void)fprintf(out, "Duration up to %s", DURATION_TEXT(most));
    } else {
        (void)fprintf(out, "%s, up to %llu%s", types[key->type], most, key->type == KEY_TEXT ? " bytes" : "");
    }
}

static void render_row(const struct key *key, char row[ROW_BYTES])
{
    FILE *out = fmemopen(row, ROW_BYTES, "w");
    const char *preset = key_describe_default(key);
    preset = preset == nullptr && (key->type == KEY_NUMBER || key->type == KEY_DURATION) ? "0" : preset;
    assert_non_null(out);
    (void)fprintf(out, key->alias != nullptr ? "| `%s` or `%s` |" : "| `%s` |", key->name, key->alias);
    (void)fprintf(out, key->option != nullptr ? " `--%s` | " : " | ", key->option);
    print_values(out, key);
    (void)fprintf(out, preset != nullptr ? " | %s" : " |", preset);
    (void)fprintf(out, key->crontab_preset != nullptr ? "; %s in a crontab | " : " | ", key->crontab_preset);
    if ((key->flags & KEY_NEEDS_EACH) != 0) {
        (void)fputs("With `hosts: each`: ", out);
    }
    (void)fprintf(out, "%s%s |\n", key->help, (key->flags & KEY_NO_DEFAULTS) != 0 ? ". Not in `defaults`" : "");
    assert_int_equal(fclose(out), 0);
}

/* Returns the row in lower case, without backticks and link targets. */
static const char *plain(const char *row, char text[ROW_BYTES])
{
    char *end = text;
    for (; *row != 0; row++) {
        if (strncmp(row, "](", 2) == 0) {
            row += strcspn(row, ")");
        } else if (*row != '`' && *row != '[') {
            *end++ = (char)tolower((unsigned char)*row);
        }
    }
    *end = 0;
    return text;
}

static void test_the_manual_has_each_row_of_the_table(void **state)
{
    (void)state;
    char line[ROW_BYTES] = "";
    int wrong = 0;
    FILE *manual = fopen(MANUAL, "r");
    assert_non_null(manual);
    while (strcmp(line, header) != 0) {
        assert_non_null(fgets(line, sizeof line, manual));
    }
    assert_non_null(fgets(line, sizeof line, manual)); /* skips the separator line of the table */
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        char row[ROW_BYTES];
        render_row(key, row);
        assert_non_null(fgets(line, sizeof line, manual));
        if (strcmp(plain(line, (char[ROW_BYTES]){0}), plain(row, (char[ROW_BYTES]){0})) != 0) {
            print_error("expected: %s", row);
            wrong++;
        }
    }
    assert_int_equal(wrong, 0);
    assert_string_equal(fgets(line, sizeof line, manual), "\n");
    assert_int_equal(fclose(manual), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_manual_has_each_row_of_the_table)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
