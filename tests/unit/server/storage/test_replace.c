/* Replacing a data directory on a real disk, interrupted before each step. No intermediate state may look like a fresh
 * directory, and the next attempt must complete the replacement. */
#include <errno.h>
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "storage/disk_uv.h"
#include "storage/storage.h"

static const char *const parts[] = {"identity", "vote", "log", "snapshot"};
#define PARTS 4

/* Wraps the real disk, and fails every operation after a given number of steps. */
struct tired {
    struct disk real;
    struct disk disk;
    unsigned left; /* steps before the failures begin */
};

static bool step(struct tired *tired, int *os_error)
{
    *os_error = EIO;
    return tired->left > 0 && tired->left-- > 0;
}

static enum error tired_rename(void *impl, const char *from, const char *to, int *os_error)
{
    struct tired *tired = impl;
    return step(tired, os_error) ? tired->real.rename(tired->real.impl, from, to, os_error) : ERROR_IO;
}

static enum error tired_sync(void *impl, const char *path, int *os_error)
{
    struct tired *tired = impl;
    return step(tired, os_error) ? tired->real.sync_directory(tired->real.impl, path, os_error) : ERROR_IO;
}

static enum error tired_list(void *impl, const char *path, void (*each)(void *arg, const char *name), void *arg,
                             int *os_error)
{
    const struct tired *tired = impl;
    return tired->real.list(tired->real.impl, path, each, arg, os_error);
}

/* Creates a directory for each part, with a mark that tells the old data from the new. */
static void make_parts(const char *top, const char *below, const char *mark)
{
    char path[256];
    for (int i = 0; i < PARTS; i++) {
        (void)snprintf(path, sizeof path, "%s/%s%s", top, below, parts[i]);
        assert_int_equal(mkdir(path, 0700), 0);
        (void)snprintf(path, sizeof path, "%s/%s%s/%s", top, below, parts[i], mark);
        assert_int_equal(mkdir(path, 0700), 0);
    }
}

static int count_parts(const char *top, const char *below, const char *mark)
{
    char path[256];
    int n = 0;
    for (int i = 0; i < PARTS; i++) {
        (void)snprintf(path, sizeof path, "%s/%s%s%s%s", top, below, parts[i], mark[0] == 0 ? "" : "/", mark);
        n += access(path, F_OK) == 0;
    }
    return n;
}

static int remove_one(const char *path, const struct stat *status, int kind, struct FTW *where)
{
    (void)status;
    (void)kind;
    (void)where;
    return remove(path);
}

/* Returns whether the replacement finished within `steps`. */
static bool replace_in(unsigned steps, bool has_old)
{
    char top[] = "/tmp/baton-replace-XXXXXX";
    char path[256];
    uv_loop_t loop;
    struct tired tired = {.left = steps};
    struct error_text text;
    assert_non_null(mkdtemp(top));
    (void)snprintf(path, sizeof path, "%s/new", top);
    assert_int_equal(mkdir(path, 0700), 0);
    (void)snprintf(path, sizeof path, "%s/old", top);
    assert_int_equal(mkdir(path, 0700), 0);
    make_parts(top, "new/", "fresh");
    if (has_old) {
        make_parts(top, "", "stale");
    }
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(disk_uv_open(&tired.real, &loop, top, DISK_UV_LOOK, &text), ERROR_NONE);
    tired.disk =
        (struct disk){.impl = &tired, .rename = tired_rename, .sync_directory = tired_sync, .list = tired_list};
    const char *keep = has_old ? "old" : nullptr;
    bool is_done = storage_replace(&tired.disk, "new", keep, &text) == ERROR_NONE;
    if (!is_done) {
        (void)snprintf(path, sizeof path, "%s/identity", top);
        assert_true(!has_old || count_parts(top, "", "") > 0);
        assert_true(access(path, F_OK) != 0 || count_parts(top, "", "fresh") == PARTS ||
                    count_parts(top, "", "stale") == PARTS);
        tired.left = 100;
        assert_int_equal(storage_replace(&tired.disk, "new", keep, &text), ERROR_NONE);
    }
    assert_int_equal(count_parts(top, "", "fresh"), PARTS);
    assert_int_equal(count_parts(top, "old/", "stale"), has_old ? PARTS : 0);
    disk_uv_close(&tired.real, nullptr, nullptr);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    assert_int_equal(nftw(top, remove_one, 16, FTW_DEPTH | FTW_PHYS), 0);
    return is_done;
}

static void replacement_survives_an_interruption_at_each_step(void **state)
{
    (void)state;
    for (int has_old = 0; has_old < 2; has_old++) {
        unsigned steps = 0;
        while (!replace_in(steps, has_old != 0)) {
            steps++;
        }
        assert_true(steps >= (has_old ? 2 * PARTS : PARTS));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(replacement_survives_an_interruption_at_each_step)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
