/* urlencoded: splits a form into pairs and decodes them, and matches media types. form.c gives the pairs their
 * meaning. */
#include "api/text/urlencoded.h"

#include <string.h>
#include <strings.h>

#include "api/text/names.h"
#include "base/text.h"

/* Returns the text before the next `separator`, or all of `rest` if there is no separator. Advances `rest` past that
 * text and the separator. */
static struct slice take_until(struct slice *rest, char separator)
{
    const uint8_t *end = rest->len == 0 ? nullptr : memchr(rest->base, separator, rest->len);
    struct slice taken = {.base = rest->base, .len = end == nullptr ? rest->len : (size_t)(end - rest->base)};
    size_t used = taken.len + (end != nullptr);
    if (used > 0) {
        *rest = (struct slice){.base = rest->base + used, .len = rest->len - used};
    }
    return taken;
}

static bool is_name_byte(uint8_t byte)
{
    return ascii_is_alphanumeric(byte) || byte == '_' || byte == '-' || byte == '.' || byte == '%';
}

bool urlencoded_begins(struct slice body)
{
    size_t len = 0;
    while (len < body.len && is_name_byte(body.base[len])) {
        len++;
    }
    return len > 0 && len < body.len && body.base[len] == '=';
}

bool urlencoded_next(struct slice *rest, struct urlencoded_pair *pair)
{
    while (rest->len > 0) {
        pair->value = take_until(rest, '&');
        if (pair->value.len > 0) {
            pair->name = take_until(&pair->value, '=');
            return true;
        }
    }
    return false;
}

static bool is_printable(struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        if ((text.base[i] < ' ' && text.base[i] != '\t') || text.base[i] > '~') {
            return false;
        }
    }
    return true;
}

const char *urlencoded_decode(struct slice encoded, struct arena *arena)
{
    uint8_t *spaced = arena_alloc(arena, encoded.len + 1);
    if (spaced == nullptr) {
        return nullptr;
    }
    for (size_t i = 0; i < encoded.len; i++) {
        spaced[i] = encoded.base[i] == '+' ? ' ' : encoded.base[i];
    }
    struct slice decoded;
    if (!percent_decode((struct slice){.base = spaced, .len = encoded.len}, arena, &decoded) ||
        !is_printable(decoded)) {
        return nullptr;
    }
    return (const char *)arena_copy(arena, decoded).base;
}

bool media_types_include(struct slice header, const char *type)
{
    while (header.len > 0) {
        struct slice item = take_until(&header, ',');
        struct slice listed = text_trim(take_until(&item, ';'));
        if (listed.len == strlen(type) && strncasecmp((const char *)listed.base, type, listed.len) == 0) {
            return true;
        }
    }
    return false;
}
