/* Builds and searches a time zone's table of spans. A span is a stretch of time in which the UTC offset is constant. */
#include "shared/time/zone.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "shared/time/zone_file.h"

enum { DAY_S = 86400 };

/* Whether `name` is acceptable as a zone's name. The zones below right/ are rejected, because they count leap seconds
 * and Unix time doesn't. */
static bool is_name(const char *name)
{
    return strncasecmp(name, "right/", 6) != 0 && name[0] != 0 && strlen(name) < ZONE_NAME_BYTES &&
           strchr("./", name[0]) == nullptr && strstr(name, "..") == nullptr &&
           name[strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+-/")] == 0;
}

bool zone_is_utc(const char *name)
{
    return strcasecmp(name, "UTC") == 0 || strcasecmp(name, "Etc/UTC") == 0;
}

bool zone_names_match(const char *a, const char *b)
{
    return strcasecmp(a, b) == 0 || (zone_is_utc(a) && zone_is_utc(b));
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

/* Fills `zone->spans` from `at_s` to `zone->end_s`. If the array becomes full, `zone->end_s` is moved back to where the
 * spans end. */
static void spans_find(struct zone *zone, const struct tzif *tzif, int64_t at_s)
{
    while (at_s < zone->end_s) {
        int64_t until_s;
        int64_t offset_s = tzif_offset(tzif, at_s, &until_s);
        if (zone->count == ZONE_SPANS) {
            zone->end_s = at_s;
        } else if (zone->count == 0 || offset_s != zone->spans[zone->count - 1].offset_s) {
            span_add(zone, at_s, offset_s);
        }
        at_s = until_s;
    }
}

static void past_spans_find(struct zone *zone, const struct tzif *tzif, int64_t end_s)
{
    for (int64_t at_s = 0; at_s < end_s && zone->past_count < ZONE_PAST_SPANS;) {
        int64_t until_s;
        int64_t offset_s = tzif_offset(tzif, at_s, &until_s);
        at_s = MIN(until_s, end_s);
        if (zone->past_count == 0 || offset_s != zone->past[zone->past_count - 1].offset_s) {
            zone->past_count++;
        }
        zone->past[zone->past_count - 1] = (struct zone_past_span){(uint32_t)at_s, (int32_t)offset_s};
    }
}

bool zone_make(struct zone *zone, const char *name, int64_t now_s, char *why, size_t why_size)
{
    *zone = (struct zone){.made_s = now_s, .end_s = now_s + (int64_t)ZONE_REACH_DAYS * DAY_S};
    if (!is_name(name)) {
        (void)snprintf(why, why_size, "\"%.100s\" is no name of a time zone, such as Europe/Berlin", name);
        return false;
    }
    /* The name stays as given. A job's definition includes it, and must not differ between versions of baton. */
    memcpy(zone->name, name, strlen(name) + 1);
    int64_t from_s = now_s - (int64_t)ZONE_REACH_DAYS * DAY_S;
    if (zone_is_utc(name)) {
        span_add(zone, from_s, 0);
        return true;
    }
    struct tzif tzif;
    uint8_t *bytes = zone_file_read(name, &tzif, why, why_size);
    if (bytes == nullptr) {
        return false;
    }
    past_spans_find(zone, &tzif, MIN(from_s, UINT32_MAX));
    spans_find(zone, &tzif, from_s);
    free(bytes);
    return true;
}

int zone_span_at(const struct zone *zone, int64_t at_s)
{
    int first = 0;
    for (int end = zone->count; end - first > 1;) {
        int middle = (first + end) / 2;
        if (zone->spans[middle].from_s <= at_s) {
            first = middle;
        } else {
            end = middle;
        }
    }
    return first;
}

int64_t zone_offset(const struct zone *zone, int64_t at_s)
{
    return zone->spans[zone_span_at(zone, at_s)].offset_s;
}

int64_t zone_instant(const struct zone *zone, int64_t local_s)
{
    int64_t begin_s = INT64_MIN;
    for (const struct zone_past_span *span = zone->past; span < zone->past + zone->past_count; span++) {
        if (local_s - span->offset_s < span->end_s) {
            return MAX(local_s - span->offset_s, begin_s);
        }
        begin_s = span->end_s;
    }
    int i = 0;
    for (; i + 1 < zone->count && local_s - zone->spans[i].offset_s >= zone->spans[i + 1].from_s; i++) {
        begin_s = zone->spans[i + 1].from_s;
    }
    return MAX(local_s - zone->spans[i].offset_s, begin_s);
}
