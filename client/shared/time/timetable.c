/* Parses a timetable, and computes its firings (see timetable.h). */
#include "shared/time/timetable.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "shared/time/calendar.h"

bool timetable_parse_every(const char *text, struct timetable *timetable, char *why, size_t why_size)
{
    if (!cron_parse_period(text, &timetable->cron, why, why_size)) {
        return false;
    }
    timetable->every_s = timetable->cron.kind == CRON_PERIOD ? 0 : timetable->cron.period_s;
    return true;
}

static const char *skip_blanks(const char *text)
{
    return text + strspn(text, CRON_BLANKS);
}

/* Returns the text after `prefix`, which matches in any letter case, or NULL if `text` doesn't begin with it. */
static const char *after(const char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/* Returns the text after a leading "CRON_TZ=" or "TZ=", or NULL if there is no such prefix. The zone's name reaches
 * from there to the next blank. */
static const char *prefix_zone(const char *text)
{
    return after(text, "CRON_TZ=") != NULL ? after(text, "CRON_TZ=") : after(text, "TZ=");
}

bool timetable_parse(const char *text, struct timetable *timetable, char zone_name[ZONE_NAME_BYTES], char *why,
                     size_t why_size)
{
    text = skip_blanks(text);
    const char *name = prefix_zone(text);
    size_t len = name != NULL ? strcspn(name, CRON_BLANKS) : 0;
    if (name != NULL && (len == 0 || len >= ZONE_NAME_BYTES)) {
        (void)snprintf(why, why_size, "a time zone must follow the =, as in CRON_TZ=Europe/Berlin");
        return false;
    }
    if (name != NULL) {
        memcpy(zone_name, name, len);
        text = skip_blanks(name + len);
    }
    zone_name[len] = 0;
    timetable->every_s = 0;
    const char *period = after(text, "@every");
    return period != NULL ? timetable_parse_every(period, timetable, why, why_size)
                          : cron_parse(text, &timetable->cron, why, why_size);
}

bool timetable_mark_dst(struct timetable *timetable, const char *text, int64_t after_s, int64_t until_s,
                        char marked[TIMETABLE_MARKED_BYTES])
{
    struct cron *cron = &timetable->cron;
    if (timetable->every_s != 0 || cron->follows_clock == cron->is_wildcard ||
        !cron_meets_clock_change(cron, timetable->zone, after_s, until_s)) {
        return false;
    }
    const char *name = prefix_zone(skip_blanks(text));
    const char *fields = name != NULL ? skip_blanks(name + strcspn(name, CRON_BLANKS)) : text;
    if (snprintf(marked, TIMETABLE_MARKED_BYTES, "%.*s" CRON_DST_MARKER " %s", (int)(fields - text), text, fields) >=
        TIMETABLE_MARKED_BYTES) {
        return false;
    }
    cron->follows_clock = cron->is_wildcard;
    return true;
}

bool timetable_next(const struct timetable *timetable, int64_t after_s, int64_t *next_s)
{
    if (timetable->every_s == 0) {
        return cron_next(&timetable->cron, timetable->zone, after_s, next_s);
    }
    *next_s = (after_s / timetable->every_s + 1) * timetable->every_s;
    return true;
}

bool timetable_latest(const struct timetable *timetable, int64_t after_s, int64_t until_s, int64_t *latest_s)
{
    if (timetable->every_s == 0) {
        return cron_latest(&timetable->cron, timetable->zone, after_s, until_s, latest_s);
    }
    *latest_s = until_s / timetable->every_s * timetable->every_s;
    return *latest_s > after_s;
}

bool timetable_previous(const struct timetable *timetable, int64_t until_s, int64_t *previous_s)
{
    return timetable_latest(timetable, until_s - (int64_t)ZONE_REACH_DAYS * CALENDAR_DAY_S, until_s, previous_s);
}

uint64_t timetable_count(const struct timetable *timetable, int64_t after_s, int64_t until_s)
{
    if (until_s <= after_s) {
        return 0;
    }
    return timetable->every_s != 0 ? (uint64_t)(until_s / timetable->every_s - after_s / timetable->every_s)
                                   : cron_count(&timetable->cron, timetable->zone, after_s, until_s);
}

bool timetable_has_fixed_times(const struct timetable *timetable)
{
    return timetable->every_s == 0 && !timetable->cron.follows_clock;
}

bool timetable_is_manual(const struct timetable *timetable)
{
    return timetable->every_s == 0 && timetable->cron.kind == CRON_MANUAL;
}

bool timetable_is_at(const struct timetable *timetable)
{
    return timetable->every_s == 0 && timetable->cron.kind == CRON_AT;
}

bool timetable_has_start(const struct timetable *timetable)
{
    return timetable->every_s == 0 && timetable->cron.kind == CRON_PERIOD;
}

bool timetable_is_spent(const struct timetable *timetable, int64_t now_s)
{
    int64_t next_s;
    return timetable_is_at(timetable) && timetable->cron.at_local_s < now_s + CALENDAR_DAY_S &&
           !timetable_next(timetable, now_s, &next_s);
}

bool timetable_never_fires(const struct timetable *timetable, int64_t now_s)
{
    int64_t next_s;
    return !timetable_next(timetable, now_s, &next_s) && !timetable_is_manual(timetable) &&
           !timetable_is_spent(timetable, now_s);
}

bool timetable_fires_at(const struct timetable *timetable, int64_t at_s)
{
    int64_t next_s;
    return timetable_next(timetable, at_s - 1, &next_s) && next_s == at_s;
}

/* Only the previous and the next firing are candidates. A firing may be chosen early by at most a quarter of the gap
 * before it, and any firing after the next one is more than that whole gap away. */
bool timetable_name(const struct timetable *timetable, int64_t now_ms, int64_t *planned_s)
{
    int64_t now_s = now_ms / 1000;
    int64_t next_s;
    bool has_previous = timetable_previous(timetable, now_s, planned_s);
    if (!timetable_next(timetable, now_s, &next_s)) {
        return has_previous;
    }
    int64_t quarter_ms = TIMETABLE_EARLY_MS;
    if (has_previous) {
        quarter_ms = (next_s - *planned_s) * 1000 / 4;
    } else if (timetable_has_start(timetable)) {
        quarter_ms = timetable->cron.period_s * 1000 / 4;
    }
    if (next_s * 1000 - now_ms > (quarter_ms < TIMETABLE_EARLY_MS ? quarter_ms : TIMETABLE_EARLY_MS)) {
        return has_previous;
    }
    *planned_s = next_s;
    return true;
}
