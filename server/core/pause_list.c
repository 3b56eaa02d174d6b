#include "core/pause_list.h"

#include "core/store/planned_pauses.h"

static bool query_selects(const struct list_query *query, const struct planned_pause *pause)
{
    int64_t after_s = (int64_t)query->after_token;
    bool is_on_later_page =
        pause->start_s > after_s || (pause->start_s == after_s && slice_compare(pause->scope, query->after_id) > 0);
    return !pause->has_begun && is_on_later_page && slice_begins(pause->scope, query->prefix);
}

size_t lock_table_list_planned_pauses(const struct lock_table *table, const struct permit *permit,
                                      const struct list_query *query, struct freeze_view *views, bool *more)
{
    size_t n = 0;
    *more = false;
    struct ordered_cursor at = ordered_first(&table->fleet.pauses_by_due);
    for (const struct planned_pause *pause; (pause = planned_pauses_next(&at)) != nullptr;) {
        if (!query_selects(query, pause) || !permit_meets(permit, pause->scope)) {
            continue;
        }
        if (n == query->limit) {
            *more = true;
            break;
        }
        views[n++] = planned_pause_view(table, pause);
    }
    return n;
}

size_t lock_table_list_begun_pauses(const struct lock_table *table, struct slice scope,
                                    const struct planned_pause *pauses[LIMIT_JOB_PLANNED_PAUSES])
{
    size_t n = 0;
    struct ordered_cursor at = ordered_seek(&table->fleet.pauses, &(struct planned_pause){.scope = scope});
    for (const struct planned_pause *pause; n < LIMIT_JOB_PLANNED_PAUSES &&
                                            (pause = planned_pauses_next(&at)) != nullptr &&
                                            slice_equal(pause->scope, scope);) {
        if (pause->has_begun) {
            pauses[n++] = pause;
        }
    }
    return n;
}
