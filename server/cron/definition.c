#include "cron/definition.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "shared/time/timetable.h"

#define EVERY_MAX_MS (366u * UINT64_C(86400000))

static_assert(CRON_ZONE_BYTES + 1 == ZONE_NAME_BYTES, "the longest name of a zone");
static_assert(LIMIT_CRON_BYTES + 1 == TIMETABLE_TEXT_BYTES, "the longest cron text");

static bool refuse(struct cron_problem *problem, const char *field, const char *format, ...) PRINTF_LIKE(3, 4);

static bool refuse(struct cron_problem *problem, const char *field, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(problem->why, sizeof problem->why, format, arguments);
    va_end(arguments);
    problem->field = field;
    problem->is_unknown_zone = false;
    return false;
}

static bool load_zone(struct cron_cache *cache, struct slice name, int64_t now_ms, const struct zone **zone,
                      struct cron_problem *problem)
{
    *zone = cron_cache_zone(cache, name, now_ms / 1000, problem->why, sizeof problem->why);
    problem->field = "timezone";
    problem->is_unknown_zone = *zone == nullptr;
    return *zone != nullptr;
}

bool cron_definition_load(struct cron_cache *cache, const struct cron_definition *definition, int64_t now_ms,
                          struct timetable *timetable, struct cron_problem *problem)
{
    *timetable = (struct timetable){.every_s = (int64_t)(definition->every_ms / 1000)};
    if (timetable->every_s != 0) {
        return true;
    }
    const struct timetable *parsed = cron_cache_expression(cache, definition->cron, problem->why, sizeof problem->why);
    if (parsed == nullptr) {
        problem->field = "cron";
        problem->is_unknown_zone = false;
        return false;
    }
    *timetable = *parsed;
    return load_zone(cache, definition->timezone, now_ms, &timetable->zone, problem);
}

/* ---- normalizing ---- */

/* Copies `text` without leading and trailing blanks, and with one space for each other run of blanks. A semicolon gets
 * one space after it and none before it. Returns false if the result doesn't fit, or `text` has another byte that is
 * not printable ASCII. */
static bool collapse_blanks(struct slice text, char *collapsed, size_t size)
{
    size_t len = 0;
    bool needs_blank = false;
    for (size_t i = 0; i < text.len; i++) {
        char c = (char)text.base[i];
        if (c != 0 && strchr(CRON_BLANKS, c) != nullptr) {
            needs_blank = len > 0;
            continue;
        }
        if (c <= ' ' || c > '~' || len + needs_blank + 1 >= size) {
            return false;
        }
        if (needs_blank && c != ';') {
            collapsed[len++] = ' ';
        }
        needs_blank = c == ';';
        collapsed[len++] = c;
    }
    collapsed[len] = 0;
    return true;
}

/* Normalizes the cron expression into `normal`. Sets `normal->timezone` to the zone of a "CRON_TZ=" or "TZ=" prefix, or
 * to "" if there is none. */
static bool take_cron(struct slice given, struct cron_normal *normal, struct cron_problem *problem)
{
    char text[sizeof "CRON_TZ= " + CRON_ZONE_BYTES + LIMIT_CRON_BYTES];
    char why[CRON_WHY_BYTES];
    struct timetable parsed;
    if (!collapse_blanks(given, text, sizeof text)) {
        return refuse(problem, "cron", "an expression is at most %u bytes of printable ASCII", LIMIT_CRON_BYTES);
    }
    if (!timetable_parse(text, &parsed, normal->timezone, why, sizeof why)) {
        return refuse(problem, "cron", "%s", why);
    }
    if (parsed.every_s != 0) {
        normal->definition.every_ms = (uint64_t)parsed.every_s * 1000;
        return true;
    }
    const char *expression = normal->timezone[0] != 0 ? strchr(text, ' ') + 1 : text;
    if (timetable_is_manual(&parsed)) {
        expression = "@manual";
    } else if (timetable_is_at(&parsed)) {
        expression = cron_spell(&parsed.cron, text);
        normal->default_window_ms = TIMETABLE_AT_WINDOW_MS;
    } else if (timetable_has_start(&parsed)) {
        expression = cron_spell(&parsed.cron, text);
    }
    if (strlen(expression) > LIMIT_CRON_BYTES) {
        return refuse(problem, "cron", "an expression is at most %u bytes of printable ASCII", LIMIT_CRON_BYTES);
    }
    memcpy(normal->cron, expression, strlen(expression) + 1);
    normal->definition.cron = slice_of(normal->cron);
    return true;
}

static bool take_every(uint64_t every_ms, struct cron_normal *normal, struct cron_problem *problem)
{
    if (every_ms % 1000 != 0 || every_ms > EVERY_MAX_MS) {
        return refuse(problem, "every_ms", "a period is whole seconds, from 1 s to 366 days");
    }
    normal->definition.every_ms = every_ms;
    return true;
}

static bool is_utc(const char *name)
{
    return name[0] == 0 || zone_is_utc(name);
}

/* Determines the time zone from the `given` field and from the expression's prefix, which take_cron has stored. The two
 * must agree, except that a prefix overrides a `given` of UTC, which clients send as the default. */
static bool take_zone(struct cron_cache *cache, struct slice given, int64_t now_ms, struct cron_normal *normal,
                      struct cron_problem *problem)
{
    const struct zone *zone;
    if (slice_is_present(given)) {
        if (!load_zone(cache, given, now_ms, &zone, problem)) {
            return false;
        }
        if (normal->timezone[0] == 0) {
            memcpy(normal->timezone, zone->name, sizeof normal->timezone);
        } else if (!is_utc(zone->name) && strcasecmp(zone->name, normal->timezone) != 0) {
            return refuse(problem, "timezone", "the expression names another time zone, %s: give only one",
                          normal->timezone);
        }
    }
    if (!is_utc(normal->timezone) && !load_zone(cache, slice_of(normal->timezone), now_ms, &zone, problem)) {
        return false;
    }
    if (is_utc(normal->timezone) || normal->definition.every_ms != 0 || strcmp(normal->cron, "@manual") == 0) {
        memcpy(normal->timezone, "UTC", sizeof "UTC");
    }
    normal->definition.timezone = slice_of(normal->timezone);
    return true;
}

bool cron_definition_normalize(struct cron_cache *cache, const struct cron_definition *given, int64_t now_ms,
                               struct cron_normal *normal, struct cron_problem *problem)
{
    *normal = (struct cron_normal){0};
    bool has_cron = slice_is_present(given->cron);
    if (has_cron == (given->every_ms != 0)) {
        return refuse(problem, "cron", "a timetable has either cron or every_ms");
    }
    struct timetable timetable;
    if (!(has_cron ? take_cron(given->cron, normal, problem) : take_every(given->every_ms, normal, problem)) ||
        !take_zone(cache, given->timezone, now_ms, normal, problem) ||
        !cron_definition_load(cache, &normal->definition, now_ms, &timetable, problem)) {
        return false;
    }
    return !timetable_never_fires(&timetable, now_ms / 1000) ||
           refuse(problem, "cron", "\"%s\" never fires: %s", normal->cron,
                  timetable.cron.kind != CRON_REPEATING ? "it is more than 12 years ahead" : "no date matches it");
}

size_t cron_definition_continue(struct cron_cache *cache, const struct cron_definition *definition, int64_t now_ms,
                                int64_t *instants_s, size_t max)
{
    struct timetable timetable;
    struct cron_problem problem;
    size_t n = 1;
    if (cron_definition_load(cache, definition, now_ms, &timetable, &problem)) {
        while (n < max && timetable_next(&timetable, instants_s[n - 1], &instants_s[n])) {
            n++;
        }
    }
    return n;
}

int64_t cron_definition_last_s(struct cron_cache *cache, const struct cron_definition *definition, int64_t now_ms)
{
    struct timetable timetable;
    struct cron_problem problem;
    int64_t last_s = 0;
    bool exists = cron_definition_load(cache, definition, now_ms, &timetable, &problem) &&
                  timetable_previous(&timetable, now_ms / 1000, &last_s);
    return exists && last_s > 0 ? last_s : 0;
}
