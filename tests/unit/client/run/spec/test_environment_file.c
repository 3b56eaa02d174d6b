/* The syntax of an environment file, and the files that are refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "run/spec/environment_file.h"

static void test_each_text_sets_one_variable(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        /* the text, its variable, the start of its warning */
        {"# B=1\n ; C=1\nno assignment\n\n A = x  'y' $Z # z \t\n", "A=x  'y' $Z # z", ""},
        {"A=1\nA=", "A=", ""},
        {"A=a\\\n b\\n\\\\\\ ", "A=a bn\\ ", ""},
        {"A='a\\\nB=\"' ", "A=a\\\nB=\"", ""},
        {"A=\"\\\"\\$\\n\\\nb\n\" 'c' d", "A=\"$\\nb\ncd", ""},
        {"\357\273\277A=a\\\r\nb\r\n", "A=ab", ""},
        {"# comment \\\nA=1\\", "A=1", ""},
        {"A='\n'\nexport B='\nC=1'\n1D=1\n=1", "A=\n", "line 3 is ignored"},
        {"BATON_HOLDER=x\nA=1", "A=1", "line 1 is ignored"},
        {"\nA=\"x\nB=1", "A=x\nB=1", "line 2 lacks"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct environment_file file = {0};
        char text[128];
        (void)snprintf(text, sizeof text, "%s", rows[i][0]);
        assert_true(environment_file_parse(&file, text));
        assert_int_equal(file.variables.count, 1);
        assert_string_equal(file.variables.list[0], rows[i][1]);
        assert_int_equal(file.message[0], rows[i][2][0]);
        assert_memory_equal(file.message, rows[i][2], strlen(rows[i][2]));
        environment_file_close(&file);
    }
}

static void assert_refused(const char *path, const char *cause)
{
    struct environment_file file = {0};
    assert_false(environment_file_read(&file, path, NULL));
    assert_non_null(strstr(file.message, cause));
}

static void test_only_small_text_files_are_read(void **state)
{
    (void)state;
    char path[] = "/tmp/baton-environment-XXXXXX";
    assert_int_equal(close(mkstemp(path)), 0);
    assert_int_equal(truncate(path, ENVIRONMENT_FILE_KIB_MAX * 1024L), 0);
    assert_refused(path, "zero byte");
    assert_int_equal(truncate(path, ENVIRONMENT_FILE_KIB_MAX * 1024L + 1), 0);
    assert_refused(path, "larger than");
    assert_int_equal(unlink(path), 0);
    assert_refused(path, "No such file");
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_refused(path, "not a regular file");
    assert_int_equal(unlink(path), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_text_sets_one_variable),
        cmocka_unit_test(test_only_small_text_files_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
