/* names: validates ids and other names in requests, and percent-decodes them. */
#ifndef BATON_API_TEXT_NAMES_H
#define BATON_API_TEXT_NAMES_H

#include "base/limits.h"
#include "base/names.h"
#include "base/slice.h"

#define NAME_FORM "1 to 256 bytes of A-Z a-z 0-9 . _ : @ ~ -, and begins with a letter or a digit."
static_assert(LIMIT_NAME_BYTES == 256, "as it is said there");

/* A schedule id is 1 to LIMIT_NAME_BYTES bytes of A-Z a-z 0-9 . _ : @ ~ -, and begins with a letter or a digit. */
bool schedule_id_is_valid(struct slice name);
/* A freeze's scope is "*", a schedule id, or a prefix of an id followed by '*'. */
bool scope_is_valid(struct slice scope);
/* A prefix is 0 to LIMIT_NAME_BYTES of the characters that a schedule id allows. */
bool prefix_is_valid(struct slice prefix);
/* A host's name, like a holder, is 1 to LIMIT_NAME_BYTES bytes of printable ASCII without spaces. */
bool host_is_valid(struct slice name);
/* Parses a decimal integer from 1 to `max`, written without a sign or leading zeros. */
bool number_parse(struct slice text, uint64_t max, uint64_t *number) MUST_CHECK;
/* Decodes exactly 2 * `size` lower-case hexadecimal digits into `bytes`. */
bool hexadecimal_parse(struct slice text, uint8_t *bytes, size_t size) MUST_CHECK;
/* Decodes %XX escapes. The result may contain any bytes. It is allocated in `arena`, or is `encoded` itself if that has
 * no escapes. Returns false for an invalid escape, or if the arena is full. */
bool percent_decode(struct slice encoded, struct arena *arena, struct slice *decoded) MUST_CHECK;

#endif
