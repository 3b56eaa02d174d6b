#include "api/status/actions.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/json.h"
#include "core/actions.h"

static const char *const action_names[ACTION_KINDS] = {
    [ACTION_TRIGGER] = "triggered",
    [ACTION_STOP] = "stopped",
    [ACTION_REVOKE] = "revoked",
    [ACTION_PAUSE] = "paused",
    [ACTION_RESUME] = "resumed",
    [ACTION_END_HALT] = "halt_ended",
    [ACTION_ACK] = "acknowledged",
    [ACTION_UNACK] = "unacknowledged",
    [ACTION_CLEAR] = "occurrences_cleared",
    [ACTION_PURGE] = "purged",
    [ACTION_DRAIN] = "drained",
    [ACTION_UNDRAIN] = "undrained",
    [ACTION_REMOVE_HOST] = "host_removed",
    [ACTION_ADD_MEMBER] = "member_added",
    [ACTION_REMOVE_MEMBER] = "member_removed",
    [ACTION_TRANSFER] = "leadership_transferred",
    [ACTION_SET_POLICY] = "policy_set",
    [ACTION_DELETE_POLICY] = "policy_deleted",
    [ACTION_SET_TIMETABLE] = "timetable_set",
    [ACTION_DELETE_TIMETABLE] = "timetable_deleted",
    [ACTION_SET_GROUP] = "group_set",
    [ACTION_DELETE_GROUP] = "group_deleted",
};

static const char *action_name(const struct action_image *action)
{
    if (action->start_s != 0) {
        return action->kind == ACTION_PAUSE ? "pause_planned" : "pause_cancelled";
    }
    return action_names[action->kind];
}

static void put_origin_and_time(struct json_writer *json, const struct action_image *action, uint64_t ttl_ms)
{
    json_put_instant(json, "at", action->wall_ms);
    json_put_text(json, "actor", action->origin.actor);
    json_put_text_or_null(json, "reason", action->origin.reason);
    json_put_text_or_null(json, "token_name", action->origin.token_name);
    int64_t start_ms = action->wall_ms;
    if (action->start_s != 0) {
        start_ms = action->start_s * 1000;
        json_put_instant(json, "starts_at", start_ms);
    }
    json_put_instant_or_null(json, "expires_at", ttl_ms != 0, start_ms + (int64_t)ttl_ms);
}

void render_ack(struct json_writer *json, const char *key, const struct action_image *ack)
{
    if (ack != nullptr) {
        json_begin(json, key, '{');
        put_origin_and_time(json, ack, ack->ttl_ms != 0 ? ack->ttl_ms : LIMIT_ACK_MS);
        json_put_flag(json, "until_success", ack->ttl_ms == 0);
        json_end(json, '}');
    }
}

void api_render_actions(const struct lock_table *table, const struct api_request *request, const struct permit *permit,
                        struct api_answer *answer)
{
    struct action_query query = {.permit = permit, .job = request->schedule_id, .after = request->list.after_token};
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "actions", '[');
    const struct action_image *action;
    for (size_t n = 0; n < request->list.limit && (action = lock_table_next_action(table, &query)) != nullptr; n++) {
        json_begin(&json, nullptr, '{');
        json_put_word(&json, "action", action_name(action));
        json_put_text(&json, "subject", action->subject);
        json_put_text_or_null(&json, "host", action->host);
        put_origin_and_time(&json, action, action->ttl_ms);
        json_end(&json, '}');
    }
    json_end(&json, ']');
    char last[24];
    (void)snprintf(last, sizeof last, "%" PRIu64, query.after);
    json_put_text_or_null(&json, "next", slice_of(lock_table_next_action(table, &query) != nullptr ? last : nullptr));
    answer_end(&json);
}
