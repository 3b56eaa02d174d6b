/* tick_instants: which instants a tick of one timetable carries. Pure. */
#ifndef BATON_REPLICA_TIMETABLES_TICK_INSTANTS_H
#define BATON_REPLICA_TIMETABLES_TICK_INSTANTS_H

#include "core/model/command.h"

struct timetable; /* shared/time/timetable.h */

/* What a tick points to. */
struct tick_instants {
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    int64_t locals_s[LIMIT_TICK_INSTANTS];
};

/* Fills in the gap, the instants (kept in `room`) and the new cursor. The cost does not grow with the number of instants
 * in a gap. The new cursor is not after `now_ms` if another tick must follow. */
void tick_instants_fill(const struct timetable *timetable, const struct timetable_plan *plan, int64_t now_ms,
                        struct tick_instants *room, struct tick_command *tick);

/* Adds the local times of the instants, if they have any. */
void tick_instants_add_locals(const struct timetable *timetable, struct tick_instants *room, struct tick_command *tick);

/* For a cursor that is no instant under these zone rules: the earlier instant to which they have moved its firing; 0: they have
 * moved it to a later one. */
int64_t tick_instants_moved_back_s(const struct timetable *timetable, int64_t cursor_s);

#endif
