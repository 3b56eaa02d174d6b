/* fake_table: a stand-in for the core's lock table, so that the snapshot codec can be tested alone. It hands out the
 * images that a test provides, and loads images without validating them. */
#ifndef BATON_TESTS_CODEC_FAKE_TABLE_H
#define BATON_TESTS_CODEC_FAKE_TABLE_H

#include "base/slice.h"
#include "core/lock_table.h"

struct lock_table_snapshot {
    struct table_image table;
    const struct schedule_image *schedules;
    uint64_t count;
    uint64_t given;
    const struct group_image *groups;
    uint64_t n_groups;
    uint64_t groups_given;
    const struct freeze_image *freezes;
    uint64_t n_freezes;
    uint64_t freezes_given;
};

struct lock_table {
    const struct lock_table_snapshot *expected; /* loaded images must equal these; NULL: accept any */
    uint64_t tables;
    uint64_t groups;
    uint64_t freezes;
    uint64_t taken;        /* the number of schedules loaded */
    enum error answer;     /* returned by each load of a group, freeze or schedule */
    enum error end_answer; /* returned by lock_table_load_end */
    size_t touched;        /* sums the bytes of loaded strings, so that a sanitizer checks each */
};

/* ---- images, in `arena` ---- */

/* Two schedules for the golden file: one without any optional field, and one with all of them. */
const struct schedule_image *image_two_schedules(struct arena *arena);
/* Two groups, two freezes, and a schedule with every field that feature version 2 added. */
const struct group_image *image_two_groups(struct arena *arena);
const struct freeze_image *image_two_freezes(struct arena *arena);
const struct schedule_image *image_schedule_in_group(struct arena *arena);
/* Builds the largest image that a schedule with this number of slots can have. */
void image_longest_schedule(struct arena *arena, uint32_t slots, struct schedule_image *schedule);

#endif
