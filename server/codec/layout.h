/* layout: how a C struct maps to a protobuf-c message, as a table with one row for each field of the message. Encoding, decoding,
 * validation and deep copies all walk these tables. Private to codec.
 *
 * A row gives the field's place in the struct and the rule for its value. Its type and its label (required, optional or repeated)
 * come from protobuf-c's descriptor, so the rows stand in the order of the field numbers. tests/unit/server/codec/test_layout.c compares every
 * table with its descriptor.
 *
 * An optional field is written when
 *
 *     it has a `flag`         the flag is true; decoding sets the flag
 *     it is a number          it is not zero
 *     it is a text            the slice is present, also if it is empty
 *     it is a pointer         it is not NULL
 *     it is a nested struct   its layout's `is_empty` returns false
 *
 * and decodes as zero when it is absent. Rules apply only to the fields that are written. */
#ifndef BATON_CODEC_LAYOUT_H
#define BATON_CODEC_LAYOUT_H

#include <stdalign.h>

#include "codec/wire.h"

/* Where a value lies in a struct. Size 0: there is none. */
struct location {
    uint32_t offset;
    uint32_t size;
};
/* clang-format off */
#define AT(type, name) {offsetof(struct type, name), sizeof(((struct type *)NULL)->name)}
/* clang-format on */

/* The range of a number, or of a text's length in bytes. An unsigned number above INT64_MAX counts as negative. */
struct rule {
    int64_t least;
    int64_t most;
    bool (*has_syntax)(struct slice text); /* NULL for a number */
};

struct field {
    const char *name;            /* in the .proto file */
    struct location value;       /* none: the nested message holds values of the same struct */
    struct location flag;        /* a bool: the value is present */
    struct location count;       /* a size_t: the length of a list */
    const struct rule *rule;     /* of the value, or of each item of a list; NULL: any value is valid */
    const struct layout *layout; /* of a nested message */
    size_t most_items;           /* of a list; 0: only the arena limits it */
    bool is_pointer;             /* `value` points to the nested struct or to the items */
    bool is_fixed;               /* `value` is an array of bytes instead of a slice */
    bool is_custom;              /* the walkers skip it: a `to_wire` and a `from_wire` function map it */
};

struct wire_reader;

/* `record` is the struct, and `message` the protobuf-c message. Each function may be NULL. */
struct layout {
    const ProtobufCMessageDescriptor *descriptor;
    size_t size; /* of the struct */
    const struct field *fields;
    size_t n_fields;
    bool (*is_empty)(const void *record);
    bool (*is_valid)(const void *record); /* what a row's rule cannot express; called once all rows are valid */
    /* Called after the rows. `to_wire` sets only custom fields, also those of nested messages. */
    void (*to_wire)(const void *record, void *message);
    void (*from_wire)(struct wire_reader *reader, const void *message, void *record);
};
#define FIELDS(rows) .fields = (rows), .n_fields = sizeof(rows) / sizeof(rows)[0]

/* ---- encoding ---- */

/* Owns the messages that it builds. Most commands and outcomes fit into `space`, and so need no allocation. */
struct wire_writer {
    bool validates; /* an invalid value fails a CHECK */
    size_t used;
    struct arena overflow;
    alignas(max_align_t) uint8_t space[4096];
};

void wire_writer_init(struct wire_writer *writer, bool validates);
void wire_writer_clear(struct wire_writer *writer); /* discards its messages */
void wire_writer_close(struct wire_writer *writer);

/* Tells protobuf-c that only `n` fields of the message can be present, from the one at index `first`. Measuring and packing then skip
 * the others, which would otherwise take most of their time. The message is only good for these two afterwards. */
void wire_writer_narrow(struct wire_writer *writer, ProtobufCMessage *message, size_t first, size_t n);

/* Returns the message, narrowed. It points into `record` and its texts, and is valid until the writer is cleared or closed. */
void *layout_encode(const struct layout *layout, const void *record, struct wire_writer *writer);

/* ---- decoding ---- */

/* ERROR_VERSION: something is unknown to this build. It takes precedence, because a newer build may also allow other values.
 * ERROR_INVALID: a value breaks a rule, or the arena is full. */
struct wire_reader {
    struct arena *arena;
    enum error error;
};

/* Records the error unless `holds`, and returns `holds`. */
static inline bool reader_expect(struct wire_reader *reader, bool holds, enum error otherwise)
{
    if (!holds && reader->error != ERROR_VERSION) {
        reader->error = otherwise;
    }
    return holds;
}

/* Overwrites all of `record`. Its slices point into the message, and its lists into the arena. */
enum error layout_decode(const struct layout *layout, const void *message, struct arena *arena, void *record)
    MUST_CHECK;

/* ---- shared by the walkers ---- */

static inline bool number_keeps_rule(int64_t number, const struct rule *rule)
{
    return rule == NULL || (number >= rule->least && number <= rule->most);
}

static inline bool text_keeps_rule(struct slice text, const struct rule *rule)
{
    return rule == NULL || (number_keeps_rule((int64_t)text.len, rule) && rule->has_syntax(text));
}

/* The size of one item in the struct. A list holds messages, texts or 64-bit numbers. */
static inline size_t field_item_size(const struct field *field, const ProtobufCFieldDescriptor *proto)
{
    if (field->layout != NULL) {
        return field->layout->size;
    }
    return proto->type == PROTOBUF_C_TYPE_BYTES ? sizeof(struct slice) : sizeof(int64_t);
}

/* For a list or a nested message: returns how many items are written, and sets `first` to the first of them. */
static inline size_t field_items(const struct field *field, const ProtobufCFieldDescriptor *proto,
                                 const uint8_t *record, const uint8_t **first)
{
    *first = record + field->value.offset;
    if (field->flag.size != 0) {
        return *(const bool *)(record + field->flag.offset);
    }
    if (field->is_pointer) {
        memcpy(first, record + field->value.offset, sizeof *first);
        if (*first == NULL) {
            return 0;
        }
    }
    if (field->count.size != 0) {
        return *(const size_t *)(record + field->count.offset);
    }
    return field->is_pointer || proto->label == PROTOBUF_C_LABEL_REQUIRED || !field->layout->is_empty(*first);
}

#endif
