/* Finds out which cron this host has, and with which options and environment it runs. It examines the running process,
 * or else the installed program and its configuration. It never executes cron's program, because a cron that does not
 * know an option might start a second daemon. */
#include <ctype.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/adopt/adopt.h"
#include "shared/system/text.h"

/* The PATH that cronie gives its jobs. Older versions have only the first two directories, unless they are patched. */
#define CRONIE_PATH  "/usr/bin:/bin:/usr/sbin:/sbin"
#define SYSTEMD_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

enum { FILE_BYTES_MAX = 4 << 20, DEBIAN_WITH_EMPTY_VALUES = 187 };

struct bytes {
    char *base; /* malloc'd, with a zero byte at the end; empty if the file can't be read */
    size_t len;
};

static struct bytes bytes_read(const char *path)
{
    struct bytes bytes = {system_require(malloc(FILE_BYTES_MAX + 1)), 0};
    FILE *file = fopen(path, "re");
    if (file != nullptr) {
        bytes.len = fread(bytes.base, 1, FILE_BYTES_MAX, file);
        (void)fclose(file);
    }
    bytes.base[bytes.len] = 0;
    return bytes;
}

/* Returns the position after the first occurrence of `text` in `bytes`, or NULL if there is none. */
static const char *bytes_find(struct bytes bytes, const char *text)
{
    const char *found = memmem(bytes.base, bytes.len, text, strlen(text));
    return found != nullptr ? found + strlen(text) : nullptr;
}

static const char *after(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : nullptr;
}

static bool is_same_file(const char *path, const char *other_path)
{
    struct stat a;
    struct stat b;
    return stat(path, &a) == 0 && stat(other_path, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/* ---- identification of cron's program ---- */

/* Returns the Debian revision of the installed cron package, such as 162 for 3.0pl1-162, or 0 if it is unknown. */
static long debian_revision(void)
{
    char line[128] = "";
    FILE *output = tmpfile();
    if (output != nullptr) {
        (void)system_run_into((const char *[]){"sh", "-c", "dpkg-query --show cron 2>&1", nullptr}, output);
        if (fseek(output, 0, SEEK_SET) == 0) {
            line[fread(line, 1, sizeof line - 1, output)] = 0;
        }
        (void)fclose(output);
    }
    const char *revision = after(line, "cron\t3.0pl1-");
    return revision != nullptr ? strtol(revision, nullptr, 10) : 0;
}

/* Recognizes Debian's cron or cronie by strings in the executable at `path`, and sets its kind, spool and features.
 * Returns false for any other program. */
static bool identify(struct daemon *cron, const char *path)
{
    struct bytes program = bytes_read(path);
    const char *cronie_minor = bytes_find(program, "cronie 1.");
    if (cronie_minor != nullptr) {
        cron->kind = DAEMON_CRONIE;
        cron->spool = bytes_find(program, "/var/spool/cron/crontabs") != nullptr ? "/var/spool/cron/crontabs/"
                      : bytes_find(program, "/var/spool/cron/tabs") != nullptr   ? "/var/spool/cron/tabs/"
                                                                                 : "/var/spool/cron/";
        cron->takes_empty_values = true;
        cron->takes_mail_option = strtol(cronie_minor, nullptr, 10) >= 7;
    } else if (bytes_find(program, "Syntax error, this crontab file will be ignored") != nullptr) {
        cron->kind = DAEMON_DEBIAN;
        cron->spool = "/var/spool/cron/crontabs/";
        cron->takes_empty_values = debian_revision() >= DEBIAN_WITH_EMPTY_VALUES;
    }
    free(program.base);
    return cron->kind != DAEMON_UNKNOWN;
}

/* ---- options and variables ---- */

bool daemon_has_flag(const struct daemon *cron, char letter)
{
    return strchr(cron->flags, letter) != nullptr;
}

/* Records one argument or environment entry of the daemon, if it is an option, PATH or TZ. TZ is also set in this
 * process. */
static void add_word(struct daemon *cron, const char *word)
{
    const char *path = after(word, "PATH=");
    const char *zone = after(word, "TZ=");
    if (path != nullptr) {
        if (snprintf(cron->path, sizeof cron->path, "%s", path) >= (int)sizeof cron->path || !text_is_plain(path)) {
            cron->doubt = "can't tell cron's PATH";
        }
    } else if (zone != nullptr) {
        cron->has_own_zone = setenv("TZ", zone, 1) == 0;
    } else if (word[0] == '-') {
        for (const char *at = word + 1; isalpha((unsigned char)*at) && strchr("Lmx", at[-1]) == nullptr; at++) {
            size_t used = strlen(cron->flags);
            (void)snprintf(cron->flags + used, sizeof cron->flags - used, "%c", *at);
        }
    }
}

static void add_words_of_process(struct daemon *cron, const char *path)
{
    struct bytes words = bytes_read(path);
    for (const char *at = words.base; at < words.base + words.len; at += strlen(at) + 1) {
        add_word(cron, at);
    }
    free(words.base);
}

/* Calls add_word for each word of a systemd unit, or of a file of variables such as /etc/default/cron. */
static void add_words_of_file(struct daemon *cron, const char *path)
{
    char *text = bytes_read(path).base;
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != nullptr;) {
        char *end = line;
        for (const char *at = line; *at != 0 && *at != '#'; at++) {
            if (*at != '"' && *at != '\'') {
                *end++ = *at;
            }
        }
        *end = 0;
        for (const char *word; (word = strsep(&line, " \t")) != nullptr;) {
            bool is_list = after(word, "Environment=") != nullptr || after(word, "EXTRA_OPTS=") != nullptr ||
                           after(word, "CRONDARGS=") != nullptr;
            add_word(cron, is_list ? strchr(word, '=') + 1 : word);
        }
    }
    free(text);
}

/* ---- the running process and the installed configuration ---- */

/* If the process with this /proc `directory` is the host's cron, reads its kind, options and environment, and returns
 * true. Its real uid must be root too, because any user can run a setuid program under the name cron. It must also see
 * our /etc, which excludes the cron of a container. */
static bool read_process(struct daemon *cron, const char *directory)
{
    char path[64];
    (void)snprintf(path, sizeof path, "%s/status", directory);
    char *status = bytes_read(path).base;
    bool is_cron = (after(status, "Name:\tcron\n") != nullptr || after(status, "Name:\tcrond\n") != nullptr) &&
                   strstr(status, "\nUid:\t0\t0\t") != nullptr;
    free(status);
    (void)snprintf(path, sizeof path, "%s/root/etc", directory);
    is_cron = is_cron && is_same_file(path, "/etc");
    (void)snprintf(path, sizeof path, "%s/exe", directory);
    if (!is_cron || !identify(cron, path)) {
        return false;
    }
    (void)snprintf(path, sizeof path, "%s/cmdline", directory);
    add_words_of_process(cron, path);
    (void)snprintf(path, sizeof path, "%s/environ", directory);
    add_words_of_process(cron, path);
    return true;
}

/* Returns the name of cron's systemd unit. cronie's is crond, except in Debian's package, where both the unit and the
 * PAM service are named cronie. */
static const char *unit_name(const struct daemon *cron)
{
    if (cron->kind == DAEMON_DEBIAN) {
        return "cron";
    }
    return access("/etc/pam.d/cronie", F_OK) == 0 ? "cronie" : "crond";
}

static void read_configuration(struct daemon *cron)
{
    const char *name = unit_name(cron);
    char path[96];
    (void)snprintf(path, sizeof path, "/etc/systemd/system/%s.service", name);
    if (is_same_file(path, "/dev/null")) {
        cron->doubt = "cron runs nothing: its unit is masked";
    }
    const char *const directories[] = {"/usr/lib", "/lib"};
    for (size_t i = 0; i < _Countof(directories) && access(path, F_OK) != 0; i++) {
        (void)snprintf(path, sizeof path, "%s/systemd/system/%s.service", directories[i], name);
    }
    add_words_of_file(cron, path);
    glob_t drop_ins = {0};
    (void)snprintf(path, sizeof path, "/etc/systemd/system/%s.service.d/*.conf", name);
    (void)glob(path, 0, nullptr, &drop_ins);
    for (size_t i = 0; i < drop_ins.gl_pathc; i++) {
        add_words_of_file(cron, drop_ins.gl_pathv[i]);
    }
    globfree(&drop_ins);
    add_words_of_file(cron, cron->kind == DAEMON_DEBIAN ? "/etc/default/cron" : "/etc/sysconfig/crond");
}

static void read_installation(struct daemon *cron)
{
    static const char *const programs[] = {"/usr/sbin/cron", "/usr/sbin/crond", "/usr/bin/crond", "/sbin/crond"};
    const char *found = nullptr;
    for (size_t i = 0; i < _Countof(programs); i++) {
        if (access(programs[i], F_OK) != 0) {
            continue;
        }
        if (found != nullptr && !is_same_file(found, programs[i])) {
            cron->doubt = "can't tell which of two crons counts: start it";
            return;
        }
        found = programs[i];
    }
    if (found == nullptr) {
        cron->doubt = "no cron was found";
    } else if (!identify(cron, found)) {
        cron->doubt = "can't tell what this cron runs: it is neither Debian's nor cronie";
    } else {
        read_configuration(cron);
    }
}

/* Sets cron->path to the PATH that cron gives its jobs. With -P, cronie passes on its own PATH. Ubuntu's cron with -P
 * sets no PATH, so jobs get the one that its PAM session reads from /etc/environment. */
static void choose_path(struct daemon *cron)
{
    bool inherits = daemon_has_flag(cron, 'P');
    if (inherits && cron->kind == DAEMON_DEBIAN) {
        char *text = bytes_read("/etc/environment").base;
        for (char *rest = text, *line; (line = strsep(&rest, "\n")) != nullptr;) {
            const char *name;
            const char *value;
            line += after(line, "export ") != nullptr ? strlen("export ") : 0;
            if (crontab_parse_variable(line, &name, &value) && strcmp(name, "PATH") == 0) {
                (void)snprintf(cron->path, sizeof cron->path, "%s", value);
            }
        }
        free(text);
    }
    if (!inherits || cron->path[0] == 0) {
        (void)snprintf(cron->path, sizeof cron->path, "%s",
                       inherits                      ? SYSTEMD_PATH
                       : cron->kind == DAEMON_CRONIE ? CRONIE_PATH
                                                     : "");
    }
}

void daemon_find(struct daemon *cron)
{
    *cron = (struct daemon){.kind = DAEMON_UNKNOWN};
    glob_t processes = {0};
    (void)glob("/proc/[0-9]*", 0, nullptr, &processes);
    for (size_t i = 0; !cron->is_running && i < processes.gl_pathc; i++) {
        cron->is_running = read_process(cron, processes.gl_pathv[i]);
    }
    globfree(&processes);
    if (!cron->is_running) {
        read_installation(cron);
    }
    choose_path(cron);
    char why[256];
    if (!zone_host_name(cron->has_own_zone, cron->zone, why, sizeof why) ||
        (!zone_is_utc(cron->zone) && !zone_has_file(cron->zone))) {
        cron->zone[0] = 0;
        cron->doubt = "can't tell cron's time zone";
    }
}
