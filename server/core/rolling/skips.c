/* Closes the turns that are lost to a pause or drain (see skips.h). */
#include "core/rolling/skips.h"

#include "core/ledger/settle.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/pools.h"

/* These constants must match the agent's in client/run/firing: ON_TIME_MS is FIRING_ON_TIME_MS, and DRAIN_WAIT_MS is
 * the limit WAIT_HOUR. An agent declares `last_request_within_ms` as ON_TIME_MS plus the job's own delays, such as
 * `jitter` and `wait`, so subtracting ON_TIME_MS yields these delays. */
#define ON_TIME_MS    60000
#define DRAIN_WAIT_MS 3600000

struct skip {
    enum firing_reason reason; /* FROZEN or DRAINED; NONE: no pause or drain ends the turn */
    int64_t wait_ms;
};

bool skips_cover_round(const struct lock_table *table, uint64_t round)
{
    return pool_first(table, (struct pool){POOL_SKIPPED, table->draft.image.rolling.constraints.job, round}, 0) !=
           nullptr;
}

static struct skip find_skip(const struct lock_table *table, int64_t planned_ms)
{
    const struct schedule_image *image = &table->draft.image;
    int64_t wait_ms = (int64_t)image->timetable.info.last_request_within_ms - ON_TIME_MS;
    if (wait_ms < 0) {
        return (struct skip){.reason = FIRING_REASON_NONE};
    }
    if (skips_cover_round(table, (uint64_t)planned_ms / 1000)) {
        return (struct skip){FIRING_REASON_FROZEN, 0};
    }
    const struct table_freeze *freeze = freezes_find_over(table, image->id);
    if (freeze_began_before(freeze, planned_ms)) {
        return (struct skip){FIRING_REASON_FROZEN, wait_ms};
    }
    const struct table_drain *drain = drains_find(table, participant_host(image->id, schedule_job(image)));
    if (freeze == nullptr && drain != nullptr && drain->image.created_wall_ms < planned_ms) {
        return (struct skip){FIRING_REASON_DRAINED, wait_ms > DRAIN_WAIT_MS ? wait_ms : DRAIN_WAIT_MS};
    }
    return (struct skip){.reason = FIRING_REASON_NONE};
}

/* Closes the record if a pause or drain has ended its turn, and otherwise updates its `skip_s`. Returns whether the
 * record has changed. */
static bool apply_to_record(struct lock_table *table, size_t position)
{
    struct firing_image *record = &table->draft.firings[position];
    const struct skip skip = find_skip(table, record->planned_s * 1000);
    int64_t skip_s = record->planned_s + skip.wait_ms / 1000;
    bool applies =
        skip.reason != FIRING_REASON_NONE && record->trigger == 0 && record->attempts == 0 && skip_s < FIRING_NEVER_S;
    if (applies && table->numbers.wall_ms >= skip_s * 1000) {
        struct rolling_image *rolling = &table->draft.image.rolling;
        if (freeze_began_before(freezes_find_over(table, rolling->constraints.job), record->planned_s * 1000)) {
            rolling->skipped_round_s = record->planned_s;
        }
        record->reason = skip.reason;
        record->has_host_pause = freezes_pause_host(table, table->draft.image.id, rolling->constraints.job, nullptr);
        firing_close(table, position);
        return true;
    }
    int64_t before_s = record->skip_s;
    record->skip_s = applies ? skip_s : 0;
    return record->skip_s != before_s;
}

bool skips_apply(struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    bool has_changed = false;
    if (table->numbers.rules_version < RULES_VERSION_SKIPPED_TURNS ||
        !slice_is_present(image->rolling.constraints.job)) {
        return false;
    }
    /* Closing a record may merge it with its neighbors, which shortens the ledger. */
    for (size_t i = image->n_firings; i-- > 0;) {
        if (i < image->n_firings && firing_is_waiting(&image->firings[i])) {
            has_changed |= apply_to_record(table, i);
        }
    }
    return has_changed;
}

bool skips_have_closed(struct lock_table *table, int64_t planned_s)
{
    size_t position = ledger_find_planned(&table->draft, planned_s);
    if (position == LEDGER_NONE) {
        return false;
    }
    const struct firing_image *record = &table->draft.firings[position];
    /* The host has reported that it skips the firing, so the turn is lost although the record is still open. Before
     * feature version 7, no tick closes the record before its window ends. */
    if (record->is_given_up) {
        return true;
    }
    return record->state == FIRING_MISSED && table->numbers.wall_ms < record->window_end_ms &&
           (record->reason == FIRING_REASON_FROZEN || record->reason == FIRING_REASON_DRAINED);
}
