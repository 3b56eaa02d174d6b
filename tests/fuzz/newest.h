/* newest: opens a lock table at the newest feature version, so that it accepts every kind of command. */
#ifndef BATON_FUZZ_NEWEST_H
#define BATON_FUZZ_NEWEST_H

#include "core/lock_table.h"
#include "core/model/feature_version.h"

/* `context` describes the table's first entry, which raises the feature version. */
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
