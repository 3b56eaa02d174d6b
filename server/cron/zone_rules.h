/* zone_rules: pure functions that let nodes with different tzdata versions work together. replica/timetables uses them
 * to detect that members disagree about a zone, and to recognize the same firing under both sets of rules. */
#ifndef BATON_CRON_ZONE_RULES_H
#define BATON_CRON_ZONE_RULES_H

#include <stdint.h>

struct timetable; /* shared/time/timetable.h */
struct zone;      /* shared/time/zone.h */

/* Returns a hash of the zone's UTC offsets in the 367 days from `from_s`. It is 0 only if `zone` is NULL, which stands
 * for a zone that this node lacks. */
uint64_t zone_rules_digest(const struct zone *zone, int64_t from_s);

/* Returns the local time that the expression matched for the firing at `instant_s`, in seconds counted like Unix time.
 * Returns 0 if the zone's rules cannot move that firing, because the timetable is in UTC, or the firing comes from an
 * interval rather than from a fixed time of day. */
int64_t zone_rules_local_s(const struct timetable *timetable, int64_t instant_s);

#endif
