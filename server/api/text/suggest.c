#include "api/text/suggest.h"

#include <stdio.h>
#include <string.h>

#include "base/edit_cost.h"
#include "base/names.h"

enum { FOLDED_BYTES = 40, MIN_PART_BYTES = 3, COST_OF_PART = 2, COST_MAX = 4 };

/* Normalizes a name for comparison: keeps only letters and digits, converts to lower case, and drops a final "ms". This
 * makes ttl_ms, ttlMs and TTL equal. */
static void fold(struct slice name, char folded[FOLDED_BYTES])
{
    size_t len = 0;
    for (size_t i = 0; i < name.len && len < FOLDED_BYTES - 1; i++) {
        if (ascii_is_alphanumeric(name.base[i])) {
            folded[len++] = (char)(name.base[i] | 0x20);
        }
    }
    bool has_unit = len > 2 && folded[len - 2] == 'm' && folded[len - 1] == 's';
    folded[has_unit ? len - 2 : len] = 0;
}

static bool is_in_milliseconds(const char *name)
{
    const char *unit = strrchr(name, '_');
    return unit != nullptr && strcmp(unit, "_ms") == 0;
}

/* Whether one of two folded names contains the other, as safety_margin_ms contains "margin" and ttl_seconds contains
 * "ttl". Both must have at least MIN_PART_BYTES bytes. */
static bool is_part(const char *a, const char *b)
{
    return strlen(a) >= MIN_PART_BYTES && strlen(b) >= MIN_PART_BYTES &&
           (strstr(a, b) != nullptr || strstr(b, a) != nullptr);
}

/* Returns how far `typed`, which must already be folded, is from the known `name`. Returns SIZE_MAX if the two are too
 * different for `name` to be suggested. */
static size_t distance(const char *typed, const char *name)
{
    char folded[FOLDED_BYTES];
    fold(slice_of(name), folded);
    size_t cost = edit_cost(slice_of(typed), folded);
    if (cost > COST_OF_PART && is_part(typed, folded)) {
        return COST_OF_PART;
    }
    return cost <= COST_MAX && 2 * cost <= strlen(typed) + 1 ? cost : SIZE_MAX;
}

static void list_names(const char *const *known, size_t n, char sentence[SUGGEST_BYTES])
{
    size_t len = (size_t)snprintf(sentence, SUGGEST_BYTES, "Remove it: this request accepts%s", n == 0 ? " none." : "");
    for (size_t i = 0; i < n && len < SUGGEST_BYTES; i++) {
        len += (size_t)snprintf(sentence + len, SUGGEST_BYTES - len, " %s%s", known[i], i + 1 < n ? "," : ".");
    }
}

void suggest_name(struct slice unknown, const char *const *known, size_t n, char sentence[SUGGEST_BYTES])
{
    char typed[FOLDED_BYTES];
    fold(unknown, typed);
    const char *nearest = nullptr;
    size_t least = SIZE_MAX;
    for (size_t i = 0; i < n; i++) {
        size_t cost = distance(typed, known[i]);
        if (cost < least) {
            least = cost;
            nearest = known[i];
        }
    }
    if (nearest == nullptr) {
        list_names(known, n, sentence);
        return;
    }
    (void)snprintf(sentence, SUGGEST_BYTES, "Did you mean %s%s?", nearest,
                   is_in_milliseconds(nearest) ? ", in milliseconds" : "");
}
