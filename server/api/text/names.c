/* names: the character rules for ids, host names and freeze scopes, and the decoding of numbers and percent escapes. */
#include "api/text/names.h"

#include <string.h>

#include "base/names.h"

bool prefix_is_valid(struct slice prefix)
{
    return prefix.len <= LIMIT_NAME_BYTES && name_bytes_are_valid(prefix);
}

bool schedule_id_is_valid(struct slice name)
{
    return name.len > 0 && ascii_is_alphanumeric(name.base[0]) && prefix_is_valid(name);
}

bool scope_is_valid(struct slice scope)
{
    if (scope.len == 0 || scope.len > LIMIT_NAME_BYTES || scope.base[scope.len - 1] != '*') {
        return schedule_id_is_valid(scope);
    }
    scope.len--;
    return scope.len == 0 || schedule_id_is_valid(scope);
}

bool host_is_valid(struct slice name)
{
    return text_is_visible(name, LIMIT_NAME_BYTES);
}

bool number_parse(struct slice text, uint64_t max, uint64_t *number)
{
    const size_t most_digits = 16; /* LIMIT_NUMBER_MAX has 16 digits, and 16 digits can't overflow */
    if (text.len == 0 || text.len > most_digits || text.base[0] == '0') {
        return false;
    }
    *number = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (text.base[i] < '0' || text.base[i] > '9') {
            return false;
        }
        *number = *number * 10 + (uint64_t)(text.base[i] - '0');
    }
    return *number <= max;
}

static int hex_digit(uint8_t c)
{
    if (c >= '0' && c <= '9') {
        return c - '0';
    }
    c |= 0x20;
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

bool percent_decode(struct slice encoded, struct arena *arena, struct slice *decoded)
{
    *decoded = encoded;
    if (memchr(encoded.base, '%', encoded.len) == nullptr) {
        return true;
    }
    uint8_t *out = arena_alloc(arena, encoded.len);
    if (out == nullptr) {
        return false;
    }
    size_t n = 0;
    for (size_t i = 0; i < encoded.len; i++) {
        out[n] = encoded.base[i];
        if (encoded.base[i] == '%') {
            int high = i + 2 < encoded.len ? hex_digit(encoded.base[i + 1]) : -1;
            int low = i + 2 < encoded.len ? hex_digit(encoded.base[i + 2]) : -1;
            if (high < 0 || low < 0) {
                return false;
            }
            out[n] = (uint8_t)(high << 4 | low);
            i += 2;
        }
        n++;
    }
    *decoded = (struct slice){.base = out, .len = n};
    return true;
}

static int digit_value(uint8_t digit)
{
    return digit >= '0' && digit <= '9' ? digit - '0' : digit >= 'a' && digit <= 'f' ? digit - 'a' + 10 : -1;
}

bool hexadecimal_parse(struct slice text, uint8_t *bytes, size_t size)
{
    if (text.len != 2 * size) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        int high = digit_value(text.base[2 * i]);
        int low = digit_value(text.base[2 * i + 1]);
        if (high < 0 || low < 0) {
            return false;
        }
        bytes[i] = (uint8_t)(16 * high + low);
    }
    return true;
}
