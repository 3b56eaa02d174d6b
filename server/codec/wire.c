/* Helpers that all encoders and decoders share. They are written for untrusted input: they use only lengths that
 * protobuf-c has checked against the input, and decoding allocates only from the caller's arena. */
#include "codec/wire.h"

#include <string.h>

#include "base/names.h"

static void *wire_alloc(void *data, size_t size)
{
    return arena_alloc(data, size);
}

static void wire_free(void *data, void *at)
{
    (void)data;
    (void)at;
}

ProtobufCAllocator wire_allocator(struct arena *arena)
{
    return (ProtobufCAllocator){.alloc = wire_alloc, .free = wire_free, .allocator_data = arena};
}

void wire_append(const ProtobufCMessage *message, struct buffer *bytes)
{
    size_t size = protobuf_c_message_get_packed_size(message);
    uint8_t *at = buffer_extend(bytes, size);
    CHECK(protobuf_c_message_pack(message, at) == size);
}

size_t wire_size(const ProtobufCMessage *message)
{
    return protobuf_c_message_get_packed_size(message);
}

bool wire_take_fixed(ProtobufCBinaryData bytes, uint8_t *target, size_t len)
{
    if (bytes.len != len) {
        return false;
    }
    memcpy(target, bytes.data, len);
    return true;
}

/* ---- syntax ---- */

bool name_is_valid(struct slice name)
{
    return node_name_is_valid(name);
}

/* The address must not contain a space, because spaces separate the parts of the address string that libraft stores for
 * a member (replica/state/address.h). */
bool address_is_valid(struct slice address)
{
    return printable_is_valid(address, ADDRESS_MAX_BYTES);
}

bool printable_is_valid(struct slice text, size_t limit)
{
    return text.len > 0 && text.len <= limit && text_is_printable(text);
}

bool text_is_printable(struct slice text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.base[i] <= ' ' || text.base[i] >= 0x7f) {
            return false;
        }
    }
    return true;
}
