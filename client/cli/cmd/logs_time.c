#include "cli/cmd/logs_time.h"

#include <string.h>

#include "cli/fleet/firing_name.h"
#include "lib/result.h"

bool logs_time_contains(const struct logs_time *time, int64_t at_s)
{
    return time->text == nullptr || (at_s >= time->span.first_s && at_s <= time->span.last_s);
}

/* Whether the value of --firing is exactly `instant`, either as the service writes it or formatted as local time. The
 * local time is compared as text, because it stands for two instants when the clocks go back. */
static bool is_copy_of(const struct logs_time *time, const char *instant)
{
    char local[32];
    int64_t at_s;
    if (time->text == nullptr || !datetime_parse(instant, &at_s)) {
        return false;
    }
    datetime_format_local(at_s, local, sizeof local);
    return strcmp(time->text, instant) == 0 || strcmp(time->text, local) == 0;
}

static bool matches(const struct logs_time *time, const json_t *record, const char *key)
{
    const char *instant = result_string(record, key);
    int64_t at_s;
    return is_copy_of(time, instant) || (datetime_parse(instant, &at_s) && logs_time_contains(time, at_s));
}

enum logs_match logs_time_match(const struct logs_time *time, const json_t *record)
{
    if (time->text != nullptr && firing_name_is_trigger(time->text)) {
        return result_has_string(record, "occurrence", time->text) ? MATCH_NAMED : MATCH_NONE;
    }
    if (is_copy_of(time, result_string(record, "started_at"))) {
        return MATCH_COPIED;
    }
    if (matches(time, record, "planned_at") || matches(time, record, "rerun_of")) {
        return MATCH_PLANNED;
    }
    if (matches(time, record, "started_at")) {
        return MATCH_STARTED;
    }
    return matches(time, record, "ended_at") ? MATCH_ENDED : MATCH_NONE;
}

const json_t *logs_time_select(const struct logs_time *time, const json_t *records, const char *host)
{
    const json_t *best = nullptr;
    enum logs_match best_match = MATCH_ENDED;
    for (size_t i = 0; i < json_array_size(records); i++) {
        const json_t *record = json_array_get(records, i);
        if (!json_is_string(json_object_get(record, "started_at")) ||
            (host != nullptr && !result_has_string(record, "holder", host))) {
            continue;
        }
        enum logs_match match = logs_time_match(time, record);
        if (match > best_match || (match == best_match && logs_token_of(record) > logs_token_of(best))) {
            best = record;
            best_match = match;
        }
    }
    return best;
}

void logs_add_attempts(json_t *records, const json_t *runs)
{
    for (size_t i = 0; i < json_array_size(runs); i++) {
        json_t *run = json_array_get(runs, i);
        if (!result_has_string(run, "outcome", "abandoned") &&
            logs_find_token(records, logs_token_of(run)) == nullptr) {
            (void)json_object_set(run, "started_at", json_object_get(run, "acquired_at"));
            (void)json_object_set(run, "state", json_object_get(run, "outcome"));
            (void)json_array_append(records, run);
        }
    }
}

uint64_t logs_token_of(const json_t *record)
{
    return (uint64_t)json_integer_value(json_object_get(record, "token"));
}

const json_t *logs_find_token(const json_t *records, uint64_t token)
{
    for (size_t i = 0; i < json_array_size(records); i++) {
        if (logs_token_of(json_array_get(records, i)) == token) {
            return json_array_get(records, i);
        }
    }
    return nullptr;
}
