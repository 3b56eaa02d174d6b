/* Makes the hosts of a new rolling job with stages wait up to ROLLOUT_MS for the others to join (see rollout.h). */
#include "core/rolling/rollout.h"

#include "core/ledger/settle.h"
#include "core/ledger/view.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"
#include "core/store/event.h"
#include "core/store/fleet.h"
#include "core/store/index.h"
#include "core/store/job.h"
#include "core/store/retention.h"
#include "core/store/slab.h"

/* Returns the participant that joined the draft's job first, if the rollout applies: the job has stages and is younger
 * than ROLLOUT_MS, and an agent that is up lists the draft's schedule. Otherwise returns NULL. */
static const struct pool_entry *find_first_participant(const struct lock_table *table)
{
    const struct slice job = table->draft.image.rolling.constraints.job;
    const struct pool_mark *first = slice_is_present(job) ? pool_first(table, pool_of(POOL_JOINED, job), 0) : nullptr;
    int64_t age_ms = first != nullptr && first->value != 0 ? table->numbers.wall_ms - (int64_t)first->value : -1;
    bool is_new = age_ms >= 0 && age_ms < ROLLOUT_MS;
    return is_new && pool_first(table, pool_of(POOL_STAGED, job), 0) != nullptr &&
                   job_has_agent_up(table, table->draft.image.id)
               ? first->entry
               : nullptr;
}

/* ---- the wait for other hosts ---- */

static bool has_host_without_job(const struct lock_table *table, struct slice job)
{
    struct ordered_cursor at = ordered_first(&table->fleet.agents);
    for (const struct table_agent *agent; (agent = agents_next(&at)) != nullptr;) {
        const struct pool_entry *participant = pools_find_participant(table, job, agent->image.host);
        if (agent->image.state == AGENT_UP &&
            (participant == nullptr || participant->rolling.participation != PARTICIPATION_ACTIVE)) {
            return true;
        }
    }
    return false;
}

/* Whether another participant has no record of the turn's firing yet. Participants that are drained, or whose agents
 * are not up although the host is not rebooting, don't count. A host that has joined after the planned instant gets the
 * record only with its first request. */
static bool has_participant_without_record(const struct lock_table *table, struct slice job, const struct turn *turn)
{
    struct pool_cursor at = pool_seek(table, pool_of(POOL_PROGRESS, job), 0);
    for (const struct pool_mark *mark;
         (mark = pool_next(&at)) != nullptr && mark->value < pool_progress(turn->planned_s, 0);) {
        if (mark->entry->has_cursor && !slice_equal(mark->entry->id, table->draft.image.id)) {
            return true;
        }
    }
    return false;
}

uint64_t rollout_wait_ms(const struct lock_table *table, const struct turn *turn)
{
    const struct pool_entry *first = find_first_participant(table);
    bool waits =
        first != nullptr && ((turn_is_planned(turn) && has_participant_without_record(table, first->job, turn)) ||
                             has_host_without_job(table, first->job));
    return waits ? (uint64_t)(first->rolling.joined_wall_ms + ROLLOUT_MS - table->numbers.wall_ms) : 0;
}

/* ---- triggers for new participants ---- */

static bool is_joinable(struct schedule_draft *draft, const struct firing_image *record)
{
    char name[FIRING_NAME_BYTES];
    bool is_stopped = record->reason == FIRING_REASON_CANCELLED || record->reason == FIRING_REASON_STOPPED;
    return record->trigger != 0 && !record->is_solo && record->continues_s == 0 && !is_stopped &&
           ledger_count_triggers(&draft->image) < LIMIT_TRIGGERS &&
           ledger_find(draft, &(struct occurrence_key){.name = firing_name(record, name)}) == LEDGER_NONE;
}

static void join_trigger(struct lock_table *table, const struct firing_image *original)
{
    struct schedule_draft *draft = &table->draft;
    struct firing_image record =
        firing_new(original->planned_s,
                   firing_trigger_window_end_ms(&draft->image.timetable.definition, original->planned_s * 1000));
    record.trigger = original->trigger;
    record.trigger_key = original->trigger_key;
    record.rerun_of_s = original->rerun_of_s;
    record.is_forced = original->is_forced;
    (void)ledger_insert(draft, &record);
    event_tell_firing(table, EVENT_TRIGGERED, &(struct firing_event){.view = firing_view_of(draft, &record)});
}

void rollout_join_triggers(struct lock_table *table)
{
    struct schedule_draft *draft = &table->draft;
    const struct pool_entry *first = draft->image.has_timetable ? find_first_participant(table) : nullptr;
    if (first == nullptr) {
        return;
    }
    bool has_joined = false;
    schedule_unpack(table_schedule_at(table, first->slot), &table->other);
    for (size_t i = 0;
         ledger_reach(&table->other, i) && table->other.firings[i].planned_s >= first->rolling.joined_wall_ms / 1000;
         i++) {
        if (is_joinable(draft, &table->other.firings[i])) {
            join_trigger(table, &table->other.firings[i]);
            has_joined = true;
        }
    }
    if (has_joined) {
        table_keep(table, table_find(table, draft->image.id), draft);
    }
}
