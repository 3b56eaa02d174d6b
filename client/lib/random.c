#include "lib/random.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

#include "lib/deadline.h"

/* Fills `bytes` from getrandom, or else from /dev/urandom: with a seccomp filter or an old kernel, the system call can
 * fail while the device works. */
static bool random_fill(void *bytes, size_t len)
{
    ssize_t got;
    do {
        got = getrandom(bytes, len, 0);
    } while (got < 0 && errno == EINTR);
    if (got == (ssize_t)len) {
        return true;
    }
    int device = open("/dev/urandom", O_RDONLY | O_CLOEXEC);
    if (device < 0) {
        return false;
    }
    got = read(device, bytes, len);
    (void)close(device);
    return got == (ssize_t)len;
}

bool random_key(char key[RANDOM_KEY_BYTES])
{
    uint64_t parts[2];
    key[0] = 0;
    if (!random_fill(parts, sizeof parts)) {
        return false;
    }
    (void)snprintf(key, RANDOM_KEY_BYTES, "%016" PRIx64 "%016" PRIx64, parts[0], parts[1]);
    return true;
}

uint64_t random_below(uint64_t bound)
{
    uint64_t number = 0;
    return (random_fill(&number, sizeof number) ? number : deadline_now_ns()) % bound;
}
