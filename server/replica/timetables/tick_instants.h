/* tick_instants: computes the contents of a tick for one timetable. A tick lists the instants that are due, and may
 * summarize a long run of missed ones as a "gap". It also moves the timetable's cursor. These functions are pure. */
#ifndef BATON_REPLICA_TIMETABLES_TICK_INSTANTS_H
#define BATON_REPLICA_TIMETABLES_TICK_INSTANTS_H

#include "core/model/command.h"

struct timetable; /* shared/time/timetable.h */

/* Storage for the arrays that a `struct tick_command` points to. */
struct tick_instants {
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    int64_t locals_s[LIMIT_TICK_INSTANTS];
};

/* Fills in the tick's gap, its instants (stored in `room`) and its new cursor. The cost does not grow with the number
 * of instants in a gap. If more instants are due than one tick can carry, the new cursor is at or before `now_ms`, and
 * another tick must follow. */
void tick_instants_fill(const struct timetable *timetable, const struct timetable_plan *plan, int64_t now_ms,
                        struct tick_instants *room, struct tick_command *tick);

/* Adds the local time of each instant to the tick (see `timetables_local_s`). Leaves `tick->locals_s` unchanged if no
 * instant has one. */
void tick_instants_add_locals(const struct timetable *timetable, struct tick_instants *room, struct tick_command *tick);

/* A change of the time zone's rules can move a firing, so that the cursor `cursor_s` is not an instant of the
 * timetable. The firing is then assumed to have moved to the nearest instant. Returns that instant if it is before the
 * cursor, and 0 otherwise. */
int64_t tick_instants_moved_back_s(const struct timetable *timetable, int64_t cursor_s);

#endif
