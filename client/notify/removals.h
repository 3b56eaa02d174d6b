/* removals: turns the notes `job_removed` into subjects. The service lists such a note for a week, and the record's
 * watermark `removed_ms` ensures that it is reported only once. Pure. */
#ifndef BATON_NOTIFY_REMOVALS_H
#define BATON_NOTIFY_REMOVALS_H

#include "notify/record.h"

/* Adds a subject for each removed job in `notes`, the notes of GET /status. Call it last, because these subjects
 * replace any others that the observation has for the same jobs. */
void removals_observe(struct observation *observation, const struct record *record, const json_t *notes);

#endif
