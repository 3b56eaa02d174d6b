/* member: defines struct member, which is what this node knows about one Raft node of the cluster, including itself:
 * its address, its streams, and the state that the replica's modules keep for it. A "hello" is the first frame of a
 * stream. cluster/members.h adds and removes members. The functions here only look them up and query them. */
#ifndef BATON_REPLICA_STATE_MEMBER_H
#define BATON_REPLICA_STATE_MEMBER_H

#include <raft.h>

#include "peer/peer.h"
#include "replica/state/address.h"

struct outbox;  /* cluster/outbox.h */
struct sending; /* snapshot/install.c */

/* A member's vote in this node's latest election (cluster/campaign.c). */
enum ballot { BALLOT_NONE, BALLOT_EXPECTED, BALLOT_GRANTED, BALLOT_REFUSED };

/* The term and log index that a member is known to have stored. cluster/rollback.c uses this watermark to detect a
 * member that has restarted with older data. */
struct member_watermark {
    struct frame_position position;
    uint8_t run_id[16];  /* the member's newest process that started at or above `position`; zero: none yet */
    bool is_violated;    /* the member's newest process started below `position` */
    raft_term lost_term; /* the term in which the member rejected entries that it had acknowledged; 0: none */
};

/* The newest sample of a member's wall clock (state/wall_clock.c). A wall clock is stored as an "origin": its reading
 * minus this node's monotonic clock. The member's origin lies between `earliest_origin_ms` and `latest_origin_ms`. */
struct member_clock {
    bool is_answered;          /* a sample was taken since the outbound stream came up */
    uint64_t request;          /* the id of the newest request, which is the monotonic time of its sending */
    int64_t request_origin_ms; /* the origin of this node's own wall clock when that request was sent */
    int64_t earliest_origin_ms, latest_origin_ms;
    int64_t local_origin_ms; /* `request_origin_ms` of the request that produced this sample */
    uint64_t expires_ns;     /* 0: there is no sample */
};

/* The newest report of a member's health (state/health.c). */
struct member_health {
    struct frame_health report; /* points into `arena` */
    struct arena arena;
    uint64_t expires_ns; /* 0: there is no report */
};

/* The leader's record of how quickly a follower acknowledges entries (cluster/quorum_first.c). */
struct member_pace {
    uint64_t sent_ns;         /* when the follower was last sent an AppendEntries with new entries */
    raft_index acknowledged;  /* the follower's match index */
    uint64_t acknowledged_ns; /* when the follower reached that index */
};

/* How suitable a member is as leader, worst first. See cluster/full_disk.h. */
enum member_fitness {
    MEMBER_UNFIT = -2,          /* the member has no disk reserve, or is stopping */
    MEMBER_RECOVERING = -1,     /* its disk reserve has only just been restored */
    MEMBER_FITNESS_UNKNOWN = 0, /* it hasn't reported its fitness yet */
    MEMBER_FIT = 1,
};

struct member {
    uint64_t id; /* the Raft id; 0 until the cluster's initial members are known */
    bool is_self;
    bool is_guest; /* not yet in this node's Raft configuration (cluster/unknown_peers.c) */
    struct address address;
    bool has_announced;                     /* the Raft address in `address` comes from the member's hello frame */
    char advertised[LIMIT_NAME_BYTES + 16]; /* the HTTP address from its newest hello; empty: none yet */
    struct peer *peer;                      /* NULL for this node, and if a newer member has the same name */
    char version[32];                       /* its release, from its newest hello; empty: none yet */
    uint32_t rules_newest;                  /* the newest feature version that it supports; 0: no hello yet */
    bool heard;                             /* the member has been heard from */
    uint64_t heard_ns;                      /* when it was last heard */
    uint64_t alive_ns;                      /* when its last frame of any kind arrived, or its inbound stream opened */
    uint64_t connected_ns;                  /* when both streams were last seen up, or the member was added */
    bool is_loopback_checked;               /* since `connected_ns`; see members_tick */
    enum member_fitness fitness;            /* from its newest AppendEntries result */
    bool is_left;                           /* the member is silent, so its waiting acquires were dropped */
    uint8_t run_id[16];                     /* identifies the process at the other end of the inbound stream */
    uint8_t taken_run_id[16];               /* the process whose newest FRAME_OPERATIONS had `taken_sequence` */
    uint64_t taken_sequence;
    uint64_t confirmed_round; /* the newest confirmation round that it responded to (requests/confirm.h) */
    struct member_watermark watermark;
    struct member_clock clock;
    struct member_health health;
    /* A time zone for which the member's rules differ from this node's (timetables/zones.c); empty: none. */
    char differing_zone[LIMIT_TIMEZONE_BYTES + 1];
    struct member_pace pace;
    enum ballot ballot;
    struct outbox *outbox;
    struct sending *sending; /* the snapshot transfer to the member; NULL: there has never been one */
};

/* The capacity of the member list: a full Raft configuration, and as many members again that aren't in it. Those are
 * guests (`is_guest`), and possibly this node itself. */
#define MEMBERS_ROOM (2u * LIMIT_MEMBERS)
struct members {
    struct member *list[MEMBERS_ROOM];
    size_t n;
    /* The next three fields identify the Raft configuration that `list` was last synchronized with. */
    raft_index seen_committed, seen_uncommitted;
    unsigned seen_servers;
};

struct member *member_by_id(struct replica *replica, uint64_t id);
bool member_reachable(const struct member *member);        /* true for this node, or if both streams are up */
uint64_t member_silence_ns(const struct replica *replica); /* ten election timeouts */
/* For the leader: true if the member has been silent for `member_silence_ns`, even if its streams are up. False for a
 * member that has never been heard, or has no `peer`. */
bool member_is_silent(const struct replica *replica, const struct member *member);
/* For the leader: true if the member is connected and was heard within two election timeouts, or this node hasn't led
 * for that long. Don't use it for spares, which get no heartbeats. */
bool member_answers(const struct replica *replica, const struct member *member);
/* For the leader: true if the member's log is so close to the leader's that commits could depend on it. */
bool member_has_caught_up(struct replica *replica, const struct member *member);
/* For the leader: true if a majority of the voters is connected and was heard within the last election timeout. */
bool members_have_majority(struct replica *replica);
const char *member_http(struct replica *replica, const struct member *member);

#endif
