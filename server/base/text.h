/* text: validates UTF-8, and removes what editors and shells add to a file or value: byte order marks, line endings and
 * blanks. */
#ifndef BATON_BASE_TEXT_H
#define BATON_BASE_TEXT_H

#include "base/slice.h"

#define TEXT_BOM "\xef\xbb\xbf"

/* Returns `text` without a leading UTF-8 byte order mark. */
struct slice text_skip_bom(struct slice text);

/* Returns `text` without leading and trailing spaces, tabs, CRs and LFs. */
struct slice text_trim(struct slice text);

/* Returns the length in bytes of the UTF-8 character at `p`, where `left` > 0 bytes remain. Returns 0 if the sequence
 * is malformed, truncated or overlong, or encodes a surrogate or a value above U+10FFFF. */
size_t text_measure_utf8(const uint8_t *p, size_t left);

/* Whether `text` is valid UTF-8, in which NUL is a character. Log entries and snapshots are validated with this
 * function, so its result for a text must never change. */
bool text_is_utf8(struct slice text);

#endif
