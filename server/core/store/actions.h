/* actions: how recorded actions and acknowledgements lie in memory. Each is an immutable block, and is saved as a fleet item.
 *
 * Acknowledgements count towards the size of the state. Actions do not, so that a full state still records who frees it. */
#ifndef BATON_CORE_STORE_ACTIONS_H
#define BATON_CORE_STORE_ACTIONS_H

#include "core/store/table.h"

struct table_action {
    struct table_block block;
    struct action_image image;
    uint8_t texts[];
};

void actions_open(struct lock_table *table);
void actions_close(struct lock_table *table);
struct table_action *actions_next(struct ordered_cursor *at); /* in any of the three sets; NULL: no more */
struct ordered_cursor actions_seek_after(const struct lock_table *table, uint64_t number);
/* Numbers the action and records it. Drops the oldest one of its subject or its class, if that has too many. */
void actions_add(struct lock_table *table, struct action_image image);
bool actions_load(struct lock_table *table, const struct action_image *image); /* or an ack. False: it is refused */
uint64_t actions_check(const struct lock_table *table);                        /* returns the counted bytes */

const char *ack_bad_field(const struct action_image *ack); /* NULL: none */
uint64_t ack_ttl_ms(const struct action_image *ack);
uint64_t ack_end_ms(const struct lock_table *table, const struct action_image *ack); /* by the earlier clock */
struct table_action *acks_find(const struct lock_table *table, struct slice job);    /* also one that has expired */
/* Replaces the job's. Expired ones are removed once the limit is reached. False: there is no room. */
bool acks_put(struct lock_table *table, const struct action_image *ack);
void acks_remove(struct lock_table *table, struct table_action *ack); /* NULL: nothing */

#endif
