/* request: the steps of api_parse, which are spread over several files. A step that rejects the request renders the
 * error response into `answer`. */
#ifndef BATON_API_REQUEST_H
#define BATON_API_REQUEST_H

#include <jansson.h>

#include "api/api.h"
#include "api/text/names.h"

/* ---- event.c ---- */

/* Fills the last id from the header (absent: none). What can't be read is no problem: such a reader gets `reset`. */
void parse_last_event_id(struct slice header, struct api_events *events);
extern const char *const event_type_names[API_EVENT_TYPES]; /* NULL: there is no such type */

/* ---- query.c ---- */

/* Fills `request` from the parameters; `row` says which of them its route takes. */
bool query_parse(const struct api_input *input, const struct api_route_row *row, struct api_request *request,
                 struct api_answer *answer) MUST_CHECK;

/* ---- origin.c ---- */

bool parse_origin(const struct api_input *input, struct arena *arena, struct origin *origin, struct api_answer *answer)
    MUST_CHECK;

/* ---- load.c ---- */

/* The object that the body is, or NULL and a problem. It lives in `tree`, an arena without a limit, of which it takes some
 * megabytes at most (`max_values`); it is only read, and never given to json_decref. `array` is the field, if any, that is an array of objects with
 * fields of their own, which problems then name (NULL: none is). No other thread may use jansson meanwhile. */
json_t *body_load(struct slice body, const char *array, unsigned max_values, struct arena *tree,
                  struct api_answer *answer) MUST_CHECK;

/* ---- renewals.c ---- */

/* Fills `batch` from a valid body in the usual form. False says nothing about the body: parse it with body_load. */
bool renewals_scan(struct slice body, struct arena *arena, struct renew_batch_command *batch) MUST_CHECK;

/* ---- form.c ---- */

/* Whether the body is a form. curl -d calls every body a form, so the Content-Type alone doesn't tell. */
bool form_is_sent(const struct api_input *input, enum api_route route);
/* Fills request->command from such a body. */
bool form_parse(struct slice body, struct arena *arena, struct api_request *request, struct api_answer *answer)
    MUST_CHECK;

/* ---- body.c ---- */

/* Fills request->command from the body, which routes without fields must not have. */
bool body_parse(const struct api_input *input, struct arena *arena, struct api_request *request,
                struct api_answer *answer) MUST_CHECK;

/* An instant after 1970, with an offset and without a fraction of a second, as Unix time. */
bool whole_instant_parse(struct slice text, int64_t *at_s);

#endif
