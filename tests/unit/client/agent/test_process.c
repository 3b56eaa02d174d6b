/* Which children the agent's loop reaps. The main thread of this program stands for the loop. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/process.h"

enum { EXIT_CODE = 7 };

struct worker {
    pthread_barrier_t barrier;
    pid_t child;
    int status;
};

/* Returns a child of the calling thread that has exited and is not yet reaped, or -1. */
static pid_t make_zombie(void)
{
    pid_t pid = fork();
    if (pid == 0) {
        _exit(EXIT_CODE);
    }
    siginfo_t info;
    return pid > 0 && waitid(P_PID, (id_t)pid, &info, WEXITED | WNOWAIT) == 0 ? pid : -1;
}

static void *wait_after_the_loop(void *context)
{
    struct worker *worker = context;
    worker->child = make_zombie();
    (void)pthread_barrier_wait(&worker->barrier);
    (void)pthread_barrier_wait(&worker->barrier); /* the loop reaps between the two barriers */
    (void)waitpid(worker->child, &worker->status, 0);
    return nullptr;
}

static void test_another_thread_gets_the_status_of_its_child(void **state)
{
    (void)state;
    struct worker worker = {.status = -1};
    pthread_t thread;
    assert_int_equal(pthread_barrier_init(&worker.barrier, nullptr, 2), 0);
    assert_int_equal(pthread_create(&thread, nullptr, wait_after_the_loop, &worker), 0);
    (void)pthread_barrier_wait(&worker.barrier);
    const pid_t own = make_zombie();
    int status = -1;
    const pid_t first = process_reap(&status);
    const pid_t second = process_reap(&(int){0});
    (void)pthread_barrier_wait(&worker.barrier);
    assert_int_equal(pthread_join(thread, nullptr), 0);
    assert_int_equal(pthread_barrier_destroy(&worker.barrier), 0);

    assert_int_equal(worker.status, W_EXITCODE(EXIT_CODE, 0));
    assert_int_equal(first, own);
    assert_int_equal(status, W_EXITCODE(EXIT_CODE, 0));
    assert_true(second <= 0);
}

static void *abandon_child(void *child)
{
    *(pid_t *)child = make_zombie();
    return nullptr;
}

/* A task abandons its child if an environment file is on a mount that hangs. */
static void test_the_loop_reaps_the_child_of_a_thread_that_has_ended(void **state)
{
    (void)state;
    pid_t child = -1;
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, nullptr, abandon_child, &child), 0);
    assert_int_equal(pthread_join(thread, nullptr), 0);
    assert_true(child > 0);
    /* The kernel hands the child over shortly after pthread_join has returned. */
    pid_t reaped = process_reap(&(int){0});
    for (int polls = 0; reaped <= 0 && polls < 30000; polls++) {
        (void)usleep(1000);
        reaped = process_reap(&(int){0});
    }
    assert_int_equal(reaped, child);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_another_thread_gets_the_status_of_its_child),
        cmocka_unit_test(test_the_loop_reaps_the_child_of_a_thread_that_has_ended),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
