/* ring: a ring buffer of this node's most recent events, from which subscribers catch up or resume after a reconnect.
 *
 * Events are recorded while the Raft log is applied. To keep that fast, the ring only copies them, and they are
 * rendered when a subscriber reads them. Each event has a *place*, its sequence number in this ring, and an id (log
 * index and number), which is the same on every node. Places and ids only increase. The ring has no events from before
 * the snapshot that this process last loaded. */
#ifndef BATON_EVENTS_RING_H
#define BATON_EVENTS_RING_H

#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "core/lock_table.h"

struct event_ring;

struct event_ring *event_ring_open(void); /* never NULL; room for LIMIT_EVENTS in at most LIMIT_EVENT_BYTES */
void event_ring_close(struct event_ring *ring);

/* Copies the event, and drops the oldest ones if the ring is full. The event's id must exceed all earlier ones. */
void event_ring_record(struct event_ring *ring, const struct event *event);
/* Drops all events. Call this when a snapshot has replaced the lock table. Places keep increasing. */
void event_ring_clear(struct event_ring *ring);

uint64_t event_ring_first(const struct event_ring *ring); /* the place of the oldest event */
/* The place that the next event will get. It equals event_ring_first if the ring is empty. */
uint64_t event_ring_next(const struct event_ring *ring);
/* Gets the event at `place`, which must be in the ring. Its slices are valid until the event is dropped. */
void event_ring_get(const struct event_ring *ring, uint64_t place, struct event *event);

struct event_ring_id {
    uint64_t index;
    uint32_t number;
};
/* Finds the place of the first event after `id`. Returns false if the ring may lack some events after `id`. */
bool event_ring_find(const struct event_ring *ring, struct event_ring_id id, uint64_t *place) MUST_CHECK;

size_t event_ring_bytes(const struct event_ring *ring); /* allocated for records, at most LIMIT_EVENT_BYTES */

#endif
