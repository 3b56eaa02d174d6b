/* Stores the freezes. `acquire_refuses_freeze` enforces them, with exceptions for forced triggers and for notifiers.
 *
 * To find the freezes that cover an id, the whole id is looked up, and then each of its prefixes whose length some
 * scope has. So the number of look-ups is bounded by the id's length, however many freezes there are. */
#include "core/store/freezes.h"

#include <string.h>

#include "core/model/feature_version.h"
#include "core/model/wall_end.h"
#include "core/store/event.h"
#include "core/store/paging.h"
#include "core/store/pools.h"
#include "core/store/slab.h"
#include "core/store/table.h"

/* The bytes that a freeze adds to `state_bytes`, besides its texts. All nodes must count the same, so this number is a
 * fixed part of feature version 2; see model/schedule.h. */
#define COUNTED_FREEZE_BYTES 160u

static_assert(LIMIT_FREEZES * (COUNTED_FREEZE_BYTES + 2 * LIMIT_NAME_BYTES + LIMIT_REASON_BYTES) <
                  LIMIT_STATE_BYTES / 2,
              "all groups and all freezes fit into the state");

static struct table_freeze *freeze_at(uint64_t address)
{
    return (struct table_freeze *)(uintptr_t)address;
}

static struct slice scope_of(const struct table_freeze *freeze)
{
    struct slice scope = {.base = freeze->texts, .len = freeze->scope_len};
    return scope;
}

/* ---- ordering ---- */

static int compare_scopes(const void *unused, uint64_t a, uint64_t b)
{
    (void)unused;
    return slice_compare(scope_of(freeze_at(a)), scope_of(freeze_at(b)));
}

static int compare_scope_probe(const void *unused, const void *scope, uint64_t address)
{
    (void)unused;
    return slice_compare(*(const struct slice *)scope, scope_of(freeze_at(address)));
}

static const struct ordered_order order_of_scopes = {.compare = compare_scopes, .compare_probe = compare_scope_probe};

static int compare_deadlines(const void *unused, uint64_t a, uint64_t b)
{
    uint64_t a_ms = freeze_at(a)->deadline_ms;
    uint64_t b_ms = freeze_at(b)->deadline_ms;
    if (a_ms != b_ms) {
        return a_ms < b_ms ? -1 : 1;
    }
    return compare_scopes(unused, a, b);
}

static const struct ordered_order order_of_deadlines = {.compare = compare_deadlines};

static int compare_wall_ends(const void *unused, uint64_t a, uint64_t b)
{
    int64_t a_ms = freeze_at(a)->end_wall_ms;
    int64_t b_ms = freeze_at(b)->end_wall_ms;
    return a_ms == b_ms ? compare_scopes(unused, a, b) : (a_ms > b_ms) - (a_ms < b_ms);
}

static const struct ordered_order order_of_wall_ends = {.compare = compare_wall_ends};

void freezes_open(struct lock_table *table)
{
    ordered_init(&table->freezes.by_scope, &order_of_scopes, nullptr);
    ordered_init(&table->freezes.by_deadline, &order_of_deadlines, nullptr);
    ordered_init(&table->freezes.by_wall_end, &order_of_wall_ends, nullptr);
}

void freezes_close(struct lock_table *table)
{
    ordered_close_and_free(&table->freezes.by_scope);
    ordered_close(&table->freezes.by_deadline);
    ordered_close(&table->freezes.by_wall_end);
}

/* ---- scopes ---- */

static bool is_prefix_scope(struct slice scope)
{
    return scope.base[scope.len - 1] == '*';
}

/* Whether the scope has a valid length, and has no '*' before its last byte. Schedule ids contain no '*', so a scope
 * with an earlier '*' would match nothing, and is rejected as a mistake. */
static bool scope_is_sound(struct slice scope)
{
    return scope.len >= 1 && scope.len <= LIMIT_NAME_BYTES && memchr(scope.base, '*', scope.len - 1) == nullptr;
}

struct table_freeze *freezes_find(const struct lock_table *table, struct slice scope)
{
    uint64_t address;
    return ordered_find(&table->freezes.by_scope, &scope, &address) ? freeze_at(address) : nullptr;
}

static const struct table_freeze *later_of(const struct lock_table *table, const struct table_freeze *wider,
                                           const struct table_freeze *narrower)
{
    bool is_later =
        wider == nullptr || (narrower != nullptr && freeze_end_ms(table, narrower) > freeze_end_ms(table, wider));
    return is_later ? narrower : wider;
}

/* Ignores the scopes that have fewer than `least_len` bytes before their '*'. */
static const struct table_freeze *find_over_id(const struct lock_table *table, struct slice schedule_id,
                                               size_t least_len)
{
    const struct table_freezes *freezes = &table->freezes;
    const struct table_freeze *last = nullptr;
    uint8_t scope[LIMIT_NAME_BYTES];
    if (freezes->by_scope.count == 0) {
        return nullptr;
    }
    for (size_t len = 0; len < LIMIT_NAME_BYTES && len <= schedule_id.len; len++) {
        scope[len] = '*';
        if (len >= least_len && freezes->prefixes[len] > 0) {
            last = later_of(table, last, freezes_find(table, (struct slice){.base = scope, .len = len + 1}));
        }
        if (len < schedule_id.len) {
            scope[len] = schedule_id.base[len];
        }
    }
    return later_of(table, last, freezes_find(table, schedule_id));
}

const struct table_freeze *freezes_find_of_restore(const struct lock_table *table)
{
    const struct table_freeze *freeze = freezes_find(table, slice_of("*"));
    if (freeze == nullptr) {
        return nullptr;
    }
    const struct freeze_image image = freeze_image_of(freeze);
    return freeze_image_is_of_restore(&image) ? freeze : nullptr;
}

const struct table_freeze *freezes_find_over(const struct lock_table *table, struct slice schedule_id)
{
    const struct table_freeze *own = find_over_id(table, schedule_id, 0);
    const struct pool_entry *entry =
        own == nullptr && table->freezes.by_scope.count > 0 ? pools_find(table, schedule_id) : nullptr;
    return entry == nullptr ? own : find_over_id(table, entry->job, 0);
}

bool freezes_pause_host(const struct lock_table *table, struct slice schedule_id, struct slice job,
                        const struct planned_pause *planned)
{
    if (table->numbers.rules_version < RULES_VERSION_PAUSED_HOSTS || !slice_is_present(job)) {
        return false;
    }
    size_t least_len = job.len + 2; /* JOB@ and the first byte of the host */
    bool is_planned =
        planned != nullptr && planned->scope.len >= least_len && planned->scope.base[least_len - 1] != '*';
    return is_planned || find_over_id(table, schedule_id, least_len) != nullptr;
}

/* ---- one freeze ---- */

struct freeze_image freeze_image_of(const struct table_freeze *freeze)
{
    const uint8_t *actor = freeze->texts + freeze->scope_len;
    struct freeze_image image = {.scope = scope_of(freeze),
                                 .actor = {.base = actor, .len = freeze->actor_len},
                                 .reason = {.base = actor + freeze->actor_len, .len = freeze->reason_len},
                                 .ttl_ms = freeze->ttl_ms,
                                 .deadline_ms = freeze->deadline_ms,
                                 .created_wall_ms = freeze->created_wall_ms,
                                 .end_wall_ms = freeze->end_wall_ms};
    return image;
}

bool freeze_image_is_of_restore(const struct freeze_image *image)
{
    return slice_equal(image->scope, slice_of("*")) && slice_equal(image->actor, slice_of(REVIVAL_ACTOR));
}

bool freeze_began_before(const struct table_freeze *freeze, int64_t wall_ms)
{
    return freeze != nullptr && freeze->created_wall_ms < wall_ms;
}

uint64_t freeze_end_ms(const struct lock_table *table, const struct table_freeze *freeze)
{
    return wall_end_limit_deadline(&table->numbers, freeze->deadline_ms, freeze->end_wall_ms);
}

struct freeze_view freeze_view_of(const struct lock_table *table, const struct table_freeze *freeze)
{
    const struct freeze_image image = freeze_image_of(freeze);
    struct freeze_view view = {.scope = image.scope,
                               .actor = image.actor,
                               .reason = image.reason,
                               .ttl_ms = image.ttl_ms,
                               .created_wall_ms = image.created_wall_ms};
    uint64_t end_ms = freeze_end_ms(table, freeze);
    if (end_ms > table->numbers.now_ms) { /* otherwise the current log entry ends it */
        view.remaining_ms = end_ms - table->numbers.now_ms;
    }
    view.expires_wall_ms = table->numbers.wall_ms + (int64_t)view.remaining_ms;
    return view;
}

const char *freeze_image_bad_field(const struct freeze_image *image)
{
    if (!scope_is_sound(image->scope)) {
        return "scope";
    }
    if (image->actor.len < 1 || image->actor.len > LIMIT_NAME_BYTES) {
        return "actor";
    }
    if (image->reason.len < 1 || image->reason.len > LIMIT_REASON_BYTES) {
        return "reason";
    }
    return image->ttl_ms < 1 || image->ttl_ms > LIMIT_FREEZE_MS ? "ttl_ms" : nullptr;
}

bool freeze_image_is_sound(const struct freeze_image *image, const struct table_image *numbers)
{
    return freeze_image_bad_field(image) == nullptr && image->deadline_ms > numbers->now_ms &&
           image->deadline_ms <= numbers->now_ms + image->ttl_ms && image->deadline_ms >= image->ttl_ms &&
           table_wall_is_sound(image->created_wall_ms) && wall_end_is_sound(numbers, image->end_wall_ms);
}

/* Returns the bytes that the freeze adds to `state_bytes`. A freeze of "*" counts as 0 bytes, because a restore from a
 * backup must be able to freeze all schedules even when `state_bytes` is at its limit. */
uint64_t freeze_image_count_bytes(const struct freeze_image *image)
{
    if (slice_equal(image->scope, slice_of("*"))) {
        return 0;
    }
    return COUNTED_FREEZE_BYTES + image->scope.len + image->actor.len + image->reason.len;
}

static void count_prefix(struct lock_table *table, const struct table_freeze *freeze, int change)
{
    if (is_prefix_scope(scope_of(freeze))) {
        uint16_t *count = &table->freezes.prefixes[freeze->scope_len - 1];
        *count = (uint16_t)(*count + change);
    }
}

static struct table_freeze *freeze_new(const struct lock_table *table, const struct freeze_image *image)
{
    size_t len = image->scope.len + image->actor.len + image->reason.len;
    struct table_freeze *freeze = table_block_new(table, offsetof(struct table_freeze, texts) + len);
    freeze->ttl_ms = image->ttl_ms;
    freeze->deadline_ms = image->deadline_ms;
    freeze->created_wall_ms = image->created_wall_ms;
    freeze->end_wall_ms = image->end_wall_ms;
    freeze->scope_len = (uint16_t)image->scope.len;
    freeze->actor_len = (uint16_t)image->actor.len;
    freeze->reason_len = (uint16_t)image->reason.len;
    memcpy(freeze->texts, image->scope.base, image->scope.len);
    memcpy(freeze->texts + image->scope.len, image->actor.base, image->actor.len);
    memcpy(freeze->texts + image->scope.len + image->actor.len, image->reason.base, image->reason.len);
    return freeze;
}

/* Stores the freeze, replacing any with the same scope. The texts of `image` may point into the replaced freeze. */
static const struct table_freeze *store(struct lock_table *table, const struct freeze_image *image)
{
    struct table_freeze *freeze = freeze_new(table, image);
    struct table_freeze *before = freezes_find(table, image->scope);
    uint64_t bytes = freeze_image_count_bytes(image);
    if (before != nullptr) {
        freezes_remove(table, before);
    }
    CHECK(ordered_insert(&table->freezes.by_scope, (uintptr_t)freeze));
    CHECK(ordered_insert(&table->freezes.by_deadline, (uintptr_t)freeze));
    if (freeze->end_wall_ms != WALL_END_NONE) {
        CHECK(ordered_insert(&table->freezes.by_wall_end, (uintptr_t)freeze));
    }
    count_prefix(table, freeze, 1);
    table->state_bytes += bytes;
    return freeze;
}

void freezes_put(struct lock_table *table, const struct freeze_image *image)
{
    (void)store(table, image);
}

void freezes_remove(struct lock_table *table, struct table_freeze *freeze)
{
    const struct freeze_image image = freeze_image_of(freeze);
    table->state_bytes -= freeze_image_count_bytes(&image);
    count_prefix(table, freeze, -1);
    CHECK(ordered_remove(&table->freezes.by_scope, (uintptr_t)freeze));
    CHECK(ordered_remove(&table->freezes.by_deadline, (uintptr_t)freeze));
    if (freeze->end_wall_ms != WALL_END_NONE) {
        CHECK(ordered_remove(&table->freezes.by_wall_end, (uintptr_t)freeze));
    }
    table_block_discard(table, &freeze->block);
}

/* ---- expiry ---- */

static struct table_freeze *first_of(const struct ordered *set)
{
    struct ordered_cursor at = ordered_first(set);
    uint64_t address;
    return ordered_next(&at, &address) ? freeze_at(address) : nullptr;
}

uint64_t freezes_next_ms(const struct lock_table *table)
{
    const struct table_freeze *first = first_of(&table->freezes.by_deadline);
    return first == nullptr ? SCHEDULE_NEVER_MS : first->deadline_ms;
}

bool freezes_have_ended_by(const struct lock_table *table, int64_t wall_ms)
{
    const struct table_freeze *first = first_of(&table->freezes.by_wall_end);
    return first != nullptr && first->end_wall_ms <= wall_ms;
}

static void end_first_of(struct lock_table *table, const struct ordered *set)
{
    struct table_freeze *freeze = first_of(set);
    const struct freeze_view view = freeze_view_of(table, freeze);
    event_tell_freeze(table, &view, true);
    freezes_remove(table, freeze);
}

void freezes_end_due(struct lock_table *table)
{
    while (freezes_next_ms(table) <= table->numbers.now_ms) {
        end_first_of(table, &table->freezes.by_deadline);
    }
    while (table->numbers.wall_is_agreed && freezes_have_ended_by(table, table->numbers.wall_ms)) {
        end_first_of(table, &table->freezes.by_wall_end);
    }
}

void freezes_fix_wall_ends(struct lock_table *table, const struct table_image *clocks)
{
    struct ordered_cursor at = ordered_first(&table->freezes.by_scope);
    for (struct freeze_image image; freezes_next(&at, &image);) {
        if (freeze_image_is_of_restore(&image)) {
            continue;
        }
        image.end_wall_ms = wall_end_of_deadline(clocks, image.deadline_ms);
        const struct slice scope = scope_of(store(table, &image));
        at = ordered_seek(&table->freezes.by_scope, &scope); /* the replacement has invalidated the cursor */
        (void)freezes_next(&at, &image);
    }
}

/* ---- freezes that cannot be refused ---- */

void freezes_force(struct lock_table *table, const struct freeze_image *image)
{
    struct freeze_image forced = *image;
    const struct table_freeze *before = freezes_find(table, image->scope);
    if (before == nullptr && table->freezes.by_scope.count >= LIMIT_FREEZES) {
        freezes_remove(table, first_of(&table->freezes.by_deadline));
    } else if (before != nullptr && freeze_end_ms(table, before) > image->deadline_ms) {
        forced.deadline_ms = before->deadline_ms;
        forced.ttl_ms = before->ttl_ms;
    }
    freezes_put(table, &forced);
}

/* ---- queries ---- */

bool freezes_next(struct ordered_cursor *at, struct freeze_image *image)
{
    uint64_t address;
    if (!ordered_next(at, &address)) {
        return false;
    }
    *image = freeze_image_of(freeze_at(address));
    return true;
}

bool lock_table_is_frozen(struct lock_table *table, struct slice schedule_id)
{
    return freezes_find_over(table, schedule_id) != nullptr;
}

bool lock_table_freeze_of(struct lock_table *table, struct slice scope, struct freeze_view *view)
{
    const struct table_freeze *freeze = freezes_find(table, scope);
    if (freeze == nullptr) {
        return false;
    }
    *view = freeze_view_of(table, freeze);
    return true;
}

size_t lock_table_list_freezes(struct lock_table *table, const struct list_query *query, struct freeze_view *views,
                               bool *more)
{
    struct name_page page = {.query = query};
    const struct slice begin = name_page_begin(query);
    struct ordered_cursor at = ordered_seek(&table->freezes.by_scope, &begin);
    for (uint64_t address; ordered_next(&at, &address);) {
        enum page_step step = name_page_look(&page, scope_of(freeze_at(address)));
        if (step == PAGE_END) {
            break;
        }
        if (step == PAGE_TAKE) {
            views[page.n++] = freeze_view_of(table, freeze_at(address));
        }
    }
    *more = page.has_more;
    return page.n;
}

/* ---- snapshots and checking ---- */

void freezes_take_snapshot(const struct lock_table *table, struct lock_table_snapshot *snapshot)
{
    struct ordered_cursor at = ordered_first(&table->freezes.by_scope);
    snapshot->n_freezes = 0;
    snapshot->next_freeze = 0;
    for (uint64_t address; ordered_next(&at, &address);) {
        CHECK(snapshot->n_freezes < LIMIT_FREEZES);
        snapshot->freezes[snapshot->n_freezes++] = freeze_at(address);
    }
}

uint64_t lock_table_snapshot_freezes(const struct lock_table_snapshot *snapshot)
{
    return snapshot->n_freezes;
}

bool lock_table_snapshot_next_freeze(struct lock_table_snapshot *snapshot, struct freeze_image *image)
{
    if (snapshot->next_freeze == snapshot->n_freezes) {
        return false;
    }
    *image = freeze_image_of(snapshot->freezes[snapshot->next_freeze++]);
    return true;
}

uint64_t freezes_check(const struct lock_table *table)
{
    const struct table_freezes *freezes = &table->freezes;
    uint16_t prefixes[LIMIT_NAME_BYTES] = {0};
    ordered_check(&freezes->by_scope);
    ordered_check(&freezes->by_deadline);
    ordered_check(&freezes->by_wall_end);
    CHECK(freezes->by_scope.count == freezes->by_deadline.count && freezes->by_scope.count <= LIMIT_FREEZES);
    uint64_t bytes = 0;
    uint64_t n_wall_ends = 0;
    uint64_t address;
    struct ordered_cursor at = ordered_first(&freezes->by_deadline);
    while (ordered_next(&at, &address)) {
        const struct table_freeze *freeze = freeze_at(address);
        const struct freeze_image image = freeze_image_of(freeze);
        CHECK(freeze_image_is_sound(&image, &table->numbers) && freeze->block.epoch <= table->epoch);
        CHECK(freezes_find(table, image.scope) == freeze);
        bytes += freeze_image_count_bytes(&image);
        n_wall_ends += image.end_wall_ms != WALL_END_NONE;
        prefixes[image.scope.len - 1] = (uint16_t)(prefixes[image.scope.len - 1] + is_prefix_scope(image.scope));
    }
    CHECK(memcmp(prefixes, freezes->prefixes, sizeof prefixes) == 0 && n_wall_ends == freezes->by_wall_end.count);
    return bytes;
}
