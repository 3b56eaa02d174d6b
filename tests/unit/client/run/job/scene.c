#include "scene.h"

#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "run/job/tree.h"

enum { WITNESS = 9 };

uint64_t scene_now_ms(void)
{
    struct timespec now;
    assert_int_equal(clock_gettime(CLOCK_BOOTTIME, &now), 0);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

void scene_start(struct scene *scene, const char *script)
{
    char path[] = "PATH=/usr/bin:/bin";
    char only[] = "ONLY=this";
    char *environment[] = {path, only, nullptr};
    char shell[] = "bash"; /* dash loses a signal that comes while it starts a command */
    char flag[] = "-c";
    char *command[] = {shell, flag, (char *)(uintptr_t)script, nullptr};
    struct job_result result;
    int ends[2] = {-1, scene->said};
    if (scene->said == 0) {
        assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    }
    assert_int_equal(dup2(ends[1], WITNESS), WITNESS);
    (void)close(ends[1]);
    scene->witness = ends[0];
    scene->options.deadline_ns = (scene_now_ms() + FOREVER_MS) * 1000000;
    scene->options.environment = environment;
    if (scene->options.command == nullptr) {
        scene->options.command = command;
    }
    struct job_options options = scene->options;
    struct job_heritage heritage;
    job_heritage_get(&heritage);
    options.heritage = options.heritage != nullptr ? options.heritage : &heritage;
    scene->job = job_start(&options, &result);
    assert_non_null(scene->job);
    (void)close(WITNESS);
}

void scene_set_left(struct scene *scene, unsigned left_ms)
{
    scene->options.deadline_ns = (scene_now_ms() + left_ms) * 1000000;
    job_extend(scene->job, scene->options.deadline_ns);
}

long scene_read_number(const struct scene *scene)
{
    char line[32] = "";
    size_t length = 0;
    do {
        struct pollfd ready = {.fd = scene->witness, .events = POLLIN};
        assert_int_equal(poll(&ready, 1, PATIENCE_MS), 1);
        assert_int_equal(read(scene->witness, line + length, 1), 1);
    } while (line[length++] != '\n' && length < sizeof line - 1);
    return strtol(line, nullptr, 10);
}

struct job_result scene_finish(struct scene *scene)
{
    struct job_result result;
    uint64_t until = scene_now_ms() + PATIENCE_MS;
    while (!job_poll(scene->job, &result)) {
        struct pollfd ready = {.fd = job_fd(scene->job), .events = POLLIN};
        assert_int_equal(poll(&ready, 1, PATIENCE_MS), 1);
        assert_true(scene_now_ms() < until);
    }
    scene->job = nullptr;
    return result;
}

bool scene_is_empty(const struct scene *scene)
{
    char bytes[512];
    struct pollfd ready = {.fd = scene->witness, .events = POLLIN};
    while (poll(&ready, 1, 0) == 1) {
        if (read(scene->witness, bytes, sizeof bytes) == 0) {
            return true;
        }
    }
    return false;
}

void scene_wait_empty(struct scene *scene)
{
    char bytes[512];
    struct pollfd ready = {.fd = scene->witness, .events = POLLIN};
    do {
        assert_int_equal(poll(&ready, 1, PATIENCE_MS), 1);
    } while (read(scene->witness, bytes, sizeof bytes) > 0);
    (void)close(scene->witness);
}

/* Returns the process's state letter from /proc/PID/stat, or 'X' if the process is gone. */
static int state_of(pid_t pid)
{
    char path[64];
    char text[512] = "";
    (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        return 'X';
    }
    (void)!fread(text, 1, sizeof text - 1, file);
    (void)fclose(file);
    const char *end = strrchr(text, ')');
    return end == nullptr ? 'X' : end[2];
}

/* Waits for all threads of the process. ThreadSanitizer adds a thread, which can keep a zombie's files open. */
void scene_wait_dead(pid_t pid)
{
    uint64_t until = scene_now_ms() + PATIENCE_MS;
    while (tree_group_of(pid) >= 0) {
        assert_true(scene_now_ms() < until);
    }
}

void scene_wait_frozen(pid_t pid)
{
    uint64_t until = scene_now_ms() + PATIENCE_MS;
    while (state_of(pid) != 'T') {
        assert_true(scene_now_ms() < until);
    }
}

pid_t scene_child_of(pid_t parent)
{
    char path[64];
    pid_t child = 0;
    (void)snprintf(path, sizeof path, "/proc/%d/task/%d/children", (int)parent, (int)parent);
    for (uint64_t until = scene_now_ms() + PATIENCE_MS; child == 0 && scene_now_ms() < until;) {
        FILE *file = fopen(path, "re");
        assert_non_null(file);
        char line[256] = "";
        (void)!fgets(line, sizeof line, file);
        child = (pid_t)strtol(line, nullptr, 10);
        (void)fclose(file);
    }
    assert_true(child > 0);
    return child;
}

pid_t scene_guard_of(pid_t parent)
{
    pid_t guard = scene_child_of(parent);
    char name[TREE_NAME_BYTES] = "";
    for (uint64_t until = scene_now_ms() + PATIENCE_MS; strcmp(name, "baton-guard") != 0;) {
        assert_int_equal(tree_parent_of(guard, name), parent);
        assert_true(scene_now_ms() < until);
    }
    return guard;
}
