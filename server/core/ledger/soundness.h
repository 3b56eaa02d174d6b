/* soundness: validates the timetable, the ledger and the rolling state of a schedule's image, before load.c loads it
 * into the table. Private to core. */
#ifndef BATON_CORE_LEDGER_SOUNDNESS_H
#define BATON_CORE_LEDGER_SOUNDNESS_H

#include "core/model/image.h"

/* Validates the timetable and the ledger. The ledger's records are not compared with the schedule's runs and
 * occurrences: the schedule forgets runs and occurrences sooner, and no command relies on them to agree with the
 * ledger. */
bool firings_are_sound(const struct schedule_image *image, const struct table_image *numbers);
bool rolling_is_sound(const struct schedule_image *image, const struct table_image *numbers);

#endif
