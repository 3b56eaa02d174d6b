/* duration: "90s", "10m", "4h", "1h30m", "250ms", "7d" as milliseconds, and back.
 *
 * Pure: knows no clock. Used wherever the client takes a duration from a person. */
#ifndef BATON_SHARED_TIME_DURATION_H
#define BATON_SHARED_TIME_DURATION_H

#include <stddef.h>
#include <stdint.h>

/* Examples for the error message about an invalid duration. */
#define DURATION_FORMS "90s, 10m, 1h30m, 2d or 1w"

/* Parses a duration such as "1h30m". The units are w, d, h, m or min, s and ms. Each may occur once, and larger units
 * come first. Only "0" needs no unit. Returns false and leaves `*ms` unchanged if the text is invalid or the duration
 * exceeds 2^53 - 1 ms. */
bool duration_parse(const char *text, uint64_t *ms);

/* Formats a duration exactly, so that `duration_parse` gives the same value again. The text begins with the largest
 * unit, up to d, that fits at least twice or equals the whole duration: "1m", "90s", "2m30s", "36h". It needs at most
 * 32 bytes, including the terminating zero. Returns `text`. */
const char *duration_format(uint64_t ms, char *text, size_t size);

/* Formats a duration into a temporary buffer, which lives until the end of the caller's block. */
#define DURATION_TEXT(ms_) duration_format(ms_, (char[32]){0}, 32)

/* Rounds a duration down for display in a table: to seconds if it is at least 2 s, to minutes if it is at least an
 * hour, and to hours if it is at least a day. */
uint64_t duration_coarse(uint64_t ms);

#endif
