/* rollback: detects a member that restarted with less than it had stored, such as an old copy of its data directory.
 *
 * A member's "watermark" is its stored term and the highest committed entry that it has stored. The other members
 * remember it, and a process that starts below it was "rolled back". */
#ifndef BATON_REPLICA_CLUSTER_ROLLBACK_H
#define BATON_REPLICA_CLUSTER_ROLLBACK_H

#include "replica/state/state.h"

struct rollback {
    struct frame_position start;    /* the stored term and the end of the log when this process started */
    struct frame_position reported; /* this node's watermark (rollback.c), as last sent to all members */
    uint64_t reported_ns;
    uint64_t exit_ns;                   /* when this node exits because it was rolled back; 0: it wasn't */
    char witness[LIMIT_NAME_BYTES + 1]; /* the member that proved the rollback */
    struct frame_position expected;     /* the watermark that `witness` had for this node */
};

void rollback_open(struct replica *replica); /* call this before any stream is up */
/* True if this node was found to be rolled back. It must not take part in Raft, and exits soon. */
bool rollback_is_fenced(const struct replica *replica);
/* Sends the watermarks on a new outbound stream, if the member's build understands them. Call this before anything
 * else is sent on it. */
void rollback_stream_up(struct replica *replica, struct member *member);
void rollback_take_watermark(struct replica *replica, struct member *member, const struct frame_watermark *frame);
/* On the leader, checks an AppendEntries result for a sign of a rollback. Returns false if the member rejects entries
 * that it had acknowledged. The result must then not be passed to libraft. */
bool rollback_admits_result(struct replica *replica, struct member *member,
                            const struct frame_append_entries_result *result);
void rollback_tick(struct replica *replica);
void rollback_report(struct replica *replica); /* sends the watermarks to the members without delay */
/* Whether the member's newest process is known to lack what an earlier one had stored. */
bool rollback_is_known(const struct replica *replica, const struct member *member);

#endif
