/* local_time: finds the ledger record of a firing that was recorded at another instant, because a different version of
 * the time zone's rules was in use then. Private to core. Since feature version 5.
 *
 * The *local time* of a firing is the date and time of day that the cron expression matched, in seconds like Unix time.
 * It stays the same when new zone rules move the firing's instant. The leader supplies it with the tick or acquire that
 * creates the record, or with a later tick. A record loses it when it is merged into a range. As long as the zone rules
 * stay the same, these searches find nothing. */
#ifndef BATON_CORE_LEDGER_LOCAL_TIME_H
#define BATON_CORE_LEDGER_LOCAL_TIME_H

#include "core/model/schedule.h"

/* Both searches return a position in the ledger, or LEDGER_NONE. From `facts` they use the instant, its local time, and
 * the planned instants before and after it. */

/* Finds the *twin* of the instant in `facts`: a record of the same firing, with the same local time but another
 * instant. For example, after a zone's offset has changed by an hour, today's 03:00 is a different instant than was
 * recorded for it. A record is not a twin if the zone rules under which it was made may plan both instants as separate
 * firings, as they would for an hourly job.
 *
 * If the twin was granted, an acquire that names the instant is treated as a request for the twin. Otherwise, as long
 * as the instant has no record, a refusal is recorded in the twin, and a grant replaces the twin by a new record. */
size_t local_time_find_twin(struct schedule_draft *draft, const struct firing_facts *facts);
/* Finds the first record that *supersedes* the instant in `facts`, so that a tick opens no firing for that instant. A
 * record of another instant supersedes it if the record has the same local time, or has a later local time but lies
 * before the next planned instant.
 *
 * `only_granted` restricts the search to granted records. An acquire that lets the service name the occurrence is
 * treated as a request for the record that is found this way. */
size_t local_time_find_superseding(struct schedule_draft *draft, const struct firing_facts *facts, bool only_granted);

/* Clears the local times of all records. Call it when the cron expression or the time zone changes, since the same
 * local time then stands for a different firing. */
void local_time_forget_all(struct schedule_draft *draft);

#endif
