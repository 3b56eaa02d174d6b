/* portion: decides how many items of a batch of acquires or renewals are submitted to the replica at once, as one
 * portion.
 *
 * Every node applies the commands of a portion without returning to its event loop, and a command can take longer the
 * more data is stored for its schedule (lock_table_schedule_cost estimates that cost). So a costly batch is split into
 * portions, and each is submitted when the previous one has its outcome. A batch normally fits into one portion, unless
 * its schedules are unusually large or its acquires declare timetables or constraints. */
#ifndef BATON_SERVICE_PORTION_H
#define BATON_SERVICE_PORTION_H

#include "service/service.h"

/* A zero-initialized portion is empty. */
struct portion {
    uint64_t cost;
};

bool portion_is_full(const struct portion *portion);
void portion_add(struct portion *portion, const struct service *service, struct slice schedule_id);
/* Adds the extra cost of an acquire that has a timetable or constraints. */
void portion_add_declaration(struct portion *portion);

#endif
