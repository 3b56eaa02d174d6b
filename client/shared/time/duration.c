#include "shared/time/duration.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const uint64_t MOST_MS = (UINT64_C(1) << 53) - 1; /* the largest integer that is safe in JSON */

struct unit {
    const char *name;
    uint64_t ms;
    bool is_printed; /* `duration_format` uses this unit; the other units are only parsed */
};

/* Sorted from the largest unit to the smallest. */
static const struct unit units[] = {
    {"w", 604800000, false}, {"d", 86400000, true}, {"h", 3600000, true}, {"min", 60000, false},
    {"m", 60000, true},      {"s", 1000, true},     {"ms", 1, true},
};
enum { UNITS = _Countof(units) };

/* Reads a decimal number, and returns the text after it. Returns NULL if there is no number or it exceeds MOST_MS. */
static const char *number_parse(const char *at, uint64_t *number)
{
    const char *begin = at;
    *number = 0;
    for (; *at >= '0' && *at <= '9'; at++) {
        *number = *number * 10 + (uint64_t)(*at - '0');
        if (*number > MOST_MS) {
            return nullptr;
        }
    }
    return at == begin ? nullptr : at;
}

/* Returns the index in `units` of the unit at `at`, or UNITS if there is none. The whole run of letters must match, so
 * "ms" is not mistaken for "m". */
static int unit_find(const char *at)
{
    size_t len = strspn(at, "abcdefghijklmnopqrstuvwxyz");
    int i = 0;
    while (i < UNITS && (strlen(units[i].name) != len || memcmp(units[i].name, at, len) != 0)) {
        i++;
    }
    return i;
}

bool duration_parse(const char *text, uint64_t *ms)
{
    if (strcmp(text, "0") == 0) {
        *ms = 0;
        return true;
    }
    uint64_t sum = 0;
    uint64_t last_unit_ms = UINT64_MAX;
    do {
        uint64_t number;
        text = number_parse(text, &number);
        if (text == nullptr) {
            return false;
        }
        int unit = unit_find(text);
        if (unit == UNITS || units[unit].ms >= last_unit_ms || number > (MOST_MS - sum) / units[unit].ms) {
            return false;
        }
        sum += number * units[unit].ms;
        text += strlen(units[unit].name);
        last_unit_ms = units[unit].ms;
    } while (*text != 0);
    *ms = sum;
    return true;
}

const char *duration_format(uint64_t ms, char *text, size_t size)
{
    size_t len = 0;
    for (int i = 0; i < UNITS && ms > 0 && len < size; i++) {
        bool begins = ms >= 2 * units[i].ms || ms == units[i].ms;
        if (units[i].is_printed && (len > 0 || begins) && ms >= units[i].ms) {
            len += (size_t)snprintf(text + len, size - len, "%" PRIu64 "%s", ms / units[i].ms, units[i].name);
            ms %= units[i].ms;
        }
    }
    if (len == 0) {
        (void)snprintf(text, size, "0s");
    }
    return text;
}

uint64_t duration_coarse(uint64_t ms)
{
    uint64_t step = ms >= 86400000 ? 3600000 : ms >= 3600000 ? 60000 : ms >= 2000 ? 1000 : 1;
    return ms - ms % step;
}
