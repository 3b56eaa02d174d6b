#include "cron/cache.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/hash_table.h"
#include "base/list.h"
#include "cron/definition.h"
#include "shared/time/timetable.h"
#include "shared/time/zone.h"

enum {
    EXPRESSIONS = 256, /* direct-mapped: a collision costs one more parse */
    ZONES = 1024,      /* tzdata has about 600 names */
    ZONE_LIFE_S = 60,
    MISSING_ZONE_LIFE_S = 5,
};

struct cached_expression {
    size_t len; /* 0: unused */
    char text[LIMIT_CRON_BYTES + 1];
    struct timetable timetable; /* without a zone; a list borrows `text` */
};

struct cached_zone {
    struct hashed_link by_name;
    struct chain_link by_age;
    char name[ZONE_NAME_BYTES];
    int64_t read_s;
    bool exists;
    union {
        struct zone zone;
        char why[CRON_WHY_BYTES];
    };
};

struct cron_cache {
    struct cached_expression expressions[EXPRESSIONS];
    struct hashed by_name;
    struct chain by_age; /* the zones, least recently read first */
    struct cron_cache_counts counts;
};

struct cron_cache *cron_cache_open(void)
{
    struct cron_cache *cache = calloc(1, sizeof *cache);
    CHECK(cache != nullptr);
    return cache;
}

static struct cached_zone *oldest_zone(const struct cron_cache *cache)
{
    return cache->by_age.first == nullptr ? nullptr : OWNER_OF(cache->by_age.first, struct cached_zone, by_age);
}

static void zone_free(struct cron_cache *cache, struct cached_zone *cached)
{
    chain_remove(&cached->by_age);
    hashed_remove(&cache->by_name, &cached->by_name);
    free(cached);
}

void cron_cache_close(struct cron_cache *cache)
{
    if (cache == nullptr) {
        return;
    }
    for (struct cached_zone *cached; (cached = oldest_zone(cache)) != nullptr;) {
        zone_free(cache, cached);
    }
    hashed_close(&cache->by_name);
    free(cache);
}

struct cron_cache_counts cron_cache_count(const struct cron_cache *cache)
{
    return cache->counts;
}

/* ---- expressions ---- */

const struct timetable *cron_cache_expression(struct cron_cache *cache, struct slice text, char *why, size_t why_size)
{
    if (text.len == 0 || text.len > LIMIT_CRON_BYTES || memchr(text.base, 0, text.len) != nullptr) {
        (void)snprintf(why, why_size, "an expression is 1 to %u bytes of text", LIMIT_CRON_BYTES);
        return nullptr;
    }
    struct cached_expression *cached = &cache->expressions[checksum_64(text.base, text.len) % EXPRESSIONS];
    if (cached->len != text.len || memcmp(cached->text, text.base, text.len) != 0) {
        memcpy(cached->text, text.base, text.len);
        cached->text[text.len] = 0;
        char no_zone[ZONE_NAME_BYTES];
        cached->len = timetable_parse(cached->text, &cached->timetable, no_zone, why, why_size) ? text.len : 0;
    }
    return cached->len != 0 ? &cached->timetable : nullptr;
}

/* ---- zones ---- */

/* Whether `other` has the same UTC offsets as `zone` at, and just before, each clock change of `zone` within the period
 * that both cover. */
static bool has_changes_of(const struct zone *other, const struct zone *zone)
{
    for (int i = 1; i < zone->count; i++) {
        int64_t at_s = zone->spans[i].from_s;
        if (at_s > other->spans[0].from_s && at_s < other->end_s &&
            (zone_offset(other, at_s) != zone->spans[i].offset_s ||
             zone_offset(other, at_s - 1) != zone->spans[i - 1].offset_s)) {
            return false;
        }
    }
    return true;
}

static bool has_same_rules(const struct zone *before, const struct zone *after)
{
    return zone_offset(before, after->made_s) == zone_offset(after, after->made_s) && has_changes_of(before, after) &&
           has_changes_of(after, before);
}

/* Reads or rereads a zone's file. If a reread fails, the zone keeps its previous rules, because files are briefly
 * missing while tzdata is updated. */
static void zone_read(struct cron_cache *cache, struct cached_zone *cached, int64_t now_s)
{
    struct zone zone;
    char why[CRON_WHY_BYTES];
    bool is_first = cached->by_age.chain == nullptr;
    cache->counts.zone_reads++;
    if (zone_make(&zone, cached->name, now_s, why, sizeof why)) {
        cache->counts.zone_changes += !is_first && !(cached->exists && has_same_rules(&cached->zone, &zone));
        cached->zone = zone;
        cached->exists = true;
    } else if (!cached->exists) {
        memcpy(cached->why, why, sizeof why);
    }
    cached->read_s = now_s;
    chain_remove(&cached->by_age);
    chain_append(&cache->by_age, &cached->by_age);
}

static bool is_due(const struct cached_zone *cached, int64_t now_s)
{
    return llabs(now_s - cached->read_s) >= (cached->exists ? ZONE_LIFE_S : MISSING_ZONE_LIFE_S);
}

static struct cached_zone *zone_find(const struct cron_cache *cache, struct slice name, uint64_t hash)
{
    for (struct hashed_link *link = hashed_first(&cache->by_name, hash); link != nullptr; link = hashed_next(link)) {
        struct cached_zone *cached = OWNER_OF(link, struct cached_zone, by_name);
        if (slice_equal(slice_of(cached->name), name)) {
            return cached;
        }
    }
    return nullptr;
}

static struct cached_zone *zone_add(struct cron_cache *cache, struct slice name, uint64_t hash)
{
    if (cache->by_age.n == ZONES) {
        zone_free(cache, oldest_zone(cache));
    }
    struct cached_zone *cached = calloc(1, sizeof *cached);
    CHECK(cached != nullptr);
    memcpy(cached->name, name.base, name.len);
    hashed_put(&cache->by_name, &cached->by_name, hash);
    return cached;
}

const struct zone *cron_cache_zone(struct cron_cache *cache, struct slice name, int64_t now_s, char *why,
                                   size_t why_size)
{
    if (name.len == 0 || name.len >= ZONE_NAME_BYTES || memchr(name.base, 0, name.len) != nullptr) {
        (void)snprintf(why, why_size, "a time zone has a name of 1 to %d bytes, such as Europe/Berlin",
                       ZONE_NAME_BYTES - 1);
        return nullptr;
    }
    uint64_t hash = checksum_64(name.base, name.len);
    struct cached_zone *cached = zone_find(cache, name, hash);
    if (cached == nullptr || is_due(cached, now_s)) {
        cached = cached != nullptr ? cached : zone_add(cache, name, hash);
        zone_read(cache, cached, now_s);
    }
    if (!cached->exists) {
        (void)snprintf(why, why_size, "%s", cached->why);
        return nullptr;
    }
    return &cached->zone;
}

void cron_cache_refresh(struct cron_cache *cache, int64_t now_s)
{
    struct cached_zone *cached = oldest_zone(cache);
    if (cached != nullptr && llabs(now_s - cached->read_s) >= ZONE_LIFE_S) {
        zone_read(cache, cached, now_s);
    }
}
