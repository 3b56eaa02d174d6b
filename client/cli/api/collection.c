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
    pages->is_optional = true;
    (void)pages_peek(pages);
    pages->is_optional = false;
    if (pages->page == NULL && request->code == 0) {
        command_complain("the cluster does not support hosts and job status: upgrade all nodes to 0.5.0 or later "
                         "(baton cluster shows their versions)");
        request_fail(request, EXIT_REFUSED);
    } else if (request->code == 0 && !json_is_object(json_object_get(pages->page, "counts"))) {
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
    pages->optional_filter = "timetabled";
    return first_page_load(pages);
}
