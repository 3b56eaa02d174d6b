/* occurrence: parses the `occurrence` of an acquire, which names the firing that the lock is for. It refuses names that
 * were meant to change but never do, and removes the spaces from a timestamp. It also expands @minute, @hour and @day
 * to a timestamp, so that the log entry holds a fixed value. */
#include "api/occurrence.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "api/field.h"
#include "base/limits.h"
#include "core/model/instant.h"

/* Rewrites a timestamp without its spaces, because stored occurrences have none: "2026-12-25 04:00:00 +0100" becomes
 * "2026-12-25T04:00:00+0100". The result is stored in `out`. Returns `text` unchanged if it has no spaces, or if the
 * result is not a valid timestamp. */
static struct slice instant_without_spaces(struct slice text, uint8_t out[LIMIT_OCCURRENCE_BYTES])
{
    if (text.len == 0 || text.len > LIMIT_OCCURRENCE_BYTES || memchr(text.base, ' ', text.len) == nullptr) {
        return text;
    }
    struct slice joined = {.base = out};
    bool has_separator = false;
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.base[i] == ' ' && !has_separator ? 'T' : text.base[i];
        has_separator = has_separator || byte == 'T' || byte == 't';
        if (byte != ' ' || i + 1 == text.len || strchr("+-Zz", text.base[i + 1]) == nullptr) {
            out[joined.len++] = byte;
        }
    }
    struct instant instant;
    return instant_parse(joined, &instant) ? joined : text;
}

/* Whether `text` is a word that people send when they mean a period, in any case of letters. */
static bool is_word_for_period(struct slice text)
{
    static const char *const words[] = {"minute", "minutely", "hour",    "hourly",   "day",    "daily", "today",
                                        "date",   "night",    "nightly", "midnight", "firing", "now",   "week",
                                        "weekly", "month",    "monthly", "year",     "yearly"};
    for (size_t i = 0; i < _Countof(words); i++) {
        if (text.len == strlen(words[i]) && strncasecmp((const char *)text.base, words[i], text.len) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether `text` has something that a shell, a template or strftime should have replaced. */
static bool has_placeholder(struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.base[i];
        uint8_t next = i + 1 < text.len ? text.base[i + 1] : 0;
        if (byte == '$' || byte == '`' || (byte == '{' && next == '{') || (byte == '%' && isalpha(next))) {
            return true;
        }
    }
    return false;
}

bool take_occurrence(const struct given *given, struct slice text)
{
    if (slice_equal(text, slice_of("@firing"))) {
        given->request->command.acquire.wants_firing = true;
        return true;
    }
    /* Taken as a fixed name, a mistyped keyword such as @daily would let the job run only once. */
    if (slice_begins(text, slice_of("@")) && occurrence_period_s(text) == 0) {
        return refuse_value(given, "be an instant, @minute, @hour, @day or @firing, or a name without a leading @");
    }
    if (is_word_for_period(text)) {
        return refuse_value(given,
                            "change with each firing: under the fixed name %.*s, the job would run only once. Use "
                            "@day, @hour or @minute, or replace it with a cron expression for the job",
                            SLICE_PRINT(text));
    }
    if (has_placeholder(text)) {
        return refuse_value(given, "have no $, `, {{, or %% before a letter: under a placeholder that wasn't expanded, "
                                   "the job would run only once");
    }
    uint8_t joined[LIMIT_OCCURRENCE_BYTES];
    text = instant_without_spaces(text, joined);
    if (!text_is_visible(text, given->row->max)) {
        return refuse_value(
            given,
            "be an instant with an offset, such as 2026-03-01T02:00:00Z, or another string of 1 to %llu "
            "bytes of printable ASCII without spaces",
            (unsigned long long)given->row->max);
    }
    return take_copy(given, text);
}

uint32_t api_expand_occurrence(struct slice *occurrence, int64_t wall_ms, char text[API_OCCURRENCE_TEXT_BYTES])
{
    uint32_t period_s = occurrence_period_s(*occurrence);
    if (period_s != 0) {
        log_render_time(wall_ms - wall_ms % ((int64_t)period_s * 1000), text);
        *occurrence = slice_of(text);
    }
    return period_s;
}
