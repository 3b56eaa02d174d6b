#include "core/model/wall_end.h"

#include "core/model/feature_version.h"

static bool wall_can_end(const struct table_image *numbers)
{
    return numbers->rules_version >= RULES_VERSION_WALL_END && numbers->wall_is_agreed;
}

int64_t wall_end_of_deadline(const struct table_image *numbers, uint64_t deadline_ms)
{
    if (!wall_can_end(numbers) || deadline_ms == UINT64_MAX) {
        return WALL_END_NONE;
    }
    return numbers->wall_ms + (int64_t)(deadline_ms - numbers->now_ms);
}

uint64_t wall_end_limit_deadline(const struct table_image *numbers, uint64_t deadline_ms, int64_t end_wall_ms)
{
    if (!wall_can_end(numbers) || end_wall_ms == WALL_END_NONE || deadline_ms <= numbers->now_ms) {
        return deadline_ms;
    }
    if (end_wall_ms <= numbers->wall_ms) {
        return numbers->now_ms;
    }
    uint64_t left_ms = (uint64_t)end_wall_ms - (uint64_t)numbers->wall_ms;
    return left_ms < deadline_ms - numbers->now_ms ? numbers->now_ms + left_ms : deadline_ms;
}

bool wall_end_is_sound(const struct table_image *numbers, int64_t end_wall_ms)
{
    if (end_wall_ms == WALL_END_NONE) {
        return true;
    }
    bool is_over = numbers->wall_is_agreed && end_wall_ms <= numbers->wall_ms;
    return !is_over;
}
