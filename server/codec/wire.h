/* wire: memory for protobuf-c, slices as its byte fields, and the syntax of names and texts. Private to codec. */
#ifndef BATON_CODEC_WIRE_H
#define BATON_CODEC_WIRE_H

#include <protobuf-c/protobuf-c.h>

#include "base/error.h"
#include "base/limits.h"
#include "base/slice.h"

/* The longest HOST:PORT of a member. */
#define ADDRESS_MAX_BYTES (LIMIT_NAME_BYTES + 8u)

/* For enumerators that are converted by a cast. */
#define SAME_NUMBER(value, wire) _Static_assert((value) == (int)(wire), "number on the wire")

/* What protobuf-c unpacks goes into `arena`, within its limit; it frees nothing, the arena does. */
ProtobufCAllocator wire_allocator(struct arena *arena);

/* Packs `message` to the end of `bytes`. By the rules of protobuf, messages packed one behind the other are one message
 * whose repeated fields are joined: that is how lists are written here, item by item, without an array of all of them. */
void wire_append(const ProtobufCMessage *message, struct buffer *bytes);
size_t wire_size(const ProtobufCMessage *message);

/* Byte fields. The pointers are shared, nothing is copied; `wire_bytes` of the absent slice is empty. */
static inline ProtobufCBinaryData wire_bytes(struct slice slice)
{
    return (ProtobufCBinaryData){.len = slice.len, .data = (uint8_t *)slice.base};
}
static inline ProtobufCBinaryData wire_fixed(const uint8_t *bytes, size_t len)
{
    return (ProtobufCBinaryData){.len = len, .data = (uint8_t *)bytes};
}
/* Set an optional field, which is written unless the value is zero, or the slice absent. */
#define WIRE_SET(message, field, value) ((message)->field = (value), (message)->has_##field = (message)->field != 0)
#define WIRE_SET_BYTES(message, field, slice)                                                                          \
    ((message)->field = wire_bytes(slice), (message)->has_##field = slice_is_present(slice))
/* The slice of a field that is there; never absent, even when it is empty. */
static inline struct slice wire_slice(ProtobufCBinaryData bytes)
{
    return (struct slice){.base = bytes.data == NULL ? (const uint8_t *)"" : bytes.data, .len = bytes.len};
}
static inline struct slice wire_optional(protobuf_c_boolean has, ProtobufCBinaryData bytes)
{
    return has ? wire_slice(bytes) : (struct slice){0};
}
/* False when the field hasn't exactly `len` bytes. */
bool wire_take_fixed(ProtobufCBinaryData bytes, uint8_t *target, size_t len) MUST_CHECK;

/* True when the message has no field that this build doesn't know. */
static inline bool wire_is_known(const ProtobufCMessage *message)
{
    return message->n_unknown_fields == 0;
}

/* ---- syntax ---- */

bool name_is_valid(struct slice name);                    /* schedule id, group, node */
bool address_is_valid(struct slice address);              /* HOST:PORT, by its characters and its length */
bool printable_is_valid(struct slice text, size_t limit); /* 1 … limit bytes of printable ASCII without spaces */
static inline bool optional_printable_is_valid(struct slice text, size_t limit)
{
    return !slice_is_present(text) || printable_is_valid(text, limit);
}
bool text_is_printable(struct slice text); /* the same, of any length */
bool text_is_utf8(struct slice text);

#endif
