/* firing_log: logs warnings about missed and failed firings, halts, and hosts that disagree with a timetable.
 *
 * All jobs may miss a firing in the same minute, so the number of warnings a minute is limited, and one further line
 * counts the suppressed ones. The limit applies separately to each prefix of schedule ids, so that a flood from one
 * team's jobs does not hide the warnings of another team.
 *
 * A missed firing that was skipped or excused is not logged (firing_log_wants). */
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
    uint64_t warnings; /* the count in the current minute, including suppressed warnings */
};

/* The counts of the current minute. Initialize the struct with zeros. */
struct firing_log {
    uint64_t began_ms; /* the start of the current minute, on the monotonic clock */
    size_t n_prefixes; /* prefixes with warnings in this minute; 0: no minute has begun */
    /* Prefixes beyond the first LIMIT_WARNING_PREFIXES share the last element. */
    struct firing_log_prefix prefixes[LIMIT_WARNING_PREFIXES + 1];
};

bool firing_log_wants(const struct event *event);
/* Logs an event for which firing_log_wants is true, unless its prefix has reached the limit. The prefixes of the API
 * tokens in `tokens` determine which schedules share a limit; `tokens` may be NULL. */
void firing_log_event(struct firing_log *state, const struct log *log, const struct tokens *tokens,
                      const struct event *event, uint64_t now_ms);
/* If the current minute is over, logs how many warnings were suppressed in it, and resets the counts. Call this
 * often. */
void firing_log_flush(struct firing_log *state, const struct log *log, uint64_t now_ms);

#endif
