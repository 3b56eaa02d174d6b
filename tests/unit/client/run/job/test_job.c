/* Running one command as a job: how it ends, what it inherits, and that none of its processes survives. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "scene.h"

static struct job_result run(const char *script)
{
    struct scene scene = {0};
    scene_start(&scene, script);
    struct job_result result = scene_finish(&scene);
    assert_true(scene_is_empty(&scene));
    (void)close(scene.witness);
    return result;
}

static void the_job_reports_its_commands_exit_status(void **state)
{
    (void)state;
    struct job_result result = run("exit 0");
    assert_int_equal(result.end, JOB_EXITED);
    assert_int_equal(result.exit_code, 0);
    result = run("exit 203");
    assert_int_equal(result.end, JOB_EXITED);
    assert_int_equal(result.exit_code, 203);
    result = run("kill -9 $$");
    assert_int_equal(result.end, JOB_SIGNALLED);
    assert_int_equal(result.signal, SIGKILL);
}

static void an_exec_failure_is_reported(void **state)
{
    (void)state;
    const struct {
        const char *command;
        enum job_end end;
        int error;
    } cases[] = {
        {"/no/such/program", JOB_NOT_FOUND, ENOENT},
        {"no-such-program-in-the-path", JOB_NOT_FOUND, ENOENT},
        {"/etc/passwd", JOB_NOT_EXECUTABLE, EACCES},
        {"/", JOB_NOT_EXECUTABLE, EACCES},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        char *command[] = {(char *)(uintptr_t)cases[i].command, nullptr};
        struct scene scene = {.options.command = command};
        scene_start(&scene, nullptr);
        struct job_result result = scene_finish(&scene);
        assert_int_equal(result.end, cases[i].end);
        assert_int_equal(result.error, cases[i].error);
        scene_wait_empty(&scene);
    }
}

/* The command gets only the given environment, the standard descriptors, and descriptor 9 (the witness). The shell may
 * open one more descriptor to list the directory. */
static void the_command_inherits_only_the_given_environment_and_descriptors(void **state)
{
    (void)state;
    /* Hides the descriptors that this test inherited. */
    assert_int_equal(close_range(3, ~0U, CLOSE_RANGE_CLOEXEC), 0);
    assert_int_equal(run("test \"$ONLY\" = this && test -z \"$HOME\"").exit_code, 0);
    assert_int_equal(
        run("cd /proc/self/fd && set -- * && case \"$*\" in '0 1 2 9' | '0 1 2 3 9') ;; *) exit 1 ;; esac").exit_code,
        0);
}

static void signals_are_as_the_caller_had_them(void **state)
{
    (void)state;
    struct job_heritage heritage;
    struct scene scene = {.options.heritage = &heritage};
    sigset_t blocked;
    for (int number = 1; number < NSIG; number++) {
        (void)signal(number, SIG_DFL); /* nohup and a shell's & start this program with some ignored */
    }
    (void)signal(SIGUSR1, SIG_IGN);
    job_heritage_get(&heritage);
    (void)signal(SIGUSR1, SIG_DFL);
    (void)signal(SIGPIPE, SIG_IGN); /* as a program that uses sockets may do */
    (void)sigemptyset(&blocked);
    (void)sigaddset(&blocked, SIGTERM);
    (void)sigprocmask(SIG_BLOCK, &blocked, nullptr);
    scene_start(&scene, "grep -q 'SigBlk:.0000000000000000' /proc/self/status &&"
                        "grep -q 'SigIgn:.0000000000000200' /proc/self/status");
    struct job_result result = scene_finish(&scene);
    (void)sigprocmask(SIG_UNBLOCK, &blocked, nullptr);
    (void)signal(SIGPIPE, SIG_DFL);
    assert_int_equal(result.end, JOB_EXITED);
    assert_int_equal(result.exit_code, 0);
    scene_wait_empty(&scene);
}

static void nothing_is_left_at_the_deadline(void **state)
{
    (void)state;
    struct scene scene = {.options.kill_after_ms = 300};
    scene_start(&scene, "trap '' TERM; echo 1 >&9; while :; do sleep 0.01; done");
    (void)scene_read_number(&scene);
    scene_set_left(&scene, 1000);
    struct job_result result = scene_finish(&scene);
    assert_int_equal(result.end, JOB_DEADLINE);
    assert_true(scene_now_ms() <= scene.options.deadline_ns / 1000000 + NOISE_MS);
    assert_int_equal(result.survivors, 0);
    assert_true(scene_is_empty(&scene));
    (void)close(scene.witness);
}

static void what_would_be_stopped_at_once_is_not_started(void **state)
{
    (void)state;
    struct job_result result;
    static char program[] = "/bin/true";
    char *const command[] = {program, nullptr};
    char *const environment[] = {nullptr};
    struct job_heritage heritage;
    job_heritage_get(&heritage);
    const struct job_options options = {.command = command,
                                        .heritage = &heritage,
                                        .environment = environment,
                                        .deadline_ns = (scene_now_ms() + JOB_REAP_MS + 900) * 1000000,
                                        .kill_after_ms = 1000};
    struct job *job = job_start(&options, &result);
    assert_non_null(job);
    struct pollfd watched = {.fd = job_fd(job), .events = POLLIN};
    do {
        assert_int_equal(poll(&watched, 1, PATIENCE_MS), 1);
    } while (!job_poll(job, &result));
    assert_int_equal(result.end, JOB_LATE);
    assert_int_equal(result.exit_code, -1);
}

static void a_later_deadline_counts_and_an_earlier_one_too(void **state)
{
    (void)state;
    struct scene scene = {0};
    scene_start(&scene, "echo 1 >&9; exec sleep 1000");
    (void)scene_read_number(&scene);
    scene_set_left(&scene, 20000);
    job_extend(scene.job, scene.options.deadline_ns + (uint64_t)FOREVER_MS * 1000000);
    for (uint64_t until = scene_now_ms() + 300; scene_now_ms() < until;) {
        struct job_result none;
        assert_false(job_poll(scene.job, &none));
    }
    assert_false(scene_is_empty(&scene));
    scene_set_left(&scene, 0);
    assert_int_equal(scene_finish(&scene).end, JOB_DEADLINE);
    scene_wait_empty(&scene);
}

static void the_command_may_clean_up_at_its_maximum_runtime(void **state)
{
    (void)state;
    struct scene scene = {
        .options = {.max_runtime_ms = NOISE_MS, .kill_after_ms = FOREVER_MS / 2, .stop_signal = SIGUSR2}};
    /* The shell runs its trap only after `sleep` has ended, so `sleep` must get the signal too. */
    scene_start(&scene, "trap 'echo 7 >&9; exit 3' USR2; sleep 1000");
    struct job_result result = scene_finish(&scene);
    assert_int_equal(result.end, JOB_MAX_RUNTIME);
    assert_int_equal(result.exit_code, 3);
    assert_int_equal(scene_read_number(&scene), 7);
    scene_wait_empty(&scene);
}

static void a_second_stop_kills(void **state)
{
    (void)state;
    struct scene scene = {.options.kill_after_ms = FOREVER_MS / 2};
    scene_start(&scene, "trap 'echo 2 >&9' TERM; echo 1 >&9; while :; do sleep 0.01; done");
    assert_int_equal(scene_read_number(&scene), 1);
    job_stop(scene.job);
    assert_int_equal(scene_read_number(&scene), 2);
    job_stop(scene.job);
    assert_int_equal(scene_finish(&scene).end, JOB_STOPPED);
    scene_wait_empty(&scene);
}

static void a_signal_reaches_the_command_alone(void **state)
{
    (void)state;
    struct scene scene = {0};
    scene_start(&scene, "(trap 'echo 9 >&9' USR1; while :; do sleep 0.01; done) &"
                        "trap 'echo 5 >&9; kill $!; exit 4' USR1; echo 1 >&9; while :; do sleep 0.01; done");
    assert_int_equal(scene_read_number(&scene), 1);
    job_signal(scene.job, SIGUSR1);
    assert_int_equal(scene_read_number(&scene), 5);
    struct job_result result = scene_finish(&scene);
    assert_int_equal(result.end, JOB_EXITED);
    assert_int_equal(result.exit_code, 4);
    scene_wait_empty(&scene);
}

/* Background processes that outlive the command belong to the job. They get a short grace period and are then
 * stopped. */
static void background_processes_end_with_the_job(void **state)
{
    (void)state;
    struct job_result result = run("(setsid sh -c 'trap \"\" HUP; (sleep 1000 & sleep 1000) & sleep 1000' &) ; exit 6");
    assert_int_equal(result.end, JOB_EXITED);
    assert_int_equal(result.exit_code, 6);
    assert_true(result.left_behind >= 3);
    result = run("(sleep 0.1; exit 0) & exit 0");
    assert_int_equal(result.left_behind, 0);
}

static void background_work_is_awaited_but_not_a_daemon(void **state)
{
    (void)state;
    struct scene scene = {.options = {.waits_after = {[3] = true}, .wait_ms = FOREVER_MS}};
    scene_start(&scene, "setsid sleep 1000 & (sleep 1.5; echo 7 >&9) & exit 3");
    struct job_result result = scene_finish(&scene);
    assert_int_equal(scene_read_number(&scene), 7);
    assert_int_equal(result.end, JOB_EXITED);
    assert_false(result.is_unfinished);
    assert_int_equal(result.left_behind, 1);
    scene_wait_empty(&scene);
    scene = (struct scene){.options = {.waits_after = {[3] = true}, .wait_ms = FOREVER_MS}};
    scene_start(&scene, "sleep 1000 & exit 0");
    assert_int_equal(scene_finish(&scene).end, JOB_EXITED);
    scene_wait_empty(&scene);
}

static void background_work_may_finish_after_a_failure(void **state)
{
    (void)state;
    struct scene scene = {.options = {.failure_wait_ms = FOREVER_MS}};
    scene_start(&scene, "sleep 1000 & (sleep 1.5; echo 7 >&9) & kill -9 $$");
    struct job_result result = scene_finish(&scene);
    assert_int_equal(scene_read_number(&scene), 7);
    assert_int_equal(result.end, JOB_SIGNALLED);
    assert_int_equal(result.left_behind, 1);
    scene_wait_empty(&scene);
}

static void the_wait_after_a_failure_never_changes_the_result(void **state)
{
    (void)state;
    enum { BY_LIMIT, BY_MAX_RUNTIME, BY_STOP, BY_SIGNAL, BY_DEADLINE, CAUSES };
    for (int cause = 0; cause < CAUSES; cause++) {
        struct scene scene = {.options = {.failure_wait_ms = cause == BY_LIMIT ? 1200 : FOREVER_MS,
                                          .max_runtime_ms = cause == BY_MAX_RUNTIME ? NOISE_MS : 0}};
        scene_start(&scene,
                    "(while kill -0 $$ 2>&-; do sleep 0.01; done; echo 1 >&9; exec tail -f /dev/null) & exit 3");
        assert_int_equal(scene_read_number(&scene), 1);
        if (cause == BY_STOP) {
            job_stop(scene.job);
        } else if (cause == BY_SIGNAL) {
            job_keep_nothing(scene.job);
        } else if (cause == BY_DEADLINE) {
            scene_set_left(&scene, 1500);
        }
        struct job_result result = scene_finish(&scene);
        assert_int_equal(result.end, JOB_EXITED);
        assert_int_equal(result.exit_code, 3);
        assert_false(result.is_unfinished);
        scene_wait_empty(&scene);
    }
}

static void a_daemon_is_spared_and_the_rest_is_stopped(void **state)
{
    (void)state;
    const struct {
        const char *rest;
        bool waits;
        unsigned kept;
        unsigned left_behind;
    } cases[] = {
        {"exit 3", true, 1, 0},
        {"sleep 1000 & exit 3", true, 1, 0},
        {"trap '' TERM; sleep 1000 & exit 3", true, 1, 0},
        {"trap '' TERM; tail -f /dev/null & exit 3", false, 1, 1},
        {"exit 4", false, 0, 1},
        {"kill -9 $$", false, 0, 1},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        char script[256];
        (void)snprintf(script, sizeof script, "echo $(setsid -f sh -c 'echo $$; exec sleep 100 >&-') >&9; %s",
                       cases[i].rest);
        struct scene scene = {.options = {.waits_after = {[3] = cases[i].waits},
                                          .spares_after = {[0] = true, [3] = true},
                                          .wait_ms = FOREVER_MS,
                                          .kill_after_ms = 100}};
        uint64_t began_ms = scene_now_ms();
        scene_start(&scene, script);
        pid_t daemon = (pid_t)scene_read_number(&scene);
        struct job_result result = scene_finish(&scene);
        /* A short look would miss background work that keeps forking and exiting. */
        assert_true(scene_now_ms() - began_ms >= JOB_LINGER_MS);
        assert_false(result.is_unfinished);
        assert_int_equal(result.kept, cases[i].kept);
        assert_int_equal(result.left_behind, cases[i].left_behind);
        if (cases[i].kept > 0) {
            assert_false(scene_is_empty(&scene));
            assert_int_equal(kill(daemon, SIGTERM), 0);
        }
        scene_wait_empty(&scene);
    }
}

static void background_work_that_is_cut_short_is_unfinished(void **state)
{
    (void)state;
    const enum job_end ends[] = {JOB_MAX_RUNTIME, JOB_STOPPED, JOB_DEADLINE};
    for (size_t i = 0; i < _Countof(ends); i++) {
        struct scene scene = {
            .options = {.waits_after = {true}, .wait_ms = ends[i] == JOB_MAX_RUNTIME ? 1000 : FOREVER_MS}};
        scene_start(&scene, "(while kill -0 $$ 2>&-; do sleep 0.01; done; echo 1 >&9; exec tail -f /dev/null) &");
        assert_int_equal(scene_read_number(&scene), 1);
        job_limit_wait(scene.job, 0);
        if (ends[i] == JOB_STOPPED) {
            job_stop(scene.job);
        } else if (ends[i] == JOB_DEADLINE) {
            scene_set_left(&scene, 1500);
        }
        struct job_result result = scene_finish(&scene);
        assert_int_equal(result.end, ends[i]);
        assert_true(result.is_unfinished);
        assert_string_not_equal(result.work, "");
        scene_wait_empty(&scene);
    }
}

static void a_storm_of_forks_ends(void **state)
{
    (void)state;
    struct scene scene = {0};
    scene_start(&scene, "storm() { while :; do (:) & (exec true) & (sleep 0.02 &) ; done; }\n"
                        "storm & storm & (setsid sh -c 'while :; do (sleep 0.01 & exit) & wait; done' &)\n"
                        "trap '' TERM; echo 1 >&9; storm");
    (void)scene_read_number(&scene);
    scene_set_left(&scene, 1500);
    struct job_result result = scene_finish(&scene);
    assert_int_equal(result.end, JOB_DEADLINE);
    assert_int_equal(result.survivors, 0);
    assert_true(scene_is_empty(&scene));
    (void)close(scene.witness);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_job_reports_its_commands_exit_status),
        cmocka_unit_test(an_exec_failure_is_reported),
        cmocka_unit_test(the_command_inherits_only_the_given_environment_and_descriptors),
        cmocka_unit_test(signals_are_as_the_caller_had_them),
        cmocka_unit_test(nothing_is_left_at_the_deadline),
        cmocka_unit_test(what_would_be_stopped_at_once_is_not_started),
        cmocka_unit_test(a_later_deadline_counts_and_an_earlier_one_too),
        cmocka_unit_test(the_command_may_clean_up_at_its_maximum_runtime),
        cmocka_unit_test(a_second_stop_kills),
        cmocka_unit_test(a_signal_reaches_the_command_alone),
        cmocka_unit_test(background_processes_end_with_the_job),
        cmocka_unit_test(background_work_is_awaited_but_not_a_daemon),
        cmocka_unit_test(background_work_may_finish_after_a_failure),
        cmocka_unit_test(the_wait_after_a_failure_never_changes_the_result),
        cmocka_unit_test(a_daemon_is_spared_and_the_rest_is_stopped),
        cmocka_unit_test(background_work_that_is_cut_short_is_unfinished),
        cmocka_unit_test(a_storm_of_forks_ends),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
