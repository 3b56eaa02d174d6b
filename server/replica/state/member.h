/* member: defines struct member, which is what this node knows about one Raft node of the cluster, including itself:
 * its address, its streams, and the state that the replica's modules keep for it. cluster/members.h adds and removes
 * members. The functions here only look them up and tell whether they are reachable. */
#ifndef BATON_REPLICA_STATE_MEMBER_H
#define BATON_REPLICA_STATE_MEMBER_H

#include <raft.h>

#include "peer/peer.h"
#include "replica/state/address.h"

struct outbox;  /* cluster/outbox.h */
struct sending; /* snapshot/install.c */

/* A member's vote in this node's latest election (cluster/campaign.c). */
enum ballot { BALLOT_NONE, BALLOT_EXPECTED, BALLOT_GRANTED, BALLOT_REFUSED };

/* What a member is known to have stored (cluster/rollback.c). */
struct member_watermark {
    struct frame_position position;
    uint8_t run_id[16];  /* the newest of its processes that started at or above it; zero: none yet */
    bool is_violated;    /* its newest process started below it */
    bool is_understood;  /* the process at the other end of the outbound stream takes FRAME_WATERMARK */
    raft_term lost_term; /* in which it rejected entries that it had acknowledged to this leader; 0: none */
};

/* The newest sample of a member's wall clock (state/wall_clock.c). An origin is that clock minus this node's monotonic clock. */
struct member_clock {
    bool is_understood;        /* the process at the other end of the outbound stream takes FRAME_CLOCK */
    bool is_answered;          /* it has responded since that stream came up */
    uint64_t request;          /* the newest one: the monotonic time at which it was sent */
    int64_t request_origin_ms; /* of this node's own wall clock, then */
    int64_t earliest_origin_ms, latest_origin_ms;
    int64_t local_origin_ms; /* the request_origin_ms of this sample */
    uint64_t expires_ns;     /* 0: there is no sample */
};

/* The newest report of a member's health (state/health.c). */
struct member_health {
    struct frame_health report; /* points into `arena` */
    struct arena arena;
    uint64_t expires_ns; /* 0: there is none */
};

/* How a follower keeps up with this leader (cluster/quorum_first.c). */
struct member_pace {
    uint64_t sent_ns;         /* of the newest AppendEntries with new entries */
    raft_index acknowledged;  /* its match index ... */
    uint64_t acknowledged_ns; /* ... and when it was reached */
};

/* How suitable a member is as leader, worst first. See cluster/full_disk.h. */
enum member_fitness {
    MEMBER_UNFIT = -2,          /* it has no disk reserve, or is stopping */
    MEMBER_RECOVERING = -1,     /* its reserve has only just come back */
    MEMBER_FITNESS_UNKNOWN = 0, /* it hasn't said, or its release doesn't */
    MEMBER_FIT = 1,
};

struct member {
    uint64_t id; /* 0 while the founders are not known */
    bool is_self;
    bool is_guest; /* the configuration here doesn't know it yet: unknown_peers.c */
    struct address address;
    bool has_announced;                     /* the Raft address in `address` is from its own hello */
    char advertised[LIMIT_NAME_BYTES + 16]; /* HTTP address of its newest hello; empty: none yet */
    struct peer *peer;                      /* NULL: this node, or a newer member has the name */
    char version[32];                       /* of its build, by its newest hello; empty: none yet, or 0.1.0 */
    uint32_t rules_newest;                  /* that its build can apply, by its newest hello; 0: none yet */
    bool heard;                             /* the member has been heard from */
    uint64_t heard_ns;                      /* when it was last heard */
    enum member_fitness fitness;            /* by its newest AppendEntries result */
    bool is_left;                           /* it is silent, and its forwarded waiters were dropped */
    uint8_t run_id[16];                     /* of the process at the other end of the inbound stream */
    uint8_t taken_run_id[16];               /* the process that taken_sequence belongs to */
    uint64_t taken_sequence;
    uint64_t confirmed_round; /* the newest that it has responded to: requests/confirm.h */
    struct member_watermark watermark;
    struct member_clock clock;
    struct member_health health;
    char differing_zone[LIMIT_TIMEZONE_BYTES +
                        1]; /* one for which it has other rules (timetables/zones.c); empty: none */
    struct member_pace pace;
    enum ballot ballot;
    struct outbox *outbox;
    struct sending *sending; /* NULL: no snapshot ever went there */
};

#define MEMBERS_ROOM (2u * LIMIT_MEMBERS) /* with as many guests, this node among them */
struct members {
    struct member *list[MEMBERS_ROOM];
    size_t n;
    raft_index seen_committed, seen_uncommitted; /* of the configuration that was synchronised last */
    unsigned seen_servers;
};

struct member *member_by_id(struct replica *replica, uint64_t id);
bool member_reachable(const struct member *member); /* both streams are up */
/* For the leader: true if the member has been silent for ten election timeouts, even if its streams are up. */
bool member_is_silent(const struct replica *replica, const struct member *member);
/* For the leader: true if the member is connected and was heard within two election timeouts, or this node hasn't led
 * for that long. Don't use it for spares, which get no heartbeats. */
bool member_answers(const struct replica *replica, const struct member *member);
/* For the leader: true if the member's log is so close to the leader's that commits could depend on it. */
bool member_has_caught_up(struct replica *replica, const struct member *member);
/* At the leader: a majority of the voters is connected, and was heard within an election timeout. */
bool members_have_majority(struct replica *replica);
const char *member_http(struct replica *replica, const struct member *member);

#endif
