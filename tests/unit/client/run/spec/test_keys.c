/* What holds for every row of the table of job keys, and the rules that differ between files and options. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "run/spec/command_line.h"

static struct client_arena *arena;

static struct spec_reader reader_of(enum spec_source source)
{
    return (struct spec_reader){.source = source, .arena = &arena, .shell = "/bin/sh", .label = "key"};
}

/* A valid value that is not the default. */
static const char *sample_of(const struct key *key)
{
    switch (key->type) {
    case KEY_SWITCH:
    case KEY_MODE:
    case KEY_CHOICE:
        return key->words[1];
    case KEY_DURATION:
        return "90500ms";
    case KEY_NUMBER:
    case KEY_HOST_COUNT:
        return "7";
    case KEY_IDS:
    case KEY_EXIT_CODES:
        return "3,4";
    default:
        return "sample";
    }
}

/* A job whose keys have their defaults, but for `key`, which may be NULL. */
static struct spec spec_with(const struct key *key, const char *text)
{
    struct spec spec = {0};
    struct spec_reader reader = reader_of(SPEC_YAML);
    for (const struct key *row = spec_keys; row->name != nullptr; row++) {
        assert_true(spec_read(&reader, row, row == key ? text : nullptr, nullptr, &spec));
    }
    return spec;
}

/* Parses a command line that begins with the subcommand. `spec` points into `arguments`. */
static bool parse(const struct words *arguments, struct spec *spec)
{
    struct spec_options options = {0};
    struct arguments rest;
    const struct spec_reader reader = reader_of(SPEC_OPTIONS);
    spec_options_open(&options);
    const struct usage usage = {.name = "run", .arguments = "", .options = options.entries};
    *spec = (struct spec){0};
    bool is_valid = options_parse(&usage, (int)arguments->count, arguments->list, &rest) == OPTIONS_GO_ON &&
                    spec_options_read(&options, &reader, spec);
    spec_options_close(&options);
    return is_valid;
}

static void test_a_change_is_seen_where_the_key_acts(void **state)
{
    (void)state;
    const struct spec plain = spec_with(nullptr, nullptr);
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        const struct spec changed = spec_with(key, sample_of(key));
        const struct spec again = spec_with(key, sample_of(key));
        for (unsigned flag = KEY_IN_REQUEST; flag <= KEY_IN_RUN; flag <<= 1) {
            assert_int_equal(spec_is_same(&plain, &changed, flag), (key->flags & flag) == 0);
            assert_true(spec_is_same(&changed, &again, flag));
        }
    }
}

static void test_baton_run_gets_what_the_agent_hands_over(void **state)
{
    (void)state;
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        const struct spec sent = spec_with(key, sample_of(key));
        struct spec received;
        struct words arguments = {0};
        words_add(&arguments, "run");
        spec_add_arguments(&sent, &arguments);
        assert_true(parse(&arguments, &received));
        if ((key->flags & KEY_IN_RUN) == 0 || key_is_run_command(key)) {
            assert_int_equal(arguments.count, 1);
        } else if (!spec_is_same(&sent, &received, KEY_IN_RUN)) {
            fail_msg("%s is lost", key->name);
        }
        words_close(&arguments);
    }
}

static void test_an_option_means_what_its_key_means(void **state)
{
    (void)state;
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        struct spec spec;
        struct words arguments = {0};
        if (key->option == nullptr) {
            continue;
        }
        words_add(&arguments, "run");
        words_add(&arguments, (key->flags & KEY_BARE_OPTION) != 0 ? "--%s" : "--%s=%s", key->option, sample_of(key));
        assert_int_equal(parse(&arguments, &spec), (key->flags & KEY_NEEDS_EACH) == 0);
        words_add(&arguments, "--each-host");
        assert_true(parse(&arguments, &spec));
        const struct spec of_file = spec_with(key, sample_of(key));
        assert_true(spec_is_same(&spec, &of_file, KEY_IN_REQUEST | KEY_IN_CONDITION | KEY_IN_RUN));
        words_close(&arguments);
    }
}

static void test_ranges(void **state)
{
    (void)state;
    static const struct {
        const char *key, *text;
        bool is_valid_in_file, is_valid_option;
    } rows[] = {
        {"attempts", "0", false, false},
        {"attempts", "100", true, true},
        {"attempts", "101", false, true},
        {"attempts", "1000001", false, false},
        {"retry", "101", false, true},
        {"retry", "1.0", false, false},
        {"window", "7d", true, true},
        {"window", "7d1ms", false, true},
        {"max_runtime", "400d", true, true},
        {"verify_timeout", "0s", false, false},
        {"wait", "61m", false, false},
        {"pause", "8d", false, false},
        {"parallel", "ALL", true, true},
        {"parallel", "10001", false, false},
        {"parallel", "100%", true, true},
        {"parallel", "0%", false, false},
        {"parallel", "101%", false, false},
        {"parallel", "12.5%", false, false},
        {"parallel", "4294967297%", false, false},
        {"max_failures", "0%", true, true},
        {"max_failures", "%", false, false},
        {"max_failures", "all", false, false},
        {"stage", "0", true, true},
        {"stage", "cat /etc/stage", true, true},
        {"stage", "-1", false, false},
        {"stage", "1.5", false, false},
        {"stage", "1000001", false, false},
        {"on_error", "halt", false, false},
        {"after", "a,a", false, false},
        {"success_codes", ",", false, false},
        {"success_codes", "[0, 255]", true, true},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        const struct key *key = key_find(spec_keys, rows[i].key);
        struct spec_reader file = reader_of(SPEC_CRONTAB);
        struct spec_reader option = reader_of(SPEC_OPTIONS);
        if (spec_read(&file, key, rows[i].text, nullptr, &(struct spec){0}) != rows[i].is_valid_in_file ||
            spec_read(&option, key, rows[i].text, nullptr, &(struct spec){0}) != rows[i].is_valid_option) {
            fail_msg("%s: %s", rows[i].key, rows[i].text);
        }
    }
}

int main(void)
{
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        if (key->variable != nullptr) {
            (void)unsetenv(key->variable);
        }
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_change_is_seen_where_the_key_acts),
        cmocka_unit_test(test_baton_run_gets_what_the_agent_hands_over),
        cmocka_unit_test(test_an_option_means_what_its_key_means),
        cmocka_unit_test(test_ranges),
    };
    int failed = cmocka_run_group_tests(tests, nullptr, nullptr);
    client_arena_close(arena);
    return failed;
}
