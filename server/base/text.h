/* text: handles what editors and shells add to a file or value: byte order marks, line endings and blanks. */
#ifndef BATON_BASE_TEXT_H
#define BATON_BASE_TEXT_H

#include <stdbool.h>

#include "base/slice.h"

#define TEXT_BOM "\xef\xbb\xbf"

/* Returns `text` without a leading UTF-8 byte order mark. */
struct slice text_skip_bom(struct slice text);

/* Returns `text` without leading and trailing spaces, tabs, CRs and LFs. */
struct slice text_trim(struct slice text);

/* True when `text` begins with a UTF-16 byte order mark, or with two ASCII characters in UTF-16. */
bool text_is_utf16(struct slice text);

#endif
