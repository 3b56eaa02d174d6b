#include "service/portion.h"

#include "base/limits.h"
#include "service/service_private.h"

/* The extra cost of an acquire that has a timetable or constraints. A timetable's time zone may have to be read from a
 * file. */
#define DECLARATION_COST (LIMIT_PORTION_COST / 64)

bool portion_is_full(const struct portion *portion)
{
    return portion->cost >= LIMIT_PORTION_COST;
}

void portion_add(struct portion *portion, const struct service *service, struct slice schedule_id)
{
    const struct lock_table *table = service->replica == nullptr ? nullptr : replica_table(service->replica);
    portion->cost += table == nullptr ? 0 : lock_table_schedule_cost(table, schedule_id);
}

void portion_add_declaration(struct portion *portion)
{
    portion->cost += DECLARATION_COST;
}
