/* Maintains the indexes over the schedules (`struct table_index` in table.h) and the groups' counters. When a schedule
 * is stored, `index_change` compares its old version with the new one, and updates the indexes that are affected.
 * Usually only the live grants differ, and the old grants can be read without unpacking the old version. */
#include "core/store/index.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "core/model/fleet.h"
#include "core/model/ledger.h"
#include "core/store/group.h"
#include "core/store/slab.h"
#include "core/store/table.h"

/* ---- ordering ---- */

static struct slice id_of(const struct lock_table *table, uint64_t slot)
{
    return schedule_id(table_schedule_at(table, (uint32_t)slot));
}

static int compare_ids(const void *table, uint64_t a, uint64_t b)
{
    return slice_compare(id_of(table, a), id_of(table, b));
}

static int compare_id_probe(const void *table, const void *id, uint64_t slot)
{
    return slice_compare(*(const struct slice *)id, id_of(table, slot));
}

static const struct ordered_order order_of_ids = {.compare = compare_ids, .compare_probe = compare_id_probe};

#define HOLDING_SLOT_BITS 21u
#define HOLDING_SLOT_MASK ((1ull << HOLDING_SLOT_BITS) - 1)

/* A holding has the hash of a holder's name in the high bits, and a schedule's slot in the low bits. The name itself is
 * stored only in the schedule. Holders with equal hashes share their holdings, so code that reads the index must
 * compare the name. */
static_assert(LIMIT_SCHEDULES + LIMIT_SCHEDULES_RESERVE <= HOLDING_SLOT_MASK, "each slot can be in a holding");

struct holding_probe {
    uint64_t holder_hash;
    struct slice id;
};

uint64_t index_holder_hash(const struct lock_table *table, struct slice holder)
{
    return checksum_64_seeded(holder.base, holder.len, table->index.holder_seed) >> HOLDING_SLOT_BITS;
}

static uint64_t holding_of(uint64_t holder_hash, uint32_t slot)
{
    CHECK(slot <= HOLDING_SLOT_MASK);
    return holder_hash << HOLDING_SLOT_BITS | slot;
}

static int compare_holding_probe(const void *table, const void *probe, uint64_t holding)
{
    const struct holding_probe *sought = probe;
    uint64_t hash = holding >> HOLDING_SLOT_BITS;
    if (sought->holder_hash != hash) {
        return sought->holder_hash < hash ? -1 : 1;
    }
    return slice_compare(sought->id, id_of(table, holding & HOLDING_SLOT_MASK));
}

static int compare_holdings(const void *table, uint64_t a, uint64_t b)
{
    if (a == b) {
        return 0;
    }
    if (a >> HOLDING_SLOT_BITS != b >> HOLDING_SLOT_BITS) {
        return a < b ? -1 : 1;
    }
    return compare_ids(table, a & HOLDING_SLOT_MASK, b & HOLDING_SLOT_MASK);
}

static const struct ordered_order order_of_holdings = {.compare = compare_holdings,
                                                       .compare_probe = compare_holding_probe};

/* A *due* is an element of `index.due`: a timetable's `due_s` plus 1 in the high bits, and its schedule's slot in the
 * low bits. Adding 1 keeps the value 0 free to mean "none". */
static_assert(FIRING_NEVER_S < 1ll << (63 - HOLDING_SLOT_BITS), "each instant fits above a slot");

static uint64_t due_of(int64_t due_s, uint32_t slot)
{
    return ((uint64_t)due_s + 1) << HOLDING_SLOT_BITS | slot;
}

static int compare_dues(const void *unused, uint64_t a, uint64_t b)
{
    (void)unused;
    return (a > b) - (a < b);
}

static int compare_due_probe(const void *unused, const void *probe, uint64_t due)
{
    return compare_dues(unused, *(const uint64_t *)probe, due);
}

static const struct ordered_order order_of_dues = {.compare = compare_dues, .compare_probe = compare_due_probe};

#define RECENT_IDS 8192u

void index_open(struct lock_table *table)
{
    struct table_index *index = &table->index;
    ordered_init(&index->by_id, &order_of_ids, table);
    ordered_init(&index->live, &order_of_ids, table);
    ordered_init(&index->policies, &order_of_ids, table);
    ordered_init(&index->timetables, &order_of_ids, table);
    ordered_init(&index->triggered, &order_of_ids, table);
    ordered_init(&index->notifiers, &order_of_ids, table);
    ordered_init(&index->due, &order_of_dues, nullptr);
    ordered_init(&index->holdings, &order_of_holdings, table);
    index->holder_seed = (uintptr_t)table;
    index->recent = calloc(RECENT_IDS, sizeof *index->recent);
    CHECK(index->recent != nullptr);
}

void index_close(struct lock_table *table)
{
    struct table_index *index = &table->index;
    ordered_close(&index->by_id);
    ordered_close(&index->live);
    ordered_close(&index->policies);
    ordered_close(&index->timetables);
    ordered_close(&index->triggered);
    ordered_close(&index->notifiers);
    ordered_close(&index->due);
    ordered_close(&index->holdings);
    free(index->recent);
}

/* ---- holders ---- */

static struct slice holder_of(const struct schedule_image *image, uint64_t token)
{
    const struct run_image *run = schedule_image_find_run(image, token);
    CHECK(run != nullptr);
    return run->holder;
}

static uint64_t hash_of_grant(const struct lock_table *table, const struct schedule_image *image, size_t position)
{
    return index_holder_hash(table, holder_of(image, image->grants[position].token));
}

static bool has_holder_hash(const struct lock_table *table, const struct schedule_image *image, uint64_t hash)
{
    for (size_t i = 0; i < image->n_grants; i++) {
        if (hash_of_grant(table, image, i) == hash) {
            return true;
        }
    }
    return false;
}

void index_add_holding(struct lock_table *table, uint64_t holder_hash, uint32_t slot)
{
    /* The holding may exist already, for another grant of this schedule with the same holder hash. */
    (void)ordered_insert(&table->index.holdings, holding_of(holder_hash, slot));
}

/* ---- updates ---- */

/* A change of a schedule that is about to be stored. `handle` still refers to the old version, and `image` is the new
 * one. */
struct change {
    struct lock_table *table;
    const struct table_handle *handle;
    const struct schedule_image *image;
    bool is_unpacked; /* the old version has been unpacked into `table->other` */
};

/* Returns the holder of a grant that this change ends. The holder is stored in the grant's run, which the schedule's
 * new version nearly always still has. If many grants end at once, the run may have been dropped, and the old version
 * is unpacked to find it. */
static struct slice former_holder_of(struct change *change, uint64_t token)
{
    struct schedule_draft *before = &change->table->other;
    const struct run_image *run = schedule_image_find_run(change->image, token);
    if (run != nullptr) {
        return run->holder;
    }
    if (!change->is_unpacked) {
        schedule_unpack(table_schedule(change->table, change->handle), before);
        change->is_unpacked = true;
    }
    return holder_of(&before->image, token);
}

static void remove_holding(struct change *change, uint64_t token)
{
    uint64_t hash = index_holder_hash(change->table, former_holder_of(change, token));
    if (!has_holder_hash(change->table, change->image, hash)) {
        (void)ordered_remove(&change->table->index.holdings, holding_of(hash, change->handle->slot));
    }
}

/* Updates the holder index and the groups for the grants that have ended or are new. The old and the new grants are
 * both sorted by fencing token, and added grants have the highest tokens, so one pass finds the differences. */
static void update_holdings(struct change *change, const struct schedule_glance *before)
{
    const struct schedule_image *image = change->image;
    uint32_t slot = change->handle->slot;
    size_t kept = 0;
    for (size_t i = 0; i < before->head.n_grants; i++) {
        if (kept < image->n_grants && image->grants[kept].token == before->tokens[i]) {
            kept++;
        } else {
            const struct group_share share = {before->groups[i], before->tokens[i], slot};
            remove_holding(change, before->tokens[i]);
            groups_remove_grant(change->table, &share);
        }
    }
    for (; kept < image->n_grants; kept++) {
        const struct group_share share = {image->grants[kept].group, image->grants[kept].token, slot};
        index_add_holding(change->table, hash_of_grant(change->table, image, kept), slot);
        groups_add_grant(change->table, &share);
    }
}

static void update_set(struct ordered *set, uint32_t slot, bool is_in, bool will_be_in)
{
    if (is_in != will_be_in) {
        CHECK(will_be_in ? ordered_insert(set, slot) : ordered_remove(set, slot));
    }
}

static struct slice group_of_policy(const struct schedule_image *image)
{
    return image->has_policy ? image->policy.policy.group : (struct slice){0};
}

/* Updates the three indexes of timetables. `image` is NULL if the schedule is being removed. */
static void update_timetable(struct table_index *index, uint32_t slot, const struct schedule_head *before,
                             const struct schedule_image *image)
{
    bool has_timetable = image != nullptr && image->has_timetable;
    if (!before->has_timetable && !has_timetable) {
        return;
    }
    update_set(&index->timetables, slot, before->has_timetable, has_timetable);
    update_set(&index->triggered, slot, before->has_trigger, has_timetable && ledger_count_triggers(image) > 0);
    uint64_t due_before = before->has_timetable ? due_of(before->due_s, slot) : 0;
    uint64_t due = has_timetable ? due_of(ledger_due_s(image), slot) : 0;
    if (due != due_before) {
        CHECK(due_before == 0 || ordered_remove(&index->due, due_before));
        CHECK(due == 0 || ordered_insert(&index->due, due));
    }
}

static void update_notifiers(struct table_index *index, uint32_t slot, const struct schedule_image *image)
{
    if (slice_is_present(image->notifier_state)) {
        (void)ordered_insert(&index->notifiers, slot);
    }
}

static void update(struct change *change, const struct schedule_glance *before)
{
    struct table_index *index = &change->table->index;
    uint32_t slot = change->handle->slot;
    update_set(&index->live, slot, before->head.n_grants > 0, change->image->n_grants > 0);
    update_set(&index->policies, slot, before->head.has_policy, change->image->has_policy);
    groups_change_policy(change->table, before->head.policy_group, group_of_policy(change->image));
    update_holdings(change, before);
    update_notifiers(index, slot, change->image);
    update_timetable(index, slot, &before->head, change->image);
}

void index_change(struct lock_table *table, const struct table_handle *handle, const struct schedule_image *image)
{
    struct change change = {.table = table, .handle = handle, .image = image};
    struct schedule_glance before;
    schedule_glance(table_schedule(table, handle), &before);
    update(&change, &before);
}

void index_add_schedule(struct lock_table *table, const struct table_handle *handle, const struct schedule_image *image)
{
    struct table_index *index = &table->index;
    CHECK(ordered_insert(&index->by_id, handle->slot));
    update_set(&index->live, handle->slot, false, image->n_grants > 0);
    update_set(&index->policies, handle->slot, false, image->has_policy);
    update_timetable(index, handle->slot, &(struct schedule_head){0}, image);
    update_notifiers(index, handle->slot, image);
    groups_change_policy(table, (struct slice){0}, group_of_policy(image));
    for (size_t i = 0; i < image->n_grants; i++) {
        const struct group_share share = {image->grants[i].group, image->grants[i].token, handle->slot};
        groups_add_grant(table, &share);
    }
}

void index_add(struct lock_table *table, const struct table_handle *handle, const struct schedule_image *image)
{
    index_add_schedule(table, handle, image);
    for (size_t i = 0; i < image->n_grants; i++) {
        index_add_holding(table, hash_of_grant(table, image, i), handle->slot);
    }
}

void index_remove(struct lock_table *table, const struct table_handle *handle)
{
    struct schedule_glance before;
    schedule_glance(table_schedule(table, handle), &before);
    CHECK(before.head.n_grants == 0);
    update_set(&table->index.policies, handle->slot, before.head.has_policy, false);
    groups_change_policy(table, before.head.policy_group, (struct slice){0});
    update_timetable(&table->index, handle->slot, &before.head, nullptr);
    (void)ordered_remove(&table->index.notifiers, handle->slot);
    CHECK(ordered_remove(&table->index.by_id, handle->slot));
}

/* ---- queries ---- */

struct table_handle *table_find(const struct lock_table *table, struct slice id)
{
    uint32_t *recent = &table->index.recent[checksum_64(id.base, id.len) % RECENT_IDS];
    const struct schedule *cached = *recent == 0 ? nullptr : table_schedule_at(table, *recent - 1);
    if (cached != nullptr && slice_equal(schedule_id(cached), id)) {
        return table_handle(table, *recent - 1);
    }
    uint64_t slot;
    if (!ordered_find(&table->index.by_id, &id, &slot)) {
        return nullptr;
    }
    *recent = (uint32_t)slot + 1;
    return table_handle(table, (uint32_t)slot);
}

uint64_t lock_table_schedule_cost(const struct lock_table *table, struct slice id)
{
    const struct table_handle *handle = table_find(table, id);
    const struct schedule *schedule = handle == nullptr ? nullptr : table_schedule(table, handle);
    /* Costs are measured in bytes to unpack, and one look-up in an index counts as `lookup_cost` bytes. Finding the
     * schedule's freezes takes one look-up for each prefix length in use, so about as many as the id has bytes or the
     * table has freezes, whichever is less. */
    const uint64_t lookup_cost = 512;
    uint64_t lookups = table->freezes.by_scope.count < id.len ? table->freezes.by_scope.count : id.len;
    return lookups * lookup_cost + (schedule == nullptr ? 0 : (uint64_t)schedule->counted_bytes + schedule->packed_len);
}

static uint64_t count_prefix(const struct ordered *set, struct slice prefix)
{
    uint8_t end[LIMIT_NAME_BYTES + 1]; /* sorts after every id with this prefix, since ids are ASCII */
    if (prefix.len == 0 || prefix.len > LIMIT_NAME_BYTES) {
        return prefix.len == 0 ? set->count : 0;
    }
    memcpy(end, prefix.base, prefix.len);
    end[prefix.len] = UINT8_MAX;
    const struct slice after = {.base = end, .len = prefix.len + 1};
    return ordered_rank(set, &after) - ordered_rank(set, &prefix);
}

uint64_t ids_count_under(const struct ordered *set, struct slice prefixes)
{
    uint64_t count = 0;
    for (struct slice prefix; prefixes_next(&prefixes, &prefix);) {
        count += count_prefix(set, prefix);
    }
    return count;
}

bool table_quota_is_reached(const struct lock_table *table, struct slice prefixes, uint64_t max_schedules)
{
    return slice_is_present(prefixes) && ids_count_under(&table->index.by_id, prefixes) >= max_schedules;
}

struct table_handle *table_find_timetable(const struct lock_table *table, struct slice id)
{
    uint64_t slot;
    return ordered_find(&table->index.timetables, &id, &slot) ? table_handle(table, (uint32_t)slot) : nullptr;
}

struct table_handle *table_next_due(const struct lock_table *table, uint64_t *position)
{
    const uint64_t first = *position + 1;
    struct ordered_cursor at = ordered_seek(&table->index.due, &first);
    return ordered_next(&at, position) ? table_handle(table, (uint32_t)(*position & HOLDING_SLOT_MASK)) : nullptr;
}

void table_seek_timetables(const struct lock_table *table, struct slice id, bool only_triggered,
                           struct table_cursor *cursor)
{
    const struct ordered *set = only_triggered ? &table->index.triggered : &table->index.timetables;
    *cursor = (struct table_cursor){.table = table, .at = ordered_seek(set, &id)};
}

struct table_handle *table_first(const struct lock_table *table, struct table_cursor *cursor)
{
    *cursor = (struct table_cursor){.table = table, .at = ordered_first(&table->index.by_id)};
    return table_next(cursor);
}

void table_seek_live(const struct lock_table *table, struct slice id, struct table_cursor *cursor)
{
    *cursor = (struct table_cursor){.table = table, .at = ordered_seek(&table->index.live, &id)};
}

void table_seek_policies(const struct lock_table *table, struct slice id, struct table_cursor *cursor)
{
    *cursor = (struct table_cursor){.table = table, .at = ordered_seek(&table->index.policies, &id)};
}

void table_seek_held_by(const struct lock_table *table, struct slice name, struct slice id, struct table_cursor *cursor)
{
    const struct holding_probe probe = {.holder_hash = index_holder_hash(table, name), .id = id};
    *cursor = (struct table_cursor){.table = table,
                                    .at = ordered_seek(&table->index.holdings, &probe),
                                    .is_of_holder = true,
                                    .holder_hash = probe.holder_hash};
}

struct table_handle *table_next(struct table_cursor *cursor)
{
    uint64_t value;
    if (!ordered_next(&cursor->at, &value)) {
        return nullptr;
    }
    if (cursor->is_of_holder) {
        if (value >> HOLDING_SLOT_BITS != cursor->holder_hash) {
            return nullptr;
        }
        value &= HOLDING_SLOT_MASK;
    }
    return table_handle(cursor->table, (uint32_t)value);
}

/* ---- checking ---- */

/* If `is_in`, checks that the cursor's next element is `slot`. Otherwise the cursor does not move. */
static void check_in_set(struct ordered_cursor *cursor, uint32_t slot, bool is_in)
{
    uint64_t next;
    CHECK(!is_in || (ordered_next(cursor, &next) && next == slot));
}

/* Checks that the holder index covers each grant of the schedule. Returns the number of its distinct holdings. */
static size_t check_holdings_of(const struct lock_table *table, const struct table_handle *handle,
                                struct schedule_draft *draft)
{
    size_t n = 0;
    schedule_unpack(table_schedule(table, handle), draft);
    uint64_t hashes[DRAFT_GRANTS];
    for (size_t i = 0; i < draft->image.n_grants; i++) {
        uint64_t holding;
        const struct holding_probe probe = {hash_of_grant(table, &draft->image, i), draft->image.id};
        CHECK(ordered_find(&table->index.holdings, &probe, &holding));
        CHECK(holding == holding_of(probe.holder_hash, handle->slot));
        size_t same = 0;
        for (hashes[n] = probe.holder_hash; hashes[same] != probe.holder_hash;) {
            same++;
        }
        n += same == n;
    }
    return n;
}

static void check_timetables(const struct lock_table *table, struct schedule_draft *draft)
{
    const struct table_index *index = &table->index;
    ordered_check(&index->timetables);
    ordered_check(&index->triggered);
    ordered_check(&index->due);
    struct ordered_cursor timetables = ordered_first(&index->timetables);
    struct ordered_cursor triggered = ordered_first(&index->triggered);
    struct table_cursor at;
    uint64_t value;
    for (const struct table_handle *handle = table_first(table, &at); handle != nullptr; handle = table_next(&at)) {
        struct schedule_glance glance;
        schedule_glance(table_schedule(table, handle), &glance);
        check_in_set(&timetables, handle->slot, glance.head.has_timetable);
        check_in_set(&triggered, handle->slot, glance.head.has_trigger);
        if (glance.head.has_timetable) {
            schedule_unpack(table_schedule(table, handle), draft);
            ledger_unpack_all(draft);
            const uint64_t due = due_of(ledger_due_s(&draft->image), handle->slot);
            CHECK(ordered_find(&index->due, &due, &value));
            CHECK(glance.head.has_trigger == (ledger_count_triggers(&draft->image) > 0));
        }
    }
    CHECK(!ordered_next(&timetables, &value) && !ordered_next(&triggered, &value));
    CHECK(index->due.count == index->timetables.count && index->due.count <= LIMIT_TIMETABLES);
}

void index_check(const struct lock_table *table)
{
    const struct table_index *index = &table->index;
    struct schedule_draft *draft = malloc(sizeof *draft);
    CHECK(draft != nullptr);
    ordered_check(&index->by_id);
    ordered_check(&index->live);
    ordered_check(&index->policies);
    ordered_check(&index->holdings);
    struct ordered_cursor live = ordered_first(&index->live);
    struct ordered_cursor policies = ordered_first(&index->policies);
    struct table_cursor at;
    uint64_t left_over;
    uint64_t n_holdings = 0;
    for (const struct table_handle *handle = table_first(table, &at); handle != nullptr; handle = table_next(&at)) {
        struct schedule_glance glance;
        schedule_glance(table_schedule(table, handle), &glance);
        check_in_set(&live, handle->slot, glance.head.n_grants > 0);
        check_in_set(&policies, handle->slot, glance.head.has_policy);
        n_holdings += check_holdings_of(table, handle, draft);
    }
    CHECK(!ordered_next(&live, &left_over) && !ordered_next(&policies, &left_over));
    CHECK(index->by_id.count == table->n_schedules && index->holdings.count == n_holdings);
    check_timetables(table, draft);
    free(draft);
}
