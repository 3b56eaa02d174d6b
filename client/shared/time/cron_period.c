/* Parses "@every", and writes the canonical spelling of the expressions that contain a date: "@at" and "@every …
 * from". */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "shared/time/calendar.h"
#include "shared/time/cron.h"
#include "shared/time/datetime.h"
#include "shared/time/duration.h"

enum { WEEK_S = 7 * CALENDAR_DAY_S, PERIOD_MAX_S = 366 * CALENDAR_DAY_S };

static const char *skip_blanks(const char *text)
{
    return text + strspn(text, CRON_BLANKS);
}

/* Parses the start of a period, which is the text after "from". */
static bool start_parse(const char *text, struct cron *cron, char *why, size_t why_size)
{
    const char *rest = datetime_read_wall_time(skip_blanks(text), &cron->at_local_s);
    if (rest == nullptr || *skip_blanks(rest) != 0 || cron->at_local_s < 0) {
        (void)snprintf(
            why, why_size,
            "from takes a valid date and time in the job's time zone, not before 1970, as in 2w from 2027-01-03 01:00");
        return false;
    }
    cron->kind = CRON_PERIOD;
    cron->follows_clock = cron->is_wildcard = cron->period_s % CALENDAR_DAY_S != 0;
    return true;
}

bool cron_parse_period(const char *text, struct cron *cron, char *why, size_t why_size)
{
    char period[64];
    uint64_t ms = 0;
    text = skip_blanks(text);
    size_t len = strcspn(text, CRON_BLANKS);
    const char *rest = skip_blanks(text + len);
    bool has_start = strcspn(rest, CRON_BLANKS) == strlen("from") && strncasecmp(rest, "from", strlen("from")) == 0;
    if (snprintf(period, sizeof period, "%.*s", (int)len, text) >= (int)sizeof period || !duration_parse(period, &ms)) {
        (void)snprintf(why, why_size, "\"%.60s\" isn't a duration, such as " DURATION_FORMS, has_start ? period : text);
        return false;
    }
    if (*rest != 0 && !has_start) {
        (void)snprintf(why, why_size,
                       "\"%.60s\" isn't a duration, such as " DURATION_FORMS ", or one with a start, such as 2w from "
                       "2027-01-03 01:00",
                       text);
        return false;
    }
    if (ms == 0 || ms % 1000 != 0 || ms / 1000 > PERIOD_MAX_S) {
        (void)snprintf(why, why_size, "\"%.60s\" isn't whole seconds, from 1s to 366d", period);
        return false;
    }
    *cron = (struct cron){.period_s = (int64_t)(ms / 1000)};
    return !has_start || start_parse(rest + strlen("from"), cron, why, why_size);
}

const char *cron_spell(const struct cron *cron, char text[CRON_SPELLED_BYTES])
{
    int len;
    if (cron->kind == CRON_AT) {
        len = snprintf(text, CRON_SPELLED_BYTES, "@at");
    } else if (cron->period_s % WEEK_S == 0) {
        len = snprintf(text, CRON_SPELLED_BYTES, "@every %" PRId64 "w from", cron->period_s / WEEK_S);
    } else {
        len = snprintf(text, CRON_SPELLED_BYTES, "@every %s from", DURATION_TEXT((uint64_t)cron->period_s * 1000));
    }
    int64_t day = calendar_day_of(cron->at_local_s);
    int second = (int)(cron->at_local_s - day * CALENDAR_DAY_S);
    struct date date = calendar_date(day);
    len += snprintf(text + len, (size_t)(CRON_SPELLED_BYTES - len), " %04d-%02d-%02d %02d:%02d", (int)date.year,
                    date.month, date.day, second / 3600, second / 60 % 60);
    if (second % 60 != 0) {
        (void)snprintf(text + len, (size_t)(CRON_SPELLED_BYTES - len), ":%02d", second % 60);
    }
    return text;
}
