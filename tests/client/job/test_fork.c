/* Children of fork_lean can call libc, however the program is linked: CMakeLists.txt links it in three ways. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "job/fork.h"
#include "library.h"

static void assert_succeeds(pid_t child)
{
    int status = -1;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void test_a_lean_child_can_call_libc(void **state)
{
    (void)state;
    pid_t parent = getpid();
    pid_t child = fork_lean();
    if (child == 0) {
        _Exit(getppid() != parent); /* in a build for coverage, _exit would read the counts of the missing library */
    }
    assert_succeeds(child);
}

static void test_a_later_ordinary_fork_has_the_libraries(void **state)
{
    test_a_lean_child_can_call_libc(state);
    pid_t child = fork();
    if (child == 0) {
        _exit(library_text()[0] != 't');
    }
    assert_succeeds(child);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_lean_child_can_call_libc),
        cmocka_unit_test(test_a_later_ordinary_fork_has_the_libraries),
    };
    fork_prepare();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
