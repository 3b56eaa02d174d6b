/* zone_rules: compares time zone rules and firings between nodes whose tzdata may differ. */
#include "cron/zone_rules.h"

#include <string.h>

#include "base/checksum.h"
#include "cron/definition.h"
#include "shared/time/timetable.h"
#include "shared/time/zone.h"

#define COVERED_S (367 * INT64_C(86400))

static uint64_t digest_add(uint64_t digest, int64_t from_s, int64_t offset_s)
{
    uint8_t bytes[24];
    bytes_put_u64(bytes, digest);
    bytes_put_u64(bytes + 8, (uint64_t)from_s);
    bytes_put_u64(bytes + 16, (uint64_t)offset_s);
    return checksum_64(bytes, sizeof bytes);
}

uint64_t zone_rules_digest(const struct zone *zone, int64_t from_s)
{
    if (zone == nullptr) {
        return 0;
    }
    int64_t until_s = from_s + COVERED_S;
    uint64_t digest = digest_add(0, from_s, zone_offset(zone, from_s));
    for (int i = zone_span_at(zone, from_s) + 1; i < zone->count && zone->spans[i].from_s < until_s; i++) {
        digest = digest_add(digest, zone->spans[i].from_s, zone->spans[i].offset_s);
    }
    return digest | 1;
}

int64_t zone_rules_local_s(const struct timetable *timetable, int64_t instant_s)
{
    if (!timetable_has_fixed_times(timetable, instant_s) || strcmp(timetable->zone->name, "UTC") == 0) {
        return 0;
    }
    const struct zone_span *span = &timetable->zone->spans[zone_span_at(timetable->zone, instant_s)];
    int64_t local_s = instant_s + span->offset_s;
    if (instant_s != span->from_s) {
        return local_s;
    }
    /* A firing exactly at a clock change may stand for a local time that the change skipped. To find that time,
     * evaluate the expressions with fixed times in a zone without clock changes. */
    struct zone utc;
    char why[CRON_WHY_BYTES];
    CHECK(zone_make(&utc, "UTC", local_s, why, sizeof why));
    struct timetable parts[TIMETABLE_PARTS];
    size_t count = timetable_split(timetable, parts);
    int64_t matched_s = 0;
    for (size_t i = 0; i < count; i++) {
        int64_t found_s;
        parts[i].zone = &utc;
        if (!parts[i].cron.follows_clock && timetable_previous(&parts[i], local_s, &found_s) && found_s > matched_s) {
            matched_s = found_s;
        }
    }
    return matched_s;
}
