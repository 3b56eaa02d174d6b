/* scoped_list: lists the lock table's contents for a client whose API token covers only some prefixes. The service
 * calls these functions for list requests and metrics. Each prefix is a range of a sorted index, so a page is read from
 * those ranges only. Freezes are the exception: there are few, so all are read and then filtered. */
#ifndef BATON_AUTH_SCOPED_LIST_H
#define BATON_AUTH_SCOPED_LIST_H

#include "core/lock_table.h"
#include "core/model/permit.h"

/* Intersects two prefixes: stores the longer one in `both` if it begins with the other. Returns false if no name can
 * have both. */
bool prefixes_meet(struct slice a, struct slice b, struct slice *both);

/* Like the lock table's own list functions, but limited to what `permit` covers. NULL covers everything. */
size_t scoped_list_locks(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                         struct grant_view *views, enum list_rest *rest);
size_t scoped_list_policies(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                            struct policy_view *views, bool *more);
size_t scoped_list_groups(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                          struct group_view *views, bool *more);
size_t scoped_list_timetables(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                              bool only_triggered, struct timetable_view *views, bool *more);
/* Lists the freezes that can affect a schedule that `permit` covers. `views` must have room for LIMIT_FREEZES items. */
size_t scoped_list_freezes(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                           struct freeze_view *views, bool *more);

#endif
