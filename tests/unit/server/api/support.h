/* support: helpers that run one request through api_parse and check the result. */
#ifndef BATON_TESTS_API_SUPPORT_H
#define BATON_TESTS_API_SUPPORT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "api/api.h"
#include "base/limits.h"

struct parsed {
    struct arena arena;
    struct api_request request;
    struct api_answer answer;
    bool ok;
};

void parsed_input(struct parsed *parsed, const struct api_input *input);
/* Parses a request. `line` is like "POST /locks/a", `query` like "name=value&name" (not percent-decoded), and `body`
 * may be NULL. */
void parsed_request(struct parsed *parsed, const char *line, const char *query, const char *body);
void parsed_close(struct parsed *parsed);

/* Asserts that the response is a complete problem document with this code, and that it names `field` unless that is
 * NULL. */
void assert_problem(const struct api_answer *answer, unsigned status, const char *code, const char *field);

/* Parse one request, and assert that it is rejected or accepted. */
void assert_refused(const char *line, const char *query, const char *body, unsigned status, const char *code,
                    const char *field);
void assert_taken(const char *line, const char *query, const char *body);

/* The requests that have a body. */
#define ACQUIRE     "POST /locks/a"
#define RENEW       "POST /locks/a/renew"
#define RENEW_BATCH "POST /renew"
#define REVOKE      "POST /locks/a/revoke"
#define PUT         "PUT /schedules/a"
#define PUT_GROUP   "PUT /groups/a"
#define PUT_FREEZE  "PUT /freezes/a"
#define ADD_MEMBER  "POST /cluster/members"

/* Writes a body for `line` with its required fields, and with `field` set to `json` unless `field` is NULL. */
void body_with(char *body, size_t size, const char *line, const char *field, const char *json);
/* Assert that such a body is rejected with invalid_field for that field, or that it is accepted. */
void assert_value_refused(const char *line, const char *field, const char *json);
void assert_value_taken(const char *line, const char *field, const char *json);

/* line_of writes a request line for a route, such as "GET /locks/a". body_of returns its minimal body, or NULL if it
 * has none. */
void line_of(char *line, size_t size, const struct api_route_row *row);
/* Whether the route belongs to the FleetLock protocol, which test_fleetlock.c covers. */
bool row_is_fleetlock(const struct api_route_row *row);
const char *body_of(char *body, size_t size, const struct api_route_row *row);

/* xorshift64: a reproducible pseudo-random sequence. */
uint64_t random_next(uint64_t *seed);

void assert_slice(struct slice slice, const char *text); /* NULL: absent */

#endif
