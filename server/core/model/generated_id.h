/* generated_id: recognizes the schedule ids that agents of all releases generate from crontab lines. Such an id changes
 * whenever its line is edited.
 *
 * After an optional prefix, the forms are cron.PROGRAM-HASH, cron.PROGRAM-HASH-N for a repeated line, and
 * cron.error-HASH for an invalid line. The state machine depends on the result, so recognizing another form needs a new
 * feature version. */
#ifndef BATON_CORE_MODEL_GENERATED_ID_H
#define BATON_CORE_MODEL_GENERATED_ID_H

#include "base/slice.h"

bool id_is_generated(struct slice id);

#endif
