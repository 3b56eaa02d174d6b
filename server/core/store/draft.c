#include "core/store/draft.h"

#include <string.h>

#include "core/store/index.h"
#include "core/store/slab.h"
#include "core/store/table.h"

struct table_node *table_open_draft(struct lock_table *table, struct slice schedule_id)
{
    struct table_node *node = table_find(table, schedule_id);
    if (node != NULL) {
        schedule_unpack(table_schedule(table, node), &table->draft);
    } else {
        schedule_draft_init(&table->draft, schedule_id);
    }
    return node;
}

void table_date_success(const struct lock_table *table, struct schedule_draft *draft)
{
    draft->image.has_success = true;
    draft->image.last_success_ms = table->numbers.now_ms;
    draft->image.last_success_wall_ms = table->numbers.wall_ms;
}

void table_record_success(struct lock_table *table, struct schedule_draft *draft, const struct run_image *run)
{
    table_date_success(table, draft);
    struct occurrence_image *occurrence = draft_find_occurrence(draft, run->token);
    if (occurrence != NULL) {
        occurrence->succeeded = true;
    }
}

static void give_attempt_back(struct schedule_draft *draft, const struct run_image *run)
{
    if (slice_is_present(run->occurrence)) {
        struct occurrence_image *occurrence = draft_find_occurrence(draft, run->token);
        CHECK(occurrence != NULL && occurrence->attempts > 0);
        occurrence->attempts--;
    }
}

void table_end_run(struct lock_table *table, struct schedule_draft *draft, struct run_image *run,
                   enum run_outcome ended)
{
    CHECK(run->outcome == RUN_RUNNING);
    run->outcome = (int)ended;
    run->ended_ms = table->numbers.now_ms;
    run->ended_wall_ms = table->numbers.wall_ms;
    if (ended == RUN_SUCCEEDED) {
        table_record_success(table, draft, run);
    } else if (ended == RUN_ABANDONED) {
        give_attempt_back(draft, run);
    }
}

void table_free_slot(struct lock_table *table, struct schedule_draft *draft, struct grant_image *grant)
{
    size_t after = draft->image.n_grants - (size_t)(grant - draft->grants) - 1;
    memmove(grant, grant + 1, after * sizeof *grant);
    draft->image.n_grants--;
    table->held--;
    draft_set_forgetting(draft, table->numbers.now_ms);
}

bool table_has_room(const struct lock_table *table, struct table_growth growth)
{
    uint64_t schedules = LIMIT_SCHEDULES + (growth.has_policy ? LIMIT_SCHEDULES_RESERVE : 0);
    uint64_t bytes = LIMIT_STATE_BYTES - (growth.has_policy ? 0 : LIMIT_STATE_RESERVE_BYTES);
    return (!growth.is_new || table->n_schedules < schedules) && table->state_bytes + growth.bytes <= bytes;
}

bool table_has_room_for(const struct lock_table *table, uint64_t bytes)
{
    return table->state_bytes + bytes <= LIMIT_STATE_BYTES;
}
