/* subscribers: who listens to GET /events at this node, and what they get.
 *
 * Owns the ring of what happened. A reader has a place in it. Those that have caught up are live: what a turn of the loop
 * brings is rendered once for all of them. The others catch up, a portion at a time, as fast as they take it. A live reader
 * that leaves LIMIT_STREAM_BYTES unread is cut by http; one that is still catching up, and whose next event is dropped from the
 * ring, is closed: it comes back with its last id, and is told to begin anew.
 *
 * Every event of the log has its id, and a reader gets each at most once. A refused acquire and another leader have none,
 * and are told to live readers only. */
#ifndef BATON_EVENTS_SUBSCRIBERS_H
#define BATON_EVENTS_SUBSCRIBERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/api.h"
#include "auth/tokens.h"
#include "base/loop.h"
#include "core/lock_table.h"
#include "http/http.h"

#define EVENT_COMMENT_MS 15000u /* how often a reader hears that the stream is alive */
#define EVENT_KINDS      (EVENT_HALT + 1)

struct subscribers;

struct subscribers_options {
    const struct loop *loop;
    uint64_t (*applied_index)(void *arg); /* of the table */
    void *arg;
};

struct subscribers *subscribers_open(const struct subscribers_options *options); /* never NULL */
void subscribers_close(struct subscribers *subscribers);                         /* all streams must be closed */

/* ---- what happened ---- */

/* Inside apply: only keeps a copy. */
void subscribers_record(struct subscribers *subscribers, const struct event *event);
/* The table is another one, and what lies between isn't known: every reader is told so. */
void subscribers_skip(struct subscribers *subscribers);
/* An acquire was refused here. Past the bound of a turn it is left out. */
void subscribers_refused(struct subscribers *subscribers, const struct api_request *request,
                         const struct outcome *outcome);
/* An admin's call was answered here; left out likewise. */
void subscribers_admin(struct subscribers *subscribers, const struct api_request *request,
                       const struct api_admin_call *call);
/* Who leads; told when it isn't who led before. `leader` NULL: nobody is known. */
void subscribers_leader(struct subscribers *subscribers, const char *leader, uint64_t term);

/* ---- who listens ---- */

struct subscriber_begin {
    struct exchange *exchange; /* is answered with a stream that begins so: */
    unsigned status;
    const struct http_header *headers;
    size_t n_headers;
    const struct api_events *wanted; /* copied */
    struct token *token; /* is used until the stream is over; it is told only what this covers; may be NULL */
    uint64_t generation; /* of the ids; the same for all readers */
};
/* A comment at once; then what was missed since the last id (or `reset`, when that is gone), and then what comes. There
 * must be fewer than LIMIT_EVENT_READERS. */
void subscribers_add(struct subscribers *subscribers, const struct subscriber_begin *begin);
/* Ends every stream: what is unsent is still sent. */
void subscribers_end(struct subscribers *subscribers);
/* … of those whose token doesn't count any more, or who have none. */
void subscribers_end_strangers(struct subscribers *subscribers);

/* ---- figures ---- */

size_t subscribers_count(const struct subscribers *subscribers);
/* Of the log's events, those of this kind that happened here since the start. */
uint64_t subscribers_events(const struct subscribers *subscribers, enum event_kind kind);

#endif
