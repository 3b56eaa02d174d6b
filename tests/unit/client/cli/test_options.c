/* Command-line parsing: GNU-style options, environment variables as their fallback, and usage errors. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/global_options.h"
#include "cli/cmd/command.h"

struct values {
    const char *text;
    uint64_t ms;
    uint64_t number;
    bool flag;
    struct common common;
    struct arguments arguments;
};

/* Splits `line` at spaces ("_" stands for an empty argument), parses it, and returns the parser's result code. */
static int parse(struct values *values, const char *line, bool command_follows)
{
    static char copy[512];
    static char *argv[32];
    int argc = 0;
    (void)snprintf(copy, sizeof copy, "%s", line);
    for (char *word = strtok(copy, " "); word != nullptr; word = strtok(nullptr, " ")) {
        argv[argc++] = strcmp(word, "_") == 0 ? word + 1 : word;
    }
    argv[argc] = nullptr;
    *values = (struct values){.ms = OPTION_ABSENT, .number = OPTION_ABSENT};
    const struct option_entry options[] = {
        {"text", 't', "TEXT", "a text", .text = &values->text, .variable = "BATON_TEST_TEXT"},
        {"for", 'f', "DUR", "a duration", .duration_ms = &values->ms, .variable = "BATON_TEST_FOR"},
        {"number", 'n', "N", "a number", .number = &values->number},
        {"flag", 'x', nullptr, "a flag", .flag = &values->flag, .variable = "BATON_TEST_FLAG"},
        {0},
    };
    const struct usage usage = {.name = "test",
                                .arguments = command_follows ? "A [--] COMMAND" : "A [B]",
                                .about = "Tests.",
                                .options = options,
                                .common = &values->common,
                                .command_follows = command_follows};
    return options_parse(&usage, argc, argv, &values->arguments);
}

/* Like parse, but discards stdout and stderr. The end-to-end tests check that output. */
static int parse_silently(struct values *values, const char *line)
{
    int kept[] = {dup(1), dup(2)};
    (void)fflush(stdout);
    int nowhere = open("/dev/null", O_WRONLY);
    (void)dup2(nowhere, 1);
    (void)dup2(nowhere, 2);
    (void)close(nowhere);
    int code = parse(values, line, false);
    (void)fflush(stdout);
    (void)dup2(kept[0], 1);
    (void)dup2(kept[1], 2);
    (void)close(kept[0]);
    (void)close(kept[1]);
    return code;
}

static void every_option_syntax_is_accepted(void **state)
{
    (void)state;
    static const char *const lines[] = {
        "test one -x -f 90s -t yes -n 5 two",
        "test --flag --for=90s --text=yes --number=5 one two",
        "test one two -xf90s -tyes -n5",
        "test one --for 90s --text yes --number 5 --flag -- two",
        "test -f 1s -f 90s -t no --text yes -xn 5 one two",
    };
    for (size_t i = 0; i < _Countof(lines); i++) {
        struct values values;
        assert_int_equal(parse(&values, lines[i], false), OPTIONS_GO_ON);
        assert_string_equal(values.text, "yes");
        assert_int_equal(values.ms, 90000);
        assert_int_equal(values.number, 5);
        assert_true(values.flag);
        assert_int_equal(values.arguments.count, 2);
        assert_string_equal(values.arguments.list[0], "one");
        assert_string_equal(values.arguments.list[1], "two");
        assert_null(values.arguments.list[2]);
    }
}

static void what_is_wrong_is_a_usage_error(void **state)
{
    (void)state;
    static const char *const lines[] = {
        "test",
        "test a b c",
        "test a --nope",
        "test a -q",
        "test a -xq",
        "test a --for",
        "test a -f",
        "test a --for=",
        "test a --for 10",
        "test a -n -1",
        "test a -n 9007199254740992",
        "test a -n 5x",
        "test a --flag=1",
        "test a -t _",
        "test a --fo 1s",
        "test a --timeout soon",
        "test a --log-level loud",
        "test a --=1",
        "test -- a b c",
    };
    for (size_t i = 0; i < _Countof(lines); i++) {
        struct values values;
        if (parse_silently(&values, lines[i]) != EXIT_USAGE) {
            fail_msg("not refused: %s", lines[i]);
        }
    }
    struct values values;
    assert_int_equal(parse_silently(&values, "test --help"), 0);
    assert_int_equal(parse_silently(&values, "test a -xh"), 0);
}

static void options_win_over_variables(void **state)
{
    (void)state;
    struct values values;
    (void)setenv("BATON_TEST_FOR", "10m", 1);
    (void)setenv("BATON_TEST_FLAG", "1", 1);
    (void)setenv("BATON_TEST_TEXT", "", 1);
    (void)setenv("BATON_LOG_LEVEL", "info", 1);
    assert_int_equal(parse(&values, "test a", false), OPTIONS_GO_ON);
    assert_int_equal(values.ms, 600000);
    assert_true(values.flag);
    assert_null(values.text);
    assert_int_equal(values.common.log_level, BATON_INFO);
    assert_int_equal(parse(&values, "test a -f 1s -v", false), OPTIONS_GO_ON);
    assert_int_equal(values.ms, 1000);
    assert_int_equal(values.common.log_level, BATON_DEBUG);
    (void)setenv("BATON_TEST_FOR", "soon", 1);
    /* An option overrides an invalid variable. */
    assert_int_equal(parse(&values, "test a -f 1s", false), OPTIONS_GO_ON);
    assert_int_equal(parse_silently(&values, "test a"), EXIT_USAGE);
    (void)unsetenv("BATON_TEST_FOR");
    (void)unsetenv("BATON_TEST_FLAG");
    (void)unsetenv("BATON_TEST_TEXT");
    (void)unsetenv("BATON_LOG_LEVEL");
}

static void a_command_is_left_alone(void **state)
{
    (void)state;
    static const char *const lines[] = {"test -x a -- job --for 1s -q", "test a -x job --for 1s -q"};
    for (size_t i = 0; i < _Countof(lines); i++) {
        struct values values;
        assert_int_equal(parse(&values, lines[i], true), OPTIONS_GO_ON);
        assert_int_equal(values.ms, OPTION_ABSENT);
        assert_true(values.flag);
        assert_int_equal(values.arguments.count, 1);
        assert_string_equal(values.arguments.command[0], "job");
        assert_string_equal(values.arguments.command[3], "-q");
        assert_null(values.arguments.command[4]);
    }
    struct values values;
    assert_int_equal(parse(&values, "test a --", true), OPTIONS_GO_ON);
    assert_null(values.arguments.command[0]);
}

static void common_options_may_come_first(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        int at;
    } cases[] = {{"baton --endpoint http://a -v --timeout=1s --json list -x", 6},
                 {"baton list", 1},
                 {"baton --endpoint", 2},
                 {"baton --version", 1}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        char copy[80];
        char *argv[16] = {nullptr};
        int argc = 0;
        (void)snprintf(copy, sizeof copy, "%s", cases[i].line);
        for (char *word = strtok(copy, " "); word != nullptr; word = strtok(nullptr, " ")) {
            argv[argc++] = word;
        }
        assert_int_equal(options_skip_common(argc, argv), cases[i].at);
    }
}

static void typing_errors_are_recognised(void **state)
{
    (void)state;
    static const char *const names[] = {"list", "release",  "renew",    "revoke", "run",
                                        "runs", "schedule", "unfreeze", nullptr};
    static const struct {
        const char *text;
        const char *meant;
    } cases[] = {{"lst", "list"},        {"ls", "list"},          {"schedulle", "schedule"}, {"sched", "schedule"},
                 {"releaze", "release"}, {"unfreze", "unfreeze"}, {"xyzzy", nullptr},        {"runq", "run"}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        const char *nearest = options_nearest(cases[i].text, names);
        if (cases[i].meant == nullptr) {
            assert_null(nearest);
        } else {
            assert_non_null(nearest);
            assert_string_equal(nearest, cases[i].meant);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_option_syntax_is_accepted), cmocka_unit_test(what_is_wrong_is_a_usage_error),
        cmocka_unit_test(options_win_over_variables),      cmocka_unit_test(a_command_is_left_alone),
        cmocka_unit_test(common_options_may_come_first),   cmocka_unit_test(typing_errors_are_recognised),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
