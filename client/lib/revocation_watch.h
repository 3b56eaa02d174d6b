/* revocation_watch: notices that a lock was revoked or has otherwise ended early, while its job runs. Private to
 * libbaton.
 *
 * The watch subscribes to the schedule's events, which report that at once. A stream costs only a connection and a
 * keep-alive comment every 15 s, whereas polling thousands of locks would take thousands of requests a second. But a
 * node accepts only 1,000 subscribers, and a node without a leader gets no events. So while there is no reliable
 * stream, the watch polls the lock. Either way it only sets `is_alarmed`, and the lock's background thread
 * (keepalive.c) verifies that with a renewal or another read.
 *
 * A proxy may pass on the start of a stream and buffer the rest. So the first bytes only slow the polling down. Polling
 * stops when the stream has delivered again later and so is *trusted*, and resumes when a keep-alive comment is
 * overdue. */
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
    bool is_open;    /* a stream has been started and not closed */
    bool is_heard;   /* the stream has delivered its first bytes */
    bool has_leader; /* the stream's node has a leader, so it gets events */
    uint64_t first_heard_ns;
    uint64_t trusted_until_ns; /* when the next keep-alive comment is overdue; 0: the stream is not trusted yet */
    unsigned failures;         /* the number of consecutive streams that ended early */
    uint64_t opened_ns;        /* when the latest stream was opened */
    size_t at;                 /* the index of the stream's endpoint */
    uint64_t open_ns;          /* when to open the next stream, which replaces one whose node has no leader */
    uint64_t look_ns;          /* when to poll the lock next; UINT64_MAX while a trusted stream replaces that */
    bool is_alarmed;           /* an event or a poll suggests that the lock was revoked or has ended */
};

enum revocation_watch_sight {
    REVOCATION_WATCH_KEPT,
    REVOCATION_WATCH_REVOKED, /* the lock is still reserved for this grant, but the job must stop */
    REVOCATION_WATCH_GONE,    /* the grant has ended, so another host may have the lock */
    REVOCATION_WATCH_UNKNOWN, /* the poll got no usable response */
};

void revocation_watch_begin(struct revocation_watch *watch, struct baton *client, const char *schedule, uint64_t token);
void revocation_watch_end(struct revocation_watch *watch);

/* Opens and closes streams, and polls the lock if that is due. Blocks for at most `timeout_ms`. */
void revocation_watch_work(struct revocation_watch *watch, uint64_t timeout_ms);

/* Reads the lock from the service, and returns the state of the watched grant. Also schedules the next poll. */
enum revocation_watch_sight revocation_watch_look(struct revocation_watch *watch, uint64_t timeout_ms);

/* Returns when revocation_watch_work next has something to do; 0 means now. */
uint64_t revocation_watch_due_ns(const struct revocation_watch *watch);

#endif
