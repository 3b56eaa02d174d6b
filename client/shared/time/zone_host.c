/* Finds the name of this host's time zone. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "shared/time/zone.h"
#include "shared/time/zone_file.h"

#define LOCALTIME "/etc/localtime"

/* Returns the zone's name in `path`, which is the part after "zoneinfo/" or "zoneinfo/posix/", or NULL if there is
 * none. */
static const char *name_in_path(const char *path)
{
    const char *name = strstr(path, "zoneinfo/");
    if (name == nullptr) {
        return nullptr;
    }
    name += strlen("zoneinfo/");
    return strncmp(name, "posix/", strlen("posix/")) == 0 ? name + strlen("posix/") : name;
}

static bool keep(const char *found, char name[ZONE_NAME_BYTES])
{
    if (found == nullptr || found[0] == 0 || strlen(found) >= ZONE_NAME_BYTES) {
        return false;
    }
    /* Use one spelling of UTC, so that hosts with different spellings don't declare different timetables. */
    bool is_utc = strcmp(found, "Etc/UTC") == 0 || strcmp(found, "UTC0") == 0;
    (void)snprintf(name, ZONE_NAME_BYTES, "%s", is_utc ? "UTC" : found);
    return true;
}

/* Whether the zone `name` has other offsets in the coming year than the zone file at `path`. That happens in
 * containers: cp or a bind mount replaces the content of /etc/localtime, but the link still points to Etc/UTC, and
 * /etc/timezone is unchanged. */
static bool is_stale(const char *name, const char *path)
{
    const int64_t week_s = 604800;
    const int64_t now_s = time(nullptr);
    struct zone named;
    struct tzif used;
    char why[256];
    uint8_t *bytes = zone_make(&named, name, now_s, why, sizeof why) ? zone_file_read_path(path, &used) : nullptr;
    bool differs = false;
    for (int64_t at_s = now_s; bytes != nullptr && !differs && at_s <= now_s + 52 * week_s; at_s += week_s) {
        int64_t until_s;
        differs = tzif_offset(&used, at_s, &until_s) != zone_offset(&named, at_s);
    }
    free(bytes);
    return differs;
}

static bool keep_for(const char *path, const char *found, char name[ZONE_NAME_BYTES])
{
    return keep(found, name) && !is_stale(name, path);
}

/* Derives a zone's name from `path`, else from the target of the link at `path`, else from the fully resolved path. The
 * link's direct target is preferred because it has the name that the administrator chose. */
static bool name_of_file(const char *path, char name[ZONE_NAME_BYTES])
{
    char target[PATH_MAX] = "";
    return keep_for(path, name_in_path(path), name) ||
           (readlink(path, target, sizeof target - 1) > 0 && keep_for(path, name_in_path(target), name)) ||
           (realpath(path, target) != nullptr && keep_for(path, name_in_path(target), name));
}

static bool name_in_etc_timezone(char name[ZONE_NAME_BYTES])
{
    char line[ZONE_NAME_BYTES + 2] = "";
    FILE *file = fopen("/etc/timezone", "re");
    if (file == nullptr) {
        return false;
    }
    bool is_read = fgets(line, sizeof line, file) != nullptr;
    (void)fclose(file);
    line[strcspn(line, " \t\r\n")] = 0;
    return is_read && keep_for(LOCALTIME, line, name);
}

static bool name_of_system(char name[ZONE_NAME_BYTES], char *why, size_t why_size)
{
    if (access(LOCALTIME, F_OK) != 0) {
        return keep("UTC", name); /* the C library also falls back to UTC */
    }
    if (name_of_file(LOCALTIME, name) || name_in_etc_timezone(name) || keep_for(LOCALTIME, "UTC", name)) {
        return true;
    }
    (void)snprintf(why, why_size,
                   "this host's time zone has no name: neither the link " LOCALTIME " nor /etc/timezone names "
                   "the zone that is in use");
    return false;
}

bool zone_host_name(bool obeys_tz, char name[ZONE_NAME_BYTES], char *why, size_t why_size)
{
    const char *tz = obeys_tz ? getenv("TZ") : nullptr;
    tz = tz != nullptr && tz[0] == ':' ? tz + 1 : tz;
    if (tz == nullptr || strcmp(tz, LOCALTIME) == 0) {
        return name_of_system(name, why, why_size);
    }
    if (tz[0] == '/' ? name_of_file(tz, name) : keep(tz[0] == 0 ? "UTC" : tz, name)) {
        return true;
    }
    (void)snprintf(why, why_size, "TZ=%.100s doesn't name a time zone, such as Europe/Berlin", tz);
    return false;
}
