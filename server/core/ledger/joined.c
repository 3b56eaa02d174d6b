#include "core/ledger/joined.h"

uint64_t joined_choose_round(const struct schedule_image *image, int64_t now_s)
{
    for (size_t i = 0; i < image->n_firings; i++) {
        const struct firing_image *record = &image->firings[i];
        if (record->state == FIRING_OPEN && record->planned_s <= now_s && record->rerun_of_s == 0 &&
            !record->is_ahead && !record->is_unplanned) {
            return joined_round_of(record);
        }
    }
    return 0;
}

/* Returns the `joined_round` of the triggers that share a run with `key`, or 0 if there are none. */
static uint64_t find_round(struct schedule_draft *draft, const struct occurrence_key *key)
{
    struct firing_image own = {.planned_s = key->instant.seconds};
    size_t position = ledger_find(draft, key);
    if (position != LEDGER_NONE) {
        own = draft->firings[position];
    } else if (!key->is_instant || key->instant.nanoseconds != 0 || own.planned_s <= 0) {
        return 0;
    }
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= own.planned_s; i++) {
        if (draft->firings[i].joined_round == joined_round_of(&own)) {
            return joined_round_of(&own);
        }
    }
    return 0;
}

struct firing_image *joined_next(struct schedule_draft *draft, const struct occurrence_key *key,
                                 const struct firing_image *previous)
{
    uint64_t round = previous != nullptr ? joined_round_of(previous) : find_round(draft, key);
    for (size_t i = previous != nullptr ? (size_t)(previous - draft->firings) + 1 : 0;
         round != 0 && ledger_reach(draft, i); i++) {
        if (joined_round_of(&draft->firings[i]) == round && !firing_is_range(&draft->firings[i])) {
            return &draft->firings[i];
        }
    }
    return nullptr;
}
