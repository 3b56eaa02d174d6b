/* Stores the drains, indexed by host, by deadline and by wall-clock end. */
#include "core/model/wall_end.h"
#include "core/store/event.h"
#include "core/store/fleet.h"
#include "core/store/pools.h"
#include "core/store/slab.h"
#include "core/store/view.h"

/* The bytes that a drain adds to `state_bytes`, besides its texts. All nodes must count the same, so this number is a
 * fixed part of feature version 5; see model/schedule.h. */
#define COUNTED_DRAIN_BYTES 160u

static struct table_drain *drain_at(uint64_t address)
{
    return (struct table_drain *)(uintptr_t)address;
}

/* ---- ordering and look-up ---- */

static int compare_host_probe(const void *unused, const void *host, uint64_t address)
{
    (void)unused;
    return slice_compare(*(const struct slice *)host, drain_at(address)->image.host);
}

static int compare_hosts(const void *unused, uint64_t a, uint64_t b)
{
    return compare_host_probe(unused, &drain_at(a)->image.host, b);
}

static int compare_deadlines(const void *unused, uint64_t a, uint64_t b)
{
    uint64_t a_ms = drain_at(a)->image.deadline_ms;
    uint64_t b_ms = drain_at(b)->image.deadline_ms;
    return a_ms == b_ms ? compare_hosts(unused, a, b) : (a_ms > b_ms) - (a_ms < b_ms);
}

static int compare_wall_ends(const void *unused, uint64_t a, uint64_t b)
{
    int64_t a_ms = drain_at(a)->image.end_wall_ms;
    int64_t b_ms = drain_at(b)->image.end_wall_ms;
    return a_ms == b_ms ? compare_hosts(unused, a, b) : (a_ms > b_ms) - (a_ms < b_ms);
}

void drains_open(struct lock_table *table)
{
    static const struct ordered_order hosts = {.compare = compare_hosts, .compare_probe = compare_host_probe};
    static const struct ordered_order deadlines = {.compare = compare_deadlines};
    static const struct ordered_order wall_ends = {.compare = compare_wall_ends};
    ordered_init(&table->fleet.drains, &hosts, nullptr);
    ordered_init(&table->fleet.drains_by_deadline, &deadlines, nullptr);
    ordered_init(&table->fleet.drains_by_wall_end, &wall_ends, nullptr);
}

struct table_drain *drains_find(const struct lock_table *table, struct slice host)
{
    uint64_t address;
    return ordered_find(&table->fleet.drains, &host, &address) ? drain_at(address) : nullptr;
}

struct table_drain *drains_next(struct ordered_cursor *at)
{
    uint64_t address;
    return ordered_next(at, &address) ? drain_at(address) : nullptr;
}

/* ---- one drain ---- */

const char *drain_image_bad_field(const struct drain_image *image)
{
    if (image->host.len < 1 || image->host.len > LIMIT_NAME_BYTES) {
        return "host";
    }
    if (image->actor.len < 1 || image->actor.len > LIMIT_NAME_BYTES) {
        return "actor";
    }
    if (image->reason.len < 1 || image->reason.len > LIMIT_REASON_BYTES) {
        return "reason";
    }
    return image->ttl_ms > LIMIT_FREEZE_MS ? "ttl_ms" : nullptr;
}

uint64_t drain_count_bytes(const struct drain_image *image)
{
    return COUNTED_DRAIN_BYTES + image->host.len + image->actor.len + image->reason.len;
}

struct freeze_view drain_view_of(const struct lock_table *table, const struct table_drain *drain)
{
    const struct drain_image *image = &drain->image;
    struct freeze_view view = {.scope = slice_of("*"),
                               .actor = image->actor,
                               .reason = image->reason,
                               .ttl_ms = image->ttl_ms,
                               .created_wall_ms = image->created_wall_ms,
                               .is_drain = true,
                               .is_endless = image->ttl_ms == 0};
    uint64_t end_ms = wall_end_limit_deadline(&table->numbers, image->deadline_ms, image->end_wall_ms);
    if (view.is_endless) {
        view.ttl_ms = view.remaining_ms = LIMIT_FREEZE_MS;
    } else if (end_ms > table->numbers.now_ms) {
        view.remaining_ms = end_ms - table->numbers.now_ms;
    }
    view.expires_wall_ms = table->numbers.wall_ms + (int64_t)view.remaining_ms;
    return view;
}

static void unlink_drain(struct lock_table *table, const struct table_drain *drain)
{
    CHECK(ordered_remove(&table->fleet.drains, (uintptr_t)drain));
    CHECK(ordered_remove(&table->fleet.drains_by_deadline, (uintptr_t)drain));
    if (drain->image.end_wall_ms != WALL_END_NONE) {
        CHECK(ordered_remove(&table->fleet.drains_by_wall_end, (uintptr_t)drain));
    }
    table->state_bytes -= drain_count_bytes(&drain->image);
}

struct table_drain *drains_put(struct lock_table *table, const struct drain_image *image)
{
    struct table_drain *before = drains_find(table, image->host);
    struct table_drain *drain = table_block_new(table, sizeof *drain + drain_count_bytes(image) - COUNTED_DRAIN_BYTES);
    drain->image = *image;
    drain->image.host = text_keep(drain->texts, image->host);
    drain->image.actor = text_keep(drain->texts + image->host.len, image->actor);
    drain->image.reason = text_keep(drain->texts + image->host.len + image->actor.len, image->reason);
    if (before != nullptr) {
        unlink_drain(table, before);
        table_block_discard(table, &before->block);
    } else {
        agents_follow_drain(table, image->host, true);
    }
    CHECK(ordered_insert(&table->fleet.drains, (uintptr_t)drain));
    CHECK(ordered_insert(&table->fleet.drains_by_deadline, (uintptr_t)drain));
    if (drain->image.end_wall_ms != WALL_END_NONE) {
        CHECK(ordered_insert(&table->fleet.drains_by_wall_end, (uintptr_t)drain));
    }
    table->state_bytes += drain_count_bytes(&drain->image);
    pools_update_host(table, drain->image.host);
    return drain;
}

void drains_tell(struct lock_table *table, const struct table_drain *drain, bool is_gone)
{
    struct drain_event event = {.host = drain->image.host, .view = drain_view_of(table, drain)};
    struct ordered_cursor at = agents_seek(table, event.host);
    const struct table_agent *agent = agents_next_of(&at, event.host);
    if (agent != nullptr && agent->list->n_jobs > 0) {
        event.job = job_list_at(agent->list, 0);
    }
    event_tell_drain(table, &event, is_gone);
}

void drains_end(struct lock_table *table, struct table_drain *drain)
{
    drains_tell(table, drain, true);
    unlink_drain(table, drain);
    agents_follow_drain(table, drain->image.host, false);
    pools_update_host(table, drain->image.host);
    table_block_discard(table, &drain->block);
}

/* ---- expiry ---- */

static struct table_drain *first_of(const struct ordered *set)
{
    struct ordered_cursor at = ordered_first(set);
    return drains_next(&at);
}

uint64_t drains_next_ms(const struct lock_table *table)
{
    const struct table_drain *first = first_of(&table->fleet.drains_by_deadline);
    return first == nullptr ? SCHEDULE_NEVER_MS : first->image.deadline_ms;
}

bool drains_have_ended_by(const struct lock_table *table, int64_t wall_ms)
{
    const struct table_drain *first = first_of(&table->fleet.drains_by_wall_end);
    return first != nullptr && first->image.end_wall_ms <= wall_ms;
}

void drains_end_due(struct lock_table *table)
{
    while (drains_next_ms(table) <= table->numbers.now_ms) {
        drains_end(table, first_of(&table->fleet.drains_by_deadline));
    }
    while (table->numbers.wall_is_agreed && drains_have_ended_by(table, table->numbers.wall_ms)) {
        drains_end(table, first_of(&table->fleet.drains_by_wall_end));
    }
}

void drains_fix_wall_ends(struct lock_table *table, const struct table_image *clocks)
{
    struct ordered_cursor at = ordered_first(&table->fleet.drains);
    for (const struct table_drain *drain; (drain = drains_next(&at)) != nullptr;) {
        struct drain_image image = drain->image;
        image.end_wall_ms = wall_end_of_deadline(clocks, image.deadline_ms);
        drain = drains_put(table, &image);
        at = ordered_seek(&table->fleet.drains, &drain->image.host); /* the replacement has invalidated the cursor */
        (void)drains_next(&at);
    }
}
