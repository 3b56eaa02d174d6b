/* Reads the rows of the report on the hosts of rolling jobs (core/report.h). */
#include "core/report.h"

#include "core/status/parts.h"
#include "core/store/draft.h"
#include "core/store/freezes.h"
#include "core/store/job.h"
#include "core/store/job_halt.h"

static bool participant_halts_job(const struct lock_table *table, const struct pool_entry *participant)
{
    bool is_out =
        participant->rolling.halt.token != 0 ||
        (participant->is_absent && job_constraints(table, participant->job, &participant->rolling.constraints).halts);
    return is_out && job_is_halted(table, participant->job);
}

/* Fills `turn` with the participant's running firing, or else with its newest firing or run. Returns false if it has
 * neither a firing nor a run. */
static bool find_last_turn(struct lock_table *table, struct firing_image *turn)
{
    const struct schedule_draft *draft = &table->draft;
    for (size_t i = 0; i < draft->image.n_firings; i++) {
        if (draft->firings[i].state == FIRING_RUNNING) {
            *turn = draft->firings[i];
            return true;
        }
    }
    struct job_firing newest;
    if (job_recent_firings(table, 1, &newest) == 0) {
        return false;
    }
    *turn = newest.view.record;
    return true;
}

static void row_fill(struct report_row *row, struct lock_table *table, const struct permit *permit,
                     const struct pool_entry *participant)
{
    (void)table_open_draft(table, participant->id);
    *row = (struct report_row){.job = participant->job,
                               .host = job_host_named(table, participant->id, participant->host),
                               .has_vanished = participant->rolling.has_vanished,
                               .is_paused = freezes_find_over(table, participant->id) != nullptr,
                               .halts_job = participant_halts_job(table, participant),
                               .stage = rolling_stage(&participant->rolling),
                               .rank = pool_rank(&table->draft.image, 0),
                               .success_wall_ms = table->draft.image.last_success_wall_ms,
                               .reboot_wall_ms = participant->rolling.rebooted_wall_ms};
    row->has_turn = find_last_turn(table, &row->turn);
    if (row->has_turn) {
        row->note = round_note_of(table, permit, participant->host, &row->turn);
    }
    if (row->note.result == ROUND_WAITING && firing_reason_is_failure(row->note.reason)) {
        row->note.result = ROUND_FAILED; /* show the failed attempt, although the host may try again */
    }
}

/* Returns the next schedule that the reader has to look at, or NULL after the last. */
static const struct pool_entry *reader_next(const struct lock_table *table, const struct report_reader *reader)
{
    const struct name_copy *after = reader->visited.len > 0 ? &reader->visited : &reader->last;
    if (!slice_is_present(reader->job)) {
        return pools_find_after(table, name_copy_get(after));
    }
    struct pool_walk walk = {.pool = pool_of(POOL_NAMED, reader->job), .last_len = after->len};
    memcpy(walk.last, after->bytes, after->len);
    return pool_walk_next(table, &walk);
}

/* Whether the schedule gets a row in the report. Active participants do, and so do former ones that still halt the job.
 * While the job is rolling, a host also keeps its row if it has *vanished*: it was forgotten because its agent was gone
 * for too long, and not removed by an admin. Without that row, all hosts would seem to be up to date. */
static bool entry_has_row(const struct lock_table *table, const struct pool_entry *entry)
{
    if (entry->rolling.has_vanished) {
        return job_is_rolling(table, entry->job);
    }
    return entry->rolling.participation == PARTICIPATION_ACTIVE ||
           (slice_is_present(entry->host) && participant_halts_job(table, entry));
}

bool report_reader_step(struct lock_table *table, struct report_reader *reader, struct report_row *row)
{
    const struct pool_entry *entry = reader_next(table, reader);
    if (entry == nullptr) {
        reader->is_done = true;
        return false;
    }
    name_copy_set(&reader->visited, entry->id);
    if (!permit_covers(reader->permit, entry->id) || !entry_has_row(table, entry)) {
        return false;
    }
    if (reader->room == 0) {
        reader->is_done = reader->has_more = true;
        return false;
    }
    reader->room--;
    reader->last = reader->visited;
    row_fill(row, table, reader->permit, entry);
    return true;
}
