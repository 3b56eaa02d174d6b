/* actions: reads the record of admin actions. The images are valid until the table's next change. */
#ifndef BATON_CORE_ACTIONS_H
#define BATON_CORE_ACTIONS_H

#include "core/lock_table.h"
#include "core/model/permit.h"

struct action_query {
    /* Actions on hosts and on members of the cluster are shown only to a permit that covers everything. */
    const struct permit *permit;
    struct slice job; /* only those on it, on its hosts' schedules, and on scopes that cover it; absent: all */
    uint64_t after;   /* the number of the last one that was read; 0: none */
};

/* The oldest action behind `after` that the query selects, which moves `after` there. NULL: there is none. */
const struct action_image *lock_table_next_action(const struct lock_table *table, struct action_query *query);

#endif
