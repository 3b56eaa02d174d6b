#include "core/ledger/lost_periods.h"

#include <string.h>

#include "base/min_max.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"
#include "core/store/retention.h"
#include "core/store/table.h"
#include "core/store/view.h"

static void merge_oldest(struct lost_periods *periods)
{
    struct lost_period *list = periods->list;
    list[1].saved_wall_ms = MIN(list[0].saved_wall_ms, list[1].saved_wall_ms);
    list[1].restored_wall_ms = MAX(list[0].restored_wall_ms, list[1].restored_wall_ms);
    memmove(&list[0], &list[1], --periods->count * sizeof *list);
}

void lost_periods_add(struct table_image *numbers, int64_t restored_wall_ms)
{
    struct lost_periods *periods = &numbers->lost_periods;
    if (numbers->rules_version < RULES_VERSION_LOST_PERIODS) {
        return;
    }
    if (periods->count == LOST_PERIODS_KEPT) {
        merge_oldest(periods);
    }
    /* The clock of the machine that restores may be behind the saved state. */
    int64_t saved_wall_ms = MIN(table_estimated_wall_ms(numbers), restored_wall_ms);
    periods->list[periods->count++] =
        (struct lost_period){.saved_wall_ms = saved_wall_ms, .restored_wall_ms = restored_wall_ms};
}

/* Puts the unfinished firings and triggers that are due by `wall_ms` in doubt. */
static void doubt_unfinished_firings(struct lock_table *table, int64_t wall_ms)
{
    struct schedule_draft *draft = &table->draft;
    uint8_t id[LIMIT_NAME_BYTES];
    struct timetable_plan plan;
    for (struct slice last = slice_of(""); lock_table_plan_after(table, last, &plan);) {
        last = text_keep(id, plan.schedule_id);
        struct table_handle *handle = table_open_draft(table, last);
        bool has_changed = false;
        for (struct firing_image *record = draft->firings; record < draft->firings + draft->image.n_firings; record++) {
            if (!firing_is_closed(record) && record->planned_s * 1000 <= wall_ms) {
                has_changed = record->is_in_doubt = true;
            }
        }
        if (has_changed) {
            table_keep(table, handle, draft);
        }
    }
}

void lost_periods_note_restore(struct lock_table *table, int64_t restored_wall_ms)
{
    doubt_unfinished_firings(table, MAX(table_estimated_wall_ms(&table->numbers), restored_wall_ms));
    lost_periods_add(&table->numbers, restored_wall_ms);
}

void lost_periods_end_by_now(struct table_image *numbers)
{
    if (numbers->rules_version < RULES_VERSION_DOUBTED_FIRINGS || !numbers->wall_is_agreed) {
        return;
    }
    for (size_t i = 0; i < numbers->lost_periods.count; i++) {
        struct lost_period *period = &numbers->lost_periods.list[i];
        period->restored_wall_ms = MIN(period->restored_wall_ms, MAX(numbers->wall_ms, period->saved_wall_ms));
    }
}

static bool period_overlaps(const struct lost_period *period, const struct firing_image *record)
{
    return record->first_s * 1000 <= period->restored_wall_ms && record->window_end_ms > period->saved_wall_ms;
}

bool lost_periods_overlap(const struct table_image *numbers, const struct firing_image *record)
{
    for (size_t i = 0; numbers->rules_version >= RULES_VERSION_DOUBTED_FIRINGS && i < numbers->lost_periods.count;
         i++) {
        if (period_overlaps(&numbers->lost_periods.list[i], record)) {
            return true;
        }
    }
    return false;
}

static bool period_hides_result(const struct lost_period *period, const struct firing_image *record)
{
    if (record->state == FIRING_SUCCEEDED || record->state == FIRING_RUNNING) {
        return false;
    }
    if (record->is_in_doubt && record->reason == FIRING_REASON_SERVICE_DOWN) {
        return true;
    }
    if (record->is_in_doubt && record->attempts > 0 && period_overlaps(period, record) &&
        record->ended_wall_ms <= period->restored_wall_ms) {
        return true; /* an attempt had failed, and the next was still to come */
    }
    if (record->planned_s * 1000 > period->restored_wall_ms) {
        return false;
    }
    switch (record->reason) {
    case FIRING_REASON_SERVICE_DOWN: /* the firing came due in the period */
        return record->planned_s >= period->saved_wall_ms / 1000;
    case FIRING_REASON_GROUP_FULL: /* a host was waiting for its turn when the state was saved */
    case FIRING_REASON_STAGE:
        return record->window_end_ms > period->saved_wall_ms;
    case FIRING_REASON_HOLDER_LOST: /* the job was running when the state was saved */
        return record->started_wall_ms <= period->restored_wall_ms && record->ended_wall_ms > period->saved_wall_ms;
    default:
        return false;
    }
}

bool lost_periods_hide_result(const struct table_image *numbers, const struct firing_image *record)
{
    for (size_t i = 0; i < numbers->lost_periods.count; i++) {
        if (period_hides_result(&numbers->lost_periods.list[i], record)) {
            return true;
        }
    }
    return false;
}

void lost_periods_annotate(const struct table_image *numbers, struct firing_view *view)
{
    view->is_result_unknown = lost_periods_hide_result(numbers, &view->record);
    if (view->is_result_unknown) { /* the dashboard recognizes this text: see firings.js */
        view->message = slice_of("result unknown: it may have run before the cluster was restored");
    }
}

bool lost_periods_are_sound(const struct table_image *numbers)
{
    const struct lost_periods *periods = &numbers->lost_periods;
    if (periods->count > LOST_PERIODS_KEPT) {
        return false;
    }
    for (const struct lost_period *period = periods->list; period < periods->list + periods->count; period++) {
        if (!table_wall_is_sound(period->saved_wall_ms) || !table_wall_is_sound(period->restored_wall_ms) ||
            period->saved_wall_ms > period->restored_wall_ms) {
            return false;
        }
    }
    return true;
}
