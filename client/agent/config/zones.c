/* The time zones of a configuration. Jobs point to them, so new rules replace the old ones in place. */
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>

#include "agent/config/loader.h"

enum { TABLE_AGE_MAX_S = 86400 };

struct watched_zone {
    struct zone zone; /* first: config->zones points to it */
    int64_t checked_s;
    struct stat file; /* just before the rules were read; zero: not found */
};

/* Reads the rules unless their file is known to be unchanged. It is not known if the file was so new
 * that a second write could have had the same timestamp. */
static bool zone_update(struct watched_zone *watched, const char *name, int64_t now_s, char *why, size_t why_size)
{
    struct stat file = {0};
    bool is_unchanged = zone_stat(name, &file) && file.st_dev == watched->file.st_dev &&
                        file.st_ino == watched->file.st_ino && file.st_ctime == watched->file.st_ctime &&
                        file.st_ctime < watched->zone.made_s - 1;
    watched->checked_s = now_s;
    if (is_unchanged && llabs(now_s - watched->zone.made_s) <= TABLE_AGE_MAX_S) {
        return true;
    }
    struct zone fresh;
    if (!zone_make(&fresh, name, now_s, why, why_size)) {
        return false;
    }
    watched->zone = fresh;
    watched->file = file;
    return true;
}

const struct zone *zones_get(struct loader *loader, const char *name, const struct value *source)
{
    struct config *config = loader->config;
    for (int i = 0; i < config->zone_count; i++) {
        if (strcasecmp(config->zones[i]->name, name) == 0) {
            return config->zones[i];
        }
    }
    char why[256];
    struct watched_zone *watched = config_arena_alloc(&config->arena, sizeof *watched);
    struct zone **zones = watched != NULL ? array_grow((void *)config->zones, config->zone_count, sizeof *zones) : NULL;
    if (zones == NULL) {
        return NULL;
    }
    config->zones = zones;
    if (!zone_update(watched, name, loader->now_s, why, sizeof why)) {
        (void)loader_fail(loader, source->place, "%s: %s", source->key, why);
        return NULL;
    }
    if (strcasecmp(name, "localtime") == 0) {
        loader_warn(loader, source->place,
                    "%s: localtime is each host's own zone, so hosts that differ each run the job: name the zone, as "
                    "in Europe/Berlin",
                    source->key);
    }
    zones[config->zone_count++] = &watched->zone;
    return &watched->zone;
}

void config_refresh_zones(struct config *config, int64_t now_s)
{
    for (int i = 0; i < config->zone_count; i++) {
        struct watched_zone *watched = (struct watched_zone *)config->zones[i];
        char why[256];
        if (watched->checked_s != now_s) {
            (void)zone_update(watched, watched->zone.name, now_s, why, sizeof why); /* on failure the old rules stay */
        }
    }
}
