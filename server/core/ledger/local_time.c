/* Searches a schedule's ledger by local time (see local_time.h). */
#include "core/ledger/local_time.h"

#include "core/model/ledger.h"

/* Returns the position of the first record, from `position` on, that has another instant than `facts` and the same or a
 * later local time; LEDGER_NONE: there is none. Unplanned records are skipped. The ledger is sorted newest first, so
 * the search stops at a record whose instant and local time are both earlier, and does not unpack the rest. */
static size_t find_next(struct schedule_draft *draft, const struct firing_facts *facts, size_t position)
{
    for (; facts->local_s != 0 && ledger_reach(draft, position); position++) {
        const struct firing_image *record = &draft->firings[position];
        if (record->local_s == 0 || record->is_unplanned || record->planned_s == facts->instant_s) {
            continue;
        }
        if (record->local_s >= facts->local_s) {
            return position;
        }
        if (record->planned_s < facts->instant_s) {
            break;
        }
    }
    return LEDGER_NONE;
}

size_t local_time_find_twin(struct schedule_draft *draft, const struct firing_facts *facts)
{
    for (size_t i = 0; (i = find_next(draft, facts, i)) != LEDGER_NONE; i++) {
        const struct firing_image *record = &draft->firings[i];
        /* The record is the same firing only if the zone rules under which it was made don't also plan the requested
         * instant. Those rules give the requested instant a different local time, and `reread_s` is the instant of that
         * local time under the leader's rules. If `reread_s` lies strictly between the previous and the next planned
         * instant, the cron expression does not match that local time, so the record is the same firing. */
        int64_t reread_s = facts->instant_s + (facts->instant_s - record->planned_s);
        if (record->local_s == facts->local_s && facts->previous_s < reread_s && reread_s < facts->next_s) {
            return i;
        }
    }
    return LEDGER_NONE;
}

size_t local_time_find_superseding(struct schedule_draft *draft, const struct firing_facts *facts, bool only_granted)
{
    for (size_t i = 0; (i = find_next(draft, facts, i)) != LEDGER_NONE; i++) {
        const struct firing_image *record = &draft->firings[i];
        if ((record->local_s == facts->local_s || record->planned_s < facts->next_s) &&
            (!only_granted || firing_is_granted(record))) {
            return i;
        }
    }
    return LEDGER_NONE;
}

void local_time_forget_all(struct schedule_draft *draft)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        draft->firings[i].local_s = 0;
    }
}
