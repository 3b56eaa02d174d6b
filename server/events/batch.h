/* batch: a batch holds the text of several events, rendered once for all subscribers. A filter selects the events that
 * one subscriber gets.
 *
 * ring.h defines the ring and an event's place in it, and subscribers.h defines local events. */
#ifndef BATON_EVENTS_BATCH_H
#define BATON_EVENTS_BATCH_H

#include <stddef.h>
#include <stdint.h>

#include "api/api.h"
#include "base/check.h"
#include "base/limits.h"
#include "base/slice.h"
#include "core/lock_table.h"
#include "core/model/permit.h"
#include "http/http.h"

/* The properties of an event that filters test. */
struct event_topic {
    struct slice name;   /* the schedule, group or freeze scope; absent: filters by name don't apply */
    bool is_of_schedule; /* `name` is a schedule id, or a freeze's scope, which may be one */
    uint32_t type;       /* the event's API_EVENT_BIT; 0: filters by type don't apply */
    bool is_of_cluster;  /* visible only with a permit that covers everything */
    size_t job_len;      /* the length of JOB, if `name` is a participant's JOB@HOST; otherwise 0 */
};
struct event_topic event_topic(const struct event *event); /* the result's `name` borrows from `event` */

/* The events that one subscriber gets. */
struct event_filter {
    uint32_t types;              /* a set of API_EVENT_BIT */
    const struct permit *permit; /* hides names outside its prefixes; must outlive the filter */
    struct slice schedule;       /* only this schedule and its participants; absent: any */
    struct slice prefix;         /* only names with this prefix; absent: any */
    uint8_t schedule_bytes[LIMIT_NAME_BYTES];
    uint8_t prefix_bytes[LIMIT_NAME_BYTES];
};
/* Initializes `filter`, which then points into itself and must not be moved. The names in `wanted` are copied, but
 * `permit` is only referenced. A NULL `permit` covers everything. */
void event_filter_set(struct event_filter *filter, const struct api_events *wanted, const struct permit *permit);
bool event_filter_wants(const struct event_filter *filter, const struct event_topic *topic);

#define EVENT_BATCH_PIECES 1024u
#define EVENT_PLACE_NONE   UINT64_MAX /* the place of a local event, which is not in the ring */

/* One event in a batch. */
struct event_piece {
    uint64_t place; /* the event's place in the ring, or EVENT_PLACE_NONE */
    size_t begin;   /* offsets of the event in the batch's `text` */
    size_t end;
    size_t name; /* the offset of the topic's name in the batch's `names` */
    uint32_t type;
    uint16_t name_len;
    uint16_t job_len;
    bool has_name;
    bool is_of_schedule;
    bool is_of_cluster;
};
/* The rendered text of several events, with one piece for each event. A batch holds no pointer into the ring, so it can
 * be sent over several iterations of the event loop. A zeroed batch is empty. */
struct event_batch {
    struct buffer text;
    struct buffer names;
    struct event_piece pieces[EVENT_BATCH_PIECES];
    size_t n;
};
void event_batch_close(struct event_batch *batch);
void event_batch_clear(struct event_batch *batch); /* keeps the memory */
/* Adds a piece for the bytes that the caller has appended to `batch->text` since the previous piece. The batch must
 * have room for another piece. */
void event_batch_add(struct event_batch *batch, const struct event_topic *topic, uint64_t place);
/* Appends all pieces of `other`. The batch must have room for them. */
void event_batch_append(struct event_batch *batch, const struct event_batch *other);
/* Writes to `exchange` the events that pass `filter` and whose place is at least `place`. Local events have no place,
 * so only `filter` applies to them. Adjacent events go out in a single write. Returns false if the stream was cut or
 * has ended. */
bool event_batch_write(const struct event_batch *batch, const struct event_filter *filter, uint64_t place,
                       struct exchange *exchange) MUST_CHECK;

#endif
