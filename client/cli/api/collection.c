#include "cli/api/collection.h"

#include "shared/system/errors.h"

enum { PAGE_ROWS = 1000 };

const struct collection collection_jobs = {"/status", "/status/", "jobs", "id", "job"};
const struct collection collection_hosts = {"/hosts", "/hosts/", "hosts", "name", "host"};

static struct pages pages_of(struct request *request, const struct collection *collection)
{
    char *path = request_query_number(request_path(collection->path, "", ""), "limit", PAGE_ROWS);
    return (struct pages){.request = request, .path = path, .key = collection->key, .has_empty_pages = true};
}

static bool first_page_load(struct pages *pages)
{
    struct request *request = pages->request;
    (void)pages_peek(pages);
    if (request->code == 0 && !json_is_object(json_object_get(pages->page, "counts"))) {
        command_complain("the endpoint isn't baton: check --endpoint");
        request_fail(request, EXIT_UNAVAILABLE);
    }
    return request->code == 0;
}

bool collection_list(struct pages *pages, struct request *request, const struct collection *collection,
                     const char *states, const char *prefix)
{
    *pages = pages_of(request, collection);
    pages->path = request_query(request_query(pages->path, "state", states), "prefix", prefix);
    return first_page_load(pages);
}

bool collection_list_timetabled_jobs(struct pages *pages, struct request *request)
{
    *pages = pages_of(request, &collection_jobs);
    pages->path = request_query(pages->path, "timetabled", "true");
    return first_page_load(pages);
}
