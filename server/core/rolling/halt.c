/* Begins and ends halts, and begins the turn pause after a run (see halt.h). */
#include "core/rolling/halt.h"

#include <stdio.h>

#include "core/ledger/settle.h"
#include "core/rolling/reboot_history.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/job.h"
#include "core/store/retention.h"

void halt_end(struct lock_table *table)
{
    event_tell_halt(table, true);
    table->draft.image.rolling.halt = (struct halt_image){0};
    draft_set_forgetting(&table->draft, table->numbers.now_ms);
}

bool halt_end_by_run(struct lock_table *table, const struct run_image *run)
{
    const struct halt_image *halt = &table->draft.image.rolling.halt;
    bool ends = slice_equal(halt->holder, run->holder) && run->token >= halt->token && run_closes_occurrence(run);
    if (ends) {
        halt_end(table);
    }
    return ends;
}

/* Records the failed `run` as the schedule's halt. A schedule stores only one halt: a further failure of the same host
 * updates it, and a failure of another host is ignored. */
static void halt_begin(struct lock_table *table, const struct run_image *run, struct slice group)
{
    struct halt_image *halt = &table->draft.image.rolling.halt;
    bool is_new = halt->token == 0;
    if (!is_new && !slice_equal(halt->holder, run->holder)) {
        return;
    }
    const struct occurrence_image *occurrence = draft_find_occurrence(&table->draft, run->token);
    bool is_stopped = occurrence != nullptr && occurrence->is_stopped;
    *halt = (struct halt_image){.holder = run->holder,
                                .group = group,
                                .token = run->token,
                                .since_wall_ms = is_new ? table->numbers.wall_ms : halt->since_wall_ms,
                                .reason = is_stopped ? FIRING_REASON_STOPPED : firing_reason_of_failure(run)};
    if (is_new) {
        event_tell_halt(table, false);
    }
}

/* Begins the turn pause after an attempt, if there is one. Its length is the job's own pause or the longest pause that
 * a participant in `group` has declared, whichever is longer. A success may then end the halt, and a failure may begin
 * a halt. */
static void end_attempt(struct lock_table *table, const struct run_image *run, struct slice group)
{
    struct rolling_image *rolling = &table->draft.image.rolling;
    const struct constraints in_force =
        job_constraints(table, schedule_job(&table->draft.image), &rolling->constraints);
    uint64_t pause_ms = job_longest_turn_pause_ms(table, pool_of(POOL_GROUP_TURN_PAUSE_LENGTH, group));
    pause_ms = pause_ms > in_force.pause_ms ? pause_ms : in_force.pause_ms;
    if (pause_ms > 0) {
        rolling->pause_end_ms = table->numbers.now_ms + pause_ms;
        rolling->pause_group = group;
    }
    if (run_closes_occurrence(run)) {
        (void)halt_end_by_run(table, run);
    } else if (in_force.halts && run->token > rolling->waived_token) {
        halt_begin(table, run, group);
    }
}

void halt_free_slot(struct lock_table *table, struct grant_image *grant)
{
    const struct run_image *run = draft_find_run(&table->draft, grant->token);
    if (!pools_are_empty(table) && run_counts(run)) {
        end_attempt(table, run, grant->group);
    }
    reboot_history_note_end(table, grant);
    table_free_slot(table, &table->draft, grant);
}

/* Applies a host's success in JOB to JOB@HOST, or the other way round, where it may end the host's halt. This is needed
 * because a host moves between these schedules when its job file gains or loses `hosts: each`. A participant's success
 * also counts as the last success of JOB, if JOB has a policy. */
void halt_share_success(struct lock_table *table, struct slice schedule_id, uint64_t token, enum run_outcome reported)
{
    struct schedule_draft *draft = &table->draft;
    if (pools_are_empty(table) || pool_first(table, pool_of(POOL_NAMED, schedule_job(&draft->image)), 0) == nullptr) {
        return;
    }
    /* Unpack the stored schedule again, so that the slices below stay valid when the other schedule is stored. */
    (void)table_open_draft(table, schedule_id);
    const struct run_image *retained = draft_find_run(draft, token);
    const struct run_image run = retained != nullptr ? *retained : (struct run_image){.holder = slice_of("")};
    const struct slice job = schedule_job(&draft->image);
    bool is_plain = slice_equal(job, schedule_id);
    char participant[2 * LIMIT_NAME_BYTES + 2];
    (void)snprintf(participant, sizeof participant, "%.*s@%.*s", SLICE_PRINT(job), SLICE_PRINT(run.holder));
    struct table_handle *handle = table_open_draft(table, is_plain ? slice_of(participant) : job);
    if (handle != nullptr && slice_equal(schedule_job(&draft->image), job)) {
        bool dates = !is_plain && draft->image.has_policy && reported == RUN_SUCCEEDED;
        if (dates) {
            table_date_success(table, draft);
        }
        if ((retained != nullptr && halt_end_by_run(table, &run)) || dates) {
            table_keep(table, handle, draft);
        }
    }
    (void)table_open_draft(table, schedule_id);
}
