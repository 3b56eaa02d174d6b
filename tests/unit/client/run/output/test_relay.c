#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "run/output/relay.h"

static void a_detached_relay_keeps_the_first_line_whole(void **state)
{
    (void)state;
    int log = memfd_create("log", 0);
    int errors = dup(STDERR_FILENO);
    struct relay relay;
    (void)dup2(log, STDERR_FILENO);
    bool is_open =
        relay_open(&relay, &(struct relay_options){.is_labelled = true, .is_detached = true, .schedule = "job"});
    (void)dup2(errors, STDERR_FILENO);
    assert_true(is_open);
    pid_t pid = relay.pid;
    int command = dup(relay.fds[1]);
    struct pollfd answer = {.fd = dup(relay.channel), .events = POLLIN};
    assert_int_equal(write(command, "c", 1), 1);
    relay_close(&relay);
    assert_int_equal(poll(&answer, 1, -1), 1); /* waits until the relay has seen the close */
    assert_int_equal(write(command, "url\n", 4), 4);
    (void)close(command);
    assert_int_equal(waitpid(pid, nullptr, 0), pid);
    char text[1024] = "";
    assert_true(pread(log, text, sizeof text - 1, 0) > 0);
    assert_non_null(strstr(text, "curl"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_detached_relay_keeps_the_first_line_whole),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
