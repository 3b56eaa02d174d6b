#include "core/ledger/view.h"

#include "core/ledger/declarers.h"
#include "core/ledger/lost_periods.h"
#include "core/ledger/reboots.h"
#include "core/model/ledger.h"
#include "core/model/legacy_text.h"
#include "core/store/downtime.h"
#include "core/store/draft.h"
#include "core/store/index.h"
#include "core/store/slab.h"

/* `run` is the record's run, or NULL. */
static struct firing_view view_with_run(const struct schedule_draft *draft, const struct firing_image *record,
                                        const struct run_image *run)
{
    struct firing_view view = {.schedule_id = draft->image.id,
                               .record = *record,
                               .message = run == nullptr ? slice_of(nullptr) : run->report.message};
    if (record->state == FIRING_RUNNING) {
        view.record.reason = FIRING_REASON_NONE;
    }
    const struct refusal_note *note = &draft->image.timetable.note;
    if (run == nullptr && note->planned_s == record->planned_s && note->trigger == record->trigger &&
        note->reason == view.record.reason) {
        view.message = note->message;
        view.cause = refusal_note_cause(note);
    }
    return view;
}

struct firing_view firing_view_of(const struct schedule_draft *draft, const struct firing_image *record)
{
    return view_with_run(draft, record, schedule_image_find_run(&draft->image, record->token));
}

void firing_view_judge_result(const struct lock_table *table, const struct run_image *run, struct firing_view *view)
{
    /* A record from before feature version 11 lacks the flag, but its run may still be there. */
    view->record.lacks_result |= view->record.state == FIRING_SUCCEEDED && run != nullptr && run_lacks_result(run);
    lost_periods_annotate(&table->numbers, view);
}

struct firing_view firing_read_view_of(const struct lock_table *table, const struct firing_image *record)
{
    const struct run_image *run = schedule_image_find_run(&table->draft.image, record->token);
    struct firing_view view = view_with_run(&table->draft, record, run);
    view.awaits_reboot = firing_awaits_reboot(table, &view.record);
    firing_view_judge_result(table, run, &view);
    return view;
}

/* Only a parent's pause leaves a message. */
bool firing_has_paused_parent(const struct schedule_draft *draft, const struct firing_image *record)
{
    return record->reason == FIRING_REASON_FROZEN && slice_is_present(firing_view_of(draft, record).message);
}

struct timetable_plan timetable_plan_of(const struct schedule_draft *draft)
{
    const struct timetable_image *timetable = &draft->image.timetable;
    return (struct timetable_plan){.schedule_id = draft->image.id,
                                   .definition = timetable->definition,
                                   .hash = timetable_instants_hash(&timetable->definition),
                                   .next_s = timetable->next_s,
                                   .due_s = ledger_due_s(&draft->image)};
}

static bool needs_older(const struct schedule_draft *draft, const struct timetable_view *view)
{
    return !view->has_last_firing || (!view->has_last_problem && draft->cold.n_problems > 0);
}

static void view_firings(struct schedule_draft *draft, struct timetable_view *view)
{
    for (size_t i = 0; i < draft->image.n_firings || (needs_older(draft, view) && ledger_reach(draft, i)); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (!view->has_last_firing && !record->is_ahead) {
            view->has_last_firing = true;
            view->last_firing = firing_view_of(draft, record);
        }
        if (!view->has_last_problem && firing_is_problem(record)) {
            view->has_last_problem = true;
            view->last_problem = firing_view_of(draft, record);
        }
        if (record->trigger != 0 && !firing_is_closed(record) && view->n_triggers < LIMIT_TRIGGERS) {
            view->triggers[view->n_triggers++] = firing_view_of(draft, record);
        }
    }
}

static bool has_unknown_result(const struct table_image *numbers, struct schedule_draft *draft)
{
    for (size_t i = 0; numbers->lost_periods.count > 0 && ledger_reach(draft, i); i++) {
        if (draft->firings[i].state == FIRING_SUCCEEDED && !draft->firings[i].is_ahead) {
            return false;
        }
        if (lost_periods_hide_result(numbers, &draft->firings[i])) {
            return true;
        }
    }
    return false;
}

void timetable_view_of(const struct lock_table *table, struct schedule_draft *draft, struct timetable_view *view)
{
    const struct timetable_image *timetable = &draft->image.timetable;
    *view = (struct timetable_view){.plan = timetable_plan_of(draft),
                                    .info = timetable->info,
                                    .constraints = draft->image.rolling.constraints,
                                    .has_changed = timetable->has_changed,
                                    .unplanned_occurrence = timetable->unplanned_occurrence,
                                    .unplanned_holder = timetable->unplanned_holder};
    if (timetable->has_changed) {
        view->changed_ms =
            (int64_t)timetable->changed_ms - (int64_t)downtime_since_ms(&table->numbers, timetable->changed_ms);
    }
    declarers_view(table, &draft->image, view);
    view_firings(draft, view);
    view->has_unknown_result = has_unknown_result(&table->numbers, draft);
    lost_periods_annotate(&table->numbers, &view->last_firing);
    lost_periods_annotate(&table->numbers, &view->last_problem);
}

/* ---- reads ---- */

static bool read_view(struct lock_table *table, const struct table_handle *handle, struct timetable_view *view)
{
    if (handle != nullptr) {
        schedule_unpack(table_schedule(table, handle), &table->draft);
        timetable_view_of(table, &table->draft, view);
    }
    return handle != nullptr;
}

static bool read_plan(const struct lock_table *table, const struct table_handle *handle, struct timetable_plan *plan)
{
    if (handle != nullptr) {
        schedule_plan(table_schedule(table, handle), plan);
    }
    return handle != nullptr;
}

static const struct table_handle *find_after(const struct lock_table *table, const struct list_query *query,
                                             bool only_triggered)
{
    struct table_cursor at;
    table_seek_timetables(table, slice_compare(query->after_id, query->prefix) > 0 ? query->after_id : query->prefix,
                          only_triggered, &at);
    const struct table_handle *handle = table_next(&at);
    if (handle != nullptr && slice_equal(schedule_id(table_schedule(table, handle)), query->after_id)) {
        handle = table_next(&at);
    }
    return handle != nullptr && slice_begins(schedule_id(table_schedule(table, handle)), query->prefix) ? handle
                                                                                                        : nullptr;
}

bool lock_table_timetable(struct lock_table *table, struct slice schedule_id, struct timetable_view *view)
{
    return read_view(table, table_find_timetable(table, schedule_id), view);
}

bool lock_table_next_timetable(struct lock_table *table, const struct list_query *query, bool only_triggered,
                               struct timetable_view *view)
{
    return read_view(table, find_after(table, query, only_triggered), view);
}

size_t lock_table_firings(struct lock_table *table, struct slice schedule_id, size_t max, struct firing_view *views)
{
    (void)table_open_draft(table, schedule_id);
    size_t n = 0;
    for (; n < max && ledger_reach(&table->draft, n); n++) {
        views[n] = firing_read_view_of(table, &table->draft.firings[n]);
    }
    return n;
}

bool lock_table_plan(const struct lock_table *table, struct slice schedule_id, struct timetable_plan *plan)
{
    return read_plan(table, table_find_timetable(table, schedule_id), plan);
}

bool lock_table_plan_after(const struct lock_table *table, struct slice after_id, struct timetable_plan *plan)
{
    return read_plan(table, find_after(table, &(struct list_query){.after_id = after_id}, false), plan);
}

bool lock_table_next_due(const struct lock_table *table, uint64_t *position, struct timetable_plan *plan)
{
    return read_plan(table, table_next_due(table, position), plan);
}
