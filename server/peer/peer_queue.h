/* peer_queue: the send queue of one stream. It has three priority classes, each of which is FIFO. peer_send.c fills and
 * drains it.
 *
 * A frame is encoded directly into the buffer of its class. It gets its seal (peer_framing.h), and with it its sequence
 * number, only when it is about to be sent. Until then, a frame of a higher class can overtake it.
 *
 * Handshake and bootstrap frames, which set up a connection or a new cluster, bypass the queue. */
#ifndef BATON_PEER_PEER_QUEUE_H
#define BATON_PEER_PEER_QUEUE_H

#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"
#include "codec/frame.h"
#include "peer/peer_framing.h"

enum queue_class { QUEUE_RAFT, QUEUE_OPERATIONS, QUEUE_CHUNKS, QUEUE_CLASSES };

/* The frames of one priority class. The offsets `head` and `sealed` divide `bytes` into three parts:
 *
 *   0 … head        already passed to the network
 *   head … sealed   sealed, so these must be the next bytes on the wire (the rest of a partly sent frame, or nothing)
 *   sealed … len    whole frames that have no seal yet */
struct queue_lane {
    struct buffer bytes;
    size_t head;
    size_t sealed;
};

struct queue {
    bool tagged;
    struct queue_lane lanes[QUEUE_CLASSES];
    struct queue_lane *current; /* the lane with sealed bytes, which must be sent first; NULL if there is none */
};

void queue_init(struct queue *queue, bool tagged);
void queue_close(struct queue *queue); /* frees the memory; the queue is then empty, and can be used again */

/* Returns the priority class of a frame kind, which must not be a handshake or bootstrap kind. */
enum queue_class queue_class_of(enum frame_kind kind);
/* Encodes `frame` into the queue. Returns false, and adds nothing, if the frame would exceed the size limit of its
 * class. */
bool queue_add(struct queue *queue, const struct frame *frame) MUST_CHECK;
size_t queue_bytes(const struct queue *queue);
/* Returns up to `room` bytes to send next, and seals their frames. The result is empty if nothing is queued. After
 * sending the bytes, the caller must pass their length to queue_left, which removes them. */
struct slice queue_next(struct queue *queue, size_t room, struct framing_seal *seal);
void queue_left(struct queue *queue, size_t len);

#endif
