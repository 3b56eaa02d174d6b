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

static void assert_sets(const char *content, const char *variable)
{
    struct environment_file file = {0};
    char text[128];
    (void)snprintf(text, sizeof text, "%s", content);
    assert_true(environment_file_parse(&file, text));
    assert_int_equal(file.variables.count, 1);
    assert_string_equal(file.variables.list[0], variable);
    assert_int_equal(file.faults.count, 0);
    environment_file_close(&file);
}

static void test_each_text_sets_one_variable(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        /* Each row: the file's text, and the variable that it sets. */
        {"# B=1\n ; C=1\nno assignment\n\n A = x  'y' $Z \t\n", "A=x  'y' $Z"},
        {"A=1\nA=", "A="},
        {"A=a\\\n b\\n\\\\\\ ", "A=a bn\\ "},
        {"A='a\\\nB=\"' ", "A=a\\\nB=\""},
        {"A=\"\\\"\\$\\n\\\nb\n\" 'c' d", "A=\"$\\nb\ncd"},
        {"\357\273\277A=a\\\r\nb\r\n", "A=ab"},
        {"# comment \\\nA=1\\", "A=1"},
        {"export\t A='$x `y`'\nexport B\n", "A=$x `y`"},
        {"export =1", "export=1"},
        {"exported=1", "exported=1"},
        {"export BATON_HOLDER=$(hostname)\nBATON_X=1 # one\nBATON_Y: 1\nA=1", "A=1"},
        {"A=0 # old\nA=1", "A=1"},
        {"A=\"~/x\"", "A=~/x"},
        {"A='`hostname`; export A'", "A=`hostname`; export A"},
        {"A='db-$(date +%F).sql'", "A=db-$(date +%F).sql"},
        {"A=db-\\$(date +%F).sql", "A=db-$(date +%F).sql"},
        {"A='db$(date +%F).sql'", "A=db$(date +%F).sql"},
        {"A=k7$(ab)x-$(Q9)z", "A=k7$(ab)x-$(Q9)z"},
        {"A=x-$(ab c\n# )", "A=x-$(ab c"},
        {"A=#fff", "A=#fff"},
        {"A=x#y\\ #z", "A=x#y #z"},
        {"A=\"x # y\"", "A=x # y"},
        {"A='${B}'", "A=${B}"},
        {"A=\\${B}", "A=${B}"},
        {"A=pa$sword$2y$(", "A=pa$sword$2y$("},
        {"A=two words\n# B: 2\nhttps://example.org", "A=two words"},
        {"export A=\"two words\" \r\n", "A=two words"},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        assert_sets(rows[i][0], rows[i][1]);
    }
}

static void test_values_that_only_resemble_shell_syntax_are_kept(void **state)
{
    (void)state;
    static const char *const rows[] = {
        "A=$6$salt$AB_CD/x",
        "A=$2y$10$abc/def",
        "A=$argon2id$v=19$m=65536,t=3,p=4$c2FsdA$ab/c",
        "A=$y$j9T$a/b",
        "A=pa$$word",
        "A=x$Foo9",
        "A=x$(dates q)9",
        "A=$TRONG1",
        "A=$aB3/x",
        "A=`x7Q`k",
        "A=~x7Q",
        "A=MSSQL$SHOP_DB",
        "A=$ORIGIN/../lib",
        "A=/usr/$LIB/libjemalloc.so",
        "A=$SYS/broker/#",
        "A=$share/group/topic",
        "A=https://example.org/$web/index.html",
        "A=$remote_addr $status",
        "A=Host(`shop`)",
        "A=select * from `users`",
        "A=Server=db; export Mode=all",
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        assert_sets(rows[i], rows[i]);
    }
}

static bool overrides(const void *job, const char *name)
{
    return name[0] == *(const char *)job;
}

static void test_a_fault_stops_a_job_that_does_not_override_its_variable(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        /* Each row: the file's text, and the start of its only fault. */
        {"A=30 # days", "A=line 1 has a comment"},
        {"A=\"x\" # old", "A=line 1 has a comment"},
        {"\nexport A= # none", "A=line 2 has a comment"},
        {"A=\"${ROOT}/x\"", "A=line 1 has a $"},
        {"A=$5${B:-x}", "A=line 1 has a $"},
        {"B=1\nA=$B/x", "A=line 2 has a $"},
        {"A=/opt:$PATH", "A=line 1 has a $"},
        {"A=postgres://$DB_USER:$DB_PASS@db/x", "A=line 1 has a $"},
        {"A=s3://$S3_BUCKET/x", "A=line 1 has a $"},
        {"A=backup-$HOSTNAME", "A=line 1 has a $"},
        {"A=$base/x", "A=line 1 has a $"},
        {"A=/srv/$APP/data", "A=line 1 has a $"},
        {"A=/srv/$APP", "A=line 1 has a $"},
        {"A=`hostname`", "A=line 1 has a $ or `"},
        {"A=\"db-`date +%F`.sql\"", "A=line 1 has a $ or `"},
        {"A=~/cache", "A=line 1 has a ~"},
        {"A=a; export A", "A=line 1 has a value that a shell"},
        {"A=\"a\";export A", "A=line 1 has a value that a shell"},
        {"A=$(cat /key)", "A=line 1 has a $"},
        {"A=shop$(date +%F)", "A=line 1 has a $"},
        {"A=/backup/shop-$(date +%F).sql", "A=line 1 has a $"},
        {"A=/backup/shop.$(date +%F).sql", "A=line 1 has a $"},
        {"A=backup$(date +%F).sql", "A=line 1 has a $"},
        {"A=\"--since=$(date -d yesterday +%F) --all\"", "A=line 1 has a $"},
        {"A=\"$(hostname).log\"", "A=line 1 has a $"},
        {"A=$5/x$(1)/$(/bin/date +%F).sql", "A=line 1 has a $"},
        {"A=1\nexport A=$B", "A=line 2 has a $"},
        {"export A='x'\"`y`\"", "A=line 1 has a $"},
        {"export A='1';", "A=line 1 has a value that a shell"},
        {"export A=~/x", "A=line 1 has a value that a shell"},
        {"A=\"x", "A=line 1 lacks"},
        {"export A=1 B=2", "=line 1 has a value that a shell"},
        {"\nA=\"x\nB=1", "=line 2 lacks"},
        {"A=\"x\nB=\"y\"", "=line 1 lacks"},
        {"BATON_X=\"x\nB=1", "=line 1 lacks"},
        {"B=1\nA: 2", "A=line 2 sets nothing"},
        {"export A=/?b=1&c=2", "A=line 1 has a value that a shell"},
        {"A='\n'\nB-B='\nC=1'", "=line 3 sets nothing"},
        {"1D=1", "=line 1 sets nothing"},
        {". /etc/common.env", "=line 1 can't read another file"},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct environment_file file = {0};
        char text[128];
        (void)snprintf(text, sizeof text, "%s", rows[i][0]);
        assert_true(environment_file_parse(&file, text));
        assert_int_equal(file.faults.count, 1);
        assert_memory_equal(file.faults.list[0], rows[i][1], strlen(rows[i][1]));
        assert_int_equal(environment_file_suits(&file, "env", overrides, "A"), rows[i][1][0] == 'A');
        assert_false(environment_file_suits(&file, "env", overrides, "Z"));
        assert_non_null(strstr(file.message, rows[i][1] + strcspn(rows[i][1], "l")));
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
    assert_false(environment_file_read(&file, path, nullptr, nullptr));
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
        cmocka_unit_test(test_values_that_only_resemble_shell_syntax_are_kept),
        cmocka_unit_test(test_a_fault_stops_a_job_that_does_not_override_its_variable),
        cmocka_unit_test(test_the_environment_of_a_unit_is_split_into_words),
        cmocka_unit_test(test_only_small_text_files_are_read),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
