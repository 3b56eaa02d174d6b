/* cache: a bounded cache of parsed cron expressions and time zones. The modules service and replica/timetables each own
 * one, and pass it to the functions of definition.h. A cached zone is due to be reread after a minute, or after 5 s if
 * it was missing, so that an update of tzdata takes effect without a restart. A cache is not thread-safe. */
#ifndef BATON_CRON_CACHE_H
#define BATON_CRON_CACHE_H

#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"

struct cron_cache;
struct timetable; /* shared/time/timetable.h */
struct zone;      /* shared/time/zone.h */

struct cron_cache *cron_cache_open(void);        /* never NULL */
void cron_cache_close(struct cron_cache *cache); /* NULL is allowed */

/* Returns the parsed expression or list, without a zone. The result and its copies are valid until the next call of
 * this function. `text` must not have a zone prefix. On failure it returns NULL, and `why` says what is wrong. */
const struct timetable *cron_cache_expression(struct cron_cache *cache, struct slice text, char *why, size_t why_size);

/* Returns the zone, valid until the next call of this function or of cron_cache_refresh. On failure it returns NULL,
 * and `why` says what is wrong. */
const struct zone *cron_cache_zone(struct cron_cache *cache, struct slice name, int64_t now_s, char *why,
                                   size_t why_size);

/* Rereads at most one zone, if one is due. Call it regularly, to notice changes in zones that are not being looked
 * up. */
void cron_cache_refresh(struct cron_cache *cache, int64_t now_s);

struct cron_cache_counts {
    uint64_t zone_reads;   /* reads of zone files; each takes some system calls */
    uint64_t zone_changes; /* reads that found changed rules, or a zone that had been missing */
};
struct cron_cache_counts cron_cache_count(const struct cron_cache *cache);

#endif
