/* Stores the groups.
 *
 * A snapshot saves a group's name, its number of slots, and whether constraints have created it (`is_implicit`). The
 * group's grants and its count of schedules are derived from the schedules; index.c and pools.c keep them up to date.
 *
 * A grant stays in the group under which it was granted. A group can be deleted only when no policy or constraints name
 * it and no grant takes one of its slots, so a reference to a group never dangles. */
#include "core/store/group.h"

#include <stdlib.h>
#include <string.h>

#include "core/store/index.h"
#include "core/store/paging.h"
#include "core/store/pools.h"
#include "core/store/slab.h"
#include "core/store/table.h"
#include "core/store/view.h"

/* The bytes that a group adds to `state_bytes`, besides its name. All nodes must count the same, so this number is a
 * fixed part of feature version 2; see model/schedule.h. */
#define COUNTED_GROUP_BYTES 160u

static_assert(LIMIT_GROUP_HOLDERS <= LIMIT_SLOTS, "they fit where the holders of a schedule do");
static_assert(LIMIT_GROUPS * (COUNTED_GROUP_BYTES + LIMIT_NAME_BYTES) < LIMIT_STATE_BYTES / 2,
              "all groups and all freezes fit into the state");

/* ---- ordering ---- */

static struct table_group *group_at(uint64_t address)
{
    return (struct table_group *)(uintptr_t)address;
}

static int compare_names(const void *unused, uint64_t a, uint64_t b)
{
    (void)unused;
    return slice_compare(group_name(group_at(a)), group_name(group_at(b)));
}

static int compare_name_probe(const void *unused, const void *name, uint64_t address)
{
    (void)unused;
    return slice_compare(*(const struct slice *)name, group_name(group_at(address)));
}

static const struct ordered_order order_of_names = {.compare = compare_names, .compare_probe = compare_name_probe};

/* A live grant that takes a slot of a group. */
struct group_grant {
    const struct group_use *use;
    uint64_t token;
    uint32_t slot; /* the table slot of the grant's schedule */
};

static struct group_grant *grant_at(uint64_t address)
{
    return (struct group_grant *)(uintptr_t)address;
}

static int compare_grant_probe(const void *unused, const void *probe, uint64_t address)
{
    (void)unused;
    const struct group_grant *a = probe;
    const struct group_grant *b = grant_at(address);
    if (a->use != b->use) {
        return (uintptr_t)a->use < (uintptr_t)b->use ? -1 : 1;
    }
    return (a->token > b->token) - (a->token < b->token);
}

static int compare_grants(const void *unused, uint64_t a, uint64_t b)
{
    return compare_grant_probe(unused, grant_at(a), b);
}

static const struct ordered_order order_of_grants = {.compare = compare_grants, .compare_probe = compare_grant_probe};

void groups_open(struct lock_table *table)
{
    ordered_init(&table->groups.by_name, &order_of_names, nullptr);
    ordered_init(&table->groups.grants, &order_of_grants, nullptr);
}

void groups_close(struct lock_table *table)
{
    uint64_t address;
    struct ordered_cursor at = ordered_first(&table->groups.by_name);
    while (ordered_next(&at, &address)) {
        free(group_at(address)->use);
        free(group_at(address));
    }
    ordered_close(&table->groups.by_name);
    ordered_close_and_free(&table->groups.grants);
}

/* ---- one group ---- */

struct table_group *groups_find(const struct lock_table *table, struct slice name)
{
    uint64_t address;
    return ordered_find(&table->groups.by_name, &name, &address) ? group_at(address) : nullptr;
}

struct group_image group_image_of(const struct table_group *group)
{
    struct group_image image = {.name = group_name(group), .slots = group->slots, .is_implicit = group->is_implicit};
    return image;
}

struct group_view group_view_of(const struct table_group *group)
{
    struct group_view view = {
        .name = group_name(group), .slots = group->slots, .held = group->use->held, .schedules = group->use->schedules};
    return view;
}

bool group_image_is_sound(const struct group_image *image)
{
    return image->name.len >= 1 && image->name.len <= LIMIT_NAME_BYTES && image->slots <= LIMIT_GROUP_SLOTS;
}

uint64_t group_image_count_bytes(const struct group_image *image)
{
    return COUNTED_GROUP_BYTES + image->name.len;
}

/* Stores a group's block. If it replaces an earlier block, `use` points to the counters to take over. For a new group,
 * `use` is NULL. */
static void insert_group(struct lock_table *table, const struct group_image *image, struct group_use *use)
{
    struct table_group *group = table_block_new(table, offsetof(struct table_group, name) + image->name.len);
    group->use = use != nullptr ? use : calloc(1, sizeof *use);
    CHECK(group->use != nullptr);
    group->slots = image->slots;
    group->is_implicit = image->is_implicit;
    group->name_len = (uint16_t)image->name.len;
    memcpy(group->name, image->name.base, image->name.len);
    CHECK(ordered_insert(&table->groups.by_name, (uintptr_t)group));
    table->state_bytes += group_image_count_bytes(image);
}

/* Removes the group's block. The caller frees or reuses its counters (`use`). */
static void remove_group(struct lock_table *table, struct table_group *group)
{
    const struct group_image image = group_image_of(group);
    table->state_bytes -= group_image_count_bytes(&image);
    CHECK(ordered_remove(&table->groups.by_name, (uintptr_t)group));
    table_block_discard(table, &group->block);
}

void groups_add(struct lock_table *table, const struct group_image *image)
{
    insert_group(table, image, nullptr);
}

void groups_replace(struct lock_table *table, struct table_group *group, const struct group_image *image)
{
    struct group_use *use = group->use;
    remove_group(table, group);
    insert_group(table, image, use);
}

void groups_remove(struct lock_table *table, struct table_group *group)
{
    free(group->use);
    remove_group(table, group);
}

/* ---- references from schedules ---- */

static struct group_use *use_of(const struct lock_table *table, struct slice name)
{
    const struct table_group *group = groups_find(table, name);
    CHECK(group != nullptr);
    return group->use;
}

static void remove_if_unused(struct lock_table *table, struct slice name)
{
    struct table_group *group = groups_find(table, name);
    if (group->is_implicit && group->use->held == 0 && group->use->schedules == 0) {
        groups_remove(table, group);
    }
}

void groups_add_grant(struct lock_table *table, const struct group_share *share)
{
    if (!slice_is_present(share->group)) {
        return;
    }
    struct group_use *use = use_of(table, share->group);
    struct group_grant *grant = malloc(sizeof *grant);
    CHECK(grant != nullptr);
    *grant = (struct group_grant){.use = use, .token = share->token, .slot = share->slot};
    CHECK(ordered_insert(&table->groups.grants, (uintptr_t)grant));
    use->held++;
}

void groups_remove_grant(struct lock_table *table, const struct group_share *share)
{
    if (!slice_is_present(share->group)) {
        return;
    }
    struct group_use *use = use_of(table, share->group);
    const struct group_grant probe = {.use = use, .token = share->token};
    uint64_t address;
    CHECK(ordered_find(&table->groups.grants, &probe, &address));
    CHECK(grant_at(address)->slot == share->slot && ordered_remove(&table->groups.grants, address));
    free(grant_at(address));
    use->held--;
    remove_if_unused(table, share->group);
}

void groups_change_policy(struct lock_table *table, struct slice before, struct slice after)
{
    if (slice_equal(before, after)) {
        return;
    }
    if (slice_is_present(before)) {
        use_of(table, before)->schedules--;
        remove_if_unused(table, before);
    }
    if (slice_is_present(after)) {
        use_of(table, after)->schedules++;
    }
}

bool groups_are_there(const struct lock_table *table, const struct schedule_image *image)
{
    const struct slice of_policy = image->has_policy ? image->policy.policy.group : (struct slice){0};
    const struct slice declared = image->rolling.constraints.group;
    if ((slice_is_present(of_policy) && groups_find(table, of_policy) == nullptr) ||
        (slice_is_present(declared) && groups_find(table, declared) == nullptr)) {
        return false;
    }
    for (size_t i = 0; i < image->n_grants; i++) {
        const struct slice name = image->grants[i].group;
        if (slice_is_present(name) && groups_find(table, name) == nullptr) {
            return false;
        }
    }
    return true;
}

bool groups_have_grants(const struct lock_table *table, const struct schedule_image *image)
{
    for (size_t i = 0; i < image->n_grants; i++) {
        const struct slice name = image->grants[i].group;
        uint64_t address;
        if (slice_is_present(name)) {
            const struct group_grant probe = {.use = use_of(table, name), .token = image->grants[i].token};
            if (ordered_find(&table->groups.grants, &probe, &address)) {
                return true;
            }
        }
    }
    return false;
}

bool groups_are_within_limits(const struct lock_table *table, const struct schedule_image *image)
{
    for (size_t i = 0; i < image->n_grants; i++) {
        const struct slice name = image->grants[i].group;
        if (slice_is_present(name) && use_of(table, name)->held > LIMIT_GROUP_SLOTS) {
            return false;
        }
    }
    return true;
}

/* ---- queries ---- */

void outcome_set_group(struct outcome *outcome, const struct table_group *group)
{
    outcome->has_group = true;
    outcome->group = group_view_of(group);
}

void outcome_add_group_holder(struct outcome *outcome, struct lock_table *table, uint64_t token)
{
    const struct grant_image *grant = draft_find_grant(&table->other, token);
    CHECK(grant != nullptr);
    struct grant_view *view = &table->outcome_holders[outcome->n_holders++];
    *view = grant_view_of(table, &table->other, grant);
    view->metadata = (struct slice){0};
    outcome->holders = table->outcome_holders;
}

void outcome_set_group_holders(struct outcome *outcome, struct lock_table *table, const struct table_group *group)
{
    const struct group_grant probe = {.use = group->use};
    /* The schedule that is unpacked in `table->other`. Consecutive grants often belong to the same schedule. */
    const struct table_handle *unpacked = nullptr;
    struct ordered_cursor at = ordered_seek(&table->groups.grants, &probe);
    uint64_t address;
    outcome_set_group(outcome, group);
    outcome->holders = table->outcome_holders;
    while (outcome->n_holders < LIMIT_GROUP_HOLDERS && ordered_next(&at, &address) &&
           grant_at(address)->use == group->use) {
        const struct table_handle *handle = table_handle(table, grant_at(address)->slot);
        if (handle != unpacked) {
            schedule_unpack(table_schedule(table, handle), &table->other);
            unpacked = handle;
        }
        outcome_add_group_holder(outcome, table, grant_at(address)->token);
    }
}

bool groups_next(struct ordered_cursor *at, struct group_image *image)
{
    uint64_t address;
    if (!ordered_next(at, &address)) {
        return false;
    }
    *image = group_image_of(group_at(address));
    return true;
}

bool lock_table_group(struct lock_table *table, struct slice name, struct group_view *view)
{
    const struct table_group *group = groups_find(table, name);
    if (group == nullptr) {
        return false;
    }
    *view = group_view_of(group);
    return true;
}

size_t lock_table_list_groups(struct lock_table *table, const struct list_query *query, struct group_view *views,
                              bool *more)
{
    struct name_page page = {.query = query};
    const struct slice begin = name_page_begin(query);
    struct ordered_cursor at = ordered_seek(&table->groups.by_name, &begin);
    for (uint64_t address; ordered_next(&at, &address);) {
        enum page_step step = name_page_look(&page, group_name(group_at(address)));
        if (step == PAGE_END) {
            break;
        }
        if (step == PAGE_TAKE) {
            views[page.n++] = group_view_of(group_at(address));
        }
    }
    *more = page.has_more;
    return page.n;
}

/* ---- snapshots ---- */

void groups_take_snapshot(const struct lock_table *table, struct lock_table_snapshot *snapshot)
{
    struct ordered_cursor at = ordered_first(&table->groups.by_name);
    snapshot->n_groups = 0;
    snapshot->next_group = 0;
    for (uint64_t address; ordered_next(&at, &address);) { /* copies only addresses, to avoid cache misses */
        CHECK(snapshot->n_groups < LIMIT_GROUPS);
        snapshot->groups[snapshot->n_groups++] = group_at(address);
    }
}

uint64_t lock_table_snapshot_groups(const struct lock_table_snapshot *snapshot)
{
    return snapshot->n_groups;
}

bool lock_table_snapshot_next_group(struct lock_table_snapshot *snapshot, struct group_image *image)
{
    if (snapshot->next_group == snapshot->n_groups) {
        return false;
    }
    *image = group_image_of(snapshot->groups[snapshot->next_group++]);
    return true;
}

/* ---- checking ---- */

static int compare_uses(const void *left, const void *right)
{
    const struct group_use *const *a = left;
    const struct group_use *const *b = right;
    return ((uintptr_t)*a > (uintptr_t)*b) - ((uintptr_t)*a < (uintptr_t)*b);
}

/* Fills `uses` with one element for each policy, and for each schedule's constraints, that names a group. The element
 * points to that group's counters. The array is sorted, so that the elements of one group are adjacent. Returns the
 * number of elements. */
static size_t collect_policies(const struct lock_table *table, const struct group_use **uses)
{
    static_assert(sizeof(struct schedule_glance) < 16u * 1024u, "it is small enough for the stack");
    size_t n = 0;
    struct table_cursor at;
    for (const struct table_handle *handle = table_first(table, &at); handle != nullptr; handle = table_next(&at)) {
        struct schedule_glance glance;
        schedule_glance(table_schedule(table, handle), &glance);
        if (slice_is_present(glance.head.policy_group)) {
            uses[n++] = use_of(table, glance.head.policy_group);
        }
        const struct pool_entry *entry = pools_find(table, schedule_id(table_schedule(table, handle)));
        if (entry != nullptr && slice_is_present(entry->rolling.constraints.group)) {
            uses[n++] = use_of(table, entry->rolling.constraints.group);
        }
    }
    qsort(uses, n, sizeof uses[0], compare_uses);
    return n;
}

static uint64_t count_policies(const struct group_use *const *uses, size_t n, const struct group_use *use)
{
    uint64_t count = 0;
    size_t first = 0;
    for (size_t len = n; len > 0;) {
        size_t half = len / 2;
        bool is_before = compare_uses(&uses[first + half], &use) < 0;
        first += is_before ? half + 1 : 0;
        len = is_before ? len - half - 1 : half;
    }
    while (first + count < n && uses[first + count] == use) {
        count++;
    }
    return count;
}

static uint64_t check_grants(const struct lock_table *table, const struct table_group *group,
                             struct schedule_draft *draft)
{
    const struct group_grant probe = {.use = group->use};
    struct ordered_cursor at = ordered_seek(&table->groups.grants, &probe);
    uint64_t address;
    uint64_t held = 0;
    while (ordered_next(&at, &address) && grant_at(address)->use == group->use) {
        const struct table_handle *handle = table_handle(table, grant_at(address)->slot);
        CHECK(table_schedule(table, handle) != nullptr);
        schedule_unpack(table_schedule(table, handle), draft);
        const struct grant_image *grant = draft_find_grant(draft, grant_at(address)->token);
        CHECK(grant != nullptr && slice_equal(grant->group, group_name(group)));
        held++;
    }
    return held;
}

uint64_t groups_check(const struct lock_table *table)
{
    const struct table_groups *groups = &table->groups;
    struct schedule_draft *draft = malloc(sizeof *draft);
    const struct group_use **uses = malloc((2 * table->n_schedules + 1) * sizeof(const struct group_use *));
    CHECK(draft != nullptr && uses != nullptr);
    ordered_check(&groups->by_name);
    ordered_check(&groups->grants);
    CHECK(groups->by_name.count <= LIMIT_GROUPS);
    size_t n_uses = collect_policies(table, uses);
    uint64_t held = 0;
    uint64_t bytes = 0;
    uint64_t address;
    struct ordered_cursor at = ordered_first(&groups->by_name);
    while (ordered_next(&at, &address)) {
        const struct table_group *group = group_at(address);
        const struct group_image image = group_image_of(group);
        CHECK(group_image_is_sound(&image) && group->block.epoch <= table->epoch);
        CHECK(group->use->held <= LIMIT_GROUP_SLOTS && group->use->held == check_grants(table, group, draft));
        CHECK(group->use->schedules == count_policies(uses, n_uses, group->use));
        held += group->use->held;
        bytes += group_image_count_bytes(&image);
    }
    CHECK(held == groups->grants.count);
    free(uses);
    free(draft);
    return bytes;
}
