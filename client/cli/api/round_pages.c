/* Reads the rounds of a rolling job (see round_pages.h). */
#include "cli/api/round_pages.h"

#include <string.h>

#include "lib/result.h"

/* Returns the occurrence of the oldest round in `page`, or "" if `page` is NULL or has no rounds. */
static const char *oldest_occurrence(const json_t *page)
{
    const json_t *rounds = json_object_get(page, "rounds");
    return result_string(json_array_get(rounds, json_array_size(rounds) - 1), "occurrence");
}

json_t *round_pages_next(struct round_pages *pages)
{
    if (pages->page != nullptr && !json_is_true(json_object_get(pages->page, "more"))) {
        return nullptr;
    }
    const char *before = oldest_occurrence(pages->page);
    char *path = request_query_number(request_path("/schedules/", pages->job, "/rounds"), "limit",
                                      pages->limit != 0 ? pages->limit : OPTION_ABSENT);
    path = request_query(path, "retries", pages->counts_retries ? "true" : nullptr);
    json_t *page = request_try(pages->request, "GET", request_query(path, "before", result_nonempty(before)));
    const char *oldest = oldest_occurrence(page);
    if (oldest[0] == 0 || strcmp(oldest, before) == 0) { /* the page is empty, or the pagination does not advance */
        json_decref(page);
        return nullptr;
    }
    json_decref(pages->page);
    pages->page = page;
    return json_object_get(page, "rounds");
}

void round_pages_close(struct round_pages *pages)
{
    json_decref(pages->page);
}
