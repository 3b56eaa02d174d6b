/* seen: keeps the time of each agent's last heartbeat in memory, as a "sighting" (seen.h). An agent's key is a hash of
 * its host and its name. */
#include "replica/presence/seen.h"

#include <stdlib.h>

#include "base/checksum.h"
#include "replica/state/member.h"

#define TELL_EVERY_NS (1000u * NS_PER_MS)
#define KEEP_NS       (4ull * LIMIT_HEARTBEAT_MS * NS_PER_MS)
#define KEEP_MOST     (2 * (size_t)LIMIT_AGENTS) /* leaves room for agents that the table has since forgotten */

static uint64_t key_of(struct slice host, struct slice agent)
{
    return checksum_64(host.base, host.len) * 31 + checksum_64(agent.base, agent.len);
}

static struct sighting *find(const struct seen *seen, uint64_t key)
{
    struct hashed_link *link = hashed_first(&seen->by_key, key);
    return link == nullptr ? nullptr : OWNER_OF(link, struct sighting, hashed);
}

static struct sighting *sighting_of(struct chain_link *link)
{
    return link == nullptr ? nullptr : OWNER_OF(link, struct sighting, link);
}

static void drop_oldest(struct seen *seen)
{
    struct sighting *sighting = sighting_of(seen->by_time.first);
    chain_remove(&sighting->link);
    hashed_remove(&seen->by_key, &sighting->hashed);
    free(sighting);
}

static struct sighting *note(struct replica *replica, uint64_t key, int64_t wall_ms)
{
    struct seen *seen = replica->seen;
    struct sighting *sighting = find(seen, key);
    if (sighting == nullptr) {
        if (seen->by_time.n >= KEEP_MOST) {
            drop_oldest(seen);
        }
        sighting = calloc(1, sizeof *sighting);
        CHECK(sighting != nullptr);
        hashed_put(&seen->by_key, &sighting->hashed, key);
    }
    chain_remove(&sighting->link);
    chain_append(&seen->by_time, &sighting->link);
    sighting->at_ns = replica_now_ns(replica);
    sighting->wall_ms = wall_ms;
    return sighting;
}

void seen_note(struct replica *replica, struct slice host, struct slice agent)
{
    note(replica, key_of(host, agent), replica_wall_time(replica).ms)->is_untold = true;
}

void seen_take(struct replica *replica, const struct frame_seen *frame)
{
    int64_t wall_ms = replica_wall_time(replica).ms;
    for (size_t i = 0; i < frame->n_keys; i++) {
        note(replica, frame->keys[i], wall_ms)->is_untold = false;
    }
}

const struct sighting *seen_find(const struct replica *replica, const struct agent_image *agent)
{
    return find(replica->seen, key_of(agent->host, agent->name));
}

int64_t replica_agent_seen_wall_ms(struct replica *replica, const struct agent_image *agent)
{
    const struct sighting *sighting = agent->state == AGENT_UP ? seen_find(replica, agent) : nullptr;
    return sighting != nullptr && sighting->wall_ms > agent->seen_wall_ms ? sighting->wall_ms : agent->seen_wall_ms;
}

/* Sends the other members the keys of the agents whose heartbeats this node has recorded since the last call. A lost
 * frame isn't repeated, because it only leaves a member with an older time. */
static void tell_members(struct replica *replica)
{
    struct buffer keys;
    buffer_init(&keys);
    size_t n = 0;
    for (struct sighting *sighting = sighting_of(replica->seen->by_time.last);
         sighting != nullptr && sighting->is_untold && n < LIMIT_AGENTS;
         sighting = sighting_of(sighting->link.previous), n++) {
        sighting->is_untold = false;
        buffer_append(&keys, &sighting->hashed.hash, sizeof sighting->hashed.hash);
    }
    const struct frame frame = {.kind = FRAME_SEEN, .seen = {.keys = (const void *)keys.base, .n_keys = n}};
    for (size_t i = 0; n > 0 && i < replica->members.n; i++) {
        const struct member *member = replica->members.list[i];
        if (member->peer != nullptr && !peer_send(member->peer, &frame)) {
            continue;
        }
    }
    buffer_close(&keys);
}

void seen_tick(struct replica *replica)
{
    struct seen *seen = replica->seen;
    uint64_t now_ns = replica_now_ns(replica);
    if (now_ns - seen->told_ns < TELL_EVERY_NS) {
        return;
    }
    seen->told_ns = now_ns;
    tell_members(replica);
    while (seen->by_time.first != nullptr && now_ns - sighting_of(seen->by_time.first)->at_ns >= KEEP_NS) {
        drop_oldest(seen);
    }
}

void seen_close(struct replica *replica)
{
    while (replica->seen->by_time.first != nullptr) {
        drop_oldest(replica->seen);
    }
    hashed_close(&replica->seen->by_key);
}
