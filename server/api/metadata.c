/* metadata: validates the JSON object that a client may attach to its lock, and serializes it for storage: compact,
 * with sorted keys. */
#include <float.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/field.h"
#include "base/limits.h"

/* Whether `test` holds for each item or field of `value`, if it has any. */
static bool holds_for_children(const json_t *value, bool (*test)(const json_t *child, int argument), int argument)
{
    size_t i;
    json_t *item;
    const char *key;
    json_array_foreach(value, i, item)
    {
        if (!test(item, argument)) {
            return false;
        }
    }
    json_object_foreach((json_t *)value, key, item)
    {
        if (!test(item, argument)) {
            return false;
        }
    }
    return true;
}

/* Whether `value` has at most `depth` levels of nested arrays and objects. */
static bool is_shallow(const json_t *value, int depth)
{
    return (!json_is_object(value) && !json_is_array(value)) ||
           (depth > 0 && holds_for_children(value, is_shallow, depth - 1));
}

/* Whether every float in `value` survives a round trip through `digits` significant digits. */
static bool fits_precision(const json_t *value, int digits)
{
    char text[32];
    if (!json_is_real(value)) {
        return holds_for_children(value, fits_precision, digits);
    }
    (void)snprintf(text, sizeof text, "%.*g", digits, json_real_value(value));
    return strtod(text, nullptr) == json_real_value(value);
}

static int append_piece(const char *piece, size_t len, void *text)
{
    buffer_append(text, piece, len);
    return 0;
}

/* Serializes `value` compactly with sorted keys. All floats get the same precision: the lowest, from DBL_DIG up, that
 * preserves their values. The process aborts if jansson fails to allocate memory. */
static void render_metadata(const json_t *value, struct buffer *text)
{
    int digits = DBL_DIG;
    while (digits < DBL_DECIMAL_DIG && !fits_precision(value, digits)) {
        digits++;
    }
    size_t flags = JSON_COMPACT | JSON_SORT_KEYS | JSON_REAL_PRECISION((size_t)digits);
    CHECK(json_dump_callback(value, append_piece, text, flags) == 0);
}

bool take_metadata(const struct given *given)
{
    if (!json_is_object(given->value) || !is_shallow(given->value, LIMIT_JSON_DEPTH)) {
        return refuse_value(given, "be an object, nested at most %u deep", LIMIT_JSON_DEPTH);
    }
    struct buffer text;
    buffer_init(&text);
    render_metadata(given->value, &text);
    bool taken = text.len <= given->row->max ? take_copy(given, buffer_slice(&text))
                                             : refuse_value(given, "not be longer than %llu bytes as compact JSON",
                                                            (unsigned long long)given->row->max);
    buffer_close(&text);
    return taken;
}
