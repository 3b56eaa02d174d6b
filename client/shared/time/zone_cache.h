/* zone_cache: holds the time zones of many timetables, so that each zone is read once. Timetables point to the cached
 * zones, so a refresh overwrites a zone in place. Not thread-safe. */
#ifndef BATON_SHARED_TIME_ZONE_CACHE_H
#define BATON_SHARED_TIME_ZONE_CACHE_H

#include "shared/time/zone.h"

/* A zeroed struct is an empty cache. */
struct zone_cache {
    struct zone_cache_entry *newest;
};

/* Returns the zone `name`, and loads it if it is not cached yet. The zone lives as long as the cache. On failure,
 * returns NULL and writes the reason to `why`, as `zone_make` does. */
const struct zone *zone_cache_get(struct zone_cache *cache, const char *name, int64_t now_s, char *why,
                                  size_t why_size);

/* Updates each zone in place if its file has changed or its table of UTC offsets is over a day old. Each zone is
 * checked at most once per value of `now_s`, which costs one `stat` if it is unchanged. A zone whose file is missing or
 * damaged keeps its rules. */
void zone_cache_refresh(struct zone_cache *cache, int64_t now_s);

/* Copies every zone of `from` to `to`, except new ones for which there is no memory. A zone that `to` already has is
 * overwritten in place. This lets another thread refresh a copy of a cache, which is then copied back. */
void zone_cache_copy(struct zone_cache *to, const struct zone_cache *from);

void zone_cache_close(struct zone_cache *cache);

#endif
