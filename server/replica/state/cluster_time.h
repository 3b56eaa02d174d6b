/* cluster_time: the clock by which locks expire. It runs only on the leader, which writes its reading into every log
 * entry (requests/batches.c). Every node takes the time from the entries that it applies, so all nodes expire a lock at
 * the same entry. */
#ifndef BATON_REPLICA_STATE_CLUSTER_TIME_H
#define BATON_REPLICA_STATE_CLUSTER_TIME_H

#include "replica/replica.h"

struct clock {
    bool ready;                /* this leader's first entry has been applied, so the clock runs */
    uint64_t term;             /* the term that the other fields belong to */
    uint64_t leader_batch;     /* the batch that carries COMMAND_LEADER; 0: not proposed yet */
    uint64_t base_state_ms;    /* the state time when that entry was applied */
    uint64_t base_mono_ns;     /* the monotonic clock at that moment */
    uint64_t first_ms;         /* cluster time until base_mono_ns + 1 ms; see clock_applied */
    uint64_t proposed_ms;      /* cluster time of the newest entry that this leader proposed */
    uint64_t proposed_mono_ns; /* the monotonic clock at that moment */
    bool told_reserve;         /* that entry says that this node has its disk reserve */
    bool told_agreed;          /* that entry carries an agreed wall clock */
};

void clock_start(struct replica *replica);
void clock_stop(struct replica *replica);
/* Returns the cluster time for the next entry. It is rounded down, except in a new leader's first millisecond (see
 * `clock_applied`). Until the clock is ready, this is the state time. */
uint64_t clock_now_ms(const struct replica *replica);
/* The monotonic time at which cluster time reaches `cluster_ms`. The clock must be ready. */
uint64_t clock_mono_ns(const struct replica *replica, uint64_t cluster_ms);
/* True if the leader must propose an entry, even an empty one, to advance the state time. */
bool clock_tick_due(const struct replica *replica);
void clock_proposed(struct replica *replica, uint64_t now_ms);
/* Called during the apply of each entry that this process proposed; `batch` is the number of its batch
 * (requests/batches.h). Starts the clock if that is the leader's first entry. */
void clock_applied(struct replica *replica, uint64_t batch);

#endif
