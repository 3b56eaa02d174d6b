#include "crontab/host_local.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SEPARATORS " \t;&|(){}<>\"'`%"

const char *host_local_program(const char *command)
{
    static const char *const programs[] = {
        "run-parts",          "logrotate", "anacron", "e2scrub_all", "fstrim",       "checkarray",
        "raid-check",         "sa1",       "sa2",     "debian-sa1",  "sessionclean", "tmpwatch",
        "tmpreaper",          "updatedb",  "mandb",   "ntpdate",     "hwclock",      "apt-get",
        "unattended-upgrade", "dnf",       "yum",     "certbot",     "freshclam",    "journalctl",
        "systemctl"};
    for (size_t i = 0; i < sizeof programs / sizeof programs[0]; i++) {
        for (const char *at = command; (at = strstr(at, programs[i])) != NULL; at++) {
            if ((at == command || strchr(SEPARATORS "/", at[-1]) != NULL) &&
                strchr(SEPARATORS, at[strlen(programs[i])]) != NULL) {
                return programs[i];
            }
        }
    }
    return NULL;
}

bool host_local_is_packaged(const char *path)
{
    posix_spawn_file_actions_t quiet;
    if (strncmp(path, "/etc/cron.d/", strlen("/etc/cron.d/")) != 0 || posix_spawn_file_actions_init(&quiet) != 0) {
        return false;
    }
    char program[] = "/usr/bin/dpkg-query";
    char option[] = "--search";
    char *const arguments[] = {program, option, (char *)path, NULL};
    char *const environment[] = {NULL};
    pid_t pid = 0;
    bool is_started = posix_spawn_file_actions_addopen(&quiet, STDOUT_FILENO, "/dev/null", O_WRONLY, 0) == 0 &&
                      posix_spawn_file_actions_adddup2(&quiet, STDOUT_FILENO, STDERR_FILENO) == 0 &&
                      posix_spawn(&pid, program, &quiet, NULL, arguments, environment) == 0;
    (void)posix_spawn_file_actions_destroy(&quiet);
    int status = -1;
    while (is_started && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return status == 0;
}
