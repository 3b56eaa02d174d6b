/* subscribers_private: the state and the functions that the two files behind subscribers.h share.
 *
 *   subscribers.c  adds and removes subscribers, and accepts new events
 *   fanout.c       writes the events to the subscribers
 *
 * New events reach the live subscribers in *rounds*. A round renders one batch, and writes it to a few subscribers in
 * each iteration of the event loop. Events that arrive meanwhile wait for the next round. If there are many
 * subscribers, a round is followed by a rest as long as the round took, up to 100 ms. The rounds then normally take at
 * most half of the loop's time, and their batches are larger.
 *
 * A *place* is an event's sequence number in the ring, and `told` is the place after the newest round's batch. A
 * subscriber's own place may be further on, if it was added or caught up during a round. It gets no event twice.
 *
 *     ring.first ≤ place of a subscriber that catches up < told ≤ place of a live subscriber ≤ ring.next
 *
 * The exception is a live subscriber that the current round has not served yet. Its place is still the one that it had
 * when the round began, and its next events are in the round's batch. */
#ifndef BATON_EVENTS_SUBSCRIBERS_PRIVATE_H
#define BATON_EVENTS_SUBSCRIBERS_PRIVATE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/limits.h"
#include "base/slice.h"
#include "events/batch.h"
#include "events/ring.h"
#include "events/subscribers.h"

enum {
    ASIDE_BYTES = LIMIT_EVENT_PORTION_BYTES / 2, /* the limit for the text of local events in one round */
    ASIDE_PIECES = EVENT_BATCH_PIECES / 2,       /* the limit for the number of local events in one round */
    /* Once this many local events are queued for the next round, further events about refusals and admin requests are
     * dropped. That leaves room for leader changes and keep-alive comments. */
    ASIDE_REFUSALS = ASIDE_PIECES - 8,
};

struct subscriber {
    struct subscribers *subscribers;
    struct exchange *exchange;
    struct token *token;           /* holds a reference; NULL: no API token was needed */
    TAILQ_ENTRY(subscriber) entry; /* in the list `live` or `behind` */
    uint64_t place;                /* the place in the ring of its next event */
    uint64_t round;                /* the last round that has served it, or that it skips */
    bool is_live;
    bool is_full; /* it is catching up, and waits for room in its stream */
    bool is_over; /* its stream was cut or ended; the `closed` callback will free it */
    struct event_filter filter;
};
TAILQ_HEAD(subscriber_list, subscriber);

struct subscribers {
    struct subscribers_options options;
    struct event_ring *ring;
    struct subscriber_list live;
    struct subscriber_list behind;
    size_t n_behind;
    size_t n; /* subscribers in both lists */
    uint64_t told;
    uint64_t generation;
    uint64_t round;
    uint64_t round_began_ms;
    bool is_round;   /* a round is in progress; the subscribers that it has yet to serve are first in `live` */
    bool is_resting; /* no round starts until `rest_timer` fires */
    bool is_skipped; /* every subscriber must be sent `reset` */
    bool is_burst;   /* the newest round's batch couldn't hold all pending events */
    bool was_burst;  /* `is_burst` of the round before */
    struct post turn;
    struct timer *rest_timer;
    struct timer *comment_timer;
    struct event_batch batch;          /* the events of the current round */
    struct event_batch aside;          /* local events, which are not in the ring, for the next round */
    struct buffer text;                /* scratch space for the output to one subscriber */
    char leader[LIMIT_NAME_BYTES + 1]; /* the last published leader; "": none */
    uint64_t leader_term;
    uint64_t counts[EVENT_KINDS];
};

/* ---- subscribers.c ---- */

void subscribers_wake(struct subscribers *subscribers);
void subscriber_write(struct subscriber *subscriber, struct slice text);
void subscriber_end(struct subscriber *subscriber);
void subscriber_write_reset(struct subscriber *subscriber);
/* Appends the subscriber to `live` or `behind`. A subscriber that becomes live skips the round that is in progress. */
void subscriber_insert(struct subscriber *subscriber, bool is_live);
void subscriber_remove(struct subscriber *subscriber);

/* ---- fanout.c ---- */

void fanout_turn(struct post *post);
void fanout_rest_over(void *subscribers);

#endif
