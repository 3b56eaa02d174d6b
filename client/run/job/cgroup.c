#include "run/job/cgroup.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { NAMES_TRIED = 100, DISSOLVE_ROUNDS = 100 };

/* A mount of cgroup v2: `root` is the part of the hierarchy that is mounted, and `point` is the mount point. */
struct mount {
    char root[PATH_MAX];
    char point[PATH_MAX];
};

/* Finds the first cgroup v2 mount. Its line in mountinfo reads "ID PARENT MAJOR:MINOR ROOT MOUNT_POINT … - cgroup2
 * …". */
static bool find_mount(struct mount *mount)
{
    char line[2 * PATH_MAX];
    bool found = false;
    FILE *file = fopen("/proc/self/mountinfo", "re");
    while (file != nullptr && !found && fgets(line, sizeof line, file) != nullptr) {
        found = strstr(line, " - cgroup2 ") != nullptr &&
                sscanf(line, "%*s %*s %*s %4095s %4095s", mount->root, mount->point) == 2;
    }
    if (file != nullptr) {
        (void)fclose(file);
    }
    return found;
}

/* Finds the cgroup of this process, which is the line "0::PATH" in /proc/self/cgroup. */
static bool find_own(char own[PATH_MAX])
{
    char line[2 * PATH_MAX];
    bool found = false;
    FILE *file = fopen("/proc/self/cgroup", "re");
    while (file != nullptr && !found && fgets(line, sizeof line, file) != nullptr) {
        found = sscanf(line, "0::%4095[^\n]", own) == 1;
    }
    if (file != nullptr) {
        (void)fclose(file);
    }
    return found;
}

static int open_in(const struct cgroup *cgroup, const char *name)
{
    char path[PATH_MAX + 32];
    (void)snprintf(path, sizeof path, "%s/%s", cgroup->path, name);
    return open(path, O_WRONLY | O_CLOEXEC);
}

void cgroup_open(struct cgroup *cgroup)
{
    struct mount mount = {0};
    char own[PATH_MAX];
    *cgroup = (struct cgroup){.join = -1, .kill = -1};
    if (!find_mount(&mount) || !find_own(own)) {
        return;
    }
    size_t part = strcmp(mount.root, "/") == 0 ? 0 : strlen(mount.root);
    const char *below = strncmp(own, mount.root, part) == 0 ? own + part : own;
    bool made = false;
    for (int i = 0; i < NAMES_TRIED && !made; i++) {
        int length = snprintf(cgroup->path, sizeof cgroup->path, "%s%s%s" CGROUP_NAME_PREFIX "%d", mount.point, below,
                              strcmp(below, "/") == 0 ? "" : "/", (long)getpid(), i);
        made = length < (int)sizeof cgroup->path && mkdir(cgroup->path, 0755) == 0;
        if (!made && errno != EEXIST) {
            break;
        }
    }
    if (!made) {
        cgroup->path[0] = 0;
        return;
    }
    cgroup->join = open_in(cgroup, "cgroup.procs");
    cgroup->kill = open_in(cgroup, "cgroup.kill");
    if (cgroup->join < 0 || cgroup->kill < 0) { /* cgroup.kill is missing before Linux 5.14 */
        cgroup_close(cgroup);
    }
}

void cgroup_join(const struct cgroup *cgroup)
{
    if (cgroup->join >= 0) {
        (void)!write(cgroup->join, "0", 1);
    }
}

void cgroup_kill(const struct cgroup *cgroup)
{
    if (cgroup->kill >= 0) {
        (void)!write(cgroup->kill, "1", 1);
    }
}

bool cgroup_remove(const struct cgroup *cgroup)
{
    return cgroup->path[0] != 0 && rmdir(cgroup->path) == 0;
}

static void move_to_parent(int directory)
{
    int from = openat(directory, "cgroup.procs", O_RDONLY | O_CLOEXEC);
    int to = openat(directory, "../cgroup.procs", O_WRONLY | O_CLOEXEC);
    char pid[16];
    for (size_t len = 0; from >= 0 && to >= 0 && len < sizeof pid && read(from, pid + len, 1) == 1;) {
        if (pid[len++] == '\n') {
            (void)!write(to, pid, len);
            len = 0;
        }
    }
    if (from >= 0) {
        (void)close(from);
    }
    if (to >= 0) {
        (void)close(to);
    }
}

void cgroup_dissolve(const struct cgroup *cgroup)
{
    int directory = open(cgroup->path, O_PATH | O_CLOEXEC);
    if (directory < 0) {
        return;
    }
    for (int i = 0; i < DISSOLVE_ROUNDS && !cgroup_remove(cgroup); i++) { /* the processes may fork meanwhile */
        move_to_parent(directory);
        (void)poll(nullptr, 0, 1); /* wait 1 ms, since a process that is exiting can't be moved */
    }
    (void)close(directory);
}

/* Removes the enclosing cgroups that belong to other baton jobs and are empty. Such a group remains if this process was
 * left running by another job: that job could not remove its group while this job's group was inside
 * it. */
static void remove_empty_parents(struct cgroup *cgroup)
{
    for (char *end; (end = strrchr(cgroup->path, '/')) != nullptr;) {
        *end = 0;
        if (strncmp(basename(cgroup->path), CGROUP_NAME_PREFIX, strcspn(CGROUP_NAME_PREFIX, "%")) != 0 ||
            !cgroup_remove(cgroup)) {
            return;
        }
    }
}

void cgroup_close(struct cgroup *cgroup)
{
    (void)cgroup_remove(cgroup);
    remove_empty_parents(cgroup);
    if (cgroup->join >= 0) {
        (void)close(cgroup->join);
    }
    if (cgroup->kill >= 0) {
        (void)close(cgroup->kill);
    }
    *cgroup = (struct cgroup){.join = -1, .kill = -1};
}
