#include "core/ledger/local_time.h"

#include "core/model/ledger.h"

/* The first record from `position` on that is about another instant, and about the same local time or a later one. Local times
 * descend with the ledger, so the search ends at an older firing and leaves the rest packed. */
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
        /* The local time that the record's rules give the instant, as an instant by the leader's rules. */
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
