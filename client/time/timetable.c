#include "time/timetable.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "time/duration.h"

bool timetable_parse_every(const char *text, struct timetable *timetable, char *why, size_t why_size)
{
    uint64_t ms = 0;
    if (!duration_parse(text, &ms)) {
        (void)snprintf(why, why_size, "\"%.60s\" isn't a duration, such as 90s, 10m or 1h30m", text);
        return false;
    }
    if (ms == 0 || ms % 1000 != 0 || ms > 366 * UINT64_C(86400000)) {
        (void)snprintf(why, why_size, "\"%.60s\" isn't whole seconds, from 1s to 366d", text);
        return false;
    }
    timetable->every_s = (int64_t)(ms / 1000);
    return true;
}

static const char *skip_blanks(const char *text)
{
    return text + strspn(text, CRON_BLANKS);
}

/* What follows `prefix`, in either letter case; NULL: `text` doesn't begin with it. */
static const char *after(const char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

static bool parse_period(const char *text, struct timetable *timetable, char *why, size_t why_size)
{
    char period[64];
    size_t len = strlen(text);
    while (len > 0 && strchr(CRON_BLANKS, text[len - 1]) != NULL) {
        len--;
    }
    if (len >= sizeof period) {
        (void)snprintf(why, why_size, "@every takes one duration, such as 90s, 10m or 1h30m");
        return false;
    }
    memcpy(period, text, len);
    period[len] = 0;
    return timetable_parse_every(period, timetable, why, why_size);
}

bool timetable_parse(const char *text, struct timetable *timetable, char zone_name[ZONE_NAME_BYTES], char *why,
                     size_t why_size)
{
    text = skip_blanks(text);
    const char *name = after(text, "CRON_TZ=") != NULL ? after(text, "CRON_TZ=") : after(text, "TZ=");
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
    return period != NULL ? parse_period(skip_blanks(period), timetable, why, why_size)
                          : cron_parse(text, &timetable->cron, why, why_size);
}

bool timetable_next(const struct timetable *timetable, int64_t after_s, int64_t *next_s)
{
    if (timetable->every_s == 0) {
        return cron_next(&timetable->cron, timetable->zone, after_s, next_s);
    }
    *next_s = (after_s / timetable->every_s + 1) * timetable->every_s;
    return true;
}

/* Looks at the last minute, the last two, the last four and so on: then few firings lie between the first one found and the
 * last, however long the time is. */
bool timetable_latest(const struct timetable *timetable, int64_t after_s, int64_t until_s, int64_t *latest_s)
{
    if (timetable->every_s != 0) {
        *latest_s = until_s / timetable->every_s * timetable->every_s;
        return *latest_s > after_s;
    }
    bool found = false;
    for (int64_t back_s = 60; !found && after_s < until_s; back_s *= 2) {
        int64_t from_s = until_s - after_s > back_s ? until_s - back_s : after_s;
        int64_t next_s;
        while (timetable_next(timetable, from_s, &next_s) && next_s <= until_s) {
            found = true;
            *latest_s = from_s = next_s;
        }
        if (from_s == after_s) {
            break;
        }
    }
    return found;
}
