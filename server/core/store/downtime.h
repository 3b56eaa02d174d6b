/* downtime: records the service's outages, during which state time stood still. The length of an outage counts as
 * elapsed time for cool-downs, for the delays between a job's attempts, and for the period after which a job is
 * overdue. See `struct downtime` in model/image.h. */
#ifndef BATON_CORE_STORE_DOWNTIME_H
#define BATON_CORE_STORE_DOWNTIME_H

#include "core/model/image.h"

/* Call `downtime_end_entry` before the times in `numbers` advance to those of the next log entry, and
 * `downtime_begin_entry` afterwards. */
void downtime_end_entry(struct table_image *numbers);
void downtime_begin_entry(struct table_image *numbers, bool wall_is_agreed);
void downtime_note_leader(struct table_image *numbers);

uint64_t downtime_since_ms(const struct table_image *numbers, uint64_t since_ms);
/* The state time at which a duration that began at `since_ms` ends or has ended, with the outages since then counted as
 * elapsed time. Returns 0 if the result would be negative. */
uint64_t downtime_end_ms(const struct table_image *numbers, uint64_t since_ms, uint64_t duration_ms);

bool downtime_is_sound(const struct table_image *numbers);

#endif
