/* load: validates a schedule, for the snapshot loader (load.c) and for lock_table_check. Private to core. */
#ifndef BATON_CORE_LOAD_H
#define BATON_CORE_LOAD_H

#include "core/model/image.h"

/* True if apply could have produced this schedule in a table with these `numbers`. */
bool schedule_image_is_sound(const struct schedule_image *image, const struct table_image *numbers);

#endif
