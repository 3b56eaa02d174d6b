/* whole_numbers: turns 600000.0 and 6e5 into integers.
 *
 * jansson rounds them to doubles, in which 1.00000000000000000001 and 1e-400 look whole too, so the literal decides.
 * jansson keeps the order of keys and duplicates are refused: the n-th real of the tree is the n-th of the text. */
#include "api/text/whole_numbers.h"

#include <string.h>

#include "base/check.h"
#include "base/limits.h"

#define EXPONENT_MAX 1000000000 /* more than a body has digits */

static bool is_one_of(uint8_t byte, const char *set)
{
    return strchr(set, byte) != NULL;
}

/* Returns the next number with a fraction or an exponent, without its sign, and moves `rest` behind it. `rest` is the
 * rest of valid JSON and has such a number. */
static struct slice next_real(struct slice *rest)
{
    const uint8_t *at = rest->base;
    for (;; at++) {
        CHECK(at < rest->base + rest->len);
        if (*at == '"') {
            for (at++; *at != '"'; at += *at == '\\' ? 2 : 1) {
            }
        } else if (*at >= '0' && *at <= '9') {
            struct slice literal = {.base = at, .len = strspn((const char *)at, "0123456789+-.eE")};
            bool is_real = strspn((const char *)at, "0123456789") < literal.len;
            at += literal.len; /* a bracket follows at the latest, so the spans end within the body */
            if (is_real) {
                *rest = (struct slice){.base = at, .len = rest->len - (size_t)(at - rest->base)};
                return literal;
            }
        }
    }
}

static int64_t exponent_of(struct slice text)
{
    int64_t exponent = 0;
    bool is_negative = false;
    for (size_t i = 0; i < text.len; i++) {
        is_negative = is_negative || text.base[i] == '-';
        if (!is_one_of(text.base[i], "eE+-") && exponent < EXPONENT_MAX) {
            exponent = exponent * 10 + (text.base[i] - '0');
        }
    }
    return is_negative ? -exponent : exponent;
}

/* True when the exponent moves the last nonzero digit in front of the decimal point. */
static bool literal_is_whole(struct slice literal)
{
    const char *text = (const char *)literal.base;
    size_t point = strspn(text, "0123456789");
    size_t end = strspn(text, "0123456789.");
    int64_t exponent = exponent_of((struct slice){.base = literal.base + end, .len = literal.len - end});
    while (end > 0 && is_one_of(literal.base[end - 1], "0.")) {
        end--;
    }
    int64_t decimals = (int64_t)end - (int64_t)point - (end > point ? 1 : 0);
    return end == 0 || decimals <= exponent;
}

/* A double holds every whole number up to LIMIT_NUMBER_MAX exactly. */
static bool is_whole(const json_t *real, struct slice literal)
{
    double value = json_real_value(real);
    return value >= 0 && value <= (double)LIMIT_NUMBER_MAX && literal_is_whole(literal);
}

struct walk {
    struct slice rest; /* of the body */
    const json_t *array;
};

/* `has_fields`: the keys of this object, or of the items of this array, are fields of the request. */
static void visit(struct walk *walk, json_t *value, bool has_fields)
{
    if (json_is_real(value)) {
        (void)next_real(&walk->rest);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        visit(walk, json_array_get(value, i), value == walk->array);
    }
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at)) {
        json_t *field = json_object_iter_value(at);
        if (!has_fields || !json_is_real(field)) {
            const char *key = json_object_iter_key(at);
            bool is_nested = has_fields && json_is_object(field) &&
                             (strcmp(key, "timetable") == 0 || strcmp(key, "constraints") == 0);
            visit(walk, field, field == walk->array || is_nested);
        } else if (is_whole(field, next_real(&walk->rest))) {
            CHECK(json_object_iter_set_new(value, at, json_integer((json_int_t)json_real_value(field))) == 0);
        }
    }
}

void whole_numbers_to_integers(json_t *root, struct slice body, const char *array)
{
    struct walk walk = {.rest = body, .array = array == NULL ? NULL : json_object_get(root, array)};
    visit(&walk, root, true);
}
