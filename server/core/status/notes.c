/* Finds the notes about the schedule in the draft, such as a slow run or hosts that disagree. */
#include "core/ledger/declarers.h"
#include "core/model/ledger.h"
#include "core/status/derive.h"

/* Adds `host` to the differing hosts that `notes` names, unless it already names STATUS_NAMED of them. */
void notes_name_differing(struct job_notes *notes, struct slice host)
{
    size_t n = 0;
    while (n < STATUS_NAMED && slice_is_present(notes->differing[n])) {
        n++;
    }
    if (n < STATUS_NAMED && host.len > 0) {
        notes->differing[n] = host;
    }
}

static void note_slow_run(const struct schedule_image *image, const struct job_history *history, struct slow_run *slow)
{
    const struct run_image *last = nullptr;
    for (const struct run_image *run = image->runs; run < image->runs + image->n_runs; run++) {
        last = run_is_timed_success(run) ? run : last;
    }
    uint64_t duration_ms = last == nullptr || last->outlived_ms != 0 ? 0 : run_duration_ms(last);
    if (duration_ms <= STATUS_OVERRUN_MS || duration_ms <= slow->duration_ms) {
        return;
    }
    uint64_t usual_ms = (uint64_t)job_usual_ms(image, history);
    if (duration_ms > 3 * usual_ms + STATUS_OVERRUN_MS) {
        *slow =
            (struct slow_run){.duration_ms = duration_ms, .usual_ms = usual_ms, .ended_wall_ms = last->ended_wall_ms};
        name_copy_set(&slow->holder, last->holder);
    }
}

/* Lowers `*closed_s` to the earliest future firing that is already closed, and so will not run when it is due. Firings
 * within FIRING_EARLY_MS are ignored, since a host with a correct clock may run a firing that early. */
static void note_closed_firing(struct derivation *derivation, int64_t *closed_s)
{
    struct schedule_draft *draft = &derivation->table->draft;
    for (size_t i = 0; draft->image.has_timetable && ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        int64_t earliest_wall_ms = record->planned_s * 1000 - FIRING_EARLY_MS;
        if (earliest_wall_ms <= derivation->now.wall_ms) {
            break;
        }
        if (firing_is_closed(record) && record->trigger == 0 && !record->is_unplanned) {
            (void)derivation_has_reached_wall(derivation, earliest_wall_ms);
            *closed_s = *closed_s == 0 || record->planned_s < *closed_s ? record->planned_s : *closed_s;
        }
    }
}

void job_find_notes(struct derivation *derivation, const struct job_history *history, struct job_notes *notes)
{
    note_slow_run(&derivation->table->draft.image, history, &notes->slow_run);
    job_find_outlived_lock(&derivation->table->draft.image, &notes->outlived_lock);
    note_closed_firing(derivation, &notes->closed_s);
    job_find_script_mistakes(derivation->table, notes);
}

bool job_may_have_notes(struct derivation *derivation, const struct job_status *status)
{
    const struct schedule_image *image = &derivation->table->draft.image;
    struct slice names[LIMIT_DECLARERS];
    struct job_notes notes = {0};
    job_find_notes(derivation, &status->history, &notes);
    job_find_differing(derivation->table, image->id, &notes);
    return notes.n_differing > 0 || notes.slow_run.duration_ms != 0 || notes.outlived_lock.duration_ms != 0 ||
           notes.closed_s != 0 || notes.long_lock.newest.length_ms != 0 || notes.early_lead_ms != 0 ||
           status->double_runs.has_two_lines ||
           (image->has_timetable && timetable_conflicts(derivation->table, image, names) > 0);
}
