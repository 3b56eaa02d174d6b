/* Finds out whether other hosts should go first after a failed attempt. */
#include <string.h>

#include "lib/result.h"
#include "run/run.h"

/* Whether `runs` lists a finished attempt of `firing` whose field `key` equals `value`. An abandoned attempt doesn't
 * count. Nor does one that is listed as running, because its command may never start. */
static bool has_attempt(const char *firing, const json_t *runs, const char *key, const char *value)
{
    const json_t *list = json_object_get(runs, "runs");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *entry = json_array_get(list, i);
        if (result_has_string(entry, "occurrence", firing) && result_has_string(entry, key, value) &&
            !result_has_string(entry, "outcome", "running") && !result_has_string(entry, "outcome", "abandoned")) {
            return true;
        }
    }
    return false;
}

struct firing_attempts run_read_attempts(struct run *run)
{
    const char *self = baton_holder(run->client);
    json_t *timetable = nullptr;
    json_t *runs;
    if (run_get(run, "/runs", &runs) == BATON_UNAVAILABLE) {
        /* If in doubt, other hosts go first. */
        return (struct firing_attempts){.has_untried = true, .has_tried_here = true};
    }
    struct firing_attempts attempts = {.has_tried_here = has_attempt(run->firing.name, runs, "holder", self)};
    attempts.has_untried = run_get(run, "/timetable", &timetable) == BATON_UNAVAILABLE;
    const json_t *declarers = json_object_get(timetable, "declarers");
    for (size_t i = 0; runs != nullptr && !attempts.has_untried && i < json_array_size(declarers); i++) {
        const char *host = json_string_value(json_array_get(declarers, i));
        attempts.has_untried = host != nullptr && host[0] != 0 && strcmp(host, self) != 0 &&
                               !has_attempt(run->firing.name, runs, "holder", host);
    }
    attempts.has_untried = attempts.has_untried && !has_attempt(run->firing.name, runs, "outcome", "succeeded");
    json_decref(runs);
    json_decref(timetable);
    return attempts;
}
