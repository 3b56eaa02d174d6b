/* Records the service's outages, during which state time stood still. The *anchor* is the state time and the wall-clock
 * time of the last log entry with an agreed time. After a change of leader, an outage is measured from the anchor. */
#include "core/store/downtime.h"

#include <string.h>

#include "core/model/feature_version.h"
#include "core/store/table.h"

static uint64_t capped(uint64_t ms)
{
    return ms < LIMIT_NUMBER_MAX ? ms : LIMIT_NUMBER_MAX;
}

/* Frees one place in the list of outages: removes the shortest outage other than the oldest, and adds its length to the
 * outage before it. A duration, such as a cool-down, that began between the two outages then does not count the removed
 * outage as elapsed time. So the merge can make a duration end late, but never early. */
static void merge_shortest(struct downtime *downtime)
{
    struct outage *shortest = &downtime->outages[1];
    struct outage *end = downtime->outages + downtime->n_outages--;
    for (struct outage *outage = shortest + 1; outage < end; outage++) {
        shortest = outage->lost_ms < shortest->lost_ms ? outage : shortest;
    }
    shortest[-1].lost_ms = capped(shortest[-1].lost_ms + shortest->lost_ms);
    memmove(shortest, shortest + 1, (size_t)(end - shortest - 1) * sizeof *shortest);
}

static void add_outage(struct table_image *numbers)
{
    struct downtime *downtime = &numbers->downtime;
    uint64_t passed_ms = numbers->now_ms - downtime->anchor_ms;
    int64_t wall_passed_ms = numbers->wall_ms - downtime->anchor_wall_ms;
    if (numbers->now_ms == 0 || wall_passed_ms < 0 || (uint64_t)wall_passed_ms < passed_ms + OUTAGE_MIN_MS) {
        return;
    }
    if (downtime->n_outages == LIMIT_OUTAGES) {
        merge_shortest(downtime);
    }
    downtime->outages[downtime->n_outages++] = (struct outage){.at_ms = downtime->anchor_ms - (passed_ms == 0 ? 1 : 0),
                                                               .lost_ms = capped((uint64_t)wall_passed_ms - passed_ms)};
}

static void set_anchor(struct table_image *numbers)
{
    numbers->downtime.has_anchor = true;
    numbers->downtime.anchor_ms = numbers->now_ms;
    numbers->downtime.anchor_wall_ms = numbers->wall_ms;
}

static void credit_change_of_leader(struct table_image *numbers)
{
    if (!numbers->downtime.has_new_leader || !numbers->wall_is_agreed) {
        return;
    }
    if (numbers->downtime.has_anchor) {
        add_outage(numbers);
    }
    numbers->downtime.has_new_leader = false;
    /* Move the anchor at once. This log entry may also announce another change of leader, and measuring from the old
     * anchor would then record the same outage twice. */
    set_anchor(numbers);
}

void downtime_end_entry(struct table_image *numbers)
{
    if (numbers->wall_is_agreed) {
        set_anchor(numbers);
    }
    numbers->wall_is_agreed = false;
}

void downtime_begin_entry(struct table_image *numbers, bool wall_is_agreed)
{
    numbers->wall_is_agreed = wall_is_agreed && numbers->rules_version >= RULES_VERSION_FIRINGS;
    credit_change_of_leader(numbers);
}

void downtime_note_leader(struct table_image *numbers)
{
    numbers->downtime.has_new_leader = numbers->rules_version >= RULES_VERSION_FIRINGS;
    credit_change_of_leader(numbers);
}

uint64_t downtime_since_ms(const struct table_image *numbers, uint64_t since_ms)
{
    uint64_t lost_ms = 0;
    for (size_t i = 0; i < numbers->downtime.n_outages; i++) {
        lost_ms += numbers->downtime.outages[i].at_ms >= since_ms ? numbers->downtime.outages[i].lost_ms : 0;
    }
    return lost_ms;
}

uint64_t downtime_end_ms(const struct table_image *numbers, uint64_t since_ms, uint64_t duration_ms)
{
    uint64_t lost_ms = downtime_since_ms(numbers, since_ms);
    return since_ms + duration_ms > lost_ms ? since_ms + duration_ms - lost_ms : 0;
}

bool downtime_is_sound(const struct table_image *numbers)
{
    const struct downtime *downtime = &numbers->downtime;
    if (!downtime->has_anchor) {
        return downtime->anchor_ms == 0 && downtime->anchor_wall_ms == 0 && downtime->n_outages == 0;
    }
    if (downtime->anchor_ms > numbers->now_ms || !table_wall_is_sound(downtime->anchor_wall_ms) ||
        downtime->n_outages > LIMIT_OUTAGES) {
        return false;
    }
    for (size_t i = 0; i < downtime->n_outages; i++) {
        const struct outage *outage = &downtime->outages[i];
        if (outage->at_ms >= numbers->now_ms || outage->lost_ms < OUTAGE_MIN_MS || outage->lost_ms > LIMIT_NUMBER_MAX) {
            return false;
        }
    }
    return true;
}
