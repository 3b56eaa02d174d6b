/* Regular files are real. The exceptions are the files that describe a machine and its processes, and OS_PROGRAMS. */
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "os/kernel.h"

static int fail_as_missing(void)
{
    errno = ENOENT;
    return -1;
}

/* Whether the path is /proc/PID or below it. Sets `*process`, to NULL if there is no such process, and `*rest` to the
 * text after the number. */
static bool is_process_path(const char *path, const struct os_process **process, char **rest)
{
    static const char top[] = "/proc/";
    pid_t pid = strncmp(path, top, strlen(top)) == 0 ? (pid_t)strtol(path + strlen(top), rest, 10) : 0;
    *process = pid != 0 ? process_find(os.process->machine, pid) : nullptr;
    return pid != 0;
}

static bool is_program_path(const char *path)
{
    return strncmp(path, OS_PROGRAMS, strlen(OS_PROGRAMS)) == 0;
}

static void await_disk(const char *path)
{
    const struct machine *machine = os.process->machine;
    while (machine->hung_path != nullptr && strncmp(path, machine->hung_path, strlen(machine->hung_path)) == 0) {
        thread_wait(nullptr, nullptr, SIM_S);
    }
}

/* Simulated processes run as root, so files are reported as root's, whichever user runs the tests. */
static int give_to_root(int result, struct stat *status)
{
    status->st_uid = 0;
    return result;
}

int os_stat(const char *path, struct stat *status)
{
    const struct os_process *process;
    char *rest;
    await_disk(path);
    if (is_program_path(path)) {
        *status = (struct stat){.st_mode = S_IFREG | 0755};
        return os.options.hooks.has_program(os.process->machine, path + strlen(OS_PROGRAMS)) ? 0 : fail_as_missing();
    }
    if (is_process_path(path, &process, &rest)) {
        *status = (struct stat){.st_mode = S_IFDIR | 0555};
        return process != nullptr && rest[0] == 0 ? 0 : fail_as_missing();
    }
    return give_to_root(stat(path, status), status);
}

int os_access(const char *path, int mode)
{
    await_disk(path);
    return is_program_path(path) ? os_stat(path, &(struct stat){0}) : access(path, mode);
}

/* The standard streams are reported as regular files, so that the program writes its log without a thread. */
int os_fstat(int fd, struct stat *status)
{
    *status = (struct stat){.st_mode = fd <= STDERR_FILENO ? S_IFREG : S_IFSOCK};
    return fd < SIMULATED_FDS ? 0 : give_to_root(fstat(fd, status), status);
}

/* Returns the machine id or boot id that the file at `path` holds, or NULL for any other path. */
static const char *machine_id_in(const char *path)
{
    if (strcmp(path, "/etc/machine-id") == 0 || strcmp(path, "/sys/class/dmi/id/product_uuid") == 0) {
        return os.process->machine->name;
    }
    return strcmp(path, "/proc/sys/kernel/random/boot_id") == 0 ? os.process->machine->boot_id : nullptr;
}

FILE *os_fopen(const char *path, const char *mode)
{
    enum { TEXT_BYTES = 4096 };
    const struct os_process *process;
    char *rest;
    const char *id = machine_id_in(path);
    await_disk(path);
    if (id == nullptr && !is_process_path(path, &process, &rest)) {
        return fopen(path, mode);
    }
    if (id == nullptr && (process == nullptr || strcmp(rest, "/cmdline") != 0)) {
        errno = ENOENT;
        return nullptr;
    }
    FILE *file = fmemopen(nullptr, TEXT_BYTES, "w+");
    CHECK(file != nullptr);
    if (id != nullptr) {
        (void)fprintf(file, "%s\n", id);
    }
    for (char **word = id != nullptr ? nullptr : process->arguments; word != nullptr && *word != nullptr; word++) {
        (void)fwrite(*word, 1, strlen(*word) + 1, file);
    }
    rewind(file);
    return file;
}

int os_open(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    mode_t mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    await_disk(path);
    return descriptor_track_real(open(path, flags, mode));
}

int os_rename(const char *from, const char *to)
{
    await_disk(to);
    return rename(from, to);
}

int os_getpwnam_r(const char *name, struct passwd *entry, char *strings, size_t size, struct passwd **found)
{
    await_disk("/etc/passwd");
    return getpwnam_r(name, entry, strings, size, found);
}

int os_memfd_create(const char *name, unsigned flags)
{
    return descriptor_track_real(memfd_create(name, flags));
}

/* Files survive a simulated power cut anyway. */
int os_fsync(int fd)
{
    (void)fd;
    return 0;
}

/* ---- directories are listed by name, because the real order differs between file systems ---- */

struct listing {
    struct dirent **entries;
    int count;
    int next;
};

DIR *os_opendir(const char *path)
{
    struct listing *listing = os_allocate(sizeof *listing);
    listing->count = scandir(path, &listing->entries, nullptr, alphasort);
    if (listing->count < 0) {
        free(listing);
        return nullptr;
    }
    return (DIR *)listing;
}

struct dirent *os_readdir(DIR *directory)
{
    struct listing *listing = (struct listing *)directory;
    return listing->next < listing->count ? listing->entries[listing->next++] : nullptr;
}

int os_closedir(DIR *directory)
{
    struct listing *listing = (struct listing *)directory;
    for (int i = 0; i < listing->count; i++) {
        free(listing->entries[i]);
    }
    free((void *)listing->entries);
    free(listing);
    return 0;
}
