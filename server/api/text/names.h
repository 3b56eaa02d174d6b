/* names: validates ids and other names in requests, and percent-decodes them. */
#ifndef BATON_API_TEXT_NAMES_H
#define BATON_API_TEXT_NAMES_H

#include "base/limits.h"
#include "base/names.h"
#include "base/slice.h"

#define NAME_FORM "1 to 256 bytes of A-Z a-z 0-9 . _ : @ ~ -, and begins with a letter or a digit."
_Static_assert(LIMIT_NAME_BYTES == 256, "as it is said there");

/* As a schedule id: 1 to LIMIT_NAME_BYTES of its alphabet, the first a letter or a digit. */
bool schedule_id_is_valid(struct slice name);
/* What a freeze may be for: "*", a schedule id, or the beginning of one and then '*'. */
bool scope_is_valid(struct slice scope);
/* As the beginning of one: 0 to LIMIT_NAME_BYTES of its alphabet. */
bool prefix_is_valid(struct slice prefix);
/* As a holder. */
bool host_is_valid(struct slice name);
/* Decimal digits without a sign or leading zeros, 1 to `max`. */
bool number_parse(struct slice text, uint64_t max, uint64_t *number) MUST_CHECK;
/* Exactly 2 · size digits 0-9 a-f. */
bool hexadecimal_parse(struct slice text, uint8_t *bytes, size_t size) MUST_CHECK;
/* False for a bad escape, or when the arena is full. The result may hold any bytes. */
bool percent_decode(struct slice encoded, struct arena *arena, struct slice *decoded) MUST_CHECK;

#endif
