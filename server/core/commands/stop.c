/* The commands that stop a job, and that end its halts (resume). Both apply to all schedules of the job.
 *
 * A stop revokes a schedule's live grants, and ends the open firings that share their runs (joined.h). If the schedule
 * has no grant, the stop ends its open firings, with the exceptions in is_to_be_stopped and apply_stop. In both cases
 * it marks the occurrences as stopped, and later acquires for them get ATTEMPTS_EXHAUSTED. The mark is stored with the
 * remembered occurrences, which every acquire consults, and not in the ledger. */
#include "core/commands/apply.h"
#include "core/ledger/joined.h"
#include "core/ledger/settle.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/rolling/halt.h"
#include "core/store/draft.h"
#include "core/store/job.h"
#include "core/store/retention.h"
#include "core/store/view.h"

static uint32_t stop_running(struct lock_table *table)
{
    struct schedule_draft *draft = &table->draft;
    uint32_t n = 0;
    for (size_t i = 0; i < draft->image.n_grants; i++) {
        struct occurrence_image *occurrence = draft_find_occurrence(draft, draft->grants[i].token);
        if (occurrence != nullptr && !occurrence->is_stopped) {
            occurrence->is_stopped = true;
            firing_follow(table, occurrence->name); /* revoke_all won't do this if the run is already revoked */
            n++;
        }
    }
    return n;
}

/* Marks the occurrence as stopped in the draft. An occurrence that was never granted must first be added to the
 * remembered occurrences, which uses up a fencing token. Returns false if there is no room for that. */
static bool mark_stopped(struct lock_table *table, const struct occurrence_key *key)
{
    struct schedule_draft *draft = &table->draft;
    struct occurrence_image *occurrence = draft_find_history(draft, key, table->numbers.rules_version).newest;
    if (occurrence == nullptr) {
        if (!table_has_room_for(table, COUNTED_OCCURRENCE_BYTES + key->name.len) ||
            table->numbers.next_token > LIMIT_NUMBER_MAX) {
            return false;
        }
        occurrence = draft_add_occurrence(draft, key);
        occurrence->run_token = table->numbers.next_token++;
    }
    occurrence->is_stopped = true;
    return true;
}

/* Returns the occurrence of the job's first live grant that has one, as a copy in `name`. The result is absent if there
 * is no such grant. */
static struct slice find_round(struct lock_table *table, struct slice job, uint8_t name[LIMIT_OCCURRENCE_BYTES])
{
    struct schedule_draft *draft = &table->draft;
    for (struct job_walk walk = job_walk_begin(job); job_walk_next(table, &walk) != nullptr;) {
        for (size_t i = 0; i < draft->image.n_grants; i++) {
            const struct occurrence_image *occurrence = draft_find_occurrence(draft, draft->grants[i].token);
            if (occurrence != nullptr) {
                return text_keep(name, occurrence->name);
            }
        }
    }
    return (struct slice){0};
}

/* Marks the occurrence of the running round as stopped in the open draft, unless it has succeeded or is running there.
 * A host must not start the stopped firing later, even if it has no record of the firing yet, or is paused or drained
 * at present. The mark alone closes no ledger record, and is not counted in the outcome. */
static void stop_round(struct lock_table *table, struct table_handle *handle, struct slice round)
{
    const struct occurrence_key key = occurrence_key_of(round, table->numbers.rules_version);
    const struct occurrence_history history = draft_find_history(&table->draft, &key, table->numbers.rules_version);
    if (history.success == nullptr && !history.is_running && mark_stopped(table, &key)) {
        draft_trim_occurrences(&table->draft, &table->numbers);
        table_keep(table, handle, &table->draft);
        table_reopen_draft(table, handle);
    }
}

static bool shares_live_run(const struct schedule_image *image, const struct firing_image *record)
{
    for (const struct firing_image *other = image->firings; other < image->firings + image->n_firings; other++) {
        if (other->state == FIRING_RUNNING && (other->joined_round != 0 || record->joined_round != 0) &&
            joined_round_of(other) == joined_round_of(record)) {
            return true;
        }
    }
    return false;
}

/* True if a stop ends this open firing. A planned firing that is left out on purpose, by a skip, a pause or a drain,
 * stays as it is. */
static bool is_to_be_stopped(const struct schedule_image *image, const struct firing_image *record)
{
    bool is_excused = record->reason == FIRING_REASON_SKIPPED || record->reason == FIRING_REASON_FROZEN ||
                      record->reason == FIRING_REASON_DRAINED;
    return firing_is_waiting(record) && !record->is_ahead && (record->trigger != 0 || !is_excused) &&
           (image->n_grants == 0 || shares_live_run(image, record));
}

/* Stops the oldest open firing, and stores the draft. Returns false if there is no such firing, or no room to mark
 * it. */
static bool stop_oldest_open(struct lock_table *table, struct table_handle *handle)
{
    struct schedule_draft *draft = &table->draft;
    size_t end = draft->image.n_firings;
    while (end > 0 && !is_to_be_stopped(&draft->image, &draft->firings[end - 1])) {
        end--;
    }
    if (end == 0) {
        return false;
    }
    char name[FIRING_NAME_BYTES];
    uint32_t rules_version = table->numbers.rules_version;
    const struct occurrence_key key = occurrence_key_of(firing_name(&draft->firings[end - 1], name), rules_version);
    if (!mark_stopped(table, &key)) {
        return false;
    }
    firing_settle(table, end - 1);
    draft_trim_occurrences(draft, &table->numbers);
    table_keep(table, handle, draft);
    return true;
}

void apply_stop(struct lock_table *table, const struct revoke_command *command, struct outcome *outcome)
{
    const char *field = revoke_field_out_of_bounds(command);
    if (field != nullptr) {
        outcome_refuse_field(outcome, field);
        return;
    }
    const struct revoke_command soft = {.actor = command->actor, .reason = command->reason};
    uint8_t name[LIMIT_OCCURRENCE_BYTES];
    const struct slice round = find_round(table, command->schedule_id, name);
    struct job_walk walk = job_walk_begin(command->schedule_id);
    outcome->code = OUTCOME_NOT_FOUND;
    for (struct table_handle *handle; (handle = job_walk_next(table, &walk)) != nullptr;) {
        outcome->code = OUTCOME_DONE;
        if (slice_is_present(round)) {
            stop_round(table, handle, round);
        }
        if (!job_runs_only_on_participants(table, table->draft.image.id)) {
            for (; stop_oldest_open(table, handle); outcome->n_affected++) {
                table_reopen_draft(table, handle);
            }
        }
        if (table->draft.image.n_grants > 0) {
            outcome->n_affected += stop_running(table);
            revoke_all(table, handle, &soft, outcome);
        }
    }
}

/* A resume *waives* failed runs, so that they don't hold back the job's other hosts. Returns the fencing token of the
 * draft's newest run to waive, or 0.
 *
 * A failure needs a waiver even if it has caused no halt, because it still holds back the later stages. A resume that
 * names `host` also waives that host's running attempt. Without a host, a running attempt can still halt the job if it
 * fails. */
static uint64_t token_to_waive(const struct lock_table *table, struct slice host)
{
    const struct schedule_image *image = &table->draft.image;
    bool holds_stages = rolling_stage(&image->rolling) != STAGE_LAST && participant_has_failed(image);
    for (size_t i = image->n_runs; table->numbers.rules_version >= RULES_VERSION_ROUNDS && i-- > 0;) {
        const struct run_image *run = &image->runs[i];
        bool is_live = schedule_image_has_grant(image, run->token);
        if (slice_is_present(host) ? slice_equal(run->holder, host) && (is_live || holds_stages)
                                   : holds_stages && !is_live) {
            return run->token;
        }
    }
    return 0;
}

void apply_resume(struct lock_table *table, const struct resume_command *command, struct outcome *outcome)
{
    struct rolling_image *rolling = &table->draft.image.rolling;
    struct job_walk walk = job_walk_begin(command->schedule_id);
    outcome->code = OUTCOME_NOT_FOUND;
    for (struct table_handle *handle; (handle = job_walk_next(table, &walk)) != nullptr;) {
        outcome->code = OUTCOME_DONE;
        uint64_t token = token_to_waive(table, command->host);
        bool ends_halt = rolling->halt.token != 0 &&
                         (!slice_is_present(command->host) || slice_equal(rolling->halt.holder, command->host));
        if (!ends_halt && token <= rolling->waived_token) {
            continue;
        }
        if (ends_halt) {
            halt_end(table);
        }
        rolling->waived_token = token > rolling->waived_token ? token : rolling->waived_token;
        table_keep(table, handle, &table->draft);
        outcome->n_affected++;
    }
}
