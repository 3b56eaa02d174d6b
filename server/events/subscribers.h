/* subscribers: delivers events to the clients of GET /events on this node.
 *
 * The service owns one instance. It adds a subscriber for each stream, and records each event while the replica applies
 * the log. This module owns the subscribers and a ring buffer of recent events, in which each subscriber has a
 * position.
 *
 * A subscriber that is up to date is *live*: new events are rendered once and written to all live subscribers. The
 * others catch up from the ring as fast as they read. A stream is closed if it has more than LIMIT_STREAM_BYTES unsent,
 * or if the ring has dropped its next event. A client that reconnects with an id that the ring no longer has gets a
 * `reset` event.
 *
 * Events from the log have ids, and a subscriber gets each at most once. Local events (a refused acquire, an admin
 * request, a change of leader) have no id, and reach only live subscribers. */
#ifndef BATON_EVENTS_SUBSCRIBERS_H
#define BATON_EVENTS_SUBSCRIBERS_H

#include <stddef.h>
#include <stdint.h>

#include "api/api.h"
#include "auth/tokens.h"
#include "base/loop.h"
#include "core/lock_table.h"
#include "http/http.h"

#define EVENT_COMMENT_MS 15000u /* the interval of keep-alive comments */
#define EVENT_KINDS      (EVENT_HALT + 1)

struct subscribers;

struct subscribers_options {
    const struct loop *loop;
    uint64_t (*applied_index)(void *arg); /* returns the log index that the lock table has applied */
    void *arg;
};

struct subscribers *subscribers_open(const struct subscribers_options *options); /* never NULL */
void subscribers_close(struct subscribers *subscribers);                         /* all streams must be closed */

/* ---- publishing ---- */

/* Copies the event into the ring. This is called while the replica applies the log, so rendering and sending are left
 * for later. */
void subscribers_record(struct subscribers *subscribers, const struct event *event);
/* Empties the ring, and sends `reset` to every subscriber to tell it that it has missed events. Call this when a
 * snapshot has replaced the lock table, because the log entries that the snapshot covers produce no events. */
void subscribers_skip(struct subscribers *subscribers);
/* Publishes an acquire that this node has refused. The event is dropped if too many local events are queued. */
void subscribers_refused(struct subscribers *subscribers, const struct api_request *request,
                         const struct outcome *outcome);
/* Publishes an admin request that this node has served. The event is dropped if too many local events are queued. */
void subscribers_admin(struct subscribers *subscribers, const struct api_request *request,
                       const struct api_admin_call *call);
/* Publishes the leader if it or its term has changed. `leader` is NULL if none is known. The event is dropped if the
 * queue of local events is full. */
void subscribers_leader(struct subscribers *subscribers, const char *leader, uint64_t term);

/* ---- subscribing ---- */

struct subscriber_begin {
    struct exchange *exchange; /* gets a streaming response with the following status and headers */
    unsigned status;
    const struct http_header *headers;
    size_t n_headers;
    const struct api_events *wanted; /* copied */
    struct token *token; /* limits the events to its prefixes; referenced until the stream closes; may be NULL */
    uint64_t generation; /* the first part of each event id; the same for all subscribers */
};
/* Starts a stream. The client gets a comment line, then past events, and then new events. If the client has sent the id
 * of its last event, it gets the events after that id, or `reset` if the ring may lack some of them. Otherwise the
 * stream starts up to `wanted->recent` events before the end of the ring. The caller must ensure that there are fewer
 * than LIMIT_EVENT_READERS subscribers. */
void subscribers_add(struct subscribers *subscribers, const struct subscriber_begin *begin);
/* Ends every stream after its unsent data. */
void subscribers_end(struct subscribers *subscribers);
/* Ends the streams that were opened without an API token, or whose token has expired or is not in the current tokens
 * file. Call this when the set of tokens changes. */
void subscribers_end_strangers(struct subscribers *subscribers);

/* ---- statistics ---- */

size_t subscribers_count(const struct subscribers *subscribers);
/* The number of events of this kind that were recorded since this process started. */
uint64_t subscribers_events(const struct subscribers *subscribers, enum event_kind kind);

#endif
