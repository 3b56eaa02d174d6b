#include "codec/frame_wire.h"
#include "codec/layouts.h"

static bool optional_is_valid(struct slice text)
{
    return !slice_is_present(text) || text_keeps_rule(text, &holder_rule);
}

static bool reason_is_valid(const struct frame_health_reason *reason)
{
    return printable_is_valid(reason->code, LIMIT_PROBLEM_CODE_BYTES) &&
           (!slice_is_present(reason->node) || name_is_valid(reason->node)) &&
           reason->text.len <= LIMIT_HEALTH_TEXT_BYTES && reason->verb.len <= LIMIT_PROBLEM_CODE_BYTES &&
           optional_is_valid(reason->host) && optional_is_valid(reason->action_job) &&
           optional_is_valid(reason->action_host) && optional_is_valid(reason->action_node);
}

void frame_encode_health(const struct frame *frame, struct buffer *body)
{
    const struct frame_health *health = &frame->health;
    CHECK(health->n_reasons <= LIMIT_HEALTH_REASONS);
    Wire__HealthReason reasons[LIMIT_HEALTH_REASONS];
    Wire__HealthReason *pointers[LIMIT_HEALTH_REASONS];
    for (size_t i = 0; i < health->n_reasons; i++) {
        const struct frame_health_reason *reason = &health->reasons[i];
        CHECK(reason_is_valid(reason));
        wire__health_reason__init(&reasons[i]);
        reasons[i].code = wire_bytes(reason->code);
        reasons[i].has_node = slice_is_present(reason->node);
        reasons[i].node = wire_bytes(reason->node);
        reasons[i].text = wire_bytes(reason->text);
        reasons[i].alert_after_ms = reason->alert_after_ms;
        reasons[i].is_note = reason->is_note;
        reasons[i].has_since_wall_ms = reason->since_wall_ms != 0;
        reasons[i].since_wall_ms = reason->since_wall_ms;
        reasons[i].has_host = slice_is_present(reason->host);
        reasons[i].host = wire_bytes(reason->host);
        reasons[i].has_verb = slice_is_present(reason->verb);
        reasons[i].verb = wire_bytes(reason->verb);
        reasons[i].has_action_job = slice_is_present(reason->action_job);
        reasons[i].action_job = wire_bytes(reason->action_job);
        reasons[i].has_action_host = slice_is_present(reason->action_host);
        reasons[i].action_host = wire_bytes(reason->action_host);
        reasons[i].has_action_node = slice_is_present(reason->action_node);
        reasons[i].action_node = wire_bytes(reason->action_node);
        pointers[i] = &reasons[i];
    }
    Wire__Health wire;
    wire__health__init(&wire);
    wire.count = (uint32_t)health->n_reasons;
    wire.n_reasons = health->n_reasons;
    wire.reasons = pointers;
    wire.has_boot_id = slice_is_present(health->boot_id);
    wire.boot_id = wire_bytes(health->boot_id);
    wire_append(&wire.base, body);
}

bool frame_decode_health(struct slice body, struct arena *arena, struct frame *frame)
{
    ProtobufCAllocator allocator = wire_allocator(arena);
    const Wire__Health *wire = wire__health__unpack(&allocator, body.len, body.base);
    if (wire == nullptr || !wire_is_known(&wire->base) || wire->count != wire->n_reasons ||
        wire->count > LIMIT_HEALTH_REASONS) {
        return false;
    }
    struct frame_health_reason *reasons = arena_alloc(arena, wire->n_reasons * sizeof *reasons);
    if (reasons == nullptr) {
        return false;
    }
    for (size_t i = 0; i < wire->n_reasons; i++) {
        const Wire__HealthReason *reason = wire->reasons[i];
        reasons[i] =
            (struct frame_health_reason){.code = wire_slice(reason->code),
                                         .node = wire_optional(reason->has_node, reason->node),
                                         .text = wire_slice(reason->text),
                                         .alert_after_ms = reason->alert_after_ms,
                                         .is_note = reason->is_note != 0,
                                         .since_wall_ms = reason->since_wall_ms,
                                         .host = wire_optional(reason->has_host, reason->host),
                                         .verb = wire_optional(reason->has_verb, reason->verb),
                                         .action_job = wire_optional(reason->has_action_job, reason->action_job),
                                         .action_host = wire_optional(reason->has_action_host, reason->action_host),
                                         .action_node = wire_optional(reason->has_action_node, reason->action_node)};
        if (!wire_is_known(&reason->base) || !reason_is_valid(&reasons[i])) {
            return false;
        }
    }
    frame->health = (struct frame_health){
        .reasons = reasons, .n_reasons = wire->n_reasons, .boot_id = wire_optional(wire->has_boot_id, wire->boot_id)};
    return optional_is_valid(frame->health.boot_id);
}
