#include "core/model/verdict.h"

#include "core/model/ledger.h"

static enum parent_verdict verdict_of_record(const struct firing_image *record)
{
    if (record->state == FIRING_SUCCEEDED) {
        return PARENT_SUCCEEDED;
    }
    switch (record->state == FIRING_RUNNING ? FIRING_REASON_NONE : record->reason) {
    case FIRING_REASON_FROZEN:
        return PARENT_FROZEN;
    case FIRING_REASON_SKIPPED:
        return PARENT_SKIPPED;
    case FIRING_REASON_DRAINED:
        return PARENT_DRAINED;
    default:
        return PARENT_PENDING;
    }
}

enum parent_verdict verdict_on_instant(struct schedule_draft *draft, int64_t instant_s, bool is_drained)
{
    enum parent_verdict verdict = PARENT_PENDING;
    bool has_record = false;
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= instant_s; i++) {
        const struct firing_image *record = &draft->firings[i];
        if (instant_s == 0 && record->trigger != 0) {
            verdict = verdict_of_record(record);
            break;
        }
        bool stands_in = record->trigger != 0 && (record->rerun_of_s == 0 || record->rerun_of_s == instant_s);
        if (stands_in && record->state == FIRING_SUCCEEDED) {
            return PARENT_SUCCEEDED;
        }
        /* The instant's own record overrides a range, which may stand before or behind it. */
        bool is_single = record->first_s == record->planned_s;
        if (record->trigger == 0 && record->first_s <= instant_s && (is_single || !has_record)) {
            verdict = verdict_of_record(record);
            has_record = true;
        }
    }
    return is_drained && verdict != PARENT_SUCCEEDED ? PARENT_DRAINED : verdict;
}

int64_t verdict_newest_instant_s(struct schedule_draft *draft)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->trigger == 0 && !record->is_ahead && !record->is_unplanned) {
            return record->planned_s;
        }
    }
    return 0;
}
