/* paging: pages of lists that are ordered by name. */
#ifndef BATON_CORE_STORE_PAGING_H
#define BATON_CORE_STORE_PAGING_H

#include "core/store/table.h"

/* A page of what has a name, while it is filled: schedules with a policy, groups, freezes. */
struct name_page {
    const struct list_query *query;
    size_t n; /* taken */
    bool has_more;
};
enum page_step { PAGE_TAKE, PAGE_SKIP, PAGE_END };
struct slice name_page_begin(const struct list_query *query); /* no name of the page goes before it */
enum page_step name_page_look(struct name_page *page, struct slice name);

#endif
