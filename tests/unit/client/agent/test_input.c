/* Typical mistakes in the agent's configuration file are reported with line and cause, in every encoding and line
 * ending. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "agent/reader/reader.h"

enum { NOW_S = 1767225600 /* 2026-01-01T00:00:00Z */ };
enum form { PLAIN, CRLF, BOM, UTF16LE_CRLF, UTF16BE, FORMS };

#define HEAD  "jobs:\n  - schedule: a\n    ttl: 10m\n"
#define JOB   HEAD "    command: [/bin/true]\n" /* what follows is in line 5 */
#define DAILY JOB "    cron: 0 3 * * *\n"       /* what follows is in line 6 */

#define NO_TTL "jobs:\n  - schedule: a\n    shell: ls\n" /* what follows is in line 4 */

static FILE *file;
static char path[64];

static void put_unit(unsigned char unit, enum form form)
{
    if (form == UTF16BE) {
        (void)fputc(0, file);
    }
    (void)fputc(unit, file);
    if (form == UTF16LE_CRLF) {
        (void)fputc(0, file);
    }
}

static void file_begin(const char *text, enum form form)
{
    static const char *const marks[FORMS] = {"", "", "\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"};
    rewind(file);
    assert_int_equal(ftruncate(fileno(file), 0), 0);
    (void)fputs(marks[form], file);
    for (; *text != 0; text++) {
        if (*text == '\n' && (form == CRLF || form == UTF16LE_CRLF)) {
            put_unit('\r', form);
        }
        put_unit((unsigned char)*text, form);
    }
}

/* Asserts that the error, or the only warning, begins with `wanted` after the path. "" expects neither. */
static void assert_file_gets(const char *wanted)
{
    char why[CONFIG_WHY_BYTES];
    assert_int_equal(fflush(file), 0);
    struct config *config = config_load(path, CONFIG_YAML, NOW_S, why);
    const char *said = config == nullptr            ? why
                       : config->awaited != nullptr ? config->awaited
                       : config->warning_count > 0  ? config->warnings[0]
                                                    : nullptr;
    said = said != nullptr ? said + strlen(path) + 1 : "";
    if (strncmp(said, wanted, wanted[0] != 0 ? strlen(wanted) : 1) != 0) {
        fail_msg("\"%s\" instead of \"%s\"", said, wanted);
    }
    assert_true(config == nullptr || config->warning_count <= 1);
    config_close(config);
}

static void test_mistakes_get_their_line_and_cause(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {DAILY, ""},
        {JOB "    cron: */5 * * * *\n", "5: cron: quote it"},
        {JOB "    cron: * * * * *\n", "5: cron: quote it"},
        {JOB "    cron: @daily\n", "5: cron: quote it"},
        {"jobs:\n  - {schedule: a, cron: 0 3 * * mon,fri, ttl: 1m}\n", "2: cron: quote it"},
        {JOB "    cron: \"*/90 * * * *\"\n", "5: cron: \"*/90\": a step can't be longer"},
        {JOB "    cron: 0 22-2 * * *\n", "5: cron: \"22-2\": a range must ascend"},
        {JOB "    cron: 0 0 30W 2 *\n", "5: cron: \"0 0 30W 2 *\" never fires"},
        {JOB "    cron: 0 0 3 ? * 2\n", "5: warning: cron: day 1 of the week is Monday"},
        {JOB "    cron: 0 0 3 ? * MON#2\n", ""},
        {JOB "    cron: TZ=UTC @daily\n    timezone: Asia/Tokyo\n", "6: timezone: \"Asia/Tokyo\" contradicts"},
        {JOB "    cron: TZ=Mars @daily\n", "5: cron: there is no time zone"},
        {JOB "    every: 1d\n    timezone: Asia/Tokyo\n", "6: timezone does not move every"},
        {JOB "    every: 1d\ndefaults: {timezone: Asia/Tokyo}\n", "6: warning: job \"a\": timezone does not move"},
        {JOB "    every: 5m\ndefaults: {timezone: Asia/Tokyo}\n", ""},
        {DAILY "    timezone: utc\n", ""},
        {NO_TTL "    every: 5m\n    window: 4h\n", ""},
        {DAILY "    environment: {A: a}\n    environment: [b]\n",
         "7: environment: it is set twice, here and in line 6"},
        {DAILY "    environment:\n      A: a\n      A: b\n", "8: environment: it is set twice"},
        {DAILY "    environment: {A: a, A: a}\n", ""},
        {DAILY "    environment:\n      A: !secret\n", "7: environment: YAML drops a leading !"},
        {DAILY "defaults:\n  environment:\n    A: !secret\n", "8: environment: YAML drops a leading !"},
        {DAILY "    environment: {A: a}\ndefaults:\n  environment:\n    A: !secret\n", ""},
        {DAILY "    environment:\n      A: &abc\n", "7: environment: YAML drops a leading &"},
        {DAILY "    environment:\n      A: &abc?1\n", "7: environment: YAML drops a leading &"},
        {DAILY "    environment:\n      A:\n      B: #fff\n", "8: environment: YAML drops a leading #"},
        {DAILY "    environment: &all\n      A: # none\n      B: &b '' #none\n      C:\n#D: d\n", ""},
        {DAILY "    description: !urgent backup\n", "6: description: YAML drops a leading !"},
        {DAILY "defaults:\n  on_failure: a\n  on_failure: b\n", "8: on_failure: it is set twice"},
        {DAILY "    on_failure: c\ndefaults:\n  on_failure: a\n  on_failure: b\n", ""},
        {DAILY "    hosts: each\n    reboot_command: reboot\n", "7: reboot_command never runs without reboot_if"},
        {DAILY "defaults: {ttl: unused}\n", ""},
        {DAILY "    max_runtime: 30d\n", ""},
        {DAILY "endpoints: [~]\n", "6: endpoints: null is not a value"},
        {DAILY "    attempts: 0\n", "6: attempts: \"0\" isn't a number from 1 to"},
        {DAILY "    retry_delay: soon\n", "6: retry_delay: \"soon\" isn't a duration"},
        {DAILY "    drain: 5\n", "6: drain: \"5\" isn't a duration"},
        {DAILY "    directory: var/lib\n", "6: directory: give an absolute path"},
        {DAILY "    directory: /no/such\n", "6: warning: directory: there is no such directory"},
        {DAILY "    shell: ls\n", "6: job \"a\" has both command and shell"},
        {DAILY "    on_failure: {a: b}\n", "6: on_failure: write a shell line, or"},
        {DAILY "    on_failure: [a, [b]]\n", "6: on_failure: write a shell line, or"},
        {DAILY "    on_failure: [\"\"]\n", "6: on_failure: it has no program"},
        {HEAD "    every: 1m\n    command: [./ls]\n    directory: /bin\n", ""},
        {DAILY "    timeout: 1h\n", "6: there is no \"timeout\" here: is \"max_runtime\" meant?"},
        {DAILY "    user: no-such-user\n", "6: user: there is no user"},
        {DAILY "holder: null\n", "6: holder: null is not a value"},
        {DAILY "holder: ~\n", "6: holder: null is not a value"},
        {DAILY "holder:\n", "6: \"holder\" is empty"},
        {DAILY "holder: \"null\"\n", ""},
        {DAILY "token_file: /dev/null\n", "6: token file /dev/null is empty"},
        {DAILY "ca_file: \"/etc/ca.pem\\r\"\n", "6: CA file: the path"},
        {DAILY "\twindow: 1h\n", "6: YAML allows no tab"},
        {DAILY "    window 1h\n\n    retry: 1\n", "6: a key needs a colon"},
        {DAILY "    window: \"1h\n\n    retry: 1\n", "6: the quotation mark"},
        {DAILY "    window: \"1h\n\n    retry: \"1\"\n", "6: the quotation mark"},
        {DAILY "# \x1b\n", "6: remove the control character U+001B"},
        {HEAD "    every: 1m\n    command: [ls, *.txt]\n", "5: a value begins with one of"},
        {HEAD "    every: 1m\n    command: [/no/such]\n", "5: warning: command: there is no such program"},
        {HEAD "    every: 1m\n    command: [/etc/passwd]\n", "5: warning: command: \"/etc/passwd\" isn't executable"},
        {HEAD "    every: 1m\n    command: [ls -l]\n",
         "5: warning: command: there is no such program as \"ls -l\": write"},
        {HEAD "    every: 1m\n    command: [ls]\n    environment: {PATH: /no}\n",
         "5: warning: command: there is no such"},
        {HEAD "    every: 1m\n    command: [ls]\n    environment: {PATH: \"/no:/bin\"}\n", ""},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        for (int form = PLAIN; form < FORMS; form++) {
            file_begin(cases[i][0], (enum form)form);
            assert_file_gets(cases[i][1]);
        }
    }
}

static void test_latin_1_is_found_in_its_line(void **state)
{
    (void)state;
    file_begin(DAILY "# M\xfcller\n\n", CRLF);
    assert_file_gets("6: this line is not UTF-8");
    file_begin(DAILY "# caf\xe9\n\n", PLAIN);
    assert_file_gets("6: this line is not UTF-8");
}

static void test_pasted_text(void **state)
{
    (void)state;
    file_begin("holder:\u00a0web-1\n" DAILY, PLAIN);
    assert_file_gets("1: replace the no-break space");
    file_begin(JOB "    cron: 0\u00a03 * * *\n", PLAIN);
    assert_file_gets("5: cron: a character isn't ASCII");
    file_begin("```yaml\n" DAILY "```\n", PLAIN);
    assert_file_gets("1: remove the Markdown code fence");
    file_begin(DAILY "      retry: 1\n", PLAIN);
    assert_file_gets("6: a key isn't allowed here");
}

static void test_localtime_gets_a_warning(void **state)
{
    (void)state;
    char folder[] = "/tmp/baton-zones-XXXXXX";
    char link[sizeof folder + sizeof "/localtime"];
    assert_non_null(mkdtemp(folder));
    (void)snprintf(link, sizeof link, "%s/localtime", folder);
    assert_int_equal(symlink("/usr/share/zoneinfo/Asia/Tokyo", link) | setenv("TZDIR", folder, 1), 0);
    file_begin(DAILY "    timezone: localtime\n", PLAIN);
    assert_file_gets("6: warning: timezone: localtime");
    assert_int_equal(unsetenv("TZDIR") | unlink(link) | rmdir(folder), 0);
}

static void test_limits(void **state)
{
    (void)state;
    static const struct {
        const char *head;
        const char *before; /* repeated, with a number in between unless `after` is NULL */
        const char *after;
        const char *wanted;
    } cases[] = {
        {"jobs: ", "[", nullptr, "1: lists and mappings are nested more than 16 deep"},
        {"jobs: ", "{a: ", nullptr, "1: lists and mappings are nested more than 16 deep"},
        {"jobs:\n", "- ", nullptr, "2: lists and mappings are nested more than 16 deep"},
        {"jobs: [", "&a", " x,", "1: there are more than 1000 anchors"},
        {"", "%TAG !a", "! x\n", "1001: there are more than 1000 anchors"},
        {DAILY "    environment:\n", "      A", ": x\n", "7: a mapping has more than 1000 keys"},
        {DAILY "holder: ", "xxx", nullptr, "6: a string in \"holder\" is longer than 4096 bytes"},
        {HEAD "    command: [", "x,", nullptr, "4: a [ or { in this line isn't closed"},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        file_begin(cases[i].head, PLAIN);
        for (int n = 0; n < 2000; n++) {
            (void)fputs(cases[i].before, file);
            if (cases[i].after != nullptr) {
                (void)fprintf(file, "%d%s", n, cases[i].after);
            }
        }
        assert_file_gets(cases[i].wanted);
    }
}

int main(void)
{
    (void)clearenv();
    (void)setenv(CLIENT_FILE_VARIABLE, "/dev/null", 1);
    file = fdopen(memfd_create("agent.yaml", MFD_CLOEXEC), "w");
    if (file == nullptr) {
        return 1;
    }
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(file));
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_mistakes_get_their_line_and_cause),
        cmocka_unit_test(test_latin_1_is_found_in_its_line),
        cmocka_unit_test(test_localtime_gets_a_warning),
        cmocka_unit_test(test_pasted_text),
        cmocka_unit_test(test_limits),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
