#include "shared/time/zone_cache.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>

enum { TABLE_AGE_MAX_S = 86400 };

struct zone_cache_entry {
    struct zone zone;
    struct zone_cache_entry *older;
    int64_t checked_s;
    struct stat file; /* the zone file's status just before it was read; zeros if it was not found */
};

/* Rebuilds the cached zone, unless its file is known to be unchanged and its table of UTC offsets is at most a day old.
 * A file that had only just been written when it was read may have changed unnoticed, because a second write could have
 * had the same timestamp. Such a file is read again. */
static bool zone_update(struct zone_cache_entry *cached, const char *name, int64_t now_s, char *why, size_t why_size)
{
    struct stat file = {0};
    bool is_unchanged = zone_stat(name, &file) && file.st_dev == cached->file.st_dev &&
                        file.st_ino == cached->file.st_ino && file.st_ctime == cached->file.st_ctime &&
                        file.st_ctime < cached->zone.made_s - 1;
    cached->checked_s = now_s;
    if (is_unchanged && llabs(now_s - cached->zone.made_s) <= TABLE_AGE_MAX_S) {
        return true;
    }
    struct zone fresh;
    if (!zone_make(&fresh, name, now_s, why, why_size)) {
        return false;
    }
    cached->zone = fresh;
    cached->file = file;
    return true;
}

static struct zone_cache_entry *find(const struct zone_cache *cache, const char *name)
{
    struct zone_cache_entry *cached = cache->newest;
    while (cached != nullptr && strcasecmp(cached->zone.name, name) != 0) {
        cached = cached->older;
    }
    return cached;
}

const struct zone *zone_cache_get(struct zone_cache *cache, const char *name, int64_t now_s, char *why, size_t why_size)
{
    struct zone_cache_entry *cached = find(cache, name);
    if (cached != nullptr) {
        return &cached->zone;
    }
    cached = calloc(1, sizeof *cached);
    if (cached == nullptr) {
        (void)snprintf(why, why_size, "out of memory");
        return nullptr;
    }
    if (!zone_update(cached, name, now_s, why, why_size)) {
        free(cached);
        return nullptr;
    }
    cached->older = cache->newest;
    cache->newest = cached;
    return &cached->zone;
}

void zone_cache_refresh(struct zone_cache *cache, int64_t now_s)
{
    for (struct zone_cache_entry *cached = cache->newest; cached != nullptr; cached = cached->older) {
        char why[256];
        if (cached->checked_s != now_s) {
            /* If this fails, the zone keeps its old rules. */
            (void)zone_update(cached, cached->zone.name, now_s, why, sizeof why);
        }
    }
}

void zone_cache_copy(struct zone_cache *to, const struct zone_cache *from)
{
    for (const struct zone_cache_entry *source = from->newest; source != nullptr; source = source->older) {
        struct zone_cache_entry *target = find(to, source->zone.name);
        if (target == nullptr && (target = malloc(sizeof *target)) != nullptr) {
            target->older = to->newest;
            to->newest = target;
        }
        if (target != nullptr) {
            target->zone = source->zone;
            target->checked_s = source->checked_s;
            target->file = source->file;
        }
    }
}

void zone_cache_close(struct zone_cache *cache)
{
    while (cache->newest != nullptr) {
        struct zone_cache_entry *cached = cache->newest;
        cache->newest = cached->older;
        free(cached);
    }
}
