/* acquire_body: builds the JSON for an acquire, its constraints and its timetable. Not installed. */
#ifndef BATON_LIB_ACQUIRE_BODY_H
#define BATON_LIB_ACQUIRE_BODY_H

#include <jansson.h>

#include "baton.h"

/* A bit of `baton_request.flags` that only baton's own programs use. It sends `skip_overlap`, so that a firing that is
 * refused because an earlier run holds the lock is recorded as skipped, and not as a problem. */
enum { ACQUIRE_SKIP_OVERLAP = 1 << 30 };

/* Validates the request and returns its body, which the caller decrefs. Returns NULL if the request is invalid or
 * memory ran out; `result` then says why. */
json_t *acquire_body_make(const char *holder, const struct baton_request *request, struct baton_result *result);

/* Prepares an acquire for a repeat after its response was lost. That response may have been the refusal `stage_report`,
 * after which the service takes the next stage as a new report. Without a stage, the service asks for one if it needs
 * it. A decline keeps its stage, because a decline never gets that refusal. */
void acquire_body_drop_stage(json_t *body);

/* Returns the JSON of the constraints, which the caller decrefs. Returns NULL if out of memory, or if a string isn't
 * UTF-8. */
json_t *acquire_body_constraints(const struct baton_constraints *constraints);

/* Returns the JSON of the timetable, which the caller decrefs. Pass `holder` for a separate declaration request, and
 * NULL for a timetable inside an acquire. Returns NULL if out of memory, or if a string isn't UTF-8. */
json_t *acquire_body_timetable(const struct baton_timetable *timetable, const char *holder);

#endif
