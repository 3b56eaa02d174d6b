/* result: fills the caller's `struct baton_result`, and has helpers for JSON responses and names. A "problem" is the
 * JSON body of an error response. Private to libbaton. */
#ifndef BATON_LIB_RESULT_H
#define BATON_LIB_RESULT_H

#include <jansson.h>
#include <stdbool.h>

#include "baton.h"

/* Bits of baton_result.facts that baton.h does not declare. */
#define RESULT_AWAITS_UPGRADE (1ull << 63) /* the request needs a feature that not all nodes support yet */
/* These bits say which field of a request, or which option of a client, is missing or invalid. */
#define RESULT_BAD_TTL        (1ull << 62)
#define RESULT_BAD_HOLDER     (1ull << 61)
#define RESULT_BAD_TOKEN_FILE (1ull << 60)
#define RESULT_BAD_CA_FILE    (1ull << 59)

/* Sets the status and the text, and clears the other fields. `result` may be NULL. Returns `status`. */
enum baton_status result_set(struct baton_result *result, enum baton_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Sets a bit in `facts`. Call it after result_set, which clears them. `result` may be NULL. */
void result_add_fact(struct baton_result *result, uint64_t fact);

/* Fills `result` from an error response. Returns BATON_HELD for "lock_held" with a valid holder, and otherwise
 * BATON_REFUSED. */
enum baton_status result_set_problem(struct baton_result *result, int http_status, const json_t *problem);

/* Returns the `code` of an error response, or NULL if `answer` has no valid one. The string is valid as long as
 * `answer`. */
const char *result_code(const json_t *answer);

/* Whether an error response says that the request needs a newer feature version than the cluster has. */
bool result_problem_awaits_upgrade(const json_t *problem);

/* Returns the string in the field `key`, or "" if there is none. */
const char *result_string(const json_t *object, const char *key);

/* Returns `text`, or NULL if it is empty. Useful for an optional field, which NULL leaves out. */
const char *result_nonempty(const char *text);

/* Whether the field `key` is a string equal to `text`. False if `text` is NULL. */
bool result_has_string(const json_t *object, const char *key, const char *text);

/* Reads the field `key` if it is an integer from 0 to 2^53. Otherwise sets `*number` to 0 and returns false. */
bool result_number(const json_t *object, const char *key, uint64_t *number);

/* Returns the entry in a lock's `holders` that has the fencing token `token`, or NULL. */
const json_t *result_find_holder(const json_t *lock, uint64_t token);

/* Copies untrusted text so that it is safe for a log or a terminal. Control characters become spaces, and a text that
 * doesn't fit is cut between two UTF-8 characters. */
void result_clean(char *to, size_t size, const char *text);

/* Makes `text` valid UTF-8, as JSON requires. If it is invalid, every non-ASCII byte is replaced with '?'. */
void result_make_utf8(char *text);

/* Whether `name` has 1 to `most` bytes of printable ASCII without spaces, as a holder and an idempotency key must. */
bool name_is_printable(const char *name, size_t most);
bool name_is_schedule(const char *name);

/* Writes JOB@HOLDER, the schedule id of one host of a rolling job. Returns false if that is not a valid id; `result`
 * then says why. */
bool name_participant(const char *job, const char *holder, char id[BATON_NAME_MAX + 1], struct baton_result *result);

/* Whether `name` has an ASCII control character. In a path, that is more likely a stray line end or escape sequence
 * than part of a file name. */
bool name_has_control(const char *name);

#endif
