/* copy: deep-copies commands and outcomes. It finds their strings and lists through their layouts (layout.h). */
#include "codec/copy.h"

#include "codec/layouts.h"

/* The destination of a deep copy. With an arena, everything is copied into it, including the lists and structs that
 * pointers refer to. Without an arena, such pointers are not followed, and the texts are copied back to back into
 * `texts`. */
struct copier {
    struct arena *arena;
    char *texts; /* NULL: the texts are only measured, not copied */
    size_t text_bytes;
};

static bool copy_fields(struct copier *copier, const struct layout *layout, void *record);

static bool copy_text(struct copier *copier, struct slice *text)
{
    if (!slice_is_present(*text)) {
        return true;
    }
    if (copier->arena != nullptr) {
        *text = arena_copy(copier->arena, *text);
    } else if (copier->texts != nullptr) {
        text->base = memcpy(copier->texts + copier->text_bytes, text->base, text->len);
    }
    copier->text_bytes += text->len;
    return slice_is_present(*text);
}

/* Deep-copies a list or a nested message. Returns false if the arena is full. */
static bool copy_items(struct copier *copier, const struct field *field, const ProtobufCFieldDescriptor *proto,
                       uint8_t *record, const uint8_t *originals, size_t n)
{
    if (field->is_pointer && copier->arena == nullptr) {
        return true;
    }
    size_t size = field_item_size(field, proto);
    uint8_t *items = record + field->value.offset;
    if (field->is_pointer) {
        items = arena_alloc(copier->arena, n * size);
        if (items == nullptr) {
            return false;
        }
        memcpy(items, originals, n * size);
        memcpy(record + field->value.offset, &items, sizeof items);
    }
    bool fits = true;
    for (size_t i = 0; fits && i < n; i++) {
        void *item = items + i * size;
        if (field->layout != nullptr) {
            fits = copy_fields(copier, field->layout, item);
        } else if (proto->type == PROTOBUF_C_TYPE_BYTES) {
            fits = copy_text(copier, item);
        }
    }
    return fits;
}

/* Turns `record`, a shallow copy, into a deep one. Returns false if the arena is full. */
static bool copy_fields(struct copier *copier, const struct layout *layout, void *record)
{
    const ProtobufCFieldDescriptor *proto = layout->descriptor->fields;
    for (const struct field *field = layout->fields, *end = field + layout->n_fields; field < end; field++, proto++) {
        if (proto->type == PROTOBUF_C_TYPE_MESSAGE || proto->label == PROTOBUF_C_LABEL_REPEATED) {
            const uint8_t *originals = nullptr;
            size_t n = field->is_custom ? 0 : field_items(field, proto, record, &originals);
            if (n > 0 && !copy_items(copier, field, proto, record, originals, n)) {
                return false;
            }
        } else if (proto->type == PROTOBUF_C_TYPE_BYTES && !field->is_custom && !field->is_fixed) {
            if (!copy_text(copier, (void *)((uint8_t *)record + field->value.offset))) {
                return false;
            }
        }
    }
    return true;
}

bool copy_command(struct arena *arena, const struct command *from, struct command *to)
{
    *to = *from;
    const struct layout *layout = command_layout(from->kind);
    struct copier copier = {.arena = arena};
    return (layout == nullptr || copy_fields(&copier, layout, command_body(to))) &&
           copy_fields(&copier, &origin_layout, &to->origin);
}

void copy_outcome(struct arena *arena, const struct outcome *from, const struct outcome *shared, struct outcome *to)
{
    *to = *from;
    if (shared != nullptr) {
        to->holders = nullptr;
    }
    struct copier copier = {.arena = arena};
    CHECK(copy_fields(&copier, &outcome_layout, to));
    /* The layout has no rows for `blocker` and `ack`, because on the wire both take the place of `freeze`
     * (`released_freeze`). So their texts are copied here. */
    struct slice *texts[] = {&to->blocker.job, &to->blocker.host, &to->blocker.message,
                             &to->ack.job,     &to->ack.actor,    &to->ack.reason};
    for (size_t i = 0; i < _Countof(texts); i++) {
        CHECK(copy_text(&copier, texts[i]));
    }
    if (shared != nullptr) {
        to->holders = shared->holders;
    }
}

size_t acquire_move_texts(struct acquire_command *acquire, struct declaration *declaration, char *to)
{
    struct copier copier = {.texts = to};
    CHECK(copy_fields(&copier, &acquire_layout, acquire) && copy_fields(&copier, &declaration_layout, declaration));
    return copier.text_bytes;
}

static bool grants_are_equal(const struct grant_view *a, const struct grant_view *b)
{
    return a->token == b->token && a->remaining_ms == b->remaining_ms && a->ttl_ms == b->ttl_ms &&
           a->acquired_wall_ms == b->acquired_wall_ms && a->expires_wall_ms == b->expires_wall_ms &&
           a->attempt == b->attempt && a->is_revoking == b->is_revoking && a->is_provisional == b->is_provisional &&
           a->lets_expire == b->lets_expire && a->phase == b->phase && a->phase_wall_ms == b->phase_wall_ms &&
           a->awaits_locks == b->awaits_locks && a->reboot_obstacle.kind == b->reboot_obstacle.kind &&
           slice_equal(a->reboot_obstacle.name, b->reboot_obstacle.name) && slice_equal(a->holder, b->holder) &&
           slice_equal(a->schedule_id, b->schedule_id) && slice_equal(a->occurrence, b->occurrence) &&
           slice_equal(a->metadata, b->metadata);
}

bool outcomes_show_same_holders(const struct outcome *a, const struct outcome *b)
{
    if (a->n_holders != b->n_holders) {
        return false;
    }
    for (size_t i = 0; i < a->n_holders; i++) {
        if (!grants_are_equal(&a->holders[i], &b->holders[i])) {
            return false;
        }
    }
    return true;
}
