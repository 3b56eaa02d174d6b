/* Applies several renewals in one command. Each is applied as if it came alone, so a refusal of one does not affect the
 * others.
 *
 * An outcome's slices are valid only until the table's next change, which here can be the next renewal. So the texts of
 * each outcome are copied into `table->batch`. */
#include "core/commands/apply.h"
#include "core/store/table.h"
#include "core/store/view.h"

/* Copies a text into the batch's buffer. The buffer has room for all that each outcome can show: the texts of its grant
 * or run, and those of the lock's current holder. */
static struct slice keep(struct table_batch *batch, struct slice text)
{
    CHECK(text.len <= sizeof batch->texts - batch->texts_len);
    struct slice kept = text_keep(batch->texts + batch->texts_len, text);
    batch->texts_len += text.len;
    return kept;
}

static void keep_grant(struct table_batch *batch, struct grant_view *grant)
{
    grant->schedule_id = keep(batch, grant->schedule_id);
    grant->holder = keep(batch, grant->holder);
    grant->occurrence = keep(batch, grant->occurrence);
    grant->metadata = (struct slice){0};
}

static void keep_run(struct table_batch *batch, struct run_view *run)
{
    run->schedule_id = keep(batch, run->schedule_id);
    run->holder = keep(batch, run->holder);
    run->occurrence = keep(batch, run->occurrence);
    run->actor = keep(batch, run->actor);
    run->reason = keep(batch, run->reason);
    run->report.message = keep(batch, run->report.message);
}

static void keep_result(struct table_batch *batch, size_t position)
{
    struct outcome *result = &batch->results[position];
    if (result->has_grant) {
        keep_grant(batch, &result->grant);
    }
    if (result->has_run) {
        keep_run(batch, &result->run);
    }
    if (result->n_holders > 0) { /* only one, because outcome_refuse_lost sets no more */
        batch->holders[position] = result->holders[0];
        keep_grant(batch, &batch->holders[position]);
        result->holders = &batch->holders[position];
    }
}

void apply_renew_batch(struct lock_table *table, const struct renew_batch_command *command, struct outcome *outcome)
{
    struct table_batch *batch = table->batch;
    if (command->n_renewals < 1 || command->n_renewals > LIMIT_RENEWALS) {
        outcome_refuse_field(outcome, "locks");
        return;
    }
    batch->texts_len = 0;
    for (size_t i = 0; i < command->n_renewals; i++) {
        batch->results[i] = (struct outcome){.code = OUTCOME_DONE};
        struct renew_command renewal = command->renewals[i];
        renewal.bound_holder = command->bound_holder;
        apply_renew(table, &renewal, &batch->results[i]);
        keep_result(batch, i);
    }
    outcome->results = batch->results;
    outcome->n_results = command->n_renewals;
}
