/* The fence file, which stores the highest fencing token seen. tests/e2e/test_client_fence.py tests concurrent
 * processes. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/cmd/fence_file.h"

static char directory[] = "/tmp/baton-fence-XXXXXX";
static char path[64];
static char why[FENCE_WHY_BYTES];

static enum fence_verdict check(uint64_t token)
{
    uint64_t highest = 0;
    enum fence_verdict verdict = fence_file_check(path, token, 1000, &highest, why);
    if (verdict == FENCE_REFUSED) {
        assert_true(highest > token);
    }
    return verdict;
}

static void content_set(const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    (void)fputs(text, file);
    (void)fclose(file);
}

static void content_is(const char *wanted)
{
    char text[64] = "";
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    (void)!fgets(text, sizeof text, file);
    (void)fclose(file);
    assert_string_equal(text, wanted);
}

static void the_stored_token_never_decreases(void **state)
{
    (void)state;
    (void)unlink(path);
    assert_int_equal(check(7), FENCE_ACCEPTED);
    assert_int_equal(check(7), FENCE_ACCEPTED);
    assert_int_equal(check(6), FENCE_REFUSED);
    assert_int_equal(check(9007199254740991), FENCE_ACCEPTED);
    assert_int_equal(check(8), FENCE_REFUSED);
    content_is("9007199254740991\n");
}

static void a_damaged_file_decides_nothing(void **state)
{
    (void)state;
    static const char *const damaged[] = {
        "",
        "\n",
        "7",
        "x\n",
        "7 \n",
        " 7\n",
        "-7\n",
        "7\n8\n",
        "9007199254740992\n",
        "99999999999999999999999999999999999\n",
    };
    for (size_t i = 0; i < _Countof(damaged); i++) {
        content_set(damaged[i]);
        assert_int_equal(check(100), FENCE_TROUBLE);
        assert_non_null(strstr(why, "is damaged"));
        assert_non_null(strstr(why, "write the highest token into it"));
    }
    content_set("50\n"); /* the repair that the error message advises */
    assert_int_equal(check(49), FENCE_REFUSED);
    assert_int_equal(check(50), FENCE_ACCEPTED);
}

static void owner_mode_and_links_stay(void **state)
{
    (void)state;
    char link[80];
    (void)snprintf(link, sizeof link, "%s.link", path);
    content_set("1\n");
    assert_int_equal(chmod(path, 0640), 0);
    assert_int_equal(geteuid() == 0 ? chown(path, 12, 34) : 0, 0);
    assert_int_equal(symlink(path, link), 0);
    uint64_t highest;
    assert_int_equal(fence_file_check(link, 5, 1000, &highest, why), FENCE_ACCEPTED);
    struct stat about;
    assert_int_equal(lstat(link, &about), 0);
    assert_true(S_ISLNK(about.st_mode));
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_mode & 07777, 0640);
    assert_true(geteuid() != 0 || (about.st_uid == 12 && about.st_gid == 34));
    content_is("5\n");
    (void)unlink(link);
}

static void a_path_that_is_not_a_file_is_reported(void **state)
{
    (void)state;
    uint64_t highest;
    assert_int_equal(fence_file_check("/nowhere/fence", 5, 1000, &highest, why), FENCE_TROUBLE);
    assert_non_null(strstr(why, "No such file"));
    assert_int_equal(fence_file_check(directory, 5, 1000, &highest, why), FENCE_TROUBLE);
    assert_non_null(strstr(why, "directory"));
    assert_int_equal(fence_file_check("/dev/null", 5, 1000, &highest, why), FENCE_TROUBLE);
    assert_non_null(strstr(why, "regular file"));
}

static void another_process_is_waited_for_but_not_for_ever(void **state)
{
    (void)state;
    content_set("1\n");
    int file = open(path, O_RDWR);
    assert_int_equal(flock(file, LOCK_EX), 0);
    uint64_t highest;
    assert_int_equal(fence_file_check(path, 5, 50, &highest, why), FENCE_TROUBLE);
    assert_non_null(strstr(why, "keeps"));
    (void)close(file);
    content_is("1\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_stored_token_never_decreases),
        cmocka_unit_test(a_damaged_file_decides_nothing),
        cmocka_unit_test(owner_mode_and_links_stay),
        cmocka_unit_test(a_path_that_is_not_a_file_is_reported),
        cmocka_unit_test(another_process_is_waited_for_but_not_for_ever),
    };
    if (mkdtemp(directory) == nullptr) {
        return 1;
    }
    (void)snprintf(path, sizeof path, "%s/fence", directory);
    int failed = cmocka_run_group_tests(tests, nullptr, nullptr);
    (void)unlink(path);
    return rmdir(directory) != 0 || failed; /* nothing else is left behind */
}
