#include "time/zone_file.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- the format, RFC 8536 ---- */

enum { HEADER_BYTES = 44, VERSION_AT = 4, COUNTS_AT = 20, COUNTS = 6 };
enum tzif_state { TZIF_ABSENT, TZIF_DAMAGED, TZIF_WHOLE };

/* The end of the header at `offset` and of its data block; 0: there is no whole header. */
static int64_t block_end(int fd, int64_t offset, int time_bytes)
{
    uint8_t header[HEADER_BYTES];
    if (pread(fd, header, sizeof header, (off_t)offset) != HEADER_BYTES || memcmp(header, "TZif", 4) != 0) {
        return 0;
    }
    /* UT indicators, standard-time indicators, leap seconds, transitions, types, characters */
    const int item_bytes[COUNTS] = {1, 1, time_bytes + 4, time_bytes + 1, 6, 1};
    int64_t end = offset + HEADER_BYTES;
    for (size_t i = 0; i < COUNTS; i++) {
        const uint8_t *count = header + COUNTS_AT + 4 * i;
        end += ((int64_t)count[0] << 24 | count[1] << 16 | count[2] << 8 | count[3]) * item_bytes[i];
    }
    return end;
}

/* From version 2 on, a second block follows, and then the rule for future years between two newlines. */
static bool is_whole(int fd, char version)
{
    struct stat file;
    int64_t end = block_end(fd, 0, 4);
    if (end == 0 || fstat(fd, &file) != 0 || end > file.st_size) {
        return false;
    }
    if (version == 0) {
        return true;
    }
    char last;
    end = block_end(fd, end, 8);
    return end != 0 && end + 2 <= file.st_size && pread(fd, &last, 1, file.st_size - 1) == 1 && last == '\n';
}

static enum tzif_state tzif_check(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return TZIF_ABSENT;
    }
    char start[VERSION_AT + 1] = {0};
    ssize_t len = read(fd, start, sizeof start);
    enum tzif_state state = TZIF_ABSENT;
    if (len >= 0 && memcmp(start, "TZif", len < 4 ? (size_t)len : 4) == 0) {
        state = is_whole(fd, start[VERSION_AT]) ? TZIF_WHOLE : TZIF_DAMAGED;
    }
    (void)close(fd);
    return state;
}

/* ---- the name ---- */

/* Gives `part`, the last part of `path`, the letter case of its directory entry. */
static void respell_part(char *path, char *part)
{
    part[-1] = 0;
    DIR *directory = opendir(path);
    part[-1] = '/';
    if (directory == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (strcasecmp(entry->d_name, part) == 0) {
            memcpy(part, entry->d_name, strlen(part)); // NOLINT(bugprone-not-null-terminated-result): same length
            break;
        }
    }
    (void)closedir(directory);
}

/* `name` is the end of `path`. */
static void respell(char *path, char *name)
{
    while (*name != 0) {
        char *end = name + strcspn(name, "/");
        char separator = *end;
        *end = 0;
        if (access(path, F_OK) != 0) {
            respell_part(path, name);
        }
        *end = separator;
        name = separator != 0 ? end + 1 : end;
    }
}

bool zone_file_find(const char *name, char path[PATH_MAX], char *why, size_t why_size)
{
    const char *given = getenv("TZDIR");
    bool is_given = given != NULL && given[0] != 0;
    const char *folder = is_given ? given : "/usr/share/zoneinfo";
    enum tzif_state state = TZIF_ABSENT;
    if (realpath(folder, path) != NULL && strlen(path) + 1 + strlen(name) < PATH_MAX) {
        char *end = stpcpy(path + strlen(path), "/");
        memcpy(end, name, strlen(name) + 1);
        respell(path, end);
        state = tzif_check(path);
    }
    if (state == TZIF_WHOLE) {
        return true;
    }
    if (state == TZIF_DAMAGED) {
        (void)snprintf(why, why_size, "the zone file %.150s is truncated or damaged: reinstall tzdata", path);
    } else if (is_given || access("/usr/share/zoneinfo/Etc/UTC", R_OK) == 0) {
        (void)snprintf(why, why_size, "there is no time zone \"%s\" in %.120s/%s", name, folder,
                       is_given ? " (TZDIR)" : "");
    } else {
        (void)snprintf(why, why_size, "the time zone \"%s\" can't be looked up: install the package tzdata", name);
    }
    return false;
}
