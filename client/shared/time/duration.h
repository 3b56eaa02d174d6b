/* duration: "90s", "10m", "4h", "1h30m", "250ms", "7d" as milliseconds, and back.
 *
 * Pure: knows no clock. Used wherever the client takes a duration from a person. */
#ifndef BATON_SHARED_TIME_DURATION_H
#define BATON_SHARED_TIME_DURATION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* For a message about a text that is no duration. */
#define DURATION_FORMS "90s, 10m, 1h30m, 2d or 1w"

/* Units are w, d, h, m or min, s and ms, each at most once and the larger one first. False: it isn't a duration, or is longer than
 * 2^53 - 1 ms. A number without a unit is refused, but for "0". *ms is left alone then. */
bool duration_parse(const char *text, uint64_t *ms);

/* Exact, and such that duration_parse gives the same again. Begins with the largest unit up to d of which there are two or more, or
 * that says it all: "1m", "90s", "2m30s", "36h". At most 32 bytes with the zero. Returns `text`. */
const char *duration_format(uint64_t ms, char *text, size_t size);

/* The same for a message. It lives until the end of the caller's block. */
#define DURATION_TEXT(ms_) duration_format(ms_, (char[32]){0}, 32)

/* Without what nobody wants to read in a table: rounded down to seconds from 2 s on, to minutes from an hour
 * on, to hours from a day on. */
uint64_t duration_coarse(uint64_t ms);

#endif
