/* bench_witness: reports stalls of its CPU, such as when a hypervisor runs another virtual machine.
 *
 * The program sleeps for 1 ms at a time. Run it with real-time priority, so that no other process can delay it. For
 * each late wake-up it prints the start and end of the stall in Unix seconds. It exits when standard input ends. */
#include <poll.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"

#define NAP_MS 1
#define LATE_S 0.003

static double wall_s(void)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_REALTIME, &now) == 0);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

int main(void)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    double woke_s = wall_s();
    while (poll(&input, 1, NAP_MS) == 0) {
        double due_s = woke_s + NAP_MS / 1e3;
        woke_s = wall_s();
        if (woke_s - due_s >= LATE_S) {
            CHECK(printf("%.6f %.6f\n", due_s, woke_s) > 0);
        }
    }
    return 0;
}
