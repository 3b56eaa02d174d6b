/* paging: pagination of lists that are ordered by name. */
#ifndef BATON_CORE_STORE_PAGING_H
#define BATON_CORE_STORE_PAGING_H

#include "core/store/table.h"

/* The state of a page while it is being filled, for lists with one item per name: policies, groups and freezes. */
struct name_page {
    const struct list_query *query;
    size_t n; /* items on the page so far */
    bool has_more;
};
enum page_step { PAGE_TAKE, PAGE_SKIP, PAGE_END };
/* The name to seek to for this page: the query's `prefix` or its `after_id`, whichever sorts later. */
struct slice name_page_begin(const struct list_query *query);
enum page_step name_page_look(struct name_page *page, struct slice name);

#endif
