/* definition: validates, normalizes and evaluates the definition of a timetable (a cron expression or a period, and a
 * time zone). This is the entry header of server/cron.
 *
 * The service normalizes a client's definition before it becomes a command in the Raft log. The leader loads a stored
 * definition to compute its firings (replica/timetables), and puts the results into commands. Code that applies a
 * command must never call this module, because zone files differ between nodes. The parser is that of
 * client/shared/time, so servers and clients with the same zone files compute the same instants. */
#ifndef BATON_CRON_DEFINITION_H
#define BATON_CRON_DEFINITION_H

#include <stdint.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/slice.h"
#include "cron/cache.h"

#define CRON_ZONE_BYTES 63u
#define CRON_WHY_BYTES  300u

struct timetable; /* shared/time/timetable.h */

struct cron_definition {
    struct slice cron;     /* absent: `every_ms` defines the timetable */
    uint64_t every_ms;     /* 0: `cron` defines the timetable */
    struct slice timezone; /* absent: UTC */
};

/* A normalized definition with the memory for its strings. `definition` points into the struct itself, so the struct
 * must not be copied. */
struct cron_normal {
    struct cron_definition definition;
    uint64_t default_window_ms; /* 0: a firing's window lasts until the next firing */
    char cron[LIMIT_CRON_BYTES + 1];
    char timezone[CRON_ZONE_BYTES + 1];
};

struct cron_problem {
    const char *field;        /* "cron", "every_ms" or "timezone" */
    bool is_unknown_zone;     /* the definition may be valid on a host with other zone files */
    char why[CRON_WHY_BYTES]; /* the end of a sentence, without a full stop; may quote bytes of the input */
};

/* Validates a definition, and normalizes it so that these differences in spelling don't affect a comparison:
 * - A "CRON_TZ=" or "TZ=" prefix moves to `timezone`, and an "@every" without "from" moves to `every_ms`.
 * - Blanks are collapsed, the expressions of a list are separated by "; ", and @manual, @at and @every get a
 *   canonical spelling.
 * - `timezone` is always present, and is "UTC" with `every_ms` or @manual.
 *
 * Returns false and fills `problem` for wrong syntax, an invalid period, an expression that never fires, an unknown
 * zone, two different zones (a prefix may override a `timezone` of UTC), or both or neither of `cron` and
 * `every_ms`. */
bool cron_definition_normalize(struct cron_cache *cache, const struct cron_definition *given, int64_t now_ms,
                               struct cron_normal *normal, struct cron_problem *problem) MUST_CHECK;

/* Loads a normalized definition into `timetable` (shared/time/timetable.h), which is valid until the next call with
 * this cache. Returns false and fills `problem` if this node lacks the zone, or this build doesn't know the syntax. */
bool cron_definition_load(struct cron_cache *cache, const struct cron_definition *definition, int64_t now_ms,
                          struct timetable *timetable, struct cron_problem *problem) MUST_CHECK;

/* Fills `instants_s` with the firings that follow `instants_s[0]`, until it has `max` items or no firing is left.
 * Returns the number of items including the first, which is 1 if the definition can't be loaded. */
size_t cron_definition_continue(struct cron_cache *cache, const struct cron_definition *definition, int64_t now_ms,
                                int64_t *instants_s, size_t max);

/* Returns the Unix time of the latest firing up to `now_ms`, or 0 if there is none or the definition can't be
 * loaded. */
int64_t cron_definition_last_s(struct cron_cache *cache, const struct cron_definition *definition, int64_t now_ms);

#endif
