/* A saved state goes on in another cluster. It isn't apply: it happens once, before the first entry of the new cluster.
 *
 * Nobody knows here what the old cluster granted after the state was saved. So tokens go on above all that it can have given,
 * and everything is frozen until a lock that is missing here must have ended. */
#include "core/model/feature_version.h"
#include "core/store/downtime.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/planned_pauses.h"
#include "core/store/table.h"

#define TOKENS_PER_S (1ull << 20) /* more than any cluster ever grants in a second */

/* More than are granted in that time; 0 when there is none. */
static uint64_t tokens_in(int64_t span_ms)
{
    uint64_t ms = span_ms > 0 ? (uint64_t)span_ms : 0;
    return ms / 1000 * TOKENS_PER_S + ms % 1000 * TOKENS_PER_S / 1000;
}

/* Above what was granted after the state was saved. It may have been revived before, and have become several clusters. Only the
 * clock is ahead of them all: each began with the number of its first instant, and none grants as fast as the numbers pass.
 * When the clock is behind the state, as that of a machine without a battery is, the time since still counts. */
static uint64_t tokens_above(const struct table_image *saved, int64_t now_ms)
{
    uint64_t by_clock = tokens_in(now_ms);
    if (now_ms >= saved->wall_ms && by_clock > saved->next_token) {
        return by_clock;
    }
    return saved->next_token + (1ull << 40) + tokens_in(now_ms - saved->wall_ms);
}

/* The new cluster has the newest feature version, since every node that joins it knows that version.
 *
 * Pauses and drains of an older version have only a deadline in state time, so the age of the saved state would be
 * added to them. They get the end that they showed when the state was saved, by the best clock that the state has. */
static void raise_feature_version(struct lock_table *table)
{
    bool has_wall_ends = table->numbers.rules_version >= RULES_VERSION_WALL_END;
    table->numbers.rules_version = rules_version_newest();
    if (!has_wall_ends) {
        struct table_image clocks = table->numbers;
        clocks.wall_ms = table_estimated_wall_ms(&table->numbers);
        clocks.wall_is_agreed = true;
        freezes_fix_wall_ends(table, &clocks);
        drains_fix_wall_ends(table, &clocks);
    }
}

void lock_table_revive(struct lock_table *table, const struct revival *revival)
{
    struct table_image *numbers = &table->numbers;
    CHECK(table_wall_is_sound(revival->wall_ms));
    raise_feature_version(table);
    uint64_t above = tokens_above(numbers, revival->wall_ms);
    numbers->next_token = revival->next_token > above ? revival->next_token : above;
    /* When there aren't as many left, none is granted any more. */
    numbers->next_token = numbers->next_token <= LIMIT_NUMBER_MAX ? numbers->next_token : LIMIT_NUMBER_MAX + 1;
    downtime_end_entry(numbers); /* the first leader counts the time since the state was saved */
    numbers->wall_ms = revival->wall_ms;
    numbers->next_member_id++;
    numbers->change = (struct member_change){0}; /* it was wanted of other members */
    nodes_clear(table);
    /* Lifting the restore's freeze begins the plans of its scope again, which must not undo an earlier resume. */
    planned_pauses_drop_resumed(table, slice_of("*"));
    freezes_force(table, &(struct freeze_image){.scope = slice_of("*"),
                                                .actor = slice_of(REVIVAL_ACTOR),
                                                .reason = revival->reason,
                                                .ttl_ms = LIMIT_TTL_MS,
                                                .deadline_ms = numbers->now_ms + LIMIT_TTL_MS,
                                                .created_wall_ms = revival->wall_ms});
}
