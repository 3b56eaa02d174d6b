/* ticks: the leader's commands that open and close planned firings. */
#ifndef BATON_REPLICA_TIMETABLES_TICKS_H
#define BATON_REPLICA_TIMETABLES_TICKS_H

#include "replica/state/state.h"
#include "replica/timetables/tick_instants.h"

void ticks_start(struct replica *replica); /* this node has become the leader */
void ticks_stop(struct replica *replica);  /* allowed at any time */
void ticks_turn(struct replica *replica);  /* before anything is proposed in a turn */
/* Since when this leader has been able to grant without a break. 0: it cannot now. */
uint64_t ticks_serving_since_ns(struct replica *replica);

/* The ticks for the next entry, which the caller must then propose with this time. They point into the table, and are valid until
 * its next change. Does a bounded amount of work, and asks for another turn if there is more. */
size_t ticks_collect(struct replica *replica, struct replica_wall_time now, const struct command **commands);

#define CATCH_UP_TICKS ((LIMIT_OPEN_FIRINGS + LIMIT_SINGLE_MISSES) / LIMIT_TICK_INSTANTS + 1)

struct catch_up {
    struct command commands[CATCH_UP_TICKS];
    struct tick_instants instants[CATCH_UP_TICKS];
};

/* The ticks that must precede a command that replaces or deletes a timetable, so that the firings that no pass has reached yet
 * are recorded. Returns their number. The command's facts are resolved. */
size_t ticks_before(struct replica *replica, struct replica_wall_time now, const struct command *command,
                    struct catch_up *catch_up);

#endif
