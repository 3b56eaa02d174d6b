/* group: stores the groups. A schedule joins a group through its policy or its constraints. */
#ifndef BATON_CORE_STORE_GROUP_H
#define BATON_CORE_STORE_GROUP_H

#include "core/store/table.h"

void groups_open(struct lock_table *table);
void groups_close(struct lock_table *table);
struct table_group *groups_find(const struct lock_table *table, struct slice name); /* NULL if there is none */
void groups_add(struct lock_table *table, const struct group_image *image);         /* the name must be unused */
/* Replaces the group's block and keeps its counters. `image` must have the same name. */
void groups_replace(struct lock_table *table, struct table_group *group, const struct group_image *image);
void groups_remove(struct lock_table *table, struct table_group *group); /* no grant or schedule may refer to it */
bool group_image_is_sound(const struct group_image *image);
uint64_t group_image_count_bytes(const struct group_image *image);
struct group_image group_image_of(const struct table_group *group);
/* Reads the next group from a cursor in `groups.by_name`. Returns false at the end. */
bool groups_next(struct ordered_cursor *at, struct group_image *image);
struct group_view group_view_of(const struct table_group *group);
void groups_take_snapshot(const struct lock_table *table, struct lock_table_snapshot *snapshot);
/* Aborts if the groups are inconsistent. Returns the bytes that they add to `state_bytes`. */
uint64_t groups_check(const struct lock_table *table);
/* Whether all groups exist that the schedule's policy, constraints and grants name. */
bool groups_are_there(const struct lock_table *table, const struct schedule_image *image);
/* Detects a duplicate fencing token in a schedule that is being loaded, before its grants are added to their groups.
 * Returns true if the group of one of these grants already has a grant with the same token. */
bool groups_have_grants(const struct lock_table *table, const struct schedule_image *image);
/* Whether the groups that the schedule's grants use have at most LIMIT_GROUP_SLOTS grants each. */
bool groups_are_within_limits(const struct lock_table *table, const struct schedule_image *image);

/* Identifies one grant in a group; `slot` is the number of the grant's schedule in the lock table.
 *
 * The three functions below update the groups' counters when a schedule's grants, policy or constraints change. They
 * ignore an absent group name, and any other must name an existing group. A group that constraints have created
 * (`is_implicit`) is removed once no grant or schedule refers to it. */
struct group_share {
    struct slice group;
    uint64_t token;
    uint32_t slot;
};
void groups_add_grant(struct lock_table *table, const struct group_share *share);
void groups_remove_grant(struct lock_table *table, const struct group_share *share);
void groups_change_policy(struct lock_table *table, struct slice before, struct slice after);

void outcome_set_group(struct outcome *outcome, const struct table_group *group);
/* Appends a grant to the outcome's holders, without its metadata. `token` identifies a grant of the schedule that is
 * unpacked in `table->other`. */
void outcome_add_group_holder(struct outcome *outcome, struct lock_table *table, uint64_t token);
/* Puts the group into the outcome, and lists up to LIMIT_GROUP_HOLDERS of its grants as the outcome's holders, oldest
 * first and without their metadata. The list is stored in `table->outcome_holders`. */
void outcome_set_group_holders(struct outcome *outcome, struct lock_table *table, const struct table_group *group);

#endif
