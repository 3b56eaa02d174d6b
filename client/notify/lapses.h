/* lapses: follows GET /events on a thread, to find the deletions that no list of the service shows afterwards:
 * - Jobs that the service deletes as unused.
 * - Hosts that are retired from their rolling jobs.
 *
 * Jobs that are removed from all hosts need no event, because the service has notes for them (removals.h). */
#ifndef BATON_NOTIFY_LAPSES_H
#define BATON_NOTIFY_LAPSES_H

#include "baton.h"
#include "notify/observation.h"

struct lapses;

/* Starts the thread, which collects the deletions after `since_ms`, as far back as the service retains its events.
 * `prefix` may be NULL. */
struct lapses *lapses_open(const struct baton *client, const char *prefix, int64_t since_ms);

/* Adds the deletions collected since the last call to the observation (observation.h), as subjects in STATE_GONE. */
void lapses_drain(struct lapses *lapses, struct observation *observation);

/* Stops the thread and frees `lapses`, which may be NULL. */
void lapses_close(struct lapses *lapses);

#endif
