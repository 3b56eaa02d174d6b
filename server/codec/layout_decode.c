/* Fills a struct from its protobuf-c message by walking its layout (the table of its fields, layout.h), and validates
 * it. The message is untrusted, so the length of a list is checked before its items are stored. Decoding continues
 * after an invalid value, because an unknown field (ERROR_VERSION) takes precedence. */
#include "codec/layout.h"

static void decode_message(struct wire_reader *reader, const struct layout *layout, const void *message, void *record);

static const void *load_pointer(const uint8_t *at)
{
    const void *pointer;
    memcpy(&pointer, at, sizeof pointer);
    return pointer;
}

/* Decodes one number, bool or text. Returns false if it breaks the field's rule, or if a fixed-size array has the wrong
 * length. */
static inline bool decode_value(const struct field *field, ProtobufCType type, const void *from, void *to)
{
    switch (type) {
    case PROTOBUF_C_TYPE_BYTES:
        if (field->is_fixed) {
            return wire_take_fixed(*(const ProtobufCBinaryData *)from, to, field->value.size);
        }
        *(struct slice *)to = wire_slice(*(const ProtobufCBinaryData *)from);
        return text_keeps_rule(*(struct slice *)to, field->rule);
    case PROTOBUF_C_TYPE_BOOL:
        *(bool *)to = *(const protobuf_c_boolean *)from != 0;
        return true;
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        *(int64_t *)to = *(const int64_t *)from;
        return number_keeps_rule(*(const int64_t *)from, field->rule);
    default:
        *(uint32_t *)to = *(const uint32_t *)from;
        return number_keeps_rule(*(const uint32_t *)from, field->rule);
    }
}

/* Decodes a list or a nested message. `from` is an array of `n` values, or of `n` pointers to messages. */
static void decode_items(struct wire_reader *reader, const struct field *field, const ProtobufCFieldDescriptor *proto,
                         const uint8_t *from, size_t n, uint8_t *record)
{
    if (!reader_expect(reader, field->most_items == 0 || n <= field->most_items, ERROR_INVALID)) {
        return;
    }
    size_t size = field_item_size(field, proto);
    uint8_t *items = record + field->value.offset;
    if (field->is_pointer) {
        items = arena_alloc(reader->arena, n * size);
        if (!reader_expect(reader, items != nullptr, ERROR_INVALID)) {
            return;
        }
        memset(items, 0, n * size);
        memcpy(record + field->value.offset, &items, sizeof items);
    }
    if (field->count.size != 0) {
        *(size_t *)(record + field->count.offset) = n;
    }
    for (size_t i = 0; i < n; i++) {
        if (field->layout != nullptr) {
            decode_message(reader, field->layout, load_pointer(from + i * sizeof(void *)), items + i * size);
        } else {
            reader_expect(reader, decode_value(field, proto->type, from + i * size, items + i * size), ERROR_INVALID);
        }
    }
}

/* Returns how many values the message has for a field: the length of a list, and otherwise 0 or 1. */
static size_t count_values(const ProtobufCFieldDescriptor *proto, const uint8_t *message)
{
    if (proto->label == PROTOBUF_C_LABEL_OPTIONAL) {
        return proto->type == PROTOBUF_C_TYPE_MESSAGE
                   ? load_pointer(message + proto->offset) != nullptr
                   : *(const protobuf_c_boolean *)(message + proto->quantifier_offset) != 0;
    }
    return proto->label == PROTOBUF_C_LABEL_REPEATED ? *(const size_t *)(message + proto->quantifier_offset) : 1;
}

static void decode_field(struct wire_reader *reader, const struct field *field, const ProtobufCFieldDescriptor *proto,
                         const uint8_t *from, size_t n, uint8_t *record)
{
    if (field->flag.size != 0) {
        *(bool *)(record + field->flag.offset) = true;
    }
    if (proto->label == PROTOBUF_C_LABEL_REPEATED) {
        decode_items(reader, field, proto, load_pointer(from), n, record);
    } else if (proto->type == PROTOBUF_C_TYPE_MESSAGE) {
        decode_items(reader, field, proto, from, 1, record);
    } else {
        reader_expect(reader, decode_value(field, proto->type, from, record + field->value.offset), ERROR_INVALID);
    }
}

/* Decodes and validates one message. The members of `record` that the layout maps must be zero on entry. */
static void decode_message(struct wire_reader *reader, const struct layout *layout, const void *message, void *record)
{
    reader_expect(reader, wire_is_known(message), ERROR_VERSION);
    const ProtobufCFieldDescriptor *proto = layout->descriptor->fields;
    for (const struct field *field = layout->fields, *end = field + layout->n_fields; field < end; field++, proto++) {
        size_t n = count_values(proto, message);
        if (n != 0 && !field->is_custom) {
            decode_field(reader, field, proto, (const uint8_t *)message + proto->offset, n, record);
        }
    }
    if (layout->from_wire != nullptr) {
        layout->from_wire(reader, message, record);
    }
    if (layout->is_valid != nullptr && reader->error == ERROR_NONE) {
        reader_expect(reader, layout->is_valid(record), ERROR_INVALID);
    }
}

enum error layout_decode(const struct layout *layout, const void *message, struct arena *arena, void *record)
{
    struct wire_reader reader = {.arena = arena};
    memset(record, 0, layout->size);
    decode_message(&reader, layout, message, record);
    return reader.error;
}
