#include "agent/crontab/host_local.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SEPARATORS " \t\n;&|(){}<>\"'`%"

static bool is_in_url(const char *command, const char *at)
{
    const char *start = at;
    while (start > command && strchr(SEPARATORS, start[-1]) == nullptr) {
        start--;
    }
    return memmem(start, (size_t)(at - start), "://", strlen("://")) != nullptr;
}

/* Finds `word` in `command`, as a whole word or as the last component of a path, but not in a URL. Returns the text
 * after it, or NULL if it is not found. */
static const char *find_word(const char *command, const char *word)
{
    for (const char *at = command; (at = strstr(at, word)) != nullptr; at++) {
        if ((at == command || strchr(SEPARATORS "/", at[-1]) != nullptr) &&
            strchr(SEPARATORS, at[strlen(word)]) != nullptr && !is_in_url(command, at)) {
            return at + strlen(word);
        }
    }
    return nullptr;
}

static bool continues_name(char c)
{
    return isalnum((unsigned char)c) || c == '.' || c == '-' || c == '_';
}

/* Whether `command` refers to the host name or address `host`. A mail address such as root@localhost doesn't count. */
static bool has_host(const char *command, const char *host)
{
    for (const char *at = command; (at = strstr(at, host)) != nullptr; at++) {
        bool is_option_value = at - command >= 2 && at[-2] == '-' && at[-1] == 'h';
        bool is_mail_address = at > command && at[-1] == '@' && at[strlen(host)] != ':' && !is_in_url(command, at);
        if ((at == command || is_option_value || !continues_name(at[-1])) && !continues_name(at[strlen(host)]) &&
            !is_mail_address) {
            return true;
        }
    }
    return false;
}

/* Whether the `len` bytes at `word` equal an entry of `list`. Quotes around the word and a closing parenthesis are
 * ignored. */
static bool is_one_of(const char *word, size_t len, const char *const *list)
{
    while (len > 0 && strchr("\"')", word[len - 1]) != nullptr) {
        len--;
    }
    for (; len > 0 && strchr("\"'", *word) != nullptr; len--) {
        word++;
    }
    while (*list != nullptr && (strlen(*list) != len || strncmp(word, *list, len) != 0)) {
        list++;
    }
    return *list != nullptr;
}

/* Whether the arguments of a backup program, from `at` to the end of that command, name /, /etc or /home as a source.
 * Sources follow the subcommand `action`. For duplicity, `action` is NULL, and only arguments before the URL count:
 * with the directory after the URL, duplicity restores or verifies. */
static bool backs_up_host(const char *at, const char *action)
{
    static const char *const sources[] = {"/", "/*", "/etc", "/etc/", "/etc/*", "/home", "/home/", "/home/*", nullptr};
    static const char *const exclusions[] = {"--exclude", "--iexclude", "-e", nullptr};
    bool takes_sources = action == nullptr;
    bool is_excluded = false;
    while (strchr(";&|\n#", *at) == nullptr) {
        size_t len = strcspn(at, " \t\n;&|\\");
        if (len == 0) {
            at += at[0] == '\\' && at[1] == '\n' ? 2 : 1;
            continue;
        }
        if (takes_sources && !is_excluded && is_one_of(at, len, sources)) {
            return true;
        }
        if (action == nullptr && memmem(at, len, "://", strlen("://")) != nullptr) {
            return false;
        }
        takes_sources = takes_sources || is_one_of(at, len, (const char *[]){action, nullptr});
        is_excluded = is_one_of(at, len, exclusions);
        at += len;
    }
    return false;
}

static const char *find_host_backup(const char *command)
{
    static const struct {
        const char *program, *action;
    } tools[] = {{"restic", "backup"}, {"borg", "create"}, {"duplicity", nullptr}};
    for (size_t i = 0; i < _Countof(tools); i++) {
        for (const char *rest = command; (rest = find_word(rest, tools[i].program)) != nullptr;
             rest += strcspn(rest, ";&|\n")) {
            if (backs_up_host(rest, tools[i].action)) {
                return tools[i].program;
            }
        }
    }
    return nullptr;
}

const char *host_local_program(const char *command)
{
    static const char *const programs[] = {"run-parts",
                                           "logrotate",
                                           "anacron",
                                           "e2scrub_all",
                                           "fstrim",
                                           "checkarray",
                                           "raid-check",
                                           "sa1",
                                           "sa2",
                                           "debian-sa1",
                                           "sessionclean",
                                           "tmpwatch",
                                           "tmpreaper",
                                           "updatedb",
                                           "mandb",
                                           "ntpdate",
                                           "hwclock",
                                           "apt-get",
                                           "apt",
                                           "unattended-upgrade",
                                           "unattended-upgrades",
                                           "dnf",
                                           "dnf-automatic",
                                           "borgmatic",
                                           "rsnapshot",
                                           "yum",
                                           "zypper",
                                           "certbot",
                                           "freshclam",
                                           "journalctl",
                                           "systemctl",
                                           "systemd-tmpfiles",
                                           "reboot",
                                           "shutdown",
                                           "poweroff",
                                           "halt",
                                           "kexec",
                                           "needrestart",
                                           "sysctl",
                                           "chronyc",
                                           "docker-gc",
                                           "xfs_scrub",
                                           "nodetool",
                                           "zpool",
                                           "zfs",
                                           "zfs-auto-snapshot",
                                           "btrfs",
                                           "mdadm",
                                           "smartctl",
                                           "xfs_fsr",
                                           "e4defrag",
                                           "swapoff",
                                           "drop_caches",
                                           "crictl"};
    /* These programs also do work that hosts can share, so each counts as host-local only if the second word follows
     * it. */
    static const char *const actions[][2] = {{"docker", "prune"},           {"docker", "restart"},
                                             {"podman", "prune"},           {"podman", "restart"},
                                             {"nerdctl", "prune"},          {"buildah", "prune"},
                                             {"docker-compose", "restart"}, {"snap", "refresh"},
                                             {"dnf5", "automatic"},         {"init", "6"},
                                             {"service", "restart"},        {"service", "reload"},
                                             {"supervisorctl", "restart"},  {"nginx", "reload"},
                                             {"etcdctl", "defrag"},         {"redis-cli", "bgrewriteaof"},
                                             {"redis-cli", "BGREWRITEAOF"}, {"redis-cli", "bgsave"},
                                             {"redis-cli", "BGSAVE"}};
    static const char *const hosts[] = {"localhost", "localhost.localdomain", "127.0.0.1", "127.0.1.1", "0.0.0.0",
                                        "::1"};
    for (size_t i = 0; i < _Countof(programs); i++) {
        if (find_word(command, programs[i]) != nullptr) {
            return programs[i];
        }
    }
    for (size_t i = 0; i < _Countof(actions); i++) {
        const char *rest = find_word(command, actions[i][0]);
        if (rest != nullptr && find_word(rest, actions[i][1]) != nullptr) {
            return actions[i][0];
        }
    }
    for (size_t i = 0; i < _Countof(hosts); i++) {
        if (has_host(command, hosts[i])) {
            return hosts[i];
        }
    }
    return find_host_backup(command);
}

bool host_local_next_variable(const char **at, char name[HOST_LOCAL_NAME_BYTES])
{
    const char *dollar = strchr(*at, '$');
    if (dollar == nullptr) {
        return false;
    }
    size_t len = 0;
    for (*at = dollar + (dollar[1] == '{' ? 2 : 1); isalnum((unsigned char)**at) || **at == '_'; ++*at) {
        name[len] = **at;
        len += len + 1 < HOST_LOCAL_NAME_BYTES;
    }
    name[len] = 0;
    return true;
}

bool host_local_is_packaged(const char *path)
{
    posix_spawn_file_actions_t quiet;
    if (strncmp(path, "/etc/cron.d/", strlen("/etc/cron.d/")) != 0 || posix_spawn_file_actions_init(&quiet) != 0) {
        return false;
    }
    char program[] = "/usr/bin/dpkg-query";
    char option[] = "--search";
    char *const arguments[] = {program, option, (char *)path, nullptr};
    char *const environment[] = {nullptr};
    pid_t pid = 0;
    bool is_started = posix_spawn_file_actions_addopen(&quiet, STDOUT_FILENO, "/dev/null", O_WRONLY, 0) == 0 &&
                      posix_spawn_file_actions_adddup2(&quiet, STDOUT_FILENO, STDERR_FILENO) == 0 &&
                      posix_spawn(&pid, program, &quiet, nullptr, arguments, environment) == 0;
    (void)posix_spawn_file_actions_destroy(&quiet);
    int status = -1;
    while (is_started && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return status == 0;
}
