/* request: what the files share that make a request of an input. */
#ifndef BATON_API_REQUEST_H
#define BATON_API_REQUEST_H

#include <jansson.h>

#include "api/api.h"

/* ---- names.c ---- */

/* As a schedule id: 1 to LIMIT_NAME_BYTES of its alphabet, the first a letter or a digit. */
bool schedule_id_is_valid(struct slice name);
/* What a freeze may be for: "*", a schedule id, or the beginning of one and then '*'. */
bool scope_is_valid(struct slice scope);
/* As the beginning of one: 0 to LIMIT_NAME_BYTES of its alphabet. */
bool prefix_is_valid(struct slice prefix);
/* 1 to `max` bytes of printable ASCII without spaces. */
bool text_is_visible(struct slice text, size_t max);
/* Decimal digits without a sign or leading zeros, 1 to `max`. */
bool number_parse(struct slice text, uint64_t max, uint64_t *number) MUST_CHECK;
/* Exactly 2 · size digits 0-9 a-f. */
bool hexadecimal_parse(struct slice text, uint8_t *bytes, size_t size) MUST_CHECK;
/* False for a bad escape, or when the arena is full. The result may hold any bytes. */
bool percent_decode(struct slice encoded, struct arena *arena, struct slice *decoded) MUST_CHECK;

/* ---- event.c ---- */

/* Fills the last id from the header (absent: none). What can't be read is no problem: such a reader gets `reset`. */
void parse_last_event_id(struct slice header, struct api_events *events);
/* Fills the types from a list such as "missed,failed". */
bool parse_event_types(struct slice list, struct api_events *events, struct api_answer *answer) MUST_CHECK;

/* ---- query.c ---- */

/* Fills `request` from the parameters; `row` says which of them its route takes. */
bool query_parse(const struct api_input *input, const struct api_route_row *row, struct api_request *request,
                 struct api_answer *answer) MUST_CHECK;

/* ---- report.c: the query parameters of a release ---- */

bool parse_outcome(const struct api_pair *pair, struct api_request *request, struct api_answer *answer) MUST_CHECK;
bool parse_exit_code(const struct api_pair *pair, struct api_request *request, struct api_answer *answer) MUST_CHECK;
bool parse_message(const struct api_pair *pair, struct api_request *request, struct api_answer *answer) MUST_CHECK;
bool parse_reason(const struct api_pair *pair, struct api_request *request, struct api_answer *answer) MUST_CHECK;
/* Whether they go together. */
bool check_report(const struct release_command *release, struct api_answer *answer) MUST_CHECK;

/* ---- load.c ---- */

/* The object that the body is, or NULL and a problem. It lives in `tree`, an arena without a limit, of which it takes some
 * megabytes at most (`max_values`); it is only read, and never given to json_decref. `array` is the field, if any, that is an array of objects with
 * fields of their own, which problems then name (NULL: none is). No other thread may use jansson meanwhile. */
json_t *body_load(struct slice body, const char *array, unsigned max_values, struct arena *tree,
                  struct api_answer *answer) MUST_CHECK;

/* ---- whole_numbers.c ---- */

/* Replaces each real that is written as an exactly whole number by an integer, in the members of the object `root` and of
 * its member `array` or that one's items (NULL: none). `root` was loaded from `body`. */
void whole_numbers_to_integers(json_t *root, struct slice body, const char *array);

/* ---- renewals.c ---- */

/* Fills `batch` from a valid body in the usual form. False says nothing about the body: parse it with body_load. */
bool renewals_scan(struct slice body, struct arena *arena, struct renew_batch_command *batch) MUST_CHECK;

/* ---- body.c ---- */

/* Fills request->command from the body, which routes without fields must not have. */
bool body_parse(struct slice body, struct arena *arena, struct api_request *request, struct api_answer *answer)
    MUST_CHECK;

#endif
