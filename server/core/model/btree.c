/* Every operation descends from the root to a leaf, with a binary search in each page. Values are inserted and removed
 * only in leaves.
 *
 *   inner  values    │ 3        │ 21       │      the first value below each child
 *          children  │ ●        │ ●        │
 *                      ▼          ▼
 *   leaf             │ 3 8 14   │ 21 30 │    ──next──►
 *
 * Pages are rebalanced on the way down: an insertion first makes room for one more entry in each child that it enters,
 * and a removal first makes sure that the child can lose one. A full child moves entries to a sibling, or is split if
 * its siblings are nearly full too. A child of the minimum size takes entries from a sibling, or is merged with it. So
 * no split or merge propagates upward; only the totals and a leaf's new first value do. A set that is filled in
 * ascending order has nearly full pages. */
#include "core/model/btree.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

#define PAGE_LEN_MAX    60u
#define PAGE_LEN_MIN    20u /* the root may have fewer entries */
/* A full page moves entries to a sibling only if the sibling has at most this many. The full page then gains room for
 * several entries. */
#define PAGE_LEN_GIVEN  52u
#define PAGE_LEN_MERGED 45u /* two pages are merged only if they have at most this many entries together */
#define HEIGHT_MAX      15u /* PAGE_LEN_MIN to this power exceeds the number of 64-bit values */

struct ordered_page {
    struct ordered_page *next; /* the next page on the same level */
    size_t len;
    uint64_t total;                /* the number of values in this subtree's leaves */
    uint64_t values[PAGE_LEN_MAX]; /* in an inner page: the smallest value below each child */
    struct ordered_page *children[];
};

#define LEAF_BYTES  sizeof(struct ordered_page)
#define INNER_BYTES (LEAF_BYTES + PAGE_LEN_MAX * sizeof(struct ordered_page *))
static_assert(INNER_BYTES < 1000, "1024 bytes are a large request to glibc");

/* The key of a search: `probe`, or `value` if `probe` is NULL. */
struct target {
    const void *probe;
    uint64_t value;
};

/* The path from the root to a leaf: each inner page, and the position of the child that the path follows. */
struct path {
    struct ordered_page *pages[HEIGHT_MAX];
    size_t positions[HEIGHT_MAX];
    size_t len;
};

void ordered_init(struct ordered *set, const struct ordered_order *order, const void *argument)
{
    *set = (struct ordered){.order = order, .argument = argument};
}

void ordered_close(struct ordered *set)
{
    struct ordered_page *level = set->root;
    for (size_t height = set->height; level != nullptr; height--) {
        struct ordered_page *below = height > 0 ? level->children[0] : nullptr;
        while (level != nullptr) {
            struct ordered_page *next = level->next;
            free(level);
            level = next;
        }
        level = below;
    }
    ordered_init(set, set->order, set->argument);
}

void ordered_close_and_free(struct ordered *set)
{
    struct ordered_cursor at = ordered_first(set);
    for (uint64_t address; ordered_next(&at, &address);) {
        free((void *)(uintptr_t)address);
    }
    ordered_close(set);
}

/* ---- searching ---- */

static int compare(const struct ordered *set, const struct target *target, uint64_t value)
{
    return target->probe != nullptr ? set->order->compare_probe(set->argument, target->probe, value)
                                    : set->order->compare(set->argument, target->value, value);
}

/* Returns the position of the first value, from `begin` on, that is not less than the target. `*is_equal` is set to
 * whether that value equals the target. */
static size_t position_of(const struct ordered *set, const struct ordered_page *page, const struct target *target,
                          size_t begin, bool *is_equal)
{
    size_t end = page->len;
    *is_equal = false;
    while (begin < end) {
        size_t middle = begin + (end - begin) / 2;
        int order = compare(set, target, page->values[middle]);
        if (order == 0) {
            *is_equal = true;
            return middle;
        }
        if (order < 0) {
            end = middle;
        } else {
            begin = middle + 1;
        }
    }
    return begin;
}

/* Returns the position of the child whose subtree contains the target, or would contain it. A target that is less than
 * all values belongs to the first child. */
static size_t child_of(const struct ordered *set, const struct ordered_page *page, const struct target *target)
{
    bool is_equal;
    size_t position = position_of(set, page, target, 1, &is_equal);
    position -= is_equal ? 0 : 1;
    CHECK(position < page->len);
    return position;
}

static struct ordered_cursor seek(const struct ordered *set, const struct target *target, bool *is_equal)
{
    const struct ordered_page *page = set->root;
    *is_equal = false;
    if (page == nullptr) {
        return (struct ordered_cursor){0};
    }
    for (size_t height = set->height; height > 0; height--) {
        page = page->children[child_of(set, page, target)];
    }
    return (struct ordered_cursor){.leaf = page, .position = position_of(set, page, target, 0, is_equal)};
}

bool ordered_find(const struct ordered *set, const void *probe, uint64_t *value)
{
    bool is_equal;
    struct ordered_cursor at = seek(set, &(struct target){.probe = probe}, &is_equal);
    if (is_equal) {
        *value = at.leaf->values[at.position];
    }
    return is_equal;
}

struct ordered_cursor ordered_seek(const struct ordered *set, const void *probe)
{
    bool is_equal;
    return seek(set, &(struct target){.probe = probe}, &is_equal);
}

struct ordered_cursor ordered_first(const struct ordered *set)
{
    const struct ordered_page *page = set->root;
    for (size_t height = set->height; height > 0; height--) {
        page = page->children[0];
    }
    return (struct ordered_cursor){.leaf = page};
}

bool ordered_next(struct ordered_cursor *cursor, uint64_t *value)
{
    if (cursor->leaf != nullptr && cursor->position == cursor->leaf->len) {
        *cursor = (struct ordered_cursor){.leaf = cursor->leaf->next};
    }
    if (cursor->leaf == nullptr) {
        return false;
    }
    *value = cursor->leaf->values[cursor->position++];
    return true;
}

uint64_t ordered_rank(const struct ordered *set, const void *probe)
{
    const struct target target = {.probe = probe};
    const struct ordered_page *page = set->root;
    uint64_t rank = 0;
    bool is_equal;
    if (page == nullptr) {
        return 0;
    }
    for (size_t height = set->height; height > 0; height--) {
        size_t position = child_of(set, page, &target);
        for (size_t i = 0; i < position; i++) {
            rank += page->children[i]->total;
        }
        page = page->children[position];
    }
    return rank + position_of(set, page, &target, 0, &is_equal);
}

/* ---- entries and pages ---- */

static struct ordered_page *page_new(bool is_inner)
{
    struct ordered_page *page = calloc(1, is_inner ? INNER_BYTES : LEAF_BYTES);
    CHECK(page != nullptr);
    return page;
}

static uint64_t page_sum(const struct ordered_page *page, bool is_inner)
{
    uint64_t total = is_inner ? 0 : page->len;
    for (size_t i = 0; is_inner && i < page->len; i++) {
        total += page->children[i]->total;
    }
    return total;
}

struct entries {
    struct ordered_page *page;
    size_t begin;
};

/* Moves `count` entries. The two ranges may overlap. The caller updates the pages' `len`. */
static void move_entries(struct entries to, struct entries from, size_t count, bool is_inner)
{
    memmove(to.page->values + to.begin, from.page->values + from.begin, count * sizeof(uint64_t));
    if (is_inner) {
        memmove(to.page->children + to.begin, from.page->children + from.begin, count * sizeof(struct ordered_page *));
    }
}

static void open_gap(struct ordered_page *page, size_t position, size_t count, bool is_inner)
{
    CHECK(page->len + count <= PAGE_LEN_MAX && position <= page->len);
    move_entries((struct entries){page, position + count}, (struct entries){page, position}, page->len - position,
                 is_inner);
    page->len += count;
}

static void close_gap(struct ordered_page *page, size_t position, size_t count, bool is_inner)
{
    CHECK(position + count <= page->len);
    page->len -= count;
    move_entries((struct entries){page, position}, (struct entries){page, position + count}, page->len - position,
                 is_inner);
}

/* Distributes the entries of the children at `position` and `position + 1` evenly between the two. */
static void children_even_out(struct ordered_page *parent, size_t position, bool are_inner)
{
    struct ordered_page *left = parent->children[position];
    struct ordered_page *right = parent->children[position + 1];
    size_t wanted = (left->len + right->len) / 2;
    if (left->len > wanted) {
        size_t count = left->len - wanted;
        open_gap(right, 0, count, are_inner);
        move_entries((struct entries){right, 0}, (struct entries){left, wanted}, count, are_inner);
    } else {
        size_t count = wanted - left->len;
        move_entries((struct entries){left, left->len}, (struct entries){right, 0}, count, are_inner);
        close_gap(right, 0, count, are_inner);
    }
    left->len = wanted;
    left->total = page_sum(left, are_inner);
    right->total = page_sum(right, are_inner);
    parent->values[position + 1] = right->values[0];
}

/* Merges the child at `position + 1` into the child at `position`. */
static void children_merge(struct ordered_page *parent, size_t position, bool are_inner)
{
    struct ordered_page *left = parent->children[position];
    struct ordered_page *right = parent->children[position + 1];
    move_entries((struct entries){left, left->len}, (struct entries){right, 0}, right->len, are_inner);
    left->len += right->len;
    left->total += right->total;
    left->next = right->next;
    free(right);
    close_gap(parent, position + 1, 1, true);
}

static void child_split(struct ordered_page *parent, size_t position, bool is_inner)
{
    struct ordered_page *left = parent->children[position];
    struct ordered_page *right = page_new(is_inner);
    right->next = left->next;
    left->next = right;
    open_gap(parent, position + 1, 1, true);
    parent->children[position + 1] = right;
    children_even_out(parent, position, is_inner);
}

/* Makes room in the full child at `position`, by moving entries to a sibling or by splitting the child. `parent` must
 * not be full. */
static void child_make_room(struct ordered_page *parent, size_t position, bool is_inner)
{
    if (position > 0 && parent->children[position - 1]->len <= PAGE_LEN_GIVEN) {
        children_even_out(parent, position - 1, is_inner);
    } else if (position + 1 < parent->len && parent->children[position + 1]->len <= PAGE_LEN_GIVEN) {
        children_even_out(parent, position, is_inner);
    } else {
        child_split(parent, position, is_inner);
    }
}

/* Enlarges the child at `position`, which has the minimum number of entries, by merging it with a sibling or by taking
 * entries from the sibling. `parent` must be able to lose one entry. */
static void child_enrich(struct ordered_page *parent, size_t position, bool is_inner)
{
    position -= position > 0 ? 1 : 0;
    if (parent->children[position]->len + parent->children[position + 1]->len <= PAGE_LEN_MERGED) {
        children_merge(parent, position, is_inner);
    } else {
        children_even_out(parent, position, is_inner);
    }
}

/* ---- insertion and removal ---- */

static void path_append(struct path *path, struct ordered_page *page, size_t position)
{
    CHECK(path->len < HEIGHT_MAX);
    path->pages[path->len] = page;
    path->positions[path->len++] = position;
}

/* Updates the inner pages on the path after the first value of its leaf has changed to `value`. */
static void path_set_first(const struct path *path, uint64_t value)
{
    for (size_t i = path->len; i-- > 0;) {
        path->pages[i]->values[path->positions[i]] = value;
        if (path->positions[i] > 0) {
            return;
        }
    }
}

/* Updates the totals along the path after its leaf has gained a value (`change` is 1) or lost one (-1). */
static void path_count(const struct path *path, struct ordered_page *leaf, int change)
{
    leaf->total = leaf->len;
    for (size_t i = 0; i < path->len; i++) {
        path->pages[i]->total += (uint64_t)change;
    }
}

static void grow_root(struct ordered *set)
{
    if (set->root == nullptr) {
        CHECK(set->height == 0);
        set->root = page_new(false);
    } else if (set->root->len == PAGE_LEN_MAX) {
        struct ordered_page *root = page_new(true);
        root->len = 1;
        root->total = set->root->total;
        root->values[0] = set->root->values[0];
        root->children[0] = set->root;
        set->root = root;
        set->height++;
    }
}

static void shrink_root(struct ordered *set)
{
    struct ordered_page *root = set->root;
    if (set->height > 0 && root->len == 1) {
        set->root = root->children[0];
        set->height--;
        free(root);
    } else if (root->len == 0) {
        set->root = nullptr;
        free(root);
    }
}

/* A fast path for insertion that needs no search: appends the value to the last leaf, if the value is greater than all
 * others and that leaf has room. Returns whether it did. Values usually arrive in ascending order in a set that is
 * ordered by deadline, and while a table is loaded from a snapshot. */
static bool append(struct ordered *set, uint64_t value)
{
    struct ordered_page *last = set->root;
    struct path path;
    path.len = 0;
    for (size_t height = set->height; height > 0; height--) {
        path_append(&path, last, last->len - 1);
        last = last->children[last->len - 1];
    }
    if (last == nullptr || last->len == PAGE_LEN_MAX ||
        set->order->compare(set->argument, value, last->values[last->len - 1]) <= 0) {
        return false;
    }
    last->values[last->len++] = value;
    path_count(&path, last, 1);
    set->count++;
    return true;
}

bool ordered_insert(struct ordered *set, uint64_t value)
{
    const struct target target = {.value = value};
    struct path path = {.len = 0};
    if (append(set, value)) {
        return true;
    }
    grow_root(set);
    struct ordered_page *page = set->root;
    for (size_t height = set->height; height > 0; height--) {
        size_t position = child_of(set, page, &target);
        if (page->children[position]->len == PAGE_LEN_MAX) {
            child_make_room(page, position, height > 1);
            position = child_of(set, page, &target);
        }
        path_append(&path, page, position);
        page = page->children[position];
    }
    bool is_equal;
    size_t position = position_of(set, page, &target, 0, &is_equal);
    if (is_equal) {
        return false;
    }
    open_gap(page, position, 1, false);
    page->values[position] = value;
    path_count(&path, page, 1);
    set->count++;
    if (position == 0) {
        path_set_first(&path, value);
    }
    return true;
}

bool ordered_remove(struct ordered *set, uint64_t value)
{
    const struct target target = {.value = value};
    struct path path = {.len = 0};
    struct ordered_page *page = set->root;
    if (page == nullptr) {
        return false;
    }
    for (size_t height = set->height; height > 0; height--) {
        size_t position = child_of(set, page, &target);
        if (page->children[position]->len == PAGE_LEN_MIN) {
            child_enrich(page, position, height > 1);
            position = child_of(set, page, &target);
        }
        path_append(&path, page, position);
        page = page->children[position];
    }
    bool is_equal;
    size_t position = position_of(set, page, &target, 0, &is_equal);
    if (is_equal) {
        close_gap(page, position, 1, false);
        path_count(&path, page, -1);
        set->count--;
        if (position == 0 && page->len > 0) {
            path_set_first(&path, page->values[0]);
        }
    }
    shrink_root(set);
    return is_equal;
}

/* ---- invariants ---- */

static void check_page(const struct ordered *set, const struct ordered_page *page, size_t height)
{
    if (page != set->root) {
        CHECK(page->len >= PAGE_LEN_MIN);
    }
    CHECK(page->len >= (height > 0 ? 2 : 1) && page->len <= PAGE_LEN_MAX);
    CHECK(page->total == page_sum(page, height > 0));
    for (size_t i = 1; i < page->len; i++) {
        CHECK(set->order->compare(set->argument, page->values[i - 1], page->values[i]) < 0);
    }
    if (page->next != nullptr) {
        CHECK(set->order->compare(set->argument, page->values[page->len - 1], page->next->values[0]) < 0);
    }
}

void ordered_check(const struct ordered *set)
{
    const struct ordered_page *level = set->root;
    uint64_t count = 0;
    CHECK(level != nullptr || (set->count == 0 && set->height == 0));
    for (size_t height = set->height; level != nullptr; height--) {
        const struct ordered_page *first_below = height > 0 ? level->children[0] : nullptr;
        const struct ordered_page *below = first_below;
        for (const struct ordered_page *page = level; page != nullptr; page = page->next) {
            check_page(set, page, height);
            for (size_t i = 0; height > 0 && i < page->len; i++, below = below->next) {
                CHECK(below != nullptr && page->children[i] == below && page->values[i] == below->values[0]);
            }
            count += height == 0 ? page->len : 0;
        }
        CHECK(below == nullptr);
        level = first_below;
    }
    CHECK(count == set->count);
}
