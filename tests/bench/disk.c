/* bench_disk DIRECTORY PROCESSES: measures the best-case latency of a durable 4 KiB write, with O_DIRECT into blocks
 * that were written before.
 *
 * Each process has its own file, and all wait at a barrier before each write. The sample is the latency of the
 * process that completes a majority: of three, the second fastest. */
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "samples.h"

enum { BLOCK_BYTES = 4096, WRITES = 2048, PROCESSES_MAX = 7, PATIENCE_S = 300 };

struct shared {
    pthread_barrier_t barrier;
    uint64_t took_ns[WRITES][PROCESSES_MAX];
};

static int file_prepare(const char *directory, const uint8_t *blocks)
{
    int fd = open(directory, O_TMPFILE | O_WRONLY | O_DIRECT | O_DSYNC, 0600);
    if (fd < 0 || write(fd, blocks, WRITES * BLOCK_BYTES) != WRITES * BLOCK_BYTES || fsync(fd) != 0) {
        err(1, "%s", directory);
    }
    return fd;
}

static void write_blocks(struct shared *shared, size_t process, int fd, const uint8_t *block)
{
    alarm(PATIENCE_S); /* in case another process never reaches the barrier */
    for (off_t i = 0; i < WRITES; i++) {
        (void)pthread_barrier_wait(&shared->barrier);
        uint64_t began_ns = now_ns();
        CHECK(pwrite(fd, block, BLOCK_BYTES, i * BLOCK_BYTES) == BLOCK_BYTES);
        shared->took_ns[i][process] = now_ns() - began_ns;
    }
}

static uint64_t majority_ns(const uint64_t *took_ns, size_t n)
{
    uint64_t least_ns = UINT64_MAX;
    for (size_t i = 0; i < n; i++) {
        size_t done = 0;
        for (size_t other = 0; other < n; other++) {
            done += took_ns[other] <= took_ns[i];
        }
        least_ns = done > n / 2 && took_ns[i] < least_ns ? took_ns[i] : least_ns;
    }
    return least_ns;
}

int main(int argc, char **argv)
{
    size_t n = argc == 3 ? argument_number(argv[2], PROCESSES_MAX) : 0;
    if (n == 0) {
        errx(64, "usage: bench_disk DIRECTORY PROCESSES");
    }
    struct shared *shared = mmap(nullptr, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    uint8_t *blocks = aligned_alloc(BLOCK_BYTES, WRITES * BLOCK_BYTES);
    pthread_barrierattr_t between_processes;
    CHECK(shared != MAP_FAILED && blocks != nullptr && pthread_barrierattr_init(&between_processes) == 0);
    CHECK(pthread_barrierattr_setpshared(&between_processes, PTHREAD_PROCESS_SHARED) == 0);
    CHECK(pthread_barrier_init(&shared->barrier, &between_processes, (unsigned)n) == 0);
    memset(blocks, 'b', WRITES * BLOCK_BYTES);
    for (size_t i = 0; i < n; i++) {
        int fd = file_prepare(argv[1], blocks);
        pid_t child = fork();
        CHECK(child >= 0);
        if (child == 0) {
            write_blocks(shared, i, fd, blocks);
            _exit(0);
        }
    }
    uint64_t began_ns = now_ns();
    for (size_t i = 0; i < n; i++) {
        int status;
        CHECK(wait(&status) > 0 && status == 0);
    }
    struct samples samples = {0};
    for (size_t i = 0; i < WRITES; i++) {
        samples_add(&samples, majority_ns(shared->took_ns[i], n));
    }
    samples_print(&samples, now_ns() - began_ns);
    free(blocks);
    return 0;
}
