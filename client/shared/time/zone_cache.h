/* zone_cache: the time zones of many timetables, each read once. Timetables point to them, so new rules replace the old ones in
 * place. Not thread-safe. */
#ifndef BATON_SHARED_TIME_ZONE_CACHE_H
#define BATON_SHARED_TIME_ZONE_CACHE_H

#include "shared/time/zone.h"

/* Zeroed, it is empty. */
struct zone_cache {
    struct zone_cache_entry *newest;
};

/* The zone lives as long as the cache. NULL: `why` is a sentence's end. */
const struct zone *zone_cache_get(struct zone_cache *cache, const char *name, int64_t now_s, char *why,
                                  size_t why_size);

/* Updates each zone in place if its file has changed or its table is a day old. It looks once per value of `now_s`, with
 * one stat for an unchanged zone. A zone whose file is missing or damaged keeps its rules. */
void zone_cache_refresh(struct zone_cache *cache, int64_t now_s);

/* Gives `to` the rules of each zone of `from`, in place if it has that zone. So another thread can refresh a copy. */
void zone_cache_copy(struct zone_cache *to, const struct zone_cache *from);

void zone_cache_close(struct zone_cache *cache);

#endif
