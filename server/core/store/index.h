/* index: finds schedules by id, and iterates over them in the order of their ids.
 *
 * The *holder index* finds the schedules in which a given holder has a grant; its elements are *holdings*. A
 * timetable's `due_s` is when the leader next has to open or close one of its firings. */
#ifndef BATON_CORE_STORE_INDEX_H
#define BATON_CORE_STORE_INDEX_H

#include "core/store/table.h"

struct table_cursor {
    const struct lock_table *table;
    struct ordered_cursor at;
    bool is_of_holder; /* the cursor is in the holder index, and visits only holdings with `holder_hash` */
    uint64_t holder_hash;
};

void index_open(struct lock_table *table);
void index_close(struct lock_table *table);
/* These keep the indexes up to date:
 * - Call `index_add` after a new schedule was stored.
 * - Call `index_change` before a schedule is replaced with `image`, while `handle` still refers to the old version and
 *   the slices of `image` are still valid.
 * - Call `index_remove` before a schedule is removed. It must have no grants. */
void index_add(struct lock_table *table, const struct table_handle *handle, const struct schedule_image *image);
void index_change(struct lock_table *table, const struct table_handle *handle, const struct schedule_image *image);
void index_remove(struct lock_table *table, const struct table_handle *handle);
/* The two parts of `index_add`, which `index_load` calls separately. `index_add_schedule` updates the groups' counters
 * and every index but the holder index. `index_add_holding` adds one holder of a schedule to the holder index. */
void index_add_schedule(struct lock_table *table, const struct table_handle *handle,
                        const struct schedule_image *image);
void index_add_holding(struct lock_table *table, uint64_t holder_hash, uint32_t slot);
uint64_t index_holder_hash(const struct lock_table *table, struct slice holder);
void index_check(const struct lock_table *table);

struct table_handle *table_find(const struct lock_table *table, struct slice schedule_id); /* NULL if it is unknown */
/* Returns NULL if the schedule is unknown or has no timetable. */
struct table_handle *table_find_timetable(const struct lock_table *table, struct slice schedule_id);
/* Iterates over the schedules with a timetable, in the order of `due_s`, and returns NULL at the end. Set `*position`
 * to 0 before the first call. */
struct table_handle *table_next_due(const struct lock_table *table, uint64_t *position);
/* Counts the elements of `set` whose schedule id begins with one of `prefixes`. The set must be searchable by schedule
 * id. The prefixes have the form "db.*web.*", and must not overlap. */
uint64_t ids_count_under(const struct ordered *set, struct slice prefixes);
/* Whether a new schedule would exceed an API token's quota (see `struct acquire_command`). That is so if at least
 * `max_schedules` schedule ids begin with one of the token's `prefixes`. Always false if `prefixes` is absent. */
bool table_quota_is_reached(const struct lock_table *table, struct slice prefixes, uint64_t max_schedules);

/* Iterates over all schedules in the order of their ids. Both functions return NULL at the end. Any change of the table
 * invalidates the cursor.
 *
 *     struct table_cursor at;
 *     for (struct table_handle *handle = table_first(table, &at); handle != NULL; handle = table_next(&at)) */
struct table_handle *table_first(const struct lock_table *table, struct table_cursor *cursor);
struct table_handle *table_next(struct table_cursor *cursor);
/* Each of these positions the cursor in one index, so that `table_next` begins with the first schedule whose id is not
 * less than `id`. The indexes contain the schedules that have:
 * - a live grant (`table_seek_live`);
 * - a live grant of `holder`, or of another holder with the same hash (`table_seek_held_by`);
 * - a policy (`table_seek_policies`);
 * - a timetable, and with `only_triggered` also an open or running trigger (`table_seek_timetables`). */
void table_seek_live(const struct lock_table *table, struct slice id, struct table_cursor *cursor);
void table_seek_held_by(const struct lock_table *table, struct slice holder, struct slice id,
                        struct table_cursor *cursor);
void table_seek_policies(const struct lock_table *table, struct slice id, struct table_cursor *cursor);
void table_seek_timetables(const struct lock_table *table, struct slice id, bool only_triggered,
                           struct table_cursor *cursor);

#endif
