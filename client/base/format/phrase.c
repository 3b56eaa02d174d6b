#include "base/format/phrase.h"

#include <stdio.h>

void phrase(const struct output *output, const struct part *parts, const json_t *object, char *text, size_t size)
{
    size_t len = 0;
    text[0] = 0;
    for (; parts->key != nullptr; parts++) {
        char value[2048];
        const struct show_field field = {.key = parts->key, .kind = parts->kind};
        (void)show_value(output, &field, object, value, sizeof value);
        if (value[0] != 0 && len < size) {
            len += (size_t)snprintf(text + len, size - len, "%s%s%s%s", len > 0 ? ", " : "", parts->before, value,
                                    parts->after);
        }
    }
}
