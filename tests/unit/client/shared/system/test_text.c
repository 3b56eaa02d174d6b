/* Text for terminals: escaping of untrusted input, display width, and wrapping. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "shared/system/text.h"

static void control_characters_are_escaped(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *escaped;
    } cases[] = {
        {"", ""},
        {"nightly — für euch 漢字 🙂", "nightly — für euch 漢字 🙂"},
        {"\033[31mred\033[0m", "\\x1b[31mred\\x1b[0m"},
        {"\033]0;title\007", "\\x1b]0;title\\x07"},
        {"a\nb\tc\rd\177", "a\\nb\\tc\\x0dd\\x7f"},
        {"\xc2\x9b"
         "31m",
         "\\x9b31m"}, /* CSI, the one-character form of ESC [ */
        {"a\xe2\x80\xae"
         "b",
         "a\\u202eb"}, /* right-to-left override */
        {"a\xe2\x80\xa8"
         "b",
         "a\\u2028b"},                                /* line separator */
        {"\xf3\xa0\x81\x81", "\\U000e0041"},          /* an invisible letter */
        {"\xff\xc0\x80", "\\xff\\xc0\\x80"},          /* invalid UTF-8 */
        {"\xed\xa0\x80", "\\xed\\xa0\\x80"},          /* half a surrogate */
        {"\xe0\x80\x9b", "\\xe0\\x80\\x9b"},          /* overlong encoding */
        {"\xf4\x90\x80\x80", "\\xf4\\x90\\x80\\x80"}, /* beyond U+10FFFF */
        {"cut \xe6\xbc", "cut \\xe6\\xbc"},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        char *escaped = text_escape(cases[i].text);
        assert_string_equal(escaped, cases[i].escaped);
        assert_int_equal(text_is_plain(cases[i].text), strcmp(cases[i].text, cases[i].escaped) == 0);
        assert_true(text_is_plain(escaped));
        free(escaped);
    }
}

/* Random bytes never yield a control character. The buffer has the exact size, so that a sanitizer catches a read past
 * its end. */
static void random_bytes_yield_no_control_characters(void **state)
{
    (void)state;
    srandom(2);
    for (int i = 0; i < 50000; i++) {
        size_t len = (size_t)random() % 24;
        char *noise = malloc(len + 1);
        for (size_t j = 0; j < len; j++) {
            noise[j] = (char)(random() % 255 + 1);
        }
        noise[len] = 0;
        char *escaped = text_escape(noise);
        assert_true(text_is_plain(escaped));
        for (const char *at = escaped; *at != 0; at++) {
            assert_true((unsigned char)*at >= ' ' && *at != 0x7f);
        }
        free(escaped);
        free(noise);
    }
}

static void widths_are_those_of_a_terminal(void **state)
{
    (void)state;
    assert_int_equal(text_width("nightly"), 7);
    assert_int_equal(text_width("für"), 3);
    assert_int_equal(text_width("漢字"), 4);
    assert_int_equal(text_width("e\xcc\x81"), 1); /* a combining accent */
    size_t used;
    assert_int_equal(text_fit("漢字", 3, &used), 3);
    assert_int_equal(used, 2);
    assert_int_equal(text_fit("für", 9, &used), 4);
    assert_int_equal(used, 3);
    assert_int_equal(text_fit("abc", 0, &used), 0);
}

static char *wrap(const char *text, size_t width)
{
    char *wrapped = nullptr;
    size_t len;
    FILE *file = open_memstream(&wrapped, &len);
    text_print_wrapped(file, text, (struct text_margins){0, 2, width});
    (void)fclose(file);
    return wrapped;
}

static void a_command_stays_on_one_line_at_any_width(void **state)
{
    static const char *const commands[] = {
        "baton resume patch --without db-2.example.org",
        "baton drain a --reason 'it'\\''s full, again. Twice' && baton trigger b",
        "sudo /usr/local/bin/batond setup n1.bundle",
        "./batond inspect . --json",
        "BATON_TOKEN_FILE=admin baton member rm n3",
        "(systemctl start batond # on the host of n1)",
        "'dpkg --configure -a'",
        "crontab -u backup -e",
        "# baton: hosts=each parallel=all",
    };
    (void)state;
    for (size_t i = 0; i < _Countof(commands); i++) {
        char text[256];
        (void)snprintf(text, sizeof text, "To go on without that host, run %s, and then wait.", commands[i]);
        for (size_t width = 1; width <= strlen(text); width++) {
            char *wrapped = wrap(text, width);
            assert_non_null(strstr(wrapped, commands[i]));
            free(wrapped);
        }
    }
}

static void the_words_around_a_command_are_wrapped(void **state)
{
    (void)state;
    char *wrapped = wrap("If it stays away, run baton host rm db-2. The others go on.", 16);
    assert_string_equal(wrapped, "If it stays\n  away, run\n  baton host rm db-2.\n  The others go\n  on.");
    free(wrapped);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(control_characters_are_escaped),
        cmocka_unit_test(random_bytes_yield_no_control_characters),
        cmocka_unit_test(widths_are_those_of_a_terminal),
        cmocka_unit_test(a_command_stays_on_one_line_at_any_width),
        cmocka_unit_test(the_words_around_a_command_are_wrapped),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
