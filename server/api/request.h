/* request: the steps of api_parse, which are spread over several files. A step that rejects the request renders the
 * error response into `answer`. */
#ifndef BATON_API_REQUEST_H
#define BATON_API_REQUEST_H

#include <jansson.h>

#include "api/api.h"
#include "api/text/names.h"

/* ---- event.c ---- */

/* Parses the Last-Event-ID header, which may be absent. A malformed id doesn't fail the request: the client gets a
 * `reset` event instead, which tells it that it may have missed events. */
void parse_last_event_id(struct slice header, struct api_events *events);
extern const char *const event_type_names[API_EVENT_TYPES]; /* NULL for a number that is no event type */

/* Ends the error for an acquire whose fields are not in its body. */
#define ACQUIRE_BODY_ADVICE "An acquire has its fields in the body, as a form or JSON: with curl, send -d ttl=1h."

/* ---- query.c ---- */

/* Fills `request` from the query parameters. `row` lists those that the route accepts. */
bool query_parse(const struct api_input *input, const struct api_route_row *row, struct api_request *request,
                 struct api_answer *answer) MUST_CHECK;

/* ---- origin.c ---- */

bool parse_origin(const struct api_input *input, struct arena *arena, struct origin *origin, struct api_answer *answer)
    MUST_CHECK;

/* ---- load.c ---- */

/* Parses the body as a JSON object, or renders an error response and returns NULL.
 *
 * The result is allocated in `tree`, which must be an arena without a limit. A body with more than `max_values` values
 * is rejected, which bounds the result to a few megabytes. The result is read-only: never pass it to json_decref.
 *
 * `array` (may be NULL) names the field that has nested fields. If that field is an array, an error inside it is
 * reported with the item's index. No other thread may use jansson during the call. */
json_t *body_load(struct slice body, const char *array, unsigned max_values, struct arena *tree,
                  struct api_answer *answer) MUST_CHECK;

/* ---- renewals.c ---- */

/* Parses the body of POST /renew without jansson, as a fast path for a valid body in the usual format. If this returns
 * false, the caller must parse the body with body_load. */
bool renewals_scan(struct slice body, struct arena *arena, struct renew_batch_command *batch) MUST_CHECK;

/* ---- form.c ---- */

/* Whether a route that accepts URL-encoded forms was sent a multipart form instead, as curl -F does. No route accepts
 * multipart forms. */
bool form_is_multipart(const struct api_input *input, enum api_route route);
/* Whether the route accepts URL-encoded forms and the body is one. The Content-Type alone isn't enough to decide this,
 * because curl -d also labels JSON as a form. */
bool form_is_sent(const struct api_input *input, enum api_route route);
/* Fills request->command from a URL-encoded form. */
bool form_parse(struct slice body, struct arena *arena, struct api_request *request, struct api_answer *answer)
    MUST_CHECK;

/* ---- body.c ---- */

/* Fills request->command from the body. Rejects a body on a route that has no fields. */
bool body_parse(const struct api_input *input, struct arena *arena, struct api_request *request,
                struct api_answer *answer) MUST_CHECK;

/* Converts a timestamp to Unix time. Returns false unless the timestamp is after the epoch and before FIRING_NEVER_S,
 * has a UTC offset, and is a whole second. */
bool whole_instant_parse(struct slice text, int64_t *at_s);

#endif
