/* After a failed attempt: whether another host may still want its turn. */
#include <string.h>

#include "command/run/run.h"
#include "lib/result.h"

/* Whether `runs` has a run of the firing whose `key` is `value`. */
static bool has_run(const json_t *runs, const char *occurrence, const char *key, const char *value)
{
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
        if (result_has_string(run, "occurrence", occurrence) && result_has_string(run, key, value)) {
            return true;
        }
    }
    return false;
}

bool run_has_untried_peer(struct run *run)
{
    const char *name = run->firing.name;
    json_t *timetable = run_get(run, "/timetable");
    const json_t *declarers = json_object_get(timetable, "declarers");
    json_t *response = declarers != NULL ? run_get(run, "/runs") : NULL;
    const json_t *runs = json_object_get(response, "runs");
    bool is_found = false;
    for (size_t i = 0; runs != NULL && !is_found && i < json_array_size(declarers); i++) {
        const char *host = json_string_value(json_array_get(declarers, i));
        is_found = host != NULL && host[0] != 0 && strcmp(host, baton_holder(run->client)) != 0 &&
                   !has_run(runs, name, "holder", host);
    }
    is_found = is_found && !has_run(runs, name, "outcome", "succeeded");
    json_decref(response);
    json_decref(timetable);
    return is_found;
}
