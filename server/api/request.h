/* request: the steps of api_parse, which are spread over several files. A step that rejects the request renders the
 * error response into `answer`. */
#ifndef BATON_API_REQUEST_H
#define BATON_API_REQUEST_H

#include <jansson.h>

#include "api/api.h"
#include "api/text/names.h"

/* ---- event.c ---- */

/* Parses the header Last-Event-ID, which may be absent. A malformed id is no error: the client gets a `reset` event. */
void parse_last_event_id(struct slice header, struct api_events *events);
extern const char *const event_type_names[API_EVENT_TYPES]; /* NULL: there is no such type */

/* ---- query.c ---- */

/* Fills `request` from the query parameters. `row` lists those that the route accepts. */
bool query_parse(const struct api_input *input, const struct api_route_row *row, struct api_request *request,
                 struct api_answer *answer) MUST_CHECK;

/* ---- origin.c ---- */

bool parse_origin(const struct api_input *input, struct arena *arena, struct origin *origin, struct api_answer *answer)
    MUST_CHECK;

/* ---- load.c ---- */

/* Parses the body as a JSON object, or renders a problem and returns NULL. The result is allocated in `tree`, an arena
 * without a limit, in which `max_values` bounds it to a few megabytes. It is read-only: never pass it to json_decref.
 * `array` (may be NULL) names the field that has nested fields; if it is an array, a problem names the item. No other
 * thread may use jansson meanwhile. */
json_t *body_load(struct slice body, const char *array, unsigned max_values, struct arena *tree,
                  struct api_answer *answer) MUST_CHECK;

/* ---- renewals.c ---- */

/* A fast path for a valid body in the usual form. If it returns false, parse the body with body_load. */
bool renewals_scan(struct slice body, struct arena *arena, struct renew_batch_command *batch) MUST_CHECK;

/* ---- form.c ---- */

/* Whether the body is a multipart form, as curl -F sends it. No route accepts one. */
bool form_is_multipart(const struct api_input *input, enum api_route route);
/* Whether the body is a form. The Content-Type alone doesn't tell, because curl -d also labels JSON as a form. */
bool form_is_sent(const struct api_input *input, enum api_route route);
/* Fills request->command from such a body. */
bool form_parse(struct slice body, struct arena *arena, struct api_request *request, struct api_answer *answer)
    MUST_CHECK;

/* ---- body.c ---- */

/* Fills request->command from the body. Rejects a body on a route that has no fields. */
bool body_parse(const struct api_input *input, struct arena *arena, struct api_request *request,
                struct api_answer *answer) MUST_CHECK;

/* Converts an instant to Unix time. It must be after the epoch, have a UTC offset, and be a whole second. */
bool whole_instant_parse(struct slice text, int64_t *at_s);

#endif
