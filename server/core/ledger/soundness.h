/* soundness: what makes the timetable and the ledger of an image sound. Private to core; see load.c. */
#ifndef BATON_CORE_LEDGER_SOUNDNESS_H
#define BATON_CORE_LEDGER_SOUNDNESS_H

#include "core/model/image.h"

/* Records aren't compared with runs and occurrences, which are forgotten sooner. Apply never relies on their agreement. */
bool firings_are_sound(const struct schedule_image *image, const struct table_image *numbers);
bool rolling_is_sound(const struct schedule_image *image, const struct table_image *numbers);

#endif
