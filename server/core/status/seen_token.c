/* Computes the number that an advised trigger carries in `--seen`: the highest fencing token among a job's successful
 * runs and its open triggers. When the trigger is applied, the lock table knows that anything higher came after the
 * advice. Failed runs are left out, so that the advice stays the same while a job keeps failing. */
#include "base/min_max.h"
#include "core/model/ledger.h"
#include "core/status/parts.h"
#include "core/store/draft.h"
#include "core/store/slab.h"

uint64_t schedule_find_seen_token(struct schedule_draft *draft)
{
    uint64_t seen_token = 0;
    for (const struct run_image *run = draft->image.runs; run < draft->image.runs + draft->image.n_runs; run++) {
        seen_token = MAX(seen_token, run_closes_occurrence(run) ? run->token : 0);
    }
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        seen_token = MAX(seen_token, firing_is_closed(record) ? 0 : record->trigger);
        seen_token = MAX(seen_token, record->state == FIRING_SUCCEEDED ? record->token : 0);
    }
    return seen_token;
}

static void seen_token_raise(void *arg, struct derivation *derivation, uint32_t slot)
{
    uint64_t *highest = arg;
    schedule_unpack(table_schedule_at(derivation->table, slot), &derivation->table->other);
    uint64_t seen_token = schedule_find_seen_token(&derivation->table->other);
    *highest = MAX(*highest, seen_token);
}

uint64_t job_find_seen_token(struct lock_table *table, struct slice id)
{
    uint64_t seen_token = 0;
    struct participant_walk walk = {0};
    name_copy_set(&walk.job, id);
    participant_walk_step(&walk, &(struct derivation){.table = table}, seen_token_raise, &seen_token);
    /* If the job has too many hosts for one step, the table's newest token is as safe. It only changes more often. */
    return walk.is_done ? seen_token : table->numbers.next_token - 1;
}
