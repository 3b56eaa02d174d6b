#include "cli/fleet/period.h"

#include <time.h>

#include "base/options.h"
#include "shared/system/errors.h"
#include "shared/time/datetime.h"
#include "shared/time/duration.h"

enum { MAX_DAYS = 365 };

bool period_resolve_start(struct period *period)
{
    if (!datetime_parse_local(period->from, time(NULL), &period->from_s) || period->from_s <= 0) {
        command_complain("--from: \"%.100s\" is not a time such as " DATETIME_FORMS, period->from);
        return false;
    }
    return true;
}

bool period_resolve(struct period *period, const char *command)
{
    struct timespec start;
    int64_t until_s = 0;
    (void)clock_gettime(CLOCK_REALTIME, &start);
    int64_t now_s = start.tv_sec;
    if (period->from != NULL) {
        if (!period_resolve_start(period)) {
            return false;
        }
        start = (struct timespec){.tv_sec = period->from_s};
    }
    if (period->until != NULL && period->ttl_ms != OPTION_ABSENT) {
        command_complain("give either --for or --until (see baton %s --help)", command);
        return false;
    }
    if (period->until != NULL && !datetime_parse_after(period->until, now_s, start.tv_sec, &until_s)) {
        command_complain("--until: \"%.100s\" is not a time such as " DATETIME_FORMS, period->until);
        return false;
    }
    if (period->until != NULL) {
        period->ttl_ms =
            until_s > start.tv_sec ? (uint64_t)((until_s - start.tv_sec) * 1000 - start.tv_nsec / 1000000) : 0;
    }
    if (period->ttl_ms == 0 || (period->ttl_ms != OPTION_ABSENT && period->ttl_ms > MAX_DAYS * UINT64_C(86400000))) {
        command_complain("%s: %s %s must end %s, within %dd (see baton %s --help)",
                         period->until != NULL ? "--until" : "--for", command[0] == 'a' ? "an" : "a", command,
                         period->from != NULL ? "after --from" : "in the future", MAX_DAYS, command);
        return false;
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
        command_complain("%s: \"%.100s\" is neither a duration such as " DURATION_FORMS ", nor a time such "
                         "as " DATETIME_FORMS,
                         option, text);
        return false;
    }
    return true;
}
