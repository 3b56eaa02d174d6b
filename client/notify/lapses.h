/* lapses: the jobs that the service deletes as unused, and the hosts that leave their rolling jobs. Before feature version 7,
 * which has notes for removed jobs, the latter are replaced by the schedules that are removed together.
 * No list shows them afterwards, so a thread follows the events. */
#ifndef BATON_NOTIFY_LAPSES_H
#define BATON_NOTIFY_LAPSES_H

#include "baton.h"
#include "notify/observation.h"

struct lapses;

/* Collects the deletions after `since_ms`, as far as the service retains its events. `prefix` may be NULL. */
struct lapses *lapses_open(const struct baton *client, const char *prefix, int64_t since_ms);

/* Moves those that were collected into the observation. */
void lapses_drain(struct lapses *lapses, struct observation *observation);

/* NULL is allowed. */
void lapses_close(struct lapses *lapses);

#endif
