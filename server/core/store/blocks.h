/* blocks: the memory layout of groups and freezes. Each is an immutable block; table.h says how blocks are replaced. */
#ifndef BATON_CORE_STORE_BLOCKS_H
#define BATON_CORE_STORE_BLOCKS_H

#include <stdint.h>

#include "base/limits.h"
#include "base/slice.h"
#include "core/model/btree.h"

/* How the blocks of groups and freezes begin, as those of schedules do. */
struct table_block {
    union {
        uint64_t epoch;
        struct table_block *next_dead;
    };
};

/* ---- groups ---- */

/* Of one group, as long as it exists, however often its slots are set. Its grants are those in table_groups.grants with
 * its address. */
struct group_use {
    uint64_t held;      /* grants */
    uint64_t schedules; /* policies and constraints that name it */
};

struct table_group {
    struct table_block block;
    struct group_use *use; /* not the reader's */
    uint32_t slots;
    uint16_t name_len;
    bool is_implicit;
    uint8_t name[];
};

/* `by_name` has the addresses of groups; `grants` those of struct group_grant (group.c), by the use and then by token, which
 * is the order in which they were granted. */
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

/* The sets have the addresses of freezes. `prefixes` says how many scopes are the beginning of ids, by its length ("*":
 * 0), so that only such as there are are looked for. */
struct table_freezes {
    struct ordered by_scope;
    struct ordered by_deadline;
    struct ordered by_wall_end; /* only those that have one */
    uint16_t prefixes[LIMIT_NAME_BYTES];
};

#endif
