/* specimen: the image of one schedule, for tests of snapshot loading. A test changes any of its fields, and checks
 * whether the table still loads it. */
#ifndef BATON_TESTS_CORE_SPECIMEN_H
#define BATON_TESTS_CORE_SPECIMEN_H

#include "fixture.h"

#include "base/limits.h"

struct specimen {
    struct fixture f;
    struct lock_table_snapshot *snapshot; /* owns the bytes that the image's slices point to */
    struct table_image numbers;
    struct schedule_image image; /* points to the arrays below */
    struct grant_image grants[LIMIT_SLOTS + 1];
    struct run_image runs[LIMIT_RUNS_PER_SCHEDULE + LIMIT_SLOTS + 1];
    struct occurrence_image occurrences[LIMIT_OCCURRENCES_PER_SCHEDULE + LIMIT_SLOTS + 1];
};

/* Fills the specimen from the only schedule in specimen->f, which the caller has set up. */
void specimen_take(struct specimen *specimen);
void specimen_close(struct specimen *specimen);
/* Loads the specimen into a new table. On success, sets `digest` to that table's digest. */
enum error specimen_load(const struct specimen *specimen, struct digest128 *digest);

/* `len` bytes, all 'x'; at most 1 MiB. */
struct slice long_slice(size_t len);

/* A named change to a specimen. Tests list their changes in an X-macro of names and expressions. */
struct change {
    const char *name;
    void (*make)(struct specimen *specimen);
};
#define CHANGE_DEFINE(name, change)                                                                                    \
    static void name(struct specimen *specimen)                                                                        \
    {                                                                                                                  \
        struct schedule_image *image = &specimen->image;                                                               \
        struct grant_image *grants = specimen->grants;                                                                 \
        struct run_image *runs = specimen->runs;                                                                       \
        struct occurrence_image *occurrences = specimen->occurrences;                                                  \
        (void)image, (void)grants, (void)runs, (void)occurrences;                                                      \
        (void)(change);                                                                                                \
    }
#define CHANGE_ROW(name, change) {#name, name},
#define TEXT(literal)            slice_of(literal)
#define NOTHING                  ((struct slice){0})

/* Applies each change to a fresh specimen from `open`, and expects loading to fail with ERROR_CORRUPT. */
void expect_hostile(void (*open)(struct specimen *specimen), const struct change *changes, size_t n);
/* Applies each change to a fresh specimen, and expects it to load, survive a snapshot, and alter the digest. */
void expect_sound(void (*open)(struct specimen *specimen), const struct change *changes, size_t n);

#endif
