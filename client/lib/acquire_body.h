/* acquire_body: a request and its timetable as JSON. Not installed. */
#ifndef BATON_LIB_ACQUIRE_BODY_H
#define BATON_LIB_ACQUIRE_BODY_H

#include <jansson.h>

#include "baton.h"

/* A bit of baton_request.flags for baton's own programs: the field `skip_overlap`. */
enum { ACQUIRE_SKIP_OVERLAP = 1 << 30 };

/* To be decref'd. NULL: the request is invalid, and `result` says why. */
json_t *acquire_body_make(const char *holder, const struct baton_request *request, struct baton_result *result);

/* To be decref'd. NULL: no memory, or a text isn't UTF-8. */
json_t *acquire_body_constraints(const struct baton_constraints *constraints);

/* Whether it has fields of feature version 5 or later that must never be dropped. */
bool acquire_body_is_restricted(const json_t *body);

/* Whether the expression in an acquire or a declaration needs feature version 7. */
bool acquire_body_needs_calendar(const json_t *body);

/* Whether its constraints need feature version 6. */
bool acquire_body_needs_rounds(const json_t *body);

/* Removes `"constraints": {}`, which 0.4.0 doesn't know. False: the body has no such field. */
bool acquire_body_drop_empty_constraints(json_t *body);

/* Removes the fields that 0.3.0 doesn't know. False: there were none. */
bool acquire_body_downgrade(json_t *body);

/* `holder` is for a declaration of its own; NULL within an acquire. To be decref'd. NULL: no memory, or a text isn't UTF-8. */
json_t *acquire_body_timetable(const struct baton_timetable *timetable, const char *holder);

#endif
