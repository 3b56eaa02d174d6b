#include "agent/link/renewals.h"

#include <string.h>

#define PREFIX "/locks/"

/* The length of ID in the path /locks/ID/renew, and where it begins. 0: it is another path. */
static size_t find_schedule(const json_t *request, const char **schedule)
{
    const char *path = json_string_value(json_object_get(request, "path"));
    if (path == NULL || strncmp(path, PREFIX, strlen(PREFIX)) != 0) {
        return 0;
    }
    *schedule = path + strlen(PREFIX);
    size_t len = strcspn(*schedule, "/");
    return strcmp(*schedule + len, "/renew") == 0 ? len : 0;
}

bool renewals_can_join(const json_t *request)
{
    const char *schedule;
    return find_schedule(request, &schedule) > 0;
}

json_t *renewals_open(void)
{
    return json_pack("{s:s, s:s, s:{s:[]}}", "method", "POST", "path", "/renew", "body", "locks");
}

void renewals_add(json_t *batch, const json_t *request)
{
    const char *schedule = "";
    size_t len = find_schedule(request, &schedule);
    json_t *item = json_pack("{s:s%}", "schedule_id", schedule, len);
    (void)json_object_update(item, json_object_get(request, "body"));
    (void)json_array_append_new(json_object_get(json_object_get(batch, "body"), "locks"), item);
}

json_t *renewals_response(const json_t *batch_response, size_t index, const json_t *request)
{
    json_t *result = json_array_get(json_object_get(json_object_get(batch_response, "body"), "results"), index);
    const json_t *token = json_object_get(json_object_get(request, "body"), "token");
    if (json_object_get(result, "code") != NULL || !json_equal(json_object_get(result, "token"), token)) {
        return NULL;
    }
    return json_pack("{s:O?, s:i, s:O}", "id", json_object_get(request, "id"), "status", 200, "body", result);
}
