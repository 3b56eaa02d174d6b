/* ISO 8601 instants: examples, and seeded properties against libc's calendar. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/model/instant.h"

#include <ctype.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define CHRISTMAS_S 1798167600 /* 2026-12-25T03:00:00Z */

enum { TEXT_BYTES = 96, ROUNDS = 50000 };

static void expect_instant(const char *text, struct instant expected)
{
    struct instant instant;
    if (!instant_parse(slice_of(text), &instant)) {
        fail_msg("\"%s\" is an instant", text);
    }
    if (instant_compare(instant, expected) != 0) {
        fail_msg("\"%s\" is %lld.%09u, not %lld.%09u", text, (long long)instant.seconds, instant.nanoseconds,
                 (long long)expected.seconds, expected.nanoseconds);
    }
}

static void spellings_of_one_instant(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "2026-12-25T04:00:00+0100",
        "2026-12-25T04:00:00+01",
        "2026-12-25T04:00:30+01:00:30",
        "2026-12-25T03:00Z",
        "2026-12-25T03Z",
        "2026-12-24T22-05:00",
        "2026-12-24T22:00-05",
        "20261225T030000Z",
        "20261225t0830+0530",
        "2026-12-25T030000z",
        "2026-12-25T03:00:00,000Z",
        "2026-12-25T03:00:00.000000000000Z",
        "2026-12-25T08.5+05:30",
        "2026-12-25T04:00:00+01:00[Europe/Berlin]",
        "2026-12-25T03:00Z[!UTC][u-ca=iso8601]",
        "2026-12-25T04:00+01:00[+01:00]",
        "2026-12-25T04:00+01:00[GMT+01:00]",
        "2026-12-25t04:00+01:00[europe/berlin]",
        "2026-12-25t03:00z[utc]",
        "2026-12-24T24:00-03",
        "2026-12-24T24:00:00.000-03:00",
        "2026-359T03:00Z",
        "2026359T03Z",
        "2026-W52-5T03:00Z",
        "2026w525T03Z",
        "+002026-12-25T03:00:00Z",
    };
    for (size_t i = 0; i < _Countof(texts); i++) {
        struct instant instant;
        expect_instant(texts[i], (struct instant){CHRISTMAS_S, 0});
        assert_false(instant_parse_rfc3339(slice_of(texts[i]), &instant));
    }
}

static void fractions_are_exact(void **state)
{
    (void)state;
    expect_instant("2026-12-25T03,25Z", (struct instant){CHRISTMAS_S + 900, 0});
    expect_instant("2026-12-25T03:00.01Z", (struct instant){CHRISTMAS_S, 600000000});
    expect_instant("2026-12-25T03.0000000000025Z", (struct instant){CHRISTMAS_S, 9});
    expect_instant("2026-12-25T03:00:00.9999999999Z", (struct instant){CHRISTMAS_S, 999999999});
    expect_instant("19901231T235960Z", (struct instant){662688000, 0});
}

static void near_misses_are_strings(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "2026-12-25",
        "2026-12-25Z",
        "2026-12-25+01:00",
        "2026-12-25T03",
        "20261225T030000",
        "20261225030000Z",
        "2026-12-25T03:00[Europe/Berlin]",
        "2026-12-25T03-00-00Z",
        "2026-12-25T03-15",
        "20261225T18-00",
        "2026-12T03Z",
        "2026-1225T03Z",
        "202612-25T03Z",
        "2026-12-25T3Z",
        "2026-12-25T030Z",
        "2026-12-25T03:0000Z",
        "2026-12-25T03:Z",
        "2026-12-25T03.5:00Z",
        "2026-12-25T03+1",
        "2026-12-25T03+010",
        "2026-12-25T03+24",
        "2026-12-25T03+01:00:60",
        "2026-12-25T03Z[]",
        "2026-12-25T03Z[!]",
        "2026-12-25T03Z[2]",
        "2026-12-25T03Z[1/4]",
        "2026-12-25T03Z[~/backup]",
        "2026-12-25T03Z[shard-2]",
        "2026-12-25T03Z[UTC][shard=2]",
        "2026-12-25T03Z[UTC",
        "2026-12-25T03Z[[UTC]",
        "2026-12-25T03Z[UTC]x",
        "2026-12-25T24:01Z",
        "2026-12-25T24:00:00.1Z",
        "2026-12-31T24:00:60Z",
        "2026-12-25T25Z",
        "2026-000T03Z",
        "2026-366T03Z",
        "2026-W00-1T03Z",
        "2025-W53-1T03Z",
        "2026-W52-0T03Z",
        "2026-W52-8T03Z",
        "2026-W525T03Z",
        "2026-W52T03Z",
        "9999-W52-6T03Z",
        "+010000-01-01T03Z",
        "+026-01-01T03Z",
        "+0002026-01-01T03Z",
    };
    for (size_t i = 0; i < _Countof(texts); i++) {
        struct instant instant;
        if (instant_parse(slice_of(texts[i]), &instant)) {
            fail_msg("\"%s\" isn't an instant", texts[i]);
        }
    }
}

/* ---- properties ---- */

static int64_t draw(uint64_t *seed, uint64_t below)
{
    *seed ^= *seed << 13;
    *seed ^= *seed >> 7;
    *seed ^= *seed << 17;
    return (int64_t)(*seed % below);
}

/* Draws an instant of the years 1001 to 9998, and has strftime write it in some spelling. */
static struct instant draw_spelling(uint64_t *seed, char text[TEXT_BYTES])
{
    static const char *const dates[] = {"%Y-%m-%d", "%Y-%m-%d", "%Y%m%d", "%Y-%j", "%Y%j", "%G-W%V-%u", "%GW%V%u"};
    static const struct {
        const char *format;
        int unit_s;
    } times[] = {{"T%H:%M:%S", 1}, {"T%H:%M:%S", 1}, {"T%H%M%S", 1}, {"T%H:%M", 60}, {"T%H%M", 60}, {"T%H", 3600}};
    int64_t form = draw(seed, _Countof(times));
    time_t local = -30578688000 + draw(seed, 283900000000);
    local -= (local % times[form].unit_s + times[form].unit_s) % times[form].unit_s;
    struct tm tm;
    assert_non_null(gmtime_r(&local, &tm));
    size_t len = strftime(text, TEXT_BYTES, dates[draw(seed, _Countof(dates))], &tm);
    len += strftime(text + len, TEXT_BYTES - len, times[form].format, &tm);

    int thousandths = draw(seed, 2) == 0 ? 0 : (int)draw(seed, 1000);
    if (thousandths != 0) {
        len += (size_t)snprintf(text + len, TEXT_BYTES - len, "%c%03d", ".,"[draw(seed, 2)], thousandths);
    }
    int64_t ms = (int64_t)thousandths * times[form].unit_s;

    static const char *const offsets[] = {"Z", "%c%02d", "%c%02d%02d", "%c%02d:%02d"};
    int64_t offset = draw(seed, _Countof(offsets));
    /* "T03-15" is ambiguous, so it is not parsed as an instant. */
    bool could_be_minutes = times[form].unit_s == 3600 && thousandths == 0 && offset == 1;
    int sign = draw(seed, 2) == 0 || could_be_minutes ? 1 : -1;
    int hours = offset >= 1 ? (int)draw(seed, 24) : 0;
    int minutes = offset >= 2 ? (int)draw(seed, 60) : 0;
    len += (size_t)snprintf(text + len, TEXT_BYTES - len, offsets[offset], sign < 0 ? '-' : '+', hours, minutes);
    (void)snprintf(text + len, TEXT_BYTES - len, "%s", draw(seed, 5) == 0 ? "[Asia/Tokyo]" : "");
    for (char *at = text; *at != 0; at++) {
        *at = draw(seed, 4) == 0 ? (char)tolower((unsigned char)*at) : *at;
    }
    return (struct instant){local + ms / 1000 - sign * (hours * 3600 + minutes * 60), (uint32_t)(ms % 1000) * 1000000};
}

static void every_spelling_gives_its_instant(void **state)
{
    (void)state;
    uint64_t seed = 21;
    for (int round = 0; round < ROUNDS; round++) {
        char text[TEXT_BYTES];
        struct instant instant = draw_spelling(&seed, text);
        expect_instant(text, instant);
    }
}

/* Logs of older feature versions replay identically only if their grammar accepts exactly RFC 3339. The test also feeds
 * it damaged strings. */
static void the_rfc3339_grammar_is_an_exact_subset(void **state)
{
    (void)state;
    regex_t rfc3339;
    assert_int_equal(regcomp(&rfc3339,
                             "^[0-9]{4}-[0-9]{2}-[0-9]{2}[Tt]([01][0-9]|2[0-3]):[0-9]{2}:[0-9]{2}(\\.[0-9]{1,9})?"
                             "([Zz]|[+-][0-9]{2}:[0-9]{2})$",
                             REG_EXTENDED | REG_NOSUB),
                     0);
    static const char alphabet[] = "0123456789-+:.,TZW[] ";
    uint64_t seed = 3339;
    unsigned accepted = 0;
    for (int round = 0; round < ROUNDS; round++) {
        char text[TEXT_BYTES];
        (void)draw_spelling(&seed, text);
        for (int64_t edits = draw(&seed, 3); edits > 0; edits--) {
            int64_t at = draw(&seed, strlen(text));
            text[at] = alphabet[draw(&seed, sizeof alphabet - 1)];
        }
        struct instant wide;
        struct instant narrow;
        bool is_expected = instant_parse(slice_of(text), &wide) && regexec(&rfc3339, text, 0, nullptr, 0) == 0;
        if (instant_parse_rfc3339(slice_of(text), &narrow) != is_expected) {
            fail_msg("\"%s\" %s RFC 3339", text, is_expected ? "is" : "isn't");
        }
        assert_true(!is_expected || instant_compare(wide, narrow) == 0);
        accepted += is_expected ? 1 : 0;
    }
    regfree(&rfc3339);
    assert_uint_in_range(accepted, ROUNDS / 200, ROUNDS / 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spellings_of_one_instant),
        cmocka_unit_test(fractions_are_exact),
        cmocka_unit_test(near_misses_are_strings),
        cmocka_unit_test(every_spelling_gives_its_instant),
        cmocka_unit_test(the_rfc3339_grammar_is_an_exact_subset),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
