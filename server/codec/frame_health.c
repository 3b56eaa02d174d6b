#include "codec/frame_wire.h"

static bool reason_is_valid(const struct frame_health_reason *reason)
{
    return printable_is_valid(reason->code, LIMIT_PROBLEM_CODE_BYTES) &&
           (!slice_is_present(reason->node) || name_is_valid(reason->node)) &&
           reason->text.len <= LIMIT_HEALTH_TEXT_BYTES;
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
        pointers[i] = &reasons[i];
    }
    Wire__Health wire;
    wire__health__init(&wire);
    wire.count = (uint32_t)health->n_reasons;
    wire.n_reasons = health->n_reasons;
    wire.reasons = pointers;
    wire_append(&wire.base, body);
}

bool frame_decode_health(struct slice body, struct arena *arena, struct frame *frame)
{
    ProtobufCAllocator allocator = wire_allocator(arena);
    const Wire__Health *wire = wire__health__unpack(&allocator, body.len, body.base);
    if (wire == NULL || !wire_is_known(&wire->base) || wire->count != wire->n_reasons ||
        wire->count > LIMIT_HEALTH_REASONS) {
        return false;
    }
    struct frame_health_reason *reasons = arena_alloc(arena, wire->n_reasons * sizeof *reasons);
    if (reasons == NULL) {
        return false;
    }
    for (size_t i = 0; i < wire->n_reasons; i++) {
        const Wire__HealthReason *reason = wire->reasons[i];
        reasons[i] = (struct frame_health_reason){.code = wire_slice(reason->code),
                                                  .node = wire_optional(reason->has_node, reason->node),
                                                  .text = wire_slice(reason->text),
                                                  .alert_after_ms = reason->alert_after_ms,
                                                  .is_note = reason->is_note != 0};
        if (!wire_is_known(&reason->base) || !reason_is_valid(&reasons[i])) {
            return false;
        }
    }
    frame->health = (struct frame_health){.reasons = reasons, .n_reasons = wire->n_reasons};
    return true;
}
