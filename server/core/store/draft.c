/* Opens a schedule's draft, records the end of a run in it, and checks whether the table has room for a change. */
#include "core/store/draft.h"

#include <string.h>

#include "core/model/feature_version.h"
#include "core/store/index.h"
#include "core/store/slab.h"
#include "core/store/table.h"

struct table_handle *table_open_draft(struct lock_table *table, struct slice schedule_id)
{
    struct table_handle *handle = table_find(table, schedule_id);
    if (handle != nullptr) {
        schedule_unpack(table_schedule(table, handle), &table->draft);
    } else {
        schedule_draft_init(&table->draft, schedule_id);
    }
    return handle;
}

void table_reopen_draft(struct lock_table *table, const struct table_handle *handle)
{
    schedule_unpack(table_schedule(table, handle), &table->draft);
}

/* Decides whether the schedule is the lock of a notifier rather than a job. Any API token with the role `lock` can set
 * the flag `is_notifier` on an unused name, and a job must not be hidden that way. So the flag is ignored if the
 * schedule has a timetable or a policy, or belongs to a rolling job, even if it got those later. (Before feature
 * version 6, only a timetable overrides the flag.)
 *
 * As an exception, a policy does not override the flag if the notifier has saved its own data (`notifier_state`). That
 * data can be forged, however, so a policy with `expected_every_ms` overrides the flag even then. A real notifier holds
 * its lock permanently and reports no successes, so `expected_every_ms` means that an admin wants the schedule
 * monitored as a job. */
bool schedule_is_notifier(const struct lock_table *table, const struct schedule_image *image)
{
    bool has_policy_of_job =
        image->has_policy && (image->notifier_state.len == 0 || image->policy.policy.expected_every_ms != 0);
    bool is_job = has_policy_of_job || slice_is_present(image->rolling.constraints.job);
    return image->is_notifier && !image->has_timetable &&
           !(is_job && table->numbers.rules_version >= RULES_VERSION_NOTIFIER_WORK);
}

void table_date_success(const struct lock_table *table, struct schedule_draft *draft)
{
    draft->image.has_success = true;
    draft->image.last_success_ms = table->numbers.now_ms;
    draft->image.last_success_wall_ms = table->numbers.wall_ms;
}

/* Finds the record of the run's occurrence in the schedule's occurrence memory. Returns NULL if the run has no
 * occurrence, or if the occurrence has been forgotten. Before feature version 4, it also returns NULL unless `run` is
 * the occurrence's newest run. */
static struct occurrence_image *occurrence_of(const struct lock_table *table, struct schedule_draft *draft,
                                              const struct run_image *run)
{
    uint32_t rules_version = table->numbers.rules_version;
    struct occurrence_image *occurrence = draft_find_occurrence(draft, run->token);
    if (occurrence != nullptr || !slice_is_present(run->occurrence) || rules_version < RULES_VERSION_FIRINGS) {
        return occurrence;
    }
    const struct occurrence_key key = occurrence_key_of(run->occurrence, rules_version);
    return draft_find_history(draft, &key, rules_version).newest;
}

/* Lowers the occurrence's count of attempts by one, because a run has turned out never to have started. The count is
 * not lowered below 1 if the occurrence has succeeded or its newest run counts. That guards against an admin having
 * cleared the occurrence memory in the meantime, so that the only recorded attempt belongs to a newer run. */
static void give_attempt_back(struct schedule_draft *draft, struct occurrence_image *occurrence)
{
    const struct run_image *newest = draft_find_run(draft, occurrence->run_token);
    uint32_t least = occurrence->succeeded || (newest != nullptr && run_counts(newest)) ? 1 : 0;
    occurrence->attempts -= occurrence->attempts > least ? 1 : 0;
}

void table_record_outcome(struct lock_table *table, struct schedule_draft *draft, const struct run_image *run,
                          enum run_outcome outcome, bool counted)
{
    if (outcome == RUN_SUCCEEDED || run_is_unreported(run)) {
        table_date_success(table, draft);
    }
    struct occurrence_image *occurrence = occurrence_of(table, draft, run);
    if (occurrence == nullptr) {
        return;
    }
    bool recounts = table->numbers.rules_version >= RULES_VERSION_FIRINGS || run->outcome == RUN_ABANDONED;
    if (recounts && counted && !run_counts(run)) {
        give_attempt_back(draft, occurrence);
    } else if (recounts && run_counts(run) && (occurrence->attempts == 0 || !counted) &&
               occurrence->attempts + 1 < table->numbers.next_token) {
        occurrence->attempts++;
    }
    occurrence->succeeded |= run_closes_occurrence(run);
}

/* Recomputes the schedule's last success from its kept runs, which are the only record of earlier successes. */
static void date_newest_kept_success(struct schedule_image *image)
{
    image->has_success = false;
    image->last_success_ms = 0;
    image->last_success_wall_ms = 0;
    for (const struct run_image *run = image->runs; run < image->runs + image->n_runs; run++) {
        if (run_is_success(run) && run->ended_ms >= image->last_success_ms) {
            image->has_success = true;
            image->last_success_ms = run->ended_ms;
            image->last_success_wall_ms = run->ended_wall_ms;
        }
    }
}

void draft_withdraw_success(struct schedule_draft *draft, const struct run_image *run)
{
    if (draft->image.last_success_ms == run->ended_ms) {
        date_newest_kept_success(&draft->image);
    }
    struct occurrence_image *occurrence = draft_find_occurrence(draft, run->token);
    if (occurrence != nullptr) {
        const struct occurrence_key key = occurrence_key_of(run->occurrence, RULES_VERSION_PLANNED_EXPIRY);
        occurrence->succeeded = draft_find_runs(draft, &key).closing != nullptr;
    }
}

void table_end_run(struct lock_table *table, struct schedule_draft *draft, struct run_image *run,
                   enum run_outcome ended)
{
    CHECK(run->outcome == RUN_RUNNING);
    run->outcome = (int)ended;
    run->ended_ms = table->numbers.now_ms;
    run->ended_wall_ms = table->numbers.wall_ms;
    table_record_outcome(table, draft, run, ended, true);
}

/* If a host's reboot begins within this time after its previous reboot ended, the two are recorded as one reboot. The
 * firings that the first reboot delayed may not have started yet. */
#define REBOOT_GAP_MS 60000

void table_date_reboot(const struct lock_table *table, struct schedule_draft *draft, bool begins)
{
    struct wall_span *reboot = &draft->image.rolling.last_reboot;
    int64_t wall_ms = table->numbers.wall_ms;
    bool continues = reboot->from_ms != 0 && wall_ms >= reboot->to_ms && wall_ms - reboot->to_ms <= REBOOT_GAP_MS;
    if (begins && !continues && wall_ms > 0 && table->numbers.rules_version >= RULES_VERSION_REBOOT_DELAYS) {
        *reboot = (struct wall_span){wall_ms, wall_ms};
    } else if (reboot->from_ms != 0 && wall_ms > reboot->to_ms) {
        reboot->to_ms = wall_ms;
    }
}

void table_free_slot(struct lock_table *table, struct schedule_draft *draft, struct grant_image *grant)
{
    if (grant->has_reboot) {
        table_date_reboot(table, draft, false);
    }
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

bool table_draft_fits(const struct lock_table *table, const struct table_handle *handle, bool no_growth)
{
    uint32_t bytes = draft_count_bytes(&table->draft);
    uint32_t bytes_before = handle == nullptr ? 0 : table_schedule(table, handle)->counted_bytes;
    if (bytes <= bytes_before) {
        return true;
    }
    const struct table_growth growth = {
        .bytes = bytes - bytes_before, .is_new = handle == nullptr, .has_policy = table->draft.image.has_policy};
    return !no_growth && table_has_room(table, growth);
}

bool table_has_room_for(const struct lock_table *table, uint64_t bytes)
{
    return table->state_bytes + bytes <= LIMIT_STATE_BYTES;
}
