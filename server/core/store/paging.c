/* Pagination of lists. A page begins with a seek in an index, to the query's prefix or to the end of the previous page,
 * whichever is later. The page continues in the order of ids, and ends at the query's limit or at the last id with the
 * prefix. So a page costs one look-up plus the items that it shows. Even if the table changes between two pages, an
 * item that exists during the whole listing is neither repeated nor skipped. */
#include "core/store/paging.h"

#include "core/store/index.h"
#include "core/store/slab.h"
#include "core/store/table.h"
#include "core/store/view.h"

struct slice name_page_begin(const struct list_query *query)
{
    CHECK(query->limit >= 1 && query->limit <= LIMIT_LIST);
    return slice_compare(query->after_id, query->prefix) > 0 ? query->after_id : query->prefix;
}

enum page_step name_page_look(struct name_page *page, struct slice name)
{
    if (!slice_begins(name, page->query->prefix)) {
        return PAGE_END;
    }
    if (slice_equal(name, page->query->after_id)) {
        return PAGE_SKIP;
    }
    page->has_more = page->n == page->query->limit;
    return page->has_more ? PAGE_END : PAGE_TAKE;
}

struct lock_page {
    struct lock_table *table; /* its draft holds the schedule that is being examined */
    const struct list_query *query;
    struct grant_view *views;
    size_t n_views;
    enum list_rest rest;
};

/* Whether the grant comes after everything that earlier pages have shown. `is_after_id` is true if the grant belongs to
 * the schedule at which the previous page ended. */
static bool is_behind(const struct list_query *query, const struct grant_image *grant, bool is_after_id)
{
    return !is_after_id || (query->after_token != 0 && grant->token > query->after_token);
}

/* Adds the grant to the page, unless an earlier page has shown it. Returns false if the page is full. */
static bool page_add_grant(struct lock_page *page, const struct grant_image *grant, bool is_after_id)
{
    if (!is_behind(page->query, grant, is_after_id)) {
        return true;
    }
    if (page->n_views == page->query->limit) {
        bool is_same = slice_equal(page->views[page->n_views - 1].schedule_id, page->table->draft.image.id);
        page->rest = is_same ? LIST_REST_SAME : LIST_REST_OTHERS;
        return false;
    }
    page->views[page->n_views++] = grant_view_of(page->table, &page->table->draft, grant);
    return true;
}

static bool page_add_schedule(struct lock_page *page, const struct schedule *schedule)
{
    struct schedule_draft *draft = &page->table->draft;
    schedule_unpack(schedule, draft);
    bool is_after_id = slice_equal(draft->image.id, page->query->after_id);
    const struct slice holder = page->query->holder;
    for (size_t i = 0; i < draft->image.n_grants; i++) {
        const struct grant_image *grant = &draft->grants[i];
        bool is_wanted = !slice_is_present(holder) || slice_equal(draft_find_run(draft, grant->token)->holder, holder);
        if (is_wanted && !page_add_grant(page, grant, is_after_id)) {
            return false;
        }
    }
    return true;
}

size_t lock_table_list_locks(struct lock_table *table, const struct list_query *query, struct grant_view *views,
                             enum list_rest *rest)
{
    struct lock_page page = {.table = table, .query = query, .views = views};
    struct table_cursor at;
    if (slice_is_present(query->holder)) {
        table_seek_held_by(table, query->holder, name_page_begin(query), &at);
    } else {
        table_seek_live(table, name_page_begin(query), &at);
    }
    for (struct table_handle *handle = table_next(&at); handle != nullptr; handle = table_next(&at)) {
        if (!slice_begins(schedule_id(table_schedule(table, handle)), query->prefix) ||
            !page_add_schedule(&page, table_schedule(table, handle))) {
            break;
        }
    }
    *rest = page.rest;
    return page.n_views;
}

size_t lock_table_list_policies(struct lock_table *table, const struct list_query *query, struct policy_view *views,
                                bool *more)
{
    struct name_page page = {.query = query};
    struct table_cursor at;
    table_seek_policies(table, name_page_begin(query), &at);
    for (struct table_handle *handle = table_next(&at); handle != nullptr; handle = table_next(&at)) {
        enum page_step step = name_page_look(&page, schedule_id(table_schedule(table, handle)));
        if (step == PAGE_END) {
            break;
        }
        if (step == PAGE_TAKE) {
            schedule_unpack(table_schedule(table, handle), &table->draft);
            views[page.n++] = policy_view_of(table, &table->draft);
        }
    }
    *more = page.has_more;
    return page.n;
}
