/* removals: turns the notes `job_removed` into subjects. A note lasts a week, and the record's watermark makes it one message. Pure. */
#ifndef BATON_NOTIFY_REMOVALS_H
#define BATON_NOTIFY_REMOVALS_H

#include "notify/record.h"

/* Call it last, since it replaces what else the observation has of these jobs. `notes` are those of GET /status. */
void removals_observe(struct observation *observation, const struct record *record, const json_t *notes);

#endif
