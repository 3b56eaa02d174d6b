/* freezes: the API's freezes, by scope, by deadline and by wall-clock end. */
#ifndef BATON_CORE_STORE_FREEZES_H
#define BATON_CORE_STORE_FREEZES_H

#include "core/store/table.h"

void freezes_open(struct lock_table *table);
void freezes_close(struct lock_table *table);
struct table_freeze *freezes_find(const struct lock_table *table, struct slice scope); /* NULL: there is none */
/* The freeze in whose scope the id lies, or else its job; of several the one that ends last, and of these the widest. NULL: none. */
const struct table_freeze *freezes_find_over(const struct lock_table *table, struct slice schedule_id);
const struct table_freeze *freezes_find_of_restore(const struct lock_table *table); /* NULL: none */
void freezes_put(struct lock_table *table, const struct freeze_image *image);       /* replaces the one of its scope */
void freezes_remove(struct lock_table *table, struct table_freeze *freeze);
/* In the place of one of its scope, or, when there are too many, of the one that would end first. Of two of one scope the later
 * end counts. */
void freezes_force(struct lock_table *table, const struct freeze_image *image);
void freezes_end_due(struct lock_table *table);                              /* those that are over by either clock */
uint64_t freezes_next_ms(const struct lock_table *table);                    /* SCHEDULE_NEVER_MS: none ends */
bool freezes_have_ended_by(const struct lock_table *table, int64_t wall_ms); /* whether that agreed time ends one */
/* Gives the freezes of an older feature version the wall-clock end that they show by `clocks`. */
void freezes_fix_wall_ends(struct lock_table *table, const struct table_image *clocks);
uint64_t freeze_end_ms(const struct lock_table *table, const struct table_freeze *freeze); /* by the earlier clock */
bool freeze_began_before(const struct table_freeze *freeze, int64_t wall_ms);              /* false for NULL */
bool freeze_image_is_of_restore(const struct freeze_image *image);
const char *freeze_image_bad_field(const struct freeze_image *image); /* the first one out of range; NULL: none */
bool freeze_image_is_sound(const struct freeze_image *image, const struct table_image *numbers);
uint64_t freeze_image_count_bytes(const struct freeze_image *image);
struct freeze_image freeze_image_of(const struct table_freeze *freeze);
bool freezes_next(struct ordered_cursor *at, struct freeze_image *image); /* over any of the sets; false: the end */
struct freeze_view freeze_view_of(const struct lock_table *table, const struct table_freeze *freeze);
void freezes_take_snapshot(const struct lock_table *table, struct lock_table_snapshot *snapshot);
uint64_t freezes_check(const struct lock_table *table); /* gives their counted bytes */

#endif
