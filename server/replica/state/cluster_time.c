/* cluster_time: why a lock can expire late, but not early (docs/internals/replication.md, "Cluster time").
 *
 * A lock's deadline is the cluster time of the entry that granted or renewed it, plus the TTL. The leader reads that
 * time after the request has arrived, and rounds it down, so the TTL starts less than 1 ms before the client sent the
 * request, if at all. The lock expires only in the apply of an entry whose time has reached the deadline. No wall clock
 * and no follower's clock is involved.
 *
 * A new leader first commits an entry that repeats the state time. When that entry is applied, all entries of earlier
 * leaders have been applied too, and clock_applied samples the state time and the monotonic clock. From then on,
 * cluster time is that state time plus the monotonic time since the sample. The time between the old leader's last
 * entry and the sample is never counted, so a failover makes locks last longer, unless it took less than the 1 ms that
 * clock_applied adds (first_ms). */
#include "replica/state/cluster_time.h"

#include "replica/state/state.h"

#define TICK_PENDING_NS (1000ull * NS_PER_MS) /* the two idle limits of clock_tick_due */
#define TICK_IDLE_NS    (60000ull * NS_PER_MS)

void clock_start(struct replica *replica)
{
    replica->clock = (struct clock){.term = replica->raft.current_term};
}

void clock_stop(struct replica *replica)
{
    replica->clock = (struct clock){0};
}

static struct lock_table_counts count(const struct replica *replica)
{
    struct lock_table_counts counts;
    lock_table_count(replica->table, &counts);
    return counts;
}

static uint64_t state_time_ms(const struct replica *replica)
{
    return count(replica).now_ms;
}

uint64_t clock_now_ms(const struct replica *replica)
{
    const struct clock *clock = &replica->clock;
    if (!clock->ready) {
        return state_time_ms(replica);
    }
    if (replica_now_ns(replica) - clock->base_mono_ns < NS_PER_MS) {
        return clock->first_ms;
    }
    return clock->base_state_ms + (replica_now_ns(replica) - clock->base_mono_ns) / NS_PER_MS;
}

uint64_t clock_mono_ns(const struct replica *replica, uint64_t cluster_ms)
{
    const struct clock *clock = &replica->clock;
    uint64_t behind_ms = cluster_ms > clock->base_state_ms ? cluster_ms - clock->base_state_ms : 0;
    return clock->base_mono_ns + behind_ms * NS_PER_MS;
}

/* Unlike cluster time, this estimate of it also advances while there is no leader. */
uint64_t replica_now_estimate_ms(struct replica *replica)
{
    if (replica->table == nullptr) {
        return 0;
    }
    return state_time_ms(replica) + (replica_now_ns(replica) - replica->applied_ns) / NS_PER_MS;
}

/* Every entry advances the state time, so an empty one is needed only when a deadline has passed or the log has been
 * idle. The idle limit is a second while a lock can expire, or while the followers haven't been told that this node has
 * lost or regained its reserve of disk space. Otherwise it is a minute, which is precise enough for long pauses and for
 * retention. */
bool clock_tick_due(const struct replica *replica)
{
    const struct clock *clock = &replica->clock;
    uint64_t deadline_ms = lock_table_next_lock_deadline(replica->table);
    uint64_t quiet_ns = replica_now_ns(replica) - clock->proposed_mono_ns;
    bool passed = clock_now_ms(replica) >= deadline_ms && clock->proposed_ms < deadline_ms;
    bool hurries = count(replica).ending > 0 || clock->told_reserve != replica->seen_reserve;
    return passed || quiet_ns >= (hurries ? TICK_PENDING_NS : TICK_IDLE_NS);
}

void clock_proposed(struct replica *replica, uint64_t now_ms)
{
    replica->clock.proposed_ms = now_ms;
    replica->clock.proposed_mono_ns = replica_now_ns(replica);
}

/* Called inside apply, after the entry has advanced the state time. */
void clock_applied(struct replica *replica, uint64_t batch)
{
    struct clock *clock = &replica->clock;
    const struct raft *raft = &replica->raft;
    if (clock->ready || batch != clock->leader_batch || raft->state != RAFT_LEADER ||
        raft->current_term != clock->term) {
        return;
    }
    clock->base_state_ms = state_time_ms(replica);
    clock->base_mono_ns = replica_now_ns(replica);
    /* The clock's first reading is 1 ms after the base. The table records an outage at the state time where it began
     * (core/store/downtime.h), so this leader's grants need a later time to count as made after the outage. Older locks
     * normally lose nothing by this, because the election takes longer than 1 ms and is not counted in cluster time. */
    clock->first_ms = clock->base_state_ms + 1;
    clock->ready = true;
    replica_want_turn(replica);
}
