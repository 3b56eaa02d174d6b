/* duration_text: writes durations for messages. */
#ifndef BATON_BASE_DURATION_TEXT_H
#define BATON_BASE_DURATION_TEXT_H

#include "base/slice.h"

/* Appends a duration in at most two units, as in "1h30m". */
void append_duration(struct buffer *text, uint64_t ms);

#endif
