/* actions: read-only access to the table's audit log of admin actions, which api/status renders. The images point into
 * the table, and are valid until its next change. */
#ifndef BATON_CORE_ACTIONS_H
#define BATON_CORE_ACTIONS_H

#include "core/lock_table.h"
#include "core/model/permit.h"

struct action_query {
    /* The reader's access rights. Actions on hosts and on members of the cluster are shown only if the permit covers
     * all schedules, and other actions only if it overlaps their subject. */
    const struct permit *permit;
    /* Selects the actions on this job, on its schedules JOB@HOST, and on patterns such as `db-*` that match it. Absent:
     * all actions. */
    struct slice job;
    uint64_t after; /* the number of the last action that was read; 0: none */
};

/* Returns the oldest selected action after query->after, and advances query->after to it. NULL: there is none. */
const struct action_image *lock_table_next_action(const struct lock_table *table, struct action_query *query);

#endif
