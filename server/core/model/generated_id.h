/* generated_id: recognizes the ids that agents of all releases derive from a crontab line, and that change with each edit of it.
 *
 * After any prefix, they are cron.PROGRAM-HASH, cron.PROGRAM-HASH-N for a repeated line, and cron.error-HASH for an invalid one.
 * Apply depends on this, so another form needs a new feature version. */
#ifndef BATON_CORE_MODEL_GENERATED_ID_H
#define BATON_CORE_MODEL_GENERATED_ID_H

#include "base/slice.h"

bool id_is_generated(struct slice id);

#endif
