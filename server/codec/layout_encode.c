/* Builds the protobuf-c message of a struct from its layout, the table of its fields (layout.h). */
#include "codec/layout.h"

void wire_writer_init(struct wire_writer *writer, bool validates)
{
    writer->validates = validates;
    writer->used = 0;
    arena_init(&writer->overflow, 0);
}

void wire_writer_clear(struct wire_writer *writer)
{
    writer->used = 0;
    arena_clear(&writer->overflow);
}

void wire_writer_close(struct wire_writer *writer)
{
    arena_close(&writer->overflow);
}

static void *writer_allocate(struct wire_writer *writer, size_t size)
{
    size = (size + alignof(max_align_t) - 1) / alignof(max_align_t) * alignof(max_align_t);
    if (size > sizeof writer->space - writer->used) {
        return arena_alloc(&writer->overflow, size); /* this arena has no limit, so it never returns NULL */
    }
    void *memory = writer->space + writer->used;
    writer->used += size;
    return memory;
}

void wire_writer_narrow(struct wire_writer *writer, ProtobufCMessage *message, size_t first, size_t n)
{
    ProtobufCMessageDescriptor *narrow = writer_allocate(writer, sizeof *narrow);
    *narrow = *message->descriptor;
    narrow->fields += first;
    narrow->n_fields = (unsigned)n;
    message->descriptor = narrow;
}

/* Encodes one number, bool or text. */
static inline void encode_value(const struct field *field, ProtobufCType type, const void *from, void *to,
                                struct wire_writer *writer)
{
    const struct rule *rule = writer->validates ? field->rule : nullptr;
    switch (type) {
    case PROTOBUF_C_TYPE_BYTES: {
        struct slice text = field->is_fixed ? (struct slice){from, field->value.size} : *(const struct slice *)from;
        CHECK(text_keeps_rule(text, rule));
        *(ProtobufCBinaryData *)to = wire_bytes(text);
        break;
    }
    case PROTOBUF_C_TYPE_BOOL:
        *(protobuf_c_boolean *)to = *(const bool *)from;
        break;
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        CHECK(number_keeps_rule(*(const int64_t *)from, rule));
        *(int64_t *)to = *(const int64_t *)from;
        break;
    default:
        CHECK(number_keeps_rule(*(const uint32_t *)from, rule));
        *(uint32_t *)to = *(const uint32_t *)from;
    }
}

static void encode_list(const struct field *field, const ProtobufCFieldDescriptor *proto, const uint8_t *items,
                        size_t n, uint8_t *message, struct wire_writer *writer)
{
    size_t size = field_item_size(field, proto);
    size_t wire_item_size = field->layout != nullptr ? sizeof(void *) : size;
    uint8_t *list = writer_allocate(writer, n * wire_item_size);
    for (size_t i = 0; i < n; i++) {
        if (field->layout != nullptr) {
            void *nested = layout_encode(field->layout, items + i * size, writer);
            memcpy(list + i * wire_item_size, &nested, sizeof nested);
        } else {
            encode_value(field, proto->type, items + i * size, list + i * wire_item_size, writer);
        }
    }
    memcpy(message + proto->offset, &list, sizeof list);
    *(size_t *)(message + proto->quantifier_offset) = n;
}

/* Encodes a list or a nested message. Returns false if the list is empty or the message is absent. */
static bool encode_items(const struct field *field, const ProtobufCFieldDescriptor *proto, const uint8_t *record,
                         uint8_t *message, struct wire_writer *writer)
{
    const uint8_t *items;
    size_t n = field_items(field, proto, record, &items);
    if (n == 0) {
        return false;
    }
    CHECK(!writer->validates || field->most_items == 0 || n <= field->most_items);
    if (proto->label == PROTOBUF_C_LABEL_REPEATED) {
        encode_list(field, proto, items, n, message, writer);
    } else {
        void *nested = layout_encode(field->layout, items, writer);
        memcpy(message + proto->offset, &nested, sizeof nested);
    }
    return true;
}

/* Returns true if an optional number, bool or text must be written (see the table in layout.h). */
static bool value_is_set(const struct field *field, const ProtobufCFieldDescriptor *proto, const uint8_t *record)
{
    const struct location location = field->flag.size != 0 ? field->flag : field->value;
    const void *value = record + location.offset;
    if (location.size == sizeof(bool)) {
        return *(const bool *)value;
    }
    if (proto->type == PROTOBUF_C_TYPE_BYTES) {
        return slice_is_present(*(const struct slice *)value);
    }
    return location.size == sizeof(uint64_t) ? *(const uint64_t *)value != 0 : *(const uint32_t *)value != 0;
}

/* Encodes one field. Returns false if the field is absent, so that nothing was written. */
static bool encode_field(const struct field *field, const ProtobufCFieldDescriptor *proto, const uint8_t *record,
                         uint8_t *message, struct wire_writer *writer)
{
    if (proto->type == PROTOBUF_C_TYPE_MESSAGE || proto->label == PROTOBUF_C_LABEL_REPEATED) {
        return encode_items(field, proto, record, message, writer);
    }
    if (proto->label == PROTOBUF_C_LABEL_OPTIONAL) {
        if (!value_is_set(field, proto, record)) {
            return false;
        }
        *(protobuf_c_boolean *)(message + proto->quantifier_offset) = true;
    }
    encode_value(field, proto->type, record + field->value.offset, message + proto->offset, writer);
    return true;
}

void *layout_encode(const struct layout *layout, const void *record, struct wire_writer *writer)
{
    void *message = writer_allocate(writer, layout->descriptor->sizeof_message);
    protobuf_c_message_init(layout->descriptor, message);
    const ProtobufCFieldDescriptor *proto = layout->descriptor->fields;
    const struct field *written_end = layout->fields;
    for (const struct field *field = layout->fields, *end = field + layout->n_fields; field < end; field++, proto++) {
        if (field->is_custom || encode_field(field, proto, record, message, writer)) {
            written_end = field + 1;
        }
    }
    wire_writer_narrow(writer, message, 0, (size_t)(written_end - layout->fields));
    CHECK(!writer->validates || layout->is_valid == nullptr || layout->is_valid(record));
    if (layout->to_wire != nullptr) {
        layout->to_wire(record, message);
    }
    return message;
}
