/* load: checks of what a snapshot holds. */
#ifndef BATON_CORE_LOAD_H
#define BATON_CORE_LOAD_H

#include "core/model/image.h"

/* True when apply can have made this schedule in a table with these numbers. */
bool schedule_image_is_sound(const struct schedule_image *image, const struct table_image *numbers);

#endif
