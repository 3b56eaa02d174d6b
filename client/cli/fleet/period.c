#include "cli/fleet/period.h"

#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "base/options.h"
#include "shared/system/errors.h"
#include "shared/time/datetime.h"
#include "shared/time/duration.h"
#include "shared/time/tz_variable.h"

enum { MAX_DAYS = 365, DAY_MS = 86400000, EXPLANATION_BYTES = 256 };
static const uint64_t MAX_MS = (uint64_t)MAX_DAYS * DAY_MS;

void period_warn_of_zone(const char *text)
{
    if (datetime_is_local(text) && !tz_variable_is_valid()) {
        char why[EXPLANATION_BYTES];
        tz_variable_explain(why, sizeof why);
        command_complain("\"%.100s\" is read as UTC, because %s", text, why);
    }
}

/* Checks the time zone for a pause that is planned with --from. If --from or --until is a local time and TZ is invalid,
 * reports an error and returns false. Other commands only warn of that, but a pause that is planned in the wrong time
 * zone would go unnoticed until its day. */
static bool plan_check_zone(const struct period *period)
{
    if ((datetime_is_local(period->from) || datetime_is_local(period->until)) && !tz_variable_is_valid()) {
        char why[EXPLANATION_BYTES];
        tz_variable_explain(why, sizeof why);
        command_complain("no pause was planned, because %s", why);
        return false;
    }
    return true;
}

bool period_resolve_start(struct period *period, int64_t now_s)
{
    if (!datetime_parse_local(period->from, now_s, &period->from_s) || period->from_s <= 0) {
        command_complain("--from: \"%.100s\" is not a time such as " DATETIME_FORMS, period->from);
        return false;
    }
    period_warn_of_zone(period->from);
    return true;
}

/* Catches an --until that names the same day as --from and has no time of day, so that it means 00:00. If it is a date,
 * the pause would not end after its start: this reports an error and returns false. If it is a weekday, it means that
 * day of the next week: this prints a warning and returns true. */
static bool plan_check_same_day(const struct period *period, int64_t now_s, int64_t until_s)
{
    if (!datetime_names_day_of(period->until, now_s, period->from_s)) {
        return true;
    }
    const char *end = strchr(period->from, ':') == nullptr ? "--for 1d" : "--until 00:00";
    if (until_s <= period->from_s) {
        command_complain("--until: a pause must end after --from, but %.100s means 00:00 of that day; to pause for "
                         "that one day, use %s",
                         period->until, end);
        return false;
    }
    command_complain("--until %.100s ends the pause in the following week; to pause for that one day, use %s, and if "
                     "you mean the week, --until '%.100s 00:00'",
                     period->until, end, period->until);
    return true;
}

/* Sets `ttl_ms` from `until`. Returns false after reporting an error. */
static bool period_resolve_until(struct period *period, struct timespec now)
{
    struct timespec start = now;
    if (period->from != nullptr) {
        start = (struct timespec){.tv_sec = period->from_s};
    }
    int64_t until_s;
    if (!datetime_parse_after(period->until, now.tv_sec, start.tv_sec, &until_s)) {
        command_complain("--until: \"%.100s\" is not a time such as " DATETIME_FORMS, period->until);
        return false;
    }
    period_warn_of_zone(period->until);
    period->ttl_ms = until_s > start.tv_sec ? (uint64_t)((until_s - start.tv_sec) * 1000 - start.tv_nsec / 1000000) : 0;
    return period->from == nullptr || plan_check_same_day(period, now.tv_sec, until_s);
}

/* If --for was given in days or weeks, adjusts `ttl_ms` so that the pause ends at the same local time of day as it
 * starts. This matters when daylight saving time begins or ends, because that day has 23 or 25 hours. */
static void plan_keep_time_of_day(struct period *period, int64_t now_s)
{
    bool is_in_days = period->ttl_text != nullptr && strpbrk(period->ttl_text, "hms") == nullptr;
    int64_t end_s;
    if (is_in_days && datetime_parse_days_later(period->from, now_s, (int)(period->ttl_ms / DAY_MS), &end_s)) {
        period->ttl_ms = MIN((uint64_t)(end_s - period->from_s) * 1000, MAX_MS);
    }
}

bool period_resolve(struct period *period, const char *command)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (period->from != nullptr && (!plan_check_zone(period) || !period_resolve_start(period, now.tv_sec))) {
        return false;
    }
    if (period->until != nullptr && period->ttl_ms != OPTION_ABSENT) {
        command_complain("give either --for or --until (see baton %s --help)", command);
        return false;
    }
    if (period->until != nullptr && !period_resolve_until(period, now)) {
        return false;
    }
    if (period->ttl_ms == 0 || (period->ttl_ms != OPTION_ABSENT && period->ttl_ms > MAX_MS)) {
        command_complain("%s: %s %s must end %s, within %dd (see baton %s --help)",
                         period->until != nullptr ? "--until" : "--for", command[0] == 'a' ? "an" : "a", command,
                         period->from != nullptr ? "after --from" : "in the future", MAX_DAYS, command);
        return false;
    }
    if (period->from != nullptr) {
        plan_keep_time_of_day(period, now.tv_sec);
    }
    return true;
}

bool period_parse_since(const char *option, const char *text, int64_t now_ms, int64_t *since_ms)
{
    struct datetime_span span;
    uint64_t ago_ms;
    if (duration_parse(text, &ago_ms)) {
        *since_ms = ago_ms < (uint64_t)now_ms ? now_ms - (int64_t)ago_ms : 0;
    } else if (datetime_parse_past(text, now_ms / 1000, &span)) {
        *since_ms = span.first_s * 1000;
    } else {
        command_complain("%s: \"%.100s\" is neither a duration in w, d, h, m or s, nor a time such "
                         "as " DATETIME_FORMS,
                         option, text);
        return false;
    }
    return true;
}
