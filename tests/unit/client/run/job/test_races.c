/* A guard freezes between a system call and recording its result, as it may when it loses the CPU. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <unistd.h>

#include <cmocka.h>

#include "scene.h"

static enum { OUTER_FORKED, INNER_FORKED, INNER_REAPED } freeze_point;
static enum { CALLER, OUTER, INNER, COMMAND } role;

pid_t __real_fork(void);
pid_t __wrap_fork(void);
pid_t __real_waitpid(pid_t pid, int *status, int options);
pid_t __wrap_waitpid(pid_t pid, int *status, int options);

pid_t __wrap_fork(void)
{
    pid_t child = __real_fork();
    if (child == 0) {
        role++;
    } else if ((role == OUTER && freeze_point == OUTER_FORKED) || (role == INNER && freeze_point == INNER_FORKED)) {
        (void)raise(SIGSTOP);
    }
    return child;
}

pid_t __wrap_waitpid(pid_t pid, int *status, int options)
{
    pid_t reaped = __real_waitpid(pid, status, options);
    if (reaped > 0 && role == INNER && freeze_point == INNER_REAPED) {
        (void)raise(SIGSTOP);
    }
    return reaped;
}

static void check_that_the_exit_counts(void)
{
    struct scene scene = {0};
    scene_start(&scene, "echo $$ >&9; exit 7");
    scene_wait_dead((pid_t)scene_read_number(&scene));
    scene_wait_frozen(scene_child_of(scene_child_of(getpid())));
    scene_set_left(&scene, 0);
    struct job_result result = scene_finish(&scene);
    scene_wait_empty(&scene);
    assert_int_equal(result.end, JOB_EXITED);
    assert_int_equal(result.exit_code, 7);
}

static void an_exit_counts_if_the_guard_freezes_after_forking(void **state)
{
    (void)state;
    freeze_point = INNER_FORKED;
    check_that_the_exit_counts();
}

static void an_exit_counts_if_the_guard_freezes_after_reaping(void **state)
{
    (void)state;
    freeze_point = INNER_REAPED;
    check_that_the_exit_counts();
}

static void the_job_ends_if_the_outer_guard_dies_after_forking(void **state)
{
    (void)state;
    freeze_point = OUTER_FORKED;
    struct scene scene = {0};
    scene_start(&scene, "echo 1 >&9; exec sleep 100");
    (void)scene_read_number(&scene);
    pid_t outer = scene_child_of(getpid());
    pid_t inner = scene_guard_of(outer);
    assert_int_equal(kill(inner, SIGSTOP), 0);
    scene_wait_frozen(inner);
    assert_int_equal(kill(outer, SIGKILL), 0);
    scene_wait_dead(outer);
    scene_set_left(&scene, 0);
    assert_int_equal(scene_finish(&scene).end, JOB_DEADLINE);
    scene_wait_empty(&scene);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_exit_counts_if_the_guard_freezes_after_forking),
        cmocka_unit_test(an_exit_counts_if_the_guard_freezes_after_reaping),
        cmocka_unit_test(the_job_ends_if_the_outer_guard_dies_after_forking),
    };
    (void)setpgid(0, 0); /* a signal to pid 0 must not reach the test runner */
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
