#include "core/model/generated_id.h"

#include <string.h>

enum { LINE_HASH_DIGITS = 12, ERROR_HASH_DIGITS = 8 };

/* Removes a hyphen and the hexadecimal digits after it from the end of `*id`. Returns the number of digits, or 0 if the
 * id does not end that way. */
static size_t cut_number(struct slice *id)
{
    size_t begin = id->len;
    while (begin > 0 && strchr("0123456789abcdef", id->base[begin - 1]) != nullptr) {
        begin--;
    }
    size_t n_digits = id->len - begin;
    if (n_digits == 0 || begin == 0 || id->base[begin - 1] != '-') {
        return 0;
    }
    id->len = begin - 1;
    return n_digits;
}

static bool contains(struct slice id, const char *part)
{
    return memmem(id.base, id.len, part, strlen(part)) != nullptr;
}

bool id_is_generated(struct slice id)
{
    size_t n_digits = cut_number(&id);
    if (n_digits == ERROR_HASH_DIGITS) {
        return contains(id, "cron.error");
    }
    return (n_digits == LINE_HASH_DIGITS || cut_number(&id) == LINE_HASH_DIGITS) && contains(id, "cron.");
}
