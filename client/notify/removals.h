/* removals: turns the notes `job_removed` into subjects for the notifier's messages (observation.h). Such a note is an
 * entry of GET /status about jobs that were removed from all hosts, and is listed for a week. The notifier's record
 * keeps the time up to which removals have been processed (`removed_ms`), so that a note is not reported again.
 * Pure. */
#ifndef BATON_NOTIFY_REMOVALS_H
#define BATON_NOTIFY_REMOVALS_H

#include "notify/record.h"

/* Adds a subject for each removed job in `notes`, the notes of GET /status, unless its removal has already been
 * reported. Call it after reading the rest of the observation, because these subjects replace any others that it has
 * for the same jobs. */
void removals_observe(struct observation *observation, const struct record *record, const json_t *notes);

#endif
