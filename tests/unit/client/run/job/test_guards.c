/* The job still ends when its guards or their caller are killed or stopped with SIGSTOP, singly or in pairs. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "run/job/tree.h"
#include "scene.h"

/* A command that ignores TERM, HUP and INT, and has a grandchild in a session of its own. */
#define STUBBORN                                                                                                       \
    "trap '' TERM HUP INT; (setsid sh -c 'echo $$ >&9; while :; do sleep 0.01; done' &); while :; do sleep 0.01; done"

static struct scene begin(pid_t guards[2])
{
    struct scene scene = {.options.kill_after_ms = 100};
    scene_start(&scene, STUBBORN);
    scene.grandchild = (pid_t)scene_read_number(&scene);
    guards[0] = scene_child_of(getpid());
    guards[1] = scene_child_of(guards[0]);
    return scene;
}

static void killing_one_guard_ends_the_job_at_once(void **state)
{
    (void)state;
    for (int which = 0; which < 2; which++) {
        pid_t guards[2];
        struct scene scene = begin(guards);
        assert_int_equal(kill(guards[which], SIGKILL), 0);
        struct job_result result = scene_finish(&scene);
        assert_int_equal(result.end, which == 0 ? JOB_STOPPED : JOB_SIGNALLED);
        assert_true(scene_is_empty(&scene));
        (void)close(scene.witness);
    }
}

/* The command exits before the job is stopped, but no guard has seen the exit yet, as on a machine that resumes from
 * suspend. */
static void an_exit_before_the_stop_counts(void **state)
{
    (void)state;
    for (int frozen = 1; frozen <= 2; frozen++) {
        struct scene scene = {.options.kill_after_ms = 100};
        scene_start(&scene, "trap 'exit 0' USR1; echo $$ >&9; while :; do sleep 0.01; done");
        pid_t command = (pid_t)scene_read_number(&scene);
        pid_t outer = scene_child_of(getpid());
        assert_int_equal(kill(scene_child_of(outer), SIGSTOP), 0);
        assert_int_equal(kill(outer, frozen == 2 ? SIGSTOP : 0), 0);
        assert_int_equal(kill(command, SIGUSR1), 0);
        scene_wait_dead(command);
        scene_set_left(&scene, 0);
        struct job_result result = scene_finish(&scene);
        assert_int_equal(result.end, JOB_EXITED);
        assert_int_equal(result.exit_code, 0);
        scene_wait_empty(&scene);
    }
}

static void an_exit_counts_without_the_outer_guard(void **state)
{
    (void)state;
    struct scene scene = {0};
    scene_start(&scene, "trap 'exit 7' USR1; echo $$ >&9; while :; do sleep 0.01; done");
    pid_t command = (pid_t)scene_read_number(&scene);
    pid_t outer = scene_guard_of(getpid());
    pid_t inner = scene_guard_of(outer);
    assert_int_equal(kill(inner, SIGSTOP), 0);
    scene_wait_frozen(inner);
    assert_int_equal(kill(outer, SIGKILL), 0);
    assert_int_equal(kill(command, SIGUSR1), 0);
    scene_wait_dead(outer);
    scene_wait_dead(command);
    scene_set_left(&scene, 0);
    struct job_result result = scene_finish(&scene);
    scene_wait_empty(&scene);
    assert_int_equal(result.end, JOB_EXITED);
    assert_int_equal(result.exit_code, 7);
}

static bool has_cgroup(pid_t pid)
{
    char path[64];
    char text[4096] = "";
    (void)snprintf(path, sizeof path, "/proc/%d/cgroup", (int)pid);
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    (void)!fread(text, 1, sizeof text - 1, file);
    (void)fclose(file);
    return strstr(text, "/baton-") != nullptr;
}

/* With both guards killed, nothing supervises the job. The command dies with its guard, but its descendants die only if
 * the job has a cgroup. */
static void the_death_of_both_guards_is_reported(void **state)
{
    (void)state;
    pid_t guards[2];
    struct scene scene = begin(guards);
    bool all_die = has_cgroup(scene.grandchild);
    (void)kill(guards[0], SIGSTOP);
    (void)kill(guards[1], SIGSTOP);
    (void)kill(guards[0], SIGKILL);
    (void)kill(guards[1], SIGKILL);
    assert_int_equal(scene_finish(&scene).end, all_die ? JOB_SIGNALLED : JOB_UNGUARDED);
    if (!all_die) {
        assert_int_equal(kill(-scene.grandchild, SIGKILL), 0);
    }
    scene_wait_empty(&scene);
}

static void stopped_guards_do_not_delay_the_jobs_end(void **state)
{
    (void)state;
    for (int which = 0; which <= 3; which++) {
        pid_t guards[2];
        struct scene scene = begin(guards);
        scene_set_left(&scene, 1000);
        if ((which & 1) != 0) {
            assert_int_equal(kill(guards[0], SIGSTOP), 0);
        }
        if ((which & 2) != 0) {
            assert_int_equal(kill(guards[1], SIGSTOP), 0);
        }
        struct job_result result = scene_finish(&scene);
        assert_int_equal(result.end, JOB_DEADLINE);
        assert_int_equal(result.survivors, 0);
        assert_true(scene_is_empty(&scene));
        scene_wait_dead(guards[0]);
        scene_wait_dead(guards[1]);
        assert_true(scene_now_ms() <= scene.options.deadline_ns / 1000000 + NOISE_MS);
        (void)close(scene.witness);
    }
}

/* Forks a caller, which starts the job and ends with the test. On SIGUSR1, the caller shortens the deadline and stops
 * itself. */
static pid_t fork_caller(struct scene *scene)
{
    int said[2];
    sigset_t cue;
    (void)sigemptyset(&cue);
    (void)sigaddset(&cue, SIGUSR1);
    assert_int_equal(pipe2(said, O_CLOEXEC), 0);
    (void)sigprocmask(SIG_BLOCK, &cue, nullptr);
    pid_t caller = fork();
    assert_true(caller >= 0);
    if (caller == 0) {
        int number;
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        *scene = (struct scene){.options.kill_after_ms = 100, .said = said[1]};
        scene_start(scene, STUBBORN);
        (void)sigwait(&cue, &number);
        scene_set_left(scene, 1000);
        (void)raise(SIGSTOP);
        _exit(1);
    }
    (void)sigprocmask(SIG_UNBLOCK, &cue, nullptr);
    (void)close(said[1]);
    scene->witness = said[0];
    (void)scene_read_number(scene);
    return caller;
}

static void killing_the_caller_ends_the_job(void **state)
{
    (void)state;
    struct scene scene = {0};
    pid_t caller = fork_caller(&scene);
    assert_int_equal(kill(caller, SIGKILL), 0);
    scene_wait_empty(&scene);
    assert_int_equal(waitpid(caller, nullptr, 0), caller);
}

static void a_stopped_caller_and_guard_do_not_delay_the_jobs_end(void **state)
{
    (void)state;
    for (int which = 0; which < 2; which++) {
        struct scene scene = {0};
        pid_t caller = fork_caller(&scene);
        pid_t outer = scene_guard_of(caller);
        pid_t frozen = which == 0 ? outer : scene_guard_of(outer);
        assert_int_equal(kill(frozen, SIGSTOP), 0);
        assert_int_equal(kill(caller, SIGUSR1), 0);
        assert_int_equal(waitpid(caller, nullptr, WUNTRACED), caller);
        uint64_t until = scene_now_ms() + 1000;
        scene_wait_empty(&scene);
        assert_true(scene_now_ms() <= until + NOISE_MS);
        assert_int_equal(kill(caller, SIGKILL), 0);
        (void)kill(frozen, SIGCONT);
        assert_int_equal(waitpid(caller, nullptr, 0), caller);
    }
}

static void find_first_process(void *is_found, int pid)
{
    *(bool *)is_found |= pid == 1;
}

/* In a container, the pids of a job are as small as file descriptors. Here /proc is opened as descriptor 1. */
static void a_pid_that_equals_a_descriptor_is_seen(void **state)
{
    (void)state;
    bool is_found = false;
    int output = dup(STDOUT_FILENO);
    (void)close(STDOUT_FILENO);
    bool is_read = tree_each_process(find_first_process, &is_found);
    assert_int_equal(dup2(output, STDOUT_FILENO), STDOUT_FILENO);
    (void)close(output);
    assert_true(is_read && is_found);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(killing_one_guard_ends_the_job_at_once),
        cmocka_unit_test(an_exit_before_the_stop_counts),
        cmocka_unit_test(an_exit_counts_without_the_outer_guard),
        cmocka_unit_test(the_death_of_both_guards_is_reported),
        cmocka_unit_test(stopped_guards_do_not_delay_the_jobs_end),
        cmocka_unit_test(killing_the_caller_ends_the_job),
        cmocka_unit_test(a_stopped_caller_and_guard_do_not_delay_the_jobs_end),
        cmocka_unit_test(a_pid_that_equals_a_descriptor_is_seen),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
