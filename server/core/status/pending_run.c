/* Finds out whether a schedule is running, or is going to run without a new trigger. If so, status should not advise a
 * trigger, which would run the job a second time. */
#include "core/ledger/view.h"
#include "core/model/ledger.h"
#include "core/status/derive.h"
#include "core/store/draft.h"

/* Whether a host can still be expected to request the lock for this firing. */
static bool firing_is_expected(struct derivation *derivation, const struct firing_image *record)
{
    const struct lock_table *table = derivation->table;
    if (!firing_is_to_come(record) || firing_lost_wall_ms(derivation, record) != 0) {
        return false;
    }
    /* After a failed start or its own pause, the hosts of a job that is not rolling try again only if it has a
     * `window`. They need none to wait for a paused parent. */
    bool was_paused = record->reason == FIRING_REASON_FROZEN && record->trigger == 0 &&
                      !firing_has_paused_parent(&table->draft, record);
    if ((was_paused || record->reason == FIRING_REASON_COULD_NOT_START) && !schedule_has_job(&table->draft.image)) {
        return firing_start_is_retried(derivation, record);
    }
    /* If a retry is late, the hosts may have given it up. It is still expected if an absent host explains the delay. */
    return firing_find_late_retry(derivation, record).since_wall_ms == 0 ||
           participant_absent_agent(table, table->draft.image.id) != nullptr;
}

static struct pending_run draft_find_pending_run(struct derivation *derivation)
{
    struct schedule_draft *draft = &derivation->table->draft;
    struct pending_run pending = {0};
    /* Set once a newer firing has succeeded, failed, been missed without an excuse, or been lost. An older run then
     * does not count as running, because its success would clear no problem. */
    bool has_newer_result = false;
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->is_ahead) {
            continue;
        }
        if (firing_is_closed(record)) {
            has_newer_result |= !firing_is_excused(record, schedule_has_job(&draft->image));
        } else if (!firing_is_waiting(record)) {
            pending.is_running |= !has_newer_result;
        } else if (!firing_is_expected(derivation, record)) {
            has_newer_result |= firing_lost_wall_ms(derivation, record) != 0;
        } else if (!pending.is_waiting) {
            pending.is_waiting = true;
            pending.firing = (struct waiting_firing){
                .at_s = record->rerun_of_s != 0 ? record->rerun_of_s : record->planned_s,
                .trigger = record->trigger,
                .is_rerun = record->rerun_of_s != 0,
                .is_solo = record->is_solo,
                .waits_for_parent =
                    record->reason == FIRING_REASON_DEPENDENCY || firing_has_paused_parent(draft, record),
            };
        }
    }
    return pending;
}

struct pending_run schedule_find_pending_run(struct derivation *derivation, struct slice id)
{
    struct lock_table *table = derivation->table;
    const struct table_handle *handle = table_find(table, id);
    if (handle == nullptr) {
        return (struct pending_run){0};
    }
    table_reopen_draft(table, handle);
    return draft_find_pending_run(derivation);
}
