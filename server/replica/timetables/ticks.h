/* ticks: on the leader, builds the tick commands. A tick opens the firings of one timetable whose planned time has
 * come, and closes those whose window and grace period have ended. */
#ifndef BATON_REPLICA_TIMETABLES_TICKS_H
#define BATON_REPLICA_TIMETABLES_TICKS_H

#include "replica/state/state.h"
#include "replica/timetables/tick_instants.h"

void ticks_start(struct replica *replica); /* called when this node becomes the leader */
void ticks_stop(struct replica *replica);  /* may be called at any time, even without `ticks_start` */
void ticks_turn(struct replica *replica);  /* detects outages; call it in each loop turn, before proposing */
/* Returns the monotonic time since which this leader has been able to grant locks without interruption, or 0 if it
 * can't grant now. */
uint64_t ticks_serving_since_ns(struct replica *replica);

/* Sets `*commands` to the ticks for the next entry, and returns their number. The caller must propose them in that
 * entry, with `now` as its wall-clock time. The ticks point into the lock table, and are valid until its next change.
 * Each call does a bounded amount of work; if more remains, it continues in a later turn of the event loop. */
size_t ticks_collect(struct replica *replica, struct replica_wall_time now, const struct command **commands);

#define CATCH_UP_TICKS ((LIMIT_OPEN_FIRINGS + LIMIT_SINGLE_MISSES) / LIMIT_TICK_INSTANTS + 1)

struct catch_up {
    struct command commands[CATCH_UP_TICKS];
    struct tick_instants instants[CATCH_UP_TICKS];
};

/* If `command` replaces or deletes a timetable, fills `catch_up` with the ticks that must precede it in the entry. They
 * record the due firings that the periodic ticks haven't reached yet. Returns the number of ticks, which is 0 if this
 * leader can't grant locks, has no agreed time, or can't evaluate the timetable. `facts_resolve` or `facts_refresh`
 * must already have been called for the command. */
size_t ticks_before(struct replica *replica, struct replica_wall_time now, const struct command *command,
                    struct catch_up *catch_up);

#endif
