/* result: what became of a call, in the caller's struct. Private to libbaton. */
#ifndef BATON_LIB_RESULT_H
#define BATON_LIB_RESULT_H

#include <jansson.h>
#include <stdbool.h>

#include "baton.h"

/* Bits of baton_result.facts that baton.h does not declare. */
#define RESULT_AWAITS_UPGRADE (1ull << 63) /* the request needs a feature version that the cluster lacks */
/* Which field of a request, or which option of a client, is missing or invalid. */
#define RESULT_BAD_TTL        (1ull << 62)
#define RESULT_BAD_HOLDER     (1ull << 61)
#define RESULT_BAD_TOKEN_FILE (1ull << 60)
#define RESULT_BAD_CA_FILE    (1ull << 59)

/* Sets status and text, and empties the rest. `result` may be NULL. Returns `status`. */
enum baton_status result_set(struct baton_result *result, enum baton_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* After result_set. `result` may be NULL. */
void result_add_fact(struct baton_result *result, uint64_t fact);

/* From a problem of the contract: BATON_HELD or BATON_REFUSED. */
enum baton_status result_set_problem(struct baton_result *result, int http_status, const json_t *problem);

/* The `code` of a problem; NULL when `answer` isn't one. Lives as long as `answer`. */
const char *result_code(const json_t *answer);

/* A field that is a string; else "". */
const char *result_string(const json_t *object, const char *key);

/* NULL for "", so that an optional field is left out. */
const char *result_nonempty(const char *text);

/* Whether a field is the string `text`. Never if that is NULL. */
bool result_has_string(const json_t *object, const char *key, const char *text);

/* A field that is a number from 0 to 2^53; else false, and 0. */
bool result_number(const json_t *object, const char *key, uint64_t *number);

/* The entry of a lock's `holders` that has `token`; NULL: none. */
const json_t *result_find_holder(const json_t *lock, uint64_t token);

/* Text from outside for a log or a terminal: no control characters, cut at a whole character. */
void result_clean(char *to, size_t size, const char *text);

/* Replaces the bytes beyond ASCII in a text that isn't UTF-8, which JSON requires. */
void result_make_utf8(char *text);

/* 1 to `most` bytes of printable ASCII without spaces: a holder, an occurrence, a key. */
bool name_is_printable(const char *name, size_t most);
bool name_is_schedule(const char *name);

/* Writes JOB@HOLDER, the schedule of one host of a rolling job. False: that is no valid ID, and `result` says why. */
bool name_participant(const char *job, const char *holder, char id[BATON_NAME_MAX + 1], struct baton_result *result);

/* In a path, a control character is a stray line end or escape sequence rather than part of a name. */
bool name_has_control(const char *name);

#endif
