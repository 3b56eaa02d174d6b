/* firing_log: warnings about missed and failed firings, and about hosts that disagree with a timetable.
 *
 * All timetables may be missed in the same minute, so the warnings of a minute are limited, and one line counts the rest. */
#ifndef BATON_SERVICE_FIRING_LOG_H
#define BATON_SERVICE_FIRING_LOG_H

#include <stdint.h>

#include "base/log.h"
#include "core/model/event.h"

/* Zero-initialised it is empty. */
struct firing_log {
    uint64_t began_ms; /* the current minute, on the monotonic clock */
    uint64_t warnings; /* in it, logged or not; 0: no minute has begun */
};

bool firing_log_wants(const struct event *event);
/* Only for an event that it wants. */
void firing_log_event(struct firing_log *state, const struct log *log, const struct event *event, uint64_t now_ms);
/* Ends the minute if it is over. Call it often. */
void firing_log_flush(struct firing_log *state, const struct log *log, uint64_t now_ms);

#endif
