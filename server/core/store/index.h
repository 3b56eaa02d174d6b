/* index: look-up of schedules, and walks in the order of their ids. */
#ifndef BATON_CORE_STORE_INDEX_H
#define BATON_CORE_STORE_INDEX_H

#include "core/store/table.h"

struct table_cursor {
    const struct lock_table *table;
    struct ordered_cursor at;
    bool is_of_holder; /* it walks through the holdings, as far as they are this holder's */
    uint64_t holder_hash;
};

void index_open(struct lock_table *table);
void index_close(struct lock_table *table);
/* Of a schedule that was added; of one that is about to become `image`, while `handle` and what `image` points to are still
 * as they were; of one that is about to be removed, which has no grant any more. */
void index_add(struct lock_table *table, const struct table_handle *handle, const struct schedule_image *image);
void index_change(struct lock_table *table, const struct table_handle *handle, const struct schedule_image *image);
void index_remove(struct lock_table *table, const struct table_handle *handle);
/* index_add in two parts: what goes by the schedule's id, with its shares in groups; and one holder of it. */
void index_add_schedule(struct lock_table *table, const struct table_handle *handle,
                        const struct schedule_image *image);
void index_add_holding(struct lock_table *table, uint64_t holder_hash, uint32_t slot);
uint64_t index_holder_hash(const struct lock_table *table, struct slice holder);
void index_check(const struct lock_table *table);

struct table_handle *table_find(const struct lock_table *table, struct slice schedule_id); /* NULL: not remembered */
struct table_handle *table_find_timetable(const struct lock_table *table,
                                          struct slice schedule_id);                     /* NULL: it has none */
struct table_handle *table_next_due(const struct lock_table *table, uint64_t *position); /* as lock_table_next_due */
/* For a set whose probes are schedule ids, and prefixes as in a quota. */
uint64_t ids_count_under(const struct ordered *set, struct slice prefixes);
/* Whether a new schedule would exceed a quota (see struct acquire_command); never with absent prefixes. */
bool table_quota_is_reached(const struct lock_table *table, struct slice prefixes, uint64_t max_schedules);

/* Walks are in the order of schedule ids, NULL is the end, and a change of the table ends them as well.
 *     struct table_cursor at;
 *     for (struct table_handle *handle = table_first(table, &at); handle != NULL; handle = table_next(&at)) */
struct table_handle *table_first(const struct lock_table *table, struct table_cursor *cursor); /* of all schedules */
struct table_handle *table_next(struct table_cursor *cursor);
/* Each lets table_next begin with the first schedule whose id isn't before `id`, of those that have … */
void table_seek_live(const struct lock_table *table, struct slice id, struct table_cursor *cursor); /* a live grant */
void table_seek_held_by(const struct lock_table *table, struct slice holder, struct slice id,
                        struct table_cursor *cursor); /* a live grant of this holder, or of one with its hash */
void table_seek_policies(const struct lock_table *table, struct slice id, struct table_cursor *cursor); /* a policy */
void table_seek_timetables(const struct lock_table *table, struct slice id, bool only_triggered,
                           struct table_cursor *cursor);

#endif
