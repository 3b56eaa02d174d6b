/* Builds the indexes of a table once all its schedules have been loaded from a snapshot.
 *
 * Adding schedules in arbitrary order takes a search in each index, and with a million schedules most of that time goes
 * to cache misses. So the schedules are first sorted by id, and their grants by the hash of the holder. Each element is
 * then inserted next to the previous one, usually at the end of the index. */
#include "core/store/index_load.h"

#include <stdlib.h>

#include "core/store/group.h"
#include "core/store/index.h"
#include "core/store/pools.h"
#include "core/store/slab.h"
#include "core/store/table.h"

struct loaded_schedule {
    const struct schedule *schedule;
    uint32_t slot;
};

/* A live grant. */
struct loaded_grant {
    uint64_t hash; /* the hash of its holder's name */
    uint32_t slot;
    uint32_t rank; /* its schedule's position in the order of ids */
};

/* ---- schedules ---- */

static int compare_schedules(const void *left, const void *right)
{
    const struct loaded_schedule *a = left;
    const struct loaded_schedule *b = right;
    return slice_compare(schedule_id(a->schedule), schedule_id(b->schedule));
}

/* Sorts the schedules by id, unless they are in order already. They are if the saved table was filled in the order of
 * ids. */
static void sort_schedules(struct loaded_schedule *schedules, size_t n)
{
    for (size_t i = 1; i < n; i++) {
        if (compare_schedules(&schedules[i - 1], &schedules[i]) > 0) {
            qsort(schedules, n, sizeof *schedules, compare_schedules);
            return;
        }
    }
}

static struct loaded_schedule *list_schedules(const struct lock_table *table, uint32_t n)
{
    struct loaded_schedule *schedules = calloc(n, sizeof *schedules);
    CHECK(schedules != nullptr);
    for (uint32_t slot = 0; slot < n; slot++) {
        schedules[slot] = (struct loaded_schedule){.schedule = table_schedule_at(table, slot), .slot = slot};
    }
    sort_schedules(schedules, n);
    return schedules;
}

/* ---- holders ---- */

static int compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

/* The order of the holder index: by the hash of the holder, and then by schedule id. */
static int compare_grants(const void *left, const void *right)
{
    const struct loaded_grant *a = left;
    const struct loaded_grant *b = right;
    int order = compare_numbers(a->hash, b->hash);
    return order != 0 ? order : compare_numbers(a->rank, b->rank);
}

static void add_holdings(struct lock_table *table, struct loaded_grant *grants, size_t n)
{
    qsort(grants, n, sizeof *grants, compare_grants);
    for (size_t i = 0; i < n; i++) {
        index_add_holding(table, grants[i].hash, grants[i].slot);
    }
}

/* ---- all indexes ---- */

/* Adds the schedule, which must be unpacked in the table's draft, to the pools and to all indexes but the holder index.
 * Writes its grants to `grants`, and returns their number. */
static size_t add_schedule(struct lock_table *table, const struct loaded_schedule *loaded, uint32_t rank,
                           struct loaded_grant *grants)
{
    const struct schedule_image *image = &table->draft.image;
    index_add_schedule(table, table_handle(table, loaded->slot), image);
    pools_update(table, loaded->slot, &table->draft);
    for (size_t i = 0; i < image->n_grants; i++) {
        const struct slice holder = schedule_image_find_run(image, image->grants[i].token)->holder;
        grants[i] = (struct loaded_grant){.hash = index_holder_hash(table, holder), .slot = loaded->slot, .rank = rank};
    }
    return image->n_grants;
}

static enum error add_schedules(struct lock_table *table, const struct loaded_schedule *schedules, uint32_t n,
                                struct loaded_grant *grants)
{
    size_t n_grants = 0;
    for (uint32_t i = 0; i < n; i++) {
        if (i > 0 && compare_schedules(&schedules[i - 1], &schedules[i]) == 0) {
            return ERROR_CORRUPT;
        }
        schedule_unpack(schedules[i].schedule, &table->draft);
        if (groups_have_grants(table, &table->draft.image)) {
            return ERROR_CORRUPT;
        }
        n_grants += add_schedule(table, &schedules[i], i, grants + n_grants);
        if (!groups_are_within_limits(table, &table->draft.image)) {
            return ERROR_CORRUPT;
        }
    }
    CHECK(n_grants == table->held);
    return table->index.timetables.count <= LIMIT_TIMETABLES ? ERROR_NONE : ERROR_CORRUPT;
}

enum error index_load(struct lock_table *table)
{
    const uint32_t n = table->n_slots;
    CHECK(table->index.by_id.count == 0 && n == table->n_schedules);
    if (n == 0) {
        return ERROR_NONE;
    }
    struct loaded_schedule *schedules = list_schedules(table, n);
    struct loaded_grant *grants = calloc(table->held + 1, sizeof *grants);
    CHECK(grants != nullptr);
    enum error error = add_schedules(table, schedules, n, grants);
    free(schedules); /* freed early, so that the holder index can reuse the memory */
    if (error == ERROR_NONE) {
        add_holdings(table, grants, table->held);
    }
    free(grants);
    return error;
}
