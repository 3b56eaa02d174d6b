/* Expands and checks the value of --occurrence. */
#include "run/occurrence/occurrence.h"

#include <stdio.h>
#include <string.h>

#include "baton.h"
#include "lib/result.h"
#include "shared/time/datetime.h"
#include "shared/time/duration.h"

struct period {
    const char *word;
    uint64_t ms;
    uint64_t repeat_ms; /* a request within this time after a run's start counts as a repeat of the same firing */
};

static const struct period periods[] = {
    {"@minute", 60000, 10000},
    {"@hour", CLOCK_HOUR_MS, 240000},
    {"@day", 86400000, CLOCK_HOUR_MS - 60000},
};

static const struct period *period_find(const char *word)
{
    for (size_t i = 0; word != nullptr && i < _Countof(periods); i++) {
        if (strcmp(word, periods[i].word) == 0) {
            return &periods[i];
        }
    }
    return nullptr;
}

const char *occurrence_expand(const char *wanted, char text[CLOCK_TEXT_BYTES])
{
    if (wanted == nullptr || wanted[0] != '@' || strcmp(wanted, BATON_FIRING) == 0) {
        return wanted;
    }
    const struct period *period = period_find(wanted);
    if (period == nullptr) {
        return nullptr;
    }
    clock_format(clock_wall_ms() / period->ms * period->ms, text);
    return text;
}

uint64_t occurrence_period_ms(const char *wanted)
{
    const struct period *period = period_find(wanted);
    return period != nullptr ? period->ms : 0;
}

uint64_t occurrence_own_run_age_ms(const json_t *problem, const char *holder)
{
    const char *code = result_string(problem, "code");
    const json_t *run = json_object_get(problem, "run");
    int64_t at_s = 0;
    if ((strcmp(code, "occurrence_done") != 0 && strcmp(code, "attempts_exhausted") != 0) ||
        !result_has_string(run, "holder", holder) || !datetime_parse(result_string(run, "acquired_at"), &at_s)) {
        return 0;
    }
    int64_t age_ms = (int64_t)clock_wall_ms() - at_s * CLOCK_SECOND_MS;
    return age_ms > 0 ? (uint64_t)age_ms : 0;
}

bool occurrence_is_too_coarse(const char *wanted, uint64_t age_ms, char warning[OCCURRENCE_WARNING_BYTES])
{
    const struct period *period = period_find(wanted);
    bool is_fixed = wanted != nullptr && wanted[0] != '@' && strpbrk(wanted, "0123456789") == nullptr;
    if (period != nullptr ? age_ms < period->repeat_ms : !is_fixed || age_ms < CLOCK_HOUR_MS) {
        return false;
    }
    (void)snprintf(warning, OCCURRENCE_WARNING_BYTES,
                   "skipped, because this host ran --occurrence %.128s %s ago, and %s%s%s. If this is another firing, "
                   "name the firings with baton run --cron",
                   wanted, DURATION_TEXT(duration_coarse(age_ms)),
                   period != nullptr ? "that allows one run per " : "a fixed name runs only once",
                   period != nullptr ? period->word + 1 : "", period != nullptr ? " in UTC" : "");
    return true;
}
