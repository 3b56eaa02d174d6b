/* Lists the lock table's contents under the prefixes that an API token's permit allows. */
#include "auth/scoped_list.h"

#include "base/limits.h"

/* ---- pages across several prefixes ---- */

bool prefixes_meet(struct slice a, struct slice b, struct slice *both)
{
    *both = a.len >= b.len ? a : b;
    return slice_begins(*both, a.len >= b.len ? b : a);
}

/* Describes one kind of list (locks, policies, groups or timetables) for page_of: the size of an item, and the function
 * that reads a page for one prefix. */
struct list_kind {
    size_t view_bytes;
    size_t (*page)(struct lock_table *table, const struct list_query *query, void *views, enum list_rest *rest);
};

union any_view {
    struct grant_view lock;
    struct policy_view policy;
    struct group_view group;
    struct timetable_view timetable;
};

static size_t page_of(const struct list_kind *kind, struct lock_table *table, const struct permit *permit,
                      const struct list_query *query, void *views, enum list_rest *rest)
{
    size_t n = 0;
    *rest = LIST_REST_NONE;
    for (size_t i = 0; i < permit->n_prefixes && *rest == LIST_REST_NONE; i++) {
        struct list_query part = *query;
        if (!prefixes_meet(permit->prefixes[i], query->prefix, &part.prefix)) {
            continue;
        }
        if (n < query->limit) {
            part.limit = query->limit - n;
            n += kind->page(table, &part, (uint8_t *)views + n * kind->view_bytes, rest);
        } else { /* the page is full: only find out whether a further item exists */
            union any_view next;
            part.limit = 1;
            *rest = kind->page(table, &part, &next, rest) > 0 ? LIST_REST_OTHERS : LIST_REST_NONE;
        }
    }
    return n;
}

/* ---- the kinds of list ---- */

static size_t page_of_locks(struct lock_table *table, const struct list_query *query, void *views, enum list_rest *rest)
{
    return lock_table_list_locks(table, query, views, rest);
}

static size_t page_of_policies(struct lock_table *table, const struct list_query *query, void *views,
                               enum list_rest *rest)
{
    bool more = false;
    size_t n = lock_table_list_policies(table, query, views, &more);
    *rest = more ? LIST_REST_OTHERS : LIST_REST_NONE;
    return n;
}

static size_t page_of_groups(struct lock_table *table, const struct list_query *query, void *views,
                             enum list_rest *rest)
{
    bool more = false;
    size_t n = lock_table_list_groups(table, query, views, &more);
    *rest = more ? LIST_REST_OTHERS : LIST_REST_NONE;
    return n;
}

static size_t walk_timetables(struct lock_table *table, const struct list_query *query, bool only_triggered,
                              struct timetable_view *views, enum list_rest *rest)
{
    struct list_query next = *query;
    size_t n = 0;
    while (n < query->limit && lock_table_next_timetable(table, &next, only_triggered, &views[n])) {
        next.after_id = views[n++].plan.schedule_id;
    }
    struct timetable_view beyond;
    bool more = n == query->limit && lock_table_next_timetable(table, &next, only_triggered, &beyond);
    *rest = more ? LIST_REST_OTHERS : LIST_REST_NONE;
    return n;
}

static size_t page_of_timetables(struct lock_table *table, const struct list_query *query, void *views,
                                 enum list_rest *rest)
{
    return walk_timetables(table, query, false, views, rest);
}

static size_t page_of_triggered(struct lock_table *table, const struct list_query *query, void *views,
                                enum list_rest *rest)
{
    return walk_timetables(table, query, true, views, rest);
}

size_t scoped_list_locks(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                         struct grant_view *views, enum list_rest *rest)
{
    static const struct list_kind kind = {sizeof(struct grant_view), page_of_locks};
    return permit == nullptr ? lock_table_list_locks(table, query, views, rest)
                             : page_of(&kind, table, permit, query, views, rest);
}

size_t scoped_list_policies(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                            struct policy_view *views, bool *more)
{
    static const struct list_kind kind = {sizeof(struct policy_view), page_of_policies};
    if (permit == nullptr) {
        return lock_table_list_policies(table, query, views, more);
    }
    enum list_rest rest;
    size_t n = page_of(&kind, table, permit, query, views, &rest);
    *more = rest != LIST_REST_NONE;
    return n;
}

size_t scoped_list_groups(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                          struct group_view *views, bool *more)
{
    static const struct list_kind kind = {sizeof(struct group_view), page_of_groups};
    if (permit == nullptr) {
        return lock_table_list_groups(table, query, views, more);
    }
    enum list_rest rest;
    size_t n = page_of(&kind, table, permit, query, views, &rest);
    *more = rest != LIST_REST_NONE;
    return n;
}

size_t scoped_list_timetables(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                              bool only_triggered, struct timetable_view *views, bool *more)
{
    const struct list_kind kind = {sizeof *views, only_triggered ? page_of_triggered : page_of_timetables};
    enum list_rest rest;
    size_t n =
        permit == nullptr ? kind.page(table, query, views, &rest) : page_of(&kind, table, permit, query, views, &rest);
    *more = rest != LIST_REST_NONE;
    return n;
}

/* Reads all freezes and filters them, instead of reading one range for each prefix. A freeze can affect a prefix from
 * outside its range, as "b*" affects "backup.", and there are few freezes. */
size_t scoped_list_freezes(struct lock_table *table, const struct permit *permit, const struct list_query *query,
                           struct freeze_view *views, bool *more)
{
    static_assert(LIMIT_FREEZES <= LIMIT_LIST, "all of them are one page");
    if (permit == nullptr) {
        return lock_table_list_freezes(table, query, views, more);
    }
    struct list_query all = *query;
    size_t n = 0;
    all.limit = LIMIT_LIST;
    size_t n_all = lock_table_list_freezes(table, &all, views, more);
    *more = false;
    for (size_t i = 0; i < n_all; i++) {
        if (!permit_meets(permit, views[i].scope)) {
            continue;
        }
        if (n == query->limit) {
            *more = true;
            break;
        }
        views[n++] = views[i];
    }
    return n;
}
