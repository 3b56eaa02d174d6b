#include "shared/time/tzif.h"

#include <string.h>

enum { HEADER_BYTES = 44, VERSION_AT = 4, COUNTS_AT = 20, TYPE_BYTES = 6, RULE_BYTES = 128, OFFSET_MAX_S = 26 * 3600 };
enum count { UT_FLAGS, STANDARD_FLAGS, LEAP_SECONDS, TRANSITIONS, TYPES, CHARACTERS, COUNTS };

/* Reads a big-endian integer of `len` bytes in two's complement. */
static int64_t read_signed(const uint8_t *bytes, size_t len)
{
    uint64_t value = bytes[0] >= 0x80 ? UINT64_MAX : 0;
    for (size_t i = 0; i < len; i++) {
        value = value << 8 | bytes[i];
    }
    return (int64_t)value;
}

static int64_t transition_time(const struct tzif *tzif, size_t i)
{
    return read_signed(tzif->times + i * tzif->time_bytes, tzif->time_bytes);
}

static int64_t type_offset(const struct tzif *tzif, size_t type)
{
    return read_signed(tzif->types + type * TYPE_BYTES, 4);
}

static bool block_is_sound(const struct tzif *tzif, size_t types)
{
    for (size_t i = 0; i < tzif->count; i++) {
        if (tzif->indexes[i] >= types || (i > 0 && transition_time(tzif, i) <= transition_time(tzif, i - 1))) {
            return false;
        }
    }
    for (size_t i = 0; i < types; i++) {
        if (type_offset(tzif, i) < -OFFSET_MAX_S || type_offset(tzif, i) > OFFSET_MAX_S) {
            return false;
        }
    }
    return types > 0;
}

/* Parses a header and its data block. Returns their total length, or 0 if they are damaged. */
static size_t parse_block(const uint8_t *bytes, size_t len, size_t time_bytes, struct tzif *tzif)
{
    if (len < HEADER_BYTES || memcmp(bytes, "TZif", 4) != 0) {
        return 0;
    }
    const size_t item_bytes[COUNTS] = {1, 1, time_bytes + 4, time_bytes + 1, TYPE_BYTES, 1};
    uint32_t counts[COUNTS];
    uint64_t end = HEADER_BYTES;
    for (size_t i = 0; i < COUNTS; i++) {
        counts[i] = (uint32_t)read_signed(bytes + COUNTS_AT + 4 * i, 4);
        end += (uint64_t)counts[i] * item_bytes[i];
    }
    if (end > len) {
        return 0;
    }
    *tzif = (struct tzif){.times = bytes + HEADER_BYTES, .count = counts[TRANSITIONS], .time_bytes = time_bytes};
    tzif->indexes = tzif->times + tzif->count * time_bytes;
    tzif->types = tzif->indexes + tzif->count;
    return block_is_sound(tzif, counts[TYPES]) ? (size_t)end : 0;
}

/* Parses the footer, which is a POSIX TZ rule between two newlines. The rule may be empty. */
static bool parse_footer(const uint8_t *bytes, size_t len, struct tzif *tzif)
{
    char rule[RULE_BYTES];
    if (len < 2 || len > sizeof rule || bytes[0] != '\n' || bytes[len - 1] != '\n') {
        return false;
    }
    memcpy(rule, bytes + 1, len - 2);
    rule[len - 2] = 0;
    tzif->has_rule = len > 2;
    return !tzif->has_rule || zone_rule_parse(rule, &tzif->rule);
}

bool tzif_parse(const uint8_t *bytes, size_t len, struct tzif *tzif)
{
    size_t first = parse_block(bytes, len, 4, tzif);
    if (first == 0 || bytes[VERSION_AT] == 0) {
        return first != 0;
    }
    size_t second = parse_block(bytes + first, len - first, 8, tzif);
    return second != 0 && parse_footer(bytes + first + second, len - first - second, tzif);
}

int64_t tzif_offset(const struct tzif *tzif, int64_t at_s, int64_t *until_s)
{
    size_t passed = 0;
    for (size_t end = tzif->count; passed < end;) {
        size_t middle = passed + (end - passed) / 2;
        if (transition_time(tzif, middle) <= at_s) {
            passed = middle + 1;
        } else {
            end = middle;
        }
    }
    if (passed == tzif->count && tzif->has_rule) {
        return zone_rule_offset(&tzif->rule, at_s, until_s);
    }
    *until_s = passed < tzif->count ? transition_time(tzif, passed) : INT64_MAX;
    return type_offset(tzif, passed > 0 ? tzif->indexes[passed - 1] : 0);
}
