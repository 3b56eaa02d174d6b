/* whole_numbers: turns numbers such as 600000.0 and 6e5 into integers. jansson calls a number with a fraction or an
 * exponent a "real".
 *
 * jansson rounds reals to doubles, in which 1.00000000000000000001 and 1e-400 look whole too. Whether a number is whole
 * is therefore decided from its literal in the body's text. To find that literal, the tree and the text are walked in
 * step. jansson preserves the order of keys and duplicate keys are rejected, so the n-th real in the tree is the n-th
 * real in the text. */
#include "api/text/whole_numbers.h"

#include <string.h>

#include "base/check.h"
#include "base/limits.h"

/* exponent_of ignores an exponent's further digits once it reaches this value, to avoid an overflow. That can't change
 * the result, because the value exceeds the number of digits in any body. */
#define EXPONENT_MAX 1000000000

static bool is_one_of(uint8_t byte, const char *set)
{
    return strchr(set, byte) != nullptr;
}

/* Returns the next literal in `rest` that has a fraction or an exponent, without its sign, and advances `rest` past it.
 * `rest` must be the remainder of a valid JSON text, and must contain such a literal. */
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
            /* The body may lack a final NUL, but the strspn calls above stay within it, because a closing bracket
             * follows every number at some point. */
            at += literal.len;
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

/* Whether the literal is exactly a whole number: it is zero, or its last nonzero digit is left of the decimal point
 * once the exponent is applied. */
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

/* Whether the real is a whole number from 0 to LIMIT_NUMBER_MAX. A double represents every such number exactly. */
static bool is_whole(const json_t *real, struct slice literal)
{
    double value = json_real_value(real);
    return value >= 0 && value <= (double)LIMIT_NUMBER_MAX && literal_is_whole(literal);
}

struct walk {
    struct slice rest; /* the part of the body that has not been scanned yet */
    const json_t *array;
};

/* Walks `value` in document order, and advances `walk->rest` past each real. `has_fields` is true if `value` is an
 * object whose keys are fields of the request, or an array of such objects. Only the values of those fields are
 * converted, so other reals, such as those in a lock's metadata, stay as they are. */
static void visit(struct walk *walk, json_t *value, bool has_fields)
{
    if (json_is_real(value)) {
        (void)next_real(&walk->rest);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        visit(walk, json_array_get(value, i), value == walk->array);
    }
    for (void *at = json_object_iter(value); at != nullptr; at = json_object_iter_next(value, at)) {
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
    struct walk walk = {.rest = body, .array = array == nullptr ? nullptr : json_object_get(root, array)};
    visit(&walk, root, true);
}
