#include "time/zone.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "time/zone_file.h"

enum { DAY_S = 86400, MINUTE_S = 60 };

/* Without right/…, whose clocks count leap seconds: Unix time doesn't. */
static bool is_name(const char *name)
{
    return strncasecmp(name, "right/", 6) != 0 && name[0] != 0 && strlen(name) < ZONE_NAME_BYTES &&
           strchr("./", name[0]) == NULL && strstr(name, "..") == NULL &&
           name[strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+-/")] == 0;
}

static int64_t offset_at(int64_t at_s)
{
    time_t at = (time_t)at_s;
    struct tm local;
    return localtime_r(&at, &local) != NULL ? local.tm_gmtoff : 0;
}

/* The minute between two instants at which the offset becomes that of the later one. */
static int64_t change_between(int64_t before_s, int64_t after_s, int64_t offset_after_s)
{
    while (after_s - before_s > MINUTE_S) {
        int64_t middle_s = before_s + (after_s - before_s) / 2 / MINUTE_S * MINUTE_S;
        if (offset_at(middle_s) == offset_after_s) {
            after_s = middle_s;
        } else {
            before_s = middle_s;
        }
    }
    return after_s;
}

static void span_add(struct zone *zone, int64_t from_s, int64_t offset_s)
{
    int64_t shown_s = from_s + offset_s;
    if (zone->count > 0) {
        const struct zone_span *last = &zone->spans[zone->count - 1];
        int64_t last_end_s = from_s + last->offset_s;
        shown_s = last_end_s > last->shown_s ? last_end_s : last->shown_s;
    }
    zone->spans[zone->count++] = (struct zone_span){from_s, offset_s, shown_s};
}

/* With TZ set. Looks once a day: no zone changes twice within one. */
static void spans_find(struct zone *zone)
{
    int64_t at_s = zone->made_s / DAY_S * DAY_S - (int64_t)ZONE_BACK_DAYS * DAY_S;
    int64_t last_s = at_s + (int64_t)(ZONE_BACK_DAYS + ZONE_AHEAD_DAYS) * DAY_S;
    span_add(zone, at_s, offset_at(at_s));
    for (; at_s < last_s; at_s += DAY_S) {
        int64_t offset_s = offset_at(at_s + DAY_S);
        if (offset_s != zone->spans[zone->count - 1].offset_s) {
            if (zone->count == ZONE_SPANS) {
                break;
            }
            span_add(zone, change_between(at_s, at_s + DAY_S, offset_s), offset_s);
        }
    }
    zone->end_s = at_s;
}

/* TZ as it was: the jobs inherit it. */
static void spans_find_in(struct zone *zone, const char *path)
{
    const char *given = getenv("TZ");
    char *before = given != NULL ? strdup(given) : NULL;
    char value[PATH_MAX + 1];
    (void)snprintf(value, sizeof value, ":%s", path);
    (void)setenv("TZ", value, 1);
    tzset();
    spans_find(zone);
    if (before != NULL) {
        (void)setenv("TZ", before, 1);
    } else {
        (void)unsetenv("TZ");
    }
    tzset();
    free(before);
}

bool zone_make(struct zone *zone, const char *name, int64_t now_s, char *why, size_t why_size)
{
    *zone = (struct zone){.made_s = now_s};
    if (!is_name(name)) {
        (void)snprintf(why, why_size, "\"%.100s\" is no name of a time zone, such as Europe/Berlin", name);
        return false;
    }
    memcpy(zone->name, name, strlen(name) + 1);
    if (strcasecmp(name, "UTC") == 0) {
        span_add(zone, now_s - (int64_t)ZONE_BACK_DAYS * DAY_S, 0);
        zone->end_s = now_s + (int64_t)ZONE_AHEAD_DAYS * DAY_S;
        return true;
    }
    char path[PATH_MAX];
    if (!zone_file_find(name, path, why, why_size)) {
        return false;
    }
    spans_find_in(zone, path);
    return true;
}

int64_t zone_offset(const struct zone *zone, int64_t at_s)
{
    int i = zone->count - 1;
    while (i > 0 && zone->spans[i].from_s > at_s) {
        i--;
    }
    return zone->spans[i].offset_s;
}
