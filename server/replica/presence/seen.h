/* seen: records when each agent last sent a heartbeat, so that a routine heartbeat needs no log entry. The times are
 * kept in memory only. The leader records them, and tells the other members once a second, so that every node can show
 * them. timeouts.h uses them to find agents that have gone silent. */
#ifndef BATON_REPLICA_PRESENCE_SEEN_H
#define BATON_REPLICA_PRESENCE_SEEN_H

#include "base/hash_table.h"
#include "replica/state/state.h"

struct seen {
    struct hashed by_key;
    struct chain by_time; /* oldest first */
    uint64_t told_ns;
};

struct sighting {
    struct hashed_link hashed;
    struct chain_link link;
    uint64_t at_ns;
    int64_t wall_ms;
    bool is_untold;
};

void seen_note(struct replica *replica, struct slice host, struct slice agent);
void seen_take(struct replica *replica, const struct frame_seen *frame);
/* Returns the agent's last heartbeat, or NULL if this node knows of no recent one. */
const struct sighting *seen_find(const struct replica *replica, const struct agent_image *agent);
void seen_tick(struct replica *replica);
void seen_close(struct replica *replica);

#endif
