/* Maintains the pools, and the entries that hold each schedule's marks (see pools.h). */
#include "core/store/pools.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/store/fleet.h"
#include "core/store/group.h"
#include "core/store/index.h"
#include "core/store/slab.h"
#include "core/store/view.h"

/* ---- ordering ---- */

struct mark_key {
    struct pool pool;
    uint64_t value;
    struct slice id; /* if absent, the key sorts before all marks with this value */
};

static struct pool_entry *entry_at(uint64_t address)
{
    return (struct pool_entry *)(uintptr_t)address;
}

static const struct pool_mark *mark_at(uint64_t address)
{
    return (const struct pool_mark *)(uintptr_t)address;
}

static int compare_entry_probe(const void *unused, const void *id, uint64_t address)
{
    (void)unused;
    return slice_compare(*(const struct slice *)id, entry_at(address)->id);
}

static int compare_entries(const void *unused, uint64_t a, uint64_t b)
{
    return compare_entry_probe(unused, &entry_at(a)->id, b);
}

static int compare_pools(struct pool a, struct pool b)
{
    int order = a.kind != b.kind ? (int)a.kind - (int)b.kind : slice_compare(a.name, b.name);
    return order != 0 ? order : (a.key > b.key) - (a.key < b.key);
}

static int compare_mark_probe(const void *unused, const void *probe, uint64_t address)
{
    (void)unused;
    const struct mark_key *key = probe;
    const struct pool_mark *mark = mark_at(address);
    int order = compare_pools(key->pool, mark->pool);
    order = order != 0 ? order : (key->value > mark->value) - (key->value < mark->value);
    return order != 0 ? order : slice_compare(key->id, mark->entry->id);
}

static int compare_marks(const void *unused, uint64_t a, uint64_t b)
{
    const struct mark_key key = {mark_at(a)->pool, mark_at(a)->value, mark_at(a)->entry->id};
    return compare_mark_probe(unused, &key, b);
}

/* ---- one entry ---- */

/* Creates the entry of the schedule in `draft`, with its marks. Returns NULL if the schedule needs no entry. */
static struct pool_entry *entry_new(const struct lock_table *table, uint32_t slot, struct schedule_draft *draft)
{
    struct schedule_image *image = &draft->image;
    if (!rolling_is_used(&image->rolling)) {
        return nullptr;
    }
    struct pool_entry *entry = malloc(sizeof *entry + image->id.len + rolling_text_bytes(&image->rolling));
    CHECK(entry != nullptr);
    *entry = (struct pool_entry){.rolling = image->rolling, .slot = slot};
    entry->id = text_keep(entry->texts, image->id);
    struct slice *texts[] = ROLLING_TEXTS(&entry->rolling);
    uint8_t *at = entry->texts + image->id.len;
    for (size_t i = 0; i < _Countof(texts); at += texts[i++]->len) {
        *texts[i] = text_keep(at, *texts[i]);
    }
    entry->host = participant_host(entry->id, entry->rolling.constraints.job);
    entry->job = slice_is_present(entry->host) ? entry->rolling.constraints.job : entry->id;
    pool_entry_mark(table, draft, entry);
    return entry;
}

static void entry_free(struct pool_entry *entry)
{
    if (entry != nullptr) {
        free(entry->marks);
        free(entry);
    }
}

/* ---- changes ---- */

void pools_open(struct lock_table *table)
{
    static const struct ordered_order of_entries = {.compare = compare_entries, .compare_probe = compare_entry_probe};
    static const struct ordered_order of_marks = {.compare = compare_marks, .compare_probe = compare_mark_probe};
    ordered_init(&table->pools.entries, &of_entries, nullptr);
    ordered_init(&table->pools.marks, &of_marks, nullptr);
}

void pools_close(struct lock_table *table)
{
    struct ordered_cursor at = ordered_first(&table->pools.entries);
    for (uint64_t address; ordered_next(&at, &address);) {
        entry_free(entry_at(address));
    }
    ordered_close(&table->pools.entries);
    ordered_close(&table->pools.marks);
}

static struct pool_entry *entry_find(const struct lock_table *table, struct slice schedule_id)
{
    uint64_t address;
    return !pools_are_empty(table) && ordered_find(&table->pools.entries, &schedule_id, &address) ? entry_at(address)
                                                                                                  : nullptr;
}

static struct slice group_of(const struct pool_entry *entry)
{
    return entry == nullptr ? slice_of(nullptr) : entry->rolling.constraints.group;
}

/* Removes and frees `before`, and inserts `entry`, each with its marks. Either may be NULL. */
static void entry_replace(struct lock_table *table, struct pool_entry *before, const struct pool_entry *entry)
{
    struct table_pools *pools = &table->pools;
    for (size_t i = 0; before != nullptr && i < before->n_marks; i++) {
        CHECK(ordered_remove(&pools->marks, (uintptr_t)&before->marks[i]));
    }
    CHECK(before == nullptr || ordered_remove(&pools->entries, (uintptr_t)before));
    CHECK(entry == nullptr || ordered_insert(&pools->entries, (uintptr_t)entry));
    for (size_t i = 0; entry != nullptr && i < entry->n_marks; i++) {
        CHECK(ordered_insert(&pools->marks, (uintptr_t)&entry->marks[i]));
    }
    groups_change_policy(table, group_of(before), group_of(entry));
    entry_free(before);
}

void pools_update(struct lock_table *table, uint32_t slot, struct schedule_draft *draft)
{
    struct pool_entry *before = entry_find(table, draft->image.id);
    const struct pool_entry *entry = entry_new(table, slot, draft);
    bool had_reboot = before != nullptr && before->has_reboot;
    entry_replace(table, before, entry);
    if (entry != nullptr && entry->has_reboot != had_reboot) {
        const struct slice host = participant_host(draft->image.id, schedule_job(&draft->image));
        pools_update_host(table, host);
        struct ordered_cursor at = agents_seek(table, host);
        for (const struct table_agent *agent; (agent = agents_next_of(&at, host)) != nullptr;) {
            status_cache_drop_agent(table, agent);
        }
    }
}

void pools_remove(struct lock_table *table, struct slice schedule_id)
{
    entry_replace(table, entry_find(table, schedule_id), nullptr);
}

void pools_update_participant(struct lock_table *table, struct slice schedule_id)
{
    struct pool_entry *before = entry_find(table, schedule_id);
    if (before != nullptr && before->rolling.participation != PARTICIPATION_NONE) {
        status_cache_drop_slot(&table->status, before->slot);
        schedule_unpack(table_schedule_at(table, before->slot), &table->other);
        entry_replace(table, before, entry_new(table, before->slot, &table->other));
    }
}

void pools_update_host(struct lock_table *table, struct slice host)
{
    struct pool_walk walk = {.pool = pool_of(POOL_HOST, host)};
    for (const struct pool_entry *entry; (entry = pool_walk_next(table, &walk)) != nullptr;) {
        pools_update_participant(table, entry->id);
    }
}

/* ---- reading ---- */

const struct pool_entry *pools_find(const struct lock_table *table, struct slice schedule_id)
{
    return entry_find(table, schedule_id);
}

const struct pool_entry *pools_find_after(const struct lock_table *table, struct slice schedule_id)
{
    struct ordered_cursor at = ordered_seek(&table->pools.entries, &schedule_id);
    for (uint64_t address; ordered_next(&at, &address);) {
        if (!slice_equal(entry_at(address)->id, schedule_id)) {
            return entry_at(address);
        }
    }
    return nullptr;
}

const struct pool_entry *pools_find_participant(const struct lock_table *table, struct slice job, struct slice host)
{
    char id[2 * LIMIT_NAME_BYTES + 2];
    (void)snprintf(id, sizeof id, "%.*s@%.*s", SLICE_PRINT(job), SLICE_PRINT(host));
    const struct pool_entry *entry = entry_find(table, slice_of(id));
    return entry != nullptr && slice_equal(entry->job, job) ? entry : nullptr;
}

bool host_is_rebooting(const struct lock_table *table, struct slice host)
{
    return !pools_are_empty(table) && pool_first(table, pool_of(POOL_HOST_REBOOT, host), 0) != nullptr;
}

static struct pool_cursor cursor_at(const struct lock_table *table, const struct mark_key *key)
{
    return (struct pool_cursor){.at = ordered_seek(&table->pools.marks, key), .pool = key->pool};
}

struct pool_cursor pool_seek(const struct lock_table *table, struct pool pool, uint64_t least_value)
{
    return cursor_at(table, &(struct mark_key){.pool = pool, .value = least_value});
}

const struct pool_mark *pool_next(struct pool_cursor *cursor)
{
    uint64_t address;
    return ordered_next(&cursor->at, &address) && compare_pools(mark_at(address)->pool, cursor->pool) == 0
               ? mark_at(address)
               : nullptr;
}

const struct pool_mark *pool_first(const struct lock_table *table, struct pool pool, uint64_t least_value)
{
    struct pool_cursor cursor = pool_seek(table, pool, least_value);
    return pool_next(&cursor);
}

uint64_t pool_count(const struct lock_table *table, struct pool pool, uint64_t least_value)
{
    return ordered_rank(&table->pools.marks, &(struct mark_key){.pool = pool, .value = UINT64_MAX}) -
           ordered_rank(&table->pools.marks, &(struct mark_key){.pool = pool, .value = least_value});
}

const struct pool_mark *pools_first_from(const struct lock_table *table, struct pool pool, bool is_exclusive)
{
    struct pool_cursor cursor = pool_seek(table, pool, is_exclusive ? UINT64_MAX : 0);
    uint64_t address;
    return ordered_next(&cursor.at, &address) && mark_at(address)->pool.kind == pool.kind ? mark_at(address) : nullptr;
}

const struct pool_entry *pool_walk_next(const struct lock_table *table, struct pool_walk *walk)
{
    const struct mark_key last = {.pool = walk->pool, .id = {.base = walk->last, .len = walk->last_len}};
    struct pool_cursor cursor = cursor_at(table, &last);
    const struct pool_mark *mark = pool_next(&cursor);
    if (mark != nullptr && slice_equal(mark->entry->id, last.id)) {
        mark = pool_next(&cursor);
    }
    if (mark == nullptr) {
        return nullptr;
    }
    walk->last_len = text_keep(walk->last, mark->entry->id).len;
    return mark->entry;
}

/* ---- checking ---- */

void pools_check(const struct lock_table *table)
{
    struct schedule_draft *draft = malloc(sizeof *draft);
    CHECK(draft != nullptr);
    uint64_t n_entries = 0;
    uint64_t n_marks = 0;
    struct table_cursor at;
    for (const struct table_handle *handle = table_first(table, &at); handle != nullptr; handle = table_next(&at)) {
        schedule_unpack(table_schedule(table, handle), draft);
        struct pool_entry *expected = entry_new(table, handle->slot, draft);
        if (expected != nullptr) {
            const struct pool_entry *entry = entry_find(table, expected->id);
            CHECK(entry != nullptr && entry->slot == handle->slot && entry->n_marks == expected->n_marks);
            for (size_t i = 0; i < entry->n_marks; i++) {
                CHECK(compare_marks(nullptr, (uintptr_t)&entry->marks[i], (uintptr_t)&expected->marks[i]) == 0);
            }
            n_entries++;
            n_marks += entry->n_marks;
        }
        entry_free(expected);
    }
    free(draft);
    ordered_check(&table->pools.entries);
    ordered_check(&table->pools.marks);
    CHECK(n_entries == table->pools.entries.count && n_marks == table->pools.marks.count);
}
