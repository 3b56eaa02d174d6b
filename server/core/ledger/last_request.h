/* last_request: predicts until when hosts keep requesting an open firing, if no reboot delays them. Private to core.
 *
 * Agents declare these time limits with the timetable, in `struct job_info`. client/run/firing/wait_table.c has the
 * agent's side of the rules. */
#ifndef BATON_CORE_LEDGER_LAST_REQUEST_H
#define BATON_CORE_LEDGER_LAST_REQUEST_H

#include "core/model/schedule.h"

/* Whether hosts that were refused keep requesting the firing until its window ends, even if the job has no explicit
 * `window`. That depends on the reason for which the firing is still open. */
bool firing_hosts_persist(const struct schedule_image *image, const struct firing_image *record);

/* `firing_request_within_ms` returns for how long hosts keep requesting the firing, and `firing_last_request_wall_ms`
 * the time at which they stop. Both return 0 if hosts keep requesting the firing until its window ends, or if no time
 * limit was declared. */
uint64_t firing_request_within_ms(const struct schedule_image *image, const struct firing_image *record);
int64_t firing_last_request_wall_ms(const struct schedule_image *image, const struct firing_image *record);

/* Returns when the firing was first refused or declined for its present reason, which may be long after the planned
 * instant if the host had to wait. The time comes from the timetable's `note`, which describes only the newest recorded
 * refusal. Returns 0 if the note has no time, and the planned instant if the note concerns another firing. */
int64_t firing_refused_wall_ms(const struct schedule_image *image, const struct firing_image *record);

#endif
