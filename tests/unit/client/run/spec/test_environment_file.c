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
#include "shared/system/environment_syntax.h"

static void test_each_text_sets_one_variable(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        /* Each row: the file's text, the variable that it sets, and the start of the expected warning. */
        {"# B=1\n ; C=1\nno assignment\n\n A = x  'y' $Z # z \t\n", "A=x  'y' $Z # z", ""},
        {"A=1\nA=", "A=", ""},
        {"A=a\\\n b\\n\\\\\\ ", "A=a bn\\ ", ""},
        {"A='a\\\nB=\"' ", "A=a\\\nB=\"", ""},
        {"A=\"\\\"\\$\\n\\\nb\n\" 'c' d", "A=\"$\\nb\ncd", ""},
        {"\357\273\277A=a\\\r\nb\r\n", "A=ab", ""},
        {"# comment \\\nA=1\\", "A=1", ""},
        {"A='\n'\nB-B='\nC=1'\n1D=1\n=1", "A=\n", "line 3 is ignored"},
        {"export\t A='$x `y`'\nexport B\n", "A=$x `y`", ""},
        {"export =1", "export=1", ""},
        {"exported=1", "exported=1", ""},
        {"A=1\nexport A=$B", "A=1", "line 2 is ignored: $"},
        {"A=1\nexport A='x'\"`y`\"", "A=1", "line 2 is ignored: $"},
        {"A=1\nexport A=\"\\$\"", "A=1", "line 2 is ignored: $"},
        {"export BATON_HOLDER=x\nA=1", "A=1", "line 1 is ignored: names"},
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

static void test_likely_mistakes_get_a_warning_for_check_only(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        /* Each row: the file's text, the value of A, and the start of the only warning. */
        {"A=30 # days", "30 # days", "line 1 has a comment"},
        {"A=\"x\" # old", "x# old", "line 1 has a comment"},
        {"\nexport A= # none", "# none", "line 2 has a comment"},
        {"A=\"${ROOT}/x\"", "${ROOT}/x", "line 1 has a $"},
        {"A=$5${B:-x}", "$5${B:-x}", "line 1 has a $"},
        {"B=1\nA=$B/x", "$B/x", "line 2 has a $"},
        {"A=/opt:$PATH", "/opt:$PATH", "line 1 has a $"},
        {"A=$(cat /key)", "$(cat /key)", "line 1 has a $"},
        {"A=1\nB: 2", "1", "line 2 is ignored: write NAME=value instead"},
        {"export A=1 B=2", "1 B=2", "line 1 has a value that a shell"},
        {"export A='1';", "1;", "line 1 has a value that a shell"},
        {"export A=~/x", "~/x", "line 1 has a value that a shell"},
        {"A=#fff", "#fff", NULL},
        {"A=x#y\\ #z", "x#y #z", NULL},
        {"A=\"x # y\"", "x # y", NULL},
        {"A='${B}'", "${B}", NULL},
        {"A=\\${B}", "${B}", NULL},
        {"A=pa$sword$2y$(", "pa$sword$2y$(", NULL},
        {"A=two words\n# B: 2\nhttps://example.org", "two words", NULL},
        {"export A=\"two words\" \r\n", "two words", NULL},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct environment_file file = {0};
        char text[128];
        (void)snprintf(text, sizeof text, "%s", rows[i][0]);
        assert_true(environment_file_parse(&file, text));
        assert_string_equal(words_get(&file.variables, "A"), rows[i][1]);
        assert_string_equal(file.message, "");
        assert_int_equal(file.warnings.count, rows[i][2] != NULL);
        if (rows[i][2] != NULL) {
            assert_memory_equal(file.warnings.list[0], rows[i][2], strlen(rows[i][2]));
        }
        environment_file_close(&file);
    }
}

static void test_the_environment_of_a_unit_is_split_into_words(void **state)
{
    (void)state;
    char text[] = "A=1 \"B=two \\\"words\\\" \\$x\" C= D=it's\n";
    struct environment_reader reader = environment_reader_of(text);
    assert_string_equal(environment_read_word(&reader), "A=1");
    assert_string_equal(environment_read_word(&reader), "B=two \"words\" $x");
    assert_string_equal(environment_read_word(&reader), "C=");
    assert_string_equal(environment_read_word(&reader), "D=it's");
    assert_null(environment_read_word(&reader));
}

static void assert_refused(const char *path, const char *cause)
{
    struct environment_file file = {0};
    assert_false(environment_file_read(&file, path, NULL, NULL));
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
        cmocka_unit_test(test_likely_mistakes_get_a_warning_for_check_only),
        cmocka_unit_test(test_the_environment_of_a_unit_is_split_into_words),
        cmocka_unit_test(test_only_small_text_files_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
