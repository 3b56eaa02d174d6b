#include "shared/time/zone_file.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shared/time/zone.h"

enum {
    FILE_BYTES_MAX = 64 * 1024,
    SOURCE_BYTES_MAX = 1024 * 1024, /* tzdata.zi has about 110 KiB */
    LINKS_MAX = 8,                  /* in a chain of links; ends a cycle in a damaged tzdata.zi */
};

/* Returns up to `len_max` bytes of the file, followed by a NUL. The caller frees them. Returns NULL if the file can't
 * be read. */
static void *read_file(const char *path, size_t len_max, size_t *len)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return nullptr;
    }
    uint8_t *bytes = malloc(len_max + 1);
    ssize_t part = -1;
    for (*len = 0; bytes != nullptr && (part = read(fd, bytes + *len, len_max - *len)) > 0;) {
        *len += (size_t)part;
    }
    (void)close(fd);
    if (part < 0) {
        free(bytes);
        return nullptr;
    }
    bytes[*len] = 0;
    return bytes;
}

/* Like `read_file`, but also returns NULL for a file that is not a TZif file, such as the text tables in the zoneinfo
 * folder. */
static uint8_t *read_tzif(const char *path, size_t *len)
{
    uint8_t *bytes = read_file(path, FILE_BYTES_MAX, len);
    if (bytes != nullptr && memcmp(bytes, "TZif", *len < 4 ? *len : 4) != 0) {
        free(bytes);
        return nullptr;
    }
    return bytes;
}

/* Changes the letter case of `part`, the last component of `path`, to that of the matching directory entry. */
static void respell_part(char *path, char *part)
{
    part[-1] = 0;
    DIR *directory = opendir(path);
    part[-1] = '/';
    if (directory == nullptr) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(directory)) != nullptr;) {
        if (strcasecmp(entry->d_name, part) == 0) {
            memcpy(part, entry->d_name, strlen(part)); // NOLINT(bugprone-not-null-terminated-result): same length
            break;
        }
    }
    (void)closedir(directory);
}

/* Corrects the letter case of each component of `name` that does not exist as written. `name` points into `path`, at
 * its last components. */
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

/* Returns the value of TZDIR, or NULL if it is unset or empty. */
static const char *given_folder(void)
{
    const char *given = getenv("TZDIR");
    return given != nullptr && given[0] != 0 ? given : nullptr;
}

/* Returns the system's zoneinfo folder, or NULL if there is none. */
static const char *system_folder(void)
{
    static const char *const folders[] = {"/usr/share/zoneinfo", "/etc/zoneinfo" /* NixOS */, "/usr/lib/zoneinfo"};
    for (size_t i = 0; i < _Countof(folders); i++) {
        if (access(folders[i], F_OK) == 0) {
            return folders[i];
        }
    }
    return nullptr;
}

static const char *zones_folder(void)
{
    return given_folder() != nullptr ? given_folder() : system_folder();
}

static bool find_path(const char *name, char path[PATH_MAX])
{
    const char *folder = zones_folder();
    if (folder == nullptr || realpath(folder, path) == nullptr || strlen(path) + 1 + strlen(name) >= PATH_MAX) {
        return false;
    }
    char *end = stpcpy(path + strlen(path), "/");
    memcpy(end, name, strlen(name) + 1);
    respell(path, end);
    return true;
}

/* If the folder's tzdata.zi has a line "L TARGET NAME" for `name`, in any letter case, replaces `name` by TARGET. */
static bool follow_link(char name[ZONE_NAME_BYTES])
{
    char path[PATH_MAX];
    size_t len = 0;
    char *source = find_path("tzdata.zi", path) ? read_file(path, SOURCE_BYTES_MAX, &len) : nullptr;
    size_t name_len = strlen(name);
    bool is_found = false;
    for (const char *target = source; !is_found && target != nullptr && (target = strstr(target, "\nL ")) != nullptr;) {
        target += strlen("\nL ");
        size_t target_len = strcspn(target, " \n");
        const char *link = target + target_len + 1;
        is_found = target_len < ZONE_NAME_BYTES && target[target_len] == ' ' &&
                   strncasecmp(link, name, name_len) == 0 && link[name_len] == '\n';
        if (is_found) {
            (void)snprintf(name, ZONE_NAME_BYTES, "%.*s", (int)target_len, target);
        }
    }
    free(source);
    return is_found;
}

/* Finds the file with the rules of the zone `name`: its own, or else that of the zone to which tzdata.zi links it.
 * Some systems, such as Debian 13, install no files for old names like US/Eastern, but other hosts still have those. */
static bool find_rules(const char *name, char path[PATH_MAX])
{
    char current[ZONE_NAME_BYTES];
    if (strlen(name) >= sizeof current) {
        return false;
    }
    memcpy(current, name, strlen(name) + 1);
    for (int n_links = 0; !find_path(current, path) || access(path, F_OK) != 0; n_links++) {
        if (n_links == LINKS_MAX || !follow_link(current)) {
            return false;
        }
    }
    return true;
}

bool zone_has_file(const char *name)
{
    char path[PATH_MAX];
    return find_path(name, path) && access(path, F_OK) == 0;
}

bool zone_stat(const char *name, struct stat *status)
{
    char path[PATH_MAX];
    return find_rules(name, path) && stat(path, status) == 0;
}

uint8_t *zone_file_read(const char *name, struct tzif *tzif, char *why, size_t why_size)
{
    bool is_given = given_folder() != nullptr;
    char path[PATH_MAX];
    size_t len = 0;
    uint8_t *bytes = find_rules(name, path) ? read_tzif(path, &len) : nullptr;
    if (bytes != nullptr && tzif_parse(bytes, len, tzif)) {
        return bytes;
    }
    if (bytes != nullptr) {
        (void)snprintf(why, why_size, "the zone file %.150s is truncated or damaged: reinstall tzdata", path);
    } else if (is_given || zone_has_file("Etc/UTC")) {
        (void)snprintf(why, why_size, "there is no time zone \"%s\" in %.120s/%s", name, zones_folder(),
                       is_given ? " (TZDIR)" : "");
    } else {
        (void)snprintf(why, why_size,
                       "the time zone \"%s\" can't be looked up: install the package tzdata, or set TZDIR", name);
    }
    free(bytes);
    return nullptr;
}

uint8_t *zone_file_read_path(const char *path, struct tzif *tzif)
{
    size_t len = 0;
    uint8_t *bytes = read_tzif(path, &len);
    if (bytes != nullptr && !tzif_parse(bytes, len, tzif)) {
        free(bytes);
        return nullptr;
    }
    return bytes;
}

bool zone_file_respell(char *name)
{
    char path[PATH_MAX];
    struct tzif tzif;
    uint8_t *bytes = find_path(name, path) ? zone_file_read_path(path, &tzif) : nullptr;
    if (bytes == nullptr) {
        return false;
    }
    free(bytes);
    size_t len = strlen(name);
    memcpy(name, path + strlen(path) - len, len + 1);
    return true;
}
