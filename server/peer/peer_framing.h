/* peer_framing: the wire format of a frame. peer_queue.c uses it to send, and peer_stream.c to receive.
 *
 *   u32 length of the body | u8 kind | u24 check | seal | body
 *
 * The check is the low 24 bits of the XXH3-64 of length and kind, so a corrupt length is noticed at once. The seal is
 * the 8-byte XXH3-64 of the first 8 bytes and the body. After a handshake with a cluster key, it is instead a 16-byte
 * MAC (the "tag") of the frame's sequence number, the first 8 bytes and the body. */
#ifndef BATON_PEER_PEER_FRAMING_H
#define BATON_PEER_PEER_FRAMING_H

#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"
#include "codec/frame.h"
#include "peer/peer_auth.h"

#define FRAMING_HEADER_BYTES   8u
#define FRAMING_CHECKSUM_BYTES 8u

/* The state for sealing or verifying the frames in one direction of a connection. */
struct framing_seal {
    struct auth_tagger *tagger; /* computes the MAC; NULL if frames carry a checksum instead */
    uint64_t number;            /* the next frame's sequence number; counted with or without a key */
};

size_t framing_seal_bytes(bool tagged);

/* Encodes `frame` and appends it to `bytes`, with room for a seal that framing_seal_next fills in later. `tagged` says
 * whether the seal will be a MAC rather than a checksum. */
void framing_append(const struct frame *frame, bool tagged, struct buffer *bytes);
/* Like framing_append, for a body that is already encoded. */
void framing_append_body(enum frame_kind kind, struct slice body, bool tagged, struct buffer *bytes);
/* Returns the total length of the frame at `frame`. Its header is not validated, so it must come from
 * framing_append. */
size_t framing_bytes(const uint8_t *frame, bool tagged);
/* Fills in the frame's seal, and advances the sequence number. Frames must be sent in the order in which they were
 * sealed. */
void framing_seal_next(uint8_t *frame, struct framing_seal *seal);

/* Writes only a header, without validating the length or the kind. */
void framing_put_header(uint8_t header[FRAMING_HEADER_BYTES], uint32_t body_bytes, uint8_t kind);

/* The fields of a received header. framing_parse_header returns false if the header's check is wrong, its kind is
 * unknown, or its length exceeds the limit for that kind. */
struct framing_header {
    enum frame_kind kind;
    size_t body_bytes;
};
bool framing_parse_header(const uint8_t bytes[FRAMING_HEADER_BYTES], struct framing_header *header);
/* Verifies the seal of a complete received frame. If it is correct, advances the sequence number and returns true. */
bool framing_check(const uint8_t *frame, struct framing_seal *seal);
struct slice framing_body(const uint8_t *frame, bool tagged);

#endif
