#include "shared/time/tz_variable.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "shared/time/zone.h"
#include "shared/time/zone_file.h"
#include "shared/time/zone_rule.h"

/* Returns the value of TZ without its optional leading colon, or "" if TZ is unset. */
static const char *tz_value(void)
{
    const char *tz = getenv("TZ");
    if (tz == nullptr) {
        return "";
    }
    return tz[0] == ':' ? tz + 1 : tz;
}

/* Whether `tz` is one of the names of UTC. These work without a zone file, because the C library falls back to UTC. */
static bool is_name_of_utc(const char *tz)
{
    static const char *const names[] = {"UTC", "GMT", "UCT", "Universal", "Zulu"};
    const char *name = strncasecmp(tz, "Etc/", strlen("Etc/")) == 0 ? tz + strlen("Etc/") : tz;
    for (size_t i = 0; i < _Countof(names); i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether `tz` is a POSIX TZ rule. Unlike the rule in a zone file, TZ may omit the days of the clock changes, as
 * "EST5EDT" does, so the rule is also tried with days appended. */
static bool is_posix_rule(const char *tz)
{
    struct zone_rule rule;
    char with_days[256];
    (void)snprintf(with_days, sizeof with_days, "%.200s,M3.2.0,M11.1.0", tz);
    return zone_rule_parse(tz, &rule) || zone_rule_parse(with_days, &rule);
}

/* Whether `tz` names a valid zone file. Like the C library, this searches only one folder, and letter case matters. */
static bool is_zone_file(const char *tz)
{
    const char *folder = getenv("TZDIR");
    if (folder == nullptr || folder[0] == 0) {
        folder = "/usr/share/zoneinfo";
    }
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", folder, tz);
    struct tzif tzif;
    uint8_t *bytes = zone_file_read_path(tz[0] == '/' ? tz : path, &tzif);
    bool is_read = bytes != nullptr;
    free(bytes);
    return is_read;
}

bool tz_variable_is_valid(void)
{
    const char *tz = tz_value();
    /* TZ=/etc/localtime is valid even if that file is missing, because such a host uses UTC. */
    bool is_default = tz[0] == 0 || strcmp(tz, "/etc/localtime") == 0;
    return is_default || is_name_of_utc(tz) || is_posix_rule(tz) || is_zone_file(tz);
}

void tz_variable_explain(char *text, size_t size)
{
    const char *tz = tz_value();
    char name[ZONE_NAME_BYTES];
    (void)snprintf(name, sizeof name, "%s", tz);
    if (zone_file_respell(name) && strcmp(name, tz) != 0) {
        (void)snprintf(text, size, "TZ=%.100s names no time zone: write TZ=%s", tz, name);
    } else if (zone_has_file("Etc/UTC")) {
        (void)snprintf(text, size, "TZ=%.100s names no time zone: use a name such as Europe/Berlin", tz);
    } else {
        (void)snprintf(text, size, "TZ=%.100s can't be looked up: install the package tzdata, or set TZDIR", tz);
    }
}
