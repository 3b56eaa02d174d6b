/* subscribers_private: what the files of subscribers share.
 *
 *   subscribers.c  who listens; what happened
 *   fanout.c  who is told what, and when
 *
 * What is new is told to live readers in rounds. A round has one portion of text; it goes through the list of live readers,
 * some in each turn of the loop, and what happens meanwhile is the next round's. A round that took a while is followed by a
 * rest as long: a crowd of readers costs the loop no more than half of its time, and gets more at once.
 *
 * `told` is the place behind the newest round's portion. A reader's own place may be further on: it was added, or caught up,
 * in the middle of a round, and gets nothing twice.
 *
 *     ring.first ≤ place of who catches up < told ≤ place of who is live ≤ ring.next
 *
 * but for who is live and hasn't had its part of the round yet: what it gets was at its place when the round began. */
#ifndef BATON_EVENTS_SUBSCRIBERS_PRIVATE_H
#define BATON_EVENTS_SUBSCRIBERS_PRIVATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "base/limits.h"
#include "base/slice.h"
#include "events/batch.h"
#include "events/ring.h"
#include "events/subscribers.h"

enum {
    ASIDE_BYTES = LIMIT_EVENT_PORTION_BYTES / 2, /* of what isn't in the log, in one round, … */
    ASIDE_PIECES = EVENT_BATCH_PIECES / 2,       /* … and its number, … */
    ASIDE_REFUSALS = ASIDE_PIECES - 8,           /* … of which these may be refusals */
};

struct subscriber {
    struct subscribers *subscribers;
    struct exchange *exchange;
    struct token *token;           /* in use; NULL: none was needed */
    TAILQ_ENTRY(subscriber) entry; /* among those that are live, or those that catch up */
    uint64_t place;                /* of the next event for it */
    uint64_t round;                /* that it had its part of */
    bool is_live;
    bool is_full; /* while catching up: waits until it has room */
    bool is_over; /* cut or ended; waits for its `closed` */
    struct event_filter filter;
};
TAILQ_HEAD(subscriber_list, subscriber);

struct subscribers {
    struct subscribers_options options;
    struct event_ring *ring;
    struct subscriber_list live;
    struct subscriber_list behind;
    size_t n_behind;
    size_t n; /* both */
    uint64_t told;
    uint64_t generation;
    uint64_t round;
    uint64_t round_began_ms;
    bool is_round;   /* one is under way: those that are first in `live` haven't had their part */
    bool is_resting; /* until rest_timer fires */
    bool is_skipped; /* every reader is to be told `reset` */
    bool is_burst;   /* this round's portion wasn't all that there was to tell … */
    bool was_burst;  /* … or the one's before */
    struct post turn;
    struct timer *rest_timer;
    struct timer *comment_timer;
    struct event_batch batch;          /* of the round */
    struct event_batch aside;          /* what isn't in the log: for the next round */
    struct buffer text;                /* for one reader; empty between uses */
    char leader[LIMIT_NAME_BYTES + 1]; /* "": nobody */
    uint64_t leader_term;
    uint64_t counts[EVENT_KINDS];
};

/* ---- subscribers.c ---- */

void subscribers_wake(struct subscribers *subscribers);
void subscriber_write(struct subscriber *subscriber, struct slice text);
void subscriber_end(struct subscriber *subscriber);
void subscriber_write_reset(struct subscriber *subscriber);
/* Into the list where it belongs; one that is live gets nothing of a round that is under way. */
void subscriber_insert(struct subscriber *subscriber, bool is_live);
void subscriber_remove(struct subscriber *subscriber);

/* ---- fanout.c ---- */

void fanout_turn(struct post *post);
void fanout_rest_over(void *subscribers);

#endif
