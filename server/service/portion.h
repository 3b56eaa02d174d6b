/* portion: how much of a batch is submitted at once.
 *
 * Every node decides the commands of a portion without a break, and a command takes time in proportion to its schedule's size.
 * So a costly batch is submitted in portions, each when the one before is decided. A batch without declarations on ordinary
 * schedules is one portion. */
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
