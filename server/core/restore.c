/* Turns a saved state into the first state of a new cluster. This is not part of apply: it runs once, before the new
 * cluster's first log entry.
 *
 * The old cluster may have granted locks after the state was saved, and these are unknown here. So fencing tokens
 * continue above any that it can have issued, and a freeze of all jobs blocks new grants until such a lock must have
 * expired. Only the lock of a notifier is exempt. */
#include "core/ledger/lost_periods.h"
#include "core/model/feature_version.h"
#include "core/store/downtime.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/planned_pauses.h"
#include "core/store/table.h"

#define TOKENS_PER_S (1ull << 20) /* more than any cluster ever grants in a second */

/* Returns an upper bound for the fencing tokens that a cluster issues in `span_ms`, or 0 if the span is not
 * positive. */
static uint64_t tokens_in(int64_t span_ms)
{
    uint64_t ms = span_ms > 0 ? (uint64_t)span_ms : 0;
    return ms / 1000 * TOKENS_PER_S + ms % 1000 * TOKENS_PER_S / 1000;
}

/* Returns a fencing token above all that can have been issued since the state was saved.
 *
 * The saved counter gives no bound, because the same state may have been restored before, even into several clusters.
 * So the result is normally tokens_in(the current Unix time). Earlier restores chose their first token in the same way,
 * and no cluster issues tokens as fast as that number grows.
 *
 * That fails if the clock is behind the saved time, as on a machine without a clock battery, or gives a number that is
 * not above the saved counter. The result is then the saved counter plus 2^40, plus the tokens for any time that has
 * passed since the state was saved. */
static uint64_t tokens_above(const struct table_image *saved, int64_t now_ms)
{
    uint64_t by_clock = tokens_in(now_ms);
    if (now_ms >= saved->wall_ms && by_clock > saved->next_token) {
        return by_clock;
    }
    return saved->next_token + (1ull << 40) + tokens_in(now_ms - saved->wall_ms);
}

/* Gives the new cluster the newest feature version, which every node that joins it supports.
 *
 * Pauses and drains from before feature version 8 have only a deadline in state time, the table's own clock. That clock
 * has stood still since the save, so they would last longer by the age of the saved state. To prevent that, they get
 * the wall-clock end that they showed when the state was saved, computed from the state's best estimate of the wall
 * clock. */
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
    /* If that exceeds the largest token, the counter is left exhausted, and no lock is granted any more. */
    numbers->next_token = numbers->next_token <= LIMIT_NUMBER_MAX ? numbers->next_token : LIMIT_NUMBER_MAX + 1;
    lost_periods_note_restore(table, revival->wall_ms);
    downtime_end_entry(numbers); /* lets the first leader record the time since the save as an outage */
    numbers->wall_ms = revival->wall_ms;
    numbers->next_member_id++;
    numbers->change = (struct member_change){0}; /* a pending change concerned the old cluster's members */
    nodes_clear(table);
    /* When the restore's freeze is lifted, the planned pauses of "*" that had begun take effect again. Drop those that
     * an admin has already resumed, so that they don't return. */
    planned_pauses_drop_resumed(table, slice_of("*"));
    freezes_force(table, &(struct freeze_image){.scope = slice_of("*"),
                                                .actor = slice_of(REVIVAL_ACTOR),
                                                .reason = revival->reason,
                                                .ttl_ms = LIMIT_TTL_MS,
                                                .deadline_ms = numbers->now_ms + LIMIT_TTL_MS,
                                                .created_wall_ms = revival->wall_ms});
}
