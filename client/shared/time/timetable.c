/* Parses a timetable, and computes its firings (see timetable.h). */
#include "shared/time/timetable.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "shared/time/calendar.h"
#include "shared/time/cron_days.h"

enum {
    MINUTE_S = 60,
    HOUR_S = 3600,
    PART_FIELDS = 5,
    PART_WHY_BYTES = 200,
    CALENDAR_CYCLE_DAYS = 28 * 366, /* after 28 years, the dates fall on the same weekdays again */
};

/* ---- parsing ---- */

bool timetable_parse_every(const char *text, struct timetable *timetable, char *why, size_t why_size)
{
    timetable->rest = nullptr;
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
    return strncasecmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : nullptr;
}

/* Returns the text after a leading "CRON_TZ=" or "TZ=", or NULL if there is no such prefix. The zone's name reaches
 * from there to the next blank. */
static const char *prefix_zone(const char *text)
{
    return after(text, "CRON_TZ=") != nullptr ? after(text, "CRON_TZ=") : after(text, "TZ=");
}

/* Copies the first expression of `list` to `part`, without the blanks around it. Returns the text after the semicolon
 * that ends the expression, or NULL if the expression is the last one. */
static const char *part_take(const char *list, char part[TIMETABLE_TEXT_BYTES])
{
    list = skip_blanks(list);
    size_t end = strcspn(list, ";");
    size_t len = MIN(end, TIMETABLE_TEXT_BYTES - 1);
    while (len > 0 && strchr(CRON_BLANKS, list[len - 1]) != nullptr) {
        len--;
    }
    memcpy(part, list, len);
    part[len] = 0;
    return list[end] == ';' ? list + end + 1 : nullptr;
}

static size_t count_words(const char *text)
{
    size_t count = 0;
    for (; *text != 0; count++) {
        text = skip_blanks(text + strcspn(text, CRON_BLANKS));
    }
    return count;
}

/* Parses one expression of a list, and refuses the forms that only a single expression may have. */
static bool part_parse(const char *part, struct cron *cron, char why[PART_WHY_BYTES])
{
    const char *problem = nullptr;
    int64_t day;
    if (part[0] == 0) {
        problem = "it is empty: remove the extra semicolon";
    } else if (strchr(part, '=') != nullptr) {
        problem = "write CRON_TZ=ZONE and then " CRON_DST_MARKER " only once, at the start of the list";
    } else if (part[0] == '@') {
        if (!cron_parse(part, cron, why, PART_WHY_BYTES) || cron->kind != CRON_REPEATING) {
            problem = "a list takes only the nicknames @hourly, @daily, @weekly, @monthly and @yearly";
        }
    } else if (count_words(part) != PART_FIELDS) {
        problem = "in a list, an expression has 5 fields (minute, hour, day of the month, month, day of the week) and "
                  "no seconds";
    } else if (!cron_parse(part, cron, why, PART_WHY_BYTES)) {
        return false;
    } else if (!cron_days_first(cron, 0, CALENDAR_CYCLE_DAYS, &day)) {
        problem = "it never fires, because no date matches it";
    }
    if (problem != nullptr) {
        (void)snprintf(why, PART_WHY_BYTES, "%s", problem);
    }
    return problem == nullptr;
}

/* `text` has a semicolon, and no zone. */
static bool list_parse(const char *text, struct timetable *timetable, char *why, size_t why_size)
{
    if (strlen(text) >= TIMETABLE_TEXT_BYTES) {
        (void)snprintf(why, why_size, "a list is at most %d bytes, with a space after each semicolon",
                       TIMETABLE_TEXT_BYTES - 1);
        return false;
    }
    size_t word_len = strcspn(text, CRON_BLANKS);
    bool is_marked = word_len == strlen(CRON_DST_MARKER) && memcmp(text, CRON_DST_MARKER, word_len) == 0;
    const char *list = is_marked ? text + word_len : text;
    for (int i = 0; list != nullptr; i++) {
        char part[TIMETABLE_TEXT_BYTES];
        char part_why[PART_WHY_BYTES];
        struct cron other;
        list = part_take(list, part);
        if (!part_parse(part, i == 0 ? &timetable->cron : &other, part_why)) {
            (void)snprintf(why, why_size, "expression %d of the list (\"%.40s\"): %s", i + 1, part, part_why);
            return false;
        }
        if (i == TIMETABLE_PARTS) {
            (void)snprintf(why, why_size, "a list has at most %d expressions", TIMETABLE_PARTS);
            return false;
        }
    }
    timetable->rest = strchr(text, ';') + 1;
    timetable->is_rest_marked = is_marked;
    if (is_marked) {
        timetable->cron.follows_clock = timetable->cron.is_wildcard;
    }
    return true;
}

bool timetable_parse(const char *text, struct timetable *timetable, char zone_name[ZONE_NAME_BYTES], char *why,
                     size_t why_size)
{
    text = skip_blanks(text);
    const char *name = prefix_zone(text);
    size_t len = name != nullptr ? strcspn(name, CRON_BLANKS) : 0;
    if (name != nullptr && (len == 0 || len >= ZONE_NAME_BYTES)) {
        (void)snprintf(why, why_size, "a time zone must follow the =, as in CRON_TZ=Europe/Berlin");
        return false;
    }
    if (name != nullptr) {
        memcpy(zone_name, name, len);
        text = skip_blanks(name + len);
    }
    zone_name[len] = 0;
    timetable->every_s = 0;
    timetable->rest = nullptr;
    if (strchr(text, ';') != nullptr) {
        return list_parse(text, timetable, why, why_size);
    }
    const char *period = after(text, "@every");
    return period != nullptr ? timetable_parse_every(period, timetable, why, why_size)
                             : cron_parse(text, &timetable->cron, why, why_size);
}

size_t timetable_split(const struct timetable *timetable, struct timetable parts[TIMETABLE_PARTS])
{
    parts[0] = *timetable;
    parts[0].rest = nullptr;
    size_t count = 1;
    for (const char *rest = timetable->rest; rest != nullptr && count < TIMETABLE_PARTS; count++) {
        char part[TIMETABLE_TEXT_BYTES];
        struct cron *cron = &parts[count].cron;
        parts[count] = (struct timetable){.zone = timetable->zone};
        rest = part_take(rest, part);
        (void)cron_parse(part, cron, nullptr, 0); /* list_parse has checked the text */
        if (timetable->is_rest_marked) {
            cron->follows_clock = cron->is_wildcard;
        }
    }
    return count;
}

/* ---- the marker for clock changes ---- */

static bool marker_changes_firings(const struct timetable *timetable, int64_t after_s, int64_t until_s)
{
    struct timetable parts[TIMETABLE_PARTS];
    size_t count = timetable_split(timetable, parts);
    for (size_t i = 0; i < count; i++) {
        const struct cron *cron = &parts[i].cron;
        if (cron->follows_clock != cron->is_wildcard &&
            cron_meets_clock_change(cron, timetable->zone, after_s, until_s)) {
            return true;
        }
    }
    return false;
}

bool timetable_mark_dst(struct timetable *timetable, const char *text, int64_t after_s, int64_t until_s,
                        char marked[TIMETABLE_TEXT_BYTES])
{
    if (timetable->every_s != 0 || !marker_changes_firings(timetable, after_s, until_s)) {
        return false;
    }
    const char *name = prefix_zone(skip_blanks(text));
    const char *fields = name != nullptr ? skip_blanks(name + strcspn(name, CRON_BLANKS)) : text;
    if (snprintf(marked, TIMETABLE_TEXT_BYTES, "%.*s" CRON_DST_MARKER " %s", (int)(fields - text), text, fields) >=
        TIMETABLE_TEXT_BYTES) {
        return false;
    }
    timetable->cron.follows_clock = timetable->cron.is_wildcard;
    timetable->is_rest_marked = true;
    return true;
}

/* ---- the firings of a list ---- */

/* Returns the first firing of `part` after `after_s`, or INT64_MAX if there is none. */
static int64_t part_next_s(const struct timetable *part, int64_t after_s)
{
    int64_t next_s;
    return cron_next(&part->cron, part->zone, after_s, &next_s) ? next_s : INT64_MAX;
}

/* Returns the first firing of any of the `count` parts after `after_s`, or INT64_MAX if there is none. */
static int64_t parts_next_s(const struct timetable *parts, size_t count, int64_t after_s)
{
    int64_t first_s = INT64_MAX;
    for (size_t i = 0; i < count; i++) {
        int64_t next_s = part_next_s(&parts[i], after_s);
        first_s = MIN(first_s, next_s);
    }
    return first_s;
}

static bool list_next(const struct timetable *timetable, int64_t after_s, int64_t *next_s)
{
    struct timetable parts[TIMETABLE_PARTS];
    int64_t first_s = parts_next_s(parts, timetable_split(timetable, parts), after_s);
    if (first_s != INT64_MAX) {
        *next_s = first_s;
    }
    return first_s != INT64_MAX;
}

static bool list_latest(const struct timetable *timetable, int64_t after_s, int64_t until_s, int64_t *latest_s)
{
    struct timetable parts[TIMETABLE_PARTS];
    size_t count = timetable_split(timetable, parts);
    bool is_found = false;
    for (size_t i = 0; i < count; i++) {
        if (cron_latest(&parts[i].cron, timetable->zone, after_s, until_s, latest_s)) {
            after_s = *latest_s;
            is_found = true;
        }
    }
    return is_found;
}

/* The counts of the expressions can't be added, because an instant that several of them match is one firing. So each
 * round takes the next firing, and then the union of the matching minutes up to the end of that local hour. A clock
 * change ends a round early. */
static uint64_t list_count(const struct timetable *timetable, int64_t after_s, int64_t until_s)
{
    const struct zone *zone = timetable->zone;
    struct timetable parts[TIMETABLE_PARTS];
    size_t count = timetable_split(timetable, parts);
    uint64_t firings = 0;
    until_s = MIN(until_s, zone->end_s - 1);
    for (int64_t first_s; (first_s = parts_next_s(parts, count, after_s)) <= until_s;) {
        int span = zone_span_at(zone, first_s);
        int64_t hour_s = first_s - (first_s + zone->spans[span].offset_s) % HOUR_S;
        after_s = MIN(hour_s + HOUR_S - 1, until_s);
        if (span + 1 < zone->count) {
            after_s = MIN(after_s, zone->spans[span + 1].from_s - 1);
        }
        uint64_t minutes = 0;
        for (size_t i = 0; i < count; i++) {
            int64_t next_s = part_next_s(&parts[i], first_s);
            if (next_s <= after_s) {
                minutes |= parts[i].cron.minutes & UINT64_MAX << (next_s - hour_s) / MINUTE_S;
            }
        }
        minutes &= ~(UINT64_MAX << ((after_s - hour_s) / MINUTE_S + 1));
        firings += 1 + (uint64_t)__builtin_popcountll(minutes);
    }
    return firings;
}

static bool list_has_fixed_times(const struct timetable *timetable, int64_t at_s)
{
    struct timetable parts[TIMETABLE_PARTS];
    size_t count = timetable_split(timetable, parts);
    for (size_t i = 0; i < count; i++) {
        if (parts[i].cron.follows_clock && part_next_s(&parts[i], at_s - 1) == at_s) {
            return false;
        }
    }
    return true;
}

/* ---- the firings of any timetable ---- */

bool timetable_next(const struct timetable *timetable, int64_t after_s, int64_t *next_s)
{
    if (timetable_is_list(timetable)) {
        return list_next(timetable, after_s, next_s);
    }
    if (timetable->every_s == 0) {
        return cron_next(&timetable->cron, timetable->zone, after_s, next_s);
    }
    *next_s = (after_s / timetable->every_s + 1) * timetable->every_s;
    return true;
}

int64_t timetable_next_ms(const struct timetable *timetable, int64_t after_s)
{
    int64_t next_s;
    return timetable_next(timetable, after_s, &next_s) ? next_s * 1000 : INT64_MAX;
}

bool timetable_latest(const struct timetable *timetable, int64_t after_s, int64_t until_s, int64_t *latest_s)
{
    if (timetable_is_list(timetable)) {
        return list_latest(timetable, after_s, until_s, latest_s);
    }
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
    if (timetable_is_list(timetable)) {
        return list_count(timetable, after_s, until_s);
    }
    return timetable->every_s != 0 ? (uint64_t)(until_s / timetable->every_s - after_s / timetable->every_s)
                                   : cron_count(&timetable->cron, timetable->zone, after_s, until_s);
}

bool timetable_has_fixed_times(const struct timetable *timetable, int64_t at_s)
{
    if (timetable_is_list(timetable)) {
        return list_has_fixed_times(timetable, at_s);
    }
    return timetable->every_s == 0 && !timetable->cron.follows_clock;
}

bool timetable_is_list(const struct timetable *timetable)
{
    return timetable->rest != nullptr;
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
