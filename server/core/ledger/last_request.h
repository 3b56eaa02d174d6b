/* last_request: until when hosts ask for an open firing, unless a reboot delays them. Private to core.
 *
 * Agents declare for how long they ask; client/run/firing/wait_table.c has their side of these rules. */
#ifndef BATON_CORE_LEDGER_LAST_REQUEST_H
#define BATON_CORE_LEDGER_LAST_REQUEST_H

#include "core/model/schedule.h"

/* For how long, and until when. 0 from both: until the window ends. */
uint64_t firing_request_within_ms(const struct schedule_image *image, const struct firing_image *record);
int64_t firing_last_request_wall_ms(const struct schedule_image *image, const struct firing_image *record);

#endif
