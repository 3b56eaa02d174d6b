/* occurrence: expands the keywords of --occurrence, such as @hour, and detects values that would make a job run less
 * often than its author intended. In all functions, `wanted` is the option's value.
 *
 * The service normally lets each occurrence run only once. */
#ifndef BATON_RUN_OCCURRENCE_OCCURRENCE_H
#define BATON_RUN_OCCURRENCE_OCCURRENCE_H

#include <jansson.h>

#include "base/clock.h"

enum { OCCURRENCE_WARNING_BYTES = 512 };

/* Returns the occurrence that `wanted` stands for. For "@minute", "@hour" and "@day", writes the start of the current
 * period in UTC to `text`, and returns `text`. Returns `wanted` itself if it is "@firing", NULL, or has no leading "@".
 * Returns NULL for an unknown keyword. */
const char *occurrence_expand(const char *wanted, char text[CLOCK_TEXT_BYTES]);
uint64_t occurrence_period_ms(const char *wanted); /* 0 unless `wanted` is "@minute", "@hour" or "@day" */

/* `problem` is the body of a refused acquire. If the refusal is that the occurrence has already run, and `holder`
 * itself made that run, returns how long ago the run started. Otherwise returns 0. */
uint64_t occurrence_own_run_age_ms(const json_t *problem, const char *holder);

/* Call this after an acquire was refused because the same holder ran the occurrence `age_ms` ago. Returns true and
 * fills `warning` if that run was probably an earlier firing that got the same name, as when an hourly job uses
 * "@day". */
bool occurrence_is_too_coarse(const char *wanted, uint64_t age_ms, char warning[OCCURRENCE_WARNING_BYTES]);

#endif
