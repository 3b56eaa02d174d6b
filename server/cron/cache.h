/* cache: parsed cron expressions and time zones, in bounded memory. Zone files are read again from time to time, so that an
 * update of tzdata takes effect without a restart. For one thread. */
#ifndef BATON_CRON_CACHE_H
#define BATON_CRON_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"

struct cron_cache;
struct cron; /* shared/time/cron.h */
struct zone; /* shared/time/zone.h */

struct cron_cache *cron_cache_open(void);        /* never NULL */
void cron_cache_close(struct cron_cache *cache); /* NULL is allowed */

/* An expression without a zone prefix, and no "@every" without "from". NULL: `why` says what is wrong. Valid until the next call
 * of this function. */
const struct cron *cron_cache_expression(struct cron_cache *cache, struct slice text, char *why, size_t why_size);

/* NULL: `why` says what is wrong. Valid until the next call of this function or of cron_cache_refresh. */
const struct zone *cron_cache_zone(struct cron_cache *cache, struct slice name, int64_t now_s, char *why,
                                   size_t why_size);

/* Reads at most one zone again, if one is due. Call it often to notice changes in zones that nobody asks for. */
void cron_cache_refresh(struct cron_cache *cache, int64_t now_s);

struct cron_cache_counts {
    uint64_t zone_reads;   /* each takes some system calls */
    uint64_t zone_changes; /* reads that found other rules than the one before, or found a zone that was missing */
};
struct cron_cache_counts cron_cache_count(const struct cron_cache *cache);

#endif
