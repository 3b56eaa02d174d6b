/* load: parses a request body into a JSON tree with jansson. It limits the number of values beforehand, to bound
 * memory. If parsing fails, the error response names the field or the position. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/json.h"
#include "api/request.h"
#include "api/text/whole_numbers.h"
#include "base/limits.h"
#include "base/text.h"

#define PLACE_BYTES 128u

/* Returns the index of the quote that closes the string whose content begins at `i`, or `end` if there is none. */
static size_t string_end(struct slice body, size_t i, size_t end)
{
    while (i < end && body.base[i] != '"') {
        i += body.base[i] == '\\' ? 2 : 1;
    }
    return i < end ? i : end;
}

/* The state of a simple scan of the body, which counts values and tracks the current field for error messages. In an
 * array of objects, it also tracks the item and the item's field. Names are not unescaped. */
struct reading {
    const char *array;  /* the name of the field that is an array of objects; NULL if there is none */
    struct slice field; /* the current top-level field; absent before the first one */
    struct slice item_field;
    size_t depth;
    size_t n_values;
    size_t max_values;
    size_t item;
    bool is_object;      /* the outermost value is an object */
    bool is_array;       /* the current field is `array` */
    bool item_is_object; /* the current item of `array` is an object */
    bool is_key;         /* the next string is a key */
};

static void read_open(struct reading *reading, uint8_t c)
{
    switch (reading->depth) {
    case 0:
        reading->is_object = c == '{';
        reading->is_key = reading->is_object;
        break;
    case 1:
        reading->is_array =
            c == '[' && reading->array != nullptr && slice_equal(reading->field, slice_of(reading->array));
        reading->item = 0;
        break;
    case 2:
        reading->item_is_object = reading->is_array && c == '{';
        reading->is_key = reading->item_is_object;
        break;
    default:
        break;
    }
    reading->item_field = reading->depth > 2 ? reading->item_field : (struct slice){0};
    reading->depth++;
    reading->n_values++;
}

static void read_comma(struct reading *reading)
{
    reading->n_values++;
    if (reading->depth == 1) {
        reading->is_key = reading->is_object;
        reading->is_array = false;
    } else if (reading->depth == 2) {
        reading->item++;
        reading->item_field = (struct slice){0};
    } else if (reading->depth == 3) {
        reading->is_key = reading->item_is_object;
    }
}

static void read_string(struct reading *reading, struct slice string)
{
    if (reading->is_key && reading->depth == 1) {
        reading->field = string;
    } else if (reading->is_key) {
        reading->item_field = string;
    }
    reading->is_key = false;
}

/* Scans the body up to the index `end`, or until the number of values exceeds `max_values`. */
static void read_until(struct reading *reading, struct slice body, size_t end)
{
    for (size_t i = 0; i < end && reading->n_values <= reading->max_values; i++) {
        uint8_t c = body.base[i];
        if (c == '"') {
            size_t begin = i + 1;
            i = string_end(body, begin, end);
            read_string(reading, (struct slice){.base = body.base + begin, .len = i - begin});
        } else if (c == '{' || c == '[') {
            read_open(reading, c);
        } else if (c == '}' || c == ']') {
            reading->depth -= reading->depth > 0;
            reading->is_key = false;
        } else if (c == ',') {
            read_comma(reading);
        }
    }
}

/* Names the scan's position: a field, an item of the array ("locks[3]"), or a field of that item. */
static struct slice reading_place(const struct reading *reading, char text[PLACE_BYTES])
{
    if (!slice_is_present(reading->field)) {
        return slice_of("body");
    }
    if (!reading->is_array || reading->depth < 2) {
        return reading->field;
    }
    bool has_item_field = slice_is_present(reading->item_field);
    struct slice item_field = has_item_field ? reading->item_field : slice_of("");
    item_field.len = item_field.len < PLACE_BYTES ? item_field.len : PLACE_BYTES;
    (void)snprintf(text, PLACE_BYTES, "%s[%zu]%s%.*s", reading->array, reading->item, has_item_field ? "." : "",
                   SLICE_PRINT(item_field));
    return slice_of(text);
}

static bool refuse_too_deep(struct slice field, struct api_answer *answer)
{
    return refuse(answer, API_INVALID_FIELD, field,
                  "The body is nested too deeply: use at most %u levels of arrays and objects.", LIMIT_JSON_DEPTH);
}

/* Returns a cheap upper bound on the number of nested values, each of which follows a comma or an opening bracket. */
static size_t count_values_at_most(struct slice body)
{
    static const bool precedes_value[UINT8_MAX + 1] = {[','] = true, ['['] = true, ['{'] = true};
    size_t n = 0;
    for (size_t i = 0; i < body.len; i++) {
        n += precedes_value[body.base[i]];
    }
    return n;
}

/* Rejects a body with more than `max_values` values. They are counted before jansson parses them, because a value takes
 * many times more memory in jansson's tree than in the text. */
static bool check_values(struct slice body, const char *array, unsigned max_values, struct api_answer *answer)
{
    struct reading reading = {.array = array, .max_values = max_values};
    if (body.len > max_values && count_values_at_most(body) > max_values) {
        read_until(&reading, body, body.len);
    }
    if (reading.n_values <= max_values) {
        return true;
    }
    struct slice field = slice_is_present(reading.field) ? reading.field : slice_of("body");
    if (reading.depth > LIMIT_JSON_DEPTH) {
        return refuse_too_deep(field, answer);
    }
    return refuse(answer, API_INVALID_FIELD, field,
                  "The body holds more than %u values, which is more than any request needs: send fewer.", max_values);
}

/* Renders the error response for a body that jansson has rejected. jansson reports the position of the error but not
 * the field, so the body is scanned up to that position. The cases of the switch are valid JSON that no field accepts;
 * any other error is malformed JSON. */
static bool refuse_unparsed(struct slice body, const char *array, const json_error_t *error, struct api_answer *answer)
{
    char place[PLACE_BYTES];
    struct reading reading = {.array = array, .max_values = SIZE_MAX};
    size_t end = error->position < 0 ? 0 : (size_t)error->position;
    read_until(&reading, body, end < body.len ? end : body.len);
    struct slice field = reading_place(&reading, place);
    switch (json_error_code(error)) {
    case json_error_duplicate_key:
        return refuse(answer, API_INVALID_FIELD, field, "A field is given twice: give it once.");
    case json_error_numeric_overflow:
        return refuse(answer, API_INVALID_FIELD, field, "A number is too large: send a smaller one.");
    case json_error_null_character:
    case json_error_null_byte_in_key:
        return refuse(answer, API_INVALID_FIELD, field, "A string contains the character U+0000: remove it.");
    case json_error_stack_overflow: /* jansson's own depth limit, far above LIMIT_JSON_DEPTH */
        return refuse_too_deep(field, answer);
    default:
        return refuse(answer, API_MALFORMED_JSON, slice_of("body"),
                      "Send a JSON object: at line %d, column %d, the body is not valid JSON (%s).", error->line,
                      error->column, error->text);
    }
}

/* The arena that jansson allocates from while tree_load runs. jansson allocates three or four times for each field, so
 * an arena is cheaper than malloc. jansson's allocator is global, so tree_load replaces it only for the duration of one
 * call. */
static struct arena *growing;

static void *tree_alloc(size_t size)
{
    return arena_alloc(growing, size);
}

static void tree_free(void *at)
{
    (void)at;
}

static json_t *tree_load(struct slice body, const char *array, struct arena *tree, json_error_t *error)
{
    growing = tree;
    json_set_alloc_funcs(tree_alloc, tree_free);
    json_t *root = json_loadb((const char *)body.base, body.len, JSON_REJECT_DUPLICATES, error);
    if (json_is_object(root)) {
        whole_numbers_to_integers(root, body, array);
    }
    json_set_alloc_funcs(malloc, free);
    growing = nullptr;
    return root;
}

json_t *body_load(struct slice body, const char *array, unsigned max_values, struct arena *tree,
                  struct api_answer *answer)
{
    body = text_skip_bom(body);
    /* NUL bytes are rejected here, because jansson would silently ignore one that follows a number. */
    if (body.len == 0 || memchr(body.base, 0, body.len) != nullptr) {
        (void)refuse(answer, API_MALFORMED_JSON, slice_of("body"), "Send a JSON object: the body %s.",
                     body.len == 0 ? "is empty" : "contains a NUL byte. Send it as UTF-8, not UTF-16");
        return nullptr;
    }
    if (!check_values(body, array, max_values, answer)) {
        return nullptr;
    }
    json_error_t error;
    json_t *root = tree_load(body, array, tree, &error);
    if (root == nullptr) {
        (void)refuse_unparsed(body, array, &error, answer);
    } else if (!json_is_object(root)) {
        (void)refuse(answer, API_MALFORMED_JSON, slice_of("body"), "Send a JSON object, not an array.");
        root = nullptr;
    }
    return root;
}
