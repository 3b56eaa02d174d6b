#include "core/store/removals.h"

#include "core/store/slab.h"
#include "core/store/view.h"

static struct table_removal *removal_at(uint64_t address)
{
    return (struct table_removal *)(uintptr_t)address;
}

/* ---- comparison functions, whose search key (`probe`) is a `struct removal_image` ---- */

static int probe_job(const void *unused, const void *probe, uint64_t address)
{
    (void)unused;
    return slice_compare(((const struct removal_image *)probe)->job, removal_at(address)->image.job);
}

static int probe_time(const void *unused, const void *probe, uint64_t address)
{
    int64_t later_ms = ((const struct removal_image *)probe)->wall_ms - removal_at(address)->image.wall_ms;
    return later_ms != 0 ? (later_ms > 0) - (later_ms < 0) : probe_job(unused, probe, address);
}

static int order_by_job(const void *unused, uint64_t a, uint64_t b)
{
    return probe_job(unused, &removal_at(a)->image, b);
}

static int order_by_time(const void *unused, uint64_t a, uint64_t b)
{
    return probe_time(unused, &removal_at(a)->image, b);
}

/* ---- the set of removals ---- */

void removals_open(struct lock_table *table)
{
    static const struct ordered_order times = {.compare = order_by_time, .compare_probe = probe_time};
    static const struct ordered_order jobs = {.compare = order_by_job, .compare_probe = probe_job};
    ordered_init(&table->fleet.removals, &times, nullptr);
    ordered_init(&table->fleet.removals_by_job, &jobs, nullptr);
}

void removals_close(struct lock_table *table)
{
    ordered_close(&table->fleet.removals_by_job);
    ordered_close_and_free(&table->fleet.removals);
}

const struct table_removal *removals_next(struct ordered_cursor *at)
{
    uint64_t address;
    return ordered_next(at, &address) ? removal_at(address) : nullptr;
}

bool removals_drop(struct lock_table *table, struct slice job)
{
    uint64_t address;
    if (!ordered_find(&table->fleet.removals_by_job, &(struct removal_image){.job = job}, &address)) {
        return false;
    }
    CHECK(ordered_remove(&table->fleet.removals, address));
    CHECK(ordered_remove(&table->fleet.removals_by_job, address));
    table_block_discard(table, &removal_at(address)->block);
    return true;
}

void removals_put(struct lock_table *table, const struct removal_image *image)
{
    (void)removals_drop(table, image->job);
    if (table->fleet.removals.count == LIMIT_REMOVALS) {
        struct ordered_cursor oldest = ordered_first(&table->fleet.removals);
        (void)removals_drop(table, removals_next(&oldest)->image.job);
    }
    struct table_removal *removal = table_block_new(table, sizeof *removal + image->job.len + image->host.len);
    removal->image = (struct removal_image){.job = text_keep(removal->texts, image->job),
                                            .host = text_keep(removal->texts + image->job.len, image->host),
                                            .wall_ms = image->wall_ms};
    CHECK(ordered_insert(&table->fleet.removals, (uintptr_t)removal));
    CHECK(ordered_insert(&table->fleet.removals_by_job, (uintptr_t)removal));
}

bool removals_load(struct lock_table *table, const struct removal_image *image)
{
    uint64_t address;
    bool is_valid = table_wall_is_sound(image->wall_ms) && table->fleet.removals.count < LIMIT_REMOVALS &&
                    !ordered_find(&table->fleet.removals_by_job, image, &address);
    if (is_valid) {
        removals_put(table, image);
    }
    return is_valid;
}
