/* revocation_watch: notices that a lock has ended before its time, while the job runs. Private to libbaton.
 *
 * The service tells who listens to the events of a schedule at once, and that costs both sides next to nothing: a connection
 * and a comment each 15 s, where asking each second would be thousands of requests a second for thousands of locks. A node has
 * room for 1,000 listeners, though, and one that lost its leader hears of nothing; so while no stream can be relied on, the
 * lock is looked at instead, often enough. What is noticed is a hint only: the renewal that follows it decides.
 *
 * A proxy may pass on the start of a stream and hold back the rest. So polling only slows down with the first bytes, stops when
 * the stream has delivered again later, and resumes when a keep-alive comment is overdue. */
#ifndef BATON_LIB_REVOCATION_WATCH_H
#define BATON_LIB_REVOCATION_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "baton.h"
#include "lib/client.h"
#include "lib/event_stream.h"
#include "lib/exchange.h"

struct revocation_watch {
    struct baton *client;
    const char *schedule;
    uint64_t token;
    char path[sizeof "/events?schedule=" + BATON_NAME_MAX];
    struct exchange stream;
    struct event_stream parser;
    bool is_open;    /* the stream runs */
    bool is_heard;   /* and has said something */
    bool has_leader; /* and comes from a node that hears of what happens */
    uint64_t first_heard_ns;
    uint64_t trusted_until_ns; /* when its next comment is overdue; 0: it has not shown that it delivers */
    unsigned failures;         /* streams that ended soon, in a row */
    uint64_t opened_ns;        /* when the last one began */
    size_t at;                 /* endpoint of the stream */
    uint64_t open_ns;          /* when to open the next one, or to leave a node without a leader */
    uint64_t look_ns;          /* when to look at the lock, while no stream can be relied on */
    bool is_alarmed;           /* the lock seems to have ended */
};

enum revocation_watch_sight {
    REVOCATION_WATCH_KEPT,
    REVOCATION_WATCH_REVOKED, /* the slot stays taken, but the job is to end */
    REVOCATION_WATCH_GONE,    /* others may have it */
    REVOCATION_WATCH_UNKNOWN, /* no answer */
};

void revocation_watch_begin(struct revocation_watch *watch, struct baton *client, const char *schedule, uint64_t token);
void revocation_watch_end(struct revocation_watch *watch);

/* Opens and closes streams, and looks at the lock when that is due, for at most `timeout_ms`. */
void revocation_watch_work(struct revocation_watch *watch, uint64_t timeout_ms);

/* Asks how it is with the lock. */
enum revocation_watch_sight revocation_watch_look(struct revocation_watch *watch, uint64_t timeout_ms);

/* When revocation_watch_work has something to do; 0: now. */
uint64_t revocation_watch_due_ns(const struct revocation_watch *watch);

#endif
