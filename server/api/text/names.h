/* names: validates ids and other names in requests, and percent-decodes them. */
#ifndef BATON_API_TEXT_NAMES_H
#define BATON_API_TEXT_NAMES_H

#include "base/limits.h"
#include "base/names.h"
#include "base/slice.h"

#define NAME_FORM "1 to 256 bytes of A-Z a-z 0-9 . _ : @ ~ -, and begins with a letter or a digit."
_Static_assert(LIMIT_NAME_BYTES == 256, "as it is said there");

/* A schedule id is 1 to LIMIT_NAME_BYTES bytes of A-Z a-z 0-9 . _ : @ ~ -, and begins with a letter or a digit. */
bool schedule_id_is_valid(struct slice name);
/* The scope of a freeze is "*", a schedule id, or a prefix of an id followed by '*'. */
bool scope_is_valid(struct slice scope);
/* A prefix is 0 to LIMIT_NAME_BYTES of the characters that a schedule id allows. */
bool prefix_is_valid(struct slice prefix);
/* A host's name, like a holder, is 1 to LIMIT_NAME_BYTES bytes of printable ASCII without spaces. */
bool host_is_valid(struct slice name);
/* Decimal digits without a sign or leading zeros, 1 to `max`. */
bool number_parse(struct slice text, uint64_t max, uint64_t *number) MUST_CHECK;
/* Exactly 2 · size digits 0-9 a-f. */
bool hexadecimal_parse(struct slice text, uint8_t *bytes, size_t size) MUST_CHECK;
/* False for a bad escape, or when the arena is full. The result may hold any bytes. */
bool percent_decode(struct slice encoded, struct arena *arena, struct slice *decoded) MUST_CHECK;

#endif
