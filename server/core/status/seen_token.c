/* Computes the number that an advised trigger carries in `--seen`: the highest fencing token among a job's successful
 * runs and its open triggers. When the trigger is applied, the lock table knows that anything higher came after the
 * advice. Failed runs are left out, so that the advice stays the same while a job keeps failing. */
#include "base/min_max.h"
#include "core/model/ledger.h"
#include "core/status/parts.h"
#include "core/store/draft.h"
#include "core/store/slab.h"

struct search {
    int64_t on_time_wall_ms; /* hosts that have succeeded after this time are left out */
    uint64_t seen_token;
};

static void seen_token_raise(void *arg, struct derivation *derivation, uint32_t slot)
{
    struct search *search = arg;
    uint64_t *seen_token = &search->seen_token;
    struct schedule_draft *draft = &derivation->table->other;
    schedule_unpack(table_schedule_at(derivation->table, slot), draft);
    if (draft->image.has_success && draft->image.last_success_wall_ms > search->on_time_wall_ms) {
        return;
    }
    for (const struct run_image *run = draft->image.runs; run < draft->image.runs + draft->image.n_runs; run++) {
        *seen_token = MAX(*seen_token, run_closes_occurrence(run) ? run->token : 0);
    }
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        *seen_token = MAX(*seen_token, firing_is_closed(record) ? 0 : record->trigger);
        *seen_token = MAX(*seen_token, record->state == FIRING_SUCCEEDED ? record->token : 0);
    }
}

uint64_t job_find_seen_token_before(struct lock_table *table, struct slice id, int64_t on_time_wall_ms)
{
    struct search search = {.on_time_wall_ms = on_time_wall_ms};
    struct participant_walk walk = {0};
    name_copy_set(&walk.job, id);
    participant_walk_step(&walk, &(struct derivation){.table = table}, seen_token_raise, &search);
    /* If the job has too many hosts for one step, the table's newest token is as safe. It only changes more often. */
    return walk.is_done ? search.seen_token : table->numbers.next_token - 1;
}

uint64_t job_find_seen_token(struct lock_table *table, struct slice id)
{
    return job_find_seen_token_before(table, id, INT64_MAX);
}
