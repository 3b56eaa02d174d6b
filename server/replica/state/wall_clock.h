/* wall_clock: computes the time of day on which a majority of the voters agree, so that one wrong clock can't shift
 * firings or pauses. The leader writes this time into each log entry, but locks expire by cluster time only
 * (cluster_time.h). replica.c and dispatch.c drive the sampling, and replica_wall_time returns the result. */
#ifndef BATON_REPLICA_STATE_WALL_CLOCK_H
#define BATON_REPLICA_STATE_WALL_CLOCK_H

#include "replica/replica.h"
#include "replica/state/member.h"

struct wall_clock {
    bool has_agreed;   /* a majority has agreed since this process started */
    int64_t origin_ms; /* the agreed time minus the monotonic time, at the last agreement */
    /* When a majority last agreed. The delay before the lack of a majority is reported runs from this time. The time is
     * also reset while there is no leader, and after this process was stalled. */
    uint64_t majority_ns;
    uint64_t sampled_ns;                 /* when the members' clocks were last requested */
    int64_t sampled_origin_ms;           /* the local wall clock minus the monotonic clock, at `sampled_ns` */
    enum replica_clock_agreement logged; /* the state that the log last reported */
};

void wall_clock_tick(struct replica *replica);
/* Called when the outbound stream to `member` opens. Requests a first sample. */
void wall_clock_stream_up(struct replica *replica, struct member *member);
void wall_clock_take(struct replica *replica, struct member *member, const struct frame_clock *frame);

/* Fills in `clock_is_agreed` and `clock_agreement` of `status`. Leaves `status->members` unchanged. */
void wall_clock_status(struct replica *replica, struct replica_status *status);
/* How far a member's clock is ahead of the agreed time. 0 if there is no sample or no agreed time. */
int64_t wall_clock_offset_ms(struct replica *replica, const struct member *member);

#endif
