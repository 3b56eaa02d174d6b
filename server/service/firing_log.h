/* firing_log: warnings about missed and failed firings, halts, and hosts that disagree with a timetable.
 *
 * All timetables may be missed in the same minute, so the warnings of a minute are limited, and one line counts the rest. The
 * limit applies per prefix of the schedule id, so that one team's flood does not hide the warnings of another. */
#ifndef BATON_SERVICE_FIRING_LOG_H
#define BATON_SERVICE_FIRING_LOG_H

#include <stdint.h>

#include "auth/tokens.h"
#include "base/limits.h"
#include "base/log.h"
#include "core/model/event.h"

struct firing_log_prefix {
    uint8_t text[LIMIT_NAME_BYTES];
    size_t len;
    uint64_t warnings; /* logged or not */
};

/* Zero-initialised it is empty. */
struct firing_log {
    uint64_t began_ms;                                             /* the current minute, on the monotonic clock */
    size_t n_prefixes;                                             /* with warnings in it; 0: no minute has begun */
    struct firing_log_prefix prefixes[LIMIT_WARNING_PREFIXES + 1]; /* the last one stands for all further ones */
};

bool firing_log_wants(const struct event *event);
/* Only for an event that it wants. `tokens` may be NULL. */
void firing_log_event(struct firing_log *state, const struct log *log, const struct tokens *tokens,
                      const struct event *event, uint64_t now_ms);
/* Ends the minute if it is over. Call it often. */
void firing_log_flush(struct firing_log *state, const struct log *log, uint64_t now_ms);

#endif
