/* newest: a lock table that has the newest rules, for whatever commands there are. */
#ifndef BATON_FUZZ_NEWEST_H
#define BATON_FUZZ_NEWEST_H

#include "core/lock_table.h"
#include "core/model/feature_version.h"

/* Its first entry is `context`'s. */
static inline struct lock_table *newest_table_open(const struct apply_context *context)
{
    const struct command raise = {.kind = COMMAND_RULES, .rules = {.version = rules_version_newest()}};
    struct lock_table *table = lock_table_open();
    struct outcome outcome;
    lock_table_advance(table, context);
    lock_table_apply(table, context, &raise, &outcome);
    return table;
}

#endif
