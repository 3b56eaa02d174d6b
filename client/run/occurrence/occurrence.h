/* occurrence: the words of --occurrence, and the mistakes that make a job run less often than it was meant to. */
#ifndef BATON_RUN_OCCURRENCE_OCCURRENCE_H
#define BATON_RUN_OCCURRENCE_OCCURRENCE_H

#include <jansson.h>

#include "base/clock.h"

enum { OCCURRENCE_WARNING_BYTES = 512 };

/* "@minute", "@hour" and "@day" as the start of the current one in UTC, written to `text`. "@firing", NULL and any text without
 * a leading "@" are themselves. NULL for any other word. */
const char *occurrence_expand(const char *wanted, char text[CLOCK_TEXT_BYTES]);

/* True: `wanted` looks like a word without its "@", or like a placeholder that nothing has filled in. */
bool occurrence_is_suspect(const char *wanted, char warning[OCCURRENCE_WARNING_BYTES]);

/* How long ago `holder` itself started the run for which `problem` refuses an occurrence; 0: it didn't. */
uint64_t occurrence_own_run_age_ms(const json_t *problem, const char *holder);

/* True: a run of this age, by the same holder, was probably another firing that got the same name. */
bool occurrence_is_too_coarse(const char *wanted, uint64_t age_ms, char warning[OCCURRENCE_WARNING_BYTES]);

#endif
