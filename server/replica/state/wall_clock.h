/* wall_clock: computes the time of day on which a majority of the voters agree, so that one wrong clock can't shift
 * firings or pauses. The leader writes this time into each log entry, but locks expire by cluster time only
 * (cluster_time.h). replica.c and dispatch.c drive the sampling, and replica_wall_time returns the result. */
#ifndef BATON_REPLICA_STATE_WALL_CLOCK_H
#define BATON_REPLICA_STATE_WALL_CLOCK_H

#include "replica/replica.h"
#include "replica/state/member.h"

struct wall_clock {
    bool has_agreed;               /* a majority has agreed since this process started */
    int64_t origin_ms;             /* the agreed time minus the monotonic time, at the last agreement */
    uint64_t majority_ns;          /* when that was, or when this node last had no leader */
    uint64_t sampled_ns;           /* when the members were last asked */
    int64_t sampled_origin_ms;     /* the local wall clock minus the monotonic clock, then */
    enum replica_agreement logged; /* the state that the log last reported */
};

void wall_clock_tick(struct replica *replica);
void wall_clock_stream_up(struct replica *replica, struct member *member); /* the outbound one */
void wall_clock_take(struct replica *replica, struct member *member, const struct frame_clock *frame);

/* The fields of the status that are about clocks. `status->members` are not touched. */
void wall_clock_status(struct replica *replica, struct replica_status *status);
/* How far a member's clock is ahead of the agreed time. 0 if there is no sample or no agreed time. */
int64_t wall_clock_offset_ms(struct replica *replica, const struct member *member);

#endif
