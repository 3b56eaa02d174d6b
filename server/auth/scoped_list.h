/* scoped_list: pages of lists for whoever may see only a part of them. The prefixes of a permit are ranges of an ordered list, so
 * a page costs what it shows and a look-up for each of them, however much lies in between. */
#ifndef BATON_AUTH_SCOPED_LIST_H
#define BATON_AUTH_SCOPED_LIST_H

#include "core/lock_table.h"
#include "core/model/permit.h"

/* The prefix of what begins with both; false: nothing does. */
bool prefixes_meet(struct slice a, struct slice b, struct slice *both);

/* As the functions of lock_table, and with `permit` NULL the same. */
size_t scoped_list_locks(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                         struct grant_view *views, enum list_rest *rest);
size_t scoped_list_policies(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                            struct policy_view *views, bool *more);
size_t scoped_list_groups(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                          struct group_view *views, bool *more);
size_t scoped_list_timetables(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                              bool only_triggered, struct timetable_view *views, bool *more);
/* Of freezes, those that may keep a covered schedule from being locked. `views` has room for LIMIT_FREEZES. */
size_t scoped_list_freezes(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                           struct freeze_view *views, bool *more);

#endif
