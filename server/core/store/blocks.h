/* blocks: the memory layout of groups and freezes. Each is an immutable block; table.h describes how blocks are
 * replaced. */
#ifndef BATON_CORE_STORE_BLOCKS_H
#define BATON_CORE_STORE_BLOCKS_H

#include <stdint.h>

#include "base/limits.h"
#include "base/slice.h"
#include "core/model/btree.h"

/* The header of every block other than a schedule, such as a group, a freeze or an agent. `epoch` is the table's epoch
 * when the block was allocated, which shows whether a snapshot may read the block. Once the block is discarded,
 * `next_dead` links it into a list of blocks that wait to be freed. */
struct table_block {
    union {
        uint64_t epoch;
        struct table_block *next_dead;
    };
};

/* ---- groups ---- */

/* The counters of a group. They are allocated apart from the group's block, which is replaced whenever the number of
 * slots is set. The counters thus keep one address for as long as the group exists, and the elements of
 * `table_groups.grants` use that address to identify their group. */
struct group_use {
    uint64_t held;      /* live grants that take a slot of the group */
    uint64_t schedules; /* policies and constraints that name the group */
};

struct table_group {
    struct table_block block;
    struct group_use *use; /* mutable, so a snapshot's reader must not use it */
    uint32_t slots;
    uint16_t name_len;
    bool is_implicit;
    uint8_t name[];
};

/* `by_name` holds the addresses of the groups. `grants` holds addresses of `struct group_grant` (group.c), ordered by
 * group and then by fencing token, which is the order in which they were granted. */
struct table_groups {
    struct ordered by_name;
    struct ordered grants;
};

static inline struct slice group_name(const struct table_group *group)
{
    struct slice name = {.base = group->name, .len = group->name_len};
    return name;
}

/* ---- freezes ---- */

struct table_freeze {
    struct table_block block;
    uint64_t ttl_ms;
    uint64_t deadline_ms;
    int64_t created_wall_ms;
    int64_t end_wall_ms;
    uint16_t scope_len;
    uint16_t actor_len;
    uint16_t reason_len;
    uint8_t texts[]; /* scope, actor, reason */
};

/* The three sets hold addresses of freezes. `prefixes[n]` counts the freezes whose scope is a prefix of n bytes
 * followed by '*', so the scope "*" has n = 0. A search for the freezes that cover a schedule id skips the prefix
 * lengths whose count is 0. */
struct table_freezes {
    struct ordered by_scope;
    struct ordered by_deadline;
    struct ordered by_wall_end; /* only the freezes that have a wall-clock end */
    uint16_t prefixes[LIMIT_NAME_BYTES];
};

#endif
