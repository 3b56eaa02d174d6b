/* sbin/batond of the archive: a static program that runs the real batond with the archive's own dynamic loader.
 *
 * The kernel takes a program's loader only from an absolute path, and the archive may be unpacked anywhere. The real batond
 * finds its libraries by its RPATH, so the launcher adds nothing to the environment that child processes could inherit. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#define SERVER "/lib/baton/server/"

/* The folder above the one that holds this program; "" for the root. Without /proc, the path of the exec call serves.
 * scp -r turns the link at the archive's top into a copy, whose own folder is the one. */
static int prefix_find(char prefix[PATH_MAX])
{
    const char *executed = (const char *)getauxval(AT_EXECFN); /* NOLINT(performance-no-int-to-ptr) */
    if (realpath("/proc/self/exe", prefix) == nullptr && realpath(executed, prefix) == nullptr) {
        return -1;
    }
    *strrchr(prefix, '/') = 0;
    char server[PATH_MAX + sizeof SERVER];
    (void)snprintf(server, sizeof server, "%s" SERVER, prefix);
    if (prefix[0] != 0 && access(server, F_OK) != 0) {
        *strrchr(prefix, '/') = 0;
    }
    return 0;
}

static int fail(const char *path)
{
    const char *advice =
        "batond needs the lib folder of its archive. Unpack the whole archive and run batond there, or through "
        "a symbolic link; `batond setup` installs it.";
    if (errno == EACCES) {
        advice = "This user must be able to read the whole unpacked archive, on a file system without `noexec`.";
    } else if (errno == ENOEXEC) {
        advice = "Unpack the archive again. Under an emulator, register that with binfmt_misc.";
    }
    (void)fprintf(stderr, "batond: can't load %s: %s\n%s\n", path, strerror(errno), advice);
    return EXIT_FAILURE;
}

int main(int argc, char *argv[])
{
    char prefix[PATH_MAX];
    char loader[PATH_MAX + sizeof SERVER "ld.so"];
    char program[PATH_MAX + sizeof SERVER "batond"];
    if (prefix_find(prefix) != 0) {
        return fail("its own file");
    }
    (void)snprintf(loader, sizeof loader, "%s" SERVER "ld.so", prefix);
    (void)snprintf(program, sizeof program, "%s" SERVER "batond", prefix);
    if (access(program, R_OK) != 0) {
        return fail(program);
    }
    /* These name libraries that were built for the host's C library. */
    (void)unsetenv("LD_PRELOAD");
    (void)unsetenv("LD_AUDIT");

    /* The loader ignores its first argument, by which ps and pidof name the process. */
    char *arguments[argc + 3];
    arguments[0] = argc > 0 ? argv[0] : program;
    arguments[1] = program;
    arguments[2] = nullptr;
    memcpy(arguments + 2, argv + 1, (size_t)argc * sizeof *argv);
    (void)execv(loader, arguments);
    return fail(loader);
}
