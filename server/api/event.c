/* event: renders events in the text/event-stream format (server-sent events), and parses the Last-Event-ID header, with
 * which a client resumes a stream.
 *
 * An event consists of an `id` line if it has an id, an `event` line with its type, and a `data` line with a JSON
 * object. The object always fits on one line, because JSON escapes line breaks. As in other responses, a regular field
 * without a value is written as null. Optional fields, such as `job`, are left out instead. */
#include <inttypes.h>

#include "api/render.h"
#include "api/request.h"
#include "core/model/released_outcome.h"

/* ---- ids ---- */

/* Parses a decimal number of at most `max`, without sign or leading zeros, at the start of `text`. The number must be
 * followed by the byte `end` or, if `end` is 0, by the end of the text. Advances `text` past both. */
static bool take_number(struct slice *text, uint8_t end, uint64_t max, uint64_t *number)
{
    size_t n = 0;
    *number = 0;
    for (; n < text->len && text->base[n] >= '0' && text->base[n] <= '9'; n++) {
        uint64_t digit = (uint64_t)(text->base[n] - '0');
        if (*number > (max - digit) / 10) {
            return false;
        }
        *number = *number * 10 + digit;
    }
    bool is_plain = n > 0 && (n == 1 || text->base[0] != '0');
    bool ends = end == 0 ? n == text->len : n < text->len && text->base[n] == end;
    text->base += ends && end != 0 ? n + 1 : n;
    text->len -= ends && end != 0 ? n + 1 : n;
    return is_plain && ends;
}

void parse_last_event_id(struct slice header, struct api_events *events)
{
    uint64_t number = 0;
    struct api_event_id *id = &events->last_id;
    events->has_last_id = slice_is_present(header);
    events->last_id_is_readable = events->has_last_id && take_number(&header, '-', UINT64_MAX, &id->generation) &&
                                  take_number(&header, '-', UINT64_MAX, &id->index) &&
                                  take_number(&header, 0, UINT32_MAX, &number);
    id->number = (uint32_t)number;
    if (!events->last_id_is_readable) {
        *id = (struct api_event_id){0};
    }
}

/* ---- types ---- */

const char *const event_type_names[API_EVENT_TYPES] = {
    [EVENT_GRANTED] = "granted",     [EVENT_RENEWED] = "renewed",   [EVENT_RELEASED] = "released",
    [EVENT_EXPIRED] = "expired",     [EVENT_REVOKED] = "revoked",   [EVENT_POLICY] = "policy",
    [EVENT_GROUP] = "group",         [EVENT_FREEZE] = "freeze",     [EVENT_MEMBER] = "member",
    [EVENT_MISSED] = "missed",       [EVENT_FAILED] = "failed",     [EVENT_TRIGGERED] = "triggered",
    [EVENT_TIMETABLE] = "timetable", [EVENT_MISMATCH] = "mismatch", [EVENT_HOST] = "host",
    [EVENT_DRAIN] = "drain",         [EVENT_HALT] = "halt",         [API_EVENT_REFUSED] = "refused",
    [API_EVENT_ADMIN] = "admin",     [API_EVENT_LEADER] = "leader",
};

const char *api_event_type_name(unsigned type)
{
    return type < API_EVENT_TYPES ? event_type_names[type] : nullptr;
}

const char *api_mismatch_name(enum mismatch_kind kind)
{
    return kind == MISMATCH_CONFLICT ? "conflict" : "unplanned";
}

/* ---- events ---- */

static struct json_writer event_begin(struct buffer *text, const char *kind, int64_t wall_ms)
{
    buffer_printf(text, "event: %s\ndata: ", kind);
    struct json_writer json = {.text = text};
    json_begin(&json, nullptr, '{');
    json_put_instant(&json, "at", wall_ms);
    return json;
}

static void event_end(struct json_writer *json)
{
    json_end(json, '}');
    buffer_append(json->text, "\n\n", 2);
}

static void put_firing_event(struct json_writer *json, const struct event *event)
{
    json_put_text(json, "schedule_id", event->firing.view.schedule_id);
    render_firing_fields(json, &event->firing.view);
    if (event->kind == EVENT_TRIGGERED) {
        json_put_text_or_null(json, "actor", event->firing.actor);
        json_put_text_or_null(json, "trigger_reason", event->firing.reason);
    }
}

static void put_mismatch(struct json_writer *json, const struct mismatch_event *mismatch)
{
    json_put_text(json, "schedule_id", mismatch->schedule_id);
    json_put_word(json, "kind", api_mismatch_name(mismatch->kind));
    json_put_text(json, "holder", mismatch->holder);
    json_put_text_or_null(json, "occurrence", mismatch->occurrence);
}

static void put_host_event(struct json_writer *json, const struct event *event)
{
    json_put_text(json, "host", event->host.host);
    json_put_text(json, "agent", event->host.agent);
    json_put_word(json, "state", event->is_gone ? "forgotten" : agent_state_name(event->host.state));
}

static void put_halt_event(struct json_writer *json, const struct event *event)
{
    const struct halt_event *halt = &event->halt;
    json_put_text(json, "schedule_id", halt->schedule_id);
    json_put_text(json, "holder", halt->image.holder);
    json_put_text_or_null(json, "group", halt->image.group);
    json_put_word(json, "reason", firing_reason_name(halt->image.reason));
    json_put_flag(json, "ended", event->is_gone);
    /* A rolling job normally runs under the schedule ids JOB@HOST. If the run that halted the job used the plain id JOB
     * instead, `event->job` is absent, and the schedule id is the job's name. */
    if (!slice_is_present(event->job)) {
        json_put_text(json, "job", halt->schedule_id);
    }
}

static void put_event_fields(struct json_writer *json, const struct event *event)
{
    switch (event->kind) {
    case EVENT_GRANTED:
    case EVENT_RENEWED:
        render_lock_fields(json, &event->grant, LOCK_WITHOUT_METADATA);
        json_put_text_or_null(json, "group", event->group);
        return;
    case EVENT_RELEASED:
    case EVENT_EXPIRED:
    case EVENT_REVOKED:
        json_put_text(json, "schedule_id", event->run.schedule_id);
        render_run_fields(json, &event->run);
        json_put_text_or_null(json, "group", event->group);
        if (event->kind == EVENT_REVOKED) {
            json_put_flag(json, "freed", event->run.is_newly_freed);
        }
        return;
    case EVENT_POLICY:
        render_schedule_fields(json, &event->policy);
        json_put_flag(json, "deleted", event->is_gone);
        return;
    case EVENT_GROUP:
        render_group_fields(json, &event->of_group);
        json_put_flag(json, "deleted", event->is_gone);
        return;
    case EVENT_FREEZE:
        render_freeze_fields(json, &event->freeze);
        json_put_flag(json, "ended", event->is_gone);
        return;
    case EVENT_HOST:
        put_host_event(json, event);
        return;
    case EVENT_HALT:
        put_halt_event(json, event);
        return;
    case EVENT_DRAIN:
        json_put_text(json, "host", event->drain.host);
        json_put_flag(json, "drained", !event->is_gone);
        render_drain_fields(json, &event->drain.view);
        return;
    case EVENT_MEMBER:
        json_put_text(json, "name", event->member.name);
        json_put_number(json, "id", event->member.id);
        json_put_word(json, "state", member_step_name(event->member.step));
        return;
    case EVENT_MISSED:
    case EVENT_FAILED:
    case EVENT_TRIGGERED:
        put_firing_event(json, event);
        return;
    case EVENT_TIMETABLE:
        render_definition_fields(json, &event->timetable);
        json_put_flag(json, "deleted", event->is_gone);
        json_put_flag_if_set(json, "unused", event->is_unused);
        return;
    case EVENT_MISMATCH:
        put_mismatch(json, &event->mismatch);
        return;
    }
}

void api_render_event(uint64_t generation, const struct event *event, struct buffer *text)
{
    buffer_printf(text, "id: %" PRIu64 "-%" PRIu64 "-%" PRIu32 "\n", generation, event->index, event->number);
    struct json_writer json = event_begin(text, event_type_names[event->kind], event->wall_ms);
    put_event_fields(&json, event);
    if (slice_is_present(event->job)) {
        json_put_text(&json, "job", event->job);
    }
    event_end(&json);
}

void api_render_event_refused(const struct api_request *request, const struct outcome *outcome, int64_t wall_ms,
                              struct buffer *text)
{
    const struct acquire_command *acquire = &request->command.acquire;
    struct buffer sentence;
    buffer_init(&sentence);
    api_render_skipped(acquire->schedule_id, outcome, &sentence);
    struct json_writer json = event_begin(text, event_type_names[API_EVENT_REFUSED], wall_ms);
    json_put_text(&json, "schedule_id", acquire->schedule_id);
    json_put_text(&json, "holder", acquire->holder);
    json_put_text_or_null(&json, "occurrence", acquire->occurrence);
    json_put_word(&json, "code", released_code_name(outcome->code));
    render_blocked_by(&json, outcome->code);
    json_put_text(&json, "detail", buffer_slice(&sentence));
    event_end(&json);
    buffer_close(&sentence);
}

void api_render_event_leader(const char *leader, uint64_t term, int64_t wall_ms, struct buffer *text)
{
    struct json_writer json = event_begin(text, event_type_names[API_EVENT_LEADER], wall_ms);
    json_put_text_or_null(&json, "leader", slice_of(leader));
    json_put_number(&json, "term", term);
    event_end(&json);
}

void api_render_event_admin(const struct api_admin_call *call, int64_t wall_ms, struct buffer *text)
{
    struct json_writer json = event_begin(text, event_type_names[API_EVENT_ADMIN], wall_ms);
    json_put_text(&json, "token_name", call->token_name);
    json_put_text(&json, "method", call->method);
    json_put_text(&json, "path", call->path);
    json_put_number(&json, "status", call->status);
    event_end(&json);
}

void api_render_event_reset(uint64_t generation, uint64_t index, struct buffer *text)
{
    buffer_printf(text, "event: reset\ndata: ");
    struct json_writer json = {.text = text};
    json_begin(&json, nullptr, '{');
    json_put_number(&json, "generation", generation);
    json_put_number(&json, "index", index);
    event_end(&json);
}
