#include "base/duration_text.h"

#include <inttypes.h>

void append_duration(struct buffer *text, uint64_t ms)
{
    static const struct {
        uint64_t ms;
        const char *name;
    } units[] = {{86400000, "d"}, {3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}};
    size_t i = 0;
    while (units[i].ms > 1 && ms < units[i].ms) {
        i++;
    }
    buffer_printf(text, "%" PRIu64 "%s", ms / units[i].ms, units[i].name);
    if (units[i].ms > 1000 && ms % units[i].ms >= units[i + 1].ms) {
        buffer_printf(text, "%" PRIu64 "%s", ms % units[i].ms / units[i + 1].ms, units[i + 1].name);
    }
}
