#include "core/model/image.h"

#include "core/model/feature_version.h"

int64_t table_estimated_wall_ms(const struct table_image *numbers)
{
    const struct downtime *downtime = &numbers->downtime;
    if (numbers->rules_version < RULES_VERSION_ESTIMATED_WALL || numbers->wall_is_agreed || !downtime->has_anchor) {
        return numbers->wall_ms;
    }
    uint64_t passed_ms = numbers->now_ms - downtime->anchor_ms;
    int64_t advanced_ms =
        downtime->anchor_wall_ms + (int64_t)(passed_ms < LIMIT_NUMBER_MAX ? passed_ms : LIMIT_NUMBER_MAX);
    return advanced_ms > numbers->wall_ms ? advanced_ms : numbers->wall_ms;
}
