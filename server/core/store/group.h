/* group: slots that several schedules share. */
#ifndef BATON_CORE_STORE_GROUP_H
#define BATON_CORE_STORE_GROUP_H

#include "core/store/table.h"

void groups_open(struct lock_table *table);
void groups_close(struct lock_table *table);
struct table_group *groups_find(const struct lock_table *table, struct slice name); /* NULL: there is none */
void groups_add(struct lock_table *table, const struct group_image *image);         /* there is none of its name */
void groups_replace(struct lock_table *table, struct table_group *group,
                    const struct group_image *image);                    /* same name */
void groups_remove(struct lock_table *table, struct table_group *group); /* no grant or policy names it */
bool group_image_is_sound(const struct group_image *image);
uint64_t group_image_count_bytes(const struct group_image *image);
struct group_image group_image_of(const struct table_group *group);
bool groups_next(struct ordered_cursor *at, struct group_image *image); /* over `by_name`; false: the end */
struct group_view group_view_of(const struct table_group *group);
void groups_take_snapshot(const struct lock_table *table, struct lock_table_snapshot *snapshot);
uint64_t groups_check(const struct lock_table *table); /* gives their counted bytes */
/* Of all groups that a schedule's policy and grants name: each is there; none has more grants than a group ever had. */
bool groups_are_there(const struct lock_table *table, const struct schedule_image *image);
/* Whether one of its grants is there already, of another schedule. */
bool groups_have_grants(const struct lock_table *table, const struct schedule_image *image);
bool groups_are_within_limits(const struct lock_table *table, const struct schedule_image *image);

/* What the indexes tell. The group is there; an absent name is no matter. An implicit group goes with its last use. */
struct group_share {
    struct slice group;
    uint64_t token;
    uint32_t slot;
};
void groups_add_grant(struct lock_table *table, const struct group_share *share);
void groups_remove_grant(struct lock_table *table, const struct group_share *share);
void groups_change_policy(struct lock_table *table, struct slice before, struct slice after);

void outcome_set_group(struct outcome *outcome, const struct table_group *group);
/* Appends this grant of table->other, without its metadata. */
void outcome_add_group_holder(struct outcome *outcome, struct lock_table *table, uint64_t token);
/* Fills `outcome_holders`, without metadata: the first LIMIT_GROUP_HOLDERS. */
void outcome_set_group_holders(struct outcome *outcome, struct lock_table *table, const struct table_group *group);

#endif
