/* actions: stores the history of admins' commands (*actions*), and the acknowledgements (model/action.h). Each of them
 * is an immutable block, and is saved in snapshots as a `struct fleet_item`.
 *
 * Acknowledgements count towards `state_bytes`, the size of the replicated state, which is limited. Actions do not, so
 * that an admin's action to free space is recorded even when the state is full. */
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
/* Returns the cursor's next element, or NULL at the end. Works on `actions`, `actions_by_subject` and `acks` of
 * `table->fleet`. */
struct table_action *actions_next(struct ordered_cursor *at);
struct ordered_cursor actions_seek_after(const struct lock_table *table, uint64_t number);
/* Gives the action the next number, and records it. The number of actions is limited per subject and in total. If a
 * limit is reached, the oldest action under that limit is dropped. Changes of settings (`action_is_setting`) and all
 * other actions are counted separately. */
void actions_add(struct lock_table *table, struct action_image image);
/* Loads an action from a snapshot, or an acknowledgement if the image's number is 0. Returns false if the image is
 * invalid or exceeds a limit. */
bool actions_load(struct lock_table *table, const struct action_image *image);
/* Aborts if the sets are inconsistent. Returns the bytes that the acknowledgements add to `state_bytes`. */
uint64_t actions_check(const struct lock_table *table);

const char *ack_bad_field(const struct action_image *ack); /* the name of the first invalid field, or NULL */
uint64_t ack_ttl_ms(const struct action_image *ack);
/* Returns when the acknowledgement ends, in state time. It ends when its TTL has passed in state time, or earlier if
 * the TTL has passed in agreed time. */
uint64_t ack_end_ms(const struct lock_table *table, const struct action_image *ack);
/* Returns the job's acknowledgement, even if it has expired, or NULL if there is none. */
struct table_action *acks_find(const struct lock_table *table, struct slice job);
/* Stores the acknowledgement, replacing the job's previous one. If there are LIMIT_ACKS already, the expired ones are
 * removed first. Returns false if there is no room. */
bool acks_put(struct lock_table *table, const struct action_image *ack);
void acks_remove(struct lock_table *table, struct table_action *ack); /* does nothing if `ack` is NULL */

#endif
