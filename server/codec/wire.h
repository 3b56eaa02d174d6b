/* wire: helpers for protobuf-c: an arena allocator, conversions between slices and `bytes` fields, and syntax checks
 * for names and texts. Private to codec. */
#ifndef BATON_CODEC_WIRE_H
#define BATON_CODEC_WIRE_H

#include <protobuf-c/protobuf-c.h>

#include "base/error.h"
#include "base/limits.h"
#include "base/slice.h"

/* The maximum length of a member's HOST:PORT. */
#define ADDRESS_MAX_BYTES (LIMIT_NAME_BYTES + 8u)

/* Asserts that a C enumerator has the same number as its protobuf counterpart, so that a cast can convert between
 * them. */
#define SAME_NUMBER(value, wire) static_assert((value) == (int)(wire), "number on the wire")

/* Returns an allocator that makes protobuf-c unpack into `arena`, up to the arena's limit. Its `free` does nothing: the
 * memory is released with the arena. */
ProtobufCAllocator wire_allocator(struct arena *arena);

/* Packs `message` and appends it to `bytes`. Protobuf reads concatenated messages as one message, and joins their
 * repeated fields. codec uses this to write a list item by item, without building an array of all items. */
void wire_append(const ProtobufCMessage *message, struct buffer *bytes);
size_t wire_size(const ProtobufCMessage *message);

/* These two make the value of a `bytes` field, which points to the caller's data without copying it. An absent slice
 * gives an empty value. */
static inline ProtobufCBinaryData wire_bytes(struct slice slice)
{
    return (ProtobufCBinaryData){.len = slice.len, .data = (uint8_t *)slice.base};
}
static inline ProtobufCBinaryData wire_fixed(const uint8_t *bytes, size_t len)
{
    return (ProtobufCBinaryData){.len = len, .data = (uint8_t *)bytes};
}
/* These macros set an optional field. The field is written unless the value is zero or the slice is absent. */
#define WIRE_SET(message, field, value) ((message)->field = (value), (message)->has_##field = (message)->field != 0)
#define WIRE_SET_BYTES(message, field, slice)                                                                          \
    ((message)->field = wire_bytes(slice), (message)->has_##field = slice_is_present(slice))
/* Converts a `bytes` field that is present to a slice. The slice is never absent, even if the field is empty. */
static inline struct slice wire_slice(ProtobufCBinaryData bytes)
{
    return (struct slice){.base = bytes.data == nullptr ? (const uint8_t *)"" : bytes.data, .len = bytes.len};
}
static inline struct slice wire_optional(protobuf_c_boolean has, ProtobufCBinaryData bytes)
{
    return has ? wire_slice(bytes) : (struct slice){0};
}
/* Copies a fixed-size `bytes` field to `target`. Returns false unless the field has exactly `len` bytes. */
bool wire_take_fixed(ProtobufCBinaryData bytes, uint8_t *target, size_t len) MUST_CHECK;

/* True when the message has no field that this build doesn't know. */
static inline bool wire_is_known(const ProtobufCMessage *message)
{
    return message->n_unknown_fields == 0;
}

/* ---- syntax ---- */

bool name_is_valid(struct slice name);                    /* a schedule id, or the name of a group or node */
bool address_is_valid(struct slice address);              /* HOST:PORT; checks only characters and length */
bool printable_is_valid(struct slice text, size_t limit); /* 1 … limit bytes of printable ASCII without spaces */
static inline bool optional_printable_is_valid(struct slice text, size_t limit)
{
    return !slice_is_present(text) || printable_is_valid(text, limit);
}
bool text_is_printable(struct slice text); /* printable ASCII without spaces, of any length */

#endif
