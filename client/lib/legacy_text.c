#include "lib/legacy_text.h"

#include <string.h>

#include "lib/result.h"

json_t *legacy_heartbeat(const json_t *body)
{
    json_t *older = json_copy((json_t *)body);
    if (result_has_string(body, "rejected_kind", "over_limit")) {
        (void)json_object_set_new(older, "rejected", json_sprintf("over limit: %s", result_string(body, "rejected")));
    }
    (void)json_object_del(older, "rejected_kind");
    return older;
}

/* Appends an entry to `details` for each string in `lines` that has the form "CODE: TEXT". */
static void details_append(json_t *details, const json_t *lines, bool is_note)
{
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = json_string_value(json_array_get(lines, i));
        const char *colon = line != NULL ? strstr(line, ": ") : NULL;
        if (colon != NULL) {
            (void)json_array_append_new(details, json_pack("{s:s%, s:s, s:b}", "code", line, (size_t)(colon - line),
                                                           "text", colon + 2, "note", is_note));
        }
    }
}

json_t *legacy_health_details(const json_t *health)
{
    json_t *details = json_object_get(health, "details");
    if (json_is_array(details)) {
        return json_incref(details);
    }
    details = json_array();
    details_append(details, json_object_get(health, "reasons"), false);
    details_append(details, json_object_get(health, "notes"), true);
    return details;
}

static bool field_contains(const json_t *object, const char *key, const char *words)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL && strstr(text, words) != NULL;
}

bool legacy_awaits_upgrade(const json_t *problem)
{
    return json_object_get(problem, "feature_version") != NULL ||
           field_contains(problem, "detail", "cluster feature version");
}

bool legacy_lacks_percentages(const char *detail)
{
    return strstr(detail, "parallel must be") != NULL && strstr(detail, "percentage") == NULL;
}

bool legacy_round_is_paused(const json_t *round)
{
    return json_is_true(json_object_get(round, "paused")) || field_contains(round, "text", "waiting: paused");
}
