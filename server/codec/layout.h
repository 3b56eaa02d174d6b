/* layout: describes how a C struct maps to a protobuf-c message, as a table with one row for each field of the message.
 * Encoding, decoding, validation and deep copies all walk these tables. Private to codec.
 *
 * A row (`struct field`) gives the field's place in the struct and the rule that its value must satisfy. The field's
 * type and label (required, optional or repeated) come from protobuf-c's descriptor, so the rows must be in the order
 * of the field numbers. tests/unit/server/codec/test_layout.c compares every table with its descriptor.
 *
 * Whether an optional field is written depends on its kind:
 *
 *     its row has a `flag`    if the flag is true; decoding sets the flag
 *     a number or a bool      if it is not zero
 *     a text (a slice)        if the slice is present, even if it is empty
 *     a pointer               if it is not NULL
 *     a nested struct         if its layout's `is_empty` returns false
 *
 * An absent field decodes as zero. Rules apply only to the fields that are written. */
#ifndef BATON_CODEC_LAYOUT_H
#define BATON_CODEC_LAYOUT_H

#include "codec/wire.h"

/* The position of a member in a struct. A size of 0 means that there is no such member. */
struct location {
    uint32_t offset;
    uint32_t size;
};
/* clang-format off */
#define AT(type, name) {offsetof(struct type, name), sizeof(((struct type *)nullptr)->name)}
/* clang-format on */

/* The valid values of a field: the inclusive range of a number, or of a text's length in bytes. An unsigned number
 * above INT64_MAX is compared as a negative one. */
struct rule {
    int64_t least;
    int64_t most;
    bool (*has_syntax)(struct slice text); /* checks a text's content; NULL for a number */
};

struct field {
    const char *name; /* the field's name in the .proto file */
    /* The struct member that holds the field's value. It is unset for a custom field, and for a nested message whose
     * own fields are members of this same struct. */
    struct location value;
    struct location flag;        /* a bool member that is true if the value is present */
    struct location count;       /* a size_t member that holds the length of a list */
    const struct rule *rule;     /* checks the value, or each item of a list; NULL: any value is valid */
    const struct layout *layout; /* the layout of a nested message */
    size_t most_items;           /* the maximum length of a list; 0: only the arena limits it */
    bool is_pointer;             /* the `value` member is a pointer to the nested struct or the items */
    bool is_fixed;               /* the `value` member is an array of bytes instead of a slice */
    bool is_custom;              /* the generic code skips the field, and leaves it to `to_wire` and `from_wire` */
};

struct wire_reader;

/* The mapping of one struct to one message. In the callbacks, `record` is the struct and `message` is the protobuf-c
 * message. Each callback may be NULL, except that an optional nested struct needs `is_empty` if its row has neither
 * `flag` nor `is_pointer`. */
struct layout {
    const ProtobufCMessageDescriptor *descriptor;
    size_t size; /* the size of the struct */
    const struct field *fields;
    size_t n_fields;
    bool (*is_empty)(const void *record);
    bool (*is_valid)(const void *record); /* checks what no row's rule can express; called once all rows are valid */
    /* These two convert the custom fields, and are called after the rows have been converted. `to_wire` may set only
     * custom fields, including those of nested messages. `from_wire` may also check the message. */
    void (*to_wire)(const void *record, void *message);
    void (*from_wire)(struct wire_reader *reader, const void *message, void *record);
};
#define FIELDS(rows) .fields = (rows), .n_fields = _Countof(rows)

/* ---- encoding ---- */

/* Holds the memory of the messages that `layout_encode` builds. The messages of most commands and outcomes fit into
 * `space`, and so need no allocation. */
struct wire_writer {
    bool validates; /* if true, an invalid value fails a CHECK */
    size_t used;
    struct arena overflow;
    alignas(max_align_t) uint8_t space[4096];
};

void wire_writer_init(struct wire_writer *writer, bool validates);
void wire_writer_clear(struct wire_writer *writer); /* discards the messages built so far */
void wire_writer_close(struct wire_writer *writer);

/* Tells protobuf-c that only `n` fields of the message can be present, starting at index `first` of its descriptor.
 * Computing the size and packing then skip the other fields, which would otherwise take most of their time. Afterwards
 * the message may only be used for these two operations. */
void wire_writer_narrow(struct wire_writer *writer, ProtobufCMessage *message, size_t first, size_t n);

/* Builds the message for `record`, and narrows it (`wire_writer_narrow`). The message points into `record` and its
 * texts, and is valid until the writer is cleared or closed. */
void *layout_encode(const struct layout *layout, const void *record, struct wire_writer *writer);

/* ---- decoding ---- */

/* The state of one call of `layout_decode`. Its `error` can become:
 * - ERROR_VERSION: the message has a field or value that this build doesn't know. This error takes precedence, because
 *   the newer build that wrote the message may also allow values that are invalid here.
 * - ERROR_INVALID: a value breaks a rule, or the arena is full. */
struct wire_reader {
    struct arena *arena;
    enum error error;
};

/* If `holds` is false, records the error `otherwise`, unless ERROR_VERSION is already recorded. Returns `holds`. */
static inline bool reader_expect(struct wire_reader *reader, bool holds, enum error otherwise)
{
    if (!holds && reader->error != ERROR_VERSION) {
        reader->error = otherwise;
    }
    return holds;
}

/* Decodes and validates `message`, and overwrites all of `record` with the result. The record's slices point into the
 * message, and its lists into the arena. `struct wire_reader` describes the errors. */
enum error layout_decode(const struct layout *layout, const void *message, struct arena *arena, void *record)
    MUST_CHECK;

/* ---- helpers for encoding, decoding and copying ---- */

static inline bool number_keeps_rule(int64_t number, const struct rule *rule)
{
    return rule == nullptr || (number >= rule->least && number <= rule->most);
}

static inline bool text_keeps_rule(struct slice text, const struct rule *rule)
{
    return rule == nullptr || (number_keeps_rule((int64_t)text.len, rule) && rule->has_syntax(text));
}

/* Returns the size in memory of one list item or nested struct. A list holds messages, texts or 64-bit numbers. */
static inline size_t field_item_size(const struct field *field, const ProtobufCFieldDescriptor *proto)
{
    if (field->layout != nullptr) {
        return field->layout->size;
    }
    return proto->type == PROTOBUF_C_TYPE_BYTES ? sizeof(struct slice) : sizeof(int64_t);
}

/* Returns how many items of a list or nested message would be encoded (0 or 1 for a nested message), and points `first`
 * to the first of them. */
static inline size_t field_items(const struct field *field, const ProtobufCFieldDescriptor *proto,
                                 const uint8_t *record, const uint8_t **first)
{
    *first = record + field->value.offset;
    if (field->flag.size != 0) {
        return *(const bool *)(record + field->flag.offset);
    }
    if (field->is_pointer) {
        memcpy(first, record + field->value.offset, sizeof *first);
        if (*first == nullptr) {
            return 0;
        }
    }
    if (field->count.size != 0) {
        return *(const size_t *)(record + field->count.offset);
    }
    return field->is_pointer || proto->label == PROTOBUF_C_LABEL_REQUIRED || !field->layout->is_empty(*first);
}

#endif
